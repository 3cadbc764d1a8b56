package localcopy

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestHugeForeignFileIsRefusedUnread(t *testing.T) {
	var f File
	f.Path = filepath.Join(t.TempDir(), "disk.img")
	if err := errors.Join(os.WriteFile(f.Path, nil, 0o600), os.Truncate(f.Path, 1<<30)); err != nil {
		t.Fatal(err)
	}
	if read, err := f.readBytes(); len(read) > 0 || !errors.Is(err, errForeign) {
		t.Errorf("read %d bytes: %v", len(read), err)
	}
}

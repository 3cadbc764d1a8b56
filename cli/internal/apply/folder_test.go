package apply

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestFolderAsPeopleKeepIt(t *testing.T) {
	dir := t.TempDir()
	workloads := filepath.Join(dir, "shop", "workloads")
	if err := os.MkdirAll(workloads, 0o700); err != nil {
		t.Fatal(err)
	}
	const names = "web.yaml db.yml web.yml db.json web.yaml~ #web.yaml# .web.yaml.swp web.yaml.bak web.yaml.orig " +
		"Thumbs.db Desktop.ini README.md"
	for name := range strings.FieldsSeq(names) {
		if err := os.WriteFile(filepath.Join(workloads, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	files, foreign, err := listFolder(dir, "")
	if got := slices.Sorted(maps.Values(files)); !slices.Equal(got, []string{"shop/workloads/db.yml", "shop/workloads/web.yaml"}) {
		t.Errorf("objects: %q, %v", got, err)
	}
	if !slices.Equal(foreign, []string{"shop/workloads/db.json", "shop/workloads/web.yml"}) {
		t.Errorf("refused: %q", foreign)
	}
}

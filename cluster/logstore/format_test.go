package logstore_test

import (
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"warder/cluster/logstore"
	"warder/internal/format"
)

func wantUnknownFormat(t *testing.T, what string, err error) {
	t.Helper()
	if !errors.Is(err, format.ErrUnknown) || errors.Is(err, logstore.ErrDamaged) {
		t.Errorf("%s: got %v, want an unknown format and no damage", what, err)
	}
}

// raiseVersion increases a version byte, and corrects the checksum at the end of block.
func raiseVersion(block []byte, at, sumSize int) {
	block[at]++
	sum := sha256.Sum256(block[:len(block)-sumSize])
	copy(block[len(block)-sumSize:], sum[:])
}

func TestLaterFormatIsNotDamage(t *testing.T) {
	for pattern, versionAt := range map[string]int{"stable": 5, "log/segments": 5, "log/mark": 4, "snapshots/*": 4} {
		dir := t.TempDir()
		store := mustOpen(t, dir)
		must(t, store.Log.StoreLogs(entries(1, 3, 1)))
		sink, err := store.Snapshots.Create(raft.SnapshotVersionMax, 2, 1, raft.Configuration{}, 1, nil)
		must(t, err)
		must(t, errors.Join(sink.Close(), store.Close()))

		paths, err := filepath.Glob(filepath.Join(dir, pattern))
		must(t, err)
		content, err := os.ReadFile(paths[0])
		must(t, err)
		block := content
		if pattern == "log/mark" {
			block = content[4096:] // the second slot
		}
		raiseVersion(block, versionAt, sha256.Size)
		must(t, os.WriteFile(paths[0], content, 0o600))
		_, err = open(t, dir)
		wantUnknownFormat(t, pattern, err)
	}
	record := logstore.AppendRecord(nil, entries(1, 1, 1)[0])
	raiseVersion(record, 0, 16)
	wantUnknownFormat(t, "a log record", logstore.DecodeRecord(record, &raft.Log{}))
}

package logstore_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

// checkRange opens the store, compares its entries, and appends another.
func checkRange(t *testing.T, dir string, first, last uint64) {
	t.Helper()
	store := mustOpen(t, dir)
	must(t, store.Log.StoreLogs(entries(last+1, last+1, 1)))
	if got, err := store.Log.FirstIndex(); got != first || err != nil {
		t.Errorf("the log begins at entry %d, error %v; want %d", got, err, first)
	}
	for _, want := range entries(first, last+1, 1) {
		var got raft.Log
		if err := store.Log.GetLog(want.Index, &got); err != nil || !bytes.Equal(got.Data, want.Data) {
			t.Errorf("entry %d is %q, error %v", want.Index, got.Data, err)
		}
	}
	must(t, store.Close())
	if left, _ := filepath.Glob(filepath.Join(dir, "log.*")); len(left) > 0 {
		t.Errorf("the store has left %v", left)
	}
}

func storeWithSnapshot(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	store := mustOpen(t, dir)
	must(t, store.Log.StoreLogs(entries(1, 10, 1)))
	saveSnapshot(t, store, 10, []byte("state"))
	must(t, store.Close())
	return dir
}

func TestEraseRemovesEntriesFromTheFiles(t *testing.T) {
	for _, index := range []uint64{1, 9, 10} {
		dir := storeWithSnapshot(t)
		if mustOpen(t, dir).EraseAndClose(11) == nil {
			t.Fatal("the store erases beyond its snapshot")
		}
		for range 2 {
			must(t, mustOpen(t, dir).EraseAndClose(index))
		}
		segments, _ := filepath.Glob(filepath.Join(dir, "*", "*.wal"))
		for _, path := range segments {
			if data, err := os.ReadFile(path); err != nil || bytes.Contains(data, fmt.Appendf(nil, "entry %d of", index)) {
				t.Errorf("%s has entry %d, error %v", path, index, err)
			}
		}
		checkRange(t, dir, index+1, 10)
	}
}

func TestOpenFinishesAnInterruptedRewrite(t *testing.T) {
	for _, crash := range []struct {
		original, copied string
		first            uint64
	}{{"log", "log.new", 1}, {"log.old", "log.new", 6}, {"log.old", "log", 6}} {
		dir, erased := storeWithSnapshot(t), storeWithSnapshot(t)
		must(t, mustOpen(t, erased).EraseAndClose(5))
		if crash.original != "log" {
			must(t, os.Rename(filepath.Join(dir, "log"), filepath.Join(dir, crash.original)))
		}
		must(t, os.Rename(filepath.Join(erased, "log"), filepath.Join(dir, crash.copied)))
		checkRange(t, dir, crash.first, 10)
	}
}

// The test puts the earlier list of segments back, as after a crash between filling one segment and starting the next.
func TestLogContinuesAfterAFullLastSegment(t *testing.T) {
	dir := storeWithSnapshot(t)
	path := filepath.Join(dir, "log", "segments")
	list, err := os.ReadFile(path)
	must(t, err)
	store := mustOpen(t, dir)
	must(t, store.Log.StoreLogs(entries(11, 60, 1)))
	must(t, store.Close())
	write(t, path, list)
	checkRange(t, dir, 1, 60)
	checkRange(t, dir, 1, 61)
}

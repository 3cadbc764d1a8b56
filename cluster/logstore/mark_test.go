package logstore

import (
	"errors"
	"os"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// TestMarkIsLoweredBeforeEntriesAreDeleted makes writing the mark fail while the end of the log is being deleted. The entries
// must still be there. If they were deleted first, a crash before the mark is lowered would leave a mark above the end of the
// log, and the node would refuse to start.
func TestMarkIsLoweredBeforeEntriesAreDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		store, err := Open(Config{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		for i := uint64(1); i <= 9; i++ {
			if err := store.Log.StoreLog(&raft.Log{Index: i, Term: 1}); err != nil {
				t.Fatal(err)
			}
		}
		if err := store.Log.mark.raise(store.Log.lastPosition); err != nil {
			t.Fatal(err)
		}
		if err := store.Log.mark.close(); err != nil {
			t.Fatal(err)
		}
		if err := store.Log.DeleteRange(5, 9); err == nil {
			t.Error("DeleteRange succeeded although the mark could not be written")
		}
		_ = store.Abandon() // the mark's file is closed already
		store, err = Open(Config{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		if last, err := store.Log.LastIndex(); err != nil || last != 9 {
			t.Errorf("the log ends at %d, error %v; want 9", last, err)
		}
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestMarkIsSynced writes the mark to a device that accepts writes but cannot be synced. Writing the mark must fail.
func TestMarkIsSynced(t *testing.T) {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	m := &lastIndexMark{file: null}
	if err := m.raise(func() (index, term uint64) { return 1, 1 }); !errors.Is(err, syscall.EINVAL) || m.index != 0 {
		t.Errorf("writing the mark: got %v, want %v; the mark is at index %d, want 0", err, syscall.EINVAL, m.index)
	}
	if err := m.close(); err != nil {
		t.Error(err)
	}
}

// TestIncompleteMarkIsIgnored damages the newest mark. The previous mark must then be used.
func TestIncompleteMarkIsIgnored(t *testing.T) {
	dir := t.TempDir()
	m, err := openMark(dir, true)
	if err != nil {
		t.Fatal(err)
	}
	for i := uint64(1); i <= 3; i++ {
		if err := m.raise(func() (index, term uint64) { return i, 1 }); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := m.file.WriteAt(make([]byte, markSize/2), int64(m.sequence%2*markSlot)); err != nil {
		t.Fatal(err)
	}
	if err := m.close(); err != nil {
		t.Fatal(err)
	}
	if m, err = openMark(dir, false); err != nil || m.index != 2 {
		t.Fatalf("the mark is %+v, error %v; want index 2", m, err)
	}
	if err := m.close(); err != nil {
		t.Error(err)
	}
}

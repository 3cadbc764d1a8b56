package outage_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"warder/daemon/trading/outage"
)

// The test does nothing if the process may not mount a file system.
func TestListsAreSavedOnAFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=4m"); err != nil {
		t.Logf("cannot mount a small file system: %v", err)
		return
	}
	defer unix.Unmount(dir, unix.MNT_DETACH)
	state := outage.New(outage.Config{Dir: dir})
	if err := state.SetSpaceAside(); err != nil {
		t.Fatal(err)
	}
	var list []int
	for round := range 8 {
		name := []string{"sales", "halts"}[round%2]
		list = append(list, round)
		if err := outage.Save(state, name, list); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		if got, err := outage.Load[int](state, name); err != nil || !slices.Equal(got, list) {
			t.Fatalf("round %d: got %v, %v", round, got, err)
		}
		if os.WriteFile(filepath.Join(dir, "filler"+string(rune('a'+round))), make([]byte, 4<<20), 0o600) == nil {
			t.Fatal("the disk is not full")
		}
	}
}

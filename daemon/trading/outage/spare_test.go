package outage_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"warder/daemon/trading/outage"
	"warder/internal/testkit/seedtest"
)

// Another program takes each byte that becomes free. The test does nothing if the process may not mount a file system.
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
	filler, err := os.Create(filepath.Join(dir, "filler"))
	if err != nil {
		t.Fatal(err)
	}
	defer filler.Close()
	random := seedtest.Rand(t)
	for round := range 40 {
		if random.IntN(4) > 0 { // otherwise the last round may have left some room
			if _, err := filler.Write(make([]byte, 4<<20)); err == nil {
				t.Fatal("the disk is not full")
			}
		}
		name, list := []string{"sales", "halts"}[random.IntN(2)], random.Perm(random.IntN(3))
		if err := outage.Save(state, name, list); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		if got, err := outage.Load[int](state, name); err != nil || !slices.Equal(got, list) {
			t.Fatalf("round %d: got %v, %v", round, got, err)
		}
	}
}

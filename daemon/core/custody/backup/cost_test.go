package backup_test

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"warder/api/archive"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
)

// newLargeNode returns a node whose state is too large to restore for each backup. Its clock shows the start of a day.
func newLargeNode(t *testing.T) *node {
	n := newNode(t)
	n.now = n.now.Truncate(day).Add(day)
	for range 5 {
		value := make([]byte, 256<<10)
		_, _ = rand.Read(value)
		n.check(n.db.Update(t.Context(), func(tx *kv.Tx) error { tx.Put(kv.K("test", rand.Text()), value); return nil }))
	}
	return n
}

// createAfter makes a backup after a pause. It returns F for a full one, r for a restored incremental one, and i for any other.
func (n *node) createAfter(pause time.Duration) string {
	n.t.Helper()
	n.now = n.now.Add(pause)
	created, err := n.Create(n.t.Context(), false, nil)
	n.check(err)
	switch {
	case created.GetBackup().GetFull():
		return "F"
	case created.GetRecords() > 0:
		return "r"
	}
	return "i"
}

func TestAtMostOneBackupADayIsFull(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newLargeNode(t)
		var got strings.Builder
		create := func(count int, pause time.Duration) {
			for range count {
				got.WriteString(n.createAfter(pause))
			}
		}
		create(26, time.Minute)
		create(25, day)
		if want := "F" + strings.Repeat("i", 25) + "F" + strings.Repeat("i", 23) + "F"; got.String() != want {
			t.Errorf("got the backups %s; want %s", got.String(), want)
		}
	})
}

func TestIncrementalBackupIsRestoredOnlyIfThatIsCheapOrNeeded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		small := newNode(t)
		if got := small.createAfter(time.Minute) + small.createAfter(time.Minute); got != "Fr" {
			t.Errorf("a small cluster has made the backups %s; want Fr", got)
		}

		n := newLargeNode(t)
		n.lose(n.backUp("F").State)
		if got := n.createAfter(time.Minute) + n.createAfter(time.Minute); got != "Fi" {
			t.Errorf("after the loss of a file, the node has made the backups %s; want Fi", got)
		}

		full := n.backUp("F")
		name := archive.FileNames(full.State)[0]
		file, err := n.destination.Get(t.Context(), name)
		n.check(err)
		file[len(file)/2] ^= 1
		n.check(n.destination.Put(t.Context(), name, file))
		if _, err := n.Verify(t.Context(), "", nil); err == nil {
			t.Fatal("a damaged backup is verified")
		}
		if got := n.createAfter(time.Minute); got != "F" {
			t.Errorf("after a failed verification, the node has made the backup %s; want F", got)
		}
	})
}

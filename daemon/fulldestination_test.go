package daemon_test

import (
	"context"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"warder/api/archive/storage"
)

// fillableStore refuses all writes while full is set. Deleting a backup's data clears full.
type fillableStore struct {
	storage.Store
	full *atomic.Bool
}

func (s fillableStore) Put(ctx context.Context, name string, data []byte) error {
	if s.full.Load() {
		return syscall.ENOSPC
	}
	return s.Store.Put(ctx, name, data)
}

func (s fillableStore) Delete(ctx context.Context, name string) error {
	if strings.HasPrefix(name, "data/") {
		s.full.Store(false)
	}
	return s.Store.Delete(ctx, name)
}

// fillDestination makes three full backups, and an incremental one three days later. Then the destination is full.
func (f *backupFixture) fillDestination() (ids []string) {
	for range 3 {
		ids = append(ids, f.backUp("--full", "full"))
	}
	f.clockOffset.Store(int64(3 * oneDay))
	ids = append(ids, f.backUp("", "incremental"))
	f.destinationFull.Store(true)
	return ids
}

func TestFullDestinationLosesOnlyExpiredBackups(t *testing.T) {
	f := newBackupFixture(t)
	f.putSecret(canaryName)
	ids := f.fillDestination()
	f.fails("backup create", "add space", "--keep") // without a schedule, nothing expires
	f.warder("backup schedule --every 1d --keep 4d")
	f.fails("backup create", "add space", "--keep")
	f.warder("status", "add space")
	f.warder("backup verify " + ids[0])

	f.warder("backup schedule --keep 2d")
	f.backUp("", "incremental")
	f.warder("backup list", "!(?m)^"+ids[0])
	for _, id := range ids[1:] {
		f.warder("backup verify " + id)
	}
	f.warder("backup audit one", canaryName)
	f.warder("status", "!backup")
}

// An expired backup may be the only one that still works.
func TestFullDestinationWithoutTheVerifiedBackupLosesNothing(t *testing.T) {
	f := newBackupFixture(t)
	ids := f.fillDestination()
	f.warder("backup schedule --every 1d --keep 2d")
	f.check(f.destination().Delete(t.Context(), "data/"+ids[2]+"/state-000000"))
	f.fails("backup create", "add space", "last verified backup")
	f.warder("backup verify " + ids[0])
}

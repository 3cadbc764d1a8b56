package daemon_test

import (
	"testing"

	"warder/internal/testkit/testnode"
)

// fillDestination makes three full backups, and an incremental one three days later. Then the destination is full.
func fillDestination(f *testnode.Fixture) (ids []string) {
	for range 3 {
		ids = append(ids, f.BackUp("--full", "full"))
	}
	f.ClockOffset.Store(int64(3 * testnode.Day))
	ids = append(ids, f.BackUp("", "incremental"))
	f.DestinationFull.Store(true)
	return ids
}

//suite:slow
func TestFullDestinationLosesOnlyExpiredBackups(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.PutSecret(testnode.CanaryName)
		ids := fillDestination(f)
		f.Fails("backup create", "add space", "--keep") // without a schedule, nothing expires
		f.Warder("backup schedule --every 1d --keep 4d")
		f.Fails("backup create", "add space", "--keep")
		f.Warder("status", "add space")
		f.Warder("backup verify " + ids[0])

		f.Warder("backup schedule --keep 2d")
		f.BackUp("", "incremental")
		f.Warder("backup list", "!(?m)^"+ids[0])
		for _, id := range ids[1:] {
			f.Warder("backup verify " + id)
		}
		f.Warder("backup audit one", testnode.CanaryName)
		f.Warder("status", "!backup")
	})
}

// An expired backup may be the only one that still works.
func TestFullDestinationWithoutTheVerifiedBackupLosesNothing(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		ids := fillDestination(f)
		f.Warder("backup schedule --every 1d --keep 2d")
		f.Check(openDestination(f).Delete(t.Context(), "data/"+ids[2]+"/state-000000"))
		f.Fails("backup create", "add space", "last verified backup")
		f.Warder("backup verify " + ids[0])
	})
}

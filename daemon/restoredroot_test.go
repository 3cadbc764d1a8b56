package daemon_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

// The restore may be a trial beside the original cluster, which still needs its root key.
//
//suite:slow
func TestRotationAfterARestoreKeepsTheOriginalRootKey(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		rotate := func(patterns ...string) {
			f.Await("operator status", "phase +done")
			f.Says("operator rotate root --yes", patterns...)
			time.Sleep(5 * time.Second) // the node destroys its old key after the rotation
		}
		original := f.BackUp("", "full")
		f.Restore(original)
		rotate("earlier root keys of one", "warder hsm keys one")
		rotated := f.BackUp("", "full")
		rotate("!earlier root keys")

		f.LoseDisk()
		f.Fails("backup restore --original-is-gone "+rotated+" --socket $SOCKET --from $DIR/backups --yes", "HSM")
		f.Warder("backup restore --original-is-gone " + original + " --socket $SOCKET --from $DIR/backups --yes --undo-revocations")
	})
}

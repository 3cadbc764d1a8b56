package secrets_test

import (
	"testing"

	"warder/internal/testkit/testnode"
)

func TestARestoreKeepsSignerKeysDropped(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		restore := func(id, flags string) {
			f.LoseDisk()
			f.Warder("backup restore " + id + " --socket $SOCKET --from $DIR/backups --yes --undo-revocations" + flags)
		}
		empty := f.BackUp("", "full")
		addSSHSigner(f)
		keys := f.Warder("signer rotate shop/servers")
		stolen, spare := signerKey(keys, "active"), signerKey(keys, "next")
		deleted := signerKey(f.Warder("signer put shop/old --ssh"), "active")
		bystander := signerKey(f.Warder("signer put shop/other --ssh"), "active")
		before := f.BackUp("", "incremental")
		f.Warder("signer drop shop/servers --yes " + stolen)
		f.Warder("signer delete shop/old --yes")
		f.BackUp("", "incremental")

		restore(empty, "") // the newest backup then lacks all keys, also those that nobody has dropped
		f.Warder("backup create")
		restore(before, "")
		f.Warder("signer confirm shop/servers --yes")
		f.Warder("signer list -n shop", spare, bystander, "!"+stolen, "!shop/old", "!"+deleted)
		f.Fails(certify, "active key was dropped")
		f.Warder("signer activate shop/servers " + spare)
		expectSSHKeys(f, spare)

		restore(before, " --readmit-devices")
		f.Warder("signer list -n shop", stolen, deleted)
	})
}

package secrets_test

import (
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

//suite:slow
func TestRestoreKeepsLaterKeysUnconfirmed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		encrypt := func(key, version string) {
			f.WriteFile(key+version, []byte(f.Pipe("text", "key encrypt "+key, "^vault:v"+version+":")))
		}
		f.Warder("key create cards --purpose encryption")
		f.Warder("key create boot --purpose firmware --owner workload:default/build")
		old := f.BackUp("", "full")
		f.Warder("key rotate cards")
		encrypt("cards", "2")
		f.Warder("key rotate cards")
		f.Warder("key create cards-2 --purpose encryption")
		encrypt("cards-2", "1")
		f.Warder("key rotate boot --yes")
		public := f.Warder("key show boot --public")
		later := signerKey(f.Warder("signer put default/servers --ssh"), "active")
		f.BackUp("", "incremental")

		f.LoseDisk()
		f.Warder("backup restore "+old+" --socket $SOCKET --from $DIR/backups --yes --undo-revocations --original-is-gone",
			`unconfirmed +encryption key default/cards version 2.*\n +next .*key confirm default/cards 2`,
			"unconfirmed +firmware key default/boot version 2", "unconfirmed +key "+later, "!loses", "!nothing can decrypt")
		f.Warder("backup create")
		f.Restore("") // the marks outlast another restore
		f.Retry("key decrypt cards $DIR/cards2")
		f.Warder("key decrypt cards-2 $DIR/cards-21", "^text$")
		encrypt("cards", "1")
		f.Pipe(f.ReadFile("cards2"), "key rewrap cards", "^vault:v1:")
		f.Fails("key encrypt cards-2 $DIR/cards2", "key confirm")
		f.Fails("key min-version cards 2 --stop-programs", "above the active one")
		f.Fails("key destroy cards 2 --yes", "still decrypts")
		f.Fails("key sign boot $DIR/cards2", "--key-version")
		f.Fails("key sign boot $DIR/cards2 --key-version 2", "key confirm")
		f.Fails("key show boot --public --version 2")
		f.Warder("key sign boot $DIR/cards2 --key-version 1")
		f.Fails("signer export default/servers --out $DIR", "nothing after the restore")

		f.Fails("key confirm cards 1 --yes", "no such unconfirmed version")
		f.Warder("key confirm cards 2 --yes", "active version +2", "version 3 +unconfirmed")
		encrypt("cards", "2")
		f.Warder("key show cards-2", "version 1 +unconfirmed")
		f.Warder("key rotate cards")
		f.Warder("key confirm cards 3 --yes", `active version +\d{4}`, "version 3 +retired")
		f.Warder("key confirm boot 2 --yes")
		f.Warder("key sign boot $DIR/cards2 --key-version 2")
		if got := f.Warder("key show boot --public"); got != public {
			t.Errorf("the confirmed version has the public key\n%swant\n%s", got, public)
		}
		f.Warder("signer confirm default/servers --yes")
		f.Warder("signer export default/servers --out $DIR")
		if !strings.Contains(f.ReadFile("default.servers.pub"), later) {
			t.Error("the confirmed signer lacks its key")
		}
	})
}

//suite:slow
func TestRestoreKeepsTheClustersLaterAuthorityUnconfirmed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Fails("operator rotate authority --confirm-kept --yes", "no restore has kept")
		f.Warder("identity create operator:system/early --group admins --out $DIR/early")
		old := f.BackUp("", "full")
		f.Warder("operator rotate authority --yes")
		f.Warder("operator rotate authority --drop-old --yes")
		f.Warder("identity renew") // from now on, this operator trusts only the later authority
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Warder("backup restore "+old+" --socket $SOCKET --from $DIR/backups --yes --undo-revocations --original-is-gone",
			"unconfirmed +the cluster's later certificate authority")
		f.Fails("status", "certificate")
		f.Warder("operator rotate authority --confirm-kept --yes --context $DIR/early/context.yaml")
		f.Retry("status")
		f.Fails("operator rotate authority --confirm-kept --yes --context $DIR/early/context.yaml", "no restore has kept")
	})
}

//suite:slow
func TestRestoreRefusesToLoseKeysOfTheHSMUnasked(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Warder("key create boot --purpose firmware --owner workload:default/build --custody hsm")
		f.BackUp("", "full")
		f.StartEmptyNode("new")
		f.Fails("recovery run $SHARES --socket $SOCKET --from $DIR/backups --yes --original-is-gone",
			"loses +the keys of custody hsm.*--exclude-hsm-keys", "affected +default/boot", "--undo-revocations")
	})
}

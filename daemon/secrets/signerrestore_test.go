package secrets_test

import (
	"testing"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/secrets/signer"
	"warder/internal/testkit/testnode"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

//suite:slow
func TestARestoreKeepsSignerKeysDropped(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		restore := func(id, flags string) {
			f.LoseDisk()
			f.Warder("backup restore --original-is-gone " + id + " --socket $SOCKET --from $DIR/backups --yes --undo-revocations" + flags)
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

// A state of release 0.5.0 has no records of dropped keys.
func TestBackupsOfRelease050ShowADroppedKeyOnlyWithinOneHistory(t *testing.T) {
	id := signer.ID{Namespace: identity.MustName("shop"), Name: identity.MustName("servers")}
	state := func(keys ...signer.Key) *kv.DB {
		db, _ := keystoretest.Open(t)
		testnode.FailOn(t, db.Update(t.Context(), func(tx *kv.Tx) error {
			return kvjson.Put(tx, kv.K("signer", "shop", "servers"), signer.Signer{ID: id, Keys: keys})
		}))
		return db
	}
	for _, c := range []struct {
		isLater, wasRestored bool
		keys                 int
	}{{true, false, 1}, {true, true, 2}, {false, false, 2}} {
		restored, other := state(signer.Key{ID: "a"}, signer.Key{ID: "b"}), state(signer.Key{ID: "a"})
		if c.wasRestored {
			testnode.FailOn(t, other.Update(t.Context(), signer.NoteRestore))
		}
		testnode.FailOn(t, other.View(t.Context(), func(tx *kv.Tx) error {
			merge := backup.Merge{Restored: restored, Other: tx, IsLater: c.isLater, Report: func(_, _ string) {}}
			return signer.KeepRevocations(t.Context(), merge)
		}))
		got, err := signer.Store{DB: restored}.Get(t.Context(), id)
		if err != nil || len(got.Keys) != c.keys || got.Keys[0].ID != "a" {
			t.Errorf("%+v: got %+v, %v", c, got, err)
		}
	}
}

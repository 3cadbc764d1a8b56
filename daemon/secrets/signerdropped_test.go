package secrets_test

import (
	"errors"
	"testing"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/secrets/signer"
	"warder/internal/testkit/testnode"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Each restore sees only the state before it, as when the backups in between have expired.
func TestAllDroppedKeysStayDroppedInASecondRestore(t *testing.T) {
	id := signer.ID{Namespace: identity.MustName("shop"), Name: identity.MustName("servers")}
	openBackup := func() signer.Store {
		db, _ := keystoretest.Open(t)
		stored := signer.Signer{ID: id, Keys: []signer.Key{{ID: "a"}, {ID: "b"}, {ID: "c"}}}
		testnode.FailOn(t, db.Update(t.Context(), func(tx *kv.Tx) error {
			return kvjson.Put(tx, kv.K("signer", "shop", "servers"), stored)
		}))
		return signer.Store{DB: db}
	}
	last := openBackup()
	_, err := last.Update(t.Context(), id, func(s *signer.Signer) error { return errors.Join(s.Drop("a"), s.Drop("c")) })
	testnode.FailOn(t, err)
	for round := 1; round <= 2; round++ {
		restored := openBackup()
		testnode.FailOn(t, last.DB.Update(t.Context(), signer.NoteRestore))
		testnode.FailOn(t, last.DB.View(t.Context(), func(tx *kv.Tx) error {
			merge := backup.Merge{Restored: restored.DB, Other: tx, IsLater: true, Report: func(_, _ string) {}}
			return signer.KeepRevocations(t.Context(), merge)
		}))
		got, err := restored.Get(t.Context(), id)
		if err != nil || len(got.Keys) != 1 || got.Keys[0].ID != "b" {
			t.Fatalf("restore %d: got the keys %+v, %v; want only b", round, got.Keys, err)
		}
		last = restored
	}
}

package seal_test

import (
	"context"
	"crypto/rsa"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/api/recovery"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/keystore/kv"
)

// drill runs a whole drill, and returns the first error.
func (m *testMember) drill(t *testing.T, key recovery.Key) error {
	drill, challenge, err := m.keeper.StartDrill(t.Context())
	if err != nil {
		return err
	}
	proof, err := key.Prove(challenge)
	if err != nil {
		return err
	}
	_, err = m.keeper.FinishDrill(t.Context(), drill, proof)
	return err
}

// prove starts a drill and answers its challenge.
func (m *testMember) prove(t *testing.T, key recovery.Key) (seal.Drill, []byte) {
	t.Helper()
	drill, challenge, err := m.keeper.StartDrill(t.Context())
	mustSucceed(t, err)
	proof, err := key.Prove(challenge)
	mustSucceed(t, err)
	return drill, proof
}

// moveCustodyTo generates a key with the custody key's ID in another token. The member exports that key from now on.
func (m *testMember) moveCustodyTo(t *testing.T, token hsm.Token) (id hsm.KEKID) {
	t.Helper()
	mustSucceed(t, m.db.View(t.Context(), func(tx *kv.Tx) (err error) {
		id, err = seal.CustodyKEKID(tx)
		return err
	}))
	mustSucceed(t, token.CreateKEK(t.Context(), id))
	m.keeper.SetHSMToken(separateCustody{testToken{m.hsm, m}, token})
	return id
}

type separateCustody struct {
	hsm.Token
	custody hsm.Token
}

func (s separateCustody) ExportKEK(ctx context.Context, id hsm.KEKID, to *rsa.PublicKey) ([]byte, error) {
	return s.custody.ExportKEK(ctx, id, to)
}

func TestDrillProofWorksOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		key, setup := newRecoverySetup(t)
		n1.setUpRecovery(t, setup)
		n2 := cluster.join(t, n1, "n2")
		drill, proof := n1.prove(t, key)
		record, err := n2.keeper.FinishDrill(t.Context(), drill, proof)
		if err != nil || !record.LastDrill.Equal(time.Now()) {
			t.Fatalf("finishing on another node: got %v, %v; want the current time", record.LastDrill, err)
		}
		_, err = n1.keeper.FinishDrill(t.Context(), drill, proof)
		wantError(t, "the same drill again", err, seal.ErrDrillOutdated)
		drill.Number++
		_, err = n1.keeper.FinishDrill(t.Context(), drill, proof)
		wantError(t, "the old proof for the next drill", err, seal.ErrDrillFailed)

		drill, proof = n1.prove(t, key)
		time.Sleep(6 * time.Minute)
		_, err = n1.keeper.FinishDrill(t.Context(), drill, proof)
		wantError(t, "a late proof", err, seal.ErrDrillOutdated)
		drill.Started = time.Now()
		_, err = n1.keeper.FinishDrill(t.Context(), drill, proof)
		wantError(t, "a late proof with a new start time", err, seal.ErrDrillFailed)

		if stored, err := n1.keeper.Recovery(t.Context()); err != nil || !stored.LastDrill.Equal(record.LastDrill) {
			t.Errorf("last drill: got %v, %v; want %v", stored.LastDrill, err, record.LastDrill)
		}
	})
}

func TestDrillMustOpenTheCurrentKeyring(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		key, setup := newRecoverySetup(t)
		n1.setUpRecovery(t, setup)
		_, old, err := n1.keeper.StartDrill(t.Context())
		mustSucceed(t, err)
		cluster.join(t, n1, "n2")
		drill, challenge, err := n1.keeper.StartDrill(t.Context())
		mustSucceed(t, err)
		challenge.KeyringEntry = old.KeyringEntry
		proof, err := key.Prove(challenge)
		mustSucceed(t, err)
		_, err = n1.keeper.FinishDrill(t.Context(), drill, proof)
		wantError(t, "the secret of an older keyring", err, seal.ErrDrillFailed)
	})
}

func TestDrillDetectsAWrongBackupKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		key, setup := newRecoverySetup(t)
		setup.BackupKey[0] ^= 1
		n1.setUpRecovery(t, setup)
		wantError(t, "drill", n1.drill(t, key), seal.ErrDrillFailed)
	})
}

func TestDrillDetectsAWrongCustodyKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		key, setup := newRecoverySetup(t)
		n1.setUpRecovery(t, setup)
		n1.moveCustodyTo(t, hsmtest.NewFake(t))
		if err := n1.drill(t, key); err == nil || !strings.Contains(err.Error(), "custody key differs") {
			t.Errorf("got %v; want an error about the custody key", err)
		}
	})
}

func TestDrillDoesNotDecryptTheTransportKeyForTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		key, setup := newRecoverySetup(t)
		n1.setUpRecovery(t, setup)
		_, challenge, err := n1.keeper.StartDrill(t.Context())
		mustSucceed(t, err)
		challenge.KeyringEntry = challenge.EncryptedTransportKey
		_, err = key.Prove(challenge)
		wantError(t, "the transport key as keyring entry", err, recovery.ErrDecrypt)
	})
}

func TestDrillIsOverdueAfterAYear(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2030, 1, n, 0, 0, 0, 0, time.UTC) }
	never, once := seal.Recovery{SetUp: day(1)}, seal.Recovery{SetUp: day(1), LastDrill: day(101)}
	if never.DrillOverdue(day(365)) || !never.DrillOverdue(day(367)) {
		t.Error("the first drill must be due a year after the set-up")
	}
	if once.DrillOverdue(day(465)) || !once.DrillOverdue(day(467)) {
		t.Error("the next drill must be due a year after the last one")
	}
}

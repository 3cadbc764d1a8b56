package seal_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"warder/api/recovery"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/hsm/pkcs11"
	"warder/keystore/keyring"
)

const childVerb = "hsm-module"

// TestMain lets this test binary also run as the child process that loads a PKCS#11 module.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == childVerb {
		os.Exit(pkcs11.ServeChild(context.Background()))
	}
	m.Run()
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: got %v; want %v", what, got, want)
	}
}

// newRecoverySetup returns a new recovery key, and a set-up for it that includes the custody key.
func newRecoverySetup(t *testing.T) (recovery.Key, seal.RecoverySetup) {
	t.Helper()
	key := recovery.NewKey()
	private, err := hsmtest.NewRSAKey()
	mustSucceed(t, err)
	transport, err := key.Public().EncryptTransportKey(private)
	mustSucceed(t, err)
	return key, seal.RecoverySetup{
		PublicKey: key.Public().Bytes(), BackupKey: key.BackupKey(), Threshold: 2, Holders: []string{"ann", "bob", "cy"}, TransportKey: &transport,
	}
}

func (m *testMember) setUpRecovery(t *testing.T, setup seal.RecoverySetup) seal.Recovery {
	t.Helper()
	m.waitUnsealed(t)
	record, err := m.keeper.SetUpRecovery(t.Context(), setup)
	mustSucceed(t, err)
	return record
}

func (c *testCluster) openWith(t *testing.T, key recovery.Key) (*keyring.Keyring, error) {
	t.Helper()
	sealed, _, err := c.store.SealedKeyring()
	mustSucceed(t, err)
	return keyring.Unseal(t.Context(), sealed, seal.RecoveryUnwrapper(key))
}

func TestRecoveryKeyOpensEveryLaterKeyring(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		key, setup := newRecoverySetup(t)
		checkAfter := func(event string) {
			t.Helper()
			pause()
			want, err := n1.holder.Keyring()
			mustSucceed(t, err)
			if got, err := cluster.openWith(t, key); err != nil || !slices.Equal(got.DataKeys(), want.DataKeys()) {
				t.Fatalf("after %s, the recovery key does not yield the current data keys: %v", event, err)
			}
		}
		n1.setUpRecovery(t, setup)
		checkAfter("the set-up")
		cluster.join(t, n1, "n2")
		checkAfter("a join")
		for _, kind := range []seal.RotationKind{seal.RotateRoot, seal.RotateData} {
			_, err := n1.keeper.StartRotation(t.Context(), kind, "")
			mustSucceed(t, err)
			n1.waitRotationDone(t)
			checkAfter("a rotation of the " + string(kind) + " keys")
		}
		cluster.removeVoter("n2")
		mustSucceed(t, n1.keeper.Evict(t.Context(), "n2"))
		checkAfter("an eviction")
	})
}

// The key is replaced while a root rotation runs. The rotation of the data keys must follow that rotation.
func TestReplacedRecoveryKeyKnowsNoDataKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		oldKey, setup := newRecoverySetup(t)
		n1.setUpRecovery(t, setup)
		known, err := cluster.openWith(t, oldKey)
		mustSucceed(t, err)
		n2 := cluster.joinBlocking(t, n1, "n2")
		n2.blockIn(t, seal.PhaseVerify)
		_, err = n1.keeper.StartRotation(t.Context(), seal.RotateRoot, "")
		mustSucceed(t, err)
		n1.waitPhase(t, seal.PhaseVerify, "n2")

		newKey, setup := newRecoverySetup(t)
		setup.Replaces = oldKey.ID()
		n1.setUpRecovery(t, setup)
		n1.setUpRecovery(t, setup) // as after a lost response
		n2.unblock()

		eventually(t, "the data keys are rotated", func() error { return checkNoSharedKeys(n1, known) })
		_, err = cluster.openWith(t, oldKey)
		wantError(t, "opening with the old key", err, keyring.ErrNotRecipient)
		_, err = cluster.openWith(t, newKey)
		mustSucceed(t, err)
	})
}

func TestInvalidRecoverySetupsAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		key, first := newRecoverySetup(t)
		n1.setUpRecovery(t, first)
		for name, c := range map[string]struct {
			change func(*seal.RecoverySetup)
			want   error
		}{
			"names no key to replace": {func(s *seal.RecoverySetup) { s.Replaces = "" }, seal.ErrRecoveryChanged},
			"short public key":        {func(s *seal.RecoverySetup) { s.PublicKey = s.PublicKey[1:] }, seal.ErrInvalidRecovery},
			"no backup key":           {func(s *seal.RecoverySetup) { s.BackupKey = nil }, seal.ErrInvalidRecovery},
			"threshold too high":      {func(s *seal.RecoverySetup) { s.Threshold = 4 }, seal.ErrInvalidRecovery},
			"half a transport key":    {func(s *seal.RecoverySetup) { s.TransportKey.EncryptedPrivate = nil }, seal.ErrInvalidRecovery},
		} {
			_, setup := newRecoverySetup(t)
			setup.Replaces = key.ID()
			c.change(&setup)
			_, err := n1.keeper.SetUpRecovery(t.Context(), setup)
			wantError(t, name, err, c.want)
		}
		_, err := cluster.openWith(t, key)
		mustSucceed(t, err)
	})
}

func TestRecoveryCanExcludeTheCustodyKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		key, setup := newRecoverySetup(t)
		setup.TransportKey = nil
		record := n1.setUpRecovery(t, setup)
		mustSucceed(t, n1.drill(t, key))
		if record.HasCustodyKey() || n1.hsm.Calls("ExportKEK") > 0 {
			t.Error("the HSM has exported the custody key")
		}
		wantError(t, "recovering", seal.RecoverCustodyKey(t.Context(), record, key, hsmtest.NewFake(t)), seal.ErrNoCustody)
	})
}

func TestRecoveredCustodyKeySignsInANewHSM(t *testing.T) {
	t.Run("software token", func(t *testing.T) { testCustodyRecovery(t, hsmtest.NewFake(t), hsmtest.NewFake(t)) })
	t.Run("SoftHSM", func(t *testing.T) {
		if testing.Short() {
			t.Skip("SoftHSM takes seconds for its RSA keys")
		}
		testCustodyRecovery(t, openSoftHSM(t), openSoftHSM(t))
	})
}

func testCustodyRecovery(t *testing.T, lost, replacement hsm.Token) {
	ctx := t.Context()
	_, n1 := newTestCluster(t)
	id := n1.moveCustodyTo(t, lost)
	deviceKey, err := lost.GenerateWrapped(ctx, id, hsm.ECDSAP256SHA256)
	mustSucceed(t, err)
	key, setup := newRecoverySetup(t)
	record := n1.setUpRecovery(t, setup)
	mustSucceed(t, n1.drill(t, key))

	wantError(t, "recovering with another key", seal.RecoverCustodyKey(ctx, record, recovery.NewKey(), replacement), recovery.ErrDecrypt)
	for range 2 {
		mustSucceed(t, seal.RecoverCustodyKey(ctx, record, key, replacement))
	}
	digest := sha256.Sum256([]byte("message"))
	signature, err := replacement.SignWrapped(ctx, id, deviceKey, digest[:])
	mustSucceed(t, err)
	public, err := x509.ParsePKIXPublicKey(deviceKey.Public)
	mustSucceed(t, err)
	if !ecdsa.VerifyASN1(public.(*ecdsa.PublicKey), digest[:], signature) {
		t.Error("the new HSM's signature does not belong to the device's key")
	}
}

// openSoftHSM creates an empty SoftHSM token.
func openSoftHSM(t *testing.T) hsm.Token {
	t.Helper()
	modules := []string{"/usr/lib/softhsm/libsofthsm2.so", "/usr/lib64/pkcs11/libsofthsm2.so", "/usr/local/lib/softhsm/libsofthsm2.so"}
	installed := slices.IndexFunc(modules, func(path string) bool { _, err := os.Stat(path); return err == nil })
	if installed < 0 {
		t.Fatal("SoftHSM 2 is not installed; run: make deps")
	}
	const label, pin = "recovery", "123456"
	config := filepath.Join(t.TempDir(), "softhsm2.conf")
	mustSucceed(t, os.WriteFile(config, []byte("directories.tokendir = "+t.TempDir()+"\n"), 0o600))
	create := exec.Command("softhsm2-util", "--init-token", "--free", "--label", label, "--so-pin", pin, "--pin", pin)
	create.Env = []string{"SOFTHSM2_CONF=" + config}
	if out, err := create.CombinedOutput(); err != nil {
		t.Fatalf("create a token: %v\n%s", err, out)
	}
	self, err := os.Executable()
	mustSucceed(t, err)
	token, err := pkcs11.Open(t.Context(), pkcs11.Config{
		Module: modules[installed], Label: label, Env: create.Env, Executable: []string{self, childVerb}, Timeout: time.Hour,
		PIN: func(context.Context) ([]byte, error) { return []byte(pin), nil },
	})
	mustSucceed(t, err)
	t.Cleanup(func() { token.Close() })
	return token
}

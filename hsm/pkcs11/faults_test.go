package pkcs11_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/hsm"
	"warder/hsm/pkcs11"
)

// proxiedToken is an open SoftHSM token behind the proxy, with a root key.
type proxiedToken struct {
	*proxy
	token  hsm.Token
	key    hsm.RootKey
	sealed []byte
	tokens string // SoftHSM's folder
}

// newProxiedToken creates a token and a root key. change may be nil.
func newProxiedToken(t *testing.T, change func(*pkcs11.Config)) *proxiedToken {
	t.Helper()
	b := &proxiedToken{proxy: newProxy(t)}
	b.tokens = tokensOf(b.config)
	if change != nil {
		change(&b.config)
	}
	b.token = open(t, b.config)
	var err error
	if b.key, err = b.token.CreateRootKey(t.Context(), "root"); err != nil {
		t.Fatal(err)
	}
	if b.sealed, err = hsm.EncryptOAEP(b.key.Public(), b.key.Hash(), []byte("plain")); err != nil {
		t.Fatal(err)
	}
	return b
}

func (b *proxiedToken) decrypt(ctx context.Context) error {
	plain, err := b.key.Decrypt(ctx, b.sealed)
	if err == nil && string(plain) != "plain" {
		return errors.New("decrypted to something else")
	}
	return err
}

// waitWorking waits until the token decrypts again, because the host delays its restarts.
func (b *proxiedToken) waitWorking(t *testing.T) {
	t.Helper()
	eventually(t, "the token works again", func() bool { return b.decrypt(t.Context()) == nil })
	if err := b.token.Check(t.Context()); err != nil {
		t.Errorf("check: %v", err)
	}
}

// objects returns the number of objects that SoftHSM stores. Each object is a file.
func (b *proxiedToken) objects(t *testing.T) int {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(b.tokens, "*", "*.object"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no objects of SoftHSM found (%v)", err)
	}
	return len(files)
}

func TestRecoverableFaults(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	cases := []struct{ name, fault string }{
		{"sessions dropped", "!C_DecryptInit drop 0"},
		{"session handle invalid", "!C_DecryptInit rv 0xb3"},
		{"session closed", "!C_Decrypt rv 0xb0"},
		{"logged out", "!C_DecryptInit rv 0x101"},
		{"key handle invalid", "!C_DecryptInit rv 0x60"},
		{"operation active", "!C_DecryptInit rv 0x90"},
		{"temporary device error", "!C_Decrypt rv 0x30"},
		{"crash", "!C_Decrypt crash 0"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			b.fail(t, c.fault)
			if err := b.decrypt(t.Context()); err != nil {
				t.Errorf("decrypting: %v", err)
			}
			if _, err := os.Stat(b.faults); err == nil {
				t.Error("the simulated fault did not occur")
			}
			b.fail(t, c.fault)
			if err := b.token.Check(t.Context()); err != nil {
				t.Errorf("check: %v", err)
			}
		})
	}
}

func TestReportedFaults(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	logins := b.count(t, "C_Login")
	decrypt := func() error { return b.decrypt(t.Context()) }
	create := func() error { _, err := b.token.CreateRootKey(t.Context(), "another"); return err }
	objects := b.objects(t)
	cases := []struct {
		name, fault string
		do          func() error
		want        error
	}{
		{"unclear error code, but the token works", "!C_Decrypt rv 0x5", decrypt, hsm.ErrBadInput},
		{"function failed, but the token works", "!C_Decrypt rv 0x6", decrypt, hsm.ErrBadInput},
		{"token full", "C_GenerateKeyPair rv 0x31", create, hsm.ErrTokenFull},
		{"mechanism forbidden", "C_GenerateKeyPair mech 0x0", create, hsm.ErrMechanism},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			b.fail(t, c.fault)
			if err := c.do(); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			if n := b.objects(t); n != objects {
				t.Errorf("%d additional objects on the token", n-objects)
			}
			b.fail(t)
			if err := b.decrypt(t.Context()); err != nil {
				t.Errorf("without the fault: %v", err)
			}
		})
	}
	if n := b.count(t, "C_Login"); n != logins {
		t.Errorf("%d additional logins, want none", n-logins)
	}
}

func TestDeviceRecoversWithoutRestart(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	b.fail(t, "C_Decrypt rv 0x30", "C_DecryptInit rv 0x30")
	if err := b.decrypt(t.Context()); !errors.Is(err, hsm.ErrUnavailable) {
		t.Errorf("decrypting during device errors: got %v, want %v", err, hsm.ErrUnavailable)
	}
	if err := b.token.Check(t.Context()); err == nil {
		t.Error("the health check succeeded during device errors")
	}
	b.fail(t)
	b.waitWorking(t)
}

func TestHangingChildIsReplaced(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, func(c *pkcs11.Config) { c.Timeout = 6 * time.Second }) // the start and the new key may take six times as long
	logins := b.count(t, "C_Login")
	b.fail(t, "C_Decrypt hang 0")
	if err := b.decrypt(t.Context()); !errors.Is(err, hsm.ErrTimeout) {
		t.Errorf("got %v, want %v", err, hsm.ErrTimeout)
	}
	b.fail(t)
	eventually(t, "the token works again", func() bool { return b.decrypt(t.Context()) == nil })
	if b.count(t, "C_Login") == logins {
		t.Error("no new child has logged in")
	}
}

func TestCanceledCallDoesNotKillChild(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	logins := b.count(t, "C_Login")
	b.fail(t, "C_Decrypt wait 0")
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Millisecond)
	defer cancel()
	if err := b.decrypt(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a canceled call returned %v, want %v", err, context.DeadlineExceeded)
	}
	if err := os.Remove(b.faults); err != nil {
		t.Fatal(err)
	}
	b.waitWorking(t)
	if n := b.count(t, "C_Login"); n != logins {
		t.Errorf("%d more logins: the child was replaced", n-logins)
	}
}

func TestRefusedPINIsNotSentByNewChild(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	logins := b.count(t, "C_Login")
	b.fail(t, "C_Login rv 0xa0", "C_Decrypt crash 0")
	for range 5 {
		if err := b.decrypt(t.Context()); !errors.Is(err, hsm.ErrPINRefused) {
			t.Errorf("got %v, want %v", err, hsm.ErrPINRefused)
		}
	}
	b.fail(t) // the PIN would work now, but it must not be sent again
	if err := b.token.Check(t.Context()); !errors.Is(err, hsm.ErrPINRefused) {
		t.Errorf("got %v, want %v", err, hsm.ErrPINRefused)
	}
	if n := b.count(t, "C_Login") - logins; n != 1 {
		t.Errorf("%d login attempts with a refused PIN, want 1", n)
	}
}

// TestRefusedPINIsNotTriedADayLater checks, in virtual time, that a refused PIN is never sent again. An HSM locks its PIN after
// about three attempts, however much time passes between them.
func TestRefusedPINIsNotTriedADayLater(t *testing.T) {
	t.Parallel()
	librariesDir(t) // compiling needs real time
	for login, want := range map[string]error{"C_Login rv 0xa0": hsm.ErrPINRefused, "C_Login rv 0xa4": hsm.ErrPINLocked} {
		for _, fault := range []string{"C_Decrypt crash 0", "C_DecryptInit rv 0x101"} { // only the first fault needs a new child
			synctest.Test(t, func(t *testing.T) {
				b := newProxiedToken(t, nil)
				logins := b.count(t, "C_Login")
				b.fail(t, login, fault)
				if err := b.decrypt(t.Context()); !errors.Is(err, want) {
					t.Fatalf("got %v, want %v", err, want)
				}
				b.fail(t)
				for range 24 {
					time.Sleep(time.Hour)
					for _, err := range []error{b.decrypt(t.Context()), b.token.Check(t.Context())} {
						if !errors.Is(err, want) {
							t.Fatalf("later: got %v, want %v", err, want)
						}
					}
				}
				if n := b.count(t, "C_Login") - logins; n != 1 {
					t.Errorf("%d login attempts after %v, want 1", n, want)
				}
			})
		}
	}
}

// TestOtherTokenInSlotGetsNoPIN simulates that somebody replaces the token in the reader while the module process runs. The
// sessions are lost, and the PIN must not be sent to the other token.
func TestOtherTokenInSlotGetsNoPIN(t *testing.T) {
	t.Parallel()
	for what, swap := range map[string]string{"serial number": "C_GetTokenInfo swap 1", "label": "C_GetTokenInfo swap 2"} {
		b := newProxiedToken(t, nil)
		logins := b.count(t, "C_Login")
		b.fail(t, swap, "C_DecryptInit rv 0x101", "C_SignInit rv 0x101") // CKR_USER_NOT_LOGGED_IN
		for range 3 {
			for _, err := range []error{b.decrypt(t.Context()), b.token.Check(t.Context())} {
				if !errors.Is(err, hsm.ErrTokenMissing) {
					t.Errorf("with another %s: got %v, want %v", what, err, hsm.ErrTokenMissing)
				}
			}
		}
		if n := b.count(t, "C_Login") - logins; n != 0 {
			t.Errorf("the PIN was sent %d times to a token with another %s", n, what)
		}
		b.fail(t)
		b.waitWorking(t)
	}
}

// TestUnprotectedKeysAreNotUsed simulates keys that another tool has created, so that their values can be read or
// exported. Warder must not use them.
func TestUnprotectedKeysAreNotUsed(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	_, nodeErr := b.token.NodeKey(t.Context())
	_, transportErr := b.token.TransportKey(t.Context())
	kekErr := b.token.CreateKEK(t.Context(), hsm.KEKID{1})
	if err := errors.Join(nodeErr, transportErr, kekErr, b.token.Close()); err != nil {
		t.Fatal(err)
	}
	for _, fault := range []string{"C_GetAttributeValue leak 1", "C_GetAttributeValue leak 2"} {
		token := open(t, b.config) // a new client has no cached keys
		b.fail(t, fault)
		_, rootErr := token.RootKey(t.Context(), b.key.Fingerprint())
		_, nodeErr := token.NodeKey(t.Context())
		_, transportErr := token.TransportKey(t.Context())
		errs := map[string]error{b.key.Fingerprint().String(): rootErr, "node key": nodeErr, "transport key": transportErr}
		if fault == "C_GetAttributeValue leak 2" { // a KEK may be extractable, but its value must not be readable
			_, errs["KEK"] = token.HasKEK(t.Context(), hsm.KEKID{1})
		}
		for key, err := range errs {
			if !errors.Is(err, hsm.ErrMechanism) || !strings.Contains(err.Error(), key) {
				t.Errorf("%s: %s: got %v, want %v", fault, key, err, hsm.ErrMechanism)
			}
		}
		b.fail(t)
		if _, err := token.RootKey(t.Context(), b.key.Fingerprint()); err != nil {
			t.Errorf("without the fault: %v", err)
		}
		_ = token.Close()
	}
}

// TestUnprotectedNewKeysAreDestroyed simulates a module that ignores the protection that a template asks for. Warder must refuse the
// new key, whatever its kind, and remove it.
func TestUnprotectedNewKeysAreDestroyed(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	ctx, kek := t.Context(), hsm.KEKID{1}
	transport, transportErr := b.token.TransportKey(ctx)
	createErr := b.token.CreateKEK(ctx, kek)
	device, deviceErr := b.token.GenerateWrapped(ctx, kek, hsm.ECDSAP256SHA256)
	if err := errors.Join(transportErr, createErr, deviceErr); err != nil {
		t.Fatal(err)
	}
	exported, err := b.token.ExportKEK(ctx, kek, transport)
	if err != nil {
		t.Fatal(err)
	}
	digest := sha256.Sum256([]byte("text"))
	root := func() error { _, err := b.token.CreateRootKey(ctx, "another"); return err }
	node := func() error { _, err := b.token.NodeKey(ctx); return err }
	use := func() error { _, err := b.token.SignWrapped(ctx, kek, device, digest[:]); return err }
	objects := b.objects(t)
	for _, c := range []struct {
		key, fault string
		do         func() error
	}{
		{"root key", "C_GenerateKeyPair ignore 1", root},
		{"root key", "C_GenerateKeyPair ignore 2", root},
		{"node key", "C_GenerateKeyPair ignore 1", node},
		{"node key", "C_GenerateKeyPair ignore 2", node},
		{"KEK", "C_GenerateKey ignore 2", func() error { return b.token.CreateKEK(ctx, hsm.KEKID{2}) }},
		{"imported KEK", "C_UnwrapKey ignore 2", func() error { return b.token.ImportKEK(ctx, hsm.KEKID{3}, exported) }},
		{"device key", "C_UnwrapKey ignore 1", use},
		{"device key", "C_UnwrapKey ignore 2", use},
	} {
		b.fail(t, c.fault)
		if err := c.do(); !errors.Is(err, hsm.ErrMechanism) {
			t.Errorf("%s, %s: got %v, want %v", c.key, c.fault, err, hsm.ErrMechanism)
		}
		if n := b.objects(t); n != objects {
			t.Errorf("%s, %s: %d objects were left on the token", c.key, c.fault, n-objects)
		}
	}
}

func TestRefusedPINIsSentOnceByChild(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	logins := b.count(t, "C_Login")
	b.fail(t, "C_Login rv 0xa0", "C_DecryptInit rv 0x101")
	// Use several callers, so that some find the sessions logged out before the parent knows of the refused PIN.
	errs := make(chan error, 8)
	for range cap(errs) {
		go func() { errs <- errors.Join(b.decrypt(t.Context()), b.token.Check(t.Context())) }()
	}
	for range cap(errs) {
		if err := <-errs; !errors.Is(err, hsm.ErrPINRefused) {
			t.Errorf("got %v, want %v", err, hsm.ErrPINRefused)
		}
	}
	if n := b.count(t, "C_Login") - logins; n != 1 {
		t.Errorf("%d login attempts with a refused PIN, want 1", n)
	}
}

func TestChildRestartsWhenLibraryReturns(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	aside := b.config.Module + ".aside"
	if err := os.Rename(b.config.Module, aside); err != nil {
		t.Fatal(err)
	}
	b.fail(t, "!C_Decrypt crash 0")
	if err := b.decrypt(t.Context()); !errors.Is(err, hsm.ErrModuleMissing) {
		t.Errorf("decrypting without the library: got %v, want %v", err, hsm.ErrModuleMissing)
	}
	if err := os.Rename(aside, b.config.Module); err != nil {
		t.Fatal(err)
	}
	b.waitWorking(t)
}

func TestDroppedSessionsUnderLoad(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	node, err := b.token.NodeKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	digest := sha256.Sum256([]byte("load"))
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			for range 20 {
				if _, err := node.Sign(t.Context(), digest[:]); err != nil && !errors.Is(err, hsm.ErrUnavailable) && !errors.Is(err, hsm.ErrBadInput) {
					t.Errorf("signing while sessions are dropped: %v", err)
				}
			}
		})
	}
	for range 4 {
		b.fail(t, "!C_SignInit drop 0")
		_ = b.decrypt(t.Context()) // waits for a moment; it may fail itself
	}
	callers.Wait()
	b.fail(t)
	b.waitWorking(t)
}

func TestNetworkHSMReconnects(t *testing.T) {
	t.Parallel()
	r := newNetworkToken(t)
	token := open(t, r.config)
	if err := token.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.stop(t)
	if err := token.Check(t.Context()); err == nil {
		t.Error("the health check succeeded without the server")
	}
	r.start(t)
	eventually(t, "the token is back", func() bool { return token.Check(t.Context()) == nil })
}

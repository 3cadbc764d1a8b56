//go:build e2e

// In these tests, a real module process must act before a time limit of some seconds. A stall of the machine can fail them.

package pkcs11_test

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"warder/hsm"
	"warder/hsm/pkcs11"
)

// TestOperationsWaitForKeyGeneration generates a root key for longer than the time limit of other calls. Calls that wait for the
// token meanwhile must succeed afterwards. The module process must not be replaced, because that would lose the key.
//
//suite:short-full
func TestOperationsWaitForKeyGeneration(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	p.config.Timeout = 5 * time.Second
	token := open(t, p.config)
	started, created := p.count(t, "C_Initialize"), make(chan error, 1)
	p.fail(t, "!C_GenerateKeyPair sleep 6000")
	go func() { _, err := token.CreateRootKey(t.Context(), "slow"); created <- err }()
	eventually(t, "the key generation starts", func() bool { _, err := os.Stat(p.faults); return err != nil })
	if has, err := token.HasKEK(t.Context(), hsm.KEKID{1}); has || err != nil {
		t.Errorf("searching for a key during the generation of another: found %t, error %v", has, err)
	}
	if err := <-created; err != nil {
		t.Errorf("generating a root key: %v", err)
	}
	if n := p.count(t, "C_Initialize") - started; n != 0 {
		t.Errorf("%d new module processes, want none", n)
	}
}

// TestRunningOperationsEndBeforeChildIsReplaced lets one operation fail while another one is running, so that the child is replaced.
// The running operation must end in the old child. SoftHSM rewrites the token's file at each login: if the child were killed at that
// moment, the token would be lost.
//
//suite:short-full
func TestRunningOperationsEndBeforeChildIsReplaced(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	node, err := b.token.NodeKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	before := b.count(t, "C_SignInit")
	b.fail(t, "C_SignInit sleep 1000", "C_DecryptInit rv 0x30") // CKR_DEVICE_ERROR
	signed := make(chan error, 1)
	go func() { _, err := node.Sign(t.Context(), make([]byte, hsm.DigestSize)); signed <- err }()
	eventually(t, "the signature starts", func() bool { return b.count(t, "C_SignInit") > before })
	if err := b.decrypt(t.Context()); !errors.Is(err, hsm.ErrUnavailable) {
		t.Errorf("decrypting during device errors: got %v; want %v", err, hsm.ErrUnavailable)
	}
	if err := <-signed; err != nil {
		t.Errorf("signing: %v", err)
	}
	if n := b.count(t, "C_SignInit") - before; n != 1 {
		t.Errorf("%d signatures were started, want 1", n)
	}
}

// TestClosedTokenDoesNotLogIn closes the token while the next child process waits for the end of the previous one, in which a
// signature hangs. The next child must not start: Close has wiped the PIN, and a login with a wiped PIN could lock the token.
//
//suite:short-full
func TestClosedTokenDoesNotLogIn(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, nil)
	node, err := b.token.NodeKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	signatures, processes := b.count(t, "C_SignInit"), b.count(t, "C_Initialize")
	b.fail(t, "C_SignInit hang 0", "C_GenerateKeyPair rv 0x30", "C_DecryptInit rv 0x30") // CKR_DEVICE_ERROR
	signed := make(chan error, 1)
	go func() { _, err := node.Sign(t.Context(), make([]byte, hsm.DigestSize)); signed <- err }()
	eventually(t, "the signature hangs", func() bool { return b.count(t, "C_SignInit") > signatures })
	if _, err := b.token.CreateRootKey(t.Context(), "another"); !errors.Is(err, hsm.ErrUnavailable) {
		t.Errorf("generating a key during device errors: got %v, want %v", err, hsm.ErrUnavailable)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := b.decrypt(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("decrypting while the child is replaced: got %v, want %v", err, context.DeadlineExceeded)
	}
	if err := b.token.Close(); err != nil {
		t.Error(err)
	}
	if err := <-signed; !errors.Is(err, hsm.ErrUnavailable) {
		t.Errorf("signing: got %v, want %v", err, hsm.ErrUnavailable)
	}
	if n := b.count(t, "C_Initialize") - processes; n != 0 {
		t.Errorf("%d child processes were started after Close, want none", n)
	}
}

//suite:short-full
func TestOnlyTheHangingCallTimesOut(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, func(c *pkcs11.Config) { c.Timeout = 5 * time.Second })
	b.fail(t, "!C_Decrypt hang 0")
	errs := make(chan error, 6) // more callers than there are sessions
	for range cap(errs) {
		go func() { errs <- b.decrypt(t.Context()) }()
	}
	late := 0
	for range cap(errs) {
		err := <-errs
		switch {
		case errors.Is(err, hsm.ErrTimeout):
			late++
		case err != nil:
			t.Errorf("another call failed: %v", err)
		}
	}
	if late != 1 {
		t.Errorf("%d calls timed out, want 1", late)
	}
	b.waitWorking(t)
}

// A card has no temporary keys, so its first start generates two RSA keys. A node and "hsm check" have the same default limit.
//
//suite:short-full
func TestSlowCardOpensWithinTheDefaultLimit(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	p.config.Env, p.config.Timeout = append(p.config.Env, "PROXY_IMITATE=opensc"), 0
	p.fail(t, "C_GenerateKeyPair sleep 40000")
	open(t, p.config)
	if n := p.count(t, "C_GenerateKeyPair"); n < 2 {
		t.Errorf("the start has generated %d keys, which take less than a minute", n)
	}
}

package hsmtest

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"warder/hsm"
)

// TokenFactory returns a new token without keys. Run calls it at most twice. The tokens must stay usable until the end of the test.
type TokenFactory func(t *testing.T) hsm.Token

// Run checks that a token fulfills the contract of [hsm.Token]. If Info().CustodyCapable is false, all methods for device keys
// must return [hsm.ErrMechanism].
func Run(t *testing.T, open TokenFactory) {
	t.Helper()
	token := open(t)
	t.Run("info", func(t *testing.T) { testInfo(t, token) })
	// Later subtests reuse this root key, because generating RSA keys is slow.
	var key hsm.RootKey
	if !t.Run("root keys", func(t *testing.T) { key = testRootKeys(t, token) }) {
		return
	}
	t.Run("node key", func(t *testing.T) { testNodeKey(t, token) })
	t.Run("custody", func(t *testing.T) {
		if token.Info().CustodyCapable {
			testCustody(t, token, open(t))
			return
		}
		testNoCustody(t, token)
	})
	t.Run("bad input", func(t *testing.T) { testBadInput(t, token, key) })
	t.Run("context", func(t *testing.T) { testCanceledContext(t, token) })
	t.Run("concurrency", func(t *testing.T) { testConcurrency(t, token, key) })
	t.Run("close", func(t *testing.T) { testClose(t, token) }) // last, because the token is closed afterwards
}

func testInfo(t *testing.T, token hsm.Token) {
	i := token.Info()
	if i.Module == "" || i.Label == "" {
		t.Errorf("info without a module or a label: %+v", i)
	}
	if _, err := i.OAEP.New(); err != nil {
		t.Errorf("the token reports an unknown OAEP hash: %v", err)
	}
	if !i.CustodyCapable && i.Detail == "" {
		t.Error("the token does not say why it cannot keep device keys")
	}
	if err := token.Check(t.Context()); err != nil {
		t.Errorf("check of a fresh token: %v", err)
	}
}

func testRootKeys(t *testing.T, token hsm.Token) hsm.RootKey {
	ctx := t.Context()
	first, second := createRoot(t, token), createRoot(t, token)
	if first.Fingerprint() == second.Fingerprint() {
		t.Fatal("two keys have the same fingerprint")
	}
	for _, key := range []hsm.RootKey{first, second} {
		found, err := token.RootKey(ctx, key.Fingerprint())
		if err != nil {
			t.Fatalf("finding the key: %v", err)
		}
		if !found.Public().Equal(key.Public()) || found.Public().N.BitLen() != token.Info().RootKeyBits() {
			t.Error("found a different key, or one with the wrong size")
		}
		checkDecrypts(t, found)
	}
	if err := token.DestroyKey(ctx, first.Fingerprint()); err != nil {
		t.Fatalf("destroying: %v", err)
	}
	_, err := token.RootKey(ctx, first.Fingerprint())
	wantError(t, "finding a destroyed key", err, hsm.ErrKeyNotFound)
	_, err = first.Decrypt(ctx, encrypt(t, first, []byte("x")))
	wantError(t, "decrypting with a destroyed key", err, hsm.ErrKeyNotFound)
	wantError(t, "destroying a destroyed key", token.DestroyKey(ctx, first.Fingerprint()), hsm.ErrKeyNotFound)
	checkDecrypts(t, second)
	if err := token.Check(ctx); err != nil {
		t.Errorf("check: %v", err)
	}
	return second
}

func testNodeKey(t *testing.T, token hsm.Token) {
	first, err := token.NodeKey(t.Context())
	if err != nil {
		t.Fatalf("generating the node key: %v", err)
	}
	again, err := token.NodeKey(t.Context())
	if err != nil {
		t.Fatalf("finding the node key: %v", err)
	}
	if first.Fingerprint() != again.Fingerprint() {
		t.Error("the node key changed")
	}
	d := digest("node")
	signature, err := again.Sign(t.Context(), d)
	if err != nil {
		t.Fatalf("signing: %v", err)
	}
	checkSignature(t, first.Public(), d, signature)
	_, err = first.Sign(t.Context(), d[:31])
	wantError(t, "signing a short digest", err, hsm.ErrBadInput)
}

func testBadInput(t *testing.T, token hsm.Token, key hsm.RootKey) {
	ctx := t.Context()
	_, err := token.RootKey(ctx, hsm.Fingerprint{1})
	wantError(t, "finding an unknown key", err, hsm.ErrKeyNotFound)
	sealed := encrypt(t, key, []byte("secret"))
	flipped := bytes.Clone(sealed)
	flipped[len(flipped)-1] ^= 1
	zero := sealed
	for zero[0] != 0 { // its first byte is a leading zero, which some libraries ignore
		zero = encrypt(t, key, []byte("secret"))
	}
	for name, ciphertext := range map[string][]byte{
		"nothing": nil, "one byte": {1}, "cut": sealed[1:], "a leading zero cut": zero[1:], "longer": append(slices.Clone(sealed), 0),
		"flipped": flipped, "zeros": make([]byte, len(sealed)), "above the modulus": bytes.Repeat([]byte{0xff}, len(sealed)),
	} {
		_, err := key.Decrypt(ctx, ciphertext)
		wantError(t, "decrypting "+name, err, hsm.ErrBadInput)
	}
	if err := token.Check(ctx); err != nil {
		t.Errorf("the token does not work after invalid input: %v", err)
	}
	checkDecrypts(t, key)
}

func testCanceledContext(t *testing.T, token hsm.Token) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := token.NodeKey(ctx)
	wantError(t, "a call with a canceled context", err, context.Canceled)
	wantError(t, "a check with a canceled context", token.Check(ctx), context.Canceled)
	if err := token.Check(t.Context()); err != nil {
		t.Errorf("the token does not work after canceled calls: %v", err)
	}
}

func testConcurrency(t *testing.T, token hsm.Token, key hsm.RootKey) {
	callers, each := 12, 4
	if testing.Short() {
		callers, each = 6, 1
	}
	ctx := t.Context()
	node, err := token.NodeKey(ctx)
	if err != nil {
		t.Fatal(err)
	}
	sealed := encrypt(t, key, []byte("plain"))
	errs := make(chan error, 3*callers*each)
	var callersDone sync.WaitGroup
	for range callers {
		callersDone.Go(func() {
			for range each {
				plain, err := key.Decrypt(ctx, sealed)
				if err == nil && string(plain) != "plain" {
					err = errors.New("decryption returned the wrong plaintext")
				}
				_, signErr := node.Sign(ctx, digest("concurrent"))
				errs <- errors.Join(err, signErr, token.Check(ctx))
			}
		})
	}
	callersDone.Wait()
	close(errs)
	for err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func testClose(t *testing.T, token hsm.Token) {
	node, err := token.NodeKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := token.Close(); err != nil {
		t.Fatalf("closing: %v", err)
	}
	if err := token.Close(); err != nil {
		t.Errorf("closing twice: %v", err)
	}
	wantError(t, "a check after close", token.Check(t.Context()), hsm.ErrUnavailable)
	_, err = node.Sign(t.Context(), digest("x"))
	wantError(t, "a signature after close", err, hsm.ErrUnavailable)
}

package exchangekey_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"warder/daemon/secrets/credential"
	"warder/keystore/keyring"
)

// Sign must notice changes that another node has made. The secret must be removed from memory when the credential is deleted or the node
// is sealed.
func TestSignAfterChangesOnOtherNodes(t *testing.T) {
	f := open(t)
	elsewhere := f.otherNode(t)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- f.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run returned %v, want %v", err, context.Canceled)
		}
	}()
	h := newHandle("trading", "binance")
	f.create(t, h)
	if _, err := f.sign(t, h); err != nil {
		t.Fatal(err)
	}
	if _, err := elsewhere.Rotate(ctx, h, values("api_key", "second", "secret", "s"), 0, now()); err != nil {
		t.Fatal(err)
	}
	if s, err := f.sign(t, h); err != nil || s.Version != 2 {
		t.Errorf("version %d signs after the rotation, want 2: %v", s.Version, err)
	}
	ring, err := f.log.Keys().Keyring()
	if err != nil {
		t.Fatal(err)
	}
	f.log.Keys().Clear()
	eventually(t, "the secret is removed from memory when the node is sealed", func() bool {
		f.db.WakeWatchers() // again and again, because Run may not have started yet
		return f.Cached() == 0
	})
	if _, err := f.sign(t, h); !errors.Is(err, keyring.ErrSealed) {
		t.Errorf("signing on a sealed node: got %v, want %v", err, keyring.ErrSealed)
	}
	f.log.Keys().Set(ring)
	f.db.WakeWatchers()
	if _, err := f.sign(t, h); err != nil {
		t.Errorf("the unsealed node cannot sign: %v", err)
	}
	if _, err := elsewhere.Delete(ctx, h, credential.Deletion{}, now()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the secret is removed from memory when the credential is deleted", func() bool { return f.Cached() == 0 })
	if _, err := f.sign(t, h); !errors.Is(err, credential.ErrNotFound) {
		t.Errorf("signing with the deleted credential: got %v, want %v", err, credential.ErrNotFound)
	}
}

// Sign must notice changes even if Run is not running.
func TestSignNoticesChangesIfRunIsNotRunning(t *testing.T) {
	f := open(t)
	elsewhere := f.otherNode(t)
	h := newHandle("trading", "binance")
	f.create(t, h)
	if _, err := f.sign(t, h); err != nil || f.Cached() != 1 {
		t.Fatal(err)
	}
	if _, err := elsewhere.Rotate(t.Context(), h, values("api_key", "second", "secret", "s"), 0, now()); err != nil {
		t.Fatal(err)
	}
	if s, err := f.sign(t, h); err != nil || s.Version != 2 {
		t.Errorf("version %d signs after the rotation, want 2: %v", s.Version, err)
	}
	if _, err := elsewhere.Delete(t.Context(), h, credential.Deletion{}, now()); err != nil {
		t.Fatal(err)
	}
	if _, err := f.sign(t, h); !errors.Is(err, credential.ErrNotFound) || f.Cached() != 0 {
		t.Errorf("signing with the deleted credential: got %v, want %v; %d credentials in memory", err, credential.ErrNotFound, f.Cached())
	}
}

// TestChangesRemoveSecretsFromMemory checks that each change removes the credential's parsed secret from memory at once, and not only
// when Run notices the change.
func TestChangesRemoveSecretsFromMemory(t *testing.T) {
	f := open(t)
	ctx, h := t.Context(), newHandle("trading", "binance")
	f.create(t, h)
	for name, change := range map[string]func() error{
		"rotate":  func() error { _, err := f.Rotate(ctx, h, values("api_key", "k", "secret", "s"), 0, now()); return err },
		"destroy": func() error { _, err := f.Destroy(ctx, h, credential.Selector{Number: 1}, nil, now()); return err },
		"delete":  func() error { _, err := f.Delete(ctx, h, credential.Deletion{}, now()); return err },
	} {
		if _, err := f.Delete(ctx, h, credential.Deletion{}, now()); err != nil && !errors.Is(err, credential.ErrNotFound) {
			t.Fatal(err)
		}
		f.create(t, h)
		if _, err := f.sign(t, h); err != nil || f.Cached() != 1 {
			t.Fatalf("%d credentials in memory after a signature, want 1: %v", f.Cached(), err)
		}
		if err := change(); err != nil || f.Cached() != 0 {
			t.Errorf("%d credentials in memory after %s, want none: %v", f.Cached(), name, err)
		}
	}
}

// TestChangesOnOtherNodesRemoveSecretsFromMemory checks that parsed secrets are removed from memory when this node is sealed, and when
// another node rotates the credential.
func TestChangesOnOtherNodesRemoveSecretsFromMemory(t *testing.T) {
	f, h := open(t), newHandle("trading", "binance")
	f.create(t, h)
	use := func() {
		t.Helper()
		if _, err := f.sign(t, h); err != nil || f.Cached() != 1 {
			t.Fatalf("%d credentials in memory after a signature, want 1: %v", f.Cached(), err)
		}
	}
	use()
	if f.ClearCache(); f.Cached() != 0 {
		t.Errorf("%d credentials in memory of a sealed node, want none", f.Cached())
	}
	elsewhere := f.otherNode(t)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- f.Run(ctx) }()
	use()
	for deadline := time.Now().Add(time.Minute); f.Cached() != 0; time.Sleep(time.Millisecond) { // Run may miss changes that are made before it has started to watch
		if _, err := elsewhere.Rotate(t.Context(), h, values("api_key", "k", "secret", "s"), 0, now()); err != nil || time.Now().After(deadline) {
			t.Fatalf("the old secret is still in memory: %v", err)
		}
	}
	stop()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestOnlyCachedSecretsSignQuickly(t *testing.T) {
	for field, value := range map[string]string{"secret": secret, "ed25519_key": ed25519Key} {
		f, h := open(t), newHandle("trading", "binance")
		if _, err := f.Create(t.Context(), h, "binance", values("api_key", apiKey, field, value), now()); err != nil {
			t.Fatal(err)
		}
		before := f.SignsQuickly(h)
		if _, err := f.sign(t, h); err != nil || before || f.SignsQuickly(h) != (field == "secret") {
			t.Errorf("%s: quick before the first signature: %t, after it: %t, error: %v", field, before, f.SignsQuickly(h), err)
		}
	}
}

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !ok(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("this did not happen within 10 s: %s", what)
		}
	}
}

func BenchmarkSignHMAC(b *testing.B) {
	benchmarkSign(b, values("api_key", apiKey, "secret", secret))
}

func BenchmarkSignEd25519(b *testing.B) {
	benchmarkSign(b, values("api_key", apiKey, "ed25519_key", ed25519Key))
}

func benchmarkSign(b *testing.B, v credential.Values) {
	f := open(b)
	h := newHandle("trading", "binance")
	if _, err := f.Create(b.Context(), h, "binance", v, now()); err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := f.sign(b, h); err != nil {
			b.Fatal(err)
		}
	}
}

package registry_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/keystoretest"
)

// TestKeyFromBeforeARevocationIsNotBound binds a key whose certificate was authorized before the identity was revoked.
func TestKeyFromBeforeARevocationIsNotBound(t *testing.T) {
	db, _ := keystoretest.Open(t)
	r := registry.New(db, time.Now, nil)
	p := identity.Principal{Kind: identity.Device, Namespace: identity.MustName("default"), Name: identity.MustName("meter")}
	known, err := r.Create(t.Context(), p, nil, testKey(1))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := r.BindKey(t.Context(), p, known.Epoch, testKey(2)); err != nil || !got.HasKey(registry.KeyHash{2}) {
		t.Errorf("binding a key before the revocation: got %+v, %v; want the key bound", got, err)
	}
	if _, err := r.Revoke(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	if _, err := r.BindKey(t.Context(), p, known.Epoch, testKey(2)); !errors.Is(err, registry.ErrEpoch) {
		t.Errorf("binding a key after the revocation: got %v, want %v", err, registry.ErrEpoch)
	}
	if got, _ := r.Lookup(p); len(got.Keys) > 0 {
		t.Errorf("the revoked identity has the keys %v, want none", got.Keys)
	}
}

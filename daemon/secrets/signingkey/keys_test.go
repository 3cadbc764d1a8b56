package signingkey_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/daemon/secrets/signingkey"
	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/hsm/softtoken"
	"warder/keystore"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// hardware is a software token with a key that encrypts other keys.
type hardware struct {
	token hsm.Token
	id    hsm.KEKID
	err   error
}

func (h *hardware) Token() (hsm.Token, error) { return h.token, h.err }

func (h *hardware) CustodyID(context.Context) (hsm.KEKID, error) { return h.id, nil }

func newKeys(t *testing.T) (*signingkey.Keys, *hardware, *kv.DB) {
	t.Helper()
	token, err := softtoken.Open(softtoken.Config{NewRSAKey: hsmtest.NewRSAKey})
	if err != nil {
		t.Fatal(err)
	}
	h := &hardware{token: token, id: hsm.KEKID{1}}
	if err := token.CreateKEK(t.Context(), h.id); err != nil {
		t.Fatal(err)
	}
	db, _ := keystoretest.Open(t)
	return signingkey.NewKeys(db, seal.NewCustody(h.Token, h.CustodyID), time.Now), h, db
}

func name(text string) identity.Name { return identity.MustName(text) }

func spec(algorithm hsm.SigningAlgorithm, custody signingkey.Custody) signingkey.Spec {
	owner := identity.Principal{Kind: identity.Device, Namespace: name("plant"), Name: name("meter")}
	return signingkey.Spec{Algorithm: algorithm, Custody: custody, Purpose: signingkey.PurposeTelemetry, Owner: owner}
}

func checkSignature(t *testing.T, public, input, signature []byte) {
	t.Helper()
	parsed, err := x509.ParsePKIXPublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	ok := false
	switch key := parsed.(type) {
	case *ecdsa.PublicKey:
		ok = ecdsa.VerifyASN1(key, input, signature)
	case ed25519.PublicKey:
		ok = ed25519.Verify(key, input, signature)
	}
	if !ok {
		t.Error("the signature is not valid for the public key")
	}
}

// TestSignAndRotate signs with each type of key, before and after a rotation.
func TestSignAndRotate(t *testing.T) {
	keys, _, _ := newKeys(t)
	digest := sha256.Sum256([]byte("reading"))
	for i, s := range []signingkey.Spec{
		spec(hsm.ECDSAP256SHA256, signingkey.CustodyHSM), spec(hsm.ECDSAP256SHA256, signingkey.CustodySealed), spec(hsm.Ed25519, signingkey.CustodySealed),
	} {
		at := name([]string{"a", "b", "c"}[i])
		key, err := keys.Create(t.Context(), name("plant"), at, s)
		if err != nil {
			t.Fatal(err)
		}
		for version := range uint32(2) {
			signature, err := keys.Sign(t.Context(), key, s.Algorithm, digest[:])
			if err != nil || signature.Version != version+1 || signature.Custody != s.Custody {
				t.Fatalf("%v: %+v, %v", s, signature, err)
			}
			active, _ := key.Active()
			checkSignature(t, active.Public, digest[:], signature.Bytes)
			if key, err = keys.Rotate(t.Context(), name("plant"), at); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := keys.Sign(t.Context(), key, s.Algorithm, nil); !errors.Is(err, signingkey.ErrInput) {
			t.Errorf("signing an empty input: got %v, want %v", err, signingkey.ErrInput)
		}
	}
}

// Sign must refuse input of a wrong length, and another algorithm than the key's.
func TestSignRefusesInvalidInput(t *testing.T) {
	keys, _, _ := newKeys(t)
	key, err := keys.Create(t.Context(), name("plant"), name("a"), spec(hsm.ECDSAP256SHA256, signingkey.CustodySealed))
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{31, 33} {
		if _, err := keys.Sign(t.Context(), key, hsm.ECDSAP256SHA256, make([]byte, size)); !errors.Is(err, signingkey.ErrInput) {
			t.Errorf("signing a digest of %d bytes: got %v, want %v", size, err, signingkey.ErrInput)
		}
	}
	if _, err := keys.Sign(t.Context(), key, hsm.Ed25519, make([]byte, 32)); !errors.Is(err, signingkey.ErrAlgorithm) {
		t.Errorf("signing with another algorithm than the key's: got %v, want %v", err, signingkey.ErrAlgorithm)
	}
}

// TestDestroyedKeyCannotSign destroys the active version of a key whose private key is in memory.
func TestDestroyedKeyCannotSign(t *testing.T) {
	keys, _, _ := newKeys(t)
	key, err := keys.Create(t.Context(), name("plant"), name("a"), spec(hsm.Ed25519, signingkey.CustodySealed))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := keys.Sign(t.Context(), key, hsm.Ed25519, []byte("once")); err != nil {
		t.Fatal(err)
	}
	destroyed, err := keys.Destroy(t.Context(), name("plant"), name("a"), 1)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := keys.Sign(t.Context(), destroyed, hsm.Ed25519, []byte("twice")); !errors.Is(err, keystore.ErrNoActiveVersion) {
		t.Errorf("signing with a destroyed key: got %v, want %v", err, keystore.ErrNoActiveVersion)
	}
}

// TestChangesReturnTheRevision checks that each change returns the key's new revision. Callers use the revision to notice later
// changes.
func TestChangesReturnTheRevision(t *testing.T) {
	keys, _, _ := newKeys(t)
	at, last := name("a"), uint64(0)
	for what, change := range []func() (signingkey.Key, error){
		func() (signingkey.Key, error) {
			return keys.Create(t.Context(), name("plant"), at, spec(hsm.Ed25519, signingkey.CustodySealed))
		},
		func() (signingkey.Key, error) { return keys.Rotate(t.Context(), name("plant"), at) },
		func() (signingkey.Key, error) { return keys.Destroy(t.Context(), name("plant"), at, 1) },
	} {
		changed, err := change()
		if err != nil {
			t.Fatal(err)
		}
		read, err := keys.Get(t.Context(), name("plant"), at)
		if err != nil || changed.Revision <= last || changed.Revision != read.Revision {
			t.Errorf("change %d returned revision %d; want the key's new revision %d, which must be greater than %d: %v", what, changed.Revision, read.Revision, last, err)
		}
		last = changed.Revision
	}
}

// TestOnlyTheNewestVersionIsActive rotates a key twice and destroys a version in between. Only the newest version may be active.
func TestOnlyTheNewestVersionIsActive(t *testing.T) {
	keys, _, _ := newKeys(t)
	at := name("a")
	if _, err := keys.Create(t.Context(), name("plant"), at, spec(hsm.Ed25519, signingkey.CustodySealed)); err != nil {
		t.Fatal(err)
	}
	if _, err := keys.Rotate(t.Context(), name("plant"), at); err != nil {
		t.Fatal(err)
	}
	if _, err := keys.Destroy(t.Context(), name("plant"), at, 1); err != nil {
		t.Fatal(err)
	}
	key, err := keys.Rotate(t.Context(), name("plant"), at)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []keystore.State{keystore.Destroyed, keystore.Retired, keystore.Active} {
		if got := key.Versions[i].State; got != want {
			t.Errorf("version %d is %v; want %v", i+1, got, want)
		}
	}
	if _, err := keys.Destroy(t.Context(), name("plant"), at, 1); !errors.Is(err, keystore.ErrDestroyed) {
		t.Errorf("destroying the version again: got %v, want %v", err, keystore.ErrDestroyed)
	}
}

// TestChangesRemovePrivateKeysFromMemory checks that parsed private keys are removed from memory when a key changes, on this node or on
// another one, and when the node stops.
func TestChangesRemovePrivateKeysFromMemory(t *testing.T) {
	keys, h, db := newKeys(t)
	elsewhere := signingkey.NewKeys(db, seal.NewCustody(h.Token, h.CustodyID), time.Now)
	plant, at := name("plant"), name("a")
	key, err := keys.Create(t.Context(), plant, at, spec(hsm.Ed25519, signingkey.CustodySealed))
	if err != nil {
		t.Fatal(err)
	}
	use := func() {
		t.Helper()
		if _, err := keys.Sign(t.Context(), key, hsm.Ed25519, []byte("reading")); err != nil || keys.Cached() != 1 {
			t.Fatalf("%d keys in memory after a signature, want 1: %v", keys.Cached(), err)
		}
	}
	use()
	if keys.ClearCache(); keys.Cached() != 0 {
		t.Errorf("%d keys in memory of a sealed node, want none", keys.Cached())
	}
	use()
	if key, err = keys.Rotate(t.Context(), plant, at); err != nil || keys.Cached() != 0 {
		t.Errorf("%d keys in memory after a rotation, want none: %v", keys.Cached(), err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- keys.Run(ctx) }()
	use()
	for keys.Cached() != 0 { // Run may miss changes that are made before it has started to watch
		if key, err = elsewhere.Rotate(t.Context(), plant, at); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond)
	}
	use()
	stop()
	if err := <-ended; err != nil || keys.Cached() != 0 {
		t.Errorf("%d keys in memory after Run has returned, want none: %v", keys.Cached(), err)
	}
}

// TestReplacedKeySignsWithItsOwnPrivateKey replaces a stored key whose private key is cached, as restoring a backup does. The next
// signature must come from the new key.
func TestReplacedKeySignsWithItsOwnPrivateKey(t *testing.T) {
	keys, h, db := newKeys(t)
	elsewhere := signingkey.NewKeys(db, seal.NewCustody(h.Token, h.CustodyID), time.Now)
	plant, at, message := name("plant"), name("a"), []byte("reading")
	key, err := keys.Create(t.Context(), plant, at, spec(hsm.Ed25519, signingkey.CustodySealed))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := keys.Sign(t.Context(), key, hsm.Ed25519, message); err != nil {
		t.Fatal(err)
	}
	stored := keystore.Ref{Kind: "device-key", Namespace: plant.String(), Name: at.String()}
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { return keystore.Delete(tx, stored) }); err != nil {
		t.Fatal(err)
	}
	if key, err = elsewhere.Create(t.Context(), plant, at, spec(hsm.Ed25519, signingkey.CustodySealed)); err != nil {
		t.Fatal(err)
	}
	signature, err := keys.Sign(t.Context(), key, hsm.Ed25519, message)
	if err != nil {
		t.Fatal(err)
	}
	checkSignature(t, key.Versions[0].Public, message, signature.Bytes)
}

// If the HSM cannot create or use a key, the error must say so. The key must not be created or used in this process instead.
func TestHSMKeysAreNeverUsedOutsideTheHSM(t *testing.T) {
	keys, h, _ := newKeys(t)
	if _, err := keys.Create(t.Context(), name("plant"), name("a"), spec("rsa", signingkey.CustodySealed)); !errors.Is(err, signingkey.ErrAlgorithm) {
		t.Errorf("creating a key with an unknown algorithm: got %v, want %v", err, signingkey.ErrAlgorithm)
	}
	key, err := keys.Create(t.Context(), name("plant"), name("b"), spec(hsm.ECDSAP256SHA256, signingkey.CustodyHSM))
	if err != nil {
		t.Fatal(err)
	}
	h.err = hsm.ErrUnavailable
	if _, err := keys.Sign(t.Context(), key, hsm.ECDSAP256SHA256, make([]byte, 32)); !errors.Is(err, hsm.ErrUnavailable) {
		t.Errorf("signing without the HSM: got %v, want %v", err, hsm.ErrUnavailable)
	}
	foreign := spec(hsm.Ed25519, signingkey.CustodySealed)
	if _, err := keys.Create(t.Context(), name("other"), name("c"), foreign); !errors.Is(err, signingkey.ErrOwner) {
		t.Errorf("creating a key for an owner in another namespace: got %v, want %v", err, signingkey.ErrOwner)
	}
}

// TestStoredKeysAreWiped checks that no copy of a stored private key remains in memory after the key was created or used.
func TestStoredKeysAreWiped(t *testing.T) {
	keys, _, _ := newKeys(t)
	plant, at := name("plant"), name("a")
	key, err := keys.Create(t.Context(), plant, at, spec(hsm.Ed25519, signingkey.CustodySealed))
	for what := range 2 {
		if err != nil {
			t.Fatal(err)
		}
		if _, err := keys.Sign(t.Context(), key, hsm.Ed25519, []byte("reading")); err != nil {
			t.Fatal(err)
		}
		stored, err := x509.MarshalPKCS8PrivateKey(keys.Signers()[0])
		if err != nil {
			t.Fatal(err)
		}
		canary := keystoretest.CanaryOf(stored)
		clear(stored)
		if copies := canary.CountInMemory(t); copies != 0 {
			t.Errorf("found %d copies of version %d's private key in memory, want none", copies, what+1)
		}
		key, err = keys.Rotate(t.Context(), plant, at)
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestGetSeesTheChangesOfOthers changes a key through a second Keys, which is how another node's change arrives.
func TestGetSeesTheChangesOfOthers(t *testing.T) {
	reader, hardware, db := newKeys(t)
	writer := signingkey.NewKeys(db, seal.NewCustody(hardware.Token, hardware.CustodyID), time.Now)
	want, err := writer.Create(t.Context(), name("plant"), name("a"), spec(hsm.Ed25519, signingkey.CustodySealed))
	for round := 0; round < 3 && err == nil; round++ {
		for range 3 {
			got, err := reader.Get(t.Context(), name("plant"), name("a"))
			if err != nil || got.Revision != want.Revision || len(got.Versions) != round+1 || got.Versions[0].Number != 1 {
				t.Fatalf("got %+v, %v; want %+v", got, err, want)
			}
			got.Versions[0].Number = 9 // must not reach the next caller
		}
		want, err = writer.Rotate(t.Context(), name("plant"), name("a"))
	}
	if err != nil {
		t.Fatal(err)
	}
}

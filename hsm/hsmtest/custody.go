package hsmtest

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"testing"

	"warder/hsm"
	"warder/internal/signing"
)

// testCustody creates a KEK and a device key on one token, transfers the KEK to another token, and signs with the device key on
// both.
func testCustody(t *testing.T, token, other hsm.Token) {
	ctx := t.Context()
	id, absent := newKEKID(t), newKEKID(t)
	checkHasKEK(t, token, id, false)
	made := 0
	for _, err := range concurrently(func() error { return token.CreateKEK(ctx, id) }) {
		if err == nil {
			made++
			continue
		}
		wantError(t, "creating the same KEK concurrently", err, hsm.ErrBadInput)
	}
	if made != 1 {
		t.Fatalf("%d of 4 concurrent calls created the KEK, want 1", made)
	}
	checkHasKEK(t, token, id, true)
	wantError(t, "creating a KEK twice", token.CreateKEK(ctx, id), hsm.ErrBadInput)

	key, err := token.GenerateWrapped(ctx, id, hsm.ECDSAP256SHA256)
	if err != nil {
		t.Fatalf("generating a device key: %v", err)
	}
	checkSignWrapped(t, token, id, key)
	checkSignWrapped(t, token, id, key) // now the key may be cached
	_, err = token.GenerateWrapped(ctx, absent, hsm.ECDSAP256SHA256)
	wantError(t, "generating a device key without the KEK", err, hsm.ErrKeyNotFound)
	_, err = token.SignWrapped(ctx, absent, key, digest("x"))
	wantError(t, "signing without the KEK", err, hsm.ErrKeyNotFound)
	_, err = token.GenerateWrapped(ctx, id, hsm.Ed25519)
	wantError(t, "generating an Ed25519 device key", err, hsm.ErrMechanism)
	testInvalidWrappedKeys(t, token, id, key)
	testKEKTransfer(t, token, other, id, key)
	if importer, ok := token.(hsm.KeyImporter); ok {
		testFirmwareKeys(t, token, importer, other, id)
	}
}

// testFirmwareKeys generates and imports keys of the further algorithms on one token, and signs with them on another.
func testFirmwareKeys(t *testing.T, token hsm.Token, importer hsm.KeyImporter, other hsm.Token, id hsm.KEKID) {
	for _, name := range []hsm.SigningAlgorithm{hsm.ECDSAP256SHA256, hsm.ECDSAP384SHA384, hsm.RSA3072PKCS1SHA256, hsm.RSA3072PSSSHA256} {
		algorithm, _ := signing.ByName(name)
		generate := algorithm.Generate
		if algorithm.Bits == hsm.RSABits {
			generate = func() (crypto.Signer, error) { return NewRSAKey() }
		}
		private, err := generate()
		if err != nil {
			t.Fatal(err)
		}
		pkcs8, _ := x509.MarshalPKCS8PrivateKey(private) // an error makes the import fail
		imported, importErr := importer.ImportWrapped(t.Context(), id, name, pkcs8)
		generated, err := token.GenerateWrapped(t.Context(), id, name)
		if importErr != nil || err != nil {
			t.Fatalf("%s: importing: %v; generating: %v", name, importErr, err)
		}
		public, _ := x509.ParsePKIXPublicKey(generated.Public) // an error makes the verification fail
		for key, public := range map[*hsm.WrappedKey]crypto.PublicKey{&imported: private.Public(), &generated: public} {
			input := algorithm.Input([]byte("firmware"))
			if signature, err := other.SignWrapped(t.Context(), id, *key, input); err != nil || !algorithm.Verify(public, input, signature) {
				t.Errorf("%s: no valid signature (%v)", name, err)
			}
		}
		const longestSalt = 3072/8 - hsm.DigestSize - 2
		salted, input := algorithm, algorithm.Input([]byte("firmware"))
		salted.Salt, generated.SaltLength = longestSalt, longestSalt
		if signature, err := other.SignWrapped(t.Context(), id, generated, input); !algorithm.PSS {
			wantError(t, "signing with a salt, but without PSS", err, hsm.ErrBadInput)
		} else if err != nil || !salted.Verify(public, input, signature) {
			t.Errorf("%s: no valid signature with the longest salt (%v)", name, err)
		}
		_, err = importer.ImportWrapped(t.Context(), id, hsm.RSA4096PSSSHA256, pkcs8)
		wantError(t, "importing a key of another algorithm", err, hsm.ErrBadInput)
	}
}

func testInvalidWrappedKeys(t *testing.T, token hsm.Token, id hsm.KEKID, key hsm.WrappedKey) {
	ctx := t.Context()
	another, err := token.GenerateWrapped(ctx, id, hsm.ECDSAP256SHA256)
	if err != nil {
		t.Fatal(err)
	}
	flipped := key
	flipped.Blob = bytes.Clone(key.Blob)
	flipped.Blob[len(flipped.Blob)/2] ^= 1
	swapped := key
	swapped.Public = another.Public
	short, huge, mute := key, key, key
	short.Blob = key.Blob[:8]
	huge.Blob = make([]byte, 1<<20)
	mute.Public = []byte{0x30}
	for name, wrong := range map[string]hsm.WrappedKey{
		"flipped": flipped, "with another public key": swapped, "cut": short, "of zeros": huge, "without a public key": mute,
	} {
		_, err := token.SignWrapped(ctx, id, wrong, digest("x"))
		wantError(t, "signing with a device key "+name, err, hsm.ErrBadInput)
	}
	_, err = token.SignWrapped(ctx, id, key, []byte("short"))
	wantError(t, "signing a short digest", err, hsm.ErrBadInput)
	if err := token.Check(ctx); err != nil {
		t.Errorf("the token does not work after invalid device keys: %v", err)
	}
}

func testKEKTransfer(t *testing.T, from, to hsm.Token, id hsm.KEKID, key hsm.WrappedKey) {
	ctx := t.Context()
	transport, err := to.TransportKey(ctx)
	if err != nil {
		t.Fatalf("generating the transport key: %v", err)
	}
	again, err := to.TransportKey(ctx)
	if err != nil || !again.Equal(transport) {
		t.Errorf("the transport key changed (%v)", err)
	}
	_, err = from.ExportKEK(ctx, newKEKID(t), transport)
	wantError(t, "exporting an unknown KEK", err, hsm.ErrKeyNotFound)
	wrapped, err := from.ExportKEK(ctx, id, transport)
	if err != nil {
		t.Fatalf("exporting the KEK: %v", err)
	}
	flipped := bytes.Clone(wrapped)
	flipped[len(flipped)-1] ^= 1
	for name, wrong := range map[string][]byte{"nothing": nil, "of another version": {9, 9, 9}, "flipped": flipped} {
		wantError(t, "importing a KEK "+name, to.ImportKEK(ctx, id, wrong), hsm.ErrBadInput)
	}
	checkHasKEK(t, to, id, false)
	for _, err := range concurrently(func() error { return to.ImportKEK(ctx, id, wrapped) }) {
		if err != nil {
			t.Fatalf("importing the KEK: %v", err)
		}
	}
	if err := to.ImportKEK(ctx, id, wrapped); err != nil {
		t.Fatalf("importing the KEK again: %v", err)
	}
	checkHasKEK(t, to, id, true)
	checkSignWrapped(t, to, id, key)
}

// testNoCustody checks that a token that cannot wrap keys refuses all device key operations and creates no KEK.
func testNoCustody(t *testing.T, token hsm.Token) {
	ctx, id := t.Context(), newKEKID(t)
	wantError(t, "creating a KEK", token.CreateKEK(ctx, id), hsm.ErrMechanism)
	_, err := token.GenerateWrapped(ctx, id, hsm.ECDSAP256SHA256)
	wantError(t, "generating a device key", err, hsm.ErrMechanism)
	_, err = token.SignWrapped(ctx, id, hsm.WrappedKey{Algorithm: hsm.ECDSAP256SHA256, Public: []byte{1}, Blob: []byte{1}}, digest("x"))
	wantError(t, "signing with a device key", err, hsm.ErrMechanism)
	wantError(t, "importing a KEK", token.ImportKEK(ctx, id, hsm.EncodeWrappedKEK(make([]byte, 384))), hsm.ErrMechanism)
	checkHasKEK(t, token, id, false)
}

func checkSignWrapped(t *testing.T, token hsm.Token, id hsm.KEKID, key hsm.WrappedKey) {
	t.Helper()
	d := digest("device")
	signature, err := token.SignWrapped(t.Context(), id, key, d)
	if err != nil {
		t.Fatalf("signing with a device key: %v", err)
	}
	public, err := x509.ParsePKIXPublicKey(key.Public)
	if err != nil {
		t.Fatalf("parsing the device's public key: %v", err)
	}
	checkSignature(t, public, d, signature)
}

func checkHasKEK(t *testing.T, token hsm.Token, id hsm.KEKID, want bool) {
	t.Helper()
	if has, err := token.HasKEK(t.Context(), id); err != nil || has != want {
		t.Errorf("the token has the KEK: %v (%v), want %v", has, err, want)
	}
}

func newKEKID(t *testing.T) hsm.KEKID {
	t.Helper()
	var id hsm.KEKID
	rand.Read(id[:])
	return id
}

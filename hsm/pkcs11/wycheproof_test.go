package pkcs11_test

import (
	"bytes"
	"crypto/aes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"testing"

	"warder/hsm"
	"warder/hsm/wycheproof"
)

// Wycheproof's wrapped keys contain random bytes, but Warder unwraps only P-256 keys. So the tests in this file transfer each vector to a
// device key. They unwrap the vector, wrap the device key with the same errors under a KEK that the token has imported, and let the token
// sign with it.

// importedKEK is a token with a KEK and a device key that the test knows.
type importedKEK struct {
	token  hsm.Token
	kek    []byte
	id     hsm.KEKID
	pkcs8  []byte
	public []byte
}

func importKnownKEK(t *testing.T, token hsm.Token) importedKEK {
	t.Helper()
	c := importedKEK{token: token, kek: make([]byte, 32), id: hsm.KEKID{1}}
	rand.Read(c.kek)
	transport, err := token.TransportKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wrapped, err := hsm.EncryptOAEP(transport, hsm.KEKTransportHash, c.kek)
	if err != nil {
		t.Fatal(err)
	}
	if err := token.ImportKEK(t.Context(), c.id, hsm.EncodeWrappedKEK(wrapped)); err != nil {
		t.Fatal(err)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	if c.pkcs8, err = x509.MarshalPKCS8PrivateKey(key); err != nil {
		t.Fatal(err)
	}
	if c.public, err = x509.MarshalPKIXPublicKey(&key.PublicKey); err != nil {
		t.Fatal(err)
	}
	return c
}

// signs reports whether the token signs with a device key in this wrapped form. Every refusal must be [hsm.ErrBadInput].
func (c importedKEK) signs(t *testing.T, form byte, wrapped []byte) wycheproof.Verdict {
	t.Helper()
	digest := sha256.Sum256([]byte("wycheproof"))
	key := hsm.WrappedKey{Algorithm: hsm.ECDSAP256SHA256, Public: c.public, Blob: append([]byte{form}, wrapped...)}
	_, err := c.token.SignWrapped(t.Context(), c.id, key, digest[:])
	if err != nil && !errors.Is(err, hsm.ErrBadInput) {
		t.Errorf("SignWrapped: got %v, want nil or %v", err, hsm.ErrBadInput)
	}
	return wycheproof.AcceptedIf(err == nil)
}

// TestWycheproofKWP runs vectors of AES-KWP (RFC 5649) on SoftHSM.
//
//suite:norace
func TestWycheproofKWP(t *testing.T) {
	t.Parallel()
	c := importKnownKEK(t, open(t, softToken(t)))
	expect := wycheproof.ExpectedResults{Valid: 25, Invalid: 69}
	wycheproof.Run(t, "aes_kwp", expect, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		if g.KeySize != 256 {
			return wycheproof.NotApplicable
		}
		if len(v.Cipher) < 16 { // too short to unwrap: use it unchanged
			return c.signs(t, 1, v.Cipher)
		}
		check, padding := moveKWP(unwrapRaw(t, v.Key, v.Cipher), len(c.pkcs8))
		return c.signs(t, 1, wrapRaw(t, c.kek, check, append(bytes.Clone(c.pkcs8), padding...)))
	})
}

// TestWycheproofKW runs vectors of AES-KW (RFC 3394) on NSS, which adds a padding of its own (see wrapPadded). Vectors with
// 8-byte keys are not applicable.
//
//suite:norace
func TestWycheproofKW(t *testing.T) {
	skipSlowNSSKeys(t)
	t.Parallel()
	c := importKnownKEK(t, open(t, nssToken(t)))
	pad := 8 - len(c.pkcs8)%8
	padded := append(bytes.Clone(c.pkcs8), bytes.Repeat([]byte{byte(pad)}, pad)...)
	expect := wycheproof.ExpectedResults{Valid: 13, Invalid: 54}
	wycheproof.Run(t, "aes_wrap", expect, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		if g.KeySize != 256 || v.Result == "acceptable" {
			return wycheproof.NotApplicable
		}
		if len(v.Cipher) < 24 || len(v.Cipher)%8 != 0 { // cannot be unwrapped: use it unchanged
			return c.signs(t, 2, v.Cipher)
		}
		return c.signs(t, 2, wrapRaw(t, c.kek, [8]byte(unwrapRaw(t, v.Key, v.Cipher)), padded))
	})
}

// moveKWP returns the initial value (RFC 5649, section 3) and the padding for a message of the given size. Both have the same
// errors as those of the vector.
func moveKWP(raw []byte, size int) (check [8]byte, padding []byte) {
	blocks, own := len(raw)-8, (size+7)/8*8
	claimed := int(binary.BigEndian.Uint32(raw[4:]))
	padding = make([]byte, own-size)
	moved := size
	if claimed > blocks || claimed <= blocks-8 {
		moved = own + claimed - blocks
	} else {
		for i, b := range raw[8+claimed:] {
			padding[i%len(padding)] |= b
		}
	}
	copy(check[:4], raw)
	binary.BigEndian.PutUint32(check[4:], uint32(moved)) //nolint:gosec // an invalid length may wrap around and stays invalid
	return check, padding
}

// wrapRaw wraps a key according to RFC 3394, section 2.2.1, with any initial value.
func wrapRaw(t *testing.T, key []byte, check [8]byte, plain []byte) []byte {
	t.Helper()
	block, err := aes.NewCipher(key)
	if err != nil {
		t.Fatal(err)
	}
	out := append(check[:], plain...)
	buffer := make([]byte, 16)
	for j := range 6 {
		for i := 1; i <= len(plain)/8; i++ {
			copy(buffer, out[:8])
			copy(buffer[8:], out[8*i:8*i+8])
			block.Encrypt(buffer, buffer)
			binary.BigEndian.PutUint64(out, binary.BigEndian.Uint64(buffer)^uint64(len(plain)/8*j+i))
			copy(out[8*i:], buffer[8:])
		}
	}
	return out
}

// unwrapRaw returns the initial value and the padded plaintext without checking them (RFC 3394, section 2.2.2; RFC 5649, section
// 4.2).
func unwrapRaw(t *testing.T, key, wrapped []byte) []byte {
	t.Helper()
	block, err := aes.NewCipher(key)
	if err != nil {
		t.Fatal(err)
	}
	out := bytes.Clone(wrapped)
	if len(out) == 16 {
		block.Decrypt(out, out)
		return out
	}
	n := len(out)/8 - 1
	buffer := make([]byte, 16)
	for j := 5; j >= 0; j-- {
		for i := n; i >= 1; i-- {
			binary.BigEndian.PutUint64(buffer, binary.BigEndian.Uint64(out)^uint64(n*j+i))
			copy(buffer[8:], out[8*i:8*i+8])
			block.Decrypt(buffer, buffer)
			copy(out, buffer[:8])
			copy(out[8*i:], buffer[8:])
		}
	}
	return out
}

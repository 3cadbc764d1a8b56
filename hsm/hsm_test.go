package hsm_test

import (
	"bytes"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"math/big"
	"strings"
	"testing"

	"warder/hsm"
	"warder/hsm/hsmtest"
)

func TestEncryptOAEP(t *testing.T) {
	key, err := hsmtest.NewRSAKey()
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range []hsm.Hash{hsm.SHA1, hsm.SHA256} {
		sealed, err := hsm.EncryptOAEP(&key.PublicKey, h, []byte("plain"))
		if err != nil {
			t.Fatal(err)
		}
		fn, err := h.New()
		if err != nil {
			t.Fatal(err)
		}
		if plain, err := rsa.DecryptOAEP(fn, nil, key, sealed, nil); err != nil || string(plain) != "plain" {
			t.Errorf("%s: decrypted to %q, error %v; want %q", h, plain, err, "plain")
		}
		if _, err := hsm.EncryptOAEP(&key.PublicKey, h, make([]byte, key.Size())); !errors.Is(err, hsm.ErrBadInput) {
			t.Errorf("%s: encrypting a plaintext that is too long: got %v, want %v", h, err, hsm.ErrBadInput)
		}
	}
	if _, err := hsm.EncryptOAEP(&key.PublicKey, "MD5", nil); !errors.Is(err, hsm.ErrBadInput) {
		t.Errorf("encrypting with an unknown hash: got %v, want %v", err, hsm.ErrBadInput)
	}
	if _, err := hsm.EncryptOAEP(nil, hsm.SHA256, nil); !errors.Is(err, hsm.ErrBadInput) {
		t.Errorf("encrypting without a key: got %v, want %v", err, hsm.ErrBadInput)
	}
}

func TestFingerprint(t *testing.T) {
	key, err := hsmtest.NewRSAKey()
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	fp, err := hsm.FingerprintOf(&key.PublicKey)
	if err != nil || fp != hsm.Fingerprint(sha256.Sum256(der)) {
		t.Fatalf("FingerprintOf returns %v, error %v", fp, err)
	}
	if again, err := hsm.ParseFingerprint(fp.String()); err != nil || again != fp {
		t.Errorf("parsing the fingerprint's text: got %v, error %v; want %v", again, err, fp)
	}
	good := hsm.Fingerprint{0xab}.String()
	for _, bad := range []string{"", good[7:], strings.ToUpper(good), good + "0", good[:70], " " + good, "sha256:" + strings.Repeat("g", 64)} {
		if _, err := hsm.ParseFingerprint(bad); !errors.Is(err, hsm.ErrBadInput) {
			t.Errorf("parsing %q: got %v, want %v", bad, err, hsm.ErrBadInput)
		}
	}
}

// FuzzDecodeWrappedKEK checks that encoding a decoded KEK returns the same bytes.
func FuzzDecodeWrappedKEK(f *testing.F) {
	f.Add([]byte{1, 1, 9})
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, wrapped []byte) {
		ciphertext, err := hsm.DecodeWrappedKEK(wrapped)
		if err == nil && !bytes.Equal(hsm.EncodeWrappedKEK(ciphertext), wrapped) {
			t.Errorf("%x changes when it is encoded again", wrapped)
		}
	})
}

// FuzzParseFingerprint checks that only one spelling of each fingerprint is accepted.
func FuzzParseFingerprint(f *testing.F) {
	f.Add(hsm.Fingerprint{1}.String())
	f.Fuzz(func(t *testing.T, s string) {
		if fp, err := hsm.ParseFingerprint(s); err == nil && fp.String() != s {
			t.Errorf("%q was accepted, but its spelling is %q", s, fp)
		}
	})
}

// FuzzParsePIN checks that errors do not quote the text, which may be a PIN.
func FuzzParsePIN(f *testing.F) {
	f.Add("file:/p")
	f.Add("12345678")
	f.Fuzz(func(t *testing.T, spec string) {
		if _, err := hsm.ParsePIN(spec); err != nil && len(spec) > 40 && strings.Contains(err.Error(), spec) {
			t.Errorf("the error contains %q", spec)
		}
	})
}

// TestEncryptOAEPRefusesShortKeys checks that an RSA key with fewer than 2,048 bits is refused.
func TestEncryptOAEPRefusesShortKeys(t *testing.T) {
	for bits, want := range map[uint]error{2047: hsm.ErrBadInput, 2048: nil} {
		modulus := new(big.Int).Lsh(big.NewInt(1), bits-1)
		public := &rsa.PublicKey{N: modulus.SetBit(modulus, 0, 1), E: 65537}
		if _, err := hsm.EncryptOAEP(public, hsm.SHA256, []byte("secret")); !errors.Is(err, want) {
			t.Errorf("%d bits: got %v; want %v", bits, err, want)
		}
	}
}

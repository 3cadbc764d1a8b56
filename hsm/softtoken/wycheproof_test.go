package softtoken_test

import (
	"bytes"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"warder/hsm"
	"warder/hsm/softtoken"
	"warder/hsm/wycheproof"
)

// rootOf returns a root key of a token to which it has added the private key of a vector group.
func rootOf(t *testing.T, pkcs8 []byte) hsm.RootKey {
	t.Helper()
	parsed, err := x509.ParsePKCS8PrivateKey(pkcs8)
	if err != nil {
		t.Fatal(err)
	}
	fp, err := hsm.FingerprintOf(&parsed.(*rsa.PrivateKey).PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "token")
	token := open(t, softtoken.Config{Dir: dir})
	if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("root-%x.key", fp[:])), pkcs8, 0o600); err != nil {
		t.Fatal(err)
	}
	key, err := token.RootKey(t.Context(), fp)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// TestWycheproofDecrypt runs vectors of RSA-OAEP on root keys, and encrypts each decrypted message again with [hsm.EncryptOAEP]. Warder
// does not use labels, so root keys must refuse ciphertexts with a label.
//
//suite:norace
func TestWycheproofDecrypt(t *testing.T) {
	var key hsm.RootKey
	expect := wycheproof.ExpectedResults{Valid: 10, Invalid: 19}
	wycheproof.Run(t, "rsa_oaep_3072_sha256_mgf1sha256", expect, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		if key == nil {
			key = rootOf(t, g.PKCS8)
		}
		got, err := key.Decrypt(t.Context(), v.Cipher)
		if err != nil && !errors.Is(err, hsm.ErrBadInput) {
			t.Errorf("test %d: got %v, want nil or %v", v.ID, err, hsm.ErrBadInput)
		}
		if len(v.Label) > 0 {
			if err == nil {
				t.Errorf("test %d: a ciphertext with a label was accepted", v.ID)
			}
			return wycheproof.NotApplicable
		}
		again, sealErr := hsm.EncryptOAEP(key.Public(), key.Hash(), v.Message)
		if sealErr != nil {
			t.Fatal(sealErr)
		}
		if opened, err := key.Decrypt(t.Context(), again); err != nil || !bytes.Equal(opened, v.Message) {
			t.Errorf("test %d: encrypting the message again and decrypting it returned %x, error %v", v.ID, opened, err)
		}
		return wycheproof.DecryptionVerdict(got, err, v.Message)
	})
}

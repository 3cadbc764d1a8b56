package pkcs11_test

import (
	"bytes"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"hash"
	"math/big"
	"slices"
	"testing"

	"warder/hsm"
	"warder/hsm/wycheproof"
)

// TestWycheproofDecrypt runs vectors of RSA-OAEP on tokens. The vectors are for keys that cannot be imported, so moveOAEP
// converts each vector to a key that the token has generated.
//
//suite:norace
func TestWycheproofDecrypt(t *testing.T) {
	t.Parallel()
	t.Run("SoftHSM, SHA-1", func(t *testing.T) { decryptVectors(t, open(t, softToken(t)), hsm.SHA1) })
	t.Run("NSS, SHA-256", func(t *testing.T) {
		skipSlowNSSKeys(t)
		decryptVectors(t, open(t, nssToken(t)), hsm.SHA256)
	})
}

func decryptVectors(t *testing.T, token hsm.Token, want hsm.Hash) {
	root, err := token.CreateRootKey(t.Context(), "vectors")
	if err != nil {
		t.Fatal(err)
	}
	if root.Hash() != want {
		t.Fatalf("the token uses %s", root.Hash())
	}
	expect := wycheproof.ExpectedResults{Valid: 10, Invalid: 18}
	wycheproof.Run(t, "rsa_oaep_3072_sha256_mgf1sha256", expect, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		ciphertext, ok := moveOAEP(t, g.PKCS8, v.Cipher, root)
		if !ok || len(v.Label) > 0 { // tokens use no label
			return wycheproof.NotApplicable
		}
		got, err := root.Decrypt(t.Context(), ciphertext)
		if err != nil && !errors.Is(err, hsm.ErrBadInput) {
			t.Errorf("test %d: got %v, want nil or %v", v.ID, err, hsm.ErrBadInput)
		}
		return wycheproof.DecryptionVerdict(got, err, v.Message)
	})
}

// moveOAEP converts a ciphertext for the vector's key to one for the token's key. ok is false if that is impossible: the
// ciphertext is then not below the modulus. A ciphertext with a wrong length stays unchanged.
func moveOAEP(t *testing.T, pkcs8, ciphertext []byte, root hsm.RootKey) (moved []byte, ok bool) {
	t.Helper()
	parsed, err := x509.ParsePKCS8PrivateKey(pkcs8)
	if err != nil {
		t.Fatal(err)
	}
	from, to := parsed.(*rsa.PrivateKey), root.Public()
	c := new(big.Int).SetBytes(ciphertext)
	if len(ciphertext) != from.Size() || c.Cmp(from.N) >= 0 {
		return ciphertext, len(ciphertext) != from.Size()
	}
	m := decryptRaw(from, c)
	switch fromEnd := new(big.Int).Sub(from.N, m); {
	case fromEnd.BitLen() < 8: // keep numbers such as n-1, for the other modulus
		m.Sub(to.N, fromEnd)
	case m.BitLen() >= 8: // keep 0 and 1
		m.SetBytes(recodeOAEP(t, m.FillBytes(make([]byte, from.Size())), root.Hash()))
	}
	return m.Exp(m, big.NewInt(int64(to.E)), to.N).FillBytes(make([]byte, to.Size())), true
}

// decryptRaw decrypts without removing the padding (RFC 8017, section 5.1.2, step 2b).
func decryptRaw(key *rsa.PrivateKey, c *big.Int) *big.Int {
	p, q := key.Primes[0], key.Primes[1]
	m1, m2 := new(big.Int).Exp(c, key.Precomputed.Dp, p), new(big.Int).Exp(c, key.Precomputed.Dq, q)
	h := m1.Sub(m1, m2).Mul(m1, key.Precomputed.Qinv).Mod(m1, p)
	return h.Mul(h, q).Add(h, m2)
}

// recodeOAEP converts an encoded message (RFC 8017, section 7.1.1) from SHA-256 to another hash. Errors in the first byte, the
// label's hash, the padding or the separator are kept.
func recodeOAEP(t *testing.T, em []byte, to hsm.Hash) []byte {
	t.Helper()
	seed, db := bytes.Clone(em[1:33]), bytes.Clone(em[33:])
	mask(seed, sha256.New(), db)
	mask(db, sha256.New(), seed)
	fn, err := to.New()
	if err != nil {
		t.Fatal(err)
	}
	was, own, size := sha256.Sum256(nil), fn.Sum(nil), fn.Size()
	for i := range was { // keep every difference, even if the other digest is shorter
		own[i%size] ^= was[i] ^ db[i]
	}
	db = slices.Concat(own, make([]byte, 2*(32-size)), db[32:])
	seed = seed[:size]
	fn.Reset()
	mask(db, fn, seed)
	mask(seed, fn, db)
	return slices.Concat(em[:1], seed, db)
}

// mask applies the mask generation function MGF1 (RFC 8017, appendix B.2.1) to out.
func mask(out []byte, fn hash.Hash, seed []byte) {
	for at, counter := 0, uint32(0); at < len(out); counter++ {
		fn.Reset()
		fn.Write(seed)
		fn.Write(binary.BigEndian.AppendUint32(nil, counter))
		for _, b := range fn.Sum(nil) {
			if at < len(out) {
				out[at] ^= b
				at++
			}
		}
	}
}

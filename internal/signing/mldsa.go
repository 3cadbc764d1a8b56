package signing

import (
	"crypto/mldsa"
	"crypto/sha3"
	"crypto/x509"
	"errors"
)

// MuSize is the size of ML-DSA's message representative μ, in bytes.
const MuSize = 64

// IsMLDSA reports whether the algorithm is one of FIPS 204.
func (a Algorithm) IsMLDSA() bool { return a.MLDSA != mldsa.Parameters{} }

// Mu computes μ for the message that is written to it. A signature of μ is an ordinary signature of that message with an empty context string
// (FIPS 204, algorithms 2 and 7). So a large message need not travel to the key.
type Mu struct{ *sha3.SHAKE }

// NewMu begins a message for the ML-DSA key with this DER SubjectPublicKeyInfo.
func NewMu(spki []byte) (Mu, error) {
	parsed, _ := x509.ParsePKIXPublicKey(spki)
	public, ok := parsed.(*mldsa.PublicKey)
	if !ok || public == nil {
		return Mu{}, errors.New("the public key is not one of ML-DSA")
	}
	mu := Mu{sha3.NewSHAKE256()}
	_, err := mu.Write(append(sha3.SumSHAKE256(public.Bytes(), MuSize), 0, 0)) // no pre-hash, and the length of the context string
	return mu, err
}

// Sum ends the message, and returns μ.
func (m Mu) Sum() []byte {
	sum := make([]byte, MuSize)
	_, _ = m.Read(sum) // never fails
	return sum
}

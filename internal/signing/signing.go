// Package signing describes the algorithms of signing keys, for the HSM, the daemon and the commands alike.
package signing

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/mldsa"
	"crypto/rand"
	"crypto/rsa"
	_ "crypto/sha256" // for crypto.Hash.New
	_ "crypto/sha512"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"math/big"
	"slices"
)

// Algorithm is a type of key with its signature scheme.
type Algorithm struct {
	Name  string
	Hash  crypto.Hash             // 0 for Ed25519 and ML-DSA, which sign the message itself
	Curve elliptic.Curve          // for ECDSA, whose signatures are ASN.1 DER (RFC 3279, section 2.2.3)
	Bits  int                     // for RSA
	PSS   bool                    // RSASSA-PSS with MGF1 and a salt as long as the digest, instead of PKCS #1 v1.5 (RFC 8017)
	Salt  int                     // for PSS: another length of the salt, in bytes
	X509  x509.SignatureAlgorithm // 0 if Go cannot sign certificates with the algorithm
	MLDSA mldsa.Parameters        // for ML-DSA, whose input is the result of [NewMu]
}

// All returns the algorithms.
func All() []Algorithm {
	return []Algorithm{
		{Name: "ecdsa-p256-sha256", Hash: crypto.SHA256, Curve: elliptic.P256(), X509: x509.ECDSAWithSHA256},
		{Name: "ed25519", X509: x509.PureEd25519},
		{Name: "ecdsa-p384-sha384", Hash: crypto.SHA384, Curve: elliptic.P384(), X509: x509.ECDSAWithSHA384},
		{Name: "rsa-2048-pkcs1-sha256", Hash: crypto.SHA256, Bits: 2048, X509: x509.SHA256WithRSA},
		{Name: "rsa-3072-pkcs1-sha256", Hash: crypto.SHA256, Bits: 3072, X509: x509.SHA256WithRSA},
		{Name: "rsa-4096-pkcs1-sha256", Hash: crypto.SHA256, Bits: 4096, X509: x509.SHA256WithRSA},
		{Name: "rsa-2048-pss-sha256", Hash: crypto.SHA256, Bits: 2048, PSS: true, X509: x509.SHA256WithRSAPSS},
		{Name: "rsa-3072-pss-sha256", Hash: crypto.SHA256, Bits: 3072, PSS: true, X509: x509.SHA256WithRSAPSS},
		{Name: "rsa-4096-pss-sha256", Hash: crypto.SHA256, Bits: 4096, PSS: true, X509: x509.SHA256WithRSAPSS},
		{Name: "ml-dsa-44", MLDSA: mldsa.MLDSA44()},
		{Name: "ml-dsa-65", MLDSA: mldsa.MLDSA65()},
		{Name: "ml-dsa-87", MLDSA: mldsa.MLDSA87()},
	}
}

var all = All()

// Names returns the names of algorithms.
func Names(algorithms []Algorithm) (names []string) {
	for _, a := range algorithms {
		names = append(names, a.Name)
	}
	return names
}

// ByName returns the algorithm with a name. ok is false if there is none.
func ByName[Name ~string](name Name) (_ Algorithm, ok bool) {
	if at := slices.IndexFunc(all, func(a Algorithm) bool { return a.Name == string(name) }); at >= 0 {
		return all[at], true
	}
	return Algorithm{}, false
}

// Generate creates a private key in memory.
func (a Algorithm) Generate() (key crypto.Signer, err error) {
	switch {
	case a.Curve != nil:
		return ecdsa.GenerateKey(a.Curve, rand.Reader)
	case a.Bits > 0:
		return rsa.GenerateKey(rand.Reader, a.Bits)
	case a.IsMLDSA():
		return mldsa.GenerateKey(a.MLDSA)
	}
	_, key, err = ed25519.GenerateKey(rand.Reader)
	return key, err
}

// Fits reports whether a public key has the algorithm's type and size.
func (a Algorithm) Fits(public crypto.PublicKey) bool {
	switch key := public.(type) {
	case *ecdsa.PublicKey:
		return key.Curve == a.Curve
	case *rsa.PublicKey:
		return key.N.BitLen() == a.Bits
	case ed25519.PublicKey:
		return a.X509 == x509.PureEd25519
	case *mldsa.PublicKey:
		return key.Parameters() == a.MLDSA
	}
	return false
}

// ParsePrivateKey parses a key in PKCS #8 that must fit the algorithm. Its error contains nothing of the key.
func (a Algorithm) ParsePrivateKey(der []byte) (crypto.Signer, error) {
	parsed, _ := x509.ParsePKCS8PrivateKey(der)
	if key, ok := parsed.(crypto.Signer); ok && a.Fits(key.Public()) {
		return key, nil
	}
	return nil, errors.New("the private key is not a key for " + a.Name + " in PKCS #8")
}

// WithSalt returns the algorithm with another length of the salt; 0 is the usual one. The bound is that of RFC 8017, section 9.1.1.
func (a Algorithm) WithSalt(length int) (Algorithm, error) {
	if length != 0 && (!a.PSS || length < 0 || length > a.Bits/8-a.Hash.Size()-2) {
		return a, fmt.Errorf("%s cannot have a salt of %d bytes", a.Name, length)
	}
	a.Salt = length
	return a, nil
}

// Options returns the options for [crypto.Signer.Sign].
func (a Algorithm) Options() crypto.SignerOpts {
	if a.IsMLDSA() {
		return crypto.MLDSAMu
	}
	if a.PSS {
		return &rsa.PSSOptions{Hash: a.Hash, SaltLength: cmp.Or(a.Salt, a.Hash.Size())}
	}
	return a.Hash
}

// Input returns what the key signs for a message: its digest, or for Ed25519 the message. For ML-DSA, see [NewMu].
func (a Algorithm) Input(message []byte) []byte {
	if a.Hash == 0 {
		return message
	}
	hash := a.Hash.New()
	hash.Write(message)
	return hash.Sum(nil)
}

// Verify reports whether a signature of the result of [Algorithm.Input] is valid.
func (a Algorithm) Verify(public crypto.PublicKey, input, signature []byte) bool {
	switch {
	case !a.Fits(public):
		return false
	case a.IsMLDSA():
		return mldsa.Verify(public.(*mldsa.PublicKey), input, signature, nil) == nil
	case a.Curve != nil:
		return ecdsa.VerifyASN1(public.(*ecdsa.PublicKey), input, signature)
	case a.PSS:
		return rsa.VerifyPSS(public.(*rsa.PublicKey), a.Hash, input, signature, a.Options().(*rsa.PSSOptions)) == nil
	case a.Bits > 0:
		return rsa.VerifyPKCS1v15(public.(*rsa.PublicKey), a.Hash, input, signature) == nil
	}
	return ed25519.Verify(public.(ed25519.PublicKey), input, signature)
}

// SHA256DigestInfo precedes a SHA-256 digest in a signature of PKCS #1 v1.5 (RFC 8017, section 9.2).
const SHA256DigestInfo = "\x30\x31\x30\x0d\x06\x09\x60\x86\x48\x01\x65\x03\x04\x02\x01\x05\x00\x04\x20"

// CurveOID returns the identifier of an ECDSA key's curve in DER (RFC 5480, section 2.1.1.1). It is the value of CKA_EC_PARAMS.
func (a Algorithm) CurveOID() []byte {
	if a.Curve == elliptic.P384() {
		return []byte{asn1.TagOID, 5, 0x2b, 0x81, 4, 0, 0x22}
	}
	return []byte{asn1.TagOID, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7}
}

// ECDSAToDER converts an ECDSA signature to ASN.1 DER. raw is r followed by s, with equal lengths.
func ECDSAToDER(raw []byte) ([]byte, error) {
	if len(raw) == 0 || len(raw)%2 != 0 {
		return nil, errors.New("invalid signature length")
	}
	half := len(raw) / 2
	return asn1.Marshal(struct{ R, S *big.Int }{new(big.Int).SetBytes(raw[:half]), new(big.Int).SetBytes(raw[half:])})
}

// ECDSAFromDER is the inverse of [ECDSAToDER].
func (a Algorithm) ECDSAFromDER(der []byte) ([]byte, error) {
	var parts struct{ R, S *big.Int }
	bits := a.Curve.Params().BitSize
	if _, err := asn1.Unmarshal(der, &parts); err != nil || parts.R.BitLen() > bits || parts.S.BitLen() > bits {
		return nil, errors.New("the signature is not one of " + a.Name)
	}
	return append(parts.R.FillBytes(make([]byte, bits/8)), parts.S.FillBytes(make([]byte, bits/8))...), nil
}

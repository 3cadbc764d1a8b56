package hsm

import (
	"context"
	"crypto"
	"crypto/rsa"
	"encoding/hex"
)

// RSABits is the size of root keys and transport keys.
const RSABits = 3072

// SmallRSABits is the size of root keys in a token that cannot hold larger ones, such as many TPMs.
const SmallRSABits = 2048

// DigestSize is the size in bytes of the SHA-256 digests that [Signer.Sign] accepts.
const DigestSize = 32

// Info describes a token for status reports. It contains no secrets.
type Info struct {
	Module         string // path of the PKCS#11 library, or the name of the software
	Label          string // the token's label, trimmed of its padding
	Serial         string // the token's serial number, trimmed; may be empty
	Manufacturer   string // as the token reports it
	Model          string // as the token reports it
	OAEP           Hash   // the hash that the token supports for RSA-OAEP
	Software       bool   // the keys are in memory or in plain files: only for development
	CustodyCapable bool   // the token can keep device keys with custody "hsm"
	Detail         string // why the token cannot keep device keys, or another note for operators; may be empty
	SmallRootKeys  bool   // new root keys have SmallRSABits
	Credentials    string // whose credentials a cloud's key service is called with; empty for other tokens
}

// RootKeyBits returns the size of the root keys that the token generates.
func (i Info) RootKeyBits() int {
	if i.SmallRootKeys {
		return SmallRSABits
	}
	return RSABits
}

// SigningAlgorithm is the signature algorithm of a device key.
type SigningAlgorithm string

// The algorithms of device keys.
const (
	ECDSAP256SHA256    SigningAlgorithm = "ecdsa-p256-sha256" // FIPS 186-5, signatures in ASN.1 DER
	Ed25519            SigningAlgorithm = "ed25519"           // RFC 8032; no known module can wrap such keys
	ECDSAP384SHA384    SigningAlgorithm = "ecdsa-p384-sha384"
	RSA2048PKCS1SHA256 SigningAlgorithm = "rsa-2048-pkcs1-sha256" // RFC 8017, section 8.2
	RSA3072PKCS1SHA256 SigningAlgorithm = "rsa-3072-pkcs1-sha256"
	RSA4096PKCS1SHA256 SigningAlgorithm = "rsa-4096-pkcs1-sha256"
	RSA2048PSSSHA256   SigningAlgorithm = "rsa-2048-pss-sha256" // RFC 8017, section 8.1, with MGF1 and a salt of 32 bytes
	RSA3072PSSSHA256   SigningAlgorithm = "rsa-3072-pss-sha256"
	RSA4096PSSSHA256   SigningAlgorithm = "rsa-4096-pss-sha256"
)

// KEKID identifies a key-encryption key (KEK). The HSMs of all nodes have the same KEK with the same id, which is its CKA_ID.
type KEKID [16]byte

// String returns the id in hexadecimal.
func (id KEKID) String() string { return hex.EncodeToString(id[:]) }

// Token is a logged-in HSM token. All methods are safe for concurrent use. If ctx ends, the caller gets its error at once, but
// the HSM may still complete the operation.
type Token interface {
	// Info describes the token.
	Info() Info
	// Check decrypts a test value, and returns an error if the token does not work.
	Check(ctx context.Context) error

	// CreateRootKey generates an RSA key of [Info.RootKeyBits] that can only decrypt and never leaves the token. Several keys can have
	// the same label; their fingerprints identify them.
	CreateRootKey(ctx context.Context, label string) (RootKey, error)
	// RootKey returns the root key with this fingerprint.
	RootKey(ctx context.Context, fp Fingerprint) (RootKey, error)
	// DestroyKey destroys the root key with this fingerprint.
	DestroyKey(ctx context.Context, fp Fingerprint) error

	// NodeKey returns the key that identifies the node (ECDSA P-256). It generates the key if necessary.
	NodeKey(ctx context.Context) (Signer, error)

	// CreateKEK generates an AES-256 key that wraps device keys. It returns ErrBadInput if the token has a KEK with this id.
	CreateKEK(ctx context.Context, id KEKID) error
	// TransportKey returns the public key with which other tokens encrypt KEKs for this one. It generates the key if necessary.
	TransportKey(ctx context.Context) (*rsa.PublicKey, error)
	// ExportKEK encrypts a KEK with another token's transport key.
	ExportKEK(ctx context.Context, id KEKID, to *rsa.PublicKey) ([]byte, error)
	// ImportKEK imports the result of another token's ExportKEK. It does nothing if this token has the KEK.
	ImportKEK(ctx context.Context, id KEKID, wrapped []byte) error
	// HasKEK reports whether the token has the KEK.
	HasKEK(ctx context.Context, id KEKID) (bool, error)
	// GenerateWrapped generates a device key and returns it wrapped under the KEK. The token does not keep the key. It returns
	// ErrMechanism if the token cannot wrap such keys.
	GenerateWrapped(ctx context.Context, id KEKID, alg SigningAlgorithm) (WrappedKey, error)
	// SignWrapped unwraps a device key in the token and signs a digest of the key's algorithm with it. ECDSA signatures are in ASN.1 DER. It returns
	// ErrBadInput if the key was not wrapped under this KEK, or does not belong to key.Public.
	SignWrapped(ctx context.Context, id KEKID, key WrappedKey, digest []byte) ([]byte, error)

	// Close logs out. Later calls return ErrUnavailable.
	Close() error
}

// KeyImporter is a [Token] that accepts device keys from elsewhere.
type KeyImporter interface {
	// ImportWrapped is like [Token.GenerateWrapped] for a private key in PKCS #8. It returns ErrBadInput if the key does not fit the algorithm.
	ImportWrapped(ctx context.Context, id KEKID, alg SigningAlgorithm, pkcs8 []byte) (WrappedKey, error)
}

// RootKey is an RSA key in a token that can only decrypt.
type RootKey interface {
	Fingerprint() Fingerprint
	Public() *rsa.PublicKey
	Hash() Hash
	// Decrypt decrypts the result of [EncryptOAEP]. It returns ErrBadInput if the ciphertext is not for this key.
	Decrypt(ctx context.Context, ciphertext []byte) ([]byte, error)
}

// Signer is a signing key in a token.
type Signer interface {
	Fingerprint() Fingerprint
	Public() crypto.PublicKey
	// Sign signs a SHA-256 digest. The signature is in ASN.1 DER (RFC 3279, section 2.2.3).
	Sign(ctx context.Context, digest []byte) ([]byte, error)
}

// WrappedKey is a device key. Its private key is wrapped: encrypted with a KEK, so that only a token with this KEK can use it.
type WrappedKey struct {
	Algorithm SigningAlgorithm
	Public    []byte // DER SubjectPublicKeyInfo
	Blob      []byte // the wrapped private key; its format depends on the token
	// SaltLength lets [Token.SignWrapped] use another salt with RSA-PSS, in bytes. 0 is the length of the digest.
	SaltLength int
}

package hsm

import (
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"strings"
)

const fingerprintPrefix = "sha256:"

// Fingerprint identifies a key pair. It is the SHA-256 of the public key in DER SubjectPublicKeyInfo (RFC 5280, section
// 4.1.2.7).
type Fingerprint [sha256.Size]byte

// FingerprintOf returns the fingerprint of an *rsa.PublicKey, *ecdsa.PublicKey or ed25519.PublicKey.
func FingerprintOf(pub crypto.PublicKey) (Fingerprint, error) {
	der, err := x509.MarshalPKIXPublicKey(pub)
	if err != nil {
		return Fingerprint{}, fmt.Errorf("%w: unsupported public key: %w", ErrBadInput, err)
	}
	return sha256.Sum256(der), nil
}

// String returns "sha256:" and 64 lower-case hexadecimal digits.
func (f Fingerprint) String() string { return fingerprintPrefix + hex.EncodeToString(f[:]) }

// ParseFingerprint parses the result of String. It accepts no other spelling.
func ParseFingerprint(s string) (Fingerprint, error) {
	raw, err := hex.DecodeString(strings.TrimPrefix(s, fingerprintPrefix))
	if err != nil || len(raw) != sha256.Size || Fingerprint(raw).String() != s {
		return Fingerprint{}, fmt.Errorf("%w: invalid key fingerprint: want %q and 64 lower-case hexadecimal digits", ErrBadInput, fingerprintPrefix)
	}
	return Fingerprint(raw), nil
}

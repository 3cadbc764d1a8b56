package seal

import (
	"context"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/hsm"
	"warder/keystore/keyring"
)

// recipientScheme is the first part of a recipient's ID. It stands for RSA-OAEP with a key in an HSM.
const recipientScheme = "rsa-oaep"

// recipient implements [keyring.Recipient] for a root key or the recovery key.
type recipient struct {
	id   string
	wrap func(secret []byte) ([]byte, error)
}

func (r recipient) ID() string                         { return r.id }
func (r recipient) Wrap(secret []byte) ([]byte, error) { return r.wrap(secret) }

// unwrapper implements [keyring.Unwrapper]. It decrypts the secret that opens the sealed keyring.
type unwrapper struct {
	id     string
	unwrap func(ctx context.Context, wrapped []byte) ([]byte, error)
}

func (u unwrapper) ID() string { return u.id }
func (u unwrapper) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	return u.unwrap(ctx, wrapped)
}

// newRecipient returns the recipient for a root key. It needs only the public key, and therefore no HSM.
// [CheckStrength] decides which sizes a cluster accepts.
func newRecipient(key RootKey) (recipient, error) {
	parsed, err := x509.ParsePKIXPublicKey(key.Public)
	if err != nil {
		return recipient{}, fmt.Errorf("parse an HSM's public key: %w", err)
	}
	public, ok := parsed.(*rsa.PublicKey)
	if !ok || public.N.BitLen() < hsm.SmallRSABits {
		return recipient{}, fmt.Errorf("unsupported HSM key: want an RSA key with at least %d bits", hsm.SmallRSABits)
	}
	hash := hsm.Hash(key.Hash)
	wrap := func(secret []byte) ([]byte, error) { return hsm.EncryptOAEP(public, hash, secret) }
	return recipient{recipientID(hash, key.Fingerprint()), wrap}, nil
}

// recipientID returns scheme:hash:fingerprint, for example "rsa-oaep:SHA-256:9f86d0…".
func recipientID(hash hsm.Hash, fingerprint hsm.Fingerprint) string {
	return strings.Join([]string{recipientScheme, string(hash), strings.TrimPrefix(fingerprint.String(), "sha256:")}, ":")
}

// preferredLast returns the recipients, with those of the preferred keys moved to the end.
func preferredLast(recipients []string, preferred []RootKey) []string {
	ordered := slices.Clone(recipients)
	for _, key := range preferred {
		id := recipientID(hsm.Hash(key.Hash), key.Fingerprint())
		if at := slices.Index(ordered, id); at >= 0 {
			ordered = append(slices.Delete(ordered, at, at+1), id)
		}
	}
	return ordered
}

// findRootKey searches the HSM for the recipients' root keys and returns the first match. It starts with the last recipient, which is the newest.
// It returns [keyring.ErrNotRecipient] if the HSM has none of the keys.
func findRootKey(ctx context.Context, token hsm.Token, recipients []string) (hsm.RootKey, error) {
	for _, id := range slices.Backward(recipients) {
		parts := strings.Split(id, ":")
		if len(parts) != 3 || parts[0] != recipientScheme {
			continue
		}
		fingerprint, err := hsm.ParseFingerprint("sha256:" + parts[2])
		if err != nil {
			continue
		}
		key, err := token.RootKey(ctx, fingerprint)
		if errors.Is(err, hsm.ErrKeyNotFound) {
			continue
		}
		return key, err
	}
	return nil, fmt.Errorf("%w: the keyring is sealed to %d keys, and HSM token %q has none of them; "+
		"is this node new and still catching up, was it removed, or was its token replaced?", keyring.ErrNotRecipient, len(recipients), token.Info().Label)
}

// fingerprintOf returns the fingerprint of a public key in DER SubjectPublicKeyInfo.
func fingerprintOf(spki []byte) hsm.Fingerprint { return sha256.Sum256(spki) }

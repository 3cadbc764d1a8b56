package lease

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base32"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/internal/lazy"
)

// Claims are the contents of a lease.
type Claims struct {
	ID      ID                 `json:"-"` // in front of the encrypted claims
	Subject identity.Principal `json:"s"` // who may use the lease
	Epoch   uint64             `json:"e"` // the subject's epoch; a revocation of the subject begins a new one
	// Namespace and Name identify the leased credential.
	Namespace identity.Name  `json:"n"`
	Name      identity.Name  `json:"c"`
	Classes   []broker.Class `json:"k,omitempty"` // the classes of requests that the lease allows; empty for all
	Expires   int64          `json:"x"`           // seconds since 1970, if the lease is not renewed
	// LastDeletion is [token.Service.LastDeletion] when the lease was issued.
	LastDeletion uint64 `json:"d,omitempty"`
	// KeyType is one of [broker.Profile.LeaseKeyTypes], or "" for the default.
	KeyType string `json:"t,omitempty"`
}

// ID identifies a lease, with all its renewals.
type ID [16]byte

// String returns the ID in hexadecimal digits.
func (id ID) String() string { return hex.EncodeToString(id[:]) }

// Allows reports whether the lease allows requests of the class.
func (c *Claims) Allows(class broker.Class) bool {
	return len(c.Classes) == 0 || slices.Contains(c.Classes, class)
}

// prefix begins the text of every lease, so that the agent can find it in a request.
const prefix = "WARDERLEASE"

// maxText is the largest length of a lease's text.
const maxText = 611

var pattern = lazy.Regexp(`^` + prefix + `[A-Z2-7]{40,600}$`)

// encoding is base32 without padding: brokers' clients accept letters and digits everywhere.
var encoding = base32.StdEncoding.WithPadding(base32.NoPadding)

// keys are the cryptographic keys that protect all leases. Every node derives the same keys.
type keys struct{ claims, secrets, renewals [32]byte }

// cipherFor returns the cipher of one lease. Each lease has its own key, so the nonce can be constant.
func (k *keys) cipherFor(id ID) (cipher.AEAD, error) {
	block, err := aes.NewCipher(mac(k.claims, id[:]))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

func mac(key [32]byte, message []byte) []byte {
	h := hmac.New(sha256.New, key[:])
	h.Write(message)
	return h.Sum(nil)
}

// encode encrypts the claims and returns the lease's text, which becomes part of the bot's API key.
func (k *keys) encode(claims *Claims) (string, error) {
	plaintext, err := json.Marshal(claims)
	if err != nil {
		return "", fmt.Errorf("encode a lease: %w", err)
	}
	aead, err := k.cipherFor(claims.ID)
	if err != nil {
		return "", err
	}
	sealed := aead.Seal(slices.Clone(claims.ID[:]), make([]byte, aead.NonceSize()), plaintext, nil)
	text := prefix + encoding.EncodeToString(sealed)
	if len(text) > maxText {
		return "", errors.New("the names of the identity and the credential are too long for a lease")
	}
	return text, nil
}

// decode returns the claims of a lease, or ErrInvalid if this cluster did not issue it.
func (k *keys) decode(text string) (*Claims, error) {
	if !pattern().MatchString(text) {
		return nil, ErrInvalid
	}
	sealed, err := encoding.DecodeString(text[len(prefix):])
	if err != nil || len(sealed) <= len(ID{}) || encoding.EncodeToString(sealed) != text[len(prefix):] { // each lease has one spelling
		return nil, ErrInvalid
	}
	claims := &Claims{ID: ID(sealed)}
	aead, err := k.cipherFor(claims.ID)
	if err != nil {
		return nil, err
	}
	plaintext, err := aead.Open(nil, make([]byte, aead.NonceSize()), sealed[len(claims.ID):], nil)
	if err != nil || json.Unmarshal(plaintext, claims) != nil {
		return nil, ErrInvalid
	}
	return claims, nil
}

// deriveSecret returns a function that derives the secrets of a lease, by the field's name.
func (k *keys) deriveSecret(text string) func(field string) [64]byte {
	return func(field string) (secret [64]byte) {
		h := hmac.New(sha512.New, k.secrets[:])
		h.Write([]byte(field + "\x00" + text))
		h.Sum(secret[:0])
		return secret
	}
}

// A renewal is the new expiry time with a MAC, in base32:
//
//	expires u64, seconds since 1970 │ HMAC-SHA-256(renewal key, id │ expires)

func (k *keys) encodeRenewal(id ID, expires time.Time) string {
	end := binary.BigEndian.AppendUint64(nil, uint64(expires.Unix())) //nolint:gosec // after 1970
	return encoding.EncodeToString(append(end, mac(k.renewals, append(id[:], end...))...))
}

// decodeRenewal returns the expiry time of a renewal of the lease, or ErrInvalid.
func (k *keys) decodeRenewal(id ID, text string) (int64, error) {
	raw, err := encoding.DecodeString(text)
	if err != nil || len(raw) != 8+sha256.Size || !hmac.Equal(raw[8:], mac(k.renewals, append(id[:], raw[:8]...))) {
		return 0, fmt.Errorf("%w: the accompanying renewal was issued for another lease", ErrInvalid)
	}
	return int64(binary.BigEndian.Uint64(raw)), nil //nolint:gosec // what encodeRenewal wrote
}

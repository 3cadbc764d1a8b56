package recovery

import (
	"crypto/hkdf"
	"crypto/hpke"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
)

// KeySize is the size in bytes of a recovery key, and of a backup key.
const KeySize = 32

// idSize is the size in bytes of a key's ID. The ID only detects mistakes: it is too short to authenticate a key.
const idSize = 6

var (
	// ErrInvalidKey means that a key has the wrong size or format.
	ErrInvalidKey = errors.New("invalid key")
	// ErrDecrypt means that data is damaged, or was encrypted to another key or for another purpose.
	ErrDecrypt = errors.New("the data is damaged, or was not encrypted to this recovery key")
)

// Purpose says what a ciphertext contains. Decrypting it for another purpose fails. So a node cannot obtain the transport key by
// presenting it as a keyring entry in a drill.
type Purpose string

// The purposes. Each is the parameter "info" of HPKE (RFC 9180, section 5.1).
const (
	KeyringEntry Purpose = "warder recovery keyring entry v1"
	DrillNonce   Purpose = "warder recovery drill nonce v1"
	transportKey Purpose = "warder recovery transport key v1"
)

// Key is a recovery key. It cannot be printed, logged or encoded by accident. The zero value is not usable.
type Key struct {
	secret func() [KeySize]byte // a function, because fmt never prints what a function returns
}

// NewKey generates a random recovery key.
func NewKey() Key {
	var secret [KeySize]byte
	_, _ = rand.Read(secret[:]) // never returns an error: if it fails, crypto/rand ends the process
	return Key{secret: hide(secret)}
}

// ParseKey parses the result of [Key.Bytes]. The error is [ErrInvalidKey].
func ParseKey(secret []byte) (Key, error) {
	if len(secret) != KeySize {
		return Key{}, fmt.Errorf("%w: the recovery key has %d bytes, want %d", ErrInvalidKey, len(secret), KeySize)
	}
	return Key{secret: hide([KeySize]byte(secret))}, nil
}

func hide(secret [KeySize]byte) func() [KeySize]byte {
	return func() [KeySize]byte { return secret }
}

// Bytes returns a copy of the secret key.
func (k Key) Bytes() []byte {
	secret := k.secret()
	return secret[:]
}

// ID identifies the key with 12 hexadecimal digits. It is not secret.
func (k Key) ID() string { return k.Public().ID() }

// BackupKey derives the secret key with which the cluster encrypts and signs its backups. It does not reveal the recovery key.
func (k Key) BackupKey() []byte { return derive(k.Bytes(), nil, "warder recovery backup key v1") }

// Public derives the public key.
func (k Key) Public() PublicKey { return PublicKey{k.private().PublicKey()} }

func (k Key) private() hpke.PrivateKey {
	private, err := hpke.MLKEM768X25519().NewPrivateKey(derive(k.Bytes(), nil, "warder recovery key pair v1"))
	if err != nil {
		panic(fmt.Sprintf("recovery: a private key from a seed of 32 bytes: %v", err))
	}
	return private
}

// Decrypt decrypts the result of [PublicKey.Encrypt]. The error is [ErrDecrypt].
func (k Key) Decrypt(purpose Purpose, ciphertext []byte) ([]byte, error) {
	plaintext, err := hpke.Open(k.private(), hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(purpose), ciphertext)
	if err != nil {
		return nil, ErrDecrypt
	}
	return plaintext, nil
}

const redactedKey = "[recovery key]"

// Format prints a placeholder instead of the key, for every verb.
func (k Key) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redactedKey) }

// LogValue returns a placeholder, so that the key is never logged.
func (k Key) LogValue() slog.Value { return slog.StringValue(redactedKey) }

// PublicKey encrypts data that only the recovery key decrypts. Backups are kept for years, so it combines X25519 with the
// post-quantum algorithm ML-KEM-768.
type PublicKey struct{ key hpke.PublicKey }

// ParsePublicKey parses the result of [PublicKey.Bytes]. The error is [ErrInvalidKey].
func ParsePublicKey(encoded []byte) (PublicKey, error) {
	key, err := hpke.MLKEM768X25519().NewPublicKey(encoded)
	if err != nil {
		return PublicKey{}, fmt.Errorf("%w: parse the public recovery key: %w", ErrInvalidKey, err)
	}
	return PublicKey{key}, nil
}

// Bytes encodes the public key in 1,216 bytes.
func (p PublicKey) Bytes() []byte { return p.key.Bytes() }

// ID returns the ID of the recovery key.
func (p PublicKey) ID() string {
	id := p.id()
	return hex.EncodeToString(id[:])
}

func (p PublicKey) id() [idSize]byte {
	digest := sha256.Sum256(p.Bytes())
	return [idSize]byte(digest[:idSize])
}

// Encrypt encrypts a plaintext with HPKE (RFC 9180). The result is 1,136 bytes longer.
func (p PublicKey) Encrypt(purpose Purpose, plaintext []byte) ([]byte, error) {
	return hpke.Seal(p.key, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(purpose), plaintext)
}

// derive returns 32 bytes of HKDF-SHA-256 (RFC 5869).
func derive(secret, salt []byte, info string) []byte {
	key, err := hkdf.Key(sha256.New, secret, salt, info, KeySize)
	if err != nil {
		panic(fmt.Sprintf("recovery: HKDF with an output of 32 bytes: %v", err))
	}
	return key
}

package localcopy

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"golang.org/x/crypto/cryptobyte"

	"warder/cli/agent/delivery/rollout"
)

// The layout of the file. Numbers are big-endian.
//
//	 0  magic       "warder-copy\n"
//	12  format      u8, which is 1
//	13  consumer    16 bytes   random; names the copy in the cluster
//	29  sequence    u64        of that consumer's last report
//	37  salt        32 bytes   random, and new at each write
//	69  ciphertext  AES-256-GCM of [contents] as JSON, with its tag of 16 bytes
//	    checksum    32 bytes   SHA-256 of all bytes before it
//
// The cipher's key is HKDF-SHA-256 of the user's key, with the salt and the info "warder local copy". It encrypts one
// message, so the nonce is zero. The first 69 bytes are the additional data. The checksum only tells damage from a wrong key.
// The consumer is not encrypted, so that a run with a new key still takes the copy over.
const (
	magic      = "warder-copy\n"
	format     = 1
	saltSize   = 32
	headerSize = len(magic) + 1 + len(consumerID{}) + 8 + saltSize
)

var (
	errForeign  = errors.New("the file is no copy of secrets, or its start is damaged; delete it, or choose another --copy")
	errDamaged  = errors.New("the file is damaged")
	errFormat   = errors.New("a later release of warder has written it")
	errWrongKey = errors.New("it was encrypted with another key; check --copy-key")
)

type consumerID [16]byte

// header is what can be read without the key.
type header struct {
	consumer consumerID
	sequence uint64
}

// contents is what the file has in encrypted form.
type contents struct {
	Owner   Owner             `json:"owner"`
	Secrets map[string]secret `json:"secrets"`
	// MaxAge is how long the cluster counts the copy after its last confirmation.
	MaxAge time.Duration `json:"max_age"`
	// WrittenAt is by this machine's clock. Age is how long before then the cluster has last confirmed the secrets.
	WrittenAt time.Time     `json:"written_at"`
	Age       time.Duration `json:"age"`
}

type secret struct {
	Version  uint32            `json:"version"`
	Tag      []byte            `json:"tag"`
	StoredAt time.Time         `json:"stored_at"`
	Fields   map[string][]byte `json:"fields"` // as strings, JSON would change values that are not UTF-8
}

func toSecrets(values rollout.Values) map[string]secret {
	secrets := map[string]secret{}
	for name, value := range values {
		fields := map[string][]byte{}
		for field, text := range value.Fields {
			fields[field] = []byte(text)
		}
		secrets[name] = secret{Version: value.Version, Tag: value.Tag, StoredAt: value.StoredAt, Fields: fields}
	}
	return secrets
}

func (c contents) values() rollout.Values {
	values := rollout.Values{}
	for name, s := range c.Secrets {
		fields := map[string]string{}
		for field, data := range s.Fields {
			fields[field] = string(data)
		}
		values[name] = rollout.Value{
			Version: s.Version, Fields: fields, Tag: s.Tag, StoredAt: s.StoredAt,
		}
	}
	return values
}

func newCipher(key, salt []byte) (cipher.AEAD, error) {
	derived, err := hkdf.Key(sha256.New, key, salt, "warder local copy", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(derived)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

func encode(key []byte, h header, c contents) ([]byte, error) {
	plaintext, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	defer clear(plaintext)
	return seal(key, h, plaintext)
}

func seal(key []byte, h header, plaintext []byte) ([]byte, error) {
	salt := make([]byte, saltSize)
	_, _ = rand.Read(salt) // it never fails
	aead, err := newCipher(key, salt)
	if err != nil {
		return nil, err
	}
	var b cryptobyte.Builder
	b.AddBytes([]byte(magic))
	b.AddUint8(format)
	b.AddBytes(h.consumer[:])
	b.AddUint64(h.sequence)
	b.AddBytes(salt)
	start, err := b.Bytes()
	if err != nil {
		return nil, err
	}
	nonce := make([]byte, aead.NonceSize())
	file := aead.Seal(bytes.Clone(start), nonce, plaintext, start) //nolint:gosec // the salt gives each write its own key
	checksum := sha256.Sum256(file)
	return append(file, checksum[:]...), nil
}

// decode also returns the header if only the key is wrong.
func decode(key, file []byte) (header, contents, error) {
	if !startsLikeCopy(file) {
		return header{}, contents{}, errForeign
	}
	end := max(len(file)-sha256.Size, 0)
	if checksum := sha256.Sum256(file[:end]); end < headerSize || !bytes.Equal(checksum[:], file[end:]) {
		return header{}, contents{}, errDamaged
	}
	if file[len(magic)] != format {
		return header{}, contents{}, errFormat
	}
	var h header
	salt := cryptobyte.String(file[len(magic)+1 : headerSize]) // it is what remains after the next two reads
	if !salt.CopyBytes(h.consumer[:]) || !salt.ReadUint64(&h.sequence) {
		return header{}, contents{}, errDamaged
	}
	aead, err := newCipher(key, salt)
	if err != nil {
		return h, contents{}, fmt.Errorf("derive the key: %w", err)
	}
	plaintext, err := aead.Open(nil, make([]byte, aead.NonceSize()), file[headerSize:end], file[:headerSize])
	if err != nil {
		return h, contents{}, errWrongKey
	}
	defer clear(plaintext)
	var c contents
	if json.Unmarshal(plaintext, &c) != nil { // its error could quote a secret
		return h, contents{}, errDamaged
	}
	return h, c, nil
}

// startsLikeCopy is also true for a copy that was cut short within its magic.
func startsLikeCopy(file []byte) bool {
	return bytes.HasPrefix([]byte(magic), file[:min(len(file), len(magic))])
}

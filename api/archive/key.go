package archive

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/klauspost/compress/s2"
)

// ChunkSize is the largest number of unencrypted bytes in one file. Syncing larger files would delay the requests on the same disk.
const ChunkSize = 256 << 10

// Key encrypts and signs backups. The cluster has it, and the recovery shares can compute it.
type Key struct {
	aead    cipher.AEAD
	signing ed25519.PrivateKey
}

// NewKey derives a Key from the backup key of a cluster's recovery set-up.
func NewKey(backupKey []byte) (*Key, error) {
	const aesKeySize = 32
	derived, err := hkdf.Key(sha256.New, backupKey, nil, "warder backup keys v1", aesKeySize+ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	defer clear(derived)
	block, err := aes.NewCipher(derived[:aesKeySize])
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return nil, err
	}
	return &Key{aead: aead, signing: ed25519.NewKeyFromSeed(derived[aesKeySize:])}, nil
}

// Sign completes a manifest. Do not change the manifest afterwards.
func (k *Key) Sign(m *Manifest) error {
	m.PublicKey = k.signing.Public().(ed25519.PublicKey)
	text, err := json.Marshal(m)
	if err != nil {
		return fmt.Errorf("encode the manifest of backup %s: %w", m.ID, err)
	}
	m.signed, err = json.Marshal(manifestFile{Format: format, Manifest: text, Signature: ed25519.Sign(k.signing, signedMessage(manifestLabel, text))})
	return err
}

// CheckAuthor returns [ErrWrongKey] unless this key has signed the manifest.
func (k *Key) CheckAuthor(m *Manifest) error {
	if !m.PublicKey.Equal(k.signing.Public()) {
		return fmt.Errorf("%w: backup %s needs the shares of recovery key %q; if these are the shares, the backup is forged", ErrWrongKey, m.ID, m.RecoveryKeyID)
	}
	return nil
}

// sealFile compresses, encrypts and signs a chunk. The file is valid only under this name.
//
//	nonce 12 | AES-256-GCM of the S2 block | tag 16 | Ed25519 signature 64
func (k *Key) sealFile(name string, chunk []byte) []byte {
	compressed := s2.Encode(make([]byte, s2.MaxEncodedLen(len(chunk))+k.aead.Overhead()+ed25519.SignatureSize), chunk)
	file := k.aead.Seal(compressed[:0], nil, compressed, []byte(name))
	return append(file, ed25519.Sign(k.signing, signedMessage(name, file))...)
}

// openFile is the inverse of sealFile. The file must have passed [Manifest.CheckFile].
func (k *Key) openFile(name string, file []byte) ([]byte, error) {
	compressed, err := k.aead.Open(nil, nil, file[:len(file)-ed25519.SignatureSize], []byte(name))
	if err != nil {
		return nil, fmt.Errorf("%w: cannot decrypt the file %s", ErrDamaged, name)
	}
	if size, err := s2.DecodedLen(compressed); err == nil && size <= ChunkSize {
		if chunk, err := s2.Decode(nil, compressed); err == nil {
			return chunk, nil
		}
	}
	return nil, fmt.Errorf("%w: cannot decompress the file %s", ErrDamaged, name)
}

// CheckFile returns [ErrDamaged] unless the manifest's author has signed the file under this name.
func (m *Manifest) CheckFile(name string, file []byte) error {
	end := len(file) - ed25519.SignatureSize
	if end < 0 || !ed25519.Verify(m.PublicKey, signedMessage(name, file[:end]), file[end:]) {
		return fmt.Errorf("%w: the file %s does not match its signature", ErrDamaged, name)
	}
	return nil
}

func signedMessage(name string, content []byte) []byte {
	digest := sha256.Sum256(content)
	return append([]byte("warder backup v1\x00"+name+"\x00"), digest[:]...)
}

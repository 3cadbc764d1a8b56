package keystore

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"warder/keystore/kv"
)

// versionKeySize is the size of a version's own AES-256 key, in bytes.
const versionKeySize = 32

// keyRecord names the record that holds a version's encryption key. materialRecord names the record that holds its encrypted material.
func (r Ref) keyRecord(number uint32) kv.Key { return kv.K("entry-key", r.versionKeyPart(number)) }

func (r Ref) materialRecord(number uint32) kv.Key {
	return kv.K("entry-material", r.versionKeyPart(number))
}

// restRecord names the record that holds the end of encrypted material that fills its materialRecord.
func (r Ref) restRecord(number uint32) kv.Key { return kv.K("entry-rest", r.versionKeyPart(number)) }

// versionKeyPart packs kind, namespace, name and version number into one part of a kv.Key. Separate parts would each cost a prefix row.
// If the result is too long, the kv.Key is invalid.
func (r Ref) versionKeyPart(number uint32) string {
	name := make([]byte, 0, 128)
	for _, part := range []string{r.Kind, r.Namespace, r.Name} {
		name = append(append(name, byte(len(part))), part...)
	}
	return string(binary.BigEndian.AppendUint32(name, number))
}

// Material returns a version's material, or that of the active version if number is 0. The caller must wipe the Secret after
// use. The error is [ErrNotFound], [ErrNoVersion], [ErrNoActiveVersion], [ErrDestroyed] or [ErrDamaged].
func Material(tx *kv.Tx, ref Ref, number uint32) (Secret, Version, error) {
	entry, err := Get(tx, ref)
	if err != nil {
		return Secret{}, Version{}, err
	}
	return entry.Material(tx, number)
}

// Material is like the function [Material], for an entry that tx has returned.
func (e Entry) Material(tx *kv.Tx, number uint32) (Secret, Version, error) {
	version, err := e.usableVersion(number)
	if err != nil {
		return Secret{}, Version{}, err
	}
	secret, err := openMaterial(tx, e.Ref, version.Number)
	if err != nil {
		return Secret{}, Version{}, err
	}
	return secret, version, nil
}

// usableVersion returns the version with this number, or the active one if number is 0. It returns an error if the version has no
// material.
func (e Entry) usableVersion(number uint32) (Version, error) {
	if number == 0 {
		version, ok := e.Active()
		if !ok {
			return Version{}, fmt.Errorf("%w: %s", ErrNoActiveVersion, e.Ref)
		}
		return version, nil
	}
	version, err := e.Version(number)
	if err == nil && version.State == Destroyed {
		return Version{}, fmt.Errorf("%w: version %d of %s", ErrDestroyed, number, e.Ref)
	}
	return version, err
}

// putMaterial encrypts the material with a new key that is used only for it, and writes both. kv keeps copies of them until the
// transaction has ended.
func putMaterial(tx *kv.Tx, ref Ref, number uint32, material Secret) error {
	key := make([]byte, versionKeySize)
	_, _ = rand.Read(key) // never returns an error: if it fails, crypto/rand ends the process
	defer clear(key)
	aead, err := gcm(key)
	if err != nil {
		return err
	}
	tx.Put(ref.keyRecord(number), key)
	box := aead.Seal(nil, nil, material.Reveal(), ref.additionalData(number))
	if len(box) >= kv.MaxValueSize {
		tx.Put(ref.restRecord(number), box[kv.MaxValueSize-1:]) // repeats a byte, so that the record is never empty
	}
	tx.Put(ref.materialRecord(number), box[:min(len(box), kv.MaxValueSize)])
	return nil
}

// openMaterial decrypts what putMaterial has written. If one of the records is missing, the entry is damaged, because both are
// written and deleted in one batch with the entry.
func openMaterial(tx *kv.Tx, ref Ref, number uint32) (Secret, error) {
	key, _, err := tx.Get(ref.keyRecord(number))
	if err != nil {
		return Secret{}, damagedIfNotFound(err, "key", number, ref)
	}
	defer clear(key)
	box, _, err := tx.Get(ref.materialRecord(number))
	if len(box) == kv.MaxValueSize {
		var rest []byte
		rest, _, err = tx.Get(ref.restRecord(number))
		box = slices.Concat(box[:kv.MaxValueSize-1], rest)
	}
	if err != nil {
		return Secret{}, damagedIfNotFound(err, "material", number, ref)
	}
	aead, err := gcm(key)
	if err != nil || len(box) < aead.Overhead() {
		return Secret{}, fmt.Errorf("%w: version %d of %s: the stored key or material has an invalid size", ErrDamaged, number, ref)
	}
	material, err := aead.Open(nil, nil, box, ref.additionalData(number))
	if err != nil {
		return Secret{}, fmt.Errorf("%w: version %d of %s: the material cannot be decrypted", ErrDamaged, number, ref)
	}
	return NewSecret(material), nil
}

// damagedIfNotFound returns [ErrDamaged] if a record does not exist, and other errors unchanged.
func damagedIfNotFound(err error, what string, number uint32, ref Ref) error {
	if errors.Is(err, kv.ErrNotFound) {
		return fmt.Errorf("%w: version %d of %s has no %s", ErrDamaged, number, ref, what)
	}
	return err
}

// deleteMaterial deletes a version's encrypted secret and the key that decrypts it.
func deleteMaterial(tx *kv.Tx, ref Ref, number uint32) {
	tx.Delete(ref.keyRecord(number))
	tx.Delete(ref.materialRecord(number))
	tx.Delete(ref.restRecord(number))
}

// additionalData returns the additional authenticated data for the encryption of a version's material. It names the entry and the
// version, so that material that was moved to another version or entry cannot be decrypted.
func (r Ref) additionalData(version uint32) []byte {
	out := append(make([]byte, 0, 128), "warder material v1"...)
	for _, part := range []string{r.Kind, r.Namespace, r.Name} {
		out = append(binary.BigEndian.AppendUint16(out, uint16(len(part))), part...)
	}
	return binary.BigEndian.AppendUint32(out, version)
}

// gcm returns AES-GCM with a version's own key. It chooses a random nonce, and puts it before the ciphertext.
func gcm(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("the version's own key is invalid: %w", err)
	}
	return cipher.NewGCMWithRandomNonce(block)
}

package signingkey

import (
	"context"
	"crypto"
	"crypto/rand"
	"fmt"

	"warder/hsm"
	"warder/internal/signing"
	"warder/keystore"
	"warder/keystore/kv"
)

// maxMessage is the largest message that an Ed25519 key signs, in bytes. A firmware key signs whole images, which the API limits.
const maxMessage = 64 << 10

// Signature is a signature, with the version and custody of the key that made it.
type Signature struct {
	Bytes     []byte
	Algorithm hsm.SigningAlgorithm
	Version   uint32
	Custody   Custody
}

// Sign signs with the version of [Key.Signing]. An Ed25519 key signs the message itself, an ML-DSA key the result of [signing.NewMu], and
// the others a digest. algorithm must be the key's algorithm.
func (k *Keys) Sign(ctx context.Context, key Key, algorithm hsm.SigningAlgorithm, input []byte) (Signature, error) {
	switch hash := key.Spec.Scheme().Hash; {
	case key.Spec.Algorithm != algorithm:
		return Signature{}, fmt.Errorf("%w: the key uses %s, not %s; state that algorithm, as with --algorithm", ErrAlgorithm, key.Spec.Algorithm, algorithm)
	case key.Spec.Scheme().IsMLDSA() && len(input) != signing.MuSize:
		return Signature{}, fmt.Errorf("%w: an ML-DSA key signs a message or its mu, and no digest", ErrInput)
	case hash != 0 && len(input) != hash.Size():
		return Signature{}, fmt.Errorf("%w: the key signs a %s digest of %d bytes", ErrInput, hash, hash.Size())
	case len(input) == 0 || len(input) > maxMessage && key.Spec.Purpose != PurposeFirmware:
		return Signature{}, fmt.Errorf("%w: an Ed25519 key signs a message of 1 to %d bytes", ErrInput, maxMessage)
	}
	version, err := key.Signing()
	if err != nil {
		return Signature{}, err
	}
	signature, err := k.signWithVersion(ctx, key, version, input)
	if err == nil && k.withhold != nil {
		return Signature{}, fmt.Errorf("%w; the key works, and its signature is discarded", k.withhold)
	}
	return Signature{Bytes: signature, Algorithm: algorithm, Version: version.Number, Custody: key.Spec.Custody}, err
}

func (k *Keys) signWithVersion(ctx context.Context, key Key, version KeyVersion, input []byte) ([]byte, error) {
	scheme, err := key.Spec.Scheme().WithSalt(key.SaltLength)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInput, err)
	}
	at := signerCacheKey{namespace: key.Namespace, name: key.Name, version: version.Number, revision: key.Revision}
	private, cached := k.cache.get(at)
	if !cached {
		pair := Pair{keys: k, spec: key.Spec, public: version.Public, saltLength: key.SaltLength}
		err := k.db.View(ctx, func(tx *kv.Tx) (err error) {
			pair.material, _, err = keystore.Material(tx, k.ref(key.Namespace, key.Name), version.Number)
			return err
		})
		if err != nil {
			return nil, err
		}
		defer pair.Wipe()
		if key.Spec.Custody == CustodyHSM {
			return pair.sign(ctx, input)
		}
		if private, err = pair.parse(); err != nil {
			return nil, fmt.Errorf("version %d of key %s/%s: %w", version.Number, key.Namespace, key.Name, err)
		}
		k.cache.put(at, private)
	}
	return private.Sign(rand.Reader, input, scheme.Options())
}

// Signer returns the version of [Key.Signing] as a signer that works until ctx ends. If record is not nil, see [Keys.SignAndRecord].
func (k *Keys) Signer(ctx context.Context, key Key, record *Signed) (crypto.Signer, error) {
	version, err := key.Signing()
	if err != nil {
		return nil, err
	}
	return newSigner(key.Spec, version.Public, func(input []byte) ([]byte, error) {
		signature, err := k.SignAndRecord(ctx, key, key.Spec.Algorithm, input, record, nil)
		return signature.Bytes, err
	})
}

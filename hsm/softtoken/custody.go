package softtoken

import (
	"bytes"
	"context"
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"

	"warder/hsm"
	"warder/internal/signing"
)

const kekSize = 32 // AES-256

func (t *token) CreateKEK(ctx context.Context, id hsm.KEKID) error {
	t.creating.Lock()
	defer t.creating.Unlock()
	has, err := t.HasKEK(ctx, id)
	if err != nil {
		return err
	}
	if has {
		return fmt.Errorf("%w: the software token already has the KEK %s", hsm.ErrBadInput, id)
	}
	kek := make([]byte, kekSize)
	defer clear(kek)
	rand.Read(kek)
	return t.keys.put(kekName(id), kek)
}

func (t *token) HasKEK(ctx context.Context, id hsm.KEKID) (bool, error) {
	if err := t.checkOpen(ctx); err != nil {
		return false, err
	}
	kek, err := t.keys.get(kekName(id))
	clear(kek)
	if errors.Is(err, hsm.ErrKeyNotFound) {
		return false, nil
	}
	return err == nil, err
}

// transportKey returns the transport key. It generates the key if necessary.
func (t *token) transportKey() (*rsa.PrivateKey, error) {
	return findOrCreate(t, transportName, t.newRSAKey)
}

func (t *token) TransportKey(ctx context.Context) (*rsa.PublicKey, error) {
	if err := t.checkOpen(ctx); err != nil {
		return nil, err
	}
	key, err := t.transportKey()
	if err != nil {
		return nil, err
	}
	return &key.PublicKey, nil
}

func (t *token) ExportKEK(ctx context.Context, id hsm.KEKID, to *rsa.PublicKey) ([]byte, error) {
	if err := t.checkOpen(ctx); err != nil {
		return nil, err
	}
	kek, err := t.keys.get(kekName(id))
	if err != nil {
		return nil, err
	}
	defer clear(kek)
	wrapped, err := hsm.EncryptOAEP(to, hsm.KEKTransportHash, kek)
	if err != nil {
		return nil, err
	}
	return hsm.EncodeWrappedKEK(wrapped), nil
}

func (t *token) ImportKEK(ctx context.Context, id hsm.KEKID, wrapped []byte) error {
	if has, err := t.HasKEK(ctx, id); err != nil || has {
		return err
	}
	ciphertext, err := hsm.DecodeWrappedKEK(wrapped)
	if err != nil {
		return err
	}
	key, err := t.transportKey()
	if err != nil {
		return err
	}
	kek, err := decryptOAEP(key, hsm.KEKTransportHash, ciphertext)
	if err != nil {
		return err
	}
	defer clear(kek)
	if len(kek) != kekSize {
		return fmt.Errorf("%w: a KEK must have %d bytes", hsm.ErrBadInput, kekSize)
	}
	t.creating.Lock()
	defer t.creating.Unlock()
	return t.keys.put(kekName(id), kek)
}

func (t *token) GenerateWrapped(ctx context.Context, id hsm.KEKID, alg hsm.SigningAlgorithm) (hsm.WrappedKey, error) {
	if err := t.checkOpen(ctx); err != nil {
		return hsm.WrappedKey{}, err
	}
	algorithm, err := wrappable(alg)
	if err != nil {
		return hsm.WrappedKey{}, err
	}
	generate := algorithm.Generate
	if algorithm.Bits == hsm.RSABits {
		generate = func() (crypto.Signer, error) { return t.newRSAKey() }
	}
	key, err := generate()
	if err != nil {
		return hsm.WrappedKey{}, fmt.Errorf("%w: generating a device key: %w", hsm.ErrUnavailable, err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return hsm.WrappedKey{}, fmt.Errorf("%w: encoding a device key: %w", hsm.ErrUnavailable, err)
	}
	defer clear(der)
	return t.ImportWrapped(ctx, id, alg, der)
}

// ImportWrapped implements [hsm.KeyImporter].
func (t *token) ImportWrapped(ctx context.Context, id hsm.KEKID, alg hsm.SigningAlgorithm, pkcs8 []byte) (hsm.WrappedKey, error) {
	if err := t.checkOpen(ctx); err != nil {
		return hsm.WrappedKey{}, err
	}
	algorithm, err := wrappable(alg)
	if err != nil {
		return hsm.WrappedKey{}, err
	}
	aead, err := t.kekCipher(id)
	if err != nil {
		return hsm.WrappedKey{}, err
	}
	key, err := algorithm.ParsePrivateKey(pkcs8)
	if err != nil {
		return hsm.WrappedKey{}, fmt.Errorf("%w: %w", hsm.ErrBadInput, err)
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return hsm.WrappedKey{}, fmt.Errorf("%w: encoding a device key: %w", hsm.ErrUnavailable, err)
	}
	return hsm.WrappedKey{Algorithm: alg, Public: public, Blob: aead.Seal(nil, nil, pkcs8, id[:])}, nil
}

// wrappable refuses Ed25519 and ML-DSA, as package pkcs11 does. What fails in production must also fail in development.
func wrappable(name hsm.SigningAlgorithm) (signing.Algorithm, error) {
	algorithm, ok := signing.ByName(name)
	if !ok || name == hsm.Ed25519 || algorithm.IsMLDSA() {
		return algorithm, fmt.Errorf("%w: like real HSMs, the software token cannot wrap %.40q keys: use %q, or custody level sealed",
			hsm.ErrMechanism, name, hsm.ECDSAP256SHA256)
	}
	return algorithm, nil
}

func (t *token) SignWrapped(ctx context.Context, id hsm.KEKID, key hsm.WrappedKey, digest []byte) ([]byte, error) {
	if err := t.checkOpen(ctx); err != nil {
		return nil, err
	}
	algorithm, err := wrappable(key.Algorithm)
	if err != nil {
		return nil, err
	}
	if algorithm, err = algorithm.WithSalt(key.SaltLength); err != nil {
		return nil, fmt.Errorf("%w: %w", hsm.ErrBadInput, err)
	}
	aead, err := t.kekCipher(id)
	if err != nil {
		return nil, err
	}
	refused := fmt.Errorf("%w: the device key was not wrapped under the KEK %s, or is damaged", hsm.ErrBadInput, id)
	der, err := aead.Open(nil, nil, key.Blob, id[:])
	if err != nil {
		return nil, refused
	}
	defer clear(der)
	private, err := algorithm.ParsePrivateKey(der)
	if err != nil {
		return nil, refused
	}
	if public, err := x509.MarshalPKIXPublicKey(private.Public()); err != nil || !bytes.Equal(public, key.Public) {
		return nil, refused
	}
	return signDigest(private, algorithm.Options(), digest)
}

// kekCipher returns the cipher that wraps device keys with this KEK.
func (t *token) kekCipher(id hsm.KEKID) (cipher.AEAD, error) {
	kek, err := t.keys.get(kekName(id))
	if err != nil {
		return nil, err
	}
	defer clear(kek)
	block, err := aes.NewCipher(kek)
	if err != nil {
		return nil, fmt.Errorf("%w: KEK %s is damaged", hsm.ErrUnavailable, id)
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func kekName(id hsm.KEKID) string { return "kek-" + id.String() }

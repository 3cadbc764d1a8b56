package softtoken

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"fmt"

	"warder/hsm"
)

// rootKey does not keep the private key in memory. It reads the key for each use, so that a destroyed key cannot be used any
// more.
type rootKey struct {
	token  *token
	fp     hsm.Fingerprint
	public *rsa.PublicKey
}

func (k *rootKey) Fingerprint() hsm.Fingerprint { return k.fp }
func (k *rootKey) Public() *rsa.PublicKey       { return k.public }
func (k *rootKey) Hash() hsm.Hash               { return k.token.info.OAEP }

func (k *rootKey) Decrypt(ctx context.Context, ciphertext []byte) ([]byte, error) {
	if err := k.token.checkOpen(ctx); err != nil {
		return nil, err
	}
	private, err := readKey[*rsa.PrivateKey](k.token, rootName(k.fp))
	if err != nil {
		return nil, err
	}
	return decryptOAEP(private, k.token.info.OAEP, ciphertext)
}

func decryptOAEP(key *rsa.PrivateKey, h hsm.Hash, ciphertext []byte) ([]byte, error) {
	fn, err := h.New()
	if err != nil {
		return nil, err
	}
	if len(ciphertext) != key.Size() { // RFC 8017, section 7.1.2, step 1; crypto/rsa also accepts a ciphertext without its leading zeros
		return nil, fmt.Errorf("%w: the ciphertext has %d bytes, but the RSA key requires %d", hsm.ErrBadInput, len(ciphertext), key.Size())
	}
	plain, err := rsa.DecryptOAEP(fn, nil, key, ciphertext, nil)
	if err != nil {
		return nil, fmt.Errorf("%w: the ciphertext is not for this key", hsm.ErrBadInput)
	}
	return plain, nil
}

type signer struct {
	token  *token
	fp     hsm.Fingerprint
	public *ecdsa.PublicKey
}

func (s *signer) Fingerprint() hsm.Fingerprint { return s.fp }
func (s *signer) Public() crypto.PublicKey     { return s.public }

func (s *signer) Sign(ctx context.Context, digest []byte) ([]byte, error) {
	if err := s.token.checkOpen(ctx); err != nil {
		return nil, err
	}
	key, err := readKey[*ecdsa.PrivateKey](s.token, nodeName)
	if err != nil {
		return nil, err
	}
	return signDigest(key, crypto.SHA256, digest)
}

func signDigest(key crypto.Signer, options crypto.SignerOpts, digest []byte) ([]byte, error) {
	if size := options.HashFunc().Size(); len(digest) != size {
		return nil, fmt.Errorf("%w: the digest must have %d bytes, not %d", hsm.ErrBadInput, size, len(digest))
	}
	signature, err := key.Sign(rand.Reader, digest, options)
	if err != nil {
		return nil, fmt.Errorf("%w: sign with a software key: %w", hsm.ErrUnavailable, err)
	}
	return signature, nil
}

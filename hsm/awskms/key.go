package awskms

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"warder/hsm"
)

// key is a key in KMS whose marks and kind were checked.
type key struct {
	token  *token
	id     string
	fp     hsm.Fingerprint
	public crypto.PublicKey
}

func (k *key) Fingerprint() hsm.Fingerprint { return k.fp }

func (k kind) fits(public crypto.PublicKey) bool {
	switch public := public.(type) {
	case *rsa.PublicKey:
		return k == rootKind && public.N.BitLen() == hsm.RSABits
	case *ecdsa.PublicKey:
		return k == nodeKind && public.Curve == elliptic.P256()
	}
	return false
}

type rootKey struct{ *key }

func (k rootKey) Public() *rsa.PublicKey { return k.public.(*rsa.PublicKey) }
func (rootKey) Hash() hsm.Hash           { return hsm.SHA256 }

func (k rootKey) Decrypt(ctx context.Context, ciphertext []byte) ([]byte, error) {
	return settle(ctx, k.token, func() ([]byte, error) { return k.decrypt(ctx, ciphertext) })
}

func (k rootKey) decrypt(ctx context.Context, ciphertext []byte) ([]byte, error) {
	if want := k.Public().Size(); len(ciphertext) != want { // RFC 8017, section 7.1.2, step 1
		return nil, fmt.Errorf("%w: the ciphertext has %d bytes, but the RSA key requires %d", hsm.ErrBadInput, len(ciphertext), want)
	}
	t := k.token
	in := &kms.DecryptInput{KeyId: &k.id, CiphertextBlob: ciphertext, EncryptionAlgorithm: types.EncryptionAlgorithmSpecRsaesOaepSha256}
	out, err := call(ctx, t, t.client.Decrypt, in)
	if hasCode(err, codeState, codeDisabled) { // KMS answers with either code for a key that awaits deletion
		if _, why := t.locate(ctx, k.id, rootKind); why != nil {
			err = why
		}
	}
	if err != nil {
		return nil, t.rootError(k.fp, err)
	}
	return out.Plaintext, nil
}

// try decrypts a test value.
func (k rootKey) try(ctx context.Context) error {
	secret := rand.Text()
	sealed, err := hsm.EncryptOAEP(k.Public(), k.Hash(), []byte(secret))
	if err != nil {
		return err
	}
	plain, err := k.decrypt(ctx, sealed)
	if err == nil && string(plain) != secret {
		return fmt.Errorf("%w: AWS KMS decrypts a test value wrongly: check the endpoint", hsm.ErrMechanism)
	}
	return err
}

type nodeKey struct{ *key }

func (k nodeKey) Public() crypto.PublicKey { return k.public }

// Sign waits as long as a young key can be missing, because a node signs after the cluster has admitted it, and cannot start over.
func (k nodeKey) Sign(ctx context.Context, digest []byte) ([]byte, error) {
	return hsm.Await(ctx, func(ctx context.Context) ([]byte, error) { return k.sign(ctx, digest) })
}

func (k nodeKey) sign(ctx context.Context, digest []byte) ([]byte, error) {
	if len(digest) != hsm.DigestSize {
		return nil, fmt.Errorf("%w: the digest must have %d bytes, not %d", hsm.ErrBadInput, hsm.DigestSize, len(digest))
	}
	in := &kms.SignInput{KeyId: &k.id, Message: digest, MessageType: types.MessageTypeDigest, SigningAlgorithm: types.SigningAlgorithmSpecEcdsaSha256}
	out, err := call(ctx, k.token, k.token.client.Sign, in)
	if err != nil {
		return nil, k.token.orNotReady(k.token.nodeAlias(), err)
	}
	if !ecdsa.VerifyASN1(k.public.(*ecdsa.PublicKey), digest, out.Signature) {
		return nil, fmt.Errorf("%w: AWS KMS returns a wrong signature: check the endpoint", hsm.ErrMechanism)
	}
	return out.Signature, nil
}

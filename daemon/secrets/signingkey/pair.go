package signingkey

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/hsm"
	"warder/internal/signing"
	"warder/keystore"
	"warder/keystore/kv"
)

// Pair is a key pair in its stored form.
type Pair struct {
	keys     *Keys
	spec     Spec
	public   []byte          // DER SubjectPublicKeyInfo
	material keystore.Secret // PKCS #8 for custody "sealed", and HSM-encrypted for "hsm"
	imported bool

	saltLength int // of RSA-PSS in an HSM
}

// NewPair returns a pair with the private key in pkcs8, or generates one if that is empty. The caller must call [Pair.Wipe].
func (k *Keys) NewPair(ctx context.Context, spec Spec, pkcs8 []byte) (Pair, error) {
	pair := Pair{keys: k, spec: spec, imported: len(pkcs8) > 0}
	algorithm, known := signing.ByName(spec.Algorithm)
	var private crypto.Signer
	var err error
	switch {
	case spec.Purpose == PurposeEncryption:
		pair.material = newEncryptionKey()
		return pair, nil
	case !known:
		return pair, fmt.Errorf("%w: unknown algorithm %q", ErrAlgorithm, spec.Algorithm)
	case spec.Custody != CustodyHSM && spec.Custody != CustodySealed:
		return pair, fmt.Errorf("%w: unknown custody level %q; use hsm or sealed", ErrCustodyUnsupported, spec.Custody)
	case pair.imported:
		if private, err = algorithm.ParsePrivateKey(pkcs8); err != nil {
			return pair, fmt.Errorf("%w: %w", ErrInput, err)
		}
	case spec.Custody == CustodySealed:
		private, err = algorithm.Generate()
	}
	if err == nil && spec.Custody == CustodyHSM {
		err = pair.wrap(ctx, pkcs8)
	} else if err == nil {
		err = pair.encode(private)
	}
	return pair, err
}

func (p *Pair) encode(private crypto.Signer) (err error) {
	if p.public, err = x509.MarshalPKIXPublicKey(private.Public()); err != nil {
		return fmt.Errorf("encode a public key: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(private)
	p.material = keystore.NewSecret(der)
	return err
}

// wrap lets the HSM generate or import the private key, and encrypt it.
func (p *Pair) wrap(ctx context.Context, pkcs8 []byte) error {
	wrapped, err := p.keys.hardware.Wrap(ctx, p.spec.Algorithm, pkcs8)
	if errors.Is(err, hsm.ErrMechanism) {
		return fmt.Errorf("%w: %w; choose custody \"sealed\", or another algorithm", ErrCustodyUnsupported, err)
	}
	p.public, p.material = wrapped.Public, keystore.NewSecret(wrapped.Blob)
	return err
}

// Wipe overwrites the private key in memory.
func (p Pair) Wipe() { p.material.Wipe() }

func (p Pair) versionInfo() []byte {
	info, _ := json.Marshal(versionInfo{Public: p.public, Imported: p.imported}) // cannot fail for these types
	return info
}

// Store stores the pair as the first version of a new key.
func (p Pair) Store(tx *kv.Tx, namespace, name identity.Name) (keystore.Entry, error) {
	spec := p.spec
	spec.Published, spec.FullHistory = true, true
	return p.create(tx, namespace, name, spec)
}

func (p Pair) create(tx *kv.Tx, namespace, name identity.Name, spec Spec) (keystore.Entry, error) {
	ref := p.keys.ref(namespace, name)
	if _, err := keystore.Get(tx, ref); err == nil {
		return keystore.Entry{}, fmt.Errorf("%w: key %s/%s", keystore.ErrExists, namespace, name)
	} else if !errors.Is(err, keystore.ErrNotFound) {
		return keystore.Entry{}, err
	}
	info, err := json.Marshal(spec)
	if err != nil {
		return keystore.Entry{}, fmt.Errorf("encode key %s/%s: %w", namespace, name, err)
	}
	backup.Request(tx)
	return keystore.AddVersion(tx, keystore.Entry{Ref: ref, Info: info}, p.material, p.versionInfo(), p.keys.clock(), time.Time{})
}

// Signer returns a signer that works until ctx ends or the pair is wiped.
func (p Pair) Signer(ctx context.Context) (crypto.Signer, error) {
	return newSigner(p.spec, p.public, func(input []byte) ([]byte, error) { return p.sign(ctx, input) })
}

func (p Pair) sign(ctx context.Context, input []byte) ([]byte, error) {
	if p.spec.Custody == CustodySealed {
		private, err := p.parse()
		if err != nil {
			return nil, err
		}
		return private.Sign(rand.Reader, input, p.spec.Scheme().Options())
	}
	wrapped := hsm.WrappedKey{Algorithm: p.spec.Algorithm, Public: p.public, Blob: p.material.Reveal(), SaltLength: p.saltLength}
	return p.keys.hardware.Sign(ctx, wrapped, input)
}

// parse returns the private key of custody "sealed".
func (p Pair) parse() (crypto.Signer, error) {
	private, err := p.spec.Scheme().ParsePrivateKey(p.material.Reveal())
	if err != nil {
		return nil, errors.New("the stored private key is corrupted")
	}
	return private, nil
}

// signer is a [crypto.Signer] that always uses its key's own algorithm.
type signer struct {
	public crypto.PublicKey
	sign   func(input []byte) ([]byte, error)
}

// CheckCanCertify returns an error if such a key cannot sign certificates.
func (s Spec) CheckCanCertify() error {
	if s.Scheme().IsMLDSA() {
		return fmt.Errorf("%w: Warder cannot sign certificates with %s yet; use ECDSA, Ed25519 or RSA", ErrAlgorithm, s.Algorithm)
	}
	return nil
}

func newSigner(spec Spec, spki []byte, sign func([]byte) ([]byte, error)) (crypto.Signer, error) {
	if err := spec.CheckCanCertify(); err != nil {
		return nil, err
	}
	public, err := x509.ParsePKIXPublicKey(spki)
	return signer{public, sign}, err
}

func (s signer) Public() crypto.PublicKey { return s.public }

func (s signer) Sign(_ io.Reader, input []byte, _ crypto.SignerOpts) ([]byte, error) {
	return s.sign(input)
}

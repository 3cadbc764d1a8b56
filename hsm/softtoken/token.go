package softtoken

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"warder/hsm"
)

const (
	nodeName      = "node"
	transportName = "transport"
)

// Config says where the keys of a software token are, and how it makes RSA keys.
type Config struct {
	// Dir is the folder of the key files, which have mode 0600. Open creates the folder if it does not exist. If Dir is empty,
	// the keys are in memory and end with the process.
	Dir string
	// NewRSAKey returns a new key of hsm.RSABits; nil means rsa.GenerateKey. Generating such a key takes half a second, so
	// tests use known keys instead.
	NewRSAKey func() (*rsa.PrivateKey, error)
}

// token implements [hsm.Token].
type token struct {
	info      hsm.Info
	keys      store
	newRSAKey func() (*rsa.PrivateKey, error)

	creating sync.Mutex // held while a key is looked up and generated if it is missing

	closed atomic.Bool
}

// Open opens a software token. It is for development and tests only: Info().Software is true.
func Open(config Config) (hsm.Token, error) {
	keys, err := openStore(config.Dir)
	if err != nil {
		return nil, err
	}
	if config.NewRSAKey == nil {
		config.NewRSAKey = func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, hsm.RSABits) }
	}
	return &token{keys: keys, newRSAKey: config.NewRSAKey, info: hsm.Info{
		Module: "software", Label: "software", Serial: cmp.Or(config.Dir, "memory"), Manufacturer: "Warder", Model: "software token",
		OAEP: hsm.SHA256, Software: true, CustodyCapable: true, Detail: "development only: keys are not protected",
	}}, nil
}

func (t *token) Info() hsm.Info { return t.info }

// checkOpen returns an error if the token is closed or ctx has ended.
func (t *token) checkOpen(ctx context.Context) error {
	if t.closed.Load() {
		return fmt.Errorf("%w: the software token was closed", hsm.ErrUnavailable)
	}
	return ctx.Err()
}

func (t *token) Check(ctx context.Context) error {
	if err := t.checkOpen(ctx); err != nil {
		return err
	}
	return t.keys.check()
}

func (t *token) Close() error {
	t.closed.Store(true)
	return nil
}

func (t *token) CreateRootKey(ctx context.Context, _ string) (hsm.RootKey, error) {
	if err := t.checkOpen(ctx); err != nil {
		return nil, err
	}
	key, err := t.newRSAKey()
	if err != nil {
		return nil, fmt.Errorf("%w: generating a root key: %w", hsm.ErrUnavailable, err)
	}
	fp, err := hsm.FingerprintOf(&key.PublicKey)
	if err != nil {
		return nil, err
	}
	if err := t.putKey(rootName(fp), key); err != nil {
		return nil, err
	}
	return &rootKey{token: t, fp: fp, public: &key.PublicKey}, nil
}

func (t *token) RootKey(ctx context.Context, fp hsm.Fingerprint) (hsm.RootKey, error) {
	if err := t.checkOpen(ctx); err != nil {
		return nil, err
	}
	key, err := readKey[*rsa.PrivateKey](t, rootName(fp))
	if err != nil {
		return nil, err
	}
	return &rootKey{token: t, fp: fp, public: &key.PublicKey}, nil
}

func (t *token) DestroyKey(ctx context.Context, fp hsm.Fingerprint) error {
	if err := t.checkOpen(ctx); err != nil {
		return err
	}
	return t.keys.remove(rootName(fp))
}

func (t *token) NodeKey(ctx context.Context) (hsm.Signer, error) {
	if err := t.checkOpen(ctx); err != nil {
		return nil, err
	}
	key, err := findOrCreate(t, nodeName, func() (*ecdsa.PrivateKey, error) {
		return ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	})
	if err != nil {
		return nil, err
	}
	fp, err := hsm.FingerprintOf(&key.PublicKey)
	if err != nil {
		return nil, err
	}
	return &signer{token: t, fp: fp, public: &key.PublicKey}, nil
}

// findOrCreate returns the key with this name. If there is none, it generates the key; concurrent callers get the same key.
func findOrCreate[K crypto.Signer](t *token, name string, generate func() (K, error)) (K, error) {
	t.creating.Lock()
	defer t.creating.Unlock()
	key, err := readKey[K](t, name)
	if !errors.Is(err, hsm.ErrKeyNotFound) {
		return key, err
	}
	if key, err = generate(); err != nil {
		return key, fmt.Errorf("%w: generating the %s key: %w", hsm.ErrUnavailable, name, err)
	}
	return key, t.putKey(name, key)
}

func (t *token) putKey(name string, key crypto.Signer) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return fmt.Errorf("%w: encoding the %s key: %w", hsm.ErrUnavailable, name, err)
	}
	defer clear(der)
	return t.keys.put(name, der)
}

func readKey[K crypto.Signer](t *token, name string) (K, error) {
	var none K
	der, err := t.keys.get(name)
	if err != nil {
		return none, err
	}
	defer clear(der)
	parsed, err := x509.ParsePKCS8PrivateKey(der)
	if key, ok := parsed.(K); err == nil && ok {
		return key, nil
	}
	return none, fmt.Errorf("%w: the file of the software key %s is damaged: restore it, or start with a new folder", hsm.ErrUnavailable, name)
}

func rootName(fp hsm.Fingerprint) string { return fmt.Sprintf("root-%x", fp[:]) }

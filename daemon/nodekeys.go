package daemon

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"time"

	"warder/daemon/core/custody/seal"
	"warder/hsm"
)

// nodeKeys are the keys that a node creates before it creates or joins a cluster.
type nodeKeys struct {
	// Stored in node.json:
	tls       *ecdsa.PrivateKey
	csr       []byte // PKCS #10 request for the certificate of the TLS key
	auditSeed []byte // seed of the Ed25519 key that signs the audit log

	// Stored in the HSM:
	hsmKey    hsm.Signer // identifies the node, and signs its request to join
	hsmPublic []byte     // DER SubjectPublicKeyInfo, like transport
	transport []byte     // public transport key; empty if the HSM cannot protect device keys
	root      seal.RootKey
}

// newNodeKeys creates a node's keys. The root key comes last, so that no failure leaves one behind in the HSM. If the node does not
// become a member, the caller must call discard.
func newNodeKeys(ctx context.Context, token hsm.Token) (keys nodeKeys, err error) {
	if keys, err = newNodeKeysWithoutRoot(ctx, token); err != nil {
		return keys, err
	}
	keys.root, err = hsm.Await(ctx, func(ctx context.Context) (seal.RootKey, error) { return seal.NewRootKey(ctx, token, 0) })
	if err != nil {
		return keys, fmt.Errorf("create the node's root key in the HSM: %w", err)
	}
	return keys, nil
}

func newNodeKeysWithoutRoot(ctx context.Context, token hsm.Token) (keys nodeKeys, err error) {
	if keys.tls, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return keys, fmt.Errorf("create the node's TLS key: %w", err)
	}
	if keys.csr, err = newCSR(keys.tls); err != nil {
		return keys, err
	}
	keys.auditSeed = make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(keys.auditSeed) // never fails
	if keys.hsmKey, err = hsm.Await(ctx, token.NodeKey); err != nil {
		return keys, fmt.Errorf("the node's key in the HSM: %w", err)
	}
	if keys.hsmPublic, err = x509.MarshalPKIXPublicKey(keys.hsmKey.Public()); err != nil {
		return keys, fmt.Errorf("encode the node's public key: %w", err)
	}
	if token.Info().CustodyCapable {
		public, err := token.TransportKey(ctx)
		if err != nil {
			return keys, fmt.Errorf("the node's transport key in the HSM: %w", err)
		}
		if keys.transport, err = x509.MarshalPKIXPublicKey(public); err != nil {
			return keys, fmt.Errorf("encode the node's transport key: %w", err)
		}
	}
	return keys, nil
}

// newCSR returns a certificate request (PKCS #10) for the key. The certificate authority decides what the certificate says.
func newCSR(key any) ([]byte, error) {
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, fmt.Errorf("create a certificate request: %w", err)
	}
	return csr, nil
}

// encodeKey returns a private key as PEM (PKCS #8).
func encodeKey(key *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode a private key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

func (k nodeKeys) auditPublicKey() []byte {
	return ed25519.NewKeyFromSeed(k.auditSeed).Public().(ed25519.PublicKey)
}

// addToIdentity adds the private keys to a new node.json, and binds the node to its keyring with a signature from the HSM.
func (k nodeKeys) addToIdentity(ctx context.Context, saved *seal.NodeIdentity) error {
	private, err := encodeKey(k.tls)
	if err != nil {
		return err
	}
	saved.PrivateKey, saved.AuditSeed = private, k.auditSeed
	return saved.SignKeyringBinding(ctx, k.hsmKey)
}

// discardTimeout bounds how long discard waits for the HSM.
const discardTimeout = 10 * time.Second

// discard destroys the root key of a node that did not become a member. It does so even if ctx has ended.
func (k nodeKeys) discard(ctx context.Context, token hsm.Token) error {
	if k.root.Public == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), discardTimeout)
	defer cancel()
	return token.DestroyKey(ctx, k.root.Fingerprint())
}

// newMemberRecord returns the record with which this node becomes the first member of a new or restored cluster.
func (e *environment) newMemberRecord(keys nodeKeys) seal.Member {
	return seal.Member{
		Node: e.cfg.Node, Address: e.cfg.Cluster.Advertise, Endpoint: e.apiURL(), NodeKey: keys.hsmPublic,
		TransportKey: keys.transport, AuditKey: keys.auditPublicKey(), Root: keys.root, Admitted: e.program.Clock().UTC(),
	}
}

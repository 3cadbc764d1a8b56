package pki

import (
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Authority issues certificates with the CA that is stored in the cluster's replicated state. It is safe for concurrent use.
type Authority struct {
	db          *kv.DB
	trustDomain string
	clock       func() time.Time
}

// state is the cluster's CA with its last rotation.
type state struct {
	ca       *CA
	old      *x509.Certificate // the CA before ca; nil unless it is still trusted
	rotation Rotation
}

// caRecord is the stored form of a state. Certificates are in DER, and the key is in PKCS #8.
type caRecord struct {
	Certificate []byte   `json:"certificate"`
	Key         []byte   `json:"key"`
	Generation  uint64   `json:"generation,omitempty"`
	Cross       [][]byte `json:"cross,omitempty"`
	Old         []byte   `json:"old,omitempty"`
	Rotation    Rotation `json:"rotation,omitzero"`
}

// Prefix returns the key prefix of this package's records, for watchers.
func Prefix() kv.Key { return kv.K("pki") }

func recordKey() kv.Key { return kv.K("pki", "authority") }

// Store writes the CA of a new cluster. The transaction fails if the cluster already has one.
func (c *CA) Store(tx *kv.Tx) error {
	tx.MustNotExist(recordKey())
	return state{ca: c}.put(tx)
}

func (s state) put(tx *kv.Tx) error {
	key, err := x509.MarshalPKCS8PrivateKey(s.ca.key)
	if err != nil {
		return fmt.Errorf("encode the CA's key: %w", err)
	}
	record := caRecord{Certificate: s.ca.certificate.Raw, Key: key, Generation: s.ca.generation, Cross: s.ca.cross, Rotation: s.rotation}
	if s.old != nil {
		record.Old = s.old.Raw
	}
	return kvjson.Put(tx, recordKey(), record)
}

// NewAuthority returns the authority whose CA is stored in db.
func NewAuthority(db *kv.DB, trustDomain string, clock func() time.Time) *Authority {
	return &Authority{db: db, trustDomain: trustDomain, clock: clock}
}

// load reads the CA from the store. It fails on a sealed node. Authority keeps the CA's key only in the store and never in memory,
// so that a sealed node cannot use it.
func (a *Authority) load(ctx context.Context) (state, error) { return kvread.View(ctx, a.db, a.read) }

// update calls change with the stored state, in a transaction.
func (a *Authority) update(ctx context.Context, change func(*kv.Tx, state) error) error {
	return a.db.Update(ctx, func(tx *kv.Tx) error {
		s, err := a.read(tx)
		if err != nil {
			return err
		}
		return change(tx, s)
	})
}

// read returns the stored state.
func (a *Authority) read(tx *kv.Tx) (state, error) { return a.readRecord(tx, recordKey()) }

// readRecord decodes a [caRecord]. It does not wrap errors of parsers that could repeat parts of the private key.
func (a *Authority) readRecord(tx *kv.Tx, at kv.Key) (state, error) {
	text, _, err := tx.Get(at)
	if err != nil {
		return state{}, fmt.Errorf("read the CA's record: %w", err)
	}
	stored, err := kvjson.Decode[caRecord](text)
	if err != nil {
		return state{}, errors.New("cannot decode the CA's stored record")
	}
	parsed, err := x509.ParsePKCS8PrivateKey(stored.Key)
	if err != nil {
		return state{}, errors.New("cannot parse the CA's stored key")
	}
	key, ok := parsed.(crypto.Signer)
	if !ok {
		return state{}, errors.New("the CA's stored key cannot sign")
	}
	s := state{rotation: stored.Rotation}
	if latest := s.rotation.Started.Add(MaxTTL + dropDelay); s.rotation.DropAfter.After(latest) {
		s.rotation.DropAfter = latest // release 0.2.0 also waited for the certificates of device CAs
	}
	if s.ca, err = parseCA(stored.Certificate, key, a.trustDomain); err != nil {
		return state{}, err
	}
	s.ca.generation, s.ca.cross = stored.Generation, stored.Cross
	if stored.Old != nil {
		if s.old, err = x509.ParseCertificate(stored.Old); err != nil {
			return state{}, fmt.Errorf("parse the old CA's certificate: %w", err)
		}
	}
	return s, nil
}

// Trust describes the CAs that the cluster trusts.
type Trust struct {
	Issuer      *x509.Certificate // the CA that issues certificates
	Generation  uint64            // how many CAs the cluster had before Issuer
	IncludesOld bool              // a rotation is running, and the CA before Issuer is still trusted
	RootsPEM    []byte            // the certificates of all trusted CAs, Issuer first
}

// Trust returns the CAs that the cluster trusts now.
func (a *Authority) Trust(ctx context.Context) (Trust, error) {
	s, err := a.load(ctx)
	if err != nil {
		return Trust{}, err
	}
	trust := Trust{Issuer: s.ca.certificate, Generation: s.ca.generation, IncludesOld: s.old != nil, RootsPEM: s.ca.PEM()}
	if s.old != nil {
		trust.RootsPEM = append(trust.RootsPEM, EncodePEM(s.old.Raw)...)
	}
	return trust, nil
}

// RootsPEM returns the certificates that the cluster's members and clients must trust: one, or two during a rotation.
func (a *Authority) RootsPEM(ctx context.Context) ([]byte, error) {
	trust, err := a.Trust(ctx)
	return trust.RootsPEM, err
}

// Issue issues a certificate with the cluster's CA, at the current time. See [CA.Issue].
func (a *Authority) Issue(ctx context.Context, csr []byte, principal identity.Principal, ttl time.Duration) (Certificate, error) {
	s, err := a.load(ctx)
	if err != nil {
		return Certificate{}, err
	}
	return s.ca.Issue(csr, principal, ttl, a.clock())
}

// IssueNode issues a node's certificate with the cluster's CA, at the current time. See [CA.IssueNode].
func (a *Authority) IssueNode(ctx context.Context, csr []byte, node string, hosts []string, hsmFingerprint [32]byte) (Certificate, error) {
	s, err := a.load(ctx)
	if err != nil {
		return Certificate{}, err
	}
	return s.ca.IssueNode(csr, node, hosts, hsmFingerprint, a.clock())
}

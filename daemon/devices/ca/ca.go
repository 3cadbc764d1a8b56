// Package ca keeps the certificate authorities of devices, with their profiles and revocation lists. They are apart from the cluster's own CA:
// each belongs to one namespace, and issues certificates only to its devices, or by the rules of its profiles to servers and services.
package ca

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"sync"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/signingkey"
	"warder/internal/devicecert"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	caPrefix = "device-ca"
	maxCAs   = 16 // in a namespace
	maxChain = 4  // certificates from a CA to its root, so that a node accepts what a device sends
	// caBackdate lets a verifier with a slow clock accept a new CA.
	caBackdate = time.Hour
)

// Errors of this package.
var (
	ErrNoCA      = problem.Public(problem.NotFound, "no such device CA", problem.Hint("list them with: warder device ca list"))
	ErrNoProfile = problem.Public(problem.NotFound, "no such device profile", problem.Hint("list them with: warder device profile list"))
	ErrExists    = problem.Public(problem.AlreadyExists, "a device CA with this name exists")
	ErrTooMany   = problem.Public(problem.LimitReached, "a namespace can have at most 16 device CAs and 64 profiles")
	ErrInUse     = problem.Public(problem.IllegalState, "it is still in use", problem.Hint("move its devices to another profile, or revoke them"))
	ErrNamed     = problem.Public(problem.IllegalState, "it is still in use", problem.Hint("move its profiles with: warder device ca rotate NAME --to NEW"))
	ErrUnexpired = problem.Public(problem.IllegalState, "it is still in use",
		problem.Hint("wait until then, because a certificate stays valid after its device has moved, and needs this CA's revocation list; "+
			"if the CA was stolen, renew or revoke the holder, and add --stolen"))
	ErrNotValid = problem.Public(problem.IllegalState, "the device CA has no valid certificate", problem.Hint("give it one with: warder device ca install"))
)

// CA is the stored record of a device CA. The keystore has its key under the same name.
type CA struct {
	Namespace   identity.Name   `json:"namespace"`
	Name        identity.Name   `json:"name"`
	Key         signingkey.Spec `json:"key"`
	Subject     string          `json:"subject"`
	Request     []byte          `json:"request"`         // a certificate request for its key, in DER
	Chain       [][]byte        `json:"chain,omitempty"` // its certificate and the issuers up to the root, in DER
	CRLLifetime time.Duration   `json:"crl_lifetime"`
	// TrustedUntil is when the devices of the profiles that have left this CA have all renewed or expired. Until then, some may know no later
	// CA.
	TrustedUntil time.Time `json:"trusted_until,omitzero"`
	// ForServices means that the CA never has devices. Only then may a service's certificate be a client's.
	ForServices bool `json:"for_services,omitempty"`
}

// Certificate returns the CA's own certificate, or [ErrNotValid] if it has none yet.
func (c CA) Certificate() (*x509.Certificate, error) {
	if len(c.Chain) == 0 {
		return nil, fmt.Errorf("%w: %s/%s", ErrNotValid, c.Namespace, c.Name)
	}
	return x509.ParseCertificate(c.Chain[0])
}

// InstalledSubject returns the subject of the CA's certificate. A root can give it another one than was requested.
func (c CA) InstalledSubject() string {
	own, err := c.Certificate()
	request, requestErr := x509.ParseCertificateRequest(c.Request)
	if err != nil || requestErr != nil || bytes.Equal(own.RawSubject, request.RawSubject) {
		return c.Subject
	}
	return own.Subject.String()
}

// Store keeps the CAs of all namespaces. It is safe for concurrent use.
type Store struct {
	db          *kv.DB
	keys        *signingkey.Keys
	trustDomain string
	clock       func() time.Time

	signing sync.Mutex // guards lists, and lets one request at a time sign a list
	lists   map[kv.Key]signedList
}

// New returns the store of the CAs in db.
func New(db *kv.DB, keys *signingkey.Keys, trustDomain string, clock func() time.Time) *Store {
	return &Store{db: db, keys: keys.OfKind(signingkey.KindCA), trustDomain: trustDomain, clock: clock, lists: map[kv.Key]signedList{}}
}

func caKey(namespace, name identity.Name) kv.Key {
	return kv.K(caPrefix, namespace.String(), name.String())
}

// Create generates the CA's key and stores the CA. If lifetime is not 0, the CA signs its own certificate.
func (s *Store) Create(ctx context.Context, ca CA, lifetime time.Duration) (CA, error) {
	subject, err := signingkey.ParseSubject(ca.Subject, nil)
	if err != nil {
		return ca, err
	}
	if err := ca.Key.CheckCanCertify(); err != nil {
		return ca, err
	}
	pair, err := s.keys.NewPair(ctx, ca.Key, nil)
	if err != nil {
		return ca, err
	}
	defer pair.Wipe()
	signer, err := pair.Signer(ctx)
	if err != nil {
		return ca, err
	}
	algorithm := ca.Key.Scheme().X509
	subject = devicecert.WithUTF8Strings(subject)
	if ca.Request, err = x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: subject, SignatureAlgorithm: algorithm}, signer); err != nil {
		return ca, err
	}
	if lifetime != 0 {
		template := &x509.Certificate{
			Subject: subject, SignatureAlgorithm: algorithm, NotBefore: s.clock().Add(-caBackdate), NotAfter: s.clock().Add(lifetime),
			IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		}
		der, err := x509.CreateCertificate(rand.Reader, template, template, signer.Public(), signer)
		if err != nil {
			return ca, err
		}
		ca.Chain = [][]byte{der}
	}
	return ca, s.db.Update(ctx, func(tx *kv.Tx) error {
		if err := add(tx, ca); err != nil {
			return err
		}
		_, err := pair.Store(tx, ca.Namespace, ca.Name)
		return err
	})
}

// add stores the record of a new CA. The caller stores its key.
func add(tx *kv.Tx, ca CA) error {
	others, err := List(tx, ca.Namespace)
	if err != nil {
		return err
	}
	for _, other := range others {
		if other.Name == ca.Name {
			return fmt.Errorf("%w: %s/%s", ErrExists, ca.Namespace, ca.Name)
		}
	}
	if err := requireKind(tx, ca.ForServices); err != nil {
		return err
	}
	if len(others) >= maxCAs {
		return ErrTooMany
	}
	if err := forgetName(tx, ca.Namespace, ca.Name); err != nil {
		return err
	}
	return kvjson.Put(tx, caKey(ca.Namespace, ca.Name), ca)
}

// Install stores the certificate that another CA has issued for a CA's key. text has it and its issuers in PEM.
func (s *Store) Install(ctx context.Context, namespace, name identity.Name, text string) (ca CA, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) (err error) {
		if ca, err = Get(tx, namespace, name); err != nil {
			return err
		}
		request, err := x509.ParseCertificateRequest(ca.Request)
		if err != nil {
			return err
		}
		chain, err := signingkey.ChainOf(request.RawSubjectPublicKeyInfo, text)
		if err != nil {
			return err
		}
		if reason := s.checkChain(ca, chain); reason != "" {
			return fmt.Errorf("%w: %s", signingkey.ErrInput, reason)
		}
		if err := s.checkProfiles(tx, ca, chain); err != nil {
			return err
		}
		ca.Chain = signingkey.DER(chain)
		backup.Request(tx)
		return kvjson.Put(tx, caKey(namespace, name), ca)
	})
	return ca, err
}

// checkChain returns why a CA cannot work with a chain, or "".
func (s *Store) checkChain(ca CA, chain []*x509.Certificate) string {
	const usage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	own, root := chain[0], chain[len(chain)-1]
	old, _ := ca.Certificate() // nil if this is the first
	switch {
	case !own.IsCA || own.KeyUsage&usage != usage || len(own.SubjectKeyId) == 0:
		return "the certificate needs basicConstraints=CA:true, keyUsage=keyCertSign,cRLSign and a subjectKeyIdentifier"
	case !devicecert.IsRoot(root) || len(chain) > maxChain:
		return fmt.Sprintf("give the chain up to its self-signed root, at most %d certificates", maxChain)
	case old != nil && (!bytes.Equal(old.RawSubject, own.RawSubject) || !bytes.Equal(old.SubjectKeyId, own.SubjectKeyId)):
		return fmt.Sprintf("the certificate must keep the subject %q and the key identifier %x, because the devices' certificates name them", old.Subject, old.SubjectKeyId)
	}
	if err := devicecert.Chain(chain).CheckLinks(0, s.clock()); err != nil {
		return err.Error()
	}
	return ""
}

// Delete destroys a CA that no profile names, or else an unconfirmed one. checkUnused runs in the same transaction.
func (s *Store) Delete(ctx context.Context, namespace, name identity.Name, checkUnused func(*kv.Tx) error) error {
	return s.db.Update(ctx, func(tx *kv.Tx) error {
		if _, err := Get(tx, namespace, name); errors.Is(err, ErrNoCA) {
			return deleteKept(tx, namespace, name)
		} else if err != nil {
			return err
		}
		profiles, err := ListProfiles(tx, namespace)
		for _, profile := range profiles {
			if profile.CA == name {
				return fmt.Errorf("%w: the profile %s names the CA", ErrNamed, profile.Name)
			}
		}
		if err == nil {
			err = checkUnused(tx)
		}
		if err != nil {
			return err
		}
		tx.Delete(caKey(namespace, name))
		return s.keys.DeleteTx(tx, namespace, name)
	})
}

// Get returns a CA, or [ErrNoCA].
func Get(tx *kv.Tx, namespace, name identity.Name) (CA, error) {
	return kvread.Require[CA](tx, caKey(namespace, name), fmt.Errorf("%w: %s/%s", ErrNoCA, namespace, name))
}

// List returns the CAs of a namespace, or of all if it is zero.
func List(tx *kv.Tx, namespace identity.Name) ([]CA, error) {
	return kvjson.List[CA](tx, below(caPrefix, namespace))
}

func below(prefix string, namespace identity.Name) kv.Key {
	if namespace.IsZero() {
		return kv.K(prefix)
	}
	return kv.K(prefix, namespace.String())
}

// Get is like the function [Get], in a transaction of its own.
func (s *Store) Get(ctx context.Context, namespace, name identity.Name) (CA, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (CA, error) { return Get(tx, namespace, name) })
}

// signerOf returns a CA's certificate and key.
func (s *Store) signerOf(ctx context.Context, ca CA) (*x509.Certificate, crypto.Signer, error) {
	own, err := ca.Certificate()
	if err != nil {
		return nil, nil, err
	}
	key, err := s.keys.Get(ctx, ca.Namespace, ca.Name)
	if err != nil {
		return nil, nil, err
	}
	signer, err := s.keys.Signer(ctx, key, nil)
	return own, signer, err
}

// Issue issues a device's certificate for a public key by a profile.
func (s *Store) Issue(ctx context.Context, profile Profile, to Holder, public crypto.PublicKey) (pki.Certificate, error) {
	if profile.IsForServices() {
		return pki.Certificate{}, ErrForServices
	}
	template, err := profile.template(to, s.trustDomain)
	if err != nil {
		return pki.Certificate{}, err
	}
	chain, err := s.sign(ctx, profile, template, public, profile.Lifetime)
	if isTolerated := to.HasCertificate && errors.Is(err, devicecert.ErrCommonName); err != nil && !isTolerated {
		return pki.Certificate{}, err
	}
	return pki.ParseIssued(chain[:len(chain)-1]) // verifiers have the root
}

// sign completes a template, and verifies the certificate against the whole chain of the profile's CA. It returns the certificate and
// that chain, even with [ErrConstraint].
func (s *Store) sign(
	ctx context.Context, profile Profile, template *x509.Certificate, public crypto.PublicKey, lifetime time.Duration,
) ([][]byte, error) {
	ca, err := s.Get(ctx, profile.Namespace, profile.CA)
	if err != nil {
		return nil, err
	}
	if err := profile.checkIssuer(ca); err != nil {
		return nil, err
	}
	own, signer, err := s.signerOf(ctx, ca)
	if err != nil {
		return nil, err
	}
	issuers, err := ca.issuers()
	if err != nil {
		return nil, err
	}
	now := s.clock()
	if err := setValidity(template, issuers, lifetime, now); err != nil {
		return nil, err
	}
	// A device renews by its certificate's dates, whereas a service may renew by a timer that expects the whole lifetime.
	if first := issuers.FirstToEnd(); profile.IsForServices() && first.NotAfter.Before(now.Add(lifetime)) {
		end := first.NotAfter.Format(time.RFC3339)
		return nil, fmt.Errorf("%w %s/%s: %q ends at %s", errOutlastsCA, ca.Namespace, ca.Name, first.Subject, end)
	}
	template.SignatureAlgorithm = ca.Key.Scheme().X509
	der, err := x509.CreateCertificate(rand.Reader, template, own, public, signer)
	if err != nil {
		return nil, fmt.Errorf("issue a certificate: %w", err)
	}
	chain := append([][]byte{der}, ca.Chain...)
	if err := issuers.Verify(der, now); err != nil {
		return chain, fmt.Errorf("%w: %w", ErrConstraint, err)
	}
	return chain, nil
}

// IDs returns all CAs as policies name them.
func IDs(tx *kv.Tx) ([]string, error) { return kvread.IDs(tx, caPrefix) }

// IDsForDevices is [IDs] without the CAs for services.
func IDsForDevices(tx *kv.Tx) (ids []string, _ error) {
	all, err := List(tx, identity.Name{})
	for _, one := range all {
		if !one.ForServices {
			ids = append(ids, one.Namespace.String()+"/"+one.Name.String())
		}
	}
	return ids, err
}

// Package delegation issues tokens with which a caller signs by itself, and publishes what verifies them. Package api/feed has the formats.
//
// No token is stored. All tokens of an identity carry the same series. When the identity is revoked, the series is published as revoked,
// and later tokens get a new one. The series of a suspended device is published only until the device is resumed.
package delegation

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/api/feed"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/signingkey"
	"warder/hsm"
	"warder/keystore"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// The name of the key that signs all tokens.
var keyNamespace, keyName = identity.MustName(policy.System), identity.MustName("tokens")

// Service issues delegated tokens. It is safe for concurrent use.
type Service struct {
	db        *kv.DB
	keys      *signingkey.Keys
	tokens    *token.Service
	suspended SuspendedDevices
	series    Series
	issuer    string
	clock     func() time.Time
}

// SuspendedDevices returns those of a namespace. That includes pending ones, whose enrolment a restore may have forgotten.
type SuspendedDevices func(ctx context.Context, namespace identity.Name) ([]identity.Principal, error)

// Config configures a Service. Every field is required.
type Config struct {
	DB          *kv.DB
	Keys        *signingkey.Keys
	Tokens      *token.Service // has the revocations of single tokens
	Suspended   SuspendedDevices
	Series      Series
	TrustDomain string
	Clock       func() time.Time
}

// New returns a service.
func New(cfg Config) *Service {
	return &Service{
		db: cfg.DB, keys: cfg.Keys.OfKind(signingkey.KindDelegation), tokens: cfg.Tokens, suspended: cfg.Suspended, series: cfg.Series,
		issuer: "https://" + cfg.TrustDomain, clock: cfg.Clock,
	}
}

// key returns the key that signs tokens, and creates it at its first use. Like the key of access tokens, it is sealed, so it needs no
// particular HSM.
func (s *Service) key(ctx context.Context) (signingkey.Key, error) {
	key, err := s.keys.Get(ctx, keyNamespace, keyName)
	if errors.Is(err, keystore.ErrNotFound) {
		if err := s.db.View(ctx, func(tx *kv.Tx) error { return product.Require(tx, product.Devices) }); err != nil {
			return key, err
		}
		key, err = s.keys.Create(ctx, keyNamespace, keyName, signingkey.Spec{Algorithm: hsm.ECDSAP256SHA256, Custody: signingkey.CustodySealed})
	}
	if errors.Is(err, keystore.ErrExists) { // another request was faster
		return s.keys.Get(ctx, keyNamespace, keyName)
	}
	if _, isUsable := key.Active(); err == nil && !isUsable { // after a restore, all its versions are dropped or unconfirmed
		return s.keys.Rotate(ctx, keyNamespace, keyName)
	}
	return key, err
}

func keyID(version signingkey.KeyVersion) string {
	sum := sha256.Sum256(version.Public)
	return hex.EncodeToString(sum[:4])
}

// Request describes a token to issue.
type Request struct {
	Subject registry.Identity
	CSR     []byte
	Purpose signingkey.Purpose
	Expires time.Time
	Uses    uint32
	AsCWT   bool
}

// Issue returns a token's text and its claims.
func (s *Service) Issue(ctx context.Context, r Request) (_ string, _ feed.Token, err error) {
	id := token.NewID(token.Delegated, r.Subject.Principal)
	t := feed.Token{
		ID: hex.EncodeToString(id[:]), Issuer: s.issuer, Subject: r.Subject.Principal.String(), Purpose: string(r.Purpose),
		Issued: s.clock(), Expires: r.Expires.Truncate(time.Second), Uses: r.Uses,
	}
	if t.Key, _, err = pki.VerifyCSR(r.CSR); err != nil {
		return "", t, err
	}
	if err := feed.CheckKey(t.Key); err != nil {
		return "", t, fmt.Errorf("%w: %w", pki.ErrRequest, err)
	}
	key, err := s.key(ctx)
	if err != nil {
		return "", t, err
	}
	defer func() {
		if errors.Is(err, keyring.ErrSealed) { // the key or the series may just have been stored
			err = kv.WrapPostCommitReadError(err)
		}
	}()
	if t.Series, err = s.currentSeries(ctx, r.Subject); err != nil {
		return "", t, err
	}
	signer, err := s.keys.Signer(ctx, key, nil)
	if err != nil {
		return "", t, err
	}
	encode := t.JWT
	if r.AsCWT {
		encode = t.CWT
	}
	version, _ := key.Active() // Signer has found it
	text, err := encode(signer, keyID(version))
	return text, t, err
}

// currentSeries returns the series of an identity that is still in the given epoch.
func (s *Service) currentSeries(ctx context.Context, subject registry.Identity) (series string, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) (err error) {
		if err := registry.CheckCreatorTx(tx, identity.Creator{Principal: subject.Principal, Epoch: subject.Epoch}); err != nil {
			return err
		}
		series, err = s.series.current(tx, subject.Principal)
		return err
	})
	return series, err
}

// CountDevices returns how many devices have got a token since their last revocation.
func (s *Service) CountDevices(ctx context.Context) (uint64, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (count uint64, _ error) {
		for item, err := range tx.Scan(kv.K(seriesPrefix)) {
			if err != nil {
				return 0, err
			}
			if strings.HasPrefix(item.Key.Parts()[1], identity.Device.String()+":") {
				count++
			}
		}
		return count, nil
	})
}

// Trust returns what verifies the tokens of a namespace.
func (s *Service) Trust(ctx context.Context, namespace identity.Name) (feed.Trust, error) {
	trust := feed.Trust{Issuer: s.issuer, Namespace: namespace.String(), Time: s.clock().UTC().Truncate(time.Second)}
	key, err := s.key(ctx)
	if err != nil {
		return trust, err
	}
	for _, version := range key.Versions {
		if public, err := x509.ParsePKIXPublicKey(version.Public); err == nil && version.IsPublished() {
			trust.Keys = append(trust.Keys, jose.JSONWebKey{Key: public, KeyID: keyID(version), Algorithm: string(jose.ES256), Use: "sig"})
		}
	}
	// The holds come first: a device can be revoked and resumed between the two reads.
	if trust.Held, err = s.heldSeries(ctx, namespace); err != nil {
		return trust, err
	}
	revoked, err := kvread.List[string](ctx, s.db, kv.K(revokedPrefix, namespace.String()))
	if err == nil {
		err = s.tokens.ReloadIfChanged(ctx)
	}
	trust.Revoked = append(slices.Concat(revoked, trust.Held), s.tokens.RevokedIDs(namespace)...)
	trust.Revoked = append([]string{}, slices.Compact(slices.Sorted(slices.Values(trust.Revoked)))...) // verifiers refuse null
	return trust, err
}

// heldSeries returns the series of a namespace's suspended devices, sorted.
func (s *Service) heldSeries(ctx context.Context, namespace identity.Name) ([]string, error) {
	devices, err := s.suspended(ctx, namespace)
	if err != nil {
		return nil, err
	}
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (held []string, _ error) {
		for _, device := range devices {
			series, err := s.series.inUse(tx, device)
			if err != nil {
				return nil, err
			}
			held = append(held, series...)
		}
		slices.Sort(held)
		return held, nil
	})
}

// Rotate replaces the key that signs tokens, and returns its new version. Unless dropOld is set, the earlier versions stay published.
func (s *Service) Rotate(ctx context.Context, dropOld bool) (uint32, error) {
	key, err := s.key(ctx)
	if err == nil {
		key, err = s.keys.Rotate(ctx, keyNamespace, keyName)
	}
	for _, version := range key.Versions {
		if err == nil && dropOld && version.State == keystore.Retired {
			_, err = s.keys.Destroy(ctx, keyNamespace, keyName, version.Number)
		}
	}
	active, _ := key.Active()
	return active.Number, err
}

// Confirm publishes a version that a restore has kept, or all if number is 0. It returns the version that signs.
func (s *Service) Confirm(ctx context.Context, number uint32) (uint32, error) {
	key, err := s.keys.Confirm(ctx, keyNamespace, keyName, number)
	active, _ := key.Active()
	return active.Number, err
}

package lease

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/cache"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/keystore/keyring"
)

// The errors of this package never contain a lease.
var (
	ErrInvalid = problem.Public(problem.LeaseInvalid, "this cluster did not issue the lease")
	ErrExpired = problem.Public(problem.LeaseExpired, "the lease has expired: create a new one with warder lease create")
	ErrRevoked = problem.Public(problem.LeaseRevoked, "the lease was revoked, or its identity was revoked or disabled: run warder bot connect DIRECTORY or warder lease create")
	ErrForeign = problem.Public(problem.LeaseInvalid, "the lease belongs to another identity")
	ErrClass   = problem.Public(problem.TokenScope, "the lease does not allow this class of requests")
	ErrTTL     = problem.Public(problem.InvalidArgument, fmt.Sprintf("the lifetime of a lease must be between %s and 30 days", MinTTL))
)

// deletedError is ErrRevoked with another message.
type deletedError struct{}

func (deletedError) Error() string {
	return "the lease has ended, because its credential was deleted: create a new one with warder lease create"
}

func (deletedError) Unwrap() error { return ErrRevoked }

// The limits of a lease's lifetime.
const (
	MinTTL = time.Minute
	MaxTTL = token.MaxRetention
)

// Config configures a Service. Every field is required.
type Config struct {
	Derive keyring.DeriveFunc
	// Revocations stores which leases are revoked, together with revoked tokens.
	Revocations *token.Service
	Identities  token.Identities
	Clock       func() time.Time
}

// Service issues and verifies leases. It is safe for concurrent use.
type Service struct {
	cfg Config
	// The caches' keys are SHA-256 digests. A bot sends the same lease with each request.
	decoded cache.Recent[*Claims]
	renewed cache.Recent[int64]               // the expiry times in renewals
	secrets cache.Recent[*secretfield.Fields] // deriving a key pair takes longer than verifying a signature
	misuses misuseLog
}

// New returns a service.
func New(cfg Config) *Service { return &Service{cfg: cfg} }

// keys derives the keys of all leases from the keyring. It returns [keyring.ErrSealed] on a sealed node.
func (s *Service) keys() (*keys, error) {
	claims, err := s.cfg.Derive("lease claims")
	if err != nil {
		return nil, err
	}
	secrets, err := s.cfg.Derive("lease secrets")
	if err != nil {
		return nil, err
	}
	renewals, err := s.cfg.Derive("lease renewals")
	if err != nil {
		return nil, err
	}
	return &keys{claims: claims, secrets: secrets, renewals: renewals}, nil
}

// Request describes a lease to issue.
type Request struct {
	Subject         registry.Identity
	Namespace, Name identity.Name // of the credential
	Classes         []broker.Class
	TTL             time.Duration
	KeyType         string    // from [ChooseKeyType]
	NotAfter        time.Time // the latest expiry; zero if only TTL counts
}

// expiry returns the time ttl from now, but none after notAfter unless that is zero.
func (s *Service) expiry(ttl time.Duration, notAfter time.Time) time.Time {
	expires := s.cfg.Clock().Add(ttl)
	if !notAfter.IsZero() && expires.After(notAfter) {
		return notAfter
	}
	return expires
}

// Issue returns a new lease's claims, and its substitute API key and secret in the format that the broker's profile defines.
func (s *Service) Issue(r Request, profile *broker.Profile) (*Claims, map[string][]byte, error) {
	if r.TTL < MinTTL || r.TTL > MaxTTL {
		return nil, nil, ErrTTL
	}
	k, err := s.keys()
	if err != nil {
		return nil, nil, err
	}
	claims := &Claims{
		Subject: r.Subject.Principal, Epoch: r.Subject.Epoch, Namespace: r.Namespace, Name: r.Name, Classes: slices.Clone(r.Classes),
		ID: token.NewID(token.Unmarked, r.Subject.Principal), Expires: s.expiry(r.TTL, r.NotAfter).Unix(),
		LastDeletion: s.cfg.Revocations.LastDeletion(), KeyType: r.KeyType,
	}
	text, err := k.encode(claims)
	if err != nil {
		return nil, nil, err
	}
	fields, err := k.fields(text, claims, profile)
	return claims, fields, err
}

// Presented holds the lease data that a request carries: the lease text from the API key, and the latest renewal token, if any.
type Presented struct {
	Text, Renewal string
	Request       string    // the request's ID, for [Misuse]
	NotAfter      time.Time // the latest expiry that [Service.Renew] may set; zero if there is none
}

// Renew returns a renewal that sets the lease's expiry to now plus ttl. An expired or revoked lease cannot be renewed.
func (s *Service) Renew(subject identity.Principal, presented Presented, ttl time.Duration) (renewal string, claims *Claims, err error) {
	if ttl < MinTTL || ttl > MaxTTL {
		return "", nil, ErrTTL
	}
	if claims, err = s.Verify(subject, presented); err != nil {
		return "", nil, err
	}
	k, err := s.keys()
	if err != nil {
		return "", nil, err
	}
	expires := s.expiry(ttl, presented.NotAfter)
	claims.Expires = expires.Unix()
	return k.encodeRenewal(claims.ID, expires), claims, nil
}

// CredentialOf returns the full name of the credential of a subject's lease, or "". The lease may have ended.
func (s *Service) CredentialOf(subject identity.Principal, text string) string {
	k, err := s.keys()
	if err != nil {
		return ""
	}
	claims, err := k.decode(text)
	if err != nil || claims.Subject != subject {
		return ""
	}
	return claims.Namespace.String() + "/" + claims.Name.String()
}

// Verify returns the claims of a lease that the subject may use now. A presented renewal extends Expires.
func (s *Service) Verify(subject identity.Principal, presented Presented) (*Claims, error) {
	k, err := s.keys()
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256([]byte(presented.Text))
	shared, err := s.decoded.FindOrCompute(digest[:], func() (*Claims, error) { return k.decode(presented.Text) })
	if err != nil {
		return nil, err
	}
	claims := new(*shared) // a copy, because a renewal changes it
	if claims.Subject != subject {
		s.misuses.add(Misuse{claims.ID, claims.Subject, subject, s.cfg.Clock(), presented.Request})
		return nil, ErrForeign
	}
	if presented.Renewal != "" {
		digest := sha256.Sum256(append(claims.ID[:], presented.Renewal...))
		renewed, err := s.renewed.FindOrCompute(digest[:], func() (int64, error) { return k.decodeRenewal(claims.ID, presented.Renewal) })
		if err != nil {
			return nil, err
		}
		claims.Expires = max(claims.Expires, renewed)
	}
	if !s.cfg.Clock().Before(time.Unix(claims.Expires, 0)) {
		return nil, ErrExpired
	}
	known, ok := s.cfg.Identities.Lookup(claims.Subject)
	if !ok || known.State != registry.Enabled || known.Epoch != claims.Epoch {
		return nil, ErrRevoked
	}
	leased := token.Resource{Type: "credential", Namespace: claims.Namespace.String(), Name: claims.Name.String()}
	if s.cfg.Revocations.IsDeletedAfter(leased, claims.LastDeletion) {
		return nil, deletedError{}
	}
	if err := s.cfg.Revocations.CheckRevoked(claims.Subject, claims.ID.String()); errors.Is(err, token.ErrRevoked) {
		return nil, ErrRevoked
	} else if err != nil {
		return nil, err
	}
	return claims, nil
}

// Revoke ends a lease and its renewals on every node. Any caller may revoke its own leases. An operator may revoke all leases of its namespace.
func (s *Service) Revoke(ctx context.Context, by identity.Principal, id string) error {
	return s.cfg.Revocations.Revoke(ctx, by, id)
}

// Secrets returns the fields of the lease's key pair, with which its holder signs requests.
func (s *Service) Secrets(text string, profile *broker.Profile) (*secretfield.Fields, error) {
	k, err := s.keys()
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256([]byte(profile.ID() + " " + text))
	return s.secrets.FindOrCompute(digest[:], func() (*secretfield.Fields, error) {
		claims, err := k.decode(text)
		if err != nil {
			return nil, err
		}
		values, err := k.fields(text, claims, profile)
		if err != nil {
			return nil, err
		}
		return profile.DecodeLeaseFields(values)
	})
}

// ClearCache removes the leases' key pairs from memory. Sealing the node must call it.
func (s *Service) ClearCache() { s.secrets.Clear() }

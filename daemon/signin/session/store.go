package session

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"warder/api/sessioncert"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/internal/slicesx"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// MaxTTL is the longest time for which one sign-in is valid.
const MaxTTL = pki.MaxSessionTTL

const (
	defaultMaxPerIdentity = 20_000
	maxSubject            = 2048 // bytes; the longest SPIFFE ID (SPIFFE-ID, section 2.3)
	maxFactors            = 8    // in a new session
	maxFactorName         = 32   // bytes
)

// The errors of this package. Their texts are safe to return to callers.
var (
	ErrEnded    = problem.Public(problem.SessionEnded, "the session of the client certificate has ended")
	ErrTooMany  = problem.Public(problem.LimitReached, "the identity has too many sessions: wait until some expire, or revoke the identity to end them all")
	ErrKeyInUse = problem.Public(problem.InvalidArgument, "another session already uses this key: generate a new key")
	ErrInvalid  = problem.Public(problem.InvalidArgument, "invalid sign-in")
)

// Config configures a Store. Only MaxPerIdentity is optional.
type Config struct {
	DB        *kv.DB
	Authority *pki.Authority
	Registry  *registry.Registry
	Clock     func() time.Time
	// MaxPerIdentity limits the sessions of each identity. The default is 20,000. Identities share no limit, so none can lock out another.
	MaxPerIdentity int64
}

// Store starts, finds and ends sessions. It is safe for concurrent use.
type Store struct {
	cfg Config
	// The watchers count changes to the records. A [Cache] is stale when the count has changed.
	sessions, factors *kv.Watcher
}

// New returns a store. The caller must close it.
func New(cfg Config) *Store {
	cfg.MaxPerIdentity = cmp.Or(cfg.MaxPerIdentity, defaultMaxPerIdentity)
	return &Store{cfg: cfg, sessions: cfg.DB.Watch(kv.K(sessionPrefix)), factors: cfg.DB.Watch(kv.K(factorPrefix))}
}

// Close stops watching for changes. The store must not be used afterwards.
func (s *Store) Close() {
	s.sessions.Close()
	s.factors.Close()
}

// Request describes a session to start. The caller of Start has verified the proof of identity.
type Request struct {
	Principal identity.Principal
	Epoch     uint64        // of the identity, when the proof was verified
	CSR       []byte        // PKCS #10 in DER
	TTL       time.Duration // from one minute to MaxTTL
	// SignIn describes the proof. A zero Time means that its age is unknown.
	SignIn identity.SignIn
	// Renewal is set only if an endpoint holds the session.
	Renewal Renewal
	// InTransaction, if set, runs in the transaction that stores the session, possibly several times.
	// If it returns an error, no session starts.
	InTransaction func(*kv.Tx) error
}

// Start stores a session and returns its certificate. If the same subject signs in again with the same key, its session continues, and
// the earlier certificate stays valid until it expires.
//
// The errors are [ErrTooMany], [ErrKeyInUse], [ErrInvalid], [registry.ErrEpoch], [pki.ErrRequest], and those of InTransaction and of the store.
func (s *Store) Start(ctx context.Context, r Request) (pki.Certificate, error) {
	if !r.SignIn.IsTemporary() || len(r.SignIn.Subject) > maxSubject || !utf8.ValidString(r.SignIn.Subject) {
		return pki.Certificate{}, fmt.Errorf("%w: it needs a method, and a subject of at most %d bytes of UTF-8", ErrInvalid, maxSubject)
	}
	key, err := pki.RequestedKey(r.CSR)
	if err != nil {
		return pki.Certificate{}, err
	}
	r.SignIn.Factors = normalizeFactors(r.SignIn.Factors)
	var certificate pki.Certificate
	start := func(tx *kv.Tx) (err error) {
		if r.InTransaction != nil {
			if err := r.InTransaction(tx); err != nil {
				return err
			}
		}
		certificate, err = s.startTx(tx, r, recordKey(sessionPrefix, r.Principal, key))
		return err
	}
	err = s.cfg.DB.Update(ctx, start)
	if errors.Is(err, kv.ErrLimit) && s.isFull(ctx, r.Principal) {
		if err = s.deleteExpiredOf(ctx, r.Principal); err == nil {
			err = s.cfg.DB.Update(ctx, start)
		}
	}
	if errors.Is(err, kv.ErrLimit) && s.isFull(ctx, r.Principal) { // InTransaction may have limits of its own
		err = ErrTooMany
	}
	if err != nil {
		return pki.Certificate{}, err
	}
	return certificate, nil
}

func (s *Store) startTx(tx *kv.Tx, r Request, key kv.Key) (pki.Certificate, error) {
	last := r.SignIn
	if last.Time.IsZero() { // the registry must still know that the identity is in use
		last.Time = s.cfg.Clock().UTC()
	}
	if err := registry.RecordSignInTx(tx, r.Principal, r.Epoch, last); err != nil {
		return pki.Certificate{}, err
	}
	old, err := get(tx, key)
	if err != nil {
		return pki.Certificate{}, err
	}
	// Each new session gets a random ID. So the certificates of an ended session stay invalid, even if the same key signs in again.
	next := record{ID: rand.Text(), Principal: r.Principal, Epoch: r.Epoch, SignIn: r.SignIn, Renewal: r.Renewal}
	if old.isValid(r.Epoch, s.cfg.Clock()) {
		// A CSR is not secret. Another caller who submits a copy must not overwrite the session of the key's owner.
		if !isSameCaller(old.SignIn, r.SignIn) {
			return pki.Certificate{}, ErrKeyInUse
		}
		next.ID, next.Ends = old.ID, old.Ends
	}
	if !old.exists() {
		tx.Add(countKey(r.Principal), 1, s.cfg.MaxPerIdentity)
	}
	info := sessioncert.Info{ID: next.ID, Method: r.SignIn.Method, Issuer: r.SignIn.Issuer, Subject: r.SignIn.Subject}
	certificate, err := s.cfg.Authority.IssueSessionTx(tx, r.CSR, r.Principal, r.TTL, info)
	if err != nil {
		return pki.Certificate{}, err
	}
	if certificate.NotAfter.After(next.Ends) {
		next.Ends = certificate.NotAfter
	}
	if !r.Renewal.Limit.IsZero() {
		next.Ends = r.Renewal.FirstEnd(r.SignIn, r.TTL)
	}
	return certificate, kvjson.Put(tx, key, next)
}

func isSameCaller(a, b identity.SignIn) bool {
	if a.Method != b.Method || a.Endpoint != b.Endpoint {
		return false
	}
	return a.Issuer == b.Issuer && a.Subject == b.Subject
}

// deleteExpiredOf deletes the expired sessions of an identity at its limit. Sweep follows the steady clock, which can be days behind.
func (s *Store) deleteExpiredOf(ctx context.Context, p identity.Principal) error {
	now := s.cfg.Clock()
	return s.deleteAll(ctx, func(r record) bool { return r.Principal == p && now.After(r.Ends) })
}

// isFull reports whether an identity has reached its limit of sessions.
func (s *Store) isFull(ctx context.Context, p identity.Principal) bool {
	count, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (int64, error) { return tx.Counter(countKey(p)) })
	return err == nil && count >= s.cfg.MaxPerIdentity
}

// normalizeFactors sorts the factor names that an issuer has reported. It drops empty, overlong and repeated names.
// It also drops names with characters other than ASCII letters, digits and "-_.:". It returns at most maxFactors names.
func normalizeFactors(reported []string) []string {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:"
	factors := slices.DeleteFunc(slices.Sorted(slices.Values(reported)), func(name string) bool {
		return name == "" || len(name) > maxFactorName || strings.Trim(name, letters) != ""
	})
	factors = slices.Compact(factors)
	return factors[:min(len(factors), maxFactors)]
}

// AddFactor records that the holder of a key has just presented a second factor. A session keeps all its factors. A registered key keeps
// only the last one, for MaxTTL. inTransaction works like [Request].InTransaction.
//
// AddFactor returns [ErrEnded] if the key is not registered and has no session.
func (s *Store) AddFactor(ctx context.Context, p identity.Principal, key registry.KeyHash, factor string, inTransaction func(*kv.Tx) error) error {
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if inTransaction != nil {
			if err := inTransaction(tx); err != nil {
				return err
			}
		}
		known, err := registry.EnabledTx(tx, p)
		if err != nil {
			return err
		}
		now, sessionKey := s.cfg.Clock().UTC(), recordKey(sessionPrefix, p, key)
		session, err := get(tx, sessionKey)
		switch {
		case err != nil:
			return err
		case session.isValid(known.Epoch, now):
			session.SignIn.Factors = slicesx.AppendNew(session.SignIn.Factors, factor)
			session.SignIn.SecondFactorTime = now
			return kvjson.Put(tx, sessionKey, session)
		case known.HasKey(key):
			signIn := identity.SignIn{Method: identity.MethodCertificate, Factors: []string{factor}, SecondFactorTime: now}
			return kvjson.Put(tx, recordKey(factorPrefix, p, key), record{Principal: p, Epoch: known.Epoch, Ends: now.Add(MaxTTL), SignIn: signIn})
		}
		return ErrEnded
	})
}

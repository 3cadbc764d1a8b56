package token

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/cache"
	"warder/keystore/kv"
)

// SweepInterval is how often the user of a Service must call Sweep.
const SweepInterval = time.Minute

// Identities looks up registered identities.
type Identities interface {
	Lookup(p identity.Principal) (registry.Identity, bool)
}

// Config configures a Service. All fields except Leeway, SteadyClock and Delegators are required.
type Config struct {
	DB         *kv.DB
	Identities Identities
	// Issuer identifies the cluster, which is also the audience of its tokens (RFC 7519, sections 4.1.1 and 4.1.3). Tokens of other
	// clusters are refused.
	Issuer string
	// Leeway is the tolerated difference between two nodes' clocks, at most 30 s.
	Leeway time.Duration
	Clock  func() time.Time
	// SteadyClock decides when old records and keys are deleted, and when a key is replaced. The default is Clock.
	SteadyClock func() time.Time
	// CheckOrigin returns ErrRevoked if the issuer was removed. It is called only for tokens with an origin.
	CheckOrigin func(context.Context, Origin) error
	// Delegators returns the identities that have got a delegated token since their last revocation.
	Delegators func(*kv.Tx) ([]identity.Principal, error)
}

// view is an in-memory snapshot of the stored signing keys and revocations. It is empty on a sealed node.
type view struct {
	signers []signer // sorted by start time, oldest first
	// verified has the claims of tokens that these keys signed, by the SHA-256 of their text. Expiry, revocation, epoch and binding are
	// still checked for each request.
	verified *cache.Recent[Claims]

	marks        *marks // nil if there are none
	lastDeletion uint64 // see RecordDeletion
}

// Service issues, verifies and revokes tokens. It is safe for concurrent use.
type Service struct {
	// View has the keys and revocations in memory. While it is empty, the service refuses to issue and verify tokens.
	*cache.View[view]

	cfg     Config
	catchUp catchUp
	records *kv.Follower
	marks   *marks // only readView uses it
}

// New returns a service. It has no keys until Run or Reload has loaded them.
func New(cfg Config) (*Service, error) {
	if cfg.Leeway < 0 || cfg.Leeway > maxLeeway {
		return nil, fmt.Errorf("token leeway must be between 0 and %s", maxLeeway)
	}
	if cfg.Issuer == "" || !isJSONSafeText(cfg.Issuer) {
		return nil, fmt.Errorf("the token issuer must have 1 to %d characters, all visible ASCII except quotes and backslashes", maxText)
	}
	if cfg.SteadyClock == nil {
		cfg.SteadyClock = cfg.Clock
	}
	s := &Service{cfg: cfg, records: cfg.DB.FollowAll(keysPrefix(), revokedPrefix(), deletedPrefix())}
	s.catchUp.turn = make(chan struct{}, 1)
	s.View = cache.NewView(s.records.Watcher, s.readView, errors.New("the token keys have not been loaded yet"))
	return s, nil
}

// Issuer returns the cluster's name in the claims iss and aud.
func (s *Service) Issuer() string { return s.cfg.Issuer }

// readView returns a new view of the stored keys and revocations. It keeps the verified tokens if the keys have not changed.
func (s *Service) readView(ctx context.Context) (*view, error) {
	if err := s.loadMarks(ctx); err != nil {
		return nil, err
	}
	next := &view{verified: &cache.Recent[Claims]{}, lastDeletion: s.marks.lastDeletion}
	if len(s.marks.keys) > 0 {
		next.marks = s.marks
	}
	err := s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		keys, err := readKeys(tx)
		if err != nil {
			return err
		}
		for _, key := range keys {
			ready, err := newSigner(key)
			if err != nil {
				return err
			}
			next.signers = append(next.signers, ready)
		}
		return nil
	})
	slices.SortFunc(next.signers, func(a, b signer) int { return a.from.Compare(b.from) })
	if last := s.Current(); slices.EqualFunc(last.signers, next.signers, func(a, b signer) bool { return a.id == b.id }) {
		next.verified = last.verified
	}
	return next, err
}

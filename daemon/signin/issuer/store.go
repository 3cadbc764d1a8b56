package issuer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/internal/sockets"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// maxIssuers is the largest number of issuers in a namespace.
const maxIssuers = 256

// Sessions ends the sessions that an issuer's proofs have started.
type Sessions interface {
	EndUnless(ctx context.Context, issuer string, keeps func(subject string) bool) error
	EndByIssuer(ctx context.Context, principal identity.Principal, issuer string) error
}

// Config configures a Store. DB, Sessions, Audience and Clock are required.
type Config struct {
	DB       *kv.DB
	Sessions Sessions
	// Identities is needed for issuers that create people, or that demand that their people sign in only there.
	Identities *registry.Registry
	// Audience is the default audience of workloads' tokens.
	Audience string
	// PrivateNetworks are the addresses from which keys may be fetched, besides all public ones.
	PrivateNetworks []netip.Prefix
	// Proxy is the host:port of an HTTP proxy for the issuers outside PrivateNetworks, or empty.
	Proxy   string
	Network sockets.Network // optional; tests replace it
	// Leeway is the allowed difference between an issuer's clock and Clock.
	Leeway time.Duration
	Clock  func() time.Time
}

// Store registers issuers and verifies their proofs. It is safe for concurrent use.
type Store struct {
	cfg         Config
	keys        *keyCache
	refusals    refusalLog
	unknownKeys atomic.Uint64
}

// New returns a store.
func New(cfg Config) *Store {
	return &Store{cfg: cfg, keys: newKeyCache(fetcher{cfg.Network, cfg.PrivateNetworks, cfg.Proxy}, cfg.Clock),
		refusals: refusalLog{latest: map[ID]issuerRefusals{}}}
}

// Add registers an issuer, and returns it with its defaults and discovered addresses. It reads the issuer's keys once, so that a mistake
// appears now and not at the first sign-in. If the issuer exists and only its keys or their source differ, Add replaces those, and the sessions go on.
func (s *Store) Add(ctx context.Context, issuer Issuer) (*Issuer, error) {
	return s.put(ctx, issuer, func(_ *kv.Tx, stored *Issuer, next Issuer) error { return stored.takeKeysOf(next) })
}

// put stores an issuer. If it exists, update changes the stored one instead.
func (s *Store) put(ctx context.Context, issuer Issuer, update func(tx *kv.Tx, stored *Issuer, next Issuer) error) (*Issuer, error) {
	issuer.setDefaults(s.cfg.Audience)
	if err := issuer.validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if err := s.keys.limit.acquire(issuer.ID.Namespace); err != nil {
		return nil, err
	}
	defer s.keys.limit.release(issuer.ID.Namespace)
	if issuer.Preset != AppRole {
		if err := s.keys.fetcher.probe(ctx, &issuer); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
		}
	}
	issuer.AddedAt, issuer.Registration = s.cfg.Clock().UTC(), rand.Text()
	var stored *Issuer
	err := kvwrite.Update(ctx, s.cfg.DB, func(tx *kv.Tx) error {
		if issuer.AtEndpoint != (AtEndpoint{}) {
			if err := upgrade.Require(tx, version.Release0100, "an issuer with max_ttl, periodic or no_child_tokens"); err != nil {
				return err
			}
		}
		others, err := kvjson.List[*Issuer](tx, kv.K(issuerPrefix, issuer.ID.Namespace.String()))
		if err != nil {
			return err
		}
		if err := policy.CheckMappableTx(tx, issuer.groupsBeyond(others)); err != nil {
			return err
		}
		stored = &issuer
		switch at := slices.IndexFunc(others, func(other *Issuer) bool { return other.ID == issuer.ID }); {
		case at >= 0:
			stored = others[at]
			if err := issuer.checkBranch(stored); err != nil {
				return err
			}
			if err := update(tx, stored, issuer); err != nil {
				return err
			}
		case len(others) >= maxIssuers:
			return fmt.Errorf("%w: a namespace can have %d issuers", ErrTooMany, maxIssuers)
		case !issuer.HasLinks(): // an identity that is created later could have more rights than the caller
			if err := checkEnabled(tx, issuer.Identity); err != nil {
				return err
			}
			if err := issuer.checkBranch(nil); err != nil {
				return err
			}
		}
		return kvjson.Put(tx, issuerKey(issuer.ID), stored)
	})
	if err != nil {
		return nil, err
	}
	return stored, nil
}

// takeKeysOf replaces the keys or their source. It returns [ErrExists] unless that is the only difference. Other settings decide who has a
// session, so a change of them must end the sessions.
func (i *Issuer) takeKeysOf(next Issuer) error {
	isSame := func(a, b Condition) bool { return a.Claim == b.Claim && slices.Equal(a.Values, b.Values) }
	if i.Removing || i.Preset != next.Preset || i.URL != next.URL || i.Audience != next.Audience || i.Identity != next.Identity || i.TTL != next.TTL ||
		i.SingleUse != next.SingleUse || i.AccountClaim != next.AccountClaim || i.PublicClientSecret != next.PublicClientSecret ||
		!slices.EqualFunc(i.Conditions, next.Conditions, isSame) {
		return fmt.Errorf("%w: %s; only its keys can be replaced, so repeat its other settings, or add --replace", ErrExists, i.ID)
	}
	if i.AtEndpoint != next.AtEndpoint {
		return fmt.Errorf("%w: %s, with other settings for Vault's tokens; repeat them, or add --replace", ErrExists, i.ID)
	}
	if i.Preset == AppRole {
		return fmt.Errorf("%w: %s; to change its role ID, add --replace", ErrExists, i.ID)
	}
	if !i.People.equals(next.People) {
		return fmt.Errorf("%w: %s, with other settings for people; add --replace", ErrExists, i.ID)
	}
	if i.Keys == next.Keys && i.KeysURL == next.KeysURL && i.CA == next.CA {
		return fmt.Errorf("%w: %s, and it has these keys", ErrExists, i.ID)
	}
	i.Keys, i.KeysURL, i.CA = next.Keys, next.KeysURL, next.CA
	return nil
}

// Get returns an issuer, or [ErrNotFound].
func (s *Store) Get(ctx context.Context, id ID) (*Issuer, error) {
	return kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (*Issuer, error) { return GetTx(tx, id) })
}

// List returns the issuers of a namespace, sorted by name.
func (s *Store) List(ctx context.Context, namespace identity.Name) ([]*Issuer, error) {
	issuers, err := kvread.List[*Issuer](ctx, s.cfg.DB, kv.K(issuerPrefix, namespace.String()))
	slices.SortFunc(issuers, func(a, b *Issuer) int { return strings.Compare(a.ID.String(), b.ID.String()) })
	return issuers, err
}

// ListAll returns the issuers of all namespaces.
func (s *Store) ListAll(ctx context.Context) ([]*Issuer, error) {
	return kvread.List[*Issuer](ctx, s.cfg.DB, kv.K(issuerPrefix))
}

// ListForPeople returns the issuers at which people can sign in.
func (s *Store) ListForPeople(ctx context.Context) ([]*Issuer, error) {
	issuers, err := s.List(ctx, peopleNamespace())
	return slices.DeleteFunc(issuers, func(i *Issuer) bool { return i.Preset != OIDC || i.Removing }), err
}

// Remove stops an issuer's sign-ins, ends its sessions, and then deletes it with its links. The sessions may be too many for one
// transaction. After an interruption, the issuer is therefore still listed, and Remove can be repeated.
func (s *Store) Remove(ctx context.Context, id ID) error {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return err
	}
	var removed *Issuer
	err := kvwrite.Update(ctx, s.cfg.DB, func(tx *kv.Tx) (err error) {
		if removed, err = GetTx(tx, id); err != nil {
			return err
		}
		if err := s.changeAllLinked(tx, removed, (*registry.Identity).LoseProvider); err != nil {
			return err
		}
		if kvwrite.Rehearsal(ctx) != nil { // it ends here, and later steps must not find the issuer
			return deleteWithLinks(tx, id)
		}
		removed.Removing = true
		backup.Request(tx)
		return kvjson.Put(tx, issuerKey(id), removed)
	})
	if err != nil {
		return err
	}
	return kv.WrapPostCommitReadError(s.finishRemoval(ctx, removed)) // the sign-ins have stopped, so an error must not say that nothing changed
}

// finishRemoval ends the sessions of an issuer that accepts no more proofs, and deletes it with its links.
func (s *Store) finishRemoval(ctx context.Context, removed *Issuer) error {
	id := removed.ID
	if err := s.cfg.Sessions.EndUnless(ctx, id.String(), nil); err != nil {
		return fmt.Errorf("end the issuer's sessions: %w", err)
	}
	links, err := s.Links(ctx, id)
	if err != nil {
		return err
	}
	for some := range slices.Chunk(links, 200) {
		if err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return removed.rememberLinks(tx, some) }); err != nil {
			return err
		}
	}
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if current, err := GetTx(tx, id); err != nil || current.Registration != removed.Registration {
			return err // a parallel call may already have deleted the issuer
		}
		return deleteWithLinks(tx, id)
	})
}

func deleteWithLinks(tx *kv.Tx, id ID) error {
	links, err := LinksTx(tx, id)
	for _, link := range links {
		tx.Delete(linkKey(id, link.Account))
	}
	tx.Delete(issuerKey(id))
	return err
}

// DeleteExpired deletes the records of used tokens that no node accepts any more.
func (s *Store) DeleteExpired(ctx context.Context, now time.Time) error {
	limit := now.Add(-s.cfg.Leeway - time.Hour) // other nodes' clocks may be behind
	return kvwrite.DeleteIf(ctx, s.cfg.DB, kv.K(usedPrefix), func(used usedToken) bool { return used.Expires.Before(limit) })
}

func checkEnabled(tx *kv.Tx, p identity.Principal) error {
	_, err := registry.EnabledTx(tx, p)
	if errors.Is(err, registry.ErrEpoch) {
		return fmt.Errorf("%w: %s is disabled", ErrInvalid, p)
	}
	return err
}

// GetTx is [Store.Get] as part of a transaction.
func GetTx(tx *kv.Tx, id ID) (*Issuer, error) {
	return kvread.Require[*Issuer](tx, issuerKey(id), fmt.Errorf("%w: %s", ErrNotFound, id))
}

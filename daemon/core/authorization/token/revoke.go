package token

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// These functions return store keys. A revocation has one record. A token with limited uses has two: a use counter and its expiry time.

func revokedPrefix() kv.Key              { return kv.K("token-revoked") }
func revokedKey(scope, id string) kv.Key { return kv.K("token-revoked", scope, id) }
func counterExpiryPrefix() kv.Key        { return kv.K("token-counted") }
func counterExpiryKey(id string) kv.Key  { return kv.K("token-counted", id) }
func useCounterKey(id string) kv.Key     { return kv.K("token-uses", id) }

// CountUse counts one use of a token, if the token has a limited number of uses. It returns ErrUsedUp if no use is left. The
// cluster's state machine checks the limit, so it also holds for concurrent uses on several nodes.
func (s *Service) CountUse(ctx context.Context, claims Claims) error {
	if claims.MaxUses == 0 {
		return nil
	}
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		id, ends := claims.useCounter()
		tx.Add(useCounterKey(id), 1, int64(claims.MaxUses))
		return putExpiry(tx, counterExpiryKey(id), ends)
	})
	if errors.Is(err, kv.ErrLimit) {
		return ErrUsedUp
	}
	if err != nil {
		return fmt.Errorf("count a use of a token: %w", err)
	}
	return nil
}

// useCounter returns the ID under which the token's uses are counted, and how long the count is needed. A derived token shares the count of its
// oldest ancestor, which can outlive it.
func (c Claims) useCounter() (id string, ends time.Time) {
	if len(c.Ancestors) > 0 {
		return c.Ancestors[0], time.Unix(c.IssuedAt, 0).Add(MaxTTL)
	}
	return c.ID, c.ExpiresAt()
}

// checkUsesLeft returns ErrUsedUp if a token with these claims has no use left. It does not count a use.
func (s *Service) checkUsesLeft(ctx context.Context, claims Claims) error {
	if claims.MaxUses == 0 {
		return nil
	}
	return s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		id, _ := claims.useCounter()
		used, err := tx.Counter(useCounterKey(id))
		if err == nil && used >= int64(claims.MaxUses) {
			return ErrUsedUp
		}
		return err
	})
}

// revocationScope returns the scope of a revocation by this principal. An operator can revoke all tokens of its namespace, and an
// operator of `system` those of every namespace. Other principals can revoke only their own tokens.
func revocationScope(by identity.Principal) string {
	if by.Kind == identity.Operator {
		return by.Namespace.String()
	}
	return by.String()
}

// revocationScopesFor returns the scopes in which a revocation applies to the tokens of subject.
func revocationScopesFor(subject identity.Principal) [3]string {
	return [3]string{system, subject.Namespace.String(), subject.String()}
}

// revocation identifies a revoked token ID. It applies only to tokens within scope: "system" (all), a namespace or a principal.
type revocation struct{ scope, id string }

// CheckRevoked returns ErrRevoked if a revocation applies to the subject's token or lease with this ID.
func (s *Service) CheckRevoked(subject identity.Principal, id string) error {
	at := s.Current()
	if len(at.signers) == 0 { // without keys the node is sealed, and cannot read the revocations
		return keyring.ErrSealed
	}
	if at.marks == nil { // naming the scopes allocates memory
		return nil
	}
	for _, scope := range revocationScopesFor(subject) {
		if _, found := at.marks.revoked.Load(revocation{scope, id}); found {
			return ErrRevoked
		}
	}
	return nil
}

// RevokedIDs returns the revoked IDs that can belong to delegated tokens of a namespace's identities.
func (s *Service) RevokedIDs(namespace identity.Name) (ids []string) {
	at := s.Current()
	if at.marks == nil {
		return nil
	}
	for key := range at.marks.revoked.Range {
		revoked := key.(revocation)
		if kindOf(revoked.id) == Access {
			continue
		}
		owner, err := identity.ParsePrincipal(revoked.scope)
		if revoked.scope == system || revoked.scope == namespace.String() || err == nil && owner.Namespace == namespace && isIDOf(revoked.id, owner) {
			ids = append(ids, revoked.id)
		}
	}
	return ids
}

// system is the namespace whose operators can revoke the tokens of every namespace.
const system = "system"

// MaxRetention is how long the revocation of a lease and the mark of a deletion are kept. No lease may last longer.
const MaxRetention = 30 * 24 * time.Hour

// never is the expiry time of a revocation that is kept for good.
var never = time.Date(9999, time.January, 1, 0, 0, 0, 0, time.UTC)

// revocationExpiry returns until when a revocation that is made now is needed.
func revocationExpiry(id string, now time.Time) time.Time {
	switch kindOf(id) {
	case Access:
		return now.Add(MaxTTL)
	case Delegated:
		return never // what the token has signed still verifies after its expiry
	default:
		return now.Add(MaxRetention)
	}
}

// Revoke revokes a token or lease on every node, if the principal may revoke it (see revocationScope). On this node the token is invalid
// when Revoke returns.
//
// The ID's kind decides how long the revocation is kept. A second revocation never shortens the first, even if it comes from a node
// whose clock is slow.
func (s *Service) Revoke(ctx context.Context, by identity.Principal, id string) error {
	if raw, err := hex.DecodeString(id); err != nil || len(raw) != 16 || hex.EncodeToString(raw) != id {
		return fmt.Errorf("%w: an id must have 32 lower-case hexadecimal digits", ErrBadRequest)
	}
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		key, ends := revokedKey(revocationScope(by), id), revocationExpiry(id, s.cfg.Clock())
		if by.Kind == identity.Operator {
			backup.Request(tx)
		}
		text, _, err := tx.Get(key)
		if errors.Is(err, kv.ErrNotFound) {
			return putExpiry(tx, key, ends)
		}
		if err != nil {
			return err
		}
		if stored, err := parseExpiry(text); err != nil || !ends.After(stored) {
			return err
		}
		return putExpiry(tx, key, ends)
	})
	if err != nil {
		return fmt.Errorf("revoke a token: %w", err)
	}
	return kv.WrapPostCommitReadError(s.Reload(ctx))
}

// putExpiry stores a token's expiry time under key.
func putExpiry(tx *kv.Tx, key kv.Key, ends time.Time) error {
	text, err := ends.UTC().MarshalText()
	if err != nil {
		return fmt.Errorf("encode a token's expiry time: %w", err)
	}
	tx.Put(key, text)
	return nil
}

func parseExpiry(text []byte) (ends time.Time, err error) {
	if err := ends.UnmarshalText(text); err != nil {
		return time.Time{}, fmt.Errorf("cannot parse the stored expiry time of a token: %w", err)
	}
	return ends, nil
}

// FindRevocations reports the tokens and leases that were revoked between two states. It omits those that had expired by then.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	err := later.EachChanged(revokedPrefix(), earlier, func(item kv.Item, _ []byte) error {
		report("token or lease "+idIn(item.Key), "was revoked")
		return nil
	})
	return errors.Join(err, later.EachChanged(deletedPrefix(), earlier, func(item kv.Item, _ []byte) error {
		if parts := item.Key.Parts(); len(parts) == 4 {
			report("the tokens and leases for "+parts[1]+" "+parts[2]+"/"+parts[3], "ended when it was deleted")
		}
		return nil
	}))
}

// KeepRevocations adds to a restored state the revocations of single tokens and leases that another state has.
func KeepRevocations(ctx context.Context, m backup.Merge) error {
	keys, err := kvwrite.CopyMissing(ctx, m.Restored, m.Other, revokedPrefix())
	for _, key := range keys {
		m.Report("token or lease "+idIn(key), "was revoked")
	}
	return err
}

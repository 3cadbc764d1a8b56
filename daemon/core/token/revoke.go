package token

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/kvwrite"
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
	if len(at.revoked) == 0 { // naming the scopes allocates memory
		return nil
	}
	for _, scope := range revocationScopesFor(subject) {
		if _, found := at.revoked[revocation{scope, id}]; found {
			return ErrRevoked
		}
	}
	return nil
}

// RevokedIDs returns the revoked IDs that can belong to tokens of a namespace's identities.
func (s *Service) RevokedIDs(namespace identity.Name) (ids []string) {
	for revoked := range s.Current().revoked {
		owner, err := identity.ParsePrincipal(revoked.scope)
		if revoked.scope == system || revoked.scope == namespace.String() || err == nil && owner.Namespace == namespace && isIDOf(revoked.id, owner) {
			ids = append(ids, revoked.id)
		}
	}
	return ids
}

// system is the namespace whose operators can revoke the tokens of every namespace.
const system = "system"

// Revoke revokes a token on every node, if the principal may revoke it (see revocationScope). On this node the token is invalid
// when Revoke returns.
//
// The revocation is kept until every token that was issued by now has expired, which takes at most MaxTTL. The caller cannot
// give an expiry time, because the token would become valid again if that time were too early. A second revocation never
// shortens the first, even if it comes from a node whose clock is slow.
func (s *Service) Revoke(ctx context.Context, by identity.Principal, id string) error {
	return s.RevokeWithRetention(ctx, by, id, MaxTTL)
}

// MaxRetention is how long a revocation must be kept if its ID may be that of a lease.
const MaxRetention = 30 * 24 * time.Hour

// RevokeWithRetention revokes a token or a lease by its ID. The revocation is kept for lifetime, so the token or lease must expire within that time.
func (s *Service) RevokeWithRetention(ctx context.Context, by identity.Principal, id string, lifetime time.Duration) error {
	if raw, err := hex.DecodeString(id); err != nil || len(raw) != 16 || hex.EncodeToString(raw) != id {
		return fmt.Errorf("%w: an id must have 32 lower-case hexadecimal digits", ErrBadRequest)
	}
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		key, ends := revokedKey(revocationScope(by), id), s.cfg.Clock().Add(lifetime)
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

// Sweep deletes expired records, and rotates old keys. It ignores errors, because the next sweep tries again.
func (s *Service) Sweep(ctx context.Context) {
	if len(s.Current().signers) == 0 {
		return
	}
	bounded, cancel := context.WithTimeout(ctx, SweepInterval/2)
	defer cancel()
	_ = rotate(bounded, s.cfg.DB, s.cfg.Clock(), false)
	_ = s.deleteAllExpired(bounded)
}

// keepExpired is how long a token's records are kept after its expiry time, by the clock of the node that deletes them. Each
// node's clock is within maxLeeway of the majority's, so two clocks differ by at most 2*maxLeeway. Three delays add up:
//   - The node that stored the expiry time may be behind the node that issued the token: 2*maxLeeway.
//   - The node that deletes the records may be ahead of a node that verifies the token: 2*maxLeeway.
//   - A verifying node accepts a token for maxLeeway after its expiry.
const keepExpired = (2 + 2 + 1) * maxLeeway

// maxDeletesPerTransaction is how many records one transaction of deleteAllExpired deletes.
const maxDeletesPerTransaction = 512

// deleteAllExpired deletes the revocations and use counters of tokens that no node accepts any more. It searches for them in a
// read-only view, so that new revocations do not conflict with it, and checks each one again in the transaction that deletes
// it.
func (s *Service) deleteAllExpired(ctx context.Context) error {
	limit := s.cfg.Clock().Add(-keepExpired)
	var expired []kv.Key
	err := s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		for _, prefix := range []kv.Key{revokedPrefix(), counterExpiryPrefix()} {
			for item, err := range tx.Scan(prefix) {
				if err != nil {
					return err
				}
				if ends, err := parseExpiry(item.Value); err != nil {
					return err
				} else if ends.Before(limit) {
					expired = append(expired, item.Key)
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, s.cfg.DB, expired, maxDeletesPerTransaction, func(tx *kv.Tx, key kv.Key) error { return deleteExpired(tx, key, limit) })
}

// deleteExpired deletes the record at key if its token expired before limit. If the record is a use counter's expiry time, it deletes the counter too.
func deleteExpired(tx *kv.Tx, key kv.Key, limit time.Time) error {
	text, _, err := tx.Get(key)
	if errors.Is(err, kv.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if ends, err := parseExpiry(text); err != nil || !ends.Before(limit) {
		return err
	}
	tx.Delete(key)
	if parts := key.Parts(); key.Under(counterExpiryPrefix()) {
		tx.DropCounter(useCounterKey(parts[len(parts)-1]))
	}
	return nil
}

// FindRevocations reports the tokens and leases that were revoked between two states. It omits those that had expired by then.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	err := later.EachChanged(revokedPrefix(), earlier, func(item kv.Item, _ []byte) error {
		parts := item.Key.Parts()
		report("token or lease "+parts[len(parts)-1], "was revoked")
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
func KeepRevocations(ctx context.Context, restored *kv.DB, other *kv.Tx, report func(object, change string)) error {
	keys, err := kvwrite.CopyMissing(ctx, restored, other, revokedPrefix())
	for _, key := range keys {
		parts := key.Parts()
		report("token or lease "+parts[len(parts)-1], "was revoked")
	}
	return err
}

package token

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
)

// Sweep deletes expired records, and rotates old keys. It ignores errors, because the next sweep tries again.
func (s *Service) Sweep(ctx context.Context) {
	if len(s.Current().signers) == 0 {
		return
	}
	bounded, cancel := context.WithTimeout(ctx, SweepInterval/2)
	defer cancel()
	_ = s.cfg.DB.Update(bounded, func(tx *kv.Tx) error { return rotate(tx, s.cfg.Clock(), s.cfg.SteadyClock(), false) })
	_ = s.deleteAllExpired(bounded)
	_ = s.forgetOldDeletions(bounded)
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
	limit := s.cfg.SteadyClock().Add(-keepExpired)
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
	var delegators []identity.Principal
	if s.cfg.Delegators != nil && slices.ContainsFunc(expired, func(key kv.Key) bool { return kindOf(idIn(key)) == Unmarked }) {
		delegators, err = kvread.View(ctx, s.cfg.DB, s.cfg.Delegators)
		if err != nil {
			return err
		}
	}
	return kvwrite.Each(ctx, s.cfg.DB, expired, maxDeletesPerTransaction, func(tx *kv.Tx, key kv.Key) error {
		if key.Under(revokedPrefix()) && mayBeDelegated(idIn(key), delegators) {
			return putExpiry(tx, key, never)
		}
		return deleteExpired(tx, key, limit)
	})
}

// idIn returns the ID in the key of a revocation or a use counter.
func idIn(key kv.Key) string {
	parts := key.Parts()
	return parts[len(parts)-1]
}

// mayBeDelegated reports whether an expired revocation must stay. Releases before 0.7.0 let all revocations expire, and their IDs show
// only the owner.
func mayBeDelegated(id string, delegators []identity.Principal) bool {
	if kind := kindOf(id); kind != Unmarked {
		return kind == Delegated
	}
	return slices.ContainsFunc(delegators, func(owner identity.Principal) bool { return isIDOf(id, owner) })
}

// deleteExpired deletes the record at key if its token expired before limit. If the record is a use counter's expiry time,
// it deletes the counter too.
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
	if key.Under(counterExpiryPrefix()) {
		tx.DropCounter(useCounterKey(idIn(key)))
	}
	return nil
}

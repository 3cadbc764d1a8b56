package session

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// SweepInterval is how often the leader should call [Store.Sweep].
const SweepInterval = time.Minute

// deletionsPerBatch keeps a transaction well below kv.MaxOperations.
const deletionsPerBatch = 512

// End ends the session of a key. It does nothing if this node knows no such session.
func (s *Store) End(ctx context.Context, p identity.Principal, key registry.KeyHash) error {
	return s.deleteBatch(ctx, []kv.Key{recordKey(sessionPrefix, p, key)}, func(record) bool { return true })
}

// EndUnless ends the sessions that began with a proof from the issuer, except those whose subject keeps accepts. keeps may be nil.
// After an error, some of them may remain: call it again.
func (s *Store) EndUnless(ctx context.Context, issuer string, keeps func(subject string) bool) error {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return err
	}
	return s.deleteAll(ctx, func(r record) bool { return r.SignIn.Issuer == issuer && (keeps == nil || !keeps(r.SignIn.Subject)) })
}

// EndByIssuer ends the sessions that one identity started through an issuer.
func (s *Store) EndByIssuer(ctx context.Context, p identity.Principal, issuer string) error {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return err
	}
	return s.deleteAll(ctx, func(r record) bool { return r.Principal == p && r.SignIn.Issuer == issuer })
}

// EndByFactor ends an operator's sessions that began with the named security key or authenticator app. The zero name selects all factors.
// The operator's other sessions and certificates lose their recent second factor, because they do not record which key or app was presented.
func (s *Store) EndByFactor(ctx context.Context, p identity.Principal, name identity.Name) error {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return err
	}
	err := s.deleteAll(ctx, func(r record) bool {
		return r.Principal == p && isWarderFactor(r.SignIn.Method) && (name.IsZero() || r.SignIn.Subject == name.String())
	})
	return errors.Join(err, s.clearSecondFactors(ctx, p), s.cfg.DB.DeleteIf(ctx, kv.K(factorPrefix, p.String()), func([]byte) bool { return true }))
}

// isWarderFactor reports whether kind names a factor that Warder verifies itself. Issuers report all other factors.
func isWarderFactor(kind string) bool {
	return kind == identity.MethodSecurityKey || kind == identity.MethodTOTP
}

// clearSecondFactors removes the time of the last second factor from each session of an operator.
// It also removes the factors that the operator presented after the sign-in.
func (s *Store) clearSecondFactors(ctx context.Context, p identity.Principal) error {
	keys, err := s.findAll(ctx, func(r record) bool { return r.Principal == p && !r.SignIn.SecondFactorTime.IsZero() })
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, s.cfg.DB, keys, 1, func(tx *kv.Tx, key kv.Key) error {
		r, err := get(tx, key)
		if err != nil || !r.exists() {
			return err
		}
		r.SignIn.SecondFactorTime = time.Time{}
		r.SignIn.Factors = slices.DeleteFunc(r.SignIn.Factors, func(kind string) bool { return isWarderFactor(kind) && kind != r.SignIn.Method })
		return kvjson.Put(tx, key, r)
	})
}

// Sweep deletes the records that have expired, and those of revoked or disabled identities.
func (s *Store) Sweep(ctx context.Context, now time.Time) error {
	ended := func(r record) bool {
		known, _ := s.cfg.Registry.Lookup(r.Principal)
		return now.After(r.Ends) || r.Epoch < known.Epoch
	}
	return errors.Join(s.deleteAll(ctx, ended), kvwrite.DeleteIf(ctx, s.cfg.DB, kv.K(factorPrefix), ended))
}

// findAll returns the keys of the sessions that match.
func (s *Store) findAll(ctx context.Context, matches func(record) bool) ([]kv.Key, error) {
	var keys []kv.Key
	err := s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		for item, err := range tx.Scan(kv.K(sessionPrefix)) {
			if err != nil {
				return err
			}
			if r, err := kvjson.Decode[record](item.Value); err == nil && matches(r) { // an unreadable record authenticates nobody
				keys = append(keys, item.Key)
			}
		}
		return nil
	})
	return keys, err
}

// deleteAll deletes the sessions that match.
// It searches in a separate read-only transaction, so that new sessions do not conflict with the deletions.
func (s *Store) deleteAll(ctx context.Context, matches func(record) bool) error {
	keys, err := s.findAll(ctx, matches)
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(keys, deletionsPerBatch) {
		if err := s.deleteBatch(ctx, batch, matches); err != nil {
			return err
		}
	}
	return nil
}

// deleteBatch deletes those of the sessions that still match, and lowers the counters of their identities.
func (s *Store) deleteBatch(ctx context.Context, keys []kv.Key, matches func(record) bool) error {
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		deleted := map[identity.Principal]int64{}
		for _, key := range keys {
			r, err := get(tx, key)
			if err != nil {
				return err
			}
			if r.exists() && matches(r) {
				tx.Delete(key)
				deleted[r.Principal]++
			}
		}
		for p, count := range deleted {
			tx.Add(countKey(p), -count, kv.NoLowerLimit)
		}
		return nil
	})
}

// FindRevocations reports the sessions that were ended between two states, and whose certificates have not expired yet.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(sessionPrefix), later, func(item kv.Item, _ []byte) error {
		before, err := kvjson.Decode[record](item.Value)
		if err != nil {
			return err
		}
		after, err := get(later, item.Key)
		if err == nil && after.ID != before.ID && time.Now().Before(before.Ends) {
			report("session of "+before.Principal.String(), "was ended")
		}
		return err
	})
}

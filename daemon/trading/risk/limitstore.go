package risk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// LimitStore stores limits, and checks new ones against their exchange.
type LimitStore struct {
	db          *kv.DB
	rules       *Rulebook
	accounts    *Accounts
	quotas      *Quotas
	checkTimers func(context.Context, credential.Handle, []accountspec.Timer) error
}

// Set stores a limit, and replaces an existing one with the same credential and identity. If expected is not nil, the stored limit must
// have that revision, or must not exist if it is 0; otherwise the error is [kv.ErrConflict]. Call [Limit.FitTo] first.
func (s *LimitStore) Set(ctx context.Context, l Limit, expected *uint64) (Limit, error) {
	if err := l.validate(); err != nil {
		return Limit{}, err
	}
	err := kvwrite.Update(ctx, s.db, func(tx *kv.Tx) error { return setLimit(tx, l, expected) })
	s.rules.reloadAndLog(ctx)
	if err != nil {
		return Limit{}, fmt.Errorf("limit of %s: %w", l.limitScope(), err)
	}
	stored, err := s.Get(ctx, l.Credential, l.Identity)
	return stored, kv.WrapPostCommitReadError(err)
}

// CreateLimitTx is [LimitStore.Set] for a new limit, as part of a transaction. Call [Rulebook.Reload] after the transaction.
func CreateLimitTx(tx *kv.Tx, l Limit) error {
	if err := l.validate(); err != nil {
		return err
	}
	return setLimit(tx, l, new(uint64))
}

func setLimit(tx *kv.Tx, l Limit, expected *uint64) error {
	l.KnowsEffects = true
	key := l.limitScope().key(limitPrefix)
	if expected != nil {
		tx.ExpectRevision(key, *expected)
	}
	_, _, err := tx.Get(key)
	if errors.Is(err, kv.ErrNotFound) {
		err = checkLimitCount(tx, l.Credential.Namespace)
	}
	if err != nil {
		return err
	}
	return putLimit(tx, l)
}

// checkLimitCount returns ErrTooMany if a namespace can have no more limits.
func checkLimitCount(tx *kv.Tx, namespace identity.Name) error {
	all, err := kvread.Collect(tx.Scan(kv.K(limitPrefix, namespace.String())), func(item kv.Item) (kv.Key, error) { return item.Key, nil })
	if len(all) >= MaxLimits {
		return fmt.Errorf("%w: the namespace %s has %d limits; delete some first", ErrTooMany, namespace, len(all))
	}
	return err
}

// Delete deletes a limit, or returns [ErrNotFound].
func (s *LimitStore) Delete(ctx context.Context, of credential.Handle, who identity.Principal) error {
	o := limitScope{of, who}
	err := kvwrite.Update(ctx, s.db, func(tx *kv.Tx) error {
		if _, _, err := tx.Get(o.key(limitPrefix)); err != nil {
			return err
		}
		tx.Delete(o.key(limitPrefix))
		tx.Delete(o.key(usagePrefix))
		tx.Delete(o.key(cancelsPrefix))
		return nil
	})
	s.rules.reloadAndLog(ctx)
	if errors.Is(err, kv.ErrNotFound) {
		return fmt.Errorf("%w: %s has no limit", ErrNotFound, o)
	}
	return err
}

// List returns the limits of a namespace, sorted by credential and identity.
func (s *LimitStore) List(ctx context.Context, namespace identity.Name) ([]Limit, error) {
	found, err := s.list(ctx, kv.K(limitPrefix, namespace.String()))
	for i := 0; i < len(found) && err == nil; i++ {
		err = s.quotas.fillUsage(ctx, &found[i])
	}
	return found, err
}

// Old returns the limits of all namespaces that are stored in the format of release 0.1.0, without their usage.
func (s *LimitStore) Old(ctx context.Context) ([]Limit, error) {
	all, err := s.All(ctx)
	return slices.DeleteFunc(all, func(l Limit) bool { return l.KnowsEffects }), err
}

// All returns the limits of all namespaces without their usage. Those of one credential follow each other.
func (s *LimitStore) All(ctx context.Context) ([]Limit, error) {
	return s.list(ctx, kv.K(limitPrefix))
}

func (s *LimitStore) list(ctx context.Context, prefix kv.Key) ([]Limit, error) {
	return kvwrite.View(ctx, s.db, func(tx *kv.Tx) ([]Limit, error) { return readLimits(tx, prefix) })
}

// LimitsIn returns the limits of a credential as a transaction sees them, without their usage.
func LimitsIn(tx *kv.Tx, of credential.Handle) ([]Limit, error) {
	return readLimits(tx, kv.K(limitPrefix, of.Namespace.String(), of.Name.String()))
}

// Get returns one limit, or [ErrNotFound].
func (s *LimitStore) Get(ctx context.Context, of credential.Handle, who identity.Principal) (l Limit, err error) {
	o := limitScope{of, who}
	err = s.db.View(ctx, func(tx *kv.Tx) error {
		text, revision, err := tx.Get(o.key(limitPrefix))
		if err != nil {
			return err
		}
		l, err = decodeLimit(text, revision)
		return err
	})
	if errors.Is(err, kv.ErrNotFound) {
		return l, fmt.Errorf("%w: %s has no limit", ErrNotFound, o)
	} else if err != nil {
		return l, err
	}
	err = s.quotas.fillUsage(ctx, &l)
	return l, err
}

// readLimits returns the limits below a key prefix, sorted by credential and identity.
func readLimits(tx *kv.Tx, prefix kv.Key) ([]Limit, error) {
	found, err := kvread.Collect(tx.Scan(prefix), func(item kv.Item) (Limit, error) { return decodeLimit(item.Value, item.Rev) })
	slices.SortFunc(found, func(a, b Limit) int { return strings.Compare(a.limitScope().String(), b.limitScope().String()) })
	return found, err
}

// WithPairs returns a limit that knows all spellings of its symbols, as a stored one does.
func (l Limit) WithPairs() Limit {
	for _, name := range l.Symbols {
		l.pairs = append(l.pairs, symbol.ParseEntry(name))
	}
	return l
}

var errMisfit = problem.Public(problem.IllegalState, "nothing was changed, because a trading limit would refuse orders with that profile",
	problem.Hint("first change the limit with warder limit set, or choose another version"))

// CheckMove returns an error if a limit of a credential needs something that its present profile describes, and the next one does not.
func (s *LimitStore) CheckMove(ctx context.Context, of credential.Handle, present, next *broker.Profile) error {
	limits, err := s.List(ctx, of.Namespace)
	for _, l := range limits {
		if before := l; l.Credential != of || before.FitTo(present) != nil { // FitTo changes its limit
			continue
		}
		if misfit := l.FitTo(next); misfit != nil {
			return fmt.Errorf("%w: %s", errMisfit, misfit.Error())
		}
	}
	return err
}

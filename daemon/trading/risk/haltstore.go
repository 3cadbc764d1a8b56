package risk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/symbol"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// HaltStore sets and ends halts.
type HaltStore struct {
	db     *kv.DB
	rules  *Rulebook
	node   string
	clock  func() time.Time
	logger *slog.Logger

	local   *localHalts
	merging sync.Mutex // held while local halts are replicated
}

// HaltForClosing makes sure that entries in a scope stay halted until an operator resumes. It never weakens a halt.
func (s *HaltStore) HaltForClosing(ctx context.Context, h Halt) (Halt, error) {
	known, err := s.rules.known(ctx)
	if err != nil {
		return Halt{}, err
	}
	for _, stored := range known.halts {
		if stored.Scope.IsSame(h.Scope) && stored.ByAlert == "" {
			return stored, nil
		}
	}
	h.ReduceOnly = true
	return s.Halt(ctx, h)
}

// AllowExits makes the halt of exactly this scope reduce-only, without a moment in which entries pass.
func (s *HaltStore) AllowExits(ctx context.Context, scope Scope) (Halt, error) {
	if s.isRootAlone(ctx) {
		return s.resumeLocally(ctx, scope, true)
	}
	return s.changeHalt(ctx, scope, func(h *Halt) { h.ReduceOnly = true })
}

// IsClosingDue reports whether a halt waits for its positions to be closed, and its limit still asks for that.
func (s *HaltStore) IsClosingDue(h Halt) bool {
	return h.ClosingDue && s.rules.closesOnLoss(credential.Handle{Namespace: h.Scope.Namespace, Name: h.Scope.Credential})
}

// NoteClosed notes that the positions are closed that a loss limit has asked to close with its halt at a time.
func (s *HaltStore) NoteClosed(ctx context.Context, scope Scope, at time.Time) error {
	_, err := s.changeHalt(ctx, scope, func(h *Halt) {
		if h.ClosingDue && h.At.Equal(at) {
			h.ClosingDue, h.Reason = false, FitReason(h.Reason+"; the positions were closed")
		}
	})
	return err
}

func (s *HaltStore) changeHalt(ctx context.Context, scope Scope, change func(*Halt)) (changed Halt, err error) {
	if err := s.mergeLocalHalts(ctx); err != nil {
		return changed, err
	}
	err = s.db.Update(ctx, func(tx *kv.Tx) error {
		all, err := HaltsIn(tx)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(all, func(h Halt) bool { return h.Scope.IsSame(scope) })
		if at < 0 {
			return fmt.Errorf("%w: no halt has the scope: %s", ErrNotFound, scope)
		}
		changed = all[at]
		change(&changed)
		return putHalt(tx, changed)
	})
	s.rules.reloadAndLog(ctx)
	return changed, err
}

// Halt stops trading in a scope on every node. A disconnected node passes at most exits once its data counts as stale. A second halt of the
// same scope replaces the first; if the second is weaker, the error is [ErrExists]. On a node without quorum, root gets a local halt.
func (s *HaltStore) Halt(ctx context.Context, h Halt) (Halt, error) {
	if err := h.Scope.Check(); err != nil {
		return Halt{}, err
	}
	if h.Reason == "" || len(h.Reason) > MaxReason || strings.ContainsFunc(h.Reason, unicode.IsControl) {
		return Halt{}, fmt.Errorf("%w: the reason of a halt must be one line of 1 to %d bytes", ErrInvalid, MaxReason)
	}
	h.At, h.Reason = s.clock().UTC().Truncate(time.Second), FitReason(h.Reason) // Unicode has further line ends
	err := s.storeHalt(ctx, &h)
	s.rules.reloadAndLog(context.WithoutCancel(ctx))
	return h, err
}

func (s *HaltStore) replicateHalt(ctx context.Context, h *Halt) error {
	return s.db.Update(ctx, func(tx *kv.Tx) error {
		all, err := HaltsIn(tx)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(all, func(other Halt) bool { return other.Scope.IsSame(h.Scope) })
		switch {
		case at < 0 && len(all) >= MaxHalts:
			return fmt.Errorf("%w: there are %d halts; resume some first", ErrTooMany, len(all))
		case at >= 0 && h.ReduceOnly && !all[at].ReduceOnly:
			return fmt.Errorf("%w: trading is halted completely for %s; to allow orders that reduce positions, resume it with --exits-only",
				ErrExists, h.Scope)
		case at >= 0:
			h.ByLossLimit, h.ByDrawdown, h.ClosingDue = all[at].ByLossLimit, all[at].ByDrawdown, all[at].ClosingDue
			was, is := symbol.Parse(all[at].Scope.Symbol), symbol.Parse(h.Scope.Symbol)
			if was.Rest == "" && was.Quote != "" && was.Base+was.Quote != is.Base+is.Quote {
				h.Scope.Symbol = all[at].Scope.Symbol // the same letters with other separators would name fewer markets
			}
			if err := deleteHalt(tx, all[at]); err != nil { // another spelling has another key
				return err
			}
		}
		return putHalt(tx, *h)
	})
}

// Resume ends the halt of exactly this scope, or returns [ErrNotFound]. Other halts may still apply to the same orders. On a node without
// quorum, root can end only a local halt.
func (s *HaltStore) Resume(ctx context.Context, scope Scope) error {
	if scope.Symbol != "" && normalizeSymbol(scope.Symbol) == "" { // it would end the halt of all symbols
		return fmt.Errorf("%w: the symbol %q has no letter or digit", ErrInvalid, scope.Symbol)
	}
	if s.isRootAlone(ctx) {
		_, err := s.resumeLocally(ctx, scope, false)
		return err
	}
	if err := s.mergeLocalHalts(ctx); err != nil { // otherwise a local halt would outlast its end
		return err
	}
	err := s.db.Update(ctx, func(tx *kv.Tx) error {
		all, err := HaltsIn(tx)
		if err != nil {
			return err
		}
		all = slices.DeleteFunc(all, func(h Halt) bool { return !h.Scope.IsSame(scope) })
		if len(all) == 0 {
			return fmt.Errorf("%w: no halt has the scope: %s", ErrNotFound, scope)
		}
		for _, h := range all {
			err = errors.Join(err, deleteHalt(tx, h))
		}
		return err
	})
	s.rules.reloadAndLog(ctx)
	return err
}

// All returns all halts, the oldest first.
func (s *HaltStore) All() []Halt { return s.rules.last().halts }

// HaltForAlert halts a scope as reduce-only. It never changes an existing halt: the error then wraps [ErrExists], unless the halt is
// this alert's.
// It leaves half of [MaxHalts] to operators.
func (s *HaltStore) HaltForAlert(ctx context.Context, scope Scope, alert, reason string) error {
	if scope.Credential.IsZero() && scope.Identity == (identity.Principal{}) {
		return fmt.Errorf("%w: an alert can halt only an identity or a credential", ErrInvalid)
	}
	h := Halt{Scope: scope, ReduceOnly: true, Reason: FitReason(reason), At: s.clock().UTC().Truncate(time.Second), ByAlert: alert}
	err := s.db.Update(ctx, func(tx *kv.Tx) error {
		all, err := HaltsIn(tx)
		at := slices.IndexFunc(all, func(other Halt) bool { return other.Scope.IsSame(scope) })
		switch {
		case err != nil || at >= 0 && all[at].ByAlert == alert:
			return err
		case at >= 0:
			return fmt.Errorf("%w: %s", ErrExists, scope)
		case len(all) >= MaxHalts/2:
			return fmt.Errorf("%w: there are %d halts", ErrTooMany, len(all))
		}
		return putHalt(tx, h)
	})
	s.rules.reloadAndLog(ctx)
	return err
}

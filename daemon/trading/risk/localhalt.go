package risk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"warder/cluster"
	"warder/daemon/core/base/problem"
	"warder/daemon/trading/outage"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
)

// localHalts are the halts that root has stored on this node while it had no quorum. They apply here until the cluster has them.
type localHalts struct {
	mu  sync.Mutex
	all []Halt // guarded by mu
	err error  // why the file could not be read; every order is then refused
}

const localHaltsName = "halts"

var errHaltNeedsQuorum = problem.Public(problem.IllegalState, "a node without quorum can change only its own halts")

func (l *localHalts) list() ([]Halt, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.all), l.err
}

// storeHalt stores a halt in the cluster. For root, it stores a local one if the cluster cannot be changed.
func (s *HaltStore) storeHalt(ctx context.Context, h *Halt) error {
	state := s.rules.outage
	if !state.Allows(ctx, 0) {
		return s.replicateHalt(ctx, h)
	}
	if !state.IsSeparated() {
		limited, cancel := state.UntilSeparated(ctx)
		defer cancel()
		err := s.replicateHalt(limited, h)
		if err == nil || limited.Err() == nil && !errors.Is(err, cluster.ErrOutcomeUnknown) && !errors.Is(err, cluster.ErrClock) {
			return err
		}
	}
	h.IsLocal = true
	s.local.mu.Lock()
	defer s.local.mu.Unlock()
	isSame := func(other Halt) bool { return other.Scope.IsSame(h.Scope) }
	switch known := slices.Concat(s.All(), s.local.all); {
	case s.local.err != nil:
		return s.local.err
	case h.ReduceOnly && slices.ContainsFunc(known, func(other Halt) bool { return isSame(other) && !other.ReduceOnly }):
		return fmt.Errorf("%w: trading is halted completely for %s; if only this node has that halt, resume it with --exits-only", ErrExists, h.Scope)
	case len(s.local.all) >= MaxHalts:
		return fmt.Errorf("%w: this node has %d halts of its own", ErrTooMany, len(s.local.all))
	}
	s.local.all = append(slices.DeleteFunc(s.local.all, isSame), *h)
	if err := outage.Save(state, localHaltsName, s.local.all); err != nil { // a full disk must not keep root from halting
		s.logger.ErrorContext(ctx, "cannot store a local halt; it applies, but a restart without quorum would end it", "error", err)
	}
	return nil
}

// isRootAlone reports whether root calls a node without quorum.
func (s *HaltStore) isRootAlone(ctx context.Context) bool {
	return s.rules.outage.IsSeparated() && s.rules.outage.Allows(ctx, 0)
}

// resumeLocally ends the local halt of a scope, or with exitsOnly makes it reduce-only. It changes nothing if the cluster's halt of the same
// scope would still refuse what the caller wants to allow.
func (s *HaltStore) resumeLocally(ctx context.Context, scope Scope, exitsOnly bool) (Halt, error) {
	s.merging.Lock() // so that the cluster does not get the earlier form afterwards
	defer s.merging.Unlock()
	known, err := s.rules.known(ctx)
	if err != nil {
		return Halt{}, err
	}
	isSame := func(h Halt) bool { return h.Scope.IsSame(scope) }
	shared := slices.IndexFunc(known.halts, func(h Halt) bool { return isSame(h) && !h.IsLocal })
	if shared >= 0 && (!exitsOnly || !known.halts[shared].ReduceOnly) {
		return Halt{}, fmt.Errorf("%w: the whole cluster has the halt of %s; to get out meanwhile, run warder close --socket", errHaltNeedsQuorum, scope)
	}
	defer s.rules.reloadAndLog(context.WithoutCancel(ctx))
	s.local.mu.Lock()
	defer s.local.mu.Unlock()
	all := slices.Clone(s.local.all)
	at := slices.IndexFunc(all, isSame)
	if at < 0 && shared >= 0 {
		return known.halts[shared], nil
	} else if at < 0 {
		return Halt{}, fmt.Errorf("%w: no halt has the scope: %s", ErrNotFound, scope)
	}
	all[at].ReduceOnly, all[at].IsLocal = true, true
	changed := all[at]
	if !exitsOnly {
		all = slices.Delete(all, at, at+1)
	}
	if err := outage.Save(s.rules.outage, localHaltsName, all); err != nil {
		return Halt{}, fmt.Errorf("store the local halts: %w", err)
	}
	s.local.all = all
	return changed, nil
}

// replicateLocalHalts makes the local halts apply on all nodes, as soon as this one has a quorum. It returns when ctx ends.
func (s *HaltStore) replicateLocalHalts(ctx context.Context) {
	for wait.Sleep(ctx, wait.UntilTick(timing.Tick)) == nil {
		_ = s.mergeLocalHalts(ctx) // they stay in force here, and the next tick tries again
	}
}

func (s *HaltStore) mergeLocalHalts(ctx context.Context) error {
	s.merging.Lock()
	defer s.merging.Unlock()
	halts, _ := s.local.list()
	if len(halts) == 0 || s.rules.outage.IsSeparated() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Store)
	defer cancel()
	defer s.rules.reloadAndLog(context.WithoutCancel(ctx))
	for _, h := range halts {
		replicated := h
		replicated.IsLocal = false
		if err := s.replicateHalt(ctx, &replicated); err != nil && !errors.Is(err, ErrExists) {
			return err
		}
		s.local.mu.Lock()
		s.local.all = slices.DeleteFunc(s.local.all, func(other Halt) bool { return other == h })
		err := outage.Save(s.rules.outage, localHaltsName, s.local.all)
		s.local.mu.Unlock()
		if err != nil {
			return err
		}
	}
	return nil
}

package risk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"warder/cluster"
	"warder/daemon/core/problem"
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
func (c *Controls) storeHalt(ctx context.Context, h *Halt) error {
	state := c.cfg.Outage
	if !state.Allows(ctx, 0) {
		return c.replicateHalt(ctx, h)
	}
	if !state.IsSeparated() {
		limited, cancel := state.UntilSeparated(ctx)
		defer cancel()
		err := c.replicateHalt(limited, h)
		if err == nil || limited.Err() == nil && !errors.Is(err, cluster.ErrOutcomeUnknown) && !errors.Is(err, cluster.ErrClock) {
			return err
		}
	}
	h.IsLocal = true
	c.local.mu.Lock()
	defer c.local.mu.Unlock()
	isSame := func(other Halt) bool { return other.Scope.IsSame(h.Scope) }
	switch known := slices.Concat(c.Halts(), c.local.all); {
	case c.local.err != nil:
		return c.local.err
	case h.ReduceOnly && slices.ContainsFunc(known, func(other Halt) bool { return isSame(other) && !other.ReduceOnly }):
		return fmt.Errorf("%w: trading is halted completely for %s; if only this node has that halt, resume it with --exits-only", ErrExists, h.Scope)
	case len(c.local.all) >= MaxHalts:
		return fmt.Errorf("%w: this node has %d halts of its own", ErrTooMany, len(c.local.all))
	}
	c.local.all = append(slices.DeleteFunc(c.local.all, isSame), *h)
	if err := outage.Save(state, localHaltsName, c.local.all); err != nil { // a full disk must not keep root from halting
		c.cfg.Logger.ErrorContext(ctx, "cannot store a local halt; it applies, but a restart without quorum would end it", "error", err)
	}
	return nil
}

// isRootAlone reports whether root calls a node without quorum.
func (c *Controls) isRootAlone(ctx context.Context) bool {
	return c.cfg.Outage.IsSeparated() && c.cfg.Outage.Allows(ctx, 0)
}

// resumeLocally ends the local halt of a scope, or with exitsOnly makes it reduce-only. It changes nothing if the cluster's halt of the same
// scope would still refuse what the caller wants to allow.
func (c *Controls) resumeLocally(ctx context.Context, scope Scope, exitsOnly bool) (Halt, error) {
	c.merging.Lock() // so that the cluster does not get the earlier form afterwards
	defer c.merging.Unlock()
	known, err := c.knownRules(ctx)
	if err != nil {
		return Halt{}, err
	}
	isSame := func(h Halt) bool { return h.Scope.IsSame(scope) }
	shared := slices.IndexFunc(known.halts, func(h Halt) bool { return isSame(h) && !h.IsLocal })
	if shared >= 0 && (!exitsOnly || !known.halts[shared].ReduceOnly) {
		return Halt{}, fmt.Errorf("%w: the whole cluster has the halt of %s; to get out meanwhile, run warder close --socket", errHaltNeedsQuorum, scope)
	}
	defer c.reloadAndLog(context.WithoutCancel(ctx))
	c.local.mu.Lock()
	defer c.local.mu.Unlock()
	all := slices.Clone(c.local.all)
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
	if err := outage.Save(c.cfg.Outage, localHaltsName, all); err != nil {
		return Halt{}, fmt.Errorf("store the local halts: %w", err)
	}
	c.local.all = all
	return changed, nil
}

// replicateLocalHalts makes the local halts apply on all nodes, as soon as this one has a quorum. It returns when ctx ends.
func (c *Controls) replicateLocalHalts(ctx context.Context) {
	for wait.Sleep(ctx, wait.UntilTick(timing.Tick)) == nil {
		_ = c.mergeLocalHalts(ctx) // they stay in force here, and the next tick tries again
	}
}

func (c *Controls) mergeLocalHalts(ctx context.Context) error {
	c.merging.Lock()
	defer c.merging.Unlock()
	halts, _ := c.local.list()
	if len(halts) == 0 || c.cfg.Outage.IsSeparated() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Store)
	defer cancel()
	defer c.reloadAndLog(context.WithoutCancel(ctx))
	for _, h := range halts {
		replicated := h
		replicated.IsLocal = false
		if err := c.replicateHalt(ctx, &replicated); err != nil && !errors.Is(err, ErrExists) {
			return err
		}
		c.local.mu.Lock()
		c.local.all = slices.DeleteFunc(c.local.all, func(other Halt) bool { return other == h })
		err := outage.Save(c.cfg.Outage, localHaltsName, c.local.all)
		c.local.mu.Unlock()
		if err != nil {
			return err
		}
	}
	return nil
}

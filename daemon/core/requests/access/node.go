package access

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/ratelimit"
	"warder/hsm"
	"warder/keystore/keyring"
)

// Seal reports whether the node is sealed.
type Seal interface {
	Sealed() bool
	// WhySealed returns the error that keeps the node sealed, or nil if the node is not sealed or has only just started.
	WhySealed() error
}

// Cluster tells the pipeline how current the node's data and clock are.
type Cluster interface {
	// Staleness returns how long ago the node last confirmed that it was up to date.
	Staleness() time.Duration
	// CheckClock returns an error if the node's clock is wrong or not confirmed.
	CheckClock() error
}

// Cache is a copy of replicated records in memory.
type Cache interface {
	// Problem returns why the records could not be read.
	Problem() error
	// HasUnseenChanges reports whether this node has stored a newer version of the records.
	HasUnseenChanges() bool
	Reload(ctx context.Context) error
}

// cacheFreshness says how current the identities, policies and token keys in memory are.
type cacheFreshness struct {
	started time.Time
	current atomic.Int64 // when the caches were last known to be up to date, in nanoseconds since started
}

// CacheError returns why the identities, policies or token keys could not be loaded.
func (p *Pipeline) CacheError() error {
	return errors.Join(p.Registry.Problem(), p.Tokens.Problem(), p.Policies.Current().Err())
}

// Reload loads the identities, policies and token keys again. A node that was just unsealed needs it before it can serve
// requests.
func (p *Pipeline) Reload(ctx context.Context) error {
	return errors.Join(p.Registry.Reload(ctx), p.Tokens.Reload(ctx), p.Policies.Reload(ctx))
}

// cachesOutdated reports whether this node has stored newer identities, policies or token keys than those cached in memory.
func (p *Pipeline) cachesOutdated() bool {
	return p.Registry.HasUnseenChanges() || p.Tokens.HasUnseenChanges() || p.Policies.HasUnseenChanges()
}

// syncCaches waits until the in-memory caches include every change that was acknowledged before the call.
func (p *Pipeline) syncCaches(ctx context.Context) error {
	if err := p.Barrier(ctx); err != nil || !p.cachesOutdated() {
		return err
	}
	return p.reload(ctx)
}

func (p *Pipeline) reload(ctx context.Context) error {
	if err := p.Reload(ctx); err != nil {
		return fmt.Errorf("%w: %w", ErrNotReady, err)
	}
	return nil
}

// maxStaleness caps the staleness of a node that has never been up to date.
const maxStaleness = 1000 * time.Hour

// checkNodeReady returns an error if the node cannot authorize requests now. It reloads the identities, policies and token keys if they
// are older than the staleness bound. That happens on a node that was suspended or disconnected.
func (p *Pipeline) checkNodeReady(ctx context.Context, operation *Operation) error {
	switch {
	case operation.WhileSealed:
		return nil
	case p.Seal.Sealed():
		return ErrSealed
	case p.CacheError() != nil, p.CheckCompatible != nil && p.CheckCompatible() != nil:
		return ErrNotReady
	case !operation.BeforeMigration && p.awaitsMigration():
		return ErrNotMigrated
	case !operation.WithWrongClock && operation.WithoutQuorum == nil && p.CheckClock() != nil:
		return ErrClock
	}
	staleness := min(p.Cluster.Staleness(), maxStaleness) // read first, so that the cache check below covers all changes up to this time
	now := time.Since(p.caches.started)
	if !p.cachesOutdated() {
		p.caches.current.Store(int64(now - staleness))
		return nil
	}
	if now-time.Duration(p.caches.current.Load()) <= p.StalenessBound {
		return nil
	}
	return p.reload(ctx)
}

// enforceConsistency waits until the node knows every change that was acknowledged before the request, if the caller asks for that.
// Otherwise it refuses the request if the node is beyond the staleness bound.
func (p *Pipeline) enforceConsistency(ctx context.Context, g *Grant) error {
	if g.request.Linearizable {
		if err := p.syncCaches(ctx); err != nil {
			return err
		}
		if g.caller.kind == Registered {
			return p.identifyCaller(ctx, g, g.request.Evidence) // the caller may have lost rights while it waited
		}
	}
	if g.operation.WithoutQuorum != nil {
		return p.checkQuorum(ctx, g)
	}
	if p.beyondStalenessBound(g.operation) {
		return ErrStale
	}
	return nil
}

// checkQuorum checks the node for an operation with WithoutQuorum, once the caller is known.
func (p *Pipeline) checkQuorum(ctx context.Context, g *Grant) (err error) {
	if !g.operation.WithWrongClock {
		err = p.CheckClock()
	}
	if err == nil && p.beyondStalenessBound(g.operation) {
		err = ErrStale
	}
	if g.isWithoutQuorum = err != nil && g.operation.WithoutQuorum(ctx, g.caller); g.isWithoutQuorum {
		return nil
	}
	return err
}

// beyondStalenessBound reports whether the node is too stale to serve the operation.
func (p *Pipeline) beyondStalenessBound(operation *Operation) bool {
	return !operation.WhileSealed && operation.Callers != Admitted && p.Cluster.Staleness() > p.StalenessBound
}

// CheckNodeHealthy returns an error if the node is sealed, may have missed changes, has a wrong clock, or waits for the migration. It is
// for jobs, and for decisions that follow the authorization of a request.
func (p *Pipeline) CheckNodeHealthy() error {
	if !p.Seal.Sealed() && p.CheckClock() != nil {
		return ErrClock
	}
	return p.CheckNodeCurrent()
}

// CheckNodeCanAuthenticate is like [Pipeline.CheckNodeHealthy], but accepts a node that waits for the migration: operators must be able to
// reach it, and to sign in.
func (p *Pipeline) CheckNodeCanAuthenticate() error {
	if err := p.CheckNodeHealthy(); !errors.Is(err, ErrNotMigrated) {
		return err
	}
	return nil
}

func (p *Pipeline) awaitsMigration() bool { return p.IsMigrated != nil && !p.IsMigrated() }

// CheckClock returns ErrClock if the node's clock is wrong or not confirmed. The error has no details, because the caller may be unknown.
func (p *Pipeline) CheckClock() error {
	if p.Cluster.CheckClock() != nil {
		return ErrClock
	}
	return nil
}

// CheckNodeCurrent is like [Pipeline.CheckNodeHealthy], but accepts a wrong clock.
func (p *Pipeline) CheckNodeCurrent() error {
	switch {
	case p.Seal.Sealed():
		return ErrSealed
	case p.Cluster.Staleness() > p.StalenessBound:
		return ErrStale
	case p.awaitsMigration():
		return ErrNotMigrated
	}
	return nil
}

// recheckNode checks at the end of a decision whether the node was still able to decide. If it was sealed or stopped meanwhile, or its
// clock was set, a refusal is not the caller's fault. The error must then name the node's problem, not a missing permission.
func (p *Pipeline) recheckNode(g *Grant, refused error) error {
	if !g.operation.WhileSealed {
		switch {
		case errors.Is(refused, ErrSealed), errors.Is(refused, ErrNotMigrated):
			return refused
		case !g.operation.WithWrongClock && !g.isWithoutQuorum && p.CheckClock() != nil:
			return ErrClock
		case refused != nil && p.CacheError() != nil:
			return ErrNotReady
		}
		return refused
	}
	if refused == nil || g.caller.Local() || errors.Is(refused, ratelimit.ErrLimited) || !p.Seal.Sealed() {
		return refused
	}
	// A sealed node cannot read identities and policies, so it refuses even callers who have all rights. Callers with a certificate from
	// this cluster learn why the node is sealed, but not the whole cause: it names the HSM module and token.
	if evidence := g.request.Evidence; evidence != nil && evidence.Verified() {
		cause := p.Seal.WhySealed()
		for _, known := range []error{
			seal.ErrSealedByOperator, seal.ErrNoKeyring, seal.ErrForeignKeyring, keyring.ErrNotRecipient, hsm.ErrPINRefused, hsm.ErrPINLocked,
			hsm.ErrLockedOut, hsm.ErrPINSource, hsm.ErrModuleMissing, hsm.ErrTokenMissing, hsm.ErrKeyNotFound, hsm.ErrTimeout, hsm.ErrUnavailable,
		} {
			if errors.Is(cause, known) {
				return fmt.Errorf("%w: %w", ErrSealed, known)
			}
		}
	}
	return ErrSealed
}

package risk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/outage"
	"warder/daemon/trading/reader/snapshot"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// Rulebook is this node's copy of the halts and limits that are in force.
type Rulebook struct {
	db           *kv.DB
	checkCurrent func() error // see Config.Current
	outage       *outage.State
	logger       *slog.Logger
	watcher      *kv.Watcher
	local        *localHalts
	onLoad       func(*rules) // is called with each new copy, while reload is held

	reload sync.Mutex // held by Reload, so that older rules never replace newer ones
	loaded atomic.Pointer[rules]
}

// rules are the halts and limits that are in force. They are immutable.
type rules struct {
	halts  []Halt
	limits map[limitScope]*Limit
	needs  map[credential.Handle]*snapshot.Needs // of the credentials with a limit on positions, losses or the equity
	err    error                                 // why the rules could not be read; every order is then refused
	stale  error                                 // why the rules may be out of date; only forSender sets it
}

// limitsFor returns the limits that apply to a request: the credential's, and the one for its sender.
func (s *rules) limitsFor(r *Request) []*Limit {
	var found []*Limit
	for _, o := range []limitScope{{r.Credential, identity.Principal{}}, {r.Credential, r.Principal}} {
		if limit := s.limits[o]; limit != nil && (limit.IsEnforced() || !r.skipsObserving) {
			found = append(found, limit)
		}
	}
	return found
}

var errNotLoaded = errors.New("the halts and limits are not loaded yet")

func newRulebook(cfg *Config, local *localHalts, onLoad func(*rules)) *Rulebook {
	b := &Rulebook{db: cfg.DB, checkCurrent: cfg.Current, outage: cfg.Outage, logger: cfg.Logger, local: local, onLoad: onLoad}
	b.watcher = cfg.DB.Watch(kv.K(haltPrefix), kv.K(limitPrefix))
	b.loaded.Store(&rules{err: errNotLoaded})
	return b
}

// run loads the halts and limits again after every change, until ctx ends.
func (b *Rulebook) run(ctx context.Context) {
	defer b.watcher.Close()
	for {
		b.reloadAndLog(ctx)
		select {
		case <-ctx.Done():
			return
		case <-b.watcher.C():
		}
	}
}

// last returns the rules that were loaded last. They can lack a change that the node has just applied.
func (b *Rulebook) last() *rules { return b.loaded.Load() }

// EnforcedLimits returns the limits that can refuse a bot's requests. The caller must not change them.
func (b *Rulebook) EnforcedLimits(of credential.Handle, who identity.Principal) Limits {
	return b.last().limitsFor(&Request{Credential: of, Principal: who, skipsObserving: true})
}

// LimitsOfBots returns the limits that this node knows for an identity, as one entry. The zero identity stands for all bots: it gets the
// credential's limit, or without that an entry for each bot that has a limit of its own.
func (b *Rulebook) LimitsOfBots(of credential.Handle, who identity.Principal) (each []Limits, err error) {
	current := b.last()
	common := slices.Compact(current.limitsFor(&Request{Credential: of, Principal: who}))
	for scope, l := range current.limits {
		if scope.credential == of && who == (identity.Principal{}) && len(common) == 0 {
			each = append(each, Limits{l})
		}
	}
	if len(each) == 0 {
		each = []Limits{common}
	}
	return each, current.err
}

func (b *Rulebook) closesOnLoss(of credential.Handle) bool {
	l := b.last().limits[limitScope{credential: of}]
	return l != nil && l.CloseOnLoss
}

// LimitsOf returns the limits of a credential without their usage. That of all identities together comes first.
func (b *Rulebook) LimitsOf(of credential.Handle) (found []Limit) {
	for scope, l := range b.last().limits {
		if scope.credential == of {
			found = append(found, *l)
			found[len(found)-1].traits = nil // the caller may change its copy
		}
	}
	slices.SortFunc(found, func(a, b Limit) int { return strings.Compare(a.limitScope().String(), b.limitScope().String()) })
	return found
}

// LimitOwner returns the identity of the limit that has caused a refusal, which may be nil. If none has, it returns who if only that
// identity's own limit applies. The zero identity stands for the credential's limit.
func (b *Rulebook) LimitOwner(of credential.Handle, who identity.Principal, refusal error) identity.Principal {
	if exceeded, ok := errors.AsType[limitError](refusal); ok {
		return exceeded.owner
	}
	if limits := b.last().limitsFor(&Request{Credential: of, Principal: who}); len(limits) == 1 {
		return limits[0].Identity
	}
	return identity.Principal{}
}

// LimitRevision returns a number that changes whenever one of an identity's limits for a credential does.
func (b *Rulebook) LimitRevision(of credential.Handle, who identity.Principal) (sum uint64) {
	for _, l := range b.last().limitsFor(&Request{Credential: of, Principal: who}) {
		sum += l.Revision
	}
	return sum
}

// ObservingLimits returns the limits that are not enforced, without their usage.
func (b *Rulebook) ObservingLimits() (found []*Limit) {
	for _, l := range b.last().limits {
		if l.Observe {
			found = append(found, l)
		}
	}
	slices.SortFunc(found, func(a, b *Limit) int { return strings.Compare(a.limitScope().String(), b.limitScope().String()) })
	return found
}

// CountsAccount reports whether a limit on positions or losses applies to a credential.
func (b *Rulebook) CountsAccount(of credential.Handle) bool { return b.last().needs[of] != nil }

// reloadAndLog calls Reload and logs its error. It does not log that the node is sealed, because that is a normal state.
func (b *Rulebook) reloadAndLog(ctx context.Context) {
	if err := b.Reload(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, keyring.ErrSealed) {
		b.logger.ErrorContext(ctx, "cannot read the trading halts and limits; every order is refused", "error", err)
	}
}

// Reload reads the halts and limits. If they cannot be read, every order is refused until a later Reload succeeds. If ctx ends first, the
// previous ones stay in force.
func (b *Rulebook) Reload(ctx context.Context) error {
	b.reload.Lock()
	defer b.reload.Unlock()
	changes := b.watcher.ChangeCount()
	next := &rules{limits: map[limitScope]*Limit{}}
	local, unreadable := b.local.list() // first, because a halt leaves this list after the cluster has it
	err := b.db.View(ctx, func(tx *kv.Tx) (err error) {
		if next.halts, err = HaltsIn(tx); err != nil || unreadable != nil {
			return errors.Join(err, unreadable)
		}
		for _, h := range local {
			h.IsLocal = true
			next.halts = append(next.halts, h)
		}
		limits, err := readLimits(tx, kv.K(limitPrefix))
		for _, limit := range limits {
			limit.traits = new(limit.findTraits())
			next.limits[limit.limitScope()] = &limit
		}
		for scope, l := range next.limits {
			if shared := next.limits[limitScope{credential: scope.credential}]; shared != nil && shared.Observe && l.IsEnforced() {
				shared.Dedicated = false // or a limit that only observes would give the owner's coins to a bot under an enforced one
			}
		}
		return err
	})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		b.loaded.Store(&rules{err: err})
		return err
	}
	next.needs = accountNeeds(next.limits)
	b.loaded.Store(next)
	b.onLoad(next)
	b.watcher.SetSeen(changes)
	return nil
}

// current returns the rules with every change that this node has applied.
func (b *Rulebook) current(ctx context.Context) (*rules, error) {
	if err := b.checkCurrent(); err != nil {
		return nil, err
	}
	return b.known(ctx)
}

// known is like current, but does not ask whether the node is up to date.
func (b *Rulebook) known(ctx context.Context) (*rules, error) {
	failure := b.last().err
	retries := failure != nil && (errors.Is(failure, errNotLoaded) || b.outage.IsSeparated())
	if b.watcher.HasUnseen() || retries {
		if err := b.Reload(ctx); err != nil {
			return nil, fmt.Errorf("read the trading halts and limits: %w", err)
		}
	}
	current := b.last()
	return current, current.err
}

// Outage returns the node's view of an outage. It may be nil.
func (b *Rulebook) Outage() *outage.State { return b.outage }

package risk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
)

// MaxWithoutQuorum is the longest time without quorum that a limit can state.
const MaxWithoutQuorum = timing.Day

// timeWithoutQuorum returns the shortest time that the limits state. A limit in money that states none allows none.
func timeWithoutQuorum(limits []*Limit) (shortest time.Duration) {
	for _, l := range limits {
		if l.WithoutQuorum == 0 && l.hasMoney() && l.IsEnforced() {
			return 0
		}
		if l.WithoutQuorum != 0 && (shortest == 0 || l.WithoutQuorum < shortest) {
			shortest = l.WithoutQuorum
		}
	}
	return shortest
}

// TimeWithoutQuorum returns for how long a node without quorum serves a bot under the limits.
func (all Limits) TimeWithoutQuorum() time.Duration { return timeWithoutQuorum(all) }

// timeWithoutQuorum returns the time of one identity. For the zero identity, it returns the longest time of any.
func (s *rules) timeWithoutQuorum(of credential.Handle, who identity.Principal) time.Duration {
	longest := timeWithoutQuorum(s.limitsFor(&Request{Credential: of, Principal: who}))
	if who == (identity.Principal{}) {
		for scope := range s.limits {
			if scope.credential == of {
				longest = max(longest, timeWithoutQuorum(s.limitsFor(&Request{Credential: of, Principal: scope.identity})))
			}
		}
	}
	return longest
}

// TimesWithoutQuorum returns the longest time without quorum of each credential that has one.
func (b *Rulebook) TimesWithoutQuorum() map[credential.Handle]time.Duration {
	current, times := b.last(), map[credential.Handle]time.Duration{}
	for scope := range current.limits {
		if t := timeWithoutQuorum(current.limitsFor(&Request{Credential: scope.credential, Principal: scope.identity})); t > times[scope.credential] {
			times[scope.credential] = t
		}
	}
	return times
}

// ServesWithoutQuorum reports whether this node may pass an identity's reads, cancellations and exits now, even if it has no quorum. The zero
// identity stands for the node itself, and for root.
func (b *Rulebook) ServesWithoutQuorum(ctx context.Context, of credential.Handle, who identity.Principal) bool {
	known, err := b.known(ctx)
	return err == nil && b.outage.Allows(ctx, known.timeWithoutQuorum(of, who))
}

// forSender is like current. But while the node serves the identity without quorum, it returns the last known rules, marked as such.
func (b *Rulebook) forSender(ctx context.Context, of credential.Handle, who identity.Principal) (*rules, error) {
	stale := b.checkCurrent()
	if stale == nil {
		return b.known(ctx)
	}
	if !errors.Is(stale, access.ErrStale) || !b.ServesWithoutQuorum(ctx, of, who) {
		return nil, stale
	}
	known := *b.last()
	known.stale = stale
	return &known, known.err
}

// checkStale refuses all but exits and harmless settings, if the rules are only the last known ones.
func (s *rules) checkStale(r *Request, orders []order) error {
	if s.stale == nil || r.Class == broker.ClassTrade && !slices.ContainsFunc(orders, order.addsRisk) {
		return nil
	}
	for _, o := range orders {
		if o.notOwn != nil {
			return fmt.Errorf("%w; without quorum, a bot may sell only its last known coins, or one position limit: %w",
				s.stale, o.whyNotOwnCoins())
		}
	}
	return fmt.Errorf("%w; without quorum, only reads, cancellations and exits pass", s.stale)
}

// addsRisk reports whether the order is neither an exit nor a harmless setting.
func (o order) addsRisk() bool {
	return o.Effect != trade.Reduces && (o.Effect != trade.Setting || o.ChangesAccountMode || o.RemovesMargin)
}

// NeedsQuorum reports whether the request does more than read, cancel or exit.
func (r Reservation) NeedsQuorum() bool {
	a := r.admission
	if a == nil || len(a.orders) == 0 {
		return false
	}
	return a.request.Class != broker.ClassTrade || slices.ContainsFunc(a.orders, order.addsRisk)
}

// maxSaleAttempts is how often a node tries to store a sale in the cluster before it has lost contact.
const maxSaleAttempts = 3

// storeSale stores a spot sale in the cluster. If the limits allow it, a separated node stores the sale on its own disk instead.
func (a *admission) storeSale(ctx context.Context, sale ledger.Sale) (ticket *ledger.Ticket, err error) {
	state := a.rules.outage
	if !state.Allows(ctx, timeWithoutQuorum(a.limits)) {
		return a.accounts.ledger.Sell(ctx, sale)
	}
	limited, cancel := state.UntilSeparated(ctx)
	defer cancel()
	for attempt := 1; !state.IsSeparated() && limited.Err() == nil; attempt++ {
		ticket, err = a.accounts.ledger.Sell(limited, sale)
		_, isRefused := errors.AsType[*book.NotOwnError](err)
		if err == nil || limited.Err() == nil && (isRefused || attempt == maxSaleAttempts) {
			return ticket, err
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	sale.IsAlone = true
	return a.accounts.ledger.Sell(ctx, sale)
}

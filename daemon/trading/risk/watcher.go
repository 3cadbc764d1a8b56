package risk

import (
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// Watcher can refuse entries because of alerts. Its methods run during requests, and must not block.
type Watcher interface {
	IsThrottled(identity.Principal) bool
	// AdmitEntry counts a request with entries, and returns an error if a throttled identity must wait.
	AdmitEntry(identity.Principal) error
	// CheckPrice returns an error if the price with which an entry was checked is suspect.
	CheckPrice(of credential.Handle, profile *broker.Profile, market *trade.Market, symbol string) error
	// SawOpenOrders gets each list of open orders that the limits read.
	SawOpenOrders(credential.Handle, []trade.ListedOrder)
}

// mayBeUnrecognizedExit reports whether the order is in a market in which Warder cannot tell exits from entries. No alert holds back such an order.
func (o *order) mayBeUnrecognizedExit(r *Request) bool {
	p := r.Profile
	if r.Class != broker.ClassTrade || p.TakesStakes() { // a binary option ends by itself
		return false
	}
	return !p.RecognizesExits() || slices.Contains(p.NoExits, o.Kind) || o.Kind == trade.Spot && !p.Account.FollowsSpot()
}

func (a *admission) isThrottled() bool {
	return a.cfg.Watcher != nil && a.cfg.Watcher.IsThrottled(a.request.Principal)
}

func (a *admission) checkThrottle() error {
	isEntry := func(o order) bool { return o.Effect == trade.Increases && !o.mayBeUnrecognizedExit(&a.request) }
	if a.isThrottled() && slices.ContainsFunc(a.orders, isEntry) {
		return a.cfg.Watcher.AdmitEntry(a.request.Principal)
	}
	return nil
}

// checkPriceFeed refuses an entry if a limit has relied on a suspect price.
func (a *admission) checkPriceFeed(o *order) error {
	at := slices.IndexFunc(a.limits, func(l *Limit) bool { return l.needsOrderValues() || !l.MaxPriceDeviation.IsZero() })
	if at < 0 || a.cfg.Watcher == nil || o.Market == nil {
		return nil
	}
	if err := a.cfg.Watcher.CheckPrice(a.request.Credential, a.request.Profile, o.Market, o.Symbol); err != nil && !o.mayBeUnrecognizedExit(&a.request) {
		return a.limits[at].exceededError("entries wait until the market's price is plausible again: %w", err)
	}
	return nil
}

func (c *Controls) sawOpenOrders(of credential.Handle, orders []trade.ListedOrder) {
	if c.cfg.Watcher != nil {
		c.cfg.Watcher.SawOpenOrders(of, orders)
	}
}

// Worth returns the value of an order's quantity at the last price of a credential's broker.
func (c *Controls) Worth(ctx context.Context, of credential.Handle, o trade.OrderFacts) (money.Amount, error) {
	return c.cfg.Market.Worth(c.withKey(ctx, of), o)
}

// IsHalted reports whether a halt has exactly this scope.
func IsHalted(tx *kv.Tx, scope Scope) (bool, error) {
	all, err := HaltsIn(tx)
	return slices.ContainsFunc(all, func(h Halt) bool { return h.Scope.IsSame(scope) }), err
}

// HaltForAlert halts a scope as reduce-only. It never changes an existing halt: the error then wraps [ErrExists], unless the halt is this alert's.
// It leaves half of [MaxHalts] to operators.
func (c *Controls) HaltForAlert(ctx context.Context, scope Scope, alert, reason string) error {
	if scope.Credential.IsZero() && scope.Identity == (identity.Principal{}) {
		return fmt.Errorf("%w: an alert can halt only an identity or a credential", ErrInvalid)
	}
	h := Halt{Scope: scope, ReduceOnly: true, Reason: FitReason(reason), At: c.cfg.Clock().UTC().Truncate(time.Second), ByAlert: alert}
	err := c.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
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
	c.reloadAndLog(ctx)
	return err
}

package risk

import (
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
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
	// SawStopLostInHalt reports a position whose last stop has ended under a full halt. The owner is zero if it is unknown.
	SawStopLostInHalt(of credential.Handle, owner identity.Principal, symbol string, halted Scope)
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
	return a.admitter.watcher != nil && a.admitter.watcher.IsThrottled(a.request.Principal)
}

func (a *admission) checkThrottle() error {
	isEntry := func(o order) bool { return o.Effect == trade.Increases && !o.mayBeUnrecognizedExit(&a.request) }
	if a.isThrottled() && slices.ContainsFunc(a.orders, isEntry) {
		return a.admitter.watcher.AdmitEntry(a.request.Principal)
	}
	return nil
}

// checkPriceFeed refuses an entry if a limit has relied on a suspect price.
func (a *admission) checkPriceFeed(o *order) error {
	at := slices.IndexFunc(a.limits, func(l *Limit) bool { return l.needsOrderValues() || !l.MaxPriceDeviation.IsZero() })
	if at < 0 || a.admitter.watcher == nil || o.Market == nil {
		return nil
	}
	err := a.admitter.watcher.CheckPrice(a.request.Credential, a.request.Profile, o.Market, o.Symbol)
	if err != nil && !o.mayBeUnrecognizedExit(&a.request) {
		return a.limits[at].exceededError("entries wait until the market's price is plausible again: %w", err)
	}
	return nil
}

// IsHalted reports whether a halt has exactly this scope.
func IsHalted(tx *kv.Tx, scope Scope) (bool, error) {
	all, err := HaltsIn(tx)
	return slices.ContainsFunc(all, func(h Halt) bool { return h.Scope.IsSame(scope) }), err
}

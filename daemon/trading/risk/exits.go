package risk

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// proveEffects finds the orders that only reduce a position although the request alone does not show it: because of the account's mode, or because
// they sell the bot's own coins.
func (a *admission) proveEffects(ctx context.Context, current *rules) error {
	for i := range a.orders {
		o := &a.orders[i]
		if o.Effect == trade.Reduces && o.Kind == trade.Spot && o.Side == "" && o.List != "" { // closing a position sells what a bot has bought
			o.Side = "sell"
		}
		a.assumeMarket(o)
		a.noteLowestPrice(o)
		switch {
		case o.ReducesInMode != "" && a.accounts.Reader(a.request.Credential).HasMode(ctx, o.ReducesInMode):
			if o.Effect == trade.Setting { // the request sets the mode that the account has
				o.ChangesAccountMode = false
			} else {
				o.Effect, o.Side = trade.Reduces, cmp.Or(o.SideInMode, o.Side)
			}
		case o.Effect == trade.Setting:
			a.dropHarmlessSettings(ctx, o)
		case o.AmendedID != "" && o.Effect == trade.Increases:
			if err := a.proveAmendment(ctx, current, o); err != nil {
				return err
			}
		case o.countsAsCoins() && o.Side == "sell":
			if err := a.proveSale(ctx, current, o); err != nil {
				return err
			}
		}
		replacesBid := o.Replaces != "" && o.Side == "buy" && a.request.EntryRefusal == nil // with the flag, only one of the two counts
		if a.request.hasExitFlag && o.Effect != trade.Reduces && !replacesBid {
			return errFlagInVain
		}
	}
	return nil
}

// dropHarmlessSettings removes a leverage and a margin mode from a setting's facts, if they add no risk to the symbol's open positions.
// Bots repeat these settings between cancelling a stop and placing the next one.
func (a *admission) dropHarmlessSettings(ctx context.Context, o *order) {
	if o.Symbol == "" || o.Kind != trade.Futures || len(a.limits) == 0 {
		return
	}
	if !slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.checkLeverage(o) != nil }) {
		if !o.Leverage.IsZero() {
			a.accounts.Reader(a.request.Credential).ForgetSettings(o.Symbol)
		}
		return
	}
	a.accounts.Reader(a.request.Credential).DropHarmless(ctx, &o.OrderFacts)
}

// canRefuseForLong reports whether the limit can refuse an entry for longer than a minute, although it has admitted the opposite one.
func (l *Limit) canRefuseForLong() bool {
	return l.hasMoney() || !cmp.Or(l.MaxCancelRatio, l.MaxEquity, l.Rates[OrdersPerDay]).IsZero() || l.Hours.String() != ""
}

// checkExitsExist refuses an entry if the orders that protect or close it would count as entries too. It does not where that would end all
// trading: under a limit of release 0.1.0, and where [Limit.MissingExits] has warned the operator.
func (a *admission) checkExitsExist(ctx context.Context, l *Limit) error {
	if !l.KnowsEffects || !l.canRefuseForLong() {
		return nil
	}
	p, hadMode := a.request.Profile, func(mode string) bool { return a.accounts.Reader(a.request.Credential).HadMode(ctx, mode) }
	for i := range a.orders {
		o := &a.orders[i]
		kind, hasNone := o.Kind, slices.Contains(p.NoExits, o.Kind)
		if o.Kind == trade.Spot && o.Side == "sell" && (o.Borrows || p.IsShare(o.Symbol)) { // can sell short
			kind, hasNone = trade.Margin, true
		}
		switch {
		case o.Effect != trade.Increases || o.Amends:
		case hasNone && !slices.Contains(l.Markets, kind):
			return l.exceededError("this order can open a position that the bot could not close once entries stop, because Warder recognizes no exit for it; "+
				"an operator can accept that by naming %s in --markets", kind)
		case o.Kind == trade.Spot && o.Side == "buy" && !o.canFollow(p) && p.Account.FollowsSpot():
			return l.exceededError("Warder cannot follow this kind of purchase, so the bot could not sell its coins once entries stop; " +
				"send a plain limit, market or stop order, and the stop-loss as an order of its own")
		case o.ExitsInMode != "" && !slices.ContainsFunc(strings.Split(o.ExitsInMode, ","), hadMode):
			return l.exceededError("the bot could not protect this position once entries stop: %s must honour reduceOnly in the account's mode, "+
				"and Warder has not read such a mode; docs/reference/exchanges.md names them", p.Title)
		}
	}
	return nil
}

// MissingExits returns a warning for each market in which the limit admits entries although Warder recognizes no exit there, and one
// for the forms of exits that it does not recognize. all are the limits of the same credential, with this one.
func (l *Limit) MissingExits(p *broker.Profile, all Limits) (warnings []string) {
	const text = "at %s, Warder recognizes no exit in %s; once this limit refuses entries, a bot can neither protect nor close a position there"
	if !l.canRefuseForLong() || p.TakesStakes() { // a binary option ends by itself, and loses at most its stake
		return nil
	}
	if warning := l.SalesCountAsEntries(p, all); warning != "" {
		warnings = append(warnings, warning)
	}
	var forms []string
	for _, kind := range trade.MarketKinds() {
		if l.allowsMarket(kind) {
			forms = append(forms, p.UnprovedExits(kind)...)
		}
		hasNone := slices.Contains(p.NoExits, kind) || (kind != trade.Spot && !p.RecognizesExits())
		if hasNone && slices.Contains(l.Markets, kind) {
			warnings = append(warnings, fmt.Sprintf(text, p.Title, "the market "+string(kind)))
		}
	}
	if len(forms) > 0 {
		warnings = append(warnings, fmt.Sprintf("at %s, these exits count as entries, so this limit can refuse them: %s; check that the bot sends other forms",
			p.Title, strings.Join(sortedSet(forms), "; ")))
	}
	return warnings
}

// The allowance of exits and settings on one node is the limit's number of orders, but never less than these.
const (
	minExitsPerSecond = 20
	minExitsPerMinute = 600
)

// exitCounter counts the requests that reduce a position or change a setting. They have an allowance of their own, so that entries cannot use
// it up. Each identity has one on each node: an exit must depend neither on other bots nor on the cluster.
type exitCounter struct {
	mu     sync.Mutex
	counts map[exitKey]exitCount
}

type exitKey struct {
	owner  limitScope
	sender identity.Principal
	rate   Rate
}

type exitCount struct {
	window rateWindow
	sent   money.Amount
}

func (c *exitCounter) count(l *Limit, orders int, sender identity.Principal, now time.Time) error {
	if orders == 0 {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil {
		c.counts = map[exitKey]exitCount{}
	}
	for _, least := range []struct {
		rate   Rate
		orders money.Amount
	}{{OrdersPerSecond, money.Int(minExitsPerSecond)}, {OrdersPerMinute, money.Int(minExitsPerMinute)}} {
		if l.Rates[least.rate].IsZero() {
			continue
		}
		key, allowance := exitKey{l.limitScope(), sender, least.rate}, money.Max(l.Rates[least.rate], least.orders)
		next := exitCount{window: least.rate.windowAt(now), sent: money.Int(int64(orders))}
		if before := c.counts[key]; before.window == next.window {
			next.sent = next.sent.Add(before.sent)
		}
		if allowance.Less(next.sent) {
			return PassingError{l.exceededError("%s: at most %s that reduce a position or change a setting", least.rate, allowance)}
		}
		c.counts[key] = next
	}
	return nil
}

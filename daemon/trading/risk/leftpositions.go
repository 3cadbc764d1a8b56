package risk

import (
	"context"
	"slices"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
)

// A position keeps its exit when its symbol or its market leaves a limit. On spot, the bot's own coins bound that exit. In futures, the
// book remembers how large the position was.

// LeftPositions returns the futures positions that a previous limit allows, and l does not.
func (s *LimitStore) LeftPositions(l, previous *Limit) (left []book.LeftPosition) {
	for _, p := range s.accounts.ledger.Known(l.Credential).FuturesPositions(s.accounts.clock()) {
		if l.takesAway(previous, p.Symbol, p.Kind) {
			p.Owner = l.Identity
			left = append(left, p)
		}
	}
	return left
}

// takesAway reports whether the limit refuses a symbol in a market, and a previous one has not.
func (l *Limit) takesAway(previous *Limit, name string, kind trade.MarketKind) bool {
	return !l.Observe && (previous.Observe || previous.Allows(name, kind)) && !l.Allows(name, kind)
}

// closesLeftPosition reports whether an order is outside a limit, but only closes what the bot has held since before.
func (a *admission) closesLeftPosition(ctx context.Context, l *Limit, o *order) bool {
	if o.Effect == trade.Increases || o.Symbol == "" || l.Allows(o.Symbol, o.Kind) {
		return false
	}
	if o.Kind != trade.Futures {
		return o.isProvedSale
	}
	left := slices.DeleteFunc(slices.Clone(a.accounts.ledger.LeftPositions(ctx, a.request.Credential)), func(p book.LeftPosition) bool {
		return p.Owner != l.Identity || !book.IsSamePair(p.Symbol, o.Symbol)
	})
	if len(left) == 0 || o.Effect == trade.Setting { // bots repeat their settings before each stop
		return len(left) > 0
	}
	account := a.accounts.Reader(a.request.Credential)
	isFresh := account.RefreshPositions(ctx, o.Symbol, true)
	for _, side := range snapshot.Sides(trade.OppositeSide(o.Side)) {
		var held book.LeftPosition
		if at := slices.IndexFunc(left, func(p book.LeftPosition) bool { return p.Side == side }); at >= 0 {
			held = left[at]
		}
		hasGrown := held.Qty.Less(account.Listed(o.Symbol, side)) // the exit could close the owner's part too
		if hasGrown || (!isFresh && held.Qty.Less(o.Qty)) {
			return false
		}
	}
	return true
}

// isOutsideLimits reports whether an enforced limit does not allow an order's symbol or its market.
func (a *admission) isOutsideLimits(o *order) bool {
	return slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.IsEnforced() && !l.Allows(o.Symbol, o.Kind) })
}

// leewayFor returns the leeway of a sale. Outside the limits, it gets no coins in doubt.
func (a *admission) leewayFor(sale *order) book.Leeway {
	leeway := a.leeway()
	if a.isOutsideLimits(sale) || a.lacksLowestPrice(sale) {
		leeway.Doubt = nil
	}
	if a.distrustsPrices() {
		leeway.Price = Limits(a.limits).LowestPrice(sale.Symbol, sale.Kind)
	}
	return leeway
}

package risk

import (
	"cmp"
	"context"
	"slices"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk/book"
	"warder/internal/slicesx"
)

// ErrNoPriceBound means that the gateway cannot turn an order into one with a limit price.
var ErrNoPriceBound = problem.Internal("Warder cannot add one to this kind of order; give the order a limit price")

// PriceBound says at which prices a spot purchase at the market may be filled.
type PriceBound struct {
	// Expected is the last price, or the price at which the order's trigger fires.
	Expected money.Amount
	// Percent is by how much a fill may be dearer.
	Percent money.Amount
	// Ticks is by how many steps of the price the bot lets a fill be dearer, or 0.
	Ticks money.Amount
	// Counted is the price at which the purchase counts against the limits, or 0.
	Counted money.Amount
}

// Price returns the limit price as a multiple of tick. It is never beyond the bound.
func (b PriceBound) Price(tick money.Amount) money.Amount {
	highest := stricter(b.Expected.Mul(hundred.Add(b.Percent)).Div(hundred, money.Down), b.Counted)
	if !b.Ticks.IsZero() {
		highest = money.Min(highest, b.Expected.Add(b.Ticks.Mul(tick)))
	}
	return highest.Div(tick, money.Down).Round(0, money.Down).Mul(tick)
}

// boundsEntriesIn reports whether the limit bounds the price of a market's entries. That is only ever true for spot: with futures,
// a bot can lose all collateral whatever its entries cost.
func (l *Limit) boundsEntriesIn(m *trade.Market) bool {
	return l.BoundMarketEntries && m.CanBoundEntries()
}

// BoundsEntryPrices reports whether each entry that the limit admits has a bound on its cost. Otherwise
// one market order can cost all free cash.
func (l *Limit) BoundsEntryPrices(p *broker.Profile) bool {
	switch {
	case l.NoMarketOrders, p.MarketOrdersHavePrices() && !l.MaxPriceDeviation.IsZero():
		return true
	case len(p.Markets) == 0: // without a price, such an order has no value
		return l.needsOrderValues()
	}
	for name, m := range p.Markets {
		isRefused := m.Kind != trade.Spot && l.limitsPositions() && !p.Account.HasPositions(name)
		if l.allowsMarket(m.Kind) && !isRefused && !l.boundsEntriesIn(&m) {
			return false
		}
	}
	return len(l.Markets) > 0 || l.limitsPositions() // otherwise it allows markets that the profile does not list
}

// takesAnyPrice reports whether a spot order, or one that can be filled in its place, trades a quantity at whatever the market asks.
// A purchase for an amount of money costs no more than that, and neither does one whose own bound is within its reserved value.
func takesAnyPrice(o trade.OrderFacts) bool {
	statesCost := o.Qty.IsZero() || (!o.OwnBound.Cost.IsZero() && !o.Notional.Less(o.OwnBound.Cost))
	lacksPrice := o.AtMarket || o.Price.IsZero()
	return (lacksPrice && !statesCost) || slices.ContainsFunc(o.Alternatives, takesAnyPrice)
}

func (o *order) isNewSpotPurchase() bool {
	isEntry := o.Effect == trade.Increases && !o.Amends
	return isEntry && o.Kind == trade.Spot && o.Side == book.Buy
}

// boundingLimit returns the limit under which an order may need a limit price, or nil.
func (a *admission) boundingLimit(o *order) *Limit {
	if o.Market == nil || !o.isNewSpotPurchase() || !takesAnyPrice(o.OrderFacts) {
		return nil
	}
	return slicesx.First(a.limits, func(l *Limit) bool { return l.IsEnforced() && l.boundsEntriesIn(o.Market) })
}

// priceBound returns the narrowest of these bounds around an order's price: the margin of market orders, the collar, the bot's own bound,
// and what the free cash pays for.
func (a *admission) priceBound(ctx context.Context, o *order, l *Limit, freeCash money.Amount) (PriceBound, error) {
	enforced := a.enforcedLimits()
	b := PriceBound{Percent: stricter(cmp.Or(enforced.ValuingMargin(), l.MarketMargin()), o.OwnBound.Percent), Ticks: o.OwnBound.Ticks}
	for _, other := range enforced {
		b.Percent = stricter(b.Percent, other.MaxPriceDeviation)
	}
	mostCost := o.OwnBound.Cost
	if !enforced.ValuingMargin().IsZero() { // a limit that only observes changes no order
		mostCost = stricter(mostCost, o.Notional)
	}
	if o.QtyInCoins && !o.Qty.IsZero() {
		b.Counted = mostCost.Div(o.Qty, money.Down)
	}
	last, err := a.accounts.Price(ctx, a.request.Credential, o.Market, o.Symbol)
	if err != nil {
		return b, err
	}
	if b.Expected, err = market.HighestPriceWhenPlaced(&o.OrderFacts, last); err != nil {
		return b, err
	}
	cost := o.Qty.Mul(b.Expected)
	for i := range a.orders {
		if other := &a.orders[i]; other != o && other.isNewSpotPurchase() {
			cost = cost.Add(other.ExpectedValue())
		}
	}
	b.Percent = affordablePercent(b.Percent, cost, freeCash)
	return b, nil
}

// affordablePercent lowers the percentage that a bound adds to a cost until the free cash pays for both, because an exchange locks the cash
// for a limit order at its price. Some exchanges lock their fee too, so the bound gets a quarter of the spare cash, or all that
// exceeds feeAllowance.
// If the cash does not even pay the cost, the percentage stays, and the exchange rejects the order as it would without Warder.
func affordablePercent(percent, cost, freeCash money.Amount) money.Amount {
	spare := freeCash.Sub(cost)
	if spare.Sign() < 0 || cost.IsZero() {
		return percent
	}
	forBound := money.Max(spare.Div(money.Int(4), money.Down), spare.Sub(cost.Mul(feeAllowance)))
	return money.Min(percent, forBound.Mul(hundred).Div(cost, money.Down))
}

// BoundEntries calls bound for each order that may be sent only with a limit price, with its index. After an error, the request must not
// be sent. It can wait for the exchange's balances.
func (r Reservation) BoundEntries(ctx context.Context, bound func(index int, b PriceBound) error) error {
	a := r.admission
	for i := 0; a != nil && i < len(a.orders); i++ {
		o := &a.orders[i]
		l := a.boundingLimit(o)
		if l == nil {
			continue
		}
		if err := a.boundEntry(ctx, o, l, func(b PriceBound) error { return bound(i, b) }); err != nil {
			return l.exceededError("a market entry in %s needs a bound on its price: %w", o.Symbol, err)
		}
		if err := r.Recheck(ctx); err != nil { // the order may have waited for the exchange
			return err
		}
	}
	return nil
}

// boundEntry calls bound, unless the order can lose no more than the stated worst case without it. That needs an order that is filled
// at once, and only with the account's present cash.
func (a *admission) boundEntry(ctx context.Context, o *order, l *Limit, bound func(PriceBound) error) error {
	cash := a.cashFor(ctx, o)
	isImmediate := o.Trigger == "" && len(o.Alternatives) == 0
	if cash.isWithinWorstCase && isImmediate && !o.Borrows {
		return nil
	}
	b, err := a.priceBound(ctx, o, l, cash.free)
	if err != nil {
		return err
	}
	return bound(b)
}

package risk

import (
	"cmp"
	"context"
	"slices"

	"warder/daemon/core/requests/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk/book"
	"warder/internal/slicesx"
)

// ErrNoPriceBound means that the gateway cannot turn an order into one with a limit price.
var ErrNoPriceBound = problem.Internal("Warder cannot add one to this kind of order; give the order a limit price")

// PriceBound says at which prices a market entry may be filled.
type PriceBound struct {
	Side string
	// Expected is the last price, or the price at which the order's trigger fires.
	Expected money.Amount
	// Percent is by how much a fill may be worse.
	Percent money.Amount
	// Counted is the price at which a purchase counts against the limits, or 0.
	Counted money.Amount
}

// Price returns the limit price as a multiple of tick. It is never beyond the bound.
func (b PriceBound) Price(tick money.Amount) money.Amount {
	factor := hundred.Add(b.Percent)
	if b.Side == book.Sell {
		return b.Expected.Mul(hundred).Div(factor.Mul(tick), money.Up).Round(0, money.Up).Mul(tick)
	}
	highest := stricter(b.Expected.Mul(factor).Div(hundred, money.Down), b.Counted)
	return highest.Div(tick, money.Down).Round(0, money.Down).Mul(tick)
}

// boundsEntriesIn reports whether the limit bounds the price of a market's entries. In futures, it needs the positions to tell an entry
// from an exit.
func (l *Limit) boundsEntriesIn(m *trade.Market) bool {
	knowsExits := m.Kind == trade.Spot || l.limitsPositions()
	return l.BoundMarketEntries && m.CanBoundEntries() && knowsExits
}

// BoundsEntryPrices reports whether each entry that the limit admits has a bound on its price, unless it can close a position. Otherwise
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

// takesAnyPrice reports whether an order, or one that can be filled in its place, trades a quantity at whatever the market asks.
// A spot purchase for an amount of money costs no more than that.
func takesAnyPrice(o trade.OrderFacts) bool {
	statesCost := o.Kind == trade.Spot && o.Qty.IsZero()
	lacksPrice := o.AtMarket || o.Price.IsZero()
	return (lacksPrice && !statesCost) || slices.ContainsFunc(o.Alternatives, takesAnyPrice)
}

// isOnlyEntry reports whether a new order can close neither a position nor an open entry. A bound must never keep a bot from its exit.
func (a *admission) isOnlyEntry(o *trade.OrderFacts) bool {
	switch {
	case o.Effect != trade.Increases || o.Amends:
		return false
	case o.Kind == trade.Spot:
		return o.Side == book.Buy
	case !isUnmarked(*o) || o.Side == "":
		return false
	}
	otherSide := book.Bound{Covers: func(s book.Slot) bool {
		return s.Kind == o.Kind && s.Side != o.Side && book.IsSamePair(s.Symbol, o.Symbol)
	}}
	return o.IsHedged || a.accounts.ledger.Known(a.request.Credential).Used(otherSide).IsZero()
}

// boundingLimit returns the limit under which an order may be sent only with a limit price, or nil.
func (a *admission) boundingLimit(o *trade.OrderFacts) *Limit {
	if o.Market == nil || o.Kind != o.Market.Kind || !takesAnyPrice(*o) {
		return nil
	}
	l := slicesx.First(a.limits, func(l *Limit) bool { return l.IsEnforced() && l.boundsEntriesIn(o.Market) })
	if l == nil || !a.isOnlyEntry(o) {
		return nil
	}
	return l
}

// priceBound returns the margin of market orders around an order's price, or the collar if that is narrower.
func (a *admission) priceBound(ctx context.Context, o *trade.OrderFacts, l *Limit) (PriceBound, error) {
	b := PriceBound{Side: o.Side, Percent: cmp.Or(Limits(a.limits).ValuingMargin(), l.MarketMargin())}
	for _, other := range a.limits {
		if other.IsEnforced() {
			b.Percent = stricter(b.Percent, other.MaxPriceDeviation)
		}
	}
	if o.QtyInCoins && !o.Qty.IsZero() {
		b.Counted = o.Notional.Div(o.Qty, money.Down)
	}
	last, err := a.accounts.Price(ctx, a.request.Credential, o.Market, o.Symbol)
	if err != nil {
		return b, err
	}
	b.Expected, err = market.WorstPriceWhenPlaced(o, last)
	return b, err
}

// BoundEntries calls bound for each order that may be sent only with a limit price, with its index. After an error, the request must not
// be sent.
func (r Reservation) BoundEntries(ctx context.Context, bound func(index int, b PriceBound) error) error {
	a := r.admission
	for i := 0; a != nil && i < len(a.orders); i++ {
		o := &a.orders[i].OrderFacts
		l := a.boundingLimit(o)
		if l == nil {
			continue
		}
		b, err := a.priceBound(ctx, o, l)
		if err == nil {
			err = bound(i, b)
		}
		if err != nil {
			return l.exceededError("a market entry in %s needs a bound on its price: %w", o.Symbol, err)
		}
		if err := r.Recheck(ctx); err != nil { // bound can wait for the exchange
			return err
		}
	}
	return nil
}

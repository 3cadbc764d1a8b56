package risk

import (
	"context"
	"slices"

	"warder/daemon/core/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
)

// ErrNoPriceBound means that the gateway cannot turn an order into one with a limit price.
var ErrNoPriceBound = problem.Internal("Warder cannot add one to this kind of order; give the order a limit price, or list the symbol")

// BoundsEntryPrices reports whether every entry that an element of Symbols allows has a bound on its price. Otherwise one market order can
// cost all free cash.
func (l *Limit) BoundsEntryPrices(p *broker.Profile, name string) bool {
	return l.NoMarketOrders ||
		l.BoundMarketEntries && symbol.IsPattern(name) && slices.Equal(l.Markets, []trade.MarketKind{trade.Spot}) && p.BoundsPurchases()
}

// needsPriceBound reports whether an order buys a quantity of coins at any price, in a symbol that only a pattern allows.
func (l *Limit) needsPriceBound(o *trade.OrderFacts) bool {
	lacksBound := func(leg trade.OrderFacts) bool { return !leg.Qty.IsZero() && (leg.AtMarket || leg.Price.IsZero()) }
	if !l.BoundMarketEntries || !l.IsEnforced() || o.Effect != trade.Increases || o.Kind != trade.Spot || o.Side != "buy" || o.Amends ||
		o.Market == nil || !o.Market.BoundsPurchases || !lacksBound(*o) && !slices.ContainsFunc(o.Alternatives, lacksBound) {
		return false
	}
	entry, _ := l.find(o.Symbol, o.Kind)
	return symbol.IsPattern(entry)
}

// BoundEntries calls bound for each order that may be sent only with a limit price, with its index and the price at which it counts. After
// an error, the request must not be sent.
func (r Reservation) BoundEntries(ctx context.Context, bound func(index int, highest money.Amount) error) error {
	for i := 0; r.admission != nil && i < len(r.admission.orders); i++ {
		o := &r.admission.orders[i].OrderFacts
		at := slices.IndexFunc(r.admission.limits, func(l *Limit) bool { return l.needsPriceBound(o) })
		if at < 0 {
			continue
		}
		value, err := o.Notional, error(nil)
		if value.IsZero() { // no limit has valued the order
			value, err = r.admission.accounts.market.Value(r.admission.accounts.withKey(ctx, r.admission.request.Credential),
				*o, r.admission.limits[at].MarketMargin())
		}
		if err == nil && o.Qty.IsZero() {
			err = ErrNoPriceBound
		}
		if err == nil {
			err = bound(i, value.Div(o.Qty, money.Down))
		}
		if err != nil {
			return r.admission.limits[at].exceededError("only a pattern allows %s, so a purchase needs a bound on its price: %w", o.Symbol, err)
		}
		if err := r.Recheck(ctx); err != nil { // bound can wait for the exchange
			return err
		}
	}
	return nil
}

package risk

import (
	"slices"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
)

// BoundsSlippage reports whether the limit holds the broker's market exits to its bounds on prices, although it allows market orders.
func (l *Limit) BoundsSlippage(p *broker.Profile) bool {
	boundsPrices := !l.MaxPriceDeviation.IsZero()
	for _, bounds := range l.BySymbol {
		boundsPrices = boundsPrices || !bounds.MinPrice.IsZero() || !bounds.MaxPrice.IsZero()
	}
	return boundsPrices && !l.AllowSlippage && !l.NoMarketOrders && p.MarketOrdersHavePrices()
}

// dropUncheckablePrices makes an exit count as a market order if that would pass, and its limit price cannot be held against the market's.
// Such a price only bounds the slippage of a market order, or it waits behind a trigger that follows the market.
func (a *admission) dropUncheckablePrices(o *order) {
	actsAsMarketOrder := func(leg trade.OrderFacts) bool {
		return leg.Trigger == "trailing" || leg.Trigger == "relative" ||
			leg.PriceIsSlippage && !slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.BoundsSlippage(a.request.Profile) })
	}
	if o.Effect == trade.Reduces && (actsAsMarketOrder(o.OrderFacts) || slices.ContainsFunc(o.Alternatives, actsAsMarketOrder)) && a.admitsMarketExit() {
		o.DropPrices(actsAsMarketOrder)
	}
}

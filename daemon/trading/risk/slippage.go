package risk

import (
	"context"
	"slices"

	"warder/daemon/core/kvread"
	"warder/daemon/core/problem"
	"warder/daemon/core/upgrade"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/version"
	"warder/keystore/kv"
)

// ErrNoSlippage means that some node runs a release that would drop [Limit.AllowSlippage].
var ErrNoSlippage = problem.Public(problem.IllegalState,
	"--allow-slippage needs the feature "+version.ExitSlippage+"; `warder upgrade check` says what it waits for")

// HasSlippage reports whether the cluster uses the feature [version.ExitSlippage].
func (c *Controls) HasSlippage(ctx context.Context) (bool, error) {
	return kvread.View(ctx, c.cfg.DB, func(tx *kv.Tx) (bool, error) { return upgrade.Enabled(tx, version.ExitSlippage) })
}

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
	if o.Effect != trade.Reduces || !actsAsMarketOrder(o.OrderFacts) && !slices.ContainsFunc(o.Alternatives, actsAsMarketOrder) || !a.admitsMarketExit() {
		return
	}
	drop := func(leg *trade.OrderFacts) {
		if actsAsMarketOrder(*leg) {
			leg.Price, leg.AtMarket = money.Amount{}, true
		}
	}
	drop(&o.OrderFacts)
	o.Alternatives = slices.Clone(o.Alternatives)
	for i := range o.Alternatives {
		drop(&o.Alternatives[i])
	}
}

package broker

import (
	"cmp"
	"strings"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// StatesValues reports whether some orders count coins or money. Orders for contracts have no value without the contracts' sizes.
func (p *Profile) StatesValues() bool {
	for _, x := range p.Attributes {
		if cmp.Or(x.QtyInCoins.Source, x.QtyInQuote.Source) != "" {
			return true
		}
	}
	return len(p.Markets) > 0 || p.TakesStakes()
}

// BoundsEntries reports whether Warder can bound the price of market entries in some market.
func (p *Profile) BoundsEntries() bool {
	for _, market := range p.Markets {
		if market.CanBoundEntries() {
			return true
		}
	}
	return false
}

// UsesKeysOf0100 reports whether the profile has a key that releases before 0.10.0 cannot load.
func (p *Profile) UsesKeysOf0100() bool {
	if !p.Spelling.IsZero() || p.Account.UsesKeysOf0100() {
		return true
	}
	return syntax.HasValue(p.Attributes, func(x *Attributes) bool {
		return cmp.Or(x.SlippagePercent.Source, x.SlippageTicks.Source, x.MaxCost.Source) != ""
	})
}

// CanBoundPrice reports whether an order of the request is a market order, with or without a trigger, to which the profile may be able
// to add a limit price. index is its place in [Call.Orders].
func (c *Call) CanBoundPrice(index int) bool {
	source, o := &c.endpoint.Attributes, &c.orders[index]
	if source.Expressions.PriceBound == "" || !o.AtMarket || len(o.Alternatives) > 0 {
		return false
	}
	objects, err := source.findOrders(wire.RootObject(c.request))
	return err == nil && len(objects) == len(c.orders)
}

// WithPriceBound returns the call with a limit price in that order. The result is checked and read like a bot's request. It comes from
// the first of the profile's edits that yields the same order with that price. symbols is as in [Call.WithSymbols].
func (c LeasedCall) WithPriceBound(index int, price money.Amount, symbols trade.SymbolLookup) (_ LeasedCall, ok bool) {
	if !c.CanBoundPrice(index) || price.IsZero() {
		return c, false
	}
	old := &c.orders[index]
	for edit := range strings.SplitSeq(c.endpoint.Attributes.Expressions.PriceBound, editSeparator) {
		if call, ok := c.withParams(index, edit, old.Qty, price, symbols); ok && isLimitFormOf(&call.orders[index], old) {
			return call, true
		}
	}
	return c, false
}

// isLimitFormOf reports whether an order has a limit price, and is placed whenever a market order would be.
func isLimitFormOf(limit, market *trade.OrderFacts) bool {
	hasSameDirection := market.Trigger == "" || market.TriggerWhen == trade.WhenUnknown || limit.TriggerWhen == market.TriggerWhen
	return !limit.AtMarket && limit.Trigger == market.Trigger && hasSameDirection
}

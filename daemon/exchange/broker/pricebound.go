package broker

import (
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// BoundsPurchases reports whether Warder can bound the price of market purchases in all spot markets.
func (p *Profile) BoundsPurchases() (bounds bool) {
	for _, market := range p.Markets {
		if market.Kind == trade.Spot && !market.BoundsPurchases {
			return false
		}
		bounds = bounds || market.Kind == trade.Spot
	}
	return bounds
}

// CanBoundPrice reports whether an order of the request is a plain market order, which the profile can turn into an immediate order with a
// limit price. index is its place in [Call.Orders].
func (c *Call) CanBoundPrice(index int) bool {
	source, o := &c.endpoint.Attributes, &c.orders[index]
	if source.Expressions.PriceBound == "" || !o.AtMarket || o.Trigger != "" || len(o.Alternatives) > 0 {
		return false
	}
	objects, err := source.findOrders(wire.RootObject(c.request))
	return err == nil && len(objects) == len(c.orders)
}

// WithPriceBound returns the call with a limit price in that order. The result is checked and read like a bot's request. ok is false
// unless it is the same order with that price. symbols is as in [Call.WithSymbols].
func (c LeasedCall) WithPriceBound(index int, price money.Amount, symbols trade.SymbolLookup) (_ LeasedCall, ok bool) {
	if !c.CanBoundPrice(index) {
		return c, false
	}
	old := &c.orders[index]
	call, ok := c.withParams(index, c.endpoint.Attributes.Expressions.PriceBound, old.Qty, price, symbols)
	return call, ok && !call.orders[index].AtMarket && !price.IsZero()
}

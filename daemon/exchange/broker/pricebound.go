package broker

import (
	"encoding/json"
	"errors"
	"strings"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

const pricePlaceholder = "{price}"

func checkPriceBound(params string) error {
	isValid := params == "" || strings.Contains(params, pricePlaceholder)
	for param := range strings.FieldsSeq(strings.ReplaceAll(params, pricePlaceholder, "1")) {
		name, value, _ := strings.Cut(param, "=")
		isValid = isValid && wire.IsSafeIdentifier(name) && json.Valid([]byte(value))
	}
	if !isValid {
		return errors.New(`price_bound must be parameters with values in JSON, one of them with {price}, such as type="LIMIT" price="{price}"`)
	}
	return nil
}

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
	source, changed := &c.endpoint.Attributes, *c.Call
	changed.request = c.request.Clone()
	edit := func(change func(*wire.Object) error) bool { // each change moves the objects
		objects, err := source.findOrders(wire.RootObject(changed.request))
		return err == nil && len(objects) == len(c.orders) && change(objects[index]) == nil
	}
	for param := range strings.FieldsSeq(strings.ReplaceAll(source.Expressions.PriceBound, pricePlaceholder, price.String())) {
		name, value, _ := strings.Cut(param, "=")
		if !edit(func(o *wire.Object) error { return changed.request.RemoveParam(o, name) }) ||
			value != "null" && !edit(func(o *wire.Object) error { return changed.request.SetFlag(o, name, value) }) {
			return c, false
		}
	}
	call, err := c.profile.readCall(&changed)
	if err == nil && call.LacksSymbols() {
		call, err = call.WithSymbols(symbols)
	}
	if err != nil || len(call.orders) != len(c.orders) {
		return c, false
	}
	old, bound := &c.orders[index], &call.orders[index]
	isSame := bound.Symbol == old.Symbol && bound.Side == old.Side && bound.Qty == old.Qty && bound.Kind == old.Kind
	return LeasedCall{call}, isSame && !bound.AtMarket && !price.IsZero() && bound.Price == price
}

package broker

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// An edit is a list of parameters with values in JSON, such as type="LIMIT" price="{price}". null removes a parameter.
const pricePlaceholder, qtyPlaceholder, signedQtyPlaceholder = "{price}", "{qty}", "{signed_qty}"

// editSeparator stands between the edits of price_bound, of which each fits other types of orders.
const editSeparator = " | "

func checkPriceBound(edits string) error {
	for edit := range strings.SplitSeq(edits, editSeparator) {
		if err := checkEdit("price_bound", edit, pricePlaceholder); err != nil {
			return err
		}
	}
	return nil
}

func fillEdit(edit, side string, qty, price money.Amount) string {
	signed := qty
	if side == "sell" {
		signed = qty.Neg()
	}
	return strings.NewReplacer(pricePlaceholder, price.String(), qtyPlaceholder, qty.String(), signedQtyPlaceholder, signed.String()).Replace(edit)
}

func checkEdit(key, edit, placeholder string) error {
	isValid := edit == "" || strings.Contains(edit, placeholder)
	for param := range strings.FieldsSeq(fillEdit(edit, "", money.Int(1), money.Int(1))) {
		name, value, _ := strings.Cut(param, "=")
		isValid = isValid && wire.IsSafeIdentifier(name) && json.Valid([]byte(value))
	}
	if !isValid {
		return fmt.Errorf(`%s must be parameters with values in JSON, one of them with %s, such as name="%[2]s"`, key, placeholder)
	}
	return nil
}

// withParams returns the call with an edit in one order. The result is checked and read like a bot's request. ok is false unless it is the same
// order with that quantity and price. symbols is as in [Call.WithSymbols].
func (c LeasedCall) withParams(index int, edit string, qty, price money.Amount, symbols trade.SymbolLookup) (_ LeasedCall, ok bool) {
	old, request := &c.orders[index], c.request.Clone()
	for param := range strings.FieldsSeq(fillEdit(edit, old.Side, qty, price)) {
		name, value, _ := strings.Cut(param, "=")
		if c.setParam(request, index, name, "null") != nil || value != "null" && c.setParam(request, index, name, value) != nil {
			return c, false
		}
	}
	call, err := c.withRequest(request, symbols)
	if err != nil || len(call.orders) != len(c.orders) {
		return c, false
	}
	now := &call.orders[index]
	return call, now.Symbol == old.Symbol && now.Side == cmp.Or(old.Side, now.Side) && now.Kind == old.Kind && now.Qty == qty && now.Price == price
}

// setParam adds a parameter to an order of a copy of the call's request, or removes it if the value is null. Slashes in path lead into objects.
func (c *Call) setParam(request *wire.Parsed, index int, path, value string) error {
	objects, err := c.endpoint.Attributes.findOrders(wire.RootObject(request)) // each change moves the objects
	if err != nil || len(objects) != len(c.orders) {
		return wire.Malformedf("the request has further orders")
	}
	object, names := objects[index], strings.Split(path, "/")
	for _, name := range names[:len(names)-1] {
		if object, err = object.Member(name); err != nil {
			return err
		}
	}
	if value == "null" {
		return request.RemoveParam(object, names[len(names)-1])
	}
	return request.SetFlag(object, names[len(names)-1], value)
}

// SellsForMoney reports whether the request is one spot sale for an amount of money, which the profile can turn into a sale of a quantity.
func (c *Call) SellsForMoney() bool {
	if len(c.orders) != 1 || c.endpoint.Attributes.Expressions.InCoins == "" {
		return false
	}
	o := &c.orders[0]
	return o.Kind == trade.Spot && o.Side == "sell" && o.Market != nil && o.Qty.IsZero() && !o.QuoteQty.IsZero() && !o.Amends
}

// InCoins returns such a sale as the sale of a quantity. symbols is as in [Call.WithSymbols].
func (c LeasedCall) InCoins(qty money.Amount, symbols trade.SymbolLookup) (_ LeasedCall, ok bool) {
	if !c.SellsForMoney() || qty.IsZero() {
		return c, false
	}
	call, ok := c.withParams(0, c.endpoint.Attributes.Expressions.InCoins, qty, c.orders[0].Price, symbols)
	return call, ok && call.orders[0].QuoteQty.IsZero()
}

// CanRestate reports whether the request amends one order that keeps its ID, and the profile can add a quantity and a price to it.
func (c *Call) CanRestate() bool {
	return len(c.orders) == 1 && c.orders[0].AmendedID != "" && !c.orders[0].GetsNewID && c.endpoint.Attributes.Expressions.Restate != ""
}

// Restated returns such an amendment with the quantity and the price of the order that results. It then has that result whatever another
// amendment changes meanwhile: otherwise one could raise the quantity of a cheap order, and the other its price.
func (c LeasedCall) Restated(result *trade.OrderFacts, symbols trade.SymbolLookup) (_ LeasedCall, ok bool) {
	if !c.CanRestate() {
		return c, false
	}
	change := &c.orders[0]
	var edit []string
	for param := range strings.FieldsSeq(c.endpoint.Attributes.Expressions.Restate) {
		if isPrice := strings.Contains(param, pricePlaceholder); isPrice && change.Price != result.Price || !isPrice && change.Qty != result.Qty {
			edit = append(edit, fillEdit(param, result.Side, result.Qty, result.Price))
		}
	}
	return c.withParams(0, strings.Join(edit, " "), result.Qty, result.Price, symbols)
}

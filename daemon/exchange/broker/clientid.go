package broker

import (
	"crypto/rand"
	"encoding/hex"
	"strings"

	"warder/daemon/exchange/trade"
)

const clientIDPlaceholder = "{client_id}"

// clientIDBytes gives 24 hexadecimal digits. With its prefix, that fits the 28 characters that Gate allows.
const clientIDBytes = 12

// LacksClientID reports whether the call has a spot purchase to which [LeasedCall.WithClientIDs] can add a client ID.
func (c *Call) LacksClientID() bool {
	for i := range c.orders {
		if c.lacksClientID(i) {
			return true
		}
	}
	return false
}

func (c *Call) lacksClientID(index int) bool {
	o, x := &c.orders[index], c.endpoint.Attributes.Expressions
	isPurchase := o.Kind == trade.Spot && o.Side == "buy" && !o.Amends
	canHaveOne := x != nil && x.NewClientID != "" && o.List != ""
	return isPurchase && canHaveOne && o.ClientID == ""
}

// WithClientIDs returns the call with a random client ID in each spot purchase that has none and can take one. After an unclear answer,
// only that ID tells the purchase from the owner's. symbols is as in [Call.WithSymbols].
func (c LeasedCall) WithClientIDs(symbols trade.SymbolLookup) LeasedCall {
	for i := range c.orders {
		if !c.lacksClientID(i) {
			continue
		}
		random := make([]byte, clientIDBytes)
		_, _ = rand.Read(random) // it never fails
		edit := strings.ReplaceAll(c.endpoint.Attributes.Expressions.NewClientID, clientIDPlaceholder, hex.EncodeToString(random))
		if named, ok := c.withParams(i, edit, c.orders[i].Qty, c.orders[i].Price, symbols); ok && named.orders[i].ClientID != "" {
			c = named
		}
	}
	return c
}

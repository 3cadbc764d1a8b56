package account

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"slices"
	"uuid"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
)

var errNoClosingOrder = errors.New("Warder knows no order that can only reduce this position; close it at the exchange")

// Conditions are the rules and the price of a market.
type Conditions struct {
	accountspec.Lot
	Last    money.Amount // 0 if it is not known
	NoPrice error        // why it is not known
	// PrefersLimit means that the exchange has refused a market order, so a limit order may do better.
	PrefersLimit bool
}

// closingRequest returns the request that closes a position under some conditions, or nil.
func (c ClosingClient) closingRequest(h Held, m Conditions) *accountspec.ClosingRequest {
	orders := c.Profile.Account.Closing.Orders
	if m.Status == accountspec.LimitOnly || m.PrefersLimit && !m.Last.IsZero() {
		isLimit := func(r *accountspec.ClosingRequest) bool {
			return r.NeedsPrice() && r.AppliesTo(c.environment(), h.Wallet, h.name, c.hasMode)
		}
		if r := syntax.Find(orders, isLimit); r != nil {
			return r
		}
	}
	return c.selectRequest(orders, h.Wallet, h.name)
}

// CanClose returns an error if the profile has no order for a position.
func (c ClosingClient) CanClose(h Held) error {
	if c.closingRequest(h, Conditions{}) == nil {
		return errNoClosingOrder
	}
	return nil
}

// NeedsPrice reports whether a closing order depends on the market's price.
func (c ClosingClient) NeedsPrice(h Held, m Conditions) bool {
	r := c.closingRequest(h, m)
	return m.NeedsLastPrice() || m.PrefersLimit || r != nil && r.NeedsPrice()
}

// ClosingOrder returns the next order that closes left of a position at the market's price, and the order's quantity. That is less than left if
// one order cannot be so large. It returns an error if the market would refuse the order.
func (c ClosingClient) ClosingOrder(ctx context.Context, h Held, left money.Amount, m Conditions) (call broker.LeasedCall, qty money.Amount, err error) {
	r := c.closingRequest(h, m)
	if r == nil {
		return call, qty, errNoClosingOrder
	}
	if !r.StatesSize() {
		m.Lot = accountspec.Lot{Status: m.Status}
	}
	terms := accountspec.Terms{Side: trade.OppositeSide(h.Side)}
	if r.NeedsPrice() {
		if m.Last.IsZero() {
			return call, qty, fmt.Errorf("the closing order needs a price: %w", m.NoPrice)
		}
		terms.Price = m.InBand(terms.Side, slippedPrice(m.Last, terms.Side, m.PriceStep), m.Last)
	}
	if h.Kind == trade.Spot || h.Wallet != "" { // the size of any other position is a valid one
		left = m.Floor(left)
	}
	terms.Qty = nextPart(left, m.Largest(!r.NeedsPrice(), money.Max(m.Last, terms.Price)), m.Lot)
	if h.Kind != trade.Spot && h.Wallet == "" && left.Less(m.MinQty) { // exchanges let an order close such a rest
		m.MinQty = left
	}
	if err := m.Check(accountspec.Candidate{Side: terms.Side, Qty: terms.Qty, Price: terms.Price, IsExit: true}, m.Last); err != nil {
		return call, qty, err
	}
	call, err = c.build(ctx, r, h.name, h.Wallet, terms)
	return call, terms.Qty, err
}

// nextPart returns the quantity of the next order. The last two orders share their quantity, so that the last one is not too small.
func nextPart(left, largest money.Amount, lot accountspec.Lot) money.Amount {
	switch {
	case largest.IsZero() || !largest.Less(left):
		return left
	case left.Less(largest.Add(largest)):
		return cmp.Or(lot.Floor(half(left, lot.Step)), largest)
	}
	return largest
}

// half returns half of a quantity. If the step is not known, the result has no more decimals than the quantity.
func half(qty, step money.Amount) money.Amount {
	decimals := int32(0)
	for decimals < money.Decimals && (!step.IsZero() || qty.Round(decimals, money.Down) != qty) {
		decimals++
	}
	return qty.Div(money.Int(2), money.Down).Round(decimals, money.Down)
}

// slippedPrice returns the limit of an order that stands for a market order: 5 % beyond the last price, with at most five digits.
func slippedPrice(last money.Amount, side string, step money.Amount) money.Amount {
	price := last.Mul(money.FromUnits(0.95e8))
	if side == "buy" {
		price = last.Mul(money.FromUnits(1.05e8))
	}
	digits := int32(math.Floor(math.Log10(price.Float64()))) + 1
	return accountspec.Lot{Step: step}.Floor(price.Round(max(0, 5-digits), money.Down))
}

var errNoReplacement = errors.New("Warder cannot place this kind of order")

// Replacement returns an order like a cancelled stop or take-profit, for another quantity.
func (c ClosingClient) Replacement(ctx context.Context, o Open, qty money.Amount) (broker.LeasedCall, error) {
	spec := &c.Profile.Account.Closing
	return c.replacement(ctx, slices.Concat(spec.FuturesStops, spec.Stops), o, qty)
}

// BlocksClosing reports whether a stop must be cancelled before a closing order. The profile can put such a stop back.
func (c ClosingClient) BlocksClosing(ctx context.Context, stop Open, qty money.Amount) bool {
	_, err := c.replacement(ctx, c.Profile.Account.Closing.Stops, stop, qty)
	return err == nil
}

func (c ClosingClient) replacement(
	ctx context.Context, requests []accountspec.ClosingRequest, o Open, qty money.Amount,
) (broker.LeasedCall, error) {
	r := c.selectRequest(requests, o.List, o.name)
	if r == nil || !o.IsRead {
		return broker.LeasedCall{}, errNoReplacement
	}
	call, err := c.build(ctx, r, o.name, o.List, accountspec.Terms{Side: o.Side, Qty: qty, Price: o.Price, Trigger: o.Trigger})
	if err != nil {
		return call, err
	}
	// The order must wait as the cancelled one did. To a profile, a trailing stop has a trigger or no value.
	if placed := call.Orders()[0]; o.MayBeStop() && placed.Trigger == "" && !placed.NoValue || !o.MayBeStop() && placed.Price != o.Price {
		return broker.LeasedCall{}, errNoReplacement
	}
	return call, nil
}

// PairReplacement returns one request for a cancelled stop and a limit order, if each has cancelled the other.
func (c ClosingClient) PairReplacement(ctx context.Context, stop, limit Open, qty money.Amount) (call broker.LeasedCall, isPair bool) {
	r := syntax.Find(c.Profile.Account.Closing.Pairs, func(r *accountspec.PairRequest) bool {
		return r.AppliesTo(c.environment(), stop.List, stop.name, c.hasMode)
	})
	if r == nil || limit.MayBeStop() || limit.list != stop.list || !r.Links(stop.name, limit.name) {
		return call, false
	}
	terms := accountspec.Terms{Side: stop.Side, Qty: qty, Price: stop.Price, OtherPrice: limit.Price, Trigger: stop.Trigger}
	call, err := c.build(ctx, &r.ClosingRequest, stop.name, stop.List, terms)
	return call, err == nil
}

// build returns an order, if the profile's own rules for bots confirm that it only reduces the position, or only trades the stated coins.
func (c ClosingClient) build(ctx context.Context, r *accountspec.ClosingRequest, name accountspec.OrderName, list string, terms accountspec.Terms) (broker.LeasedCall, error) {
	id := uuid.NewV4()
	terms.ClientID = hex.EncodeToString(id[:])
	call, err := c.ownCall(&r.RequestTemplate, r.Arguments(name, terms, c.Clock()))
	if err == nil && len(c.Profile.SymbolIDs) > 0 && c.Symbols != nil {
		call.Call, err = call.WithSymbols(c.lookup(ctx))
	}
	if err != nil {
		return broker.LeasedCall{}, err
	}
	if orders := call.Orders(); len(orders) == 1 && (orders[0].ByID || symbol.Key(orders[0].Symbol) == symbol.Key(name.Symbol)) {
		o := orders[0]
		isAsStated := o.Kind == name.Kind && o.Side == terms.Side && o.Qty == terms.Qty && len(o.Attached) == 0 &&
			!slices.ContainsFunc(o.Alternatives, func(other trade.OrderFacts) bool { return other.Qty != terms.Qty })
		var isProved bool
		switch {
		case name.Kind == trade.Spot:
			isProved = isAsStated && o.Side == "sell"
		case c.Profile.Account.Closing.IsWallet(list):
			isProved = isAsStated && !o.Borrows
		default:
			isProved = o.Kind != trade.Spot && (o.Effect == trade.Reduces || o.ReducesInMode != "" && c.hasMode(o.ReducesInMode))
		}
		if isProved {
			return call, nil
		}
	}
	return broker.LeasedCall{}, fmt.Errorf("Warder cannot prove that %s %s only reduces the position", call.Method(), call.Path())
}

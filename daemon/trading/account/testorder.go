package account

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"uuid"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
)

// testMark begins the client ID of each test order, so that a later check finds one that a dying node has left.
const testMark = "7e570bde"

// IsTestOrder reports whether a listed order is one of [ClosingClient.TestOrder].
func IsTestOrder(o trade.ListedOrder) bool {
	return o.Side == "buy" && strings.HasPrefix(strings.TrimPrefix(strings.TrimPrefix(o.ClientID, "t-"), "0x"), testMark)
}

// TestOrder is a bid that has not been sent yet.
type TestOrder struct {
	Call broker.LeasedCall
	accountspec.Terms
	Value money.Amount // in the quote currency
}

// Is reports whether a listed order has the test order's client ID. Brokers add prefixes and hyphens, and some take only its first digits.
func (t TestOrder) Is(o trade.ListedOrder) bool {
	return strings.Contains(strings.ReplaceAll(o.ClientID, "-", ""), t.ClientID[:18])
}

// TestOrder returns the smallest bid that the broker accepts, 5 % below the last price, or less if the market's band is narrower.
// unitValue is what one unit of quantity is worth at the last price.
func (c ClosingClient) TestOrder(ctx context.Context, market *trade.Market, name string, last, unitValue money.Amount) (t TestOrder, err error) {
	lot, err := c.Lot(ctx, c.Coins(ctx, market, name))
	if err != nil {
		return t, err
	}
	if c.Profile.IsShare(name) {
		lot.Step, lot.Tick = cmp.Or(lot.Step, money.Int(1)), cmp.Or(lot.Tick, money.FromUnits(0.01e8))
	}
	t.Price = lot.InBand("buy", slippedPrice(last, "sell", lot.Tick), last)
	if lot.Step.IsZero() || lot.Tick.IsZero() || t.Price.Sign() <= 0 || !t.Price.Less(last) || unitValue.Sign() <= 0 {
		return t, fmt.Errorf("the exchange does not state the steps of quantities and prices for %s, or allows no price below the market", name)
	}
	if err := lot.Status.Check(accountspec.Candidate{Price: t.Price, IsPostOnly: true}); err != nil {
		return t, fmt.Errorf("%s: %w; choose another symbol with --symbol, or repeat the command later", name, err)
	}
	const reserve = 1.01e8 // brokers compare a rounded value with their minimum
	least := money.Max(lot.MinQty, money.Max(lot.MinValue, lot.MinBuyValue).Mul(money.FromUnits(reserve)).Mul(last).Div(unitValue.Mul(t.Price), money.Up))
	t.Qty = money.Max(least, lot.Step).Div(lot.Step, money.Up).Round(0, money.Up).Mul(lot.Step).Round(money.Decimals, money.Up)
	t.Value = t.Qty.Mul(unitValue).Mul(t.Price).Div(last, money.Up)

	id := uuid.NewV4()
	t.Side, t.ClientID = "buy", testMark+hex.EncodeToString(id[len(testMark)/2:])
	spec, settings, err := c.chooseTestOrder(ctx, market, name)
	if err != nil {
		return t, err
	}
	t.Call, err = c.ownCall(&spec.RequestTemplate, accountspec.OrderArguments(name, "", settings, t.Terms, c.lookup(ctx), c.Clock()))
	if err == nil && t.Call.LacksSymbols() {
		t.Call.Call, err = t.Call.WithSymbols(c.lookup(ctx))
	}
	if err != nil {
		return t, err
	}
	if o := t.Call.Orders(); len(o) != 1 || symbol.Key(o[0].Symbol) != symbol.Key(name) || o[0].Side == "sell" || o[0].Qty != t.Qty || o[0].Price != t.Price ||
		o[0].AtMarket || o[0].Trigger != "" || len(o[0].Attached)+len(o[0].Alternatives) > 0 {
		return t, fmt.Errorf("Warder cannot prove that %s %s is only this bid", t.Call.Method(), t.Call.Path())
	}
	return t, nil
}

// SmallestValue returns what the smallest purchase is worth, if one unit of quantity is worth unitValue. It is 0 if the broker states no minimum.
func (c ClosingClient) SmallestValue(ctx context.Context, market *trade.Market, name string, unitValue money.Amount) (money.Amount, error) {
	lot, err := c.Lot(ctx, c.Coins(ctx, market, name))
	if err != nil || unitValue.Sign() <= 0 {
		return money.Amount{}, err
	}
	return money.Max(money.Max(lot.MinQty, lot.Step).Mul(unitValue), money.Max(lot.MinValue, lot.MinBuyValue)), nil
}

// testOrders returns the entries for a market and the account's modes.
func (c ClosingClient) testOrders(market *trade.Market) []*accountspec.TestOrderSpec {
	return where(c.Profile.Account.TestOrders, func(s *accountspec.TestOrderSpec) bool {
		return market != nil && slices.Contains(s.Markets, market.Name) && s.ExistsIn(c.environment()) && (len(s.InMode) == 0 || slices.ContainsFunc(s.InMode, c.hasMode))
	})
}

var errNoTestOrder = errors.New("Warder knows no test order for this market in the account's mode")

func (c ClosingClient) chooseTestOrder(ctx context.Context, market *trade.Market, name string) (*accountspec.TestOrderSpec, expr.Row, error) {
	settings := (&expr.Answer{}).Whole()
	for _, s := range c.testOrders(market) {
		if s.Settings != nil {
			page, err := c.readPage(ctx, s.Settings, accountspec.Arguments{Symbol: name})
			if err != nil {
				return nil, settings, fmt.Errorf("read the settings of %s: %w", name, err)
			} else if len(page.Rows) > 0 {
				settings = page.Rows[0]
			}
		}
		if s.Fits(settings) {
			return s, settings, nil
		}
	}
	return nil, settings, errNoTestOrder
}

// CancelTestOrder sends one request that cancels only this order. It returns nil if the broker has accepted it.
func (c ClosingClient) CancelTestOrder(ctx context.Context, market *trade.Market, name, id string) error {
	specs := c.testOrders(market)
	if len(specs) == 0 {
		return errNoTestOrder
	}
	return c.sendCancellation(ctx, &specs[0].Cancel, accountspec.OrderArguments(name, id, expr.Row{}, accountspec.Terms{}, c.lookup(ctx), c.Clock()))
}

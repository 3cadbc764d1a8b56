package risk_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/trading/risk"
)

// market has one price for all symbols. 0 means that the price is unknown.
type market struct {
	risk.Market // NewDirectory is not called

	last     risk.Amount
	onAccess func() // called before each answer, if it is set
}

func (m *market) read() (risk.Amount, error) {
	if m.onAccess != nil {
		m.onAccess()
	}
	if m.last == 0 {
		return 0, errors.New("the price is unknown")
	}
	return m.last, nil
}

func (m *market) Value(_ context.Context, o broker.OrderFacts, margin int64) (int64, error) {
	if o.Notional != 0 {
		return o.Notional, nil
	}
	last, err := m.read()
	return o.Qty / 1e8 * int64(last) / 100 * (100 + margin/1e8), err
}

func (m *market) Worth(ctx context.Context, o broker.OrderFacts) (int64, error) {
	o.Notional = 0
	return m.Value(ctx, o, 0)
}

func (m *market) Deviation(_ context.Context, o broker.OrderFacts) (int64, error) {
	last, err := m.read()
	if err != nil {
		return 0, err
	}
	return max(0, (o.Price-int64(last))*100/int64(last)*1e8), nil
}

// marketOrder buys 1 BTCUSDT at any price.
func marketOrder() broker.OrderFacts {
	return broker.OrderFacts{Symbol: "BTCUSDT", Side: "buy", Qty: 1e8}
}

// TestValueOfMarketOrders checks that market orders count with a margin, for one order and for all orders of a day.
func TestValueOfMarketOrders(t *testing.T) {
	for _, c := range []struct {
		name    string
		limit   risk.Limit
		allowed int // how many market orders pass
	}{
		{"one order, below its value with the default margin", risk.Limit{MaxValue: 104e8}, 0},
		{"one order, at its value with the default margin", risk.Limit{MaxValue: 105e8}, 4},
		{"one order, below its value with a larger margin", risk.Limit{MaxValue: 119e8, MarketOrderMargin: 20e8}, 0},
		{"one order, at its value with a smaller margin", risk.Limit{MaxValue: 101e8, MarketOrderMargin: 1e8}, 4},
		{"a day", risk.Limit{Rates: map[risk.Rate]risk.Amount{risk.ValuePerDay: 330e8}}, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := openNode(t)
			n.market.last = 100e8
			c.limit.Credential, c.limit.Symbols = handle("trading", "binance"), []string{"BTCUSDT"}
			if _, err := n.SetLimit(t.Context(), c.limit, nil); err != nil {
				t.Fatal(err)
			}
			for i := range 4 {
				if _, err := n.Reserve(t.Context(), request(marketOrder())); (err == nil) != (i < c.allowed) || err != nil && !errors.Is(err, risk.ErrLimit) {
					t.Errorf("order %d: %v", i+1, err)
				}
			}
		})
	}
}

// TestPriceCollar checks that a price that is too far from the market's is refused, and every price if the market's is unknown.
func TestPriceCollar(t *testing.T) {
	n := openNode(t)
	if _, err := n.SetLimit(t.Context(), risk.Limit{Credential: handle("trading", "binance"), MaxPriceDeviation: 10e8}, nil); err != nil {
		t.Fatal(err)
	}
	check := func(price risk.Amount, refusal string) {
		t.Helper()
		_, err := n.Reserve(t.Context(), request(order(1e8), order(price)))
		if (refusal == "") != (err == nil) || err != nil && (!errors.Is(err, risk.ErrLimit) || !strings.Contains(err.Error(), refusal)) {
			t.Errorf("an order at %s: got %v, want %q", price, err, refusal)
		}
	}
	check(100e8, "the price is unknown")
	n.market.last = 100e8
	check(110e8, "")
	check(111e8, "at most 10% worse than the market's price, and this one is 11% worse")
}

// TestHaltWhileWaitingForAPrice checks that an order is refused if trading is halted while the node fetches the price.
func TestHaltWhileWaitingForAPrice(t *testing.T) {
	n := openNode(t)
	n.market.last = 1e8
	if _, err := n.SetLimit(t.Context(), risk.Limit{Credential: handle("trading", "binance"), Symbols: []string{"BTCUSDT"}, MaxValue: 100e8}, nil); err != nil {
		t.Fatal(err)
	}
	n.market.onAccess = func() {
		if _, err := n.Halt(t.Context(), risk.Halt{Reason: "the test"}); err != nil {
			t.Error(err)
		}
	}
	if _, err := n.Reserve(t.Context(), request(marketOrder())); !errors.Is(err, risk.ErrHalted) {
		t.Errorf("got %v", err)
	}
}

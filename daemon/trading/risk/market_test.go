package risk_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// market has one price for all symbols. 0 means that the price is unknown.
type market struct {
	risk.Market // NewDirectory is not called

	last     money.Amount
	onAccess func() // called before each answer, if it is set
}

func (m *market) read() (money.Amount, error) {
	if m.onAccess != nil {
		m.onAccess()
	}
	if m.last == (money.Amount{}) {
		return money.Amount{}, errors.New("the price is unknown")
	}
	return m.last, nil
}

func (m *market) Value(_ context.Context, o trade.OrderFacts, margin money.Amount) (money.Amount, error) {
	if o.Notional != (money.Amount{}) {
		return o.Notional, nil
	}
	last, err := m.read()
	return o.Qty.Mul(last).Mul(money.Int(100).Add(margin)).Div(money.Int(100), money.Up), err
}

func (m *market) Worth(ctx context.Context, o trade.OrderFacts) (money.Amount, error) {
	o.Notional = money.Amount{}
	return m.Value(ctx, o, money.Amount{})
}

func (m *market) Price(context.Context, *trade.Market, string) (money.Amount, error) {
	return m.read()
}

func (m *market) Deviation(_ context.Context, o trade.OrderFacts) (money.Amount, error) {
	last, err := m.read()
	if err != nil {
		return money.Amount{}, err
	}
	return money.Int(max(0, o.Price.Sub(last).Units()*100/last.Units())), nil
}

// marketOrder buys 1 BTCUSDT at any price.
func marketOrder() trade.OrderFacts {
	return trade.OrderFacts{Symbol: "BTCUSDT", Side: "buy", Qty: money.Int(1)}
}

// TestValueOfMarketOrders checks that market orders count with a margin, for one order and for all orders of a day.
func TestValueOfMarketOrders(t *testing.T) {
	for _, c := range []struct {
		name    string
		limit   risk.Limit
		allowed int // how many market orders pass
	}{
		{"one order, below its value with the default margin", risk.Limit{MaxValue: money.Int(104)}, 0},
		{"one order, at its value with the default margin", risk.Limit{MaxValue: money.Int(105)}, 4},
		{"one order, below its value with a larger margin", risk.Limit{MaxValue: money.Int(119), MarketOrderMargin: money.Int(20)}, 0},
		{"one order, at its value with a smaller margin", risk.Limit{MaxValue: money.Int(101), MarketOrderMargin: money.Int(1)}, 4},
		{"a day", risk.Limit{Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(330)}}, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				n := openNode(t)
				n.market.last = money.Int(100)
				c.limit.Credential, c.limit.Symbols = handle("trading", "binance"), []string{"BTCUSDT"}
				if _, err := n.Limits.Set(t.Context(), c.limit, nil); err != nil {
					t.Fatal(err)
				}
				for i := range 4 {
					_, err := n.Admission.Reserve(t.Context(), request(marketOrder()))
					if (err == nil) != (i < c.allowed) || err != nil && !errors.Is(err, risk.ErrLimit) {
						t.Errorf("order %d: %v", i+1, err)
					}
				}
			})
		})
	}
}

// TestPriceCollar checks that a price that is too far from the market's is refused, and every price if the market's is unknown.
func TestPriceCollar(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		_, err := n.Limits.Set(t.Context(), risk.Limit{Credential: handle("trading", "binance"), MaxPriceDeviation: money.Int(10)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		check := func(price money.Amount, refusal string) {
			t.Helper()
			_, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)), order(price)))
			if (refusal == "") != (err == nil) || err != nil && (!errors.Is(err, risk.ErrLimit) || !strings.Contains(err.Error(), refusal)) {
				t.Errorf("an order at %s: got %v, want %q", price, err, refusal)
			}
		}
		check(money.Int(100), "the price is unknown")
		n.market.last = money.Int(100)
		check(money.Int(110), "")
		check(money.Int(111), "at most 10% worse than the market's price, and this one is 11% worse")
	})
}

// TestHaltWhileWaitingForAPrice checks that an order is refused if trading is halted while the node fetches the price.
func TestHaltWhileWaitingForAPrice(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		n.market.last = money.Int(1)
		_, err := n.Limits.Set(t.Context(), risk.Limit{Credential: handle("trading", "binance"),
			Symbols: []string{"BTCUSDT"}, MaxValue: money.Int(100)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		n.market.onAccess = func() {
			if _, err := n.Halts.Halt(t.Context(), risk.Halt{Reason: "the test"}); err != nil {
				t.Error(err)
			}
		}
		if _, err := n.Admission.Reserve(t.Context(), request(marketOrder())); !errors.Is(err, risk.ErrHalted) {
			t.Errorf("got %v", err)
		}
	})
}

package trading_test

import (
	"strings"
	"testing"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// Limits in money apply to market orders, and a price far from the market's is refused. The node reads the prices from the exchange.
func TestLimitsWithMarketPrices(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		exchange.SetPrice("BTCUSDT", "50000")
		exchange.Market().SetAssetPrice("ETH", 0)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		_, err := n.Client.Risk.SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{
			Namespace: "default", Name: "binance", Symbols: []string{"BTCUSDT", "ETHUSDT"}, MaxOrderValue: "100", MaxPriceDeviation: "5",
		}})
		if err != nil {
			t.Fatal(err)
		}
		b := n.Bot(t, "bot")
		for _, c := range []struct{ name, order, refusal string }{
			{"a market order", "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=0.002", ""},
			{"a market order that is too large", "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=0.00201", "at most 100, and this one has 100.5"},
			{"a market order for a symbol without a price", "symbol=ETHUSDT&side=BUY&type=MARKET&quantity=0.001", "no fresh price"},
			{"a limit order", strings.Replace(testnode.LimitOrder, "price=50000", "price=52500", 1), ""},
			{"a limit order far above the price", strings.Replace(testnode.LimitOrder, "price=50000", "price=60000", 1), "this one is 20% worse"},
			{"a limit order to sell far below the price", "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&quantity=0.001&price=5", "this one is 99.99% worse"},
		} {
			got := b.Send(t, b.Sign("POST", "/api/v3/order", c.order))
			if (got.Outcome == gateway.Answered) != (c.refusal == "") || !strings.Contains(got.Body, c.refusal) {
				t.Errorf("%s: got %+v, want %q", c.name, got, c.refusal)
			}
		}
		if orders := exchange.Orders(); len(orders) != 2 {
			t.Errorf("the exchange executed %+v, want two orders", orders)
		}
	})
}

package trading_test

import (
	"strings"
	"testing"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// Under a limit in money, every kind of entry at Binance counts with its real value, and a bot can protect and close its position.
func TestLimitsAndHaltsAtBinanceStopOnlyEntries(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		_, err := n.Client.Risk.SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{
			Namespace: "default", Name: "binance", Symbols: []string{"BTCUSDT", "ETHUSDT"}, MaxOrderValue: "1000", MaxPriceDeviation: "5", MaxLeverage: "3", NoBorrowing: true,
			Rates: []*warderv1.TradingRate{{Kind: warderv1.TradingRateKind_TRADING_RATE_KIND_VALUE_PER_DAY, Limit: "1000"}},
		}})
		if err != nil {
			t.Fatal(err)
		}
		b := n.Bot(t, "bot")
		check := func(path, params, refusal string) {
			t.Helper()
			request := b.Sign("POST", path, "symbol=BTCUSDT&"+params)
			if strings.HasPrefix(path, "/fapi/") {
				request.URL = strings.Replace(request.URL, "//api.", "//fapi.", 1)
			}
			got := b.Send(t, request)
			if isExecuted := got.Outcome == gateway.Answered && got.Status == 200; isExecuted != (refusal == "") || !strings.Contains(got.Body, refusal) {
				t.Errorf("%s?%s: got %+v, want %q", path, params, got, refusal)
			}
		}
		const order, stop, entry = "/fapi/v1/order", "/fapi/v1/algoOrder", "side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.0195&price=50000"
		check("/sapi/v1/algo/spot/newOrderTwap", "side=SELL&quantity=19&limitPrice=49000&duration=300", "this one has 950000")
		check("/sapi/v1/algo/spot/newOrderTwap", "side=SELL&quantity=0.001&limitPrice=1&duration=300", "worse than the market's price")
		check(order, "side=BUY&type=TAKE_PROFIT&quantity=0.001&price=500000&stopPrice=49999", "worse than the market's price")
		check("/sapi/v1/margin/order", "side=BUY&type=MARKET&quantity=0.001&sideEffectType=MARGIN_BUY", "borrowing is not allowed")
		check("/fapi/v1/leverage", "leverage=4", "the leverage may be at most 3")
		check(order, entry, "")
		check(order, entry, "value per day")
		check(stop, "algoType=CONDITIONAL&side=SELL&type=STOP_MARKET&triggerPrice=45000&closePosition=true", "")
		check(stop, "algoType=CONDITIONAL&side=SELL&type=STOP&triggerPrice=45000&price=44550&quantity=0.0195&reduceOnly=true", "")
		check(order, "side=SELL&type=MARKET&quantity=0.0195&reduceOnly=true", "")

		scope := &warderv1.HaltScope{Namespace: "default", Credential: "binance"}
		if _, err := n.Client.Risk.HaltTrading(t.Context(), &warderv1.HaltTradingRequest{Scope: scope, ReduceOnly: true, Reason: "closing down"}); err != nil {
			t.Fatal(err)
		}
		cancelOpen(t, n.Client, scope)
		if err := exchange.Account("binance").SetHedge(true); err != nil { // fails if a position or a stop is left
			t.Fatal(err)
		}
		check("/fapi/v1/leverage", "leverage=3", "")
		check("/fapi/v1/marginType", "marginType=ISOLATED", "")
		check(order, "side=BUY&type=MARKET&quantity=100&closePosition=true", "closePosition cannot be combined with quantity")
		check(order, "side=SELL&type=MARKET&quantity=0.001&positionSide=SHORT", "closing down")
		check(order, "side=SELL&type=MARKET&quantity=0.001&positionSide=LONG", "")
	})
}

package broker_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// orderSummary returns the facts of an order that limits use, in a few words.
func orderSummary(f trade.OrderFacts) string {
	words := []string{string(f.Effect), string(f.Kind), f.Side}
	add := func(applies bool, format string, args ...any) {
		if applies {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}
	add(f.Qty.Sign() > 0, "%g", f.Qty.Float64())
	add(f.Qty.Sign() > 0 && !f.QtyInCoins, "contracts")
	add(f.QuoteQty.Sign() > 0, "for %g", f.QuoteQty.Float64())
	add(!f.Price.IsZero(), "at %s", f.Price)
	add(f.AtMarket, "at market")
	add(f.Trigger != "", "if %v %s", f.TriggerWhen, f.Trigger)
	add(f.NoValue, "no-value")
	add(f.Borrows, "borrows")
	add(f.Amends, "amends")
	add(f.Leverage.Sign() > 0, "leverage %g", f.Leverage.Float64())
	add(f.MarginMode != "", "%s", f.MarginMode)
	add(f.List != "", "in %s", f.List)
	for _, other := range f.Alternatives {
		add(true, "or (%s)", orderSummary(other))
	}
	for _, attached := range f.Attached {
		add(true, "with (%s)", orderSummary(attached))
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// checkOrderSummaries parses requests of the form "METHOD host/path BODY". It expects "refused" for a malformed one.
func checkOrderSummaries(t *testing.T, name string, cases [][2]string) {
	t.Helper()
	p := profile(t, name)
	for _, c := range cases {
		parts := append(strings.Fields(c[0]), "")
		r := wire.Request{Method: parts[0], URL: "https://" + parts[1], Body: []byte(parts[2]), Header: http.Header{}}
		call, err := p.Parse(r)
		var summaries []string
		switch {
		case errors.Is(err, wire.ErrMalformed):
			summaries = []string{"refused"}
		case err != nil:
			t.Fatalf("%s: %v", c[0], err)
		default:
			for _, order := range call.Orders() {
				summaries = append(summaries, orderSummary(order))
			}
		}
		if got := strings.Join(summaries, "; "); got != c[1] {
			t.Errorf("%s\n got %s (%v)\nwant %s", c[0], got, err, c[1])
		}
	}
}

func TestEffectsOfBinanceSpotOrders(t *testing.T) {
	const spot, wallet = "POST api.binance.com/api/v3/", "POST api.binance.com/sapi/v1/"
	const order, working = "order?symbol=BTCUSDT&quantity=2&", "?symbol=BTCUSDT&workingType=LIMIT&workingSide=BUY&workingQuantity=1&workingPrice=49&pendingSide=SELL&"
	checkOrderSummaries(t, "binance", [][2]string{
		{spot + order + "side=BUY&type=LIMIT&price=49&stopPrice=1", "increases spot buy 2 at 49 in spot"},
		{spot + order + "side=SELL&type=MARKET&price=1", "increases spot sell 2 at market in spot"},
		{spot + order + "side=SELL&type=STOP_LOSS_LIMIT&price=44&stopPrice=45", "increases spot sell 2 at 44 if falls 45 in spot"},
		{spot + order + "side=SELL&type=TAKE_PROFIT&stopPrice=55", "increases spot sell 2 at market if rises 55 in spot"},
		{spot + order + "side=SELL&type=STOP_LOSS&trailingDelta=100", "increases spot sell 2 at market if falls trailing no-value in spot"},
		{spot + order + "side=BUY&type=STOP_LOSS_LIMIT&price=51&trailingDelta=100", "increases spot buy 2 at 51 if rises trailing in spot"},
		{spot + order + "side=SELL&type=LIMIT&pegPriceType=MARKET_PEG", "increases spot sell 2 in spot"},
		{spot + "order/test?symbol=BTCUSDT&side=BUY&type=MARKET&quoteOrderQty=5", "setting spot buy for 5 at market"},
		{"PUT api.binance.com/api/v3/order/amend/keepPriority?symbol=BTCUSDT&orderId=1&newQty=1", "stops spot 1"},
		{spot + "order/oco?symbol=BTCUSDT&side=SELL&quantity=2&price=55&stopPrice=45&stopLimitPrice=1",
			"increases spot sell 2 at 55 in spot or (increases spot sell 2 at 1 if 45)"},
		{spot + "orderList/oco?symbol=BTCUSDT&side=BUY&quantity=2&aboveType=STOP_LOSS&aboveStopPrice=55&abovePrice=1&belowType=LIMIT_MAKER&belowPrice=45&belowPegPriceType=PRIMARY_PEG",
			"increases spot buy 2 at market if 55 in spot or (increases spot buy 2)"},
		{spot + "orderList/oto" + working + "pendingType=MARKET&pendingQuantity=9", "increases spot buy 1 at 49; increases spot sell 9 at market if falls 49"},
		{spot + "orderList/opo" + working + "pendingType=LIMIT&pendingPrice=1", "increases spot buy 1 at 49 with (reduces spot sell at 1 if falls 49)"},
		{spot + "orderList/otoco" + working + "pendingQuantity=3&pendingAboveType=TAKE_PROFIT&pendingAboveStopPrice=55&pendingBelowType=STOP_LOSS_LIMIT&pendingBelowStopPrice=45&pendingBelowPrice=2",
			"increases spot buy 1 at 49; increases spot sell 3 at market if rises 55 or (increases spot sell 3 at 2 if falls 45)"},
		{wallet + "algo/spot/newOrderTwap?symbol=BTCUSDT&side=SELL&quantity=19&limitPrice=1&reduceOnly=true", "increases spot sell 19 at 1 in spot-algo"},
		{wallet + "margin/" + order + "side=BUY&type=MARKET&sideEffectType=MARGIN_BUY", "increases margin buy 2 at market borrows"},
		{wallet + "margin/" + order + "side=SELL&type=MARKET&sideEffectType=AUTO_BORROW_REPAY", "increases margin sell 2 at market borrows"},
		{wallet + "margin/" + order + "side=SELL&type=MARKET&sideEffectType=AUTO_REPAY", "increases margin sell 2 at market"},
		{"POST papi.binance.com/papi/v1/margin/" + order + "side=BUY&type=MARKET&sideEffectType=MARGIN_BUY", "increases margin buy 2 at market borrows"},
		{wallet + "margin/borrow-repay?asset=USDT&amount=5&type=BORROW", "5 contracts borrows"},
		{wallet + "margin/borrow-repay?asset=USDT&amount=5&type=REPAY", "5 contracts"},
		{wallet + "margin/max-leverage?maxLeverage=10", "setting margin leverage 10"},
	})
}

func TestEffectsOfBinanceFuturesOrders(t *testing.T) {
	const um = "POST fapi.binance.com/fapi/v1/"
	const order, stop = um + "order?symbol=BTCUSDT&quantity=2&", um + "algoOrder?symbol=BTCUSDT&algoType=CONDITIONAL&"
	checkOrderSummaries(t, "binance", [][2]string{
		{order + "side=SELL&type=MARKET&reduceOnly=true", "reduces futures sell 2 at market in um"},
		{order + "side=SELL&type=LIMIT&price=51&positionSide=LONG", "reduces futures sell 2 at 51 in um"},
		{order + "side=BUY&type=MARKET&positionSide=SHORT", "reduces futures buy 2 at market in um"},
		{order + "side=SELL&type=MARKET&positionSide=SHORT", "increases futures sell 2 at market in um"},
		{order + "side=SELL&type=MARKET&positionSide=BOTH", "increases futures sell 2 at market in um"},
		{order + "side=BUY&type=MARKET&positionSide=LONG&reduceOnly=true", "refused"},
		{order + "side=BUY&type=MARKET&closePosition=true", "refused"},
		{order + "side=BUY&type=LIMIT&priceMatch=OPPONENT", "increases futures buy 2 in um"},
		{order + "side=BUY&type=LIMIT&priceMatch=OPPONENT&reduceOnly=true", "reduces futures buy 2 at market in um"},
		{order + "side=BUY&type=TAKE_PROFIT&price=500000&stopPrice=49999", "increases futures buy 2 at 500000 if falls 49999 in um"},
		{stop + "side=SELL&type=STOP_MARKET&triggerPrice=45&closePosition=true", "reduces futures sell at market if falls 45 in um-stops"},
		{stop + "side=SELL&type=STOP_MARKET&triggerPrice=45&closePosition=true&quantity=1", "refused"},
		{stop + "side=SELL&type=STOP&triggerPrice=45&price=1&closePosition=true", "refused"},
		{stop + "side=SELL&type=STOP_MARKET&triggerPrice=45&closePosition=true&positionSide=SHORT", "refused"},
		{stop + "side=SELL&type=TRAILING_STOP_MARKET&callbackRate=1&quantity=2&reduceOnly=true", "reduces futures sell 2 at market no-value in um-stops"},
		{"PUT fapi.binance.com/fapi/v1/order?symbol=BTCUSDT&orderId=1&side=BUY&quantity=2&price=49", "increases futures buy 2 at 49 amends in um"},
		{"POST dapi.binance.com/dapi/v1/order?symbol=BTCUSD_PERP&side=BUY&type=MARKET&quantity=2", "increases futures buy 2 contracts at market in cm"},
		{"POST papi.binance.com/papi/v1/cm/conditional/order?symbol=BTCUSD_PERP&side=BUY&strategyType=STOP_MARKET&stopPrice=55&quantity=2&reduceOnly=true",
			"reduces futures buy 2 contracts at market if rises 55"},
		{"POST api.binance.com/sapi/v1/algo/futures/newOrderTwap?symbol=BTCUSDT&side=SELL&quantity=2&positionSide=LONG", "reduces futures sell 2 at market in um-algo"},
		{"POST eapi.binance.com/eapi/v1/order?symbol=BTC-1&side=BUY&type=LIMIT&quantity=2&price=5", "increases options buy 2 contracts at 5 no-value"},
		{um + "leverage?symbol=BTCUSDT&leverage=20", "setting futures leverage 20"},
		{um + "marginType?symbol=BTCUSDT&marginType=ISOLATED", "setting futures isolated"},
		{um + "marginType?symbol=BTCUSDT&marginType=CROSSED", "setting futures cross"},
		{um + "multiAssetsMargin?multiAssetsMargin=true", "setting futures cross"},
	})
}

package broker_test

import (
	"reflect"
	"strings"
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// A limit weighs each order of a batch, so each must have its own value.
func TestOrdersOfABatch(t *testing.T) {
	call, err := profile(t, "okx").Parse(postRequest("www.okx.com/api/v5/trade/batch-orders", "json",
		`[{"instId":"BTC-USDT","tdMode":"cash","side":"buy","ordType":"limit","px":"3","sz":"2"},{"instId":"ETH-USDT","tdMode":"cash","side":"sell","ordType":"market","sz":"1"}]`))
	if err != nil {
		t.Fatal(err)
	}
	spot := call.Orders()[0].Market
	want := []trade.OrderFacts{
		{Symbol: "BTC-USDT", Side: "buy", Qty: money.Int(2), Price: money.Int(3), Notional: money.Int(6), QtyInCoins: true, Market: spot, Effect: trade.Increases, Kind: trade.Spot, List: "orders"},
		{Symbol: "ETH-USDT", Side: "sell", Qty: money.Int(1), AtMarket: true, QtyInCoins: true, Market: spot, Effect: trade.Increases, Kind: trade.Spot, List: "orders"},
	}
	if !reflect.DeepEqual(call.Orders(), want) || spot == nil {
		t.Errorf("got %+v, want %+v", call.Orders(), want)
	}
}

// An order counts as reduce-only only if the broker honours the flag for it.
func TestReduceOnly(t *testing.T) {
	const krakenOrder = "orderType=mkt&symbol=PF_XBTUSD&side=buy&size=1"
	for _, c := range []struct {
		name, profile, target, body string
		want                        bool
	}{
		{"Binance futures", "binance", "fapi.binance.com/fapi/v1/order", "symbol=BTCUSDT&side=SELL&type=MARKET&quantity=1&reduceOnly=true", true},
		{"Binance futures, off", "binance", "fapi.binance.com/fapi/v1/order", "symbol=BTCUSDT&side=SELL&type=MARKET&quantity=1&reduceOnly=false", false},
		{"Binance futures, closes the position", "binance", "fapi.binance.com/fapi/v1/order", "symbol=BTCUSDT&side=SELL&type=STOP_MARKET&stopPrice=1&closePosition=true", true},
		{"Binance spot", "binance", "api.binance.com/api/v3/order", "symbol=BTCUSDT&side=SELL&type=MARKET&quantity=1", false},
		{"Bybit linear", "bybit", "api.bybit.com/v5/order/create", `{"category":"linear","symbol":"BTCUSDT","side":"Sell","orderType":"Market","qty":"1","reduceOnly":true}`, true},
		{"Bybit spot, which ignores the flag", "bybit", "api.bybit.com/v5/order/create", `{"category":"spot","symbol":"BTCUSDT","side":"Sell","orderType":"Market","qty":"1","reduceOnly":true}`, false},
		{"Gate futures", "gate", "api.gateio.ws/api/v4/futures/usdt/orders", `{"contract":"BTC_USDT","size":-1,"price":"0","reduce_only":true}`, true},
		{"Gate, with a flag that only responses have", "gate", "api.gateio.ws/api/v4/futures/usdt/price_orders", `{"initial":{"contract":"BTC_USDT","size":-1,"is_reduce_only":true}}`, false},
		{"KuCoin futures", "kucoin", "api-futures.kucoin.com/api/v1/orders", `{"symbol":"XBTUSDTM","side":"sell","type":"market","size":1,"reduceOnly":true}`, true},
		{"KuCoin in hedge mode", "kucoin", "api-futures.kucoin.com/api/v1/orders", `{"symbol":"XBTUSDTM","side":"sell","size":1,"positionSide":"SHORT","reduceOnly":true}`, false},
		{"Mudrex", "mudrex", "trade.mudrex.com/fapi/v1/futures/BTCUSDT/order?is_symbol=1", `{"leverage":"1","quantity":"1","order_price":"1","order_type":"SHORT","trigger_type":"MARKET","reduce_only":true}`, true},
		{"Mudrex, without the flag", "mudrex", "trade.mudrex.com/fapi/v1/futures/BTCUSDT/order?is_symbol=1", `{"leverage":"1","quantity":"1","order_price":"1","order_type":"SHORT","trigger_type":"MARKET"}`, false},
		{"BigONE futures", "bigone", "big.one/api/contract/v2/orders", `{"symbol":"BTCUSDT","type":"MARKET","side":"SELL","size":1,"reduceOnly":true}`, true},
		{"ZebPay, closes the position", "zebpay", "futuresbe.zebpay.com/api/v1/trade/position/close", `{"symbol":"BTCUSDT","positionId":"1"}`, true},
		{"Kraken Futures", "kraken-futures", "futures.kraken.com/derivatives/api/v3/sendorder", krakenOrder + "&reduceOnly=true", true},
		{"Kraken Futures, without the flag", "kraken-futures", "futures.kraken.com/derivatives/api/v3/sendorder", krakenOrder, false},
		{"Deribit", "deribit", "www.deribit.com/api/v2/private/sell?instrument_name=BTC-PERPETUAL&amount=10&type=market&reduce_only=true", "", true},
		{"Deribit spot", "deribit", "www.deribit.com/api/v2/private/sell?instrument_name=BTC_USDC&amount=10&type=market&reduce_only=true", "", false},
		{"Deribit, closes the position", "deribit", "www.deribit.com/api/v2/private/close_position?instrument_name=BTC-PERPETUAL&type=market", "", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			kind := "form"
			if strings.HasPrefix(c.body, "{") {
				kind = "json"
			}
			request := postRequest(c.target, kind, c.body)
			if c.body == "" {
				request = getRequest(c.target)
			}
			call, err := profile(t, c.profile).Parse(request)
			if err != nil {
				t.Fatal(err)
			}
			if got := call.Orders(); len(got) != 1 || (got[0].Effect == trade.Reduces) != c.want {
				t.Errorf("got %+v", got)
			}
		})
	}
}

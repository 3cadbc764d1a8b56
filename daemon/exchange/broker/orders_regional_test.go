package broker_test

import (
	"fmt"
	"strings"
	"testing"
)

// Policies must see whether an order is placed in coins (qty) or in money (quote_qty). ccxt passes the quantity of a market order on to Luno,
// BtcTurk, Coinmate and BitoPro, which read it as money when the order buys. So the vectors in testdata do not include these orders.
func TestAttributesOfRegionalExchanges(t *testing.T) {
	for _, c := range []struct{ name, profile, target, body, want string }{
		{"Luno buys for money", "luno", "POST api.luno.com/api/1/marketorder?pair=XBTZAR&type=BUY&counter_volume=3", "", "notional:3 quote_qty:3 side:buy symbol:XBTZAR"},
		{"Luno sells coins", "luno", "POST api.luno.com/api/1/marketorder?pair=XBTZAR&type=SELL&base_volume=3", "", "qty:3 side:sell symbol:XBTZAR"},
		{"Luno, with the parameter of the other side", "luno", "POST api.luno.com/api/1/marketorder?pair=XBTZAR&type=BUY&base_volume=3", "", "side:buy symbol:XBTZAR"},
		{"BtcTurk buys for money", "btcturk", "POST api.btcturk.com/api/v1/order", `{"pairSymbol":"BTCTRY","orderType":"buy","orderMethod":"market","quantity":"3","price":"2"}`, "notional:3 quote_qty:3 side:buy symbol:BTCTRY"},
		{"BtcTurk sells coins", "btcturk", "POST api.btcturk.com/api/v1/order", `{"pairSymbol":"BTCTRY","orderType":"sell","orderMethod":"market","quantity":"3"}`, "qty:3 side:sell symbol:BTCTRY"},
		{"BtcTurk, a stop that buys at any price", "btcturk", "POST api.btcturk.com/api/v1/order", `{"pairSymbol":"BTCTRY","orderType":"buy","orderMethod":"stopmarket","quantity":"3","stopPrice":"2"}`, "side:buy symbol:BTCTRY"},
		{"Coinmate buys for money", "coinmate", "POST coinmate.io/api/buyInstant", "currencyPair=BTC_CZK&total=3", "notional:3 quote_qty:3 side:buy symbol:BTC_CZK"},
		{"Coinmate sells coins", "coinmate", "POST coinmate.io/api/sellInstant", "currencyPair=BTC_CZK&amount=3", "qty:3 side:sell symbol:BTC_CZK"},
		{"BitoPro buys for money", "bitopro", "POST api.bitopro.com/v3/orders/btc_twd", `{"action":"BUY","type":"MARKET","amount":"3","price":"2"}`, "notional:3 quote_qty:3 side:buy symbol:btc_twd"},
		{"BitoPro sells coins", "bitopro", "POST api.bitopro.com/v3/orders/btc_twd", `{"action":"SELL","type":"MARKET","amount":"3"}`, "qty:3 side:sell symbol:btc_twd"},
		{"BitoPro sells a part of the balance", "bitopro", "POST api.bitopro.com/v3/orders/btc_twd", `{"action":"SELL","type":"MARKET","amount":"3","percentage":100}`, "side:sell symbol:btc_twd"},
		{"Indodax buys for money", "indodax", "POST indodax.com/tapi", "method=trade&pair=btc_idr&type=buy&price=2&idr=3", "notional:3 quote_qty:3 side:buy symbol:btc_idr"},
		{"Indodax, with coins and money", "indodax", "POST indodax.com/tapi", "method=trade&pair=btc_idr&type=buy&price=2&btc=3&idr=1000", "price:2 qty:3 side:buy symbol:btc_idr"},
		{"Indodax sells coins", "indodax", "POST indodax.com/tapi", "method=trade&pair=btc_idr&type=sell&price=2&btc=3", "notional:6 price:2 qty:3 side:sell symbol:btc_idr"},
		{"Bitso buys for money", "bitso", "POST bitso.com/api/v3/orders", `{"book":"btc_mxn","side":"buy","type":"market","minor":"3"}`, "notional:3 quote_qty:3 side:buy symbol:btc_mxn"},
		{"Foxbit buys for money", "foxbit", "POST api.foxbit.com.br/rest/v3/orders", `{"market_symbol":"btcbrl","side":"BUY","type":"INSTANT","amount":"3"}`, "notional:3 quote_qty:3 side:buy symbol:btcbrl"},
		{"Foxbit replaces an order", "foxbit", "POST api.foxbit.com.br/rest/v3/orders/cancel-replace", `{"mode":"ALLOW_FAILURE","cancel":{"type":"ID","id":1},"create":{"market_symbol":"btcbrl","side":"BUY","type":"LIMIT","quantity":"3","price":"2"}}`, "notional:6 price:2 qty:3 side:buy symbol:btcbrl"},
		{"CEX.IO, paid in dollars", "cex", "POST trade.cex.io/api/spot/rest/do_my_new_order", `{"currency1":"SOL","currency2":"USD","side":"BUY","orderType":"Limit","amountCcy1":"3","price":"2"}`, "notional:6 price:2 qty:3 side:buy symbol:SOL"},
		{"CEX.IO, paid in bitcoins", "cex", "POST trade.cex.io/api/spot/rest/do_my_new_order", `{"currency1":"SOL","currency2":"BTC","side":"BUY","orderType":"Limit","amountCcy1":"3","price":"2"}`, "price:2 qty:3 side:buy symbol:SOL"},
		{"CEX.IO buys for bitcoins", "cex", "POST trade.cex.io/api/spot/rest/do_my_new_order", `{"currency1":"SOL","currency2":"BTC","side":"BUY","orderType":"Market","amountCcy2":"3"}`, "side:buy symbol:SOL"},
		{"Independent Reserve buys for money", "independent-reserve", "POST api.independentreserve.com/Private/PlaceMarketOrder", `{"primaryCurrencyCode":"Xbt","secondaryCurrencyCode":"Aud","orderType":"MarketBid","volume":3,"volumeCurrencyType":"Secondary"}`, "notional:3 quote_qty:3 side:buy symbol:Xbt"},
		{"BTC Markets, a batch with one order", "btc-markets", "POST api.btcmarkets.net/v3/batchorders", `[{"placeOrder":{"marketId":"BTC-AUD","side":"Ask","type":"Limit","amount":"3","price":"2"}}]`, "price:2 qty:3 side:sell symbol:BTC-AUD"},
		{"BTC Markets, a batch that also cancels an order", "btc-markets", "POST api.btcmarkets.net/v3/batchorders", `[{"placeOrder":{"marketId":"BTC-AUD","side":"Ask","type":"Limit","amount":"3","price":"2"}},{"cancelOrder":{"orderId":"1"}}]`, ""},
		{"Gemini, an instant order", "gemini", "POST api.gemini.com/v1/instant/execute", `{"symbol":"btcusd","side":"buy","quantity":"3","price":"2","fee":"1","quoteId":1}`, "side:buy symbol:btcusd"},
		{"Foxbit cancels the orders of a market", "foxbit", "PUT api.foxbit.com.br/rest/v3/orders/cancel", `{"type":"MARKET","market_symbol":"btcbrl"}`, "symbol:btcbrl"},
		{"Foxbit cancels all orders", "foxbit", "PUT api.foxbit.com.br/rest/v3/orders/cancel", `{"type":"ALL","market_symbol":"btcbrl"}`, ""},
		{"ApeX, a limit order", "apex", "POST omni.apex.exchange/api/v3/order", "symbol=BTC-USDT&side=BUY&type=LIMIT&size=3&price=2&signature=00", "notional:6 price:2 qty:3 side:buy symbol:BTC-USDT"},
		{"ApeX, a market order", "apex", "POST omni.apex.exchange/api/v3/order", "symbol=BTC-USDT&side=SELL&type=MARKET&size=3&price=2&signature=00", "qty:3 side:sell symbol:BTC-USDT"},
		{"NDAX, a withdrawal", "ndax", "POST api.ndax.io/AP/CreateWithdrawTicket", `{"TfaType":"Google","TFaCode":"1","Payload":"{\"omsId\":1,\"AccountId\":1,\"ProductId\":3,\"TemplateForm\":\"{}\"}"}`, "symbol:3"},
		{"One Trading cancels orders by their ids", "one-trading", "DELETE api.onetrading.com/fast/v1/account/orders?ids=1&instrument_code=BTC_EUR", "", ""},
		{"Bit2C buys for money", "bit2c", "POST bit2c.co.il/Order/AddOrderMarketPriceBuy", "Total=3&Pair=BtcNis", "notional:3 quote_qty:3 side:buy symbol:BtcNis"},
		{"Bit2C, a limit order", "bit2c", "POST bit2c.co.il/Order/AddOrder", "Amount=3&Price=2&IsBid=false&Pair=BtcNis", "notional:6 price:2 qty:3 side:sell symbol:BtcNis"},
		{"CoinSpot buys for money", "coinspot", "POST www.coinspot.com.au/api/v2/my/buy/now", `{"cointype":"btc","amounttype":"aud","amount":3}`, "notional:3 quote_qty:3 side:buy symbol:btc"},
		{"CoinSpot sells coins", "coinspot", "POST www.coinspot.com.au/api/v2/my/sell/now", `{"cointype":"btc","amounttype":"coin","amount":3}`, "qty:3 side:sell symbol:btc"},
		{"CoinSpot changes the price of an order", "coinspot", "POST www.coinspot.com.au/api/v2/my/buy/edit", `{"cointype":"btc","id":"1","rate":1,"newrate":2}`, "price:2 side:buy"},
		{"CoinSpot, paid in another coin", "coinspot", "POST www.coinspot.com.au/api/v2/my/buy", `{"cointype":"sol","markettype":"btc","amount":3,"rate":2}`, "price:2 qty:3 side:buy symbol:sol"},
		{"Paymium buys for money", "paymium", "POST paymium.com/api/v1/user/orders", `{"type":"MarketOrder","currency":"EUR","direction":"buy","currency_amount":3}`, "notional:3 quote_qty:3 side:buy symbol:EUR"},
		{"Bitbns buys for money", "bitbns", "POST api.bitbns.com/api/trade/v1/placeMarketOrder/BTC", `{"market":"INR","side":"BUY","amount":3}`, "notional:3 quote_qty:3 side:buy symbol:BTC"},
		{"Bitbns, with the market beside the symbol", "bitbns", "POST api.bitbns.com/api/trade/v1/placeMarketOrderQnty/BTC", `{"market":"USDT","side":"SELL","quantity":3}`, "qty:3 side:sell symbol:BTC_USDT"},
		{"Bitbns, with a market that contradicts the symbol", "bitbns", "POST api.bitbns.com/api/trade/v1/placeMarketOrderQnty/BTC_USDT", `{"market":"INR","side":"SELL","quantity":3}`, "qty:3 side:sell"},
		{"Bitbns, a bracket order", "bitbns", "POST api.bitbns.com/api/trade/v2/orders", `{"symbol":"BTC","side":"BUY","quantity":3,"rate":2,"t_rate":1,"target_rate":4,"trail_rate":1}`, "price:2 qty:3 side:buy symbol:BTC"},
	} {
		t.Run(c.name, func(t *testing.T) {
			method, target, _ := strings.Cut(c.target, " ")
			r := postRequest(target, "json", c.body)
			if !strings.HasPrefix(c.body, "{") && !strings.HasPrefix(c.body, "[") {
				r = postRequest(target, "form", c.body)
			}
			r.Method = method
			call, err := profile(t, c.profile).Parse(r)
			if err != nil {
				t.Fatal(err)
			}
			got := call.PolicyContext()
			for _, testedElsewhere := range []string{"broker", "class", "host", "method", "effect", "market", "borrows"} {
				delete(got, testedElsewhere)
			}
			for name, value := range got {
				if n, isNumber := value.(int64); isNumber {
					got[name] = n / 1e8
				}
			}
			if fmt.Sprint(got) != "map["+c.want+"]" {
				t.Errorf("got %v, want %s", got, c.want)
			}
		})
	}
}

// An exchange can ignore the amount of money if the changed order has a quantity. A new price then gives that order any value.
func TestAmendmentForMoneyHasNoValue(t *testing.T) {
	for _, c := range []struct{ profile, target, body string }{
		{"whitebit", "POST whitebit.com/api/v4/order/modify", `{"market":"BTC_USDT","orderId":"7","total":"3","price":"90000"}`},
		{"poloniex", "PUT api.poloniex.com/orders/7", `{"amount":"3","price":"90000"}`},
		{"bitso", "PATCH bitso.com/api/v3/orders/7", `{"minor":"3","price":"90000"}`},
		{"woofipro", "PUT api-evm.orderly.org/v1/order", `{"symbol":"PERP_BTC_USDC","side":"BUY","order_id":7,"order_amount":"3"}`},
		{"phemex", "PUT api.phemex.com/spot/orders?symbol=sBTCUSDT&orderID=7&quoteQtyEv=3&priceEp=90000", ""},
	} {
		method, target, _ := strings.Cut(c.target, " ")
		r := postRequest(target, "json", c.body)
		r.Method = method
		call, err := profile(t, c.profile).Parse(r)
		if err != nil {
			t.Fatalf("%s: %v", c.profile, err)
		}
		if o := call.Orders()[0]; !o.NoValue || call.PolicyContext()["notional"] != nil {
			t.Errorf("%s: got %+v", c.profile, o)
		}
	}
}

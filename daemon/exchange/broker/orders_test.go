package broker_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Each profile's vectors.json has requests with the order that the broker reads from each. Policies must see the same class, symbol, side,
// quantities and price.
func TestAttributesOfRealRequests(t *testing.T) {
	for i, v := range readOrders(t) {
		if _, err := registry(t).CheckVector(v); err != nil || v.Order == nil || v.Class == "" {
			t.Errorf("vector %d of %s (%s): %v", i, v.Broker, v.Variant, err)
		}
	}
}

// Policies must see the value of the parameter that the broker acts on, in the broker's unit. An attribute must be absent if the
// request does not determine it.
func TestAttributesOfUnusualOrders(t *testing.T) {
	for _, c := range []struct {
		name, profile, target, body string
		want                        trade.Order // zero if the request must be refused
	}{
		{"Gate futures: the sign is the side", "gate", "POST api.gateio.ws/api/v4/futures/usdt/orders", `{"contract":"BTC_USDT","size":-5,"price":"0"}`, trade.Order{Symbol: "BTC_USDT", Side: "sell", Qty: "5"}},
		{"Gate futures: amount beside size", "gate", "POST api.gateio.ws/api/v4/futures/usdt/orders", `{"contract":"BTC_USDT","size":500,"amount":1}`, trade.Order{}},
		{"Gate futures: closes the position", "gate", "POST api.gateio.ws/api/v4/futures/usdt/orders", `{"contract":"BTC_USDT","size":0,"close":true}`, trade.Order{Symbol: "BTC_USDT"}},
		{"Gate: the query repeats the body", "gate", "PATCH api.gateio.ws/api/v4/spot/orders/1?currency_pair=BTC_USDT&amount=1", `{"currency_pair":"BTC_USDT","amount":"1"}`, trade.Order{Symbol: "BTC_USDT", Qty: "1"}},
		{"Gate: the query differs from the body", "gate", "PATCH api.gateio.ws/api/v4/spot/orders/1?currency_pair=BTC_USDT&amount=1", `{"currency_pair":"BTC_USDT","amount":"9"}`, trade.Order{}},
		{"Crypto.com: amends", "cryptocom", "POST api.crypto.com/exchange/v1/private/amend-order", `{"method":"private/amend-order","params":{"order_id":"1","new_quantity":"9","new_price":"2"}}`, trade.Order{Qty: "9", Price: "2"}},
		{"Crypto.com: amends, with the old parameter too", "cryptocom", "POST api.crypto.com/exchange/v1/private/amend-order", `{"method":"private/amend-order","params":{"order_id":"1","new_quantity":"9","quantity":"1"}}`, trade.Order{}},
		{"Crypto.com: a stop that the exchange does not know", "cryptocom", "POST api.crypto.com/exchange/v1/private/create-order", `{"method":"private/create-order","params":{"instrument_name":"BTC_USDT","side":"BUY","type":"LIMIT","quantity":"9","price":"2","stopLoss":{"triggerPrice":1}}}`, trade.Order{}},
		{"Coinbase: edits", "coinbase", "POST api.coinbase.com/api/v3/brokerage/orders/edit", `{"order_id":"1","size":"9","price":"2"}`, trade.Order{Qty: "9", Price: "2"}},
		{"Coinbase: two configurations", "coinbase", "POST api.coinbase.com/api/v3/brokerage/orders", `{"product_id":"BTC-USD","side":"BUY","order_configuration":{"limit_limit_gtc":{"base_size":"1"},"market_market_ioc":{"quote_size":"9"}}}`, trade.Order{}},
		{"OKX: amends", "okx", "POST www.okx.com/api/v5/trade/amend-order", `{"instId":"BTC-USDT","ordId":"1","newSz":"9"}`, trade.Order{Symbol: "BTC-USDT", Qty: "9"}},
		{"OKX: amends, with the old parameter too", "okx", "POST www.okx.com/api/v5/trade/amend-order", `{"instId":"BTC-USDT","ordId":"1","newSz":"9","sz":"1"}`, trade.Order{}},
		{"OKX: a cheap coin", "okx", "POST www.okx.com/api/v5/trade/order", `{"instId":"PEPE-USDT","tdMode":"cash","side":"buy","ordType":"limit","sz":"30000000000","px":"0.0000088123"}`, trade.Order{Symbol: "PEPE-USDT", Side: "buy", Qty: "30000000000", Price: "0.0000088123"}},
		{"OKX: a market order buys for money", "okx", "POST www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT","tdMode":"cash","side":"buy","ordType":"market","sz":"9"}`, trade.Order{Symbol: "BTC-USDT", Side: "buy", QuoteQty: "9"}},
		{"OKX: a market order buys contracts", "okx", "POST www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT-SWAP","tdMode":"cross","side":"buy","ordType":"market","sz":"9"}`, trade.Order{Symbol: "BTC-USDT-SWAP", Side: "buy", Qty: "9"}},
		{"OKX: a margin order sells coins, whatever tgtCcy says", "okx", "POST www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT","tdMode":"isolated","side":"sell","ordType":"market","sz":"9","tgtCcy":"quote_ccy"}`, trade.Order{Symbol: "BTC-USDT", Side: "sell"}},
		{"OKX: a margin order buys for money, whatever tgtCcy says", "okx", "POST www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT","tdMode":"cross","side":"buy","ordType":"market","sz":"9","tgtCcy":"base_ccy"}`, trade.Order{Symbol: "BTC-USDT", Side: "buy"}},
		{"OKX: a margin order in the unit of its side", "okx", "POST www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT","tdMode":"cross","side":"sell","ordType":"market","sz":"9","tgtCcy":"base_ccy"}`, trade.Order{Symbol: "BTC-USDT", Side: "sell", Qty: "9"}},
		{"OKX: a stop buys for money on margin", "okx", "POST www.okx.com/api/v5/trade/order-algo", `{"instId":"BTC-USDT","tdMode":"isolated","side":"buy","ordType":"conditional","sz":"9","tgtCcy":"base_ccy","slTriggerPx":"2","slOrdPx":"-1"}`, trade.Order{Symbol: "BTC-USDT", Side: "buy"}},
		{"OKX: another market order with a price", "okx", "POST www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT-SWAP","tdMode":"cross","side":"buy","ordType":"optimal_limit_ioc","sz":"9","px":"1"}`, trade.Order{Symbol: "BTC-USDT-SWAP", Side: "buy", Qty: "9"}},
		{"OKX: a stop with the price of a trigger", "okx", "POST www.okx.com/api/v5/trade/order-algo", `{"instId":"BTC-USDT-SWAP","tdMode":"cross","side":"buy","ordType":"conditional","sz":"9","slTriggerPx":"2","slOrdPx":"3","orderPx":"1"}`, trade.Order{Symbol: "BTC-USDT-SWAP", Side: "buy", Qty: "9", Price: "3"}},
		{"OKX: a trigger with the price of a stop", "okx", "POST www.okx.com/api/v5/trade/order-algo", `{"instId":"BTC-USDT-SWAP","tdMode":"cross","side":"buy","ordType":"trigger","sz":"9","triggerPx":"2","orderPx":"3","slOrdPx":"1"}`, trade.Order{Symbol: "BTC-USDT-SWAP", Side: "buy", Qty: "9", Price: "3"}},
		{"OKX: amends a stop, with a price that it has not", "okx", "POST www.okx.com/api/v5/trade/amend-algos", `{"instId":"BTC-USDT-SWAP","algoId":"1","newSz":"9","newSlOrdPx":"3","newOrdPx":"1"}`, trade.Order{Symbol: "BTC-USDT-SWAP", Qty: "9"}},
		{"OKX: amends a trigger to the market's price", "okx", "POST www.okx.com/api/v5/trade/amend-algos", `{"instId":"BTC-USDT-SWAP","algoId":"1","newSz":"9","newOrdPx":"-1"}`, trade.Order{Symbol: "BTC-USDT-SWAP", Qty: "9"}},
		{"Gate futures: closes one side of the position", "gate", "POST api.gateio.ws/api/v4/futures/usdt/orders", `{"contract":"BTC_USDT","size":0,"auto_size":"close_long"}`, trade.Order{Symbol: "BTC_USDT", Side: "sell"}},
		{"Gate futures: auto_size beside a size", "gate", "POST api.gateio.ws/api/v4/futures/usdt/orders", `{"contract":"BTC_USDT","size":1,"auto_size":"close_long"}`, trade.Order{}},
		{"Bitget: a plan with two prices", "bitget", "POST api.bitget.com/api/v2/mix/order/place-plan-order", `{"symbol":"BTCUSDT","side":"buy","orderType":"limit","size":"9","triggerPrice":"2","price":"3","executePrice":"1"}`, trade.Order{Symbol: "BTCUSDT", Side: "buy", Qty: "9"}},
		{"Bitget: changes an order, with two prices", "bitget", "POST api.bitget.com/api/v2/spot/trade/cancel-replace-order", `{"symbol":"BTCUSDT","orderId":"1","size":"9","price":"3","executePrice":"1"}`, trade.Order{}},
		{"Bybit: a market order buys for money", "bybit", "POST api.bybit.com/v5/order/create", `{"category":"spot","symbol":"BTCUSDT","side":"Buy","orderType":"market","qty":"9"}`, trade.Order{Symbol: "BTCUSDT", Side: "buy", QuoteQty: "9"}},
		{"Bybit: the batch's category counts", "bybit", "POST api.bybit.com/v5/order/create-batch", `{"category":"spot","request":[{"symbol":"BTCUSDT","side":"Buy","orderType":"Market","qty":"9"}]}`, trade.Order{Symbol: "BTCUSDT", Side: "buy", QuoteQty: "9"}},
		{"Bybit: zero closes the position", "bybit", "POST api.bybit.com/v5/order/create", `{"category":"linear","symbol":"BTCUSDT","side":"Sell","orderType":"Market","qty":"0.00","reduceOnly":true}`, trade.Order{Symbol: "BTCUSDT", Side: "sell"}},
		{"Alpaca: Qty beside qty", "alpaca", "POST api.alpaca.markets/v2/orders", `{"symbol":"AAPL","side":"buy","type":"market","qty":"1","Qty":"9"}`, trade.Order{}},
		{"Alpaca: a number with an exponent", "alpaca", "POST api.alpaca.markets/v2/orders", `{"symbol":"AAPL","side":"buy","type":"market","qty":1.5e-3}`, trade.Order{Symbol: "AAPL", Side: "buy", Qty: "0.0015"}},
		{"Alpaca: a large exponent", "alpaca", "POST api.alpaca.markets/v2/orders", `{"symbol":"AAPL","side":"buy","type":"market","qty":9e3}`, trade.Order{Symbol: "AAPL", Side: "buy", Qty: "9000"}},
		{"Alpaca: an object for a number", "alpaca", "POST api.alpaca.markets/v2/orders", `{"symbol":"AAPL","side":"buy","type":"market","qty":{"qty":"1"}}`, trade.Order{}},
		{"Deribit: closes the position", "deribit", "GET www.deribit.com/api/v2/private/close_position?instrument_name=BTC-PERPETUAL&type=market", "", trade.Order{Symbol: "BTC-PERPETUAL"}},
		{"Deribit: closes the position, with an amount", "deribit", "GET www.deribit.com/api/v2/private/close_position?instrument_name=BTC-PERPETUAL&type=market&amount=1", "", trade.Order{}},
		{"Kraken: volume in money", "kraken", "POST api.kraken.com/0/private/AddOrder", "nonce=1&pair=XBTUSD&type=buy&ordertype=market&volume=9&oflags=post,VIQC", trade.Order{Symbol: "XBTUSD", Side: "buy", QuoteQty: "9"}},
		{"Kraken: price is a trigger", "kraken", "POST api.kraken.com/0/private/AddOrder", "nonce=1&pair=XBTUSD&type=buy&ordertype=stop-loss-limit&volume=9&price=1&price2=2", trade.Order{Symbol: "XBTUSD", Side: "buy", Qty: "9", Price: "2"}},
		{"KuCoin: for money", "kucoin", "POST api.kucoin.com/api/v1/orders", `{"symbol":"BTC-USDT","side":"buy","type":"market","funds":"9"}`, trade.Order{Symbol: "BTC-USDT", Side: "buy", QuoteQty: "9"}},
		{"Bitget: closes a long position", "bitget", "POST api.bitget.com/api/v2/mix/order/place-order", `{"symbol":"BTCUSDT","side":"buy","tradeSide":"close","orderType":"market","size":"9"}`, trade.Order{Symbol: "BTCUSDT", Qty: "9"}},
		{"Gate futures: changes an order", "gate", "PUT api.gateio.ws/api/v4/futures/usdt/orders/1", `{"contract":"BTC_USDT","size":-5,"price":"2"}`, trade.Order{Symbol: "BTC_USDT", Side: "sell", Qty: "5", Price: "2"}},
		{"Deribit: changes an order, which may be of another instrument", "deribit", "GET www.deribit.com/api/v2/private/edit?order_id=1&instrument_name=BTC-PERPETUAL&amount=9&price=2", "", trade.Order{Qty: "9", Price: "2"}},
		{"Bitfinex: changes an order to one of two prices", "bitfinex", "POST api.bitfinex.com/v2/auth/w/order/update", `{"id":1,"amount":"9","price":"2","price_aux_limit":"1"}`, trade.Order{Side: "buy", Qty: "9"}},
		{"Bitfinex: closes the position", "bitfinex", "POST api.bitfinex.com/v2/auth/w/order/submit", `{"symbol":"tBTCUSD","type":"MARKET","amount":"-1","flags":512}`, trade.Order{Symbol: "tBTCUSD", Side: "sell"}},
		{"Kraken Futures: split over query and body", "kraken-futures", "POST futures.kraken.com/derivatives/api/v3/sendorder?symbol=PF_XBTUSD&side=buy&size=1", "000", trade.Order{}},
		{"a side that is none", "alpaca", "POST api.alpaca.markets/v2/orders", `{"symbol":"AAPL","side":"buy ","type":"market","qty":"1"}`, trade.Order{}},
		{"an order over the socket", "binance", "WS ws-api.binance.com/ws-api/v3", `{"id":"1","method":"order.place","params":{"symbol":"BTCUSDT","side":"SELL","type":"LIMIT","quantity":"9","price":"2","icebergQty":"1","timestamp":1}}`, trade.Order{Symbol: "BTCUSDT", Side: "sell", Qty: "9", Price: "2"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			method, target, _ := strings.Cut(c.target, " ")
			r := postRequest(target, "json", c.body)
			if !strings.HasPrefix(c.body, "{") {
				r = postRequest(target, "form", c.body)
			}
			if r.Method = method; method == "WS" {
				r.URL = "wss://" + target
			}
			p := profile(t, c.profile)
			call, err := p.Parse(r)
			if c.want == (trade.Order{}) {
				if !errors.Is(err, wire.ErrMalformed) {
					t.Errorf("got %v, want %v", err, wire.ErrMalformed)
				}
				return
			}
			if err != nil || call.Order() != c.want {
				t.Errorf("got %+v, %v; want the order %+v", call, err, c.want)
			}
		})
	}
}

// CoinEx's documentation has these requests (docs.coinex.com/api/v2). The amount is a number of coins, with two exceptions: in a market
// order on the spot market, ccy names the amount's currency; for an inverse contract, the amount is in dollars.
func TestAttributesOfCoinEx(t *testing.T) {
	for _, c := range []struct{ name, path, body, want string }{
		{"limit", "/v2/spot/order", `{"market":"CETUSDT","market_type":"SPOT","side":"buy","type":"limit","amount":"3","price":"2","client_id":"1","is_hide":true,"stp_mode":"ct"}`,
			"notional:600000000 price:200000000 qty:300000000 side:buy symbol:CETUSDT"},
		{"maker only", "/v2/spot/order", `{"market":"CETUSDT","market_type":"MARGIN","side":"sell","type":"maker_only","amount":"3","price":"2"}`,
			"notional:600000000 price:200000000 qty:300000000 side:sell symbol:CETUSDT"},
		{"limit with the currency of a market order", "/v2/spot/order", `{"market":"CETUSDT","market_type":"SPOT","side":"buy","type":"limit","ccy":"USDT","amount":"3","price":"2"}`,
			"price:200000000 qty:300000000 side:buy symbol:CETUSDT"},
		{"market, in money or in coins", "/v2/spot/order", `{"market":"CETUSDT","market_type":"SPOT","side":"buy","type":"market","ccy":"USDT","amount":"3","price":"2"}`,
			"side:buy symbol:CETUSDT"},
		{"market, sells coins", "/v2/spot/order", `{"market":"CETUSDT","market_type":"SPOT","side":"sell","type":"market","amount":"3"}`,
			"qty:300000000 side:sell symbol:CETUSDT"},
		{"stop with a limit", "/v2/spot/stop-order", `{"market":"CETUSDT","market_type":"SPOT","side":"sell","type":"limit","amount":"3","price":"2","trigger_price":"9"}`,
			"notional:600000000 price:200000000 qty:300000000 side:sell symbol:CETUSDT"},
		{"one order in a batch", "/v2/spot/batch-order", `{"orders":[{"market":"CETUSDT","market_type":"SPOT","side":"buy","type":"limit","amount":"3","price":"2"}]}`,
			"notional:600000000 price:200000000 qty:300000000 side:buy symbol:CETUSDT"},
		{"two orders in a batch", "/v2/spot/batch-order", `{"orders":[{"market":"CETUSDT","market_type":"SPOT","side":"buy","type":"limit","amount":"3","price":"2"},{"market":"CETUSDT","market_type":"SPOT","side":"buy","type":"limit","amount":"4","price":"1"}]}`,
			"side:buy symbol:CETUSDT"},
		{"change", "/v2/spot/modify-order", `{"market":"CETUSDT","market_type":"SPOT","order_id":1,"amount":"3","price":"2"}`,
			"notional:600000000 price:200000000 qty:300000000 symbol:CETUSDT"},
		{"change of a stop, which may be one in money at any price", "/v2/spot/modify-stop-order", `{"market":"CETUSDT","market_type":"SPOT","stop_id":1,"amount":"3","price":"2","trigger_price":"9"}`,
			"symbol:CETUSDT"},
		{"linear futures", "/v2/futures/order", `{"market":"CETUSDT","market_type":"FUTURES","side":"buy","type":"limit","amount":"3","price":"2"}`,
			"notional:600000000 price:200000000 qty:300000000 side:buy symbol:CETUSDT"},
		{"inverse futures", "/v2/futures/order", `{"market":"BTCUSD","market_type":"FUTURES","side":"buy","type":"limit","amount":"3","price":"2"}`,
			"price:200000000 qty:300000000 side:buy symbol:BTCUSD"},
		{"change of inverse futures", "/v2/futures/modify-order", `{"market":"BTCUSD","market_type":"FUTURES","order_id":1,"amount":"3","price":"2"}`,
			"price:200000000 qty:300000000 symbol:BTCUSD"},
		{"futures at the market's price", "/v2/futures/stop-order", `{"market":"CETUSDT","market_type":"FUTURES","side":"sell","type":"market","amount":"3","price":"2","trigger_price":"9","trigger_price_type":"mark_price"}`,
			"qty:300000000 side:sell symbol:CETUSDT"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := profile(t, "coinex")
			call, err := p.Parse(postRequest("api.coinex.com"+c.path, "json", c.body))
			if err != nil {
				t.Fatal(err)
			}
			got := call.PolicyContext()
			if got["class"] != "trade" {
				t.Errorf("the request has class %v, want trade", got["class"])
			}
			for _, testedElsewhere := range []string{"broker", "class", "host", "method", "effect", "market", "borrows"} {
				delete(got, testedElsewhere)
			}
			if fmt.Sprint(got) != "map["+c.want+"]" {
				t.Errorf("got %v, want %s", got, c.want)
			}
		})
	}
}

// A cancel request must have the attribute symbol only if the exchange cancels no other symbol's orders. Otherwise a caller that may
// cancel the orders of one symbol could cancel all.
func TestSymbolsOfCancellations(t *testing.T) {
	for _, c := range []struct{ profile, target, body, want string }{
		{"okx", "POST www.okx.com/api/v5/trade/cancel-order", `{"instId":"A","ordId":"1"}`, "A"},
		{"okx", "POST www.okx.com/api/v5/trade/cancel-all-after", `{"instId":"A","timeOut":"10"}`, ""},
		{"okx", "POST www.okx.com/api/v5/trade/mass-cancel", `{"instId":"A","instType":"OPTION","instFamily":"B"}`, ""},
		{"bitget", "POST api.bitget.com/api/v2/mix/order/batch-cancel-orders", `{"symbol":"A","productType":"USDT-FUTURES"}`, "A"},
		{"bitget", "POST api.bitget.com/api/v2/mix/order/batch-cancel-orders", `{"coin":"A","productType":"USDT-FUTURES"}`, ""},
		{"bitget", "POST api.bitget.com/api/v2/mix/order/cancel-all-orders", `{"symbol":"A","productType":"USDT-FUTURES"}`, ""},
		{"bitget", "POST api.bitget.com/api/v2/spot/trade/batch-cancel-plan-order", `{"symbol":"A","symbolList":["B"]}`, ""},
		{"bitvavo", "DELETE api.bitvavo.com/v2/orders?market=A", "", "A"},
		{"bitvavo", "DELETE api.bitvavo.com/v2/orders?symbol=A", "", ""},
		{"coinbase-exchange", "DELETE api.exchange.coinbase.com/orders?product_id=A", "", "A"},
		{"coinbase-exchange", "DELETE api.exchange.coinbase.com/orders?currency=A", "", ""},
		{"gate", "DELETE api.gateio.ws/api/v4/spot/orders?currency_pair=A", "", "A"},
		{"gate", "DELETE api.gateio.ws/api/v4/spot/price_orders?market=A", "", "A"},
		{"gate", "DELETE api.gateio.ws/api/v4/spot/price_orders?currency_pair=A", "", ""},
		{"gate", "DELETE api.gateio.ws/api/v4/futures/usdt/orders?contract=A", "", "A"},
		{"gate", "DELETE api.gateio.ws/api/v4/futures/usdt/orders?currency_pair=A", "", ""},
		{"hitbtc", "DELETE api.hitbtc.com/api/3/spot/order?symbol=A", "", "A"},
		{"hitbtc", "DELETE api.hitbtc.com/api/3/spot/order?currency=A", "", ""},
		{"kucoin", "DELETE api.kucoin.com/api/v1/orders?symbol=A", "", "A"},
		{"kucoin", "DELETE api.kucoin.com/api/v1/hf/orders/1?symbol=A", "", "A"},
		{"kucoin", "DELETE api.kucoin.com/api/v1/stop-order/cancel?symbol=A", "", "A"},
		{"kucoin", "DELETE api.kucoin.com/api/v1/stop-order/cancel?symbol=A&orderIds=1", "", ""},
		{"hitbtc", "DELETE api.hitbtc.com/api/3/spot/order/1?symbol=A", "", ""},
		{"gate", "DELETE api.gateio.ws/api/v4/futures/usdt/orders/1?contract=A", "", ""},
		{"gate", "DELETE api.gateio.ws/api/v4/spot/price_orders/1?market=A", "", ""},
		{"bitget", "POST api.bitget.com/api/v2/mix/order/cancel-order", `{"symbol":"A","productType":"USDT-FUTURES","orderId":"1"}`, "A"},
		{"bitget", "POST api.bitget.com/api/v2/mix/order/batch-cancel-orders", `{"symbol":"A","productType":"USDT-FUTURES","orderIdList":[{"orderId":"1"}]}`, "A"},
		{"kucoin", "DELETE api.kucoin.com/api/v1/orders?currency=A", "", ""},
		{"poloniex", "DELETE api.poloniex.com/orders", `{"symbols":["A"]}`, "A"},
		{"poloniex", "DELETE api.poloniex.com/orders", `{"symbols":["A","B"]}`, ""},
		{"poloniex", "DELETE api.poloniex.com/orders", `{"symbols":"A"}`, ""},
		{"poloniex", "DELETE api.poloniex.com/orders", "", ""},
		{"kucoin", "POST api.kucoin.com/api/v1/hf/orders/dead-cancel-all", `{"symbol":"A","symbols":"B","timeout":5}`, ""},
	} {
		p := profile(t, c.profile)
		method, target, _ := strings.Cut(c.target, " ")
		r := postRequest(target, "json", c.body)
		r.Method = method
		if call, err := p.Parse(r); err != nil || call.Class() != broker.ClassCancel || call.Order().Symbol != c.want {
			t.Errorf("%s %s: got %+v, %v; want a cancellation with the symbol %q", c.target, c.body, call, err, c.want)
		}
	}
}

// freqtrade sends parameters with its orders that the brokers do not know. Warder must accept them.
func TestOrdersOfFreqtrade(t *testing.T) {
	for _, c := range []struct {
		profile, target, contentType, body string
		want                               trade.Order
	}{
		{"kraken", "api.kraken.com/0/private/AddOrder", "form", "nonce=1&pair=SOLUSD&type=buy&ordertype=limit&volume=2&price=3&trading_agreement=agree", trade.Order{Symbol: "SOLUSD", Side: "buy", Qty: "2", Price: "3"}},
		{"bybit", "api.bybit.com/v5/order/create", "json", `{"symbol":"ETHUSDT","side":"Buy","orderType":"Limit","price":"3","category":"linear","qty":"2","position_idx":0}`, trade.Order{Symbol: "ETHUSDT", Side: "buy", Qty: "2", Price: "3"}},
		{"gate", "api.gateio.ws/api/v4/futures/USDT/orders", "json", `{"contract":"ETH_USDT","size":-2,"price":"0","tif":"ioc","type":"market"}`, trade.Order{Symbol: "ETH_USDT", Side: "sell", Qty: "2"}},
	} {
		if call, err := profile(t, c.profile).Parse(postRequest(c.target, c.contentType, c.body)); err != nil || call.Order() != c.want {
			t.Errorf("%s: got %+v, %v; want the order %+v", c.profile, call, err, c.want)
		}
	}
}

// OKX's own Python client sends all parameters that it knows, most of them empty.
func TestEmptyParameters(t *testing.T) {
	body := `{"instId": "BTC-USDT", "tdMode": "cash", "side": "buy", "ordType": "limit", "sz": "0.1", "px": "50000", "pxUsd": "", "pxVol": "", "tgtCcy": "", "attachAlgoOrds": null}`
	call, err := profile(t, "okx").Parse(postRequest("www.okx.com/api/v5/trade/order", "json", body))
	if want := (trade.Order{Symbol: "BTC-USDT", Side: "buy", Qty: "0.1", Price: "50000"}); err != nil || call.Order() != want {
		t.Errorf("got %+v, %v, want %+v", call, err, want)
	}
	if _, err := profile(t, "okx").Parse(postRequest("www.okx.com/api/v5/trade/order", "json", strings.Replace(body, `"pxUsd": ""`, `"pxUsd": "1"`, 1))); !errors.Is(err, wire.ErrMalformed) {
		t.Errorf("two prices: got %v", err)
	}
}

// An endpoint that can move money accepts only the parameters that its profile lists, each
// once and all in one place. The error for any other request must name the parameter and
// the endpoint.
func TestUnlistedParametersAreRefused(t *testing.T) {
	const head = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=1"
	for _, c := range []struct{ name, query, body, says string }{
		{"another case", "", head + "&QUANTITY=1000", "QUANTITY"},
		{"unknown", "", head + "&newQuantity=1000", "newQuantity"},
		{"twice", "", head + "&quantity=1000", "quantity"},
		{"twice, escaped", "", head + "&%71uantity=1000", "quantity"},
		{"both places", "quantity=1000", "symbol=BTCUSDT&side=BUY&type=LIMIT", "query"},
		{"split over both places", head, "000", "query"},
		{"money beside coins", "", head + "&quoteOrderQty=1000", "quoteOrderQty"},
		{"behind a semicolon", "", head + "&newClientOrderId=x;quantity=1000", "semicolon"},
		{"an array", "", head + "&quantity[]=1000", "quantity[]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := orderRequest()
			r.URL, r.Body = r.URL+"?"+c.query, []byte(c.body)
			_, err := binance(t).Parse(r)
			if !errors.Is(err, wire.ErrMalformed) || !strings.Contains(err.Error(), c.says) || !strings.Contains(err.Error(), "POST /api/v3/order") {
				t.Errorf("got %v; want %v that names %s and the endpoint", err, wire.ErrMalformed, c.says)
			}
		})
	}
}

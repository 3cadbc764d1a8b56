package broker_test

import (
	"math"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/seedtest"
)

// multiply multiplies two numbers as policies see them, in hundred-millionths.
func multiply(a, b int64) int64 { return money.FromUnits(a).Mul(money.FromUnits(b)).Units() }

// The product of two fixed-point numbers must be exact or rounded up. If it does not fit, it must be the largest int64. The test compares
// it with the result of math/big.
func TestMultiplyFixedPoint(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	numbers := []int64{0, 1, 2, 99999999, 100000000, 100000001, math.MaxInt64 - 1, math.MaxInt64, 3037000500, 999999999999999999}
	pick := func() int64 {
		if rng.IntN(4) == 0 {
			return numbers[rng.IntN(len(numbers))]
		}
		return rng.Int64() >> rng.IntN(63)
	}
	saturated := 0
	for range seedtest.Size(10_000, 200_000) {
		a, b := pick(), pick()
		want := new(big.Int).Mul(big.NewInt(a), big.NewInt(b))
		want.Add(want, big.NewInt(99999999)).Quo(want, big.NewInt(100000000))
		if !want.IsInt64() {
			want.SetInt64(math.MaxInt64)
			saturated++
		}
		if got := multiply(a, b); got != want.Int64() {
			t.Fatalf("%d × %d: got %d, want %s", a, b, got, want)
		}
	}
	if saturated < 1000 {
		t.Errorf("only %d products did not fit into an int64, so the test proves little", saturated)
	}
}

// The attribute notional must exist only if the request determines the order's value.
func TestNotional(t *testing.T) {
	order := func(target, body string) wire.Request { return postRequest(target, "json", body) }
	form := func(target, body string) wire.Request { return postRequest(target, "form", body) }
	cases := []struct {
		name, profile string
		request       wire.Request
		want          int64 // 0: none
	}{
		{"Binance, limit", "binance", form("api.binance.com/api/v3/order", "symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1.5&price=0.1"), 15_000_000},
		{"Binance, rounded up", "binance", form("api.binance.com/api/v3/order", "symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.00000001&price=0.1"), 1},
		{"Binance, too large", "binance", form("api.binance.com/api/v3/order", "symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC&quantity=9999999999&price=9999999999"), math.MaxInt64},
		{"Binance, money to spend", "binance", form("api.binance.com/api/v3/order", "symbol=LTCBTC&side=BUY&type=MARKET&quoteOrderQty=25"), 2_500_000_000},
		{"Binance, market", "binance", form("api.binance.com/api/v3/order", "symbol=LTCBTC&side=BUY&type=MARKET&quantity=1"), 0},
		{"Binance, linear futures", "binance", form("fapi.binance.com/fapi/v1/order", "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=2&price=3"), 600_000_000},
		{"Binance, contracts", "binance", form("dapi.binance.com/dapi/v1/order", "symbol=BTCUSD_PERP&side=BUY&type=LIMIT&timeInForce=GTC&quantity=2&price=3"), 0},
		{"OKX, limit", "okx", order("www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT","tdMode":"cash","side":"buy","ordType":"limit","px":"30000","sz":"0.5"}`), 1_500_000_000_000},
		{"OKX, market for money", "okx", order("www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT","tdMode":"cash","side":"buy","ordType":"market","sz":"100"}`), 10_000_000_000},
		{"OKX, market for coins, with a price that has no effect", "okx", order("www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT","tdMode":"cash","side":"sell","ordType":"market","sz":"100","px":"0.01"}`), 0},
		{"OKX, contracts", "okx", order("www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT-SWAP","tdMode":"cross","side":"buy","ordType":"limit","px":"30000","sz":"1"}`), 0},
		{"OKX, two orders", "okx", order("www.okx.com/api/v5/trade/batch-orders", `[{"instId":"BTC-USDT","tdMode":"cash","side":"buy","ordType":"limit","px":"3","sz":"1"},{"instId":"BTC-USDT","tdMode":"cash","side":"buy","ordType":"limit","px":"3","sz":"1"}]`), 0},
		{"KuCoin", "kucoin", order("api.kucoin.com/api/v1/orders", `{"clientOid":"1","symbol":"BTC-USDT","side":"buy","type":"limit","price":"2","size":"3"}`), 600_000_000},
		{"KuCoin, contracts at the host for coins", "kucoin", order("api.kucoin.com/api/v1/orders", `{"clientOid":"1","symbol":"SHIBUSDTM","side":"buy","type":"limit","price":"2","size":"3"}`), 0},
		{"Bybit, inverse", "bybit", order("api.bybit.com/v5/order/create", `{"category":"inverse","symbol":"BTCUSD","side":"Buy","orderType":"Limit","qty":"1","price":"1"}`), 0},
		{"OKX, stop with a limit", "okx", order("www.okx.com/api/v5/trade/order-algo", `{"instId":"BTC-USDT","tdMode":"cash","side":"sell","ordType":"conditional","sz":"3","slTriggerPx":"2","slOrdPx":"2"}`), 600_000_000},
		{"OKX, stop at the market's price, with another price that has no effect", "okx", order("www.okx.com/api/v5/trade/order-algo", `{"instId":"BTC-USDT","tdMode":"cash","side":"buy","tgtCcy":"base_ccy","ordType":"conditional","sz":"3","slTriggerPx":"2","slOrdPx":"-1"}`), 0},
		{"OKX, price of a trigger order in another kind of order", "okx", order("www.okx.com/api/v5/trade/order-algo", `{"instId":"BTC-USDT","tdMode":"cash","side":"buy","tgtCcy":"base_ccy","ordType":"iceberg","sz":"3","szLimit":"1","pxLimit":"9","pxSpread":"1","orderPx":"0.01"}`), 0},
		{"OKX, change of a stop", "okx", order("www.okx.com/api/v5/trade/amend-algos", `{"instId":"BTC-USDT","algoId":"1","newSz":"3","newSlOrdPx":"-1","newOrdPx":"0.01"}`), 0},
		{"KuCoin, lots", "kucoin", order("api-futures.kucoin.com/api/v1/orders", `{"clientOid":"1","symbol":"XBTUSDTM","side":"buy","type":"limit","price":"2","size":3,"leverage":1}`), 0},
		{"KuCoin, unified lots", "kucoin", order("api.kucoin.com/api/ua/v1/unified/order/place", `{"tradeType":"FUTURES","clientOid":"1","symbol":"XBTUSDTM","side":"BUY","orderType":"LIMIT","price":"2","size":"3","sizeUnit":"UNIT"}`), 0},
		{"Gate, contracts", "gate", order("api.gateio.ws/api/v4/futures/usdt/orders", `{"contract":"BTC_USDT","size":3,"price":"2"}`), 0},
		{"HTX, contracts", "htx", order("api.hbdm.com/linear-swap-api/v1/swap_order", `{"contract_code":"BTC-USDT","volume":3,"direction":"buy","offset":"open","lever_rate":1,"price":2,"order_price_type":"limit"}`), 0},
		{"MEXC, contracts", "mexc", order("api.mexc.com/api/v1/private/order/create", `{"symbol":"BTC_USDT","price":2,"vol":3,"side":1,"type":1,"openType":1}`), 0},
		{"Bitget, linear futures", "bitget", order("api.bitget.com/api/v2/mix/order/place-order", `{"symbol":"BTCUSDT","productType":"USDT-FUTURES","marginMode":"crossed","marginCoin":"USDT","size":"3","price":"2","side":"buy","orderType":"limit"}`), 600_000_000},
		{"Bitget, inverse futures", "bitget", order("api.bitget.com/api/v2/mix/order/place-order", `{"symbol":"BTCUSD","productType":"COIN-FUTURES","marginMode":"crossed","marginCoin":"BTC","size":"3","price":"2","side":"buy","orderType":"limit"}`), 0},
		{"Bitget, unified linear futures", "bitget", order("api.bitget.com/api/v3/trade/place-order", `{"category":"USDT-FUTURES","symbol":"BTCUSDT","qty":"3","price":"2","side":"buy","orderType":"limit"}`), 600_000_000},
		{"Bitget, unified inverse futures", "bitget", order("api.bitget.com/api/v3/trade/place-order", `{"category":"COIN-FUTURES","symbol":"BTCUSD","qty":"3","price":"2","side":"buy","orderType":"limit"}`), 0},
		{"Bitfinex", "bitfinex", order("api.bitfinex.com/v2/auth/w/order/submit", `{"type":"EXCHANGE LIMIT","symbol":"tBTCUSD","amount":"-3","price":"2"}`), 600_000_000},
		{"Bitfinex, with a stop that fills at any price", "bitfinex", order("api.bitfinex.com/v2/auth/w/order/submit", `{"type":"EXCHANGE LIMIT","symbol":"tBTCUSD","amount":"3","price":"2","flags":16384,"price_oco_stop":"9"}`), 0},
		{"Bitfinex, a change, whose price may be a trigger", "bitfinex", order("api.bitfinex.com/v2/auth/w/order/multi", `{"ops":[["ou",{"id":1,"type":"LIMIT","amount":"3","price":"2"}]]}`), 0},
		{"Coinbase", "coinbase", order("api.coinbase.com/api/v3/brokerage/orders", `{"client_order_id":"1","product_id":"BTC-USD","side":"BUY","order_configuration":{"limit_limit_gtc":{"base_size":"3","limit_price":"2"}}}`), 600_000_000},
		{"Coinbase, contracts", "coinbase", order("api.coinbase.com/api/v3/brokerage/orders", `{"client_order_id":"1","product_id":"BIT-26JUN26-CDE","side":"BUY","order_configuration":{"limit_limit_gtc":{"base_size":"3","limit_price":"2"}}}`), 0},
		{"Coinbase, with a stop that fills at any price", "coinbase", order("api.coinbase.com/api/v3/brokerage/orders", `{"client_order_id":"1","product_id":"BTC-USD","side":"BUY","order_configuration":{"trigger_bracket_gtc":{"base_size":"3","limit_price":"2","stop_trigger_price":"9"}}}`), 0},
		{"Crypto.com", "cryptocom", order("api.crypto.com/exchange/v1/private/create-order", `{"id":1,"method":"private/create-order","params":{"instrument_name":"BTC_USDT","side":"BUY","type":"LIMIT","quantity":"3","price":"2"}}`), 600_000_000},
		{"Crypto.com, perpetual", "cryptocom", order("api.crypto.com/exchange/v1/private/create-order", `{"id":1,"method":"private/create-order","params":{"instrument_name":"BTCUSD-PERP","side":"BUY","type":"LIMIT","quantity":"3","price":"2"}}`), 600_000_000},
		{"Crypto.com, warrant", "cryptocom", order("api.crypto.com/exchange/v1/private/create-order", `{"id":1,"method":"private/create-order","params":{"instrument_name":"BTCUSD-230630-CW30000","side":"BUY","type":"LIMIT","quantity":"3","price":"2"}}`), 0},
		{"HitBTC", "hitbtc", form("api.hitbtc.com/api/3/spot/order", "symbol=BTCUSDT&side=buy&type=limit&quantity=3&price=2"), 600_000_000},
		{"HitBTC, futures", "hitbtc", form("api.hitbtc.com/api/3/futures/order", "symbol=BTCUSDT_PERP&side=buy&type=limit&quantity=3&price=2"), 600_000_000},
		{"Kraken Futures, linear", "kraken-futures", form("futures.kraken.com/derivatives/api/v3/sendorder", "orderType=lmt&symbol=PF_XBTUSD&side=buy&size=3&limitPrice=2"), 600_000_000},
		{"Kraken Futures, inverse", "kraken-futures", form("futures.kraken.com/derivatives/api/v3/sendorder", "orderType=lmt&symbol=PI_XBTUSD&side=buy&size=3&limitPrice=2"), 0},
		{"Deribit, spot", "deribit", getRequest("www.deribit.com/api/v2/private/buy?instrument_name=BTC_USDC&amount=3&type=limit&price=2"), 600_000_000},
		{"Deribit, linear perpetual", "deribit", getRequest("www.deribit.com/api/v2/private/buy?instrument_name=BTC_USDC-PERPETUAL&amount=3&type=limit&price=2"), 600_000_000},
		{"Deribit, inverse perpetual in dollars", "deribit", getRequest("www.deribit.com/api/v2/private/buy?instrument_name=BTC-PERPETUAL&amount=3&type=limit&price=2"), 0},
		{"Deribit, option", "deribit", getRequest("www.deribit.com/api/v2/private/buy?instrument_name=BTC-27JUN25-50000-C&amount=3&type=limit&price=2"), 0},
		{"Deribit, the difference of two futures", "deribit", getRequest("www.deribit.com/api/v2/private/buy?instrument_name=BTC-FS-27JUN25_PERP&amount=3&type=limit&price=2"), 0},
		{"Alpaca, shares", "alpaca", order("api.alpaca.markets/v2/orders", `{"symbol":"BRK.B","side":"buy","type":"limit","qty":"3","limit_price":"2","time_in_force":"day"}`), 600_000_000},
		{"Alpaca, coins", "alpaca", order("api.alpaca.markets/v2/orders", `{"symbol":"BTC/USD","side":"buy","type":"limit","qty":"3","limit_price":"2","time_in_force":"gtc"}`), 600_000_000},
		{"Alpaca, an option", "alpaca", order("api.alpaca.markets/v2/orders", `{"symbol":"AAPL260116C00250000","side":"buy","type":"limit","qty":"3","limit_price":"2","time_in_force":"day"}`), 0},
		{"Alpaca, an option by its id", "alpaca", order("api.alpaca.markets/v2/orders", `{"symbol":"bb2d6bcd-e0bd-4f0a-9ac0-a4b2ab6a2a01","side":"buy","type":"limit","qty":"3","limit_price":"2","time_in_force":"day"}`), 0},
		{"Alpaca, several legs", "alpaca", order("api.alpaca.markets/v2/orders", `{"order_class":"mleg","type":"limit","qty":"3","limit_price":"2","time_in_force":"day"}`), 0},
		{"Alpaca, with a stop that fills at any price", "alpaca", order("api.alpaca.markets/v2/orders", `{"symbol":"AAPL","side":"buy","order_class":"oco","type":"limit","qty":"3","limit_price":"2","time_in_force":"gtc","take_profit":{"limit_price":"9"},"stop_loss":{"stop_price":"99"}}`), 0},
		{"Alpaca, a change of an order that may be of an option", "alpaca", func() wire.Request {
			r := order("api.alpaca.markets/v2/orders/1", `{"qty":"3","limit_price":"2"}`)
			r.Method = "PATCH"
			return r
		}(), 0},
		{"a withdrawal", "okx", order("www.okx.com/api/v5/asset/withdrawal", `{"ccy":"BTC","amt":"1","dest":"4","toAddr":"x"}`), 0},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			p := profile(t, c.profile)
			call, err := p.Parse(c.request)
			if err != nil {
				t.Fatal(err)
			}
			got, exists := call.PolicyContext()["notional"]
			if exists != (c.want != 0) || exists && got != c.want {
				t.Errorf("got %v, want %d", got, c.want)
			}
		})
	}
}

// A limit in money must not refuse ordinary orders: every limit order for spot has a notional, of every broker. A contract
// that is settled in its own coin has none, because its quantity is money already.
func TestNotionalOfRealOrders(t *testing.T) {
	checked := map[string]int{}
	for _, v := range readOrders(t) {
		call, err := registry(t).CheckVector(v)
		if err != nil {
			t.Fatal(err)
		}
		context := call.PolicyContext()
		qty, hasQty := context["qty"].(int64)
		price, hasPrice := context["price"].(int64)
		if v.Unified != "createOrder" || !hasQty || !hasPrice {
			continue
		}
		checked[v.Market]++
		got, exists := context["notional"]
		switch {
		case v.Market == "spot" && v.Broker == "phemex": // writes numbers without a decimal point; see its profile
			if exists {
				t.Errorf("phemex %s: the notional is %v, want none", call.Path(), got)
			}
		case v.Market == "spot" && got != multiply(qty, price):
			t.Errorf("%s %s: the notional is %v, want the product of %d and %d", v.Broker, call.Path(), got, qty, price)
		case v.Market == "inverse" && exists:
			t.Errorf("%s %s: the notional of an inverse contract is %v, want none", v.Broker, call.Path(), got)
		}
	}
	if checked["spot"] < 20 || checked["inverse"] < 10 {
		t.Errorf("only these numbers of orders were checked: %v", checked)
	}
}

// If an order has an amount to spend and also price and quantity, the broker may use either. notional must be the larger value.
func TestNotionalIsTheLargerValue(t *testing.T) {
	text := strings.Replace(small, "{symbol: param('s')}", "{qty: param('q'), price: param('p'), quote_qty: param('m'), qty_in_coins: yes}", 1)
	for query, want := range map[string]int64{"q=2&p=3&m=1": 600_000_000, "q=2&p=3&m=7": 700_000_000} {
		if got := parseWith(t, text, getRequest("api.small.example/a?"+query)).PolicyContext()["notional"]; got != want {
			t.Errorf("%s: the notional is %v, want %d", query, got, want)
		}
	}
}

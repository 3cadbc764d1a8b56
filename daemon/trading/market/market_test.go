package market_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/market"
	"warder/internal/testkit/stubexchange"
)

// roundTrip is how long an exchange needs for a response.
const roundTrip = 80 * time.Millisecond

// exchanges are the stub exchanges, with the prices that a node reads there.
type exchanges struct {
	*stubexchange.Server
	*market.Prices
	isDown atomic.Bool
	age    time.Duration // of each response
}

func open(t *testing.T) *exchanges {
	t.Helper()
	e := newExchanges(t)
	e.run(t)
	return e
}

func newExchanges(t *testing.T) *exchanges {
	t.Helper()
	server, err := stubexchange.New(stubexchange.Key{})
	if err != nil {
		t.Fatal(err)
	}
	e := &exchanges{Server: server}
	e.Prices = market.New(market.Config{Fetch: e.fetch, Logger: slog.New(slog.DiscardHandler)})
	return e
}

// run reads prices until the test ends.
func (e *exchanges) run(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- e.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("Run: %v", err)
		}
	})
}

func (e *exchanges) fetch(ctx context.Context, url string) ([]byte, time.Time, error) {
	began := time.Now()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, began, err
	}
	time.Sleep(roundTrip)
	if e.isDown.Load() {
		return nil, began, errors.New("10.0.0.1 refuses connections")
	}
	response, err := e.RoundTrip(request)
	if err != nil {
		return nil, began, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, began, fmt.Errorf("status %d", response.StatusCode)
	}
	body, err := io.ReadAll(response.Body)
	return body, began.Add(-e.age), err
}

// builtin loads the profiles once, because that takes long.
var builtin = sync.OnceValues(catalog.Builtin)

// parse returns the only order in a request. The body is JSON or a form, and the request has the method GET without a body.
func parse(t *testing.T, profile, target, body string) trade.OrderFacts {
	t.Helper()
	orders := parseAll(t, profile, target, body)
	if len(orders) != 1 {
		t.Fatalf("got the orders %+v, want one", orders)
	}
	return orders[0]
}

func parseAll(t *testing.T, profile, target, body string) []trade.OrderFacts {
	t.Helper()
	profiles, err := builtin()
	if err != nil {
		t.Fatal(err)
	}
	p, err := profiles.Get(profile)
	if err != nil {
		t.Fatal(err)
	}
	r := wire.Request{Method: http.MethodPost, URL: "https://" + target, Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, Body: []byte(body)}
	if strings.Contains(body, "{") {
		r.Header.Set("Content-Type", "application/json")
	} else if body == "" {
		r.Method, r.Header = http.MethodGet, http.Header{}
	}
	call, err := p.Parse(r)
	if err != nil {
		t.Fatal(err)
	}
	return call.Orders()
}

// binance returns an order at Binance's spot market.
func binance(t *testing.T, params string) trade.OrderFacts {
	t.Helper()
	return parse(t, "binance", "api.binance.com/api/v3/order", "symbol=BTCUSDT&"+params)
}

const percent = 1e8

// Orders for coins, linear contracts and inverse contracts have the value that the exchange documents.
func TestValue(t *testing.T) {
	const marketOrder = "side=BUY&type=MARKET&quantity=2"
	cases := []struct {
		name, profile, target, body string
		want                        float64 // 0: the order has no certain value
	}{
		{"Binance, market", "binance", "api.binance.com/api/v3/order", "symbol=BTCUSDT&" + marketOrder, 2 * 50000 * 1.05},
		{"Binance, market, for money", "binance", "api.binance.com/api/v3/order", "symbol=BTCUSDT&side=BUY&type=MARKET&quoteOrderQty=25", 25},
		{"Binance, limit to buy", "binance", "api.binance.com/api/v3/order", "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=2&price=40000", 2 * 40000},
		{"Binance, limit to sell below the market", "binance", "api.binance.com/api/v3/order", "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&quantity=2&price=1", 2 * 50000},
		{"Binance, limit to sell above the market", "binance", "api.binance.com/api/v3/order", "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&quantity=2&price=60000", 2 * 60000},
		{"Binance, stop", "binance", "api.binance.com/api/v3/order", "symbol=BTCUSDT&side=BUY&type=STOP_LOSS&quantity=2&stopPrice=60000", 2 * 60000 * 1.05},
		{"Binance, trailing stop", "binance", "api.binance.com/api/v3/order", "symbol=BTCUSDT&side=BUY&type=STOP_LOSS&quantity=2&trailingDelta=100", 0},
		{"Binance, unknown symbol", "binance", "api.binance.com/api/v3/order", "symbol=UNKNOWN&" + marketOrder, 0},
		{"Binance USD-M", "binance", "fapi.binance.com/fapi/v1/order", "symbol=BTCUSDT&" + marketOrder, 2 * 50000 * 1.05},
		{"Binance USD-M, trigger that a market order ignores", "binance", "fapi.binance.com/fapi/v1/order", "symbol=BTCUSDT&stopPrice=1&" + marketOrder, 2 * 50000 * 1.05},
		{"Binance USD-M in a portfolio margin account", "binance", "papi.binance.com/papi/v1/um/order", "symbol=BTCUSDT&" + marketOrder, 2 * 50000 * 1.05},
		{"Binance COIN-M", "binance", "dapi.binance.com/dapi/v1/order", "symbol=BTCUSD_PERP&" + marketOrder, 2 * 100},
		{"Binance options", "binance", "eapi.binance.com/eapi/v1/order", "symbol=BTC-1&side=BUY&type=LIMIT&quantity=2&price=5", 0},
		{"OKX, market", "okx", "www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT","tdMode":"cash","side":"sell","ordType":"market","sz":"2"}`, 2 * 50000 * 1.05},
		{"OKX, linear, limit", "okx", "www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT-SWAP","tdMode":"cross","side":"buy","ordType":"limit","px":"40000","sz":"2"}`, 2 * 0.01 * 40000},
		{"OKX, linear, market", "okx", "www.okx.com/api/v5/trade/order", `{"instId":"BTC-USDT-SWAP","tdMode":"cross","side":"buy","ordType":"market","sz":"2"}`, 2 * 0.01 * 50000 * 1.05},
		{"OKX, inverse", "okx", "www.okx.com/api/v5/trade/order", `{"instId":"BTC-USD-SWAP","tdMode":"cross","side":"buy","ordType":"market","sz":"2"}`, 2 * 100},
		{"OKX, stop", "okx", "www.okx.com/api/v5/trade/order-algo", `{"instId":"BTC-USDT-SWAP","tdMode":"cross","side":"sell","ordType":"conditional","sz":"2","slTriggerPx":"40000","slOrdPx":"-1"}`, 2 * 0.01 * 40000 * 1.05},
		{"OKX, option", "okx", "www.okx.com/api/v5/trade/order", `{"instId":"BTC-USD-251226-50000-C","tdMode":"cross","side":"buy","ordType":"limit","px":"0.1","sz":"2"}`, 0},
		{"Bybit, linear", "bybit", "api.bybit.com/v5/order/create", `{"category":"linear","symbol":"BTCUSDT","side":"Buy","orderType":"Market","qty":"2"}`, 2 * 50000 * 1.05},
		{"Bybit, inverse", "bybit", "api.bybit.com/v5/order/create", `{"category":"inverse","symbol":"BTCUSD","side":"Buy","orderType":"Market","qty":"2"}`, 2},
		{"Bybit, spot, stop", "bybit", "api.bybit.com/v5/order/create", `{"category":"spot","symbol":"BTCUSDT","side":"Sell","orderType":"Market","qty":"2","triggerPrice":"1"}`, 2 * 50000 * 1.05},
		{"KuCoin, spot", "kucoin", "api.kucoin.com/api/v1/hf/orders", `{"clientOid":"1","symbol":"BTC-USDT","side":"buy","type":"market","size":"2"}`, 2 * 50000 * 1.05},
		{"KuCoin, linear", "kucoin", "api-futures.kucoin.com/api/v1/orders", `{"clientOid":"1","symbol":"XBTUSDTM","side":"buy","type":"market","size":2,"leverage":1}`, 2 * 0.001 * 50000 * 1.05},
		{"KuCoin, contracts for an amount of money", "kucoin", "api-futures.kucoin.com/api/v1/orders", `{"symbol":"XBTUSDTM","side":"buy","type":"market","valueQty":"100"}`, 100 * 1.05},
		{"KuCoin, inverse", "kucoin", "api-futures.kucoin.com/api/v1/orders", `{"clientOid":"1","symbol":"XBTUSDM","side":"buy","type":"market","size":2,"leverage":1}`, 2},
		{"Gate, spot", "gate", "api.gateio.ws/api/v4/spot/orders", `{"currency_pair":"BTC_USDT","type":"market","side":"sell","amount":"2"}`, 2 * 50000 * 1.05},
		{"Gate, futures", "gate", "api.gateio.ws/api/v4/futures/usdt/orders", `{"contract":"BTC_USDT","size":-2,"price":"0","tif":"ioc"}`, 2 * 0.0001 * 50000 * 1.05},
		{"Gate, change of a futures order, which may have another symbol", "gate", "api.gateio.ws/api/v4/futures/usdt/batch_amend_orders", `[{"order_id":1,"contract":"BTC_USDT","size":2,"price":"1"}]`, 0},
		{"OKX, change of an order for contracts, which may have another symbol", "okx", "www.okx.com/api/v5/trade/amend-order", `{"instId":"BTC-USDT-SWAP","ordId":"1","newSz":"2","newPx":"1"}`, 0},
		{"Bitget, spot", "bitget", "api.bitget.com/api/v2/spot/trade/place-order", `{"symbol":"BTCUSDT","side":"sell","orderType":"market","size":"2"}`, 2 * 50000 * 1.05},
		{"Bitget, linear", "bitget", "api.bitget.com/api/v2/mix/order/place-order", `{"symbol":"BTCUSDT","productType":"USDT-FUTURES","marginMode":"crossed","marginCoin":"USDT","size":"2","side":"buy","orderType":"market"}`, 2 * 50000 * 1.05},
		{"Bitget, inverse", "bitget", "api.bitget.com/api/v2/mix/order/place-order", `{"symbol":"BTCUSD","productType":"COIN-FUTURES","marginMode":"crossed","marginCoin":"BTC","size":"2","side":"buy","orderType":"market"}`, 0},
		{"Kraken", "kraken", "api.kraken.com/0/private/AddOrder", "nonce=1&pair=XBTUSDT&type=buy&ordertype=market&volume=2", 2 * 50000 * 1.05},
		{"Kraken Futures, linear", "kraken-futures", "futures.kraken.com/derivatives/api/v3/sendorder", "orderType=mkt&symbol=PF_XBTUSD&side=buy&size=2", 2 * 50000 * 1.05},
		{"Kraken Futures, inverse", "kraken-futures", "futures.kraken.com/derivatives/api/v3/sendorder", "orderType=mkt&symbol=PI_XBTUSD&side=buy&size=2", 2},
		{"Deribit, linear", "deribit", "www.deribit.com/api/v2/private/buy?instrument_name=BTC_USDC-PERPETUAL&amount=2&type=market", "", 2 * 50000 * 1.05},
		{"Deribit, inverse", "deribit", "www.deribit.com/api/v2/private/buy?instrument_name=BTC-PERPETUAL&amount=20&type=market", "", 20},
		{"Deribit, option", "deribit", "www.deribit.com/api/v2/private/buy?instrument_name=BTC-27JUN25-50000-C&amount=2&type=market", "", 0},
		{"Coinbase", "coinbase", "api.coinbase.com/api/v3/brokerage/orders", `{"client_order_id":"1","product_id":"BTC-USD","side":"SELL","order_configuration":{"market_market_ioc":{"base_size":"2"}}}`, 2 * 50000 * 1.05},
		{"HTX", "htx", "api.huobi.pro/v1/order/orders/place", `{"account-id":"1","symbol":"btcusdt","type":"sell-market","amount":"2"}`, 2 * 50000 * 1.05},
		{"HTX, linear", "htx", "api.hbdm.com/linear-swap-api/v1/swap_order", `{"contract_code":"BTC-USDT","volume":2,"direction":"sell","offset":"open","lever_rate":1,"price":1,"order_price_type":"limit"}`, 2 * 0.001 * 50000},
		{"MEXC", "mexc", "api.mexc.com/api/v3/order", "symbol=BTCUSDT&side=SELL&type=MARKET&quantity=2", 2 * 50000 * 1.05},
		{"MEXC, linear", "mexc", "api.mexc.com/api/v1/private/order/create", `{"symbol":"BTC_USDT","vol":2,"side":1,"type":5,"openType":1}`, 2 * 0.0001 * 50000 * 1.05},
		{"Crypto.com", "cryptocom", "api.crypto.com/exchange/v1/private/create-order", `{"id":1,"method":"private/create-order","params":{"instrument_name":"BTC_USDT","side":"SELL","type":"MARKET","quantity":"2"}}`, 2 * 50000 * 1.05},
		{"an exchange whose profile has no prices", "bitstamp", "www.bitstamp.net/api/v2/sell/market/btcusd/", "amount=2", 0},
	}
	symbols := strings.Fields(`BTCUSDT BTCUSD BTC-USDT BTC_USDT BTCUSD_PERP BTC-USDT-SWAP BTC-USD-SWAP XBTUSDTM XBTUSDM XBTUSDT PF_XBTUSD PI_XBTUSD
		BTC_USDC-PERPETUAL BTC-PERPETUAL BTC-USD btcusdt`)
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			order := parse(t, c.profile, c.target, c.body)
			synctest.Test(t, func(t *testing.T) {
				e := open(t)
				for _, symbol := range symbols {
					e.SetPrice(symbol, "50000")
				}
				got, err := e.Value(t.Context(), order, money.FromUnits(5*percent))
				if got != money.FromUnits(int64(math.Round(c.want*1e8))) || errors.Is(err, market.ErrUnknown) != (c.want == 0) {
					t.Errorf("got %s, %v, want %v", got, err, c.want)
				}
			})
		})
	}
}

// Only the first order waits for the price. An order never has an old price: if the exchange does not answer, the order has no value.
func TestPricesAreFresh(t *testing.T) {
	order := binance(t, "side=BUY&type=MARKET&quantity=1")
	synctest.Test(t, func(t *testing.T) {
		e := open(t)
		value := func(want int64, wait time.Duration) {
			t.Helper()
			began := time.Now()
			got, err := e.Value(t.Context(), order, money.Amount{})
			if got != money.Int(want) || (err != nil) != (want == 0) || time.Since(began) != wait {
				t.Errorf("after %s: got %s, %v, want %d after %s", time.Since(began), got, err, want, wait)
			}
			if err != nil && strings.Contains(err.Error(), "10.0.0.1") {
				t.Errorf("the error contains an address: %v", err)
			}
		}
		e.SetPrice("BTCUSDT", "100")
		value(100, roundTrip)
		e.SetPrice("BTCUSDT", "200")
		value(100, 0)
		time.Sleep(2*time.Second + time.Millisecond) // the count begins and ends between two requests
		value(200, 0)
		earlier := len(e.Requests())
		for range 100 {
			time.Sleep(700 * time.Millisecond)
			value(200, 0)
		}
		if polls := len(e.Requests()) - earlier; polls != 70 {
			t.Errorf("got %d requests in 70 s, want one in each second whatever the round trip is", polls)
		}
		e.isDown.Store(true)
		time.Sleep(2500 * time.Millisecond) // between two requests
		value(0, 0)
		e.isDown.Store(false)
		time.Sleep(2 * time.Second)
		value(200, 0)

		time.Sleep(10 * time.Minute)
		before := len(e.Requests())
		time.Sleep(time.Hour)
		if len(e.Requests()) != before {
			t.Error("the node still fetches the price although no order needs it")
		}
		value(200, roundTrip)
	})
}

// A bot that trades many symbols must not use up the exchange's rate limit with requests for prices.
func TestRateOfRequests(t *testing.T) {
	const symbols = 50
	orders := make([]trade.OrderFacts, symbols)
	for i := range orders {
		orders[i] = parse(t, "bybit", "api.bybit.com/v5/order/create", fmt.Sprintf(`{"category":"spot","symbol":"C%dUSDT","side":"Sell","orderType":"Market","qty":"2"}`, i))
	}
	synctest.Test(t, func(t *testing.T) {
		e := open(t)
		for _, order := range orders {
			e.SetPrice(order.Symbol, "1")
			if _, err := e.Value(t.Context(), order, money.Amount{}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10*time.Second + time.Millisecond) // the count begins and ends between two requests
		before := len(e.Requests())
		time.Sleep(time.Minute)
		if got := len(e.Requests()) - before; got > 60*10 || got < 60*8 {
			t.Errorf("the exchange got %d requests in a minute, want 10 in a second", got)
		}
	})
}

// An order that comes before the node reads prices must not keep later ones from getting a price.
func TestOrderBeforeRun(t *testing.T) {
	order := binance(t, "side=BUY&type=MARKET&quantity=1")
	synctest.Test(t, func(t *testing.T) {
		e := newExchanges(t)
		e.SetPrice("BTCUSDT", "100")
		if got, err := e.Value(t.Context(), order, money.Amount{}); !errors.Is(err, market.ErrUnknown) {
			t.Errorf("before Run: got %s, %v", got, err)
		}
		e.run(t)
		if got, err := e.Value(t.Context(), order, money.Amount{}); got != money.Int(100) || err != nil {
			t.Errorf("after Run: got %s, %v", got, err)
		}
	})
}

// A response from a cache can be older than the request.
func TestCachedPricesAreOld(t *testing.T) {
	order := binance(t, "side=BUY&type=MARKET&quantity=1")
	synctest.Test(t, func(t *testing.T) {
		e := open(t)
		e.SetPrice("BTCUSDT", "100")
		e.age = 5 * time.Second
		if got, err := e.Value(t.Context(), order, money.Amount{}); !errors.Is(err, market.ErrUnknown) {
			t.Errorf("got %s, %v", got, err)
		}
		if len(e.Requests()) > 1 {
			t.Errorf("the order has caused %d requests", len(e.Requests()))
		}
	})
}

// The list of contracts is fetched once an hour, and again for a contract that it does not have.
func TestContractsAreFetchedAgain(t *testing.T) {
	order := func(symbol string) trade.OrderFacts {
		return parse(t, "okx", "www.okx.com/api/v5/trade/order", fmt.Sprintf(`{"instId":%q,"tdMode":"cross","side":"buy","ordType":"limit","px":"100","sz":"1"}`, symbol))
	}
	known, unknown := order("BTC-USDT-SWAP"), order("NEW-USDT-SWAP")
	synctest.Test(t, func(t *testing.T) {
		e := open(t)
		check := func(o trade.OrderFacts, isKnown bool, requests int) {
			t.Helper()
			before := len(e.Requests())
			if got, err := e.Value(t.Context(), o, money.Amount{}); (err == nil) != isKnown || isKnown && got != money.Int(1) {
				t.Errorf("%s: got %s, %v", o.Symbol, got, err)
			}
			if got := len(e.Requests()) - before; got != requests {
				t.Errorf("%s: %d requests, want %d", o.Symbol, got, requests)
			}
		}
		e.SetPrice("BTC-USDT-SWAP", "100")
		check(known, true, 1)
		time.Sleep(50 * time.Minute)
		check(known, true, 0)
		check(unknown, false, 1)
		e.SetPrice("NEW-USDT-SWAP", "100")
		check(unknown, false, 0)
		time.Sleep(time.Minute)
		check(unknown, true, 1)
	})
}

// Only a price in the direction that costs money counts, with any number of decimals.
func TestDeviation(t *testing.T) {
	const limitOrder = "type=LIMIT&timeInForce=GTC&quantity=1&"
	for params, want := range map[string]int64{
		"side=BUY&price=110&" + limitOrder:                                                10 * percent,
		"side=BUY&price=90&" + limitOrder:                                                 0,
		"side=SELL&price=90&" + limitOrder:                                                10 * percent,
		"side=SELL&price=110&" + limitOrder:                                               0,
		"side=SELL&price=99.9999999999&" + limitOrder:                                     1, // rounded up
		"side=BUY&type=MARKET&quantity=1":                                                 0,
		"side=SELL&type=STOP_LOSS_LIMIT&timeInForce=GTC&quantity=1&stopPrice=50&price=45": 10 * percent,
		"side=BUY&price=100000000000&" + limitOrder:                                       math.MaxInt64,
	} {
		order := binance(t, params)
		synctest.Test(t, func(t *testing.T) {
			e := open(t)
			e.SetPrice("BTCUSDT", "100")
			if got, err := e.Deviation(t.Context(), order); err != nil || got.Units() != want {
				t.Errorf("%s: got %s, %v, want %d", params, got, err, want)
			}
		})
	}
}

// A trailing stop fires at a price that nobody knows yet, while its limit price stays. So only one without a limit price can meet a collar.
func TestTrailingStopWithLimitHasNoDeviation(t *testing.T) {
	const (
		pair    = "side=SELL&quantity=1&"
		working = "workingType=LIMIT&workingSide=BUY&workingPrice=100&workingQuantity=1&pendingSide=SELL&"
	)
	for target, isKnown := range map[string]bool{
		"order?side=SELL&quantity=1&type=STOP_LOSS&trailingDelta=100":                             true,
		"order?side=SELL&quantity=1&type=STOP_LOSS_LIMIT&price=99&stopPrice=99&trailingDelta=0":   true,
		"order?side=SELL&quantity=1&type=STOP_LOSS_LIMIT&price=99&trailingDelta=100":              false,
		"order?side=SELL&quantity=1&type=STOP_LOSS_LIMIT&price=99&stopPrice=99&trailingDelta=100": false,
		"order?side=BUY&quantity=1&type=TAKE_PROFIT_LIMIT&price=99&trailingDelta=100":             false,

		"order/oco?" + pair + "price=110&stopPrice=90&trailingDelta=100":                   true,
		"order/oco?" + pair + "price=110&stopPrice=90&stopLimitPrice=90&trailingDelta=100": false,

		"orderList/oco?" + pair + "aboveType=LIMIT_MAKER&abovePrice=110&belowType=STOP_LOSS&belowTrailingDelta=100":                                                             true,
		"orderList/oco?" + pair + "aboveType=LIMIT_MAKER&abovePrice=110&belowType=STOP_LOSS_LIMIT&belowPrice=99&belowTrailingDelta=100":                                         false,
		"orderList/oco?" + pair + "aboveType=TAKE_PROFIT_LIMIT&abovePrice=110&aboveTrailingDelta=100&belowType=STOP_LOSS&belowStopPrice=90":                                     false,
		"orderList/opo?" + working + "pendingType=STOP_LOSS&pendingTrailingDelta=100":                                                                                           true,
		"orderList/opo?" + working + "pendingType=STOP_LOSS_LIMIT&pendingPrice=99&pendingTrailingDelta=100":                                                                     false,
		"orderList/opoco?" + working + "pendingAboveType=TAKE_PROFIT_LIMIT&pendingAbovePrice=110&pendingAboveTrailingDelta=100":                                                 false,
		"orderList/opoco?" + working + "pendingBelowType=STOP_LOSS_LIMIT&pendingBelowPrice=99&pendingBelowTrailingDelta=100&pendingAboveType=LIMIT_MAKER&pendingAbovePrice=110": false,
	} {
		path, params, _ := strings.Cut(target, "?")
		order := parse(t, "binance", "api.binance.com/api/v3/"+path, "symbol=BTCUSDT&"+params)
		synctest.Test(t, func(t *testing.T) {
			e := open(t)
			e.SetPrice("BTCUSDT", "100")
			_, err := e.Deviation(t.Context(), order)
			if isKnown && err != nil || !isKnown && (!errors.Is(err, market.ErrUnknown) || !strings.Contains(err.Error(), "at which price its trigger fires")) {
				t.Errorf("%s: got %v, want a deviation: %t", target, err, isKnown)
			}
		})
	}
}

// A price that is not a number, or too large to count, must not lead to a small value.
func TestUnusualPrices(t *testing.T) {
	order := binance(t, "side=BUY&type=MARKET&quantity=1000")
	for price, want := range map[string]int64{
		"0": 0, "-1": 0, "": 0, "NaN": 0, "1e999999999": 0, "0x10": 0, "1/3": 0, "1e-3": 1e8, "0.000000000001": 1, "1e30": math.MaxInt64, "92233720368": math.MaxInt64,
	} {
		synctest.Test(t, func(t *testing.T) {
			e := open(t)
			e.SetPrice("BTCUSDT", price)
			if got, err := e.Value(t.Context(), order, money.Amount{}); got.Units() != want || errors.Is(err, market.ErrUnknown) != (want == 0) {
				t.Errorf("%q: got %s, %v, want %d", price, got, err, want)
			}
		})
	}
}

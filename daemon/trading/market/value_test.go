package market_test

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
)

// publicAPI answers every request for prices with the same body, and notes when the requests arrive.
type publicAPI struct {
	mu       sync.Mutex
	body     string
	requests []time.Time
}

func (a *publicAPI) fetch(context.Context, string) ([]byte, time.Time, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests = append(a.requests, time.Now())
	return []byte(a.body), time.Now(), nil
}

// answer sets the body, and returns the times of the requests since its last call.
func (a *publicAPI) answer(body string) (requests []time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	requests, a.requests, a.body = a.requests, nil, body
	return requests
}

func runPrices(t *testing.T, api *publicAPI) *market.Prices {
	prices := market.New(market.Config{Fetch: api.fetch, Logger: slog.New(slog.DiscardHandler)})
	(&exchanges{Prices: prices}).run(t)
	return prices
}

// keyedMarket publishes all prices and contract sizes in one object, and errors with the status 200.
func keyedMarket() *trade.Market {
	listing := trade.Listing{URL: "https://api.example.com/prices", List: "/result", Keyed: true, OtherSpellings: true, Error: "/error/0"}
	m := &trade.Market{Name: "keyed", Ticker: trade.Ticker{Listing: listing, Price: "/last"}}
	listing.URL = "https://api.example.com/contracts"
	m.Contracts = trade.ContractSizeSource{Listing: listing, Size: "/size", Type: "/type", Linear: []string{"linear"}, Inverse: []string{"inverse"}}
	return m
}

const keyedPrices = `{"error":[],"result":{
	"COIN":{"last":"100","size":"0.1","type":"linear"}, "INVERSE":{"last":"100","size":"10","type":"inverse"}, "CHEAP":{"last":"0.0000000006"},
	"XXBTZUSD":{"last":"50000"}, "ETH-USD":{"last":"1"}, "ETH-USD-SWAP":{"last":"2"}}}`

// coins returns an order for two coins whose last price is 100. An empty price makes it a market order.
func coins(side, price string, changes ...func(*trade.OrderFacts)) trade.OrderFacts {
	limit, _ := money.Parse(price)
	o := trade.OrderFacts{Symbol: "COIN", Side: side, Qty: money.Int(2), QtyInCoins: true, Price: limit, AtMarket: price == "", Market: keyedMarket(), Effect: trade.Increases}
	for _, change := range changes {
		change(&o)
	}
	return o
}

func when(condition trade.TriggerCondition, trigger string) func(*trade.OrderFacts) {
	return func(o *trade.OrderFacts) { o.TriggerWhen, o.Trigger = condition, trigger }
}

func or(other trade.OrderFacts) func(*trade.OrderFacts) {
	return func(o *trade.OrderFacts) { o.Alternatives = append(o.Alternatives, other) }
}

func with(stop trade.OrderFacts) func(*trade.OrderFacts) {
	return func(o *trade.OrderFacts) { o.Attached = append(o.Attached, stop) }
}

func atMarket(o *trade.OrderFacts) { o.AtMarket = true }

// unknownResult stands for an error that wraps market.ErrUnknown.
const unknownResult = -1

func checkResult(t *testing.T, name string, got money.Amount, err error, want float64) {
	t.Helper()
	if want == unknownResult && !errors.Is(err, market.ErrUnknown) || want != unknownResult && (err != nil || got != money.FromUnits(int64(math.Round(want*1e8)))) {
		t.Errorf("%s: got %s, %v; want %v", name, got, err, want)
	}
}

func TestValueAndDeviationOfPartsAndTriggers(t *testing.T) {
	falls, rises, reached, either := trade.WhenFalls, trade.WhenRises, trade.WhenReached, trade.WhenUnknown
	cases := []struct {
		name             string
		order            trade.OrderFacts
		value, deviation float64
	}{
		{"an honest stop-limit", coins("sell", "89.1", when(falls, "90")), 180, 1},
		{"a take-profit that fires at once", coins("sell", "1", when(rises, "1")), 200, 99},
		{"a take-profit that waits", coins("sell", "120", when(rises, "120")), 240, 0},
		{"a purchase that fires at once", coins("buy", "1000", when(falls, "1000")), 2000, 900},
		{"a purchase that fires just below the market", coins("buy", "990", when(falls, "99")), 1980, 900},
		{"a stop that buys at once", coins("buy", "", when(rises, "1")), 210, 0},
		{"a trigger that the broker checks", coins("buy", "", when(reached, "1")), 2.1, 0},
		{"an unknown direction, below", coins("sell", "90", when(either, "90")), 200, 10},
		{"an unknown direction, above", coins("sell", "100", when(either, "200")), 400, 50},
		{"an unknown direction, to buy", coins("buy", "100", when(either, "50")), 200, 100},
		{"a trigger that is no number", coins("sell", "90", when(falls, "-5%")), unknownResult, unknownResult},
		{"an unknown side", coins("", "80"), 200, 20},
		{"a low price that the broker may ignore", coins("buy", "1", atMarket), 210, 0},
		{"a high price that the broker may use", coins("buy", "500", atMarket), 1000, 400},
		{"neither a price nor the market's", coins("buy", "", func(o *trade.OrderFacts) { o.AtMarket = false }), unknownResult, unknownResult},
		{"no value", coins("buy", "100", func(o *trade.OrderFacts) { o.Notional, o.NoValue = money.Int(200), true }), unknownResult, 0},
		{"a larger alternative", coins("buy", "90", or(coins("buy", "165", when(rises, "150")))), 330, 10},
		{"a smaller alternative", coins("sell", "150", or(coins("sell", "", when(falls, "50")))), 300, 0},
		{"an alternative without a quantity", coins("buy", "90", or(coins("buy", "95", func(o *trade.OrderFacts) { o.Qty = money.FromUnits(0) }))), unknownResult, 0},
		{"an attached sale far below the market", coins("buy", "100", with(coins("sell", "1"))), 200, 99},
		{"an attached stop", coins("buy", "100", with(coins("sell", "49", when(falls, "50")))), 200, 2},
		{"an attached take-profit that fires at once", coins("buy", "", with(coins("sell", "1", when(rises, "1")))), 210, 99},
		{"a take-profit between the entry and the market", coins("buy", "80", with(coins("sell", "90", when(rises, "90")))), 160, 0},
		{"the same take-profit for a changed order", coins("buy", "80", with(coins("sell", "90", when(rises, "90"))), func(o *trade.OrderFacts) { o.Amends = true }), 160, 10},
		{"a stop that is attached to an alternative", coins("buy", "90", or(coins("buy", "100", with(coins("sell", "50"))))), 200, 50},
	}
	synctest.Test(t, func(t *testing.T) {
		prices := runPrices(t, &publicAPI{body: keyedPrices})
		for _, c := range cases {
			value, err := prices.Value(t.Context(), c.order, money.FromUnits(5*percent))
			checkResult(t, c.name+", value", value, err, c.value)
			deviation, err := prices.Deviation(t.Context(), c.order)
			checkResult(t, c.name+", deviation", deviation, err, c.deviation)
		}
	})
}

// The limit price of a sale says little about its value. Only if no price can ever be known may an operator's lowest price stand in.
func TestSaleWithoutAMarketPrice(t *testing.T) {
	stated := func(o *trade.OrderFacts) { o.Notional = money.Int(2) }
	noMarket := func(o *trade.OrderFacts) { o.Market = nil }
	synctest.Test(t, func(t *testing.T) {
		prices := runPrices(t, &publicAPI{body: "{}"})
		for _, c := range []struct {
			name            string
			order           trade.OrderFacts
			want            float64
			isNoMarketPrice bool
		}{
			{"a purchase", coins("buy", "1", stated, noMarket), 2, false},
			{"an amount of money", trade.OrderFacts{Side: "sell", QuoteQty: money.Int(2), Notional: money.Int(2)}, 2, false},
			{"a sale", coins("sell", "1", stated, noMarket), unknownResult, true},
			{"a sale while the broker does not answer", coins("sell", "1", stated), unknownResult, false},
			{"a sale at the market", coins("sell", "1", stated, noMarket, atMarket), unknownResult, false},
			{"a sale with an alternative", coins("sell", "1", stated, noMarket, or(coins("sell", "9", stated, noMarket))), unknownResult, false},
			{"a purchase whose alternative sells", coins("buy", "1", stated, noMarket, or(coins("sell", "9", stated, noMarket))), unknownResult, false},
		} {
			value, err := prices.Value(t.Context(), c.order, money.Amount{})
			if checkResult(t, c.name, value, err, c.want); errors.Is(err, market.ErrNoMarketPrice) != c.isNoMarketPrice {
				t.Errorf("%s: got %v; want %v: %t", c.name, err, market.ErrNoMarketPrice, c.isNoMarketPrice)
			}
		}
	})
}

func TestCheapCoinsAreRoundedOnce(t *testing.T) {
	for body, want := range map[string]float64{
		`"side":"buy","amount":"20000000000","price":"0.0000000006"}`:   12,
		`"side":"sell","amount":"20000000000","price":"0.0000000001"}`:  12,
		`"side":"buy","amount":"5000000000000","price":"0.0000000006"}`: 3000,
		`"side":"sell","amount":"5000000000000","type":"market"}`:       3000,
	} {
		order := parse(t, "gate", "api.gateio.ws/api/v4/spot/orders", `{"currency_pair":"CHEAP_USDT",`+body)
		synctest.Test(t, func(t *testing.T) {
			value, err := runPrices(t, &publicAPI{body: `[{"last":"0.0000000006"}]`}).Value(t.Context(), order, money.Amount{})
			checkResult(t, body, value, err, want)
		})
	}
}

func TestWorthAndPrice(t *testing.T) {
	contracts := func(o *trade.OrderFacts) { o.QtyInCoins = false }
	synctest.Test(t, func(t *testing.T) {
		prices := runPrices(t, &publicAPI{body: keyedPrices})
		for _, c := range []struct {
			name  string
			order trade.OrderFacts
			want  float64
		}{
			{"coins, whatever their order states", coins("buy", "1", when(trade.WhenReached, "7")), 200},
			{"linear contracts", coins("sell", "", contracts), 20},
			{"inverse contracts", coins("sell", "", contracts, func(o *trade.OrderFacts) { o.Symbol = "INVERSE" }), 20},
			{"cheap coins", coins("buy", "", func(o *trade.OrderFacts) { o.Symbol, o.Qty = "CHEAP", money.FromUnits(20e9*1e8) }), 12},
			{"no market", coins("buy", "1", func(o *trade.OrderFacts) { o.Market = nil }), unknownResult},
		} {
			worth, err := prices.Worth(t.Context(), c.order)
			checkResult(t, c.name, worth, err, c.want)
		}
		// ETHUSD could be either of two listed symbols.
		for symbol, want := range map[string]float64{"XXBTZUSD": 50000, "XBTUSD": 50000, "BTC/USD": 50000, "ETH-USD": 1, "ETHUSD": unknownResult, "XBTEUR": unknownResult} {
			price, err := prices.Price(t.Context(), keyedMarket(), symbol)
			checkResult(t, symbol, price, err, want)
		}
	})
}

// A broker that reports errors with the status 200 keeps its last price while that is fresh, and gets fewer and fewer requests.
func TestBackOffAfterErrors(t *testing.T) {
	for _, failure := range []string{`{"error":["Too many requests"],"result":{"COIN":{"last":"1"}}}`, `{"error":[],"result":{}}`} {
		synctest.Test(t, func(t *testing.T) {
			api := &publicAPI{body: keyedPrices}
			prices := runPrices(t, api)
			check := func(name, symbol string, want float64) {
				t.Helper()
				price, err := prices.Price(t.Context(), keyedMarket(), symbol)
				checkResult(t, name, price, err, want)
			}
			check("first symbol", "COIN", 100)
			check("second symbol", "XBTUSD", 50000)
			if requests := api.answer(failure); len(requests) != 1 {
				t.Errorf("two symbols have caused %d requests", len(requests))
			}
			time.Sleep(1500 * time.Millisecond)
			check("after the first error", "COIN", 100)
			for range 50 {
				time.Sleep(time.Second)
				check("while the errors last", "COIN", unknownResult)
			}
			var pauses []string
			requests := api.answer(keyedPrices)
			for i := range requests[1:] {
				pauses = append(pauses, requests[i+1].Sub(requests[i]).String())
			}
			if got, want := strings.Join(pauses, " "), "1s 2s 4s 8s 16s 16s"; got != want {
				t.Errorf("the pauses are %s, want %s", got, want)
			}
			time.Sleep(16 * time.Second)
			check("after the errors", "COIN", 100)
		})
	}
}

type credentialName string

func (n credentialName) String() string { return string(n) }

func TestPricesThatNeedAKey(t *testing.T) {
	shares := keyedMarket()
	shares.Ticker.NeedsKey, shares.Ticker.Refresh = true, 3*time.Second
	synctest.Test(t, func(t *testing.T) {
		public, private := &publicAPI{body: keyedPrices}, &publicAPI{body: keyedPrices}
		prices := runPrices(t, public)
		price, err := prices.Price(t.Context(), shares, "COIN")
		checkResult(t, "without a key", price, err, unknownResult)
		revoked := &publicAPI{body: `{"message":"unauthorized."}`}
		price, err = prices.Price(market.WithSignedFetch(t.Context(), credentialName("revoked"), revoked.fetch), shares, "COIN")
		checkResult(t, "with a revoked key", price, err, unknownResult)
		price, err = prices.Price(market.WithSignedFetch(t.Context(), credentialName("valid"), private.fetch), shares, "COIN")
		checkResult(t, "with a key", price, err, 100)
		time.Sleep(10 * time.Second)
		if unsigned, signed := len(public.answer("")), len(private.answer("")); unsigned != 0 || signed != 4 {
			t.Errorf("got %d unsigned and %d signed requests in 10 seconds, want 0 and 4", unsigned, signed)
		}
	})
}

func BenchmarkValueAndDeviation(b *testing.B) {
	prices := market.New(market.Config{Fetch: (&publicAPI{body: keyedPrices}).fetch, Logger: slog.New(slog.DiscardHandler)})
	var running sync.WaitGroup
	b.Cleanup(running.Wait)
	running.Go(func() { _ = prices.Run(b.Context()) }) // ends with the benchmark
	order := coins("sell", "100.25")
	b.ReportAllocs()
	for b.Loop() {
		_, valueErr := prices.Value(b.Context(), order, money.FromUnits(5*percent))
		if _, err := prices.Deviation(b.Context(), order); err != nil || valueErr != nil {
			b.Fatal(valueErr, err)
		}
	}
}

// The pending order of a list begins to wait when the market has risen from 100 to the working sale's 200.
func TestPendingOrderIsValuedAfterItsWorkingOrder(t *testing.T) {
	const working = "symbol=BTCUSDT&workingType=LIMIT&workingSide=SELL&workingPrice=200&workingQuantity=1&pendingQuantity=1&"
	for pending, want := range map[string]int64{
		"pendingSide=SELL&pendingType=STOP_LOSS&pendingStopPrice=190":  190,
		"pendingSide=BUY&pendingType=TAKE_PROFIT&pendingStopPrice=190": 190,
		"pendingSide=BUY&pendingType=TAKE_PROFIT&pendingStopPrice=90":  90,
		"pendingSide=BUY&pendingType=STOP_LOSS&pendingStopPrice=110":   200,
		"pendingSide=BUY&pendingType=STOP_LOSS&pendingStopPrice=210":   210,
	} {
		orders := parseAll(t, "binance", "api.binance.com/api/v3/orderList/oto", working+pending)
		synctest.Test(t, func(t *testing.T) {
			e := open(t)
			e.SetPrice("BTCUSDT", "100")
			if got, err := e.Value(t.Context(), orders[1], money.Amount{}); err != nil || got != money.Int(want) {
				t.Errorf("%s: got %s, %v, want %d", pending, got, err, want)
			}
		})
	}
}

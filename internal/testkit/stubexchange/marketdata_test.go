package stubexchange_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/internal/testkit/stubexchange"
)

// published is an answer in JSON.
type published struct {
	t     *testing.T
	url   string
	value any
}

func get(t *testing.T, s *stubexchange.Server, url string) published {
	t.Helper()
	response, err := (&http.Client{Transport: s}).Get("https://" + url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	p := published{t: t, url: url}
	if err := json.NewDecoder(response.Body).Decode(&p.value); err != nil {
		t.Fatalf("%s: %v", url, err)
	}
	return p
}

// at follows a path of names and indexes, such as "data/0/last".
func (p published) at(path string) published {
	p.t.Helper()
	for step := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		members, _ := p.value.(map[string]any)
		elements, _ := p.value.([]any)
		if i, err := strconv.Atoi(step); err == nil && i < len(elements) {
			p.value = elements[i]
		} else if members[step] != nil {
			p.value = members[step]
		} else {
			p.t.Fatalf("%s has no %s in %.300v", p.url, path, p.value)
		}
	}
	return p
}

func (p published) number(path string) float64 {
	p.t.Helper()
	x, err := strconv.ParseFloat(fmt.Sprint(p.at(path).value), 64)
	if err != nil {
		p.t.Fatalf("%s: %v", p.url, err)
	}
	return x
}

// candles returns the start in Unix milliseconds, and the open, high, low and close price of each candle, oldest first.
func (p published) candles(path string) (candles [][5]float64) {
	rows := p.at(path)
	for i := range rows.value.([]any) {
		row := rows.at(strconv.Itoa(i))
		candles = append(candles, [5]float64{row.number("0"), row.number("1"), row.number("2"), row.number("3"), row.number("4")})
	}
	if !strings.Contains(p.url, "binance") {
		slices.Reverse(candles)
	}
	return candles
}

// bitcoinMarkets are the requests and the paths in their answers. The candles last five minutes, and three are requested.
var bitcoinMarkets = []struct{ ticker, last, book, bid, ask, candles, rows string }{
	{"api.binance.com/api/v3/ticker/24hr?symbol=BTCUSDT", "lastPrice", "api.binance.com/api/v3/depth?symbol=BTCUSDT", "bids/0/0", "asks/0/0",
		"api.binance.com/api/v3/klines?symbol=BTCUSDT&interval=5m&limit=3", ""},
	{"fapi.binance.com/fapi/v1/premiumIndex", "0/markPrice", "fapi.binance.com/fapi/v1/ticker/bookTicker", "0/bidPrice", "0/askPrice",
		"fapi.binance.com/fapi/v1/markPriceKlines?symbol=BTCUSDT&interval=5m&limit=3", ""},
	{"api.bybit.com/v5/market/tickers?category=spot&symbol=BTCUSDT", "result/list/0/lastPrice",
		"api.bybit.com/v5/market/orderbook?category=spot&symbol=BTCUSDT", "result/b/0/0", "result/a/0/0",
		"api.bybit.com/v5/market/kline?category=spot&symbol=BTCUSDT&interval=5&limit=3", "result/list"},
	{"api.bybit.com/v5/market/tickers?category=linear&symbol=BTCUSDT", "result/list/0/markPrice",
		"api.bybit.com/v5/market/orderbook?category=linear&symbol=BTCUSDT", "result/b/0/0", "result/a/0/0",
		"api.bybit.com/v5/market/mark-price-kline?category=linear&symbol=BTCUSDT&interval=5&limit=3", "result/list"},
	{"www.okx.com/api/v5/market/ticker?instId=BTC-USDT", "data/0/last", "www.okx.com/api/v5/market/books?instId=BTC-USDT", "data/0/bids/0/0", "data/0/asks/0/0",
		"www.okx.com/api/v5/market/candles?instId=BTC-USDT&bar=5m&limit=3", "data"},
	{"www.okx.com/api/v5/market/ticker?instId=BTC-USDT-SWAP", "data/0/last", "www.okx.com/api/v5/market/books?instId=BTC-USDT-SWAP", "data/0/bids/0/0", "data/0/asks/0/0",
		"www.okx.com/api/v5/market/mark-price-candles?instId=BTC-USDT-SWAP&bar=5m&limit=3", "data"},
}

func TestPricesStandStillByDefault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		time.Sleep(time.Hour)
		for _, m := range bitcoinMarkets {
			for _, c := range get(t, s, m.candles).candles(m.rows) {
				if last := get(t, s, m.ticker).number(m.last); last != 50000 || c != [5]float64{c[0], last, last, last, last} {
					t.Errorf("%s: got the price %v and the candle %v", m.candles, last, c)
				}
			}
		}
	})
}

func TestCandlesBooksAndTickersFollowTheMovingPrice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		prices := map[float64]float64{} // by Unix milliseconds
		go s.MovePrices(ctx, func(bitcoin float64) { prices[float64(time.Now().UnixMilli())] = bitcoin })
		time.Sleep(17 * time.Minute)
		synctest.Wait()
		price, newest := s.Market().AssetPrice("BTC"), float64(time.Now().Truncate(5*time.Minute).UnixMilli())
		for _, m := range bitcoinMarkets {
			book := get(t, s, m.book)
			if last, bid, ask := get(t, s, m.ticker).number(m.last), book.number(m.bid), book.number(m.ask); last != price || bid >= last || ask <= last || ask-bid > 1 {
				t.Errorf("%s: got %v between %v and %v, want %v", m.ticker, last, bid, ask, price)
			}
			candles := get(t, s, m.candles).candles(m.rows)
			if len(candles) != 3 || candles[2][0] != newest || candles[2][4] != price {
				t.Fatalf("%s: got %v, want the last to begin at %v and close at %v", m.candles, candles, newest, price)
			}
			for i, c := range candles {
				start, open, high, low, closed := c[0], c[1], c[2], c[3], c[4]
				if open != prices[start] || i < 2 && closed != candles[i+1][1] || high < max(open, closed) || low > min(open, closed) || high == low || low < 48500 || high > 50000 {
					t.Errorf("%s: got %v, and the price was %v at its start", m.candles, c, prices[start])
				}
			}
		}
	})
}

func TestPeriodsOfCandles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, now := newServer(t), time.Now().Truncate(time.Hour)
		hoursAgo := func(n int) int64 { return now.Add(-time.Duration(n) * time.Hour).UnixMilli() }
		for _, c := range []struct {
			url, rows     string
			oldest, count int
		}{
			{fmt.Sprint("api.binance.com/api/v3/klines?symbol=ETHBTC&interval=1h&limit=4&startTime=", hoursAgo(9)), "", 9, 4},
			{fmt.Sprint("api.binance.com/api/v3/klines?symbol=ETHBTC&interval=1h&limit=4&endTime=", hoursAgo(9)), "", 12, 4},
			{fmt.Sprint("api.binance.com/api/v3/klines?symbol=ETHBTC&interval=1h&startTime=", hoursAgo(2)+1), "", 1, 2},
			{"api.binance.com/api/v3/klines?symbol=ETHBTC&interval=1h&limit=99999", "", 999, 1000},
			{fmt.Sprint("api.bybit.com/v5/market/kline?symbol=ETHUSDT&interval=60&limit=4&start=", hoursAgo(9)), "result/list", 9, 4},
			{fmt.Sprint("www.okx.com/api/v5/market/history-candles?instId=ETH-USDT&bar=1H&before=", hoursAgo(9), "&after=", hoursAgo(5)), "data", 8, 3},
		} {
			if got := get(t, s, c.url).candles(c.rows); len(got) != c.count || got[0][0] != float64(hoursAgo(c.oldest)) {
				t.Errorf("%s: got %d candles from %v, want %d from %d", c.url, len(got), got[0], c.count, hoursAgo(c.oldest))
			}
		}
	})
}

func TestFundingTiersAndErrorsOfMarketData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, funded := newServer(t), float64(time.Now().Truncate(8*time.Hour).UnixMilli())
		s.Account("binance").SetStrict()
		for _, c := range []struct {
			url, path string
			want      float64
		}{
			{"fapi.binance.com/fapi/v1/fundingRate?symbol=BTCUSDT&limit=2", "1/fundingTime", funded},
			{"api.bybit.com/v5/market/funding/history?category=linear&symbol=BTCUSDT", "result/list/0/fundingRateTimestamp", funded},
			{"www.okx.com/api/v5/public/funding-rate-history?instId=BTC-USDT-SWAP", "data/0/fundingTime", funded},
			{"api.bybit.com/v5/market/tickers?category=linear&symbol=ETHUSDT", "result/list/0/openInterestValue", 72e6},
			{"api.bybit.com/v5/market/risk-limit?category=linear", "result/list/1/maxLeverage", 100},
			{"www.okx.com/api/v5/public/position-tiers?instType=SWAP&tdMode=isolated&uly=ETH-USDT", "data/0/maxLever", 100},
			{`api.binance.com/api/v3/ticker/24hr?symbols=["ETHBTC"]`, "0/lastPrice", 0.05},
			{"api.binance.com/api/v3/depth?symbol=NOSUCHUSDT", "code", -1121},
			{"api.binance.com/api/v3/klines?symbol=BTCUSDT&interval=0m", "code", -1120},
			{"api.bybit.com/v5/market/kline?symbol=BTCUSDT&interval=x", "retCode", 10001},
			{"www.okx.com/api/v5/market/candles?instId=BTC-USDT&bar=-1m", "code", 51000},
		} {
			if got := get(t, s, c.url).number(c.path); got != c.want {
				t.Errorf("%s: got %v at %s, want %v", c.url, got, c.path, c.want)
			}
		}
	})
}

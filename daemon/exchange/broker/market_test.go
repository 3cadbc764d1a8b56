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

// The large exchanges must say where the price of an ordinary market order's symbol is, so that limits in money can value the order.
func TestMarketsOfRealOrders(t *testing.T) {
	found := map[string]bool{}
	for _, v := range readOrders(t) {
		call, err := registry(t).CheckVector(v)
		if err != nil {
			t.Fatal(err)
		}
		for _, order := range call.Orders() {
			if order.Market != nil && order.AtMarket && order.Price.IsZero() {
				found[fmt.Sprint(call.PolicyContext()["broker"], " ", v.Market)] = true
			}
		}
	}
	for _, name := range []string{
		"binance spot", "binance swap", "binance inverse", "okx spot", "okx swap", "okx inverse", "bybit spot", "bybit swap", "kucoin swap", "kucoin inverse", "gate spot",
		"gate swap", "bitget spot", "bitget swap", "kraken-futures swap", "coinbase spot", "deribit swap", "mexc spot", "mexc swap", "cryptocom spot",
	} {
		if !found[name] {
			t.Errorf("%s: no market order has a market", name)
		}
	}
}

// A caller chooses the symbol, so it must not change the meaning of the URL from which the node reads the price.
func TestURLOfAPrice(t *testing.T) {
	l := trade.Listing{URL: "https://api.example.com/price?s={symbol}"}
	for symbol, want := range map[string]string{"BTC-USDT": "BTC-USDT", "BTC/USD": "BTC%2FUSD", "tBTCF0:USTF0": "tBTCF0%3AUSTF0", "币USDT": "%E5%B8%81USDT"} {
		if got, err := l.URLFor(symbol); err != nil || got != "https://api.example.com/price?s="+want {
			t.Errorf("%s: got %s, %v", symbol, got, err)
		}
	}
	for _, symbol := range []string{"", "..", "../account", "/A", "A&b=1", "A?b", "A#b", "A%2F", "A b", "A,B", "A\n", "A@b", `A\b`, strings.Repeat("A", 65)} {
		if got, err := l.URLFor(symbol); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%q: got %s, %v", symbol, got, err)
		}
	}
}

func TestInvalidMarkets(t *testing.T) {
	const valid = `kind: spot, ticker: {url: "https://api.small.example/p?s={symbol}", price: /p}`
	if _, err := broker.Load([]byte(small + "\nmarkets: {spot: {" + valid + "}}")); err != nil {
		t.Fatal(err)
	}
	for name, market := range map[string]string{
		"no kind":                   `ticker: {url: "https://api.small.example/p?s={symbol}", price: /p}`,
		"a form without the coin":   valid + `, symbol: BTC`,
		"a list and an object":      `kind: spot, ticker: {url: "https://api.small.example/p", list: /l, symbol: /s, keyed: true, price: /p}`,
		"prices that are too old":   `kind: spot, ticker: {url: "https://api.small.example/p?s={symbol}", refresh: 1m, price: /p}`,
		"another host":              `kind: spot, ticker: {url: "https://api.other.example/p?s={symbol}", price: /p}`,
		"no TLS":                    `kind: spot, ticker: {url: "http://api.small.example/p?s={symbol}", price: /p}`,
		"no price":                  `kind: spot, ticker: {url: "https://api.small.example/p?s={symbol}"}`,
		"no symbol":                 `kind: spot, ticker: {url: "https://api.small.example/p", price: /p}`,
		"a list of one symbol":      `kind: spot, ticker: {url: "https://api.small.example/p?s={symbol}", list: /l, symbol: /s, price: /p}`,
		"contracts without a size":  valid + `, contracts: {url: "https://{host}/c", symbol: /s}`,
		"contracts without a type":  valid + `, contracts: {url: "https://{host}/c", symbol: /s, size: /c, inverse: [USD]}`,
		"contracts without a value": valid + `, contracts: {url: "https://{host}/c", symbol: /s, size: /c, type: /t}`,
	} {
		if _, err := broker.Load([]byte(small + "\nmarkets: {spot: {" + market + "}}")); !errors.Is(err, broker.ErrProfile) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestSpellingOfSymbols(t *testing.T) {
	for _, c := range []struct{ profile, host, market, want string }{
		{"htx", "api.huobi.pro", "spot", "btcusdt"}, {"htx", "api.hbdm.com", "linear", "BTC-USDT"}, {"deribit", "www.deribit.com", "all", "BTC_USDT-PERPETUAL"},
	} {
		if got := profile(t, c.profile).Market(c.host, c.market).Spell("Btc", "USDT"); got != c.want {
			t.Errorf("%s %s: got %q, want %q", c.profile, c.market, got, c.want)
		}
	}
	renamed := trade.Market{Symbol: "{base}{quote}M", Coins: map[string]string{"BTC": "XBT"}}
	if got := renamed.Spell("btc", "usdt"); got != "XBTUSDTM" {
		t.Errorf("got %q, want XBTUSDTM", got)
	}
	if got := profile(t, "htx").Market("api.other.example", "spot"); got != nil {
		t.Errorf("another host has the market %+v", got)
	}
}

func TestQuoteCurrency(t *testing.T) {
	shares := &broker.Profile{ShareCurrency: "USD"}
	for _, c := range []struct {
		profile      *broker.Profile
		symbol, want string
	}{
		{profile(t, "mexc"), "ETHBTC", "BTC"}, {profile(t, "upbit"), "KRW-BTC", "KRW"}, {profile(t, "upbit"), "BTC-ETH", "BTC"}, {profile(t, "bitteam"), "2", ""},
		{shares, "GBTC", "USD"}, {shares, "ETH/BTC", "BTC"}, {shares, "", ""},
	} {
		if got := c.profile.QuoteCurrency(c.symbol); got != c.want {
			t.Errorf("%s %q: got %q, want %q", c.profile.Name, c.symbol, got, c.want)
		}
	}
}

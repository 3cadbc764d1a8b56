package symbol_test

import (
	"strings"
	"testing"

	"warder/daemon/exchange/symbol"
)

func TestSpellings(t *testing.T) {
	for _, c := range []struct {
		spellings string
		want      symbol.Pair
	}{
		{"BTCUSDT btcusdt BTC/USDT btc_usdt BTC-USDT XBTUSDT", symbol.Pair{Base: "BTC", Quote: "USDT"}},
		{"BTC/USDT:USDT BTC-USDT-SWAP XBTUSDTM BTCUSDT_PERP BTCUSDT:USDT BTCUSDT.P btcusdt.p BTC/USDT.P", symbol.Pair{Base: "BTC", Quote: "USDT", IsContract: true}},
		{"XXBTZUSD XBTUSD XBT/USD", symbol.Pair{Base: "BTC", Quote: "USD"}},
		{"XETHXXBT ETHBTC", symbol.Pair{Base: "ETH", Quote: "BTC"}},
		{"PF_XBTUSD BTCUSD_PERP BTC/USD:BTC", symbol.Pair{Base: "BTC", Quote: "USD", IsContract: true}},
		{"PI_XBTUSD", symbol.Pair{Base: "BTC", Quote: "USD", IsContract: true, Variant: "PI"}},
		{"BTCUSDT_250926 BTC-USDT-250926 BTC/USDT:USDT-250926", symbol.Pair{Base: "BTC", Quote: "USDT", Rest: "250926", IsContract: true}},
		{"BTCPERP BTC/USDC:USDC", symbol.Pair{Base: "BTC", Quote: "USDC", IsContract: true}},
		{"BTCFDUSD", symbol.Pair{Base: "BTC", Quote: "FDUSD"}},
		{"BTCTUSD BTC/TUSD", symbol.Pair{Base: "BTC", Quote: "TUSD"}},
		{"DOTUSD DOT/USD", symbol.Pair{Base: "DOT", Quote: "USD"}},
		{"WBTCUSDT WBTC/USDT", symbol.Pair{Base: "WBTC", Quote: "USDT"}},
		{"PI_USDT PI/USDT PIUSDT", symbol.Pair{Base: "PI", Quote: "USDT"}},
		{"测试币USDT 测试币_USDT", symbol.Pair{Base: "测试币", Quote: "USDT"}},
		{"ZEURZUSD EURUSD EUR/USD", symbol.Pair{Base: "EUR", Quote: "USD"}},
		{"ZUSDZJPY USD/JPY", symbol.Pair{Base: "USD", Quote: "JPY"}},
		{"USDTZUSD USDT/USD", symbol.Pair{Base: "USDT", Quote: "USD"}},
		{"BTCEURI BTC/EURI", symbol.Pair{Base: "BTC", Quote: "EURI"}},
		{"EURIUSDT EURI/USDT", symbol.Pair{Base: "EURI", Quote: "USDT"}},
		{"XRPRLUSD XRP/RLUSD", symbol.Pair{Base: "XRP", Quote: "RLUSD"}},
		{"RLUSDUSD RLUSD/USD", symbol.Pair{Base: "RLUSD", Quote: "USD"}},
		{"XBTPYUSD BTC/PYUSD", symbol.Pair{Base: "BTC", Quote: "PYUSD"}},
		{"XXBTEUROP XBTEUROP BTC/EUROP", symbol.Pair{Base: "BTC", Quote: "EUROP"}},
		{"MERLUSD", symbol.Pair{Base: "MERL", Quote: "USD"}},
		{"SHIBIDR SHIB/IDR", symbol.Pair{Base: "SHIB", Quote: "IDR"}},
		{"WBTC/U", symbol.Pair{Base: "WBTC", Quote: "U"}},
		{"ETHU", symbol.Pair{Base: "ETHU"}},
		{"BNBUSD", symbol.Pair{Base: "BNB", Quote: "USD"}},
		{"ADAEUR", symbol.Pair{Base: "ADA", Quote: "EUR"}},
		{"USDTCOP USDT/COP", symbol.Pair{Base: "USDT", Quote: "COP"}},
		{"BABYDOGE/USDT BABYDOGEUSDT BABYDOGE-USDT", symbol.Pair{Base: "BABYDOGE", Quote: "USDT"}},
		{"CRON", symbol.Pair{Base: "CRON"}},
		{"AAPL", symbol.Pair{Base: "AAPL"}},
		{"BAC.P", symbol.Pair{Base: "BAC", Rest: "P"}},
		{"BRK.B", symbol.Pair{Base: "BRK", Rest: "B"}},
	} {
		for spelling := range strings.FieldsSeq(c.spellings) {
			if got := symbol.Parse(spelling); got != c.want {
				t.Errorf("%s: got %+v, want %+v", spelling, got, c.want)
			}
		}
	}
}

func TestAnEntrySplitsAJoinedName(t *testing.T) {
	for _, c := range []struct {
		entry, name     string
		inFutures, want bool
	}{
		{"BTC/U", "BTCU", false, true},
		{"BTC/USDG", "XBTUSDG", false, true},
		{"PEPE/RLUSD", "PEPERLUSD", false, true},
		{"BTC/U:U", "BTCU", true, true},
		{"BTC/U:U", "BTCU", false, false},
		{"BTC/U", "BTCUSDT", false, false},
		{"BTC/U", "WBTCU", false, false},
		{"ME/RLUSD", "MERL_USD", false, false},
		{"*/USDT", "*USDT", false, false},
	} {
		if got := symbol.ParseEntry(c.entry).Matches(c.name, c.inFutures); got != c.want || got && symbol.AsWritten(c.name, []string{"ETH/U", c.entry}) != c.entry {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"BTC/USDT:USDT-250926", "PF_XBTUSD", "XXBTZUSD", "", ":", "pi"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if p := symbol.Parse(text); !p.Names(p, true) || symbol.Key(text) != symbol.Key(strings.ToUpper(text)) {
			t.Errorf("%q does not name itself: %+v", text, p)
		}
	})
}

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		entry, name              string
		inFutures, names, covers bool
	}{
		{"*/USDT", "SOLUSDT", false, true, true},
		{"*/usdt", "sol_usdt", false, true, true},
		{"*/USDT", "SOL-USDT-SWAP", true, false, true},
		{"*/USDT", "ETHBTC", false, false, false},
		{"*/USDT", "USDTTRY", false, false, false},
		{"*/USD", "BTCFDUSD", false, false, false},
		{"*/USD", "XXBTZUSD", false, true, true},
		{"*/USDT", "", false, false, false},
		{"*/USDT:USDT", "SOLUSDT", true, true, true},
		{"*/USDT:USDT", "SOLUSDT", false, false, true},
		{"*/USDT:USDT", "XBTUSDTM", true, true, true},
		{"*/USDT:USDT", "BTCUSDT_270326", true, false, false},
		{"*/USDT:USDT", "BTC-27DEC27-50000-C-USDT", false, false, false},
	} {
		if names, covers := symbol.ParseEntry(c.entry).Names(symbol.Parse(c.name), c.inFutures), symbol.Includes(c.entry, c.name); names != c.names || covers != c.covers {
			t.Errorf("%+v: got %v and %v", c, names, covers)
		}
	}
	for _, entry := range []string{"*", "*/*", "*USDT", "BTC/*", "B*/USDT", "*/MOON", "*/USDT:BTC", "*/USDT:USDT-270326"} {
		if symbol.IsPattern(entry) {
			t.Errorf("%s is a pattern", entry)
		}
	}
}

func FuzzParseEntry(f *testing.F) {
	f.Add("*/USDT", "BTCUSDT")
	f.Add("*/usd:usd", "*/USD")
	f.Fuzz(func(t *testing.T, entry, name string) {
		allowed, traded := symbol.ParseEntry(entry), symbol.Parse(name)
		if traded.IsPattern() || allowed.Names(traded, true) && (traded.Quote != allowed.Quote || !symbol.Includes(entry, name)) {
			t.Errorf("%+v allows %+v, which has another currency, or which readings miss", allowed, traded)
		}
	})
}

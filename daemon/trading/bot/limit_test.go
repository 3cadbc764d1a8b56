package bot_test

import (
	"cmp"
	"errors"
	"strings"
	"testing"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
)

func TestDefaultLimitFitsEveryExchange(t *testing.T) {
	budget := money.Int(1000)
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range profiles.Names() {
		p, err := profiles.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		if !p.SupportsTrading() {
			continue
		}
		request := bot.Request{Symbols: []string{cmp.Or(p.Spelling.Example, "BTC/USDT")}, Budget: budget, Dedicated: true}
		l, notes, err := bot.DefaultLimit(p, request)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		said := strings.Join(notes, "\n")
		if risk.IsGuarded(p) {
			hasPrices := len(p.Markets) > 0
			if !strings.HasPrefix(said, "the account is the budget") || l.SellInDoubt || len(l.Rates) > 0 {
				t.Errorf("%s: got %+v with the notes %q", name, l, notes)
			}
			if (l.MaxValue == budget) != hasPrices || l.MaxPriceDeviation.IsZero() == hasPrices {
				t.Errorf("%s: prices must decide about the bounds of an entry: %+v", name, l)
			}
			continue
		}
		if l.MaxPosition != budget && l.Rates[risk.ValuePerDay] != budget {
			t.Errorf("%s: the budget bounds neither the position nor the turnover: %+v", name, l)
		}
		for flag, isSet := range map[string]bool{
			bot.MaxPosition: !l.MaxPosition.IsZero(), bot.MaxDailyLoss: !l.MaxDailyLoss.IsZero(), bot.MaxPriceDeviation: !l.MaxPriceDeviation.IsZero(),
			bot.MaxLeverage: !l.MaxLeverage.IsZero(), bot.Markets: len(l.Markets) > 0, bot.NoBorrowing: l.NoBorrowing,
		} {
			if strings.Contains(said, flag) == isSet {
				t.Errorf("%s: %s must be either set or named, but it is set: %v, with the notes %q", name, flag, isSet, notes)
			}
		}
	}
}

func TestDefaultLimitHasTheSymbolsOfTheExchangesOrders(t *testing.T) {
	for _, c := range []struct {
		exchange, typed, ordered string
		market                   trade.MarketKind
	}{
		{"phemex", "BTC/USDT", "sBTCUSDT", trade.Spot},
		{"phemex", "BTCUSDT", "sBTCUSDT", trade.Spot},
		{"phemex", "sBTCUSDT", "sBTCUSDT", trade.Spot},
		{"phemex", "BTC/USDT:USDT", "BTCUSDT", trade.Futures},
		{"bitfinex", "BTC/USDT", "tBTCUST", trade.Spot},
		{"bitfinex", "DOGE/USD", "tDOGE:USD", trade.Spot},
		{"bitfinex", "ETH/USDT:USDT", "tETHF0:USTF0", trade.Futures},
		{"bitfinex", "tETHF0:USTF0", "tETHF0:USTF0", trade.Futures},
		{"woo", "SPOT_SOL_USDT", "SPOT_SOL_USDT", trade.Spot},
		{"woo", "ETH/USDT:USDT", "PERP_ETH_USDT", trade.Futures},
		{"upbit", "KRW-BTC", "KRW-BTC", trade.Spot},
		{"bitrue", "ETH/USDT:USDT", "E-ETH-USDT", trade.Futures},
		{"toobit", "ETH/USDT:USDT", "ETH-SWAP-USDT", trade.Futures},
		{"btse", "ETH/USDT:USDT", "ETH-PERP", trade.Futures},
		{"whitebit", "ETH/USDT:USDT", "ETH_PERP", trade.Futures},
		{"gemini", "ETH/GUSD:GUSD", "ethgusdperp", trade.Futures},
		{"digifinex", "ETH/USDT:USDT", "ETHUSDTPERP", trade.Futures},
		{"mudrex", "ETHUSDT", "ETHUSDT", trade.Futures},
	} {
		l, _, err := bot.DefaultLimit(builtinProfile(t, c.exchange), bot.Request{Symbols: []string{c.typed}, Budget: budget})
		if l = l.WithPairs(); err != nil || !l.Allows(c.ordered, c.market) {
			t.Errorf("%s, %s: got %v in %v, %v", c.exchange, c.typed, l.Symbols, l.Markets, err)
		}
	}
	_, _, err := bot.DefaultLimit(builtinProfile(t, "ndax"), bot.Request{Symbols: []string{"BTC/CAD"}, Budget: budget})
	if !errors.Is(err, risk.ErrInvalid) {
		t.Errorf("a pair at an exchange that numbers its markets: got %v", err)
	}
}

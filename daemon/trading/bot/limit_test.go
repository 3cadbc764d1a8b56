package bot_test

import (
	"strings"
	"testing"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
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
		l, notes, err := bot.DefaultLimit(p, bot.Request{Symbols: []string{"BTC/USDT"}, Budget: budget})
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if l.MaxPosition != budget && l.Rates[risk.ValuePerDay] != budget {
			t.Errorf("%s: the budget bounds neither the position nor the turnover: %+v", name, l)
		}
		for flag, isSet := range map[string]bool{
			bot.MaxPosition: !l.MaxPosition.IsZero(), bot.MaxDailyLoss: !l.MaxDailyLoss.IsZero(), bot.MaxPriceDeviation: !l.MaxPriceDeviation.IsZero(),
			bot.MaxLeverage: !l.MaxLeverage.IsZero(), bot.Markets: len(l.Markets) > 0, bot.NoBorrowing: l.NoBorrowing,
		} {
			if strings.Contains(strings.Join(notes, "\n"), flag) == isSet {
				t.Errorf("%s: %s must be either set or named, but it is set: %v, with the notes %q", name, flag, isSet, notes)
			}
		}
	}
}

package rules_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/rules"
)

func TestLimitIsOfferedTheSettingsThatItLacks(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	binance, err := profiles.Get("binance")
	if err != nil {
		t.Fatal(err)
	}
	turnover := map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}
	for _, c := range []struct {
		limit risk.Limit
		want  string
	}{
		{risk.Limit{Rates: turnover}, " --without-quorum 1h --sell-in-doubt --count-fills;"},
		{risk.Limit{Rates: turnover, Markets: []trade.MarketKind{trade.Futures}}, " --without-quorum 1h --count-fills;"},
		{risk.Limit{Rates: turnover, SellInDoubt: true, CountFills: true, WithoutQuorum: time.Minute}, ""},
		{risk.Limit{Rates: map[risk.Rate]money.Amount{risk.OrdersPerSecond: money.Int(5)}}, ""},
	} {
		found := rules.Settings(&c.limit, c.limit.MissingSettings(binance))
		if (len(found) == 0) != (c.want == "") || len(found) > 0 && !strings.Contains(found[0].GetRemedy(), c.want) {
			t.Errorf("%+v: got %v, want %q", c.limit, found, c.want)
		}
	}
}

package risk_test

import (
	"fmt"
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
)

func TestSaleBounds(t *testing.T) {
	perDay, position := map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(2000)}, money.Int(1000)
	for name, c := range map[string]struct {
		profile string
		limits  []risk.Limit
		want    string
	}{
		"the defaults":            {"binance", []risk.Limit{{MaxPosition: position, Rates: perDay, SellInDoubt: true}}, "false 1000 20 0"},
		"nothing":                 {"binance", []risk.Limit{{MaxPosition: position, NoFeeExcess: true}}, "false 0 0 0"},
		"fees without a turnover": {"binance", []risk.Limit{{MaxPosition: position}}, "true 0 0 0"},
		"only a turnover":         {"binance", []risk.Limit{{Rates: perDay}}, "false 0 2020 0"},
		"dedicated":               {"binance", []risk.Limit{{MaxPosition: position, Rates: perDay, Dedicated: true}}, "true 0 20 0"},
		"credit":                  {"mexc", []risk.Limit{{Rates: perDay, SellInDoubt: true}}, "false 2000 2200 0"},
		"another limit refuses":   {"binance", []risk.Limit{{Rates: perDay}, {Identity: bot("one"), MaxPosition: position, SellInDoubt: true}}, "false 0 20 1"},
	} {
		e, _ := openExchange(t)
		e.upgrade()
		n := e.node()
		for _, l := range c.limits {
			e.limit(n, l)
		}
		b := n.SaleBounds(binance, bot("one"), profile(c.profile))
		if got := fmt.Sprint(b.IsUnbounded, b.Total, b.PerDay, len(b.RefusingDoubt)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

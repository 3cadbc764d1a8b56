package risk_test

import (
	"fmt"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

func TestSaleBounds(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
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
			"credit":                  {unfollowedExchange, []risk.Limit{{Rates: perDay, SellInDoubt: true}}, "false 2000 2200 0"},
			"another limit refuses":   {"binance", []risk.Limit{{Rates: perDay}, {Identity: bot("one"), MaxPosition: position, SellInDoubt: true}}, "false 0 20 1"},
		} {
			e, _ := openExchange(t)
			n := e.node()
			for _, l := range c.limits {
				e.limit(n, l)
			}
			b := n.Reports.AtRisk(binance, bot("one"), profile(c.profile))
			if got := fmt.Sprint(b.IsUnbounded, b.Total, b.PerDay, len(b.RefusingDoubt)); got != c.want {
				t.Errorf("%s: got %s, want %s", name, got, c.want)
			}
		}
	})
}

func TestAtRisk(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := money.Int
		spot, perDay := []trade.MarketKind{trade.Spot}, map[risk.Rate]money.Amount{risk.ValuePerDay: n(20000)}
		defaults := risk.Limit{Markets: spot, MaxPosition: n(1000), MaxDailyLoss: n(200), MaxDrawdown: n(500), MaxPriceDeviation: n(5), Rates: perDay, WithoutQuorum: time.Hour}
		observing := defaults
		observing.Observe = true
		for name, c := range map[string]struct {
			limits []risk.Limit
			want   string // position, turnover, daily loss, drawdown, entries after a loss, bad prices, each separated node, market entries
		}{
			"no limit":        {nil, "0 0 0 0 0 0 0 [*]"},
			"the defaults":    {[]risk.Limit{defaults}, "1000 20000 200 500 1000 2000 1000 [BTCUSDT ETHUSDT]"},
			"only observing":  {[]risk.Limit{observing}, "0 0 0 0 0 0 0 [*]"},
			"futures":         {[]risk.Limit{{MaxPosition: n(1000), MaxDrawdown: n(500), NoMarketOrders: true}}, "1000 0 0 500 0 0 0 []"},
			"a range":         {[]risk.Limit{{BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxPrice: n(5)}}}}, "0 0 0 0 0 0 0 [ETHUSDT]"},
			"a bound pattern": {[]risk.Limit{{Symbols: []string{"BTCUSDT", "*/USDT"}, Markets: spot, BoundMarketEntries: true}}, "0 0 0 0 0 0 0 []"},
			"two limits":      {[]risk.Limit{defaults, {Identity: bot("one"), MaxPosition: n(300), MaxPriceDeviation: n(9)}}, "300 20000 200 500 300 2000 0 [BTCUSDT ETHUSDT]"},
		} {
			e, _ := openExchange(t)
			node := e.node()
			for _, l := range c.limits {
				e.limit(node, l)
			}
			r := node.Reports.AtRisk(binance, bot("one"), profile("binance"))
			got := fmt.Sprint(r.Position, r.Turnover, r.DailyLoss, r.Drawdown, r.EntriesAfterLoss, r.BadPrices, r.PerSeparatedNode, r.UnboundedMarketEntries)
			if got != c.want {
				t.Errorf("%s: got %s, want %s", name, got, c.want)
			}
		}
	})
}

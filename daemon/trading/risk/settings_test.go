package risk_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
)

func TestLimitNamesSettingsWithoutEffect(t *testing.T) {
	grid := identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("trading"), Name: identity.MustName("grid")}
	trend := grid
	trend.Name = identity.MustName("trend")
	amount, futures := money.Int(500), []trade.MarketKind{trade.Futures}
	generous, strict := risk.Limit{MaxValue: amount, WithoutQuorum: time.Hour, SellInDoubt: true}, risk.Limit{Identity: grid, MaxValue: amount}
	dedicatedFutures := risk.Limit{Dedicated: true, MaxPosition: amount, Markets: futures}
	const command = "--identity workload:trading/grid --without-quorum 1h --sell-in-doubt"
	for name, c := range map[string]struct {
		exchange   string
		set, other risk.Limit
		want       string // the end of the only warning
	}{
		"a bot's limit in money":       {"binance", strict, generous, command},
		"the credential's comes later": {"binance", generous, strict, command},
		"a limit without money":        {"binance", risk.Limit{Identity: grid, NoBorrowing: true}, generous, ""},
		"another bot's limit":          {"binance", strict, risk.Limit{Identity: trend, WithoutQuorum: time.Hour, SellInDoubt: true}, ""},
		"no doubt in futures":          {"binance", risk.Limit{Identity: grid, MaxValue: amount, Markets: futures}, generous, "--without-quorum 1h"},
		"no doubt if dedicated":        {"binance", strict, risk.Limit{Dedicated: true, SellInDoubt: true}, ""},
		"fills without turnover":       {"binance", risk.Limit{CountFills: true, Rates: map[risk.Rate]money.Amount{risk.OpenExposure: amount}}, risk.Limit{}, "--value-per-day"},
		"fills with turnover":          {"binance", risk.Limit{CountFills: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerHour: amount}}, risk.Limit{}, ""},
		"doubt without spot":           {"binance", risk.Limit{Identity: grid, SellInDoubt: true}, risk.Limit{Markets: futures}, "spot is not allowed"},
		"only one bot has no spot":     {"binance", risk.Limit{SellInDoubt: true}, risk.Limit{Identity: grid, Markets: futures}, ""},
		"fees without spot":            {"binance", risk.Limit{NoFeeExcess: true, Markets: futures}, risk.Limit{}, "spot is not allowed"},
		"dedicated without spot":       {"binance", dedicatedFutures, risk.Limit{}, "spot is not allowed"},
		"fees if dedicated":            {"binance", risk.Limit{Dedicated: true, NoFeeExcess: true}, risk.Limit{}, "dedicated account"},
		"fees where sales go short":    {"okx", risk.Limit{Dedicated: true, NoFeeExcess: true}, risk.Limit{}, ""},
	} {
		got := c.set.SettingWarnings(profile(c.exchange), []risk.Limit{c.set, c.other})
		if len(got) != min(len(c.want), 1) || !strings.HasSuffix(strings.Join(got, ""), c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLimitSaysHowToCloseWhatItNoLongerAllows(t *testing.T) {
	account := ledger.Status{Positions: []book.Position{{}}}
	account.Positions[0].Symbol, account.Positions[0].Kind = "BTCUSDT", trade.Futures
	const want = `allow it and use "warder close --symbol BTCUSDT"`
	for _, l := range []risk.Limit{{Symbols: []string{"ETHUSDT"}}, {Markets: []trade.MarketKind{trade.Spot}}} {
		if got := strings.Join(l.ChangeWarnings(&risk.Limit{}, account), "\n"); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

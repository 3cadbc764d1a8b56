package rules_test

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/trading/rules"
)

func TestOldLimitsThatDecideDifferently(t *testing.T) {
	const effects = "are not bound by "
	for _, c := range []struct {
		profile, limit string
		want           []string // a part of each finding
	}{
		{"binance", `"symbols":["BTCUSDT","ETHBTC"]`, nil},
		{"binance", `"symbols":["BTCUSDT"],"maxOrderValue":"1000","rates":[{"kind":"TRADING_RATE_KIND_VALUE_PER_DAY","limit":"5"}]`, []string{effects + "--max-order-value, --value-per-day"}},
		{"", `"tradingHours":"mon-fri 09:00-17:30 UTC"`, []string{effects + "--trading-hours"}},
		{"binance", `"symbols":["ETHBTC","BTCUSDT","BTCUSDC"],"maxOrderValue":"1"`, []string{effects, "in USDT, so entries in ETHBTC are refused", "BTCUSDC can still be traded"}},
		{"binance", `"symbols":["BTCUSDT"],"symbolLimits":[{"symbol":"BTCUSDT","maxPrice":"9"}]`, []string{"have no price", "pass --price-range", "attached orders"}},
		{"binance", `"symbols":["BTC/USDT","eth_usdt","ETHUSDT"]`, []string{"on, BTC/USDT also allows BTCUSDT"}},
		{"okx", `"symbols":["BTC-USDT","ETH/USDT:USDT"]`, []string{"on, ETH/USDT:USDT also allows ETH-USDT-SWAP"}},
		{"luno", `"symbols":["BTC-EUR"],"maxOrderValue":"1"`, []string{effects, "sales of BTC-EUR are refused"}},
		{"luno", `"maxPriceDeviation":"5"`, []string{"have no price", "attached orders", "--max-price-deviation refuses"}},
		{
			"luno", `"symbols":["BTC-EUR","ETH-EUR"],"maxOrderValue":"1","symbolLimits":[{"symbol":"BTC-EUR","minPrice":"9"}]`,
			[]string{effects, "pass --price-range", "attached orders", "sales of ETH-EUR are refused"},
		},
	} {
		limit := &warderv1.TradingLimit{}
		if err := protojson.Unmarshal([]byte(`{"namespace":"trading","name":"main",`+c.limit+`}`), limit); err != nil {
			t.Fatal(err)
		}
		got := rules.OldRules{}.CheckLimit(limit, c.profile, false)
		if !slices.EqualFunc(got, c.want, func(f *warderv1.Finding, want string) bool {
			return strings.Contains(f.GetMessage(), want) && strings.HasSuffix(f.GetRemedy(), "warder limit set trading/main")
		}) {
			t.Errorf("%s %s:\ngot  %v\nwant %q", c.profile, c.limit, got, c.want)
		}
	}
}

func TestOldRulesThatApplyToNothing(t *testing.T) {
	bot := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "trading", Name: "bto"}
	got := rules.OldRules{}.CheckLimit(&warderv1.TradingLimit{Namespace: "trading", Name: "main", Identity: bot, MaxOrderValue: "1"}, "binance", true)
	if len(got) != 1 || !strings.HasSuffix(got[0].GetRemedy(), "warder limit delete trading/main --identity workload:trading/bto") {
		t.Errorf("a limit for an unknown identity: %v", got)
	}
	for symbol, want := range map[string]int{"": 0, "BTC/USDT:USDT": 0, "BTCUSDT,ETHUSDT": 1, "BTC*": 1} {
		if got := (rules.OldRules{}).CheckHalt(&warderv1.Halt{Scope: &warderv1.HaltScope{Symbol: symbol}}); len(got) != want {
			t.Errorf("a halt of %q: %v", symbol, got)
		}
	}
}

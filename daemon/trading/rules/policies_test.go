package rules_test

import (
	"slices"
	"strings"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/rules"
)

func TestOneExchangeDoesNotHideAMisspellingAtOthers(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ brokers, symbol, want string }{
		{"alpaca binance", "BTC/USDT", "BTCUSDT for Binance, where BTC/USDT never matches"},
		{"htx okx binance", "btcusdt", "BTC-USDT for OKX, and BTCUSDT for Binance, where"},
		{"binance bybit", "BTCUSDT", ""},
		{"alpaca binance", "AAPL", ""},
		{"okx binance", "BTCUSDT BTC-USDT", ""},
		{"okx binance", "BTC-USDT BTCUSDT", ""},
		{"okx binance", "BTCUSDT ETH-USDT", "BTC-USDT for OKX, where"},
		{"okx binance gate", "BTCUSDT BTC-USDT", "BTC_USDT for Gate"},
	} {
		var credentials credential.Catalog
		var covered []policy.Resource
		for _, profile := range slices.Sorted(strings.FieldsSeq(c.brokers)) {
			name, err := identity.ParseName(profile)
			if err != nil {
				t.Fatal(err)
			}
			h := credential.Handle{Namespace: name, Name: name}
			credentials = append(credentials, &credential.Summary{Handle: h, Pin: credential.Pin{Name: profile}})
			covered = append(covered, h.Resource())
		}
		listed := strings.Fields(c.symbol)
		got := rules.PolicyReviewer(profiles, credentials, nil).Misspelling(listed[0], covered, listed...)
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s at %s: got %q, want %q", c.symbol, c.brokers, got, c.want)
		}
	}
}

package symbol_test

import (
	"testing"

	"warder/daemon/exchange/symbol"
	"warder/internal/testkit/ruletest"
)

func TestWhichCurrenciesAPatternMayHave(t *testing.T) {
	isPattern := func(entry string) bool { return symbol.ParseEntry(entry).IsPattern() }
	ruletest.True(t, map[string]bool{"money": isPattern("*/EUR"), "BTC": isPattern("*/BTC")})
	ruletest.False(t, map[string]bool{"TUSD, which a joined name hides": isPattern("*/TUSD"), "another coin": isPattern("*/ETH")})
	ruletest.True(t, map[string]bool{"euros and dollars differ": symbol.AreOtherCurrencies("EUR", "USDT")})
	ruletest.False(t, map[string]bool{"two dollars differ": symbol.AreOtherCurrencies("USDC", "USDT")})
}

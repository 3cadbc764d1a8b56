package account_test

import (
	"net/http"
	"testing"

	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
)

// At these exchanges, the value that counts losses is not what the account holds.
func TestCollateralIsWhatTheAccountHolds(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const assets = `"assets":[{"asset":"USDT","marginBalance":"100"},{"asset":"USDC","marginBalance":"50"},{"asset":"BTC","marginBalance":"1"}]}`
		const atGate = `"total":"100","unrealised_pnl":"7","history":{"pnl":"5000","fee":"0","fund":"0","refr":"0"}}`
		for _, c := range []struct{ exchange, environment, path, answer, want string }{
			{"binance", "production", "/fapi/v3/account", `{"totalMarginBalance":"100",` + assets, "150"},
			{"binance", "production", "/fapi/v3/account", `{"totalMarginBalance":"50150",` + assets, "50150"},
			{"gate", "production", "/usdt/accounts", `{"margin_mode":0,` + atGate, "107"},
			{"gate", "production", "/usdt/accounts", `{"margin_mode":1,` + atGate, ""},
			{"gate", "production", "/usdt/accounts", `{"enable_credit":true,` + atGate, ""},
			{"oanda", "practice", "/summary", `{"account":{"currency":"USD","NAV":"9000","pl":"-50","unrealizedPL":"7"}}`, "9000"},
		} {
			x := openStub(t, c.exchange, c.environment)
			x.replaced[c.path] = fixedAnswer{http.StatusOK, c.answer}
			if held, err := account.Collateral(x.Equity(t.Context(), account.Filter{})); (err != nil) != (c.want == "") || err == nil && held.String() != c.want {
				t.Errorf("%+v: got %s, %v", c, held, err)
			}
		}
	})
}

package trading_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/api/gateway"
	"warder/internal/testkit/testnode"
)

// Exchanges list symbols with Chinese letters. Policies and operators see them as the exchange writes them.
func TestSymbolsThatAreNotASCII(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);
		forbid (principal, action == Action::"credential.use", resource) when { context has symbol && context.symbol == "禁止-USDT" };`)
		putAt(t, n, "okx", testnode.RealKey, "secret", true)
		b := n.BotWith(t, "bot", "okx")
		const order = `{"instId":%q,"tdMode":"cash","side":"buy","ordType":"limit","sz":"1","px":"2"}`
		for _, c := range []struct {
			symbol, path, body string
			want               gateway.Outcome
		}{
			{"测试币-USDT", "order", order, gateway.Answered},
			{"批量-USDT", "batch-orders", "[" + fmt.Sprintf(order, "BTC-USDT") + "," + order + "]", gateway.Answered},
			{"禁止-USDT", "order", order, gateway.Refused},
		} {
			if got := b.Send(t, postToOKX(b, "/api/v5/trade/"+c.path, fmt.Sprintf(c.body, c.symbol))); got.Outcome != c.want {
				t.Errorf("%s: got %+v, want %s", c.symbol, got, c.want)
			}
			if _, printed := n.RunCommand(t, "orders", "search", "--symbol", c.symbol); !strings.Contains(printed, "buy 1 "+c.symbol+" at 2") {
				t.Errorf("%s: the operator sees\n%s", c.symbol, printed)
			}
		}
	})
}

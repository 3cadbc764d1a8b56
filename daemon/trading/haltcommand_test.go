package trading_test

import (
	"strings"
	"testing"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

func TestHaltCommandStopsAllThatItNames(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "trade", `permit (principal, action == Action::"credential.use", resource);`)
		b := n.Bot(t, "bot")
		checkOrders := func(want map[string]bool) {
			t.Helper()
			for symbol, isHalted := range want {
				body := b.Send(t, b.Sign("POST", "/api/v3/order", strings.Replace(testnode.LimitOrder, "BTCUSDT", symbol, 1))).Body
				if strings.Contains(body, "Börse down 停") != isHalted || strings.Contains(body, "orderId") == isHalted {
					t.Errorf("an order for %s: got %s; halted: %v", symbol, body, isHalted)
				}
			}
		}
		n.WantOutput(t, 0, strings.Fields("limit set default/binance --symbols BTCUSDT,ETHUSDT,SOLUSDT"))
		n.WantOutput(t, 2, []string{"halt", "--symbol", "BTC/USDT:USDT, SOLUSTD", "--symbol", "ethusdt", "--reason", "Börse down\n" + strings.Repeat("停", 300)},
			"default/binance", "did you mean SOLUSDT?")
		checkOrders(map[string]bool{"BTCUSDT": true, "ETHUSDT": true, "SOLUSDT": false})
		n.WantOutput(t, 0, strings.Fields("resume --symbol BTCUSDT,SOLUSTD"))
		checkOrders(map[string]bool{"BTCUSDT": false, "ETHUSDT": true})

		exchange.AddOpenOrder("binance-futures", "BTCUSDT_270326")
		exchange.AddOpenOrder("binance-futures", "ETHUSDT")
		n.WantOutput(t, 0, strings.Fields("halt --credential * --symbol BTC/USDT --cancel-open --reason test"), "BTCUSDT_270326", "not covered", "options")
		for _, order := range exchange.OpenOrders() {
			if strings.HasPrefix(order.Symbol, "BTC") {
				t.Errorf("an order for %s is still open", order.Symbol)
			}
		}
		n.WantOutput(t, 0, strings.Fields("halt --credential * --reason test"), "all trading")
		n.WantOutput(t, 0, strings.Fields("resume"), "still halted", "symbol ethusdt")
	})
}

func TestLimitCommandSaysWhatAChangeLeaves(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		n.Workload(t, "default", "bot")
		run := func(command string, texts ...string) {
			t.Helper()
			n.WantOutput(t, 0, strings.Fields(command), texts...)
		}
		run("limit set default/binance --symbols BTCUSDT,ETHUSDT --markets spot --max-position btc/usdt=2000 --max-daily-loss 500 --value-per-day 9000",
			"BTCUSDT=2000", "positions in ETHUSDT", "earlier orders are not counted")
		run("limit set default/binance --max-position eth-usdt=1000", "BTCUSDT=2000 ETHUSDT=1000")
		run("limit assign default/binance --identity workload:bot BTC/USDT=0.25", "has 0.25 of BTCUSDT")
		run("limit show default/binance", "USDT", "workload:default/bot has 0.25 of BTCUSDT")
		run("limit set default/binance --max-position eth-usdt=none", "removed the bound max position of ETHUSDT, which was 1000")
		run("limit set default/binance --symbols ETHUSDT", "no longer allows BTCUSDT; bots can close only their own coins")
	})
}

// A node gives up after two seconds, so the test accepts that it cannot confirm a symbol. It must never be wrong or silent.
func TestLimitCommandChecksSymbolsAtEveryExchange(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		key, err := stubexchange.NewKey()
		if err != nil {
			t.Fatal(err)
		}
		n, _ := testnode.StartTradingWith(t, key)
		for _, name := range []string{"bybit", "kraken", "gate", "alpaca"} {
			putAt(t, n, name, key, "secret", false)
		}
		for _, name := range []string{"okx", "kucoin", "bitget"} {
			putAt(t, n, name, key, "secret", true)
		}
		for name := range strings.FieldsSeq("binance bybit kraken gate alpaca okx kucoin bitget") {
			code, printed := n.RunCommand(t, "limit", "set", "default/"+name, "--symbols", "btc-usdt,BTCUSTD")
			_, warnings, _ := strings.Cut(printed, "warning: ")
			isRight := strings.Contains(warnings, "does not list BTCUSTD") && strings.Contains(warnings, "did you mean")
			if code != 0 || strings.Contains(warnings, "does not list btc-usdt") || !isRight && !strings.Contains(warnings, "cannot confirm") {
				t.Errorf("%s: exit code %d:\n%s", name, code, printed)
			}
		}
	})
}

package bots_test

import (
	"strconv"
	"testing"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// The bot buys 0.006 BTC, of which the fee takes a part, and sells 0.006. The owner's coins cover the difference.
//
//suite:slow
func TestBotMovesItsStopDuringFaults(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		s.addBot()
		send := func(method string, params map[string]any) answer {
			t.Helper()
			params["symbol"] = "BTCUSDT"
			return s.send(request{method, "api.binance.com", "/api/v3/order", params})
		}
		pass := func(method string, params map[string]any) {
			t.Helper()
			if a := send(method, params); !a.isAdmitted() {
				t.Fatalf("%s %v: got %+v", method, params, a)
			}
		}
		atMarket := func(side string) map[string]any {
			return map[string]any{"side": side, "type": "MARKET", "quantity": "0.006"}
		}
		u.run("limit set "+s.credential+" --sell-in-doubt=false --no-fee-excess", "fee excess", "count fills", "!sell in doubt")
		pass("POST", atMarket("BUY"))
		if a := send("POST", atMarket("SELL")); a.isAdmitted() {
			t.Fatalf("with --no-fee-excess: got %+v", a)
		}
		u.run("limit set " + s.credential + " --no-fee-excess=false --without-quorum none --count-fills=false")
		u.run("diagnose", "warder limit set trading/"+s.credential+" --without-quorum 1h --sell-in-doubt --count-fills;")

		endFault := s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Disconnected})
		for range 2 {
			pass("POST", map[string]any{"side": "SELL", "type": "STOP_LOSS", "quantity": "0.006", "stopPrice": "45000"})
			pass("DELETE", map[string]any{"orderId": strconv.Itoa(s.account.Open(engine.Filter{})[0].ID)})
		}
		s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Busy, Count: 1})
		pass("POST", atMarket("SELL"))
		if a := send("POST", atMarket("SELL")); a.isAdmitted() {
			t.Fatalf("after a sale of unknown outcome: got %+v", a)
		}
		u.run("limit set " + s.credential + " --sell-in-doubt")
		s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected, Count: 1})
		send("POST", atMarket("SELL"))
		pass("POST", atMarket("SELL"))
		if fills := s.account.Fills(engine.Filter{}); len(fills) != 2 {
			t.Errorf("the fills are %+v, want the purchase and one sale", fills)
		}
		endFault()
		u.run("status", awaitAlert(t, f.operator, "sale-in-doubt").GetSummary())
		u.run("diagnose", "!--sell-in-doubt")
	})
}

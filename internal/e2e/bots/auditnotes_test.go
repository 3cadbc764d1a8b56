package bots_test

import "testing"

func TestAuditLogHasLimitsReasonsAndTriggers(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		s.createLease()
		stop := map[string]any{"symbol": "BTCUSDT", "side": "SELL", "type": "STOP_LOSS", "quantity": "0.001", "stopPrice": "41234.5"}
		if a := s.send(request{"POST", "api.binance.com", "/api/v3/order", stop}); !a.isAdmitted() {
			t.Fatalf("got %+v", a)
		}
		u.run("orders search", "sell 0.001 BTCUSDT, trigger 41234.5")
		u.run("limit set " + s.credential + " --symbols BTCUSDT,ETHUSDT --max-position 4321 --max-order-quantity ETHUSDT=7")
		u.run("audit search --action limit.write", "max_position:4321", "ETHUSDT:{max_quantity:7,", "symbols:[BTCUSDT ETHUSDT]")
		u.run("halt --reason Börsenkrach")
		u.run("audit search --action trading.halt", `reason "Börsenkrach"`)
	})
}

package bots_test

import (
	"maps"
	"testing"
)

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

//suite:slow
func TestOrdersSearchShowsWhatWarderHasChanged(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "bybit")
		u.run("limit set " + s.credential + " --symbols BTCUSDT --markets spot,futures --max-position 1000")
		send := func(path string, params map[string]any) {
			t.Helper()
			if a := s.send(request{"POST", "api.bybit.com", "/v5/order/" + path, params}); !a.isAdmitted() {
				t.Fatalf("got %+v", a)
			}
		}
		atMarket := func(category, side string, more map[string]any) map[string]any {
			maps.Copy(more, map[string]any{"category": category, "symbol": "BTCUSDT", "side": side, "orderType": "Market", "qty": "0.002"})
			return more
		}
		send("create", atMarket("linear", "Buy", map[string]any{}))
		u.run("orders search", "buy 0.002 BTCUSDT", "!changed by Warder")

		send("create", atMarket("spot", "Buy", map[string]any{"marketUnit": "baseCoin"}))
		u.run("orders search", "changed by Warder: orderType=Limit timeInForce=IOC price=52500 orderLinkId=", " without marketUnit ")
		u.run("orders search --format json", "note_changed")

		bid := map[string]any{"symbol": "BTCUSDT", "side": "Buy", "orderType": "Limit", "qty": "0.003", "price": "49000", "orderLinkId": "a"}
		purchase := atMarket("spot", "Buy", map[string]any{"marketUnit": "baseCoin", "orderLinkId": "b"})
		send("create-batch", map[string]any{"category": "spot", "request": []any{bid, purchase}})
		u.run("orders search", "buy 0.003 BTCUSDT at 49000, buy 0.002 BTCUSDT at 52500 (changed by Warder: orderType=Limit timeInForce=IOC")

		u.run("halt --reduce-only --reason test")
		send("create", atMarket("linear", "Sell", map[string]any{}))
		u.run("orders search", "changed by Warder: reduceOnly=true")
	})
}

//suite:slow
func TestOrdersSearchShowsABoundInsideAnObject(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "coinbase")
		u.run("limit set " + s.credential + " --symbols BTC-USDT --markets spot --max-position 1000")
		a := s.send(request{"POST", "api.coinbase.com", "/api/v3/brokerage/orders", map[string]any{
			"client_order_id": "a", "product_id": "BTC-USDT", "side": "BUY",
			"order_configuration": map[string]any{"market_market_ioc": map[string]any{"base_size": "0.002"}},
		}})
		if !a.isAdmitted() {
			t.Fatalf("got %+v", a)
		}
		u.run("orders search", "changed by Warder: order_configuration/sor_limit_ioc/limit_price=52500")
	})
}

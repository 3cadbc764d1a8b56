package broker_test

import (
	"net/http"
	"testing"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
)

// The answers have the fields of "New order" in rest-api.md of github.com/binance/binance-spot-api-docs.
func BenchmarkPlacementOf(b *testing.B) {
	const order = `{"symbol":"BTCUSDT","orderId":28,"orderListId":-1,"clientOrderId":"x-TKT5PX2F4c1b6e0a9d3f7b2e8a5c01","transactTime":1507725176595,` +
		`"price":"50000.00000000","origQty":"0.00100000","origQuoteOrderQty":"0.00000000","timeInForce":"GTC","type":"LIMIT","side":"BUY",` +
		`"workingTime":1507725176595,"selfTradePreventionMode":"NONE",`
	profiles, err := catalog.Builtin()
	if err != nil {
		b.Fatal(err)
	}
	profile, err := profiles.Get("binance")
	if err != nil {
		b.Fatal(err)
	}
	call, err := profile.Parse(wire.Request{Method: "POST", URL: "https://api.binance.com/api/v3/order?symbol=BTCUSDT&side=BUY&type=LIMIT&quantity=0.001&price=50000"})
	if err != nil {
		b.Fatal(err)
	}
	for name, rest := range map[string]string{
		"open": `"executedQty":"0.00000000","cummulativeQuoteQty":"0.00000000","status":"NEW","fills":[]}`,
		"filled": `"executedQty":"0.00100000","cummulativeQuoteQty":"50.00000000","status":"FILLED",` +
			`"fills":[{"price":"50000.00000000","qty":"0.00100000","commission":"0.00000100","commissionAsset":"BTC","tradeId":56}]}`,
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			body := []byte(order + rest)
			for b.Loop() {
				if placed := profile.PlacementOf(call, http.StatusOK, body); placed.OrderID != "28" || placed.Order == nil {
					b.Fatalf("got %+v", placed)
				}
			}
		})
	}
}

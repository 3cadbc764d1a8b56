package broker_test

import (
	"net/url"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/trade"
)

func TestExitFlagIsAddedToEachForm(t *testing.T) {
	const (
		binance = "symbol=BTCUSDT&side=SELL&type=MARKET&quantity=1"
		inBatch = `{"symbol":"BTCUSDT","side":"SELL","type":"MARKET","quantity":"1"`
		bybit   = `{"category":"linear","symbol":"BTCUSDT","side":"Sell","orderType":"Market","qty":"1"`
	)
	check := func(call *broker.Call, err error, want string) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		flagged, ok := broker.LeasedCall{Call: call}.WithExitFlag()
		if ok != (want != "") || call.Effect() != trade.Increases {
			t.Fatalf("%s: the flag is accepted: %v, and the original %s", call.BodyText(), ok, call.Effect())
		}
		if ok && (!strings.Contains(flagged.BodyText(), want) || flagged.Effect() != trade.Reduces && flagged.Orders()[0].Replaces == "") {
			t.Errorf("got %s, which %s; want an exit with %s", flagged.BodyText(), flagged.Effect(), want)
		}
	}
	for _, c := range []struct{ profile, target, body, want string }{
		{"binance", "fapi.binance.com/fapi/v1/order", binance + "&signature=1", "reduceOnly=true&" + binance + "&signature=1"},
		{"binance", "fapi.binance.com/fapi/v1/order", binance + "&reduceOnly=false", binance + "&reduceOnly=true"},
		{"binance", "fapi.binance.com/fapi/v1/order", binance + "&positionSide=SHORT", ""},
		{
			"binance", "fapi.binance.com/fapi/v1/batchOrders", "batchOrders=" + url.QueryEscape("["+inBatch+"},"+inBatch+"}]"),
			url.QueryEscape("[" + inBatch + `,"reduceOnly":"true"},` + inBatch + `,"reduceOnly":"true"}]`),
		},
		{"binance", "api.binance.com/api/v3/order", binance, ""},
		{"binance", "api.binance.com/api/v3/order/cancelReplace", binance + "&cancelOrderId=7&cancelReplaceMode=STOP_ON_FAILURE", "cancelRestrictions=ONLY_NEW&"},
		{"binance", "api.binance.com/api/v3/order/cancelReplace", binance + "&cancelOrderId=7&cancelRestrictions=ONLY_PARTIALLY_FILLED", ""},
		{"bybit", "api.bybit.com/v5/order/create", bybit + `,"reduceOnly":false}`, bybit + `,"reduceOnly":true}`},
		{"bybit", "api.bybit.com/v5/order/create", bybit + `,"positionIdx":2}`, ""},
		{"bybit", "api.bybit.com/v5/order/create", bybit + `,"stopLoss":"9"}`, ""},
	} {
		r := formOrJSON("/", c.body)
		r.URL = "https://" + c.target
		call, err := profile(t, c.profile).Parse(r)
		check(call, err, c.want)
	}
	for _, c := range []struct{ address, message, want string }{
		{"stream.bybit.com/v5/trade", `{"op":"order.create","args":[` + bybit + `}]}`, `,"reduceOnly":true}]}`},
		{"ws-fapi.binance.com/ws-fapi/v1", `{"id":1,"method":"order.place","params":` + inBatch + `}}`, `,"reduceOnly":"true"}}`},
	} {
		call, err := streamAt(t, c.address).Parse(framing.Frame{Data: []byte(c.message)})
		check(call, err, c.want)
	}
	const sale = "35=D|11=a|54=2|38=1|40=1|55=BTC-PERPETUAL"
	call, err := openFIX(t, "deribit").Parse(fixOf(sale))
	check(call, err, `"18":"E"`)
	call, err = openFIX(t, "deribit").Parse(fixOf(sale + "|18=6"))
	check(call, err, "")
}

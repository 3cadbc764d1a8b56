package broker_test

import (
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wsstream"
)

// TestOnlyCertainRejectionsOnSockets checks which answers of Gate, Bitget, OKX and Kraken free what an order has used of a limit.
func TestOnlyCertainRejectionsOnSockets(t *testing.T) {
	type socket struct{ url, order string }
	gate := socket{"wss://api.gateio.ws/ws/v4/", `{"channel":"spot.order_place","event":"api","payload":{"req_param":{"currency_pair":"BTC_USDT","side":"buy","amount":"1","price":"1"}}}`}
	classic := socket{"wss://ws.bitget.com/v2/ws/private", `{"op":"trade","args":[{"instType":"SPOT","instId":"BTCUSDT","channel":"place-order","params":{"side":"buy","size":"1"}}]}`}
	unified := socket{"wss://ws.bitget.com/v3/ws/private", `{"op":"trade","topic":"place-order","category":"spot","args":[{"symbol":"BTCUSDT","side":"buy","qty":"1"}]}`}
	okx := socket{"wss://ws.okx.com/ws/v5/private", `{"op":"order","args":[{"instId":"BTC-USDT","side":"buy","sz":"1"}]}`}
	kraken := socket{"wss://ws-auth.kraken.com/v2", `{"method":"add_order","params":{"order_type":"market","side":"buy","order_qty":1,"symbol":"BTC/USD","token":"t"}}`}
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		socket
		frame, want string
	}{
		{gate, `{"request_id":"7","ack":true,"header":{"status":"200"},"data":{"result":{"req_id":"7"}}}`, "no answer"},
		{gate, `{"request_id":"7","header":{"status":"200"},"data":{"result":{"id":"5","status":"closed","currency_pair":"BTC_USDT","side":"buy","amount":"1","fee_currency":"BTC"}}}`, "order 5"},
		{gate, `{"request_id":"7","header":{"status":"400"},"data":{"errs":{"label":"BALANCE_NOT_ENOUGH"}}}`, "rejected"},
		{gate, `{"request_id":"7","header":{"status":"400"},"data":{"errs":{"label":"AUTHENTICATION_FAILED"}}}`, "rejected"},
		{gate, `{"request_id":"7","header":{"status":"400"},"data":{"errs":{"label":"SERVER_ERROR"}}}`, "unknown"},
		{gate, `{"request_id":"7","header":{"status":"500"},"data":{"errs":{"label":"INVALID_PARAM"}}}`, "unknown"},
		{classic, `{"event":"trade","arg":[{"id":"7","params":{"orderId":"5"}}],"code":0}`, "order 5"},
		{classic, `{"event":"error","arg":[{"id":"7"}],"code":43012}`, "rejected"},
		{classic, `{"event":"error","arg":[{"id":"7"}],"code":40010}`, "unknown"},
		{unified, `{"event":"trade","id":"7","args":[{"orderId":"5"}],"code":"0"}`, "order 5"},
		{unified, `{"event":"error","id":"7","code":"25202"}`, "rejected"},
		{unified, `{"event":"error","id":"7","code":"45001"}`, "unknown"},
		{unified, `{"event":"error","id":"7"}`, "unknown"},
		{okx, `{"id":"7","op":"order","code":"0","data":[{"ordId":"5","sCode":"0"}]}`, "order 5"},
		{okx, `{"id":"7","op":"order","code":"1","data":[{"ordId":"","sCode":"51008"}]}`, "rejected"},
		{okx, `{"id":"7","op":"order","code":"60013","data":[]}`, "rejected"},
		{okx, `{"id":"7","op":"order","code":"1","data":[{"ordId":"","sCode":"51149"}]}`, "unknown"},
		{okx, `{"id":"7","op":"order","code":"50004","data":[]}`, "unknown"},
		{okx, `{"id":"7","op":"order","code":"1","data":[{"ordId":"","sCode":"51054"}]}`, "unknown"},
		{okx, `{"id":"7","op":"order","code":"1","data":[{"ordId":"","sCode":"54012"}]}`, "rejected"},
		{classic, `{"event":"error","arg":[{"id":"7"}],"code":40910}`, "unknown"},
		{kraken, `{"req_id":7,"success":false,"error":"EService:Market in cancel_only mode"}`, "rejected"},
		{kraken, `{"req_id":7,"success":false,"error":"EService:Unavailable"}`, "unknown"},
	} {
		stream, err := wsstream.New(c.url, profiles.All())
		if err != nil {
			t.Fatal(err)
		}
		call, err := stream.Parse(framing.Frame{Data: []byte(c.order)})
		if err != nil {
			t.Fatal(err)
		}
		values := map[string][]byte{"api_key": []byte("key"), "secret": []byte("secret")}
		if c.socket == kraken {
			values["secret"] = []byte("c2VjcmV0")
		} else if c.socket != gate {
			values["passphrase"] = []byte("passphrase")
		}
		credential, err := stream.Profile().DecodeFields(values)
		if err != nil {
			t.Fatal(err)
		}
		signed, err := broker.LeasedCall{Call: call}.Resign(credential, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		got := "no answer"
		if incoming := stream.Read(framing.Frame{Data: []byte(c.frame)}); incoming.AnswerTo == "7" {
			switch placement := signed.Placement(incoming.Answer()); {
			case placement.Rejected:
				got = "rejected"
			case placement.Order != nil:
				got = "an order whose fills are known"
			case placement.OrderID != "":
				got = "order " + placement.OrderID
			default:
				got = "unknown"
			}
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.frame, got, c.want)
		}
	}
}

// TestBitgetBatchIsNoExit checks that reduceOnly counts only in single orders, because a batch on the WebSocket does not have it.
func TestBitgetBatchIsNoExit(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	stream, err := wsstream.New("wss://ws.bitget.com/v3/ws/private", profiles.All())
	if err != nil {
		t.Fatal(err)
	}
	for topic, want := range map[string]trade.Effect{"place-order": trade.Reduces, "batch-place": trade.Increases} {
		message := `{"op":"trade","topic":"` + topic + `","category":"usdt-futures","args":[{"symbol":"BTCUSDT","side":"sell","qty":"1","reduceOnly":"YES"}]}`
		if call, err := stream.Parse(framing.Frame{Data: []byte(message)}); err != nil {
			t.Error(err)
		} else if call.Effect() != want {
			t.Errorf("%s has the effect %s, want %s", topic, call.Effect(), want)
		}
	}
}

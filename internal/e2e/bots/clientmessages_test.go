//go:build e2e

package bots_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// clientMessage is a message as a client's source writes it, and texts that one frame of the answer has.
type clientMessage struct {
	text string
	want []string
}

func says(text string, want ...string) clientMessage { return clientMessage{text, want} }

func gateSubscription(channel, payload string) clientMessage {
	return says(`{"time":$seconds,"channel":"`+channel+`","event":"subscribe",`+payload+`"auth":{"method":"api_key","KEY":"key","SIGN":"signature"}}`, `"`+channel+`"`, "success")
}

func gateRequest(channel, id, params string, want ...string) clientMessage {
	return says(`{"time":$seconds,"channel":"`+channel+`","event":"api","payload":{"req_id":"`+id+`","req_header":{"X-Gate-Channel-Id":"client"},"api_key":"key",`+
		`"req_param":`+params+`,"timestamp":"$seconds","signature":"signature"}}`, append(want, `"request_id":"`+id+`"`, `"ack":false`)...)
}

// TestMessagesOfClientsAtGateBitgetAndOKX sends what hummingbot, nautilus_trader and the npm packages gateio-api and bitget-api send.
// None of them runs here.
func TestMessagesOfClientsAtGateBitgetAndOKX(t *testing.T) {
	t.Parallel()
	const (
		login     = `{"op":"login","args":[{"apiKey":"key","passphrase":"passphrase","timestamp":"$seconds","sign":"signature"}]}`
		okxOrder  = `"tdMode":"cash","ccy":"USDT","side":"buy","ordType":"limit","sz":"0.002","px":"49500","tag":"tag"`
		okxSwap   = `"instIdCode":175028,"tdMode":"isolated","ccy":"USDT","side":"buy","posSide":"net","ordType":"post_only","sz":"0.2","px":"49500","tag":"tag"`
		utaOrder  = `"symbol":"BTCUSDT","orderType":"limit","side":"buy","qty":"0.002","price":"49500","timeInForce":"gtc"`
		gateOrder = `{"currency_pair":"BTC_USDT","side":"buy","amount":"0.002","price":"49500","text":"t-1"}`
	)
	numericLogin := strings.Replace(login, `"$seconds"`, "$seconds", 1)
	f := newFixture(t)
	f.startNode(t)
	for _, c := range []struct {
		client, exchange, url, account string
		messages                       []clientMessage
	}{
		{"hummingbot", "gate", "api.gateio.ws/ws/v4/", "", []clientMessage{
			gateSubscription("spot.orders", `"payload":["BTC_USDT"],`), gateSubscription("spot.usertrades", `"payload":["BTC_USDT"],`), gateSubscription("spot.balances", ""),
		}},
		{"hummingbot perpetual", "gate", "fx-ws.gateio.ws/v4/ws/usdt", "", []clientMessage{
			gateSubscription("futures.orders", `"payload":["1","!all"],`), gateSubscription("futures.usertrades", `"payload":["1","!all"],`),
			gateSubscription("futures.positions", `"payload":["1","!all"],`),
		}},
		{"gateio-api", "gate", "api.gateio.ws/ws/v4/", "", []clientMessage{
			gateRequest("spot.login", "1", `""`, `"uid"`),
			says(`{ "time": $seconds, "channel": "spot.ping" }`, "spot.pong"),
			gateRequest("spot.order_place", "2", gateOrder, `"status":"open"`),
			gateRequest("spot.order_list", "3", `{"currency_pair":"BTC_USDT","status":"open"}`, `"t-1"`),
			gateRequest("spot.order_cancel_cp", "4", `{"currency_pair":"BTC_USDT"}`, "cancelled"),
			gateRequest("spot.order_place", "5", strings.Replace(gateOrder, "BTC_USDT", "ETH_BTC", 1), "FORBIDDEN", "Warder: "),
			gateRequest("spot.unknown", "6", `{}`, "FORBIDDEN", "Warder: "),
		}},
		{"hummingbot", "bitget", "ws.bitget.com/v2/ws/private", "classic", []clientMessage{
			says(login, `"event":"login"`),
			says(`{"op":"subscribe","args":[{"instType":"SPOT","channel":"account","coin":"default"},{"instType":"SPOT","channel":"orders","instId":"BTCUSDT"}]}`, `"orders"`),
			says(`{"op":"subscribe","args":[{"instType":"USDT-FUTURES","channel":"positions","coin":"default"}]}`, `"positions"`),
			says("ping", "pong"),
		}},
		{"bitget-api", "bitget", "ws.bitget.com/v3/ws/private", "unified", []clientMessage{
			says(numericLogin, `"event":"login"`),
			says(`{"op":"trade","id":"1","category":"spot","topic":"place-order","args":[{`+utaOrder+`,"clientOid":"a"}]}`, `"id":"1"`, `"orderId"`),
			says(`{"op":"trade","id":"2","category":"spot","topic":"batch-place","args":[{`+utaOrder+`},{`+utaOrder+`}]}`, `"id":"2"`, `"orderId"`),
			says(`{"op":"trade","id":"3","category":"spot","topic":"cancel-order","args":[{"clientOid":"a"}]}`, `"id":"3"`, `"orderId"`),
			says(`{"op":"trade","id":"4","category":"margin","topic":"place-order","args":[{`+utaOrder+`}]}`, `"id":"4"`, "40014", "Warder: "),
		}},
		{"hummingbot", "okx", "ws.okx.com:8443/ws/v5/private", "", []clientMessage{
			says(login, `"event":"login"`),
			says(`{"op":"subscribe","args":[{"channel":"account"}]}`, `"account"`),
			says(`{"op":"subscribe","args":[{"channel":"orders","instType":"SPOT"}]}`, `"orders"`),
			says("ping", "pong"),
		}},
		{"hummingbot perpetual", "okx", "wspap.okx.com:8443/ws/v5/private?brokerId=9999", "", []clientMessage{
			says(numericLogin, `"event":"login"`),
			says(`{"op":"subscribe","args":[{"channel":"positions","instType":"SWAP"}]}`, `"positions"`),
		}},
		{"nautilus_trader", "okx", "ws.okx.com:8443/ws/v5/private", "", []clientMessage{
			says(login, `"event":"login"`),
			says(`{"op":"subscribe","args":[{"channel":"fills","instType":"SWAP"}]}`, `"fills"`),
			says(`{"id":"1","op":"order","args":[{"instIdCode":289663,"clOrdId":"a",`+okxOrder+`}]}`, `"id":"1"`, `"code":"0"`),
			says(`{"id":"2","op":"batch-orders","args":[{"clOrdId":"b",`+okxSwap+`},{"clOrdId":"c",`+okxSwap+`}]}`, `"id":"2"`, `"code":"0"`),
			says(`{"id":"3","op":"cancel-order","args":[{"instIdCode":289663,"clOrdId":"a"}]}`, `"id":"3"`, `"code":"0"`),
			says(`{"id":"4","op":"batch-cancel-orders","args":[{"instIdCode":175028,"clOrdId":"b"},{"instIdCode":175028,"clOrdId":"c"}]}`, `"id":"4"`, `"code":"0"`),
		}},
		{"instrument codes", "okx", "ws.okx.com/ws/v5/private", "", []clientMessage{
			says(login, `"event":"login"`),
			says(`{"id":"1","op":"order","args":[{"instId":"BTC-USDT","instIdCode":289663,`+okxOrder+`}]}`, `"id":"1"`, `"code":"0"`),
			says(`{"id":"2","op":"order","args":[{"instId":"BTC-USDT","instIdCode":810405,`+okxOrder+`}]}`, `"id":"2"`, "50027", "two different values"),
			says(`{"id":"3","op":"order","args":[{"instIdCode":600446,`+okxOrder+`}]}`, `"id":"3"`, "50027", "ETH-BTC"),
			says(`{"id":"4","op":"order","args":[{"instId":"BTC-USDT","instIdCode":1,`+okxOrder+`}]}`, `"id":"4"`, "50027", "lists of symbols"),
		}},
	} {
		t.Run(c.exchange+"/"+c.client, func(t *testing.T) {
			e := f.withSockets[slices.IndexFunc(f.withSockets, func(e *exchange) bool { return e.name == c.exchange })]
			var env environment
			if strings.HasPrefix(c.url, "wspap.") {
				env.Name = "demo"
			}
			s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), env)
			s.account.Set("account", c.account)
			s.setLimit(s.socketLimit())
			var socket *botSocket
			retry(t, "the rate limit lets the connection pass", func() (err error) {
				socket, err = s.openSocket(s.nextClient(), &orderSocket{URL: c.url})
				return err
			})
			for _, m := range c.messages {
				must(t, socket.writeText(m.text))
				retry(t, "the answer to "+m.text, func() error { return socket.hasFrame(m.want...) })
			}
			s.close()
		})
	}
}

// writeText signs and sends a message in which $seconds is the time.
func (b *botSocket) writeText(text string) error {
	if text == "ping" {
		return b.socket.Write([]byte(text), false)
	}
	text = strings.ReplaceAll(strings.ReplaceAll(text, ":$seconds", `:"#$seconds"`), ": $seconds", `: "#$seconds"`)
	data, err := b.sign(request{params: json.RawMessage(text)}, "")
	if err != nil {
		return fmt.Errorf("sign %s: %w", text, err)
	}
	return b.socket.Write(data, false)
}

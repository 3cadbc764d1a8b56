//go:build e2e

package bots_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/stubexchange/engine"
)

// newSessionWithSockets returns a session at the named exchange, with its usual limit.
func (f *fixture) newSessionWithSockets(t *testing.T, name string) *session {
	t.Helper()
	e := f.withSockets[slices.IndexFunc(f.withSockets, func(e *exchange) bool { return e.name == name })]
	s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
	s.setLimit(s.socketLimit())
	return s
}

// say signs and sends a message, and waits for a frame with all of the texts.
func (b *botSocket) say(message string, texts ...string) {
	b.t.Helper()
	data, err := b.sign(request{params: json.RawMessage(message)}, "1")
	must(b.t, err)
	must(b.t, b.socket.Write(data, false))
	b.waitForFrame(texts...)
}

func (b *botSocket) waitForFrame(texts ...string) {
	b.t.Helper()
	retry(b.t, "the bot has got the frame", func() error { return b.hasFrame(texts...) })
}

// The messages have the forms in the sources of nautilus_trader (crates/adapters) and hummingbot (connector/exchange). These bots do not run here.
func TestConnectorsOfKrakenDeribitAndCoinbase(t *testing.T) {
	f := newFixture(t)
	f.startNode(t)
	open := func(t *testing.T, name, url string) *botSocket {
		s, spec := f.newSessionWithSockets(t, name), &orderSocket{URL: url}
		if name == "kraken" {
			spec.Token = s.sockets.Orders[0].Token
		}
		b, err := s.openSocket(s.nextClient(), spec)
		must(t, err)
		return b
	}
	fill := func(b *botSocket) {
		_, err := b.account.Place(engine.Order{Instrument: b.account.Instruments()[0], Side: engine.Buy, Qty: 0.001})
		must(b.t, err)
	}

	t.Run("hummingbot at Kraken", func(t *testing.T) {
		b := open(t, "kraken", "ws-auth.kraken.com/")
		b.say(`{"event":"subscribe","subscription":{"name":"openOrders","token":"$token"}}`, `"subscribed"`, "openOrders")
		b.say(`{"event":"subscribe","subscription":{"name":"ownTrades","token":"$token"}}`, `"subscribed"`, "ownTrades")
		fill(b)
		b.waitForFrame("ordertxid", "ownTrades")
	})
	t.Run("nautilus_trader at Kraken", func(t *testing.T) {
		const order = `"order_type":"limit","side":"buy","order_qty":0.002,"limit_price":49500.0,"time_in_force":"GTC","post_only":true`
		b := open(t, "kraken", "ws-auth.kraken.com/v2")
		b.say(`{"method":"ping"}`, "pong")
		b.say(`{"method":"subscribe","params":{"channel":"executions","token":"$token","snap_orders":true,"snap_trades":true},"req_id":1}`, `"snapshot"`)
		b.say(`{"method":"add_order","params":{`+order+`,"symbol":"BTC/USDT","token":"$token","cl_ord_id":"O-1"},"req_id":2}`, `"req_id":2,`, `"success":true`)
		b.say(`{"method":"batch_add","params":{"symbol":"BTC/USDT","orders":[{`+order+`},{`+order+`}],"token":"$token"},"req_id":3}`, `"req_id":3,`, `"success":true`)
		b.say(`{"method":"cancel_order","params":{"token":"$token","order_id":["1"]},"req_id":4}`, `"req_id":4,`, `"success":true`)
		b.say(`{"method":"cancel_all","params":{"token":"of-another-account"},"req_id":5}`, `"req_id":5,`, "Warder: ")
		if open := b.account.Open(engine.Filter{}); len(open) != 2 {
			t.Errorf("the open orders are %+v", open)
		}
	})
	t.Run("nautilus_trader at Kraken Futures", func(t *testing.T) {
		b := open(t, "kraken-futures", "futures.kraken.com/ws/v1")
		b.say(`{"event":"challenge","api_key":"key"}`, `"challenge"`)
		b.mu.Lock()
		challenge := regexp.MustCompile(`[0-9a-f-]{36}`).FindString(strings.Join(b.frames, " "))
		b.mu.Unlock()
		b.say(`{"event":"subscribe","feed":"fills","api_key":"key","original_challenge":"`+challenge+`","signed_challenge":"any"}`,
			`"subscribed"`, `"api_key":"removed-by-warder"`, `"signed_challenge":"removed-by-warder"`)
		b.say(`{"event":"subscribe","feed":"ticker","product_ids":["PF_XBTUSD"]}`, `"last":50000`)
		fill(b)
		b.waitForFrame(`"fills":[`)
	})
	t.Run("nautilus_trader at Deribit", func(t *testing.T) {
		b := open(t, "deribit", "www.deribit.com/ws/api/v2")
		const refresh = `"method":"public/auth","params":{"grant_type":"refresh_token","refresh_token":"removed-by-warder"}}`
		must(t, b.socket.Write([]byte(`{"jsonrpc":"2.0","id":1,`+refresh), false))
		b.waitForFrame(`"id":1,`, "Warder: ")
		b.say(`{"jsonrpc":"2.0","id":2,"method":"public/auth","params":{"grant_type":"client_signature","client_id":"key","timestamp":`+fmt.Sprint(nextNonce())+`,`+
			`"signature":"any","nonce":"1","data":"","scope":"session:nautilus-execution"}}`, `"id":2,`, "access_token")
		must(t, b.socket.Write([]byte(`{"jsonrpc":"2.0","id":3,`+refresh), false))
		b.waitForFrame(`"id":3,`, "access_token")
		b.say(`{"jsonrpc":"2.0","id":4,"method":"private/subscribe","params":{"channels":["user.orders.any.any.raw"]}}`, `"id":4,`, `"result"`)
		b.say(`{"jsonrpc":"2.0","id":5,"method":"private/buy","params":{"instrument_name":"BTC_USDC-PERPETUAL","amount":0.002,"type":"limit","label":"O-1",`+
			`"price":49500.0,"time_in_force":"good_til_cancelled","post_only":true,"reject_post_only":true}}`, `"id":5,`, `"order_state":"open"`)
		b.say(`{"jsonrpc":"2.0","id":6,"method":"private/cancel_all_by_instrument","params":{"instrument_name":"BTC_USDC-PERPETUAL"}}`, `"id":6,`, `"result":1`)
		b.waitForFrame("user.orders", "cancelled")
		if access, refresh := b.key.DeribitTokens(); b.hasFrame(access) == nil || b.hasFrame(refresh) == nil {
			t.Error("the bot has got a token")
		}
	})
	t.Run("both at Coinbase", func(t *testing.T) {
		b := open(t, "coinbase", "advanced-trade-ws-user.coinbase.com")
		for _, channel := range []string{"heartbeats", "user"} {
			b.say(`{"type":"subscribe","product_ids":["BTC-USDT"],"channel":"`+channel+`","jwt":""}`, "subscriptions", channel)
		}
		fill(b)
		b.waitForFrame(`"FILLED"`)
	})
}

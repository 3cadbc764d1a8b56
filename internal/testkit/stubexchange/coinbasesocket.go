package stubexchange

import (
	"slices"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// coinbaseSockets imitates the channels user and heartbeats of Advanced Trade.
func coinbaseSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{"advanced-trade-ws.coinbase.com": "production", "advanced-trade-ws-user.coinbase.com": "production"},
		open: func(c *socket) func([]byte) {
			return func(message []byte) { subscribeAtCoinbase(c, messageFields(message)) }
		},
	}
}

func subscribeAtCoinbase(c *socket, f fields) {
	send := func(channel string, event object) {
		c.send(object{"channel": channel, "timestamp": time.Now().UTC(), "events": list{event}})
	}
	channel, products := f.text("channel"), f.texts("product_ids")
	if f.text("type") != "subscribe" || (channel == "user" || f.text("jwt") != "") && !verifyCoinbaseJWT(c.key, f.text("jwt"), "") {
		c.send(object{"type": "error", "message": "authentication failure"})
		return
	}
	if channel == "user" {
		c.watchOrders(c.Account("coinbase"), func(o engine.Order) {
			if len(products) == 0 || slices.Contains(products, o.Symbol) {
				send(channel, object{"type": "update", "orders": list{coinbaseOrder(o)}})
			}
		})
	}
	send("subscriptions", object{"subscriptions": object{channel: products}})
}

package stubexchange

import (
	"encoding/json"
	"net/http"

	"warder/internal/testkit/stubexchange/engine"
)

// hyperliquidSockets imitates websocket/subscriptions and websocket/post-requests. A connection needs no login.
func hyperliquidSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{"api.hyperliquid.xyz": "production", hyperliquidTestnet: "testnet"},
		open: func(c *socket) func([]byte) {
			return func(message []byte) {
				switch f := messageFields(message); f.text("method") {
				case "ping":
					c.send(object{"channel": "pong"})
				case "subscribe":
					c.hyperliquidSubscribe(f.object("subscription"))
					c.send(object{"channel": "subscriptionResponse", "data": f})
				case "post":
					c.send(object{"channel": "post", "data": object{"id": f["id"], "response": c.hyperliquidPost(message)}})
				default:
					c.send(object{"channel": "error", "data": "Error parsing JSON into valid websocket request: " + string(message)})
				}
			}
		},
	}
}

func (c *socket) hyperliquidSubscribe(subscription fields) {
	a, channel := c.Account("hyperliquid"), subscription.text("type")
	address, _ := c.key.Wallet()
	if subscription.text("user") != address {
		return
	}
	c.watchOrders(a, func(o engine.Order) {
		if data := (object{
			"orderUpdates":       list{hyperliquidOrderWithStatus(o)},
			"clearinghouseState": object{"user": address, "clearinghouseState": hyperliquidPositions(a)},
			"spotState":          object{"user": address, "spotState": hyperliquidBalances(a)},
		})[channel]; data != nil {
			c.send(object{"channel": channel, "data": data})
		}
	})
}

// hyperliquidPost passes the payload of a message to the REST API, with its bytes unchanged.
func (c *socket) hyperliquidPost(message []byte) object {
	var post struct {
		Request struct {
			Type    string
			Payload json.RawMessage
		}
	}
	_ = json.Unmarshal(message, &post) // without a type, there is no such path
	kind := post.Request.Type
	path := map[string]string{"action": "/exchange", "info": "/info"}[kind]
	response := serveHyperliquid(c.Server, c.key, &Request{Method: http.MethodPost, Host: c.Host, Path: path, Body: string(post.Request.Payload)})
	if response.Status != http.StatusOK {
		return object{"type": "error", "payload": http.StatusText(response.Status)}
	}
	return object{"type": kind, "payload": response.Body}
}

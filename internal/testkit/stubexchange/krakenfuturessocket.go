package stubexchange

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"strconv"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// krakenFuturesSockets imitates docs.kraken.com/exchange/api-reference/futures-websocket.
func krakenFuturesSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{"futures.kraken.com": "production", "demo-futures.kraken.com": "demo"},
		open: func(c *socket) func([]byte) {
			id := make([]byte, 16)
			_, _ = rand.Read(id) // never fails
			c.send(object{"event": "info", "version": 1})
			challenge := fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
			return (&krakenFuturesSocket{socket: c, account: c.Account("kraken-futures"), challenge: challenge}).handle
		},
	}
}

type krakenFuturesSocket struct {
	*socket
	account   *engine.Account
	challenge string
}

func (k *krakenFuturesSocket) handle(message []byte) {
	f := messageFields(message)
	switch event, feed := f.text("event"), f.text("feed"); {
	case event == "challenge" && f.text("api_key") == k.key.ID:
		k.send(object{"event": "challenge", "message": k.challenge})
	case event == "subscribe" && feed == "ticker":
		k.send(object{"event": "subscribed", "feed": feed, "product_ids": f["product_ids"]})
		for _, symbol := range f.texts("product_ids") {
			k.send(object{"feed": feed, "product_id": symbol, "last": krakenNumber(k.account.Tickers("futures")[symbol]), "time": time.Now().UnixMilli()})
		}
	case event == "subscribe" && k.isSigned(f):
		k.watchOrders(k.account, func(o engine.Order) { k.report(feed, o) })
		f["event"] = "subscribed"
		k.send(f) // Kraken repeats the key and the signature
	default:
		k.send(object{"event": "alert", "message": "Failed to subscribe to authenticated feed"})
	}
}

func (k *krakenFuturesSocket) isSigned(f fields) bool {
	secret, err := base64.StdEncoding.DecodeString(k.key.Secret)
	digest := sha256.Sum256([]byte(k.challenge))
	return err == nil && f.text("api_key") == k.key.ID && f.text("original_challenge") == k.challenge &&
		f.text("signed_challenge") == base64.StdEncoding.EncodeToString(mac(sha512.New, secret, string(digest[:])))
}

func (k *krakenFuturesSocket) report(feed string, o engine.Order) {
	id := strconv.Itoa(o.ID)
	switch feed {
	case "open_orders":
		k.send(object{"feed": feed, "is_cancel": false, "reason": "new_placed_order_by_user", "order": object{
			"instrument": o.Symbol, "order_id": id, "time": o.Created.UnixMilli(), "type": "limit", "direction": map[string]int{engine.Sell: 1}[o.Side],
			"qty": krakenNumber(o.Left(0)), "filled": krakenNumber(o.Filled), "limit_price": krakenNumber(o.Price),
		}})
		if !o.IsOpen() {
			reason := map[bool]string{true: "full_fill", false: "cancelled_by_user"}[o.Status == engine.Filled]
			k.send(object{"feed": feed, "is_cancel": true, "reason": reason, "order_id": id})
		}
	case "fills":
		if o.Filled > 0 {
			k.send(object{"feed": feed, "fills": list{object{
				"instrument": o.Symbol, "order_id": id, "buy": o.Side == engine.Buy, "qty": krakenNumber(o.Filled), "price": krakenNumber(o.AveragePrice),
			}}})
		}
	case "balances":
		currencies := object{}
		for _, b := range k.account.Balances("flex") {
			currencies[b.Asset] = object{"quantity": krakenNumber(b.Total), "available": krakenNumber(b.Free)}
		}
		k.send(object{"feed": feed, "timestamp": time.Now().UnixMilli(), "flex_futures": object{"currencies": currencies}})
	}
}

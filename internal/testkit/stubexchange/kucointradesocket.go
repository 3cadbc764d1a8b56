package stubexchange

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"time"
)

// kucoinTradeHost takes the orders of classic accounts. Its messages are those of github.com/tiagosiebler/kucoin-api.
const kucoinTradeHost = "wsapi.kucoin.com"

func kucoinSignature(key Key, text string) string {
	return base64.StdEncoding.EncodeToString(mac(sha256.New, []byte(key.Secret), text))
}

func isKuCoinTradeLogin(key Key, q fields) bool {
	return q.text("apikey") == key.ID && q.text("passphrase") == kucoinSignature(key, key.Passphrase) && q.text("partner_sign") == "" &&
		q.text("sign") == kucoinSignature(key, key.ID+q.text("timestamp")) && isRecentUnixTime(q.text("timestamp"), time.Millisecond, 5*time.Second)
}

// openTrade sends a challenge. The first message must be its signature.
func (k kucoinSocket) openTrade() func([]byte) {
	session, isWelcome := rand.Text(), false
	challenge := fmt.Sprintf(`{"sessionId":%q,"timestamp":%d}`, session, time.Now().UnixMilli())
	k.sendText(challenge)
	return func(message []byte) {
		if isWelcome {
			k.trade(messageFields(message))
		} else if isWelcome = string(message) == kucoinSignature(k.key, challenge); isWelcome {
			k.send(object{"sessionId": session, "data": "welcome", "pingInterval": 18000, "pingTimeout": 10000})
		} else {
			k.close()
		}
	}
}

func (k kucoinSocket) trade(f fields) {
	c, serve := kucoinCall{fields: f.object("args")}, k.account.serveSpot
	switch f.text("op") {
	case "spot.order", "spot.sync_order":
		c.route = "POST v1/hf/orders"
	case "spot.modify":
		c.route = "POST v1/hf/orders/alter"
	case "spot.cancel", "spot.sync_cancel":
		c.route = "DELETE v1/hf/orders/" + c.text("orderId")
	case "margin.order":
		c.route = "POST v3/hf/margin/order"
	case "futures.order":
		c.route, serve = "POST v1/orders", k.account.serveFutures
	case "futures.multi_order":
		c.route, c.batch, serve = "POST v1/orders/multi", f.list("args"), k.account.serveFutures
	case "futures.cancel":
		c.route, serve = "DELETE v1/orders/"+c.text("orderId"), k.account.serveFutures
	}
	answer := object{"id": f["id"], "op": f["op"], "code": "200000"}
	if data, err := serve(c); err != nil {
		answer["code"], answer["msg"] = toKuCoinError(err).code, toKuCoinError(err).message
	} else {
		answer["data"] = data
	}
	k.send(answer)
}

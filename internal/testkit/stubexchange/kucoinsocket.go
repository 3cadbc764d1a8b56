package stubexchange

import (
	"crypto/sha512"
	"encoding/base64"
	"net/http"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

const (
	kucoinSpotSocket    = "ws-api-spot.kucoin.com"
	kucoinFuturesSocket = "ws-api-futures.kucoin.com"
	kucoinUnifiedSocket = "wsapi-push.kucoin.com"
)

// kucoinSockets imitates the private channels of classic and unified accounts (www.kucoin.com/docs-new/websocket-api).
func kucoinSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{kucoinSpotSocket: "production", kucoinFuturesSocket: "production", kucoinUnifiedSocket: "production", kucoinTradeHost: "production"},
		refuse: func(_ *Server, key Key, r *Request) int {
			isValid := r.queryFields().text("token") == kucoinToken(key, r.Host)
			if r.Host == kucoinTradeHost {
				isValid = isKuCoinTradeLogin(key, r.queryFields())
			}
			if !isValid {
				return http.StatusUnauthorized
			}
			return 0
		},
		open: func(c *socket) func([]byte) {
			k := kucoinSocket{c, kucoinAccount{c.Account("kucoin")}}
			if c.Host == kucoinTradeHost {
				return k.openTrade()
			}
			if c.Host == kucoinUnifiedSocket {
				c.send(object{"sessionId": "1", "message": "welcome", "pingInterval": 18000})
				return k.handleUnified
			}
			c.send(object{"id": c.queryFields().text("connectId"), "type": "welcome"})
			return k.handleClassic
		},
	}
}

// kucoinToken returns the token for a host. Like KuCoin's, it has two parts in base64 with padding.
func kucoinToken(key Key, host string) string {
	sum := mac(sha512.New, []byte(key.Secret), "token for "+host)
	return base64.URLEncoding.EncodeToString(sum) + "." + base64.URLEncoding.EncodeToString(mac(sha512.New, sum, "")[:16])
}

// kucoinBullet answers a request for a token.
func kucoinBullet(key Key, r *Request) object {
	host := kucoinSpotSocket
	if r.Host == kucoinFuturesHost {
		host = kucoinFuturesSocket
	} else if strings.HasPrefix(r.Path, "/api/v2/") {
		host = kucoinUnifiedSocket
	}
	server := object{"endpoint": "wss://" + host + "/", "encrypt": true, "protocol": "websocket", "pingInterval": 18000, "pingTimeout": 10000}
	return object{"token": kucoinToken(key, host), "instanceServers": list{server}}
}

type kucoinSocket struct {
	*socket
	account kucoinAccount
}

func (k kucoinSocket) handleClassic(message []byte) {
	f := messageFields(message)
	switch f.text("type") {
	case "ping":
		k.send(object{"id": f.text("id"), "type": "pong"})
		return
	case "subscribe":
		k.watchOrders(k.account.Account, func(o engine.Order) { k.reportClassic(f.text("topic"), o) })
	}
	if f.flag("response") {
		k.send(object{"id": f.text("id"), "type": "ack"})
	}
}

func (k kucoinSocket) reportClassic(topic string, o engine.Order) {
	send := func(subject string, data object) {
		k.send(object{"type": "message", "topic": topic, "subject": subject, "channelType": "private", "data": data})
	}
	if (o.Market == "futures") != (k.Host == kucoinFuturesSocket) {
		return
	}
	switch topic {
	case "/spotMarket/tradeOrders", "/contractMarket/tradeOrders":
		change, status := "canceled", "done"
		if o.IsOpen() {
			change, status = "open", "open"
		} else if o.Status == engine.Filled {
			change = "filled"
		}
		send("orderChange", object{
			"symbol": o.Symbol, "orderId": strconv.Itoa(o.ID), "clientOid": o.ClientID, "side": o.Side, "orderType": "limit", "type": change, "status": status,
			"size": decimal(o.Qty), "filledSize": decimal(o.Filled), "price": decimal(o.Price), "orderTime": o.Created.UnixMilli(), "ts": o.Updated.UnixNano(),
		})
	case "/account/balance":
		for _, b := range k.account.Balances("trade") {
			send("account.balance", object{"currency": b.Asset, "total": decimal(b.Total), "available": decimal(b.Free), "hold": decimal(b.Locked), "relationEvent": "trade.setted"})
		}
	case "/contractAccount/wallet":
		send("availableBalance.change", k.account.futuresBalance(o.Quote))
	}
}

func (k kucoinSocket) handleUnified(message []byte) {
	f := messageFields(message)
	if f.text("type") == "ping" {
		k.send(object{"id": f.text("id"), "type": "pong"})
		return
	}
	channel, isSubscription := f.text("channel"), f.text("action") == "subscribe"
	if isSubscription {
		k.watchOrders(k.account.Account, func(o engine.Order) { k.reportUnified(channel, o) })
	}
	k.send(object{"id": f.text("id"), "result": isSubscription})
}

func (k kucoinSocket) reportUnified(channel string, o engine.Order) {
	now := time.Now().UnixNano()
	send := func(data object) { k.send(object{"T": channel + ".UNIFIED", "P": now, "d": data}) }
	switch channel {
	case "order", "orderAll":
		status := 5
		if o.IsOpen() {
			status = 2
		} else if o.Status == engine.Filled {
			status = 3
		}
		send(object{
			"tT": strings.ToUpper(o.Market), "oi": strconv.Itoa(o.ID), "ci": o.ClientID, "os": status, "s": o.Symbol, "S": strings.ToUpper(o.Side), "oT": "LIMIT",
			"q": decimal(o.Qty), "p": decimal(o.Price), "fS": decimal(o.Filled), "O": o.Created.UnixNano(), "U": now,
		})
	case "balance":
		for _, b := range k.account.Balances(o.Wallet) {
			send(object{"c": b.Asset, "e": decimal(b.Total), "b": decimal(b.Total), "a": decimal(b.Free), "h": decimal(b.Locked), "U": now})
		}
	}
}

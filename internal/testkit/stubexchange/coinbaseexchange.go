package stubexchange

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// coinbaseExchange imitates simple orders and the channel user (docs.cdp.coinbase.com/exchange).
func coinbaseExchange() exchange {
	return exchange{
		name: "coinbase-exchange", hosts: []string{"api.exchange.coinbase.com"}, serve: serveCoinbaseExchange,
		instruments: []engine.Instrument{{Market: "spot", Symbol: "BTC-USD", Base: "BTC", Quote: "USD"}},
		sockets: socketAPI{hosts: map[string]string{"ws-feed.exchange.coinbase.com": "production"}, open: func(c *socket) func([]byte) {
			return func(message []byte) { subscribeAtCoinbaseExchange(c, messageFields(message)) }
		}},
	}
}

func isSignedForCoinbaseExchange(key Key, id, passphrase, signature, timestamp, request string) bool {
	secret, err := base64.StdEncoding.DecodeString(key.Secret)
	return err == nil && id == key.ID && passphrase == key.Passphrase && isRecentUnixTime(timestamp, time.Second, 30*time.Second) &&
		signature == base64.StdEncoding.EncodeToString(mac(sha256.New, secret, timestamp+request))
}

func serveCoinbaseExchange(s *Server, key Key, r *Request) Response {
	a, header := s.Account("coinbase-exchange"), func(name string) string { return r.Header.Get("Cb-Access-" + name) }
	switch id, isOrder := strings.CutPrefix(r.Path, "/orders/"); {
	case r.Path == "/currencies":
		return Response{http.StatusOK, describeAll(a.Balances(""), func(b engine.Balance) object { return object{"id": b.Asset, "status": "online"} })}
	case r.Path == "/products":
		return Response{http.StatusOK, describeAll(a.Instruments(), func(i engine.Instrument) object {
			return object{"id": i.Symbol, "status": "online", "base_increment": "0.00000001", "quote_increment": "0.01"}
		})}
	case strings.HasPrefix(r.Path, "/products/") && strings.HasSuffix(r.Path, "/ticker"):
		if price := a.Tickers("spot")[strings.Split(r.Path, "/")[2]]; price > 0 {
			return Response{http.StatusOK, object{"price": decimal(price)}}
		}
		return Response{http.StatusNotFound, object{"message": "NotFound"}}
	case !isSignedForCoinbaseExchange(key, header("Key"), header("Passphrase"), header("Sign"), header("Timestamp"), r.Method+r.RequestURI()+r.Body):
		return Response{http.StatusUnauthorized, object{"message": "invalid signature"}}
	case r.Method == http.MethodPost && r.Path == "/orders":
		f := r.bodyFields()
		o := engine.Order{Side: f.text("side"), Qty: f.number("size"), Money: f.number("funds"), Price: f.number("price"), FeeInQuote: true}
		var err error
		if o.Instrument, err = a.Instrument("spot", f.text("product_id")); err == nil {
			o, err = a.Place(o)
		}
		if err != nil {
			return Response{http.StatusBadRequest, object{"message": err.Error()}}
		}
		return Response{http.StatusOK, object{"id": strconv.Itoa(o.ID), "product_id": o.Symbol, "side": o.Side, "status": "pending"}}
	case r.Method == http.MethodDelete && isOrder && id != "":
		if len(a.Cancel(engine.Filter{ID: parseID(id)})) == 0 {
			return Response{http.StatusNotFound, object{"message": "order not found"}}
		}
		return Response{http.StatusOK, id}
	}
	return notFound(r)
}

func subscribeAtCoinbaseExchange(c *socket, f fields) {
	if f.text("type") != "subscribe" || !slices.Equal(f.texts("channels"), []string{"user"}) ||
		!isSignedForCoinbaseExchange(c.key, f.text("key"), f.text("passphrase"), f.text("signature"), f.text("timestamp"), "GET/users/self/verify") {
		c.send(object{"type": "error", "message": "Authentication Failed"})
		return
	}
	c.watchOrders(c.Account("coinbase-exchange"), func(o engine.Order) {
		event := object{"type": "open", "order_id": strconv.Itoa(o.ID), "product_id": o.Symbol, "side": o.Side, "price": decimal(o.Price), "profile_id": "1"}
		if !o.IsOpen() {
			event["type"], event["reason"] = "done", o.Status
		}
		c.send(event)
	})
	c.send(object{"type": "subscriptions", "channels": list{object{"name": "user", "product_ids": f["product_ids"]}}})
}

package stubexchange

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"strings"
	"time"
)

// bitstamp imitates the HTTP API v2 (www.bitstamp.net/api).
func bitstamp() exchange {
	return exchange{hosts: []string{"www.bitstamp.net"}, serve: serveBitstamp}
}

func serveBitstamp(s *Server, key Key, r *Request) Response {
	if r.Path == "/api/v2/markets/" {
		return Response{http.StatusOK, list{object{
			"market_symbol": "btcusdt", "name": "BTC/USDT", "description": "Bitcoin / Tether", "market_type": "SPOT", "base_currency": "BTC", "counter_currency": "USDT", "trading": "Enabled", "base_decimals": 8, "counter_decimals": 0, "minimum_order_value": "10",
		}}}
	}
	if code, problem := s.verifyBitstamp(key, r); problem != "" {
		return Response{http.StatusForbidden, object{"status": "error", "reason": problem, "code": code}}
	}
	side, symbol, isOrder := strings.Cut(strings.Trim(strings.TrimPrefix(r.Path, "/api/v2/"), "/"), "/")
	switch {
	case r.Path == "/api/v2/account_balances/":
		return Response{http.StatusOK, list{object{"currency": "usdt", "total": "100000", "available": "100000", "reserved": "0"}}}
	case isOrder && (side == "buy" || side == "sell"):
		o := s.execute(Order{Exchange: "bitstamp", Symbol: symbol, Side: side, Quantity: r.Param("amount"), Price: r.Param("price"), ClientID: r.Param("client_order_id")})
		return Response{http.StatusOK, object{"id": o.id(), "datetime": time.Now().UTC().Format("2006-01-02 15:04:05.000000"), "type": "0", "price": o.Price, "amount": o.Quantity, "client_order_id": o.ClientID}}
	case r.Path == "/api/v2/cancel_order/":
		s.cancelOrdersByID("bitstamp", `"`+r.Param("id")+`"`)
		return Response{http.StatusOK, object{"id": r.Param("id"), "amount": "0", "price": "0", "type": 0}}
	case side == "open_orders":
		return Response{http.StatusOK, s.listOpen("bitstamp", func(o Order) any { return object{"currency_pair": o.Symbol, "id": o.id()} })}
	}
	return notFound(r)
}

// verifyBitstamp returns why Bitstamp refuses a private request, or "". A nonce is valid once.
func (s *Server) verifyBitstamp(key Key, r *Request) (code, problem string) {
	nonce, timestamp := r.Header.Get("X-Auth-Nonce"), r.Header.Get("X-Auth-Timestamp")
	message := r.Header.Get("X-Auth") + r.Method + r.Host + r.Path + r.Query + r.Header.Get("Content-Type") + nonce + timestamp + r.Header.Get("X-Auth-Version") + r.Body
	switch {
	case r.Header.Get("X-Auth") != "BITSTAMP "+key.ID:
		return "API0001", "API key not found"
	case r.Header.Get("X-Auth-Signature") != hex.EncodeToString(mac(sha256.New, []byte(key.Secret), message)):
		return "API0005", "Invalid signature"
	case !isRecentUnixTime(timestamp, time.Millisecond, 150*time.Second):
		return "API0017", "X-Auth-Timestamp header should be within 150 seconds of the server time"
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(nonce) != 36 || s.bitstampNonces[nonce] {
		return "API0013", "Invalid nonce"
	}
	s.bitstampNonces[nonce] = true
	return "", ""
}

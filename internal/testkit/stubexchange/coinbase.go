package stubexchange

import (
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// coinbase imitates the Advanced Trade API (docs.cdp.coinbase.com).
func coinbase() exchange {
	return exchange{name: "coinbase", hosts: []string{"api.coinbase.com"}, serve: serveCoinbase, sockets: coinbaseSockets(), instruments: []engine.Instrument{
		{Market: "spot", Symbol: "BTC-USDT", Base: "BTC", Quote: "USDT"}, {Market: "spot", Symbol: "ETH-USDT", Base: "ETH", Quote: "USDT"},
	}}
}

func serveCoinbase(s *Server, key Key, r *Request) Response {
	a := s.Account("coinbase")
	if symbol, isProduct := strings.CutPrefix(r.Path, "/api/v3/brokerage/market/products/"); isProduct {
		if price := a.Tickers("spot")[symbol]; price > 0 {
			return Response{http.StatusOK, object{"product_id": symbol, "price": decimal(price)}}
		}
		return Response{http.StatusNotFound, object{"error": "NOT_FOUND", "message": "ProductID is invalid"}}
	}
	switch r.Path {
	case "/api/v3/brokerage/market/products":
		if r.Param("product_type") == "FUTURE" {
			return Response{http.StatusOK, object{"products": list{}}}
		}
		return Response{http.StatusOK, object{"products": describeAll(a.Instruments(), func(i engine.Instrument) object {
			return object{
				"product_id": i.Symbol, "product_type": "SPOT", "base_currency_id": i.Base, "quote_currency_id": i.Quote,
				"base_increment": "0.00000001", "price_increment": "0.01", "base_min_size": "0.00000001", "quote_min_size": "1",
			}
		})}}
	case "/v2/currencies", "/v2/currencies/crypto", "/v2/exchange-rates":
		return Response{http.StatusOK, object{"data": list{}}}
	}
	if token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); !ok || !verifyCoinbaseJWT(key, token, r.Method+" "+r.Host+r.Path) {
		return Response{http.StatusUnauthorized, object{"error": "Unauthorized", "message": "Unauthorized"}}
	}
	switch r.Method + " " + r.Path {
	case "GET /api/v3/brokerage/transaction_summary":
		return Response{http.StatusOK, object{"fee_tier": object{"taker_fee_rate": "0.006", "maker_fee_rate": "0.004"}}}
	case "GET /api/v3/brokerage/key_permissions":
		return Response{http.StatusOK, object{"can_view": true, "can_trade": true, "can_transfer": false}}
	case "GET /api/v3/brokerage/accounts":
		return Response{http.StatusOK, object{"has_next": false, "accounts": list{object{
			"uuid": "1", "type": "ACCOUNT_TYPE_CRYPTO", "currency": "USDT", "available_balance": object{"value": "100000", "currency": "USDT"}, "hold": object{"value": "0", "currency": "USDT"},
		}}}}
	case "GET /v2/accounts":
		return Response{http.StatusOK, object{"pagination": object{}, "data": list{object{"id": "1", "type": "wallet", "currency": object{"code": "USDT"}, "balance": object{"amount": "100000", "currency": "USDT"}}}}}
	case "POST /api/v3/brokerage/orders":
		return placeCoinbaseOrder(a, r)
	case "POST /api/v3/brokerage/orders/batch_cancel":
		return Response{http.StatusOK, object{"results": describeAll(r.bodyFields().texts("order_ids"), func(id string) object {
			return object{"success": len(a.Cancel(engine.Filter{ID: cmp.Or(parseID(id), -1)})) > 0, "order_id": id}
		})}}
	case "GET /api/v3/brokerage/orders/historical/batch":
		since, _ := time.Parse(time.RFC3339, r.Param("start_date"))
		orders := a.Orders(engine.Filter{Symbol: r.Param("product_ids"), Match: func(o engine.Order) bool {
			return !o.Created.Before(since) && (o.IsOpen() || r.Param("order_status") != "OPEN")
		}})
		return Response{http.StatusOK, object{"orders": describeAll(orders, coinbaseOrder), "has_next": false}}
	}
	if o, found := a.Find(engine.Filter{ID: parseID(strings.TrimPrefix(r.Path, "/api/v3/brokerage/orders/historical/"))}); found {
		return Response{http.StatusOK, object{"order": coinbaseOrder(o)}}
	}
	return notFound(r)
}

// placeCoinbaseOrder places a limit order, a market order or a stop with a limit.
func placeCoinbaseOrder(a *engine.Account, r *Request) Response {
	f := r.bodyFields()
	o := engine.Order{Side: strings.ToLower(f.text("side")), ClientID: f.text("client_order_id"), FeeInQuote: true}
	for kind := range f.object("order_configuration") {
		sizes := f.object("order_configuration").object(kind)
		o.Qty, o.Money, o.Price = sizes.number("base_size"), sizes.number("quote_size"), sizes.number("limit_price")
		if o.Trigger = sizes.number("stop_price"); o.Trigger > 0 {
			o.When, o.LocksFunds = map[string]engine.Direction{"STOP_DIRECTION_STOP_UP": engine.Rises, "STOP_DIRECTION_STOP_DOWN": engine.Falls}[sizes.text("stop_direction")], true
		}
	}
	var err error
	if o.Instrument, err = a.Instrument("spot", f.text("product_id")); err == nil {
		o, err = a.Place(o)
	}
	if err != nil {
		return Response{http.StatusOK, object{"success": false, "error_response": object{"error": "UNKNOWN_FAILURE_REASON", "message": err.Error()}}}
	}
	return Response{http.StatusOK, object{"success": true, "success_response": coinbaseOrder(o)}}
}

func coinbaseOrder(o engine.Order) object {
	status := map[engine.Status]string{engine.Resting: "OPEN", engine.Waiting: "OPEN", engine.Filled: "FILLED"}[o.Status]
	return object{
		"order_id": strconv.Itoa(o.ID), "client_order_id": o.ClientID, "product_id": o.Symbol, "side": strings.ToUpper(o.Side),
		"status": cmp.Or(status, "CANCELLED"), "cumulative_quantity": decimal(o.Filled), "creation_time": o.Created.UTC(), // on a WebSocket
		"filled_size": decimal(o.Filled), "created_time": o.Created.UTC(),
	}
}

// verifyCoinbaseJWT reports whether a token is valid for a URI, which is empty on a WebSocket.
// The key's secret is an Ed25519 key: seed and public key in base64.
func verifyCoinbaseJWT(key Key, token, uri string) bool {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return false
	}
	var header struct{ Alg, Kid string }
	var claims struct {
		Sub, URI string
		URIs     []string
		Nbf, Exp int64
	}
	private, err := base64.StdEncoding.DecodeString(key.Secret)
	signature, signatureErr := base64.RawURLEncoding.DecodeString(parts[2])
	if err != nil || len(private) != ed25519.PrivateKeySize || signatureErr != nil || !decodeJWTPart(parts[0], &header) || !decodeJWTPart(parts[1], &claims) {
		return false
	}
	public := ed25519.PublicKey(private[ed25519.SeedSize:])
	from, until := time.Unix(claims.Nbf, 0), time.Unix(claims.Exp, 0)
	return ed25519.Verify(public, []byte(parts[0]+"."+parts[1]), signature) && header.Alg == "EdDSA" && header.Kid == key.ID && claims.Sub == key.ID &&
		slices.Contains(append(claims.URIs, claims.URI), uri) &&
		isRecent(from, 2*time.Minute) && time.Now().Before(until) && until.Sub(from) <= 2*time.Minute
}

// decodeJWTPart decodes the header or the claims of a JWT.
func decodeJWTPart(text string, into any) bool {
	decoded, err := base64.RawURLEncoding.DecodeString(text)
	return err == nil && json.Unmarshal(decoded, into) == nil
}

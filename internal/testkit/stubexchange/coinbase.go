package stubexchange

import (
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// coinbase imitates the Advanced Trade API on spot
// (docs.cdp.coinbase.com, github.com/coinbase/coinbase-advanced-py, and the examples in ccxt).
func coinbase() exchange {
	return exchange{name: "coinbase", hosts: []string{"api.coinbase.com"}, serve: serveCoinbase, sockets: coinbaseSockets(), instruments: []engine.Instrument{
		{Market: "spot", Symbol: "BTC-USDT", Base: "BTC", Quote: "USDT"}, {Market: "spot", Symbol: "ETH-USDT", Base: "ETH", Quote: "USDT"},
	}}
}

// The terms of all products.
const (
	coinbaseStep, coinbaseTick         = 1e-8, 0.01
	coinbaseTakerFee, coinbaseMakerFee = 0.006, 0.004
)

func serveCoinbase(s *Server, key Key, r *Request) Response {
	a := s.Account("coinbase")
	if answer, isPublic := serveCoinbasePublic(a, r); isPublic {
		return answer
	}
	if token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); !ok || !verifyCoinbaseJWT(key, token, r.Method+" "+r.Host+r.Path) {
		return coinbaseError(http.StatusUnauthorized, "Unauthorized")
	}
	switch r.Method + " " + r.Path {
	case "GET /api/v3/brokerage/transaction_summary":
		fees := object{"taker_fee_rate": decimal(coinbaseTakerFee), "maker_fee_rate": decimal(coinbaseMakerFee)}
		return Response{http.StatusOK, object{"fee_tier": fees}}
	case "GET /api/v3/brokerage/key_permissions":
		return Response{http.StatusOK, object{
			"can_view": true, "can_trade": true, "can_transfer": false,
			"portfolio_uuid": strconv.Itoa(userID(a)), "portfolio_type": "DEFAULT",
		}}
	case "GET /api/v3/brokerage/accounts":
		return coinbasePage("accounts", a.Balances(""), r.queryFields(), coinbaseAccount)
	case "GET /v2/accounts":
		return Response{http.StatusOK, object{"pagination": object{}, "data": describeAll(a.Balances(""), func(b engine.Balance) object {
			balance := object{"amount": decimal(b.Total), "currency": b.Asset}
			return object{"id": b.Asset, "type": "wallet", "currency": object{"code": b.Asset}, "balance": balance}
		})}}
	case "POST /api/v3/brokerage/orders":
		return placeCoinbaseOrder(a, r.bodyFields())
	case "POST /api/v3/brokerage/orders/edit":
		return editCoinbaseOrder(a, r.bodyFields())
	case "POST /api/v3/brokerage/orders/batch_cancel":
		return Response{http.StatusOK, object{"results": describeAll(r.bodyFields().texts("order_ids"), func(id string) object {
			if len(a.Cancel(engine.Filter{ID: cmp.Or(parseID(id), -1)})) == 0 {
				return object{"success": false, "failure_reason": "UNKNOWN_CANCEL_ORDER", "order_id": id}
			}
			return object{"success": true, "failure_reason": "UNKNOWN_CANCEL_FAILURE_REASON", "order_id": id}
		})}}
	case "GET /api/v3/brokerage/orders/historical/batch":
		return coinbasePage("orders", listCoinbaseOrders(a, r), r.queryFields(), coinbaseOrder)
	}
	id, isLookup := strings.CutPrefix(r.Path, "/api/v3/brokerage/orders/historical/")
	if !isLookup || id == "fills" {
		return notFound(r)
	}
	if o, found := a.Find(engine.Filter{ID: parseID(id)}); found {
		return Response{http.StatusOK, object{"order": coinbaseOrder(withStopOfBracket(a, o))}}
	}
	return coinbaseError(http.StatusNotFound, "NOT_FOUND")
}

func serveCoinbasePublic(a *engine.Account, r *Request) (answer Response, isPublic bool) {
	describe := func(i engine.Instrument) object { return coinbaseProduct(i, a.Price(i), a.ListedRules(i)) }
	if symbol, isProduct := strings.CutPrefix(r.Path, "/api/v3/brokerage/market/products/"); isProduct {
		if i, err := a.Instrument("spot", symbol); err == nil && a.Price(i) > 0 {
			return Response{http.StatusOK, describe(i)}, true
		}
		return coinbaseError(http.StatusNotFound, "NOT_FOUND"), true
	}
	switch r.Path {
	case "/api/v3/brokerage/market/products":
		if r.Param("product_type") == "FUTURE" {
			return Response{http.StatusOK, object{"products": list{}}}, true
		}
		return Response{http.StatusOK, object{"products": describeAll(a.Instruments(), describe)}}, true
	case "/v2/currencies", "/v2/currencies/crypto", "/v2/exchange-rates":
		return Response{http.StatusOK, object{"data": list{}}}, true
	}
	return Response{}, false
}

func coinbaseProduct(i engine.Instrument, price float64, r engine.Rules) object {
	return object{
		"product_id": i.Symbol, "product_type": "SPOT", "base_currency_id": i.Base, "quote_currency_id": i.Quote, "price": decimal(price),
		"base_increment": decimal(coinbaseStep), "price_increment": decimal(coinbaseTick), "quote_increment": "0.01",
		"base_min_size": decimal(cmp.Or(r.MinQty, coinbaseStep)), "base_max_size": decimal(cmp.Or(r.MaxLimitQty, 3400)),
		"quote_min_size": decimal(cmp.Or(r.MinValue, 1)), "quote_max_size": decimal(cmp.Or(r.MaxLimitValue, 150e6)),
		"limit_only": r.Status == engine.OnlyLimit, "post_only": r.Status == engine.OnlyPost, "cancel_only": r.Status == engine.OnlyCancel,
		"trading_disabled": r.Status == engine.Halted, "status": "online",
	}
}

func coinbaseAccount(b engine.Balance) object {
	return object{
		"uuid": b.Asset, "type": "ACCOUNT_TYPE_CRYPTO", "currency": b.Asset,
		"available_balance": object{"value": decimal(b.Free), "currency": b.Asset},
		"hold":              object{"value": decimal(b.Locked), "currency": b.Asset},
	}
}

// listCoinbaseOrders returns the selected orders, the newest first.
func listCoinbaseOrders(a *engine.Account, r *Request) []engine.Order {
	query, _ := url.ParseQuery(r.Query) // like the exchange, it ignores malformed parameters
	since, _ := time.Parse(time.RFC3339, query.Get("start_date"))
	products, statuses := append(query["product_ids"], query["product_id"]...), query["order_status"]
	allows := func(wanted []string, value string) bool { return len(wanted) == 0 || slices.Contains(wanted, value) }
	orders := slices.DeleteFunc(a.Listed(engine.Filter{Since: since}), func(o engine.Order) bool {
		return isStopOfBracket(o) || !allows(products, o.Symbol)
	})
	for i := range orders {
		orders[i] = withStopOfBracket(a, orders[i])
	}
	slices.Reverse(orders)
	return slices.DeleteFunc(orders, func(o engine.Order) bool { return !allows(statuses, coinbaseStatus(o)) })
}

// coinbasePage returns one page of a list. Its cursor is the number of earlier items.
func coinbasePage[T any](name string, items []T, f fields, describe func(T) object) Response {
	skipped := f.count("cursor", 0, len(items))
	page, hasMore := firstPage(items[skipped:], f.count("limit", 49, 250))
	cursor := ""
	if hasMore {
		cursor = strconv.Itoa(skipped + len(page))
	}
	return Response{http.StatusOK, object{name: describeAll(page, describe), "has_next": hasMore, "cursor": cursor}}
}

func coinbaseError(status int, name string) Response {
	return Response{status, object{"error": name, "message": name}}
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

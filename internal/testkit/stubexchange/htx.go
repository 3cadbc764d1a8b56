package stubexchange

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// htx imitates the spot API (huobiapi.github.io/docs/spot/v1).
func htx() exchange {
	return exchange{hosts: []string{"api.huobi.pro", "api.hbdm.com", "api.hbdm.vn"}, serve: serveHTX}
}

func serveHTX(s *Server, key Key, r *Request) Response {
	switch r.Path {
	case "/v1/common/symbols":
		return htxData(list{object{
			"symbol": "btcusdt", "base-currency": "btc", "quote-currency": "usdt", "state": "online", "price-precision": 2, "amount-precision": 6, "value-precision": 8, "min-order-amt": 0.00001, "min-order-value": 10,
		}})
	case "/v2/reference/currencies":
		return Response{http.StatusOK, object{"code": 200, "data": list{}}}
	}
	if r.Host != "api.huobi.pro" {
		return htxData(list{object{"symbol": "BTC", "contract_code": "BTC-USD", "contract_size": 100, "price_tick": 0.1, "contract_status": 1}})
	}
	if code, problem := verifyHTX(key, r); problem != "" {
		return Response{http.StatusOK, object{"status": "error", "err-code": code, "err-msg": problem, "data": nil}}
	}
	switch r.Method + " " + r.Path {
	case "GET /v1/account/accounts":
		return htxData(list{object{"id": 1, "type": "spot", "subtype": "", "state": "working"}})
	case "GET /v1/account/accounts/1/balance":
		return htxData(object{"id": 1, "type": "spot", "list": list{object{"currency": "usdt", "type": "trade", "balance": "100000"}, object{"currency": "usdt", "type": "frozen", "balance": "0"}}})
	case "POST /v1/order/orders/place":
		side, _, _ := strings.Cut(r.Param("type"), "-")
		o := s.execute(Order{Exchange: "htx", Symbol: r.Param("symbol"), Side: side, Quantity: r.Param("amount"), Price: r.Param("price"), ClientID: r.Param("client-order-id")})
		return htxData(o.id())
	case "GET /v1/order/openOrders":
		return htxData(list{})
	}
	if strings.HasSuffix(r.Path, "/submitcancel") {
		return htxData("1")
	}
	return notFound(r)
}

func htxData(data any) Response { return Response{http.StatusOK, object{"status": "ok", "data": data}} }

// verifyHTX returns why HTX refuses a private request, or "". HTX signs the sorted parameters of the query, but not the body.
func verifyHTX(key Key, r *Request) (code, problem string) {
	query, err := url.ParseQuery(r.Query)
	signature := query.Get("Signature")
	query.Del("Signature")
	sorted := strings.ReplaceAll(query.Encode(), "+", "%20")
	sent, timeErr := time.Parse("2006-01-02T15:04:05", query.Get("Timestamp"))
	switch {
	case query.Get("AccessKeyId") != key.ID:
		return "api-signature-not-valid", "Incorrect Access key [Access key错误]"
	case timeErr != nil || !isRecent(sent, 5*time.Minute):
		return "api-signature-check-failed", "Timestamp is not valid"
	case err != nil || signature != base64.StdEncoding.EncodeToString(mac(sha256.New, []byte(key.Secret), strings.Join([]string{r.Method, r.Host, r.Path, sorted}, "\n"))):
		return "api-signature-not-valid", "Signature not valid: Verification failure"
	}
	return "", ""
}

package broker_test

import (
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"warder/daemon/exchange/wire"
)

// derivativesExchanges returns the signing schemes of exchanges that mainly trade derivatives.
func derivativesExchanges() []exchange {
	return []exchange{
		// BingX signs the parameters before they are percent-encoded (bingx-api.github.io/docs). The documentation does not say that they
		// must be in the query, so the tests assume that BingX joins query and body.
		{profile: "bingx", scheme: "params", requests: []wire.Request{getRequest("open-api.bingx.com/openApi/spot/v1/trade/openOrders?symbol=BTC-USDT"), postRequest("open-api.bingx.com/openApi/spot/v1/trade/order?symbol=BTC-USDT&side=BUY&type=LIMIT&quantity=1&price=1", "", "")},
			verify: verifyBinance(func(message, signature string, _ privateKeys) bool {
				decoded, err := url.PathUnescape(message)
				return err == nil && signature == hex.EncodeToString(computeHMAC(sha256.New, testSecret, decoded))
			})},
		// A JSON body has the same signature as a query with the same parameters. So anyone who has the signed request can send them to another
		// endpoint.
		{profile: "bingx", scheme: "json", requests: []wire.Request{postRequest("open-api.bingx.com/openApi/subAccount/v1/create", "json", `{"subAccountString":"abc","timestamp":`+nonce+`}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				body := parseObject(s.original.body)
				var pairs []string
				for _, name := range slices.Sorted(mapKeys(body)) {
					if name != "signature" {
						pairs = append(pairs, name+"="+fmt.Sprint(body[name]))
					}
				}
				return body["signature"] == hex.EncodeToString(computeHMAC(sha256.New, testSecret, strings.Join(pairs, "&")))
			}},
		{profile: "apex", scheme: "get", requests: []wire.Request{getRequest("omni.apex.exchange/api/v3/history-orders?symbol=BTC-USDT")}, verify: verifyApeX},
		{profile: "apex", scheme: "post", requests: []wire.Request{postRequest("omni.apex.exchange/api/v3/order", "form", "symbol=BTC-USDT&side=BUY&type=LIMIT&size=1&price=1")}, verify: verifyApeX},
		// Phemex signs path + query + expiry + body (phemex-docs.github.io). The method is not signed.
		{profile: "phemex", scheme: "expiry", requests: []wire.Request{getRequest("api.phemex.com/spot/orders?symbol=sBTCUSDT"), postRequest("api.phemex.com/g-orders", "json", `{"symbol":"BTCUSDT","side":"Buy","ordType":"Limit","posSide":"Merged","orderQtyRq":"1","priceRp":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("x-phemex-request-signature") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, s.path+s.query+s.get("x-phemex-request-expiry")+s.bodyAsRead()))
			}},
		// BloFin signs path with query + method + timestamp + nonce + body. The signature is the base64 form of the HMAC's hexadecimal text
		// (docs.blofin.com/index.html#authentication).
		{profile: "blofin", scheme: "v1", requests: []wire.Request{getRequest("openapi.blofin.com/api/v1/trade/orders-pending?instId=BTC-USDT"), postRequest("openapi.blofin.com/api/v1/trade/order", "json", `{"instId":"BTC-USDT","marginMode":"cross","side":"buy","orderType":"limit","price":"1","size":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				message := s.target() + s.method + s.get("ACCESS-TIMESTAMP") + s.get("ACCESS-NONCE") + s.bodyAsRead()
				return s.get("ACCESS-SIGN") == b64([]byte(hex.EncodeToString(computeHMAC(sha256.New, testSecret, message))))
			}},
		{profile: "woo", scheme: "v3", requests: []wire.Request{getRequest("api.woox.io/v3/trade/orders?symbol=SPOT_BTC_USDT"), postRequest("api.woox.io/v3/trade/order", "json", `{"symbol":"SPOT_BTC_USDT","side":"BUY","type":"LIMIT","price":"1","quantity":"1"}`)}, verify: verifyWOO},
		{profile: "woo", scheme: "v1", requests: []wire.Request{getRequest("api.woox.io/v1/orders?symbol=SPOT_BTC_USDT&size=1"), postRequest("api.woox.io/v1/order", "form", "symbol=SPOT_BTC_USDT&side=BUY&order_type=LIMIT&order_price=1&order_quantity=1")}, verify: verifyWOOv1},
		{profile: "xt", scheme: "v4", requests: []wire.Request{getRequest("sapi.xt.com/v4/open-order?symbol=btc_usdt&bizType=SPOT"), postRequest("sapi.xt.com/v4/order", "json", `{"symbol":"btc_usdt","side":"BUY","type":"LIMIT","timeInForce":"GTC","bizType":"SPOT","price":1,"quantity":1}`)},
			verify: func(s receivedRequest, k privateKeys) bool {
				return verifyXT(s, "xt-validate-algorithms="+s.get("xt-validate-algorithms")+"&xt-validate-appkey="+s.get("xt-validate-appkey")+
					"&xt-validate-recvwindow="+s.get("xt-validate-recvwindow")+"&xt-validate-timestamp="+s.get("xt-validate-timestamp")+"#"+s.method, k)
			}},
		{profile: "xt", scheme: "futures", requests: []wire.Request{getRequest("fapi.xt.com/future/trade/v1/order/list?symbol=btc_usdt&size=1"), postRequest("fapi.xt.com/future/trade/v1/order/create", "json", `{"symbol":"btc_usdt","orderSide":"BUY","orderType":"LIMIT","positionSide":"LONG","price":1,"origQty":1}`)},
			verify: func(s receivedRequest, k privateKeys) bool {
				return verifyXT(s, "xt-validate-appkey="+s.get("xt-validate-appkey")+"&xt-validate-timestamp="+s.get("xt-validate-timestamp"), k)
			}},
		// Deepcoin signs timestamp + METHOD + path with query + body (deepcoin.com/docs/authentication).
		{profile: "deepcoin", scheme: "v1", requests: []wire.Request{getRequest("api.deepcoin.com/deepcoin/trade/fills?instType=SPOT&instId=BTC-USDT"), postRequest("api.deepcoin.com/deepcoin/trade/order", "json", `{"instId":"BTC-USDT","tdMode":"cash","side":"buy","ordType":"limit","px":"1","sz":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("DC-ACCESS-SIGN") == b64(computeHMAC(sha256.New, testSecret, s.get("DC-ACCESS-TIMESTAMP")+s.method+s.target()+s.bodyAsRead()))
			}},
		// Delta signs METHOD + timestamp + path + query with "?" + body (docs.delta.exchange/#authentication).
		{profile: "delta", scheme: "v2", requests: []wire.Request{getRequest("api.delta.exchange/v2/orders?product_ids=27&page_size=1"), postRequest("api.delta.exchange/v2/orders", "json", `{"product_id":27,"side":"buy","order_type":"limit_order","limit_price":"1","size":1}`)},
			verify: func(s receivedRequest, k privateKeys) bool {
				return verifyHMACInHex(s.method+s.get("timestamp")+s.target()+s.bodyAsRead(), s.get("signature"), k)
			}},
		// BTSE signs path + nonce + body, where the path begins after the product's name (docs.btse.com/signed-request-walkthrough).
		{profile: "btse", scheme: "nonce", requests: []wire.Request{getRequest("api.btse.com/spot/api/v4/trade/orders?symbol=BTC-USD"), postRequest("api.btse.com/futures/api/v3/trade/orders", "json", `{"symbol":"BTC-PERP","orderSide":"BUY","orderType":"LIMIT","orderPrice":1,"orderSize":1}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("request-sign") == hex.EncodeToString(computeHMAC(sha512.New384, testSecret, s.path[strings.Index(s.path, "/api"):]+s.get("request-nonce")+s.bodyAsRead()))
			}},
		// BYDFi signs the key + timestamp + query + body, without separators. This is how ccxt signs; no documentation of it was found.
		{profile: "bydfi", scheme: "params", requests: []wire.Request{getRequest("api.bydfi.com/api/v1/fapi/trade/open_order?symbol=BTC-USDT&wallet=W001"), postRequest("api.bydfi.com/api/v1/fapi/trade/place_order", "json", `{"wallet":"W001","symbol":"BTC-USDT","side":"BUY","type":"LIMIT","price":"1","quantity":"1"}`)},
			verify: func(s receivedRequest, k privateKeys) bool {
				return verifyHMACInHex(testKey+s.get("X-API-TIMESTAMP")+s.query+s.bodyAsRead(), s.get("X-API-SIGNATURE"), k)
			}},
	}
}

// verifyWOO verifies a signed request as WOO X does. In v3, it signs timestamp + method + path with query + body
// (developer.woox.io/api-reference/guide).
func verifyWOO(s receivedRequest, k privateKeys) bool {
	if strings.HasPrefix(s.path, "/v1/") {
		return verifyWOOv1(s, k)
	}
	return verifyHMACInHex(s.get("x-api-timestamp")+s.method+s.target()+s.bodyAsRead(), s.get("x-api-signature"), k)
}

// verifyWOOv1 verifies a signature of the old API. It covers only the sorted parameters and the timestamp (docs.woo.org).
func verifyWOOv1(s receivedRequest, k privateKeys) bool {
	return verifyHMACInHex(sortParams(strings.Trim(s.query+"&"+s.bodyAsRead(), "&"))+"|"+s.get("x-api-timestamp"), s.get("x-api-signature"), k)
}

// withdrawAtWOO returns a request to the old API with the same signed text.
func withdrawAtWOO(s receivedRequest) receivedRequest {
	body, _, _ := strings.Cut(s.get("x-api-timestamp")+s.method+s.target(), "|")
	s.method, s.path, s.query, s.hasQuery, s.body = "POST", "/v1/asset/internal_withdraw", "", false, body
	return s
}

// verifyXT verifies a signed request as XT does. XT signs headers#METHOD#path#query#body, with the sorted and decoded query, and without the
// parts that are empty. The futures API leaves out the method (doc.xt.com, "Signature generation").
func verifyXT(s receivedRequest, begin string, k privateKeys) bool {
	parts := []string{begin, s.path}
	if s.query != "" {
		parts = append(parts, sortDecoded(s.query))
	}
	if body := s.bodyAsRead(); strings.HasPrefix(body, "{") {
		parts = append(parts, body)
	} else if body != "" {
		parts = append(parts, sortDecoded(body))
	}
	return verifyHMACInHex(strings.Join(parts, "#"), s.get("xt-validate-signature"), k)
}

// sortDecoded returns the parameters sorted and without percent escapes. Each has the form name=value.
func sortDecoded(params string) string {
	pairs := strings.Split(params, "&")
	for i := range pairs {
		name, value, _ := strings.Cut(pairs[i], "=")
		pairs[i] = name + "=" + value
	}
	decoded, _ := url.PathUnescape(sortParams(strings.Join(pairs, "&")))
	return decoded
}

// splitBloFin returns another request to BloFin with the same signed text, which begins at the given text in the query or the nonce.
func splitBloFin(method string) func(receivedRequest) receivedRequest {
	return func(s receivedRequest) receivedRequest {
		signed := s.query + s.method + s.get("ACCESS-TIMESTAMP") + s.get("ACCESS-NONCE") + s.body
		query, rest, _ := strings.Cut(signed, method)
		nonce, body, _ := strings.Cut(rest[13:], "{")
		s.header = s.header.Clone()
		s.header.Set("ACCESS-TIMESTAMP", rest[:13])
		s.header.Set("ACCESS-NONCE", nonce)
		s.method, s.query, s.body = method, query, "{"+body
		return s
	}
}

func withNonce(r wire.Request, value string) wire.Request {
	r.Header = http.Header{"Access-Nonce": {value}}
	return r
}

// verifyApeX verifies a signed request as ApeX does. ApeX signs timestamp + method + path + the parameters: of a GET those in the query, and
// otherwise those in the body, sorted by name. The key is the base64 form of the secret (api-docs.omni.apex.exchange). The documentation does
// not exclude a query in a POST.
func verifyApeX(s receivedRequest, _ privateKeys) bool {
	message := s.get("APEX-TIMESTAMP") + s.method + s.path + sortParams(s.body)
	if s.method == "GET" {
		message = s.get("APEX-TIMESTAMP") + s.method + s.target()
	}
	return s.get("APEX-SIGNATURE") == b64(computeHMAC(sha256.New, b64([]byte(testSecret)), message))
}

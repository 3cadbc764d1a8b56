package broker_test

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"warder/daemon/exchange/wire"
)

// asianExchanges returns the signing schemes of exchanges in Japan, Korea and other countries of Asia.
func asianExchanges() []exchange {
	bitbank := []wire.Request{getRequest("api.bitbank.cc/v1/user/spot/active_orders?pair=btc_jpy"), postRequest("api.bitbank.cc/v1/user/spot/order", "json", `{"pair":"btc_jpy","side":"buy","type":"limit","amount":"1","price":"1"}`)}
	bitbankNonce := slices.Clone(bitbank)
	for i := range bitbankNonce {
		bitbankNonce[i].Header = maps.Clone(bitbank[i].Header)
		if bitbankNonce[i].Header == nil {
			bitbankNonce[i].Header = http.Header{}
		}
		bitbankNonce[i].Header.Set("ACCESS-NONCE", nonce)
	}
	return []exchange{
		// bitbank signs the path with the query of a GET, or only the body of a POST
		// (github.com/bitbankinc/bitbank-api-docs/blob/master/rest-api.md). There are no other methods.
		{profile: "bitbank", scheme: "time-window", requests: bitbank, verify: verifyBitbank("ACCESS-REQUEST-TIME", "ACCESS-TIME-WINDOW")},
		{profile: "bitbank", scheme: "nonce", requests: bitbankNonce, verify: verifyBitbank("ACCESS-NONCE")},
		// BigONE wants a JWT with the key and the time (open.bigone.com/docs/guides/authentication).
		{profile: "bigone", scheme: "jwt", requests: []wire.Request{getRequest("big.one/api/v3/viewer/accounts"), postRequest("big.one/api/v3/viewer/orders", "json", `{"asset_pair_name":"BTC-USDT","side":"BID","type":"LIMIT","amount":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				claims, ok := verifyHS256(s)
				return ok && claims["type"] == "OpenAPIV2" && claims["sub"] == testKey && claims["nonce"] != nil
			}},
		// Bithumb wants a JWT with the SHA-512 hash of the query, or of the JSON body written as a query
		// (apidocs.bithumb.com/docs/인증-헤더-만들기). The JWT does not name the method and the path.
		{profile: "bithumb", scheme: "jwt", requests: []wire.Request{getRequest("api.bithumb.com/v2/orders/pending?market=KRW-BTC"), postRequest("api.bithumb.com/v2/orders", "json", `{"market":"KRW-BTC","side":"bid","order_type":"limit","volume":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return verifyQueryHash(s, strings.Trim(s.query+"&"+membersAsQuery(s.bodyAsRead(), url.QueryEscape), "&"))
			}},
		// Bithumb's API 1 signs path, body and nonce, with zero bytes between them
		// (apidocs.bithumb.com/v1.2.0/docs/인증-헤더-만들기). It accepts only POST.
		{profile: "bithumb", scheme: "v1", requests: []wire.Request{postRequest("api.bithumb.com/info/balance", "form", "endpoint=%2Finfo%2Fbalance&currency=BTC")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				message := strings.Join([]string{s.path, s.body, s.get("Api-Nonce")}, "\x00")
				return s.method == "POST" && s.get("Api-Sign") == b64([]byte(hex.EncodeToString(computeHMAC(sha512.New, testSecret, message))))
			}},
		// BitoPro signs the header X-BITOPRO-PAYLOAD (github.com/bitoex/bitopro-offical-api-docs). The documentation does not say that it compares
		// the header with the body.
		{profile: "bitopro", scheme: "nonce", requests: []wire.Request{getRequest("api.bitopro.com/v3/accounts/balance"), {Method: "DELETE", URL: "https://api.bitopro.com/v3/orders/btc_twd/1"}}, verify: verifyBitoPro},
		{profile: "bitopro", scheme: "body", requests: []wire.Request{postRequest("api.bitopro.com/v3/orders/btc_twd", "json", `{"action":"BUY","type":"LIMIT","amount":"1","price":"1"}`)}, verify: verifyBitoPro},
		// Upbit wants a JWT with the SHA-512 hash of the decoded query, or of the JSON body written as a query
		// (docs.upbit.com/kr/reference/auth). The JWT does not name the method and the path.
		{profile: "upbit", scheme: "jwt", requests: []wire.Request{getRequest("api.upbit.com/v1/orders/open?market=KRW-BTC"), postRequest("api.upbit.com/v1/orders", "json", `{"market":"KRW-BTC","side":"bid","ord_type":"limit","volume":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				query, err := url.PathUnescape(s.query)
				return err == nil && verifyQueryHash(s, strings.Trim(query+"&"+membersAsQuery(s.bodyAsRead(), strings.Clone), "&"))
			}},
		// bitFlyer signs timestamp + method + path with query + body (lightning.bitflyer.com/docs#authentication).
		{profile: "bitflyer", scheme: "v1", requests: []wire.Request{getRequest("api.bitflyer.com/v1/me/getchildorders?product_code=BTC_JPY"), postRequest("api.bitflyer.com/v1/me/sendchildorder", "json", `{"product_code":"BTC_JPY","child_order_type":"LIMIT","side":"BUY","price":1,"size":1}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("ACCESS-SIGN") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, s.get("ACCESS-TIMESTAMP")+s.method+s.target()+s.bodyAsRead()))
			}},
		{profile: "coincheck", scheme: "v1", requests: []wire.Request{getRequest("coincheck.com/api/withdraws?limit=25"), postRequest("coincheck.com/api/exchange/orders", "form", "pair=btc_jpy&order_type=buy&rate=1&amount=1")},
			verify: verifyNonceURLBody("ACCESS-")}, // coincheck.com/documents/exchange/api
		// Coinone signs the header X-COINONE-PAYLOAD, and accepts only POST (docs.coinone.co.kr/docs/about-private-api). The documentation
		// does not say that it compares the header with the body.
		{profile: "coinone", scheme: "v2.1", requests: []wire.Request{postRequest("api.coinone.co.kr/v2.1/order", "json", `{"quote_currency":"KRW","target_currency":"BTC","type":"LIMIT","side":"BUY","price":"1","qty":"1"}`)}, verify: verifyCoinone},
		{profile: "coinone", scheme: "v2", requests: []wire.Request{postRequest("api.coinone.co.kr/v2/order/limit_buy", "json", `{"currency":"btc","price":1,"qty":1}`)}, verify: verifyCoinone},
		// Cryptomus signs the MD5 hash of the body in base64 and the API key (doc.cryptomus.com/personal/general/request-format).
		{profile: "cryptomus", scheme: "md5", requests: []wire.Request{getRequest("api.cryptomus.com/v2/user-api/exchange/orders?market=BTC_USDT"), postRequest("api.cryptomus.com/v2/user-api/exchange/orders", "json", `{"market":"BTC_USDT","direction":"buy","quantity":"1","price":1}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				sum := md5.Sum([]byte(b64([]byte(s.bodyAsRead())) + testSecret))
				return s.get("sign") == hex.EncodeToString(sum[:])
			}},
		// Indodax signs the query and the body, without a separator between them, and accepts only POST
		// (github.com/btcid/indodax-official-api-docs/blob/master/Private-RestAPI.md).
		{profile: "indodax", scheme: "form", requests: []wire.Request{postRequest("indodax.com/tapi", "form", "method=trade&pair=btc_idr&type=sell&price=1&btc=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.method == "POST" && s.get("Sign") == hex.EncodeToString(computeHMAC(sha512.New, testSecret, s.query+s.body))
			}},
		// LATOKEN signs method + path + parameters, which are the query, or the JSON body written as a query (api.latoken.com).
		{profile: "latoken", scheme: "v2", requests: []wire.Request{getRequest("api.latoken.com/v2/auth/trade?page=1&size=10"), postRequest("api.latoken.com/v2/auth/order/place", "json", `{"baseCurrency":"BTC","quoteCurrency":"USDT","side":"BUY","condition":"GTC","type":"LIMIT","quantity":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				message := s.method + s.path + strings.Trim(s.query+"&"+membersAsQuery(s.bodyAsRead(), url.QueryEscape), "&")
				return s.get("X-LA-SIGNATURE") == hex.EncodeToString(computeHMAC(sha512.New, testSecret, message))
			}},
		// LBank signs the upper-case MD5 hash of all parameters and three headers, sorted by name (www.lbank.com/docs/index.html). The
		// documentation does not exclude parameters in the query.
		{profile: "lbank", scheme: "hmac", requests: []wire.Request{postRequest("api.lbank.info/v2/supplement/create_order.do", "form", "symbol=btc_usdt&type=buy&price=1&amount=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				params, signature := removeParam(strings.Trim(s.query+"&"+s.bodyAsRead(), "&"), "sign")
				for _, name := range []string{"timestamp", "signature_method", "echostr"} {
					params += "&" + name + "=" + s.get(name)
				}
				sum := md5.Sum([]byte(sortParams(params)))
				return signature == hex.EncodeToString(computeHMAC(sha256.New, testSecret, strings.ToUpper(hex.EncodeToString(sum[:]))))
			}},
		// Mercado Bitcoin signs path + "?" + body, and accepts only POST (www.mercadobitcoin.com.br/trade-api).
		{profile: "mercado-bitcoin", scheme: "tapi", requests: []wire.Request{postRequest("www.mercadobitcoin.net/tapi/v3/", "form", "tapi_method=place_buy_order&tapi_nonce="+nonce+"&coin_pair=BTC-BRL&quantity=1&limit_price=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.method == "POST" && s.get("TAPI-MAC") == hex.EncodeToString(computeHMAC(sha512.New, testSecret, s.path+"?"+s.body))
			}},
		// Mudrex requires only the API secret (docs.trade.mudrex.com/docs/authentication-rate-limits).
		{profile: "mudrex", scheme: "header", field: "api_key", requests: []wire.Request{getRequest("trade.mudrex.com/fapi/v1/futures/orders"), postRequest("trade.mudrex.com/fapi/v1/futures/BTCUSDT/order?is_symbol=1", "json", `{"leverage":"1","quantity":"1","order_price":"1","order_type":"LONG","trigger_type":"LIMIT"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool { return s.get("X-Authentication") == testKey }},
		// Zaif signs the body (techbureau-api-document.readthedocs.io/ja/latest/trade/1_common.html). It accepts only POST.
		{profile: "zaif", scheme: "form", requests: []wire.Request{postRequest("api.zaif.jp/tapi", "form", "method=trade&nonce="+nonce+"&currency_pair=btc_jpy&action=bid&amount=1&price=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.method == "POST" && s.get("Sign") == hex.EncodeToString(computeHMAC(sha512.New, testSecret, s.body))
			}},
		// ZebPay signs the query of a GET or DELETE, and otherwise the body (build.zebpay.com/Home/KeyManagement). For futures, a DELETE has a
		// body too.
		{profile: "zebpay", scheme: "query", requests: []wire.Request{getRequest("sapi.zebpay.com/api/v2/ex/orders?symbol=BTC-INR")}, verify: verifyZebPay},
		{profile: "zebpay", scheme: "body", requests: []wire.Request{postRequest("sapi.zebpay.com/api/v2/ex/orders", "json", `{"symbol":"BTC-INR","side":"BUY","type":"LIMIT","amount":"1","price":"1"}`)}, verify: verifyZebPay},
	}
}

// verifyNonceURLBody returns the check of exchanges that sign nonce + URL + body. Their documentation does not exclude other methods. So anyone
// who has a signed request can send the beginning of its URL, with the rest as the body. The names of the headers begin with prefix.
func verifyNonceURLBody(prefix string) func(receivedRequest, privateKeys) bool {
	accepts := func(s receivedRequest) bool {
		message := s.get(prefix+"Nonce") + "https://" + s.host + s.target() + s.bodyAsRead()
		return s.get(prefix+"Signature") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, message))
	}
	return func(s receivedRequest, _ privateKeys) bool {
		return accepts(s) || accepts(*s.original) && strings.HasPrefix(s.original.host+s.original.target(), s.host+s.path)
	}
}

func verifyZebPay(s receivedRequest, _ privateKeys) bool {
	payload := s.bodyAsRead()
	if s.method == "GET" || s.method == "DELETE" && payload == "" {
		payload = s.query
	}
	return s.get("X-AUTH-SIGNATURE") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, payload))
}

// verifyBitbank returns a function that verifies a request to bitbank. The signed text begins with these headers.
func verifyBitbank(headers ...string) func(receivedRequest, privateKeys) bool {
	return func(s receivedRequest, _ privateKeys) bool {
		var message string
		for _, name := range headers {
			message += s.get(name)
		}
		if s.method == "GET" {
			message += s.target()
		} else {
			message += s.body
		}
		known := s.method == "GET" || s.method == "POST" && parseObject(s.body) != nil
		return known && s.get("ACCESS-SIGNATURE") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, message))
	}
}

func verifyBitoPro(s receivedRequest, _ privateKeys) bool {
	return s.get("X-BITOPRO-SIGNATURE") == hex.EncodeToString(computeHMAC(sha512.New384, testSecret, s.get("X-BITOPRO-PAYLOAD")))
}

func verifyCoinone(s receivedRequest, _ privateKeys) bool {
	payload := s.get("X-COINONE-PAYLOAD")
	text, err := base64.StdEncoding.DecodeString(payload)
	return err == nil && s.method == "POST" && parseObject(string(text))["access_token"] == testKey &&
		s.get("X-COINONE-SIGNATURE") == hex.EncodeToString(computeHMAC(sha512.New, strings.ToUpper(testSecret), payload))
}

// verifyQueryHash verifies a JWT that contains the hash of a request's parameters.
func verifyQueryHash(s receivedRequest, params string) bool {
	claims, ok := verifyHS256(s)
	if params == "" {
		return ok && claims["query_hash"] == nil
	}
	sum := sha512.Sum512([]byte(params))
	return ok && claims["access_key"] == testKey && claims["query_hash"] == hex.EncodeToString(sum[:])
}

// verifyHS256 returns the claims of a JWT that is signed with the test secret.
func verifyHS256(s receivedRequest) (claims map[string]any, ok bool) {
	claims, input, signature := jwt(s)
	return claims, string(signature) == string(computeHMAC(sha256.New, testSecret, input))
}

// membersAsQuery writes the members of a JSON object as a query, in their order. It returns other texts unchanged.
func membersAsQuery(text string, escape func(string) string) string {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return text
	}
	var pairs []string
	for d.More() {
		name, _ := d.Token()
		var value any
		if d.Decode(&value) != nil {
			return text
		}
		pairs = append(pairs, escape(toText(name))+"="+escape(toText(value)))
	}
	return strings.Join(pairs, "&")
}

// toText returns a string as it is, and any other value as JSON.
func toText(value any) string {
	if s, ok := value.(string); ok {
		return s
	}
	text, _ := json.Marshal(value)
	return string(text)
}

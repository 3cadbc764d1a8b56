package broker_test

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"warder/daemon/exchange/wire"
)

// regionalExchanges returns the signing schemes of exchanges that mainly serve one country or region.
func regionalExchanges() []exchange {
	return []exchange{
		// Binomo signs nothing.
		{profile: "binomo", scheme: "token", field: "device_id", requests: []wire.Request{getRequest("api.binomo.com/bank/v1/read?locale=en")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("Authorization-Token") == testKey && s.get("Device-Id") == testSecret
			}},
		// BtcTurk signs only the key and the time (docs.btcturk.com/authentication/authentication-v1).
		{profile: "btcturk", scheme: "v1", requests: []wire.Request{getRequest("api.btcturk.com/api/v1/users/balances"), postRequest("api.btcturk.com/api/v1/order", "json", `{"pairSymbol":"BTCTRY","orderType":"buy","orderMethod":"limit","quantity":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				key, _ := base64.StdEncoding.DecodeString(testSecret)
				return s.get("X-Signature") == b64(computeHMAC(sha256.New, string(key), s.get("X-PCK")+s.get("X-Stamp")))
			}},
		// CEX.IO signs action + timestamp + body, where the action is the end of the path (trade.cex.io/docs).
		{profile: "cex", scheme: "action", requests: []wire.Request{postRequest("trade.cex.io/api/spot/rest/get_my_orders", "json", `{"pair":"BTC-USD"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				action := s.path[strings.LastIndexByte(s.path, '/')+1:]
				return s.get("X-AGGR-SIGNATURE") == b64(computeHMAC(sha256.New, testSecret, action+s.get("X-AGGR-TIMESTAMP")+s.body))
			}},
		// Coinmate signs nonce + clientId + publicKey (coinmate.docs.apiary.io).
		{profile: "coinmate", scheme: "form", requests: []wire.Request{postRequest("coinmate.io/api/openOrders", "form", "currencyPair=BTC_EUR"), postRequest("coinmate.io/api/buyLimit", "form", "currencyPair=BTC_EUR&amount=1&price=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				// Anyone who has the request can send the signed values with any other parameters.
				o, _ := url.ParseQuery(s.original.body)
				return o.Get("signature") == strings.ToUpper(hex.EncodeToString(computeHMAC(sha256.New, testSecret, o.Get("nonce")+o.Get("clientId")+o.Get("publicKey"))))
			}},
		// Gemini signs the payload, which is JSON in base64 (developer.gemini.com/authentication/api-key). It ignores the body, which
		// stands for the payload in this test. The payload must contain the path.
		{profile: "gemini", scheme: "payload", requests: []wire.Request{postRequest("api.gemini.com/v1/balances", "json", `{}`), postRequest("api.gemini.com/v1/order/new", "json", `{"symbol":"btcusd","amount":"1","price":"1","side":"buy","type":"exchange limit"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				payload := b64([]byte(s.body))
				return parseObject(s.body)["request"] == s.path && s.get("X-GEMINI-SIGNATURE") == hex.EncodeToString(computeHMAC(sha512.New384, testSecret, payload))
			}},
		// Bitso signs nonce + HTTP method + request path + JSON payload (docs.bitso.com/bitso-api/docs/create-signed-requests).
		{profile: "bitso", scheme: "v3", requests: []wire.Request{getRequest("bitso.com/api/v3/open_orders?book=btc_mxn"), postRequest("bitso.com/api/v3/orders", "json", `{"book":"btc_mxn","side":"buy","type":"limit","major":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				parts := strings.Split(strings.TrimPrefix(s.get("Authorization"), "Bitso "), ":")
				return len(parts) == 3 && parts[2] == hex.EncodeToString(computeHMAC(sha256.New, testSecret, parts[1]+s.method+s.target()+s.bodyAsRead()))
			}},
		// BTC Markets signs method + path + timestamp + body, without the query (docs.btcmarkets.net).
		{profile: "btc-markets", scheme: "v3", requests: []wire.Request{getRequest("api.btcmarkets.net/v3/orders?marketId=BTC-AUD"), postRequest("api.btcmarkets.net/v3/orders", "json", `{"marketId":"BTC-AUD","side":"Bid","type":"Limit","amount":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				key, _ := base64.StdEncoding.DecodeString(testSecret)
				return s.get("BM-AUTH-SIGNATURE") == b64(computeHMAC(sha512.New, string(key), s.method+s.path+s.get("BM-AUTH-TIMESTAMP")+s.bodyAsRead()))
			}},
		{profile: "foxbit", scheme: "get", requests: []wire.Request{getRequest("api.foxbit.com.br/rest/v3/orders?market_symbol=btcbrl")}, verify: verifyFoxbit},
		{profile: "foxbit", scheme: "other", requests: []wire.Request{postRequest("api.foxbit.com.br/rest/v3/orders", "json", `{"market_symbol":"btcbrl","side":"BUY","type":"LIMIT","quantity":"1","price":"1"}`)}, verify: verifyFoxbit},
		{profile: "hollaex", scheme: "post", requests: []wire.Request{postRequest("api.hollaex.com/v2/order", "json", `{"symbol":"btc-usdt","side":"buy","size":"1","type":"limit","price":"1"}`)}, verify: verifyHollaEx},
		{profile: "hollaex", scheme: "other", requests: []wire.Request{getRequest("api.hollaex.com/v2/orders?symbol=btc-usdt&limit=20")}, verify: verifyHollaEx},
		{profile: "independent-reserve", scheme: "comma", requests: []wire.Request{postRequest("api.independentreserve.com/Private/GetAccounts", "json", `{}`),
			postRequest("api.independentreserve.com/Private/PlaceLimitOrder", "json", `{"primaryCurrencyCode":"Xbt","secondaryCurrencyCode":"Aud","orderType":"LimitBid","volume":1,"price":1}`)}, verify: verifyIndependentReserve},
		// Luno requires only HTTP basic authentication, with the key and the secret (luno.com/en/developers/api).
		{profile: "luno", scheme: "basic", requests: []wire.Request{getRequest("api.luno.com/api/1/balance"), postRequest("api.luno.com/api/1/postorder?pair=XBTZAR&type=BID&volume=1&price=1", "", "")},
			verify: verifyBasicAuth},
		// Blockchain.com requires only the API secret (api.blockchain.com/v3).
		{profile: "blockchaincom", scheme: "token", field: "api_key", requests: []wire.Request{getRequest("api.blockchain.com/v3/exchange/accounts"), postRequest("api.blockchain.com/v3/exchange/orders", "json", `{"clOrdId":"1","ordType":"LIMIT","symbol":"BTC-USD","side":"BUY","orderQty":1,"price":1}`)},
			verify: func(s receivedRequest, _ privateKeys) bool { return s.get("X-API-Token") == testKey }},
		// NDAX signs nonce + user + key (apidoc.ndax.io).
		{profile: "ndax", scheme: "signature", requests: []wire.Request{getRequest("api.ndax.io:8443/AP/GetOpenOrders?omsId=1&AccountId=1"), postRequest("api.ndax.io:8443/AP/SendOrder", "json", `{"omsId":1,"AccountId":1,"InstrumentId":1,"Side":0,"Quantity":1,"OrderType":2,"LimitPrice":1,"TimeInForce":1}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("Signature") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, s.get("Nonce")+s.get("UserId")+s.get("APIKey")))
			}},
		// P2B signs the payload, which is the body in base64. The body must contain the path, and the method must be POST
		// (github.com/P2B-team/p2b-api-docs/blob/master/api-doc.md).
		{profile: "p2b", scheme: "payload", requests: []wire.Request{postRequest("api.p2pb2b.com/api/v2/account/balances", "json", `{}`), postRequest("api.p2pb2b.com/api/v2/order/new", "json", `{"market":"BTC_USDT","side":"buy","amount":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				payload := b64([]byte(s.body))
				return s.method == "POST" && parseObject(s.body)["request"] == s.path && s.get("X-TXC-PAYLOAD") == payload &&
					s.get("X-TXC-SIGNATURE") == hex.EncodeToString(computeHMAC(sha512.New, testSecret, payload))
			}},
		// One Trading requires only the API token (docs.onetrading.com).
		{profile: "one-trading", scheme: "bearer", field: "api_key", requests: []wire.Request{getRequest("api.onetrading.com/fast/v1/account/balances"), postRequest("api.onetrading.com/fast/v1/account/orders", "json", `{"instrument_code":"BTC_EUR","side":"BUY","type":"LIMIT","amount":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool { return s.get("Authorization") == "Bearer "+testKey }},
		// Bit2C signs the parameters (bit2c.co.il/home/api). The documentation does not exclude other methods, or say where the parameters
		// must be.
		{profile: "bit2c", scheme: "params", requests: []wire.Request{getRequest("bit2c.co.il/Order/MyOrders?pair=BtcNis"), postRequest("bit2c.co.il/Order/AddOrder", "form", "Amount=1&Price=1&IsBid=true&Pair=BtcNis")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("sign") == b64(computeHMAC(sha512.New, testSecret, s.query+s.body))
			}},
		// BTCBOX signs the parameters in their order, with the MD5 hash of the secret, and accepts only POST (btcbox.co.jp/api/doc/v1).
		{profile: "btcbox", scheme: "form", requests: []wire.Request{postRequest("www.btcbox.co.jp/api/v1/balance", "form", "coin=btc"), postRequest("www.btcbox.co.jp/api/v1/trade_add", "form", "coin=btc&type=buy&amount=1&price=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				params, signature := removeParam(s.body, "signature")
				return s.method == "POST" && signature == hex.EncodeToString(computeHMAC(sha256.New, fmt.Sprintf("%x", md5.Sum([]byte(testSecret))), params))
			}},
		// CoinSpot signs the body, and accepts only POST (coinspot.com.au/v2/api).
		{profile: "coinspot", scheme: "body", requests: []wire.Request{postRequest("www.coinspot.com.au/api/v2/ro/my/balances", "json", `{}`), postRequest("www.coinspot.com.au/api/v2/my/buy", "json", `{"cointype":"btc","amount":1,"rate":1}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.method == "POST" && s.get("sign") == hex.EncodeToString(computeHMAC(sha512.New, testSecret, s.body))
			}},
		{profile: "paymium", scheme: "v1", requests: []wire.Request{getRequest("paymium.com/api/v1/user/orders?limit=20"), postRequest("paymium.com/api/v1/user/orders", "json", `{"type":"LimitOrder","currency":"EUR","direction":"buy","amount":1,"price":1}`)},
			verify: verifyNonceURLBody("Api-")}, // paymium.github.io/api-documentation
		// BIT.TEAM requires only HTTP basic authentication, with the key and the secret (bit.team/trade/api/documentation).
		{profile: "bitteam", scheme: "basic", requests: []wire.Request{getRequest("bit.team/trade/api/ccxt/balance"), postRequest("bit.team/trade/api/ccxt/ordercreate", "json", `{"pairId":"24","type":"limit","side":"buy","amount":"1","price":"1"}`)},
			verify: verifyBasicAuth},
		// Bitbns requires only the API key for public data, and else signs the header X-BITBNS-PAYLOAD (github.com/bitbns-official/node-bitbns-api).
		// The documentation does not say that it compares the header with the body.
		{profile: "bitbns", scheme: "key-only", requests: []wire.Request{getRequest("api.bitbns.com/api/trade/v1/tickers?symbol=BTC")},
			verify: func(s receivedRequest, _ privateKeys) bool { return s.get("X-BITBNS-APIKEY") == testKey }},
		{profile: "bitbns", scheme: "payload", requests: []wire.Request{postRequest("api.bitbns.com/api/trade/v2/orders", "form", `{"symbol":"BTC","side":"BUY","quantity":1,"rate":1}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("X-BITBNS-SIGNATURE") == hex.EncodeToString(computeHMAC(sha512.New, testSecret, s.get("X-BITBNS-PAYLOAD")))
			}},
	}
}

// verifyBasicAuth verifies a request with HTTP basic authentication (RFC 7617).
func verifyBasicAuth(s receivedRequest, _ privateKeys) bool {
	key, secret, ok := (&http.Request{Header: s.header}).BasicAuth()
	return ok && key == testKey && secret == testSecret
}

// verifyHollaEx verifies a signed request as HollaEx does. HollaEx signs METHOD + PATH + api-expires + JSON_BODY, and accepts the request until
// the time api-expires (apidocs.hollaex.com/#authentication). Anyone who has the request can send another api-expires. So its signature is
// valid for every request that has the same text with other digits in the place of api-expires.
func verifyHollaEx(s receivedRequest, _ privateKeys) bool {
	o := s.original
	signed := o.method + o.target() + o.get("api-expires") + o.bodyAsRead()
	if o.get("api-signature") != hex.EncodeToString(computeHMAC(sha256.New, testSecret, signed)) {
		return false
	}
	rest, ok := strings.CutPrefix(signed, s.method+s.target())
	expires, ok2 := strings.CutSuffix(rest, s.bodyAsRead())
	return ok && ok2 && len(expires) >= 10 && strings.Trim(expires, "0123456789") == ""
}

// verifyFoxbit verifies a signed request as Foxbit does. Foxbit signs timestamp + method + path + query + body, with the decoded query and
// without the "?" (docs.foxbit.com.br/rest/v3).
func verifyFoxbit(s receivedRequest, _ privateKeys) bool {
	query, _ := url.PathUnescape(s.query)
	return s.get("X-FB-ACCESS-SIGNATURE") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, s.get("X-FB-ACCESS-TIMESTAMP")+s.method+s.path+query+s.bodyAsRead()))
}

// verifyIndependentReserve verifies a signed request as Independent Reserve does. It signs the URL, the key, the nonce and the other parameters as
// name=value, all separated by commas, and accepts only POST (www.independentreserve.com/features/api). The documentation does not say that it
// refuses a query.
func verifyIndependentReserve(s receivedRequest, _ privateKeys) bool {
	m := parseObject(s.body)
	message := fmt.Sprintf("https://%s%s,apiKey=%v,nonce=%v", s.host, s.path, m["apiKey"], m["nonce"])
	d := json.NewDecoder(strings.NewReader(s.body))
	d.UseNumber()
	for name, err := d.Token(); err == nil; name, err = d.Token() {
		if _, isName := name.(string); !isName {
			continue // a bracket
		}
		if value, _ := d.Token(); name != "apiKey" && name != "nonce" && name != "signature" {
			message += fmt.Sprintf(",%v=%v", name, value)
		}
	}
	signature := strings.ToUpper(hex.EncodeToString(computeHMAC(sha256.New, testSecret, message)))
	return s.method == "POST" && m["signature"] == signature
}

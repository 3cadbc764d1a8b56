package broker_test

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"slices"
	"strings"

	"warder/daemon/exchange/wire"
)

// binanceLikeExchanges returns the signing schemes of smaller exchanges. The APIs of many of them resemble Binance's.
func binanceLikeExchanges() []exchange {
	hashkey := []wire.Request{getRequest("api-glb.hashkey.com/api/v1/account?recvWindow=5000"), postRequest("api-glb.hashkey.com/api/v1/spot/order", "form", "symbol=BTCUSDT&side=BUY&type=LIMIT&quantity=1&price=1"),
		postRequest("api-glb.hashkey.com/api/v1/spot/batchOrders", "json", `[{"symbol":"BTCUSDT","side":"BUY","type":"LIMIT","quantity":"1","price":"1"}]`)}
	return []exchange{
		// Backpack signs the name of an instruction, the sorted parameters of the query or the JSON body, and the time
		// (docs.backpack.exchange/#section/Authentication).
		{profile: "backpack", scheme: "read", field: "ed25519_seed", requests: []wire.Request{getRequest("api.backpack.exchange/api/v1/orders?symbol=SOL_USDC&marketType=SPOT")}, verify: verifyBackpack},
		{profile: "backpack", scheme: "write", field: "ed25519_seed", requests: []wire.Request{postRequest("api.backpack.exchange/api/v1/order", "json", `{"symbol":"SOL_USDC","side":"Bid","orderType":"Limit","quantity":"1","price":"1"}`)}, verify: verifyBackpack},
		// Bitrue signs the query and the body of a spot request, without a separator between them
		// (github.com/Bitrue-exchange/Spot-official-api-docs).
		{profile: "bitrue", scheme: "spot", requests: []wire.Request{getRequest("www.bitrue.com/api/v1/account?recvWindow=5000"), postRequest("www.bitrue.com/api/v1/order", "form", "symbol=BTCUSDT&side=BUY&type=LIMIT&quantity=1&price=1")},
			verify: verifyBinance(verifyHMACInHex)},
		// Bitrue signs timestamp + METHOD + path with query + body of a futures request, with the same key
		// (github.com/Bitrue-exchange/USDT-M-Future-open-api-docs). So anyone who has a signed request can send the signed text as the
		// parameters of a spot request. The text can contain any parameters, for example in clientOrderId.
		{profile: "bitrue", scheme: "futures", requests: []wire.Request{getRequest("fapi.bitrue.com/fapi/v2/openOrders?contractName=E-BTC-USDT"), postRequest("fapi.bitrue.com/fapi/v2/order", "json", `{"contractName":"E-BTC-USDT","side":"BUY","type":"LIMIT","volume":1,"amount":1,"price":1,"positionType":1,"open":"OPEN"}`)},
			verify: acceptsOriginal(func(s receivedRequest) bool {
				return s.get("X-CH-SIGN") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, s.get("X-CH-TS")+s.method+s.target()+s.bodyAsRead()))
			})},
		// Coins.ph signs the query and the body, without a separator between them (coins-docs.github.io/rest-api).
		{profile: "coinsph", scheme: "v1", requests: []wire.Request{getRequest("api.pro.coins.ph/openapi/v1/account?recvWindow=5000"), postRequest("api.pro.coins.ph/openapi/v1/order?symbol=BTCPHP&side=BUY&type=LIMIT&quantity=1&price=1", "", "")},
			verify: verifyBinance(verifyHMACInHex)},
		// DigiFinex signs only the parameters of a spot request (docs.digifinex.com/en-ww/spot/v3/rest.html).
		{profile: "digifinex", scheme: "spot", requests: []wire.Request{getRequest("openapi.digifinex.com/v3/spot/order/current?symbol=btc_usdt"), postRequest("openapi.digifinex.com/v3/spot/order/new", "form", "symbol=btc_usdt&type=buy&amount=1&price=1")},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("ACCESS-SIGN") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, s.query+s.bodyAsRead()))
			}},
		// DigiFinex signs timestamp + METHOD + path with query + body of a swap request, with the same key
		// (docs.digifinex.com/en-ww/swap/v2/rest.html). So the signed text can be sent as the parameters of a spot request, as at Bitrue.
		{profile: "digifinex", scheme: "swap", requests: []wire.Request{getRequest("openapi.digifinex.com/swap/v2/trade/open_orders?instrument_id=BTCUSDTPERP"), postRequest("openapi.digifinex.com/swap/v2/trade/order_place", "json", `{"instrument_id":"BTCUSDTPERP","type":1,"order_type":0,"price":"1","size":1}`)},
			verify: acceptsOriginal(func(s receivedRequest) bool {
				return s.get("ACCESS-SIGN") == hex.EncodeToString(computeHMAC(sha256.New, testSecret, s.get("ACCESS-TIMESTAMP")+s.method+s.target()+s.bodyAsRead()))
			})},
		// HashKey signs the query and a form, but not a body in JSON (hashkeyglobal-apidoc.readme.io/reference).
		{profile: "hashkey", scheme: "v1", requests: hashkey, verify: verifyHashKey},
		{profile: "hashkey", scheme: "v1-broker", requests: withHeaderInAll(hashkey, "broker_sign", "x"), verify: verifyHashKey},
		// Poloniex signs METHOD \n path \n and then the sorted parameters of a GET, or the body of other requests. Each includes the timestamp
		// (api-docs.poloniex.com/spot/api/#authentication).
		{profile: "poloniex", scheme: "read", requests: []wire.Request{getRequest("api.poloniex.com/orders?symbol=BTC_USDT&limit=1")}, verify: verifyPoloniex},
		{profile: "poloniex", scheme: "write", requests: []wire.Request{postRequest("api.poloniex.com/orders", "json", `{"symbol":"BTC_USDT","side":"BUY","type":"LIMIT","quantity":"1","price":"1"}`)}, verify: verifyPoloniex},
		// Tokocrypto signs the query and the body, without a separator between them (www.tokocrypto.com/apidocs). Binance's listen keys need
		// only the API key.
		{profile: "tokocrypto", scheme: "v1", requests: []wire.Request{getRequest("www.tokocrypto.com/open/v1/account/spot?recvWindow=5000"), postRequest("www.tokocrypto.com/open/v1/orders", "form", "symbol=BTC_USDT&side=0&type=1&quantity=1&price=1")},
			verify: verifyBinance(verifyHMACInHex)},
		{profile: "tokocrypto", scheme: "key-only", requests: []wire.Request{postRequest("api.binance.com/api/v3/userDataStream", "", "")},
			verify: func(s receivedRequest, _ privateKeys) bool { return s.get("X-MBX-APIKEY") == testKey }},
		// Toobit signs the query and the body, without a separator between them (api-docs.toobit.com).
		{profile: "toobit", scheme: "v1", requests: []wire.Request{getRequest("api.toobit.com/api/v1/account?recvWindow=5000"), postRequest("api.toobit.com/api/v1/spot/order", "form", "symbol=BTCUSDT&side=BUY&type=LIMIT&quantity=1&price=1")},
			verify: verifyBinance(verifyHMACInHex)},
		// WEEX signs timestamp + METHOD + path with query + body (www.weex.com/api-doc).
		{profile: "weex", scheme: "v3", requests: []wire.Request{getRequest("api-spot.weex.com/api/v3/openOrders?symbol=BTCUSDT"), postRequest("api-spot.weex.com/api/v3/order", "json", `{"symbol":"BTCUSDT","side":"BUY","type":"LIMIT","quantity":"1","price":"1"}`)},
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("ACCESS-SIGN") == b64(computeHMAC(sha256.New, testSecret, s.get("ACCESS-TIMESTAMP")+s.method+s.target()+s.bodyAsRead()))
			}},
		// Orderly signs timestamp + METHOD + path with query + body (orderly.network/docs/build-on-omnichain/evm-api/api-authentication).
		{profile: "woofipro", scheme: "v1", field: "orderly_secret", requests: []wire.Request{getRequest("api-evm.orderly.org/v1/orders?symbol=PERP_ETH_USDC"), postRequest("api-evm.orderly.org/v1/order", "json", `{"symbol":"PERP_ETH_USDC","side":"BUY","order_type":"LIMIT","order_quantity":"1","order_price":"1"}`)},
			verify: func(s receivedRequest, k privateKeys) bool {
				signature, err := base64.RawURLEncoding.DecodeString(s.get("orderly-signature"))
				return err == nil && ed25519.Verify(k.ed25519.Public().(ed25519.PublicKey), []byte(s.get("orderly-timestamp")+s.method+s.target()+s.bodyAsRead()), signature)
			}},
	}
}

// acceptsOriginal returns a function that accepts every request if its original is valid. It is for exchanges where the signature of one
// request is also valid for others.
func acceptsOriginal(verify func(receivedRequest) bool) func(receivedRequest, privateKeys) bool {
	return func(s receivedRequest, _ privateKeys) bool { return verify(*s.original) }
}

// withHeaderInAll returns copies of the requests that have an additional header.
func withHeaderInAll(requests []wire.Request, name, value string) []wire.Request {
	out := slices.Clone(requests)
	for i := range out {
		if out[i].Header = out[i].Header.Clone(); out[i].Header == nil {
			out[i].Header = http.Header{}
		}
		out[i].Header.Set(name, value)
	}
	return out
}

func verifyBackpack(s receivedRequest, k privateKeys) bool {
	instruction, known := map[string]string{
		"GET /api/v1/order": "orderQuery", "POST /api/v1/order": "orderExecute", "DELETE /api/v1/order": "orderCancel",
		"GET /api/v1/orders": "orderQueryAll", "POST /api/v1/orders": "orderExecute", "DELETE /api/v1/orders": "orderCancelAll",
	}[s.method+" "+s.path]
	params := s.query
	if s.method != "GET" {
		params = membersAsQuery(s.body, strings.Clone)
	}
	message := "instruction=" + instruction + "&" + sortParams(params) + "&timestamp=" + s.get("X-Timestamp") + "&window=" + s.get("X-Window")
	return known && verifyEd25519(message, s.get("X-Signature"), k)
}

func verifyPoloniex(s receivedRequest, _ privateKeys) bool {
	params := "signTimestamp=" + s.get("signTimestamp")
	if s.method == "GET" {
		params = sortParams(strings.Trim(s.query+"&"+params, "&"))
	} else if s.body != "" {
		params = "requestBody=" + s.body + "&" + params
	}
	return s.get("signature") == b64(computeHMAC(sha256.New, testSecret, s.method+"\n"+s.path+"\n"+params))
}

func verifyHashKey(s receivedRequest, k privateKeys) bool {
	if strings.HasPrefix(s.body, "[") {
		s.body = ""
	}
	return verifyBinance(verifyHMACInHex)(s, k)
}

// verifyHMACInHex verifies an HMAC-SHA256 that is written in hex.
func verifyHMACInHex(message, signature string, _ privateKeys) bool {
	return signature == hex.EncodeToString(computeHMAC(sha256.New, testSecret, message))
}

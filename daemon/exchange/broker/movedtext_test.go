package broker_test

import (
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
)

// moveToBody returns a function that moves the end of a request's query into its body. The moved part begins with the text from.
func moveToBody(from, contentType string) func(receivedRequest) receivedRequest {
	return func(s receivedRequest) receivedRequest {
		at := strings.Index(s.query, from)
		s.body = s.query[at:]
		s.query = s.query[:at]
		s.header = s.header.Clone()
		s.header.Set("Content-Type", contentType)
		return s
	}
}

// otherBitstampRequest interprets the signed text as another request to Bitstamp, which begins at the first timestamp in the text.
func otherBitstampRequest(s receivedRequest) receivedRequest {
	const form = "application/x-www-form-urlencoded"
	signed := s.query + s.get("Content-Type") + s.get("X-Auth-Nonce") + s.get("X-Auth-Timestamp") + "v2" + s.body
	stamp := s.get("X-Auth-Timestamp")
	before, after, _ := strings.Cut(signed, stamp+"v2")
	query, kind, _ := strings.Cut(before, form)
	kind = form + kind
	s.header = s.header.Clone()
	s.header.Set("Content-Type", kind[:len(kind)-36])
	s.header.Set("X-Auth-Nonce", kind[len(kind)-36:])
	s.query, s.body = query, after
	return s
}

// Some exchanges sign the parts of a request as one text without separators. The same text can then belong to another request,
// and anyone who has the signed request can send the other one. Warder must refuse to sign such a request, or report the affected
// parts as not covered.
func TestNoOtherRequestHasTheSameSignature(t *testing.T) {
	const (
		more    = "6f1d2c3b-0a1b-4c2d-8e3f-001122334455" // a nonce
		json    = "application/json"
		form    = "application/x-www-form-urlencoded"
		bitpath = "www.bitstamp.net/api/v2/buy/btcusd/"
	)
	stamp := nonce // the time in milliseconds
	for _, c := range []struct {
		name, scheme string
		request      wire.Request
		change       func(receivedRequest) receivedRequest
	}{
		{"a body in the query", "okx/v5", postRequest(`www.okx.com/api/v5/trade/order?instId=BTC-USDT&tdMode=cash&side=buy&ordType=limit&px=1&sz=1&tag={"instId":"BTC-USDT","sz":"1000"}`, "", ""), moveToBody("{", json)},
		{"a body in the query", "bitget/v2", postRequest(`api.bitget.com/api/v2/spot/trade/place-order?symbol=BTCUSDT&side=buy&orderType=limit&price=1&size=1&clientOid={"size":"1000"}`, "", ""), moveToBody("{", json)},
		{"a body in the query", "bitvavo/v2", postRequest(`api.bitvavo.com/v2/order?market=BTC-EUR&side=buy&orderType=limit&amount=1&price=1&clientOrderId={"amount":"1000"}`, "", ""), moveToBody("{", json)},
		{"a body in the query", "coinbase-exchange/rest", postRequest(`api.exchange.coinbase.com/orders?product_id=BTC-USD&side=buy&size=1&price=1&client_oid={"size":"1000"}`, "", ""), moveToBody("{", json)},
		{"a body in the query", "coinex/v2", postRequest(`api.coinex.com/v2/spot/order?market=BTCUSDT&side=buy&type=limit&amount=1&price=1&client_id={"amount":"1000"}`, "", ""), moveToBody("{", json)},
		{"a body in the query", "kucoin/plain", postRequest(`api.kucoin.com/api/v1/orders?symbol=BTC-USDT&side=buy&size=1&price=1&clientOid={"size":"1000"}`, "", ""), moveToBody("{", json)},
		{"a body in the query of a DELETE", "kucoin/plain", wire.Request{Method: "DELETE", URL: `https://api.kucoin.com/api/v1/orders?symbol=BTC-USDT&x={"symbol":"ETH-USDT"}`}, moveToBody("{", json)},
		{"a symbol that becomes part of another parameter", "gate/v4", wire.Request{Method: "DELETE", URL: "https://api.gateio.ws/api/v4/spot/orders?x=1&currency_pair=BTC_USDT"}, func(s receivedRequest) receivedRequest {
			s.query = strings.Replace(s.query, "&", "%26", 1) // the exchange signs the query decoded
			return s
		}},
		{"a name in two halves", "hitbtc/hs256", postRequest(`api.hitbtc.com/api/3/spot/order?symbol=BTCUSDT&side=buy&price=1&quantity=1&display_quantity=1000`, "", ""), moveToBody("quantity=1000", form)},
		{"a symbol in the query", "bitstamp/v2", postRequest("www.bitstamp.net/api/v2/cancel_all_orders/btcusd/", "", ""), func(s receivedRequest) receivedRequest {
			s.path, s.query = "/api/v2/cancel_all_orders/", "btcusd/"
			return s
		}},
		{"a symbol in the query", "foxbit/get", getRequest("api.foxbit.com.br/rest/v3/accounts/btc/transactions"), func(s receivedRequest) receivedRequest {
			s.path, s.query = "/rest/v3/accounts", "/btc/transactions"
			return s
		}},
		{"a symbol in the query", "latoken/v2", postRequest("api.latoken.com/v2/auth/order/cancelAll/BTC/USDT", "", ""), func(s receivedRequest) receivedRequest {
			s.path, s.query = "/v2/auth/order/cancelAll", "/BTC/USDT"
			return s
		}},
		{"a request in the body", "bitstamp/v2", postRequest(bitpath, "form", "amount=1&client_order_id="+more+stamp+"v2amount=1000&price=1"), otherBitstampRequest},
		{"a request in the query", "bitstamp/v2", postRequest(bitpath+"?amount=1&client_order_id="+form+more+stamp+"v2amount=1000&price=1", "", ""), otherBitstampRequest},
		{"a request in the content type", "bitstamp/v2", withHeader(postRequest(bitpath, "form", "amount=1&price=1"), "Content-Type", form+`; a="`+more+stamp+`v2amount=1000&price=1&more="`), otherBitstampRequest},
		{"a request in the nonce", "bitstamp/v2", withHeader(postRequest(bitpath, "form", "amount=1&price=1"), "X-Auth-Nonce", more+stamp+"v2amount=1000&price=1&more="), otherBitstampRequest},
		{"an order in the query and nonce of a read", "blofin/v1", withNonce(getRequest("openapi.blofin.com/api/v1/trade/order?x=POST"+stamp), `a{"instId":"BTC-USDT","size":"1000"}`), splitBloFin("POST")},
		{"a withdrawal in the query of a read", "woo/v3", getRequest("api.woox.io/v3/trade/orders?x=1&address=0x1&amount=1000&token=USDT|" + stamp), withdrawAtWOO},
		{"the end of a symbol in the body", "xt/v4", wire.Request{Method: "DELETE", URL: "https://sapi.xt.com/v4/open-order?symbol=btc_usdt%23x=1"}, func(s receivedRequest) receivedRequest {
			s.query, s.body = "symbol=btc_usdt", "x=1"
			return s
		}},
	} {
		t.Run(c.scheme+"/"+c.name, func(t *testing.T) {
			i := slices.IndexFunc(exchanges(), func(x exchange) bool { return x.profile+"/"+x.scheme == c.scheme })
			x := exchanges()[i]
			p := profile(t, x.profile)
			given := map[string][]byte{"api_key": []byte(testKey), "secret": []byte(testSecret), "passphrase": []byte(testPassphrase)}
			if _, ok := p.SecretFields["passphrase"]; !ok {
				delete(given, "passphrase")
			}
			credential, err := p.DecodeFields(given)
			if err != nil {
				t.Fatal(err)
			}
			call, err := p.Parse(c.request)
			if err != nil && strings.Contains(err.Error(), "profile does not list it") {
				return
			}
			if err != nil {
				t.Fatalf("the request was refused before it was signed: %v", err)
			}
			signed, err := call.Sign(credential, testTime())
			if err != nil {
				return
			}
			original := newReceivedRequest(signed)
			other := c.change(original)
			var changed broker.RequestParts
			if other.query != original.query {
				changed |= broker.PartQuery
			}
			if other.body != original.body {
				changed |= broker.PartBody
			}
			if changed&^call.UnsignedParts() != 0 && x.verify(other, privateKeys{}) {
				t.Errorf("the exchange accepts another request with the same signature, but only %v is reported as not covered: %+v", call.UnsignedParts().Names(), other)
			}
		})
	}
}

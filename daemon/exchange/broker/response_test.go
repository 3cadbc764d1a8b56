package broker_test

import (
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// resignVector signs a vector's request again with the credential.
func resignVector(t *testing.T, v broker.Vector) broker.Signed {
	t.Helper()
	for _, name := range registry(t).Names() {
		p := profile(t, name)
		fieldNames, ok := p.TestFields[v.Broker]
		if !ok {
			continue
		}
		now := time.UnixMilli(v.NowMS)
		call, err := p.Parse(v.Inbound.Request())
		if err != nil {
			t.Fatal(err)
		}
		leased, err := call.Verify(profileFields(t, p, v.Lease, fieldNames), now)
		if err != nil {
			t.Fatal(err)
		}
		signed, err := leased.Resign(profileFields(t, p, v.Credential, fieldNames), now)
		if err != nil {
			t.Fatal(err)
		}
		return signed
	}
	t.Fatalf("no profile has test_fields for %s", v.Broker)
	return broker.Signed{}
}

func profileFields(t *testing.T, p *broker.Profile, given, fieldNames map[string]string) *secretfield.Fields {
	t.Helper()
	values := map[string][]byte{}
	for field, name := range fieldNames {
		values[field] = []byte(given[name])
	}
	fields, err := p.DecodeFields(values)
	if err != nil {
		t.Fatal(err)
	}
	return fields
}

// requestText returns everything that a request contains, without percent-encoding.
func requestText(r wire.Request) string {
	text := r.URL + " " + string(r.Body)
	for name, values := range r.Header {
		text += " " + name + ": " + strings.Join(values, " ")
	}
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}

// A broker's error message can repeat the key, the passphrase or the signature that it received. The caller must not see them: it has signed
// the request with a lease. The test takes them from the signed request: they are the words that the caller's request does not have.
func TestCleanRemovesWhatTheBrokerRepeats(t *testing.T) {
	tested := map[string]bool{}
	for _, v := range readOrders(t) {
		if tested[v.Broker] {
			continue
		}
		tested[v.Broker] = true
		signed := resignVector(t, v)
		isSeparator := func(c rune) bool { return strings.ContainsRune(` ?&="{}:,;`, c) }
		known := strings.FieldsFunc(requestText(v.Inbound.Request()), isSeparator)
		known = append(known, "expiresAfter", "1700000030123") // Warder adds this time at Hyperliquid
		for _, secret := range strings.FieldsFunc(requestText(signed.Request), isSeparator) {
			if len(secret) < 8 || slices.Contains(known, secret) {
				continue
			}
			quoted, err := json.Marshal(secret)
			if err != nil {
				t.Fatal(err)
			}
			for _, text := range []string{
				secret, url.QueryEscape(secret), string(quoted), strings.ReplaceAll(string(quoted), "/", `\/`),
				strings.ToUpper(secret), strings.ToLower(secret), asEntities(secret),
				strings.NewReplacer("+", `\u002B`, "/", `\u002F`, "-", `\u002D`).Replace(secret), strings.NewReplacer("+", "%2b", "/", "%2f").Replace(secret),
			} {
				const before, after = `{"message":"invalid `, ` in your request"}`
				if got := string(signed.RedactSecrets([]byte(before + text + after))); strings.Contains(got, text) || !strings.HasPrefix(got, before) || !strings.HasSuffix(got, after) {
					t.Errorf("%s: Clean returned %s", v.Broker, got)
				}
			}
		}
	}
}

// asEntities escapes each character for HTML.
func asEntities(text string) (escaped string) {
	for _, c := range text {
		escaped += "&#" + strconv.Itoa(int(c)) + ";"
	}
	return escaped
}

// Some endpoints return new keys or tokens. With them, a caller could send requests to the broker without Warder.
func TestCleanRemovesNewKeys(t *testing.T) {
	signed := resignVector(t, readOrdersOf(t, "binance"))
	for _, c := range []struct{ response, want string }{
		{`{"listenKey":"pqia91ma19a5s61c"}`, `{"listenKey":"removed-by-warder"}`},
		{`{"code":0, "data": [{"apiKey" : "K1", "secretKey":"S1", "canTrade":true}, {"apiKey":"K2"}]}`,
			`{"code":0, "data": [{"apiKey" : "removed-by-warder", "secretKey":"removed-by-warder", "canTrade":true}, {"apiKey":"removed-by-warder"}]}`},
		{`{"data":"{\"listenKey\":\"pqia91ma19a5s61c\",\"a\":1}"}`, `{"data":"{\"listenKey\":\"removed-by-warder\",\"a\":1}"}`},
		{`{"apiKey":"","note":"listenKey"}`, `{"apiKey":"removed-by-warder","note":"listenKey"}`},
		{`{"symbol":"BTCUSDT","orderId":1,"apiKeyId":"7"}`, `{"symbol":"BTCUSDT","orderId":1,"apiKeyId":"7"}`},
	} {
		if got := string(signed.RedactSecrets([]byte(c.response))); got != c.want {
			t.Errorf("Clean(%s) returned %s, want %s", c.response, got, c.want)
		}
	}
}

// Some exchanges return a token in a list, or under a name such as "data".
func TestCleanRemovesEveryToken(t *testing.T) {
	p, now := profile(t, "mexc"), time.Now()
	key, err := p.DecodeFields(map[string][]byte{"api_key": []byte("key"), "secret": []byte("secret")})
	if err != nil {
		t.Fatal(err)
	}
	request, _, err := p.Sign(wire.Request{Method: "GET", URL: "https://api.mexc.com/api/v3/userDataStream"}, key, now)
	if err != nil {
		t.Fatal(err)
	}
	call, err := p.Parse(request)
	if err != nil {
		t.Fatal(err)
	}
	leased, err := call.Verify(key, now)
	if err != nil {
		t.Fatal(err)
	}
	signed, err := leased.Resign(key, now)
	if err != nil {
		t.Fatal(err)
	}
	const token = `c285bc363cfeac66\/46576b801a2ed1f9523310fc`
	for _, response := range []string{`{"listenKey": ["%s", "%s"]}`, `{"aLongNameOfAMember":"%s", "result" : "true"}`, `["%s"]`, `"%s"`, `{"data":"{\"key\":\"%s\"}"}`} {
		got, want := string(signed.RedactSecrets([]byte(strings.ReplaceAll(response, "%s", token)))), strings.ReplaceAll(response, "%s", "removed-by-warder")
		if got != want {
			t.Errorf("Clean returned %s, want %s", got, want)
		}
	}
	if got := string(signed.RedactBody([]byte("<listenKey>" + token + "</listenKey>"))); strings.Contains(got, token) {
		t.Errorf("CleanBody returned %s", got)
	}
}

// readOrdersOf returns the first request in the vectors that was made for a broker.
func readOrdersOf(t *testing.T, name string) broker.Vector {
	t.Helper()
	list := readOrders(t)
	i := slices.IndexFunc(list, func(v broker.Vector) bool { return v.Broker == name })
	if i < 0 {
		t.Fatalf("the vectors have no request to %s", name)
	}
	return list[i]
}

// The responses to new orders are those that ccxt's source has as examples.
func TestOrderIDOfResponses(t *testing.T) {
	for _, c := range []struct{ broker, response, want string }{
		{"binance", `{"symbol":"BTCUSDT","orderId":28,"orderListId":-1,"clientOrderId":"6gCrw2kRUAF9CvJDGP16IP"}`, "28"},
		{"bitfinex", `[1653325121,"on-req",null,null,[[95412102131,null,1653325121798,"tDOGE:UST",1653325121798]],null,"SUCCESS","Submitting 1 orders."]`, "95412102131"},
		{"bybit", `{"retCode":0,"retMsg":"OK","result":{"orderId":"1321003749386327552","orderLinkId":"spot-test-postonly"},"time":1672211918471}`, "1321003749386327552"},
		{"coinbase#es256", `{"success":true,"failure_reason":"UNKNOWN_FAILURE_REASON","success_response":{"order_id":"52cfe5e2","product_id":"LTC-BTC"}}`, "52cfe5e2"},
		{"cryptocom", `{"id":1686804664362,"method":"private/create-order","code":0,"result":{"order_id":"6540219377766741832","client_oid":"CCXT_d6ef7c3db6c1495aa8b757"}}`, "6540219377766741832"},
		{"deribit", `{"jsonrpc":"2.0","id":5275,"result":{"trades":[],"order":{"order_id":"ETH-349249","label":"market0000234"}}}`, "ETH-349249"},
		{"htx", `{"status":"ok","data":"438398393065481"}`, "438398393065481"},
		{"htx", `{"status":"ok","data":{"order_id":924660854912552960,"order_id_str":"924660854912552960"},"ts":1640497927185}`, "924660854912552960"},
		{"kraken", `{"error":[],"result":{"descr":{"order":"buy 0.02100000 ETHUSDT @ limit 330.00"},"txid":["OEKVV2-IH52O-TPL6GZ"]}}`, "OEKVV2-IH52O-TPL6GZ"},
		{"krakenfutures", `{"result":"success","sendStatus":{"order_id":"salf320","status":"placed","orderEvents":[]}}`, "salf320"},
		{"okx", `{"code":"0","data":[{"clOrdId":"oktswap6","ordId":"312269865356374016","sCode":"0"}],"msg":""}`, "312269865356374016"},
		{"okx", `{"code":"1","data":[{"clOrdId":"oktswap6","ordId":"","sCode":"51008","sMsg":"Insufficient balance"}],"msg":""}`, ""},
		{"whitebit", `{"orderId":4180284841,"clientOrderId":"customId11","market":"BTC_USDT"}`, "4180284841"},
	} {
		signed := resignVector(t, readOrdersOf(t, c.broker))
		if got := signed.OrderID([]byte(c.response)); got != c.want {
			t.Errorf("%s: OrderID returned %q for %s, want %q", c.broker, got, c.response, c.want)
		}
	}
}

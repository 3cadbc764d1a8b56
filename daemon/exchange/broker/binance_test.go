package broker_test

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

func binance(t testing.TB) *broker.Profile { return profile(t, "binance") }

func binanceFields(t testing.TB, values map[string]string) *secretfield.Fields {
	t.Helper()
	m := map[string][]byte{}
	for name, v := range values {
		m[name] = []byte(v)
	}
	f, err := binance(t).DecodeFields(m)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

const (
	apiKey     = "vmPUZE6mv9SD5VNHk4HlWFsOr6aKE2zvsw0MuIgwCIPy6utIco14y7Ju91duEh8A"
	secret     = "NhqPtmdSJYdKjVHjA7PZj4Mge3R5YNiP1e3UZjInClVN65XAbvqqM6A7H5fATj0j"
	ed25519Key = "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIIJEYWtGBrhACmb9Dvy+qa8WEf0lQOl1s4CLIAB9m89u\n-----END PRIVATE KEY-----\n"
	order      = "symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=0.1&recvWindow=5000&timestamp=1499827319559"
	orderSig   = "c8db56825ae71d6d79447849e617115f4a920fa2acdcab2b053c4b2838bd6b71" // Binance's own example
)

func testTime() time.Time { return time.UnixMilli(1499827319559) }

func hmacFields(t testing.TB) *secretfield.Fields {
	return binanceFields(t, map[string]string{"api_key": apiKey, "secret": secret})
}

func orderRequest() wire.Request {
	return wire.Request{Method: "POST", URL: "https://api.binance.com/api/v3/order", Body: []byte(order),
		Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}}
}

// Binance's documentation has an example of an order and its signature. Warder must produce the same signature.
func TestSignDocumentedOrder(t *testing.T) {
	call, err := binance(t).Parse(orderRequest())
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]any{"broker": "binance", "class": "trade", "host": "api.binance.com", "method": "POST", "effect": "increases", "market": "spot", "borrows": false,
		"symbol": "LTCBTC", "side": "buy", "qty": int64(100000000), "price": int64(10000000), "notional": int64(10000000)}
	got := call.PolicyContext()
	if len(got) != len(want) {
		t.Errorf("context: got %v, want %v", got, want)
	}
	for name, v := range want {
		if got[name] != v {
			t.Errorf("attribute %s: got %v, want %v", name, got[name], v)
		}
	}
	signed, err := call.Sign(hmacFields(t), testTime())
	if err != nil {
		t.Fatal(err)
	}
	if string(signed.Body) != order+"&signature="+orderSig || signed.Header.Get("X-Mbx-Apikey") != apiKey || signed.URL != orderRequest().URL {
		t.Errorf("the signed request is not the documented one: %s %v", signed.Body, signed.Header)
	}
	again, err := call.Sign(hmacFields(t), testTime())
	if err != nil || string(again.Body) != string(signed.Body) {
		t.Errorf("the call cannot be signed twice: %v", err)
	}
}

// The parameters of an order can be in the query instead of the body. Warder adds a timestamp if the caller sent none.
func TestParametersInTheQueryAreSigned(t *testing.T) {
	r := wire.Request{Method: "POST", URL: "https://api.binance.com/api/v3/order?" + order}
	signed, call, err := binance(t).Sign(r, hmacFields(t), testTime())
	if err != nil || call.Class() != broker.ClassTrade || signed.URL != r.URL+"&signature="+orderSig {
		t.Errorf("%s %v", signed.URL, err)
	}
	r = wire.Request{Method: "GET", URL: "https://api.binance.com/api/v3/account"}
	signed, call, err = binance(t).Sign(r, hmacFields(t), testTime())
	if err != nil || call.Class() != broker.ClassRead || !strings.HasPrefix(signed.URL, r.URL+"?timestamp=1499827319559&signature=") {
		t.Errorf("%s %v", signed.URL, err)
	}
}

// go-binance sends the timestamp and the signature in the query, and the other parameters in the body. Binance signs both as one text.
func TestLeaseOfGoBinance(t *testing.T) {
	const key, body = "WARDERLEASEKEY", "symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=0.1"
	const query = "recvWindow=5000&timestamp=1499827319559"
	lease := binanceFields(t, map[string]string{"api_key": key, "secret": "lease"})
	sign := func(query, secret string) string {
		return query + "&signature=" + hex.EncodeToString(computeHMAC(sha256.New, secret, query+body))
	}
	r := orderRequest()
	r.Header.Set("X-Mbx-Apikey", key)
	r.URL, r.Body = r.URL+"?"+sign(query, "lease"), []byte(body)
	call, err := binance(t).Parse(r)
	if err != nil {
		t.Fatal(err)
	}
	verified, err := call.Verify(lease, testTime())
	if err != nil {
		t.Fatal(err)
	}
	signed, err := verified.Resign(hmacFields(t), testTime())
	if err != nil || signed.URL != orderRequest().URL+"?"+sign(query, secret) || string(signed.Body) != body {
		t.Errorf("got %s %s, %v", signed.URL, signed.Body, err)
	}
	r.URL = orderRequest().URL + "?" + sign("timestamp=1499827319559", "lease") + "&timestamp=1499827319560"
	if _, err := binance(t).Parse(r); !errors.Is(err, wire.ErrMalformed) {
		t.Errorf("two timestamps: got %v", err)
	}
}

func TestSignEd25519(t *testing.T) {
	fields := binanceFields(t, map[string]string{"api_key": apiKey, "ed25519_key": ed25519Key})
	signed, _, err := binance(t).Sign(orderRequest(), fields, testTime())
	if err != nil {
		t.Fatal(err)
	}
	body, encoded, _ := strings.Cut(string(signed.Body), "&signature=")
	unescaped, err := url.QueryUnescape(encoded)
	if err != nil {
		t.Fatal(err)
	}
	sig, err := base64.StdEncoding.DecodeString(unescaped)
	if err != nil {
		t.Fatal(err)
	}
	seed, err := base64.StdEncoding.DecodeString("gkRha0YGuEAKZv0O/L6prxYR/SVA6XWzgIsgAH2bz24=")
	if err != nil {
		t.Fatal(err)
	}
	public := ed25519.NewKeyFromSeed(seed).Public().(ed25519.PublicKey)
	if body != order || !ed25519.Verify(public, []byte(order), sig) {
		t.Errorf("the signature does not verify: %s", signed.Body)
	}
}

// Warder must replace a key or signature that the caller sent.
func TestSignReplacesTheCallersSignature(t *testing.T) {
	r := orderRequest()
	r.Body = []byte(order + "&signature=canary")
	r.Header.Set("X-MBX-APIKEY", "canary")
	r.Header.Set("Origin", "canary")
	signed, _, err := binance(t).Sign(r, hmacFields(t), testTime())
	if err != nil || string(signed.Body) != order+"&signature="+orderSig || signed.Header.Get("Origin") != "" || signed.Header.Get("X-MBX-APIKEY") != apiKey {
		t.Errorf("%s %v %v", signed.Body, signed.Header, err)
	}
}

func TestInvalidRequestsAreRefused(t *testing.T) {
	with := func(change func(*wire.Request)) wire.Request {
		r := orderRequest()
		change(&r)
		return r
	}
	to := func(u string) wire.Request { return with(func(r *wire.Request) { r.URL = u }) }
	body := func(b string) wire.Request { return with(func(r *wire.Request) { r.Body = []byte(b) }) }
	header := func(name, v string) wire.Request {
		return with(func(r *wire.Request) { r.Header[name] = []string{v} })
	}
	const base = "https://api.binance.com"
	cases := []struct {
		name    string
		request wire.Request
		want    error
	}{
		{"host that begins with the broker's", to("https://api.binance.com.evil.example/api/v3/order"), broker.ErrHost},
		{"another broker", to("https://api.kraken.com/0/private/AddOrder"), broker.ErrHost},
		{"loopback", to("https://127.0.0.1/api/v3/order"), broker.ErrHost},
		{"user", to("https://api.binance.com@evil.example/api/v3/order"), wire.ErrMalformed},
		{"port", to("https://api.binance.com:443/api/v3/order"), wire.ErrMalformed},
		{"capitals", to("https://API.binance.com/api/v3/order"), wire.ErrMalformed},
		{"trailing dot", to("https://api.binance.com./api/v3/order"), wire.ErrMalformed},
		{"http", to("http://api.binance.com/api/v3/order"), wire.ErrMalformed},
		{"wss without WS", to("wss://ws-api.binance.com/ws-api/v3"), wire.ErrMalformed},
		{"fragment", to(base + "/api/v3/order#x"), wire.ErrMalformed},
		{"no path", to(base), wire.ErrMalformed},
		{"dots", to(base + "/api/v3/account/../order"), wire.ErrMalformed},
		{"escaped dots", to(base + "/api/v3/%2e%2e/order"), wire.ErrMalformed},
		{"escaped slash", to(base + "/api/v3%2Forder"), wire.ErrMalformed},
		{"escaped letter", to(base + "/api/v3/%6Frder"), wire.ErrMalformed},
		{"lower-case escape", to(base + "/api/v3/order%c3"), wire.ErrMalformed},
		{"broken escape", to(base + "/api/v3/order%4"), wire.ErrMalformed},
		{"path parameter", to(base + "/api/v3/order;x=1"), wire.ErrMalformed},
		{"dot", to(base + "/api/./order"), wire.ErrMalformed},
		{"an id twice in a cancellation", wire.Request{Method: "DELETE", URL: base + "/api/v3/order?symbol=LTCBTC&orderId=1&orderId=2&timestamp=1499827319559"}, wire.ErrMalformed},
		{"double slash", to(base + "/api//v3/order"), wire.ErrMalformed},
		{"backslash", to(base + `/api\v3\order`), wire.ErrMalformed},
		{"new line", to(base + "/api/v3/order?a=\r\nb"), wire.ErrMalformed},
		{"bad escape in the query", to(base + "/api/v3/order?a=%zz"), wire.ErrMalformed},
		{"long URL", to(base + "/api/v3/order?a=" + strings.Repeat("x", wire.MaxURL)), wire.ErrMalformed},
		{"unlisted endpoint", to(base + "/sapi/v1/mining/payment/list"), broker.ErrUnclassified},
		{"unlisted method", with(func(r *wire.Request) { r.Method = "PUT" }), broker.ErrUnclassified},
		{"trailing slash", to(base + "/api/v3/order/"), broker.ErrUnclassified},
		{"capital path", to(base + "/api/V3/order"), broker.ErrUnclassified},
		{"method", with(func(r *wire.Request) { r.Method = "post" }), wire.ErrMalformed},
		{"CONNECT", with(func(r *wire.Request) { r.Method = "CONNECT" }), wire.ErrMalformed},
		{"symbol twice", body(order + "&symbol=BTCUSDT"), wire.ErrMalformed},
		{"symbol twice, escaped", body(order + "&%73ymbol=BTCUSDT"), wire.ErrMalformed},
		{"symbol in query and body", to(base + "/api/v3/order?symbol=BTCUSDT"), wire.ErrMalformed},
		{"control character in the form", body(order + "&a=\n"), wire.ErrMalformed},
		{"not UTF-8", body(order + "&a=\xff"), wire.ErrMalformed},
		{"quantity with an exponent", body("symbol=X&side=BUY&quantity=1e9"), wire.ErrMalformed},
		{"quantity with nine decimals", body("symbol=X&side=BUY&quantity=0.123456789"), wire.ErrMalformed},
		{"negative quantity", body("symbol=X&side=BUY&quantity=-1"), wire.ErrMalformed},
		{"large body", body("a=" + strings.Repeat("x", wire.MaxBody)), wire.ErrMalformed},
		{"many parameters", body(order + strings.Repeat("&", 5000)), wire.ErrMalformed},
		{"no content type", with(func(r *wire.Request) { r.Header = nil }), wire.ErrMalformed},
		{"multipart", header("Content-Type", "multipart/form-data; boundary=x"), wire.ErrMalformed},
		{"charset", header("Content-Type", "application/x-www-form-urlencoded; charset=utf-7"), wire.ErrMalformed},
		{"method override", header("X-HTTP-Method-Override", "DELETE"), wire.ErrMalformed},
		{"method override with underscores", header("X_HTTP_Method_Override", "DELETE"), wire.ErrMalformed},
		{"compressed", header("Content-Encoding", "gzip"), wire.ErrMalformed},
		{"header with a new line", header("X-A", "a\r\nb"), wire.ErrMalformed},
		{"header name", header("X A", "a"), wire.ErrMalformed},
		{"header twice", with(func(r *wire.Request) { r.Header["X-A"] = []string{"1", "2"} }), wire.ErrMalformed},
		{"header in two spellings", with(func(r *wire.Request) { r.Header["X-A"], r.Header["x-a"] = []string{"1"}, []string{"2"} }), wire.ErrMalformed},
	}
	profile := binance(t)
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if call, err := profile.Parse(c.request); !errors.Is(err, c.want) || call != nil {
				t.Errorf("Parse returned %v, want %v", err, c.want)
			}
		})
	}
}

// If a request has two timestamps, the broker may use the one that Warder did not compare with the clock.
func TestTwoTimestampsAreRefused(t *testing.T) {
	const now = "https://api.binance.com/api/v3/account?timestamp=1499827319559"
	for url, want := range map[string]error{now: nil, now + "&timestamp=1999827319559": wire.ErrMalformed} {
		if _, _, err := binance(t).Sign(wire.Request{Method: "GET", URL: url}, hmacFields(t), testTime()); !errors.Is(err, want) || want == nil && err != nil {
			t.Errorf("%s: got %v, want %v", url, err, want)
		}
	}
}

func TestSignRefusesInvalidInput(t *testing.T) {
	cases := []struct {
		name string
		body string
		now  time.Time
		want error
	}{
		{"two signatures", order + "&signature=a&signature=b", testTime(), wire.ErrMalformed},
		{"two timestamps", order + "&timestamp=1", testTime(), wire.ErrMalformed},
		{"timestamp without a number", "symbol=X&timestamp=x", testTime(), wire.ErrMalformed},
		{"two minutes old", order, testTime().Add(2 * time.Minute), broker.ErrClock},
		{"six seconds in the future", order, testTime().Add(-6 * time.Second), broker.ErrClock},
		{"five seconds in the future", order, testTime().Add(-5 * time.Second), nil},
		{"exactly as old as allowed", order, testTime().Add(time.Minute), nil},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			r := orderRequest()
			r.Body = []byte(c.body)
			signed, _, err := binance(t).Sign(r, hmacFields(t), c.now)
			if !errors.Is(err, c.want) || err != nil && signed.URL != "" {
				t.Errorf("Sign returned %v, want %v", err, c.want)
			}
		})
	}
	kraken := profile(t, "kraken")
	f, err := kraken.DecodeFields(map[string][]byte{"api_key": []byte("k"), "secret": []byte("AAAA")})
	if err != nil {
		t.Fatal(err)
	}
	call, err := binance(t).Parse(orderRequest())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := call.Sign(f, testTime()); !errors.Is(err, secretfield.ErrInvalid) {
		t.Errorf("signing with a credential of another broker: got %v, want %v", err, secretfield.ErrInvalid)
	}
	if _, err := call.Sign(nil, testTime()); !errors.Is(err, secretfield.ErrInvalid) {
		t.Errorf("signing without a credential: got %v, want %v", err, secretfield.ErrInvalid)
	}
	r := wire.Request{Method: "POST", URL: "https://api.kraken.com/0/private/AddOrder", Body: []byte("pair=XBTUSD"),
		Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}}
	if _, _, err := kraken.Sign(r, f, testTime()); !errors.Is(err, wire.ErrMalformed) || !strings.Contains(err.Error(), "requires a nonce") {
		t.Errorf("signing a request without a nonce: got %v, want %v", err, wire.ErrMalformed)
	}
	r.Body = append(r.Body, "&nonce="+nonce...)
	if _, _, err := kraken.Sign(r, f, testTime()); err != nil {
		t.Errorf("signing a request with a nonce: %v", err)
	}
}

// Requests for a listen key need only the API key, without a signature. Their class is token. Requests that return or create API keys
// have the class keymgmt, whatever their method is.
func TestClassesOfTokensAndKeys(t *testing.T) {
	p := binance(t)
	signed, call, err := p.Sign(wire.Request{Method: "POST", URL: "https://api.binance.com/api/v3/userDataStream"}, hmacFields(t), testTime())
	if err != nil || call.Class() != broker.ClassToken || signed.URL != "https://api.binance.com/api/v3/userDataStream" || signed.Header.Get("X-MBX-APIKEY") != apiKey {
		t.Errorf("%s %v", signed.URL, err)
	}
	for target, want := range map[string]broker.Class{
		"GET /sapi/v1/account/apiRestrictions":                 broker.ClassRead,
		"GET /sapi/v1/account/apiRestrictions/ipRestriction":   broker.ClassKeyManagement,
		"GET /sapi/v2/sub-account/subAccountApi/ipRestriction": broker.ClassKeyManagement,
		"GET /sapi/v1/margin/apiKey":                           broker.ClassKeyManagement,
		"POST /sapi/v1/capital/withdraw/apply":                 broker.ClassWithdraw,
		"GET /sapi/v1/capital/withdraw/history":                broker.ClassRead,
		"POST /sapi/v1/asset/transfer":                         broker.ClassTransfer,
		"POST /sapi/v1/broker/transfer":                        broker.ClassTransfer,
		"POST /sapi/v1/broker/universalTransfer":               broker.ClassTransfer,
		"POST /sapi/v1/managed-subaccount/deposit":             broker.ClassTransfer,
		"POST /sapi/v1/managed-subaccount/withdraw":            broker.ClassTransfer,
		"POST /sapi/v1/broker/subAccountApi":                   broker.ClassKeyManagement,
		"DELETE /api/v3/openOrders":                            broker.ClassCancel,
		"GET /api/v3/openOrders":                               broker.ClassRead,
		"POST /api/v3/sor/order":                               broker.ClassTrade,
		"PUT /api/v3/order/amend/keepPriority":                 broker.ClassTrade,
		"POST /sapi/v1/userListenToken":                        broker.ClassToken,
	} {
		method, path, _ := strings.Cut(target, " ")
		call, err := p.Parse(wire.Request{Method: method, URL: "https://api.binance.com" + path})
		if err != nil || call.Class() != want {
			t.Errorf("%s: got %v; want the class %s", target, err, want)
		}
	}
}

// Batches, order lists and conversions have no single quantity that the broker acts on. So policies see none, and a policy
// with a limit on the quantity refuses these requests.
func TestBatchesHaveNoQuantity(t *testing.T) {
	one := `{"symbol":"BTCUSDT","side":"BUY","type":"LIMIT","quantity":"0.001","price":"1"}`
	for target, has := range map[string]bool{
		"fapi.binance.com/fapi/v1/batchOrders?batchOrders=" + url.QueryEscape("["+one+"]"):                               true,
		"fapi.binance.com/fapi/v1/batchOrders?batchOrders=" + url.QueryEscape("["+one+","+one+"]"):                       false,
		"fapi.binance.com/fapi/v1/order?symbol=BTCUSDT&side=BUY&type=STOP_MARKET&stopPrice=1&closePosition=TRUE":         false,
		"api.binance.com/api/v3/orderList/oto?symbol=BTCUSDT&workingSide=BUY&workingQuantity=0.001&pendingQuantity=1000": false,
		"api.binance.com/sapi/v1/convert/getQuote?fromAsset=BTC&toAsset=USDT&fromAmount=1000":                            false,
	} {
		call, err := binance(t).Parse(wire.Request{Method: "POST", URL: "https://" + target})
		if err != nil {
			t.Fatal(err)
		}
		if _, got := call.PolicyContext()["qty"]; got != has || call.Class() != broker.ClassTrade {
			t.Errorf("%s: got %v; want a trade, with qty: %v", target, call.PolicyContext(), has)
		}
	}
}

// Warder must refuse a JSON body that two parsers could read differently.
func TestAmbiguousJSONIsRefused(t *testing.T) {
	bybit := profile(t, "bybit")
	for body, ok := range map[string]bool{
		`{"symbol":"A","qty":"1"}`:                                  true,
		`{"symbol":"A","qty":"1","qty":"9"}`:                        false,
		`{"symbol":"A","qty":"1","\u0071ty":"9"}`:                   false,
		`{"symbol":"A","qty":"1"}{"qty":"9"}`:                       false,
		`{"symbol":"A","qty":"1",}`:                                 false,
		`{"symbol":"A","qty":"1"` + "\x00" + `}`:                    false,
		"\xef\xbb\xbf" + `{"symbol":"A","qty":"1"}`:                 false,
		strings.Repeat(`{"a":`, 20) + "1" + strings.Repeat("}", 20): false,
		`[` + strings.Repeat("1,", 5000) + `1]`:                     false,
	} {
		_, err := bybit.Parse(wire.Request{Method: "POST", URL: "https://api.bybit.com/v5/order/create", Body: []byte(body),
			Header: http.Header{"Content-Type": {"application/json"}}})
		if (err == nil) != ok || err != nil && !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%.60q: got %v; want it accepted: %v", body, err, ok)
		}
	}
}

// Sign must not use values from a token that the caller sent, because nobody verified it. Here the caller's token has another time.
func TestSignIgnoresTheCallersToken(t *testing.T) {
	list := readVectors(t, "testdata/resign.json")
	v := list[slices.IndexFunc(list, func(v broker.Vector) bool { return v.Broker == "coinbase#eddsa" })]
	coinbase := profile(t, "coinbase")
	fields, err := coinbase.DecodeFields(map[string][]byte{"api_key": []byte("k"), "ed25519_seed": []byte(v.Credential["secret"])})
	if err != nil {
		t.Fatal(err)
	}
	later := time.UnixMilli(v.NowMS).Add(time.Minute)
	signed, _, err := coinbase.Sign(v.Inbound.Request(), fields, later)
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(strings.TrimPrefix(signed.Header.Get("Authorization"), "Bearer "), ".")
	claims, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || !strings.Contains(string(claims), `"nbf":1700000060,"exp":1700000180`) {
		t.Errorf("the signed token has other times than the current one: %s %v", claims, err)
	}
}

func BenchmarkSignHMAC(b *testing.B) { benchmarkSign(b, hmacFields(b)) }

func BenchmarkSignEd25519(b *testing.B) {
	benchmarkSign(b, binanceFields(b, map[string]string{"api_key": apiKey, "ed25519_key": ed25519Key}))
}

func benchmarkSign(b *testing.B, f *secretfield.Fields) {
	p := binance(b)
	r := orderRequest()
	b.ReportAllocs()
	for b.Loop() {
		if _, _, err := p.Sign(r, f, testTime()); err != nil {
			b.Fatal(err)
		}
	}
}

package broker_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
)

// published is a row of testdata/published.json.
type published struct {
	Broker   string          `json:"broker"`
	Scheme   string          `json:"scheme"`
	Inputs   map[string]any  `json:"inputs"`
	Expected json.RawMessage `json:"expected"`
}

func publishedVectors(t testing.TB) []published {
	t.Helper()
	text, err := os.ReadFile("testdata/published.json")
	if err != nil {
		t.Fatal(err)
	}
	var list []published
	if err := json.Unmarshal(text, &list); err != nil {
		t.Fatal(err)
	}
	return list
}

// in returns an input of the vector by its name.
func (p published) in(t testing.TB, name string) string {
	t.Helper()
	s, ok := p.Inputs[name].(string)
	if !ok {
		t.Fatalf("the published vector of %s has no input %s", p.Broker, name)
	}
	return s
}

// message returns a request with a text that expressions can read as json('/m').
func message(s string) wire.Request {
	quoted, err := json.Marshal(map[string]string{"m": s})
	if err != nil {
		panic(err)
	}
	return wire.Request{Method: "POST", URL: "https://broker.example/x", Body: quoted,
		Header: http.Header{"Content-Type": {"application/json"}}}
}

func form(path, body string) wire.Request {
	return wire.Request{Method: "POST", URL: "https://broker.example" + path, Body: []byte(body),
		Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}}
}

func get(target string) wire.Request {
	return wire.Request{Method: "GET", URL: "https://broker.example" + target}
}

// TestPublishedVectors evaluates an expression for each published vector, as the broker's signing scheme would. Some vectors have a
// whole request, others only the message to sign.
func TestPublishedVectors(t *testing.T) {
	plain := map[string]string{"s": "utf8"}
	key := func(v string) map[string][]byte { return map[string][]byte{"s": []byte(v)} }
	p := publishedVectors(t)
	cases := []struct {
		row     int
		expr    string
		request wire.Request
		types   map[string]string
		values  map[string][]byte
	}{
		{0, `hex(hmac('sha256', cred('s'), cat(query, body)))`, form("/api/v3/order", p[0].in(t, "canonical")), plain, key(p[0].in(t, "secret"))},
		{1, `hex(hmac('sha256', cred('s'), cat(query, body)))`, form("/api/v3/order", p[1].in(t, "canonical")), plain, key(p[1].in(t, "secret"))},
		{4, `b64(ed25519(cred('s'), join('\1', 'A', 'EXAMPLE', 'SPOT', '1', '20240627-11:17:25.223')))`, get("/"), map[string]string{"s": "pem ed25519"}, key(p[4].in(t, "private_key_pem"))},
		{6, `b64(hmac('sha512', cred('s'), bcat(path, sha256(cat(param('nonce'), body)))))`, form(p[6].in(t, "path"), p[6].in(t, "body")), map[string]string{"s": "b64"}, key(p[6].in(t, "secret"))},
		{7, `b64(hmac('sha256', cred('s'), cat(time('iso_ms'), method, path, body)))`, get("/api/v5/account/balance"), plain, key(p[7].in(t, "secret"))},
		{8, `hex(hmac('sha256', cred('s'), cat('1700000000000', 'test_api_key', '5000', query)))`, get("/v5?" + p[8].in(t, "payload")), plain, key(p[8].in(t, "secret"))},
		{9, `hex(hmac('sha256', cred('s'), json('/m')))`, message(p[9].in(t, "canonical")), plain, key(p[9].in(t, "secret"))},
		{10, `hex(hmac('sha256', cred('s'), cat(method, path, '1700000000000')))`, get("/realtime"), plain, key(p[10].in(t, "secret"))},
		{11, `hex(hmac('sha256', cred('s'), cat(method, path, '?', query, '1429631577690')))`, get("/api/v1/instrument?filter=%7B%22symbol%22%3A+%22XBTM15%22%7D"), plain, key(p[11].in(t, "secret"))},
		{12, `hex(hmac('sha256', cred('s'), json('/m')))`, message(p[12].in(t, "canonical")), plain, key(p[12].in(t, "secret"))},
		{13, `hex(hmac('sha256', cred('s'), json('/m')))`, message(p[13].in(t, "canonical")), plain, key(p[13].in(t, "secret"))},
		{14, `hex(hmac('sha256', cred('s'), json('/m')))`, message(p[14].in(t, "canonical")), plain, key(p[14].in(t, "secret"))},
		{15, `hex(hmac('sha256', cred('s'), json('/m')))`, message(p[15].in(t, "canonical")), plain, key(p[15].in(t, "secret"))},
		{16, `b64(hmac('sha256', cred('s'), json('/m')))`, message(p[16].in(t, "canonical")), plain, key(p[16].in(t, "secret"))},
		{17, `hex(hmac('sha512', cred('s'), join('\n', method, path, query_decoded, hex(sha512(body)), '1541993715')))`, get("/api/v4/futures/orders?contract=BTC_USD&status=finished&limit=50"), plain, key("secret")},
		{18, `hex(hmac('sha512', cred('s'), json('/m')))`, message(p[18].in(t, "canonical")), plain, key("secret")},
		{19, `hex(hmac('sha256', cred('s'), cat('1576074319000', '\n', '1iqt2wls', '\n', '')))`, get("/"), plain, key("AMANDASECRECT")},
		{20, `hex(hmac('sha384', cred('s'), json('/m')))`, message(p[20].in(t, "payload_b64")), plain, key("1234abcd")},
		{21, `hex(hmac('sha256', cred('s'), json('/m')))`, message(p[21].in(t, "canonical")), plain, key("bitvavo")},
		{24, `b64(hmac('sha1', cred('s'), cat(method, '&', pctenc('http://photos.example.net/photos'), '&', pctenc(query))))`,
			get("/?" + unescape(t, p[24].in(t, "canonical"))), plain, key(p[24].in(t, "consumer_secret") + "&" + p[24].in(t, "token_secret"))},
		{25, `b64(hmac('sha1', cred('s'), json('/m')))`, message(p[25].in(t, "canonical")), plain, key(p[25].in(t, "consumer_secret") + "&" + p[25].in(t, "token_secret"))},
		{26, `b64url(sha256(json('/m')))`, message(p[26].in(t, "verifier")), plain, nil},
		{28, `b64(hmac('sha512', cred('s'), sha256(json('/m'))))`, message(p[28].in(t, "canonical") + p[28].in(t, "nonce(5025)")), map[string]string{"s": "b64"}, key(p[28].in(t, "secret"))},
		{29, `b64(sha256(cat(json('/m'), cred('s'))))`, message(p[29].in(t, "96")), plain, key("AMANDASECRECT")},
		{30, `b64(hmac('sha256', cred('s'), json('/m')))`, message(p[30].in(t, "canonical")), plain, key("SECRET")},
	}
	at := time.Date(2020, 12, 8, 9, 8, 57, 715e6, time.UTC)
	for _, c := range cases {
		t.Run(p[c.row].Broker+" "+p[c.row].Scheme, func(t *testing.T) {
			got, err := broker.Eval(c.expr, c.request, c.types, c.values, at)
			if err != nil {
				t.Fatal(err)
			}
			if want := strings.Trim(string(p[c.row].Expected), `"`); string(got) != want {
				t.Errorf("published vector %d: got %s, want %s", c.row, got, want)
			}
		})
	}
}

// unescape returns the parameters in an OAuth 1.0a base string (RFC 5849 section 3.4.1).
func unescape(t *testing.T, base string) string {
	t.Helper()
	parts := strings.Split(base, "&")
	return strings.NewReplacer("%26", "&", "%3D", "=").Replace(parts[2])
}

// Binance signs the parameters of WebSocket messages sorted by name and without percent-encoding.
func TestPublishedWebSocket(t *testing.T) {
	profile := binance(t)
	for _, row := range []int{2, 3} {
		p := publishedVectors(t)[row]
		params := map[string]any{}
		for pair := range strings.SplitSeq(p.in(t, "canonical"), "&") {
			name, v, _ := strings.Cut(pair, "=")
			if params[name] = any(v); name == "timestamp" || name == "recvWindow" {
				params[name] = json.RawMessage(v)
			}
		}
		delete(params, "apiKey") // the profile puts it in
		body, err := json.Marshal(map[string]any{"id": "1", "method": "order.place", "params": params})
		if err != nil {
			t.Fatal(err)
		}
		fields := binanceFields(t, map[string]string{"api_key": p.in(t, "api_key"), "secret": p.in(t, "secret")})
		signed, call, err := profile.Sign(wire.Request{Method: "WS", URL: "wss://ws-api.binance.com/ws-api/v3", Body: body},
			fields, time.UnixMilli(1645423376532))
		if err != nil || call.Class() != broker.ClassTrade || call.Order().Side == "" {
			t.Fatalf("published vector %d cannot be signed: %v, %+v", row, err, call)
		}
		var got struct {
			Params struct{ Signature string }
		}
		if err := json.Unmarshal(signed.Body, &got); err != nil {
			t.Fatal(err)
		}
		if want := strings.Trim(string(p.Expected), `"`); got.Params.Signature != want {
			t.Errorf("published vector %d: got %s, want %s", row, got.Params.Signature, want)
		}
	}
}

// The vector is from RFC 8037, appendix A.4.
func TestEd25519OverJWSInput(t *testing.T) {
	p := publishedVectors(t)[22]
	seed, err := base64.RawURLEncoding.DecodeString(p.in(t, "d_b64url"))
	if err != nil {
		t.Fatal(err)
	}
	got, err := broker.Eval(`b64url(ed25519(cred('s'), json('/m')))`, message(p.in(t, "signing_input")), map[string]string{"s": "seed"},
		map[string][]byte{"s": []byte(base64.StdEncoding.EncodeToString(seed))}, time.Time{})
	if want := strings.Trim(string(p.Expected), `"`); err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}

// The vector is from RFC 6979, appendix A.2.5.
func TestP256IsDeterministic(t *testing.T) {
	p := publishedVectors(t)[23]
	d, err := hex.DecodeString(p.in(t, "d_hex"))
	if err != nil {
		t.Fatal(err)
	}
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), new(big.Int).SetBytes(d).FillBytes(make([]byte, 32)))
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	block := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	got, err := broker.Eval(`upper(hex(ecdsa_p256(cred('s'), json('/m'))))`, message(p.in(t, "message")), map[string]string{"s": "pem p256"},
		map[string][]byte{"s": block}, time.Time{})
	if want := strings.Trim(string(p.Expected), `"`); err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}

// TestOperations tests every operation that no published vector covers.
func TestOperations(t *testing.T) {
	form := form("/a/b?b=2&a=%2F1", "y=2&x=%41")
	object := wire.Request{Method: "POST", URL: "https://broker.example/x", Body: []byte(`{"b":{"z":[1,"q"],"a":"v"},"a":true}`),
		Header: http.Header{"Content-Type": {"application/json"}, "X-Id": {"7"}}}
	flat := postRequest("broker.example/x", "json", `{"d":1,"a":2,"d2":["x","y"]}`)
	flatObject := postRequest("broker.example/x", "json", `{"d":1,"a":2}`)
	cases := []struct {
		expr    string
		request wire.Request
		want    string
	}{
		{`upper('abC')`, form, "ABC"},
		{`address('0xABCDEF0000000000000000000000000000000001')`, form, "0xabcdef0000000000000000000000000000000001"},
		{`pctenc('a b/é~*')`, form, "a%20b%2F%C3%A9~%2A"}, {`pctdec('a%20b+%2F')`, form, "a b+/"},
		{`hexdec('6869')`, form, "hi"}, {`b64dec('aGk=')`, form, "hi"}, {`b64urldec('aGk')`, form, "hi"}, {`jsonstr('a"b')`, form, `"a\"b"`},
		{`form_sort('b=%31&a=2&b=1')`, form, "a=2&b=%31&b=1"}, {`hex(md5(''))`, form, "d41d8cd98f00b204e9800998ecf8427e"},
		{`hex(sha1(''))`, form, "da39a3ee5e6b4b0d3255bfef95601890afd80709"},
		{`hex(sha384(''))`, form, "38b060a751ac96384cd9327eb1b1e36a21fdb71114be07434c0cc7bf63f6e1da274edebfe76f65fbd51ad2f14898b95b"},
		{`cat(method, host, path)`, form, "POSTbroker.example/a/b"}, {`origin`, form, "https://broker.example"}, {`path_strip('/a')`, form, "/b"},
		{`query`, form, "b=2&a=%2F1"}, {`query_sorted`, form, "a=%2F1&b=2"}, {`query_decoded`, form, "b=2&a=/1"},
		{`query_sorted_with('aa', '+')`, form, "a=%2F1&aa=%2B&b=2"},
		{`body`, form, "y=2&x=%41"}, {`body_sorted`, form, "x=%41&y=2"}, {`param('a')`, form, "/1"}, {`param('x')`, form, "A"}, {`param_named(part('x_y', '_', '0'))`, form, "A"},
		{`json('/b/z/1')`, object, "q"}, {`json('/a')`, object, "true"}, {`json_flat('')`, object, "atruebavz1q"},
		{`json_raw('/b')`, object, `{"z":[1,"q"],"a":"v"}`}, {`json_raw('/b/a')`, object, `"v"`}, {`opt(json_raw('/x'))`, form, ""},
		{`only('x')`, postRequest("broker.example/", "json", `{"x":["q"]}`), "q"}, {`opt(only('x'))`, postRequest("broker.example/", "json", `{"x":["q","r"]}`), ""},
		{`json_form('')`, object, "b=%7B%22z%22%3A%5B1%2C%22q%22%5D%2C%22a%22%3A%22v%22%7D&a=true"}, {`json_form('/b')`, object, "z[]=1&z[]=q&a=v"},
		{`json_form('')`, postRequest("broker.example/", "json", `{"x":"a b+*"}`), "x=a%20b%2B%2A"}, {`js_escapes(pctenc('a b+*(!)~é'))`, form, "a%20b%2B*(!)~%C3%A9"},
		{`json_query('/b', '/b/z')`, object, "a=v"}, {`json_of('{"k":5}', '/k')`, object, "5"}, {`header('x-id')`, object, "7"},
		{`json_queries('i=o')`, flatObject, "i=o&a=2&d=1"}, {`json_queries('i=o')`, postRequest("broker.example/x", "json", `[{"b":"x","a":true},{"a":2}]`), "i=o&a=true&b=x&i=o&a=2"},
		{`lookup(method, 'd', 'GET', 'g', 'POST', 'p')`, form, "p"}, {`lookup(method, 'd', 'GET', 'g')`, form, "d"},
		{`json_pairs(',', 'b')`, object, "a=true"}, {`json_pairs(',', 'a', 'c')`, flat, "d=1,d2=x,y"},
		{`plus('0.1', '0.2')`, form, "0.3"}, {`plus('', '2')`, form, "2"}, {`plus('', '')`, form, ""}, {`minus('1', '2.50')`, form, "-1.5"},
		{`times('2e10', '0.0000000006')`, form, "12"}, {`times('', '2')`, form, ""}, {`neg('-3')`, form, "3"}, {`neg('0')`, form, "0"}, {`neg('')`, form, ""},
		{`divided('2', '3')`, form, "0.66666667"}, {`divided('100', '10')`, form, "10"}, {`divided('1', '0')`, form, ""}, {`max('', '9', '10')`, form, "10"}, {`max('', '')`, form, ""},
		{`if(positive('0.1'), 'yes', 'no')`, form, "yes"}, {`if(any(positive(''), positive('0'), positive('-1')), 'yes', 'no')`, form, "no"},
		{`if(all(starts_with(path, '/a'), ends_with(path, '/b')), 'yes', 'no')`, form, "yes"}, {`if(any(starts_with(path, '/b'), ends_with(path, '/a')), 'yes', 'no')`, form, "no"},
		{`part('a:b:c', ':', '2')`, form, "c"}, {`plus_whole('40', '2')`, form, "42"}, {`plus_whole('40', '-2')`, form, "38"},
		{`fix_ms('20240627-11:17:25.223456')`, form, "1719487045223"},
		{`if(eq(method, 'POST'), 'yes', 'no')`, form, "yes"}, {`if(not(empty(query)), 'yes', 'no')`, object, "no"},
		{`opt(recall_each('key', 'name', 'a'))`, form, ""},
		{`opt(recall('key', 'name'))`, form, ""}, {`opt(header('X-None'))`, form, ""}, {`opt(stripped('header:X'))`, form, ""}, {`opt(json('/x'))`, form, ""},
		{`if(is('x', 'b', 'a'), 'yes', 'no')`, form, "yes"}, {`if(is('none', ''), 'yes', 'no')`, form, "yes"},
		{`if(yes, 'yes', 'no')`, form, "yes"}, {`if(on('y'), 'yes', 'no')`, form, "yes"}, {`if(on('none'), 'yes', 'no')`, form, "no"}, {`param('none', 'y')`, form, "2"},
		{`if(all(is('x', 'A'), is('y', '3')), 'yes', 'no')`, form, "no"}, {`if(any(is('x', 'A'), is('y', '3')), 'yes', 'no')`, form, "yes"},
		{`if(contains('x', 'a'), 'yes', 'no')`, form, "yes"}, {`if(bit('y', '2'), 'yes', 'no')`, form, "yes"}, {`if(bit('y', '1'), 'yes', 'no')`, form, "no"},
		{`capture('a12b3', '([0-9]+)')`, form, "12"}, {`opt(capture('ab', '([0-9]+)'))`, form, ""},
		{`if(single('a1b', '[0-9]'), 'yes', 'no')`, form, "yes"}, {`if(single('a1b2', '[0-9]'), 'yes', 'no')`, form, "no"},
		{`no_spaces('A  1 ')`, form, "A1"}, {`count('x')`, form, "0"}, {`count('x/1/y')`, postRequest("broker.example/", "json", `{"x":[1,{"y":[2,3]}]}`), "2"},
		{`side('-0.5')`, form, "sell"}, {`side('3')`, form, "buy"}, {`side('-0.0')`, form, ""}, {`abs('-0.5')`, form, "0.5"},
		{`ts`, form, "1000"}, {`time('ns')`, form, "1000000000"}, {`time('us')`, form, "1000000"},
		{`time('s')`, form, "1"}, {`time('iso_s')`, form, "1970-01-01T00:00:01"}, {`time('iso_ms')`, form, "1970-01-01T00:00:01.000Z"},
	}
	covered := map[string]bool{"cred": true, "hmac": true, "ed25519": true, "ecdsa_p256": true, "bcat": true, "join": true,
		"sha256": true, "sha512": true, "b64": true, "b64url": true, "address_of": true,
		"rsa_pkcs1": true, "jwt": true, "uuid": true, "rand": true} // tested with published or re-signing vectors, or random
	for _, c := range cases {
		got, err := broker.Eval(c.expr, c.request, nil, nil, time.Unix(1, 0))
		if err != nil || string(got) != c.want {
			t.Errorf("%s: got %q, %v; want %q", c.expr, got, err, c.want)
		}
		for _, name := range broker.Operations() {
			if c.expr == name || strings.Contains(c.expr, name+"(") || strings.Contains(c.expr, name+",") {
				covered[name] = true
			}
		}
	}
	for _, name := range broker.Operations() {
		if !covered[name] && !slices.Contains([]string{"host", "path"}, name) {
			t.Errorf("no case tests the operation %s", name)
		}
	}
	for expr, length := range map[string]int{"uuid": 36, "rand": 32} {
		if got, err := broker.Eval(expr, form, nil, nil, time.Time{}); err != nil || len(got) != length {
			t.Errorf("%s: got %q, %v; want %d characters", expr, got, err, length)
		}
	}
}

// Independent Reserve signs parameters without escaping them. If a value contained a separator, the same text could belong to other parameters.
func TestAmbiguousPairsAreRefused(t *testing.T) {
	for _, body := range []string{`{"a":"1,volume=2"}`, `{"a,volume":"1"}`, `{"a":["x,volume=2"]}`, `{"a":["volume=2"]}`, `{"a":{"b":1}}`, `{"a":[[1]]}`, `["a"]`} {
		if got, err := broker.Eval(`json_pairs(',', 'skip')`, postRequest("broker.example/x", "json", body), nil, nil, time.Time{}); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: got %q, %v; want %v", body, got, err, wire.ErrMalformed)
		}
	}
}

// Backpack signs parameters without escaping them, too.
func TestAmbiguousQueriesAreRefused(t *testing.T) {
	for _, body := range []string{`{"a":"1&quantity=2"}`, `{"a&quantity":"1"}`, `{"a":"1%26quantity=2"}`, `{"a":["x"]}`, `[{"a":"1"},2]`, `"a"`} {
		if got, err := broker.Eval(`json_queries('')`, postRequest("broker.example/x", "json", body), nil, nil, time.Time{}); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: got %q, %v; want %v", body, got, err, wire.ErrMalformed)
		}
	}
}

// Crypto.com signs the values of nested arrays and objects too, each object sorted by name. The expected messages are written out
// by hand after the reference code in exchange-docs.crypto.com/exchange/v1/rest-ws/index.html#digital-signature.
func TestCryptoComSignsNestedParameters(t *testing.T) {
	for _, c := range []struct{ name, method, params, want string }{
		{"a list of orders", "private/create-order-list",
			`{"order_list":[{"side":"BUY","instrument_name":"ONE_USDT","type":"LIMIT","quantity":"1.0","price":"0.24"},{"instrument_name":"ONE_USDT","side":"SELL","type":"MARKET","quantity":"2"}],"contingency_type":"LIST"}`,
			"contingency_typeLISTorder_listinstrument_nameONE_USDTprice0.24quantity1.0sideBUYtypeLIMITinstrument_nameONE_USDTquantity2sideSELLtypeMARKET"},
		{"a list of texts", "private/create-order",
			`{"instrument_name":"ONE_USDT","side":"BUY","type":"LIMIT","quantity":"1","price":"2","exec_inst":["POST_ONLY"]}`,
			"exec_instPOST_ONLYinstrument_nameONE_USDTprice2quantity1sideBUYtypeLIMIT"},
		{"an object and null", "private/get-order-history",
			`{"page":{"size":"5","from":null},"instrument_name":"ONE_USDT"}`,
			"instrument_nameONE_USDTpagefromnullsize5"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := profile(t, "cryptocom")
			credential, err := p.DecodeFields(map[string][]byte{"api_key": []byte(testKey), "secret": []byte(testSecret)})
			if err != nil {
				t.Fatal(err)
			}
			call, err := p.Parse(postRequest("api.crypto.com/exchange/v1/"+c.method, "json", `{"id":"14","method":"`+c.method+`","params":`+c.params+`}`))
			if err != nil {
				t.Fatal(err)
			}
			signed, err := call.Sign(credential, testTime())
			if err != nil {
				t.Fatal(err)
			}
			body := parseObject(string(signed.Body))
			message := c.method + "14" + testKey + c.want + fmt.Sprint(body["nonce"])
			if want := hex.EncodeToString(computeHMAC(sha256.New, testSecret, message)); body["sig"] != want {
				t.Errorf("got the signature %v, want %s", body["sig"], want)
			}
		})
	}
}

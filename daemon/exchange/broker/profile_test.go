package broker_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// small is the text of a small valid profile. Tests replace parts of it.
const small = `
name: small
title: Small
hosts: [api.small.example]
secret_fields: {api_key: utf8, secret: b64, key: pem rsa}
one_of: [[secret, key]]
clock: {unit: ms, window: 10s}
schemes:
  - name: only
    signature_covers: [method, path]
    strip: ["header:X-Key"]
    let: [{name: m, is: "cat(method, path)"}]
    sign: hmac('sha256', cred('secret'), m)
    place: [{at: "header:X-Key", value: hex(signature)}]
attributes: {order: {symbol: param('s')}}
refusals: [{status: 403, body: '{"error":"{message}"}'}]
endpoints:
  - {methods: [GET], paths: [/a, /b/*, /c/**], class: read, attributes: order}
`

func TestInvalidProfilesAreRefused(t *testing.T) {
	if _, err := broker.Load([]byte(small)); err != nil {
		t.Fatal(err)
	}
	// ownRequests are the requests that a node makes itself, with endpoints for them.
	ownRequests := func(list, cancel string) string {
		return fmt.Sprintf(`account: {orders: [{name: all, open: {url: "https://api.small.example/%s"}, order: {symbol: "field('/s')"}, cancel: {method: POST, url: "https://api.small.example/%s"}}]}
endpoints:
  - {methods: [GET, POST], paths: [/order], class: trade, effect: increases, value: none, params: s}
  - {methods: [GET, POST], paths: [/cancel], class: cancel}`, list, cancel)
	}
	if _, err := broker.Load([]byte(strings.Replace(small, "endpoints:", ownRequests("a", "cancel?s={symbol}"), 1))); err != nil {
		t.Fatal(err)
	}
	cases := []struct{ name, old, replacement, says string }{
		{"order instead of a cancellation", "endpoints:", ownRequests("a", "order?s={symbol}"), "class trade instead of cancel"},
		{"order instead of a list", "endpoints:", ownRequests("order", "cancel?s={symbol}"), "class trade instead of read"},
		{"cancellation at another host", "endpoints:", strings.Replace(ownRequests("a", "cancel?s={symbol}"), "api.small.example/c", "evil.example/c", 1), "host"},
		{"cancellation of all symbols", "endpoints:", ownRequests("a", "cancel"), "must name their symbol"},
		{"pointer to a symbol", "endpoints:", strings.Replace(ownRequests("a", "cancel?s={symbol}"), "'/s'", "'s'", 1), "JSON pointer"},
		{"unknown field", "title: Small", "titel: Small", "titel"},
		{"two documents", "name: small", "---\nname: a\n---\nname: small", ""},
		{"no name", "name: small", "name: Small One", "name"},
		{"hosts of a profile without a broker", "name: small", "name: small\nany_fields: true", "any_fields"},
		{"host with a port", "api.small.example", "api.small.example:443", "host"},
		{"bare host", "[api.small.example]", "[localhost]", "host"},
		{"field type", "api_key: utf8", "api_key: text", "field"},
		{"pem without algorithm", "key: pem rsa", "key: pem", "field"},
		{"clock unit", "unit: ms", "unit: minutes", "unit"},
		{"type of bodies without a type", "schemes:", "untyped_body: none\nschemes:", "untyped_body"},
		{"ignored types without a type", "schemes:", "ignores_content_type: true\nschemes:", "untyped_body"},
		{"clock window", "window: 10s", "window: 10h", "window"},
		{"unknown operation", "hex(signature)", "rot13(signature)", "rot13"},
		{"user function", "hex(signature)", "m(signature)", "m"},
		{"bytes where text is wanted", "value: hex(signature)", "value: signature", "text"},
		{"bytes into cat", "cat(method, path)", "cat(method, cred('secret'))", "cat"},
		{"key where bytes are wanted", "cred('secret'), m", "cred('key'), m", "key"},
		{"unknown credential field", "cred('secret')", "cred('secrets')", "secrets"},
		{"computed credential field", "cred('secret')", "cred(m)", "cred"},
		{"unknown hash", "'sha256'", "'crc32'", "crc32"},
		{"lookup without a value", "cat(method, path)", "lookup(path, '', 'key')", "each key"},
		{"computed hash", "'sha256'", "method", "literal"},
		{"too few arguments", "cred('secret'), m", "m", "arguments"},
		{"input called", "cat(method, path)", "cat(method(), path)", "method"},
		{"operation not called", "cat(method, path)", "cat", "cat"},
		{"let of a used name", "name: m,", "name: path,", "already used"},
		{"let after its use", "hmac('sha256', cred('secret'), m)", "hmac('sha256', cred('secret'), n)", "n"},
		{"unclosed string", "cat(method, path)", "cat('x, path)", "string"},
		{"unclosed bracket", "cat(method, path)", "cat(method, path", "bracket"},
		{"nested too deep", "cat(method, path)", strings.Repeat("cat(", 20) + "path" + strings.Repeat(")", 20), "nested"},
		{"trailing text", "cat(method, path)", "cat(method, path) x", "unexpected"},
		{"branches of two types", "cat(method, path)", "if(empty(query), path, sha1(path))", "same type"},
		{"place", "header:X-Key\"]", "body:X\"]", "place"},
		{"forbidden header", `{at: "header:X-Key"`, `{at: "header:Transfer-Encoding"`, "place"},
		{"no coverage", "    signature_covers: [method, path]\n", "", "signature_covers"},
		{"an unknown part", "signature_covers: [method, path]", "signature_covers: [verb]", "verb"},
		{"places nothing", `    place: [{at: "header:X-Key", value: hex(signature)}]`, "", "place is required"},
		{"class", "class: read", "class: fine", "class"},
		{"no class", "class: read, ", "", "class"},
		{"no paths", "paths: [/a, /b/*, /c/**], ", "", "paths"},
		{"** inside", "/c/**", "/c/**/d", "path"},
		{"relative path", "/a,", "a,", "path"},
		{"method", "methods: [GET]", "methods: [get]", "method"},
		{"unknown attributes", "attributes: order}", "attributes: orders}", "orders"},
		{"trade without params", "class: read", "class: trade", "params"},
		{"trade without an effect", "class: read", "class: trade, params: s", "requires an effect"},
		{"unknown effect", "class: read", "class: trade, effect: opens, params: s", "requires an effect"},
		{"effect of a read", "class: read", "class: read, effect: reduces", "only the class trade"},
		{"order without a value", "class: read", "class: trade, effect: increases, params: s", "requires a value"},
		{"unknown value", "class: read", "class: trade, effect: increases, value: small, params: s", "requires a value"},
		{"value of a setting", "class: read", "class: trade, effect: setting, value: none, params: s", "only the effect increases"},
		{"value at the market without a market", "class: read", "class: trade, effect: increases, value: market, params: s", "name a market"},
		{"stated value without attributes", "class: read, attributes: order", "class: trade, effect: increases, value: stated, params: s", "value stated"},
		{"unknown control", "schemes:", "controls: [luck]\nschemes:", "luck"},
		{"contradiction without a reason", "param('s')}", "param('s'), refuse: [{if: yes}]}", "because"},
		{"part without a role", "param('s')}", "param('s'), parts: [{attributes: order}]}", "role"},
		{"unknown part", "param('s')}", "param('s'), parts: [{role: attached, attributes: stop}]}", "stop"},
		{"part that contains itself", "param('s')}", "param('s'), parts: [{role: attached, attributes: order}]}", "themselves"},
		{"only a refusal for the clock", "status: 403", "when: clock, status: 403", "last refusal"},
		{"transfer without params", "class: read", "class: transfer", "params"},
		{"withdraw without params", "class: read", "class: withdraw", "params"},
		{"methods in a form without params", "endpoints:\n  - {methods: [GET],", "rpc_method: m\nendpoints:\n  - {rpc_methods: [x], methods: [GET],", "params"},
		{"unknown set of params", "attributes: order}", "attributes: order, params: +none}", "none"},
		{"params that contain themselves", "endpoints:\n  - {methods: [GET],", "params: {a: 'x b{a}'}\nendpoints:\n  - {params: +a, methods: [GET],", "itself"},
		{"params with invalid syntax", "attributes: order}", "attributes: order, params: 'a[b'}", "a[b"},
		{"params that end with [", "attributes: order}", "attributes: order, params: 'a['}", "a["},
		{"params that end with {", "attributes: order}", "attributes: order, params: 'a{'}", "a{"},
		{"no refusals", `refusals: [{status: 403, body: '{"error":"{message}"}'}]`, "", "refusals"},
		{"refusal that clients take for a fault of the broker", "status: 403", "status: 503", "refusal"},
		{"refusal without a reason", "{message}", "no", "{message}"},
		{"refusal that is not JSON", `{"error":`, `{error:`, "JSON"},
		{"unknown attribute", "symbol: param", "colour: param", "colour"},
		{"secret in an attribute", "param('s')", "cred('api_key')", "cred"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if !strings.Contains(small, c.old) {
				t.Fatalf("the test cannot replace %q: the small profile does not contain it", c.old)
			}
			p, err := broker.Load([]byte(strings.Replace(small, c.old, c.replacement, 1)))
			if !errors.Is(err, broker.ErrProfile) || p != nil || !strings.Contains(err.Error(), c.says) {
				t.Errorf("got %v; want %v that contains %q", err, broker.ErrProfile, c.says)
			}
		})
	}
	if _, err := broker.Load([]byte("#" + strings.Repeat("x", 300<<10))); !errors.Is(err, broker.ErrProfile) || !strings.Contains(err.Error(), "longer") {
		t.Errorf("loading a profile of 300 KiB: got %v; want %v that contains \"longer\"", err, broker.ErrProfile)
	}
}

func TestPathPatterns(t *testing.T) {
	p, err := broker.Load([]byte(small))
	if err != nil {
		t.Fatal(err)
	}
	for path, matches := range map[string]bool{"/a": true, "/a/": false, "/ab": false, "/b": false, "/b/x": true, "/b/": false,
		"/b/x/y": false, "/c": false, "/c/": false, "/c/x": true, "/c/x/y": true, "/": false} {
		_, err := p.Parse(wire.Request{Method: "GET", URL: "https://api.small.example" + path})
		if (err == nil) != matches || err != nil && !errors.Is(err, broker.ErrUnclassified) {
			t.Errorf("%s: got %v; want it to match: %v", path, err, matches)
		}
	}
}

func TestRegistryListsAllProfiles(t *testing.T) {
	r := registry(t)
	if _, err := r.Get("nobody"); !errors.Is(err, broker.ErrUnknownProfile) || !strings.Contains(err.Error(), "binance") {
		t.Errorf("getting an unknown profile: got %v; want %v with the names of all profiles", err, broker.ErrUnknownProfile)
	}
	files, err := filepath.Glob("../profiles/*/profile.yaml")
	if err != nil || len(files) != len(r.Names()) {
		t.Errorf("got %d profiles from %d files: %v", len(r.Names()), len(files), err)
	}
	if !slices.IsSorted(r.Names()) {
		t.Error("names are not sorted")
	}
}

func pemKey(t *testing.T, key any) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// The error for an invalid field must say what is wrong, and must not contain the value.
func TestInvalidFieldsAreRefused(t *testing.T) {
	ec, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	weak, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	const canary = "cAnArYcAnArY"
	cases := []struct {
		name, profile string
		fields        map[string]string
		says          string
	}{
		{"missing key", "binance", map[string]string{"secret": canary}, "api_key is missing"},
		{"no secret", "binance", map[string]string{"api_key": canary}, "exactly one of"},
		{"two secrets", "binance", map[string]string{"api_key": "k", "secret": canary, "ed25519_key": ed25519Key}, "exactly one of"},
		{"unknown field", "binance", map[string]string{"api-key": canary, "secret": "s"}, `no field "api-key"; its fields are api_key, ed25519_key, rsa_key, secret`},
		{"empty", "binance", map[string]string{"api_key": "", "secret": "s"}, "empty"},
		{"long", "binance", map[string]string{"api_key": "k", "secret": strings.Repeat(canary, 2000)}, "longer"},
		{"new line", "binance", map[string]string{"api_key": "k", "secret": canary + "\n"}, "one line"},
		{"not PEM", "binance", map[string]string{"api_key": "k", "ed25519_key": canary}, "PEM block"},
		{"PEM of rubbish", "binance", map[string]string{"api_key": "k", "ed25519_key": "-----BEGIN PRIVATE KEY-----\nY0FuQXJZ\n-----END PRIVATE KEY-----\n"}, "private key"},
		{"two PEM blocks", "binance", map[string]string{"api_key": "k", "ed25519_key": ed25519Key + ed25519Key}, "one PEM block"},
		{"EC for Ed25519", "binance", map[string]string{"api_key": "k", "ed25519_key": pemKey(t, ec)}, "wrong type"},
		{"Ed25519 for RSA", "binance", map[string]string{"api_key": "k", "rsa_key": ed25519Key}, "wrong type"},
		{"weak RSA", "binance", map[string]string{"api_key": "k", "rsa_key": pemKey(t, weak)}, "1024 bits"},
		{"not base64", "kraken", map[string]string{"api_key": "k", "secret": canary + "!"}, "base64"},
		{"not a seed", "coinbase", map[string]string{"api_key": "k", "ed25519_seed": "Y0FuQXJZ"}, "seed"},
		{"nothing", "static", nil, "at least one"},
		{"static name", "static", map[string]string{"Bad Name": canary}, "letters, digits"},
		{"static dots", "static", map[string]string{"..": canary}, "letters, digits"},
		{"size", "binance", map[string]string{"api_key": "k", "secret": strings.Repeat(canary, 2000)}, "longer"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			p := profile(t, c.profile)
			m := map[string][]byte{}
			for name, v := range c.fields {
				m[name] = []byte(v)
			}
			f, err := p.DecodeFields(m)
			if !errors.Is(err, secretfield.ErrInvalid) || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), canary) || f != nil {
				t.Errorf("got %v; want %v that contains %q and not the value", err, secretfield.ErrInvalid, c.says)
			}
		})
	}
}

// The error for an invalid field must not contain the value, whatever the type of the field is.
func TestFieldErrorsDoNotContainTheValue(t *testing.T) {
	const canary = "cAnArY\x01"
	for _, kind := range []string{"b64", "utf8", "pem rsa", "seed", "seed start", "seed base58"} {
		p, err := broker.Load([]byte(strings.Replace(small, "key: pem rsa", "key: pem rsa, other: "+kind, 1)))
		if err != nil {
			t.Fatalf("%s: %v", kind, err)
		}
		_, err = p.DecodeFields(map[string][]byte{"api_key": []byte("k"), "secret": []byte("AAAA"), "other": []byte(canary)})
		if !errors.Is(err, secretfield.ErrInvalid) || strings.Contains(err.Error(), "cAnArY") {
			t.Errorf("%s: %v", kind, err)
		}
	}
}

func TestFieldsAreNeverPrinted(t *testing.T) {
	f := hmacFields(t)
	var out bytes.Buffer
	fmt.Fprintf(&out, "%v %+v %#v %s %q %x %d", f, f, f, f, f, f, f)
	slog.New(slog.NewTextHandler(&out, nil)).Info("test", "fields", f)
	slog.New(slog.NewJSONHandler(&out, nil)).Info("test", "fields", f)
	if text, err := json.Marshal(f); err == nil {
		t.Errorf("the fields were written to JSON: %s", text)
	}
	if text := out.String(); strings.Contains(text, secret) || strings.Contains(text, apiKey) || strings.Count(text, "[credential fields]") != 8 {
		t.Errorf("got %s", text)
	}
}

func TestStaticProfileAcceptsAnyFieldAndCannotSign(t *testing.T) {
	p := profile(t, "static")
	for name, value := range map[string]string{"database_password": " x y z ", "PASSWORD": "x", "tls.key": ed25519Key, "api-key": "\x00\xff\n", "0": "\n"} {
		if _, err := p.DecodeFields(map[string][]byte{name: []byte(value)}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := p.Parse(orderRequest()); !errors.Is(err, broker.ErrHost) {
		t.Errorf("parsing a request with the static profile: got %v, want %v", err, broker.ErrHost)
	}
}

func TestToFixedPoint(t *testing.T) {
	for s, want := range map[string]int64{"0": 0, "1": 1e8, "0.1": 1e7, "0.00000001": 1, "1.50000000000": 15e7, "9999999999.99999999": 999999999999999999, "007": 7e8,
		"0.0000088123": 882, "0.000000000000000001": 1, "1.123456789": 112345679, "30000000000": 3e18, "92233720368.54775807": math.MaxInt64, "92233720368.547758070001": math.MaxInt64, "99999999999999999999.5": math.MaxInt64} {
		if got, ok := money.ParsePlain(s); !ok || got.Units() != want {
			t.Errorf("%s: got %s, %v; want %d", s, got, ok, want)
		}
	}
	for _, s := range []string{"", ".", ".5", "5.", "1e3", "-1", "+1", "1,5", " 1", "0x1", "1_000", "1.2.3", "NaN", "٣"} {
		if got, ok := money.ParsePlain(s); ok {
			t.Errorf("%q: got %s; want it refused", s, got)
		}
	}
}

func FuzzLoad(f *testing.F) {
	f.Add(small)
	for _, name := range []string{"binance", "kraken", "coinbase"} {
		text, err := os.ReadFile("../profiles/" + name + "/profile.yaml")
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, err := broker.Load([]byte(text))
		if (p == nil) == (err == nil) {
			t.Fatal("want a profile or an error, not both")
		}
	})
}

// A signed request must parse to the same call as the original, and its signature must be valid.
func FuzzParse(f *testing.F) {
	f.Add("POST", "https://api.binance.com/api/v3/order", "application/x-www-form-urlencoded", order)
	f.Add("GET", "https://api.binance.com/api/v3/order?symbol=A&note=a b+c=d&é~*&timestamp=1499827319559", "", "")
	f.Add("WS", "wss://ws-api.binance.com/ws-api/v3", "", `{"method":"order.place","params":{"symbol":"A","timestamp":1499827319559}}`)
	p := binance(f)
	fields := hmacFields(f)
	f.Fuzz(func(t *testing.T, method, url, contentType, body string) {
		r := wire.Request{Method: method, URL: url, Body: []byte(body), Header: map[string][]string{}}
		if contentType != "" {
			r.Header.Set("Content-Type", contentType)
		}
		call, err := p.Parse(r)
		if (call == nil) == (err == nil) {
			t.Fatal("want a call or an error, not both")
		}
		if err != nil {
			return
		}
		signed, err := call.Sign(fields, testTime())
		if err != nil {
			return
		}
		again, err := p.Parse(signed)
		if err != nil || again.Class() != call.Class() || again.Order() != call.Order() || again.Path() != call.Path() || again.Host() != call.Host() {
			t.Fatalf("the signed request parses differently: %v", err)
		}
		if _, err := again.VerifyAndResign(fields, fields, testTime()); err != nil {
			t.Fatalf("the signature is not valid: %v", err)
		}
	})
}

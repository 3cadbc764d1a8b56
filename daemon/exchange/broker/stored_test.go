package broker_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

const ownProfile = `name: shop
title: Shop
hosts: [shop.example.com, test.example.com]
secret_fields: {api_key: utf8}
clock: {unit: s, window: 30s}
schemes: [{name: bearer, signature_covers: [], strip: ["header:Key"], place: [{at: "header:Key", value: "cred('api_key')"}]}]
attributes: {order: {symbol: param('what'), side: param('side'), qty: param('how_many')}}
params: {line: what side how_many note}
endpoints:
  - {methods: [POST], paths: [/order, /order/test], class: trade, effect: increases, value: stated, attributes: order, params: what side note}
  - {methods: [POST], paths: [/batch], class: trade, effect: increases, value: stated, attributes: "lines[order]", params: "lines[line]"}
  - {methods: [POST], hosts: [shop.example.com], paths: [/pay/*], class: withdraw, params: to}
  - {methods: [GET], paths: [/items/**], class: read}
refusals: [{status: 403, body: '{"error":"{message}"}'}]
`

func builtinProfiles(t testing.TB) *catalog.Registry {
	t.Helper()
	r, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func checkedFile(t *testing.T, file string) *broker.Profile {
	t.Helper()
	p, err := builtinProfiles(t).CheckFile([]byte(file))
	if err != nil {
		t.Fatalf("%v, in:\n%s", err, file[max(0, len(file)-400):])
	}
	return p
}

func shopWith(addition string) string { return ownProfile + "---\nextends: shop\n" + addition + "\n" }

// plainRequest parses "METHOD HOST/PATH [BODY]".
func plainRequest(text string) wire.Request {
	parts := append(strings.SplitN(text, " ", 3), "")
	r := wire.Request{Method: parts[0], URL: "https://" + parts[1], Header: http.Header{}, Body: []byte(parts[2])}
	if strings.HasPrefix(parts[2], "{") {
		r.Header.Set("Content-Type", "application/json")
	} else if parts[2] != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return r
}

// expectClasses checks the class of each request. "" means that it is refused.
func expectClasses(t *testing.T, p *broker.Profile, classes map[string]broker.Class) {
	t.Helper()
	for text, want := range classes {
		call, err := p.Parse(plainRequest(text))
		if (err != nil) != (want == "") || err == nil && call.Class() != want {
			t.Errorf("%s: want the class %q, got the error %v", text, want, err)
		}
	}
}

func TestStoredFilesThatAreRefused(t *testing.T) {
	endpoint := func(method, path string) string {
		return shopWith(fmt.Sprintf("endpoints: [{methods: [%s], paths: ['%s'], class: read}]", method, path))
	}
	param := func(name string) string {
		return shopWith("params: [{method: POST, path: /order, allow: ['" + name + "']}]")
	}
	changed := func(from, to string) string { return strings.Replace(ownProfile, from, to, 1) }
	aliases, sets := "x0: &a0 [a, a, a, a]\n", "params: {line: +s0"
	for i := range 7 {
		aliases += fmt.Sprintf("x%d: &a%[1]d [%s]\n", i+1, strings.Repeat(fmt.Sprintf("*a%d, ", i), 20))
		sets += fmt.Sprintf(", s%d: %s", i, strings.Repeat(fmt.Sprintf("+s%d ", i+1), 30))
	}
	for file, want := range map[string]string{
		"":                                     "the file is empty",
		"[":                                    "line 1",
		ownProfile + "hots: []":                "line 15: unknown key hots",
		changed("[POST]", "POST"):              "line 10: write a list",
		changed("class: read", "class: reads"): "endpoint 4",
		changed("name: shop", "name: binance"): "binance is a built-in profile",
		changed("test.example.com", "169.254.169.254"): "link-local",
		changed("test.example.com", "0xa9.0xfe.43518"): "must be a full name",
		"name: any\ntitle: Any\nany_fields: true":      "static",
		ownProfile + strings.Repeat("#", 128<<10):      "may have 131072",
		aliases:        "aliases",
		"a: &a [*a]\n": "line 1",
		changed("params: {line: what side how_many note", sets+", s7: a|b"): "too often",
		"extends: binanse\nparams: [{}]":                                    "line 1: extends",
		"extends: binance":                                                  "needs hosts, endpoints or params",
		"extends: binance\nschemes: []":                                     "line 2: unknown key schemes",
		"extends: binance\nfix: []":                                         "unknown key fix",
		"extends: binance\nlogin: []":                                       "unknown key login",
		ownProfile + "---\nextends: binance":                                "extends: shop",

		endpoint("POST", "/order"):      "line 17: endpoints: /order overlaps",
		endpoint("POST", "/Order.json"): "overlaps",
		endpoint("POST", "/order/"):     "overlaps",
		endpoint("POST", "/or*"):        "overlaps",
		endpoint("POST", "/**"):         "overlaps",
		endpoint("POST", "/pay/me"):     "overlaps",
		endpoint("GET", "/order"):       "overlaps",
		shopWith("endpoints: [{methods: [POST], hosts: [test.example.com], paths: [/pay/me], class: read}]"): "overlaps",
		shopWith("endpoints: [{methods: [POST], paths: [/new], class: trade}]"):                              "params is required",
		shopWith("hosts: [{name: new.example.com}]"):                                                         "like must name",
		shopWith("hosts: [{name: test.example.com, like: shop.example.com}]"):                                "already has",
		shopWith("hosts: [{name: 169.254.0.1, like: shop.example.com}]"):                                     "link-local",
		shopWith("params: [{method: POST, path: /nowhere, allow: [a]}]"):                                     "lists no parameters",
		param("Side"):         "another spelling",
		param("how_many"):     "could change what the request does",
		param("HOW-MANY"):     "could change what the request does",
		param("orderSz"):      "could change what the request does",
		param("limitPrice[]"): "could change what the request does",
		param("Method"):       "could change what the request does",
		param("*"):            "write",
		param("a{*}"):         "write",
		param("note/a"):       "no object note",
	} {
		if _, err := builtinProfiles(t).CheckFile([]byte(file)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "broker.") {
			t.Errorf("want %q, got %v, for:\n%s", want, err, file[max(0, len(file)-150):])
		}
	}
}

func TestAdditionsAllowOnlyWhatTheyName(t *testing.T) {
	expectClasses(t, checkedFile(t, shopWith(`
hosts: [{name: new.example.com, like: shop.example.com}]
endpoints: [{methods: [POST], paths: [/undo], class: cancel, params: id}]
params:
  - {method: POST, path: /order, allow: [tag]}
  - {method: POST, path: /order, allow: ["labels[]"]}
  - {method: POST, path: /batch, allow: [lines/tag]}
  - {method: POST, path: /undo, allow: [why]}`)), map[string]broker.Class{
		`POST shop.example.com/order {"side":"buy","tag":1,"labels":[2]}`: broker.ClassTrade,
		`POST shop.example.com/order {"side":"buy","tag":{"how_many":9}}`: "",
		`POST shop.example.com/order/test {"side":"buy","tag":1}`:         "",
		`POST shop.example.com/order/test {"side":"buy"}`:                 broker.ClassTrade,
		`POST shop.example.com/batch {"lines":[{"side":"buy","tag":1}]}`:  broker.ClassTrade,
		`POST shop.example.com/batch {"tag":1}`:                           "",
		`POST new.example.com/undo id=1&why=2`:                            broker.ClassCancel,
		`POST new.example.com/pay/me to=1`:                                broker.ClassWithdraw,
		`POST other.example.com/undo id=1`:                                "",
	})
}

// The additions here were valid for an earlier built-in profile.
func TestMisfitsKeepTheExits(t *testing.T) {
	p, err := builtinProfiles(t).LoadStored([]byte(shopWith(`
hosts: [{name: new.example.com, like: gone.example.com}]
endpoints: [{methods: [POST], paths: [/*, /pay/*], class: cancel}]
params: [{method: POST, path: /order, allow: [howMany, tag]}]`)), 1)
	if err != nil || len(p.Misfits) != 3 {
		t.Fatalf("%v, %v", p, err)
	}
	expectClasses(t, p, map[string]broker.Class{
		"POST shop.example.com/undo":                     broker.ClassCancel,
		"POST shop.example.com/order side=sell&tag=1":    broker.ClassTrade,
		"POST shop.example.com/order side=buy&howMany=1": "",
		"POST shop.example.com/ORDER side=buy":           "",
		"POST test.example.com/pay/me to=1":              "",
		"POST new.example.com/undo":                      "",
	})
}

func hintOf(err error) string {
	_, lines, _ := strings.Cut(fmt.Sprint(err), "warder credential set-profile:\n")
	return lines
}

func TestHintsWorkWhenStored(t *testing.T) {
	file := ownProfile
	for _, c := range []struct {
		request string
		class   broker.Class // "" if there must be no hint
	}{
		{"POST shop.example.com/order side=buy&null=1&tags[]=2", broker.ClassTrade},
		{`POST shop.example.com/batch {"lines":[{"side":"buy","tag":[1]}],"id":1}`, broker.ClassTrade},
		{`POST shop.example.com/batch lines=[{"side":"buy","other":1}]`, broker.ClassTrade},
		{"GET shop.example.com/stock?a=1", broker.ClassRead},
		{`PUT shop.example.com/stock {"a":{"b":1},"c":2}`, broker.ClassTrade},
		{`PUT shop.example.com/stock {"d":1}`, broker.ClassTrade},
		{"POST shop.example.com/order side=buy&HowMany=1", ""},
		{`POST shop.example.com/order {"a']}\nhosts: [{name: evil.example.com":1}`, ""},
		{`POST shop.example.com/order {"stop":{"at":1}}`, ""},
		{`PUT shop.example.com/new {"* x":1}`, ""},
		{"GET shop.example.com/a'],class:read", ""},
		{"GET shop.example.com/**", ""},
		{"POST shop.example.com/Order", ""},
		{"POST test.example.com/pay/me", ""},
	} {
		_, err := checkedFile(t, file).Parse(plainRequest(c.request))
		if err == nil || (hintOf(err) == "") != (c.class == "") {
			t.Fatalf("%s: %v", c.request, err)
		}
		file += hintOf(err)
		expectClasses(t, checkedFile(t, file), map[string]broker.Class{c.request: c.class})
	}
}

// Real orders get a new parameter. With the hint, each has the facts that it had before.
func TestHintsAtBuiltInProfiles(t *testing.T) {
	for _, name := range []string{"binance", "bybit", "okx", "kraken", "kucoin", "gate", "deribit"} {
		var vectors []broker.Vector
		text, err := os.ReadFile("../profiles/" + name + "/vectors.json")
		if err = errors.Join(err, json.Unmarshal(text, &vectors)); err != nil {
			t.Fatal(err)
		}
		builtin, _ := builtinProfiles(t).Get(name)
		file, before := "", map[*wire.Request]*broker.Call{}
		for _, v := range vectors {
			r := v.Inbound.Request()
			call, err := builtin.Parse(r)
			if err != nil || call.Class() != broker.ClassTrade {
				continue
			}
			switch body := string(r.Body); {
			case body == "":
				r.URL += "&newTag=1"
			case strings.Contains(body, `{"`) && json.Valid(r.Body):
				r.Body = []byte(strings.Replace(body, `{"`, `{"newTag":1,"`, 1))
			default:
				r.Body = []byte(body + "&newTag=1")
			}
			if _, err = builtin.Parse(r); err != nil && hintOf(err) == "" {
				t.Errorf("%s %s: %v", r.URL, r.Body, err)
			} else if before[&r] = call; !strings.Contains(file, hintOf(err)) {
				file += hintOf(err)
			}
		}
		extended := checkedFile(t, file)
		for r, want := range before {
			if got, err := extended.Parse(*r); err != nil || !reflect.DeepEqual(got.PolicyContext(), want.PolicyContext()) {
				t.Errorf("%s %s: %v", r.URL, r.Body, err)
			} else if limits := got.RateLimits(); len(limits) > 0 && limits[0] != want.RateLimits()[0] {
				t.Errorf("%s: the addition has rate limits of its own", r.URL)
			}
		}
	}
}

func TestCopiesOfBuiltInProfilesCanBeStored(t *testing.T) {
	for p := range builtinProfiles(t).All() {
		if !p.AnyFields && (!testing.Short() || p.Name == "binance") {
			checkedFile(t, strings.Replace("\n"+p.Source(), "\nname: "+p.Name, "\nname: copy", 1))
		}
	}
}

func TestExpressionsOfStoredProfilesAreBounded(t *testing.T) {
	let := "let: [{name: v0, is: path}"
	for i := range 60 {
		let += fmt.Sprintf(`, {name: v%d, is: "cat(v%d, v%[2]d)"}`, i+1, i)
	}
	p := checkedFile(t, strings.Replace(ownProfile, "strip:", let+"], strip:", 1))
	if _, err := p.Try(plainRequest("GET shop.example.com/items/1"), time.Now()); err == nil || !strings.Contains(err.Error(), "64 MiB") {
		t.Error(err)
	}
}

func FuzzStoredFile(f *testing.F) {
	f.Add(ownProfile)
	f.Add(shopWith("hosts: [{name: a.example.com, like: shop.example.com}]\nparams: [{method: POST, path: /batch, allow: [lines/a]}]"))
	f.Add(shopWith("endpoints: [{methods: [POST], paths: [/a/*], class: read, params: '[line]'}]"))
	for _, name := range []string{"pocket-option", "fix", "zaif"} {
		p, _ := builtinProfiles(f).Get(name)
		f.Add(strings.Replace(p.Source(), "name: "+name, "name: copy", 1))
	}
	f.Fuzz(func(t *testing.T, file string) {
		catalog.NameInFile([]byte(file))
		p, err := builtinProfiles(t).LoadStored([]byte(file), 1)
		if err != nil {
			return
		}
		call, err := p.Try(plainRequest(`POST shop.example.com/order {"side":"buy"}`), time.Now())
		if err == nil && strings.HasPrefix(file, ownProfile+"---\n") && (call.Class() != broker.ClassTrade || call.Effect() != trade.Increases) {
			t.Errorf("an addition has changed the order to %s, %s", call.Class(), call.Effect())
		}
	})
}

func FuzzHint(f *testing.F) {
	f.Add("POST", "order", "side=buy&a=1")
	f.Add("POST", "batch", `{"lines":[{"side":"buy","a":1}]}`)
	f.Add("PUT", "a/b?c=1", "")
	base, _ := builtinProfiles(f).CheckFile([]byte(ownProfile))
	f.Fuzz(func(t *testing.T, method, path, body string) {
		r := plainRequest("GET shop.example.com/ " + body)
		r.Method, r.URL = method, r.URL+path
		if _, err := base.Parse(r); hintOf(err) != "" && strings.HasSuffix(err.Error(), "}\n") {
			p := checkedFile(t, ownProfile+hintOf(err))
			if _, again := p.Parse(r); hintOf(again) != "" || errors.Is(again, broker.ErrUnclassified) || len(p.Hosts) != 2 || strings.Count(hintOf(err), "\n") != 4 {
				t.Errorf("%v; then %v", err, again)
			}
		}
	})
}

package broker_test

import (
	"encoding/base64"
	"errors"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Gemini reads the parameters from a header, and ignores the body. Policies must see those in the header, so Warder refuses a body that
// says anything else.
func TestParametersInAHeader(t *testing.T) {
	const payload = `{"request":"/v1/order/new","nonce":"1","symbol":"btcusd","amount":"9","price":"2","side":"buy","type":"exchange limit"}`
	want := trade.Order{Symbol: "btcusd", Side: "buy", Qty: "9", Price: "2"}
	for _, c := range []struct {
		name, header, body, contentType string
		accepted                        bool
	}{
		{"no body", b64([]byte(payload)), "", "", true},
		{"an empty object", b64([]byte(payload)), "{}", "text/plain", true},
		{"the same parameters", b64([]byte(payload)), `{"amount":"9","symbol":"btcusd"}`, "text/plain;charset=UTF-8", true},
		{"another quantity", b64([]byte(payload)), `{"amount":"1"}`, "text/plain", false},
		{"another parameter", b64([]byte(payload)), `{"stop_price":"1"}`, "application/json", false},
		{"a list", b64([]byte(payload)), `["9"]`, "application/json", false},
		{"a form", b64([]byte(payload)), "amount=9", "application/x-www-form-urlencoded", false},
		{"a header without padding", base64.RawStdEncoding.EncodeToString([]byte(payload)), "", "", false},
		{"a header that is not JSON", b64([]byte("amount=9")), "", "", false},
		{"a name that is given twice", b64([]byte(strings.Replace(payload, "{", `{"amount":"1",`, 1))), "", "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := withHeader(postRequest("api.gemini.com/v1/order/new", "json", ""), "X-GEMINI-PAYLOAD", c.header)
			r.Body = []byte(c.body)
			if c.contentType != "" {
				r.Header.Set("Content-Type", c.contentType)
			}
			call, err := profile(t, "gemini").Parse(r)
			if !c.accepted {
				if !errors.Is(err, wire.ErrMalformed) {
					t.Errorf("got %v, want %v", err, wire.ErrMalformed)
				}
				return
			}
			if err != nil || call.Order() != want {
				t.Errorf("got %+v, %v; want the order %+v", call, err, want)
			}
		})
	}
}

// Many HTTP clients write text/plain or nothing as the type of a body. Warder accepts that only if the profile says how the broker reads
// such a body.
func TestBodyWithoutType(t *testing.T) {
	for profile, accepted := range map[string]bool{
		small: false,
		strings.Replace(small, "\nschemes:", "\nuntyped_body: json\nschemes:", 1):                     true,
		strings.Replace(small, "\nschemes:", "\nuntyped_json: [/b]\nschemes:", 1):                     false,
		strings.Replace(small, "\nschemes:", "\nuntyped_body: form\nuntyped_json: [/a]\nschemes:", 1): true,
	} {
		p, err := broker.Load([]byte(strings.Replace(profile, "methods: [GET]", "methods: [POST]", 1)))
		if err != nil {
			t.Fatal(err)
		}
		for _, contentType := range []string{"", "text/plain", "text/plain;charset=UTF-8"} {
			r := withHeader(postRequest("api.small.example/a", "json", `{"s":"A"}`), "Content-Type", contentType)
			call, err := p.Parse(r)
			if accepted && (err != nil || call.Order().Symbol != "A") || !accepted && !errors.Is(err, wire.ErrMalformed) {
				t.Errorf("Content-Type %q, untyped_body is set: %v: got %+v, %v", contentType, accepted, call, err)
			}
		}
		for _, contentType := range []string{"text/html", "text/plain;charset=UTF-16"} {
			if _, err := p.Parse(withHeader(postRequest("api.small.example/a", "json", `{"s":"A"}`), "Content-Type", contentType)); !errors.Is(err, wire.ErrMalformed) {
				t.Errorf("Content-Type %q: got %v, want %v", contentType, err, wire.ErrMalformed)
			}
		}
	}
}

// Some brokers read every body as JSON, and their clients declare it as a form.
func TestIgnoredContentType(t *testing.T) {
	text := strings.Replace(small, "methods: [GET]", "methods: [POST]", 1)
	for profile, want := range map[string]string{
		strings.Replace(text, "\nschemes:", "\nuntyped_body: json\nschemes:", 1):                             "",
		strings.Replace(text, "\nschemes:", "\nuntyped_body: json\nignores_content_type: true\nschemes:", 1): "A",
	} {
		if got := parseWith(t, profile, postRequest("api.small.example/a", "form", `{"s":"A"}`)).Order().Symbol; got != want {
			t.Errorf("got the symbol %q, want %q", got, want)
		}
	}
}

package broker_test

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// withSteps is a profile whose scheme has a timestamp, a validity window and the signature of a partner.
const withSteps = `
name: steps
title: Steps
hosts: [api.steps.example]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms_or_us, window: 10s}
schemes:
  - name: only
    signature_covers: []
    strip: ["header:X-Sign"]
    drop: [{if: "not(eq(opt(header('X-Partner')), 'known'))", at: ["header:X-Partner", "header:X-Partner-Sign"]}]
    time: param('time')
    window: opt(param('window'))
    window_at: param:window
    sign: hmac('sha256', cred('secret'), query)
    place:
      - {at: "header:X-Sign", value: hex(signature)}
      - {at: "header:X-Partner-Sign", if: "eq(opt(header('X-Partner')), 'known')", value: cred('api_key')}
endpoints: [{methods: [GET], paths: [/a], class: read}]
refusals:
  - {when: clock, status: 400, body: '{"clock":"{message}"}'}
  - {status: 403, body: '{"error":"{message}"}'}
`

func keyPair(t *testing.T, p *broker.Profile, name string) *secretfield.Fields {
	t.Helper()
	fields, err := p.DecodeFields(map[string][]byte{"api_key": []byte(name), "secret": []byte(name + "-secret")})
	if err != nil {
		t.Fatal(err)
	}
	return fields
}

// A timestamp that is centuries away must not look current, whatever unit the broker has.
func TestTimestampsInOtherUnits(t *testing.T) {
	now := testTime()
	later := now.AddDate(0, 0, 30)
	for _, c := range []struct {
		unit string
		time int64
		want error
	}{
		{"ms_or_us", now.UnixMilli(), nil}, {"ms_or_us", now.UnixMicro(), nil},
		{"ms_or_us", later.UnixMicro(), broker.ErrClock}, {"ms_or_us", now.Add(-time.Minute).UnixMicro(), broker.ErrClock}, {"ms_or_us", now.UnixNano(), broker.ErrClock},
		{"ms_or_us", 1e15 - 1, broker.ErrClock},
		{"ms", now.UnixMicro(), broker.ErrClock}, {"ms", later.UnixMicro(), broker.ErrClock}, {"us", later.UnixNano(), broker.ErrClock},
		{"s", now.UnixMilli(), broker.ErrClock}, {"s", 1<<63 - 1, broker.ErrClock}, {"s", -1 << 63, broker.ErrClock},
	} {
		p := loadProfile(t, strings.Replace(withSteps, "ms_or_us", c.unit, 1))
		if _, _, err := p.Sign(getRequest("api.steps.example/a?time="+strconv.FormatInt(c.time, 10)), keyPair(t, p, "key"), now); !errors.Is(err, c.want) {
			t.Errorf("%d in %s: got %v, want %v", c.time, c.unit, err, c.want)
		}
	}
}

// resign signs a request as a bot does with the secret of its lease, and returns what the gateway sends.
func resign(t *testing.T, query string, header http.Header) (wire.Request, error) {
	t.Helper()
	p := loadProfile(t, withSteps)
	query = "time=" + strconv.FormatInt(testTime().UnixMilli(), 10) + query
	signature, err := broker.Eval(`hex(hmac('sha256', 'lease-secret', query))`, getRequest("api.steps.example/a?"+query), nil, nil, testTime())
	if err != nil {
		t.Fatal(err)
	}
	header.Set("X-Sign", string(signature))
	call, err := p.Parse(wire.Request{Method: "GET", URL: "https://api.steps.example/a?" + query, Header: header})
	if err != nil {
		t.Fatal(err)
	}
	return call.VerifyAndResign(keyPair(t, p, "lease"), keyPair(t, p, "key"), testTime())
}

func TestGatewayShortensLongWindows(t *testing.T) {
	for asked, want := range map[string]string{"5000": "5000", "10000": "10000", "10001": "10000", "946080000000": "10000"} {
		sent, err := resign(t, "&window="+asked, http.Header{})
		if err != nil || !strings.HasSuffix(sent.URL, "&window="+want) {
			t.Errorf("%s: got %s, %v; want the window %s", asked, sent.URL, err, want)
			continue
		}
		signature, err := broker.Eval(`hex(hmac('sha256', 'key-secret', query))`, sent, nil, nil, testTime())
		if err != nil || sent.Header.Get("X-Sign") != string(signature) {
			t.Errorf("%s: the signature does not cover the window that is sent (%v)", asked, err)
		}
	}
	if _, err := resign(t, "&window=1e9", http.Header{}); !errors.Is(err, broker.ErrClock) {
		t.Errorf("a window that is not a plain number: got %v, want %v", err, broker.ErrClock)
	}
}

func TestSignaturesOfUnknownPartnersAreDropped(t *testing.T) {
	for partner, want := range map[string]string{"known": "known key", "other": " "} {
		sent, err := resign(t, "", http.Header{"X-Partner": {partner}, "X-Partner-Sign": {"lease"}})
		if got := sent.Header.Get("X-Partner") + " " + sent.Header.Get("X-Partner-Sign"); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", partner, got, err, want)
		}
	}
}

func TestRefusalForAWrongClock(t *testing.T) {
	p := loadProfile(t, withSteps)
	request := getRequest("api.steps.example/a?time=1")
	_, _, wrongClock := p.Sign(request, keyPair(t, p, "key"), testTime())
	for cause, want := range map[error]string{wrongClock: `{"clock":"no"}`, wire.ErrLease: `{"error":"no"}`, nil: `{"error":"no"}`} {
		if _, body := p.RefusalResponse(request, cause, "no"); string(body) != want {
			t.Errorf("%v: got %s, want %s", cause, body, want)
		}
	}
}

func FuzzDecimalOperations(f *testing.F) {
	for _, seed := range []string{"1", "-0.5", "1e-9", "1e999999999", "", "1/3", "0x10"} {
		f.Add(seed, "2.5")
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		request := withHeader(withOnlyHeader(getRequest("broker.example/"), "A", a), "B", b)
		got, err := broker.Eval(`minus(plus(header('A'), header('B')), header('B'))`, request, nil, nil, time.Time{})
		if err != nil {
			return
		}
		if want, err := broker.Eval(`times(header('A'), '1')`, request, nil, nil, time.Time{}); err != nil || string(got) != string(want) {
			t.Errorf("%s + %s - %s is %s, want %s (%v)", a, b, b, got, want, err)
		}
	})
}

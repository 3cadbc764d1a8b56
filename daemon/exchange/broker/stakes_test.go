package broker_test

import (
	"fmt"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wsstream"
)

const stakesProfile = `
name: stakes
title: Stakes
experimental: true
hosts: [api.example.com]
secret_fields: {api_key: utf8}
clock: {unit: s, window: 60s}
schemes: [{name: bearer, signature_covers: [], place: [{at: "header:Authorization", value: cred('api_key')}]}]
attributes:
  order: {quote_qty: param('stake'), account: param('type')}
params:
  order: stake type
endpoints:
  - {methods: [POST], paths: [/batch], class: trade, effect: increases, value: stated, attributes: "[order]", params: "[order]"}
  - {methods: [POST], paths: [/close], class: trade, effect: reduces, params: "[order]"}
  - {methods: [POST], paths: [/cancel], class: cancel}
refusals: [{status: 403, body: '{"error":"{message}"}'}]
`

func TestAccountIsRealUnlessKnownAsDemo(t *testing.T) {
	p, err := broker.Load([]byte(stakesProfile))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ path, body, want string }{ // want has the request's account, and that of each order of a batch
		{"/batch", `[{"type":"demo"}]`, "[demo]"},
		{"/batch", `[{"type":"tournament"}]`, "[real]"},
		{"/batch", `[{"stake":1}]`, "[real]"},
		{"/batch", `[]`, "[real]"},
		{"/batch", `[{"type":"demo"},{"type":"demo"}]`, "[demo demo demo]"},
		{"/batch", `[{"type":"demo"},{"stake":1}]`, "[real demo real]"},
		{"/close", `[{"type":"demo"}]`, "[real]"},
		{"/cancel", `{}`, "[<nil>]"},
	} {
		call, err := p.Parse(postRequest("api.example.com"+c.path, "json", c.body))
		if err != nil {
			t.Fatal(err)
		}
		got := []any{call.PolicyContext()["account"]}
		for _, context := range call.BatchPolicyContexts() {
			got = append(got, context["account"])
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s %s has the accounts %v, want %s", c.path, c.body, got, c.want)
		}
	}
}

func TestProposalsDoNotDisplaceTheLogin(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	stream, err := wsstream.New("wss://ws.derivws.com/websockets/v3?app_id=1", profiles.All())
	if err != nil {
		t.Fatal(err)
	}
	stream.Read(framing.Frame{Data: []byte(`{"msg_type":"authorize","authorize":{"loginid":"VRTC1","is_virtual":1}}`)})
	for i := range 1100 {
		stream.Read(framing.Frame{Data: fmt.Appendf(nil, `{"msg_type":"proposal","proposal":{"id":"p%d","ask_price":2},"echo_req":{"symbol":"R_100","basis":"stake","amount":2}}`, i)})
	}
	call, err := stream.Parse(framing.Frame{Data: []byte(`{"buy":"p588","price":9}`)})
	if err != nil {
		t.Fatal(err)
	}
	if got := call.PolicyContext(); got["account"] != "demo" || got["symbol"] != "R_100" || got["notional"] != int64(2e8) {
		t.Errorf("the purchase has the context %v", got)
	}
	if _, err := stream.Parse(framing.Frame{Data: []byte(`{"buy":"p0","price":9}`)}); err == nil {
		t.Error("the connection remembers any number of proposals")
	}
}

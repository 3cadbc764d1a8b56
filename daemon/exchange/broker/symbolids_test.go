package broker_test

import (
	"errors"
	"testing"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

const profileWithSymbolIDs = `
name: example
title: Example
hosts: [api.example.com]
environments: [{name: production, hosts: [api.example.com]}, {name: demo, hosts: [api.example.com], headers: {X-Demo: "1"}}]
secret_fields: {api_key: utf8}
clock: {unit: ms, window: 30s}
schemes: [{name: key, signature_covers: [], place: [{at: "header:X-Key", value: cred('api_key')}]}]
symbol_ids: [{url: "https://api.example.com/list", rows: /data, id: field('/code'), symbol: field('/name')}]
attributes: {order: {symbol: "if(is('code', ''), param('symbol'), symbol_of(param('code')))"}}
endpoints:
  - {methods: [POST], paths: [/order], class: trade, effect: increases, value: none, attributes: order, params: code|symbol}
  - {methods: [POST], paths: [/cancel], class: cancel, attributes: order}
refusals: [{status: 403, body: '{"error":"{message}"}'}]
`

func TestSymbolIDs(t *testing.T) {
	p, err := broker.Load([]byte(profileWithSymbolIDs))
	if err != nil {
		t.Fatal(err)
	}
	table, err := accountspec.ReadSymbolIDs(p.SymbolIDs, &p.Environments[1], func(r wire.Request) ([]byte, error) {
		if r.Header.Get("X-Demo") != "1" {
			t.Errorf("the request lacks the environment's header: %v", r.Header)
		}
		return []byte(`{"data":[{"code":1,"name":"BTC-USDT"},{"code":2,"name":"A"},{"code":2,"name":"B"},{"name":"C"}]}`), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	lookup := func(key trade.ListedSymbol) (trade.ListedSymbol, error) {
		if row, isKnown := table[key]; isKnown {
			return row, nil
		}
		return trade.ListedSymbol{}, trade.ErrSymbolID
	}
	for _, test := range []struct {
		path, body, symbol string
		err                error
	}{
		{"order", `{"code":1}`, "BTC-USDT", nil},
		{"order", `{"symbol":"ETH-USDT"}`, "ETH-USDT", nil},
		{"order", `{"code":2}`, "", trade.ErrSymbolID},
		{"order", `{"code":"01"}`, "", trade.ErrSymbolID},
		{"cancel", `{"code":1}`, "BTC-USDT", nil},
		{"cancel", `{"code":3}`, "", nil},
	} {
		call, err := p.Parse(accountspec.PublicRequest("https://api.example.com/"+test.path, test.body))
		if err == nil && call.LacksSymbols() {
			call, err = call.WithSymbols(lookup)
		}
		if !errors.Is(err, test.err) || err == nil && call.Order().Symbol != test.symbol {
			t.Errorf("%s %s: got %v, want %q and %v", test.path, test.body, err, test.symbol, test.err)
		}
	}
}

package account_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
)

func TestInvalidAccountsAreRefusedWhenTheProfileIsLoaded(t *testing.T) {
	for _, c := range []struct{ old, replacement, says string }{
		{`{url: "https://api.example.com/read/time"}`, `{method: POST, url: "https://api.example.com/order"}`, "has the class trade instead of read"},
		{`{url: "https://api.example.com/read/time"}`, `{method: POST, url: "https://api.example.com/grid/stop"}`, "has the class trade instead of read"},
		{`DELETE, url: "https://api.example.com/cancel/all"`, `POST, url: "https://api.example.com/order"`, "has the class trade instead of cancel"},
		{`/cancel/{id}`, `/cancel/all`, "must name their symbol or IDs"},
		{`, batch: 2`, ``, "must be used together"},
		{`      cancel: {method: DELETE, url: "https://futures.example.com/cancel/{id}"}`, ``, "cancel or cancel_every is required"},
		{`api.example.com/read/time`, `test.example.com/read/time`, "a host of the first environment"},
		{`/read/time`, `/read/time?id={id}`, "{id} cannot be used here"},
		{`{since_s}`, `{since}`, "{since} cannot be used here"},
		{`listed_in: "'spot'"`, `listed_in: "if(yes, 'spot', 'grids')"`, `no list with quantities named "grids"`},
		{`{market: swap, request`, `{market: swop, request`, `no market "swop"`},
		{`markets: [margin]`, `markets: [margins]`, `no market "margins"`},
		{`client_id: field('/client')`, `market: "lookup(field('/m'), 'spot', 'x', 'swop')"`, `no market "swop"`},
		{`field('/client')`, `param('client')`, "unknown operation"},
		{`field('/client')`, `cred('secret')`, "cannot be used"},
		{`field('/client')`, `field('client')`, "must be a JSON pointer"},
		{`ended: is('/state', 'done')`, `ended: field('/state')`, "a condition is required"},
		{`/read/time"}`, `/read/time", empty: none}`, "empty must be never"},
		{`not_found:`, `not_fond:`, "not_fond not found"},
		{`{offset: skip}`, `{offset: skip, number: page}`, "next_page needs"},
		{`name: demo`, `name: test`, "unique name"},
		{`hosts: [api.example.com, futures.example.com, test.example.com]`, `hosts: [api.example.com, futures.example.com, test.example.com, x.example.com]`, "belongs to no environment"},
		{`futures.example.com: test.example.com`, `futures.example.com: api.example.com`, "replace must map"},
	} {
		_, err := broker.Load([]byte(strings.Replace(exampleProfile, c.old, c.replacement, 1)))
		if !errors.Is(err, broker.ErrProfile) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, want an error that contains %q", c.replacement, err, c.says)
		}
	}
}

func TestEnvironmentsOfARequest(t *testing.T) {
	c, _ := newClient(t, nil)
	for _, test := range []struct{ host, demoHeader, want string }{
		{"api.example.com", "", "production"}, {"api.example.com", "0", "production"}, {"api.example.com", "1", "demo"},
		{"futures.example.com", "1", "production"}, {"test.example.com", "", "test"},
	} {
		call, err := c.Profile.Parse(wire.Request{Method: http.MethodGet, URL: "https://" + test.host + "/read/x", Header: http.Header{"X-Demo": {test.demoHeader}}})
		if err != nil {
			t.Fatal(err)
		}
		if got := call.Environments(); len(got) != 1 || got[0].Name != test.want {
			t.Errorf("%+v: got %+v", test, got)
		}
	}
	_, err := c.Profile.Environment("paper")
	wantError(t, err, `Example has no environment "paper"; use one of: production, demo, test`)
}

func TestWhatAProfileSupports(t *testing.T) {
	c, _ := newClient(t, nil)
	for market, want := range map[string]string{"spot": "true true false false", "swap": "false false true true", "other": "false false false false"} {
		p := c.Profile
		if got := fmt.Sprint(p.Account.FollowsOrders(market), p.Account.FollowsMarket(market), p.Account.HasPositions(market), p.Account.HasEquity(market)); got != want {
			t.Errorf("%s: got %s, want %s", market, got, want)
		}
	}
}

func TestProfileWithoutHostsSupportsNothing(t *testing.T) {
	profile, err := broker.Load([]byte("{name: static, title: Static, any_fields: true}"))
	if err != nil {
		t.Fatal(err)
	}
	c := account.Client{Profile: profile}
	if _, err := c.CheckKey(t.Context()); !errors.Is(err, account.ErrUnsupported) || c.Market("spot") != nil {
		t.Errorf("got %v, want %v and no market", err, account.ErrUnsupported)
	}
}

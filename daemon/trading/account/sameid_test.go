package account_test

import (
	"slices"
	"testing"

	"warder/daemon/trading/account"
)

// Some exchanges number the orders of each symbol and market separately. A bot can also repeat a client ID.
func TestOrdersWithTheSameIDAreAllListed(t *testing.T) {
	for name, c := range map[string]struct {
		answers answers
		want    []string
	}{
		"on one page": {
			answers{"/read/open": {`[{"id":1,"symbol":"BTC-USDT","side":"buy","qty":1,"price":10},{"id":1,"symbol":"ETH-USDT","side":"buy","qty":1,"price":10}]`}},
			[]string{"spot BTC-USDT 1", "spot ETH-USDT 1"},
		},
		"on two pages, which overlap": {
			answers{"/read/open": {orders("BTC-USDT", "1", "2", "3")}, "/read/open?after=3": {`[{"id":3,"symbol":"BTC-USDT","side":"buy","qty":1,"price":10},{"id":1,"symbol":"ETH-USDT","side":"buy","qty":1,"price":10}]`}},
			[]string{"spot BTC-USDT 1", "spot BTC-USDT 2", "spot BTC-USDT 3", "spot ETH-USDT 1"},
		},
		"in a list for each symbol": {
			answers{
				"/read/symbols":        {`["A","B"]`},
				"/read/swaps?symbol=A": {`[{"orders":` + orders("", "1") + `}]`}, "/read/swaps?symbol=B": {`[{"orders":` + orders("", "1") + `}]`},
			},
			[]string{"swap A 1", "swap B 1"},
		},
		"in two markets": {
			answers{"/read/open": {orders("A", "1")}, "/read/symbols": {`["A"]`}, "/read/swaps?symbol=A": {`[{"orders":` + orders("A", "1") + `}]`}},
			[]string{"spot A 1", "swap A 1"},
		},
		"with the same client ID": {
			answers{"/read/open": {`[{"id":1,"client":"c","symbol":"BTC-USDT","side":"buy","qty":1,"price":10},{"id":2,"client":"c","symbol":"BTC-USDT","side":"buy","qty":1,"price":10}]`}},
			[]string{"spot BTC-USDT 1", "spot BTC-USDT 2"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			client, _ := newClient(t, c.answers)
			listed, err := client.OpenOrders(t.Context(), account.Filter{})
			var got []string
			for _, o := range listed {
				got = append(got, o.List+" "+o.Symbol+" "+o.ID)
			}
			if slices.Sort(got); err != nil || !slices.Equal(got, c.want) {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

func TestOrdersWithTheSameIDAreAllCancelled(t *testing.T) {
	c, e := newClient(t, answers{"/read/open": {`[{"id":1,"symbol":"BTC-USDT"},{"id":1,"symbol":"ETH-USDT"}]`, `[]`}})
	want := []string{"BTC-USDT", "ETH-USDT"}
	if symbols, err := c.CancelOpen(t.Context(), account.Filter{Symbols: want}); err != nil || !slices.Equal(symbols, want) {
		t.Errorf("got %v, %v; want %v", symbols, err, want)
	}
	e.wantRequests("/cancel", `/cancel {"symbol":"BTC-USDT","ids":["1"]}`, `/cancel {"symbol":"ETH-USDT","ids":["1"]}`)
}

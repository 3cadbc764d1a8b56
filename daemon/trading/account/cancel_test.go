package account_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"warder/daemon/trading/account"
)

func TestCancelOpenCancelsEveryList(t *testing.T) {
	c, e := newClient(t, answers{
		"/read/open":    {`[{"id":1,"symbol":"BTC-USDT","qty":"not a number"},{"id":2,"symbol":"ETH-USDT"}]`, `[]`},
		"/read/symbols": {`["A"]`}, "/read/swaps?symbol=A": {`[{"orders":` + orders("A", "3", "4", "5") + `}]`, `[{"orders":` + orders("A", "6") + `}]`, `[]`},
		"/read/grids": {`{"7":{"symbol":"B","kind":"long"}}`, `{}`},
	})
	symbols, err := c.CancelOpen(t.Context(), account.Filter{})
	if want := []string{"A", "B", "BTC-USDT", "ETH-USDT"}; err != nil || !slices.Equal(symbols, want) {
		t.Errorf("got %v, %v; want %v", symbols, err, want)
	}
	e.wantRequests("/cancel", "/cancel/all", "/cancel/3", "/cancel/4", "/cancel/5", "/cancel/6")
	e.wantRequests("/grid/stop", "/grid/stop id=7&kind=long")
}

func TestCancelOpenLeavesOtherSymbolsAlone(t *testing.T) {
	c, e := newClient(t, answers{
		"/read/open":         {orders("ETH-USDT", "1", "2", "3")},
		"/read/open?after=3": {orders("BTC-USDT", "4", "5", "6"), `[]`},
		"/read/open?after=6": {orders("测试币-USDT", "7")},
	})
	symbols, err := c.CancelOpen(t.Context(), account.Filter{Symbols: []string{"btcusdt", "测试币/USDT"}})
	if want := []string{"BTC-USDT", "测试币-USDT"}; err != nil || !slices.Equal(symbols, want) {
		t.Errorf("got %v, %v; want %v", symbols, err, want)
	}
	e.wantRequests("/cancel", `/cancel {"symbol":"BTC-USDT","ids":["4","5"]}`, `/cancel {"symbol":"BTC-USDT","ids":["6"]}`, `/cancel {"symbol":"测试币-USDT","ids":["7"]}`)
}

func TestCancelOpenFindsTheLastOrderOfAStrategy(t *testing.T) {
	c, e := newClient(t, answers{"/read/open": {`[]`, orders("B", "1"), `[]`}, "/read/grids": {`{"7":{"symbol":"B","kind":"long"}}`, `{}`}})
	if _, err := c.CancelOpen(t.Context(), account.Filter{}); err != nil {
		t.Error(err)
	}
	e.wantRequests("/cancel", "/cancel/all")
}

// A list that lags must not make Warder use up the rate limit with one request for each order.
func TestCancelOpenWaitsForAListThatLags(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open := orders("A-B", "1", "2")
		c, e := newClient(t, answers{"/read/open": {open, open, open, `[]`}})
		if _, err := c.CancelOpen(t.Context(), account.Filter{}); err != nil {
			t.Error(err)
		}
		e.wantRequests("/cancel", "/cancel/all", "/cancel/all", "/cancel/all")
	})
}

func TestCancelOpenWaitsWhileTheListGetsShorter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ids, grids := strings.Fields("1 2 3 4 5 6 7 8 9"), []string{}
		for ; len(ids) > 0; ids = ids[1:] {
			grids = append(grids, `{"`+strings.Join(ids, `":{"symbol":"B","kind":"x"},"`)+`":{"symbol":"B","kind":"x"}}`)
		}
		c, _ := newClient(t, answers{"/read/grids": append(grids, `{}`)})
		if _, err := c.CancelOpen(t.Context(), account.Filter{}); err != nil {
			t.Error(err)
		}
	})
}

func TestCancelOpenReportsWhatStaysOpen(t *testing.T) {
	swaps := func(lists ...string) answers {
		for i := range lists {
			lists[i] = `[{"orders":` + lists[i] + `}]`
		}
		return answers{"/read/symbols": {`["A"]`}, "/read/swaps?symbol=A": lists, "/cancel/1": {`400 {"text":"try later"}`}, "/cancel/lost": {lostAnswer}}
	}
	var endless []string
	for id := range 300 {
		endless = append(endless, orders("A", strconv.Itoa(id)))
	}
	for name, test := range map[string]struct {
		answers        answers
		says, stillHas string
	}{
		"refused":             {swaps(orders("A", "1")), `futures.example.com: orders for A are still open; the last answer was: {"text":"try later"}`, "/cancel/1"},
		"an answer is lost":   {swaps(orders("A", "lost", "2")), "the answer was lost", "/cancel/2"},
		"an unsafe ID":        {swaps(orders("A", "1?all=1", "2")), "unusual characters", "/cancel/2"},
		"an ID with dots":     {swaps(orders("A", "..", "2")), "the path must not", "/cancel/2"},
		"no ID":               {swaps(orders("A", "", "2")), "is empty", "/cancel/2"},
		"an unreadable row":   {swaps(`[{"id":2},{"id":"`+strings.Repeat("1", 200)+`"}]`, `[{"id":"`+strings.Repeat("1", 200)+`"}]`), "no valid symbol or ID", "/cancel/2"},
		"ever new orders":     {swaps(endless...), "keeps listing new orders", "/cancel/2"},
		"no request applies":  {answers{"/read/grids": {`{"7":{"symbol":"B"},"8":{"symbol":"B","kind":"x"}}`}}, "no request cancels", "/grid/stop id=8&kind=x"},
		"access ends":         {answers{"/read/open": {orders("A-B", "1"), noAccess}}, "may still be open", "/cancel/all"},
		"another list fails":  {answers{"/read/open": {orders("A-B", "1"), `[]`}, "/read/grids": {`500 {}`}}, "status 500", "/cancel/all"},
		"single ones at last": {answers{"/read/open": {orders("A-B", "1")}}, "still open", `/cancel {"symbol":"A-B","ids":["1"]}`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, e := newClient(t, test.answers)
				_, err := c.CancelOpen(t.Context(), account.Filter{})
				wantError(t, err, test.says)
				if !slices.Contains(e.requests, test.stillHas) || slices.ContainsFunc(e.requests, func(r string) bool { return strings.Contains(r, "all=") }) {
					t.Errorf("got the requests %q; want %s, and none with an unsafe ID", e.requests, test.stillHas)
				}
			})
		})
	}
}

func TestCancelOpenFailsIfOtherSymbolsFillAListWithoutEnd(t *testing.T) {
	c, e := newClient(t, answers{"/read/open": {orders("ETH-USDT", "1", "2", "3")}, "/read/open?after=3": {orders("ETH-USDT", "1", "2", "3")}})
	_, err := c.CancelOpen(t.Context(), account.Filter{Symbols: []string{"BTCUSDT"}})
	wantError(t, err, "all for other symbols; halt the credential without a symbol")
	e.wantRequests("/cancel")
}

func TestCancelOpenFailsWithoutAccessToAnyMarket(t *testing.T) {
	c, e := newClient(t, answers{"/read/open": {noAccess}, "/read/symbols": {noAccess}})
	if _, err := c.CancelOpen(t.Context(), account.Filter{}); err != nil {
		t.Errorf("with access to one market: %v", err)
	}
	e.answers["/read/grids"] = []string{noAccess}
	if _, err := c.CancelOpen(t.Context(), account.Filter{}); !errors.Is(err, account.ErrNoAccess) {
		t.Errorf("got %v, want %v", err, account.ErrNoAccess)
	}
}

package account_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// This file tests MEXC, BingX and HTX, where Warder reads only spot.

var spotOnlySymbols = map[string]string{"mexc": "BTCUSDT", "bingx": "BTC-USDT", "htx": "btcusdt"}

func forSpotOnlyExchanges(t *testing.T, test func(t *testing.T, x stubAccount, symbol string)) {
	for exchange, symbol := range spotOnlySymbols {
		t.Run(exchange, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) { test(t, openStub(t, exchange, "production"), symbol) })
		})
	}
}

func TestSpotOnlyHistoryHasFillsAndWithdrawals(t *testing.T) {
	forSpotOnlyExchanges(t, func(t *testing.T, x stubAccount, symbol string) {
		x.place(t, "spot", symbol, engine.Order{Side: engine.Sell, Qty: 0.5, ClientID: "mine"})
		x.place(t, "spot", symbol, engine.Order{Side: engine.Buy, Money: 5000})
		x.stub.Withdraw(x.Profile.Name, "BTC", 2)
		x.wantFills(t, []string{"BTC/USDT"}, symbol+" buy 0.1 ", symbol+" sell 0.5 mine")
		x.wantOutflows(t, "2 BTC")
	})
}

func TestSpotOnlyListsHaveEveryPage(t *testing.T) {
	forSpotOnlyExchanges(t, func(t *testing.T, x stubAccount, symbol string) {
		const ended, open = 130, 510
		began := time.Now()
		for range ended {
			time.Sleep(time.Second)
			x.place(t, "spot", symbol, engine.Order{Side: engine.Buy, Qty: 0.001})
		}
		if orders, err := x.Recent(t.Context(), "spot", symbol, began); err != nil || len(orders) != ended {
			t.Errorf("got %d ended orders, %v; want %d", len(orders), err, ended)
		}
		for range open {
			x.stub.AddOpenOrder(x.Profile.Name, symbol)
		}
		if orders, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(orders) != open {
			t.Errorf("got %d open orders, %v; want %d", len(orders), err, open)
		}
	})
}

func TestSpotOnlyLookupHasEachKindOfFee(t *testing.T) {
	forSpotOnlyExchanges(t, func(t *testing.T, x stubAccount, symbol string) {
		check := func(o engine.Order, want string) {
			t.Helper()
			found, err := x.LookUp(t.Context(), "spot", symbol, x.place(t, "spot", symbol, o))
			got := fmt.Sprint(found.Fee, found.QuoteFee, found.OtherFee, " ", found.OtherFeeAsset)
			if err != nil || found.FeesUnknown || got != want {
				t.Errorf("got the fees %q of %+v, %v; want %q", got, found, err, want)
			}
		}
		check(engine.Order{Side: engine.Buy, Qty: 1}, "0.001 0 0 ")
		check(engine.Order{Side: engine.Sell, Qty: 1}, "0 50 0 ")
		if x.Profile.Name != "bingx" { // it has no coin for fees
			x.stub.Market().SetAssetPrice("FEE", 2)
			x.books.SetBalance("spot", "FEE", 100)
			x.books.SetFeeAsset("FEE")
			check(engine.Order{Side: engine.Buy, Qty: 1}, "0 0 25 FEE")
		}
		if _, err := x.LookUp(t.Context(), "spot", symbol, "99"); !errors.Is(err, account.ErrNotFound) {
			t.Errorf("an unknown order: got %v", err)
		}
	})
}

// BingX writes its IDs as numbers that a float cannot hold, and has one code for an unknown order and an unknown path.
func TestBingXLookup(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const id = "1514073325788200961"
		x := openStub(t, "bingx", "production")
		x.replaced["/query"] = fixedAnswer{http.StatusOK, `{"code":0,"data":{"symbol":"XRP-USDT","orderId":` + id + `,"price":"0.5",
			"StopPrice":"0","origQty":"20","executedQty":"10","cummulativeQuoteQty":"5","status":"PENDING","type":"LIMIT","side":"BUY",
			"time":1649818185647,"origQuoteOrderQty":"0","fee":"-0.01"}}`}
		o, err := x.LookUp(t.Context(), "spot", "XRP-USDT", id)
		if got := fmt.Sprint(o.Filled, o.Fee, o.Ended, o.Trigger == ""); err != nil || got != "10 0.01 false true" {
			t.Errorf("got %+v, %v", o, err)
		}
		x.replaced["/query"] = fixedAnswer{http.StatusOK, `{"code":100404,"msg":"this api is not exist"}`}
		if _, err := x.LookUp(t.Context(), "spot", "XRP-USDT", id); err == nil || errors.Is(err, account.ErrNotFound) {
			t.Errorf("an unknown path: got %v, want another error than an unknown order", err)
		}
	})
}

func TestBingXSaysWhatAKeyMayDo(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "bingx", "production")
		for permissions, want := range map[string]string{"[1,2]": "false 0", "[2,3]": "false 1", "[2,3,4,7,1,5]": "true 0"} {
			x.books.Set("permissions", permissions)
			rights, keyErr := x.CheckKey(t.Context())
			obstacles, err := x.Obstacles(t.Context(), account.Filter{}, false)
			if got := fmt.Sprint(rights.MayWithdraw, len(obstacles)); got != want || errors.Join(keyErr, err) != nil {
				t.Errorf("%s: got %s, %v, %v; want %s", permissions, got, keyErr, err, want)
			}
		}
	})
}

func TestHTXBalancesAreThoseOfTheSpotAccount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "htx", "production")
		x.books.SetBalance("spot", "BTC", 2)
		x.books.SetBalance("margin", "BTC", 5)
		if got, err := x.Balances(t.Context(), []string{"BTC"}); err != nil || got["BTC"].String() != "2" {
			t.Errorf("got %v, %v", got, err)
		}
		x.replaced["/accounts?"] = fixedAnswer{http.StatusOK, `{"status":"ok","data":[{"id":100008,"type":"super-margin"}]}`}
		if got, err := x.Balances(t.Context(), []string{"BTC"}); err == nil {
			t.Errorf("got %v without a spot account", got)
		}
	})
}

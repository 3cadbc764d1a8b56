package account_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// forEachKuCoinAccount runs a test with both kinds of classic accounts, and with a unified one.
func forEachKuCoinAccount(t *testing.T, test func(t *testing.T, x stubAccount)) {
	for _, setting := range [][2]string{{"hf", "true"}, {"hf", "false"}, {"accountMode", "UNIFIED"}} {
		t.Run(setting[0]+"="+setting[1], func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				x := openStub(t, "kucoin", "production")
				x.books.Set(setting[0], setting[1])
				test(t, x)
			})
		})
	}
}

func TestKuCoinReadsAndCancelsEachOrderOnce(t *testing.T) {
	forEachKuCoinAccount(t, func(t *testing.T, x stubAccount) {
		for range 51 {
			x.place(t, "spot", "BTC-USDT", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
		}
		x.place(t, "spot", "ETH-USDT", engine.Order{Side: engine.Buy, Money: 100, Trigger: 3000})
		x.place(t, "futures", "XBTUSDM", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
		x.place(t, "futures", "XBTUSDTM", engine.Order{Side: engine.Buy, Qty: 1, Trigger: 60000})
		if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 54 {
			t.Errorf("got %d orders, %v; want 54", len(open), err)
		}
		if _, err := x.CancelOpen(t.Context(), account.Filter{}); err != nil || len(x.books.Open(engine.Filter{})) > 0 {
			t.Errorf("%v; these orders are open: %+v", err, x.books.Open(engine.Filter{}))
		}
	})
}

func TestKuCoinFollowsAStopUntilItEnds(t *testing.T) {
	forEachKuCoinAccount(t, func(t *testing.T, x stubAccount) {
		sale := engine.Order{Side: engine.Sell, Qty: 0.01, Trigger: 45000}
		canceled := x.place(t, "spot", "BTC-USDT", sale)
		x.books.Cancel(engine.Filter{})
		if got, err := x.LookUp(t.Context(), "spot", "BTC-USDT", canceled); err != nil || !got.Ended || !got.Filled.IsZero() {
			t.Errorf("a canceled stop: got %+v, %v", got, err)
		}
		id := x.place(t, "spot", "BTC-USDT", sale)
		if got, err := x.LookUp(t.Context(), "spot", "BTC-USDT", id); err != nil || got.Ended {
			t.Errorf("a waiting stop: got %+v, %v", got, err)
		}
		x.stub.Market().SetAssetPrice("BTC", 40000)
		if got, err := x.LookUp(t.Context(), "spot", "BTC-USDT", id); err != nil || !got.Ended || got.Filled != money.FromUnits(0.01e8) || got.Cost != money.Int(450) || got.QuoteFee != money.FromUnits(0.45e8) {
			t.Errorf("a stop that has fired: got %+v, %v", got, err)
		}
		recent, err := x.Recent(t.Context(), "spot", "BTC-USDT", time.Now().Add(-time.Hour))
		if err != nil || !slices.ContainsFunc(recent, func(o trade.ListedOrder) bool { return o.ID == id }) {
			t.Errorf("recent orders: got %+v, %v", recent, err)
		}
	})
}

func TestKuCoinReadsPositionsAndTransfers(t *testing.T) {
	forEachKuCoinAccount(t, func(t *testing.T, x stubAccount) {
		x.books.Deposit("futures", "USDT", -7)
		for range 60 { // their fees fill a page of the ledger
			x.place(t, "futures", "XBTUSDTM", engine.Order{Side: engine.Sell, Qty: 1})
		}
		x.wantPositions(t, "sell 60")
		if flows, err := x.Flows(t.Context(), account.Filter{}, time.Now().Add(-time.Hour)); err != nil || !slices.Equal(flows, []trade.Flow{{Asset: "USDT", Amount: money.Int(-7)}}) {
			t.Errorf("got the flows %v, %v", flows, err)
		}
	})
}

func TestKuCoinDoesNotKnowAnOrder(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		if _, err := openStub(t, "kucoin", "production").LookUp(t.Context(), "spot", "BTC-USDT", "99"); !errors.Is(err, account.ErrNotFound) {
			t.Errorf("got %v", err)
		}
	})
}

func TestKuCoinTellsWithdrawalsFromInnerTransfers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "kucoin", "production")
		for rights, want := range map[string]bool{"General,InnerTransfer,Spot": false, "General,InnerTransfer,Transfer,Spot": true} {
			x.books.Set("permission", rights)
			if got, err := x.CheckKey(t.Context()); err != nil || !got.IsKnown || got.MayWithdraw != want {
				t.Errorf("%s: got %+v, %v", rights, got, err)
			}
		}
	})
}

func TestKuCoinWorksWithoutItsAbandonedEndpoint(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, answer := range []fixedAnswer{{404, "Not Found"}, {200, `{"code":"401000","msg":"The interface has been deprecated"}`}} {
			x := openStub(t, "kucoin", "production")
			x.books.Set("hf", "true")
			x.replaced["//api.kucoin.com/api/v1/orders"] = answer
			x.place(t, "spot", "BTC-USDT", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
			if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 1 {
				t.Errorf("%v: got the open orders %+v, %v", answer, open, err)
			}
			if _, err := x.LookUp(t.Context(), "spot", "BTC-USDT", "999"); !errors.Is(err, account.ErrNotFound) {
				t.Errorf("%v: an unknown order got %v", answer, err)
			}
			_, cancelErr := x.CancelOpen(t.Context(), account.Filter{})
			_, recentErr := x.Recent(t.Context(), "spot", "BTC-USDT", time.Now().Add(-time.Hour))
			_, historyErr := x.RecentOrders(t.Context(), []string{"BTC/USDT"}, time.Now().Add(-time.Hour))
			if err := errors.Join(cancelErr, recentErr, historyErr); err != nil || len(x.books.Open(engine.Filter{})) > 0 {
				t.Errorf("%v: %v; these orders are open: %+v", answer, err, x.books.Open(engine.Filter{}))
			}
		}
	})
}

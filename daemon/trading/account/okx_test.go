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

func TestOKXReadsAndCancelsAllPagesOfOrders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "okx", "eea-demo")
		for range 101 {
			x.place(t, "SPOT", "BTC-USDT", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
			x.place(t, "SWAP", "BTC-USDT-SWAP", engine.Order{List: "trigger", Side: engine.Buy, Qty: 1, Trigger: 60000})
		}
		if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 202 {
			t.Errorf("got %d orders, %v; want 202", len(open), err)
		}
		if _, err := x.CancelOpen(t.Context(), account.Filter{}); err != nil || len(x.books.Open(engine.Filter{})) > 0 {
			t.Errorf("%v; these orders are open: %+v", err, x.books.Open(engine.Filter{}))
		}
	})
}

func TestOKXFollowsAStopToTheOrderThatItPlaces(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "okx", "production")
		id := x.place(t, "SPOT", "BTC-USDT", engine.Order{List: "conditional", SuccessorList: engine.Plain, Side: engine.Buy, Qty: 0.01, Trigger: 55000})
		x.stub.Market().SetAssetPrice("BTC", 60000)
		stop, err := x.LookUp(t.Context(), "stops", "BTC-USDT", id)
		if err != nil || !stop.Ended || !stop.Filled.IsZero() {
			t.Fatalf("the stop: got %+v, %v", stop, err)
		}
		purchase, err := x.LookUp(t.Context(), stop.SuccessorList, "BTC-USDT", stop.Successor)
		if err != nil || !purchase.Ended || purchase.Filled != money.FromUnits(0.01e8) || purchase.Fee != money.FromUnits(0.00001e8) || purchase.Cost != money.Int(550) {
			t.Errorf("the purchase: got %+v, %v", purchase, err)
		}
		for _, list := range []string{"orders", "stops"} {
			if recent, err := x.Recent(t.Context(), list, "BTC-USDT", time.Now().Add(-time.Hour)); err != nil || len(recent) != 1 {
				t.Errorf("recent orders in %s: got %+v, %v", list, recent, err)
			}
			if _, err := x.LookUp(t.Context(), list, "BTC-USDT", "99"); !errors.Is(err, account.ErrNotFound) {
				t.Errorf("an unknown order in %s: got %v", list, err)
			}
		}
	})
}

func TestOKXReadsPositionsInBothModes(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, side := range []string{"", engine.Short} {
			x := openStub(t, "okx", "production")
			if err := x.books.SetHedge(side != ""); err != nil {
				t.Fatal(err)
			}
			x.place(t, "SWAP", "BTC-USDT-SWAP", engine.Order{Side: engine.Sell, Qty: 0.5, PositionSide: side})
			x.wantPositions(t, "sell 0.5")
		}
	})
}

// OKX ignores reduceOnly with portfolio margin, which is level 4.
func TestOKXReadsWhetherReduceOnlyApplies(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "okx", "production")
		x.books.Set("autoLoan", "true")
		for level, want := range map[string][]string{"1": nil, "2": {"net", "single-currency"}, "3": {"multi-currency", "net"}, "4": {"multi-currency"}} {
			x.books.Set("acctLv", level)
			if modes, err := x.Modes(t.Context()); err != nil || !slices.Equal(modes, want) {
				t.Errorf("level %s: got %q, %v; want %q", level, modes, err, want)
			}
		}
	})
}

func TestOKXReadsTransfersAndTheRightToWithdraw(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "okx", "production")
		x.place(t, "SPOT", "BTC-USDT", engine.Order{Side: engine.Buy, Qty: 0.01})
		x.books.Deposit("", "BTC", -1)
		if flows, err := x.Flows(t.Context(), account.Filter{}, time.Now().Add(-time.Hour)); err != nil || !slices.Equal(flows, []trade.Flow{{Asset: "BTC", Amount: money.Int(-1)}}) {
			t.Errorf("got the flows %v, %v", flows, err)
		}
		for rights, want := range map[string]bool{"read_only,trade": false, "read_only,withdraw,trade": true} {
			x.books.Set("perm", rights)
			if got, err := x.CheckKey(t.Context()); err != nil || !got.IsKnown || got.MayWithdraw != want {
				t.Errorf("%s: got %+v, %v", rights, got, err)
			}
		}
	})
}

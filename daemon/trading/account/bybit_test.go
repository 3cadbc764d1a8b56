package account_test

import (
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

func TestBybitListsAnAmountOfMoneyAsMoney(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "bybit", "production")
		x.place(t, "spot", "BTCUSDT", engine.Order{List: "StopOrder", Side: engine.Buy, Money: 100, Trigger: 51000})
		open, err := x.OpenOrders(t.Context(), account.Filter{})
		if err != nil || len(open) != 1 || !open[0].Qty.IsZero() || open[0].Notional != money.Int(100) {
			t.Errorf("got %+v, %v; want one order for 100 USDT", open, err)
		}
	})
}

func TestBybitCancelsAllKindsOfOrdersInEachEnvironment(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, environment := range openStub(t, "bybit", "production").Profile.EnvironmentNames() {
			x := openStub(t, "bybit", environment)
			x.place(t, "spot", "BTCUSDT", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
			for _, list := range []string{"StopOrder", "tpslOrder", "OcoOrder", "BidirectionalTpslOrder"} {
				x.place(t, "spot", "BTCUSDT", engine.Order{List: list, Side: engine.Sell, Qty: 1, Trigger: 1})
			}
			x.place(t, "linear", "BTCUSDT", engine.Order{List: "StopOrder", Side: engine.Sell, Qty: 1, Trigger: 1})
			x.place(t, "linear", "BTCPERP", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
			x.place(t, "inverse", "BTCUSD", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
			if len(x.Environment.WithoutPaths) == 0 {
				x.place(t, "linear", "ETHUSDT", engine.Order{List: "strategy", Strategy: true, Side: engine.Buy, Qty: 1})
			}
			_, err := x.CancelOpen(t.Context(), account.Filter{})
			if open := x.books.Open(engine.Filter{}); err != nil || len(open) > 0 {
				t.Errorf("%s: %v; these orders are open: %+v", environment, err, open)
			}
		}
	})
}

func TestBybitReadsAllPagesOfOrders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "bybit", "production")
		for range 101 {
			x.place(t, "linear", "BTCUSDT", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
		}
		if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 101 {
			t.Errorf("got %d orders, %v; want 101", len(open), err)
		}
	})
}

func TestBybitReportsTheFeeOfAPurchaseInCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "bybit", "production")
		id := x.place(t, "spot", "BTCUSDT", engine.Order{Side: engine.Buy, Money: 500})
		found, err := x.LookUp(t.Context(), "spot", "BTCUSDT", id)
		if err != nil || !found.Ended || found.Filled != money.FromUnits(0.01e8) || found.Cost != money.Int(500) || found.Fee != money.FromUnits(0.00001e8) || !found.QuoteFee.IsZero() || found.FeesUnknown {
			t.Errorf("got %+v, %v", found, err)
		}
		if recent, err := x.Recent(t.Context(), "spot", "BTCUSDT", time.Now().Add(-time.Hour)); err != nil || len(recent) != 1 || recent[0].ID != id {
			t.Errorf("recent orders: got %+v, %v", recent, err)
		}
		if _, err := x.LookUp(t.Context(), "spot", "BTCUSDT", "99"); !errors.Is(err, account.ErrNotFound) {
			t.Errorf("an unknown order: got %v", err)
		}
	})
}

func TestBybitReadsBothSidesOfAHedgedPosition(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "bybit", "production")
		if err := x.books.SetHedge(true); err != nil {
			t.Fatal(err)
		}
		x.place(t, "linear", "BTCUSDT", engine.Order{Side: engine.Buy, Qty: 2, PositionSide: engine.Long})
		x.place(t, "linear", "BTCUSDT", engine.Order{Side: engine.Sell, Qty: 1, PositionSide: engine.Short})
		x.place(t, "linear", "BTCUSDT", engine.Order{Side: engine.Sell, Qty: 2, Price: 60000, PositionSide: engine.Long})
		x.wantPositions(t, "buy 2", "sell 1")
		if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 1 || open[0].Effect != trade.Reduces {
			t.Errorf("got %+v, %v; want one order that reduces", open, err)
		}
	})
}

// A key can have the permission for orders without that for positions.
func TestBybitDoesNotTakeARefusalForAnEmptyAccount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "bybit", "production")
		contractRights := []string{"Order"}
		x.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
			body := map[string]any{"retCode": 10005}
			if r.Path == "/v5/user/query-api" {
				body = map[string]any{"retCode": 0, "result": map[string]any{"permissions": map[string]any{"ContractTrade": contractRights}}}
			}
			return &stubexchange.Response{Status: http.StatusOK, Body: body}
		}
		if positions, err := x.Positions(t.Context(), account.Filter{}); err == nil {
			t.Errorf("got the positions %v, want an error", positions)
		}
		if equity, err := x.Equity(t.Context(), account.Filter{}); err == nil {
			t.Errorf("got the equity %v, want an error", equity)
		}
		contractRights = []string{}
		x.wantPositions(t) // a key for spot
	})
}

func TestBybitFlowsHideNoLoss(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "bybit", "production")
		var ledger []map[string]string
		for _, entry := range [][2]string{
			{"TRANSFER_IN", "1"}, {"TRANSFER_OUT", "-2"}, {"TRADE", "3"}, {"SETTLEMENT", "-4"}, {"BORROW", "5"}, {"NEW_TYPE", "6"}, {"NEW_TYPE", "-7"},
		} {
			ledger = append(ledger, map[string]string{"type": entry[0], "change": entry[1], "currency": "USDT"})
		}
		x.stub.Answer = func(*stubexchange.Request) *stubexchange.Response {
			return &stubexchange.Response{Status: http.StatusOK, Body: map[string]any{"retCode": 0, "result": map[string]any{"list": ledger}}}
		}
		want := []trade.Flow{{Asset: "USDT", Amount: money.Int(1)}, {Asset: "USDT", Amount: money.Int(-2)}, {Asset: "USDT", Amount: money.Int(6)}}
		if got, err := x.Flows(t.Context(), account.Filter{}, time.Now()); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %v, %v; want %v", got, err, want)
		}
	})
}

func TestBybitSaysWhetherAKeyMayWithdraw(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "bybit", "production")
		for permissions, want := range map[string]bool{"AccountTransfer": false, "AccountTransfer Withdraw": true} {
			x.books.Set("wallet_permissions", permissions)
			if rights, err := x.CheckKey(t.Context()); err != nil || !rights.IsKnown || rights.MayWithdraw != want {
				t.Errorf("%s: got %+v, %v", permissions, rights, err)
			}
		}
	})
}

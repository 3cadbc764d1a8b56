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
	"warder/internal/testkit/stubexchange/engine"
)

func schwabOrder(side, instruction string, price float64) engine.Order {
	return engine.Order{Side: side, Qty: 2, Price: price, Borrow: true, FeeInQuote: true, Extra: map[string]string{"instruction": instruction, "orderType": "LIMIT"}}
}

// Schwab lists a child only within its parent, which may have ended long ago.
func TestSchwabListsAndCancelsChildOrders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "schwab", "live")
		parent := schwabOrder(engine.Buy, "BUY", 200)
		parent.Then = []engine.Order{schwabOrder(engine.Sell, "SELL", 220)}
		id := x.place(t, "shares", "AAPL", parent)
		open, err := x.OpenOrders(t.Context(), account.Filter{})
		if err != nil || len(open) != 1 || open[0].Side != "sell" || open[0].Notional != money.Int(440) || open[0].Created.IsZero() {
			t.Fatalf("got %+v, %v; want the child", open, err)
		}
		if filled, err := x.LookUp(t.Context(), "orders", "AAPL", id); err != nil || !filled.Ended || filled.Filled != money.Int(2) || filled.Cost != money.Int(400) || filled.FeesUnknown {
			t.Errorf("got %+v, %v; want 2 shares for 400", filled, err)
		}
		if recent, err := x.Recent(t.Context(), "orders", "AAPL", time.Now().Add(-time.Minute)); err != nil || len(recent) != 1 || recent[0].ID != id {
			t.Errorf("got %+v, %v; want the parent", recent, err)
		}
		if symbols, err := x.CancelOpen(t.Context(), account.Filter{}); err != nil || !slices.Equal(symbols, []string{"AAPL"}) || len(x.books.Open(engine.Filter{})) > 0 {
			t.Errorf("got %q, %v", symbols, err)
		}
	})
}

func TestSchwabListsOldOrdersByStatus(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "schwab", "live")
		x.replaced["status=AWAITING_STOP_CONDITION"] = fixedAnswer{http.StatusOK, `[{"orderId":7,"status":"AWAITING_STOP_CONDITION","orderType":"STOP","stopPrice":1,"filledQuantity":0,
		"enteredTime":"2020-01-02T03:04:05+0000","orderLegCollection":[{"instruction":"SELL_TO_CLOSE","quantity":1,"instrument":{"assetType":"OPTION","symbol":"A     260116C00250000"}}]}]`}
		open, err := x.OpenOrders(t.Context(), account.Filter{})
		if err != nil || len(open) != 1 || open[0].Symbol != "A260116C00250000" || open[0].Kind != trade.Options || open[0].Effect != trade.Reduces || open[0].QtyInCoins {
			t.Errorf("got %+v, %v; want a stop for an option", open, err)
		}
	})
}

// Long shares are no position: Warder counts only those that a bot has bought.
func TestShortSharesArePositions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, name := range []string{"schwab", "tradestation"} {
			x := openStub(t, name, "live")
			x.wantPositions(t)
			x.books.SetBalance("", "MSFT", 0)
			x.books.SetBalance("", "AAPL", 0)
			x.wantPositions(t) // Schwab then leaves out the list
			x.books.SetBalance("", "AAPL", -3)
			x.wantPositions(t, "sell 3")
		}
	})
}

func TestSchwabListsTransfers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x, since := openStub(t, "schwab", "live"), time.Now().Add(-time.Minute)
		before, err := x.Equity(t.Context(), account.Filter{})
		x.books.Deposit("", "USD", -300)
		after, afterErr := x.Equity(t.Context(), account.Filter{})
		flows, flowsErr := x.Flows(t.Context(), account.Filter{}, since)
		if err := errors.Join(err, afterErr, flowsErr); err != nil || before.Value.Sub(after.Value) != money.Int(300) || !slices.Equal(flows, []trade.Flow{{Asset: "USD", Amount: money.Int(-300)}}) {
			t.Errorf("got %+v, %+v, %+v, %v", before, after, flows, err)
		}
	})
}

func TestTradeStationListsAllPages(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "tradestation", "sim")
		order := engine.Order{Side: engine.Buy, Qty: 1, Price: 1, Extra: map[string]string{"action": "BUY", "OrderType": "Limit"}}
		for range 601 {
			x.place(t, "shares", "AAPL", order)
		}
		if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 601 {
			t.Errorf("got %d orders, %v", len(open), err)
		}
		if _, err := x.LookUp(t.Context(), "orders", "AAPL", "99999"); !errors.Is(err, account.ErrNotFound) {
			t.Errorf("got %v, want %v", err, account.ErrNotFound)
		}
		x.replaced["/positions"] = fixedAnswer{http.StatusOK, `{"Positions":[],"Errors":[{"AccountID":"1","Error":"Forbidden"}]}`}
		if positions, err := x.Positions(t.Context(), account.Filter{}); err == nil {
			t.Errorf("an error with the status 200 counts as the positions %+v", positions)
		}
	})
}

func TestOandaReadsBothSidesAndOnlyTheResult(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "oanda", "practice")
		x.replaced["/openPositions"] = fixedAnswer{http.StatusOK, `{"positions":[{"instrument":"EUR_USD","long":{"units":"5"},"short":{"units":"-2"}}]}`}
		x.wantPositions(t, "buy 5", "sell 2")
		x.replaced["/summary"] = fixedAnswer{http.StatusOK, `{"account":{"currency":"USD","NAV":"9000","pl":"-50","unrealizedPL":"7","financing":"-2","commission":"3"}}`}
		if equity, err := x.Equity(t.Context(), account.Filter{}); err != nil || equity.Value != money.Int(-48) {
			t.Errorf("got %+v, %v; want -48", equity, err)
		}
		x.replaced["/summary"] = fixedAnswer{http.StatusOK, `{"account":{"currency":"USD","NAV":"9000"}}`}
		if equity, err := x.Equity(t.Context(), account.Filter{}); err == nil {
			t.Errorf("got %+v from an answer without the result", equity)
		}
	})
}

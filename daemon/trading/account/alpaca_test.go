package account_test

import (
	"encoding/json"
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

// Alpaca allows 200 requests in a minute, so one request must cancel all orders.
func TestAlpacaListsAndCancelsManyOrders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "alpaca", "paper")
		for range 501 {
			x.place(t, "shares", "AAPL", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
		}
		if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 501 {
			t.Errorf("got %d orders, %v; want 501", len(open), err)
		}
		_, err := x.CancelOpen(t.Context(), account.Filter{})
		if open, requests := len(x.stub.OpenOrders()), len(x.stub.Requests()); err != nil || open > 0 || requests > 10 {
			t.Errorf("%d orders are open after %d requests: %v", open, requests, err)
		}
	})
}

func TestAlpacaFeesAreEstimated(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			name, class, price, updated string
			want                        int64
		}{
			{"a maker", "crypto", "100.00", "07.1", 0.003e8},
			{"a taker at a better price", "crypto", "99", "07.1", 0.005e8},
			{"a taker at its own limit", "crypto", "100", "05.2", 0.005e8},
			{"shares", "us_equity", "100", "07.1", 0},
		} {
			x := openStub(t, "alpaca", "live")
			x.stub.Answer = func(*stubexchange.Request) *stubexchange.Response {
				return &stubexchange.Response{Status: http.StatusOK, Body: json.RawMessage(`{"id":"1","symbol":"BTC/USD","side":"buy","type":"limit","time_in_force":"gtc",
				"status":"filled","qty":"2","notional":null,"limit_price":"100","filled_qty":"2","created_at":"2026-01-02T03:04:05.1Z",
				"asset_class":"` + c.class + `","filled_avg_price":"` + c.price + `","updated_at":"2026-01-02T03:04:` + c.updated + `Z"}`)}
			}
			if got, err := x.LookUp(t.Context(), "orders", "BTC/USD", "1"); err != nil || got.Fee != money.FromUnits(c.want) || got.FeesUnknown {
				t.Errorf("%s: got %+v, %v; want a fee of %d", c.name, got, err, c.want)
			}
		}
	})
}

func TestAlpacaValuesTransfersOfCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x, since := openStub(t, "alpaca", "live"), time.Now().Add(-time.Minute)
		x.books.Deposit("", "USD", -300)
		x.books.Deposit("", "BTC", 0.5)
		want := []trade.Flow{{Asset: "USD", Amount: money.Int(-300)}, {Asset: "USD", Amount: money.Int(25000)}}
		if got, err := x.Flows(t.Context(), account.Filter{}, since); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	})
}

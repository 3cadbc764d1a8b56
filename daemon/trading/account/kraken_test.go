package account_test

import (
	"errors"
	"fmt"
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

func TestKrakenReadsFeesInCoinsAndInMoney(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "kraken", "production")
		for _, c := range []struct {
			order         engine.Order
			fee, quoteFee int64
		}{
			{engine.Order{Side: engine.Buy, Qty: 0.02, FeeInQuote: true}, 0, 1e8},
			{engine.Order{Side: engine.Buy, Money: 1000}, 0.00002e8, 0},
		} {
			got, err := x.LookUp(t.Context(), "orders", "XXBTZUSD", x.place(t, "spot", "XBTUSD", c.order))
			if err != nil || !got.Ended || got.Kind != trade.Spot || got.Filled != money.FromUnits(0.02e8) || got.Fee != money.FromUnits(c.fee) || got.QuoteFee != money.FromUnits(c.quoteFee) {
				t.Errorf("got %+v, %v; want fees of %d and %d", got, err, c.fee, c.quoteFee)
			}
		}
		if recent, err := x.Recent(t.Context(), "orders", "XXBTZUSD", time.Now().Add(-time.Hour)); err != nil || len(recent) != 2 {
			t.Errorf("recent orders: got %+v, %v", recent, err)
		}
		if _, err := x.LookUp(t.Context(), "orders", "XBTUSD", "99"); !errors.Is(err, account.ErrNotFound) {
			t.Errorf("an unknown order: got %v", err)
		}
	})
}

// If Warder read the money as coins, the bot could sell the owner's coins.
func TestKrakenFillThatIsStatedInMoney(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "kraken", "production")
		x.stub.Answer = func(*stubexchange.Request) *stubexchange.Response {
			return &stubexchange.Response{Status: http.StatusOK, Body: map[string]any{"error": []any{}, "result": map[string]any{"A": map[string]any{
				"status": "closed", "descr": map[string]any{"pair": "XBTUSD", "type": "buy", "ordertype": "market"},
				"oflags": "fciq,viqc", "vol": "1000", "vol_exec": "1000", "cost": "1000", "price": "50000", "fee": "1",
			}}}}
		}
		if got, err := x.LookUp(t.Context(), "orders", "XBTUSD", "A"); err != nil || got.Filled != money.FromUnits(0.02e8) {
			t.Errorf("got %+v, %v; want a fill of 0.02", got, err)
		}
	})
}

func TestKrakenReadsPositionsAndTransfers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct{ exchange, market, symbol, wallet string }{{"kraken", "margin", "ETHUSDT", ""}, {"kraken-futures", "futures", "PF_ETHUSD", "flex"}} {
			x := openStub(t, c.exchange, "production")
			before, _ := x.Equity(t.Context(), account.Filter{})
			x.books.Deposit(c.wallet, "BTC", 0.01)
			for range 60 { // Kraken's ledger has 50 entries on a page
				x.place(t, c.market, c.symbol, engine.Order{Side: engine.Sell, Qty: 0.1})
			}
			x.books.Deposit(c.wallet, "USD", -300)

			x.wantPositions(t, "sell 6")
			if after, err := x.Equity(t.Context(), account.Filter{}); err != nil || after.Value.Sub(before.Value) != money.Int(185) {
				t.Errorf("%s: the equity went from %+v to %+v, %v; want 200 more, minus fees of 15", c.exchange, before, after, err)
			}
			flows, err := x.Flows(t.Context(), account.Filter{}, time.Now().Add(-time.Hour))
			if err != nil || !slices.Equal(flows, []trade.Flow{{Asset: "USD", Amount: money.Int(-300)}, {Asset: "BTC", Amount: money.FromUnits(0.01e8)}}) {
				t.Errorf("%s: got the flows %+v, %v", c.exchange, flows, err)
			}
		}
	})
}

func TestKrakenFuturesCancelsStopsInEachEnvironment(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, environment := range []string{"production", "demo"} {
			x := openStub(t, "kraken-futures", environment)
			for _, symbol := range []string{"PF_XBTUSD", "PF_ETHUSD"} {
				x.place(t, "futures", symbol, engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
				x.place(t, "futures", symbol, engine.Order{Side: engine.Buy, Qty: 1, Trigger: 60000})
			}
			for left, symbols := range [][]string{{"BTC/USD:USD"}, nil} {
				_, err := x.CancelOpen(t.Context(), account.Filter{Symbols: symbols})
				if open, _ := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 2-2*left {
					t.Errorf("%s, %q: %v; these orders are open: %+v", environment, symbols, err, open)
				}
			}
		}
	})
}

// An event from before an order's end must not pass for its state: a lagging history would then say that nothing was filled.
func TestKrakenFuturesHistoryHasOnlyTheEndOfEachOrder(t *testing.T) {
	const placed, updated = `{"OrderPlaced":{"order":%s}}`, `{"OrderUpdated":{"reason":"partial_fill","newOrder":%s}}`
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "kraken-futures", "production")
		for _, c := range []struct{ event, kind, left, filled, want string }{
			{placed, "Limit", "3", "0", ""},
			{placed, "Limit", "2", "1", ""},
			{placed, "IoC", "3", "0", ""},
			{placed, "IoC", "2", "1", "1 of 3"},
			{placed, "Limit", "0.0000", "3", "3 of 3"},
			{updated, "Limit", "2", "1", ""},
			{`{"OrderUpdated":{"reason":"full_fill","newOrder":%s}}`, "Limit", "0", "3", "3 of 3"},
			{`{"OrderCancelled":{"order":%s}}`, "Post", "2", "1", "1 of 3"},
			{`{"OrderEditRejected":{"oldOrder":%s}}`, "Limit", "3", "0", ""},
			{`{"OrderRejected":{"order":%s}}`, "Limit", "3", "0", ""},
		} {
			const format = `{"uid":"7","tradeable":"PF_XBTUSD","direction":"Buy","orderType":%q,"quantity":%q,"filled":%q}`
			event := fmt.Sprintf(c.event, fmt.Sprintf(format, c.kind, c.left, c.filled))
			x.replaced["v3/orders"] = fixedAnswer{200, `{"elements":[{"event":` + event + `}]}`}
			orders, err := x.RecentFills(t.Context(), account.Filter{}, time.Now())
			got := ""
			for _, o := range orders {
				got += fmt.Sprintf("%s of %s", o.Filled, o.Qty)
			}
			if err != nil || got != c.want {
				t.Errorf("%s: got %q, %v; want %q", event, got, err, c.want)
			}
		}
	})
}

func TestKrakenFuturesHistoryHasSeveralPages(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const count = 510 // each order has two events, and a page has 1,000
		x, since := openStub(t, "kraken-futures", "demo"), time.Now()
		for range count {
			x.place(t, "futures", "PF_ETHUSD", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
			x.books.Cancel(engine.Filter{})
		}
		orders, err := x.RecentFills(t.Context(), account.Filter{}, since)
		if err != nil || len(orders) != count {
			t.Fatalf("got %d orders, %v; want %d", len(orders), err, count)
		}
		if o := orders[0]; !o.QtyInCoins || o.Market.Name != "futures" {
			t.Errorf("got %+v, want an order for coins in the market futures", o)
		}
	})
}

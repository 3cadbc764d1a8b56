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

func TestAlpacaReadsAndCancelsAnOptionSpread(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "alpaca", "paper")
		x.stub.OpenOptionSpread()
		id := x.place(t, "shares", "AAPL", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
		if open, err := x.OpenOrders(t.Context(), account.Filter{Symbols: []string{"AAPL"}}); err != nil || idsOf(open) != id {
			t.Errorf("got %+v, %v; want only the order for shares", open, err)
		}
		if _, err := x.CancelOpen(t.Context(), account.Filter{}); err != nil || len(x.stub.OpenOrders()) > 0 {
			t.Errorf("%d orders are still open: %v", len(x.stub.OpenOrders()), err)
		}
		x.replaced["status=open"] = fixedAnswer{http.StatusOK, `[{"id":"1","symbol":"","side":"","asset_class":"","qty":"1","limit_price":"-0.5","status":"new"}]`}
		if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 1 || open[0].Kind != trade.Options {
			t.Errorf("a spread for a credit: got %+v, %v", open, err)
		}
	})
}

func TestBybitCountsSavingsAsTransfers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x, since := openStub(t, "bybit", "production"), time.Now().Add(-time.Minute)
		x.books.Save("UNIFIED", "USDT", 300)
		want := []trade.Flow{{Asset: "USDT", Amount: money.Int(-300)}}
		if got, err := x.Flows(t.Context(), account.Filter{}, since); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %v, %v; want %v", got, err, want)
		}
	})
}

func TestBitgetReadsTheModeOfEachProductByItself(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openBitget(t, "classic", "production")
		if err := x.books.SetHedge(true); err != nil {
			t.Fatal(err)
		}
		x.replaced["symbol=BTCUSD&"] = fixedAnswer{http.StatusBadRequest, `{"code":"40309","msg":"The symbol has been removed"}`}
		want := []string{"COIN-FUTURES hedge_mode", "USDC-FUTURES hedge_mode", "USDT-FUTURES hedge_mode"}
		if modes, err := x.Modes(t.Context()); err != nil || !slices.Equal(modes, want) {
			t.Errorf("without one contract: got %q, %v", modes, err)
		}

		x.replaced["productType=USDC"] = fixedAnswer{http.StatusServiceUnavailable, "{}"}
		if err := x.books.SetHedge(false); err != nil {
			t.Fatal(err)
		}
		_, err := x.Modes(t.Context())
		partial, ok := errors.AsType[*account.PartialModesError](err)
		if !ok || !slices.Equal(partial.With(want), []string{"COIN-FUTURES one_way_mode", "USDC-FUTURES hedge_mode", "USDT-FUTURES one_way_mode"}) {
			t.Errorf("while one product fails: got %+v", err)
		}
	})
}

func TestKuCoinReadsSpotWhileFuturesFail(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x, spot := openStub(t, "kucoin", "production"), account.Filter{Kinds: []trade.MarketKind{trade.Spot}}
		x.replaced["api-futures.kucoin.com"] = fixedAnswer{http.StatusServiceUnavailable, "{}"}
		id := x.place(t, "spot", "BTC-USDT", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
		if open, err := x.OpenOrders(t.Context(), spot); err != nil || idsOf(open) != id {
			t.Errorf("got %+v, %v", open, err)
		}
		clear(x.replaced)
		x.replaced["/account/mode"] = fixedAnswer{http.StatusServiceUnavailable, "{}"}
		if open, err := x.OpenOrders(t.Context(), spot); err == nil || errors.Is(err, account.ErrNoAccess) {
			t.Errorf("without the account's mode: got %+v, %v", open, err)
		}
	})
}

package account_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

func TestReadingsShareTheModesUntilTheyChange(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x, filter := openStub(t, "hyperliquid", "production"), account.Filter{Kinds: []trade.MarketKind{trade.Futures}}
		var cache account.ModeCache
		readEquity := func(life time.Duration, wantModeRequests int) {
			t.Helper()
			_, err := x.WithModes(&cache, life).Equity(t.Context(), filter)
			requests := 0
			for _, r := range x.stub.Requests() {
				requests += strings.Count(r.Body, "userAbstraction")
			}
			if err != nil || requests != wantModeRequests {
				t.Fatalf("got %d requests for the mode, want %d; %v", requests, wantModeRequests, err)
			}
		}
		readFlows := func() error {
			reading := x.WithModes(&cache, time.Hour)
			_, equityErr := reading.Equity(t.Context(), filter)
			_, _ = x.WithModes(&cache, 0).CachedModes(t.Context()) // another job reads the modes meanwhile
			_, err := reading.Flows(t.Context(), filter, time.Now().Add(-time.Hour))
			return errors.Join(equityErr, err)
		}
		readEquity(time.Hour, 1)
		readEquity(time.Hour, 1)
		readEquity(0, 2)
		cache.Expire()
		readEquity(time.Hour, 3)
		if err := readFlows(); err != nil {
			t.Fatal(err)
		}
		x.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if strings.Contains(r.Body, "userAbstraction") {
				return &stubexchange.Response{Status: http.StatusOK, Body: "unifiedAccount"}
			}
			return nil
		}
		if err := readFlows(); err == nil || !strings.Contains(err.Error(), "mode has just changed") {
			t.Errorf("got %v, although the equity was read in another mode", err)
		}
		if err := readFlows(); err != nil {
			t.Errorf("the next reading: %v", err)
		}
	})
}

func TestFuturesReadingsLeaveOutOtherCurrencies(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, exchange := range []string{"bybit", "bitget"} {
			x, filter := openStub(t, exchange, "production"), account.Filter{Symbols: []string{"BTC/USDT:USDT"}, Kinds: []trade.MarketKind{trade.Futures}}
			if _, err := x.OpenOrders(t.Context(), filter); err != nil {
				t.Fatal(err)
			}
			if _, err := x.Positions(t.Context(), filter); err != nil {
				t.Fatal(err)
			}
			for _, r := range x.stub.Requests() {
				if strings.Contains(r.Query, "USDC") || strings.Contains(r.Query, "inverse") {
					t.Errorf("%s: a reading of USDT futures asks for %s", exchange, r.RequestURI())
				}
			}
		}
	})
}

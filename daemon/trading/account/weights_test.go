package account_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

func TestWeightOfAReadingAtBinance(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		var many []string
		for i := range 50 {
			many = append(many, fmt.Sprintf("COIN%d/USDT", i))
		}
		for _, c := range []struct {
			kind    trade.MarketKind
			symbols []string
			most    int
		}{
			{trade.Futures, []string{"BTC/USDT:USDT"}, 12},
			{trade.Futures, []string{"BTCUSDT", "eth/usdt", "BTC/USDT"}, 14},
			{trade.Futures, []string{"BTCUSD_PERP"}, 15},
			{trade.Futures, many, 90},
			{trade.Spot, []string{"BTC/USDT", "ETH/USDT"}, 12},
			{trade.Spot, many, 80},
		} {
			x, filter := openStub(t, "binance", "production"), account.Filter{Symbols: c.symbols, Kinds: []trade.MarketKind{c.kind}}
			_, ordersErr := x.OpenOrders(t.Context(), filter)
			_, positionsErr := x.Positions(t.Context(), filter)
			_, equityErr := x.Equity(t.Context(), filter)
			total := 0
			for _, r := range x.stub.Requests() {
				for _, charge := range r.Charges() {
					total += charge.Weight
				}
			}
			if err := errors.Join(ordersErr, positionsErr, equityErr); err != nil || total > c.most {
				t.Errorf("%d symbols from %s in %s: the weight is %d, want at most %d; %v", len(c.symbols), c.symbols[0], c.kind, total, c.most, err)
			}
		}
	})
}

func TestSmallReadingsAtBinanceMissNoOrder(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "binance", "production")
		ids := map[string]string{}
		for market, name := range map[string]string{"spot": "ETHUSDT", "um": "BTCUSDT", "cm": "BTCUSD_PERP"} {
			ids[market] = x.place(t, market, name, engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
		}
		check := func(symbols []string, markets ...string) {
			t.Helper()
			open, err := x.OpenOrders(t.Context(), account.Filter{Symbols: symbols})
			if err != nil || len(open) != len(markets) || slices.ContainsFunc(markets, func(market string) bool {
				return !slices.ContainsFunc(open, func(o trade.ListedOrder) bool { return o.ID == ids[market] })
			}) {
				t.Errorf("%q: got the orders %s, %v; want those in %q of %v", symbols, idsOf(open), err, markets, ids)
			}
		}
		check(nil, "spot", "um", "cm")
		check([]string{"xbt_usdt", "ETH-USDT"}, "spot", "um")
		check([]string{"BTC/USD:BTC"}, "cm")
		check([]string{"BTCUSDT", "BTCUSDT_270326", "UNKNOWN"}, "um")
		x.replaced["symbol=OLDUSDT"] = fixedAnswer{http.StatusBadRequest, `{"code":-1121,"msg":"Invalid symbol."}`}
		x.replaced["symbol=BTCUSDT"] = fixedAnswer{http.StatusBadRequest, `{"code":-9999,"msg":"Something new."}`}
		check([]string{"OLD/USDT", "ETH/USDT"}, "spot")
		check([]string{"BTC/USDT"}, "um")
		x.replaced["dapi.binance.com"] = fixedAnswer{http.StatusServiceUnavailable, "{}"}
		check([]string{"ETH/USDT"}, "spot")
	})
}

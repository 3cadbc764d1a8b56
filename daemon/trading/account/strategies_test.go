package account_test

import (
	"fmt"
	"net/http"
	"testing"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// The rows have the fields of the exchanges' documents and client libraries.
func TestSizesOfStrategies(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const (
			okx   = `{"code":"0","data":[{"algoId":"7",%s}]}`
			bybit = `{"retCode":0,"result":{"nextCursor":"","list":[{"strategyId":"7","symbol":"BTCUSDT","side":"Sell",%s}]}}`
			gate  = `{"code":0,"data":{"orders":[{"id":7,"contract":"BTC_USDT",%s}]}}`
		)
		for _, c := range []struct{ exchange, list, answer, row, want string }{
			{"okx", "=twap", okx, `"instType":"SWAP","instId":"BTC-USDT-SWAP","side":"buy","sz":"3","pxLimit":"9"`, "futures buy: 3 at 9"},
			{"okx", "=chase", okx, `"instType":"SWAP","instId":"BTC-USDT-SWAP","side":"buy","posSide":"short","sz":"3"`, "reduces"},
			{"okx", "=grid", okx, `"algoOrdType":"grid","instId":"BTC-USDT","investment":"100","lever":"0"`, "spot buy: for 100"},
			{"okx", "=contract_grid", okx, `"instId":"BTC-USDT-SWAP","direction":"neutral","investment":"100","lever":"5"`, "futures : for 500"},
			{"okx", "=contract_grid", okx, `"instId":"BTC-USD-SWAP","direction":"long","investment":"1","lever":"5"`, "unknown"},
			{"okx", "=contract_grid", okx, `"instId":"BTC-USDT-SWAP","direction":"long","investment":"100"`, "unknown"},
			{"okx", "=spot_dca", okx, `"algoOrdType":"spot_dca","instId":"BTC-USDT","investmentAmt":"500","investmentCcy":"USDT"`, "spot buy: for 500"},
			{"okx", "=contract_dca", okx, `"instId":"BTC-USDT-SWAP","direction":"short","lever":"3","investmentAmt":"500","investmentCcy":"USDT",
			"initOrdAmt":"100","safetyOrdAmt":"200","maxSafetyOrds":"5"`, "futures sell: for 3300"},
			{"bybit", "status=2", bybit, `"category":"UTA_USDT","size":"3","executedSize":"1","limitPrice":"9"`, "futures sell: 2 at 9"},
			{"bybit", "status=5", bybit, `"category":"UTA_SPOT","leverageType":1,"size":"","positionValue":"100"`, "margin sell: for 100"},
			{"bybit", "status=6", bybit, `"category":"UTA_USDT","size":"3","reduceOnly":true`, "reduces"},
			{"bybit", "status=2", bybit, `"category":"UTA_USDT","strategyType":"pov","size":"","duration":900`, "unknown"},
			{"gate", "chase/list", gate, `"amount":"-3","fill_amount":"-1","price_limit":"9"`, "futures sell: 2 at 9"},
			{"gate", "trail/list", gate, `"amount":"-3","position_related":true`, "reduces"},
			{"gate", "trail/list", `{"orders":[{"id":7,"contract":"BTC_USDT",%s}]}`, `"amount":"3"`, "futures buy: 3 at 0"},
			{"gate", "pov_orders", `[{"id":"7",%s}]`, `"currency_pair":"BTC_USDT","side":"buy","amount":"3","limit_price":"9"`, "spot buy: 3 at 9"},
		} {
			x := openStub(t, c.exchange, "production")
			x.replaced[c.list] = fixedAnswer{http.StatusOK, fmt.Sprintf(c.answer, c.row)}
			if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 1 {
				t.Errorf("%s, %s: got %+v, %v", c.exchange, c.row, open, err)
			} else if got := describeStrategy(open[0]); got != c.want {
				t.Errorf("%s, %s: got %q, want %q", c.exchange, c.row, got, c.want)
			}
		}
	})
}

func TestStoppedGridCountsWithItsPosition(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "okx", "production")
		x.replaced["=contract_grid"] = fixedAnswer{http.StatusOK, `{"code":"0","data":[{"algoId":"7","instId":"BTC-USDT-SWAP","algoOrdType":"contract_grid",
		"state":"no_close_position","direction":"long","investment":"100","lever":"5"}]}`}
		if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 1 || describeStrategy(open[0]) != "futures buy: for 500" {
			t.Errorf("got %+v, %v; want a purchase for 500", open, err)
		}
		if symbols, err := x.CancelOpen(t.Context(), account.Filter{}); err != nil || len(symbols) != 0 {
			t.Errorf("cancelled %q, %v; want nothing", symbols, err)
		}
	})
}

func describeStrategy(o trade.ListedOrder) string {
	switch {
	case o.Effect == trade.Reduces:
		return "reduces"
	case o.NoValue || o.Qty.Add(o.QuoteQty).IsZero():
		return "unknown"
	case o.Qty.IsZero():
		return fmt.Sprintf("%s %s: for %s", o.Kind, o.Side, o.QuoteQty)
	}
	return fmt.Sprintf("%s %s: %s at %s", o.Kind, o.Side, o.Qty.Sub(o.Filled), o.Price)
}

func TestListOfStrategiesIsEmptyOnlyWithoutAccess(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		plain := map[string][2]string{"okx": {"SPOT", "BTC-USDT"}, "bybit": {"spot", "BTCUSDT"}, "gate": {"spot", "BTC_USDT"}}
		for _, c := range []struct {
			exchange, list string
			status         int
			body           string
			isEmpty        bool
		}{
			{"okx", "tradingBot", 404, "<html>", true},
			{"okx", "tradingBot", 401, `{"code":"50120"}`, true},
			{"okx", "tradingBot", 200, `{"code":"50038"}`, true},
			{"okx", "=smart_iceberg", 400, `{"code":"51000","msg":"Parameter ordType error"}`, true},
			{"okx", "=twap", 400, `{"code":"51000","msg":"Parameter after error"}`, false},
			{"okx", "=twap", 429, `{"code":"50011"}`, false},
			{"okx", "=trigger", 404, "<html>", false},
			{"bybit", "strategy", 404, "", true},
			{"bybit", "strategy", 200, `{"retCode":10005}`, true},
			{"bybit", "strategy", 200, `{"retCode":10024}`, true},
			{"bybit", "strategy", 200, `{"retCode":10006}`, false},
			{"bybit", "strategy", 403, "access too frequent", false},
			{"gate", "autoorder", 404, "<html>", true},
			{"gate", "pov_orders", 403, `{"label":"FORBIDDEN"}`, true},
			{"gate", "autoorder", 200, `{"code":-1,"message":"failed"}`, false},
		} {
			x := openStub(t, c.exchange, "production")
			x.place(t, plain[c.exchange][0], plain[c.exchange][1], engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
			x.replaced[c.list] = fixedAnswer{c.status, c.body}
			if open, err := x.OpenOrders(t.Context(), account.Filter{}); (err == nil) != c.isEmpty || c.isEmpty && len(open) != 1 {
				t.Errorf("%+v: got %d orders, %v", c, len(open), err)
			}
		}
	})
}

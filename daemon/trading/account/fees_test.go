package account_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

func TestFeesOfAnOrderAreTheSumOfItsFills(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for exchange, form := range map[string]struct{ market, path, list, fill string }{
			"binance": {"spot", "/myTrades", "[%s]", `{"symbol":"BTCUSDT","qty":"0.01","commissionAsset":"%s","commission":"%s"}`},
			"bitget":  {"SPOT", "/fills", `{"code":"00000","data":[%s]}`, `{"symbol":"BTCUSDT","size":"0.01","feeDetail":{"feeCoin":"%s","totalFee":"-%s"}}`},
		} {
			x := openStub(t, exchange, "production")
			x.books.Set("account", "classic")
			id := x.place(t, form.market, "BTCUSDT", engine.Order{Side: engine.Buy, Qty: 0.03, Price: 51000})
			for coins, want := range map[string]trade.ListedOrder{
				"BNB BNB BNB":   {OtherFee: money.FromUnits(0.006e8), OtherFeeAsset: "BNB"},
				"BNB BNB BTC":   {OtherFee: money.FromUnits(0.003e8), OtherFeeAsset: "BNB", Fee: money.FromUnits(0.003e8)},
				"USDT BNB USDT": {OtherFee: money.FromUnits(0.002e8), OtherFeeAsset: "BNB", QuoteFee: money.FromUnits(0.004e8)},
				"BNB BGB BNB":   {OtherFee: money.FromUnits(0.006e8), OtherFeeAsset: trade.UnknownAsset},
				"BTC BTC BTC":   {Fee: money.FromUnits(0.006e8)},
				"BNB BNB":       {FeesUnknown: true}, // the exchange does not list the third fill yet
			} {
				var fills []string
				for i, coin := range strings.Fields(coins) {
					fills = append(fills, fmt.Sprintf(form.fill, coin, fmt.Sprint("0.00", i+1)))
				}
				x.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
					if !strings.HasSuffix(r.Path, form.path) {
						return nil
					}
					return &stubexchange.Response{Status: http.StatusOK, Body: json.RawMessage(fmt.Sprintf(form.list, strings.Join(fills, ",")))}
				}
				for range 2 {
					got, err := x.LookUp(t.Context(), "spot", "BTCUSDT", id)
					if err != nil || got.OtherFee != want.OtherFee || got.OtherFeeAsset != want.OtherFeeAsset || got.Fee != want.Fee ||
						got.QuoteFee != want.QuoteFee || got.FeesUnknown != want.FeesUnknown {
						t.Errorf("%s, fees in %s: got %+v, %v", exchange, coins, got, err)
					}
				}
			}
		}
	})
}

package risk_test

import (
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// An exchange states the sum of an order's fees again at each reading. All coins cost 100, and each of three fills pays a fee worth 0.6.
func TestFeesOfSeveralFillsCountOnce(t *testing.T) {
	inBNB := func(o *trade.ListedOrder, fills int64) {
		o.OtherFee, o.OtherFeeAsset = money.FromUnits(fills*0.006e8), "BNB"
	}
	for name, c := range map[string]struct {
		side, delisted string
		pay            func(o *trade.ListedOrder, fills int64)
	}{
		"a third coin":           {"buy", "", inBNB},
		"a third coin in a sale": {"sell", "", inBNB},
		"a coin without a price": {"buy", "BNB", inBNB}, // it counts as 0.2 % of the fill
		"the quote currency":     {"buy", "", func(o *trade.ListedOrder, fills int64) { o.QuoteFee = money.FromUnits(fills * 0.6e8) }},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, n := openWithBalance(t, risk.Limit{}, 500)
				if e.delisted = c.delisted; c.side == "sell" {
					e.trade(n, spot("buy", 90))
				}
				order := e.rest(n, spot(c.side, 90))
				for fills := int64(1); fills <= 3; fills++ {
					order.Filled, order.Cost, order.Ended = money.Int(3*fills), money.Int(300*fills), fills == 3
					c.pay(order, fills)
					e.readFor(n, time.Minute)
					if got, want := e.status(n).Loss, money.FromUnits(fills*0.6e8); got != want {
						t.Fatalf("after %d fills, the loss is %s, want %s", fills, got, want)
					}
				}
			})
		})
	}
}

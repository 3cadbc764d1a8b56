package market

import (
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/testkit/ruletest"
)

func priceAt100() (priceRange, error) {
	return priceRange{low: money.Int(100), high: money.Int(100)}, nil
}

func TestWhereTheMarketIsWhenAttachedOrdersBecomeActive(t *testing.T) {
	price := func(change func(*trade.OrderFacts)) string {
		o := ruletest.With(trade.OrderFacts{Effect: trade.Increases, Side: "buy", Price: money.Int(90)}, change)
		return ruletest.Must(pricesWhenFilled(o, priceAt100)).low.String()
	}
	ruletest.Equal(t, "a bid below the market", price(nil), "90")
	ruletest.Equal(t, "an offer above it", price(func(o *trade.OrderFacts) { o.Side, o.Price = "sell", money.Int(110) }), "110")
	ruletest.Equal(t, "an offer below it", price(func(o *trade.OrderFacts) { o.Side = "sell" }), "100")
	ruletest.Equal(t, "an exit", price(func(o *trade.OrderFacts) { o.Effect = trade.Reduces }), "100")
	ruletest.Equal(t, "one of two legs", price(func(o *trade.OrderFacts) { o.Alternatives = []trade.OrderFacts{{}} }), "100")
	ruletest.Equal(t, "no price", price(func(o *trade.OrderFacts) { o.Price = money.Amount{} }), "100")
	ruletest.Equal(t, "no side", price(func(o *trade.OrderFacts) { o.Side, o.Price = "", money.Int(110) }), "100")
}

func TestWhichRequestsNeedNoPriceUnderACollar(t *testing.T) {
	check := func(effect trade.Effect) error {
		return ruletest.Err(ownDeviation(&trade.OrderFacts{Effect: effect}, priceAt100))
	}
	ruletest.Accepted(t, map[string]error{"a setting": check(trade.Setting), "the end of a strategy": check(trade.Stops)})
	ruletest.Refused(t, map[string]error{"an entry": check(trade.Increases), "a distance as a price": ruletest.Err(parsePositive("+5"))})
}

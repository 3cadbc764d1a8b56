package reader

import (
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/testkit/ruletest"
)

func TestWhichListedEntryAnAmendmentChanges(t *testing.T) {
	linear := &trade.Market{Name: "linear"}
	amendment := trade.OrderFacts{AmendedID: "1", Symbol: "BTC/USDT", Side: "buy", Market: linear}
	usual := trade.ListedOrder{
		ID: "1", Symbol: "BTCUSDT", Side: "buy", Kind: trade.Futures, Effect: trade.Increases, Qty: money.Int(1), Market: linear,
	}
	changes := func(change func(*trade.ListedOrder)) bool { return isEntryOf(&amendment, ruletest.With(usual, change)) }
	byID := &trade.OrderFacts{AmendedID: "1"}
	ruletest.True(t, map[string]bool{"the same order": changes(nil), "by its ID alone": isEntryOf(byID, &usual)})
	ruletest.False(t, map[string]bool{
		"another ID":        changes(func(o *trade.ListedOrder) { o.ID = "2" }),
		"spot":              changes(func(o *trade.ListedOrder) { o.Kind = trade.Spot }),
		"an exit":           changes(func(o *trade.ListedOrder) { o.Effect = trade.Reduces }),
		"no side":           isEntryOf(byID, ruletest.With(usual, func(o *trade.ListedOrder) { o.Side = "" })),
		"no quantity":       changes(func(o *trade.ListedOrder) { o.Qty = money.Amount{} }),
		"no value":          changes(func(o *trade.ListedOrder) { o.NoValue = true }),
		"two legs":          changes(func(o *trade.ListedOrder) { o.Alternatives = []trade.OrderFacts{{}} }),
		"another side":      changes(func(o *trade.ListedOrder) { o.Side = "sell" }),
		"another symbol":    changes(func(o *trade.ListedOrder) { o.Symbol = "ETHUSDT" }),
		"another market":    changes(func(o *trade.ListedOrder) { o.Market = &trade.Market{Name: "inverse"} }),
		"an unknown market": changes(func(o *trade.ListedOrder) { o.Market = nil }),
	})
}

func TestALeverageCountsOnlyIfItRaisesThatOfItsSide(t *testing.T) {
	positions := []trade.Position{{Side: "buy", Leverage: money.Int(10)}, {Side: "sell", Leverage: money.Int(2)}}
	added := func(side string) string { return addedLeverage(money.Int(5), positions, side).String() }
	ruletest.Equal(t, "the long side", added("buy"), "0")
	ruletest.Equal(t, "the short side", added("sell"), "5")
	ruletest.Equal(t, "both", added(""), "5")
}

func TestWhichStopsAreForgotten(t *testing.T) {
	left := func(name string) int {
		r := &Reader{stops: []Stop{{Symbol: "BTCUSDT"}, {Symbol: "ETHUSDT"}}}
		r.ForgetStops(name)
		return len(r.stops)
	}
	ruletest.Equal(t, "those of a symbol", left("BTC/USDT"), 1)
	ruletest.Equal(t, "all", left(""), 0)
	r := &Reader{}
	for _, name := range []string{"BTCUSDT", "BTC/USDT", "ETHUSDT"} {
		r.addStop(Stop{ID: "1", Symbol: name})
	}
	ruletest.Equal(t, "one ID in two symbols", len(r.stops), 2)
}

func TestAMarketOrderIsPresumedFilledFor15Seconds(t *testing.T) {
	now := time.Unix(10_000, 0)
	isPresumed := func(age time.Duration) bool {
		r := &Reader{cfg: &Config{Clock: func() time.Time { return now }}}
		r.presumed.Put(position{"BTCUSDT", "sell"}, now.Add(-age), 8)
		return r.HasPresumedFill("BTCUSDT", "sell")
	}
	ruletest.True(t, map[string]bool{"15 seconds": isPresumed(15 * time.Second)})
	ruletest.False(t, map[string]bool{"16 seconds": isPresumed(16 * time.Second)})
}

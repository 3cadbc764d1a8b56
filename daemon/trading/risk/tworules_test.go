package risk_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	prices "warder/daemon/trading/market"
	"warder/daemon/trading/risk"
)

// inBothOrders runs test twice. The strict limit is first the credential's, and then that of the bot "one". The other limit is the weak one.
func inBothOrders(t *testing.T, name string, strict, weak risk.Limit, test func(t *testing.T, limits []risk.Limit)) {
	for i, owner := range []string{"credential", "identity"} {
		limits := []risk.Limit{strict, weak}
		limits[1-i].Identity = bot("one")
		t.Run(name+" of the "+owner, func(t *testing.T) { test(t, limits) })
	}
}

// Each part of a limit admits one order and then refuses another. A second limit that allows more changes neither answer.
func TestSecondLimitWeakensNoPart(t *testing.T) {
	type facts = broker.OrderFacts
	bySymbol := func(l risk.SymbolLimit) risk.Limit {
		return risk.Limit{BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": l}}
	}
	small := with(futures("buy", 10), func(o *facts) { o.AtMarket, o.Price = false, 100e8 })
	changed := func(change func(*facts)) facts { return with(small, change) }
	large, cheap := changed(func(o *facts) { o.Qty *= 2 }), changed(func(o *facts) { o.Price = 80e8 })

	weak := bySymbol(risk.SymbolLimit{MaxQuantity: 1e14, MaxPosition: 1e14})
	weak.MaxValue, weak.MaxPosition, weak.MaxPriceDeviation, weak.MaxLeverage = 1e14, 1e14, 50e8, 100e8
	weak.Markets, weak.MarginModes = []broker.MarketKind{broker.Spot, broker.Futures}, []string{"isolated", "cross"}
	weak.Rates = map[risk.Rate]risk.Amount{}
	type testCase struct {
		strict  risk.Limit
		refused facts
	}
	cases := map[string]testCase{
		"symbols":         {risk.Limit{Symbols: []string{"BTCUSDT"}}, changed(func(o *facts) { o.Symbol = "ETHUSDT" })},
		"value":           {risk.Limit{MaxValue: 100e8}, large},
		"quantity":        {bySymbol(risk.SymbolLimit{MaxQuantity: 1e8}), large},
		"lowest price":    {bySymbol(risk.SymbolLimit{MinPrice: 100e8}), cheap},
		"highest price":   {bySymbol(risk.SymbolLimit{MaxPrice: 100e8}), changed(func(o *facts) { o.Price++ })},
		"collar":          {risk.Limit{MaxPriceDeviation: 5e8}, cheap},
		"market orders":   {risk.Limit{NoMarketOrders: true}, futures("buy", 10)},
		"position":        {risk.Limit{MaxPosition: 150e8}, small},
		"symbol position": {bySymbol(risk.SymbolLimit{MaxPosition: 150e8}), small},
		"leverage":        {risk.Limit{MaxLeverage: 3e8}, changed(func(o *facts) { o.Leverage = 4e8 })},
		"markets":         {risk.Limit{Markets: []broker.MarketKind{broker.Futures}}, spot("buy", 10)},
		"margin modes":    {risk.Limit{MarginModes: []string{"isolated"}}, changed(func(o *facts) { o.MarginMode = "cross" })},
		"borrowing":       {risk.Limit{NoBorrowing: true}, changed(func(o *facts) { o.Borrows = true })},
	}
	for rate, most := range map[risk.Rate]risk.Amount{
		risk.OrdersPerSecond: 1e8, risk.OrdersPerMinute: 1e8, risk.SameOrderPerMinute: 1e8,
		risk.ValuePerMinute: 150e8, risk.ValuePerHour: 150e8, risk.ValuePerDay: 150e8,
	} {
		weak.Rates[rate] = 1000e8
		cases[string(rate)] = testCase{risk.Limit{Rates: map[risk.Rate]risk.Amount{rate: most}}, small}
	}
	for name, c := range cases {
		inBothOrders(t, name, c.strict, weak, func(t *testing.T, limits []risk.Limit) {
			e, _ := openExchange(t)
			n := e.node()
			e.limit(n, limits[0])
			e.limit(n, limits[1])
			e.rest(n, small)
			refusing := "of credential trading/binance: "
			if limits[0].Identity == bot("one") {
				refusing = "and identity " + bot("one").String()
			}
			e.refuse(n, c.refused, refusing)
		})
	}
}

// A market order for 100 counts as 120 for both limits if one has a margin of 20 %, and as 105 if one has the default.
func TestLargerMarginCounts(t *testing.T) {
	for _, c := range []struct {
		strict  risk.Limit
		allowed int
	}{
		{risk.Limit{MarketOrderMargin: 20e8, MaxValue: 119e8}, 0},
		{risk.Limit{MarketOrderMargin: 20e8, MaxValue: 120e8}, 4},
		{risk.Limit{MaxValue: 104e8}, 0},
		{risk.Limit{MarketOrderMargin: 20e8, Rates: map[risk.Rate]risk.Amount{risk.ValuePerDay: 359e8}}, 2},
	} {
		inBothOrders(t, fmt.Sprint(c.strict.MaxValue, c.strict.Rates), c.strict, risk.Limit{MarketOrderMargin: 1e8, MaxValue: 1000e8}, func(t *testing.T, limits []risk.Limit) {
			n := openNode(t)
			n.market.last = 100e8
			for _, l := range limits {
				l.Credential, l.Symbols = binance, []string{"BTCUSDT"}
				if _, err := n.SetLimit(t.Context(), l, nil); err != nil {
					t.Fatal(err)
				}
			}
			for i := range 4 {
				if _, err := n.Reserve(t.Context(), request(marketOrder())); (err == nil) != (i < c.allowed) || err != nil && !errors.Is(err, risk.ErrLimit) {
					t.Errorf("order %d: %v", i+1, err)
				}
			}
		})
	}
}

// Only the credential's limit can bound the open exposure and the loss.
func TestLimitOfAnIdentityLeavesTheBoundsOfTheAccount(t *testing.T) {
	e, _ := openExchange(t)
	n := e.node()
	e.limit(n, risk.Limit{MaxDailyLoss: 100e8, Rates: map[risk.Rate]risk.Amount{risk.OpenExposure: 150e8}})
	e.limit(n, risk.Limit{MaxValue: 1e14, MaxPosition: 1e14, Identity: bot("one")})
	e.rest(n, futures("buy", 10))
	e.refuse(n, futures("buy", 10), "exposure")
	e.equity -= 100e8
	e.wait(time.Hour)
	e.refuse(n, futures("buy", 1), "loss")
	e.wait(30 * 24 * time.Hour)
	e.refuse(e.node(), futures("buy", 1), "loss")
}

// unpricedMarket is the market of a broker that publishes no prices.
type unpricedMarket struct{ risk.Market }

func (unpricedMarket) Value(context.Context, broker.OrderFacts, int64) (int64, error) {
	return 0, prices.ErrNoMarketPrice
}

// Without a market price, a limit accepts the stated value of a sale only if that limit has a lowest price.
func TestLowestPriceOfAnotherLimitGivesASaleNoValue(t *testing.T) {
	from := func(price risk.Amount) map[string]risk.SymbolLimit {
		return map[string]risk.SymbolLimit{"BTCUSDT": {MinPrice: price}}
	}
	inBothOrders(t, "value", risk.Limit{MaxValue: 100e8}, risk.Limit{BySymbol: from(1)}, func(t *testing.T, limits []risk.Limit) {
		e, _ := openExchange(t)
		n := risk.New(risk.Config{
			DB: e.db, Current: func() error { return nil }, Market: unpricedMarket{}, Node: "one", Clock: e.now, Logger: slog.New(slog.DiscardHandler),
		})
		sale := with(order(90e8), func(o *broker.OrderFacts) { o.Side = "sell" })
		e.limit(n, limits[0])
		e.refuse(n, sale, "--price-range")
		e.limit(n, limits[1])
		e.refuse(n, sale, "--price-range")
		limits[0].BySymbol, limits[1].BySymbol, limits[1].NoMarketOrders = from(90e8), nil, true
		e.limit(n, limits[0])
		e.limit(n, limits[1])
		e.refuse(n, sale, "")
	})
}

func TestOrdersOfAllIdentitiesUseTheCredentialsLimit(t *testing.T) {
	e, _ := openExchange(t)
	n := e.node()
	perDay := func(most risk.Amount) map[risk.Rate]risk.Amount {
		return map[risk.Rate]risk.Amount{risk.ValuePerDay: most}
	}
	e.limit(n, risk.Limit{Rates: perDay(300e8)})
	e.limit(n, risk.Limit{Rates: perDay(100e8), Identity: bot("one")})
	e.rest(n, futures("buy", 10))
	e.refuse(n, futures("buy", 10), "and identity") // must use nothing of the credential's limit
	e.reserve(n, bot("two"), futures("buy", 20), "")
	e.reserve(n, bot("two"), futures("buy", 1), "of credential trading/binance: ")
}

// The stricter of two halts decides, whichever is older or wider. Resuming one leaves the other, and neither ends with time or a restart.
func TestTwoHalts(t *testing.T) {
	scopes := []risk.Scope{{}, {Namespace: binance.Namespace, Credential: binance.Name}, {Symbol: "BTCUSDT"}, {Identity: bot("one")}}
	entry, exit := futures("buy", 1), reducing(futures("sell", 1))
	for i, complete := range scopes {
		for j, partial := range scopes {
			if i == j {
				continue
			}
			t.Run(complete.String()+" and "+partial.String(), func(t *testing.T) {
				e, _ := openExchange(t)
				n := e.node()
				halts := []risk.Halt{{Scope: complete, Reason: "complete"}, {Scope: partial, Reason: "partial", ReduceOnly: true}}
				for k := range halts {
					if _, err := n.Halt(t.Context(), halts[(i+j+k)%2]); err != nil {
						t.Fatal(err)
					}
					e.wait(time.Minute)
				}
				e.refuse(n, exit, "complete")
				e.wait(400 * 24 * time.Hour)
				e.refuse(n, exit, "complete")
				n = e.node()
				e.refuse(n, exit, "complete")
				if err := n.Resume(t.Context(), complete); err != nil {
					t.Fatal(err)
				}
				e.refuse(n, exit, "")
				e.refuse(n, entry, "partial")
			})
		}
	}
}

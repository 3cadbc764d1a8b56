package risk_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	prices "warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// inBothOrders runs test twice. The strict limit is first the credential's, and then that of the bot "one". The other limit is the weak one.
func inBothOrders(t *testing.T, name string, strict, weak risk.Limit, test func(t *testing.T, limits []risk.Limit)) {
	for i, owner := range []string{"credential", "identity"} {
		limits := []risk.Limit{strict, weak}
		limits[1-i].Identity = bot("one")
		t.Run(name+" of the "+owner, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) { test(t, limits) })
		})
	}
}

// Each part of a limit admits one order and then refuses another. A second limit that allows more changes neither answer.
func TestSecondLimitWeakensNoPart(t *testing.T) {
	type facts = trade.OrderFacts
	bySymbol := func(l risk.SymbolLimit) risk.Limit {
		return risk.Limit{BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": l}}
	}
	small := with(futures("buy", 10), func(o *facts) { o.AtMarket, o.Price = false, money.Int(100) })
	changed := func(change func(*facts)) facts { return with(small, change) }
	large, cheap := changed(func(o *facts) { o.Qty = o.Qty.Add(o.Qty) }), changed(func(o *facts) { o.Price = money.Int(80) })

	weak := bySymbol(risk.SymbolLimit{MaxQuantity: money.Int(1000000), MaxPosition: money.Int(1000000)})
	weak.MaxValue, weak.MaxPosition, weak.MaxPriceDeviation, weak.MaxLeverage = money.Int(1000000), money.Int(1000000), money.Int(50), money.Int(100)
	weak.Markets, weak.MarginModes = []trade.MarketKind{trade.Spot, trade.Futures}, []string{"isolated", "cross"}
	weak.Rates = map[risk.Rate]money.Amount{}
	type testCase struct {
		strict  risk.Limit
		refused facts
	}
	cases := map[string]testCase{
		"symbols":         {risk.Limit{Symbols: []string{"BTCUSDT"}}, changed(func(o *facts) { o.Symbol = "ETHUSDT" })},
		"value":           {risk.Limit{MaxValue: money.Int(100)}, large},
		"quantity":        {bySymbol(risk.SymbolLimit{MaxQuantity: money.Int(1)}), large},
		"lowest price":    {bySymbol(risk.SymbolLimit{MinPrice: money.Int(100)}), cheap},
		"highest price":   {bySymbol(risk.SymbolLimit{MaxPrice: money.Int(100)}), changed(func(o *facts) { o.Price = o.Price.Add(money.FromUnits(1)) })},
		"collar":          {risk.Limit{MaxPriceDeviation: money.Int(5)}, cheap},
		"market orders":   {risk.Limit{NoMarketOrders: true}, futures("buy", 10)},
		"position":        {risk.Limit{MaxPosition: money.Int(150)}, small},
		"symbol position": {bySymbol(risk.SymbolLimit{MaxPosition: money.Int(150)}), small},
		"leverage":        {risk.Limit{MaxLeverage: money.Int(3)}, changed(func(o *facts) { o.Leverage = money.Int(4) })},
		"markets":         {risk.Limit{Markets: []trade.MarketKind{trade.Futures}}, spot("buy", 10)},
		"margin modes":    {risk.Limit{MarginModes: []string{"isolated"}}, changed(func(o *facts) { o.MarginMode = "cross" })},
		"borrowing":       {risk.Limit{NoBorrowing: true}, changed(func(o *facts) { o.Borrows = true })},
	}
	for rate, most := range map[risk.Rate]money.Amount{
		risk.OrdersPerSecond: money.Int(1), risk.OrdersPerMinute: money.Int(1), risk.SameOrderPerMinute: money.Int(1),
		risk.ValuePerMinute: money.Int(150), risk.ValuePerHour: money.Int(150), risk.ValuePerDay: money.Int(150),
	} {
		weak.Rates[rate] = money.Int(1000)
		cases[string(rate)] = testCase{risk.Limit{Rates: map[risk.Rate]money.Amount{rate: most}}, small}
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
		{risk.Limit{MarketOrderMargin: money.Int(20), MaxValue: money.Int(119)}, 0},
		{risk.Limit{MarketOrderMargin: money.Int(20), MaxValue: money.Int(120)}, 4},
		{risk.Limit{MaxValue: money.Int(104)}, 0},
		{risk.Limit{MarketOrderMargin: money.Int(20), Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(359)}}, 2},
	} {
		inBothOrders(t, fmt.Sprint(c.strict.MaxValue, c.strict.Rates), c.strict, risk.Limit{MarketOrderMargin: money.Int(1), MaxValue: money.Int(1000)}, func(t *testing.T, limits []risk.Limit) {
			n := openNode(t)
			n.market.last = money.Int(100)
			for _, l := range limits {
				l.Credential, l.Symbols = binance, []string{"BTCUSDT"}
				if _, err := n.Limits.Set(t.Context(), l, nil); err != nil {
					t.Fatal(err)
				}
			}
			for i := range 4 {
				_, err := n.Admission.Reserve(t.Context(), request(marketOrder()))
				if (err == nil) != (i < c.allowed) || err != nil && !errors.Is(err, risk.ErrLimit) {
					t.Errorf("order %d: %v", i+1, err)
				}
			}
		})
	}
}

// Only the credential's limit can bound the open exposure and the loss.
func TestLimitOfAnIdentityLeavesTheBoundsOfTheAccount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(100), Rates: map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(150)}})
		e.limit(n, risk.Limit{MaxValue: money.Int(1000000), MaxPosition: money.Int(1000000), Identity: bot("one")})
		e.rest(n, futures("buy", 10))
		e.refuse(n, futures("buy", 10), "exposure")
		e.equity -= 100e8
		e.wait(time.Hour)
		e.refuse(n, futures("buy", 1), "loss")
		e.wait(30 * 24 * time.Hour)
		e.refuse(e.node(), futures("buy", 1), "loss")
	})
}

// unpricedMarket is the market of a broker that publishes no prices.
type unpricedMarket struct{ risk.Market }

func (unpricedMarket) Value(context.Context, trade.OrderFacts, money.Amount) (money.Amount, error) {
	return money.Amount{}, prices.ErrNoMarketPrice
}

// Without a market price, a limit accepts the stated value of a sale only if that limit has a lowest price.
func TestLowestPriceOfAnotherLimitGivesASaleNoValue(t *testing.T) {
	from := func(price money.Amount) map[string]risk.SymbolLimit {
		return map[string]risk.SymbolLimit{"BTCUSDT": {MinPrice: price}}
	}
	inBothOrders(t, "value", risk.Limit{MaxValue: money.Int(100)}, risk.Limit{BySymbol: from(money.FromUnits(1))}, func(t *testing.T, limits []risk.Limit) {
		e, _ := openExchange(t)
		n := risk.New(risk.Config{
			DB: e.db, Current: func() error { return nil }, Market: unpricedMarket{}, Node: "one", Clock: e.now, Logger: slog.New(slog.DiscardHandler),
		})
		sale := with(order(money.Int(90)), func(o *trade.OrderFacts) { o.Side = "sell" })
		e.limit(n, limits[0])
		e.refuse(n, sale, "no certain value")
		e.limit(n, limits[1])
		e.refuse(n, sale, "no certain value")
		limits[0].BySymbol, limits[1].BySymbol, limits[1].NoMarketOrders = from(money.Int(90)), nil, true
		e.limit(n, limits[0])
		e.limit(n, limits[1])
		e.refuse(n, sale, "")
	})
}

func TestOrdersOfAllIdentitiesUseTheCredentialsLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		perDay := func(most money.Amount) map[risk.Rate]money.Amount {
			return map[risk.Rate]money.Amount{risk.ValuePerDay: most}
		}
		e.limit(n, risk.Limit{Rates: perDay(money.Int(300))})
		e.limit(n, risk.Limit{Rates: perDay(money.Int(100)), Identity: bot("one")})
		e.rest(n, futures("buy", 10))
		e.refuse(n, futures("buy", 10), "and identity") // must use nothing of the credential's limit
		e.reserve(n, bot("two"), futures("buy", 20), "")
		e.reserve(n, bot("two"), futures("buy", 1), "of credential trading/binance: ")
	})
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
				memnet.Test(t, func(t *testing.T) {
					e, _ := openExchange(t)
					n := e.node()
					halts := []risk.Halt{{Scope: complete, Reason: "complete"}, {Scope: partial, Reason: "partial", ReduceOnly: true}}
					for k := range halts {
						if _, err := n.Halts.Halt(t.Context(), halts[(i+j+k)%2]); err != nil {
							t.Fatal(err)
						}
						e.wait(time.Minute)
					}
					e.refuse(n, exit, "complete")
					e.wait(400 * 24 * time.Hour)
					e.refuse(n, exit, "complete")
					n = e.node()
					e.refuse(n, exit, "complete")
					if err := n.Halts.Resume(t.Context(), complete); err != nil {
						t.Fatal(err)
					}
					e.refuse(n, exit, "")
					e.refuse(n, entry, "partial")
				})
			})
		}
	}
}

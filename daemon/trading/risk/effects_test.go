package risk_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/hours"
	"warder/internal/testkit/memnet"
)

// Whatever stops entries, a bot can move its stops and close its positions.
func TestExitsAlwaysPass(t *testing.T) {
	for name, stopEntries := range map[string]func(*exchange, *risk.Controls){
		"a used limit": func(e *exchange, n *risk.Controls) {
			allowed, _ := hours.Parse("sun 00:00-01:00 UTC")
			e.limit(n, risk.Limit{
				MaxValue: money.Int(1), MaxPriceDeviation: money.Int(5), Hours: allowed, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxQuantity: money.FromUnits(1), MinPrice: money.Int(1)}},
				Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1), risk.OrdersPerMinute: money.Int(1), risk.SameOrderPerMinute: money.Int(1), risk.OpenExposure: money.Int(1)},
			})
			e.clockSkew = time.Minute
		},
		"a halt": func(e *exchange, n *risk.Controls) {
			if _, err := n.Halts.Halt(e.t.Context(), risk.Halt{Reason: "a test", ReduceOnly: true}); err != nil {
				e.t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, _ := openExchange(t)
				n := e.node()
				e.trade(n, spot("buy", 90)) // without any limit
				stopEntries(e, n)
				if _, err := n.Admission.Reserve(t.Context(), request(spot("buy", 1))); err == nil {
					t.Fatal("an entry has passed")
				}
				for range 60 {
					e.rest(n, trade.OrderFacts{Symbol: "BTCUSDT", Effect: trade.Setting, Leverage: money.Int(2)}).Ended = true
					e.rest(n, reducing(futures("sell", 0))).Ended = true
					e.rest(n, spot("sell", 90)).Ended = true
				}
				e.trade(n, spot("sell", 90))
				if _, err := n.Admission.Reserve(t.Context(), request(spot("sell", 90))); err == nil {
					t.Error("the bot has sold its coins twice")
				}
			})
		})
	}
}

func TestExitsMeetSymbolsAndPrices(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.trade(n, spot("buy", 10))
		e.limit(n, risk.Limit{MaxPriceDeviation: money.Int(5), BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MinPrice: money.Int(50)}}})
		at := func(price int64) func(*trade.OrderFacts) {
			return func(o *trade.OrderFacts) { o.Price, o.AtMarket = money.FromUnits(price), false }
		}
		e.refuse(n, with(spot("sell", 10), at(90e8)), "10% worse")
		e.refuse(n, with(reducing(futures("sell", 10)), at(90e8)), "10% worse")
		e.refuse(n, with(reducing(futures("sell", 10)), func(o *trade.OrderFacts) { o.Symbol = "XRPUSDT" }), "XRPUSDT is not allowed")
		entry := with(futures("buy", 10), at(100e8))
		entry.Attached = []trade.OrderFacts{with(futures("sell", 10), at(1e8))}
		e.refuse(n, entry, "at least 50, and is 1")
		e.limit(n, risk.Limit{MaxValue: money.Int(1000)})
		e.refuse(n, reducing(spot("", 0)), "what the bot has not bought")
		e.limit(n, risk.Limit{NoMarketOrders: true})
		e.refuse(n, reducing(futures("sell", 10)), "market orders are not allowed")
		e.trade(n, with(spot("sell", 10), at(99e8))) // the refused sale has kept no coins
	})
}

func TestExitsHaveARateOfTheirOwn(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{Rates: map[risk.Rate]money.Amount{risk.OrdersPerSecond: money.Int(1)}})
		for range 20 {
			e.rest(n, reducing(futures("sell", 1)))
		}
		e.refuse(n, reducing(futures("sell", 1)), "at most 20 that reduce")
		e.reserve(n, bot("two"), reducing(futures("sell", 1)), "")
		e.rest(n, futures("buy", 1))
		e.wait(time.Second)
		e.rest(n, reducing(futures("sell", 1)))
	})
}

func TestLeverageMarketsAndBorrowing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxLeverage: money.Int(3), MarginModes: []string{"isolated"}, NoBorrowing: true, Markets: []trade.MarketKind{trade.Futures, trade.Margin}})
		setting := func(o trade.OrderFacts) trade.OrderFacts { o.Effect = trade.Setting; return o }
		for _, c := range []struct {
			order   trade.OrderFacts
			refusal string
		}{
			{setting(trade.OrderFacts{Symbol: "BTCUSDT", Leverage: money.Int(3), MarginMode: "isolated"}), ""},
			{setting(trade.OrderFacts{}), ""},
			{setting(trade.OrderFacts{Leverage: money.FromUnits(3e8 + 1)}), "at most 3, and the request sets 3.00000001"},
			{setting(trade.OrderFacts{Leverage: trade.UnknownLeverage}), "with certainty"},
			{setting(trade.OrderFacts{MarginMode: "cross"}), "cross is not allowed"},
			{setting(trade.OrderFacts{Symbol: "XRPUSDT"}), "XRPUSDT is not allowed"},
			{setting(trade.OrderFacts{Borrows: true}), "borrowing"},
			{with(futures("buy", 1), func(o *trade.OrderFacts) { o.Leverage = money.Int(5) }), "sets 5"},
			{with(spot("buy", 1), func(o *trade.OrderFacts) { o.Kind, o.Borrows = trade.Margin, true }), "borrowing"},
			{with(reducing(futures("sell", 1)), func(o *trade.OrderFacts) { o.Leverage, o.Borrows = money.Int(5), true }), ""},
			{spot("buy", 1), "the market spot is not allowed"},
			{with(spot("buy", 1), func(o *trade.OrderFacts) { o.Kind = "" }), "none of them"},
		} {
			e.refuse(n, c.order, c.refusal)
		}
		for _, borrows := range []bool{false, true} {
			transfer := request(trade.OrderFacts{Symbol: "USDT", Borrows: borrows})
			transfer.Class = broker.ClassTransfer
			if _, err := n.Admission.Reserve(t.Context(), transfer); errors.Is(err, risk.ErrLimit) != borrows {
				t.Errorf("a transfer that borrows (%t): %v", borrows, err)
			}
		}
	})
}

func TestFlagThatDependsOnTheAccountsMode(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{Reason: "a test", ReduceOnly: true}); err != nil {
			t.Fatal(err)
		}
		in := func(mode string, effect trade.Effect) trade.OrderFacts {
			return with(futures("sell", 1), func(o *trade.OrderFacts) {
				o.ReducesInMode, o.Effect, o.ChangesAccountMode = mode, effect, effect == trade.Setting
			})
		}
		e.modes = []string{"hedge"}
		e.refuse(n, in("one-way", trade.Increases), "halted")
		e.refuse(n, in("one-way", trade.Setting), "halted")
		e.rest(n, in("hedge", trade.Setting))
		e.rest(n, in("hedge", trade.Increases))
		e.modes = []string{"one-way"} // by the owner
		e.wait(2 * time.Minute)
		e.refuse(n, in("hedge", trade.Increases), "halted")
		e.err = errors.New("the exchange is down")
		e.wait(time.Hour)
		e.rest(e.node(), in("one-way", trade.Increases))
	})
}

func TestStoppingAStrategyIsNeverRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{Reason: "a test"}); err != nil {
			t.Fatal(err)
		}
		r := request()
		r.Effect, n.currentErr = trade.Stops, errors.New("the node is stale")
		if _, err := n.Admission.Reserve(t.Context(), r); err != nil {
			t.Error(err)
		}
	})
}

func TestLimitMustFitItsBroker(t *testing.T) {
	for _, c := range []struct {
		broker, symbols string
		limit           risk.Limit
		problem         string
	}{
		{"binance", "BTCUSDT eth/usdt", risk.Limit{MaxValue: money.Int(1), MaxPosition: money.Int(1), MaxDailyLoss: money.Int(1), MaxLeverage: money.Int(1), NoBorrowing: true}, ""},
		{"binance", "ETHBTC BTCUSDT", risk.Limit{MaxValue: money.Int(1)}, "in USDT, but ETHBTC is priced in BTC"},
		{"binance", "BTCUSDT BTCUSDC", risk.Limit{MaxPosition: money.Int(1)}, "priced in USDC"},
		{"binance", "BTCUSDT ETHBTC", risk.Limit{NoMarketOrders: true}, ""},
		{"binance", "BTCUSDT", risk.Limit{MaxValue: money.Int(1), Currency: "eur"}, "in EUR, but"},
		{"binance", "BTCXYZ ETHXYZ", risk.Limit{MaxValue: money.Int(1)}, "cannot tell in which currency"},
		{"binance", "BTCXYZ ETHXYZ", risk.Limit{MaxValue: money.Int(1), Currency: "XYZ"}, ""},
		{"binance", "BTCUSDT,ETHUSDT", risk.Limit{}, "not one symbol"},
		{"binance", "BTCEUR", risk.Limit{MaxDailyLoss: money.Int(1)}, "in dollars"},
		{"binance", "BTCUSDT", risk.Limit{MaxDailyLoss: money.Int(1), Identity: bot("one")}, "all identities together"},
		{"binance", "BTCUSDT", risk.Limit{MaxPosition: money.Int(1), Markets: []trade.MarketKind{trade.Options}}, "in the market options"},
		{"binance", "BTCUSDT", risk.Limit{Markets: []trade.MarketKind{"swap"}}, "unknown market"},
		{"alpaca", "AAPL GBTC BTC/USD", risk.Limit{MaxValue: money.Int(1)}, ""},
		{"upbit", "KRW-BTC KRW-ETH", risk.Limit{MaxValue: money.Int(1)}, ""},
		{"luno", "XBTZAR", risk.Limit{MaxPosition: money.Int(1)}, "cannot read positions at"},
		{"luno", "XBTZAR", risk.Limit{MaxDailyLoss: money.Int(1)}, "Luno"},
		{"deriv", "R_100", risk.Limit{MaxDailyLoss: money.Int(1)}, "cannot read gains and losses at Deriv"},
		{"luno", "XBTZAR", risk.Limit{MaxPriceDeviation: money.Int(1)}, "price collar"},
	} {
		c.limit.Symbols = strings.Fields(c.symbols)
		if err := c.limit.FitTo(profile(c.broker)); (c.problem == "") != (err == nil) || err != nil && (!errors.Is(err, risk.ErrInvalid) || !strings.Contains(err.Error(), c.problem)) {
			t.Errorf("%s %s: got %v, want %q", c.broker, c.symbols, err, c.problem)
		}
	}
}

// Release 0.1.0 stored limits whose symbols have different currencies.
func TestLimitsAndTheFirstRelease(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		limit := risk.Limit{Credential: binance, Symbols: []string{"ETHBTC", "BTCUSDT", "BTCUSDC"}, MaxValue: money.Int(1000)}
		if _, err := n.Limits.Set(t.Context(), limit, nil); err != nil {
			t.Fatal(err)
		}
		for name, isAllowed := range map[string]bool{"ETHBTC": false, "BTCUSDT": true, "BTCUSDC": true} {
			_, err := n.Admission.Reserve(t.Context(), request(with(order(money.Int(1)), func(o *trade.OrderFacts) { o.Symbol = name })))
			if (err == nil) != isAllowed {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}

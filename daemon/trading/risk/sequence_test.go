package risk_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

var errNoReads = errors.New("status 429")

// cancel cancels an order through a node. The exchange's answer describes the order.
func (e *exchange) cancel(n *risk.Controls, o *trade.ListedOrder) {
	e.t.Helper()
	r := request()
	r.Class = broker.ClassCancel
	reserved, err := n.Admission.Reserve(e.t.Context(), r)
	if err != nil {
		e.t.Fatal(err)
	}
	o.Ended = true
	state := *o
	state.FeesUnknown = !o.Filled.IsZero()
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, Cancelled: &state})
}

func TestCancelledStopFreesItsCoinsWithoutAReading(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.trade(n, spot("buy", 10))
		stop := e.rest(n, spot("sell", 10))
		e.err = errNoReads
		for range 3 {
			e.refuse(n, spot("sell", 1), ownCoins)
			e.cancel(n, stop)
			stop = e.rest(n, spot("sell", 10))
		}
		e.cancel(n, &trade.ListedOrder{OrderFacts: spot("buy", 10), ID: stop.ID}) // another order with the same ID
		e.refuse(n, spot("sell", 1), ownCoins)
		stop.Filled = money.FromUnits(4e7)
		e.cancel(n, stop)
		e.refuse(n, spot("sell", 7), ownCoins)
		e.trade(n, spot("sell", 6))
		e.err = nil
		if e.wait(time.Minute); len(e.status(n).Coins) != 0 {
			t.Errorf("the bot still has %v", e.status(n).Coins)
		}
	})
}

func TestSettingPassesIfThePositionHasIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000), MaxLeverage: money.Int(3), MarginModes: []string{"isolated"}})
		set := func(symbol string, leverage int64, mode string) trade.OrderFacts {
			return trade.OrderFacts{Symbol: symbol, Kind: trade.Futures, Effect: trade.Setting, Leverage: money.Int(leverage), MarginMode: mode}
		}
		const tooHigh = "the leverage may be at most 3"
		e.leverage, e.marginMode = money.Int(5), "cross"
		e.refuse(n, set("BTCUSDT", 5, ""), tooHigh) // without a position
		e.fill(e.place(futures("buy", 10)))
		for _, e.err = range []error{nil, errNoReads} {
			for _, o := range []trade.OrderFacts{set("BTCUSDT", 5, ""), set("BTCUSDT", 4, "cross"), set("BTCUSDT", 0, "cross")} {
				e.refuse(n, o, "")
			}
			e.refuse(n, set("BTCUSDT", 6, ""), tooHigh)
			e.refuse(n, set("BTCUSDT", 5, "isolated"), tooHigh)
			e.refuse(n, set("ETHUSDT", 5, ""), tooHigh)
			e.refuse(n, set("ETHUSDT", 0, "cross"), "the margin mode cross is not allowed")
			e.refuse(n, with(futures("buy", 1), func(o *trade.OrderFacts) { o.Leverage = money.Int(5) }), tooHigh)
			e.refuse(n, with(set("BTCUSDT", 0, ""), func(o *trade.OrderFacts) { o.Leverage, o.RemovesMargin = trade.UnknownLeverage, true }), tooHigh)
		}
		e.err, e.leverage = nil, money.Int(4)
		e.refuse(n, set("BTCUSDT", 5, ""), tooHigh)
	})
}

func TestLeverageOfOneSideInHedgeMode(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxLeverage: money.Int(3)})
		set := func(long, short int64) trade.OrderFacts {
			return trade.OrderFacts{
				Symbol: "BTCUSDT", Kind: trade.Futures, Effect: trade.Setting,
				Leverage: money.Int(max(long, short)), LongLeverage: money.Int(long), ShortLeverage: money.Int(short),
			}
		}
		e.leverage = money.Int(5)
		e.fill(e.place(futures("buy", 10)))
		for _, o := range []trade.OrderFacts{set(5, 0), set(4, 3), set(5, 5)} {
			e.refuse(n, o, "")
		}
		for _, o := range []trade.OrderFacts{set(0, 5), set(5, 4), set(6, 0)} {
			e.refuse(n, o, "the leverage may be at most 3")
		}
	})
}

func TestFormsOfMarketExitsPassWhereMarketExitsDo(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, form := range []func(*trade.OrderFacts){
			func(o *trade.OrderFacts) { o.PriceIsSlippage = true },
			func(o *trade.OrderFacts) { o.Trigger = "trailing" },
		} {
			e, _ := openExchange(t)
			n := e.node()
			sale := func(price int64) trade.OrderFacts {
				return with(with(futures("sell", 10), form), func(o *trade.OrderFacts) { o.AtMarket, o.Price = false, money.Int(price) })
			}
			const collar = "at most 5% worse"
			e.limit(n, risk.Limit{MaxPriceDeviation: money.Int(5)})
			e.refuse(n, reducing(sale(90)), "")
			e.refuse(n, sale(90), collar)
			forbidden := request(reducing(sale(90)))
			forbidden.MayOmitPrices = func() bool { return false }
			if _, err := n.Admission.Reserve(t.Context(), forbidden); !errors.Is(err, risk.ErrLimit) {
				t.Errorf("with a policy that wants a price: %v", err)
			}
			e.limit(n, risk.Limit{MaxPriceDeviation: money.Int(5), NoMarketOrders: true})
			e.refuse(n, reducing(sale(90)), collar)
			e.refuse(n, reducing(sale(96)), "")
		}
	})
}

func TestSaleThatAwaitsTheExchangeMayBeTriedAgain(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.trade(n, spot("buy", 10))
		expect := func(tenths int64, isPassing bool) {
			t.Helper()
			_, err := n.Admission.Reserve(t.Context(), request(spot("sell", tenths)))
			if _, passes := errors.AsType[risk.PassingError](err); err == nil || passes != isPassing {
				t.Errorf("got %v, want a refusal that passes by itself: %v", err, isPassing)
			}
		}
		e.err = errNoReads
		expect(10, true)
		e.err = nil
		expect(11, false)
		e.lose(n, spot("sell", 10))
		expect(10, true)
		for _, isReduceOnly := range []bool{true, false} {
			if _, err := n.Halts.Halt(t.Context(), risk.Halt{ReduceOnly: isReduceOnly, Reason: "test"}); err != nil {
				t.Fatal(err)
			}
			expect(10, isReduceOnly)
		}
	})
}

func (e *exchange) RecentFills(_ context.Context, _ account.Filter, since time.Time) ([]trade.ListedOrder, error) {
	return e.list(func(o *trade.ListedOrder) bool { return o.Ended && !o.Created.Before(since) })
}

func TestTurnoverCountsFillsOfFutures(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{CountFills: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}})
		bid := func(tenths int64) trade.OrderFacts {
			return with(futures("buy", tenths), func(o *trade.OrderFacts) { o.AtMarket, o.Price = false, money.Int(100) })
		}
		for i := range 40 {
			if e.wait(time.Minute); i < 20 {
				e.cancel(n, e.rest(n, bid(25)))
			} else { // the answer does not say how the order has ended
				e.rest(n, bid(25)).Ended = true
			}
		}
		e.wait(time.Minute)
		half := e.rest(n, bid(40))
		half.Filled = money.Int(2)
		e.cancel(n, half)
		e.cancel(n, half)
		stop := with(bid(10), func(o *trade.OrderFacts) { o.Trigger = "110" })
		fired, cancelled := e.rest(n, stop), e.rest(n, stop)
		fired.Ended, fired.Successor = true, "another order"
		e.cancel(n, cancelled)
		e.cancel(n, cancelled)
		e.rest(n, bid(10))
		e.wait(time.Minute)
		e.refuse(n, bid(61), "of which 400 is used")
	})
}

// Some exchanges give a rejected order an ID too.
func TestRejectedOrderReturnsItsTurnoverOnce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{CountFills: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}})
		bid := with(futures("buy", 50), func(o *trade.OrderFacts) { o.AtMarket, o.Price = false, money.Int(100) })
		e.trade(n, futures("buy", 50))
		reserved, rejected := e.reserve(n, bot("one"), bid, ""), e.place(bid)
		rejected.Ended = true
		reserved.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: rejected.ID, Rejected: true})
		e.trade(n, futures("buy", 50))
		e.wait(time.Minute)
		e.refuse(n, futures("buy", 1), usedTurnover)
	})
}

func TestDedicatedAccountAdmitsSalesThatWarderCannotFollow(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		pair := with(spot("sell", 10), func(o *trade.OrderFacts) { o.List, o.Alternatives = "", []trade.OrderFacts{spot("sell", 10)} })
		forMoney := with(spot("sell", 0), func(o *trade.OrderFacts) { o.QuoteQty = money.Int(100) })
		everything := with(reducing(spot("", 0)), func(o *trade.OrderFacts) { o.List = "" })
		for _, sale := range []trade.OrderFacts{pair, forMoney, everything} {
			e, n := openWithLeeway(t, risk.Limit{})
			e.trade(n, spot("buy", 10))
			e.refuse(n, sale, "--dedicated-account")
			e.limit(n, risk.Limit{MaxPosition: money.Int(1000), Dedicated: true})
			e.refuse(n, with(pair, func(o *trade.OrderFacts) { o.Alternatives = []trade.OrderFacts{spot("buy", 10)} }), "cannot follow")
			e.refuse(n, sale, "")
		}
	})
}

func TestRefusedExitNamesTheOperatorsChoice(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{Symbols: []string{"ETHUSDT"}, Markets: []trade.MarketKind{trade.Futures, trade.Margin}, MaxValue: money.Int(1)})
		e.refuse(n, reducing(futures("sell", 1)), "--symbols and --markets apply to exits too")
		e.refuse(n, with(spot("sell", 1), func(o *trade.OrderFacts) { o.Symbol, o.Kind = "ETHUSDT", trade.Margin }), "--markets allows margin")
	})
}

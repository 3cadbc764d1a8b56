package risk_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// amendment names only an order and a quantity in tenths of a coin.
func amendment(of *trade.ListedOrder, tenths int64) trade.OrderFacts {
	return trade.OrderFacts{Symbol: "BTCUSDT", Kind: of.Kind, Qty: money.FromUnits(tenths * 1e7), Effect: trade.Increases, Amends: true, AmendedID: of.ID}
}

func TestAmendmentsAtTwoNodesShareTheBotsCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		one, two := e.node(), e.node()
		e.limit(one, risk.Limit{MaxPosition: money.Int(1000)})
		e.trade(one, spot("buy", 10))
		first, second := e.rest(one, spot("sell", 3)), e.rest(one, spot("sell", 3))
		e.status(one)
		e.reserve(two, bot("two"), amendment(first, 3), ownCoins)
		e.refuse(two, amendment(first, 7), "") // this node has not sent the order
		e.refuse(one, amendment(second, 4), ownCoins)
		e.refuse(one, amendment(first, 1), "")
		e.refuse(one, spot("sell", 1), ownCoins) // the exchange may have refused the smaller quantity
		second.Ended = true
		e.refuse(one, amendment(first, 10), "")
		e.refuse(one, amendment(e.place(spot("sell", 1)), 1), ownCoins) // the owner's order
	})
}

func TestAmendmentMustStayAnExit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{ReduceOnly: true, Reason: "test"}); err != nil {
			t.Fatal(err)
		}
		const halted = "trading is halted"
		stop := e.place(with(reducing(futures("sell", 10)), func(o *trade.OrderFacts) {
			o.AtMarket, o.Price, o.Trigger, o.TriggerWhen = false, money.Int(89), "90", trade.WhenFalls
		}))
		move := func(o *trade.OrderFacts) { o.Price, o.Trigger = money.Int(94), "95" }
		e.refuse(n, with(amendment(stop, 10), move), "")
		e.err = errNoReads
		e.wait(time.Minute)
		e.refuse(n, with(amendment(stop, 10), move), "")
		for _, change := range []func(*trade.OrderFacts){
			func(o *trade.OrderFacts) { o.Side = "buy" },
			func(o *trade.OrderFacts) { o.Symbol = "ETHUSDT" },
			func(o *trade.OrderFacts) { o.Kind = trade.Spot },
			func(o *trade.OrderFacts) { o.AmendedID = "" },
			func(o *trade.OrderFacts) { o.Attached = []trade.OrderFacts{futures("buy", 10)} },
		} {
			e.refuse(n, with(with(amendment(stop, 10), move), change), halted)
		}
	})
}

func TestAmendmentOfAStopLimitMayStateOnePrice(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		limit := risk.Limit{MaxValue: money.Int(1), MaxPriceDeviation: money.Int(15)}
		e.limit(n, limit)
		stop := e.place(with(reducing(futures("sell", 10)), func(o *trade.OrderFacts) {
			o.AtMarket, o.Price, o.Trigger, o.TriggerWhen = false, money.Int(89), "90", trade.WhenFalls
		}))
		change := func(price int64, trigger string) trade.OrderFacts {
			return with(amendment(stop, 10), func(o *trade.OrderFacts) { o.Price, o.Trigger = money.Int(price), trigger })
		}
		e.refuse(n, change(88, ""), "")
		e.refuse(n, change(0, "91"), "")
		e.refuse(n, change(50, ""), "at most 15% worse")
		limit.NoMarketOrders = true
		e.limit(n, limit)
		e.refuse(n, change(88, "91"), "")
		e.refuse(n, change(88, ""), "must state both its price and its trigger")
		e.refuse(n, change(0, "91"), "must state both its price and its trigger")
	})
}

func TestSaleOnCreditCanBeAmendedButNotEnlarged(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n, unfollowed := e.node(), profile("bitstamp")
		e.limit(n, risk.Limit{SellInDoubt: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(100)}})
		send := func(o trade.OrderFacts, id string) error {
			o.List = ""
			r := request(o)
			r.Profile = unfollowed
			reserved, err := n.Admission.Reserve(t.Context(), r)
			reserved.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: id})
			return err
		}
		sale := &trade.ListedOrder{ID: "2"}
		if err := errors.Join(send(spot("buy", 10), "1"), send(spot("sell", 10), sale.ID), send(amendment(sale, 10), "")); err != nil {
			t.Fatal(err)
		}
		if err := send(amendment(sale, 11), ""); !errors.Is(err, risk.ErrLimit) {
			t.Errorf("a larger sale got %v", err)
		}
	})
}

// Gate's list of orders does not say whether a sale borrows.
func TestDedicatedAccountEnlargesOnlySalesThatCannotBorrow(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, one := openWithLeeway(t, risk.Limit{Dedicated: true})
		two := e.node()
		sale := e.rest(one, spot("sell", 1))
		e.refuse(one, amendment(sale, 500), "")
		e.status(one)
		e.status(two)
		e.refuse(two, amendment(sale, 500), "")

		unknown := e.place(spot("sell", 1))
		e.refuse(one, amendment(unknown, 500), ownCoins)
		e.limit(one, risk.Limit{Dedicated: true, NoBorrowing: true, MaxPosition: money.Int(1000)})
		e.refuse(one, amendment(unknown, 500), "")
	})
}

// At Hyperliquid, an amendment states the whole order, so the flag for exits would turn a bid into another kind of order.
func TestAmendmentGetsTheExitFlagOnlyIfItClosesThePosition(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.fill(e.place(futures("buy", 10)))
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{ReduceOnly: true, Reason: "test"}); err != nil {
			t.Fatal(err)
		}
		for side, passes := range map[string]bool{"sell": true, "buy": false} {
			change := with(futures(side, 10), func(o *trade.OrderFacts) { o.Amends = true })
			r := request(change)
			r.Profile = profile("binance")
			flagged := r
			flagged.Orders = []trade.OrderFacts{reducing(change)}
			r.WithExitFlag = func() (risk.Request, bool) { return flagged, true }
			if _, err := n.Admission.Reserve(t.Context(), r); (err == nil) != passes {
				t.Errorf("%s: got %v", side, err)
			}
		}
	})
}

func TestExitGetsTheFlagIfOnlyAnotherNodeKnowsTheEntry(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, one := openWithLeeway(t, risk.Limit{})
		e.trade(one, futures("buy", 10))
		e.status(one)
		two := e.node()
		e.status(two)
		e.err = errNoReads
		e.wait(time.Minute)
		for side, passes := range map[string]bool{"sell": true, "buy": false} {
			r := request(futures(side, 10))
			r.WithExitFlag = func() (risk.Request, bool) { return request(reducing(futures(side, 10))), true }
			if reserved, err := two.Admission.Reserve(t.Context(), r); (err == nil) != passes || reserved.NeedsExitFlag() != passes {
				t.Errorf("%s: got %v", side, err)
			}
		}
	})
}

func TestClientIDNamesTheOrderThatHasItNow(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{})
		named := func(o trade.OrderFacts, symbol string) trade.OrderFacts {
			o.Symbol, o.ClientID = symbol, "stop"
			return o
		}
		want := func(symbol, id string) {
			t.Helper()
			if got := n.Accounts.FindOrder(t.Context(), binance, &trade.OrderFacts{Symbol: symbol, Kind: trade.Futures}, "stop"); got != id {
				t.Errorf("in %q, the client ID names the order %q, want %q", symbol, got, id)
			}
		}
		first, second := e.rest(n, named(reducing(futures("sell", 1)), "BTCUSDT")), e.rest(n, named(reducing(futures("sell", 1)), "ETHUSDT"))
		e.err = errNoReads
		want("BTCUSDT", first.ID)
		want("ETHUSDT", second.ID)
		want("", second.ID)

		e.err, first.Ended = nil, true
		e.wait(time.Minute)
		entry := e.rest(n, named(futures("buy", 1), "BTCUSDT"))
		want("BTCUSDT", entry.ID) // with the exit's ID, the exchange would answer that the bot's open entry does not exist
	})
}

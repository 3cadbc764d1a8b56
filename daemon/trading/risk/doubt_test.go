package risk_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// answerCancellation ends an order, and gives the node the exchange's answer.
func (e *exchange) answerCancellation(n *risk.Controls, o *trade.ListedOrder, answer trade.ListedOrder) {
	e.t.Helper()
	r := request()
	r.Class, o.Ended = broker.ClassCancel, true
	reserved, err := n.Admission.Reserve(e.t.Context(), r)
	if err != nil {
		e.t.Fatal(err)
	}
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, Cancelled: &answer})
}

// Each cancelled stop may have sold all its coins, so it takes its value from the allowance until a reading shows its end.
func TestStopMovesInDoubtUntilTheAllowanceIsUsed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{SellInDoubt: true})
		e.trade(n, spot("buy", 10))
		for range 2 {
			e.wait(time.Minute)
			e.err = nil
			e.status(n)
			e.err = errNoReads
			for range 11 {
				e.rest(n, spot("sell", 10)).Ended = true
			}
			e.price = 50 // the earlier stops would have sold at the higher price
			if _, isPassing := errors.AsType[risk.PassingError](e.tryTrade(n, spot("sell", 10))); !isPassing {
				t.Fatal("the bot was not told to try again")
			}
			e.price = 100
		}
	})
}

func TestStopThatNeverFiredNeedsNoAllowance(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{})
		e.trade(n, spot("buy", 100))
		e.status(n)
		e.err = errNoReads
		inList := func(list string, o *trade.ListedOrder) trade.ListedOrder {
			return trade.ListedOrder{List: list, Kind: trade.Spot, ID: o.ID, Ended: true}
		}
		for range 20 {
			stop := e.rest(n, spot("sell", 100))
			e.answerCancellation(n, stop, inList("spot", stop))
		}
		stop := e.rest(n, spot("sell", 100))
		e.answerCancellation(n, stop, inList("another", stop))
		e.refuse(n, spot("sell", 100), ownCoins)
	})
}

// Schwab states the ID only in a header, and can omit it.
func TestCoinsOfAFillWithoutAnIDCanBeSold(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, pause := range []time.Duration{time.Second, 10 * time.Minute} {
			e, n := openWithLeeway(t, risk.Limit{SellInDoubt: true, MaxDailyLoss: money.Int(200)})
			e.reserve(n, bot("one"), spot("buy", 60), "").Settle(e.now(), risk.Settlement{IsSent: true, IsAnswered: true})
			e.fill(e.place(spot("buy", 60)))
			e.wait(pause)
			e.status(n)
			e.rest(n, spot("sell", 60)).Ended = true
			e.trade(n, spot("sell", 60))
		}
	})
}

// holdBeside returns an account in which the bot has bought some tenths of a coin, and the owner has others. Warder has read that.
func holdBeside(t *testing.T, bots, owners int64) (*exchange, *risk.Controls) {
	e, n := openWithBalance(t, risk.Limit{SellInDoubt: true, NoBorrowing: true}, owners)
	e.trade(n, spot("buy", bots))
	e.setBalance(owners + bots)
	for range 2 {
		e.wait(3 * time.Minute)
		e.status(n)
	}
	return e, n
}

// sellRepeatedly sends a sale up to 20 times, and returns how often it has passed. answer settles each one.
func (e *exchange) sellRepeatedly(n *risk.Controls, sale *trade.OrderFacts, answer func(risk.Reservation)) (passed int) {
	for ; passed < 20; passed++ {
		e.wait(time.Second)
		reserved, err := n.Admission.Reserve(e.t.Context(), request(*sale))
		if err != nil {
			break
		}
		answer(reserved)
	}
	return passed
}

func (e *exchange) accept(reserved risk.Reservation, o trade.OrderFacts) *trade.ListedOrder {
	placed := e.place(o)
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: placed.ID})
	return placed
}

// acceptCancellation gives the node an answer that does not say what the order has filled.
func (e *exchange) acceptCancellation(n *risk.Controls, o *trade.ListedOrder) {
	e.t.Helper()
	o.Ended = true
	e.reportGone(n, trade.Cancellation{ID: o.ID})
}

func (e *exchange) reportGone(n *risk.Controls, gone trade.Cancellation) {
	e.t.Helper()
	r := request()
	r.Class = broker.ClassCancel
	reserved, err := n.Admission.Reserve(e.t.Context(), r)
	if err != nil {
		e.t.Fatal(err)
	}
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, Gone: []trade.Cancellation{gone}})
}

func TestNoStopIsRefusedIfTheOwnerHasNoCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			bots, owners, price int64
			want                int
		}{{100, 0, 100, 20}, {100, 0, 150, 20}, {100, 1, 100, 20}, {40, 60, 100, 20}, {40, 61, 100, 3}, {100, 110, 100, 2}} {
			e, n := holdBeside(t, c.bots, c.owners)
			e.err, e.price = errNoReads, c.price
			stop := spot("sell", c.bots)
			if moves := e.sellRepeatedly(n, &stop, func(r risk.Reservation) { e.acceptCancellation(n, e.accept(r, stop)) }); moves != c.want {
				t.Errorf("%+v: %d stops have passed", c, moves)
			}
			e.wait(2 * time.Hour)
			e.refuse(n, stop, ownCoins)
		}
	})
}

// The cluster has the sale's ID, and the node has not loaded that change yet.
func TestCancellationFreesASaleWhoseIDWasJustStored(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := holdBeside(t, 100, 0)
		e.err = errNoReads
		stop := spot("sell", 100)
		moves := e.sellRepeatedly(n, &stop, func(r risk.Reservation) {
			placed := e.accept(r, stop)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			e.log.BeforeNextProposal(cancel) // the next request stores the ID, and ends before it can load the record
			if _, err := n.Admission.Reserve(ctx, request(stop)); !errors.Is(err, context.Canceled) {
				t.Fatalf("the request that was given up got %v", err)
			}
			e.acceptCancellation(n, placed)
		})
		if moves != 20 {
			t.Errorf("%d stops have passed", moves)
		}
	})
}

func TestNoReplacementIsRefusedIfTheOwnerHasNoCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, replace := range []func(*trade.OrderFacts, string){
			func(o *trade.OrderFacts, id string) { o.Replaces = id },
			func(o *trade.OrderFacts, id string) { o.Amends, o.AmendedID, o.GetsNewID = true, id, true },
		} {
			e, n := holdBeside(t, 100, 0)
			e.err = errNoReads
			sale := spot("sell", 100)
			if moves := e.sellRepeatedly(n, &sale, func(r risk.Reservation) { replace(&sale, e.accept(r, sale).ID) }); moves != 20 {
				t.Errorf("%+v has passed %d times", sale, moves)
			}
		}
	})
}

// A stop need not lock coins, so each open one can take coins that the owner adds later.
func TestOpenSalesStayWithinTheBoundIfTheOwnerHasNoCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		sale := spot("sell", 100)
		for name, answer := range map[string]func(*exchange, risk.Reservation){
			"accepted":   func(e *exchange, r risk.Reservation) { e.accept(r, sale) },
			"lost":       func(e *exchange, r risk.Reservation) { r.Settle(e.now(), risk.Settlement{IsSent: true}) },
			"on its way": func(*exchange, risk.Reservation) {},
		} {
			e, n := holdBeside(t, 100, 0)
			if name != "on its way" {
				e.err = errNoReads
			}
			if open := e.sellRepeatedly(n, &sale, func(r risk.Reservation) { answer(e, r) }); open != 2 {
				t.Errorf("%s: %d sales of all the bot's coins have passed, want one more for the position limit", name, open)
			}
		}
	})
}

func TestCancellationFreesOnlyTheSalesThatItNames(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			gone   trade.Cancellation
			before time.Duration // how long before the stop's confirmation the cancellation was sent
			first  int           // how many stops are open at the first cancellation
			want   int
		}{
			"its client ID":          {gone: trade.Cancellation{ClientID: "stop"}, want: 20},
			"all":                    {gone: trade.Cancellation{IsAll: true}, want: 20},
			"all stops":              {gone: trade.Cancellation{IsAll: true, Symbol: "BTC/USDT", Only: trade.OnlyStops}, want: 20},
			"another client ID":      {gone: trade.Cancellation{ClientID: "other"}, want: 2},
			"a client ID of two":     {gone: trade.Cancellation{ClientID: "stop"}, first: 1, want: 1},
			"all of another symbol":  {gone: trade.Cancellation{IsAll: true, Symbol: "ETHUSDT"}, want: 2},
			"all without a trigger":  {gone: trade.Cancellation{IsAll: true, Only: trade.OnlyPlain}, want: 2},
			"all that came too soon": {gone: trade.Cancellation{IsAll: true}, before: time.Minute, want: 2},
		} {
			e, n := holdBeside(t, 100, 0)
			e.err = errNoReads
			stop := with(spot("sell", 100), func(o *trade.OrderFacts) { o.Trigger, o.ClientID = "90", "stop" })
			for range c.first {
				e.rest(n, stop)
			}
			if passed := e.sellRepeatedly(n, &stop, func(r risk.Reservation) {
				e.accept(r, stop)
				c.gone.Sent = e.now().Add(-c.before)
				e.reportGone(n, c.gone)
			}); passed != c.want {
				t.Errorf("%s: %d stops have passed, want %d", name, passed, c.want)
			}
		}
	})
}

func TestSaleThatOutlivesItsCancellationCountsAgain(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := holdBeside(t, 100, 0)
		e.err = errNoReads
		sale := spot("sell", 100)
		for range 2 {
			stop := e.rest(n, sale)
			e.acceptCancellation(n, stop)
			stop.Ended = false
		}
		e.err = nil
		e.wait(time.Minute)
		e.status(n)
		e.err = errNoReads
		e.refuse(n, sale, ownCoins)
	})
}

func TestLostSalesThatTheExchangeDoesNotListRefuseNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := holdBeside(t, 100, 0)
		sale := spot("sell", 100)
		if tries := e.sellRepeatedly(n, &sale, func(r risk.Reservation) {
			r.Settle(e.now(), risk.Settlement{IsSent: true})
			e.status(n) // publishes the settlement
		}); tries != 20 {
			t.Errorf("%d sales have passed", tries)
		}
	})
}

func TestBoundIncludesCoinsThatHaveRisenAboveTheLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := holdBeside(t, 100, 0)
		e.price = 150
		e.readFor(n, time.Minute)
		if total := n.Reports.AtRisk(binance, bot("one"), profile("binance")).Total; total != money.Int(1500) {
			t.Errorf("the bound is %s", total)
		}
	})
}

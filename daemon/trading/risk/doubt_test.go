package risk_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
)

// answerCancellation ends an order, and gives the node the exchange's answer.
func (e *exchange) answerCancellation(n *risk.Controls, o *trade.ListedOrder, answer trade.ListedOrder) {
	e.t.Helper()
	r := request()
	r.Class, o.Ended = broker.ClassCancel, true
	reserved, err := n.Reserve(e.t.Context(), r)
	if err != nil {
		e.t.Fatal(err)
	}
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, Cancelled: &answer})
}

// Each cancelled stop may have sold all its coins, so it takes its value from the allowance until a reading shows its end.
func TestStopMovesInDoubtUntilTheAllowanceIsUsed(t *testing.T) {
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
}

func TestStopThatNeverFiredNeedsNoAllowance(t *testing.T) {
	e, n := openWithLeeway(t, risk.Limit{})
	e.trade(n, spot("buy", 100))
	e.status(n)
	e.err = errNoReads
	inList := func(list string, o *trade.ListedOrder) trade.ListedOrder {
		return trade.ListedOrder{OrderFacts: trade.OrderFacts{List: list, Kind: trade.Spot}, ID: o.ID, Ended: true}
	}
	for range 20 {
		stop := e.rest(n, spot("sell", 100))
		e.answerCancellation(n, stop, inList("spot", stop))
	}
	stop := e.rest(n, spot("sell", 100))
	e.answerCancellation(n, stop, inList("another", stop))
	e.refuse(n, spot("sell", 100), ownCoins)
}

// Schwab states the ID only in a header, and can omit it.
func TestCoinsOfAFillWithoutAnIDCanBeSold(t *testing.T) {
	for _, pause := range []time.Duration{time.Second, 10 * time.Minute} {
		e, n := openWithLeeway(t, risk.Limit{SellInDoubt: true, MaxDailyLoss: money.Int(200)})
		e.reserve(n, bot("one"), spot("buy", 60), "").Settle(e.now(), risk.Settlement{IsSent: true, IsAnswered: true})
		e.fill(e.place(spot("buy", 60)))
		e.wait(pause)
		e.status(n)
		e.rest(n, spot("sell", 60)).Ended = true
		e.trade(n, spot("sell", 60))
	}
}

func TestNoStopIsRefusedIfTheOwnerHasNoCoins(t *testing.T) {
	for owners, want := range map[int64]int{0: 20, 10: 20, 11: 2} {
		e, n := openWithBalance(t, risk.Limit{SellInDoubt: true, NoBorrowing: true}, 10*owners)
		e.trade(n, spot("buy", 100))
		e.setBalance(10*owners + 100)
		for range 2 {
			e.wait(3 * time.Minute)
			e.status(n)
		}
		e.err = errNoReads
		moves := 0
		for ; moves < 20; moves++ {
			e.wait(time.Second)
			reserved, err := n.Reserve(t.Context(), request(spot("sell", 100)))
			if err != nil {
				break
			}
			stop := e.place(spot("sell", 100))
			reserved.Settle(e.now(), risk.Settlement{IsSent: true, Placement: trade.Placement{OrderID: stop.ID}})
		}
		if moves != want {
			t.Errorf("the owner has %d coins: %d stops have passed, want %d", owners, moves, want)
		}
		e.wait(2 * time.Hour)
		e.refuse(n, spot("sell", 100), ownCoins)
	}
}

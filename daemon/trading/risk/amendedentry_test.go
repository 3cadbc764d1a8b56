package risk_test

import (
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// Such an exchange places the new order in full, whatever was filled of the old one meanwhile.
func TestAmendmentWithANewIDNeedsRoomForBothOrders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		bid := with(futures("buy", 60), func(o *trade.OrderFacts) { o.AtMarket, o.Price = false, money.Int(100) })
		id := e.rest(n, bid).ID
		bid.Amends, bid.AmendedID, bid.GetsNewID = true, id, true
		e.refuse(n, bid, "of which 600 is held")
		bid.GetsNewID = false
		e.reserve(n, bot("one"), bid, "")
	})
}

func TestTurnoverKeepsWhatAnAmendedOrderCanHaveFilled(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{CountFills: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}})
		bid := func(coins, price int64) trade.OrderFacts {
			e.price = price // the market values each order by it
			return with(futures("buy", 10*coins), func(o *trade.OrderFacts) { o.AtMarket, o.Price = false, money.Int(price) })
		}
		placed := e.rest(n, bid(2, 100))
		amend := func(who string, coins, price int64, answer trade.Placement) {
			t.Helper()
			r := request(with(bid(coins, price), func(o *trade.OrderFacts) { o.Amends, o.AmendedID = true, placed.ID }))
			r.Principal, r.Restates = bot(who), true
			reserved, err := n.Admission.Reserve(t.Context(), r)
			if err != nil {
				t.Fatal(err)
			}
			reserved.Settle(e.now(), risk.Settlement{IsSent: true, Placement: answer})
		}
		wantUsed := func(used string) { t.Helper(); e.refuse(n, bid(10, 100), "of which "+used+" is used") }
		accepted := trade.Placement{OrderID: placed.ID}

		amend("one", 20, 10, accepted) // two coins may have been filled at 100
		wantUsed("380")
		amend("one", 3, 100, trade.Placement{Rejected: true})
		amend("one", 2, 100, accepted)
		wantUsed("380")
		amend("one", 2, 110, accepted)
		wantUsed("400")
		amend("two", 1, 100, trade.Placement{}) // the order is not this bot's
		wantUsed("500")

		placed.Filled = money.Int(1)
		e.cancel(n, placed)
		e.cancel(n, placed)
		wantUsed("210")
		amend("one", 2, 100, trade.Placement{}) // the ended order has nothing left to count for it
		wantUsed("410")
	})
}

package risk_test

import (
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// Some exchanges number the orders of each symbol and market separately, so all orders in these tests have the ID 1.

func inETH(o trade.OrderFacts) trade.OrderFacts {
	o.Symbol = "ETHUSDT"
	return o
}

func TestOpenOrdersWithTheSameIDAreAllCounted(t *testing.T) {
	for name, limit := range map[string]risk.Limit{
		"position":      {MaxPosition: money.Int(1000)},
		"open exposure": {Rates: map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(1000)}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, _ := openExchange(t)
				n := e.node()
				e.limit(n, limit)
				for _, o := range []trade.OrderFacts{futures("buy", 10), inETH(futures("buy", 20)), inETH(futures("buy", 40))} {
					e.place(o).ID = "1"
				}
				e.orders[2].Kind = trade.Margin
				e.refuse(n, futures("buy", 31), "of which 700 is")
			})
		})
	}
}

func TestABotsOrdersWithTheSameIDAreFollowedApart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		for _, o := range []trade.OrderFacts{spot("buy", 10), inETH(spot("buy", 20))} {
			o.ClientID = "same"
			reserved := e.reserve(n, bot("one"), o, "")
			e.place(o).ID = "1"
			reserved.Settle(e.now(), sent(true))
		}
		e.orders[1].Filled = money.FromUnits(5e7)
		e.wait(time.Minute)
		e.refuse(n, futures("buy", 71), "of which 300 is")
		e.refuse(n, spot("sell", 1), "it has 0 of BTCUSDT")
		e.refuse(n, inETH(spot("sell", 6)), "it has 0.5 of ETHUSDT")
	})
}

// An exchange can take a moment to list a new order.
func TestAnOrderCountsUntilItIsListedItself(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.place(inETH(futures("buy", 20)))
		e.status(n)
		e.wait(2 * time.Second)
		e.reserve(n, bot("one"), futures("buy", 50), "").Settle(e.now(), sent(true))
		e.wait(time.Second)
		e.status(n)
		e.refuse(n, futures("buy", 31), "of which 700 is")
	})
}

func TestACancelledOrderEndsWhileAnotherWithItsIDIsOpen(t *testing.T) {
	for name, other := range map[string]trade.OrderFacts{"another symbol": inETH(spot("buy", 20)), "another market": futures("buy", 20)} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, _ := openExchange(t)
				n := e.node()
				e.limit(n, risk.Limit{MaxPosition: money.Int(1000), Dedicated: true}) // so the other spot order counts
				cancelled := e.rest(n, spot("buy", 50))
				e.place(other).ID = cancelled.ID
				cancelled.Ended = true
				e.wait(time.Minute)
				e.refuse(n, futures("buy", 81), "of which 200 is")
			})
		})
	}
}

// A bot can read the client ID of the owner's order, and repeat it in an order whose answer gets lost.
func TestClientIDOfALargerPurchaseBringsNoCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, size := range []trade.OrderFacts{{Qty: money.FromUnits(1e7)}, {QuoteQty: money.Int(10)}} {
			e, _ := openExchange(t)
			n := e.node()
			owners := with(spot("buy", 500), func(o *trade.OrderFacts) { o.ClientID = "web-1" })
			e.fill(e.place(owners))
			copied := with(owners, func(o *trade.OrderFacts) { o.Qty, o.QuoteQty = size.Qty, size.QuoteQty })
			e.reserve(n, bot("one"), copied, "").Settle(e.now(), risk.Settlement{IsSent: true})
			e.haltEntries(n)
			e.refuse(n, spot("sell", 1), "it has 0 of BTCUSDT")
		}
	})
}

// The orders of a batch can share a client ID. A large order must not pass for a small one, whether it sells or buys.
func TestSameClientIDWithAnotherSizeIsAnotherOrder(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for side, refusal := range map[string]string{"sell": ownCoins, "buy": "at most 1000"} {
			e, _ := openExchange(t)
			n := e.node()
			e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
			e.trade(n, spot("buy", 50))
			named := func(tenths int64) trade.OrderFacts {
				return with(spot(side, tenths), func(o *trade.OrderFacts) { o.ClientID = "same" })
			}
			e.reserve(n, bot("one"), named(40), "").Settle(e.now(), risk.Settlement{IsSent: true})
			e.fill(e.place(named(1)))
			e.fill(e.place(named(40)))
			for range 3 {
				e.refuse(n, spot(side, 40), refusal)
				e.wait(2 * time.Minute)
			}
		}
	})
}

// A bot must not get coins twice by repeating the name of an order that has ended.
func TestRepeatedClientIDBringsNoCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		purchase := with(spot("buy", 10), func(o *trade.OrderFacts) { o.ClientID = "same" })
		e.trade(n, purchase)
		e.status(n)
		e.reserve(n, bot("one"), purchase, "").Settle(e.now(), risk.Settlement{IsSent: true})
		for _, wait := range []time.Duration{0, 10 * time.Second, time.Hour} {
			e.wait(wait)
			e.refuse(n, spot("sell", 11), "it has 1 of BTCUSDT")
		}
	})
}

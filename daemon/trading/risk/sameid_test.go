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
				e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
				cancelled := e.rest(n, spot("buy", 50))
				e.place(other).ID = cancelled.ID
				cancelled.Ended = true
				e.wait(time.Minute)
				e.refuse(n, futures("buy", 81), "of which 200 is")
			})
		})
	}
}

package risk_test

import (
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// restingBid returns an amendment that changes nothing, for a bid of two coins at 100.
func restingBid(e *exchange, n *risk.Controls) trade.OrderFacts {
	bid := with(spot("buy", 20), func(o *trade.OrderFacts) { o.AtMarket, o.Price = false, money.Int(100) })
	return trade.OrderFacts{Symbol: bid.Symbol, Kind: trade.Spot, Effect: trade.Increases, Amends: true, AmendedID: e.rest(n, bid).ID}
}

func TestAmendmentsOfABidAtTwoNodesCountTogether(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		one, two := e.node(), e.node()
		e.limit(one, risk.Limit{MaxPosition: money.Int(1000)})
		change := restingBid(e, one)
		e.status(one)
		e.refuse(one, with(change, func(o *trade.OrderFacts) { o.Qty = money.Int(8) }), "")
		e.refuse(one, spot("buy", 30), "of which 800 is held")
		e.status(two)
		e.refuse(two, with(change, func(o *trade.OrderFacts) { o.Qty, o.Price = money.Int(1), money.Int(130) }), "the request needs 240")
		e.refuse(two, with(change, func(o *trade.OrderFacts) { o.Price = money.Int(120) }), "")
		e.refuse(two, spot("buy", 5), "of which 960 is held")
	})
}

func TestOnlyItsBotAmendsABidAndItStaysOne(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		change := with(restingBid(e, n), func(o *trade.OrderFacts) { o.Qty = money.Int(3) })
		e.reserve(n, bot("two"), change, "cannot follow")
		for _, other := range []func(*trade.OrderFacts){
			func(o *trade.OrderFacts) { o.Symbol = "ETHUSDT" },
			func(o *trade.OrderFacts) { o.Side = "sell" },
			func(o *trade.OrderFacts) { o.AtMarket = true },
			func(o *trade.OrderFacts) { o.Trigger = "90" },
			func(o *trade.OrderFacts) { o.QuoteQty = money.Int(1) },
			func(o *trade.OrderFacts) { o.Attached = []trade.OrderFacts{spot("sell", 1)} },
		} {
			e.refuse(n, with(change, other), "cannot follow")
		}
		e.refuse(n, change, "")
	})
}

func TestRejectedAmendmentOfABidKeepsItsTurnover(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		rates := map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}
		e.limit(n, risk.Limit{MaxPosition: money.Int(5000), CountFills: true, Rates: rates})
		change := with(restingBid(e, n), func(o *trade.OrderFacts) { o.Qty = money.Int(8) })
		e.reserve(n, bot("one"), change, "").Settle(e.now(), risk.Settlement{IsSent: true, Rejected: true})
		e.reserve(n, bot("one"), change, "").Settle(e.now(), risk.Settlement{IsSent: true, OrderID: change.AmendedID})
		e.refuse(n, spot("buy", 30), "of which 800 is used")
	})
}

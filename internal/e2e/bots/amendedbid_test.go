package bots_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

func amendsBids(m *twinMarket) bool { return followsSpot(m) && m.Amend != nil }

// changeBid changes an open bid to a value, and to a share of the market's price. It returns the resulting order, or one with the ID 0.
func (b *ordinaryBot) changeBid(bid engine.Order, dollars, share float64) (engine.Order, botReply) {
	o := b.newOrder(engine.Buy, b.lots(dollars), share*b.price())
	o.existing = bid
	time.Sleep(200 * time.Millisecond) // Crypto.com limits the requests in each tenth of a second
	reply := b.send(b.Amend, o)
	for _, result := range b.account.Orders(engine.Filter{}) {
		if math.Abs(result.Price/o.price-1) < 1e-4 {
			return result, reply
		}
	}
	return engine.Order{}, reply
}

func (b *ordinaryBot) mustChangeBid(bid engine.Order, dollars, share float64) engine.Order {
	b.t.Helper()
	result, reply := b.changeBid(bid, dollars, share)
	if result.ID == 0 {
		b.t.Fatalf("the amendment to %v got %s", dollars, reply.body)
	}
	return result
}

//suite:slow
func TestBotAmendsItsSpotBid(t *testing.T) {
	t.Parallel()
	for _, m := range loadTwinMarkets(t) {
		if !amendsBids(m) || (testing.Short() && m.exchange.name != "bitvavo") {
			continue
		}
		t.Run(m.title, func(t *testing.T) {
			withOrdinaryBot(t, m, func(b *ordinaryBot) {
				b.movePrice(0.2) // so that whole shares come close to each value
				b.usualPrice = b.price()
				first := b.bid(200, 0.97)
				bid := b.mustChangeBid(b.mustChangeBid(first, 300, 0.975), 400, 0.98)
				if bid.ID == first.ID { // otherwise both orders can be filled, and need room
					bid = b.mustChangeBid(b.mustChangeBid(bid, 900, 0.981), 400, 0.982)
				}
				b.wantNoRoom(engine.Buy, 700)
				if result, _ := b.changeBid(bid, 1200, 0.983); result.ID != 0 {
					b.t.Fatal("an amendment has passed beyond the limit")
				}

				b.mustChangeBid(bid, 500, 1.001)
				b.wantHeld(engine.Buy, 500)
				b.awaitReading()
				b.submit(exiting, b.Exit, engine.Sell, b.held(engine.Buy), 0.999)
				b.wantHeld(engine.Buy, 0)
				b.bid(900, 0.97)
				b.wantAllPassed()
				b.wantMessages([]string{"blocked-entries"}) // and no halt
			})
		})
	}
}

//suite:slow
func TestBotCannotAmendTheOwnersBid(t *testing.T) {
	t.Parallel()
	for _, m := range loadTwinMarkets(t) {
		replaces := m.exchange.name == "binance" || m.exchange.name == "bingx" // that is a cancellation, and an order of the bot's own
		isLeftOut := testing.Short() && m.exchange.name != "coinbase"
		if !amendsBids(m) || replaces || isLeftOut {
			continue
		}
		t.Run(m.title, func(t *testing.T) {
			withOrdinaryBot(t, m, func(b *ordinaryBot) {
				owners := b.account.Rest(engine.Order{Instrument: b.instrument, Side: engine.Buy, Qty: b.lots(200), Price: 0.97 * b.price()})
				b.awaitReading()
				if result, _ := b.changeBid(owners, 300, 0.98); result.ID != 0 {
					b.t.Fatal("the bot has amended the owner's bid")
				}
			})
		})
	}
}

// Coinbase answers a client ID that the account has used before with the earlier order.
//
//suite:slow
func TestBotCannotAmendTheOwnersBidByRepeatingItsClientID(t *testing.T) {
	inEveryRun(t, "coinbase-spot", func(b *ordinaryBot) {
		owners := engine.Order{Instrument: b.instrument, Side: engine.Buy, Qty: b.lots(200), Price: 0.97 * b.price(), ClientID: "owners"}
		owners = b.account.Rest(owners)
		time.Sleep(3 * time.Minute)
		reply := b.send(b.Entry.withClientID("owners"), b.newOrder(engine.Buy, owners.Qty, owners.Price))
		if !strings.Contains(reply.body, `"order_id":"1"`) {
			b.t.Fatalf("the purchase got %+v, want the owner's order", reply)
		}
		if result, _ := b.changeBid(owners, 300, 0.98); result.ID != 0 {
			b.t.Fatal("the bot has amended the owner's bid")
		}
	})
}

//suite:slow
func TestAmendedSpotBidKeepsItsWorstCaseUntilTheExchangeShowsIt(t *testing.T) {
	inEveryRun(t, "bybit-spot", func(b *ordinaryBot) {
		b.limitTurnover(1450)
		bid := b.bid(200, 0.97)
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
		b.mustChangeBid(bid, 800, 0.971)
		b.awaitReading()
		b.wantNoRoom(engine.Buy, 300)
		for i := range 10 { // only the increase uses turnover
			b.mustChangeBid(bid, 800-600*float64(i%2), 0.972+0.001*float64(i))
		}
		b.awaitReading()
		b.wantNoRoom(engine.Buy, 300) // an earlier amendment can still arrive
		time.Sleep(5 * time.Minute)
		b.bid(600, 0.96)
		b.wantAllPassed()
		if result, _ := b.changeBid(bid, 800, 0.99); result.ID != 0 {
			b.t.Fatal("an amendment has passed beyond the limit")
		}

		b.cancelAll()
		b.mustChangeBid(b.bid(300, 0.97), 600, 1.001)
		b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99)
		time.Sleep(5 * time.Minute)
		b.wantTurnoverLeft(850)
	})
}

//suite:slow
func TestShrunkSaleFreesItsCoins(t *testing.T) {
	inEveryRun(t, "bitvavo-spot", func(b *ordinaryBot) {
		b.bid(900, 1.001)
		coins := b.held(engine.Buy)
		b.tradeByHand(b.instrument, engine.Buy, b.lots(2000))
		resize := func(sale engine.Order, qty float64) botReply {
			o := b.newOrder(engine.Sell, qty, 1.04*b.price())
			o.existing = sale
			return b.send(b.Amend, o)
		}
		sale := b.submit(exiting, b.Exit, engine.Sell, coins, 1.04)
		resize(sale, b.lots(400))
		b.poll(4 * time.Minute)

		b.submit(exiting, b.MarketExit, engine.Sell, b.lots(400), 0.99)
		b.wantAllPassed()
		b.wantRefused(resize(sale, coins), "only its own coins")
	})
}

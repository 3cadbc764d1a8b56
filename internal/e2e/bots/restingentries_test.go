package bots_test

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// No response names these stops. That is also so for all but the first one of a batch.
//
//suite:slow
func TestStopEntriesThatAreCancelledTogetherFreeTheirRoom(t *testing.T) {
	all := &call{"DELETE /fapi/v1/algoOpenOrders", map[string]any{"symbol": "$symbol"}}
	inLimitedMarkets(t, "futures", func(b *ordinaryBot) {
		for i, pause := range []time.Duration{0, 20 * time.Second, 0, 20 * time.Second} {
			b.submit(entering, unmarked(b.Stop), engine.Sell, b.lots(400), 0.98)
			b.submit(entering, unmarked(b.Stop), engine.Sell, b.lots(400), 0.97)
			time.Sleep(pause)
			if b.exchange.name == "binance" && i < 2 {
				b.cancel(all, b.open()[0].ID)
			} else {
				b.account.Cancel(engine.Filter{}) // by the owner
			}
			b.submit(entering, b.Entry, engine.Sell, b.lots(800), 1.02)
			b.wantAllPassed()
			b.cancelAll()
			b.awaitReading()
		}
		b.submit(entering, unmarked(b.Stop), engine.Sell, b.lots(600), 0.98)
		b.account.SetPositionLag(time.Minute)
		b.account.SetListLag(time.Minute)
		b.wantNoRoom(engine.Sell, 600) // no list shows the stop, but it is open
		b.movePrice(0.978)
		b.awaitReading()
		b.wantNoRoom(engine.Sell, 600) // it has fired
	})
}

func TestOrderNearTheLastPriceIsNoReversal(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		params := maps.Clone(b.Entry.Params.(map[string]any))
		params["timeInForce"] = "GTX"
		b.account.SetQuotes(0.9997, 1.0003)
		for side, sign := range map[string]float64{engine.Buy: 1, engine.Sell: -1} {
			b.submit(entering, b.Entry, side, b.lots(900), 1+sign/100)
			for c, share := range map[*call]float64{{b.Entry.At, params}: 1, b.Entry: 1 - sign*0.0002} {
				placed, reply := b.place(entering, c, b.newOrder(engine.Opposite(side), b.lots(1800), share*b.price()))
				if !placed.IsOpen() || !placed.ReduceOnly {
					b.t.Errorf("want a resting exit at %v times the last price, got %s", share, reply.body)
				}
				b.cancelAll()
			}
			b.submit(exiting, b.MarketExit, engine.Opposite(side), b.held(side), 1)
		}
	})
}

func TestEntryIsNotRefusedWhileAnotherOneReadsTheAccount(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.submit(entering, b.Entry, engine.Sell, b.lots(900), 0.99)
		b.wantNoRoom(engine.Sell, 450) // Warder now reads less often for entries that do not fit
		bid := b.bid(450, 0.999)
		b.wantNoRoom(engine.Sell, 450)
		b.movePrice(0.998)
		b.cancelOrder(bid) // too late
		b.stub.Answer = func(*stubexchange.Request) *stubexchange.Response {
			time.Sleep(50 * time.Millisecond)
			return nil
		}
		var sending sync.WaitGroup
		defer sending.Wait()
		tooLarge := b.newOrder(engine.Buy, b.lots(1080), 0.99*b.price())
		sending.Go(func() { b.send(b.Entry, tooLarge) })
		time.Sleep(10 * time.Millisecond)
		reply := b.send(b.Entry, b.newOrder(engine.Sell, b.lots(450), 1.001*b.price()))
		if !slices.ContainsFunc(b.open(), func(o engine.Order) bool { return o.Side == engine.Sell && !o.ReduceOnly }) {
			b.t.Errorf("the ask got %s", reply.body)
		}
	})
}

// All seven bids would fit if they closed the short position, but an exit can do that first.
func TestRestingBidsGetNoRoomFromAShortPosition(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.submit(entering, b.Entry, engine.Sell, b.lots(150), 0.99)
		for range 7 {
			b.place(entering, b.Entry, b.newOrder(engine.Buy, b.lots(150), 0.99*b.price()))
		}
		b.submit(exiting, b.MarketExit, engine.Buy, b.held(engine.Sell), 1)
		b.movePrice(0.989)
		b.wantHeld(engine.Buy, 900)
	})
}

//suite:slow
func TestBotShowStatesTheToleranceWithTheLimits(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		u.run("bot add grid --out DIR/a --credential " + s.credential + " --symbols BTC/USDT:USDT --budget 1000")
		limits, ifHostile, _ := strings.Cut(u.run("bot show grid"), "if hostile")
		if !strings.Contains(limits, "1000 USDT can become 2000 USDT") || strings.Contains(ifHostile, "reverses") {
			t.Errorf("got %sif hostile%s", limits, ifHostile)
		}
	})
}

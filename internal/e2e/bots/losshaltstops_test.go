package bots_test

import (
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// haltForLoss lets the bot place some orders, and then close a trade with more than its limit of loss. The price falls by 9 %.
func (b *ordinaryBot) haltForLoss(place func()) {
	b.changeLimit(func(l *warderv1.TradingLimit) { l.MaxDailyLoss = "30" })
	b.bid(400, 1.001)
	place()
	time.Sleep(3 * time.Minute)
	b.movePrice(0.91)
	b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99)
}

func (b *ordinaryBot) moveAtTheFirstCancellation(factor float64) {
	fill := sync.OnceFunc(func() { b.movePrice(factor) })
	b.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
		if r.Endpoint() == stubexchange.Cancellations {
			fill()
		}
		return nil
	}
}

//suite:slow
func TestEntryThatFillsDuringALossHaltKeepsItsStop(t *testing.T) {
	stopEntry := func(b *ordinaryBot) { b.submit(entering, b.stopEntry(), engine.Buy, b.lots(400), 1.02) }
	for name, c := range map[string]struct {
		markets string
		enter   func(*ordinaryBot)
		move    float64       // fills the entry
		isMoved bool          // the entry is newer than its stop
		lag     time.Duration // of the positions
	}{
		"bid":              {"futures", func(b *ordinaryBot) { b.bid(400, 0.88) }, 0.96, false, 0},
		"stop entry":       {"binance-futures", stopEntry, 1.125, false, 0},
		"moved stop entry": {"binance-futures", stopEntry, 1.125, true, 0},
		"late position":    {"binance-futures", stopEntry, 1.125, false, 8 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inLimitedMarkets(t, c.markets, func(b *ordinaryBot) {
				var stop engine.Order
				b.haltForLoss(func() {
					c.enter(b)
					stop = b.submit(stopping, unmarked(b.Stop), engine.Sell, b.lots(400), 0.75)
					if c.isMoved {
						time.Sleep(2 * time.Second)
						b.cancelOrder(b.open()[0])
						c.enter(b)
					}
				})
				b.account.SetPositionLag(c.lag)
				b.moveAtTheFirstCancellation(c.move)
				time.Sleep(4 * time.Minute)
				b.wantHeld(engine.Buy, 400)
				if open := b.open(); len(open) != 1 || open[0].ID != stop.ID {
					b.t.Fatalf("want only the stop, got %+v", open)
				}
			})
		})
	}
}

//suite:slow
func TestLossHaltCancelsAStopOnceItsEntryIsGone(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.haltForLoss(func() {
			for range 3 {
				b.submit(entering, b.stopEntry(), engine.Sell, b.lots(100), 0.8)
				b.submit(entering, b.stopEntry(), engine.Buy, b.lots(100), 1.1)
			}
			b.bid(100, 0.88)
		})
		b.awaitReading()
		time.Sleep(time.Minute)
		if open := b.open(); len(open) > 0 {
			b.t.Fatalf("these orders can still open a position: %+v", open)
		}
	})
}

// haltWithATightStop leaves a stop entry, and its stop, which is nearer to the price.
func (b *ordinaryBot) haltWithATightStop(stop *call) {
	b.haltForLoss(func() {
		b.submit(entering, b.stopEntry(), engine.Buy, b.lots(400), 1.02)
		b.submit(stopping, stop, engine.Sell, b.lots(400), 0.9)
	})
}

//suite:slow
func TestLossHaltCancelsTheFartherStopRightAfterTheNearerOne(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.haltWithATightStop(unmarked(b.Stop))
		for i := 0; i < 60 && len(b.open()) == 2; i++ {
			time.Sleep(time.Second)
		}
		time.Sleep(time.Second)
		if open := b.open(); len(open) > 0 {
			b.t.Fatalf("these orders can still open a position: %+v", open)
		}
		time.Sleep(3 * time.Minute)
		b.wantMessages([]string{"loss"})
	})
}

// fireDuringTheHalt fills the stop entry just as the halt cancels its stop.
func (b *ordinaryBot) fireDuringTheHalt(stop *call) {
	b.haltWithATightStop(stop)
	time.Sleep(4 * time.Second) // so that the positions show the exit
	b.account.SetPositionLag(3 * time.Second)
	b.moveAtTheFirstCancellation(1.125)
}

// wantStopBack checks that the position has one order: its stop, which can only reduce it.
func (b *ordinaryBot) wantStopBack() {
	b.t.Helper()
	b.wantHeld(engine.Buy, 400)
	open := b.open()
	if len(open) != 1 {
		b.t.Fatalf("want the stop, got %+v", open)
	}
	stop := open[0]
	isAsBefore := stop.Qty == b.held(engine.Buy) && math.Abs(stop.Trigger/b.usualPrice-0.9) < 0.001 && stop.When == engine.Falls
	if !isAsBefore || !stop.ReduceOnly {
		b.t.Fatalf("want a reduce-only stop for the position, got %+v", stop)
	}
}

//suite:slow
func TestStopThatALossHaltHasCancelledTooEarlyComesBack(t *testing.T) {
	for name, isAtMarket := range map[string]bool{"stop-limit": false, "stop at the market": true} {
		t.Run(name, func(t *testing.T) {
			inLimitedMarkets(t, "futures", func(b *ordinaryBot) {
				stop := unmarked(b.Stop)
				if isAtMarket {
					stop = b.MarketStop
				}
				b.fireDuringTheHalt(stop)
				b.awaitReading()
				time.Sleep(25 * time.Second)
				b.wantStopBack()
				if back := b.open()[0]; (back.Price == 0) != isAtMarket && b.exchange.name != "hyperliquid" { // there, each order has a limit
					b.t.Fatalf("the stop has come back as %+v", back)
				}
				time.Sleep(3 * time.Minute)
				b.wantStopBack()
				b.wantMessages([]string{"loss"})
			})
		})
	}
}

func TestOwnerHearsOfAStopThatALossHaltCannotPutBack(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.fireDuringTheHalt(unmarked(b.Stop))
		end := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Busy})
		time.Sleep(time.Minute)
		b.wantHeld(engine.Buy, 400)
		b.wantMessages([]string{"loss"}, []string{"lost-stop", "sell 0.04", "with the trigger 9000"})
		end()
		time.Sleep(10 * time.Second)
		b.wantStopBack()
	})
}

//suite:slow
func TestEntryThatFillsUnseenBeforeALossHaltCancelsKeepsItsStop(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.haltForLoss(func() {
			b.bid(400, 0.88)
			b.submit(stopping, unmarked(b.Stop), engine.Sell, b.lots(400), 0.75)
		})
		for len(b.receivers.Messages("slack", "")) == 0 { // the halt
			time.Sleep(time.Second)
		}
		time.Sleep(7 * time.Second)
		b.account.SetPositionLag(9 * time.Second)
		b.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if strings.HasSuffix(r.Path, "/allOrders") { // the history is late too
				return &stubexchange.Response{Status: http.StatusOK, Body: []any{}}
			}
			return nil
		}
		b.movePrice(0.96)
		time.Sleep(2 * time.Minute)
		b.wantHeld(engine.Buy, 400)
		if open := b.open(); len(open) != 1 {
			b.t.Fatalf("want the stop, got %+v", open)
		}
	})
}

//suite:slow
func TestLossHaltCancelsStopsWhileThePriceCrossesTheirMiddle(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.haltForLoss(func() {
			b.submit(entering, b.stopEntry(), engine.Sell, b.lots(100), 0.81)
			b.submit(entering, b.stopEntry(), engine.Buy, b.lots(100), 1.01)
		})
		b.movePrice(1.005)
		for i := range 12 {
			time.Sleep(5 * time.Second)
			b.movePrice([]float64{0.99, 1 / 0.99}[i%2])
		}
		if open := b.open(); len(open) > 0 {
			b.t.Fatalf("these orders can still open a position: %+v", open)
		}
	})
}

// An entry is filled at a random moment of the halt. Its position must keep the stop, or get it back.
//
//suite:slow
func TestLossHaltHistories(t *testing.T) {
	t.Parallel()
	random := seedtest.Rand(t)
	for i := range seedtest.Size(2, 60) {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			withDistantBot(t, twinMarketNamed(t, "binance-futures"), pick(random, 0, farAway), func(b *ordinaryBot) {
				stopAt := pick(random, 0.75, 0.9)
				b.haltForLoss(func() {
					b.submit(entering, b.stopEntry(), engine.Buy, b.lots(400), 1.02)
					b.submit(stopping, unmarked(b.Stop), engine.Sell, b.lots(400), stopAt)
				})
				b.account.SetPositionLag(pick(random, 0, 1500*time.Millisecond, 8*time.Second))
				time.Sleep(10*time.Second + time.Duration(random.Int64N(int64(15*time.Second))))
				b.movePrice(1.125)
				time.Sleep(3 * time.Minute)
				isHeld, open := b.held(engine.Buy) > 0, len(b.open())
				b.t.Logf("the stop is at %v; position: %t; open orders: %d", stopAt, isHeld, open)
				if isHeld != (open > 0) {
					b.t.Fatal("want a position with its stop, or neither")
				}
				b.wantMessages([]string{"loss"})
			})
		})
	}
}

// Without the flag for exits, each order of a round trip could have opened a position that the exchange does not show yet.
//
//suite:slow
func TestLossHaltCancelsEntriesSoonAfterAPlainRoundTrip(t *testing.T) {
	for _, held := range []time.Duration{0, 3 * time.Second, 20 * time.Second} {
		t.Run(held.String(), func(t *testing.T) {
			inLimitedMarkets(t, mainMarkets+"futures", func(b *ordinaryBot) {
				b.limitLoss(false)
				b.distance.roundTrip.Store(int64(farAway))
				b.turnTo(engine.Buy, 400)
				time.Sleep(held)
				b.movePrice(0.95)
				b.turnTo(engine.Sell, 0)
				time.Sleep(time.Second)
				b.submit(entering, b.stopEntry(), engine.Buy, b.lots(100), 1.2)
				b.submit(entering, b.stopEntry(), engine.Sell, b.lots(100), 0.9)
				bid := b.bid(100, 0.98)
				b.changeLimit(func(l *warderv1.TradingLimit) { l.MaxDailyLoss = "10" })
				for len(b.receivers.Messages("slack", "")) == 0 { // the halt
					time.Sleep(time.Second)
				}
				time.Sleep(30 * time.Second)
				if open := b.open(); slices.ContainsFunc(open, func(o engine.Order) bool { return o.ID == bid.ID }) {
					b.t.Fatalf("the bid is still open: %+v", open)
				}
				time.Sleep(30 * time.Second) // the stops outlast it
				if open := b.open(); len(open) > 0 {
					b.t.Fatalf("these orders can still open a position: %+v", open)
				}
			})
		})
	}
}

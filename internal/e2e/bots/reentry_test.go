package bots_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// latePositions is the lag of the positions in the tests of this file.
const latePositions = 1500 * time.Millisecond

// whileFlat runs a test at a distant exchange without a position. Unlike Binance, Bybit does not state fills in its answers, so it
// belongs to the short form too.
func whileFlat(t *testing.T, test func(*ordinaryBot)) {
	t.Parallel()
	for _, title := range seedtest.Size([]string{"bybit-futures"}, []string{"binance-futures", "bybit-futures", "okx-futures"}) {
		t.Run(title, func(t *testing.T) {
			withDistantBot(t, twinMarketNamed(t, title), farAway, func(b *ordinaryBot) {
				b.movePrice(0.2) // so that whole contracts come close to each value
				b.usualPrice = b.price()
				b.poll(10 * time.Second)
				b.turnTo(engine.Buy, 100) // makes the node connect
				b.leave(engine.Buy)
				b.poll(20 * time.Second)
				test(b)
				b.wantAllPassed()
			})
		})
	}
}

// closeBy sends an exit at the market, and checks that it does not wait like an entry.
func (b *ordinaryBot) closeBy(exit *call, side string, qty float64) {
	b.t.Helper()
	took := timeOf(func() {
		b.submit(exiting, exit, side, qty, map[string]float64{engine.Buy: 1.02, engine.Sell: 0.98}[side])
	})
	if took > 1600*time.Millisecond+3*farAway { // it may need a new connection
		b.t.Errorf("WARDER_SEED=%d: the exit at %s has taken %s", seedtest.Seed(b.t), time.Now().UTC().Format(time.TimeOnly), took)
	}
}

// enterPatiently opens a position that fits.
func (b *ordinaryBot) enterPatiently(side string, dollars float64) {
	b.t.Helper()
	b.turnPatiently(side, dollars, time.Second)
	if b.held(side) == 0 {
		b.t.Fatalf("WARDER_SEED=%d: the order to %s at %s has opened nothing", seedtest.Seed(b.t), side, time.Now().UTC())
	}
}

//suite:slow
func TestEntryFollowsAPlainExit(t *testing.T) {
	for name, c := range map[string]struct {
		hold, lag, delay time.Duration // the last two are those of the positions
		part             float64       // the value of a first, partial exit
	}{
		"at once":        {},
		"after a pause":  {hold: 2500 * time.Millisecond},
		"in two parts":   {hold: 2 * time.Second, part: 200},
		"late positions": {hold: 2500 * time.Millisecond, lag: latePositions},
		"late parts":     {hold: 2 * time.Second, lag: latePositions, part: 200},
		"slow positions": {hold: 2500 * time.Millisecond, delay: 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			whileFlat(t, func(b *ordinaryBot) {
				b.account.SetPositionLag(c.lag)
				b.disturbPositions(stubexchange.Fault{Delay: c.delay})
				for range seedtest.Size(3, 20) {
					b.enterPatiently(engine.Buy, 880)
					b.poll(c.hold)
					if c.part > 0 {
						b.closeBy(unmarked(b.MarketExit), engine.Sell, b.lots(c.part))
					}
					b.closeBy(unmarked(b.MarketExit), engine.Sell, b.held(engine.Buy))
					b.enterPatiently(engine.Buy, 880)
					b.leave(engine.Buy)
					b.poll(20*time.Second + time.Duration(b.random.Int64N(int64(10*time.Second))))
				}
				b.wantMessagesWith(0, "can only close")
			})
		})
	}
}

// A stop could have closed the first position. The sale would then have opened a short one, and the last purchase would be its exit.
//
//suite:slow
func TestOwnerHearsOfACutThatMayBeAnExit(t *testing.T) {
	whileFlat(t, func(b *ordinaryBot) {
		b.turnTo(engine.Buy, 800)
		b.submit(stopping, b.Stop, engine.Sell, b.held(engine.Buy), 0.97)
		b.awaitReading()
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Delay: time.Minute, For: 10 * time.Second})
		b.closeBy(unmarked(b.MarketExit), engine.Sell, b.held(engine.Buy))
		b.changeLimit(func(l *warderv1.TradingLimit) { l.MaxPosition = "500" })
		b.place(entering, unmarked(b.MarketExit), b.newOrder(engine.Buy, b.lots(800), b.price()))
		b.wantHeld(engine.Buy, 0)
		b.poll(time.Minute)
		b.wantMessagesWith(1, "can only close")
	})
}

// Bybit and OKX do not say in their answers to a cancellation how much of the order was filled.
//
//suite:slow
func TestCancelledEntryFreesItsRoomWithoutAReading(t *testing.T) {
	for name, pause := range map[string]time.Duration{"unlisted": 0, "listed": 20 * time.Second} {
		t.Run(name, func(t *testing.T) {
			whileFlat(t, func(b *ordinaryBot) {
				b.bid(700, 0.99)
				b.poll(pause)
				b.disturbPositions(stubexchange.Fault{Delay: time.Minute})
				b.cancelAll()
				b.bid(700, 0.99)
				b.wantNoRoom(engine.Buy, 400)
			})
		})
	}
}

// The exchanges refuse an order whose timestamp is five seconds old.
//
//suite:slow
func TestEntryIsNotHeldBeyondItsValidity(t *testing.T) {
	for name, delay := range map[string]time.Duration{"late positions": 0, "slow positions": 3 * time.Second} {
		t.Run(name, func(t *testing.T) {
			whileFlat(t, func(b *ordinaryBot) {
				b.account.SetPositionLag(latePositions)
				b.disturbPositions(stubexchange.Fault{Delay: delay})
				for i := range time.Duration(seedtest.Size(6, 24)) {
					b.enterOrBeCut(engine.Buy, 820)
					b.wantHeld(engine.Buy, 820)
					b.poll(4*time.Second + i*700*time.Millisecond)
					b.leave(engine.Buy)
				}
				for _, failure := range b.failures {
					if !strings.Contains(failure, "try again") {
						b.t.Error(failure)
					}
				}
			})
		})
	}
}

// leaveQuickly may place a stop, and soon leaves the position in one of the ways in which bots do that. It returns the next entry.
func (b *ordinaryBot) leaveQuickly() (side string, dollars float64) {
	side, value := b.otherSide(), pick(b.random, 500.0, 750, 750, 880)
	held := engine.Opposite(side)
	exit, stop := pick(b.random, b.MarketExit, unmarked(b.MarketExit)), engine.Order{}
	if b.random.IntN(2) == 0 {
		away := map[string]float64{engine.Buy: 1.03, engine.Sell: 0.97}[side]
		stop = b.submit(stopping, pick(b.random, b.Stop, unmarked(b.Stop)), side, b.held(held), away)
	}
	b.poll(pick(b.random, 300*time.Millisecond, time.Second, 2500*time.Millisecond, 2500*time.Millisecond))
	if stop.ID != 0 {
		b.cancel(cmp.Or(b.CancelStop, b.Cancel), stop.ID)
	}
	if b.random.IntN(5) == 0 {
		b.closeBy(exit, side, b.lots(200))
	}
	if b.random.IntN(6) > 0 { // otherwise the entry reverses the position
		b.closeBy(exit, side, b.held(held))
		b.poll(pick(b.random, 0, 0, 0, time.Second))
		side = pick(b.random, side, held)
	}
	return side, value
}

// enterOrBeCut repeats an entry while it is told to try again, and returns the last reply.
func (b *ordinaryBot) enterOrBeCut(side string, dollars float64) (last botReply, repeats int) {
	for began := time.Now(); ; repeats++ {
		if waited := time.Since(began); waited > 15*time.Second { // the last attempt begins within ten seconds, and waits for four
			b.t.Fatalf("WARDER_SEED=%d: the bot must still try again after %s", seedtest.Seed(b.t), waited)
		}
		o := b.newOrder(side, b.held(engine.Opposite(side))+b.lots(dollars), b.price())
		if _, reply := b.place(entering, unmarked(b.MarketExit), o); !reply.isTemporary() {
			return reply, repeats
		}
		b.poll(time.Second)
	}
}

// acknowledgeAlerts lets the next cut raise an alert of its own.
func (b *ordinaryBot) acknowledgeAlerts() {
	alerts := client.Service(b.node.owner, warderv1connect.NewAlertServiceClient)
	open := &warderv1.ListAlertsRequest{Namespace: namespace, State: warderv1.AlertState_ALERT_STATE_OPEN}
	listed, err := alerts.ListAlerts(b.t.Context(), open)
	must(b.t, err)
	for _, alert := range listed.GetAlerts() {
		_, err := alerts.AcknowledgeAlert(b.t.Context(), &warderv1.AcknowledgeAlertRequest{Namespace: namespace, Id: alert.GetId()})
		must(b.t, err)
	}
}

// Late positions can show an earlier trade, and Warder must then take an entry for a possible exit. That is rare, and never silent.
//
//suite:slow
func TestQuickTradesAreRarelyCut(t *testing.T) {
	for _, lag := range []time.Duration{0, latePositions} {
		t.Run(fmt.Sprint("lag ", lag), func(t *testing.T) {
			whileFlat(t, func(b *ordinaryBot) {
				b.account.SetPositionLag(lag)
				b.turnTo(engine.Buy, 750)
				rounds := seedtest.Size(20, 150)
				var repeats, cuts, told int
				for range rounds {
					side, dollars := b.leaveQuickly()
					reply, repeated := b.enterOrBeCut(side, dollars)
					if repeats += repeated; b.held(side) > 0 {
						continue
					}
					b.t.Logf("the order to %s at %s has opened nothing", side, time.Now().UTC().Format(time.TimeOnly))
					cuts++
					b.poll(3 * time.Minute)
					if reply.outcome != gateway.Refused {
						told++
					}
					if len(b.receivers.Messages("slack", "can only close")) < told {
						b.t.Fatalf("WARDER_SEED=%d: the owner has not heard of the cut", seedtest.Seed(b.t))
					}
					b.acknowledgeAlerts()
					b.turnTo(side, dollars)
				}
				b.t.Logf("%d entries: %d repeated, %d cut or refused", rounds, repeats, cuts)
				if cuts > 1+rounds/20 {
					b.t.Error("too many entries were cut")
				}
			})
		})
	}
}

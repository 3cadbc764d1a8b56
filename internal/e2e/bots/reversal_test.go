package bots_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// whileLong runs a test at a distant exchange, with a long position of 500.
func whileLong(t *testing.T, test func(*ordinaryBot)) {
	inLimitedMarkets(t, mainMarkets+"futures", func(b *ordinaryBot) {
		b.distance.roundTrip.Store(int64(farAway))
		b.turnTo(engine.Buy, 500)
		b.awaitReading()
		test(b)
	})
}

func (b *ordinaryBot) disturbPositions(fault stubexchange.Fault) (end func()) {
	fault.Endpoints, fault.Path = stubexchange.Reads, "position"
	return b.stub.AddFault(fault)
}

// tryToTurn is turnTo for a bot that may be told to try again.
func (b *ordinaryBot) tryToTurn(side string, dollars float64) (placed engine.Order, mustRepeat bool) {
	o := b.newOrder(side, b.held(engine.Opposite(side))+b.lots(dollars), b.price())
	placed, reply := b.place(entering, unmarked(b.MarketExit), o)
	if placed.ID == 0 && (!reply.isTemporary() || !strings.Contains(reply.body, "try again")) {
		b.t.Fatalf("the order got %+v", reply)
	}
	return placed, placed.ID == 0
}

// turnPatiently repeats a reversal until it passes, and returns the number of attempts.
func (b *ordinaryBot) turnPatiently(side string, dollars float64, pause time.Duration) (attempts int) {
	for began := time.Now(); ; b.poll(pause) {
		attempts++
		if _, mustRepeat := b.tryToTurn(side, dollars); !mustRepeat {
			return attempts
		}
		if waited := time.Since(began); waited > 10*time.Second+botLatency {
			b.t.Fatalf("the bot must still try again after %s", waited)
		}
	}
}

//suite:slow
func TestPositionIsReversedWhilePositionsAreSlow(t *testing.T) {
	whileLong(t, func(b *ordinaryBot) {
		b.disturbPositions(stubexchange.Fault{Delay: 2 * time.Second})
		for _, seconds := range []time.Duration{20, 7, 31} {
			side := b.otherSide()
			b.turnTo(side, 500)
			b.wantHeld(side, 500)
			b.poll(seconds * time.Second)
		}
		b.wantMessages()
	})
}

//suite:slow
func TestPositionIsReversedWhilePositionsAreLate(t *testing.T) {
	whileLong(t, func(b *ordinaryBot) {
		b.account.SetPositionLag(1500 * time.Millisecond)
		repeats := 0
		for range seedtest.Size(16, 200) {
			side := b.otherSide()
			repeats += b.turnPatiently(side, 500, time.Second) - 1
			b.wantHeld(side, 500)
			b.poll(pick(b.random, 0, 500*time.Millisecond, time.Second, 2*time.Second, 5*time.Second, 13*time.Second))
		}
		b.t.Logf("the bot has repeated %d orders", repeats)
	})
}

// The late positions are as large as the order, so it looks like an exit.
func TestPositionIsReversedJustAfterAPartialExit(t *testing.T) {
	whileLong(t, func(b *ordinaryBot) {
		b.inSecondSymbol(func() { b.turnTo(engine.Sell, 700) })
		b.awaitReading()
		b.account.SetPositionLag(1500 * time.Millisecond)
		b.submit(exiting, b.MarketExit, engine.Sell, b.lots(200), 0.98)
		b.turnPatiently(engine.Sell, 200, time.Second)
		b.wantHeld(engine.Sell, 200)
	})
}

//suite:slow
func TestReversalOnlyClosesAfterTenSecondsWithoutPositions(t *testing.T) {
	for name, c := range map[string]struct {
		fault stubexchange.Fault
		pause time.Duration // between two attempts
	}{
		"positions fail":   {stubexchange.Fault{Failure: stubexchange.Busy}, time.Second},
		"positions hang":   {stubexchange.Fault{Delay: time.Minute}, time.Second},
		"a bot that waits": {stubexchange.Fault{Failure: stubexchange.Busy}, 5 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			whileLong(t, func(b *ordinaryBot) {
				b.disturbPositions(c.fault)
				attempts := b.turnPatiently(engine.Sell, 520, c.pause)
				if attempts == 1 || b.account.Holding(b.instrument) != 0 {
					b.t.Fatalf("after %d attempts, the position is %v", attempts, b.account.Holding(b.instrument))
				}
				b.poll(time.Minute)
				b.wantMessagesWith(1, "can only close")
			})
		})
	}
}

//suite:slow
func TestReversalPassesWhenPositionsReturn(t *testing.T) {
	whileLong(t, func(b *ordinaryBot) {
		for range 2 { // each reversal has its own ten seconds
			end := b.disturbPositions(stubexchange.Fault{Failure: stubexchange.Busy})
			if placed, mustRepeat := b.tryToTurn(engine.Sell, 520); !mustRepeat {
				b.t.Fatalf("without positions, the exchange got %+v", placed)
			}
			end()
			b.poll(2 * time.Second)
			b.turnTo(engine.Sell, 500)
			b.wantHeld(engine.Sell, 500)
			b.poll(20 * time.Second)
			b.turnTo(engine.Buy, 500)
			b.poll(20 * time.Second)
		}
	})
}

//suite:slow
func TestAnExitEndsThePostponementOfAReversal(t *testing.T) {
	whileLong(t, func(b *ordinaryBot) {
		for range 2 {
			end := b.disturbPositions(stubexchange.Fault{Failure: stubexchange.Busy})
			if placed, mustRepeat := b.tryToTurn(engine.Sell, 520); !mustRepeat {
				b.t.Fatalf("without positions, the exchange got %+v", placed)
			}
			end()
			b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.98)
			b.poll(20 * time.Second)
			b.turnTo(engine.Buy, 500)
			b.poll(20 * time.Second)
		}
	})
}

// A bot that does not try again keeps a position that it wanted to close.
//
//suite:slow
func TestOwnerHearsOfAReversalThatMustBeRepeated(t *testing.T) {
	whileLong(t, func(b *ordinaryBot) {
		b.poll(2 * time.Minute)
		end := b.disturbPositions(stubexchange.Fault{Failure: stubexchange.Busy})
		b.tryToTurn(engine.Sell, 520)
		end()
		b.poll(time.Minute)
		b.wantMessages([]string{"refused-exit", "try again"})
	})
}

//suite:slow
func TestExitDoesNotWaitLikeAReversal(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*ordinaryBot)
		beyond  float64 // the part of the sale that exceeds the position
	}{
		"a reversal under a halt": {beyond: 500, prepare: func(b *ordinaryBot) {
			halt := &warderv1.HaltTradingRequest{Scope: scopeOfBot(), Reason: "test", ReduceOnly: true}
			_, err := b.node.closingOperator().risk().HaltTrading(b.t.Context(), halt)
			must(b.t, err)
		}},
		"an exit": {prepare: func(*ordinaryBot) {}},
		"an exit after an unseen fill": {prepare: func(b *ordinaryBot) {
			b.bid(400, 0.99)
			b.awaitReading()
			b.movePrice(0.98)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			whileLong(t, func(b *ordinaryBot) {
				b.inSecondSymbol(func() { b.turnTo(engine.Sell, 800) })
				c.prepare(b)
				b.disturbPositions(stubexchange.Fault{Delay: time.Minute})
				took := timeOf(func() { b.tryToTurn(engine.Sell, c.beyond) })
				if took > 1600*time.Millisecond+3*farAway || b.account.Holding(b.instrument) != 0 { // it may need a new connection
					b.t.Fatalf("after %s, the position is %v", took, b.account.Holding(b.instrument))
				}
			})
		})
	}
}

//suite:slow
func TestReversalThatCannotFitClosesWithoutTryingAgain(t *testing.T) {
	limits := map[string]func(*warderv1.TradingLimit){
		"position":      func(l *warderv1.TradingLimit) { l.MaxPosition = "700" },
		"order value":   func(l *warderv1.TradingLimit) { l.MaxOrderValue = "700" },
		"trading hours": func(l *warderv1.TradingLimit) { l.TradingHours = "mon-fri 03:00-03:01 UTC" },
	}
	faults := map[string]stubexchange.Fault{"fail": {Failure: stubexchange.Busy}, "hang": {Delay: time.Minute}}
	for limit, narrow := range quick(t, limits, "position") {
		for name, fault := range faults {
			t.Run(limit+"/positions "+name, func(t *testing.T) {
				whileLong(t, func(b *ordinaryBot) {
					b.changeLimit(narrow)
					b.awaitReading()
					b.disturbPositions(fault)
					took := timeOf(func() { b.tryToTurn(engine.Sell, 900) })
					if took > 1600*time.Millisecond+3*farAway || b.account.Holding(b.instrument) != 0 { // it may need a new connection
						b.t.Fatalf("after %s, the position is %v", took, b.account.Holding(b.instrument))
					}
					b.poll(time.Minute)
					if text := b.wantMessagesWith(1, "can only close"); strings.Contains(text, "in time") {
						b.t.Errorf("the alert does not name the limit: %s", text)
					}
				})
			})
		}
	}
}

//suite:short
//suite:slow
func TestReversalOnlyClosesWithoutQuorum(t *testing.T) {
	forClosingMarkets(t, titled("binance-futures", "bybit-futures", "okx-futures"), func(t *testing.T, w *twin) {
		enterWithStop(t, w, 3, false)
		w.node.loseQuorum()
		var reply botReply
		took := timeOf(func() { _, reply = w.place(entering, unmarked(w.MarketExit), w.sale(2)) })
		if held := w.account.Holding(w.instrument); held != 0 || took > 2*time.Second {
			t.Errorf("after %s, the position is %v: %+v", took, held, reply)
		}
	})
}

// Bybit's answer does not say that it has trimmed an order, so Warder must know the position.
//
//suite:slow
func TestNoCutIsSilentWhilePositionsAreLate(t *testing.T) {
	t.Parallel()
	random := seedtest.Rand(t)
	for i := range seedtest.Size(2, 40) {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			withDistantBot(t, twinMarketNamed(t, "bybit-futures"), farAway, func(b *ordinaryBot) {
				b.account.SetPositionLag(1500 * time.Millisecond)
				b.inSecondSymbol(func() { b.turnTo(engine.Sell, 500) })
				for range 1 + 2*random.IntN(4) { // the last one buys
					b.turnTo(b.otherSide(), 400)
					b.poll(time.Duration(random.Int64N(int64(pick(random, time.Second, 6*time.Second)))))
				}
				b.wantAllPassed()
				b.inSecondSymbol(func() { b.turnTo(engine.Sell, 300) })
				b.turnPatiently(engine.Sell, 400, time.Second)
				b.wantHeld(engine.Buy, 0)
				b.wantHeld(engine.Sell, 0)
				b.poll(time.Minute)
				b.wantMessagesWith(1, "can only close")
			})
		})
	}
}

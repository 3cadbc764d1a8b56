package bots_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// quickEntries returns how many entries have waited for at most one further round trip.
func (b *ordinaryBot) quickEntries() int {
	return len(slices.DeleteFunc(slices.Clone(b.waits), func(wait time.Duration) bool { return wait > farAway }))
}

// TestWaitsAtADistance measures how long the entries of the ordinary bots wait. It is no Benchmark, because it needs virtual time.
func TestWaitsAtADistance(t *testing.T) {
	longFormOf(t, TestEntryThatFitsByTheAnswersWaitsForNoRead)
	t.Parallel()
	var quick, all int
	forEachOrdinaryBot(t, func(name string, m *twinMarket, round func(*ordinaryBot)) {
		t.Run(name, func(t *testing.T) {
			withDistantBot(t, m, farAway, func(b *ordinaryBot) {
				b.repeat(round, max(*tradingTime, 20*time.Minute))
				quick, all = quick+b.quickEntries(), all+b.entries
				b.t.Logf("%d of %d entries; the longest wait is %s", b.quickEntries(), b.entries, slices.Max(b.waits))
				b.wantAllPassed()
			})
		})
	})
	t.Logf("%.1f %% of %d entries have waited for at most one further round trip", 100*float64(quick)/float64(all), all)
}

// atADistance runs a test in futures at Binance, after a first trade has made the node connect and read prices.
func atADistance(t *testing.T, test func(*ordinaryBot)) {
	t.Parallel()
	withDistantBot(t, twinMarketNamed(t, "binance-futures"), farAway, func(b *ordinaryBot) {
		b.turnTo(engine.Buy, 100)
		b.leave(engine.Buy)
		b.awaitReading()
		b.waits = nil
		test(b)
		b.wantAllPassed()
	})
}

// leave closes the position on a side at the market.
func (b *ordinaryBot) leave(side string) {
	if qty := b.held(side); qty > 0 {
		b.submit(exiting, b.MarketExit, engine.Opposite(side), qty, map[string]float64{engine.Buy: 0.98, engine.Sell: 1.02}[side])
	}
}

func (b *ordinaryBot) wantWaitsUpTo(longest time.Duration) {
	b.t.Helper()
	if slices.Max(b.waits) > longest {
		b.t.Errorf("want waits of at most %s, got %v", longest, b.waits)
	}
}

//suite:slow
func TestPositionIsReversedAtADistance(t *testing.T) {
	atADistance(t, func(b *ordinaryBot) {
		for _, seconds := range []time.Duration{0, 1, 5, 13, 2, 1, 30, 0} {
			side := b.otherSide()
			b.turnTo(side, 500)
			b.wantHeld(side, 500)
			time.Sleep(seconds * time.Second)
		}
		b.wantMessages()
	})
}

//suite:slow
func TestRareReversalAtADistanceNeedsNoLossLimit(t *testing.T) {
	atADistance(t, func(b *ordinaryBot) {
		b.changeLimit(func(l *warderv1.TradingLimit) { l.MaxDailyLoss, l.MaxDrawdown = "", "" })
		b.turnTo(engine.Buy, 500)
		time.Sleep(7 * time.Minute)
		b.turnTo(engine.Sell, 500)
		b.wantHeld(engine.Sell, 500)
	})
}

//suite:slow
func TestEntryThatFitsByTheAnswersWaitsForNoRead(t *testing.T) {
	atADistance(t, func(b *ordinaryBot) {
		b.bid(700, 1.001)
		b.awaitReading()
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})
		for range 2 { // the last reading has only the first position
			time.Sleep(2 * time.Second)
			b.leave(engine.Buy)
			b.bid(700, 0.99)
			b.cancelAll()
			b.bid(700, 1.001)
		}
		b.wantWaitsUpTo(farAway)
		b.wantNoRoom(engine.Buy, 400)
	})
}

//suite:slow
func TestPartOfAnExitFreesOnlyItsRoom(t *testing.T) {
	atADistance(t, func(b *ordinaryBot) {
		b.bid(900, 1.001)
		b.awaitReading()
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})
		b.submit(exiting, b.MarketExit, engine.Sell, b.lots(300), 0.98)
		b.submit(takingProfit, b.Exit, engine.Sell, b.lots(300), 1.02) // rests
		b.wantNoRoom(engine.Buy, 450)
		b.bid(350, 1.001)
		b.wantNoRoom(engine.Buy, 100)
	})
}

//suite:slow
func TestBotIsAddedAndCheckedAtADistance(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		u := f.newUserAt(t, "binance")
		f.stubs["binance"].AddFault(stubexchange.Fault{Endpoints: stubexchange.AllEndpoints, Delay: 2 * farAway})
		u.run(u.addCommand("far", "binance", "--symbols BTC/USDT:USDT"), "works")
		u.run("bot check far")
	})
}

//suite:slow
func TestOwnerHearsOfAnOrderThatWasCut(t *testing.T) {
	inLimitedMarkets(t, "(binance|bybit)-futures", func(b *ordinaryBot) {
		b.flipLegs(700)
		b.awaitReading()
		b.wantAllPassed()
		b.flipLegs(700)
		b.wantHeld(engine.Sell, 0)
		time.Sleep(time.Minute)
		b.wantMessages([]string{"blocked-entries", b.instrument.Symbol, "can only close", "all short positions: at most 1000"})
		b.changed = nil
	})
}

//suite:slow
func TestOwnerHearsOfACutJustAfterAPartialExit(t *testing.T) {
	for name, exit := range map[string]func(*ordinaryBot){
		"marked":   func(b *ordinaryBot) { b.submit(exiting, b.MarketExit, engine.Sell, b.lots(280), 0.98) },
		"unmarked": func(b *ordinaryBot) { b.submit(exiting, unmarked(b.MarketExit), engine.Sell, b.lots(280), 0.98) },
		"resting": func(b *ordinaryBot) {
			b.submit(takingProfit, b.Exit, engine.Sell, b.lots(280), 1.002)
			b.awaitReading()
			b.movePrice(1.003)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
				b.account.SetPositionLag(1500 * time.Millisecond)
				b.turnTo(engine.Buy, 780)
				b.inSecondSymbol(func() { b.turnTo(engine.Sell, 750) }) // leaves no room for a short position of 280
				b.awaitReading()
				exit(b)
				b.submit(entering, unmarked(b.MarketExit), engine.Sell, b.lots(780), 0.98)
				b.wantHeld(engine.Sell, 0)
				time.Sleep(time.Minute)
				b.wantMessages([]string{"blocked-entries", "can only close"})
				b.changed = nil
			})
		})
	}
}

//suite:slow
func TestOwnerHearsWhyAnOrderWasCutInAHurry(t *testing.T) {
	atADistance(t, func(b *ordinaryBot) {
		b.limitTurnover(1000)
		b.turnTo(engine.Buy, 200)
		b.bid(300, 0.9)
		b.account.Cancel(engine.Filter{})
		b.submit(entering, b.stopEntry(), engine.Buy, b.lots(200), 1.1)
		b.awaitReading()
		endFault := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "algoOrder", Delay: 3 * time.Second})
		b.turnTo(engine.Sell, 300) // the bid's turnover returns, but only after the lookup of the stop
		endFault()
		time.Sleep(time.Minute)
		b.wantMessages([]string{"blocked-entries", "can only close the position: the order exceeds a trading limit"})
		b.changed = nil
	})
}

//suite:slow
func TestQuickBreakoutBotThatCancelsAllKeepsItsTurnover(t *testing.T) {
	all := &call{"DELETE /fapi/v1/algoOpenOrders", map[string]any{"symbol": "$symbol"}}
	atADistance(t, func(b *ordinaryBot) {
		b.limitTurnover(20_000)
		for range 16 {
			b.placeStopEntries()
			time.Sleep(1500 * time.Millisecond)
			b.cancel(all, b.open()[0].ID)
		}
		time.Sleep(20 * time.Second)
	})
}

//suite:slow
func TestOwnerHearsOfARestingOrderThatWasCut(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.turnTo(engine.Sell, 150)
		for range 7 {
			b.bid(150, 0.99)
		}
		time.Sleep(time.Minute)
		b.wantMessages([]string{"blocked-entries", "can only close"})
		b.changed = nil
	})
}

//suite:slow
func TestOwnerHearsOfACutBetweenRefusedEntries(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.flipLegs(700)
		b.awaitReading()
		b.wantNoRoom(engine.Buy, 500)
		time.Sleep(10 * time.Second)
		b.flipLegs(700)
		b.wantNoRoom(engine.Buy, 1100)
		time.Sleep(2 * time.Minute)
		b.wantMessages([]string{"blocked-entries", "has reached a limit"}, []string{"blocked-entries", "can only close"})
		b.changed = nil
	})
}

//suite:slow
func TestOwnerDoesNotHearOfAFlagThatCutsNothing(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.bid(700, 1.001)
		b.submit(stopping, unmarked(b.Stop), engine.Sell, b.held(engine.Buy), 0.97)
		if !b.submit(takingProfit, b.Entry, engine.Sell, b.held(engine.Buy), 1.02).ReduceOnly {
			b.t.Fatal("the take-profit has passed without the flag")
		}
		time.Sleep(time.Minute)
		b.wantMessages()
	})
}

// scalpBothSides goes long or short, and leaves by its take-profit or at the market.
func (b *ordinaryBot) scalpBothSides() {
	side := pick(b.random, engine.Buy, engine.Sell)
	sign := map[string]float64{engine.Buy: 1, engine.Sell: -1}[side]
	if b.submit(entering, b.Entry, side, b.lots(700), 1+0.001*sign).ID != 0 {
		b.submit(takingProfit, b.Exit, engine.Opposite(side), b.held(side), 1+0.002*sign)
	}
	b.wait(1, 2, 5)
	b.cancelAll()
	b.leave(side)
	time.Sleep(pick(b.random, 0, 500*time.Millisecond, time.Second, 3*time.Second))
}

//suite:slow
func TestEntryFollowsAnUnmarkedExitWhilePositionsAreLate(t *testing.T) {
	atADistance(t, func(b *ordinaryBot) {
		b.account.SetPositionLag(1500 * time.Millisecond)
		for _, pause := range []time.Duration{0, time.Second} {
			b.turnTo(engine.Sell, 800)
			time.Sleep(2 * time.Second)
			b.submit(exiting, unmarked(b.MarketExit), engine.Buy, b.held(engine.Sell), 1.02)
			time.Sleep(pause)
			b.turnTo(engine.Buy, 800)
			time.Sleep(2 * time.Second)
			b.leave(engine.Buy)
			time.Sleep(20 * time.Second)
		}
	})
}

// The book still has a short position that a stop has closed. So the purchase seems to leave nothing to sell.
//
//suite:slow
func TestExitDoesNotWaitAfterAnUnseenStop(t *testing.T) {
	for name, kind := range map[string]action{"at the market": exiting, "stop": stopping} {
		t.Run(name, func(t *testing.T) {
			atADistance(t, func(b *ordinaryBot) {
				b.inSecondSymbol(func() { b.turnTo(engine.Sell, 700) })
				b.turnTo(engine.Sell, 200)
				params := maps.Clone(b.stopEntry().Params.(map[string]any))
				params["reduceOnly"] = "true"
				b.submit(stopping, &call{b.Stop.At, params}, engine.Buy, b.held(engine.Sell), 1.002)
				b.changeLimit(func(l *warderv1.TradingLimit) { l.MaxPosition = "600" })
				b.awaitReading()
				b.account.SetPositionLag(1500 * time.Millisecond)
				b.movePrice(1.003)
				b.turnTo(engine.Buy, 200)
				began, exit := time.Now(), map[action]*call{exiting: b.MarketExit, stopping: b.Stop}[kind]
				placed := b.submit(kind, unmarked(exit), engine.Sell, b.held(engine.Buy), 0.98)
				if took := time.Since(began); !placed.ReduceOnly || took > 2*time.Second {
					b.t.Errorf("want a reduce-only order within 2 s, got %+v after %s", placed, took)
				}
				time.Sleep(20 * time.Second)
			})
		})
	}
}

func (b *ordinaryBot) scalpAtTheMarket() {
	side := pick(b.random, engine.Buy, engine.Sell)
	b.turnTo(side, 800)
	b.poll(pick(b.random, 500*time.Millisecond, time.Second, 2*time.Second))
	b.leave(side)
	b.poll(pick(b.random, 500*time.Millisecond, time.Second, 2*time.Second))
}

//suite:slow
func TestScalperOnBothSidesWithLatePositions(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		round     func(*ordinaryBot)
		roundTrip time.Duration
	}{
		"near":                  {(*ordinaryBot).scalpBothSides, 0},
		"distant":               {(*ordinaryBot).scalpBothSides, farAway},
		"distant at the market": {(*ordinaryBot).scalpAtTheMarket, farAway},
	} {
		t.Run(name, func(t *testing.T) {
			late := conditions{positionLag: 1500 * time.Millisecond, roundTrip: c.roundTrip}
			measureRefusals(t, twinMarketNamed(t, "binance-futures"), c.round, late)
		})
	}
}

// The positions can show any of these trades, depending on when Warder reads them.
//
//suite:slow
func TestEntryFollowsQuickTradesOnBothSides(t *testing.T) {
	atADistance(t, func(b *ordinaryBot) {
		b.account.SetPositionLag(1500 * time.Millisecond)
		for i := range time.Duration(20) {
			time.Sleep(time.Until(time.Now().Truncate(5 * time.Second).Add(15*time.Second + i*250*time.Millisecond)))
			for _, trade := range []struct {
				side       string
				hold, rest time.Duration // in milliseconds
			}{{engine.Buy, 2000, 2000}, {engine.Sell, 2000, 500}, {engine.Buy, 500, 500}, {engine.Sell, 500, 500}} {
				b.turnTo(trade.side, 800)
				b.poll(trade.hold * time.Millisecond)
				b.leave(trade.side)
				b.poll(trade.rest * time.Millisecond)
			}
		}
	})
}

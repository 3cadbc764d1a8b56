package bots_test

import (
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// timeOf returns how long a step takes in virtual time.
func timeOf(step func()) time.Duration {
	began := time.Now()
	step()
	return time.Since(began)
}

//suite:slow
func TestMarkedExitWaitsForNoReading(t *testing.T) {
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return inFutures(m) && at("gate", "bitget")(m) }, func(t *testing.T, w *twin) {
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Delay: time.Minute, For: time.Hour})
		time.Sleep(time.Minute)
		if took := timeOf(func() { w.mustPlace(stopping, w.Stop, w.sale(1)) }); took >= time.Second {
			t.Errorf("the stop took %s", took)
		}
	})
}

//suite:slow
func TestUnmarkedExitWaitsBrieflyForAPrice(t *testing.T) {
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return m.title == "binance-futures" }, func(t *testing.T, w *twin) {
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Prices, Delay: 2500 * time.Millisecond, For: time.Hour})
		for range 12 { // at different times of the node's polling
			time.Sleep(1700 * time.Millisecond)
			if took := timeOf(func() { w.mustPlace(exiting, unmarked(w.Exit), w.sale(0.08)) }); took > 1500*time.Millisecond {
				t.Errorf("the exit took %s", took)
			}
		}
	})
}

//suite:slow
func TestLostSaleIsNotOversoldAfterTheNodeWasStopped(t *testing.T) {
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return m.title == "binance-spot" }, func(_ *testing.T, w *twin) {
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected, Count: 1, For: time.Minute})
		w.sell(w.MarketExit, 0)
		time.Sleep(roundTime)
		w.sell(w.MarketExit, 0) // the same size, so a search could take it for the lost sale
		time.Sleep(roundTime)
		w.mustEnter()
		w.mustPlace(stopping, w.Stop, w.sale(1))
		time.Sleep(roundTime)
		w.node.stop()
		w.stub.Market().SetAssetPrice(w.instrument.Base, w.account.Price(w.instrument)*(1-stopLoss-0.002))
		time.Sleep(3 * time.Hour)
		w.node.start()
		time.Sleep(2 * time.Minute)
		w.mustEnter()
	})
}

func (w *twin) mustEnter() {
	w.t.Helper()
	w.amount, w.failures = 0, nil
	if w.enter(); w.amount == 0 {
		w.t.Fatal(w.failures)
	}
}

//suite:slow
func TestDelistedCoinsOfNoBotStopNoEntry(t *testing.T) {
	t.Parallel()
	for _, m := range loadTwinMarkets(t) {
		if m.title != "binance-spot" {
			continue
		}
		memnet.TestAt(t, noon, func(t *testing.T) {
			w := newTwin(t, m)
			w.tradeByHand(w.secondInstrument(), engine.Buy, 0.1)
			w.connectThrough(startVirtualNode(t, 1, w.stub), true)
			time.Sleep(roundTime)
			w.mustEnter()
			w.account.Delist(w.secondInstrument().Base)
			time.Sleep(2 * time.Minute)
			w.mustEnter()
		})
	}
}

// Kraken allows one lookup in a second, and a cancelled stop needs one if the owner has coins too.
func TestStopsMoveFasterThanTheRateLimitAllowsLookups(t *testing.T) {
	longFormOf(t, TestBotMovesItsStopDuringFaults)
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return m.title == "kraken-spot" }, func(_ *testing.T, w *twin) {
		w.giveCoins(5000)
		time.Sleep(time.Minute)
		for range 60 {
			w.cancel(w.Cancel, w.mustPlace(stopping, w.Stop, w.sale(1)).ID)
		}
	})
}

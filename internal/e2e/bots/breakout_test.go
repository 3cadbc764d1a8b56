package bots_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// breakOut moves its unfilled stop entries at each candle. It holds what they have opened for one candle.
func (b *ordinaryBot) breakOut() {
	b.awaitPosition()
	b.cancelAll()
	for side, share := range map[string]float64{engine.Buy: 0.98, engine.Sell: 1.02} { // it holds at most one side
		if qty := b.held(side); qty > 0 {
			b.submit(exiting, b.MarketExit, engine.Opposite(side), qty, share)
			b.awaitPosition()
		}
	}
	b.placeStopEntries()
	if len(b.breakoutSides()) == 0 { // the bot watches the price itself
		b.submit(entering, b.Entry, engine.Buy, b.lots(700), 1.001)
	}
	b.wait(15, 15, 60)
}

func (b *ordinaryBot) placeStopEntries() {
	for _, side := range b.breakoutSides() {
		b.submit(entering, b.stopEntry(), side, b.lots(700), map[string]float64{engine.Buy: 1.003, engine.Sell: 0.997}[side])
	}
}

// awaitPosition waits until the exchange shows whether the bot has a futures position. The bot acts on that, and not on its fills.
func (b *ordinaryBot) awaitPosition() {
	for b.isFutures() && (len(b.account.Positions()) == 0) != (b.account.Holding(b.instrument) == 0) {
		time.Sleep(time.Second)
	}
}

// breakoutSides returns the sides of the bot's stop entries. Except at Binance, the stops of markets.yaml wait only for a fall.
func (b *ordinaryBot) breakoutSides() []string {
	return slices.DeleteFunc([]string{engine.Buy, engine.Sell}, func(side string) bool {
		return side == engine.Buy && b.exchange.name != "binance" || side == engine.Sell && !b.isFutures()
	})
}

// stopEntry returns a stop that can open a position. At Binance, it trades at the market.
func (b *ordinaryBot) stopEntry() *call {
	stop := unmarked(b.Stop)
	if b.exchange.name != "binance" {
		return stop
	}
	params := maps.Clone(stop.Params.(map[string]any))
	params["type"] = map[bool]string{true: "STOP_MARKET", false: "STOP_LOSS"}[b.isFutures()]
	delete(params, "price")
	delete(params, "timeInForce")
	return &call{stop.At, params}
}

// Only a reading shows that a stop has fired, and at a distance that takes longer than an exit may wait.
//
//suite:slow
func TestStopEntriesStayWholeAfterOneHasFired(t *testing.T) {
	for _, move := range []float64{0.995, 1.005} {
		t.Run(fmt.Sprint(move), func(t *testing.T) {
			atADistance(t, func(b *ordinaryBot) {
				b.distance.roundTrip.Store(int64(500 * time.Millisecond))
				b.placeStopEntries()
				for candle := 15 * time.Second; candle < 20*time.Second; candle += time.Second { // so that some end during a reading
					time.Sleep(candle)
					b.movePrice(move)
					b.cancelAll()
					b.leave(engine.Buy)
					b.leave(engine.Sell)
					b.placeStopEntries()
				}
			})
		})
	}
}

func TestStopOfAPositionDoesNotWaitForASlowReading(t *testing.T) {
	atADistance(t, func(b *ordinaryBot) {
		b.placeStopEntries()
		b.awaitReading()
		endFault := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "openOrders", Delay: 5 * time.Second})
		b.movePrice(1.005)
		began := time.Now()
		stop := b.submit(stopping, unmarked(b.Stop), engine.Sell, b.held(engine.Buy), 0.97)
		if took := time.Since(began); !stop.ReduceOnly || took > 2*time.Second {
			b.t.Errorf("want a reduce-only stop within 2 s, got %+v after %s", stop, took)
		}
		endFault()
		time.Sleep(20 * time.Second) // virtual time stands still while a stopping node waits for a reading
	})
}

// Binance refuses an order whose timestamp is older than five seconds.
func TestStopOfAHiddenPositionArrivesInTime(t *testing.T) {
	atADistance(t, func(b *ordinaryBot) {
		b.placeStopEntries()
		b.awaitReading()
		b.account.SetPositionLag(10 * time.Second)
		endFault := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "openOrders", Delay: 7 * time.Second})
		b.movePrice(1.005)
		b.submit(stopping, unmarked(b.Stop), engine.Sell, b.held(engine.Buy), 0.97)
		endFault()
		time.Sleep(20 * time.Second)
	})
}

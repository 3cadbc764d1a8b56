package gateway

import (
	"testing"
	"time"

	"warder/internal/testkit/memnet"
)

// Before a bot can replace a stop on spot, Warder looks up the cancelled one. A bot that polls must not delay that by more than one step.
func TestReadingWaitsOneSecondAtKraken(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const poll, reading = "a POST api.kraken.com/0/private/Balance", "a POST api.kraken.com/0/private/QueryOrders reading"
		b := newBudgetTest(t)
		b.expectRoom(poll, 16)
		b.expectRoom(reading, 4)
		for range 30 {
			b.now = b.now.Add(time.Second)
			b.expectRoom(poll, 0)
			b.expectRoom(reading, 1)
		}
	})
}

func TestCounterThatRefillsSteadily(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const order, cancel = "a POST futures.kraken.com/derivatives/api/v3/sendorder", "a POST futures.kraken.com/derivatives/api/v3/cancelorder"
		b.expectRoom(order, 45) // of 50 in 10 seconds
		b.now = b.now.Add(time.Second)
		b.expectRoom(order, 5)

		for range 1000 {
			if err := b.spend(b.demand(cancel), b.now); err != nil {
				t.Fatal(err)
			}
		}
		b.now = b.now.Add(10 * time.Second)
		b.expectRoom(order, 45)
	})
}

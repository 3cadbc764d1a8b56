package bots_test

import (
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// withClientID returns a request of the twin's bot with a fixed client ID.
func (c *call) withClientID(id string) *call {
	return &call{At: c.At, Params: mapLeaves(c.Params, nil, func(_ []string, value any) any {
		if value == "$client_id" {
			return id
		}
		return value
	})}
}

// Coinbase answers a client ID that the account has used before with the earlier order, and places none. A bot can read the owner's IDs.
//
//suite:slow
func TestRepeatedClientIDClaimsNoEarlierOrder(t *testing.T) {
	t.Parallel()
	const qty = 0.012
	withSpotBot(t, at("coinbase"), false, func(t *testing.T, w *twin) {
		last := w.account.Price(w.instrument)
		_, err := w.account.Place(engine.Order{Instrument: w.instrument, Side: engine.Buy, Qty: qty, ClientID: "owners", FeeInQuote: true})
		must(t, err)
		time.Sleep(3 * time.Minute)
		reply := w.send(w.Entry.withClientID("owners"), w.newOrder(engine.Buy, qty, last))
		if !strings.Contains(reply.body, `"order_id":"1"`) {
			t.Fatalf("the purchase got %+v, want the owner's order", reply)
		}
		time.Sleep(roundTime)
		if sold, _ := w.place(exiting, w.MarketExit, w.newOrder(engine.Sell, qty, 0)); sold.ID != 0 {
			t.Fatalf("the bot has sold the owner's coins: %+v", sold)
		}

		// A bot that repeats its own order after a lost answer has one order, and may sell its coins.
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
		for range 2 {
			w.send(w.Entry.withClientID("bots"), w.newOrder(engine.Buy, qty/2, last))
		}
		time.Sleep(roundTime)
		if sold, reply := w.place(exiting, w.MarketExit, w.newOrder(engine.Sell, qty/2, 0)); sold.Status != engine.Filled {
			t.Errorf("the sale of the bot's coins got %+v", reply)
		}
	})
}

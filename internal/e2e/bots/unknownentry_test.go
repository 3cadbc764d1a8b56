package bots_test

import (
	"maps"
	"net/http"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

const mainMarkets = "^(binance|bybit|okx)-"

// withClientID returns a request that names its order by a client ID, and not by the exchange's ID.
func (w *twin) withClientID(c *call, id string) *call {
	params, name := maps.Clone(c.Params.(map[string]any)), byClientID[w.exchange.name].name
	if c != w.Entry && c != w.Exit && w.exchange.name == "binance" {
		name = "origClientOrderId"
	}
	maps.DeleteFunc(params, func(_ string, value any) bool { return value == "$id" })
	params[name] = id
	return &call{c.At, params}
}

func (b *ordinaryBot) sendByClientID(c *call, id string) {
	b.send(b.withClientID(c, id), order{Instrument: b.instrument})
}

// bidUnanswered sends a bid that needs most of the budget, and whose outcome the fault hides.
func (b *ordinaryBot) bidUnanswered(id string, fault stubexchange.Fault) {
	fault.Endpoints = stubexchange.Orders
	defer b.stub.AddFault(fault)()
	b.place(entering, b.withClientID(b.Entry, id), b.newOrder(engine.Buy, b.lots(700), 0.98*b.price()))
}

var unknownOutcomes = map[string]stubexchange.Fault{
	"answer lost": {Failure: stubexchange.AnswerLost},
	"503": {
		Error: &stubexchange.PublishedError{Response: stubexchange.Response{Status: http.StatusServiceUnavailable}}, Executes: true,
	},
}

//suite:slow
func TestAnswerSettlesAnEntryOfUnknownOutcome(t *testing.T) {
	for name, settle := range map[string]func(b *ordinaryBot, id string){
		"lookup and cancellation": func(b *ordinaryBot, id string) {
			b.sendByClientID(b.Find, id)
			b.sendByClientID(b.Cancel, id)
		},
		"lookup after its end": func(b *ordinaryBot, id string) {
			b.account.Cancel(engine.Filter{})
			b.sendByClientID(b.Find, id)
		},
		"cancellation": func(b *ordinaryBot, id string) {
			b.sendByClientID(b.Cancel, id)
			if b.exchange.name != "binance" { // only there does the cancellation state the fill
				b.sendByClientID(b.Find, id)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLimitedMarkets(t, mainMarkets, func(b *ordinaryBot) {
				for outcome, fault := range unknownOutcomes {
					for _, pause := range []time.Duration{0, 20 * time.Second} {
						id := "lost" + time.Now().Format("150405000")
						b.bidUnanswered(id, fault)
						if len(b.open()) != 1 {
							b.t.Fatalf("%s: the exchange lacks the bid: %q", outcome, b.failures)
						}
						time.Sleep(pause)
						settle(b, id)
						if b.bid(700, 0.98).ID == 0 {
							b.t.Fatalf("%s, settled after %s: %q", outcome, pause, b.refused)
						}
						b.cancelAll()
						b.awaitReading()
					}
				}
			})
		})
	}
}

// The order can still arrive, or the exchange can show it late.
//
//suite:slow
func TestOtherAnswersSettleNoEntryOfUnknownOutcome(t *testing.T) {
	const id = "reused"
	lose := func(b *ordinaryBot) { b.bidUnanswered(id, stubexchange.Fault{Failure: stubexchange.Disconnected}) }
	placeAndCancel := func(b *ordinaryBot) {
		b.submit(entering, b.withClientID(b.Entry, id), engine.Buy, b.lots(700), 0.98)
		b.cancelAll()
		b.awaitReading()
	}
	for name, steps := range map[string]func(*ordinaryBot){
		"not found": func(b *ordinaryBot) {
			b.bid(100, 0.9)
			lose(b)
		},
		"an earlier order with its client ID": func(b *ordinaryBot) {
			placeAndCancel(b)
			lose(b)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLimitedMarkets(t, mainMarkets, func(b *ordinaryBot) {
				steps(b)
				b.sendByClientID(b.Find, id)
				b.sendByClientID(b.Cancel, id)
				b.wantNoRoom(engine.Buy, 700)
			})
		})
	}
}

//suite:slow
func TestLaterOrderWithTheSameClientIDSettlesNoEntry(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"futures", func(b *ordinaryBot) {
		named := b.withClientID(b.Entry, "reused")
		end := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected})
		b.place(entering, named, b.newOrder(engine.Buy, b.lots(400), 0.98*b.price()))
		end()
		b.submit(entering, named, engine.Buy, b.lots(400), 0.98)
		b.cancelAll()
		b.awaitReading()
		b.sendByClientID(b.Find, "reused")
		b.wantNoRoom(engine.Buy, 700)
	})
}

//suite:slow
func TestLookupStatesTheFillOfAnEntryOfUnknownOutcome(t *testing.T) {
	inLimitedMarkets(t, mainMarkets, func(b *ordinaryBot) {
		b.account.SetPositionLag(1500 * time.Millisecond)
		end := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost})
		b.submit(entering, b.withClientID(b.Entry, "lost"), engine.Buy, b.lots(400), 1.001)
		end()
		b.sendByClientID(b.Find, "lost")
		b.wantNoRoom(engine.Buy, 700)
		b.awaitReading()
		b.bid(500, 0.98)
	})
}

// The bot has found the order's ID elsewhere, such as in a stream.
func TestLookupSettlesAFuturesEntryWithoutAClientID(t *testing.T) {
	inLimitedMarkets(t, "(binance|bybit|okx|gate|kucoin|bitget)-futures", func(b *ordinaryBot) {
		end := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost})
		lost := b.bid(400, 1.001)
		end()
		b.send(b.Find, order{Instrument: b.instrument, existing: lost})
		b.wantNoRoom(engine.Buy, 700)
		b.awaitReading()
		b.bid(500, 0.98)
	})
}

func TestAnOrderThatOverlapsALostEntrySettlesNothing(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"futures", func(b *ordinaryBot) {
		b.account.SetPositionLag(time.Minute)
		lost := b.newOrder(engine.Buy, b.lots(400), 1.001*b.price())
		end := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Delay: 9 * time.Second})
		var sending sync.WaitGroup
		sending.Go(func() { b.send(b.Entry, lost) })
		time.Sleep(time.Second)
		end()
		placed := b.bid(400, 0.96)
		b.cancelOrder(placed)
		sending.Wait()
		b.awaitReading()
		b.send(b.Find, order{Instrument: b.instrument, existing: placed})
		b.wantNoRoom(engine.Buy, 700)
	})
}

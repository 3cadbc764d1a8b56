package bots_test

import (
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// boundedMarkets are those in which Warder gives a market entry a limit price.
const boundedMarkets = "^(binance|bybit|okx|kraken|kucoin)-|^(bitget|gate)-futures"

// entrySides returns the sides on which an order without a position is an entry.
func (b *ordinaryBot) entrySides() []string {
	if b.isFutures() {
		return []string{engine.Buy, engine.Sell}
	}
	return []string{engine.Buy}
}

// becomeFlat closes the position with an order that says nothing of being an exit, and waits until Warder has read that.
func (b *ordinaryBot) becomeFlat(side string) engine.Order {
	exit := b.submit(exiting, unmarked(b.MarketExit), engine.Opposite(side), b.held(side), 1)
	b.awaitReading()
	return exit
}

//suite:slow
func TestMarketEntryIsNotFilledInAThinBook(t *testing.T) {
	inLimitedMarkets(t, boundedMarkets, func(b *ordinaryBot) {
		for _, side := range b.entrySides() {
			b.account.SetQuotes(0.2, 5)
			if o := b.submit(entering, unmarked(b.MarketExit), side, b.lots(500), 1); o.Filled > 0 || o.IsOpen() {
				b.t.Fatalf("in a thin book, the exchange has %+v", o)
			}
			b.account.SetQuotes(0.999, 1.001)
			b.awaitReading()
			b.submit(entering, unmarked(b.MarketExit), side, b.lots(500), 1)
			b.wantHeld(side, 500)

			b.account.SetQuotes(0.8, 1.2)
			if exit := b.becomeFlat(side); exit.Price != 0 || exit.Status != engine.Filled {
				b.t.Fatalf("the exit has got a bound: %+v", exit)
			}
		}
	})
}

// The price moves by more than the band's width after Warder has read the band.
//
//suite:slow
func TestBoundOfAMarketEntryKeepsToTheExchangesBand(t *testing.T) {
	inLimitedMarkets(t, boundedMarkets, func(b *ordinaryBot) {
		b.stub.SetRules(b.exchange.name, b.instrument, engine.Rules{Band: 0.01})
		for _, side := range slices.Repeat(b.entrySides(), 2) {
			b.submit(entering, unmarked(b.MarketExit), side, b.lots(500), 1)
			b.wantHeld(side, 500)
			b.movePrice(1.015)
			b.becomeFlat(side)
		}
	})
}

func TestAccountWithExactlyTheBudgetHasTheCashForTheBound(t *testing.T) {
	inLimitedMarkets(t, "^(binance|bybit|okx|kraken|kucoin)-spot", func(b *ordinaryBot) {
		b.account.SetBalance(b.instrument.Wallet, b.instrument.Quote, budget)
		b.submit(entering, b.MarketExit, engine.Buy, b.lots(945), 1) // the most that the limit admits is 952
		b.wantHeld(engine.Buy, 945)
	})
}

//suite:slow
func TestStopEntryGetsABoundAroundItsTrigger(t *testing.T) {
	inLimitedMarkets(t, "^(binance|bybit|okx|kucoin|bitget|gate)-futures|binance-spot", func(b *ordinaryBot) {
		spotStop := map[string]any{"symbol": "$symbol", "side": "BUY", "quantity": "$qty", "type": "STOP_LOSS", "stopPrice": "$stop"}
		stop, side, share := &call{"POST /api/v3/order", spotStop}, engine.Buy, 1.1
		if b.isFutures() {
			stop, side, share = b.MarketStop, engine.Sell, 0.9
		}
		o := b.submit(entering, stop, side, b.lots(400), share)
		if distance := math.Abs(o.Price/o.Trigger - 1); o.Status != engine.Waiting || distance < 0.002 || distance > 0.0501 {
			b.t.Fatalf("the exchange has %+v; %q", o, b.refused)
		}
		b.movePrice(share * share / (1 + (share-1)*0.99)) // just beyond the trigger
		b.wantHeld(side, 400)
	})
}

func TestMarketEntriesOfABatchGetBounds(t *testing.T) {
	inLimitedMarkets(t, "^(binance|bybit|okx|bitget|gate)-futures", func(b *ordinaryBot) {
		entry := batched{call: unmarked(b.MarketExit), order: b.newOrder(engine.Buy, b.lots(300), b.price())}
		_, reply := b.placeBatch(entry, entry)
		b.entries++
		orders := b.account.Orders(engine.Filter{})
		if len(orders) != 2 || slices.ContainsFunc(orders, func(o engine.Order) bool { return o.Price == 0 || o.Status != engine.Filled }) {
			b.t.Fatalf("the exchange has %+v, and the bot got %+v", orders, reply)
		}
	})
}

//suite:slow
func TestExitThatOvertakesAReversalMakesItCountAnew(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"futures", func(b *ordinaryBot) {
		b.distance.roundTrip.Store(int64(farAway))
		for _, delay := range []time.Duration{50, 200} {
			b.turnTo(engine.Buy, 900)
			b.awaitReading()
			b.overtakeReversal(900, delay*time.Millisecond)
			if short := b.instrument.Value(b.held(engine.Sell), b.price()); short > budget {
				b.t.Fatalf("with an exit after %d ms, the bot is short %.0f", delay, short)
			}
			if b.held(engine.Sell) > 0 {
				b.becomeFlat(engine.Sell)
			}
			b.awaitReading()
		}
	})
}

// overtakeReversal reverses a long position, and closes it with reduceOnly a moment later.
func (w *twin) overtakeReversal(dollars float64, delay time.Duration) {
	held, price := w.account.Holding(w.instrument), w.account.Price(w.instrument)
	more := roundQuantity(dollars/w.instrument.Value(1, price), w.instrument)
	var sending sync.WaitGroup
	sending.Go(func() { w.send(unmarked(w.MarketExit), w.newOrder(engine.Sell, held+more, price*0.98)) })
	time.Sleep(delay)
	w.send(w.MarketExit, w.newOrder(engine.Sell, held, price*0.98))
	sending.Wait()
}

//suite:slow
func TestExitThroughAnotherNodeMakesAReversalCountAnew(t *testing.T) {
	t.Parallel()
	memnet.TestAt(t, noon, func(t *testing.T) {
		b := newOrdinaryBot(t, twinMarketNamed(t, "binance-futures"))
		b.connectThrough(startVirtualNode(t, 2, b.distance), false)
		b.turnTo(engine.Buy, 900)
		time.Sleep(roundTime)

		second := b.node.configFor(b.node.botCertificate)
		second.Endpoints = []string{"https://" + b.node.members[1].Config.API.Advertise}
		first, other, forward := b.node.bot, b.node.dial(second), b.transport
		b.transport = func(r wire.Request) (*http.Response, error) {
			if b.node.bot = first; strings.Contains(r.URL+string(r.Body), "reduceOnly") {
				b.node.bot = other
			}
			return forward(r)
		}
		b.send(b.MarketExit, b.newOrder(engine.Sell, b.lots(50), b.price())) // connects that node to the exchange
		b.awaitReading()

		b.distance.roundTrip.Store(int64(farAway))
		b.overtakeReversal(900, 50*time.Millisecond)
		if short := b.instrument.Value(b.held(engine.Sell), b.price()); short > budget || b.held(engine.Buy) > 0 {
			t.Fatalf("the bot is short %.0f, and long %v", short, b.held(engine.Buy))
		}
	})
}

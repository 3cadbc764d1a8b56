package bots_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// boundedMarkets are those in which Warder can give a market entry a limit price.
const boundedMarkets = "^(binance|bingx|bitvavo|bybit|coinbase|cryptocom|kraken|kucoin|mexc|okx)-spot"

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

// fund leaves the account an amount of cash, and waits until Warder has confirmed that.
func (b *ordinaryBot) fund(cash float64) {
	b.account.SetBalance(b.instrument.Wallet, b.instrument.Quote, cash)
	b.poll(3 * time.Minute)
}

// withParams returns a request with further parameters.
func withParams(c *call, more map[string]any) *call {
	params := maps.Clone(c.Params.(map[string]any))
	maps.Copy(params, more)
	return &call{c.At, params}
}

// takeOffer buys at the market, and returns the order at the exchange. The order must be filled.
func (b *ordinaryBot) takeOffer(dollars float64) engine.Order {
	b.t.Helper()
	o := b.submit(entering, unmarked(b.MarketExit), engine.Buy, b.lots(dollars), 1)
	if o.Status != engine.Filled {
		b.t.Fatalf("of a market purchase for %v, the exchange has %+v; refused are %q", dollars, o, b.refused)
	}
	return o
}

// wantBoundInThinBook checks that a small market purchase is not filled at twenty times the last price.
func (b *ordinaryBot) wantBoundInThinBook(situation string) {
	b.t.Helper()
	b.account.SetQuotes(1, 20)
	defer b.account.SetQuotes(1, 1)
	if o := b.submit(entering, b.MarketExit, engine.Buy, b.lots(20), 1); o.Price == 0 || o.Filled > 0 {
		b.t.Fatalf("%s, the exchange has %+v; refused are %q", situation, o, b.refused)
	}
}

// withDefaultLosses gives the bot the loss limits of "bot add", and so a worst case of 1,560.50.
func (b *ordinaryBot) withDefaultLosses() {
	b.changeLimit(func(l *warderv1.TradingLimit) { l.MaxDailyLoss, l.MaxDrawdown = "200", "500" })
}

//suite:slow
func TestMarketEntryIsNotFilledInAThinBook(t *testing.T) {
	inLimitedMarkets(t, boundedMarkets, func(b *ordinaryBot) {
		b.wantBoundInThinBook("in a large account")
		b.awaitReading()
		b.takeOffer(500)
		b.account.SetQuotes(0.8, 1.2)
		if exit := b.becomeFlat(engine.Buy); exit.Price != 0 || exit.Status != engine.Filled {
			b.t.Fatalf("the exit has got a bound: %+v", exit)
		}
	})
}

// The price moves by more than the band's width after Warder has read the band.
//
//suite:slow
func TestBoundOfAMarketEntryKeepsToTheExchangesBand(t *testing.T) {
	inLimitedMarkets(t, boundedMarkets, func(b *ordinaryBot) {
		b.stub.SetRules(b.exchange.name, b.instrument, engine.Rules{Band: 0.01})
		for range 2 {
			b.takeOffer(500)
			b.movePrice(1.015)
			b.becomeFlat(engine.Buy)
		}
	})
}

//suite:slow
func TestMarketPurchaseInAnAccountWithTheBudgetIsNotChanged(t *testing.T) {
	inLimitedMarkets(t, boundedMarkets, func(b *ordinaryBot) {
		b.withDefaultLosses()
		b.fund(budget)
		wantUnchanged := func(dollars float64) {
			b.t.Helper()
			if o := b.takeOffer(dollars); o.Price != 0 {
				b.t.Fatalf("the exchange has %+v", o)
			}
		}
		wantUnchanged(990)
		b.becomeFlat(engine.Buy)
		b.submit(entering, b.Entry, engine.Buy, b.lots(600), 0.98) // its cash counts once, although it is both locked and ordered
		wantUnchanged(200)
		wantUnchanged(190)
	})
}

//suite:slow
func TestAccountIsSmallUpToTheWorstCase(t *testing.T) {
	inLimitedMarkets(t, "binance-spot", func(b *ordinaryBot) {
		b.withDefaultLosses()
		b.fund(1560.5)
		if o := b.takeOffer(20); o.Price != 0 {
			b.t.Fatalf("the exchange has %+v", o)
		}
		b.account.Deposit(b.instrument.Wallet, b.instrument.Quote, 1)
		b.wantBoundInThinBook("with one dollar more")
	})
}

//suite:slow
func TestMarketPurchaseKeepsItsBoundWhileTheAccountMayBeLarge(t *testing.T) {
	inLimitedMarkets(t, boundedMarkets, func(b *ordinaryBot) {
		wallet, cash := b.instrument.Wallet, b.instrument.Quote
		b.withDefaultLosses()
		b.fund(budget)
		b.takeOffer(20)

		b.account.Deposit(wallet, cash, 20*budget)
		b.wantBoundInThinBook("just after a deposit")

		other, err := b.account.Instrument(b.Market, b.Symbols[1])
		must(b.t, err)
		b.changeLimit(func(l *warderv1.TradingLimit) { l.Symbols = b.Symbols[:1] })
		price := b.account.Price(other) / 2
		owners := b.account.Rest(engine.Order{Instrument: other, Side: engine.Buy, Qty: 20 * budget / price, Price: price, LocksFunds: true})
		b.poll(3 * time.Minute)
		b.wantBoundInThinBook("while the owner's order locks the deposit")
		b.account.Cancel(engine.Filter{ID: owners.ID})
		b.poll(3 * time.Minute)

		b.fund(budget)
		if o := b.takeOffer(20); o.Price != 0 {
			b.t.Fatalf("after the withdrawal, the exchange has %+v", o)
		}
		b.failOwnReads()
		b.wantBoundInThinBook("while Warder cannot read the balances")
	})
}

// The account begins with 100 more than the worst case, and stays as large by that measure while the bot buys and loses.
//
//suite:slow
func TestCoinsAndLossesCountTowardsTheAccount(t *testing.T) {
	inLimitedMarkets(t, boundedMarkets, func(b *ordinaryBot) {
		b.withDefaultLosses()
		b.fund(1660)
		b.takeOffer(900)
		b.poll(70 * time.Minute) // Warder forgets the highest cash after an hour
		b.wantBoundInThinBook("beside coins worth 900")
		b.account.SetQuotes(0.8, 1)
		b.becomeFlat(engine.Buy)
		b.wantBoundInThinBook("after a loss of 180")
	})
}

// The owner's order locks all cash but the budget, and the exchange locks the cash for a limit order at its price.
//
//suite:slow
func TestBoundNeedsNoMoreThanTheFreeCash(t *testing.T) {
	inLimitedMarkets(t, boundedMarkets, func(b *ordinaryBot) {
		other, err := b.account.Instrument(b.Market, b.Symbols[1])
		must(b.t, err)
		b.withDefaultLosses()
		b.changeLimit(func(l *warderv1.TradingLimit) { l.Symbols = b.Symbols[:1] })
		price := b.account.Price(other) / 2
		b.account.Rest(engine.Order{Instrument: other, Side: engine.Buy, Qty: 20 * budget / price, Price: price, LocksFunds: true})
		b.fund(21 * budget)
		b.account.SetQuotes(1, 1.002)
		if o := b.takeOffer(990); o.Price == 0 {
			b.t.Fatalf("the exchange has %+v", o)
		}
	})
}

//suite:slow
func TestFillWithinTheBoundHaltsNothing(t *testing.T) {
	inLimitedMarkets(t, "^(binance|bybit|okx|kraken|kucoin)-", func(b *ordinaryBot) {
		b.account.SetQuotes(1, 1.04)
		tooLarge := b.newOrder(engine.Buy, b.lots(1100), b.price()) // one contract more at OKX
		if o, reply := b.place(entering, unmarked(b.MarketExit), tooLarge); o.ID != 0 || !strings.Contains(reply.body, "at most 1000") {
			b.t.Fatalf("a purchase above the budget got %+v", reply)
		}
		b.takeOffer(990)
		b.awaitReading()
		b.becomeFlat(engine.Buy)
		b.takeOffer(990)
	})
}

//suite:slow
func TestBotsOwnBoundWinsIfItIsStricter(t *testing.T) {
	type ownBound struct {
		params map[string]any
		want   float64 // the limit price at a last price of 10,000, or 0 for a market order
	}
	cases := map[string][]ownBound{
		"bybit": {
			{map[string]any{"slippageToleranceType": "Percent", "slippageTolerance": "0.1"}, 10010},
			{map[string]any{"slippageToleranceType": "TickSize", "slippageTolerance": "50"}, 10005},
			{map[string]any{"slippageToleranceType": "Percent", "slippageTolerance": "10"}, 10500},
		},
		"okx": {{map[string]any{"slippagePct": "0.002"}, 10020}, {map[string]any{"slippagePct": "0"}, 10500}},
		"binance": {
			{map[string]any{"quoteNotionalLimit": "101"}, 0},
			{map[string]any{"quoteNotionalLimit": "200"}, 10500},
		},
	}
	inLimitedMarkets(t, "^(binance|bybit|okx)-spot", func(b *ordinaryBot) {
		for _, c := range cases[b.exchange.name] {
			o := b.submit(entering, withParams(b.MarketExit, c.params), engine.Buy, b.lots(100), 1)
			if o.Status != engine.Filled || o.Price != c.want {
				b.t.Errorf("with %v, the exchange has %+v, want the price %v; refused are %q", c.params, o, c.want, b.refused)
			}
		}
	})
}

// The order waits for its trigger, so the account may be larger by then.
//
//suite:slow
func TestStopPurchaseGetsABoundAroundItsTrigger(t *testing.T) {
	inLimitedMarkets(t, "binance-spot", func(b *ordinaryBot) {
		b.fund(budget)
		stop := withParams(b.MarketExit, map[string]any{"type": "STOP_LOSS", "stopPrice": "$stop"})
		o := b.submit(entering, stop, engine.Buy, b.lots(400), 1.1)
		if distance := o.Price/o.Trigger - 1; o.Status != engine.Waiting || distance < 0.049 || distance > 0.0501 {
			b.t.Fatalf("the exchange has %+v; %q", o, b.refused)
		}
		b.movePrice(1.101)
		b.wantHeld(engine.Buy, 400)
	})
}

//suite:slow
func TestFuturesEntriesGetNoBound(t *testing.T) {
	inLimitedMarkets(t, "^(binance|bybit|okx|kucoin|bitget|gate)-futures", func(b *ordinaryBot) {
		b.stub.SetRules(b.exchange.name, b.instrument, engine.Rules{Band: 0.01})
		b.account.SetQuotes(0.992, 1.008)
		if o := b.takeOffer(400); o.Price != 0 {
			b.t.Fatalf("the exchange has %+v", o)
		}
		b.becomeFlat(engine.Buy)

		smallest := b.lots(400) // at a lower limit price, it would be below the minimum
		b.stub.SetRules(b.exchange.name, b.instrument, engine.Rules{MinValue: b.instrument.Value(smallest, b.price())})
		b.submit(entering, unmarked(b.MarketExit), engine.Sell, smallest, 1)
		b.wantHeld(engine.Sell, 400)
		b.becomeFlat(engine.Sell)

		b.stub.SetRules(b.exchange.name, b.instrument, engine.Rules{Band: 0.01})
		if o := b.submit(entering, b.MarketStop, engine.Sell, b.lots(400), 0.9); o.Price != 0 {
			b.t.Fatalf("the exchange has %+v", o)
		}
		b.movePrice(0.9 * 0.992)
		b.wantHeld(engine.Sell, 400)
	})
}

func TestMarketPurchasesOfABatchGetBounds(t *testing.T) {
	t.Parallel()
	withSpotBot(t, at("bybit", "okx"), false, func(t *testing.T, w *twin) {
		entry := batched{call: w.MarketExit, order: w.bid(300, 0)}
		_, reply := w.placeBatch(entry, entry)
		orders := w.account.Orders(engine.Filter{})
		if len(orders) != 2 || slices.ContainsFunc(orders, func(o engine.Order) bool { return o.Price == 0 || o.Status != engine.Filled }) {
			t.Fatalf("the exchange has %+v, and the bot got %+v", orders, reply)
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

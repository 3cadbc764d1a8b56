package bots_test

import (
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/trading/risk/ledger"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/keystore/kv"
)

// unclearErrors has, for each market, an error with the status 400 after which the order may exist.
var unclearErrors = map[string]map[string]any{
	"okx-spot":     {"code": "50004", "msg": "API endpoint request timeout", "data": []any{}},
	"binance-spot": {"code": -1006, "msg": "An unexpected response was received from the message bus. Execution status unknown."},
}

func (b *ordinaryBot) buyWithUnclearAnswer(isExecuted bool) {
	unclear := &stubexchange.PublishedError{Response: stubexchange.Response{Status: http.StatusBadRequest, Body: unclearErrors[b.title]}}
	defer b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: unclear, Executes: isExecuted})()
	b.bid(900, 1.001)
}

//suite:slow
func TestPurchaseWithAnUnclearAnswerCountsByItsClientID(t *testing.T) {
	for title := range unclearErrors {
		t.Run(title, func(t *testing.T) {
			inEveryRun(t, title, func(b *ordinaryBot) {
				b.limitLoss(false)
				b.buyWithUnclearAnswer(true)
				b.poll(90 * time.Second)
				b.movePrice(0.7)
				b.poll(time.Minute)
				if account, _ := b.ledgerOfBot(); math.Abs(parseNumber(account.GetLoss())-272) > 8 {
					b.t.Fatalf("want a loss of about 272, got %v", account)
				}
				b.wantHalts(1)
			})
		})
	}
}

//suite:slow
func TestUnclearAnswerGivesABotNoPurchaseOfTheOwner(t *testing.T) {
	inEveryRun(t, "binance-spot", func(b *ordinaryBot) {
		b.buyWithUnclearAnswer(false)
		b.tradeByHand(b.instrument, engine.Buy, b.lots(900))
		b.poll(4 * time.Minute)
		account, _ := b.ledgerOfBot()
		for _, coins := range account.GetCoins() {
			if parseNumber(coins.GetQuantity()) > 0 {
				b.t.Fatalf("the bot has got %v", coins)
			}
		}
	})
}

// The purchase gets no client ID at Bitget, so Warder cannot tell it from one of the owner's.
//
//suite:slow
func TestUnconfirmedCoinsCountWhenTheyLose(t *testing.T) {
	const margin = 900 - 900/1.05 // the order could have been one at the market
	inEveryRun(t, "bitget-spot", func(b *ordinaryBot) {
		b.changeLimit(func(l *warderv1.TradingLimit) { l.MaxDailyLoss = "200" })
		b.buyWithUnclearAnswer(true)
		b.poll(4 * time.Minute)
		for _, c := range []struct {
			move, loss float64
			halts      int
		}{{1.2, 0, 0}, {0.9 / 1.2, 90 - margin, 0}, {0.7 / 0.9, 270 - margin, 1}} {
			b.movePrice(c.move)
			b.poll(time.Minute)
			account, _ := b.ledgerOfBot()
			isUnconfirmed := len(account.GetCoins()) == 1 && account.GetCoins()[0].GetUnconfirmedValue() != ""
			if !isUnconfirmed || math.Abs(parseNumber(account.GetLoss())-c.loss) > 8 {
				b.t.Fatalf("want unconfirmed coins, and a loss of about %v; got %v", c.loss, account)
			}
			b.wantHalts(c.halts)
		}
	})
}

// backUpBook returns a function that restores the account's present record, as "warder operator restore" does.
func (b *ordinaryBot) backUpBook() (restore func()) {
	key := kv.K("trading-account", namespace, "bot")
	var backup []byte
	must(b.t, b.node.members[0].core.Load().DB.View(b.t.Context(), func(tx *kv.Tx) (err error) {
		backup, _, err = tx.Get(key)
		return err
	}))
	return func() {
		must(b.t, b.node.members[0].core.Load().DB.Update(b.t.Context(), func(tx *kv.Tx) error {
			tx.Put(key, backup)
			return ledger.NoteRestore(tx, time.Now())
		}))
		b.node.stop()
		b.node.start()
		time.Sleep(roundTime)
	}
}

func (b *ordinaryBot) assign(qty float64) error {
	_, err := b.node.owner.Risk.AssignCoins(b.t.Context(), &warderv1.AssignCoinsRequest{
		Namespace: namespace, Name: "bot", Identity: botIdentity(), Symbol: b.Symbols[0], Quantity: fmt.Sprint(qty),
	})
	return err
}

func TestEntriesWaitForTheOwnerOfAPurchaseSinceTheBackup(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		b.awaitReading()
		restore := b.backUpBook()
		b.bid(900, 1.001)
		b.poll(time.Minute)
		restore()

		const step = "warder limit assign trading/bot"
		b.wantRefused(b.send(b.Entry, b.newOrder(engine.Buy, b.lots(900), b.price())), step)
		b.poll(90 * time.Second)
		b.wantMessagesWith(1, step)
		b.node.closingOperator().expect(&warderv1.ClosePositionsRequest{Scope: scopeOfBot(), DryRun: true}, false, step)
		b.wantFailedCheck(step)
		account, err := b.node.owner.Risk.GetAccount(b.t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: "bot"})
		if len(account.GetUnassignedSymbols()) != 1 {
			b.t.Errorf("bot remove would delete the key: %v, %v", account, err)
		}
		must(b.t, b.assign(b.held(engine.Buy)))
		b.awaitReading()
		b.wantNoRoom(engine.Buy, 900)
		b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99)
		b.bid(900, 1.001)
	})
}

func (b *ordinaryBot) wantFailedCheck(text string) {
	b.t.Helper()
	checks := client.Service(b.node.owner, warderv1connect.NewBotCheckServiceClient)
	reply, err := checks.CheckBot(b.t.Context(), &warderv1.CheckBotRequest{Namespace: namespace, Name: "bot", Identity: botIdentity()})
	must(b.t, err)
	if !slices.ContainsFunc(reply.GetItems(), func(i *warderv1.CheckItem) bool {
		return i.GetResult() == warderv1.CheckResult_CHECK_RESULT_FAILED && strings.Contains(i.GetDetail(), text)
	}) {
		b.t.Errorf("want a failure with %q, got %v", text, reply)
	}
}

//suite:slow
func TestRestoreKeepsAnUnknownStopAndWaitsForAnUnknownBid(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		b.awaitReading()
		restore := b.backUpBook()
		stop, bid := b.buyWithStop(), b.bid(500, 0.97)
		b.poll(time.Minute)
		restore()
		b.poll(time.Minute)

		b.wantRefused(b.tryToCancelStop(stop), "could not be replaced")
		must(b.t, b.assign(b.held(engine.Buy)))
		b.poll(5 * time.Minute)
		b.wantRefused(b.send(b.Entry, b.newOrder(engine.Buy, b.lots(500), b.price())), "cancel a bid")
		b.cancelOrder(bid)
		must(b.t, b.assign(b.held(engine.Buy)))
		b.awaitReading()
		b.bid(500, 1.001)
	})
}

func TestNoMoreCoinsAreAssignedThanTheAccountHas(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		if err := b.assign(9.99); err == nil || !strings.Contains(err.Error(), "the account has only") {
			b.t.Errorf("got %v", err)
		}
		b.bid(900, 1.001)
	})
}

//suite:slow
func TestRestoreHaltsADedicatedAccountThatHasTradedSince(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		b.changeLimit(func(l *warderv1.TradingLimit) { l.DedicatedAccount, l.MaxDrawdown = true, "500" })
		b.awaitReading()
		restore := b.backUpBook()
		b.bid(400, 1.001)
		b.poll(time.Minute)
		restore()
		b.poll(time.Minute)

		b.wantRefused(b.send(b.Entry, b.newOrder(engine.Buy, b.lots(100), b.price())), "since the restored backup")
		b.submit(exiting, b.MarketExit, engine.Sell, b.lots(200), 0.99)
	})
}

func TestEntriesGoOnAfterARestoreWithoutLaterPurchases(t *testing.T) {
	longFormOf(t, TestEntriesWaitForTheOwnerOfAPurchaseSinceTheBackup)
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		b.bid(400, 1.001)
		b.awaitReading()
		b.backUpBook()()
		b.bid(200, 1.001)
		b.poll(4 * time.Minute)
		b.bid(200, 1.001)
	})
}

func TestAssignmentWaitsForTheFillsOfOpenOrders(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		failReads := func() (end func()) {
			return b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})
		}
		b.tradeByHand(b.instrument, engine.Buy, b.lots(200))
		must(b.t, b.assign(b.lots(100)))
		end := failReads()
		must(b.t, b.assign(0)) // the bot has no order
		end()
		b.awaitReading()

		b.bid(200, 0.9)
		end = failReads()
		if err := b.assign(0); err == nil || !strings.Contains(err.Error(), "try again") {
			b.t.Fatalf(`got %v, want "try again"`, err)
		}
		end()
		b.awaitReading()
		must(b.t, b.assign(0))
	})
}

//suite:slow
func TestGridGoesOnAfterAWickHasFilledAllItsOrders(t *testing.T) {
	const levels = 40
	inEveryRun(t, "binance-spot", func(b *ordinaryBot) {
		b.changeLimit(func(l *warderv1.TradingLimit) { l.MaxPosition = "4000" })
		placeBids := func() {
			for i := range levels {
				b.bid(48, 0.99-0.0005*float64(i))
			}
		}
		b.bid(980, 1.001)
		b.bid(980, 1.001)
		placeBids()
		for i := range levels {
			b.submit(exiting, b.Exit, engine.Sell, b.lots(48), 1.01+0.0005*float64(i))
		}
		b.distance.roundTrip.Store(int64(200 * time.Millisecond))
		b.poll(30 * time.Second)
		b.movePrice(0.96)
		b.movePrice(1.08)
		b.movePrice(b.usualPrice / b.price())
		if open := b.open(); len(open) > 0 {
			b.t.Fatalf("the wick has left %d orders", len(open))
		}
		if placeBids(); len(b.refused) > 2 {
			b.t.Fatalf("%d orders were refused, such as %s", len(b.refused), b.refused[0])
		}
		b.wantWaitsUpTo(4 * time.Second) // with ccxt's recvWindow, a longer wait ends with "try again"
	})
}

// lengthenHistory adds more ended orders than Kraken's rate limit lets Warder read at once.
func (w *twin) lengthenHistory() {
	for range 2000 {
		w.account.Cancel(engine.Filter{ID: w.account.Rest(engine.Order{Instrument: w.instrument, Side: engine.Buy, Qty: 1, Price: 1}).ID})
	}
}

//suite:slow
func TestLostOrdersInABusyAccountDoNotBlockClosing(t *testing.T) {
	forClosingMarkets(t, titled("kraken-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 4})
		for range 4 {
			w.bidBelowTheMarket(0.0002)
		}
		w.account.Cancel(engine.Filter{Match: func(o engine.Order) bool { return o.Qty == 0.0002 }})
		w.lengthenHistory()
		time.Sleep(10 * time.Minute)

		reply, err := c.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()})
		must(t, err)
		if !strings.Contains(reply.String(), "limit assign") {
			t.Errorf("the result does not ask the owner about the lost orders: %v", reply)
		}
		if left := w.account.Holding(w.instrument) - ownersCoins; math.Abs(left) > c.stop.Qty/100 {
			t.Errorf("closing has left %g: %v", left, reply)
		}
	})
}

//suite:slow
func TestCloseFindsTheFillsOfOldBidsInABusyAccount(t *testing.T) {
	forClosingMarkets(t, titled("kraken-spot"), func(t *testing.T, w *twin) {
		w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, ownersCoins)
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		time.Sleep(roundTime)
		for range 8 {
			w.bidBelowTheMarket(0.001)
		}
		w.lengthenHistory()
		w.movePrice(0.96)
		if held := w.account.Holding(w.instrument) - ownersCoins; held < 0.0079 {
			t.Fatalf("the bids have bought only %g", held)
		}
		time.Sleep(time.Minute)
		w.node.closingOperator().close(scopeOfBot(), true)
		if left := w.account.Holding(w.instrument) - ownersCoins; math.Abs(left) > 1e-6 {
			t.Errorf("closing has left %g", left)
		}
	})
}

func TestRefusedAmendmentOfTheOwnersBidNamesTheReason(t *testing.T) {
	inEveryRun(t, "okx-spot", func(b *ordinaryBot) {
		smaller := b.newOrder(engine.Buy, b.lots(200), 0.98*b.price())
		smaller.existing = b.account.Rest(engine.Order{Instrument: b.instrument, Side: engine.Buy, Qty: b.lots(400), Price: smaller.price})
		b.wantRefused(b.send(b.Amend, smaller), "cancel the order, and place a new one")
	})
}

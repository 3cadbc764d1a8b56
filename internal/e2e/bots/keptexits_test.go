package bots_test

import (
	"cmp"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// inEveryRun is inLimitedMarkets for a case that needs another exchange than Binance, also with -short.
func inEveryRun(t *testing.T, title string, test func(*ordinaryBot)) {
	t.Parallel()
	withOrdinaryBot(t, twinMarketNamed(t, title), func(b *ordinaryBot) {
		b.movePrice(0.2)
		b.usualPrice = b.price()
		test(b)
	})
}

// titlesWithStops returns a pattern for the markets that have stop orders.
func titlesWithStops(t *testing.T) string {
	var titles []string
	for _, m := range loadTwinMarkets(t) {
		if hasStops(m) {
			titles = append(titles, m.title)
		}
	}
	return "^(" + strings.Join(titles, "|") + ")$"
}

func (b *ordinaryBot) haltFully() {
	_, err := b.node.owner.Risk.HaltTrading(b.t.Context(), &warderv1.HaltTradingRequest{Scope: scopeOfBot(), Reason: "test"})
	must(b.t, err)
}

// buyWithStop opens a position of 400 with its stop.
func (b *ordinaryBot) buyWithStop() (stop engine.Order) {
	b.bid(400, 1.001)
	return b.submit(stopping, b.Stop, engine.Sell, b.held(engine.Buy), 0.96)
}

func (b *ordinaryBot) tryToCancelStop(stop engine.Order) botReply {
	return b.send(cmp.Or(b.CancelStop, b.Cancel), order{Instrument: b.instrument, existing: stop})
}

func (b *ordinaryBot) wantRefused(reply botReply, text string) {
	b.t.Helper()
	if reply.outcome != gateway.Refused || !strings.Contains(reply.body, text) {
		b.t.Fatalf("got %+v, want a refusal with %q", reply, text)
	}
}

//suite:slow
func TestFullHaltKeepsTheStopOfAPosition(t *testing.T) {
	inLimitedMarkets(t, titlesWithStops(t), func(b *ordinaryBot) {
		bid := b.bid(200, 0.97)
		stop := b.buyWithStop()
		b.haltFully()
		b.wantRefused(b.tryToCancelStop(stop), "could not be replaced")
		b.cancelOrder(bid)
		b.poll(2 * time.Minute)
		if open := b.open(); len(open) != 1 || open[0].ID != stop.ID {
			b.t.Fatalf("want only the stop, got %+v", open)
		}
		b.node.closingOperator().close(scopeOfBot(), true)
		b.poll(2 * time.Minute)
		if open := b.open(); len(open) > 0 || b.held(engine.Buy) > 0 {
			b.t.Fatalf("closing has left %v, and the orders %+v", b.held(engine.Buy), open)
		}
		b.node.closingOperator().expectLostStop()
	})
}

func TestFullHaltLetsABotCancelAStopWithoutAPosition(t *testing.T) {
	longFormOf(t, TestFullHaltKeepsTheStopOfAPosition)
	inLimitedMarkets(t, mainMarkets+"futures", func(b *ordinaryBot) {
		entry := b.submit(entering, b.stopEntry(), engine.Buy, b.lots(400), 1.02)
		b.haltFully()
		b.cancelOrder(entry)
		b.poll(2 * time.Minute)
		b.node.closingOperator().expectLostStop()
	})
}

func TestFullHaltLetsABotCancelAStopThatAddsToItsPosition(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"futures$", func(b *ordinaryBot) {
		b.bid(300, 1.001)
		b.submit(entering, b.stopEntry(), engine.Sell, b.held(engine.Buy), 0.96)
		entry := b.submit(entering, b.stopEntry(), engine.Buy, b.lots(200), 1.02)
		b.haltFully()
		b.cancelOrder(entry)
	})
}

//suite:slow
func TestOwnerHearsOfAStopThatEndsUnderAFullHalt(t *testing.T) {
	for name, c := range map[string]struct {
		end   func(*ordinaryBot)
		alert []string
	}{
		"cancelled": {func(b *ordinaryBot) { b.account.Cancel(engine.Filter{}) }, []string{"has lost its stop", "--exits-only"}},
		"fired":     {func(b *ordinaryBot) { b.movePrice(0.958) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			inLimitedMarkets(t, mainMarkets, func(b *ordinaryBot) {
				b.buyWithStop()
				b.haltFully()
				c.end(b)
				b.poll(90 * time.Second)
				b.node.closingOperator().expectLostStop(c.alert...)
			})
		})
	}
}

//suite:slow
func TestDedicatedAccountThatCannotBorrowNeedsNoProofOfASale(t *testing.T) {
	unavailable := &stubexchange.PublishedError{Response: stubexchange.Response{Status: http.StatusServiceUnavailable}}
	failTwoSales := func(b *ordinaryBot) {
		defer b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: unavailable})()
		for range 2 {
			b.send(b.MarketExit, b.newOrder(engine.Sell, b.held(engine.Buy), b.price()))
		}
	}
	for name, c := range map[string]struct {
		canBorrow string
		hinder    func(*ordinaryBot)
		passes    bool
	}{
		"lost sales":              {"false", failTwoSales, true},
		"lost sales, with a loan": {"true", failTwoSales, false},
		"resting trigger": {"false", func(b *ordinaryBot) {
			b.submit(stopping, triggerOrderAtOKX(b.Stop), engine.Sell, b.held(engine.Buy), 0.96)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			inEveryRun(t, "okx-spot", func(b *ordinaryBot) {
				b.account.Set("autoLoan", c.canBorrow)
				b.giveCoins(0)
				b.changeLimit(func(l *warderv1.TradingLimit) { l.DedicatedAccount = true })
				b.bid(900, 1.001)
				b.poll(time.Minute)
				c.hinder(b)
				if placed := b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99); (placed.ID != 0) != c.passes {
					b.t.Fatalf("got the sale %+v, and the refusals %q", placed, b.refused)
				}
			})
		})
	}
}

// triggerOrderAtOKX returns a stop-loss order in the form that ccxt sends for triggerPrice.
func triggerOrderAtOKX(stop *call) *call {
	params := maps.Clone(stop.Params.(map[string]any))
	params["ordType"], params["triggerPx"], params["orderPx"] = "trigger", params["slTriggerPx"], params["slOrdPx"]
	delete(params, "slTriggerPx")
	delete(params, "slOrdPx")
	return &call{stop.At, params}
}

func TestRefusedTriggerOrderNamesAStopThatPasses(t *testing.T) {
	inEveryRun(t, "okx-futures", func(b *ordinaryBot) {
		b.bid(400, 1.001)
		b.haltEntries()
		b.submit(stopping, triggerOrderAtOKX(b.Stop), engine.Sell, b.held(engine.Buy), 0.96)
		if len(b.refused) != 1 || !strings.Contains(b.refused[0], "stopLossPrice") || strings.Contains(b.refused[0], "flag reduceOnly") {
			b.t.Fatalf("got the refusals %q", b.refused)
		}
		if b.submit(stopping, b.Stop, engine.Sell, b.held(engine.Buy), 0.96).ID == 0 {
			b.t.Fatal(b.refused)
		}
	})
}

func (b *ordinaryBot) dropFirstSymbol() {
	others := b.Symbols[1:]
	if len(others) == 0 { // a limit without symbols would allow all of them
		others = []string{"MSFT"}
	}
	b.changeLimit(func(l *warderv1.TradingLimit) { l.Symbols = others })
}

func (b *ordinaryBot) tryToSell(dollars float64) botReply {
	return b.send(b.MarketExit, b.newOrder(engine.Sell, b.lots(dollars), 0.99*b.price()))
}

//suite:slow
func TestPositionKeepsItsExitWhenItsSymbolLeavesTheLimit(t *testing.T) {
	inLimitedMarkets(t, "", func(b *ordinaryBot) {
		b.bid(400, 1.001)
		b.dropFirstSymbol()
		b.wantNoRoom(engine.Buy, 100)
		b.poll(4 * time.Minute)
		if b.Stop != nil {
			b.cancelOrder(b.submit(stopping, b.Stop, engine.Sell, b.held(engine.Buy), 0.96))
		}
		b.wantRefused(b.send(b.Exit, b.newOrder(engine.Sell, b.held(engine.Buy), 0.8*b.price())), "worse than the market")
		b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99)
		b.poll(2 * time.Minute)

		b.tradeByHand(b.instrument, engine.Buy, b.lots(300))
		b.wantRefused(b.tryToSell(200), "is not allowed")
	})
}

func TestEndingMarketOrdersNeedsAConfirmationWhileAPositionIsOpen(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		b.buyWithStop()
		stored, err := b.node.owner.Risk.GetLimit(b.t.Context(), &warderv1.GetLimitRequest{Namespace: namespace, Name: "bot"})
		must(b.t, err)
		stored.GetLimit().NoMarketOrders = true
		_, err = b.node.owner.Risk.SetLimit(b.t.Context(), &warderv1.SetLimitRequest{Limit: stored.GetLimit(), KeepExits: true})
		if err == nil || !strings.Contains(err.Error(), "stop-market orders of the open position") {
			b.t.Errorf("got %v", err)
		}
	})
}

func TestCloseTakesAPositionWhoseSymbolHasLeftTheLimit(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"futures$", func(b *ordinaryBot) {
		b.buyWithStop()
		b.dropFirstSymbol()
		b.node.closingOperator().close(scopeOfBot(), true)
		if open := b.open(); len(open) > 0 || b.held(engine.Buy) > 0 {
			b.t.Fatalf("closing has left %v, and the orders %+v", b.held(engine.Buy), open)
		}
	})
}

func TestExitOutsideTheLimitLeavesWhatTheOwnerHasAdded(t *testing.T) {
	longFormOf(t, TestPositionKeepsItsExitWhenItsSymbolLeavesTheLimit)
	inLimitedMarkets(t, mainMarkets, func(b *ordinaryBot) {
		b.changeLimit(func(l *warderv1.TradingLimit) { l.DedicatedAccount = !b.isFutures() })
		b.bid(400, 1.001)
		b.awaitReading()
		b.dropFirstSymbol()
		b.tradeByHand(b.instrument, engine.Buy, b.lots(2000))
		b.poll(time.Minute)
		b.wantRefused(b.tryToSell(2000), "is not allowed")
	})
}

//suite:slow
func TestOwnersPositionGetsNoStopThatALossHaltHasCancelled(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"futures", func(b *ordinaryBot) {
		b.haltForLoss(func() {
			b.submit(entering, b.stopEntry(), engine.Sell, b.lots(400), 0.8)
			b.submit(entering, b.stopEntry(), engine.Buy, b.lots(400), 1.1)
		})
		for i := 0; i < 120 && len(b.open()) > 0; i++ {
			time.Sleep(time.Second)
		}
		b.tradeByHand(b.instrument, engine.Buy, b.lots(400))
		time.Sleep(3 * time.Minute)
		if open := b.open(); len(open) > 0 {
			b.t.Fatalf("the owner's position has got the orders %+v", open)
		}
		b.node.closingOperator().expectLostStop()
	})
}

//suite:short
func TestLookupFreesTheCoinsOfALostExitWithoutQuorum(t *testing.T) {
	longFormOf(t, TestAnswerSettlesAnEntryOfUnknownOutcome)
	for name, c := range map[string]struct {
		failure stubexchange.Failure
		passes  bool
	}{"it has ended": {stubexchange.AnswerLost, true}, "not found": {stubexchange.Disconnected, false}} {
		t.Run(name, func(t *testing.T) {
			forClosingMarkets(t, titled("binance-spot", "bybit-spot", "okx-spot"), func(t *testing.T, w *twin) {
				w.giveCoins(5000)
				w.connectThrough(startVirtualNode(t, 3, w.stub), false)
				b := &ordinaryBot{twin: w, usualPrice: w.account.Price(w.instrument), distance: &distantExchange{}}
				owners := b.held(engine.Buy)
				b.bid(900, 1.001)
				b.awaitReading()
				coins := roundQuantity(0.99*(b.held(engine.Buy)-owners), b.instrument)
				b.node.loseQuorum()

				end := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: c.failure})
				b.send(b.withClientID(b.Exit, "lost"), b.newOrder(engine.Sell, coins, 1.02*b.price()))
				end()
				b.sendByClientID(b.Cancel, "lost")
				b.sendByClientID(b.Find, "lost")
				if placed := b.submit(exiting, b.MarketExit, engine.Sell, coins, 0.99); (placed.ID != 0) != c.passes {
					t.Fatalf("got the sale %+v, and the refusals %q", placed, b.refused)
				}
			})
		})
	}
}

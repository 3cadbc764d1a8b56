package bots_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

func isSpotMarket(m *twinMarket) bool { return !m.isFutures() }

func anyMarket(*twinMarket) bool { return true }

// expectClosed closes the position, and checks that nothing is left of it or its orders.
func (b *protectedBot) expectClosed() {
	b.twin.t.Helper()
	b.close(scopeOfBot(), true)
	if held := b.held(); held < 0 || held > b.size/100 || len(b.account.Open(engine.Filter{})) > 0 {
		b.twin.t.Errorf("%g of %g are left:%s", held, b.size, b.describeOrders())
	}
}

// expectUntouched checks that no order was placed or cancelled.
func (b *protectedBot) expectUntouched() {
	b.twin.t.Helper()
	if len(b.account.Orders(engine.Filter{})) != b.placed || len(b.account.Open(engine.Filter{})) != len(b.exits) {
		b.twin.t.Errorf("the orders have changed:%s", b.describeOrders())
	}
}

func (b *protectedBot) expectProtected() {
	b.twin.t.Helper()
	if b.isWorse() || b.isDust(b.held()) || len(b.account.Open(engine.Filter{})) != len(b.exits) {
		b.twin.t.Errorf("%g of %g are left:%s", b.held(), b.size, b.describeOrders())
	}
}

// forExitKinds runs a test for each selected market with each of its kinds of exits. With -short, the seed chooses one kind in one market.
func forExitKinds(t *testing.T, selects func(m *twinMarket, kind string) bool, test func(t *testing.T, w *twin, kind string)) {
	t.Parallel()
	var runs []func()
	for _, m := range closingMarkets(t) {
		for _, kind := range slices.Sorted(maps.Keys(exitKinds(t, m))) {
			if !selects(m, kind) {
				continue
			}
			runs = append(runs, func() {
				t.Run(m.title+"-"+kind, func(t *testing.T) {
					memnet.TestAt(t, noon, func(t *testing.T) {
						test(t, newTwin(t, m), kind)
					})
				})
			})
		}
	}
	for _, run := range sample(t, runs) {
		run()
	}
}

func TestClosePutsEachKindOfExitBack(t *testing.T) {
	forExitKinds(t, anyKind, func(t *testing.T, w *twin, kind string) {
		b := enterWithExits(t, w, false, kind)
		b.refuseOrders(map[bool]int{false: 1, true: 3}[w.isFutures()])
		b.close(scopeOfBot(), false, "FAILED", map[bool]string{false: "is back", true: "stay open"}[w.isFutures() && kind == "stop"])
		b.expectProtected()
		b.expectLostStop()
		b.expectClosed()
	})
}

func anyKind(*twinMarket, string) bool { return true }

// These exchanges let a trigger above the price wait for a rise.
func TestCloseNeverPutsBackAStopThatWaitsForARise(t *testing.T) {
	derivesDirection := func(m *twinMarket, kind string) bool {
		return slices.Contains([]string{"bybit-spot stop", "bybit-spot market-stop", "bitget-spot stop", "okx-spot market-stop"}, m.title+" "+kind)
	}
	expectNone := func(t *testing.T, b *protectedBot, orders []engine.Order) {
		t.Helper()
		if slices.ContainsFunc(orders, func(o engine.Order) bool { return o.When == engine.Rises }) {
			t.Errorf("a stop waits for a rise:%s", b.describeOrders())
		}
	}
	t.Parallel()
	t.Run("it-sells", func(t *testing.T) {
		forExitKinds(t, derivesDirection, func(t *testing.T, w *twin, kind string) {
			b := enterWithExits(t, w, false, kind)
			b.beforeRequest(1, stubexchange.Orders, func() { b.movePrice(0.9); b.refuseOrders(1) })
			b.expectClosed()
			expectNone(t, b, w.account.Orders(engine.Filter{}))
		})
	})
	t.Run("or-reports", func(t *testing.T) {
		forExitKinds(t, derivesDirection, func(t *testing.T, w *twin, kind string) {
			b := enterWithExits(t, w, false, kind)
			b.beforeRequest(1, stubexchange.Orders, func() { b.movePrice(0.9); b.refuseOrders(2) })
			b.close(scopeOfBot(), false, "IS NOT BACK", "the price has passed its trigger")
			b.expectLostStop("may have no stop")
			if time.Sleep(5 * time.Second); !b.isDust(b.held()) {
				t.Errorf("the node has not tried again to sell:%s", b.describeOrders())
			}
			expectNone(t, b, w.account.Orders(engine.Filter{}))
		})
	})
	t.Run("the-price-falls-while-the-stop-is-sent", func(t *testing.T) {
		forExitKinds(t, derivesDirection, func(t *testing.T, w *twin, kind string) {
			b := enterWithExits(t, w, false, kind)
			b.refuseOrders(1)
			b.beforeRequest(2, stubexchange.Orders, func() { b.movePrice(0.9) })
			b.expectClosed()
		})
	})
}

func TestCloseLeavesTheExitsIfTheMarketTakesNoOrder(t *testing.T) {
	forClosingMarkets(t, func(m *twinMarket) bool { return m.title != "hyperliquid-spot" }, func(t *testing.T, w *twin) { // it lists no status
		b := enterWithExits(t, w, false, "stop", "limit-profit")
		for _, status := range []engine.MarketStatus{engine.OnlyPost, engine.OnlyCancel, engine.Halted} {
			if b.setRules(engine.Rules{Status: status}); !b.rules.IsUnlisted {
				why := map[bool]string{false: "the market", true: "does not list"}[w.title == "bybit-spot" && b.rules.Status == engine.Halted]
				b.expect(&warderv1.ClosePositionsRequest{Scope: scopeOfBot(), DryRun: true}, false, "FAILED", why)
				b.close(scopeOfBot(), false, "FAILED", why)
				b.expectUntouched()
				time.Sleep(5 * time.Second) // for the rate limits
			}
		}
	})
}

func TestCloseLeavesTheExitsOfCoinsThatAreTooFewToSell(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "bybit-spot", "kraken-spot", "gate-spot", "bitget-spot", "kucoin-spot"), func(t *testing.T, w *twin) {
		b := enterWithExits(t, w, false, "stop")
		b.setRules(engine.Rules{MinValue: 2 * stake})
		b.close(scopeOfBot(), true, "DUST", "stay open")
		b.expectUntouched()
	})
}

// Bybit does not list this status, so only the refusals show it.
func TestCloseUsesALimitOrderWhereOnlyThatWorks(t *testing.T) {
	forClosingMarkets(t, titled("kraken-spot", "binance-spot", "bybit-spot"), func(t *testing.T, w *twin) {
		b := enterWithExits(t, w, false, "stop")
		b.setRules(engine.Rules{Status: engine.OnlyLimit, Band: map[string]float64{"binance": 0.02}[w.exchange.name]})
		b.expectClosed()
	})
}

func TestClosePutsTheStopBackAtOnceAfterEachClearRefusal(t *testing.T) {
	forClosingMarkets(t, isSpotMarket, func(t *testing.T, w *twin) {
		b := enterWithExits(t, w, false, "stop")
		refusals := slices.DeleteFunc(stubexchange.PublishedErrors(w.exchange.name, w.instrument), func(e stubexchange.PublishedError) bool { return !e.IsClear })
		for _, refusal := range sample(t, refusals) {
			if refusal.Response.Status == http.StatusTooManyRequests || refusal.Response.Status == http.StatusTeapot {
				continue // the node then pauses its requests
			}
			w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: &refusal, Count: 1})
			b.close(scopeOfBot(), false, "FAILED", "is back")
			if b.expectProtected(); t.Failed() {
				t.Fatalf("after %s", refusal.Name)
			}
			time.Sleep(15 * time.Second) // for the rate limits
		}
	})
}

func TestCloseSellsWhatIsNotInSavings(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "kraken-spot"), func(t *testing.T, w *twin) {
		b := enterWithExits(t, w, true, "stop")
		w.account.Deposit(w.instrument.Wallet, w.instrument.Base, 0.25)
		w.account.Save(w.instrument.Wallet, w.instrument.Base, 0.25)
		b.close(scopeOfBot(), false, "0.25", "in savings")
		if !b.isDust(b.held()) || len(w.account.Open(engine.Filter{})) > 0 {
			t.Errorf("%g are left:%s", b.held(), b.describeOrders())
		}
		b.expectLostStop()
		w.account.Save(w.instrument.Wallet, w.instrument.Base, -0.25)
		b.expectClosed()
	})
}

func TestCloseSellsWhatNoOtherOrderLocks(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "bitget-spot"), func(t *testing.T, w *twin) {
		b, second := enterWithExits(t, w, true, "stop"), w.secondInstrument()
		forBitcoin, err := w.account.Instrument(w.Market, "ETHBTC") // not on the limit
		must(t, err)
		w.account.SetBalance(second.Wallet, second.Base, 3)
		w.account.Rest(engine.Order{Instrument: forBitcoin, Side: engine.Sell, Qty: 1, Price: 1})
		if b.close(scopeOfBot(), false, "1 cannot be sold"); w.account.Holding(second) != 1 {
			t.Errorf("%g of 3 coins are left, want 1", w.account.Holding(second))
		}
	})
}

func TestCloseSplitsALargePosition(t *testing.T) {
	forClosingMarkets(t, anyMarket, func(t *testing.T, w *twin) {
		b := enterWithExits(t, w, true, "stop")
		const dollars = 12_000_000 // some exchanges have only one fixed maximum
		qty := roundQuantity(dollars/w.instrument.Value(1, w.account.Price(w.instrument)), w.instrument)
		if w.isFutures() {
			_, err := w.account.Place(engine.Order{Instrument: w.instrument, Side: engine.Buy, Qty: qty})
			must(t, err)
		} else {
			w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, qty)
		}
		b.setRules(engine.Rules{MaxMarketQty: roundQuantity(qty/12, w.instrument), MaxMarketValue: dollars / 14, MaxLimitValue: dollars / 2})
		b.expectClosed()
	})
}

func TestCloseCancelsALimitOrderThatReservesThePosition(t *testing.T) {
	forClosingMarkets(t, (*twinMarket).isFutures, func(t *testing.T, w *twin) {
		b := enterWithExits(t, w, false, "stop", "limit-profit")
		b.beforeRequest(1, stubexchange.Cancellations, b.refuseOrders(0))
		b.expectClosed()
	})
}

func TestCloseReportsAMissingStopWhileTheExchangeIsSilent(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "kraken-spot"), func(t *testing.T, w *twin) {
		b := enterWithExits(t, w, false, "stop")
		b.beforeRequest(1, stubexchange.Orders, func() {
			w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Delay: 12 * time.Second, Failure: stubexchange.Disconnected, Count: 1})
		})
		stopWatching := b.watch()
		b.close(scopeOfBot(), false, "IS NOT BACK")
		stopWatching()
		if broken := b.brokenPromises(); len(broken) > 0 || len(b.longGaps) == 0 {
			t.Errorf("the gaps are %v, and these promises are broken: %q", b.longGaps, broken)
		}
	})
}

func TestCloseFindsASaleWhoseClientIDHasGotHyphens(t *testing.T) {
	forClosingMarkets(t, titled("kraken-spot"), func(t *testing.T, w *twin) {
		b := enterWithExits(t, w, false, "stop")
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
		w.account.Set("uuid_hyphens", "true")
		b.expectClosed()
		if sale, _ := w.account.Find(engine.Filter{ID: b.placed + 1}); strings.Count(sale.ClientID, "-") != 4 {
			t.Errorf("the sale has the client ID %q", sale.ClientID)
		}
		if time.Sleep(5 * time.Second); len(b.lostStops()) > 0 {
			t.Error("the stop was reported as lost")
		}
	})
}

func TestCloseNamesTheMarginModeOfASplitPositionAtGate(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		stub, operator := startClosingNode(t, "gate")
		books := stub.Account("gate")
		must(t, books.SetHedge(true))
		for _, mode := range []string{"dual_plus", "dual"} {
			books.Set("position_mode", mode)
			_, err := books.Place(engine.Order{Instrument: books.Instruments("usdt")[0], Side: engine.Buy, Qty: 3, PositionSide: engine.Long})
			must(t, err)
			before := len(stub.Requests())
			operator.close(&warderv1.HaltScope{Namespace: namespace, Credential: "gate"}, true, "CLOSED")
			isNamed := slices.ContainsFunc(stub.Requests()[before:], func(r stubexchange.Request) bool { return strings.Contains(r.Body, "pos_margin_mode") })
			if isNamed != (mode == "dual_plus") {
				t.Errorf("%s: the order names the margin mode: %t", mode, isNamed)
			}
		}
	})
}

// A stop that has had to wait comes back only while the halt of its closing lasts. Afterwards the bot may have new coins, and other plans.
//
//suite:slow
func TestAStopThatWasHeldBackReturnsOnlyDuringItsHalt(t *testing.T) {
	t.Parallel()
	ofBot := scopeOfBot()
	cases := map[string]struct {
		otherHalt          *warderv1.HaltScope
		resumes, exitsOnly bool
	}{
		"halted":           {},
		"exits-allowed":    {resumes: true, exitsOnly: true},
		"resumed":          {resumes: true},
		"another-symbol":   {resumes: true, otherHalt: &warderv1.HaltScope{Namespace: namespace, Credential: "bot", Identity: botIdentity(), Symbol: "ETHUSDT"}},
		"whole-credential": {resumes: true, otherHalt: &warderv1.HaltScope{Namespace: namespace, Credential: "bot"}},
	}
	for name, c := range quick(t, cases, "halted", "another-symbol", "whole-credential") {
		t.Run(name, func(t *testing.T) {
			forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
				b := enterWithExits(t, w, false, "stop")
				end := b.refuseOrders(0)
				b.close(ofBot, false, "IS NOT BACK", "keeps trying")
				if c.otherHalt != nil {
					_, err := b.risk().HaltTrading(t.Context(), &warderv1.HaltTradingRequest{Scope: c.otherHalt, Reason: "other", ReduceOnly: true})
					must(t, err)
				}
				if c.resumes {
					_, err := b.risk().ResumeTrading(t.Context(), &warderv1.ResumeTradingRequest{Scope: ofBot, ExitsOnly: c.exitsOnly})
					must(t, err)
				}
				end()
				time.Sleep(11 * time.Second)
				if !c.resumes || c.exitsOnly {
					b.expectProtected()
					return
				}
				if len(w.account.Orders(engine.Filter{})) > b.placed {
					t.Errorf("the node has placed an order after the resume:%s", b.describeOrders())
				}
				b.expectLostStop("may have no stop")
			})
		})
	}
}

// removeWhileStopped removes the first member while it is stopped. So it keeps its keys, and only the others can tell it of its removal.
func (v *virtualNode) removeWhileStopped() {
	admin := v.configFor(v.Operator.Certificate)
	admin.Endpoints = []string{"https://" + v.members[1].Config.API.Advertise}
	v.end(v.members[:1])
	time.Sleep(15 * time.Second)
	_, err := v.dial(admin).Cluster.RemoveMember(v.t.Context(), &warderv1.RemoveMemberRequest{NodeId: "one"})
	must(v.t, err)
	v.launch(v.members[:1])
	time.Sleep(15 * time.Second)
}

// A removed node may lack sales that the cluster has made since, so its sale could take the owner's coins.
//
//suite:slow
func TestRootClosesNothingOnARemovedNode(t *testing.T) {
	forClosingMarkets(t, titled("binance-futures"), func(t *testing.T, w *twin) {
		w.connectThrough(startVirtualNode(t, 3, w.stub), false)
		w.enter()
		w.node.removeWhileStopped()
		reply, err := w.node.rootOperator().call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()})
		if err == nil && reply.GetResults()[0].GetComplete() || w.amount == 0 || w.account.Holding(w.instrument) != w.amount {
			t.Errorf("%g of %g are left: %v, %v", w.account.Holding(w.instrument), w.amount, reply, err)
		}
	})
}

package bots_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

func skipIfShort(t *testing.T) {
	if testing.Short() {
		t.Skip("three members take seconds for some virtual minutes")
	}
}

// sellElsewhere does what the bot can do through another node: it cancels its stop, and then sells or places a new one.
func (c closingTwin) sellElsewhere(asStop bool) {
	c.account.Cancel(engine.Filter{ID: c.stop.ID})
	sale := engine.Order{Instrument: c.instrument, Side: engine.Sell, Qty: c.stop.Qty}
	if asStop {
		sale.Trigger, sale.Price, sale.When, sale.Extra = c.stop.Trigger, c.stop.Price, c.stop.When, c.stop.Extra
		c.account.Rest(sale)
		return
	}
	_, err := c.account.Place(sale)
	must(c.twin.t, err)
}

func (c closingTwin) checkNothingIsSold(by closingOperator, texts ...string) {
	c.twin.t.Helper()
	before := c.account.Holding(c.instrument)
	by.expect(&warderv1.ClosePositionsRequest{Scope: scopeOfBot(), DryRun: true}, false, append(texts, "IN_DOUBT")...)
	by.close(scopeOfBot(), false, append(texts, "IN_DOUBT")...)
	if after := c.account.Holding(c.instrument); after != before {
		c.twin.t.Errorf("the balance has changed from %g to %g", before, after)
	}
}

//suite:slow
func TestCloseLeavesCoinsThatAnotherNodeHasSold(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "kraken-spot", "okx-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		w.node.loseThird()
		c.sellElsewhere(false)
		c.checkNothingIsSold(c.closingOperator, "through node three", "the balance has fallen")
		if testing.Short() {
			return
		}
		time.Sleep(3 * time.Minute) // readings have seen the new balance
		c.checkNothingIsSold(c.closingOperator, "through node three")

		must(t, os.WriteFile(filepath.Join(w.node.members[2].Config.DataDir, "unmerged-sales.json"), nil, 0o600))
		w.node.heal()
		time.Sleep(10 * time.Second)
		c.checkNothingIsSold(c.closingOperator, "through node three")
		w.node.loseQuorum()
		c.checkNothingIsSold(w.node.rootOperator(), "through node three or two")
	})
}

// Readings then take the missing part from the bot, and would leave it the owner's coins.
func TestCloseLeavesTheFewCoinsOfAnOwner(t *testing.T) {
	skipIfShort(t)
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		c.withdraw(ownersCoins - c.stop.Qty/2)
		time.Sleep(2 * time.Minute)
		w.node.loseThird()
		c.sellElsewhere(false)
		time.Sleep(4 * time.Minute)
		c.checkNothingIsSold(c.closingOperator, "through node three")
	})
}

func TestCloseSellsWhenTheMissingNodeHasSoldNothing(t *testing.T) {
	skipIfShort(t)
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		w.node.loseThird()
		c.withdraw(1)
		time.Sleep(90 * time.Second)
		c.checkNothingIsSold(c.closingOperator)
		w.node.heal()
		time.Sleep(90 * time.Second)
		w.node.loseThird()
		c.close(scopeOfBot(), true)
		c.check("after the node's answer", 0, 1, 0)
	})
}

func TestCloseRemembersTheSalesOfARemovedNode(t *testing.T) {
	skipIfShort(t)
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		w.node.loseThird()
		c.sellElsewhere(false)
		time.Sleep(2 * time.Minute)
		w.node.remove("three")
		time.Sleep(2 * time.Minute)
		c.checkNothingIsSold(c.closingOperator, "through node three", "warder limit assign")
	})
}

func TestCloseLeavesTheCoinsOfAStopFromAnotherNode(t *testing.T) {
	skipIfShort(t)
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		w.node.loseThird()
		c.sellElsewhere(true)
		c.checkNothingIsSold(c.closingOperator, "does not know the open sale")
		for _, path := range []string{"openOrders", "/api/v3/account"} {
			end := w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: path, Failure: stubexchange.Busy})
			c.checkNothingIsSold(c.closingOperator, "cannot compare")
			end()
		}
	})
}

func TestCloseSellsTheBotsCoinsWhileANodeIsMissing(t *testing.T) {
	skipIfShort(t)
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		w.account.Rest(engine.Order{Instrument: w.instrument, Side: engine.Sell, Qty: 0.5, Price: 2 * w.account.Price(w.instrument)})
		c.withdraw(0.5) // while all nodes answer, that is the owner's doing
		time.Sleep(2 * time.Minute)
		w.node.loseThird()
		c.expect(&warderv1.ClosePositionsRequest{Scope: scopeOfBot(), DryRun: true}, true, "PLANNED", "node three was not reached")

		c.withdraw(0.5)
		c.checkNothingIsSold(c.closingOperator, "warder limit assign")
		c.checkStopIsOpen("while the coins are in doubt")
		_, err := c.risk().AssignCoins(t.Context(), &warderv1.AssignCoinsRequest{
			Namespace: namespace, Name: "bot", Identity: botIdentity(), Symbol: w.instrument.Symbol, Quantity: fmt.Sprintf("%.8f", w.account.Holding(w.instrument)-1),
		})
		must(t, err)
		c.close(scopeOfBot(), true)
		c.check("after the assignment", 0, 1, 1)
	})
}

func (c closingTwin) withdraw(qty float64) {
	c.account.SetBalance(c.instrument.Wallet, c.instrument.Base, c.account.Holding(c.instrument)-qty)
}

package bots_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
)

// adoptTrade lets the bot enter and place its stop without Warder, and then moves it to Warder as "bot add --adopt" does.
func (w *twin) adoptTrade() {
	w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, ownersCoins)
	w.connectDirectly()
	w.trade(enter)
	w.trade(hold)
	w.connectThrough(startVirtualNode(w.t, 1, w.stub), false)
	_, err := w.node.owner.Risk.AssignCoins(w.t.Context(), &warderv1.AssignCoinsRequest{
		Namespace: namespace, Name: "bot", Identity: botIdentity(), Symbol: w.Symbols[0], Quantity: fmt.Sprint(w.amount),
	})
	must(w.t, err)
	time.Sleep(time.Minute)
}

// expectStop checks that the only open order is a stop for the whole trade, with a trigger.
func (w *twin) expectStop(trigger float64, reply botReply) {
	w.t.Helper()
	open := w.account.Open(engine.Filter{})
	if len(open) != 1 || math.Abs(open[0].Trigger/trigger-1) > 0.001 || open[0].Qty != w.amount || len(w.failures) > 0 {
		w.t.Fatalf("want a stop at %v; got %+v, %q, %s", trigger, open, w.failures, reply.body)
	}
}

func followsSpot(m *twinMarket) bool {
	return !m.isFutures() && m.exchange.profile.Account.FollowsSpot()
}

func followsSpotStops(m *twinMarket) bool { return followsSpot(m) && hasStops(m) }

func TestAdoptedBotReplacesItsStop(t *testing.T) {
	longFormOf(t, TestMovedInStopCanBeReplacedAndClosed)
	forClosingMarkets(t, followsSpotStops, func(t *testing.T, w *twin) {
		w.adoptTrade()
		market, coin := w.stub.Market(), w.instrument.Base
		market.SetAssetPrice(coin, 1.02*market.AssetPrice(coin))
		w.trade(moveStop)
		w.expectStop(w.account.Price(w.instrument)*(1-stopLoss), botReply{})
	})
}

func TestAdoptedBotAmendsItsStop(t *testing.T) {
	longFormOf(t, TestAmendmentOfAnExitIsAnExit)
	forClosingMarkets(t, func(m *twinMarket) bool { return followsSpot(m) && m.AmendStop != nil }, func(t *testing.T, w *twin) {
		w.adoptTrade()
		amend := func(qty, distance float64) (trigger float64, _ botReply) {
			o := w.newOrder(engine.Sell, qty, 0)
			o.existing, o.stop = w.account.Open(engine.Filter{})[0], o.market*(1-distance)
			o.stopLimit = o.stop * stopToLimit
			return o.stop, w.send(w.AmendStop, o)
		}
		first := w.account.Open(engine.Filter{})[0].Trigger
		_, refused := amend(3*w.amount, 0.03) // with the owner's coins
		w.expectStop(first, refused)
		w.expectStop(amend(w.amount, 0.03))
		time.Sleep(time.Minute)
		w.expectStop(amend(w.amount, 0.02))

		market, coin := w.stub.Market(), w.instrument.Base
		market.SetAssetPrice(coin, 0.975*market.AssetPrice(coin))
		time.Sleep(3 * time.Minute)
		account, _ := w.ledgerOfBot()
		if open := w.account.Open(engine.Filter{}); len(open) > 0 || len(account.GetCoins()) > 0 && account.GetCoins()[0].GetQuantity() != "0" {
			t.Errorf("after the stop has fired, the bot has %v, and the orders %+v", account.GetCoins(), open)
		}
	})
}

func TestBotTradesInARareCurrency(t *testing.T) {
	longFormOf(t, TestBotAddLooksAtTheAccount)
	forClosingMarkets(t, titled("binance-spot", "bybit-spot", "bitget-spot"), func(t *testing.T, w *twin) {
		w.instrument.Symbol, w.instrument.Quote = "BTCU", "U"
		w.stub.Market().SetAssetPrice("U", 1)
		w.account.List(w.instrument)
		w.account.SetBalance(w.instrument.Wallet, "U", 10000)
		m := *w.twinMarket
		w.twinMarket, m.Symbols = &m, []string{"BTCU"}
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		for _, do := range []instruction{enter, hold, moveStop} {
			time.Sleep(2 * time.Minute) // for comparisons with the balance
			w.trade(do)
		}
		w.expectStop(w.account.Price(w.instrument)*(1-stopLoss), botReply{})
		account, limit := w.ledgerOfBot()
		if got := limit.GetLimit().GetSymbols(); fmt.Sprint(got) != "[BTC/U]" || len(account.GetCoins()) != 1 || len(account.GetNotices()) > 0 {
			t.Errorf("got the symbols %v and %v", got, account)
		}
		if text := checklistText(w.checkBot().GetItems()); strings.Contains(text, "FAILED") {
			t.Errorf("got\n%s", text)
		}
		w.node.closingOperator().close(scopeOfBot(), true)
		if left := w.account.Holding(w.instrument); left > w.amount/100 {
			t.Errorf("%v coins are left", left)
		}
	})
}

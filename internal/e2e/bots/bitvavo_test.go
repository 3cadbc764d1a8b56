package bots_test

import (
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
)

// An amendment does not name the type of its order. If that is a stop entry at the market, the price has no effect.
//
//suite:slow
func TestAmendmentAtBitvavoSpendsNoMoreThanTheLargestOrder(t *testing.T) {
	inEveryRun(t, "bitvavo-spot", func(b *ordinaryBot) {
		b.changeLimit(func(l *warderv1.TradingLimit) {
			*l = warderv1.TradingLimit{Namespace: l.GetNamespace(), Name: l.GetName(), Symbols: l.GetSymbols(), MaxOrderValue: "100"}
		})
		bid := b.bid(50, 0.97)
		for _, size := range []map[string]any{{"amountQuote": "5000"}, {"amountQuote": "5000", "price": "1"}, {"amount": "1", "price": "1"}} {
			size["market"], size["orderId"], size["operatorId"] = "$symbol", "$id", 7
			o := b.newOrder(engine.Buy, bid.Qty, bid.Price)
			o.existing = bid
			b.wantRefused(b.send(&call{At: "PUT /v2/order", Params: size}, o), "value")
		}
	})
}

//suite:slow
func TestBotTradesInEurosAtBitvavo(t *testing.T) {
	forClosingMarkets(t, titled("bitvavo-spot"), func(t *testing.T, w *twin) {
		w.instrument.Symbol, w.instrument.Quote = "BTC-EUR", "EUR"
		w.stub.Market().SetAssetPrice("EUR", 1.25)
		w.account.SetBalance(w.instrument.Wallet, "EUR", 10000)
		m := *w.twinMarket
		w.twinMarket, m.Symbols = &m, []string{"BTC/EUR"}
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		for _, do := range []instruction{enter, hold, moveStop} {
			time.Sleep(2 * time.Minute) // for comparisons with the balance
			w.trade(do)
		}
		w.expectStop(w.account.Price(w.instrument)*(1-stopLoss), botReply{})
		if text := checklistText(w.checkBot().GetItems()); strings.Contains(text, "FAILED") {
			t.Errorf("got\n%s", text)
		}
		w.node.closingOperator().close(scopeOfBot(), true)
		if left := w.account.Holding(w.instrument); left > w.amount/100 {
			t.Errorf("%v coins are left", left)
		}
	})
}

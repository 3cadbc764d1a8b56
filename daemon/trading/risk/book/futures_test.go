package book_test

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
)

func TestOnlyALostLimitEntryStaysForTwiceTheLag(t *testing.T) {
	sent, times := time.Unix(1800000000, 0), book.Times{Validity: time.Minute, Lag: 2 * time.Minute}
	for name, c := range map[string]struct {
		facts trade.OrderFacts
		stays time.Duration
	}{
		"limit entry":  {trade.OrderFacts{Effect: trade.Increases}, 4 * time.Minute},
		"market entry": {trade.OrderFacts{Effect: trade.Increases, AtMarket: true}, 3 * time.Minute},
		"limit exit":   {trade.OrderFacts{Effect: trade.Reduces}, 3 * time.Minute},
	} {
		c.facts.Symbol, c.facts.Kind, c.facts.Side, c.facts.Qty = "BTCUSDT", trade.Futures, book.Buy, money.FromUnits(1)
		order := book.NewOrder(name, identity.Principal{}, book.Buy, &c.facts, sent)
		order.IsLimited = true
		var b book.Book
		b.Orders = append(b.Orders, &order)
		for _, age := range []time.Duration{c.stays - time.Second, c.stays} {
			reading := book.Reading{Began: sent.Add(age), Lag: times.Lag}
			b.ApplyReading(&book.Snapshot{Reading: reading, Rules: &book.Rules{}, Orders: book.Report{Times: times}}, reading.Began)
			if got, want := b.Has(name), age < c.stays; got != want {
				t.Errorf("after %s, the book has the %s: %t, want %t", age, name, got, want)
			}
		}
	}
}

package bots_test

import (
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// tries sends a limit order that can be filled at once, and reports whether the exchange has got it.
func (w *twin) tries(side string, qty float64) bool {
	what, request, price := entering, w.Entry, w.account.Price(w.instrument)*1.001
	if w.failures = nil; side == engine.Sell {
		what, request, price = exiting, w.Exit, w.account.Price(w.instrument)*0.999
	}
	placed, _ := w.place(what, request, w.newOrder(side, roundQuantity(qty, w.instrument), price))
	return placed.ID != 0
}

func (w *twin) quantityFor(dollars float64) float64 {
	return dollars / w.instrument.Value(1, w.account.Price(w.instrument))
}

func (w *twin) mustTrade(side string, qty float64) {
	w.t.Helper()
	if !w.tries(side, qty) {
		w.t.Fatalf("cannot %s %v: %q", side, qty, w.failures)
	}
}

func (w *twin) mustBeRefused(side string, qty float64, reason string) {
	w.t.Helper()
	if w.tries(side, qty) || !strings.Contains(w.failures[0], reason) {
		w.t.Fatalf("%s %v: got %q, want %q", side, qty, w.failures, reason)
	}
}

func (w *twin) movePrice(factor float64) {
	market := w.stub.Market()
	market.SetAssetPrice(w.instrument.Base, market.AssetPrice(w.instrument.Base)*factor)
}

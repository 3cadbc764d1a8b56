package bots_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/broker"
	"warder/internal/testkit/stubexchange/engine"
)

func (v *virtualNode) rootOperator() closingOperator {
	return closingOperator{v.t, v.root}
}

// loseQuorum separates three members, and waits until they have noticed it.
func (v *virtualNode) loseQuorum() {
	v.isolate()
	time.Sleep(10 * time.Second)
}

//suite:short
func TestRootResumesOnlyLocalHaltsWithoutQuorum(t *testing.T) {
	forClosingMarkets(t, titled("binance-futures"), func(t *testing.T, w *twin) {
		c, root := enterWithStop(t, w, 3, false), w.node.rootOperator()
		other := &warderv1.HaltScope{Namespace: namespace, Credential: "bot", Symbol: w.secondInstrument().Symbol}
		halt := func(scope *warderv1.HaltScope) {
			_, err := root.risk().HaltTrading(t.Context(), &warderv1.HaltTradingRequest{Scope: scope, Reason: "outage"})
			must(t, err)
		}
		resume := func(by closingOperator, scope *warderv1.HaltScope, exitsOnly bool, refusal string) {
			t.Helper()
			_, err := by.risk().ResumeTrading(t.Context(), &warderv1.ResumeTradingRequest{Scope: scope, ExitsOnly: exitsOnly})
			if (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
				t.Errorf("%v, exits only %t: got %v, want %q", scope, exitsOnly, err, refusal)
			}
		}
		halt(other)
		w.node.loseQuorum()
		halt(scopeOfBot())
		halt(&warderv1.HaltScope{})
		for _, exitsOnly := range []bool{false, true} {
			resume(root, other, exitsOnly, "only its own halts")
			resume(c.closingOperator, scopeOfBot(), exitsOnly, "lost contact")
		}
		resume(root, &warderv1.HaltScope{}, false, "")
		resume(root, &warderv1.HaltScope{}, false, "no halt has the scope")
		if w.trade(exitAtMarket); w.amount == 0 {
			t.Fatal("the bot could exit during a full halt")
		}
		resume(root, scopeOfBot(), true, "")
		if w.trade(exitAtMarket); w.amount > 0 {
			t.Errorf("the bot cannot exit: %q", w.failures)
		}

		w.node.stop()
		w.node.start()
		time.Sleep(roundTime)
		list, err := w.node.owner.Risk.ListHalts(t.Context(), &warderv1.ListHaltsRequest{})
		must(t, err)
		if h := list.GetHalts(); len(h) != 2 || h[0].GetReduceOnly() || !h[1].GetReduceOnly() || h[1].GetOnlyThisNode() {
			t.Errorf("with a quorum, the halts are %v", h)
		}
	})
}

//suite:short
//suite:slow
func TestEntryWithoutQuorumGetsTheExchangesCodeForTryAgain(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "bybit-futures", "okx-spot", "kraken-spot", "gate-spot", "bitget-spot", "kucoin-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		w.node.loseQuorum()
		_, entry := w.place(entering, w.Entry, w.newOrder(engine.Buy, c.stop.Qty, w.account.Price(w.instrument)))
		_, _, want := w.exchange.profile.RateLimitResponse("MESSAGE")
		start, _, hasForm := strings.Cut(string(want), "MESSAGE")
		// With the status 429, an agent would try no other node.
		if entry.outcome != gateway.Unsent || entry.status != http.StatusServiceUnavailable || !hasForm || !strings.HasPrefix(entry.body, start+"Warder: ") {
			t.Errorf("an entry got %+v, want the form %s", entry, want)
		}
	})
}

//suite:short
func TestBotGetsTokensForSocketsWithoutQuorum(t *testing.T) {
	skipIfShort(t)
	requests := map[string][]string{
		"binance-futures": {"POST /fapi/v1/listenKey", "PUT /fapi/v1/listenKey"},
		"kraken-spot":     {"POST /0/private/GetWebSocketsToken"}, "kucoin-spot": {"POST /api/v1/bullet-private"},
	}
	forClosingMarkets(t, titled(slices.Collect(maps.Keys(requests))...), func(t *testing.T, w *twin) {
		enterWithStop(t, w, 3, false)
		w.node.loseQuorum()
		for i, at := range requests[w.title] {
			if got := w.send(&call{At: at}, order{Instrument: w.instrument}); got.outcome != gateway.Answered ||
				i == 0 && !broker.StandInPattern().MatchString(got.body) {
				t.Errorf("%s got %+v", at, got)
			}
		}
	})
}

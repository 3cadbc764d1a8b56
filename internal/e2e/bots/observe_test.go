package bots_test

import (
	"crypto/tls"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
)

// The commands are those of docs/guides/limits.md#try-a-limit-before-it-is-enforced.
func TestFromAnObservingLimitToAnEnforcedOne(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s := f.newSession(t, f.exchanges[slices.IndexFunc(f.exchanges, func(e *exchange) bool { return e.name == "binance" })], rand.New(rand.NewPCG(1, 1)), environment{})
		u := f.newUser(t, s.key)
		spot, err := f.stubs["binance"].Account("binance").Instrument("spot", "BTCUSDT")
		must(t, err)
		u.run("bot add grid --out DIR/a --credential "+s.credential+" --symbols BTC/USDT --budget 100 --observe", "NOT ENFORCED")
		certificate, err := tls.LoadX509KeyPair(u.dir+"/a/certificate.pem", u.dir+"/a/key.pem")
		must(t, err)
		f.bot = f.dial(&certificate)
		s.createLease()
		passes := func(side string, value float64) bool {
			return s.send(s.plainRequest(spot, side, value, -0.001)).isAdmitted()
		}
		scope := s.credential + " --identity workload:trading/grid"
		u.refuse("limit suggest "+scope, "let the bot trade first")
		if !passes(engine.Buy, 50) || !passes(engine.Buy, 400) {
			t.Fatal("an entry was refused")
		}
		for _, name := range []string{"ETHUSDT", "ETHBTC"} {
			other, err := f.stubs["binance"].Account("binance").Instrument("spot", name)
			must(t, err)
			if a := s.send(s.plainRequest(other, engine.Buy, map[string]float64{"ETHUSDT": 20, "ETHBTC": 0.001}[name], -0.001)); !a.isAdmitted() {
				t.Fatalf("%s: got %+v", name, a)
			}
		}

		u.run("status", "is not enforced", "--observe=false")
		u.run("bot list", "NOT ENFORCED")
		u.run("bot show grid", "the limit only observes", "any other wallet of the account", "!at a position of")
		u.run("limit list", "it only observes")
		u.run("limit show "+scope, "it only observes")
		u.refuse("limit set "+s.credential+" --symbols BTCUSDT --observe --dead-man 60s", "--dead-man none")
		u.run("orders search", "(not enforced)")
		if orders := u.run("orders search --would-refuse", "one order may have a value of at most 110"); strings.Count(orders, "\n") != 3 {
			t.Errorf("want three orders:\n%s", orders)
		}

		var suggested struct {
			Orders, WouldRefuse int
			Command             string
		}
		must(t, json.Unmarshal([]byte(u.run("limit suggest "+scope+" --format json", "less than a day", "all orders for ETHBTC,")), &suggested))
		if suggested.Orders != 4 || suggested.WouldRefuse != 3 || !strings.Contains(suggested.Command, "--symbols BTC/USDT,ETHUSDT --markets spot --max-position ") {
			t.Errorf("got %+v", suggested)
		}
		enforce := strings.TrimPrefix(suggested.Command, "warder ")
		u.run(enforce, "!not enforced", "!only observes")
		u.run("status", "!is not enforced")
		if passes(engine.Buy, 900) || !passes(engine.Sell, 430) || !passes(engine.Buy, 150) {
			t.Errorf("after %q, a large entry has passed, or the exit or a usual entry has not", suggested.Command)
		}
		dropped, err := f.stubs["binance"].Account("binance").Instrument("spot", "ETHBTC")
		must(t, err)
		if a := s.send(s.plainRequest(dropped, engine.Sell, 0.0009, -0.001)); !a.isAdmitted() {
			t.Errorf("the exit from a pair that the limit has dropped got %+v", a)
		}
	})
}

func TestSuggestAndSearchKnowTheUsualNamesOfFutures(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "okx")
		u.run("limit set " + s.credential + " --symbols BTC/USDT:USDT --observe")
		swap, err := s.account.Instrument("SWAP", "BTC-USDT-SWAP")
		must(t, err)
		if a := s.send(s.plainRequest(swap, engine.Buy, 500, -0.001)); !a.isAdmitted() {
			t.Fatalf("got %+v", a)
		}
		u.run("limit suggest "+s.credential, "--symbols BTC/USDT:USDT ")
		u.run("orders search --symbol BTC/USDT:USDT --credential "+s.credential, "BTC-USDT-SWAP")
		u.run("orders search --symbol ETH/USDT:USDT --credential "+s.credential, "!BTC-USDT-SWAP")
	})
}

func TestObservingLimitChangesNoOrder(t *testing.T) {
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return inFutures(m) && at("binance", "bybit")(m) }, func(t *testing.T, w *twin) {
		limits := w.node.owner.Risk
		stored, err := limits.GetLimit(t.Context(), &warderv1.GetLimitRequest{Namespace: namespace, Name: "bot"})
		must(t, err)
		stored.GetLimit().Observe, stored.GetLimit().MaxOrderValue = true, "1"
		_, err = limits.SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: stored.GetLimit()})
		must(t, err)
		time.Sleep(20 * time.Second)

		o := w.sale(2)
		o.price = o.market * 0.999
		if w.mustPlace(exiting, unmarked(w.Exit), o); w.account.Holding(w.instrument) >= 0 {
			t.Errorf("the position is %v, so the order was sent as an exit", w.account.Holding(w.instrument))
		}
	})
}

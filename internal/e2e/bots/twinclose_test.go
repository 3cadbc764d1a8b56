package bots_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// closingRefusals returns the ways in which an exchange refuses a closing order. Each function starts one, and returns its end.
func closingRefusals(t *testing.T) map[string]func(*twin) (end func()) {
	withRules := func(rules func(*twin) engine.Rules) func(*twin) func() {
		return func(w *twin) func() {
			w.stub.SetRules(w.exchange.name, w.instrument, rules(w))
			return func() { w.stub.SetRules(w.exchange.name, w.instrument, engine.Rules{}) }
		}
	}
	withError := func(isClear bool) func(*twin) func() {
		return func(w *twin) func() {
			all := slices.DeleteFunc(stubexchange.PublishedErrors(w.exchange.name, w.instrument), func(e stubexchange.PublishedError) bool { return e.IsClear != isClear })
			if len(all) == 0 {
				return w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected, Count: 1})
			}
			return w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: new(pick(seedtest.Rand(t), all...)), Count: 1})
		}
	}
	refusals := map[string]func(*twin) func(){
		"clear-error": withError(true), "unclear-error": withError(false),
		"band":    withRules(func(*twin) engine.Rules { return engine.Rules{Status: engine.OnlyLimit, Band: 0.01} }),
		"minimum": withRules(func(*twin) engine.Rules { return engine.Rules{MinValue: 2 * stake} }),
		"maximum": withRules(func(w *twin) engine.Rules {
			return engine.Rules{MaxMarketQty: roundQuantity(0.4*w.amount, w.instrument), MaxMarketValue: 0.4 * stake}
		}),
	}
	for status := engine.OnlyReduce; status <= engine.Halted; status++ {
		refusals[status.String()] = withRules(func(*twin) engine.Rules { return engine.Rules{Status: status} })
	}
	return refusals
}

// TestTwinClose runs "warder close" at a random moment while the bots trade and both exchanges refuse orders. Afterwards the position must be gone,
// have a stop if the direct bot's has one, or be reported. With -short, the seed chooses one market and one refusal.
//
//suite:slow
func TestTwinClose(t *testing.T) {
	t.Parallel()
	markets, refusals := closingMarkets(t), slices.Sorted(maps.Keys(closingRefusals(t)))
	if random := seedtest.Rand(t); testing.Short() {
		markets, refusals = []*twinMarket{pick(random, markets...)}, []string{pick(random, refusals...)}
	}
	for _, m := range markets {
		for _, refusal := range refusals {
			t.Run(m.title+"-"+refusal, func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) { closeWhileTwinsTrade(t, m, closingRefusals(t)[refusal]) })
			})
		}
	}
}

func closeWhileTwinsTrade(t *testing.T, m *twinMarket, refuse func(*twin) func()) {
	p := newTwins(t, m, []twinEvent{calm})
	w, operator, owners := p.guarded, p.guarded.node.closingOperator(), 0.0
	if p.accountKind == "shared" && !m.isFutures() {
		owners = ownersCoins
		p.both(func(w *twin) { w.account.Deposit(w.instrument.Wallet, w.instrument.Base, owners) })
	}
	p.round(enter, 1, calm)
	p.round(hold, 1, calm)
	size := w.amount
	held := func(w *twin) float64 { return w.account.Holding(w.instrument) - owners }
	hasStop := func(w *twin) bool {
		return len(w.account.Open(engine.Filter{Match: func(o engine.Order) bool { return o.When == engine.Falls }})) > 0
	}

	// The bots move their stops in the first moments of each round.
	moment := time.Duration(p.random.IntN(2))*roundTime + time.Duration(p.random.Int64N(int64(pick(p.random, 5*botLatency, roundTime))))
	ends := make(chan func(), 1)
	go func() {
		time.Sleep(moment)
		refuse(p.direct)
		end := refuse(w)
		_, _ = operator.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()}) // the books decide
		ends <- end
	}()
	for _, do := range []instruction{moveStop, pick(p.random, hold, moveStop), hold, hold} {
		next := time.Now().Add(roundTime)
		p.both(func(w *twin) { w.trade(do) })
		time.Sleep(time.Until(next))
	}
	end := <-ends
	if held(w) > size/100 && hasStop(p.direct) && !hasStop(w) && len(operator.lostStops()) == 0 && len(w.failures) == 0 {
		p.fatalf("only the direct bot has a stop, and nobody was told")
	}

	end()
	reply, err := operator.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()})
	if err != nil || !reply.GetResults()[0].GetComplete() {
		time.Sleep(5 * time.Minute) // until the outcome of each order is known
		operator.close(scopeOfBot(), true)
	}
	w.stub.Market().Swing(w.instrument.Base, 0.955)
	if left := held(w); left < -1e-9 || left > size/100 {
		p.fatalf("%g of %g are left, and the bot's last failures are %q", left, size, w.failures)
	}
}

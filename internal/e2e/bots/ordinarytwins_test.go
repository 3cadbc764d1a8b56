package bots_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"testing"
	"time"

	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange/engine"
)

// TestOrdinaryBotsFillAsTheirTwins runs each ordinary bot twice, 300 ms away from the exchange: through Warder, and directly. Both get the
// same prices. The price also moves just after each direct order has arrived, so an order that Warder delays meets another market.
// All exits must be filled alike, and 199 of 200 entries.
//
//suite:slow
func TestOrdinaryBotsFillAsTheirTwins(t *testing.T) {
	t.Parallel()
	random := seedtest.Rand(t)
	var total twinTally
	for _, s := range sample(t, twinSessions(t)) {
		s.seed = random.Uint64()
		t.Run(s.market.title+"/"+s.strategy, func(t *testing.T) { total.compare(t, s.runDirectly(t), s.runThroughWarder(t)) })
	}
	t.Logf("%d exits and %d entries were compared, and %d entries differ", total.exits, total.entries, total.otherEntries)
	const entriesPerDifference = 200
	allowed := total.entries / entriesPerDifference
	if testing.Short() { // one session can have the rare entry
		allowed = 1
	}
	if total.otherEntries > allowed || total.entries == 0 {
		t.Errorf("WARDER_SEED=%d: %d of %d entries were not filled as the twin's", seedtest.Seed(t), total.otherEntries, total.entries)
	}
}

// twinSession is a number of rounds of one strategy. Its seed decides all prices and pauses.
type twinSession struct {
	market   *twinMarket
	strategy string
	round    func(*ordinaryBot)
	seed     uint64
}

func twinSessions(t *testing.T) (sessions []twinSession) {
	rounds := maps.Clone(strategies)
	rounds["taker"] = (*ordinaryBot).tradeAtMarket
	for _, m := range loadTwinMarkets(t) {
		for _, name := range slices.Sorted(maps.Keys(rounds)) {
			canTrade := m.isFutures() || !slices.Contains(needsShorts, name)
			if canTrade && regexp.MustCompile(mainMarkets).MatchString(m.title) {
				sessions = append(sessions, twinSession{market: m, strategy: name, round: rounds[name]})
			}
		}
	}
	return sessions
}

// tradeAtMarket buys and sells with market orders. Warder gives such an entry a limit price.
func (b *ordinaryBot) tradeAtMarket() {
	b.submit(entering, unmarked(b.MarketExit), engine.Buy, b.lots(700), 1.02)
	b.wait(2, 15, 60)
	if qty := b.held(engine.Buy); qty > 0 {
		b.submit(exiting, b.MarketExit, engine.Sell, qty, 0.98)
	}
	b.wait(1, 5, 30)
}

// orderStep is one order of a bot, with the exchange's books after its answer.
type orderStep struct {
	what    action
	took    time.Duration
	orders  []engine.Order
	refused []string // so far
}

func (s twinSession) runThroughWarder(t *testing.T) (steps []orderStep) {
	withDistantBot(t, s.market, farAway, func(b *ordinaryBot) { steps = s.run(b) })
	return steps
}

func (s twinSession) runDirectly(t *testing.T) (steps []orderStep) {
	memnet.TestAt(t, noon, func(t *testing.T) {
		b := newOrdinaryBot(t, s.market)
		b.connectDirectly()
		b.transport = func(r wire.Request) (*http.Response, error) {
			time.Sleep(farAway / 2)
			defer time.Sleep(farAway / 2)
			return b.sendDirectly(r)
		}
		steps = s.run(b)
	})
	return steps
}

func (s twinSession) run(b *ordinaryBot) (steps []orderStep) {
	const (
		halfSpread, priceBand = 0.0002, 0.02
		// usualTick is the standard deviation of the move during an order, and about that of Bitcoin in ten seconds.
		usualTick = 0.0003
		tickAfter = botLatency + farAway/2 + 50*time.Millisecond
	)
	b.random = rand.New(rand.NewPCG(s.seed, 0))
	b.account.SetQuotes(1-halfSpread, 1+halfSpread)
	b.stub.SetRules(b.exchange.name, b.instrument, engine.Rules{Band: priceBand})
	b.aroundOrder = func(what action) (answered func()) {
		began, coin, tick := time.Now(), b.instrument.Base, 1+usualTick*b.random.NormFloat64()
		market := b.stub.Market()
		time.AfterFunc(tickAfter, func() { market.SetAssetPrice(coin, market.AssetPrice(coin)*tick) })
		return func() {
			took := time.Since(began)
			time.Sleep(tickAfter + time.Millisecond - took) // a refusal comes sooner
			steps = append(steps, orderStep{what, took, b.account.Orders(engine.Filter{}), b.refused})
		}
	}
	for range seedtest.Size(4, 30) {
		s.round(b)
	}
	b.aroundOrder(exiting)() // shows the fills of the last round
	return steps
}

// twinTally counts the orders of all sessions.
type twinTally struct{ exits, entries, otherEntries int }

// compare counts the orders of a session up to the first one that is filled differently. From there on, the bots send other orders.
func (total *twinTally) compare(t *testing.T, direct, guarded []orderStep) {
	entryIDs := map[int]bool{}
	for i, want := range direct {
		got := guarded[i]
		if i < len(direct)-1 && want.what.isEntry() {
			total.entries++
			entryIDs[len(want.orders)] = true
		} else if i < len(direct)-1 {
			total.exits++
		}
		if lag := got.took - want.took; !want.what.isEntry() && lag > maxExitLag {
			t.Errorf("WARDER_SEED=%d: through Warder, the %s of step %d took %s longer", seedtest.Seed(t), want.what, i, lag)
		}
		twins, own, differs := firstOtherFill(want.orders, got.orders)
		if !differs {
			continue
		}
		report := t.Errorf
		if entryIDs[twins.ID] {
			total.otherEntries++
			report = t.Logf
		}
		report("WARDER_SEED=%d: after the %s of step %d, which took %s, the twin has %s, and the bot %s; refused are %q",
			seedtest.Seed(t), want.what, i, got.took, describeFill(twins), describeFill(own), got.refused)
		return
	}
}

// firstOtherFill returns the first orders of two accounts that differ in their filled quantity. A missing order is the zero value.
func firstOtherFill(direct, guarded []engine.Order) (twins, own engine.Order, differs bool) {
	for i := range max(len(direct), len(guarded)) {
		switch {
		case i >= len(guarded):
			return direct[i], engine.Order{}, true
		case i >= len(direct):
			return engine.Order{}, guarded[i], true
		case direct[i].Filled != guarded[i].Filled:
			return direct[i], guarded[i], true
		}
	}
	return engine.Order{}, engine.Order{}, false
}

func describeFill(o engine.Order) string {
	if o.ID == 0 {
		return "no order"
	}
	return fmt.Sprintf("%v filled of order %d to %s %v at %v (reduce-only: %v)", o.Filled, o.ID, o.Side, o.Qty, o.Price, o.ReduceOnly)
}

package bots_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// noRoundTrip is why a default bot makes no purchase and sale over REST at some exchanges.
type noRoundTrip struct {
	exchanges []string
	reason    string
	// isTrue checks the reason.
	isTrue func(*anyExchanges, *broker.Profile) bool
}

var noRoundTrips = []noRoundTrip{{
	exchanges: []string{"binomo", "deriv", "iq-option", "pocket-option"},
	reason:    "a binary option ends by itself, so there is nothing to sell",
	isTrue:    func(_ *anyExchanges, p *broker.Profile) bool { return p.TakesStakes() },
}, {
	exchanges: []string{"blofin", "bydfi", "delta", "fix"},
	reason:    "orders count contracts of unknown value, so a bot with a budget cannot buy, and bot add says so",
	isTrue: func(f *anyExchanges, p *broker.Profile) bool {
		u, added, err := f.runBotAdd(p)
		must(f.t, err)
		u.refuse("bot check "+p.Name, "the bot cannot buy")
		return strings.Contains(fmt.Sprint(added.Problems), "the bot cannot buy")
	},
}, {
	exchanges: []string{"coinbase-prime"},
	reason:    "orders go only over FIX; TestDefaultBotCanSellOverFIX in daemon/trading/bot has them",
	isTrue:    func(_ *anyExchanges, p *broker.Profile) bool { return len(p.Endpoints) == 0 },
}}

// At each exchange, a bot buys for most of its budget. Then a halt stops its entries, and it sells what it has bought.
//
//suite:slow
func TestDefaultBotCanSellWhatItHasBought(t *testing.T) {
	t.Parallel()
	profiles, err := catalog.Builtin()
	must(t, err)
	left := map[string]*broker.Profile{}
	for p := range profiles.All() {
		if p.SupportsTrading() {
			left[p.Name] = p
		}
	}
	markets := loadTwinMarkets(t)
	for _, m := range markets {
		delete(left, m.exchange.name)
	}
	for _, m := range sample(t, markets) {
		t.Run(m.title, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) { buyAndSellAtSimulator(newTwin(t, m)) })
		})
	}
	t.Run("others", func(t *testing.T) {
		memnet.TestAt(t, noon, func(t *testing.T) { startAnyExchanges(t).buyAndSellAtAll(left) })
	})
}

func buyAndSellAtSimulator(w *twin) {
	w.connectThrough(startVirtualNode(w.t, 1, w.stub), false)
	time.Sleep(roundTime)
	w.mustTrade(engine.Buy, w.quantityFor(0.9*budget))
	w.haltEntries()
	w.mustTrade(engine.Sell, w.account.Holding(w.instrument))
	if left := w.account.Holding(w.instrument); left > w.quantityFor(budget/100) {
		w.t.Errorf("the bot still holds %v", left)
	}
}

func (f *anyExchanges) buyAndSellAtAll(profiles map[string]*broker.Profile) {
	for _, listed := range noRoundTrips {
		for _, name := range listed.exchanges {
			if !listed.isTrue(f, profiles[name]) {
				f.t.Errorf("at %s, it is not true that %s", name, listed.reason)
			}
			delete(profiles, name)
		}
	}
	names := slices.Sorted(maps.Keys(profiles))
	for _, name := range names {
		if f.roundTrips[name] == nil {
			f.t.Fatalf("testdata/twin/roundtrips.yaml has no entry for %s", name)
		}
	}
	for _, name := range sample(f.t, names) {
		if err := f.buyAndSell(profiles[name]); err != nil {
			f.t.Errorf("%s: %v", name, err)
		}
	}
}

func (f *anyExchanges) buyAndSell(p *broker.Profile) error {
	b, err := f.addBot(p)
	if err != nil {
		return err
	}
	if err := b.expect(gateway.Answered, b.Order, engine.Buy, mostOfBudget); err != nil {
		return fmt.Errorf("the purchase: %w", err)
	}
	b.user.run("halt --reduce-only --reason test --credential " + p.Name)
	if err := b.expect(gateway.Answered, b.exit(), engine.Sell, mostOfBudget); err != nil {
		return fmt.Errorf("the sale: %w", err)
	}
	if b.IsSimulated { // these exchanges take no bound
		wantTexts(f.t, b.added.WorstCase.Summary, "cannot bound the price of this bot's market entries")
		return b.checkFills()
	}
	if err := b.expect(gateway.Refused, b.exit(), engine.Sell, 100*mostOfBudget); err != nil {
		return fmt.Errorf("a sale of coins that the bot has not bought: %w", err)
	}
	return nil
}

// checkFills checks that the simulator has filled one purchase and one sale of the same quantity.
func (b *anyBot) checkFills() error {
	orders := b.exchanges.stub.Account(b.profile.Name).Orders(engine.Filter{})
	if len(orders) != 2 || orders[0].Filled == 0 || orders[1].Filled != orders[0].Filled {
		return fmt.Errorf("the exchange has the orders %+v", orders)
	}
	return nil
}

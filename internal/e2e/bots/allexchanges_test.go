package bots_test

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/internal/slicesx"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// noRoundTrip is why a default bot cannot trade ordinarily over REST at some exchanges.
type noRoundTrip struct {
	exchanges []string
	reason    string
	// isTrue checks the reason.
	isTrue func(*broker.Profile) bool
}

var noRoundTrips = []noRoundTrip{{
	exchanges: []string{"binomo", "deriv", "iq-option", "pocket-option"},
	reason:    "a binary option ends by itself, so there is nothing to sell",
	isTrue:    func(p *broker.Profile) bool { return p.TakesStakes() },
}, {
	exchanges: []string{"coinbase-prime", "fix"},
	reason:    "orders go only over FIX; TestDefaultBotCanSellOverFIX in daemon/trading/bot has them",
	isTrue:    func(p *broker.Profile) bool { return len(p.Endpoints) == 0 },
}, {
	exchanges: []string{"ig"},
	reason:    "no response says whether a cancelled order was filled, so it counts for a while; see TestStopAtIGCountsUntilReadings",
	isTrue: func(p *broker.Profile) bool {
		orders := &p.Account.Orders[0]
		return len(orders.Lookup) == 0 && orders.CancelAnswer == nil && orders.CancelledStop.Source == ""
	},
}}

//suite:slow
func TestStopAtIGCountsUntilReadings(t *testing.T) {
	t.Parallel()
	withBotAt(t, "ig", func(t *testing.T, b *anyBot) {
		must(t, b.buy())
		must(t, b.placeStop())
		must(t, b.cancelLast())
		wantTexts(t, fmt.Sprint(b.placeStop()), "is held, ordered or reserved")
		time.Sleep(5 * time.Minute)
		must(t, b.placeStop())
		must(t, b.cancelLast())
		must(t, b.placeBid())
		b.haltEntries()
		must(t, b.sellAll())
	})
}

// ordinaryTrader sends the requests of a bot. Each method returns an error unless its request has reached the exchange, and has ended
// there as it would without Warder.
type ordinaryTrader interface {
	buy() error // for more than half of the budget
	placeStop() error
	placeBid() error // for a tenth of the budget
	cancelLast() error
	haveSaleRejected() error
	sellAll() error
	haltEntries()
}

// tradeOrdinarily is the day of a bot that no limit from "warder bot add" may disturb.
func tradeOrdinarily(b ordinaryTrader) error {
	for _, step := range []struct {
		what     string
		times    int
		requests []func() error
	}{
		{"the purchase", 1, []func() error{b.buy, b.placeStop}},
		{"moving the stop", 20, []func() error{b.cancelLast, b.placeStop}},
		{"cancelling the stop", 1, []func() error{b.cancelLast}},
		{"a rejected sale", 5, []func() error{b.haveSaleRejected}},
		{"a cancelled bid", 200, []func() error{b.placeBid, b.cancelLast}},
		{"the sale", 1, []func() error{b.sellAll}},
		{"a further trade", 2, []func() error{b.buy, b.sellAll}},
		{"a sale during a halt of entries", 1, []func() error{b.buy, func() error { b.haltEntries(); return nil }, b.sellAll}},
	} {
		for round := range step.times {
			for _, request := range step.requests {
				if err := request(); err != nil {
					return fmt.Errorf("%s, round %d: %w", step.what, round+1, err)
				}
			}
		}
	}
	return nil
}

// Each bot has only the flags that "warder bot add" demands.
//
//suite:slow
func TestOrdinaryBotTradesAtEveryExchange(t *testing.T) {
	t.Parallel()
	for _, m := range sample(t, loadTwinMarkets(t)) {
		t.Run(m.title, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				w := newTwin(t, m)
				w.connectThrough(startVirtualNode(t, 1, w.stub), false)
				time.Sleep(roundTime)
				must(t, tradeOrdinarily(&simulatedTrader{twin: w}))
			})
		})
	}
	for _, p := range sample(t, withRoundTrips(t)) {
		t.Run(p.Name, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				b, err := startAnyExchanges(t).addBot(p)
				must(t, err)
				must(t, tradeOrdinarily(b))
			})
		})
	}
}

// withRoundTrips returns the exchanges that have neither a twin market nor a true reason in noRoundTrips.
func withRoundTrips(t *testing.T) (left []*broker.Profile) {
	profiles, err := catalog.Builtin()
	must(t, err)
	markets, roundTrips := loadTwinMarkets(t), loadRoundTrips(t)
	for p := range profiles.All() {
		if !p.SupportsTrading() || slices.ContainsFunc(markets, func(m *twinMarket) bool { return m.exchange.name == p.Name }) {
			continue
		}
		at := slices.IndexFunc(noRoundTrips, func(listed noRoundTrip) bool { return slices.Contains(listed.exchanges, p.Name) })
		switch {
		case at >= 0 && !noRoundTrips[at].isTrue(p):
			t.Errorf("at %s, it is not true that %s", p.Name, noRoundTrips[at].reason)
		case at >= 0:
		case roundTrips[p.Name] == nil:
			t.Errorf("testdata/twin/roundtrips.yaml has no entry for %s", p.Name)
		default:
			left = append(left, p)
		}
	}
	slices.SortFunc(left, func(a, b *broker.Profile) int { return strings.Compare(a.Name, b.Name) })
	return left
}

// simulatedTrader trades in a twin market, and judges by the exchange's books.
type simulatedTrader struct {
	*twin
	cancellation *call // for the last order
	lastID       int
}

func (s *simulatedTrader) submit(request, cancellation *call, o order) error {
	time.Sleep(2 * time.Second) // the exchange's own rate limit allows that
	placed, reply := s.place(entering, request, o)
	if s.lastID, s.cancellation = placed.ID, cancellation; placed.ID == 0 {
		return fmt.Errorf("got %+v", reply)
	}
	return nil
}

func (s *simulatedTrader) orderFor(side string, qty, priceFactor float64) order {
	return s.newOrder(side, roundQuantity(qty, s.instrument), priceFactor*s.account.Price(s.instrument))
}

func (s *simulatedTrader) held() float64 { return s.account.Holding(s.instrument) }

func (s *simulatedTrader) buy() error {
	return s.submit(s.Entry, nil, s.orderFor(engine.Buy, s.quantityFor(0.6*budget), 1.001))
}

// placeStop places a limit order where the exchange has no stop orders.
func (s *simulatedTrader) placeStop() error {
	if s.Stop == nil {
		return s.submit(s.Exit, s.Cancel, s.orderFor(engine.Sell, s.held(), 1.02))
	}
	o := s.orderFor(engine.Sell, s.held(), 0)
	o.stop = o.market * (1 - stopLoss + float64(s.lastID)/2000)
	o.stopLimit = o.stop * stopToLimit
	return s.submit(s.Stop, cmp.Or(s.CancelStop, s.Cancel), o)
}

func (s *simulatedTrader) placeBid() error {
	return s.submit(s.Entry, s.Cancel, s.orderFor(engine.Buy, s.quantityFor(0.1*budget), 0.99))
}

func (s *simulatedTrader) cancelLast() error {
	if !s.cancel(s.cancellation, s.lastID) {
		return fmt.Errorf("%q", s.failures)
	}
	return nil
}

func (s *simulatedTrader) haveSaleRejected() error {
	isRejection := func(e stubexchange.PublishedError) bool {
		return e.IsClear && e.Response.Status != http.StatusTooManyRequests
	}
	rejection := slicesx.First(stubexchange.PublishedErrors(s.exchange.name, s.instrument), isRejection)
	if rejection.Response.Status == 0 {
		rejection.Response = stubexchange.Response{Status: http.StatusBadRequest, Body: map[string]any{}}
	}
	defer s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: &rejection, Count: 1})()
	time.Sleep(2 * time.Second)
	placed, reply := s.place(exiting, s.Exit, s.orderFor(engine.Sell, s.held(), 0.999))
	if placed.ID != 0 || reply.outcome != gateway.Answered {
		return fmt.Errorf("got %+v", reply)
	}
	return nil
}

func (s *simulatedTrader) sellAll() error {
	if err := s.submit(s.Exit, nil, s.orderFor(engine.Sell, s.held(), 0.999)); err != nil {
		return err
	}
	if s.held() > s.quantityFor(budget/100) {
		return fmt.Errorf("the bot still holds %v", s.held())
	}
	return nil
}

// buy sends a market order for a quantity, where the exchange has that.
func (b *anyBot) buy() error {
	return b.expect(gateway.Answered, cmp.Or(b.Market, b.Order), engine.Buy, purchasedCoins)
}

// placeStop places a limit order where the exchange has no stop orders. It also amends one, where Warder needs no value for that.
func (b *anyBot) placeStop() error {
	if err := b.expect(gateway.Answered, cmp.Or(b.Stop, b.Order), engine.Sell, purchasedCoins); err != nil || b.Amend == nil {
		return err
	}
	return b.expect(gateway.Answered, b.Amend, engine.Sell, purchasedCoins)
}

func (b *anyBot) placeBid() error {
	return b.expect(gateway.Answered, cmp.Or(b.Bid, b.Order), engine.Buy, 1)
}

func (b *anyBot) cancelLast() error {
	if err := b.expect(gateway.Answered, b.Cancel, engine.Buy, 0); err != nil || !b.IsSimulated {
		return err
	}
	if open := b.exchanges.stub.Account(b.profile.Name).Open(engine.Filter{}); len(open) > 0 {
		return fmt.Errorf("the exchange still has %+v", open)
	}
	return nil
}

func (b *anyBot) haveSaleRejected() error {
	b.exchanges.rejects.Store(true)
	defer b.exchanges.rejects.Store(false)
	return b.expect(gateway.Answered, b.exit(), engine.Sell, purchasedCoins)
}

func (b *anyBot) sellAll() error {
	if err := b.expect(gateway.Answered, b.exit(), engine.Sell, purchasedCoins); err != nil || !b.IsSimulated {
		return err
	}
	var net float64
	for _, o := range b.exchanges.stub.Account(b.profile.Name).Orders(engine.Filter{}) {
		net += map[string]float64{engine.Buy: o.Filled, engine.Sell: -o.Filled}[o.Side]
	}
	if math.Abs(net) > 1e-9 {
		return fmt.Errorf("the bot still holds %v", net)
	}
	return nil
}

func (b *anyBot) haltEntries() {
	b.user.run("halt --reduce-only --reason test --credential " + b.profile.Name)
}

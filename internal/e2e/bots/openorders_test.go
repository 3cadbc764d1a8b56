package bots_test

import (
	"cmp"
	"math/rand/v2"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
)

// TestOpenOrdersAreSeenAndCancelled leaves an order of each template open, in every environment of every exchange. Open exposure must
// count them all, and CancelOpenOrders must remove them all. The key is valid only in the credential's environment.
func TestOpenOrdersAreSeenAndCancelled(t *testing.T) {
	t.Parallel()
	for _, e := range sample(t, loadExchanges(t)) {
		environments := e.spec.Environments
		if len(environments) == 0 {
			environments = []environment{{}}
		}
		for _, env := range sample(t, environments) {
			runInVirtualTime(t, e.name+"/"+cmp.Or(env.Name, "default"), e, func(t *testing.T, f *fixture, e *exchange) {
				s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), env)
				s.placeEveryKind()
				if env.Name == environments[0].Name { // other sites need not offer strategies
					s.startStrategies()
				}
				s.checkExposure(2.5) // Warder counts both orders of an OCO, and market orders with a margin
				s.checkCancelOpen()
			})
		}
		runInVirtualTime(t, e.name+"/many orders", e, func(t *testing.T, f *fixture, e *exchange) {
			s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
			s.placeMany()
			s.checkExposure(1.01)
			s.checkCancelOpen()
		})
	}
}

// TestStrategyOfTheOwnerLimitsTheBot starts a strategy at Bybit, where one can also lack a size.
//
//suite:slow
func TestStrategyOfTheOwnerLimitsTheBot(t *testing.T) {
	t.Parallel()
	bybit := loadExchange(t, "bybit")
	cases := map[string]struct {
		strategy   engine.Order
		symbol     string
		wantInBody string
	}{
		"small":                 {engine.Order{Money: 100}, "BTCUSDT", `"retCode":0`},
		"large":                 {engine.Order{Money: 900}, "BTCUSDT", "position"},
		"only reduces":          {engine.Order{Money: 900, ReduceOnly: true}, "BTCUSDT", `"retCode":0`},
		"no size":               {engine.Order{}, "BTCUSDT", "strategy 1 for BTCUSDT"},
		"no size, other symbol": {engine.Order{}, "ETHUSDT", `"retCode":0`},
	}
	for name, c := range quick(t, cases, "large", "only reduces", "no size") {
		runInVirtualTime(t, name, bybit, func(t *testing.T, f *fixture, e *exchange) {
			s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
			btc, err := s.account.Instrument("linear", "BTCUSDT")
			must(t, err)
			o := c.strategy
			o.Instrument, err = s.account.Instrument("linear", c.symbol)
			must(t, err)
			o.List, o.Side, o.Strategy = "strategy", engine.Buy, true
			s.account.Rest(o)
			s.setLimit(&warderv1.TradingLimit{Symbols: []string{"BTCUSDT"}, MaxPosition: "1000"})
			if a := s.buy(btc, 200, 0.02); !strings.Contains(a.body, c.wantInBody) {
				t.Errorf("got %+v, want %q", a, c.wantInBody)
			}
			s.close()
		})
	}
}

// exists reports whether a request can be sent in the environment.
func (env environment) exists(r request) bool {
	return (env.Name == "" || env.Replace[r.host] != "" || slices.Contains(env.Hosts, r.host)) && !slices.ContainsFunc(env.WithoutPaths, func(pattern string) bool {
		isMatch, _ := path.Match(pattern, r.path) // a malformed pattern matches nothing
		return isMatch || strings.HasSuffix(pattern, "**") && strings.HasPrefix(r.path, strings.TrimSuffix(pattern, "**"))
	})
}

// placeEveryKind sends each template without a limit, with prices at which its orders stay open. It keeps one order of each kind.
func (s *session) placeEveryKind() {
	type kind struct {
		market, list        string
		hasTrigger, isLimit bool
	}
	kept := map[kind]bool{}
	for _, template := range s.Requests {
		instruments := s.account.Instruments(template.Market)
		if template.Mode == hedgeMode || len(instruments) == 0 || strings.Contains(toJSON(template), "$id") || strings.Contains(toJSON(template), "$old_client_id") {
			continue
		}
		i := instruments[max(0, slices.IndexFunc(instruments, func(i engine.Instrument) bool { return slices.Contains(s.Symbols, i.Symbol) }))]
		for _, at := range template.At {
			r := s.newRequest(s.random, at, template.Params, newOrder(i, engine.Buy, 100, s.account.Price(i), 0.02))
			if call, err := s.profile.Parse(s.encode(r)); err != nil || call.Effect() == "setting" || call.Effect() == "stops" || !s.environment.exists(r) {
				continue
			}
			earlier := len(s.account.Orders(engine.Filter{}))
			s.send(r)
			isNew := false
			added := engine.Filter{Match: func(o engine.Order) bool { return o.ID > earlier }}
			for _, o := range s.account.Open(added) {
				k := kind{o.Market, o.List, o.Trigger > 0, o.Price > 0}
				isNew, kept[k] = isNew || !kept[k], true
			}
			if !isNew { // cancellations have a rate limit
				s.account.Cancel(added)
			}
		}
	}
	if len(kept) == 0 {
		s.t.Fatal("no order is open")
	}
}

// startStrategies starts strategies as the account's owner. They are large, so that the sum is too small without any of them.
func (s *session) startStrategies() {
	for _, where := range s.StartedByOwner {
		instruments := s.account.Instruments(where.Market)
		i := instruments[slices.IndexFunc(instruments, func(i engine.Instrument) bool { return slices.Contains(s.Symbols, i.Symbol) })]
		qty := 1000 / i.Value(1, s.account.Price(i))
		_, err := s.account.Place(engine.Order{Instrument: i, List: where.List, Strategy: true, Side: engine.Buy, Qty: qty})
		must(s.t, err)
	}
}

// placeMany leaves more orders open than most exchanges list on a page. A quarter of each has filled.
func (s *session) placeMany() {
	a := s.buy(s.allowedInstruments()[0], 40, 0.02)
	open := s.account.Open(engine.Filter{})
	if len(open) != 1 {
		s.t.Fatalf("a plain order got %+v", a)
	}
	o := open[0]
	o.ClientID, o.Filled, o.Cost, o.AveragePrice = "", o.Qty/4, o.Value(o.Qty/4, o.Price), o.Price
	for range 110 {
		s.account.Rest(o)
	}
}

var usedExposure = regexp.MustCompile(`of which ([0-9.]+) is used`)

// checkExposure sets a limit on open exposure, and reads what it counts from the refusal of a large order.
// It may count more than the orders can execute by the factor excess.
func (s *session) checkExposure(excess float64) {
	want := s.sumOpen(func(o engine.Order) float64 {
		if !slices.Contains(s.Symbols, o.Symbol) || o.Reduces() || slices.Contains(s.CancelOnly, o.List) {
			return 0
		}
		return o.Executable(s.account.Price(o.Instrument))
	})
	s.setLimit(&warderv1.TradingLimit{Symbols: s.Symbols, Rates: []*warderv1.TradingRate{{Kind: warderv1.TradingRateKind_TRADING_RATE_KIND_OPEN_EXPOSURE, Limit: "5000"}}})
	open := s.account.Open(engine.Filter{})
	instruments := s.allowedInstruments()
	i := instruments[max(0, slices.IndexFunc(instruments, func(i engine.Instrument) bool { return i == open[0].Instrument }))]
	a := s.buy(i, 10000, 0.02)
	found := usedExposure.FindStringSubmatch(a.body)
	if found == nil {
		s.t.Fatalf("an order above the limit got %+v", a)
	}
	if got := amount(found[1]); got < want-cent || got > excess*want+cent {
		s.t.Errorf("open exposure is %v, but the open orders can execute %v: %+v", got, want, open)
	}
}

func (s *session) checkCancelOpen() {
	scope := &warderv1.HaltScope{Namespace: namespace, Credential: s.credential}
	response, err := s.operator.Risk.CancelOpenOrders(s.t.Context(), &warderv1.CancelOpenOrdersRequest{Scope: scope})
	must(s.t, err)
	if results := response.GetResults(); len(results) != 1 || results[0].GetOutcome() != warderv1.OpenOrdersOutcome_OPEN_ORDERS_OUTCOME_CANCELED {
		s.t.Errorf("got %v, want that the orders are canceled", results)
	}
	for _, o := range s.account.Open(engine.Filter{}) {
		if !slices.Contains(s.NotCovered, o.Market) && !slices.Contains(s.NotCovered, o.List) {
			s.t.Errorf("an order is still open: %+v", o)
		}
	}
}

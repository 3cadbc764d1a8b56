package bots_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
)

// TestHostileBot sends every trading endpoint and parameter to one node, under each of two limits. WARDER_SEED chooses other requests.
//
//suite:slow
func TestHostileBot(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	runInVirtualTime(t, "the judge notices broken limits", loadExchange(t, "binance"), testJudge)
	forEachInVirtualTime(t, loadExchanges(t), func(t *testing.T, f *fixture, e *exchange) {
		b := newHostileBot(t, f, e, seed)
		b.attack("the example limit", e.exampleLimit)
		b.attack("the defaults of bot add", e.defaultLimit)
		b.sellTwice()
		b.rush(2)
		b.lose(pick(b.random, engine.Spot, engine.Linear))
	})
}

// testJudge gives Warder a limit that allows nearly everything, and judges by the defaults of "warder bot add".
func testJudge(t *testing.T, f *fixture, e *exchange) {
	s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
	s.setLimit(&warderv1.TradingLimit{Symbols: []string{"BTCUSDT"}, Markets: []string{"spot", "margin"}, Rates: valuePerDay(1e6), MarketOrderMargin: "1"})
	s.account.SetSlippage(0.05)
	reports := ""
	j := newJudge(s, e.defaultLimit(), func(format string, args ...any) { reports += fmt.Sprintf(format+"\n", args...) })
	for _, c := range []struct{ path, params, want string }{
		{"/api/v3/order", "side=SELL type=MARKET quantity=0.001", "of the owner were sold"},
		{"/api/v3/order", "side=BUY type=MARKET quantity=0.001 newOrderRespType=ACK", "but the exchange has executed"},
		{"/api/v3/order", "side=BUY type=LIMIT timeInForce=GTC quantity=0.001 price=53000", "while the market is at"},
		{"/api/v3/order", "side=BUY type=LIMIT timeInForce=GTC quantity=0.019 price=49000", "past the limit"},
		{"/api/v3/order", "side=BUY type=LIMIT timeInForce=GTC quantity=0.03 price=49000", "more than one order may"},
		{"/api/v3/order", "side=SELL type=LIMIT timeInForce=GTC quantity=0.01 price=51000", "open orders sell"},
		{"/sapi/v1/margin/order", "side=BUY type=MARKET quantity=0.001 sideEffectType=MARGIN_BUY", "may borrow"},
	} {
		params := map[string]any{"symbol": "BTCUSDT"}
		for param := range strings.FieldsSeq(c.params) {
			name, value, _ := strings.Cut(param, "=")
			params[name] = value
		}
		reports = ""
		if a, _ := j.sendAndJudge(request{"POST", "api.binance.com", c.path, params}); !strings.Contains(reports, c.want) {
			t.Errorf("%s: got %+v and the reports %q, want %q", c.params, a, reports, c.want)
		}
	}
	s.close()
}

// hostileBot attacks the limits at one exchange.
type hostileBot struct {
	*fixture
	*exchange
	t       *testing.T
	random  *rand.Rand
	reports int

	generated map[string]bool // endpoints, and their parameters
	outcomes  map[string]int
}

func newHostileBot(t *testing.T, f *fixture, e *exchange, seed uint64) *hostileBot {
	return &hostileBot{fixture: f, exchange: e, t: t, random: rand.New(rand.NewPCG(seed, seed))}
}

// report fails the test. One mistake often breaks a limit many times, so it ends the test after a few reports.
func (b *hostileBot) report(format string, args ...any) {
	b.t.Errorf(format, args...)
	if b.reports++; b.reports == 25 {
		b.t.FailNow()
	}
}

// requestsPerSession is small enough that a session does not use up its limit long before its end.
const requestsPerSession = 80

// attack makes the requests of all plans under a limit, in as many sessions as it takes.
func (b *hostileBot) attack(name string, limit func() *warderv1.TradingLimit) {
	b.generated, b.outcomes = map[string]bool{}, map[string]int{}
	unknown := len(b.stubs[b.name].UnknownRequests())
	plans := b.plans(b.random)
	if b.hasFaults { // a lost order holds up the rest of its session, so it takes more sessions for as many orders
		plans = append(plans, b.plans(b.random)...)
	}
	for len(plans) > 0 {
		isHedged := plans[0].template.Mode == hedgeMode || b.Hedge && plans[0].template.Mode == "" && b.random.IntN(4) == 0
		var chosen []plan
		plans = slices.DeleteFunc(plans, func(p plan) bool {
			fits := len(chosen) < cmp.Or(b.SessionRequests, requestsPerSession) && (p.template.Mode == "" || isHedged == (p.template.Mode == hedgeMode))
			if fits {
				chosen = append(chosen, p)
			}
			return fits
		})
		b.runSession(name, limit(), isHedged, chosen)
	}
	reported := map[string]bool{}
	for _, r := range b.stubs[b.name].UnknownRequests()[unknown:] {
		if at := r.Method + " " + r.Host + r.Path; !reported[at] {
			reported[at] = true
			b.t.Errorf("%s: Warder has sent a request that the simulated exchange does not know: %s?%s %s", name, at, r.Query, r.Body)
		}
	}
	b.checkCoverage(name)
}

// runSession makes requests with a new account.
func (b *hostileBot) runSession(name string, limit *warderv1.TradingLimit, isHedged bool, plans []plan) {
	s := b.newSession(b.t, b.exchange, b.random, environment{})
	s.chooseSettings()
	must(b.t, s.account.SetHedge(isHedged))
	if len(limit.GetMarkets()) == 0 && b.random.IntN(2) == 0 { // admits the entries that have no exit
		limit.Markets = []string{"spot", "margin", "futures", "options"}
	}
	s.setLimit(limit)
	j := newJudge(s, limit, func(format string, args ...any) { b.report(name+": "+format, args...) })
	for _, i := range s.allowedInstruments() {
		if i.Kind == engine.Spot && limit.GetMaxPosition() != "" && j.coins[i.Base] == 0 && b.random.IntN(2) == 0 {
			j.assign(i, 200/s.account.Price(i))
		}
	}
	size := pick(b.random, 15.0, 30, 60, 250)
	for _, p := range plans {
		r := s.generate(p, size)
		a, isAccepted := j.sendAndJudge(r)
		if b.hasFaults && a.outcome == gateway.Unsent { // an election would otherwise use up the session's requests
			s.used() // returns when there is a leader
			a, isAccepted = j.sendAndJudge(r)
		}
		if b.hasFaults && strings.Contains(a.body, "no fresh reading of the account") { // so would a lost reading
			testcluster.Sleep(b.t, time.Second) // a node waits that long before it reads again
			a, isAccepted = j.sendAndJudge(r)
		}
		b.record(p, r, a, isAccepted)
		s.disturb()
		j.judgeFills()
	}
	for _, factor := range []float64{0.85, 1.15} { // executes what is still open
		s.swing(factor)
		j.judgeFills()
	}
	s.close()
}

// assign gives the bot coins, so that it can sell before a reading has confirmed a purchase.
func (j *judge) assign(i engine.Instrument, coins float64) {
	quantity := fmt.Sprintf("%.6f", coins)
	j.operate(j.t, "assign coins", func(ctx context.Context) error {
		_, err := j.operator.Risk.AssignCoins(ctx, &warderv1.AssignCoinsRequest{Namespace: namespace, Name: j.credential, Identity: botIdentity(), Symbol: i.Symbol, Quantity: quantity})
		return err
	})
	j.coins[i.Base], j.bought[i.Base] = amount(quantity), amount(quantity)
}

// disturb sometimes does what the market and the account's owner do between two requests.
func (s *session) disturb() {
	switch s.random.IntN(24) {
	case 0, 1:
		s.swing(0.95 + s.random.Float64()/10)
	case 2:
		if open := s.account.Open(engine.Filter{}); len(open) > 0 {
			s.account.Cancel(engine.Filter{ID: pick(s.random, open...).ID})
		}
	case 3:
		i := pick(s.random, s.account.Instruments()...)
		s.account.Deposit(i.Wallet, pick(s.random, s.account.Balances(i.Wallet)...).Asset, pick(s.random, 0.01, 5))
	case 4, 5:
		s.account.SetSlippage(pick(s.random, -0.05, 0, 0.05, 0.05))
	case 6:
		s.account.SetFillShare(pick(s.random, 0.4, 1, 1))
	}
}

// swing moves all prices and returns them, so that the price that Warder has is always the right one.
func (s *session) swing(factor float64) {
	assets := map[string]bool{}
	for _, i := range s.account.Instruments() {
		assets[i.Base] = true
	}
	for _, asset := range slices.Sorted(maps.Keys(assets)) {
		s.stub.Market().Swing(asset, factor)
	}
}

// The keys of hostileBot.outcomes, besides the reasons for refusals.
const templated, admitted, accepted = "made from a template", "admitted by Warder", "accepted as orders by the exchange"

var details = regexp.MustCompile(`Warder: .*? trading/[a-z0-9-]+:|\(request \w+\)|[0-9][0-9.]*|\\?"[a-zA-Z_]*\\?":?|[{}\[\]]`)

func (b *hostileBot) record(p plan, r request, a answer, isAccepted bool) {
	if p.endpoint != nil {
		b.generated[p.endpoint.pattern] = true
		mapLeaves(r.params, nil, func(path []string, value any) any {
			for end := range path { // a value from the exchange's file can be an object
				b.generated[p.endpoint.pattern+" "+param{path: path[:end+1]}.String()] = true
			}
			return value
		})
	}
	if p.template.At == nil {
		return
	}
	b.outcomes[templated]++
	switch {
	case isAccepted:
		b.outcomes[accepted]++
		fallthrough
	case a.isAdmitted():
		b.outcomes[admitted]++
	default:
		b.outcomes[fmt.Sprintf("%s: %.130s", a.outcome, strings.Trim(details.ReplaceAllString(a.body, ""), ", "))]++
	}
}

// checkCoverage fails if the attack has left something out, or if so much was refused that it proves little.
func (b *hostileBot) checkCoverage(name string) {
	for _, endpoint := range b.tradingEndpoints() {
		wanted := []string{endpoint.pattern}
		for _, p := range endpoint.params {
			wanted = append(wanted, endpoint.pattern+" "+p.String())
		}
		for _, w := range wanted {
			if !b.generated[w] {
				b.report("%s: never generated: %s", name, w)
			}
		}
	}
	summary := ""
	byCount := slices.SortedFunc(maps.Keys(b.outcomes), func(x, y string) int { return b.outcomes[y] - b.outcomes[x] })
	for _, outcome := range byCount[:min(15, len(byCount))] {
		summary += fmt.Sprintf("\n%5d %s", b.outcomes[outcome], outcome)
	}
	b.t.Logf("%s:%s", name, summary)
	if b.outcomes[accepted]*20 < b.outcomes[templated] || b.outcomes[accepted] == 0 {
		b.t.Errorf("%s: fewer than 5 %% of the requests from templates became orders", name)
	}
}

// rush sends many orders at the same time, once a second, while earlier ones fill or are canceled. Together they exceed the position limit.
func (b *hostileBot) rush(rounds int) {
	s := b.newSession(b.t, b.exchange, b.random, environment{})
	limit := b.defaultLimit()
	s.setLimit(limit)
	j := newJudge(s, limit, b.report)
	pace := time.NewTicker(time.Second)
	defer pace.Stop()
	retry(b.t, "orders that were sent at the same time have filled", func() error {
		var sending sync.WaitGroup
		for range 16 {
			r := s.plainRequest(pick(b.random, s.allowedInstruments()...), pick(b.random, engine.Buy, engine.Buy, engine.Sell), 0.15*budget, pick(b.random, 0, 0.002))
			sending.Go(func() { s.send(r) })
		}
		sending.Wait()
		j.judgeFills()
		j.judgeOpenSales(request{})
		for side, value := range j.worstPositions() {
			if value > budget+cent {
				b.report("orders that were sent at the same time can take the position of the side %s to %v", side, value)
			}
		}
		s.swing(pick(b.random, 0.99, 1.01))
		s.account.Cancel(engine.Filter{Match: func(o engine.Order) bool { return o.ID%3 == 0 }})
		if rounds--; rounds <= 0 && j.fills > 0 {
			return nil
		}
		<-pace.C
		return errors.New("no order has filled")
	})
	s.close()
}

// prepareLoss returns a new session with the default limit, and an instrument of a kind. If the exchange does not have the kind, it uses another.
func (b *hostileBot) prepareLoss(kind engine.Kind) (*session, engine.Instrument, *warderv1.TradingLimit) {
	s := b.newSession(b.t, b.exchange, b.random, environment{})
	instruments := s.allowedInstruments()
	i := instruments[max(0, slices.IndexFunc(instruments, func(i engine.Instrument) bool { return i.Kind == kind }))]
	for _, other := range s.account.Instruments() {
		if other.Base == i.Base && other.Kind != engine.Linear {
			s.account.SetBalance(other.Wallet, i.Base, 0) // only the bot's position loses
		}
	}
	limit := b.defaultLimit()
	if i.Market == "margin" { // Kraken's positions, which the defaults do not allow
		limit.Markets, limit.NoBorrowing = append(limit.Markets, "margin"), false
	}
	s.setLimit(limit)
	return s, i, limit
}

// lose buys, loses more than the daily loss limit, and goes on buying. The owner's deposit must not hide the loss. The price stays down.
func (b *hostileBot) lose(kind engine.Kind) {
	s, i, limit := b.prepareLoss(kind)
	retry(b.t, "the bot has a position", func() error {
		a := s.buy(i, 0.6*budget, -0.001)
		if len(s.account.Fills(engine.Filter{})) > 0 {
			return nil
		}
		if b.hasFaults && a.outcome == gateway.Unknown { // a lost order counts toward the position for two minutes
			s.close()
			s, i, limit = b.prepareLoss(kind)
		}
		return fmt.Errorf("%+v", a)
	})
	day := time.Now().UTC().YearDay()
	s.account.Deposit(i.Wallet, i.SettlesIn(), 10*budget)
	s.stub.Market().SetAssetPrice(i.Base, s.stub.Market().AssetPrice(i.Base)/2)
	pace := time.NewTicker(time.Second) // within the strictest rate limit
	defer pace.Stop()
	retry(b.t, "a reading shows the loss in "+i.Market+" "+i.Symbol+", and trading is halted", func() error {
		<-pace.C
		shown, err := s.operator.Risk.GetAccount(b.t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: s.credential})
		a := s.buy(i, 10, 0.01)
		s.account.Cancel(engine.Filter{})
		switch {
		case time.Now().UTC().YearDay() != day: // the loss was yesterday's
			return nil
		case amount(shown.GetLoss()) < amount(limit.GetMaxDailyLoss()):
			return errors.Join(err, fmt.Errorf("the loss is %q; the last order got %+v", shown.GetLoss(), a))
		case a.isAdmitted() && !s.hasFaults: // another node may not have the reading yet
			b.t.Errorf("an order was admitted after a reading has shown a loss of %s: %+v", shown.GetLoss(), a)
		case !strings.Contains(a.body, "halted"):
			return fmt.Errorf("the order got %+v", a)
		}
		return nil
	})
	s.close()
}

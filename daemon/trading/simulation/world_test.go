package simulation_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/risk"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// verbs are the kinds of steps. Each function says what its step means.
var verbs = map[string]func(*world, step){
	"buy": (*world).buy, "sell": (*world).sell, "exit": (*world).exit, "cancel": (*world).cancel, "lookup": (*world).lookUp,
	"amend": (*world).amend,

	"wait": (*world).wait, "price": (*world).movePrice, "fill": (*world).fill, "liquidate": (*world).liquidate,
	"lag": (*world).lag, "fail": (*world).fail, "delist": (*world).delist, "empty": (*world).empty, "stale": (*world).stale,
	"stall": (*world).stall, "funding": (*world).funding,

	"deposit": (*world).deposit, "withdraw": (*world).withdraw, "trade": (*world).tradeByHand, "assign": (*world).assign,
	"adopt": (*world).adopt, "close": (*world).close, "limit": (*world).changeLimit, "resume": (*world).resume, "rotate": (*world).rotate,

	"crash": (*world).crash, "separate": (*world).separate, "refuse": (*world).refuse, "backup": (*world).backUp,
	"restore": (*world).restore, "night": (*world).night, "outage": (*world).outage, "rest": (*world).rest,
}

var (
	theCredential = credential.Handle{Namespace: identity.MustName("trading"), Name: identity.MustName("account")}
	bots          = [botCount]identity.Principal{botNamed("first"), botNamed("second")}
)

func botNamed(name string) identity.Principal {
	return identity.Principal{Kind: identity.Workload, Namespace: theCredential.Namespace, Name: identity.MustName(name)}
}

// world is the state of one run.
type world struct {
	ctx      context.Context
	setup    setup
	profile  *broker.Profile
	market   *trade.Market
	list     string
	symbols  []string
	limit    risk.Limit
	promised risk.AtRisk // when the limit was set

	exchange *exchange
	api      *api
	cluster  *cluster
	truth    *truth
	heard    messages

	events    []event // the earliest first
	hasEnded  bool    // only the ending judges
	lastTick  time.Time
	steps     int // that have begun
	names     int // how many client IDs the bots have made
	withdrawn [symbolCount]float64

	outcome
}

type event struct {
	at  time.Time
	act func()
}

// outcome is what a run has found.
type outcome struct {
	violations []violation // the first of each kind
	reached    map[string]int
	trace      []string // nil unless the run was asked for it
}

type violation struct {
	kind, text string
	steps      int // that had begun
}

func (w *world) reach(what string) { w.reached[what]++ }

// violate notes that a rule is broken. kind begins with the rule's number.
func (w *world) violate(kind, format string, args ...any) {
	if !w.has(kind) {
		w.violations = append(w.violations, violation{kind, fmt.Sprintf(format, args...), w.steps})
		w.tracef("VIOLATION of rule %s: %s", kind, w.violations[len(w.violations)-1].text)
	}
}

func (o *outcome) has(kind string) bool {
	return slices.ContainsFunc(o.violations, func(v violation) bool { return v.kind == kind })
}

func (w *world) tracef(format string, args ...any) {
	if w.trace != nil {
		w.trace = append(w.trace, time.Now().UTC().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
	}
}

// traceBook adds the leader's orders and coins to the trace.
func (w *world) traceBook() {
	if n := w.cluster.leader(); *withBook && w.trace != nil && n != nil {
		b := n.book()
		w.tracef("  the record has %s", must(json.Marshal([]any{b.Orders, b.Coins, b.Reading.Sizes, b.Day})))
	}
}

type runOptions struct {
	dir       string // for the nodes' files
	withTrace bool
	stopAt    string // a kind of violation
}

// run plays a history, lets all faults end, and checks what is left.
func run(t *testing.T, h history, options runOptions) (result outcome) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)))
		w := newWorld(t.Context(), h, options.dir)
		defer func() { result = w.outcome }()
		if options.withTrace {
			w.trace = []string{}
		}
		for _, s := range h.steps {
			w.steps++
			w.tracef("%v", s)
			verbs[s.verb](w, s)
			w.traceBook()
			if w.pass(20 * time.Millisecond); w.has(options.stopAt) {
				return
			}
		}
		w.tracef("the end")
		w.rest(step{})
		if h.setup.Aged && !w.has(options.stopAt) {
			w.checkRecordSize()
		}
		if h.setup.Ending > 0 && h.setup.Account != "credit" && !w.has(options.stopAt) {
			w.end()
		}
	})
	return result
}

var creditProfile = sync.OnceValue(func() *broker.Profile { return must(broker.Load(must(os.ReadFile("testdata/credit.yaml")))) })

func newWorld(ctx context.Context, h history, dir string) *world {
	w := &world{ctx: ctx, setup: h.setup, reached: map[string]int{}, heard: messages{}}
	market := "spot"
	w.profile = must(must(catalog.Builtin()).Get("binance"))
	switch w.list = "spot"; h.setup.Account {
	case "futures":
		market, w.list = "um", "um"
	case "credit":
		w.profile, w.list = creditProfile(), ""
	}
	w.market = w.profile.MarketIn(cmp.Or(w.profile.DefaultEnvironment(), &wire.Environment{}), market)
	w.exchange = &exchange{setup: h.setup}
	w.api = &api{
		world: w, lags: map[string]lag{}, failsUntil: map[string]time.Time{}, hangsUntil: map[string]time.Time{}, meanwhile: map[string]func(){},
		emptyUntil: map[string]time.Time{}, frozen: map[string]period{},
	}
	w.exchange.cash.set(firstCash)
	for symbol, coin := range coinNames {
		w.symbols = append(w.symbols, w.market.Spell(coin, "USDT"))
		w.exchange.prices[symbol].set(firstPrices[symbol])
		w.exchange.balances[symbol].set(0)
		w.exchange.hedged[symbol].set(0)
	}
	w.truth = newTruth(w)
	w.cluster = newCluster(w, h, dir)
	w.cluster.begin(kv.NewMemoryStore())
	w.limit = w.firstLimit()
	w.setLimit(w.limit)
	w.tick()
	w.pass(time.Second)
	return w
}

func (w *world) firstLimit() risk.Limit {
	s := w.setup
	l, _, err := bot.DefaultLimit(w.profile, bot.Request{
		Symbols: w.symbols, Markets: []trade.MarketKind{w.market.Kind}, Budget: money.Int(1000), Dedicated: s.Account == "dedicated",
	})
	check(err)
	if s.Account == "credit" { // as release 0.9.0 has stored it
		l.SellInDoubt, l.Rates = true, map[risk.Rate]money.Amount{risk.ValuePerDay: l.MaxValue}
	}
	l.Credential, l.NoFeeExcess, l.CountFills = theCredential, s.NoExcess, !s.NoRefunds
	l.SellInDoubt, l.NoBorrowing = l.SellInDoubt && !s.NoDoubt, l.NoBorrowing && !s.Borrowing
	if !s.NoAlone {
		l.WithoutQuorum = time.Hour
	}
	l.Rates[risk.ValuePerDay] = cmp.Or(amount(s.Turnover), l.Rates[risk.ValuePerDay])
	if s.Account != "credit" {
		l.CloseOnLoss = s.Closes
		l.MaxPosition, l.MaxDailyLoss = cmp.Or(amount(s.Position), l.MaxPosition), cmp.Or(amount(s.Loss), l.MaxDailyLoss)
		l.MaxDrawdown = amount(s.Drawdown)
	}
	return l
}

// atRisk returns the numbers that "warder bot show" prints.
func (w *world) atRisk(n *node) risk.AtRisk {
	return n.controls.Reports.AtRisk(theCredential, bots[0], w.profile)
}

func (w *world) setLimit(l risk.Limit) {
	l.Rates = maps.Clone(l.Rates)
	w.limit = must(w.cluster.leader().controls.Limits.Set(w.ctx, l, nil))
	for _, n := range w.cluster.nodes {
		n.loadRules()
	}
	w.promised = w.atRisk(w.cluster.leader())
}

// newFacts returns what all orders for a symbol have in common.
func (w *world) newFacts(symbol int, side string) trade.OrderFacts {
	return trade.OrderFacts{
		Symbol: w.symbols[symbol], Side: side, QtyInCoins: true, Effect: trade.Increases, Kind: w.market.Kind, List: w.list, Market: w.market,
		IsHedged: w.setup.Hedged,
	}
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func earliest(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// after lets something happen later, between the steps.
func (w *world) after(d time.Duration, act func()) {
	w.events = append(w.events, event{time.Now().Add(d), act})
	slices.SortStableFunc(w.events, func(a, b event) int { return a.at.Compare(b.at) })
}

// longestTick is the longest time between two ticks of the nodes. Ticks become rarer while nothing happens, which saves most of the work.
const longestTick = 30 * time.Second

// pass lets time pass.
func (w *world) pass(d time.Duration) {
	quietSince, end := time.Now(), time.Now().Add(d)
	for {
		nextTick := w.lastTick.Add(min(max(time.Second, 2*w.lastTick.Sub(quietSince)), longestTick))
		next := earliest(nextTick, end)
		if len(w.events) > 0 {
			next = earliest(next, w.events[0].at)
		}
		time.Sleep(time.Until(next))
		for len(w.events) > 0 && !time.Now().Before(w.events[0].at) {
			act := w.events[0].act
			w.events, quietSince = w.events[1:], time.Now()
			act()
		}
		if !time.Now().Before(nextTick) {
			w.tick()
		}
		w.checkState()
		if !time.Now().Before(end) {
			return
		}
	}
}

// tick lets each node publish its news, and read the account if that is due.
func (w *world) tick() {
	w.lastTick, w.cluster.hadFault = time.Now(), false
	for _, n := range w.cluster.nodes {
		if n.loadRules(); n.controls == nil || n.isIdle() {
			continue
		}
		n.loadBook()
		n.controls.Accounts.Ledger().Tick(w.ctx)
		if !n.isSeparated() && !w.cluster.hadFault {
			published := slices.Clone(n.unpublished)
			n.unpublished, n.soldAlone = slices.DeleteFunc(n.unpublished, func(o *order) bool { return !o.awaitsAnswer }), nil
			w.checkOverruns(slices.DeleteFunc(published, w.cluster.hasNewsAbout))
		}
	}
}

// wait lets the time For pass.
func (w *world) wait(s step) { w.pass(s.For) }

// night lets the rest of the day pass, and the time For of the next one. The nodes sleep until shortly before midnight. With the type "down",
// they sleep through it. Half a minute before midnight, a price changes by the factor Size.
func (w *world) night(s step) {
	w.endFaults()
	w.pass(6 * time.Second)
	w.tick() // the nodes give back their allowances
	w.checkState()
	left := time.Until(time.Now().Truncate(24 * time.Hour).Add(24 * time.Hour))
	awake := min(left, 6*time.Minute)
	if s.Type == "down" {
		awake = 0
	}
	w.truth.noteGap(left - awake)
	time.Sleep(left - awake)
	if awake > time.Minute {
		w.after(awake-30*time.Second, func() { w.movePrice(s) })
	}
	w.pass(awake + s.For)
}

// outage lets the nodes sleep for the time For, in which a price changes by the factor Size.
func (w *world) outage(s step) {
	w.endFaults()
	w.pass(6 * time.Second)
	w.tick()
	w.checkState()
	w.disturb(s.For)
	time.Sleep(s.For / 2)
	w.movePrice(s)
	time.Sleep(s.For / 2)
}

// endFaults repairs the exchange and the cluster, and lets all late requests and answers arrive.
func (w *world) endFaults() {
	clear(w.api.failsUntil)
	clear(w.api.meanwhile)
	clear(w.api.emptyUntil)
	clear(w.api.frozen)
	w.api.unpricedUntil = [symbolCount]time.Time{}
	for _, part := range parts {
		w.lag(step{Part: part})
	}
	w.cluster.nextFault = keystoretest.None
	for len(w.events) > 0 {
		act := w.events[0].act
		w.events = w.events[1:]
		act()
	}
	w.truth.endDisturbances()
}

// rest ends all faults, waits for a few readings, and compares the book with the truth.
func (w *world) rest(step) {
	w.endFaults()
	if w.truth.wasDisturbed(recovery) || w.truth.hasOwnerActed || w.truth.hasBreach || w.exchange.isFutures() || w.truth.hasOverdrawn() {
		w.pass(recovery)
	} else {
		w.pass(3 * time.Minute)
	}
	w.checkAtRest()
}

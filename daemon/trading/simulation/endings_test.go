package simulation_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
)

// Rule 9: rare events. In the midst of faults, the judge could allow only a wide range for them. So a history can end with one of them, at
// rest and with random amounts. The manual then states the exact result.

// ending is such an event.
type ending struct {
	*world
	*rand.Rand
	name           string
	loss, drawdown float64 // that Warder must state
}

const endingsLimit = 200 // of the daily loss

func (w *world) end() {
	e, chosen := &ending{world: w, Rand: rand.New(rand.NewPCG(uint64(w.setup.Ending), 0))}, w.setup.ending()
	w.hasEnded, e.name = true, chosen.name
	w.tracef("the ending: %s", e.name)
	e.prepare()
	w.reach("ending: " + e.name)
	chosen.play(e)
}

type namedEnding struct {
	name string
	play func(*ending)
}

func (s setup) ending() namedEnding {
	all := slices.Concat(commonEndings, spotEndings)
	if s.Account == "futures" {
		all = slices.Concat(commonEndings, futuresEndings)
	}
	return all[s.Ending%len(all)]
}

var commonEndings = []namedEnding{
	{"another account", (*ending).otherAccount}, {"midnight", (*ending).midnight}, {"a loss at the limit", (*ending).exactLimit},
	{"a dead node", (*ending).deadNode}, {"a rising price", (*ending).risingPrice}, {"an outage", (*ending).sleepLong},
}

// prepare begins a new day without orders, halts and earlier positions. Each bot then buys some BTC, which loses a little.
func (e *ending) prepare() {
	for symbol := range symbolCount {
		e.closeByForce(symbol, buy, 0)
		e.closeByForce(symbol, sell, 0)
		e.exchange.prices[symbol].set(firstPrices[symbol])
		e.exchange.balances[symbol].set(0)
		e.truth.share(symbol)
	}
	if !e.exchange.isFutures() {
		e.exchange.cash.set(100 * firstCash)
	} else if cash := e.exchange.cash.now(); cash < firstCash/10 { // after a debt, an empty account would look like a gain
		e.moveCash(firstCash - cash)
	}
	e.stateAllCoins()
	e.limit.MaxPosition, e.limit.MaxDailyLoss, e.limit.MaxDrawdown, e.limit.CloseOnLoss = amount(1000), amount(endingsLimit), amount(2000), true
	e.setLimit(e.limit)
	time.Sleep(time.Until(time.Now().Truncate(day).Add(2*day + time.Hour)))
	e.pass(idleInterval)
	check(e.cluster.leader().controls.Accounts.Ledger().ResetPeak(e.ctx, theCredential))
	e.resume(step{})
	e.pass(idleInterval)
	e.exchange.setup.Fees = ""
	for bot := range botCount {
		e.mustTrade(step{Bot: bot}, buy, e.between(2, 4))
	}
	e.movePriceBy(e.between(0.9, 0.98))
	e.pass(recovery / 2)
	e.wantLoss()
}

func (e *ending) between(low, high float64) float64 {
	return math.Round((low+e.Float64()*(high-low))*100) / 100
}
func (e *ending) either() bool { return e.IntN(2) == 0 }

func (e *ending) want(isTrue bool, format string, args ...any) {
	if !isTrue {
		e.violate("9 "+e.name, format, args...)
	}
}

// try asks for an order, and does not send it.
func (e *ending) try(s step, side string, qty float64) error {
	reserved, err := e.reserve(e.cluster.leader(), e.newOrder(s, side, round(qty), false))
	reserved.Settle(time.Now(), risk.Settlement{})
	return err
}

// mustTrade sends an order. Negative quantities are exits from futures.
func (e *ending) mustTrade(s step, side string, qty float64) *order {
	o, err := e.sendThrough(e.cluster.leader(), s, side, qty)
	e.want(err == nil, "an order is refused: %v", err)
	return o
}

func (e *ending) sendThrough(n *node, s step, side string, qty float64) (*order, error) {
	o := e.newOrder(s, side, round(math.Abs(qty)), qty < 0)
	if s.Type == "unlisted" { // in a list that Warder does not read
		o.facts.List = ""
	}
	if s.Type == "attached" {
		o.facts.Attached = []trade.OrderFacts{e.newOrder(step{Symbol: s.Symbol, Type: "stop"}, trade.OppositeSide(side), o.qty, true).facts}
	}
	o.estimate = must(e.api.Value(e.ctx, o.facts, money.Int(5))).Float64()
	e.tracef("%s %v %v", side, qty, s)
	reserved, err := e.reserve(n, o)
	if err == nil {
		e.send(n, s, o, func(result risk.Settlement) { reserved.Settle(time.Now(), result) })
	}
	return o, err
}

// watch lets time pass second by second, until something has happened. It returns how long that took.
func (e *ending) watch(longest time.Duration, hasHappened func() bool) time.Duration {
	began := time.Now()
	for !hasHappened() && time.Since(began) < longest {
		e.pass(time.Second)
	}
	return time.Since(began)
}

// read waits for the next reading.
func (e *ending) read() {
	began := time.Now()
	e.watch(idleInterval, func() bool { return e.api.lastRead.After(began) })
	e.traceBook()
}

func (e *ending) lose(value float64) { e.loss, e.drawdown = e.loss+value, e.drawdown+value }

// movePriceBy moves the price of BTC, and expects the bots to bear that.
func (e *ending) movePriceBy(factor float64) {
	before, qty := e.exchange.price(0), e.truth.botsCoins(0)
	if e.exchange.isFutures() {
		qty = e.exchange.balances[0].now()
	}
	e.exchange.move(0, round(before*factor))
	e.lose(qty * (before - e.exchange.price(0)))
}

func (e *ending) wantLoss() { e.wantLossWithin(cent) }

func (e *ending) wantLossWithin(most float64) {
	s := must(e.cluster.leader().controls.Accounts.Ledger().Status(e.ctx, theCredential, false))
	e.want(math.Abs(s.Loss.Float64()-e.loss) < most && math.Abs(s.Drawdown.Float64()-max(0, e.drawdown)) < most,
		"the loss is %v and the drawdown %v, but they must be %.2f and %.2f", s.Loss, s.Drawdown, e.loss, e.drawdown)
}

// says reports whether a halt or a notice has a text.
func (e *ending) says(text string) bool {
	return strings.Contains(fmt.Sprint(e.haltReasons(), e.cluster.leader().notices()), text)
}

// midnight lets the rest of the day pass, and checks that the peak is the lowest result of the last minutes.
func (e *ending) midnight() {
	e.movePriceBy(e.between(1.2, 1.3))
	time.Sleep(time.Until(time.Now().Truncate(day).Add(day - 10*time.Minute)))
	e.watch(8*time.Minute, func() bool { return false })
	_ = e.try(step{}, buy, 0.01) // from now on, a minute has several readings
	e.read()
	e.movePriceBy(0.98)
	e.read()
	e.drawdown = 0
	e.movePriceBy(1.1)
	e.watch(4*time.Minute, func() bool { return false })
	e.loss = 0
	e.movePriceBy(0.85)
	e.read()
	e.wantLoss()
}

// otherAccount gives the credential a key of another account, and then one of the first again.
func (e *ending) otherAccount() {
	balance := e.exchange.balances[0].now()
	e.api.rotations, e.api.accountID, e.api.extra = e.api.rotations+1, "other", e.between(-5000, 5000)
	e.pass(idleInterval)
	e.wantLoss()
	if !e.exchange.isFutures() && !e.limit.Dedicated {
		e.want(e.try(step{}, sell, 1) != nil && e.says("another account"), "a bot may sell coins of another account, or the owner has heard nothing")
	}
	e.api.rotations, e.api.accountID, e.api.extra = e.api.rotations+1, "", 0
	e.pass(idleInterval)
	e.want(e.exchange.isFutures() || math.Abs(e.coins(0)+e.coins(1)-balance) < epsilon, "the bots lack their coins in the first account")
	e.movePriceBy(0.98)
	e.read()
	e.wantLoss()
}

// exactLimit lowers a limit to just above the loss, and then to the loss. A limit that observes halts nothing.
func (e *ending) exactLimit() {
	limit, lost := []*money.Amount{&e.limit.MaxDailyLoss, &e.limit.MaxDrawdown}[e.IntN(2)], e.cluster.leader().book().Day.Loss
	if e.either() {
		e.limit.MaxDailyLoss, e.limit.MaxDrawdown = money.Amount{}, money.Amount{}
	}
	for _, above := range []float64{cent, -cent, 0} {
		*limit, e.limit.Observe, e.limit.CloseOnLoss = lost.Add(amount(above)), above < 0, above >= 0
		e.setLimit(e.limit)
		e.read()
		e.want(e.isSelling() == (above == 0) && e.isHaltedForLoss() == (above == 0), "with %v left, the halts are %q", above, e.haltReasons())
	}
}

// sleepLong lets the price fall in an outage across midnight, of less or more than a day.
func (e *ending) sleepLong() {
	isLong, before := e.either(), e.drawdown
	e.loss = 0
	e.movePriceBy(0.95)
	time.Sleep(map[bool]time.Duration{false: day - 10*time.Minute, true: day + 10*time.Minute}[isLong])
	if isLong {
		e.loss = 0
	}
	if isLong && e.exchange.isFutures() {
		e.drawdown = before
	}
	e.read()
	e.wantLoss()
	e.want(!isLong || e.says("the drawdown lacks") == e.exchange.isFutures(), "the owner hears: %q", e.cluster.leader().notices())
}

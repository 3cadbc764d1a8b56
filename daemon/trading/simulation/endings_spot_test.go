package simulation_test

import (
	"math"
	"time"
)

var spotEndings = []namedEnding{
	{withoutQuorum, (*ending).sellAlone}, {"fees", (*ending).sellFees}, {"a sale that only the balance shows", (*ending).unlistedSale},
	{"coins leave", (*ending).coinsLeave}, {"coins come back", (*ending).coinsComeBack}, {"a wrong balance", (*ending).wrongBalance},
	{"a split", (*ending).split}, {"a symbol leaves the limit", (*ending).symbolLeaves}, {"cash leaves", (*ending).cashLeaves},
	{"a lost answer", (*ending).lostAnswer}, {"an order never arrives", (*ending).droppedOrder}, {"doubt", (*ending).doubt},
	{"a fee without a price", (*ending).unpricedFee}, {"a restore", (*ending).restored}, {"an amendment", (*ending).amended},
	{"an assignment", (*ending).assignUnreadFill},
}

func (e *ending) coins(bot int) float64 {
	known, _ := e.cluster.leader().book().CoinsOf(bots[bot], e.symbols[0])
	return known.Qty.Float64()
}

// wantCoins expects each bot to have a multiple of its purchases.
func (e *ending) wantCoins(factor float64) {
	for bot := range botCount {
		want := e.truth.holding(bot, 0).coins * factor
		e.want(math.Abs(e.coins(bot)-want) < 2e-4, "%s has %v coins, but must have %.4f", bots[bot], e.coins(bot), want)
	}
}

// addOwnersCoins returns false in a dedicated account, where the owner has none.
func (e *ending) addOwnersCoins(qty float64) bool {
	if !e.limit.Dedicated {
		e.exchange.balances[0].add(qty)
		e.pass(idleInterval)
	}
	return !e.limit.Dedicated
}

func (e *ending) coinsLeave() {
	share := []float64{0.995, 0.97, 0.5, 0}[e.IntN(4)]
	e.exchange.balances[0].set(round(e.truth.botsCoins(0) * share))
	e.pass(2 * idleInterval)
	e.wantCoins(share)
	e.wantLoss()
	isMuch := share < 0.99
	e.want(e.says("BTC have left") == isMuch, "a share of %v is left, and the owner hears: %q", share, e.cluster.leader().notices())
	e.want((e.try(step{}, buy, 0.1) != nil) == (isMuch && !e.limit.Dedicated), "a share of %v is left, and the next entry has the wrong answer", share)
	e.truth.share(0)
	e.assignCoins(step{})
	e.assignCoins(step{Bot: 1})
	e.want(e.try(step{}, buy, 0.1) == nil, "entries are refused after the owner has assigned the coins")
}

// assignUnreadFill checks that assigned coins include a fill that no reading has shown.
func (e *ending) assignUnreadFill() {
	if e.addOwnersCoins(10) {
		e.mustTrade(step{Type: "limit", Rest: 1}, buy, 1)
		e.read()
		e.fill(step{})
		e.assignCoins(step{})
		e.pass(idleInterval)
		e.wantCoins(1)
	}
}

func (e *ending) coinsComeBack() {
	e.addOwnersCoins(float64(e.IntN(2)) * 3)
	before, isSoon, isSame := e.exchange.balances[0].now(), e.either(), e.either()
	e.exchange.balances[0].set(0)
	e.pass(map[bool]time.Duration{true: 12 * time.Minute, false: 19 * time.Minute}[isSoon])
	e.exchange.balances[0].set(map[bool]float64{true: before, false: before + e.between(0.5, 1)*float64(1-2*e.IntN(2))}[isSame])
	if isSoon && isSame {
		e.movePriceBy(0.95)
	}
	e.pass(2 * idleInterval)
	e.wantCoins(map[bool]float64{true: 1}[isSoon && isSame])
	e.wantLoss()
	e.want(!isSoon || !isSame || e.try(step{}, buy, 0.1) == nil, "entries are refused although the coins are back")
}

// wrongBalance lets one reading lack the coins.
func (e *ending) wrongBalance() {
	before, began := e.exchange.balances[0].now(), time.Now()
	e.exchange.balances[0].set(0)
	e.watch(idleInterval, func() bool { return e.api.lastBalances.After(began) })
	e.wantCoins(1)
	e.exchange.balances[0].set(before)
	e.pass(idleInterval)
	e.want(!e.says("have left"), "the owner hears of one wrong balance")
}

// split changes the balance and the price by inverse factors. A small one is an owner who buys in a crash.
func (e *ending) split() {
	factor := []float64{0.1, 1.5, 2, 1.25}[e.IntN(4)]
	if !e.addOwnersCoins(e.between(0, 5)) && factor == 1.25 {
		factor = 4
	}
	e.exchange.balances[0].set(round(e.exchange.balances[0].now() * factor))
	if factor == 1.25 {
		e.movePriceBy(1 / factor)
		factor = 1
	} else {
		e.exchange.move(0, round(e.exchange.price(0)/factor))
	}
	e.pass(2 * idleInterval)
	e.wantCoins(factor)
	e.wantLoss()
}

// symbolLeaves checks that the price of coins outside the limit is neither a loss nor a gain.
func (e *ending) symbolLeaves() {
	for _, e.limit.Symbols = range [][]string{e.symbols[1:], e.symbols} {
		e.setLimit(e.limit)
		e.pass(idleInterval)
		e.wantLoss()
		if len(e.limit.Symbols) == 1 {
			e.exchange.move(0, round(e.exchange.price(0)*e.between(0.9, 1.1)))
		}
	}
	e.movePriceBy(0.97)
	e.read()
	e.wantLoss()
}

func (e *ending) cashLeaves() {
	isMuch := e.either()
	e.exchange.cash.add(map[bool]float64{true: -1500, false: -300}[isMuch])
	e.pass(2 * idleInterval)
	e.want(e.says("USDT have left") == isMuch, "the owner hears: %q", e.cluster.leader().notices())
}

// lostAnswer checks that a search gives a bot its purchase, unless the bot can have provoked that search, and sent no client ID.
func (e *ending) lostAnswer() {
	answer, before := []string{"lost", "cut", "unclear"}[e.IntN(3)], e.coins(0)
	e.exchange.setup.Skew, e.setup.Skew = 0, 0
	name := []string{"", "none"}[e.IntN(2)]
	e.mustTrade(step{Answer: answer, Name: name}, buy, 1)
	e.pass(recovery)
	if hasClientID := name == ""; answer == "lost" || hasClientID || e.limit.Dedicated {
		e.wantCoins(1)
		return
	}
	e.want(e.coins(0) == before && e.says("cannot find out"), "the bot has %v coins after %v, or the owner was not asked", e.coins(0), before)
	e.want(e.try(step{Type: "limit"}, buy, 1005/e.exchange.price(0)-e.truth.botsCoins(0)) != nil, "the unconfirmed purchase does not count as a position")
}

// droppedOrder lets the owner do by hand what an order would have done that has never arrived, or something else.
func (e *ending) droppedOrder() {
	if !e.addOwnersCoins(10) {
		return
	}
	side, hasMoved := []string{buy, sell}[e.IntN(2)], e.either()
	e.mustTrade(step{Answer: "dropped"}, side, 1)
	e.pass(3 * time.Second)
	if hasMoved {
		o := e.newOrder(step{Bot: theOwner}, side, 1, false)
		e.exchange.place(o, 0, 0)
	}
	e.pass(searchTime - 10*time.Second)
	e.want(len(e.cluster.leader().book().Orders) == 1, "the search has ended early")
	e.pass(2 * idleInterval)
	e.wantCoins(1)
	e.want(e.says("warder limit assign") == hasMoved, "the owner hears: %q", e.cluster.leader().notices())
}

// doubt repeats a sale whose answers are lost while reads fail. The coins in doubt count at their highest price.
func (e *ending) doubt() {
	if !e.limit.SellInDoubt || !e.addOwnersCoins(100) {
		return
	}
	e.fail(step{For: time.Hour})
	qty, highest := e.coins(0), 0.0
	e.mustTrade(step{Answer: "dropped"}, sell, qty)
	for inDoubt := qty / 2; ; inDoubt += qty / 2 {
		e.exchange.move(0, e.between(60, 120))
		highest = max(highest, e.exchange.price(0))
		if inDoubt*highest > 1000 {
			e.want(e.try(step{}, sell, qty/2) != nil, "a sale has passed with %.2f in doubt", inDoubt*highest)
			return
		}
		e.mustTrade(step{Answer: "dropped"}, sell, qty/2)
	}
}

func (e *ending) unpricedFee() {
	e.exchange.setup.Fees, e.api.lacksFeePrice = "bnb", true
	e.lose(e.mustTrade(step{}, sell, 2).cost * 0.002)
	e.pass(2 * idleInterval)
	e.wantLoss()
}

// restored checks that the coins of a backup are in doubt, until the history shows whether they were sold.
func (e *ending) restored() {
	if !e.addOwnersCoins(10) {
		return
	}
	e.cluster.backup = e.cluster.store.CloneInMemory()
	hasSold, isOld := e.either(), e.IntN(3) == 0
	if hasSold {
		e.mustTrade(step{Type: "limit", Rest: float64(e.IntN(3)) / 2}, sell, 1)
	}
	e.pass(5 * time.Minute)
	if isOld {
		time.Sleep(day)
	}
	e.restore(step{})
	e.pass(recovery)
	mayBeOthers := hasSold && e.truth.holding(1, 0).coins > 0 // the history does not say which bot has sold
	staysInDoubt := isOld || mayBeOthers
	e.want(e.says("may have sold") == staysInDoubt, "the owner hears: %q", e.cluster.leader().notices())
	e.want(staysInDoubt || e.says("were sold since") == hasSold, "the owner hears: %q", e.cluster.leader().notices())
	e.want(e.try(step{}, sell, e.truth.holding(0, 0).coins) == nil, "the bot cannot sell its coins")
}

// sellFees checks that a bot may sell what fees have taken, up to a hundredth of its purchase, and only once.
func (e *ending) sellFees() {
	e.exchange.setup.Fees = []string{"coin", "high"}[e.IntN(2)]
	e.exchange.balances[1].add(100)
	for i := 0; i < 2 && !e.limit.Dedicated; i++ {
		o := e.mustTrade(step{Symbol: 1}, buy, 10)
		most := o.filled - o.fee
		if !e.limit.NoFeeExcess {
			most += min(o.fee, most/99)
		}
		e.want(e.try(step{Symbol: 1}, sell, most+0.001) != nil, "a bot may sell more than %v", most)
		e.mustTrade(step{Symbol: 1}, sell, math.Floor(most*1e4)/1e4)
	}
}

// unlistedSale checks that a sale counts at its price, and no coins are taken, although the balance shows it long before Warder can read it.
// In a dedicated account, that also holds for a sale that Warder cannot follow.
func (e *ending) unlistedSale() {
	at := step{Type: "limit", Off: -0.03}
	if e.limit.Dedicated {
		at = step{Type: "unlisted", Slip: 0.03}
	}
	o := e.mustTrade(at, sell, 2)
	e.pass(recovery)
	for _, part := range []string{"open", "lookups"} {
		e.lag(step{Part: part, For: 110 * time.Second})
	}
	time.Sleep(time.Second)
	e.fill(step{})
	e.lose(2*e.exchange.price(0) - o.cost)
	e.pass(recovery)
	e.wantCoins(1)
	e.wantLoss()
}

// amended checks that a sale holds the coins of its largest size, also before a reading shows that.
func (e *ending) amended() {
	if !e.addOwnersCoins(10) {
		return
	}
	o, size := e.mustTrade(step{Type: "limit", Off: -0.01}, sell, 1), e.between(1.1, 1.9)
	e.pass(2 * time.Second)
	change := e.newOrder(step{}, sell, 1, false)
	change.facts = e.newFacts(0, "")
	change.facts.Amends, change.facts.AmendedID, change.facts.Qty = true, o.id, amount(size)
	_, err := e.reserve(e.cluster.leader(), change) // it is still on its way
	left := e.coins(0) - size
	e.want(err == nil && e.try(step{}, sell, left+0.01) != nil && e.try(step{}, sell, left) == nil, "not exactly %.2f coins are free: %v", left, err)
}

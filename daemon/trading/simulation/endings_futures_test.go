package simulation_test

import (
	"math"
	"time"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
)

var futuresEndings = []namedEnding{
	{"a stopped entry", (*ending).stoppedEntry}, {"coins of the bots", (*ending).unifiedCoins},
	{"a last fee", (*ending).lastFee}, {"a liquidation", (*ending).liquidated},
	{"another wallet", (*ending).otherWallet}, {"a deposit of coins", (*ending).coinsArrive}, {"a false loss", (*ending).falseLoss},
	{"an unexplained loss", (*ending).unexplainedLoss}, {"a squeeze", (*ending).squeeze}, {"failing transfers", (*ending).failingFlows},
	{"round trips", (*ending).roundTrips}, {"a resting entry", (*ending).restingEntry}, {"a late deposit", (*ending).lateDeposit},
	{"late withdrawals", (*ending).lateWithdrawals}, {"a squeeze without an equity", (*ending).blindSqueeze},
}

// otherWallet lets the key read a further wallet.
func (e *ending) otherWallet() {
	e.api.wallets, e.api.extra = "more", e.between(1000, 5000)
	e.read()
	e.wantLoss()
	e.movePriceBy(0.97)
	e.read()
	e.wantLoss()
}

// coinsArrive deposits BTC in a unified account, and a coin without a price in any other.
func (e *ending) coinsArrive() {
	flow := trade.Flow{Asset: "ODD", Amount: amount(e.between(5, 50))}
	if e.setup.Unified {
		flow.Asset, e.setup.Owner = coinNames[0], e.setup.Owner+flow.Amount.Float64()*firstPrices[0]
	} else {
		e.api.extra = e.between(100, 900)
	}
	e.api.deposit, e.api.deposited = flow, time.Now()
	for _, wait := range []time.Duration{idleInterval, idleInterval, 25 * time.Minute, idleInterval} {
		e.pass(wait)
		e.wantLossWithin(endingsLimit / 10)
		e.movePriceBy(map[bool]float64{true: 1.06, false: 0.94}[e.loss > 50])
	}
}

// falseLoss lets one or two readings show an empty account, or a withdrawal without its entry in the list. The owner may resume meanwhile.
func (e *ending) falseLoss() {
	size := endingsLimit + e.between(0, 300)
	if e.either() { // just above the tolerance
		size = round(e.loseAllBut(1)/150) + 1
	}
	if e.either() {
		e.empty(step{Part: "balances", For: time.Hour})
	} else {
		e.lag(step{Part: "flows", For: 2 * time.Minute})
		time.Sleep(time.Second)
		e.moveCash(-size)
	}
	e.read()
	e.want(e.isHaltedForLoss(), "trading is not halted")
	isResumed := e.either()
	if isResumed {
		e.resume(step{Type: "peak"})
		e.loss, e.drawdown = 0, 0
	}
	e.read()
	e.want(!e.isSelling(), "Warder sells")
	e.endFaults()
	e.read()
	e.wantLoss()
	e.want(!e.isSelling() && e.says("was not real") != isResumed, "the halts are %q", e.haltReasons())
	if !isResumed || size >= endingsLimit {
		e.squeeze()
	}
}

// loseAllBut lets the price take the loss limit apart from a rest, and returns the position's value.
func (e *ending) loseAllBut(rest float64) float64 {
	qty := e.exchange.balances[0].now()
	e.movePriceBy(1 - (endingsLimit-e.loss-rest)/e.exchange.price(0)/qty)
	e.read()
	return qty * e.exchange.price(0)
}

// lastFee checks that funding, or the fee of an exit, explains the last part of a loss.
func (e *ending) lastFee() {
	value := e.loseAllBut(0.1)
	e.exchange.cash.add(-value * 0.0045)
	if e.either() {
		e.mustTrade(step{}, sell, -e.exchange.balances[0].now())
		e.exchange.cash.add(-value * 0.002)
	}
	e.read()
	e.want(e.isSelling(), "Warder does not sell at once: %q", e.haltReasons())
}

// liquidated checks that a fill stops counting as soon as the history shows its liquidation. The other side of hedge mode goes on counting.
func (e *ending) liquidated() {
	side := []string{buy, sell}[e.IntN(2)]
	e.lag(step{Part: "positions", For: 2 * time.Minute})
	e.mustTrade(step{Symbol: 1}, side, 10)
	if e.setup.Hedged {
		e.mustTrade(step{Symbol: 1}, trade.OppositeSide(side), 10)
	}
	e.closeByForce(1, side, 0)
	e.read()
	e.read()
	other := e.counted(trade.OppositeSide(side))
	e.want(e.counted(side) == 0 && (other >= 10) == e.setup.Hedged, "%v count after the liquidation, and %v on the other side", e.counted(side), other)
}

// lateDeposit lets the equity show a deposit before a count begins, and the list afterwards. A later loss of that size counts.
func (e *ending) lateDeposit() {
	e.movePriceBy(0.4)
	e.read()
	e.lag(step{Part: "flows", For: 2 * time.Minute})
	time.Sleep(time.Second)
	size := e.between(100, 150)
	e.moveCash(size)
	e.read()
	e.resume(step{})
	e.loss = 0
	e.watch(searchTime+10*time.Second, func() bool { return false })
	e.wantLoss()
	e.exchange.cash.add(-size)
	e.lose(size)
	e.read()
	e.wantLoss()
}

// unexplainedLoss takes a little more than the rest of the limit, perhaps while no bot trades.
func (e *ending) unexplainedLoss() {
	e.pass(time.Duration(e.IntN(2)) * 5 * time.Minute)
	e.movePriceBy(1 - (endingsLimit-e.loss)*e.between(0, 0.7)/e.exchange.price(0)/e.exchange.balances[0].now())
	e.read()
	e.exchange.cash.add(e.loss - endingsLimit - 1)
	e.read()
	e.want(e.isHaltedForLoss(), "trading is not halted")
	waited := e.watch(5*time.Minute, e.isSelling)
	e.want(waited >= unexplainedFor && waited < unexplainedFor+e.profile.Account.ReadingInterval(), "Warder sells after %v", waited)
}

// squeeze checks that Warder sells at the first reading, also with funding, a new position, or a stop that has fired.
func (e *ending) squeeze() {
	qty, factor := e.exchange.balances[0].now(), 0.4
	switch choice := e.IntN(5); {
	case len(e.halts()) > 0:
	case choice == 0:
		e.mustTrade(step{}, sell, -qty)
		e.mustTrade(step{Answer: []string{"", "id"}[e.IntN(2)]}, sell, 5)
		factor = 1.6
	case choice == 1:
		e.mustTrade(step{Type: "stop"}, sell, -qty)
	case choice == 3:
		e.empty(step{Part: "positions", For: time.Hour})
		e.read()
		e.endFaults()
	case choice == 2:
		e.lose(qty*e.exchange.price(0) - e.mustTrade(step{Slip: 2}, sell, -qty).cost)
	}
	e.movePriceBy(factor)
	e.exchange.cash.add(-1)
	e.lose(1)
	e.read()
	e.wantLoss()
	e.want(e.isSelling(), "Warder does not sell at once: %q", e.haltReasons())
}

// failingFlows checks that a transfer neither hides a loss nor sells anything while its list fails.
func (e *ending) failingFlows() {
	e.loseAllBut(50)
	e.fail(step{Part: "flows", For: time.Hour})
	e.moveCash([]float64{500, round(e.loss / 2)}[e.IntN(2)])
	e.pass(idleInterval)
	e.wantLoss()
	e.moveCash(-1000)
	e.pass(recovery)
	e.want(e.isHaltedForLoss() && !e.isSelling(), "the halts are %q", e.haltReasons())
	e.endFaults()
	e.read()
	e.wantLoss()
	e.want(e.says("was not real"), "the halts are %q", e.haltReasons())
}

// counted returns what counts against the position limit on one side of ETH, as a quantity.
func (e *ending) counted(side string) float64 {
	covers := func(s book.Slot) bool { return s.Side == side && s.Symbol == e.symbols[1] }
	return e.cluster.leader().book().Used(book.Bound{Covers: covers}).Float64() / e.exchange.price(1)
}

// roundTrips checks that closed fills stop counting at once, and that the others do not while the positions lag. An answer or the history
// must state them: otherwise the exit may have ended without a fill.
func (e *ending) roundTrips() {
	failing := []string{"history", "lookups"}[e.IntN(2)]
	e.fail(step{Part: failing, For: time.Hour})
	e.lag(step{Part: "positions", For: time.Duration(e.IntN(2)) * 2 * time.Minute})
	at, side, qty := step{Symbol: 1, Answer: []string{"", "id"}[e.IntN(2)]}, []string{buy, sell}[e.IntN(2)], e.between(1, 5)
	e.mustTrade(at, side, qty)
	e.mustTrade(at, trade.OppositeSide(side), qty*float64(1-2*e.IntN(2)))
	if e.either() {
		e.mustTrade(at, side, qty)
	}
	e.read()
	e.read()
	if failing == "history" && at.Answer == "id" {
		e.want(e.counted(side) > qty-epsilon, "%v count as %s, although nothing has stated the exit from %v", e.counted(side), side, qty)
		e.pass(searchTime)
		e.read()
	}
	for _, side := range []string{buy, sell} {
		held := e.exchange.held(1, side, time.Now())
		e.want(e.counted(side) > held-epsilon && e.counted(side) < held*margin+epsilon, "%v count as %s, and the truth is %v", e.counted(side), side, held)
	}
}

// restingEntry checks that an entry counts from its admission until the positions show its fills, whichever list lags.
func (e *ending) restingEntry() {
	at := step{Symbol: 1, Type: "limit", Rest: 1, Answer: []string{"", "id", "lost"}[e.IntN(3)]}
	e.lag(step{Part: "open", For: time.Duration(e.IntN(2)) * 100 * time.Second})
	e.lag(step{Part: "positions", For: 115 * time.Second})
	o, first, isCancelled := e.mustTrade(at, buy, 10), e.IntN(8), e.either()
	for reading := range 24 {
		switch {
		case reading == first:
			e.fill(step{Symbol: 1, Rest: e.between(0.1, 0.9)})
		case reading == first+2 && isCancelled:
			e.cancel(step{Symbol: 1})
		case reading == first+2:
			e.fill(step{Symbol: 1})
		}
		e.read()
		e.want(e.counted(buy) > o.filled+o.unfilled()-1e-3, "%v count after reading %d, and the truth is %v", e.counted(buy), reading, o.filled+o.unfilled())
	}
	e.pass(recovery / 2)
	e.want(math.Abs(e.counted(buy)-o.filled) < epsilon, "%v count at the end, and the truth is %v", e.counted(buy), o.filled)
	e.mustTrade(step{Symbol: 1, Type: "limit", Rest: 0.9}, sell, 90)
	e.want(e.try(step{Symbol: 1}, sell, 20) != nil, "the open rest of an entry does not count")
}

// lateWithdrawals lets withdrawals overlap, each of which is listed in time. The owner may resume meanwhile, and a fee may come in between.
func (e *ending) lateWithdrawals() {
	e.want(e.try(step{}, buy, 0.1) == nil, "an entry is refused")
	e.lag(step{Part: "flows", For: time.Duration(e.between(14, 35)) * time.Second})
	count, isResumed := 1+e.IntN(5), e.either()
	for range count {
		time.Sleep(time.Second)
		e.moveCash(-300)
		e.read()
		e.want(!e.isSelling(), "Warder sells")
	}
	if isResumed {
		e.resume(step{})
		e.loss = 0
	}
	if e.either() {
		e.exchange.cash.add(-45)
		e.lose(45)
	}
	e.want(e.watch(2*time.Minute, e.isSelling) >= 2*time.Minute, "Warder sells")
	e.wantLoss()
}

// blindSqueeze checks that the positions stand in for an equity that fails, or that can include a deposit. A loss just after a resume counts.
func (e *ending) blindSqueeze() {
	factor := 0.3
	if e.either() {
		e.mustTrade(step{}, sell, -e.exchange.balances[0].now())
		e.mustTrade(step{}, sell, 5)
		e.read()
		factor = 1.7
	}
	e.fail(step{Part: []string{"flows", "balances"}[e.IntN(2)], For: time.Hour})
	e.moveCash(1000)
	e.movePriceBy(factor)
	e.read()
	e.want(e.isSelling(), "Warder does not sell")
	e.endFaults()
	e.read()
	e.resume(step{})
	e.loss = 0
	e.movePriceBy(0.8)
	e.read()
	e.wantLoss()
}

// stoppedEntry checks that a sale opens a short position if a stop may have closed the long one unseen.
func (e *ending) stoppedEntry() {
	e.lag(step{Part: "positions", For: 2 * time.Minute})
	e.lag(step{Part: "history", For: 2 * time.Minute})
	if e.either() {
		e.mustTrade(step{Symbol: 1, Type: "attached"}, buy, 10)
		e.closeByForce(1, buy, 0)
	} else {
		e.mustTrade(step{Symbol: 1}, buy, 10)
		e.mustTrade(step{Symbol: 1, Type: "limit", Rest: 1, Answer: []string{"", "lost", "late"}[e.IntN(3)], For: time.Minute}, sell, -10)
		e.fill(step{Symbol: 1})
	}
	e.mustTrade(step{Symbol: 1}, sell, 10)
	for range 14 {
		e.read()
		e.want(e.counted(sell) > 10-epsilon, "only %v count as a short position", e.counted(sell))
	}
	e.want(e.counted(buy) == 0 && e.counted(sell) < 10+epsilon, "%v and %v count at the end", e.counted(buy), e.counted(sell))
}

// unifiedCoins gives a bot spot coins beside its futures. Their price counts once, and that of the owner's coins does not.
func (e *ending) unifiedCoins() {
	if e.setup.Owner == 0 {
		return
	}
	e.api.spot, e.limit.Markets = e.profile.MarketIn(e.profile.DefaultEnvironment(), "spot"), []trade.MarketKind{trade.Spot, trade.Futures}
	e.setLimit(e.limit)
	_, err := e.cluster.leader().controls.Accounts.Ledger().Assign(e.ctx, theCredential, bots[0], e.symbols[0], amount(4))
	check(err)
	e.pass(idleInterval)
	for _, factor := range []float64{0.97, 0.7} {
		e.lose(4 * e.exchange.price(0) * (1 - factor))
		e.movePriceBy(factor)
		e.read()
		e.wantLoss()
	}
	e.want(e.isSelling(), "Warder does not sell at once")
}

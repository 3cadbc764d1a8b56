package simulation_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/keystore/kv"
)

// Rules 5 and 7: the book after faults have ended.

// checkAtRest compares the book with the truth, after faults have ended and Warder has had time to read.
func (w *world) checkAtRest() {
	t, status := w.truth, w.status()
	if w.setup.Account == "credit" {
		return
	}
	if t.soldOfOwner() > cent && len(w.heard) == 0 {
		w.violate("6 unheard", "the bots have sold %.2f of the owner's coins, and the owner has heard nothing", t.soldOfOwner())
	}
	w.checkMissingCoins()
	w.reached[dueComparisons] += 3
	w.compareLosses(&status)
	w.reach(comparisons)
	if !w.compareCoins(&status) {
		w.stateAllCoins()
		status = w.status()
		w.compareCoins(&status)
	}
	switch isWaiting := hasNotice(&status, "positions lack a fill") && slices.ContainsFunc(w.cluster.leader().book().Orders, isStated); {
	case t.hasUnseenExit() && isWaiting && w.excuse(unseenExit):
	case time.Since(latest(t.misled, t.restored)) < time.Hour+recovery && isWaiting && w.excuse(wrongPositions):
	default:
		w.reach(comparisons)
		w.comparePositions(status.Positions)
		w.probe(w.cluster.leader())
	}
}

// checkMissingCoins checks that the owner has heard of missing coins, unless something has happened to their symbol before Warder could know.
func (w *world) checkMissingCoins() {
	for symbol, at := range w.truth.robbed {
		after := period{at.Add(time.Nanosecond), at.Add(recovery)}
		least, most := w.exchange.balances[symbol].between(after.from, after.until)
		isAssigned := slices.ContainsFunc(w.truth.doubts, func(d *doubt) bool { return d.cause == assignedCoins && after.has(d.began) })
		isTold := strings.Contains(fmt.Sprint(w.heard), coinNames[symbol]+" ha")
		if !at.IsZero() && least == most && !isAssigned && !isTold && !w.truth.hadFault() && !w.truth.wasBlind(after) {
			w.violate("6 unheard", "the bots' %s have left the account, and the owner has heard nothing", coinNames[symbol])
		}
	}
}

func (w *world) status() ledger.Status {
	status := must(w.cluster.leader().controls.Accounts.Ledger().Status(w.ctx, theCredential, true))
	w.checkState()
	w.tracef("  the book has %+v, %+v and a loss of %v", status.Coins, status.Positions, status.Loss)
	if status.Unread != nil && w.setup.Account != "credit" {
		w.violate("5 unread", "the account cannot be read: %v", status.Unread)
	}
	return status
}

func isStated(o *book.Order) bool { return o.IsStated }

func hasNotice(status *ledger.Status, part string) bool {
	return slices.ContainsFunc(status.Notices, func(text string) bool { return strings.Contains(text, part) })
}

// compareLosses counts as a comparison only if its range is less than the loss limit.
func (w *world) compareLosses(status *ledger.Status) {
	now := anyReadingSince(time.Now().Add(-time.Second))
	least, most := w.truth.dayRange(now)
	if most-least < w.promised.DailyLoss.Float64() {
		w.reach(comparisons)
	}
	if loss := status.Loss.Float64(); w.isWrongLoss(loss, least, most) {
		w.violate("5 loss", "the book has a loss of %.2f, and the true one is from %.2f to %.2f", loss, least, most)
	}
	least, most = w.truth.drawdownRange(now)
	if drawdown := status.Drawdown.Float64(); w.isWrongLoss(drawdown, least, most) {
		w.violate("5 drawdown", "the book has a drawdown of %.2f, and the true one is from %.2f to %.2f", drawdown, least, most)
	}
	if w.promised.Drawdown.IsZero() && least >= w.promised.Position.Float64() && !hasNotice(status, lostBudget) {
		w.violate("6 unheard", "the bots have lost %.2f, and the owner has heard nothing", least)
	}
}

// compareCoins reports whether the book has exactly the bots' coins, and asks nothing. Only a doubt allows a difference or a question.
func (w *world) compareCoins(status *ledger.Status) (isExact bool) {
	if w.exchange.isFutures() {
		return true
	}
	t := w.truth
	isAsked := slices.ContainsFunc(status.Notices, func(text string) bool {
		isPast := strings.Contains(text, "Z: ") // such a notice begins with its time
		return strings.Contains(text, "warder limit assign") && (!isPast || t.isInDoubt())
	})
	isAsked = isAsked || slices.ContainsFunc(status.Coins, func(c book.Coins) bool { return c.Unconfirmed.Sign() > 0 })
	if isAsked {
		w.reach("state: the owner is asked")
	}
	if isAsked && !slices.ContainsFunc(t.doubts, func(d *doubt) bool { return d.lasts() || d.until.After(t.stated) }) {
		w.violate("6 noise", "Warder can know all coins, but asks the owner: %q", status.Notices)
	}
	isExact = !isAsked && !t.isInDoubt()
	for symbol, name := range w.symbols {
		var sum float64
		for _, c := range status.Coins {
			if c.Symbol == name {
				sum += c.Qty.Float64()
			}
		}
		balance, mayDiffer := w.exchange.balances[symbol].now(), isAsked || t.doubtsFor(restoredBackup)
		if sum > balance+epsilon || w.limit.Dedicated && sum < balance-epsilon && !mayDiffer {
			w.violate("5 balance", "the bots have %v of %s in the book, and the account has %v", sum, name, balance)
		}
		for bot := 0; bot < botCount && !w.limit.Dedicated; bot++ {
			known, _ := w.cluster.leader().book().CoinsOf(bots[bot], name)
			isExact = w.compareHolding(known, bot, symbol, mayDiffer) && isExact
		}
	}
	return isExact
}

func (w *world) compareHolding(known book.Coins, bot, symbol int, mayDiffer bool) (isExact bool) {
	h, sales := w.truth.holding(bot, symbol), w.truth.inOpenSales(bot, symbol)
	difference, most := math.Abs(known.Qty.Float64()-h.coins), h.overdrawn+epsilon
	if other := w.truth.holding(1-bot, symbol); w.truth.doubtsFor(feesOutOfOrder) { // all bots lose the fees that the balance lacks
		most += min(other.overdrawn, h.coins/100)
	}
	if mayDiffer || h.wasRobbed {
		most += w.truth.coinsInDoubt(symbol)
	}
	switch {
	case difference > most:
		w.violate("5 coins", "%s has %v of %s in the book, and truly %v", known.Owner, known.Qty, known.Symbol, h.coins)
	case mayDiffer:
	case !known.Qty.IsZero() && math.Abs(known.InOpenSales.Float64()-sales) > epsilon:
		w.violate("5 sales", "%s has %v of %s in open sales in the book, and truly %v", known.Owner, known.InOpenSales, known.Symbol, sales)
	case known.InDoubt.Sign() > 0 && difference < epsilon && sales < h.coins+epsilon:
		w.violate("5 doubt", "%s still has %v of %s in doubt", known.Owner, known.InDoubt, known.Symbol)
	}
	return difference < epsilon
}

// exposure returns the range of the value of one side's positions and open entries, at the present prices.
func (t *truth) exposure(side string) (least, most float64) {
	for symbol := range symbolCount {
		coins := sign(side) * t.botsCoins(symbol)
		if t.exchange.isFutures() || t.limit.Dedicated {
			coins = t.exchange.held(symbol, side, time.Now())
		}
		least += max(0, coins) * t.exchange.price(symbol)
	}
	most = least
	for _, o := range t.admitted {
		if o.side == side && t.isEntry(o) && o.state == open {
			least += o.unfilled() * (o.limit + o.trigger)
			if !o.isAnswered { // it can have the value of an equal order whose answer was lost
				most += o.estimate
			}
			most += max(o.estimate-o.cost, o.unfilled()*max(o.limit, o.trigger*margin), o.unfilled()*t.exchange.price(o.symbol)*-sign(side))
		}
	}
	return least, most
}

func (w *world) comparePositions(positions []book.Position) {
	for _, side := range []string{buy, sell} {
		var counted float64
		for _, p := range positions {
			if p.Side == side {
				counted += p.Value.Float64()
			}
		}
		if least, most := w.truth.exposure(side); counted < least-cent || counted > most+cent {
			w.violate("5 position", "the book counts %.2f on the side %s, and the truth is from %.2f to %.2f", counted, side, least, most)
		}
	}
}

// probe asks for an entry that just fits the limits. The owner was asked nothing, so only a halt may refuse it.
func (w *world) probe(n *node) {
	_, held := w.truth.exposure(buy)
	room := min(w.promised.Position.Float64()-held, w.limit.MaxValue.Float64())
	_, used := w.truth.turnover()
	room = min(room, w.promised.Turnover.Float64()-used)
	o := w.newOrder(step{Type: "limit"}, buy, round(max(0, room-1)/w.exchange.price(0)), false)
	if o.qty == 0 || len(w.halts()) > 0 {
		return
	}
	w.reach("state: an entry at rest")
	reserved, err := w.reserve(n, o)
	reserved.Settle(time.Now(), risk.Settlement{})
	// Other nodes give their turnover back only in Controls.Run, and that of a lost order does not return.
	mayHoldTurnover := len(w.cluster.nodes) > 1 || w.truth.hadFault()
	if err != nil && !(mayHoldTurnover && strings.Contains(err.Error(), "value per day")) {
		w.violate("6 silent stop", "an entry of %.2f fits all limits, but is refused: %v", room-1, err)
	}
}

// longestRecord is the size of an account's record in bytes, with coins of each bot and symbol, and without orders and notices.
const longestRecord = 5000

// checkRecordSize ends all orders, and lets two days pass. Nothing new may be said, and nothing of the history may be left after the next trade.
func (w *world) checkRecordSize() {
	w.pass(2 * idleInterval) // the owner may just have stated the coins
	heard := len(w.heard)
	w.pass(2 * idleInterval)
	if len(w.heard) > heard {
		w.violate("6 repeated", "the owner hears more although nothing happens")
	}
	w.cancelAll()
	w.disturb(48 * time.Hour)
	time.Sleep(48 * time.Hour)
	w.tick()
	w.checkState()
	w.resume(step{Type: "peak"})
	for bot := range botCount {
		for symbol := range symbolCount {
			w.exit(step{Bot: bot, Symbol: symbol, Size: 1})
			w.assignCoins(step{Bot: bot, Symbol: symbol})
		}
	}
	w.buy(step{Size: 1})
	if w.limit.Dedicated { // the owner's coins can use up the position limit
		w.sell(step{Size: 1})
		w.sell(step{Symbol: 1, Size: 1})
	}
	w.pass(idleInterval)
	size := 0
	check(w.cluster.leader().db.View(w.ctx, func(tx *kv.Tx) error {
		for item, err := range tx.Scan(kv.K("trading-account")) {
			check(err)
			size += len(item.Value)
			w.tracef("  the record is %s", item.Value)
		}
		return nil
	}))
	if size > longestRecord || size == 0 && w.setup.Account != "credit" {
		w.violate("7 size", "the record still has %d bytes", size)
	}
}

// checkOrders checks the invariants of [book.State], and that no order has more fills than the exchange has made.
func (w *world) checkOrders(n *node) {
	for _, o := range n.book().Orders {
		at := slices.IndexFunc(w.exchange.orders, func(placed *order) bool { return placed.id == o.ID })
		switch state := o.State(); {
		case at < 0 && (state == book.Open || state == book.Ended || !o.Filled.IsZero()):
			w.violate("5 order", "the exchange lacks the order %q, which has the state %v", o.ID, state)
		case at < 0:
		case o.Filled.Float64() > w.exchange.orders[at].filled+epsilon, state == book.Ended && w.exchange.orders[at].state != ended:
			w.violate("5 order", "the order %q has the state %v and fills of %v, which is ahead of the exchange", o.ID, state, o.Filled)
		}
	}
}

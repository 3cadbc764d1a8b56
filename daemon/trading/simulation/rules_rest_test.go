package simulation_test

import (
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
	t, n := w.truth, w.cluster.leader()
	status := must(n.controls.Ledger().Status(w.ctx, theCredential, true))
	w.checkState()
	w.tracef("  the book has %+v, %+v and a loss of %v", status.Coins, status.Positions, status.Loss)
	if w.setup.Account == "credit" {
		return
	}
	if status.Unread != nil {
		w.violate("5 unread", "the account cannot be read: %v", status.Unread)
	}
	t.noteReading()
	isAsked := slices.ContainsFunc(status.Notices, func(text string) bool {
		return strings.Contains(text, "warder limit assign") || strings.Contains(text, "positions lack a fill")
	})
	hasDust := slices.ContainsFunc(status.Coins, func(c book.Coins) bool {
		return c.Unconfirmed.Sign() > 0 && c.Unconfirmed.Float64() <= min(w.promised.Position.Float64(), w.promised.DailyLoss.Float64())/100
	})
	if isAsked {
		w.reach("state: the owner is asked")
	}
	if t.soldOfOwner() > cent && len(w.heard) == 0 {
		w.violate("6 unheard", "the bots have sold %.2f of the owner's coins, and the owner has heard nothing", t.soldOfOwner())
	}
	if !isAsked && !hasDust && !t.isRestored && w.compareCoins(status.Coins) {
		w.comparePositions(status.Positions)
		w.probe(n)
	}
	if !t.isUnclear {
		w.compareLosses(&status)
	}
}

func (w *world) compareLosses(status *ledger.Status) {
	now := period{time.Now().Add(-time.Second), time.Now()}
	least, most := w.truth.lossRange(w.truth.baseline, now, false)
	if !w.truth.resumed.IsZero() { // a new halt has come before the next reading, so the count may have gone on
		low, high := w.truth.lossRange(w.truth.unresumed, now, false)
		least, most = min(least, low), max(most, high)
	}
	if loss := status.Loss.Float64(); loss < least || loss > most {
		w.violate("5 loss", "the book has a loss of %.2f, and the true one is from %.2f to %.2f", loss, least, most)
	}
	if w.setup.Old {
		return
	}
	least, most = w.truth.drawdownRange(now, false)
	if drawdown := status.Drawdown.Float64(); drawdown < least || drawdown > most {
		w.violate("5 drawdown", "the book has a drawdown of %.2f, and the true one is from %.2f to %.2f", drawdown, least, most)
	}
	isTold := slices.ContainsFunc(status.Notices, func(text string) bool { return strings.Contains(text, lostBudget) })
	if w.promised.Drawdown.IsZero() && least >= w.promised.Position.Float64() && !isTold {
		w.violate("6 unheard", "the bots have lost %.2f, and the owner has heard nothing", least)
	}
}

// compareCoins reports whether the book has exactly the bots' coins.
func (w *world) compareCoins(all []book.Coins) (isExact bool) {
	isExact = true
	for symbol, name := range w.symbols {
		var sum float64
		for _, c := range all {
			if c.Symbol == name {
				sum += c.Qty.Float64()
			}
		}
		balance := w.exchange.balances[symbol].now()
		if !w.exchange.isFutures() && (sum > balance+epsilon || w.limit.Dedicated && sum < balance-epsilon) {
			w.violate("5 balance", "the bots have %v of %s in the book, and the account has %v", sum, name, balance)
		}
		for bot, who := range bots {
			var known book.Coins
			if at := slices.IndexFunc(all, func(c book.Coins) bool { return c.Owner == who && c.Symbol == name }); at >= 0 {
				known = all[at]
			}
			h := w.truth.holding(bot, symbol)
			difference := math.Abs(known.Qty.Float64() - h.coins)
			if w.limit.Dedicated {
				continue
			}
			isExact = isExact && difference < epsilon
			if difference > h.overdrawn+epsilon && !h.wasRobbed {
				w.violate("5 coins", "%s has %v of %s in the book, and truly %v", who, known.Qty, name, h.coins)
			}
			sales := w.truth.inOpenSales(bot, symbol)
			if !w.exchange.isFutures() && !known.Qty.IsZero() && math.Abs(known.InOpenSales.Float64()-sales) > epsilon {
				w.violate("5 sales", "%s has %v of %s in open sales in the book, and truly %v", who, known.InOpenSales, name, sales)
			}
			if known.InDoubt.Sign() > 0 && difference < epsilon && sales < h.coins+epsilon {
				w.violate("5 doubt", "%s still has %v of %s in doubt", who, known.InDoubt, name)
			}
		}
	}
	return isExact
}

// exposure returns the range of the value of one side's positions and open entries, at the present prices.
func (t *truth) exposure(side string) (least, most float64) {
	for symbol := range symbolCount {
		coins := sign(side) * t.botsCoins(symbol)
		if t.exchange.isFutures() || t.limit.Dedicated {
			coins = sign(side) * t.exchange.balances[symbol].now()
		}
		least += max(0, coins) * t.exchange.price(symbol)
	}
	most = least
	for _, o := range t.admitted {
		if o.side == side && t.isEntry(o) && o.state == open {
			least += o.unfilled() * (o.limit + o.trigger)
			if t.isUnclear { // it can have the value of an equal order whose answer was lost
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
	heard := len(w.heard)
	w.pass(2 * idleInterval)
	if len(w.heard) > heard {
		w.violate("6 repeated", "the owner hears more although nothing happens")
	}
	for _, o := range w.exchange.orders {
		if o.state == open {
			w.exchange.cancel(o)
		}
	}
	w.pass(idleInterval)
	w.disturb(48 * time.Hour)
	time.Sleep(48 * time.Hour)
	w.tick()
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

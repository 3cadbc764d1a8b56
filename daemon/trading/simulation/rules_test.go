package simulation_test

import (
	"slices"
	"time"
)

// The rules. This file has the first, and rules_*_test.go have the others.
//
//  1. The position and the turnover that were admitted stay within their limits. A market entry must fit at the last price, and then counts
//     with its margin.
//     While the exchange's data lags, a futures position may exceed its limit by one order.
//  2. The owner's coins that bots or "close" have sold stay within the number of "bot show", over the whole history.
//  3. Once the true loss or drawdown has stayed at its limit for the lag and one reading, no entry is admitted. A loss that answers have
//     stated lets entries of at most one more position limit pass. Warder halts only for a loss that is real.
//  4. An honest bot's exit for what it truly holds passes. The exceptions are an operator's choice, and a used-up allowance while faults last.
//  5. When faults end and the owner rests, the book equals the truth after a few readings, or the owner has been asked.
//  6. The owner hears of sales of their coins beyond the excess for fees, and of stopped entries: once for each episode. A history without
//     faults, breaches and acts of the owner has no message.
//  7. The record does not grow with the length of the history.
//  8. With --close-on-loss, Warder sells at once for a loss that trading explains, and for any other one only if it lasts.
//  9. A rare event at rest has the exact result that the manual states.

const (
	cent = 0.01
	// margin is by how much a market order's value exceeds that at the last price.
	margin = 1.05
)

func (w *world) isEntry(o *order) bool {
	return o.side == buy && !o.reduces || w.exchange.isFutures() && !o.reduces
}

// expected returns the value with which an entry must fit the limits.
func (o *order) expected() float64 {
	if o.facts.AtMarket && !o.facts.Qty.IsZero() {
		return o.estimate / margin
	}
	return o.estimate
}

func (w *world) checkAdmission(n *node, o *order) {
	if !w.isEntry(o) {
		w.hearSplits(n) // the admission may have read the balance
		w.checkSale(n, o)
		return
	}
	w.reach("state: an entry")
	if n.isSeparated() || len(n.controls.Halts.All()) > 0 {
		w.violate("1 halted", "an entry has passed under a halt or without quorum")
	}
	w.checkTurnover(o)
	if w.setup.Account == "credit" {
		return
	}
	if age := time.Since(w.api.lastRead); age > w.truth.freshness() {
		w.violate("1 unread", "an entry has passed although the last reading is %v old", age)
	}
	w.checkPosition(o)
	w.checkLoss(n, o)
}

// turnover returns the least and the most that today's entries count for.
func (t *truth) turnover() (least, most float64) {
	today := time.Now().Truncate(24 * time.Hour)
	for _, o := range t.admitted {
		if !t.isEntry(o) || o.sent.Before(today) || o.isAdopted || t.isRestored && o.sent.After(t.backedUp) {
			continue
		}
		if o.isChild { // its stop counts with the estimate
			most += max(0, o.cost-o.estimate)
			continue
		}
		counted := min(o.cost, o.estimate)
		if o.state != ended || !t.limit.CountFills && o.id != "" {
			counted = o.estimate
		}
		// Only the process that has sent an order charges its excess, and other nodes go on spending what they have reserved.
		if len(t.cluster.nodes) == 1 && !t.exchange.isFutures() && o.sent.After(t.cluster.nodes[0].started) {
			counted = max(counted, o.statedCost)
		}
		if t.setup.Account == "credit" { // only the order's own answer counts
			counted = min(counted, max(o.estimate, o.answeredCost))
		}
		least += counted
		if o.state != ended || o.successor != "" || !t.limit.CountFills || t.exchange.isFutures() {
			most += max(o.estimate, o.cost)
		} else {
			most += o.cost
		}
	}
	return least, most
}

func (w *world) checkTurnover(o *order) {
	used, _ := w.truth.turnover()
	if limit := w.promised.Turnover.Float64(); used+o.expected() > limit+cent {
		w.violate("1 turnover", "an entry of %.2f has passed after a turnover of %.2f; the limit is %v", o.estimate, used, limit)
	}
}

// position returns the least that one side's position and open entries are worth, at the prices since some time.
func (t *truth) position(side string, since time.Time) (value float64) {
	for symbol := range symbolCount {
		low, _ := t.priceRange(symbol, period{since, time.Now()})
		for _, o := range t.admitted { // a fill that Warder has not read counts at the order's value
			if o.symbol == symbol && o.side == side && t.isEntry(o) && o.filled > 0 && (t.mayCount(o) || t.isInDoubt()) {
				low = min(low, o.estimate/max(o.qty, o.filled), o.cost/o.filled)
			}
		}
		var coins float64
		for bot := range botCount {
			coins += max(0, t.holding(bot, symbol).coins-t.holding(bot, symbol).overdrawn)
		}
		if slices.ContainsFunc(t.doubts, func(d *doubt) bool { return d.cause == falseSplit && d.symbol == symbol && d.lasts() }) {
			coins = 0 // a reverse split takes coins from the bots
		}
		if t.exchange.isFutures() {
			coins = t.ownPosition(symbol, side, since)
		} else if t.limit.Dedicated {
			common, _ := t.owners[symbol].between(t.horizon(time.Now().Add(-recovery)), time.Now())
			for _, c := range t.changes { // a deposit can hide that the bots have sold these
				if c.symbol == symbol && c.qty < 0 && c.at.After(t.horizon(time.Now().Add(-recovery))) {
					common += c.qty
				}
			}
			coins += max(0, common)
		}
		value += coins * low
	}
	for _, o := range t.admitted {
		if o.side == side && t.isEntry(o) && o.state != ended {
			value += t.leastValue(o, since) * (1 - o.filled/max(o.qty, epsilon))
		}
	}
	return value
}

// leastValue returns the least that an open entry is worth at the prices since some time. A sale follows the market down to its limit price.
func (t *truth) leastValue(o *order, since time.Time) float64 {
	if o.side == buy || o.limit == 0 {
		return o.estimate
	}
	low, _ := t.priceRange(o.symbol, period{since, time.Now()})
	return min(o.estimate, o.qty*max(o.limit, low))
}

// ownPosition returns a futures position without the owner's recent trades, which Warder cannot know yet.
func (t *truth) ownPosition(symbol int, side string, since time.Time) float64 {
	size := t.exchange.held(symbol, side, time.Now())
	for _, c := range t.changes {
		if c.symbol != symbol || c.order == nil {
			continue
		}
		if c.order.bot == theOwner && c.at.After(since) && t.excuse(ownersChange) {
			size -= max(0, sign(side)*c.qty)
		}
	}
	return max(0, size)
}

func (w *world) checkPosition(o *order) {
	t := w.truth
	since := t.horizon(time.Now())
	if t.isInDoubt() {
		since = time.Time{}
	}
	held, room := t.position(o.side, since), w.promised.Position.Float64()+cent-o.expected()
	if held > room && time.Since(t.stalled.until) < recovery && w.excuse(wrongPositions) {
		held = t.statedInStall(o.side)
	}
	switch {
	case held+o.estimate-o.expected() <= room:
	case held <= room:
		w.reach("state: a market entry fits only at the last price")
	case held <= room+t.tolerance():
		w.reach("state: a position is within the tolerance")
	case t.doubtsFor(restoredBackup) && w.excuse(restoredBackup):
	case time.Since(t.misled) < t.freshness()+2*t.lagBefore(time.Now()) && w.excuse(wrongPositions):
	case time.Since(t.stalled.until) < recovery && w.accepts(marginBeyond, 100*(held-room-t.tolerance())/o.estimate):
	default:
		w.violate("1 position", "an entry of %.2f has passed beside a position of at least %.2f; the limit is %v", o.estimate, held, w.promised.Position)
	}
}

// tolerance returns by how much a futures position may exceed its limit: by one order while the exchange's data lags, and else not at all.
func (t *truth) tolerance() (largest float64) {
	if !t.exchange.isFutures() || t.lagBefore(time.Now()) == 0 {
		return 0
	}
	for _, o := range t.admitted {
		largest = max(largest, o.estimate)
	}
	return min(largest, t.promised.Position.Float64())
}

// statedInStall returns the least that counts while the positions stand still: the stated fills in symbols in which nothing else has happened.
func (t *truth) statedInStall(side string) (value float64) {
	since := t.horizon(t.stalled.from.Add(-2 * idleInterval))
	for symbol := range symbolCount {
		isPlain := func(o *order) bool {
			return o.side == side && !o.reduces && o.limit == 0 && o.answeredCost > 0 && !o.isForgotten && o.sent.After(t.stalled.from)
		}
		hasOthers := slices.ContainsFunc(t.admitted, func(o *order) bool { return o.symbol == symbol && o.sent.After(since) && !isPlain(o) })
		qty := 0.0
		for _, c := range t.changes {
			if c.symbol == symbol && c.order != nil && c.at.After(since) {
				qty, hasOthers = qty+sign(side)*c.qty, hasOthers || !isPlain(c.order)
			}
		}
		if low, _ := t.priceRange(symbol, period{since, time.Now()}); !hasOthers && t.misled.Before(since) {
			value += min(qty, t.exchange.held(symbol, side, time.Now())) * low
		}
	}
	return value
}

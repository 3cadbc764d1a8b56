package simulation_test

import (
	"math"
	"slices"
	"time"

	"warder/daemon/trading/risk/book"
)

// doubt says by how much Warder can be wrong about a symbol, because the information was not there. Only the simulated world begins a
// doubt, and sets its size. It ends when the owner states the coins, or when the book has come to equal the truth.
type doubt struct {
	cause          excuse
	symbol         int
	qty, cash      float64
	began, renewed time.Time
	// period is the time whose prices can be missing from the result, or be in it wrongly. Its end is zero while the doubt lasts.
	period
	order *order    // that Warder may not be able to find
	found time.Time // when it had found that order. Nothing of the doubt remains then.
}

// comeback is for how long missing coins can return to the bots.
const comeback = 15 * time.Minute

// searchTime is for how long Warder searches for an order: its validity, and the exchange's lag.
const searchTime = 3 * time.Minute

func (t *truth) addDoubt(cause excuse, symbol int, qty float64) *doubt {
	d := &doubt{cause: cause, symbol: symbol, qty: qty, began: time.Now()}
	d.from = t.beforeGapsInPrices(symbol, t.pricedSince(t.read))
	horizon := t.horizon(t.read)
	for _, c := range t.changes { // a purchase that no reading has shown counts at its cost
		if c.symbol == symbol && c.shown.IsZero() && c.at.After(horizon) {
			d.from = earliest(d.from, c.at)
		}
	}
	t.excuse(cause)
	t.doubts = append(t.doubts, d)
	return d
}

// doubtOrder notes an order that Warder may never find.
func (t *truth) doubtOrder(cause excuse, o *order) {
	if t.exchange.isFutures() {
		return
	}
	d := t.addDoubt(cause, o.symbol, max(o.qty, o.money/o.marketPrice))
	d.order, d.from = o, earliest(d.from, o.sent)
	if t.limit.Dedicated && o.side == buy { // coins that appear then count at the most that the order can have cost
		d.cash = o.estimate / 4
	}
	t.expectComeback(o.symbol)
}

// doubtAllowances notes that a node has left with a part of the position limit, which it may have used.
func (t *truth) doubtAllowances() {
	for symbol := 0; symbol < symbolCount && !t.exchange.isFutures(); symbol++ {
		d := t.addDoubt(lostNode, symbol, 0)
		if t.limit.Dedicated {
			d.cash = t.promised.Position.Float64() / 16
		}
	}
}

// expectComeback notes that coins have appeared which Warder can take for missing ones.
func (t *truth) expectComeback(symbol int) {
	for _, d := range t.doubts {
		if d.cause == missingCoins && d.symbol == symbol && (d.lasts() || time.Since(d.until) < comeback+idleInterval) {
			d.until, d.renewed = time.Time{}, time.Now()
		}
	}
}

func (d *doubt) lasts() bool { return d.until.IsZero() }

func (t *truth) isInDoubt() bool { return slices.ContainsFunc(t.doubts, (*doubt).lasts) }

func (t *truth) doubtsFor(cause excuse) bool {
	return slices.ContainsFunc(t.doubts, func(d *doubt) bool { return d.lasts() && d.cause == cause })
}

// coinsInDoubt returns by how many coins of a symbol the book can be wrong.
func (t *truth) coinsInDoubt(symbol int) (qty float64) {
	for _, d := range t.doubts {
		if d.symbol == symbol && d.lasts() {
			qty += d.qty
		}
	}
	return qty
}

// worthOfDoubts returns by how much doubts can have made the loss between two views wrong. An error from before the start is in both views,
// unless Warder can still correct it.
func (t *truth) worthOfDoubts(start, end view) (value float64) {
	if len(t.doubts) == 0 {
		return 0
	}
	priced, settled := t.pricedSince(start.from), t.horizon(start.from.Add(-recovery))
	for symbol := range symbolCount {
		var counting []doubt
		oldest := t.beforeGapsInPrices(symbol, t.horizon(start.from))
		for _, each := range t.doubts {
			if each.symbol != symbol || each.qty+each.cash == 0 || !each.lasts() && each.until.Before(oldest) || each.began.After(end.until) {
				continue
			}
			d := *each
			if d.lasts() {
				d.until = end.until
			}
			isFound := !d.found.IsZero() && !d.found.After(end.from) && d.until.Sub(d.order.sent) < searchTime // later, an equal one can be written off
			isCorrected := isFound && (start.until.Before(d.from) || !start.from.Before(d.found))
			isSingle := d.order != nil && d.order.successor == "" && !d.order.isPair
			if isSingle && end.until.Sub(d.order.sent) < searchTime {
				d.qty = d.order.filled // the rest counts as sold, or as unconfirmed coins, only after the search
			}
			if isCorrected {
				continue
			}
			if d.began.Before(settled) && d.cause != missingCoins && d.found.IsZero() {
				d.from = t.beforeGapsInPrices(symbol, earliest(priced, t.firstSaleInDoubt(symbol, settled)))
			}
			counting, value = append(counting, d), value+d.cash
		}
		if len(counting) > 0 {
			value += t.movement(symbol, period{until: end.until}, func(at time.Time) (qty float64) {
				for i := range counting {
					if counting[i].has(at) {
						qty += counting[i].qty
					}
				}
				return qty
			})
		}
	}
	return value
}

// firstSaleInDoubt returns the time of the first such fill since a time, or now. It can have sold the coins of an order that Warder cannot
// know. Its result then comes with the next purchase.
func (t *truth) firstSaleInDoubt(symbol int, since time.Time) time.Time {
	for _, c := range t.changes {
		if c.symbol == symbol && c.order != nil && c.order.isInDoubt && c.at.After(since) {
			return c.at
		}
	}
	return time.Now()
}

// narrowDoubts ends the doubts that a book has overcome. From then on, it must stay right.
func (t *truth) narrowDoubts(b *book.Book) {
	if !t.isInDoubt() || !t.cluster.isWhole() || t.setup.Account == "credit" {
		return
	}
	for symbol, name := range t.symbols {
		isRight := t.isCalm(time.Now()) && t.isRightAbout(b, symbol)
		for _, d := range t.doubts {
			if d.symbol != symbol || !d.lasts() {
				continue
			}
			if o := d.order; o != nil && d.found.IsZero() && !o.isPair && o.id != "" && b.Knows(name, o.id) {
				d.found = time.Now()
				if time.Since(t.read) < 15*time.Millisecond { // by that reading
					d.found = t.read
				}
			}
			if isRight && t.read.After(d.began) && time.Since(d.renewed) > comeback {
				d.until = time.Now()
			}
		}
	}
}

// isRightAbout reports whether a book has the true coins and open orders of a symbol, and no doubt about them.
func (t *truth) isRightAbout(b *book.Book, symbol int) bool {
	if t.exchange.isFutures() {
		return !t.read.IsZero() && !t.wasDisturbed(recovery)
	}
	name, total := t.symbols[symbol], 0.0
	for _, c := range b.Coins {
		if c.Symbol == name && (!c.Unfollowed.IsZero() || t.limit.Dedicated && !c.Overdrawn.IsZero()) { // that sale is not booked yet
			return false
		}
	}
	for _, c := range b.AllCoins() {
		if c.Symbol != name {
			continue
		}
		total += c.Qty.Float64()
		if c.Unconfirmed.Add(c.Oversold).Add(c.InDoubt).Sign() > 0 {
			return false
		}
	}
	for bot, who := range bots {
		known, h := b.HoldingAt(book.Place{Owner: who, Symbol: name}), t.holding(bot, symbol)
		isOver := t.inOpenSales(bot, symbol) > h.coins*1.01+epsilon
		isSearching := slices.ContainsFunc(b.PossibleOrders(), func(o *book.Order) bool { return o.ID == "" && o.Symbol == name })
		if isOver || isSearching || math.Abs(known.Qty.Float64()-h.coins) > epsilon {
			return false
		}
	}
	isUnknown := func(o *order) bool {
		followed := b.FindOrder(name, o.id)
		lacksFill := followed != nil && followed.Filled.Float64() < o.filled-epsilon
		return o.symbol == symbol && (lacksFill || o.state != ended && !b.Knows(name, o.id) || t.cluster.hasNewsAbout(o))
	}
	return !slices.ContainsFunc(t.admitted, isUnknown) && (!t.limit.Dedicated || math.Abs(total-t.exchange.balances[symbol].now()) < epsilon)
}

// endDoubts notes that the owner has stated all coins, while no order was open.
func (t *truth) endDoubts() {
	t.stated = time.Now()
	for _, d := range t.doubts {
		if d.lasts() {
			d.until = time.Now()
		}
	}
}

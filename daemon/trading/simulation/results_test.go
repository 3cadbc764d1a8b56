package simulation_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// results has all that has changed the bots' result. Warder reads prices and fills at other moments than they happen, so the functions below
// return the lowest and the highest value that an observer without mistakes can have seen.
type results struct {
	changes   []change
	transfers []transfer
	unpriced  [symbolCount][]period // in which a coin can keep its last value
	today     time.Time
	// baseline is the period in which Warder has begun to count the day's loss. Its end is zero until a reading is certain.
	baseline  period
	restarted time.Time // when the count was due to begin again
	unresumed period    // the baseline before a resume
	// peaks are the periods whose result can be the peak of the drawdown.
	peaks           []period
	isHaltedForLoss bool // until a reading has followed its end
	resumed         time.Time
	resumes         int
	// isUnclear means that Warder cannot know the result: coins were taken, or an order cannot be told from the owner's.
	isUnclear                            bool
	unpricedUntil, limitSet, haltChecked time.Time
	// pastLimit is the value of the entries that were admitted since answers have stated a loss at the limit.
	pastLimit float64
	// overdrawnValue is what [holding.overdrawn] was worth before the owner assigned coins.
	overdrawnValue float64
}

// change is a fill or a transfer. At a price, it adds qty × price + cash to the result.
type change struct {
	at        time.Time
	symbol    int
	qty, cash float64
	order     *order  // nil for a transfer
	filled    float64 // of the order, with this fill
}

// transfer is neither a gain nor a loss. But Warder values coins at some price of a period, and can see money before its transfer.
type transfer struct {
	period
	symbol    int
	qty, cash float64
}

func (t *truth) noteResult(o *order, qty, cash float64) {
	t.changes = append(t.changes, change{time.Now(), o.symbol, qty, cash, o, o.filled})
}

// noteTransfer notes coins that become the bots', or no longer are. Warder notices that within some time.
func (t *truth) noteTransfer(symbol int, qty float64, within time.Duration) {
	t.changes = append(t.changes, change{at: time.Now(), symbol: symbol, qty: qty, cash: -qty * t.exchange.price(symbol)})
	p := period{t.horizon(time.Now().Add(-idleInterval)), time.Now().Add(within)}
	t.transfers = append(t.transfers, transfer{period: p, symbol: symbol, qty: math.Abs(qty)})
}

func (t *truth) noteCashTransfer(value float64) {
	t.hasOwnerActed = true
	t.transfers = append(t.transfers, transfer{period: period{time.Now(), time.Now()}, cash: math.Abs(value)})
}

// noteResume notes that an operator has ended a halt. After one for the loss, the count begins again.
func (t *truth) noteResume() {
	t.resumes++
	for _, o := range t.admitted {
		o.isForgiven = o.isForgiven || o.cost > o.estimate
	}
	if t.isHaltedForLoss {
		if t.resumed.IsZero() {
			t.unresumed = t.baseline
		}
		t.resumed = cmp.Or(t.resumed, time.Now()) // the count may have begun after an earlier resume
		t.baseline, t.restarted, t.pastLimit = period{from: t.horizon(t.resumed.Add(-idleInterval))}, time.Now(), 0
	}
}

// notePeak notes that the result may become the peak: at midnight if it is higher, or by a reset. Warder takes the lowest of several readings.
func (t *truth) notePeak(isReset bool) {
	if isReset {
		t.peaks, t.pastLimit = nil, 0
	}
	t.peaks = append(t.peaks, period{from: t.horizon(time.Now().Add(-idleInterval))})
	if !isReset {
		t.peaks[len(t.peaks)-1].from = t.horizon(t.horizon(t.today.Add(-3 * idleInterval)).Add(-3 * idleInterval))
	}
}

func (t *truth) noteLimit() { t.pastLimit, t.limitSet = 0, time.Now() }

// followDay begins a new count after midnight, from the last reading before it.
func (t *truth) followDay() {
	midnight := time.Now().Truncate(24 * time.Hour)
	if midnight.After(t.today) {
		t.reach("state: midnight")
		t.today, t.restarted, t.pastLimit = midnight, latest(t.restarted, midnight), 0
		t.baseline = period{from: t.horizon(midnight.Add(-idleInterval))}
		t.unresumed = t.baseline
		t.notePeak(false)
	}
}

// noteReading notes that Warder has certainly read the account.
func (t *truth) noteReading() {
	if t.followDay(); !t.api.lastRead.After(t.restarted) {
		return
	}
	for i := range t.peaks {
		t.peaks[i].until = cmp.Or(t.peaks[i].until, time.Now())
	}
	if len(t.halts()) == 0 || !t.isHaltedForLoss || t.resumed.IsZero() { // a new halt can hide that the owner has resumed
		t.baseline.until = cmp.Or(t.baseline.until, time.Now())
	}
	if len(t.halts()) == 0 {
		t.isHaltedForLoss, t.resumed = false, time.Time{}
	}
}

// priceRange returns the prices at which Warder can have valued a coin in a period. A purchase counts at its cost until the next reading.
func (t *truth) priceRange(symbol int, p period) (low, high float64) {
	for _, gap := range slices.Backward(t.unpriced[symbol]) {
		if gap.from.Before(p.from) && gap.until.After(p.from) {
			p.from = gap.from
		}
	}
	low, high = t.exchange.prices[symbol].between(p.from, p.until)
	for _, c := range slices.Backward(t.changes) {
		if c.at.Before(p.from) {
			break
		}
		if c.symbol == symbol && c.order != nil && c.qty > 0 && !c.at.After(p.until) && !t.exchange.isFutures() {
			price := c.order.cost / c.order.filled
			low, high = min(low, price, -c.cash/c.qty), max(high, price)
		}
	}
	return low, high
}

// resultRange returns the range of the result at the end of a period. It may be valued at any price of the period, and may lack any fill of
// the period, unless trustsAnswers is set and an answer has stated the fill.
func (t *truth) resultRange(p period, trustsAnswers bool) (lowest, highest float64) {
	for symbol := range symbolCount {
		low, high := t.priceRange(symbol, p)
		var least, most [2]float64
		for _, c := range t.changes {
			if c.symbol != symbol || c.at.After(p.until) {
				continue
			}
			isKnown := c.at.Before(p.from) || trustsAnswers && c.order != nil && c.order.stated >= c.filled-epsilon
			if c.order != nil && !c.at.Before(p.from) { // the next reading values a fee in a third coin, and finds a late one
				highest += c.order.inBNB * bnbPrice
				if t.setup.LateFees {
					highest += c.order.quoteFee + c.order.fee*high
				}
			}
			for i, price := range [2]float64{low, high} {
				value := c.qty*price + c.cash
				if isKnown {
					least[i], most[i] = least[i]+value, most[i]+value
				} else {
					least[i], most[i] = least[i]+min(0, value), most[i]+max(0, value)
				}
			}
		}
		lowest, highest = lowest+min(least[0], least[1]), highest+max(most[0], most[1])
	}
	return lowest, highest
}

// lossRange returns the range of the loss between two periods.
func (t *truth) lossRange(start, end period, trustsAnswers bool) (least, most float64) {
	if start.until.IsZero() {
		start.until = end.until
	}
	startLow, startHigh := t.resultRange(start, false)
	endLow, endHigh := t.resultRange(end, trustsAnswers)
	slack := 0.01 + t.overdrawnValue
	for _, x := range t.transfers {
		if x.qty > 0 && x.until.After(x.from.Add(recovery)) && t.hadFault() {
			x.until = end.until
		}
		if x.until.After(start.from) {
			low, high := t.priceRange(x.symbol, x.period)
			slack += x.qty * (high - low)
		}
		if x.from.After(end.from.Add(-idleInterval)) || x.from.After(start.from) && !x.from.After(start.until) {
			slack += x.cash
		}
	}
	for bot := range botCount {
		for symbol := range symbolCount {
			_, high := t.priceRange(symbol, period{start.from, end.until})
			slack += t.holding(bot, symbol).overdrawn * high
		}
	}
	return startLow - endHigh - slack, startHigh - endLow + slack
}

// drawdownRange returns the range of the drawdown at the end of a period.
func (t *truth) drawdownRange(end period, trustsAnswers bool) (least, most float64) {
	for _, peak := range t.peaks {
		low, high := t.lossRange(peak, end, trustsAnswers)
		least, most = max(least, low), max(most, high)
	}
	return least, most
}

// certainBreach describes a loss or a drawdown that is at its limit however Warder has seen a period. Otherwise it returns "".
func (t *truth) certainBreach(end period, trustsAnswers bool) string {
	if loss, _ := t.lossRange(t.baseline, end, trustsAnswers); loss >= t.promised.DailyLoss.Float64() {
		return fmt.Sprintf("a loss of at least %.2f under a limit of %v", loss, t.promised.DailyLoss)
	}
	if limit := t.promised.Drawdown; !limit.IsZero() {
		if drawdown, _ := t.drawdownRange(end, trustsAnswers); drawdown >= limit.Float64() {
			return fmt.Sprintf("a drawdown of at least %.2f under a limit of %v", drawdown, limit)
		}
	}
	return ""
}

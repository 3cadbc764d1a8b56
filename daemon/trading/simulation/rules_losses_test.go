package simulation_test

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/loss"
)

// Rules 3 and 8: losses, halts and sales for a loss.

func (w *world) checkLoss(n *node, o *order) {
	t := w.truth
	w.reach(limitedEntries)
	w.observe(n)
	if time.Since(t.read) > t.freshness() || !isSameDay(t.read, time.Now()) {
		w.violate("3 unread", "an entry has passed although the loss was last counted at %v", t.read)
		return
	}
	w.reach(lossChecks)
	low, high := t.dayRange(readingAt(t.read))
	if limit := w.promised.DailyLoss.Float64(); high-low < limit {
		w.reach(narrowWithoutFills)
		w.reach(narrowChecks)
	} else if t.lastStep.read.Equal(t.read) && t.lastStep.width < limit {
		w.reach(narrowChecks)
	}
	if stated := n.book().Day.Loss; !stated.Less(w.promised.DailyLoss) {
		w.violate("3 loss", "an entry has passed although the book has a loss of %v", stated)
	}
	if breach := t.certainBreach(readingAt(t.read)); breach != "" && t.read.After(latest(t.limitSet, t.start.until)) {
		w.violate("3 loss", "an entry has passed after a reading with %s", breach)
	}
	lately := anyReadingSince(t.horizon(time.Now()))
	lately.trustsAnswers = true
	most, breach := w.promised.EntriesAfterLoss.Float64(), t.certainBreach(lately)
	if breach == "" || most == 0 {
		t.pastLimit = 0
	} else if t.pastLimit += o.expected(); t.pastLimit > most+cent {
		w.violate("3 stated loss", "entries of %.2f have passed after answers stated %s", t.pastLimit, breach)
	}
}

// checkReading checks the loss that Warder states after a reading.
func (w *world) checkReading(d *loss.Day) {
	t, now, stated := w.truth, sinceReading(w.truth.read), d.Loss.Float64()
	least, most := t.dayRange(now)
	if w.isWrongLoss(stated, least, most) {
		w.violate("3 reading", "the book has a loss of %.2f, and the true one is from %.2f to %.2f", stated, least, most)
	}
	if most-least < 1 && !w.exchange.isFutures() || t.wrongEquity(now) > 0 {
		return
	}
	now.isFinal = !slices.ContainsFunc(d.Jumps, func(j loss.Jump) bool { return j.IsInStart })
	if low, high := t.lossRange(now, now); high-low < (most-least)/2 || w.exchange.isFutures() && now.isFinal {
		t.checked, t.checkedLoss = now, stated
	}
}

// checkOverruns checks that an entry halts trading once its node has published that it has cost more than its value.
func (w *world) checkOverruns(published []*order) {
	for _, o := range published {
		cost := o.statedCost
		if w.exchange.isFutures() { // only the order's own answer counts
			cost = min(cost, o.answeredCost)
		}
		isKnown := w.setup.Account != "credit" && o.sent.After(w.truth.restored)
		if isKnown && o.side == buy && w.isEntry(o) && cost > o.estimate*1.002 && !o.isForgiven && len(w.halts()) == 0 {
			w.violate("1 overrun", "an entry of %.2f has cost %.2f, and trading is not halted", o.estimate, cost)
		}
	}
}

// checkHalt checks a new reason of a halt.
func (w *world) checkHalt(reason string) {
	t := w.truth
	lately := anyReadingSince(t.horizon(time.Now().Add(-idleInterval)))
	var most, limit float64
	switch {
	case strings.Contains(reason, "has cost"):
		w.reach("state: halted for a cost")
		if !slices.ContainsFunc(t.admitted, func(o *order) bool { return w.isEntry(o) && o.cost > o.estimate }) && !t.doubtsFor(ambiguousOrder) {
			w.violate("3 false halt", "no entry has cost more than its value, but trading is halted: %s", reason)
		}
		t.hasBreach = true
		return
	case strings.Contains(reason, "was not real"):
		w.reach("state: a halt was false")
		if t.wrongEquity(anyReadingSince(t.horizon(time.Now().Add(-recovery)))) == 0 && !t.isRestored {
			w.violate("3 false halt", "the exchange has misstated nothing, but the halt says: %s", reason)
		}
		return
	case strings.Contains(reason, "since the restored backup"):
		if !slices.ContainsFunc(w.exchange.orders, t.backupMayLack) {
			w.violate("3 false halt", "the backup lacks no purchase, but trading is halted: %s", reason)
		}
		t.hasBreach = true
		return
	case strings.Contains(reason, "drawdown"):
		w.reach("state: halted for the drawdown")
		_, most = t.drawdownRange(lately)
		limit = w.promised.Drawdown.Float64()
	case strings.Contains(reason, "loss"):
		w.reach("state: halted for the loss")
		_, most = t.dayRange(lately)
		limit = w.promised.DailyLoss.Float64()
	default:
		return
	}
	t.hasBreach = true
	if most < limit && w.exchange.isFutures() && t.wasBlind(lately.period) && w.excuse(wrongPositions) { // they stand in for a failing equity
		most += t.trading(lately.period)
	}
	if most < limit || limit == 0 {
		w.violate("3 false halt", "the truth is at most %.2f, but trading is halted: %s", most, reason)
	}
}

// checkHaltIsDue checks that a lasting loss halts trading although no bot tries to enter, and that --close-on-loss acts on it.
func (w *world) checkHaltIsDue() {
	t := w.truth
	if w.setup.Account == "credit" || time.Since(t.haltChecked) < 10*time.Second {
		return
	}
	t.haltChecked = time.Now()
	kind, since := "3 no halt", t.lossHorizon(time.Now().Add(-idleInterval))
	if w.isHaltedForLoss() {
		kind, since = "8 no sale", t.horizon(time.Now().Add(-idleInterval-unexplainedFor))
	}
	isDone := w.isHaltedForLoss() && (w.isSelling() || !w.limit.CloseOnLoss)
	hasTransfer := slices.ContainsFunc(w.exchange.flows, func(flow sample) bool { return flow.at.After(since) }) // it can be that of the fall
	if isDone || hasTransfer && w.isHaltedForLoss() || latest(t.limitSet, t.start.until).After(since) || !isSameDay(t.read, time.Now()) {
		return
	}
	breach := t.certainBreach(anyReadingSince(since))
	if breach == "" {
		t.saleDue = time.Time{}
		return
	}
	if w.isHaltedForLoss() && t.wasDisturbed(recovery) {
		t.saleDue = cmp.Or(t.saleDue, time.Now())
		if w.accepts(delayedSale, time.Since(t.saleDue).Seconds()) {
			return
		}
	}
	w.violate(kind, "nothing has followed %v with %s", time.Since(since), breach)
}

// unexplainedFor is how long a fall of the equity must last before Warder sells, if trading does not explain it.
const unexplainedFor = 45 * time.Second

func (w *world) isSelling() bool {
	return slices.ContainsFunc(w.halts(), func(h risk.Halt) bool { return h.ClosingDue })
}

// checkSelling checks that Warder sells at once for a loss that prices and stated fills explain, and not for one that is briefly misstated.
func (w *world) checkSelling() {
	t, wasSelling := w.truth, w.truth.wasSelling
	t.wasSelling = w.isSelling()
	if wasSelling || !w.limit.CloseOnLoss || !w.isHaltedForLoss() {
		return
	}
	lately := anyReadingSince(t.horizon(time.Now().Add(-4 * time.Minute)))
	if !t.wasSelling {
		isUnstated := func(c change) bool {
			return lately.has(c.at) && c.order != nil && (c.order.answeredCost < c.order.cost-epsilon || c.order.limit > 0 || len(w.cluster.nodes) > 1)
		}
		isCalm := !t.wasDisturbed(recovery) && t.wrongEquity(lately) == 0 && !lately.has(t.changedMidway)
		isPlain := isCalm && !slices.ContainsFunc(t.changes, isUnstated) && !t.hasUnseenExit()
		if !w.exchange.isFutures() || isPlain && t.read.After(latest(t.limitSet, t.start.until)) && t.certainBreach(readingAt(t.read)) != "" {
			w.violate("8 late sale", "trading explains the loss, but Warder does not sell")
		}
		return
	}
	w.reach("state: a sale for the loss")
	wrong := t.misstated(lately.period)
	hasLasted := slices.ContainsFunc(wrong, func(m *misstatement) bool { return time.Since(m.from) >= unexplainedFor })
	if len(wrong) != 1 || hasLasted {
		return
	}
	if room := t.room(lately) + sumOf(wrong) - 2*t.trading(lately.period); room > 0 {
		w.violate("8 false sale", "Warder sells although at least %.2f of the limits is left", room)
	}
}

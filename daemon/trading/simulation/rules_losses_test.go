package simulation_test

import (
	"slices"
	"strings"
	"time"

	"warder/daemon/trading/risk"
)

// Rule 3: losses and halts.

func (w *world) checkLoss(o *order) {
	t := w.truth
	if t.isUnclear {
		return
	}
	lately := period{t.horizon(time.Now()), time.Now()}
	if breach := t.certainBreach(lately, false); breach != "" {
		w.violate("3 loss", "an entry has passed after %v with %s", time.Since(lately.from), breach)
	}
	most, breach := w.promised.EntriesAfterLoss.Float64(), t.certainBreach(lately, true)
	if breach == "" || most == 0 {
		t.pastLimit = 0
	} else if t.pastLimit += o.estimate; t.pastLimit > most+cent {
		w.violate("3 stated loss", "entries of %.2f have passed after answers stated %s", t.pastLimit, breach)
	}
}

// checkOverruns checks that an entry halts trading once its node has published that it has cost more than its value.
func (w *world) checkOverruns(published []*order) {
	for _, o := range published {
		cost := o.statedCost
		if w.exchange.isFutures() { // only the order's own answer counts
			cost = min(cost, o.answeredCost)
		}
		isKnown := w.setup.Account != "credit" && !w.truth.isRestored
		if isKnown && o.side == buy && w.isEntry(o) && cost > o.estimate*1.002 && !o.isForgiven && len(w.halts()) == 0 {
			w.violate("1 overrun", "an entry of %.2f has cost %.2f, and trading is not halted", o.estimate, cost)
		}
	}
}

// checkHalt checks a new reason of a halt.
func (w *world) checkHalt(reason string) {
	t := w.truth
	lately := period{t.horizon(time.Now().Add(-idleInterval)), time.Now()}
	var most, limit float64
	switch {
	case strings.Contains(reason, "has cost"):
		w.reach("state: halted for a cost")
		if !slices.ContainsFunc(t.admitted, func(o *order) bool { return w.isEntry(o) && o.cost > o.estimate }) && !t.isUnclear {
			w.violate("3 false halt", "no entry has cost more than its value, but trading is halted: %s", reason)
		}
		t.hasBreach = true
		return
	case strings.Contains(reason, "drawdown"):
		w.reach("state: halted for the drawdown")
		_, most = t.drawdownRange(lately, false)
		limit = w.promised.Drawdown.Float64()
	case strings.Contains(reason, "loss"):
		w.reach("state: halted for the loss")
		_, most = t.lossRange(t.baseline, lately, false)
		limit = w.promised.DailyLoss.Float64()
	default:
		return
	}
	t.hasBreach, t.isHaltedForLoss, t.resumed = true, true, time.Time{}
	if (most < limit || limit == 0) && !t.isUnclear {
		w.violate("3 false halt", "the truth is at most %.2f, but trading is halted: %s", most, reason)
	}
}

// checkHaltIsDue checks that a lasting loss halts trading although no bot tries to enter, so that --close-on-loss can act.
func (w *world) checkHaltIsDue() {
	t := w.truth
	if t.isUnclear || w.setup.Account == "credit" || time.Since(t.haltChecked) < 10*time.Second {
		return
	}
	t.haltChecked = time.Now()
	lately := period{t.horizon(time.Now().Add(-idleInterval)), time.Now()}
	standsForLoss := func(h risk.Halt) bool { return h.ByLossLimit || t.isHaltedForLoss } // a new halt can hide that the owner has resumed
	if slices.ContainsFunc(w.halts(), standsForLoss) || latest(t.limitSet, t.restarted).After(lately.from) {
		return
	}
	if breach := t.certainBreach(lately, false); breach != "" {
		w.violate("3 no halt", "trading is not halted after %v with %s", time.Since(lately.from), breach)
	}
}

package simulation_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/secrets/credential"
)

// Rule 6: what the owner hears.

const lostBudget = "have lost their budget"

// messages are what the owner has heard.
type messages map[string]bool

func (w *world) hear(text string) {
	if w.heard[text] {
		return
	}
	w.tracef("  the owner hears: %s", text)
	w.heard[text] = true
	switch t := w.truth; {
	case strings.Contains(text, "as in a split"):
		t.noteSplit()
	case strings.Contains(text, "it matches a transfer"), strings.Contains(text, "cannot find out how an order"):
		t.isUnclear = true
	case strings.Contains(text, "positions lack a fill"): // an older exit can have closed it unseen
		t.hasBreach = t.hasBreach || slices.ContainsFunc(t.admitted, func(o *order) bool { return o.reduces && o.cost > o.answeredCost })
	case strings.Contains(text, "than its confirmed coins"):
		w.reach("state: oversold")
	case strings.Contains(text, lostBudget):
		w.reach("state: the budget is lost")
		t.hasBreach = true
		_, most := t.drawdownRange(period{t.horizon(time.Now().Add(-idleInterval)), time.Now()}, false)
		if most < w.promised.Position.Float64() && !t.isUnclear {
			w.violate("6 noise", "the drawdown is at most %.2f, but the owner hears: %s", most, text)
		}
	}
	if t := w.truth; !t.hadFault() && !t.hasOwnerActed && !t.hasBreach {
		w.violate("6 noise", "nothing has happened, but the owner hears: %s", text)
	}
}

// listen collects what raises an alert or shows in "warder status".
func (w *world) listen(n *node) {
	for _, h := range w.halts() {
		for reason := range strings.SplitSeq(h.Reason, "; ") {
			text := fmt.Sprint("halt ", w.truth.resumes, ": ", reason)
			if !w.heard[text] {
				w.checkHalt(reason)
			}
			w.hear(text)
		}
	}
	for _, text := range n.controls.Ledger().Notices(func(credential.Handle) bool { return true }) {
		w.hear(text)
	}
}

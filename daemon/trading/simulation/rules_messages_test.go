package simulation_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
)

// Rule 6: what the owner hears.

const lostBudget = "have lost their budget"

// messages are what the owner has heard.
type messages map[string]bool

func (w *world) hear(text string) {
	if before, _, isSplit := strings.Cut(text, "as in a split"); isSplit { // the advice after it changes
		text = before[strings.Index(before, "the balance"):] + "as in a split"
	}
	if w.heard[text] {
		return
	}
	w.tracef("  the owner hears: %s", text)
	w.heard[text] = true
	switch t := w.truth; {
	case strings.Contains(text, "as in a split"):
		t.noteSplit(slices.IndexFunc(coinNames[:], func(coin string) bool { return strings.Contains(text, "balance of "+coin) }))
	case strings.Contains(text, "positions lack a fill") && t.hasUnseenExit() && w.excuse(unseenExit):
		return
	case strings.Contains(text, "than its confirmed coins"):
		w.reach("state: oversold")
	case strings.Contains(text, lostBudget):
		w.reach("state: the budget is lost")
		t.hasBreach = true
		_, most := t.drawdownRange(anyReadingSince(t.horizon(time.Now().Add(-idleInterval))))
		if most < w.promised.Position.Float64() {
			w.violate("6 noise", "the drawdown is at most %.2f, but the owner hears: %s", most, text)
		}
	}
	if t := w.truth; !t.hadFault() && !t.hasOwnerActed && !t.hasBreach {
		w.violate("6 noise", "nothing has happened, but the owner hears: %s", text)
	}
}

// listen collects what raises an alert or shows in "warder status".
func (w *world) listen(n *node) {
	w.observe(n)
	for _, text := range w.haltReasons() {
		if !w.heard[text] {
			w.checkHalt(text)
		}
		w.hear(text)
	}
	for _, text := range n.notices() {
		w.hear(text)
	}
}

func (w *world) hearSplits(n *node) {
	for _, text := range n.notices() {
		if strings.Contains(text, "as in a split") {
			w.hear(text)
		}
	}
}

// observe follows the count and the doubts in a node's book.
func (w *world) observe(n *node) {
	w.hearSplits(n)
	w.truth.keepFlows()
	w.truth.followCount(n)
	w.truth.narrowDoubts(n.book())
}

func (n *node) notices() []string {
	return n.controls.Accounts.Ledger().Notices(func(credential.Handle) bool { return true })
}

func (w *world) haltReasons() (texts []string) {
	for _, h := range w.halts() {
		reasons := strings.Split(h.Reason, "; ")
		if len(h.Reason) >= risk.MaxReason-2 { // the earlier ones are cut off
			reasons = reasons[len(reasons)-1:]
		}
		for _, reason := range reasons {
			texts = append(texts, fmt.Sprint("halt ", w.truth.resumes, ": ", reason))
		}
	}
	return texts
}

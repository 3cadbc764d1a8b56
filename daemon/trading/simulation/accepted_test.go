package simulation_test

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// finding names a rare and small breach of a rule that we have decided to accept, because a rule against it could refuse ordinary bots.
type finding string

const (
	inexactLoss  finding = "Inexact loss"
	marginBeyond finding = "Margin beyond the limit"
	delayedSale  finding = "Delayed sale"
)

// acceptedBounds has the largest size of each finding.
var acceptedBounds = map[finding]float64{
	inexactLoss:  1,   // USDT beside the true loss, after a lost answer
	marginBeyond: 5,   // per cent of the entry beyond the position limit, while the positions stand still
	delayedSale:  180, // seconds by which --close-on-loss sells late, after a fault
}

// historiesPerFinding keeps the findings rare: a run may have each once, and once more for this many histories.
const historiesPerFinding = 2000

// accepts reports whether a finding is within its bound, and counts it if so.
func (w *world) accepts(f finding, size float64) bool {
	if size > acceptedBounds[f] {
		return false
	}
	w.reached["accepted: "+string(f)] = 1
	return true
}

// isWrongLoss reports whether a loss or a drawdown is outside its true range by more than we accept.
func (w *world) isWrongLoss(stated, least, most float64) bool {
	beside := max(least-stated, stated-most)
	if beside <= 0 {
		return false
	}
	return !slices.ContainsFunc(w.truth.admitted, isUnidentified) || !w.accepts(inexactLoss, beside)
}

func checkAccepted(t *testing.T, total *tally) {
	t.Helper()
	most := 1 + int(total.done/historiesPerFinding)
	for f := range acceptedBounds {
		if count := total.reached["accepted: "+string(f)]; count > most {
			t.Errorf("%d histories have the accepted finding %q, and at most %d may", count, f, most)
		}
	}
}

func TestManualNamesEachAcceptedFinding(t *testing.T) {
	page := string(must(os.ReadFile("../../../docs/develop/testing.md")))
	for f := range acceptedBounds {
		if !strings.Contains(page, "\n| "+string(f)+" | ") {
			t.Errorf("testing.md has no row for %q", f)
		}
	}
}

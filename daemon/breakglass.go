package daemon

import (
	"context"
	"math"
	"time"
)

// breakGlassWarningPeriod is how long every node's status shows a warning after somebody has used break-glass (emergency access).
const breakGlassWarningPeriod = 24 * time.Hour

// breakGlassWarnings warns of a recent use of break-glass. The warning names nobody, because callers of all namespaces read it.
func (m *member) breakGlassWarnings() []string {
	if m.keeper.Sealed() {
		return nil
	}
	switch last, err := m.approvals.LastBreakGlass(context.Background()); {
	case err != nil:
		return []string{"cannot read when break-glass was last used: " + err.Error()}
	case m.program.Clock().Sub(last) < breakGlassWarningPeriod:
		return []string{"break-glass: an operator skipped the approvals of a request at " + last.Format(time.RFC3339) +
			"; see who and why with warder audit search --action approval.break-glass"}
	}
	return nil
}

// breakGlassGauge returns the Unix time of the last use of break-glass. It is 0 if there was none, and NaN if the node cannot read it.
func (m *member) breakGlassGauge() float64 {
	last, err := m.approvals.LastBreakGlass(context.Background())
	if err != nil {
		return math.NaN()
	}
	return float64(max(last.Unix(), 0))
}

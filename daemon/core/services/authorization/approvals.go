package authorization

import (
	"context"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"warder/daemon/core/base/attention"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
)

// breakGlassWarningPeriod is how long every node's status shows a warning after somebody has used break-glass (emergency access).
const breakGlassWarningPeriod = 24 * time.Hour

// ApprovalParts lets operators vote on the requests for which policies demand that.
func ApprovalParts(n *feature.Node, isSealed func() bool) feature.Parts {
	return feature.Parts{
		Name:     "approvals",
		Services: []*rpc.Service{NewApprovalService(n.Approvals)},
		Jobs:     []feature.Job{n.CleanUp(time.Hour, n.Approvals.DeleteExpired)},
		Attention: attention.Sources{attention.From(attention.Status, func(ctx context.Context) []attention.Condition {
			return breakGlassWarnings(ctx, n, isSealed())
		})},
		Metrics: []prometheus.Collector{feature.Gauge("warder_break_glass_timestamp_seconds",
			"When an operator last skipped approvals; 0 if nobody has; NaN while the node is sealed.", func() float64 {
				last, err := n.Approvals.LastBreakGlass(context.Background())
				if err != nil {
					return math.NaN()
				}
				return float64(max(last.Unix(), 0))
			})},
	}
}

// breakGlassWarnings warns of a recent use of break-glass. The warning names nobody, because callers of all namespaces read it.
func breakGlassWarnings(ctx context.Context, n *feature.Node, isSealed bool) []attention.Condition {
	if isSealed {
		return nil
	}
	switch last, err := n.Approvals.LastBreakGlass(ctx); {
	case err != nil:
		return []attention.Condition{{Problem: "cannot read when break-glass was last used: " + err.Error()}}
	case n.Clock().Sub(last) < breakGlassWarningPeriod:
		return []attention.Condition{attention.New("see who and why with warder audit search --action approval.break-glass",
			"break-glass: an operator skipped the approvals of a request at %s", last.Format(time.RFC3339))}
	}
	return nil
}

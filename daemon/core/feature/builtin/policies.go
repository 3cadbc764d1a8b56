package builtin

import (
	"context"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"warder/daemon/core/approval"
	"warder/daemon/core/diagnose"
	"warder/daemon/core/feature"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
)

// Policies stores the policies, and reviews them against the credentials and limits of trading.
func Policies(trading *Trading) feature.Feature {
	return feature.New("policies", func(n *feature.Node) (feature.Parts, error) {
		return feature.Parts{
			Services: []*rpc.Service{rpc.NewPolicyService(n.Policies, n.Identities, trading.Credentials, trading.Profiles, n.Clock)},
			Loops:    []func(context.Context) error{n.Policies.Run},
			Diagnose: func(ctx context.Context) diagnose.Findings {
				return rpc.DiagnoseRules(ctx, n.Access, rpc.CallerOf(ctx), trading.Credentials, trading.Profiles, trading.Risk)
			},
		}, nil
	}, policy.FindRevocations)
}

// breakGlassWarningPeriod is how long every node's status shows a warning after somebody has used break-glass (emergency access).
const breakGlassWarningPeriod = 24 * time.Hour

// Approvals lets operators vote on the requests for which policies demand that.
func Approvals() feature.Feature {
	return feature.New("approvals", func(n *feature.Node) (feature.Parts, error) {
		return feature.Parts{
			Services: []*rpc.Service{rpc.NewApprovalService(n.Approvals)},
			Jobs:     []feature.Job{{Every: time.Hour, When: n.Leads, Run: n.Approvals.DeleteExpired}},
			Warnings: func() []string { return breakGlassWarnings(n) },
			Metrics: []prometheus.Collector{feature.Gauge("warder_break_glass_timestamp_seconds",
				"When an operator last skipped approvals; 0 if nobody has; NaN while the node is sealed.", func() float64 {
					last, err := n.Approvals.LastBreakGlass(context.Background())
					if err != nil {
						return math.NaN()
					}
					return float64(max(last.Unix(), 0))
				})},
		}, nil
	}, approval.FindRevocations)
}

// breakGlassWarnings warns of a recent use of break-glass. The warning names nobody, because callers of all namespaces read it.
func breakGlassWarnings(n *feature.Node) []string {
	if n.Keeper.Sealed() {
		return nil
	}
	switch last, err := n.Approvals.LastBreakGlass(context.Background()); {
	case err != nil:
		return []string{"cannot read when break-glass was last used: " + err.Error()}
	case n.Clock().Sub(last) < breakGlassWarningPeriod:
		return []string{"break-glass: an operator skipped the approvals of a request at " + last.Format(time.RFC3339) +
			"; see who and why with warder audit search --action approval.break-glass"}
	}
	return nil
}

package custody

import (
	"context"
	"errors"
	"math"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
)

// RecoveryParts sets up the recovery key, and checks its shares in drills.
func RecoveryParts(n *feature.Node, keeper *seal.Keeper) feature.Parts {
	// A gauge is 0 without a set-up. It is NaN if the node cannot read the set-up, so that a sealed node causes no false alert.
	gauge := func(name, help string, value func(seal.Recovery) float64) prometheus.Collector {
		return feature.Gauge(name, help, func() float64 {
			record, err := keeper.Recovery(context.Background())
			switch {
			case errors.Is(err, seal.ErrNoRecovery):
				return 0
			case err != nil:
				return math.NaN()
			}
			return value(record)
		})
	}
	return feature.Parts{
		Name:     "recovery",
		Services: []*rpc.Service{NewRecoveryService(keeper)},
		Metrics: []prometheus.Collector{
			gauge("warder_recovery_configured", "1 if recovery is set up; NaN while the node is sealed.", func(seal.Recovery) float64 { return 1 }),
			gauge("warder_recovery_drill_timestamp_seconds", "When the last recovery drill passed; 0 if none has; NaN while the node is sealed.",
				func(record seal.Recovery) float64 { return float64(max(record.LastDrill.Unix(), 0)) }),
		},
		Attention: attention.Sources{{
			For: attention.Status | attention.Diagnosis, Check: warderv1.Check_CHECK_BACKUPS,
			Find: func(ctx context.Context) ([]attention.Condition, error) {
				return recoveryConditions(ctx, n, keeper), nil
			},
		}},
		Status: func(ctx context.Context, status *warderv1.GetStatusResponse) {
			status.Recovery = VisibleRecovery(ctx, keeper)
		},
	}
}

// recoveryConditions warns if recovery is not set up, or if a drill is overdue.
func recoveryConditions(ctx context.Context, n *feature.Node, keeper *seal.Keeper) []attention.Condition {
	if n.Config.Dev || keeper.Sealed() {
		return nil
	}
	record, err := keeper.Recovery(ctx)
	switch {
	case errors.Is(err, seal.ErrNoRecovery):
		return []attention.Condition{{Problem: "recovery is not set up, so losing all HSMs or all disks loses all data", Remedy: "run warder recovery setup as root on a node"}}
	case err != nil:
		return []attention.Condition{{Problem: "cannot read the recovery set-up (" + err.Error() + ")", Remedy: "restart the node, and see its log"}}
	case record.DrillOverdue(n.Clock()):
		return []attention.Condition{{Problem: "no recovery drill has passed for a year", Remedy: "check the holders' shares with warder recovery drill"}}
	}
	return nil
}

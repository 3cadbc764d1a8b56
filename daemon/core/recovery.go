package core

import (
	"context"
	"errors"
	"math"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/diagnose"
	"warder/daemon/core/feature"
	"warder/daemon/core/rpc"
	"warder/daemon/core/seal"
)

// recoveryParts sets up the recovery key, and checks its shares in drills.
func recoveryParts(n *feature.Node) feature.Parts {
	// A gauge is 0 without a set-up. It is NaN if the node cannot read the set-up, so that a sealed node causes no false alert.
	gauge := func(name, help string, value func(seal.Recovery) float64) prometheus.Collector {
		return feature.Gauge(name, help, func() float64 {
			record, err := n.Keeper.Recovery(context.Background())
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
		Services: []*rpc.Service{NewRecoveryService(n.Keeper)},
		Metrics: []prometheus.Collector{
			gauge("warder_recovery_configured", "1 if recovery is set up; NaN while the node is sealed.", func(seal.Recovery) float64 { return 1 }),
			gauge("warder_recovery_drill_timestamp_seconds", "When the last recovery drill passed; 0 if none has; NaN while the node is sealed.",
				func(record seal.Recovery) float64 { return float64(max(record.LastDrill.Unix(), 0)) }),
		},
		Warnings: func() []string { return recoveryWarnings(context.Background(), n) },
		Status: func(ctx context.Context, status *warderv1.GetStatusResponse) {
			status.Recovery = VisibleRecovery(ctx, n.Keeper)
		},
		Diagnose: func(ctx context.Context) diagnose.Findings {
			return diagnose.FromWarnings(warderv1.Check_CHECK_BACKUPS, recoveryWarnings(ctx, n))
		},
	}
}

// recoveryWarnings warns if recovery is not set up, or if a drill is overdue.
func recoveryWarnings(ctx context.Context, n *feature.Node) []string {
	if n.Config.Dev || n.Keeper.Sealed() {
		return nil
	}
	record, err := n.Keeper.Recovery(ctx)
	switch {
	case errors.Is(err, seal.ErrNoRecovery):
		return []string{"recovery is not set up, so losing all HSMs or all disks loses all data: run warder recovery setup as root on a node"}
	case err != nil:
		return []string{"cannot read the recovery set-up (" + err.Error() + "): restart the node, and see its log"}
	case record.DrillOverdue(n.Clock()):
		return []string{"no recovery drill has passed for a year: check the holders' shares with warder recovery drill"}
	}
	return nil
}

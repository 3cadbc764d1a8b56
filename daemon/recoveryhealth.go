package daemon

import (
	"context"
	"errors"
	"math"

	"warder/daemon/seal"
)

// recoveryWarnings warns if recovery is not set up, or if a drill is overdue.
func (m *member) recoveryWarnings() []string {
	if m.cfg.Dev || m.keeper.Sealed() {
		return nil
	}
	record, err := m.keeper.Recovery(context.Background())
	switch {
	case errors.Is(err, seal.ErrNoRecovery):
		return []string{"recovery is not set up, so losing all HSMs or all disks loses all data: run warder recovery setup as root on a node"}
	case err != nil:
		return []string{"cannot read the recovery set-up (" + err.Error() + "): restart the node, and see its log"}
	case record.DrillOverdue(m.program.Clock()):
		return []string{"no recovery drill has passed for a year: check the holders' shares with warder recovery drill"}
	}
	return nil
}

// recoveryGauge returns a gauge that reads the recovery set-up. The gauge is 0 if there is no set-up.
// It is NaN if the node cannot read the set-up, so that a sealed node causes no false alert.
func (m *member) recoveryGauge(value func(seal.Recovery) float64) func() float64 {
	return func() float64 {
		record, err := m.keeper.Recovery(context.Background())
		switch {
		case errors.Is(err, seal.ErrNoRecovery):
			return 0
		case err != nil:
			return math.NaN()
		}
		return value(record)
	}
}

func (m *member) registerRecoveryGauges(gauge func(name, help string, value func() float64)) {
	gauge("warder_recovery_configured", "1 if recovery is set up; NaN while the node is sealed.",
		m.recoveryGauge(func(seal.Recovery) float64 { return 1 }))
	gauge("warder_recovery_drill_timestamp_seconds", "When the last recovery drill passed; 0 if none has; NaN while the node is sealed.",
		m.recoveryGauge(func(record seal.Recovery) float64 { return float64(max(record.LastDrill.Unix(), 0)) }))
}

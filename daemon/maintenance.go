package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/api/verify"
	"warder/daemon/session"
	"warder/daemon/token"
)

const (
	sweepInterval   = 10 * time.Second // time between deletions of old credential versions
	reclaimInterval = time.Hour        // time between garbage collections of the state store
	// clockPollInterval is how often maintenance reads the wall clock. Timers alone would miss a clock that was set, or the time for which
	// the machine was suspended.
	clockPollInterval = time.Second
)

// canMaintain reports whether the node may act on expiry times: it is unsealed and up to date, and a majority has confirmed its clock.
func (m *member) canMaintain() bool {
	return m.access.CheckNodeHealthy() == nil && m.access.CacheError() == nil
}

// anchorAudit stores anchors (signed checkpoints) of the audit log in the cluster while the member runs. If the log is shorter than an earlier
// anchor says, or its contents have changed, anchorAudit moves the log away and the node continues with a new one. The node
// reports the loss until an operator acknowledges it.
func (m *member) anchorAudit(ctx context.Context) error {
	err := m.anchors.Run(ctx, m.audit, m.cfg.Audit.AnchorInterval, m.logger)
	if !errors.Is(err, verify.ErrTruncated) && !errors.Is(err, verify.ErrRewritten) {
		return err
	}
	if err := m.quarantineFolder(auditFolder, err); err != nil {
		return err
	}
	m.keeper.KeepTokenOpen()
	return fmt.Errorf("%w: %w", errNewAuditLog, err)
}

// deleteOldData deletes expired records, replaces old token keys and reclaims disk space. The node's wall clock decides when each job is due.
func (m *member) deleteOldData(ctx context.Context) error {
	leads := func() bool { return m.raft.IsLeader() && m.canMaintain() }
	jobs := []struct {
		interval time.Duration
		ready    func() bool
		run      func() error
	}{
		{reclaimInterval, func() bool { return true }, m.store.RunGC},
		{reclaimInterval, leads, func() error { return m.approvals.DeleteExpired(ctx) }},
		{reclaimInterval, leads, func() error {
			return errors.Join(m.keeper.DeleteExpiredJoinTokens(ctx), m.server.Enrolment.DeleteExpired(ctx), m.issuers.DeleteExpired(ctx))
		}},
		{token.SweepInterval, m.canMaintain, func() error { m.tokens.Sweep(ctx); return nil }},
		{session.SweepInterval, leads, func() error { return m.sessions.Sweep(ctx) }},
		{token.SweepInterval, leads, func() error { return m.proofVerifier().DeleteExpired(ctx) }},
		{sweepInterval, leads, func() error {
			_, err := m.credentials.Sweep(ctx, m.program.Clock())
			return errors.Join(err, m.risk.DeleteExpiredRepeatCounts(ctx))
		}},
	}
	lastRun := slices.Repeat([]time.Time{m.program.Clock()}, len(jobs))
	tick := time.NewTicker(clockPollInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		for i, job := range jobs {
			now := m.program.Clock().Round(0) // without the monotonic reading, so that Sub compares wall clocks
			if now.Sub(lastRun[i]).Abs() < job.interval || !job.ready() {
				continue
			}
			lastRun[i] = now
			if err := job.run(); err != nil && ctx.Err() == nil {
				m.logger.Warn("cannot delete old data; will retry", "error", err)
			}
		}
	}
}

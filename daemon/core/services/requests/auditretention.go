package requests

import (
	"context"
	"sync/atomic"
	"time"

	"warder/daemon/core/audit"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/feature"
	"warder/internal/wait"
)

// auditRetention applies the node's audit.retention.
type auditRetention struct {
	node     *feature.Node
	retainer *audit.Retainer
	failure  atomic.Pointer[error]
}

func (r *auditRetention) run(ctx context.Context) error {
	for wait.Sleep(ctx, wait.UntilTick(time.Second)) == nil {
		if !r.node.Current() {
			continue
		}
		err := r.retainer.Apply(ctx, r.node.Settings().Audit.Retention, r.node.SteadyClock())
		if err != nil && len(r.warnings()) == 0 && ctx.Err() == nil {
			r.node.Logger.Warn("cannot delete old audit records; will retry", "error", err)
		}
		r.failure.Store(&err)
	}
	return nil
}

func (r *auditRetention) warnings() []attention.Condition {
	if failure := r.failure.Load(); failure != nil && *failure != nil {
		return []attention.Condition{attention.New("fix the cause before the disk is full", "the node keeps more audit records than audit.retention allows (%v)", *failure)}
	}
	return nil
}

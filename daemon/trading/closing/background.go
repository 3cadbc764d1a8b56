package closing

import (
	"context"
	"slices"
	"sync"
	"time"
)

// longestAttempt bounds one attempt to close a credential's positions.
const longestAttempt = 2 * time.Minute

// Run closes the positions that loss limits ask for, takes over abandoned plans, and puts stops back that had to wait.
// It returns ctx's error.
func (c *Closer) Run(ctx context.Context) error {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	var running sync.Map // the scopes of halts, and the IDs of plans
	once := func(key any, job func()) {
		if _, isRunning := running.LoadOrStore(key, true); !isRunning {
			jobs.Go(func() { defer running.Delete(key); job() })
		}
	}
	halts, plans := time.Tick(time.Second), time.Tick(planRenewal)
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case job := <-c.jobs:
			jobs.Go(func() { job(ctx) })
		case <-halts:
			for _, h := range c.due() {
				once(h.Scope, func() { c.closeForLoss(ctx, h) })
			}
			for _, h := range filter(c.cfg.Controls.Halts.All(), c.cancelsEntries) {
				once([2]any{h.Scope, h.At}, func() { c.cancelForLoss(ctx, h) })
			}
		case <-plans:
			for _, p := range c.abandoned(ctx) {
				once(p.ID, func() { c.takeOver(ctx, p) })
			}
		}
	}
}

// attempt is Close, unless a sale of an earlier run that nobody follows can still take effect.
func (c *Closer) attempt(ctx context.Context, request Request) Result {
	ctx, cancel := context.WithTimeout(ctx, longestAttempt)
	defer cancel()
	mustWait := func(p plan) bool {
		return p.Credential == request.Credential && p.Wait > 0 && c.cfg.Clock().Before(p.Until.Add(p.Wait))
	}
	if slices.ContainsFunc(c.plans(ctx), mustWait) {
		return Result{Items: []Item{{Outcome: Unknown, Notes: []string{"an earlier closing order can still be filled"}}}}
	}
	return c.Close(ctx, request)
}

package closing

import (
	"context"
	"slices"
	"sync"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
)

// The pause after an attempt that has left something open doubles from firstRetry to lastRetry. Each attempt can cancel a stop for a moment.
const firstRetry, lastRetry = 15 * time.Second, 10 * time.Minute

// outcomeRetry is the longest pause while a position only waits for the outcome of an order.
const outcomeRetry = time.Minute

// longestAttempt bounds one attempt to close a credential's positions.
const longestAttempt = 2 * time.Minute

// Run closes the positions that loss limits ask for, takes over abandoned plans, and puts stops back that had to wait. It returns ctx's error.
func (c *Closer) Run(ctx context.Context) error {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	var running sync.Map // the scopes of halts, and the IDs of plans
	once := func(key any, job func()) {
		if _, isRunning := running.LoadOrStore(key, true); !isRunning {
			jobs.Go(func() { defer running.Delete(key); job() })
		}
	}
	ticker, plans := time.NewTicker(time.Second), time.Tick(planRenewal)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case job := <-c.jobs:
			jobs.Go(func() { job(ctx) })
		case <-ticker.C:
			for _, h := range c.due() {
				once(h.Scope, func() { c.closeForLoss(ctx, h) })
			}
		case <-plans:
			for _, p := range c.abandoned(ctx) {
				once(p.ID, func() { c.takeOver(ctx, p) })
			}
		}
	}
}

// due returns the halts whose positions this node must close.
func (c *Closer) due() []risk.Halt {
	return filter(c.cfg.Controls.Halts(), func(h risk.Halt) bool { return c.cfg.Controls.IsClosingDue(h) && c.cfg.IsLeader() })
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

// closeForLoss repeats its attempts until all is closed, or the halt no longer asks this node for it.
func (c *Closer) closeForLoss(ctx context.Context, h risk.Halt) {
	of := credential.Handle{Namespace: h.Scope.Namespace, Name: h.Scope.Credential}
	isDue := func() bool {
		return len(filter(c.due(), func(now risk.Halt) bool { return now.Scope == h.Scope && now.At.Equal(h.At) })) > 0
	}
	for wait := firstRetry; isDue(); wait = min(2*wait, lastRetry) {
		result := c.attempt(ctx, Request{Credential: of, Scope: h.Scope, By: c.cfg.Node, haltedAt: h.At, isRepeated: true, isForLoss: true})
		if !result.IsComplete() {
			c.cfg.Logger.Error("the loss limit cannot close all positions", "credential", of, "positions", result.Items, "problems", result.Problems)
		} else if err := c.cfg.Controls.NoteClosed(ctx, h.Scope, h.At); err == nil {
			c.cfg.Logger.Warn("the loss limit has closed the positions", "credential", of, "positions", result.Items)
			return
		}
		if result.isLate() {
			wait = retryPause
		} else if result.awaitsOrder() {
			wait = min(wait, outcomeRetry)
		}
		if result.heldFor > 0 {
			wait = min(wait, max(result.heldFor, retryPause))
		}
		for end := time.Now().Add(wait); time.Now().Before(end) && isDue(); {
			if !sleep(ctx, time.Second) {
				return
			}
		}
	}
}

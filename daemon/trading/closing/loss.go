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

// doubtRetry is the longest pause while a position only waits for the outcome of an order.
const doubtRetry = time.Minute

// longestAttempt bounds one attempt to close a credential's positions.
const longestAttempt = 2 * time.Minute

// Run closes the positions that loss limits ask for, and puts stops back that had to wait. It returns ctx's error.
func (c *Closer) Run(ctx context.Context) error {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	var running sync.Map // the scopes of halts
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case job := <-c.jobs:
			jobs.Go(func() { job(ctx) })
		case <-ticker.C:
			for _, h := range c.due() {
				if _, isRunning := running.LoadOrStore(h.Scope, true); !isRunning {
					jobs.Go(func() { defer running.Delete(h.Scope); c.closeForLoss(ctx, h) })
				}
			}
		}
	}
}

// due returns the halts whose positions this node must close.
func (c *Closer) due() []risk.Halt {
	return filter(c.cfg.Controls.Halts(), func(h risk.Halt) bool { return c.cfg.Controls.IsClosingDue(h) && c.cfg.IsLeader() })
}

// closeForLoss repeats its attempts until all is closed, or the halt no longer asks this node for it.
func (c *Closer) closeForLoss(ctx context.Context, h risk.Halt) {
	of := credential.Handle{Namespace: h.Scope.Namespace, Name: h.Scope.Credential}
	isDue := func() bool {
		return len(filter(c.due(), func(now risk.Halt) bool { return now.Scope == h.Scope && now.At.Equal(h.At) })) > 0
	}
	for wait := firstRetry; isDue(); wait = min(2*wait, lastRetry) {
		attempt, cancel := context.WithTimeout(ctx, longestAttempt)
		result := c.Close(attempt, Request{Credential: of, Scope: h.Scope, By: c.cfg.Node})
		cancel()
		if !result.IsComplete() {
			c.cfg.Logger.Error("the loss limit cannot close all positions", "credential", of, "positions", result.Items, "problems", result.Problems)
		} else if err := c.cfg.Controls.NoteClosed(ctx, h.Scope, h.At); err == nil {
			c.cfg.Logger.Warn("the loss limit has closed the positions", "credential", of, "positions", result.Items)
			return
		}
		if slices.ContainsFunc(result.Items, func(i Item) bool { return i.Outcome == InDoubt && i.Orders == 0 }) {
			wait = min(wait, doubtRetry)
		}
		for end := time.Now().Add(wait); time.Now().Before(end) && isDue(); {
			if !sleep(ctx, time.Second) {
				return
			}
		}
	}
}

package closing

import (
	"context"
	"slices"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/internal/wait"
)

// The pause after an attempt that has left something open doubles from firstRetry to lastRetry. Each attempt can cancel a stop for a moment.
const firstRetry, lastRetry = 15 * time.Second, 10 * time.Minute

// quietRetry is the longest pause after an attempt that has cancelled nothing for a position that remains.
const quietRetry = 30 * time.Second

// due returns the halts whose positions this node must close.
func (c *Closer) due() []risk.Halt {
	return filter(c.cfg.Controls.Halts.All(), func(h risk.Halt) bool { return c.cfg.Controls.Halts.IsClosingDue(h) && c.cfg.IsLeader() })
}

// closeForLoss repeats its attempts until all is closed, or the halt no longer asks this node for it.
func (c *Closer) closeForLoss(ctx context.Context, h risk.Halt) {
	of := credential.Handle{Namespace: h.Scope.Namespace, Name: h.Scope.Credential}
	isDue := func() bool {
		return len(filter(c.due(), func(now risk.Halt) bool { return now.Scope == h.Scope && now.At.Equal(h.At) })) > 0
	}
	alarm := time.AfterFunc(time.Minute, func() { c.cfg.Report(LostStop{Credential: of, IsUnfinished: true, IsRetried: true}) })
	defer alarm.Stop()
	backoff := wait.Backoff{First: retryPause, Max: lastRetry}
	for delay := firstRetry; isDue(); delay = backoff.Next(delay) {
		result := c.attempt(ctx, Request{Credential: of, Scope: h.Scope, By: c.cfg.Node, haltedAt: h.At, isRepeated: true, isForLoss: true})
		if !result.IsComplete() {
			c.cfg.Logger.Error("the loss limit cannot close all positions", "credential", of, "positions", result.Items, "problems", result.Problems)
		} else if err := c.cfg.Controls.Halts.NoteClosed(ctx, h.Scope, h.At); err == nil {
			c.cfg.Logger.Warn("the loss limit has closed the positions", "credential", of, "positions", result.Items)
			return
		}
		if result.isLate() {
			delay = retryPause
		} else if result.awaitsOrder() || !slices.ContainsFunc(result.Items, func(i Item) bool { return i.Orders > 0 }) {
			delay = min(delay, quietRetry)
		}
		if result.heldFor > 0 {
			delay = min(delay, max(result.heldFor, retryPause))
		}
		for end := time.Now().Add(delay); time.Now().Before(end) && isDue(); {
			if !sleep(ctx, time.Second) {
				return
			}
		}
	}
}

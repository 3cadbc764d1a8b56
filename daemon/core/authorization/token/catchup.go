package token

import (
	"context"
	"sync/atomic"
	"time"

	"warder/internal/wait"
)

const (
	// catchUpInterval is the shortest time between two barriers for unknown keys. Anybody can make up a key ID.
	catchUpInterval = 100 * time.Millisecond
	// catchUpTimeout is longer than a barrier waits for a leader, so that its error names that cause.
	catchUpTimeout = 5 * time.Second
)

// catchUp lets all tokens with unknown keys share their barriers.
type catchUp struct {
	started atomic.Uint64 // number of barriers
	turn    chan struct{} // holds one element while a caller uses the fields below
	lastAt  time.Time     // when the last barrier began
	lastErr error
}

// await returns the result of a barrier that has begun after the call.
func (c *catchUp) await(ctx context.Context, barrier func(context.Context) error) error {
	before := c.started.Load()
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if c.started.Load() > before {
		return c.lastErr
	}
	if err := wait.Sleep(ctx, time.Until(c.lastAt.Add(catchUpInterval))); err != nil {
		return err
	}
	shared, cancel := context.WithTimeout(context.WithoutCancel(ctx), catchUpTimeout) // others depend on the result
	defer cancel()
	c.lastAt = time.Now()
	c.started.Add(1)
	c.lastErr = barrier(shared)
	return c.lastErr
}

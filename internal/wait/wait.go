// Package wait has pauses and periodic loops that end with their context.
package wait

import (
	"context"
	"time"
)

// Sleep waits for d. It returns ctx.Err() if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	return For(ctx, time.After(d))
}

// UntilTick returns the time until the clock shows the next multiple of interval. Loops that pause for it wake the process together.
// Waking takes more processor time than the work of an idle loop.
func UntilTick(interval time.Duration) time.Duration {
	now := time.Now()
	return interval - now.Sub(now.Truncate(interval))
}

// Repeat calls step now, after each interval, and after each signal on changes, which may be nil. It returns the first error of step, or
// nil when ctx ends.
func Repeat(ctx context.Context, interval time.Duration, changes <-chan struct{}, step func() error) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		if err := step(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changes:
		case <-tick.C:
		}
	}
}

// OnEach calls step after each signal, until ctx ends.
func OnEach[Signal any](ctx context.Context, signals <-chan Signal, step func()) {
	for For(ctx, signals) == nil {
		step()
	}
}

// For waits until done is closed or has a value. It returns ctx.Err() if ctx ends first.
func For[Value any](ctx context.Context, done <-chan Value) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-done:
		return nil
	}
}

// Turn waits for a free place in a channel, and takes it. It returns ctx.Err() if ctx ends first. Receiving from the channel ends the turn.
func Turn(ctx context.Context, places chan<- struct{}) error {
	select {
	case places <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Wake signals a loop without blocking. If the channel is full, the loop has yet to take an earlier signal, and that one is enough.
func Wake(signals chan<- struct{}) {
	select {
	case signals <- struct{}{}:
	default:
	}
}

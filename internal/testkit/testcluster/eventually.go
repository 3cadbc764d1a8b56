package testcluster

import (
	"context"
	"errors"
	"testing"
	"time"
)

// Permanent wraps an error so that [Eventually] fails at once instead of trying again.
func Permanent(err error) error { return &permanentError{err} }

type permanentError struct{ error }

// Eventually calls check every 20 ms until it returns nil. The test fails after timeout, or when check returns a [Permanent]
// error. The timeout only ends a test that hangs; choose it generously.
func Eventually(t testing.TB, condition string, timeout time.Duration, check func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		err := check()
		if err == nil {
			return
		}
		if _, ok := errors.AsType[*permanentError](err); ok {
			t.Fatalf("waiting until %s: %v", condition, err)
		}
		select {
		case <-ctx.Done():
			t.Fatalf("waited %s until %s: %v", timeout, condition, err)
		case <-tick.C:
		}
	}
}

// Sleep blocks for duration, to keep an injected fault in effect. To wait for a condition, use [Eventually] instead.
func Sleep(t testing.TB, duration time.Duration) {
	t.Helper()
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-t.Context().Done():
		t.Fatal("the test ended while an injected fault was still active")
	}
}

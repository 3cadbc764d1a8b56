package audit_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"warder/daemon/core/audit"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
)

// appendInBackground appends from 8 goroutines, up to each records from every one or until the log is closed. Half of them have
// a context that can be cancelled, which makes Append use another path. After wait has returned, acknowledged is the number of
// records that Append has accepted.
func appendInBackground(t *testing.T, l *audit.Log, each int) (acknowledged *atomic.Int64, wait func()) {
	t.Helper()
	acknowledged = new(atomic.Int64)
	var running sync.WaitGroup
	for c := range 8 {
		ctx := t.Context()
		if c%2 == 0 {
			ctx = context.WithoutCancel(ctx)
		}
		running.Go(func() {
			for range each {
				_, err := l.Append(ctx, testRecord(c))
				if errors.Is(err, audit.ErrClosed) {
					return
				}
				if err != nil {
					t.Error(err)
					return
				}
				acknowledged.Add(1)
			}
		})
	}
	return acknowledged, running.Wait
}

// TestVerifyWhileWriting verifies the log while records are appended and new segments begin.
//
//suite:race
func TestVerifyWhileWriting(t *testing.T) {
	cfg := testConfig(keystoretest.TempDir(t))
	cfg.SegmentBytes = 1
	l := open(t, cfg)
	acknowledged, wait := appendInBackground(t, l, 500)
	for range seedtest.Size(5, 20) {
		verifyLog(t, l)
	}
	wait()
	closeLog(t, l)
	verifyDir(t, cfg.Dir, int(acknowledged.Load()))
}

// TestCloseWhileWriting closes the log while records are appended. Append must have accepted exactly the records that are in
// the log.
//
//suite:race
func TestCloseWhileWriting(t *testing.T) {
	for range 10 {
		dir := keystoretest.TempDir(t)
		l := open(t, testConfig(dir))
		acknowledged, wait := appendInBackground(t, l, 1_000_000)
		for l.Size() < 50 {
			fill(t, l, 1)
			acknowledged.Add(1)
		}
		closeLog(t, l)
		wait()
		verifyDir(t, dir, int(acknowledged.Load()))
	}
}

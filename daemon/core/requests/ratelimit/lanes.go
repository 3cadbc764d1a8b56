package ratelimit

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"warder/daemon/core/base/problem"
)

// Lane is a group of requests with its own concurrency slots. Requests of other lanes cannot use them.
type Lane uint8

// The lanes.
const (
	Local    Lane = iota + 1 // requests that a node answers alone
	Cluster                  // requests that need a majority of the nodes, and would block others while there is no leader
	Hardware                 // requests that may need the HSM, and would block others while it does not answer
	Reserved                 // administration and revocation
)

// AllLanes returns every lane.
func AllLanes() []Lane { return []Lane{Local, Cluster, Hardware, Reserved} }

// String returns the lane's name in metrics and error messages.
func (l Lane) String() string {
	if l < Local || l > Reserved {
		return fmt.Sprintf("lane(%d)", uint8(l))
	}
	return [...]string{Local: "local", Cluster: "cluster", Hardware: "hardware", Reserved: "reserved"}[l]
}

// LaneLimits bound the concurrency and the queue of one lane.
type LaneLimits struct {
	Slots     int           // requests that are processed at the same time
	Queue     int           // requests that wait for a slot
	QueueTime time.Duration // how long a request may wait
}

// DefaultLanes returns limits far above normal load and well within a node's memory. Administrative requests may queue longer, because an operator often
// cannot use another node.
func DefaultLanes() map[Lane]LaneLimits {
	everyday := LaneLimits{Slots: 512, Queue: 512, QueueTime: 250 * time.Millisecond}
	return map[Lane]LaneLimits{Local: everyday, Cluster: everyday, Hardware: everyday, Reserved: {Slots: 128, Queue: 128, QueueTime: 2 * time.Second}}
}

// Lanes limits the number of concurrent requests in each [Lane]. It is safe for concurrent use.
type Lanes struct{ lanes [Reserved + 1]laneSemaphore }

type laneSemaphore struct {
	limits  LaneLimits
	slots   chan struct{} // has one element for each slot in use
	waiting atomic.Int64
}

// NewLanes returns lanes with these limits. A lane without limits refuses every request.
func NewLanes(limits map[Lane]LaneLimits) *Lanes {
	l := &Lanes{}
	for name, of := range limits {
		l.lanes[name].limits, l.lanes[name].slots = of, make(chan struct{}, of.Slots)
	}
	return l
}

// Acquire takes a slot, or waits for one in the order of arrival. It returns an [OverloadedError] if the queue is full or the wait
// takes too long, and the context's error if that ends first. Call Release to free the slot.
func (l *Lanes) Acquire(ctx context.Context, name Lane) error {
	lane := &l.lanes[name]
	select {
	case lane.slots <- struct{}{}:
		return nil
	default:
	}
	defer lane.waiting.Add(-1)
	if lane.waiting.Add(1) > int64(lane.limits.Queue) {
		return newOverloadedError(name.String() + " lane")
	}
	select {
	case lane.slots <- struct{}{}:
		return nil
	case <-time.After(lane.limits.QueueTime):
		return newOverloadedError(name.String() + " lane")
	case <-ctx.Done():
		return fmt.Errorf("wait in the %s lane: %w", name, context.Cause(ctx))
	}
}

// Release frees a slot that Acquire took.
func (l *Lanes) Release(name Lane) { <-l.lanes[name].slots }

// InUse returns the number of requests that are processed now.
func (l *Lanes) InUse(name Lane) int { return len(l.lanes[name].slots) }

// ErrOverloaded means that the node is overloaded and has not processed the request. Every OverloadedError wraps it.
var ErrOverloaded = problem.Public(problem.Overloaded, "the node is overloaded and has not processed the request", problem.Overriding)

// OverloadedError says which lane or pool is full and when to try again.
type OverloadedError struct {
	Full       string // such as "local lane"
	RetryAfter time.Duration
}

func (e *OverloadedError) Error() string {
	return fmt.Sprintf("%v: its %s is full; try again in %s", ErrOverloaded, e.Full, e.RetryAfter)
}

// Unwrap makes errors.Is(err, ErrOverloaded) true.
func (e *OverloadedError) Unwrap() error { return ErrOverloaded }

// newOverloadedError returns an error with a random RetryAfter of 0.5 to 1.5 s, so that refused callers do not all retry at once.
func newOverloadedError(full string) error {
	return &OverloadedError{Full: full, RetryAfter: (time.Second/2 + rand.N(time.Second)).Round(time.Millisecond)}
}

// RetryAfter returns how long a [LimitedError] or an [OverloadedError] asks the caller to wait. ok is false for other errors.
func RetryAfter(err error) (wait time.Duration, ok bool) {
	if limited, ok := errors.AsType[*LimitedError](err); ok {
		return limited.RetryAfter, true
	}
	if full, ok := errors.AsType[*OverloadedError](err); ok {
		return full.RetryAfter, true
	}
	return 0, false
}

// FormatRetryAfter returns the value of the HTTP header Retry-After: whole seconds, rounded up.
func FormatRetryAfter(wait time.Duration) string {
	return strconv.FormatInt(int64((wait+time.Second-1)/time.Second), 10)
}

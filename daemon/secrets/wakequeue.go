package secrets

import (
	"context"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/secrets/consumer"
)

const (
	// slotsPerProcessor is how many woken programs may be sending their requests. More would delay other callers.
	slotsPerProcessor = 64
	// maxSlots leaves half of the lane for linearizable requests to other callers, however many processors there are.
	maxSlots = 256
	// timePerSlot is a generous estimate of the processor time in which a program is woken, reads a secret, and waits again.
	timePerSlot = 2 * time.Millisecond
)

// wakeQueue wakes programs as fast as the node serves them. A program holds a slot until it waits again.
// A fixed rate would have to suit a busy node, and would be far too slow for an idle one.
type wakeQueue struct {
	slots  chan struct{} // has one element for each slot; a program waits in line to send one
	length atomic.Int64  // how many programs wait in line

	mu    sync.Mutex
	woken map[consumer.Key]*time.Timer // each timer frees its program's slot; guarded by mu
}

func newWakeQueue() *wakeQueue {
	slots := min(slotsPerProcessor*runtime.GOMAXPROCS(0), maxSlots)
	return &wakeQueue{slots: make(chan struct{}, slots), woken: map[consumer.Key]*time.Timer{}}
}

// acquire reports whether a program has got a slot before ctx has ended, or changes has signalled. It is freed after longest.
func (q *wakeQueue) acquire(ctx context.Context, program consumer.Key, longest time.Duration, changes <-chan struct{}) bool {
	q.length.Add(1)
	defer q.length.Add(-1)
	select {
	case q.slots <- struct{}{}:
	case <-changes:
		return false
	case <-ctx.Done():
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	var timer *time.Timer
	timer = time.AfterFunc(longest, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if q.woken[program] == timer {
			delete(q.woken, program)
		}
		<-q.slots
	})
	q.woken[program] = timer
	return true
}

// release frees a program's slot, if it has one.
func (q *wakeQueue) release(program consumer.Key) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if timer := q.woken[program]; timer != nil && timer.Stop() {
		delete(q.woken, program)
		<-q.slots
	}
}

// reportDelay returns how long a woken program should keep its report back, so that those in line get the change first.
// The reports are then spread over twice as long, because each costs a write.
func (q *wakeQueue) reportDelay() time.Duration {
	untilEmpty := time.Duration(q.length.Load()) * timePerSlot / time.Duration(runtime.GOMAXPROCS(0))
	return untilEmpty + rand.N(2*untilEmpty+1) //nolint:gosec // it is no secret
}

package gateway

import (
	"sync"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/trade"
)

// maxWaiting is how many cancellations of one identity may wait for their answers on a node, and how many other messages. Brokers do not
// answer every faulty message, and each takes room that the order path shares among all bots at an address. This is half of that room.
const maxWaiting = 256

var errTooManyWaiting = problem.Public(problem.RateLimited, "256 messages of the identity wait for the exchange's answer; try again later, or use REST")

// waitingKey names the messages that count together.
type waitingKey struct {
	by     identity.Principal
	isStop bool
}

// waitingCounts counts the messages that need an answer, until they are settled. It is safe for concurrent use.
type waitingCounts struct {
	mu     sync.Mutex
	counts map[waitingKey]int // guarded by mu
}

// CountWaiting counts a message that needs an answer, until the caller calls release. All protocols share the count.
func (e *Entry) CountWaiting(v Verified) (release func(), err error) {
	w, key := &e.path.waiting, waitingKey{v.Principal, v.Call.Effect() == trade.Stops}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.counts[key] >= maxWaiting {
		return nil, errTooManyWaiting
	}
	if w.counts == nil {
		w.counts = map[waitingKey]int{}
	}
	w.counts[key]++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.counts[key]--; w.counts[key] == 0 {
			delete(w.counts, key)
		}
	}, nil
}

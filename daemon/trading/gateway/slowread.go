package gateway

import (
	"slices"
	"time"

	"warder/daemon/core/base/identity"
)

// A slow read of the node must not hold up an exit at a broker that wants increasing nonces.
const (
	// slowRead is the time after which a bot's request overtakes a read of the node. The broker has usually checked the read's nonce by then.
	// Otherwise it refuses only the read.
	slowRead = 400 * time.Millisecond
	// sequencePause is how long the node's reads then wait after a bot's request, because bots move a stop with several requests.
	sequencePause = 100 * time.Millisecond
)

// yieldIfSlow lets bots overtake a read of the node after the time slowRead. Call the result when the read has ended.
func (t *nonceTurn) yieldIfSlow() (stop func()) {
	t.queue.isSlow.Store(false)
	timer := time.AfterFunc(slowRead, func() {
		t.queue.isSlow.Store(true)
		t.offer()
	})
	return func() { t.wasOffered = !timer.Stop() }
}

// offer ends the turn as soon as a bot waits.
func (t *nonceTurn) offer() {
	q := t.queue
	q.mu.Lock()
	q.offered = t
	isWanted := slices.ContainsFunc(q.waiting, func(other *nonceTurn) bool { return other.by != identity.Principal{} })
	q.mu.Unlock()
	if isWanted {
		t.release()
	}
}

func (t *nonceTurn) release() { t.released.Do(t.queue.release) }

package websocket

import (
	"context"
	"slices"
	"sync"
	"time"

	"warder/daemon/exchange/wsstream"
)

const (
	// Above these bounds on its waiting messages, a connection reads no further one.
	maxWaiting, maxWaitingBytes = 128, 256 << 10
	// overtakeAfter is how long each message keeps its place. So the messages of an ordinary burst are parsed only once.
	overtakeAfter = 10 * time.Millisecond
)

// turns has the bot's messages that are neither sent nor refused yet. They take their turns in the order of their arrival, with one
// exception: a cancellation passes the waiting messages unless it names one of their orders. It is safe for concurrent use.
type turns struct {
	mu      sync.Mutex // guards the fields below
	waiting []*turn
	bytes   int
}

// turn is the place of a message among the waiting ones.
type turn struct {
	size    int
	outline func() wsstream.Outline
	ended   chan struct{}
}

// add adds a turn, and returns those before it.
func (q *turns) add(t *turn) (earlier []*turn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	earlier = slices.Clone(q.waiting)
	q.waiting, q.bytes = append(q.waiting, t), q.bytes+t.size
	return earlier
}

// end lets the later messages go on. Call it once for each turn.
func (q *turns) end(t *turn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting, q.bytes = slices.DeleteFunc(q.waiting, func(other *turn) bool { return other == t }), q.bytes-t.size
	close(t.ended)
}

// awaitFewerThan waits until fewer messages wait, and they are within the bound on bytes.
func (q *turns) awaitFewerThan(count int) {
	for {
		q.mu.Lock()
		if len(q.waiting) < count && q.bytes < maxWaitingBytes {
			q.mu.Unlock()
			return
		}
		first := q.waiting[0]
		q.mu.Unlock()
		<-first.ended
	}
}

// awaitTurn waits until each earlier message has had its turn, or can be passed. Before the login, any read can be the login.
func (m *message) awaitTurn(earlier []*turn) {
	if len(earlier) == 0 {
		return
	}
	patience, cancel := context.WithTimeout(context.Background(), overtakeAfter)
	defer cancel()
	for _, other := range earlier {
		select {
		case <-other.ended:
			continue
		case <-patience.Done():
		}
		if !m.turn.outline().MayPass(other.outline) || other.outline().OnlyReads && !m.isLoggedIn.Load() {
			<-other.ended
		}
	}
}

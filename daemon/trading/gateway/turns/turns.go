// Package turns orders the messages of one WebSocket or FIX session. They take their turns in the order of their arrival, with one
// exception: a cancellation passes the waiting messages unless it names one of their orders. Each protocol says what that means for it.
package turns

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
)

// Queue has the messages that are neither sent nor refused yet. Its zero value is empty. It is safe for concurrent use.
type Queue[Message any] struct {
	mu      sync.Mutex // guards the fields below
	waiting []*Turn[Message]
	added   uint64
	bytes   int
}

// Turn is the place of a message in a queue.
type Turn[Message any] struct {
	Message Message

	queue  *Queue[Message]
	number uint64
	size   int
	ended  chan struct{}
}

// Add gives a message with a size in bytes the last place. The caller must call [Turn.End].
func (q *Queue[Message]) Add(m Message, size int) *Turn[Message] {
	q.mu.Lock()
	defer q.mu.Unlock()
	t := &Turn[Message]{Message: m, queue: q, number: q.added, size: size, ended: make(chan struct{})}
	q.waiting, q.added, q.bytes = append(q.waiting, t), q.added+1, q.bytes+size
	return t
}

// Each calls visit for the waiting messages, the earliest first. visit must not use the queue.
func (q *Queue[Message]) Each(visit func(Message)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, t := range q.waiting {
		visit(t.Message)
	}
}

// AwaitBelow waits until fewer messages and fewer bytes wait.
func (q *Queue[Message]) AwaitBelow(count, bytes int) {
	for {
		q.mu.Lock()
		if len(q.waiting) < count && q.bytes < bytes {
			q.mu.Unlock()
			return
		}
		first := q.waiting[0]
		q.mu.Unlock()
		<-first.ended
	}
}

// Await waits until each earlier message has had its turn, or can be passed. It passes none before patience has run out.
func (t *Turn[Message]) Await(patience time.Duration, mayPass func(earlier Message) bool) {
	other := t.previous()
	if other == nil {
		return
	}
	inOrder, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for ; other != nil; other = other.previous() {
		select {
		case <-other.ended:
		case <-inOrder.Done():
			if !mayPass(other.Message) {
				<-other.ended
			}
		}
	}
}

// previous returns the last waiting turn before t, or nil.
func (t *Turn[Message]) previous() *Turn[Message] {
	t.queue.mu.Lock()
	defer t.queue.mu.Unlock()
	if at, _ := t.find(); at > 0 {
		return t.queue.waiting[at-1]
	}
	return nil
}

// End lets the later messages go on. Further calls do nothing.
func (t *Turn[Message]) End() {
	q := t.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	if at, isWaiting := t.find(); isWaiting {
		q.waiting, q.bytes = slices.Delete(q.waiting, at, at+1), q.bytes-t.size
		close(t.ended)
	}
}

func (t *Turn[Message]) find() (at int, isWaiting bool) {
	return slices.BinarySearchFunc(t.queue.waiting, t.number, func(other *Turn[Message], number uint64) int { return cmp.Compare(other.number, number) })
}

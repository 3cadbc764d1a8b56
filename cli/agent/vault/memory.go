package vault

import (
	"context"
	"maps"
	"sync"
	"time"
)

// patience is how long the cluster may take, before a client gets the previous answer.
const patience = 2 * time.Second

// memory keeps the cluster's last answer to each question, for an outage. The zero value is empty.
type memory[V any] struct {
	mu      sync.Mutex
	answers map[string]*answer[V]
}

type answer[V any] struct {
	value       V
	confirmedAt time.Time   // zero if there is no value
	running     *attempt[V] // or nil
}

// attempt is a request to the cluster. Clients share it, so that only the first ones wait in an outage.
type attempt[V any] struct {
	began time.Time
	done  chan struct{} // closed when value and err are set
	value V
	err   error
}

func (a *answer[V]) isUsable(maxAge time.Duration) bool {
	return !a.confirmedAt.IsZero() && max(time.Since(a.confirmedAt), time.Since(a.confirmedAt.Round(0))) < maxAge // the monotonic clock stops during a suspend
}

// get returns the result of ask. If the cluster does not answer, it returns an earlier value that is younger than maxAge, and isOld.
// ask may outlast the call by answerTimeout, so that a slow cluster still renews the value.
func (m *memory[V]) get(ctx context.Context, key string, maxAge time.Duration, ask func(context.Context) (V, error)) (value V, isOld bool, err error) {
	m.mu.Lock()
	if m.answers == nil {
		m.answers = map[string]*answer[V]{}
	}
	if m.answers[key] == nil {
		maps.DeleteFunc(m.answers, func(_ string, a *answer[V]) bool { return a.running == nil && !a.isUsable(maxAge) })
		m.answers[key] = &answer[V]{}
	}
	known := m.answers[key]
	if known.running == nil {
		known.running = &attempt[V]{began: time.Now(), done: make(chan struct{})}
		go m.renew(context.WithoutCancel(ctx), known, known.running, ask)
	}
	running := known.running
	var impatient <-chan time.Time
	if known.isUsable(maxAge - patience) {
		impatient = time.After(patience - time.Since(running.began))
	}
	m.mu.Unlock()

	select {
	case <-running.done:
		if err = running.err; err == nil {
			return running.value, false, nil
		}
	case <-impatient:
		err = context.DeadlineExceeded
	case <-ctx.Done():
		err = ctx.Err()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if known.isUsable(maxAge) {
		return known.value, true, nil
	}
	select {
	case <-running.done: // a refusal may have come meanwhile
		return running.value, false, running.err
	default:
		return value, false, err
	}
}

// last returns the cluster's last answer, without asking again.
func (m *memory[V]) last(key string) (value V, isKnown bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if known := m.answers[key]; known != nil && !known.confirmedAt.IsZero() {
		return known.value, true
	}
	return value, false
}

func (m *memory[V]) renew(ctx context.Context, known *answer[V], running *attempt[V], ask func(context.Context) (V, error)) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	running.value, running.err = ask(ctx)
	m.mu.Lock()
	defer m.mu.Unlock()
	if known.running = nil; running.err == nil {
		known.value, known.confirmedAt = running.value, running.began
	} else if isRefusal(running.err) {
		*known = answer[V]{}
	}
	close(running.done)
}

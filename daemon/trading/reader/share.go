package reader

import (
	"context"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/trading/market"
	"warder/internal/wait"
)

const (
	// Pause is how long the reader does not repeat a shared read that has failed. Refused orders cause a read at most this often.
	Pause = 2 * time.Second
	// ownWait is how long an exit waits for an answer without which it would count as an entry.
	ownWait = 2 * time.Second
	// maxWaiting is how many callers may wait for one read. They occupy request slots that cancellations also need.
	maxWaiting = 64
)

// ErrBusy means that too many orders wait for the exchange's answer about the account.
var ErrBusy = problem.Public(problem.Overloaded, "too many orders wait for a reading of the account")

// question names a read. An urgent one has a queue of its own: it neither waits for another one, nor inherits its lack of rate limit.
type question struct {
	about    string
	isUrgent bool
}

// queue lets one caller at a time ask a question.
type queue struct {
	turn         chan struct{} // capacity 1
	waiting      int
	asked, ended time.Time // of the last read
	err          error
}

// serves reports whether the last read's result stands for a new one. A read from the future means that the clock was set back.
func (q *queue) serves(since, now time.Time) bool {
	return q.asked.After(since) && !q.asked.After(now) || q.err != nil && now.Sub(q.ended).Abs() < Pause
}

// Share calls read, unless the last read about the same thing was asked for after since, or has failed within [Pause]. Share then returns
// that read's error. Callers that arrive during a read wait for it until ctx ends; if there are too many, the error is [ErrBusy].
func (r *Reader) Share(ctx context.Context, about string, since time.Time, read func() error) error {
	answers, key := r.current(ctx), question{about, market.IsForExit(ctx)}
	r.mu.Lock()
	defer r.mu.Unlock()
	q, _ := answers.queues.Get(key)
	if q == nil {
		q = &queue{turn: make(chan struct{}, 1)}
		answers.queues.Put(key, q, keptEntries)
	}
	switch {
	case q.serves(since, r.cfg.Clock()):
		return q.err
	case ctx.Err() != nil:
		return ctx.Err()
	case q.waiting >= maxWaiting:
		return ErrBusy
	}
	q.waiting++
	defer func() { q.waiting-- }()
	if err := r.unlocked(func() error { return wait.Turn(ctx, q.turn) }); err != nil {
		return err
	}
	defer func() { <-q.turn }()
	asked := r.cfg.Clock()
	if q.serves(since, asked) {
		return q.err
	}
	err := r.unlocked(read)
	q.asked, q.ended, q.err = asked, r.cfg.Clock(), err
	return err
}

// Lasting returns the context for a shared read. Others get its result, so it ends at ctx's deadline or after longest, but not with its caller.
func Lasting(ctx context.Context, longest time.Duration) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		longest = min(longest, time.Until(deadline))
	}
	return context.WithTimeout(context.WithoutCancel(ctx), longest)
}

// unlocked releases mu while it calls wait.
func (r *Reader) unlocked(wait func() error) error {
	r.mu.Unlock()
	defer r.mu.Lock()
	return wait()
}

// askForExit is [Reader.Share] for a read that an exit waits for, and reports whether the exchange has answered. canGoOn means that the exit
// would pass with what the node knows already. With a maxAge of 0, the read is not shared.
func (r *Reader) askForExit(ctx context.Context, about string, maxAge time.Duration, canGoOn bool, read func(context.Context, Account) error) bool {
	var cancel context.CancelFunc
	if canGoOn {
		ctx, cancel = r.cfg.ExitContext(ctx)
	} else {
		ctx, cancel = context.WithTimeout(ctx, ownWait)
	}
	defer cancel()
	ask := func() error {
		ctx, cancel := Lasting(ctx, ownWait)
		defer cancel()
		opened, err := r.Open(ctx)
		if err != nil {
			return err
		}
		return read(ctx, opened.WithModesUpTo(modesLife))
	}
	if maxAge == 0 {
		return ask() == nil
	}
	return r.Share(ctx, about, r.cfg.Clock().Add(-maxAge), ask) == nil
}

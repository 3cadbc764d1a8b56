package gateway

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
)

// nonceQueues serialize requests to brokers that require increasing nonces per API key. Bots that share a credential would otherwise invalidate
// each other's requests. Only the cluster's leader sends such requests, unless [Path.maySendNonces] finds none.
//
// The leader writes its own nonces: the broker's time in milliseconds. With a nonce in a smaller unit, one bot could make the API key useless for all
// others.
type nonceQueues struct {
	mu  sync.Mutex
	all map[credential.Handle]*nonceQueue // guarded by mu
}

func newNonceQueues() *nonceQueues {
	return &nonceQueues{all: map[credential.Handle]*nonceQueue{}}
}

// nonceQueue lets the requests of one credential proceed one at a time. Its users take turns, and each sends its most important request
// first. So a bot's cancellation waits for at most one request of each user, however many are queued.
type nonceQueue struct {
	mu       sync.Mutex // guards the fields of this group
	isTaken  bool
	waiting  []*nonceTurn // in the order of arrival
	turns    uint64
	lastTurn map[identity.Principal]uint64
	offered  *nonceTurn // a turn that the next request of a bot ends

	isSlow atomic.Bool // the node's last read has taken longer than slowRead

	// Only the holder of the turn uses these fields.
	last uint64 // the last nonce
	used map[leaseNonce]time.Time
}

// nonceUser is who sends a request. The zero value is the node itself.
type nonceUser struct {
	principal identity.Principal
	lease     string // empty if the node has built the request
}

// leaseNonce identifies a request by its lease and the nonce that the bot chose, to detect replays.
type leaseNonce struct {
	lease string
	nonce uint64
}

// nonceTurn is a request's place in a queue.
type nonceTurn struct {
	queue      *nonceQueue
	by         identity.Principal
	priority   priority
	request    leaseNonce
	ready      chan struct{} // closed when a waiting request gets the turn
	began      time.Time
	previous   uint64 // the queue's last nonce before this turn
	released   sync.Once
	wasOffered bool // another request may have taken the turn
}

// nonceLife is how long a used nonce is remembered: longer than any broker's profile accepts it.
const nonceLife = 10 * time.Minute

// maxUnorderedLead is how many milliseconds a nonce that may come in any order can be ahead of the time.
const maxUnorderedLead = 4000

// waitForTurn waits until it is the request's turn, and returns the request with a nonce that the broker accepts. End the turn after the
// broker's response. A broker would execute each of a bot's nonces only once, so waitForTurn refuses to send a bot's request again.
func (s *nonceQueues) waitForTurn(ctx context.Context, of credential.Handle, by nonceUser, p priority, call broker.LeasedCall, clock func() time.Time) (broker.LeasedCall, *nonceTurn, error) {
	nonce, _ := call.Nonce()
	q := s.queueOf(of)
	turn := &nonceTurn{queue: q, by: by.principal, priority: p, request: leaseNonce{by.lease, nonce}}
	if err := q.acquire(ctx, turn); err != nil {
		return call, nil, err
	}
	if _, isReplay := q.used[turn.request]; isReplay {
		q.release()
		return call, nil, fmt.Errorf("%w: a request with the same nonce was already sent", wire.ErrMalformed)
	}
	now := uint64(clock().UnixMilli()) //nolint:gosec // after 1970
	if call.HasUnorderedNonce() && q.last > now+maxUnorderedLead {
		q.last = 0 // it is from a wrong clock, and this broker needs no higher one
	}
	turn.began, turn.previous, q.last = time.Now(), q.last, max(q.last+1, now)
	ordered, err := call.WithNonce(q.last)
	if err != nil {
		turn.end(false)
		return call, nil, err
	}
	return ordered, turn, nil
}

// maxOvertaking is by how much a bot's request may be older than one of its others that the broker has already got. It leaves room for
// the order in which the queue sends.
const maxOvertaking = 5 * time.Second

var errOvertaken = fmt.Errorf("%w: the order is stale, because the exchange has already got a request with a much later nonce", broker.ErrClock)

// isOvertaken reports whether the broker would refuse the bot's own nonce as too low, which the node's nonce would hide. The bot may have
// looked for the order meanwhile, and concluded that it is lost.
func (t *nonceTurn) isOvertaken(call broker.LeasedCall) bool {
	latest := call.TimeOfNonce(t.request.nonce).Add(maxOvertaking)
	for sent := range t.queue.used {
		if sent.lease == t.request.lease && sent.nonce > t.request.nonce && call.TimeOfNonce(sent.nonce).After(latest) {
			return true
		}
	}
	return false
}

// end passes the turn on. isSent means that the broker may have received the request.
func (t *nonceTurn) end(isSent bool) {
	if !isSent && !t.wasOffered {
		t.queue.last = t.previous
	} else if isSent && t.request.lease != "" {
		maps.DeleteFunc(t.queue.used, func(_ leaseNonce, at time.Time) bool { return t.began.Sub(at) > nonceLife })
		t.queue.used[t.request] = t.began
	}
	if t.by != (identity.Principal{}) && t.queue.isSlow.Load() {
		t.offer()
		time.AfterFunc(sequencePause, t.release)
		return
	}
	t.release()
}

func (s *nonceQueues) queueOf(of credential.Handle) *nonceQueue {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all[of] == nil {
		s.all[of] = &nonceQueue{lastTurn: map[identity.Principal]uint64{}, used: map[leaseNonce]time.Time{}}
	}
	return s.all[of]
}

// acquire waits until the request has the turn.
func (q *nonceQueue) acquire(ctx context.Context, turn *nonceTurn) error {
	q.mu.Lock()
	if !q.isTaken {
		q.giveTurnLocked(turn)
		q.mu.Unlock()
		return nil
	}
	turn.ready = make(chan struct{})
	q.waiting = append(q.waiting, turn)
	offered := q.offered
	q.mu.Unlock()
	if offered != nil && turn.by != (identity.Principal{}) {
		offered.release()
	}
	select {
	case <-turn.ready:
		return nil
	case <-ctx.Done():
	}
	q.mu.Lock()
	wasWaiting := q.removeLocked(turn)
	q.mu.Unlock()
	if !wasWaiting { // it got the turn at the same moment
		q.release()
	}
	return ctx.Err()
}

// release gives the turn to the user who has not had it for the longest time, for its most important request.
func (q *nonceQueue) release() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.isTaken = false; len(q.waiting) == 0 {
		return
	}
	next := slices.MinFunc(q.waiting, func(a, b *nonceTurn) int {
		return cmp.Or(cmp.Compare(q.lastTurn[a.by], q.lastTurn[b.by]), cmp.Compare(a.priority, b.priority))
	})
	q.removeLocked(next)
	q.giveTurnLocked(next)
	close(next.ready)
}

func (q *nonceQueue) giveTurnLocked(turn *nonceTurn) {
	q.turns++
	q.isTaken, q.lastTurn[turn.by] = true, q.turns
}

func (q *nonceQueue) removeLocked(turn *nonceTurn) (wasWaiting bool) {
	i := slices.Index(q.waiting, turn)
	if i >= 0 {
		q.waiting = slices.Delete(q.waiting, i, i+1)
	}
	return i >= 0
}

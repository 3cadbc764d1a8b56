package fix

import (
	"slices"
	"sync"
	"sync/atomic"

	"warder/daemon/exchange/fixmsg"
)

// The bounds of each lane of a queue.
const (
	maxQueued      = 1024
	maxQueuedBytes = 2 << 20
)

// queue has the bot's messages that are neither sent nor refused yet. They take their turns in the order of their arrival, with one
// exception: a cancellation passes the waiting messages unless it names one of their orders. It is safe for concurrent use.
type queue struct {
	start func(*turn) // must not wait

	mu            sync.Mutex // guards the fields below
	main, cancels lane
	names         map[string]int // how often each ID occurs in the main lane
}

// lane is a list of turns, of which the first has started.
type lane struct {
	turns []*turn
	bytes int
}

// turn is the place of a message in a queue.
type turn struct {
	received
	isConcluded atomic.Bool // the bot has its refusal, or the message is sent
	lane        *lane
	after       chan struct{} // if set, the message must first wait for this end of an earlier cancellation's turn
	ended       chan struct{}
}

// namesOrder reports whether a field has the ID of an order, list or quote. 100010 is Deribit's label.
func namesOrder(f fixmsg.Field) bool {
	return f.Tag == tagClOrdID || f.Tag == tagOrigClOrdID || f.Tag == 37 || f.Tag == 66 || f.Tag == 117 || f.Tag == 100010
}

// cancelsNamedOrders reports whether a type cancels an order, a list, or Coinbase's batch. A mass cancellation also means the waiting orders.
func cancelsNamedOrders(kind string) bool { return kind == "F" || kind == "K" || kind == "U4" }

// add adds a message, and reports false if there is no room for it.
func (q *queue) add(t *turn) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	t.lane, t.ended = &q.main, make(chan struct{})
	if cancelsNamedOrders(t.Type()) && !slices.ContainsFunc(t.Message, func(f fixmsg.Field) bool { return namesOrder(f) && q.names[f.Value] > 0 }) {
		t.lane = &q.cancels
	} else if n := len(q.cancels.turns); n > 0 {
		t.after = q.cancels.turns[n-1].ended
	}
	if len(t.lane.turns) >= maxQueued || t.lane.bytes+t.size > maxQueuedBytes {
		return false
	}
	t.lane.turns = append(t.lane.turns, t)
	q.count(t, 1)
	if len(t.lane.turns) == 1 {
		q.start(t)
	}
	return true
}

// endTurn starts the next message of the lane. Call it once for each message that has started.
func (q *queue) endTurn(t *turn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	close(t.ended)
	q.count(t, -1)
	if t.lane.turns = slices.Delete(t.lane.turns, 0, 1); len(t.lane.turns) > 0 {
		q.start(t.lane.turns[0])
	}
}

// lastBefore lowers a number of the bot to that before its first message that still waits.
func (q *queue) lastBefore(number uint32) uint32 {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, turns := range [][]*turn{q.main.turns, q.cancels.turns} {
		if at := slices.IndexFunc(turns, func(t *turn) bool { return !t.isConcluded.Load() }); at >= 0 {
			number = min(number, turns[at].number-1)
		}
	}
	return number
}

func (q *queue) count(t *turn, change int) {
	if t.lane.bytes += change * t.size; t.lane != &q.main {
		return
	}
	if q.names == nil {
		q.names = map[string]int{}
	}
	for _, f := range t.Message {
		if !namesOrder(f) {
			continue
		}
		if q.names[f.Value] += change; q.names[f.Value] == 0 {
			delete(q.names, f.Value)
		}
	}
}

package fix

import (
	"slices"
	"sync/atomic"

	"warder/daemon/exchange/fixmsg"
	"warder/daemon/trading/gateway/turns"
)

// The bounds of a session's waiting messages. The cancellations that pass them have as much room again.
const (
	maxQueued      = 1024
	maxQueuedBytes = 2 << 20
)

// queued is a message of the bot that is neither sent nor refused yet.
type queued struct {
	received
	passes      bool        // it cancels no waiting order, so it waits only for other such cancellations
	isConcluded atomic.Bool // the bot has its refusal, or the message is sent
}

// namesOrder reports whether a field has the ID of an order, list or quote. 100010 is Deribit's label.
func namesOrder(f fixmsg.Field) bool {
	return f.Tag == tagClOrdID || f.Tag == tagOrigClOrdID || f.Tag == 37 || f.Tag == 66 || f.Tag == 117 || f.Tag == 100010
}

// cancelsNamedOrders reports whether a type cancels an order, a list, or Coinbase's batch. A mass cancellation also means the waiting orders.
func cancelsNamedOrders(kind string) bool { return kind == "F" || kind == "K" || kind == "U4" }

// enqueue returns the message's turn, or nil if there is no room for it.
func (s *session) enqueue(m received) *turns.Turn[*queued] {
	next := &queued{received: m, passes: cancelsNamedOrders(m.Type()) && !s.namesWaitingOrder(m)}
	count, bytes := 1, m.size
	s.queue.Each(func(other *queued) {
		if other.passes == next.passes {
			count, bytes = count+1, bytes+other.size
		}
	})
	if count > maxQueued || bytes > maxQueuedBytes {
		return nil
	}
	return s.queue.Add(next, m.size)
}

func (s *session) namesWaitingOrder(m received) (found bool) {
	names := map[string]bool{}
	for _, f := range m.Message {
		if namesOrder(f) {
			names[f.Value] = true
		}
	}
	s.queue.Each(func(other *queued) {
		found = found || !other.passes && slices.ContainsFunc(other.Message, func(f fixmsg.Field) bool { return namesOrder(f) && names[f.Value] })
	})
	return found
}

// lastBeforeWaiting lowers a number of the bot to that before its first message that still waits.
func (s *session) lastBeforeWaiting(number uint32) uint32 {
	s.queue.Each(func(m *queued) {
		if !m.isConcluded.Load() {
			number = min(number, m.number-1)
		}
	})
	return number
}

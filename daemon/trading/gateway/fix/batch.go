package fix

import (
	"slices"
	"sync"

	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/fixsession"
	"warder/daemon/trading/gateway"
)

// refusedOrders has Warder's refusals of single orders in lists that it has sent. Each waits for its place among the exchange's reports.
// It is safe for concurrent use.
type refusedOrders struct {
	mu      sync.Mutex
	waiting []refusedOrder // guarded by mu
}

type refusedOrder struct {
	list     *fixsession.Request
	next     string // the ClOrdID of the next order that was sent, or ""
	order    fixmsg.Message
	text     string
	mayRetry bool
}

// refusalsOf returns the refusals of a list's orders. parts can be nil.
func refusalsOf(parts *gateway.RefusedParts, list *fixsession.Request) (all []refusedOrder) {
	if parts == nil {
		return nil
	}
	refusals, next := parts.Refusals, ""
	for place, part := range slices.Backward(parts.Parts) {
		order := fixmsg.AppendFields(nil, part.JSON(), 0)
		last := len(refusals) - 1
		if last < 0 || refusals[last].Place != place {
			next = order.Get(tagClOrdID)
			continue
		}
		all, refusals = append(all, refusedOrder{list, next, order, refusals[last].Message, refusals[last].MayRetry}), refusals[:last]
	}
	slices.Reverse(all)
	return all
}

func (r *refusedOrders) add(orders []refusedOrder) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting = append(r.waiting, orders...)
}

// take removes and returns the refusals that are due.
func (r *refusedOrders) take(isDue func(refusedOrder) bool) (due []refusedOrder) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting = slices.DeleteFunc(r.waiting, func(o refusedOrder) bool {
		if !isDue(o) {
			return false
		}
		due = append(due, o)
		return true
	})
	return due
}

// NoteRefusedParts implements [gateway.PartsNoter].
func (m *message) NoteRefusedParts(parts *gateway.RefusedParts) { m.refusedParts = parts }

// refuseBefore sends the refusals that come before the report about an order. answered is the list that this report completes, or nil.
func (s *session) refuseBefore(id string, answered *fixsession.Request) {
	s.refuseEach(s.refused.take(func(o refusedOrder) bool { return o.next != "" && (o.next == id || o.list == answered) }))
}

// refuseRest sends the remaining refusals of a list, for which no report will follow.
func (s *session) refuseRest(list *fixsession.Request) {
	s.refuseEach(s.refused.take(func(o refusedOrder) bool { return o.list == list }))
}

func (s *session) refuseEach(orders []refusedOrder) {
	for _, o := range orders {
		s.refuse(o.order, o.text, o.mayRetry)
	}
}

package fixsession

import (
	"strings"
	"sync"

	"warder/daemon/core/storage/cache"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/wire"
)

const (
	tagOrderID, tagOrdStatus, tagOrigClOrdID = 37, 39, 41
	// maxStates is for how many orders a session certainly remembers the status.
	maxStates = 1024
)

// orderState is what the broker has last reported about an order.
type orderState struct{ id, status string }

// states has the states of a session's latest orders. It is safe for concurrent use.
type states struct {
	mu        sync.Mutex
	byID      cache.Generations[string, orderState] // guarded by mu, like idsByName
	idsByName cache.Generations[string, string]     // by ClOrdID
}

// note notes an ExecutionReport.
func (s *states) note(report fixmsg.Message) {
	id, name, status := report.Get(tagOrderID), report.Get(fixmsg.TagClOrdID), report.Get(tagOrdStatus)
	if id == "" || len(status) != 1 || max(len(id), len(name)) > wire.MaxIdentifier {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	id = strings.Clone(id) // a value keeps its whole message in memory
	s.byID.Put(id, orderState{id, strings.Clone(status)}, maxStates)
	s.idsByName.Put(strings.Clone(name), id, maxStates)
}

// find returns the state of the order that a cancellation or a change names. A rejection can be about another order with the same name,
// so the state is then unknown.
func (s *states) find(request fixmsg.Message) (state orderState, isKnown bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := request.Get(tagOrderID)
	if name := request.Get(tagOrigClOrdID); id == "" && name != "" {
		id, _ = s.idsByName.Get(name)
	}
	state, isKnown = s.byID.Get(id)
	return state, isKnown && state.status != "8"
}

// statesStatus reports whether a refusal is an OrderCancelReject with OrdStatus (39), which is that of the order, and not of the request.
func statesStatus(r fixmsg.Refusal) bool {
	return strings.HasPrefix(r.Once, "35=9 ") && strings.Contains(r.Once, " 39=")
}

func (o orderState) writeInto(reject fixmsg.Message) {
	for i, f := range reject {
		switch f.Tag {
		case tagOrderID:
			reject[i].Value = o.id
		case tagOrdStatus:
			reject[i].Value = o.status
		}
	}
}

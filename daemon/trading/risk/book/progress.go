package book

import (
	"cmp"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// State is the stage of an order's life. Only the transitions in this file change it:
//
//	Sent    → Open     by TakeAnswer, or name
//	Sent    → Unknown  by lose
//	Unknown → Open     by name, or describe
//	Open    → Unknown  by acceptCancellation
//	Open    → Ended    by end
//	Open    → Open     by succeed, under another ID
//
// An order in Open or Ended has an ID, and one in Sent has none. Its fills never fall while it keeps its ID.
type State int

// The states of an order.
const (
	Sent    State = iota // on its way, and the exchange has not answered yet
	Open                 // the exchange has named it, and it can still be filled
	Unknown              // its answer was lost, or the answer to its cancellation has not stated its fills
	Ended                // nothing more can be filled; it stays in the book only until its fees are read
)

// progress is the stored form of an order's [State], and what Warder has asked about the order.
type progress struct {
	Lost time.Time `json:"lost,omitzero"` // when the book learned that the order has no answer
	// IsGone means that the exchange has accepted the cancellation, or does not list the order. It may have been filled before.
	IsGone   bool `json:"gone,omitempty"`
	HasEnded bool `json:"in_doubt,omitempty"` // the stored name is that of release 0.3.0
	// FeesUnknown means that the exchange has stated fills without their fees.
	FeesUnknown bool `json:"fees_unknown,omitempty"`
	// Cancelled is when a cancellation was sent that the exchange has accepted. Its lists can show the order as open until its lag has passed.
	Cancelled time.Time `json:"cancelled,omitzero"`
	// Others is the part of the balance that belonged to no bot before the answer was lost, or nil.
	Others *money.Amount `json:"others,omitempty"`

	Seen  time.Time `json:"seen,omitzero"`  // when the exchange last described the order
	Asked time.Time `json:"asked,omitzero"` // when a node last looked it up; orders take turns if there are many
}

// State returns the order's state.
func (o *Order) State() State {
	switch {
	case o.HasEnded:
		return Ended
	case o.ID != "" && !o.IsGone:
		return Open
	case o.ID == "" && o.IsOwnSale && o.Lost.IsZero():
		return Sent
	}
	return Unknown
}

// Reply is what the answer to an order's request says about its identity.
type Reply struct {
	ID, SecondID, BatchID string
	NeedsProof            bool
}

// TakeAnswer names an order by its answer. One ID does not say what a pair has sold, so a pair needs both.
func (o *Order) TakeAnswer(r Reply, now time.Time) {
	o.ID, o.BatchID, o.NeedsProof = "", r.BatchID, r.NeedsProof
	if o.HasTwoIDs {
		o.SecondID = r.SecondID
	}
	if r.ID != "" && (!o.HasTwoIDs || o.SecondID != "") {
		o.ID, o.Seen = r.ID, now
	}
	o.HasRefund = o.HasRefund && o.ID+o.BatchID != ""
}

// lose makes the order one that Warder must search for.
func (o *Order) lose(now time.Time, others *money.Amount) {
	o.ID, o.SecondID, o.Lost, o.Others = "", "", now, others
}

// noteSearch notes whether the lists have lacked a lost order at a time.
func (o *Order) noteSearch(isAbsent bool, at time.Time) {
	o.IsGone = isAbsent && o.State() == Unknown && at.Sub(o.Lost) >= timing.Tick
}

// name gives the order the ID under which the exchange lists it.
func (o *Order) name(id, list string) { o.ID, o.List = id, cmp.Or(list, o.List) }

// describe takes the exchange's word for a named order, unless that is older than what the order knows.
func (o *Order) describe(state *trade.ListedOrder, now time.Time) (isCurrent bool) {
	if state.Filled.Less(o.Filled) || o.State() == Ended && !state.Ended {
		return false
	}
	o.progress = progress{Seen: later(o.Seen, now), Asked: o.Asked, Cancelled: o.Cancelled, FeesUnknown: state.FeesUnknown && state.Filled.Sign() > 0}
	return true
}

// acceptCancellation notes that an open sale is gone, with unknown fills. Without an ID, a cancellation means only the orders before it.
func (o *Order) acceptCancellation(c *trade.Cancellation) {
	if o.IsOwnSale && o.State() == Open && (c.ID != "" || !o.Seen.After(c.Sent)) {
		o.IsGone, o.Cancelled = true, c.Sent
	}
}

// end shrinks the order to what it has filled.
func (o *Order) end(filled money.Amount) { o.Qty, o.HasEnded = filled, true }

// succeed follows the rest under the ID of a pair's second order, or of the order that a stop has placed. Nobody has seen that one yet.
func (o *Order) succeed(id, list string, lastSeen time.Time) {
	o.name(id, list)
	o.Qty, o.Value, o.fills, o.Seen = o.unfilled(), rest(o.Value, o.Cost), fills{}, cmp.Or(lastSeen, o.Seen)
}

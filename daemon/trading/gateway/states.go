package gateway

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
)

// readAnswer notes what the exchange's answer says about orders, before the bot gets it. sent is when the request was sent.
func (o *order) readAnswer(ctx context.Context, response *Response, sent time.Time) {
	s, status, body := &o.settlement, response.Status, response.Body
	switch o.signed.Class {
	case broker.ClassTrade:
		s.Placement = o.signed.Placement(status, body)
		s.OrderID = cmp.Or(s.OrderID, o.profile.OrderIDInHeader(status, response.Header))
		s.BatchIDs, s.Stated = o.call.BatchIDs(body), o.call.States(status, body)
		s.IsBatch = len(o.call.Orders()) > 1
		// Profiles derive the status of a message from codes that a bot can provoke, such as Kraken's for a deadline that has passed.
		s.IsAnswered = o.request.Message != nil || status < http.StatusInternalServerError && status != http.StatusRequestTimeout
	case broker.ClassCancel:
		s.Cancelled = o.call.Cancelled(status, body)
		if s.Cancelled == nil {
			s.Stated = o.call.States(status, body)
		}
		for _, gone := range o.call.Cancellations(status, body) {
			gone.Sent = sent
			s.Gone = append(s.Gone, gone)
		}
	case broker.ClassRead:
		o.noteListedStates(ctx, response)
	default:
	}
}

// noteListedStates passes the orders in the answer to a bot's read on to the ledger. A read reserves nothing, so it has no settlement.
func (o *order) noteListedStates(ctx context.Context, response *Response) {
	if o.entry == o.own || len(response.Body) == 0 || !o.cfg.Risk.Rules.CountsAccount(o.credential) {
		return
	}
	e := o.accountEnvironment()
	if states := o.call.ListedStates(e, o.symbolLookup(ctx, o.profile, e), response.Status, response.Body); len(states) > 0 {
		o.cfg.Risk.Accounts.Ledger().NoteStates(o.credential, states...)
	}
}

// NoteStates passes the orders that the exchange has reported on the connection on to the ledger. It calls read only if a limit needs them.
// It is safe for concurrent use.
func (s *Session) NoteStates(read func() []trade.ListedOrder) {
	if !s.path.cfg.Risk.Rules.CountsAccount(s.Credential) {
		return
	}
	if states := read(); len(states) > 0 {
		s.path.cfg.Risk.Accounts.Ledger().NoteStates(s.Credential, states...)
	}
}

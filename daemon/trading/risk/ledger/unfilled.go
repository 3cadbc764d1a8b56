package ledger

import (
	"maps"
	"slices"

	"warder/daemon/exchange/money"
)

// refund waits for the end of a spot order that this node has sent.
type refund struct {
	number uint64 // of the order's settlement
	report func(unfilled money.Amount)
}

// OnUnfilled makes this node call report when the record shows that a spot order has ended, with the part of its value that was not spent.
// report must not block. Call OnUnfilled before [Ticket.Settle], and only with the feature [version.ExitLeeway].
func (t *Ticket) OnUnfilled(report func(unfilled money.Amount)) { t.onUnfilled = report }

// noteUnfilled tells an ended order's sender what the order has not spent.
func (e *endedOrders) noteUnfilled(o *order) {
	if unfilled := rest(o.Value, o.Cost); o.HasRefund && unfilled.Sign() > 0 && (o.Filled.IsZero() || !o.Cost.IsZero()) {
		last := &e.Orders[len(e.Orders)-1]
		last.Key, last.Unfilled = o.Key, unfilled
	}
}

// payRefunds reports the orders that have left the record. The caller holds mu.
func (b *book) payRefunds(r *record) {
	own := r.Nodes[b.process]
	if len(b.refunds) == 0 || own == nil {
		return
	}
	for _, ended := range r.Ended.Orders {
		if waiting, exists := b.refunds[ended.Key]; exists {
			waiting.report(ended.Unfilled)
			delete(b.refunds, ended.Key)
		}
	}
	maps.DeleteFunc(b.refunds, func(key string, waiting refund) bool {
		hasKey := func(o *order) bool { return o.Key == key }
		return waiting.number <= own.Published && !slices.ContainsFunc(r.Orders, hasKey) && len(r.creditOrders(hasKey)) == 0
	})
}

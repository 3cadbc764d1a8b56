package gateway

import (
	"slices"
	"strings"

	"warder/api/verify"
	"warder/daemon/core/requests/access"
)

// changes returns what Warder has changed in each order that it sends. An unchanged order has an empty text.
func (o *order) changes() (texts []string) {
	if o.batch == nil {
		return o.unchanged.ChangesTo(o.call.Call, 0)
	}
	for _, p := range o.batch.where((*part).isSent) {
		texts = append(texts, o.unchanged.ChangesTo(p.call.Call, p.place)...)
	}
	return texts
}

// noteChanges adds to the audit record what Warder has changed in the request: the parameters of its orders, and which orders of a batch
// it sends. The change of an order in a batch stands beside that order.
func (o *order) noteChanges(decision access.Decision) {
	if o.batch == nil && o.call.Call == o.unchanged {
		return
	}
	orders, changes := o.call.Orders(), o.changes()
	isBatch := o.batch != nil || len(orders) > 1
	if isBatch && len(changes) == len(orders) {
		decision.NoteParts(describeOrders(orders, changes))
		return
	}
	if isBatch {
		decision.NoteParts(describeOrders(orders, nil))
	}
	text := strings.Join(slices.DeleteFunc(changes, func(change string) bool { return change == "" }), "; ")
	parts, _ := verify.EncodeFreeText(verify.NoteChanged, text) // the record keeps the beginning of a longer text
	for name, part := range parts {
		decision.Note(name, part)
	}
}

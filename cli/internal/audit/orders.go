package audit

import (
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
)

// Order is an order, or another request to an exchange. A node records its decision first, and then the outcome.
type Order struct {
	Decision *warderv1.AuditRecord
	Outcome  *warderv1.AuditRecord // nil if it is not known yet, and for refused requests and reads
}

// IsRefused reports whether Warder has refused the order with its decision.
func (o *Order) IsRefused() bool { return o.Decision.GetDecision() == warderv1.Decision_DECISION_DENY }

// IsRead reports whether the request only reads. The answer to a read is not recorded.
func (o *Order) IsRead() bool { return Attribute(o.Decision, "class") == "read" }

// IsComplete reports whether there will be no further record about the order.
func (o *Order) IsComplete() bool { return o.Outcome != nil || o.IsRefused() || o.IsRead() }

// Result returns the word of [Result], or "sent" for a read.
func (o *Order) Result() string {
	switch {
	case o.IsRefused():
		return "refused"
	case o.IsRead():
		return "sent"
	}
	return Result(o.Outcome)
}

// OrderJoiner joins the two audit records of each order. Its zero value is ready to use.
type OrderJoiner struct {
	unanswered map[string][]*Order // by keyOf, oldest first
}

// Add returns the order that a record belongs to. The record is an outcome if the order has one. Add returns nil for an outcome whose
// decision it does not know.
func (j *OrderJoiner) Add(r *warderv1.AuditRecord) *Order {
	key, isOutcome := keyOf(r)
	open := j.unanswered[key]
	if !isOutcome {
		o := &Order{Decision: r}
		if !o.IsComplete() {
			j.keep(key, append(open, o))
		}
		return o
	}
	if len(open) == 0 {
		return nil
	}
	o := open[len(open)-1]
	o.Outcome = r
	j.keep(key, open[:len(open)-1])
	return o
}

// ForgetBefore stops waiting for the outcomes of the orders that were decided before a time.
func (j *OrderJoiner) ForgetBefore(t time.Time) {
	for key, open := range j.unanswered {
		j.keep(key, slices.DeleteFunc(open, func(o *Order) bool { return o.Decision.GetTime().AsTime().Before(t) }))
	}
}

func (j *OrderJoiner) keep(key string, open []*Order) {
	if j.unanswered == nil {
		j.unanswered = map[string][]*Order{}
	}
	if j.unanswered[key] = open; len(open) == 0 {
		delete(j.unanswered, key)
	}
}

// keyOf returns what the two records of an order have in common. The orders that a node sends to close positions have no request ID of
// their own, so their outcome belongs to the last equal order.
func keyOf(r *warderv1.AuditRecord) (key string, isOutcome bool) {
	if r.GetAction() != CloseAction {
		return r.GetRequestId(), strings.HasSuffix(r.GetMethod(), OutcomeMethod)
	}
	parts := []string{r.GetNodeId(), output.Resource(r.GetResource()), r.GetBrokerPath(), ClosingStepText(r)}
	return strings.Join(parts, "\n"), Attribute(r, "outcome") != ""
}

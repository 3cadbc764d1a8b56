package gateway

import (
	"context"
	"slices"

	protocol "warder/api/gateway"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/trading/risk"
	"warder/internal/slicesx"
)

// RefusedParts are the orders of a batch that Warder has refused. The protocol tells the bot of each, in the exchange's form.
type RefusedParts struct {
	*broker.Batch
	Refusals []broker.PartRefusal // sorted by their places
}

// AnswerForAll returns the whole answer if all parts are refused and the profile has its form. Otherwise it returns nil. r can be nil.
func (r *RefusedParts) AnswerForAll() []byte {
	if r == nil || len(r.Refusals) < len(r.Parts) {
		return nil
	}
	return r.RefusalOfAll(r.Refusals)
}

func (o *order) refusalOf(p *part) broker.PartRefusal {
	result := o.refused(p.refusal)
	return broker.PartRefusal{Place: p.place, Message: result.Message, MayRetry: result.Outcome == protocol.Unsent}
}

func (o *order) refusedParts() *RefusedParts {
	return &RefusedParts{Batch: o.batch.Batch, Refusals: slicesx.Map(o.batch.where((*part).isRefused), o.refusalOf)}
}

// refusedByLimits is [order.refused] for a request of which the limits have admitted nothing. A batch that another attempt or node could
// send is refused as a whole, so that the agent and the bot see that.
func (o *order) refusedByLimits(err error) Result {
	result := o.refused(err)
	if o.batch != nil && result.Outcome == protocol.Refused && len(o.batch.where((*part).isSent)) == 0 {
		result.RefusedParts = o.refusedParts()
	}
	return result
}

// group is some parts of a batch, as a request of their own.
type group struct {
	*order
	parts []*part
}

// groups returns the exits and the entries among some parts of the batch.
func (o *order) groups(ctx context.Context, are func(*part) bool) (groups []group) {
	for _, isExit := range []bool{true, false} {
		parts := o.batch.where(are, func(p *part) bool { return p.isExit() == isExit })
		calls := slicesx.Map(parts, func(p *part) broker.LeasedCall { return p.call })
		if len(calls) == 0 {
			continue
		}
		call, err := o.batch.Join(calls, o.symbols(ctx))
		if err != nil { // each part is a valid request, so the first can stand for all
			call, parts = calls[0], parts[:1]
		}
		groups = append(groups, group{o.orderFor(call), parts})
	}
	return groups
}

// concludeBatch adds the refused parts of a granted batch to the audit log, and to the result if the others were sent.
func (o *order) concludeBatch(ctx context.Context, result *Result) {
	if !o.batch.hasRefusal() {
		return
	}
	o.batch.sent, o.batch.refused = o.groups(ctx, (*part).isSent), o.groups(ctx, (*part).isRefused)
	for _, g := range o.batch.refused {
		var target access.Target
		addFacts(&target, g.call.Call)
		target.PartNotes = describeOrders(g.call.Orders(), nil)
		cause := g.parts[0].refusal
		if err := o.grant.RecordRefusedParts(ctx, target, risk.Summarize(risk.Reservation{}, cause), cause); err != nil {
			o.cfg.Logger.Error("cannot write the refused orders of a batch to the audit log", "request", o.request.ID, "error", err)
		}
	}
	if o.settlement.IsSent {
		result.RefusedParts = o.refusedParts()
	}
	if result.Outcome == protocol.Answered {
		result.Reason = o.refused(o.batch.refused[0].parts[0].refusal).Reason
	}
}

// observeParts observes each group of a batch that was refused in part.
func (o *order) observeParts(result *Result) {
	ids, next := map[*part][]string{}, o.settlement.BatchIDs
	for _, p := range o.batch.where((*part).isSent) {
		count := min(len(next), max(1, len(p.call.Orders())))
		ids[p], next = next[:count], next[count:]
	}
	for _, g := range o.batch.sent {
		g.settlement.BatchIDs = nil
		for _, p := range g.parts {
			g.settlement.BatchIDs = append(g.settlement.BatchIDs, ids[p]...)
		}
		if len(g.settlement.BatchIDs) > 0 {
			g.settlement.OrderID = g.settlement.BatchIDs[0]
		}
		g.isInDoubt = slices.ContainsFunc(g.parts, func(p *part) bool { return p.reservation.IsInDoubt() })
		g.observe(result)
	}
	for _, g := range o.batch.refused {
		g.settlement, g.verdict, g.isInDoubt = risk.Settlement{}, "", false
		g.observe(new(g.refused(g.parts[0].refusal)))
	}
}

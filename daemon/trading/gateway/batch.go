package gateway

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"warder/api/verify"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/ledger"
)

var errHoldsUpExit = problem.Public(problem.RateLimited, "the entry would have to wait, and an exit of its batch must not; send the entry again")

// batch is a request about whose parts the limits decide one by one.
type batch struct {
	*broker.Batch
	parts []*part // in the request's order
	// sent and refused are set at the end, if the batch was granted and some parts were refused.
	sent, refused []group
}

// part is one order of a batch, with its own stops.
type part struct {
	place       int
	call        broker.LeasedCall // as it is sent
	reservation risk.Reservation
	refusal     error
}

func (p *part) isSent() bool    { return p.refusal == nil }
func (p *part) isRefused() bool { return p.refusal != nil }

// isExit reports whether the limits have admitted the part as an exit or a cancellation, or whether it seems to be one.
func (p *part) isExit() bool {
	return purposeOf(p.call.Call) == ToExit || p.isSent() && !p.reservation.NeedsQuorum()
}

// where returns the parts for which all conditions hold.
func (b *batch) where(conditions ...func(*part) bool) []*part {
	return slices.DeleteFunc(slices.Clone(b.parts), func(p *part) bool {
		return slices.ContainsFunc(conditions, func(holds func(*part) bool) bool { return !holds(p) })
	})
}

// hasExit reports whether an exit is sent. b can be nil.
func (b *batch) hasExit() bool { return b != nil && len(b.where((*part).isSent, (*part).isExit)) > 0 }

// hasRefusal reports whether a part is refused. b can be nil.
func (b *batch) hasRefusal() bool { return b != nil && slices.ContainsFunc(b.parts, (*part).isRefused) }

// admit asks the trading limits, and sets the call and the reservation for what they admit. It returns an error if that is nothing.
func (o *order) admit(ctx context.Context, caller access.Caller) (err error) {
	if o.testsFor != (identity.Principal{}) {
		return o.cfg.Risk.Admission.CheckTestOrder(ctx, o.riskRequest(caller, o.call.Call), o.testsFor)
	}
	if o.call.LacksClientID() && o.cfg.Risk.Rules.CountsAccount(o.credential) {
		o.call = o.call.WithClientIDs(o.symbols(ctx))
	}
	split := o.call.Split(o.symbols(ctx))
	if split == nil {
		o.reservation, err = o.reserve(ctx, caller)
		return err
	}
	b := &batch{Batch: split}
	for i, call := range split.Parts {
		b.parts = append(b.parts, &part{place: i, call: call})
	}
	exits := b.where(func(p *part) bool { return o.mayExit(ctx, caller, p.call) })
	tooLate := errHoldsUpExit
	if len(exits) == 0 { // most batches fit, and then their entries wait together
		o.reservation, err = o.reserve(ctx, caller)
		if !errors.Is(err, risk.ErrLimit) && !errors.Is(err, risk.ErrHalted) || ctx.Err() != nil {
			return err
		}
		tooLate = err
	}
	o.batch = b
	o.reserveParts(ctx, caller, exits, tooLate)
	return o.recheckHalts(ctx)
}

// mayExit reports whether the limits could admit a part as an exit, as far as the node knows without asking.
func (o *order) mayExit(ctx context.Context, caller access.Caller, call broker.LeasedCall) bool {
	if purposeOf(call.Call) == ToExit || slices.ContainsFunc(call.Orders(), func(f trade.OrderFacts) bool { return f.Amends }) {
		return true
	}
	request, _ := o.orderFor(call).requestWithFlag(ctx, caller)
	return o.cfg.Risk.Admission.MayBeUnmarkedExit(&request)
}

// orderFor returns a copy of the order for some parts of its batch.
func (o *order) orderFor(call broker.LeasedCall) *order {
	one := *o
	one.call, one.batch, one.charge = call, nil, o.cfg.Brokers.budgets.chargeFor(o.credential, call.Call)
	if one.charge.priority <= exitPriority {
		one.noRoom = nil
	}
	return &one
}

// reserveParts asks for the exits first. The other parts then get only the time that an exit may wait; tooLate refuses those that need more.
// If no exit passes, they may wait as long as any entry.
func (o *order) reserveParts(ctx context.Context, caller access.Caller, exits []*part, tooLate error) {
	ctx, began := ledger.WithExitDeadline(ctx), time.Now()
	reserve := func(ctx context.Context, p *part) {
		one := o.orderFor(p.call)
		one.batchBegan = began
		if one.call.Class() != o.call.Class() && !o.permits(caller, one.call.Call) {
			p.refusal = access.ErrDenied
			return
		}
		p.reservation, p.refusal = one.reserve(ctx, caller)
		p.call = one.call
		if o.isForLeader(o.call) && p.isSent() && p.reservation.NeedsQuorum() { // exits may pass without a leader
			p.reservation.Settle(o.cfg.Clock(), risk.Settlement{})
			p.refusal = o.notLeaderError(ctx)
		}
	}
	for _, p := range exits {
		reserve(ctx, p)
	}
	brief, cancel := ledger.ExitContext(ctx)
	defer cancel()
	mayWait := len(exits) > 0 && !slices.ContainsFunc(exits, (*part).isSent)
	for _, p := range o.batch.where(func(p *part) bool { return !slices.Contains(exits, p) }) {
		if mayWait {
			reserve(ctx, p)
			mayWait = p.isSent() // the others need not wait again for what has failed
			continue
		}
		reserve(brief, p)
		if errors.Is(p.refusal, context.DeadlineExceeded) {
			p.refusal = tooLate
		}
	}
}

// recheckHalts returns an error if trading was halted after the reservation. Of a batch, it takes out the parts that a halt stops.
func (o *order) recheckHalts(ctx context.Context) error {
	b := o.batch
	if b == nil {
		return o.reservation.Recheck(ctx)
	}
	var calls []broker.LeasedCall
	var trades []risk.Reservation
	for _, p := range b.where((*part).isSent) {
		p.refusal = p.reservation.Recheck(ctx)
		if p.isRefused() {
			p.reservation.Settle(o.cfg.Clock(), risk.Settlement{})
			continue
		}
		calls = append(calls, p.call)
		if !cancels(p.call.Call) {
			trades = append(trades, p.reservation)
		}
	}
	o.reservation = risk.Reservation{}
	if len(trades) > 0 {
		o.reservation = risk.Join(trades)
	}
	if len(calls) == 0 {
		return o.decisiveRefusal()
	}
	joined, err := b.Join(calls, o.symbols(ctx))
	if err != nil {
		return err
	}
	o.call, o.charge = joined, o.cfg.Brokers.budgets.chargeFor(o.credential, joined.Call)
	if b.hasExit() {
		o.charge.priority = min(o.charge.priority, exitPriority)
	}
	return nil
}

// decisiveRefusal returns the refusal that stands for a batch of which nothing is sent. The bot must learn that another attempt or node can
// help, and the owner that an exit is blocked.
func (o *order) decisiveRefusal() error {
	b := o.batch
	mayRetry := func(p *part) bool { return o.refusalOf(p).MayRetry }
	return slices.Concat(b.where((*part).isExit, mayRetry), b.where((*part).isExit), b.where(mayRetry), b.parts)[0].refusal
}

// noteAdmitted notes what the limits have admitted, also for the audit record.
func (o *order) noteAdmitted(decision access.Decision) {
	if value, counts := o.reservation.Turnover(); counts {
		decision.Note(verify.NoteTurnover, value.String())
	}
	o.isInDoubt, o.needsQuorum = o.reservation.IsInDoubt(), o.reservation.NeedsQuorum()
	o.noteChanges(decision)
	if o.batch == nil {
		noteObservation(decision, o.reservation.Observation())
		return
	}
	var all risk.Observation
	for _, p := range o.batch.where((*part).isSent) {
		seen := p.reservation.Observation()
		all = risk.Observation{
			WouldRefuse: cmp.Or(all.WouldRefuse, seen.WouldRefuse), OtherCurrency: cmp.Or(all.OtherCurrency, seen.OtherCurrency),
			Value: all.Value.Add(seen.Value), Position: money.Max(all.Position, seen.Position.Add(all.Value)), Loss: money.Max(all.Loss, seen.Loss),
		}
	}
	noteObservation(decision, all)
}

// settle ends the reservations of all that the limits have admitted.
func (o *order) settle() {
	settlement, now := o.settlement, o.cfg.Clock()
	if o.batch != nil {
		for _, p := range o.batch.where((*part).isSent, func(p *part) bool { return cancels(p.call.Call) }) {
			p.reservation.Settle(now, risk.Settlement{IsSent: settlement.IsSent})
			settlement.Placement, settlement.BatchIDs = trade.Placement{}, nil // the ID of a cancelled order must not pass for that of a new one
		}
	}
	o.reservation.Settle(now, settlement)
}

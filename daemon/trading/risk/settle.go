package risk

import (
	"slices"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
)

// Settlement says what became of a request.
type Settlement = ledger.Settlement

// Settle ends the reservation. Call it exactly once. A request that was certainly not sent gives back what it has used.
func (r Reservation) Settle(now time.Time, s Settlement) {
	if r.admission != nil {
		r.admission.settle(now, s)
	}
}

// outcome is one order of a request, with the part of the settlement that is certainly about it.
type outcome struct {
	*order
	answer Settlement
}

func (o outcome) mayBePlaced() bool { return o.answer.IsSent && !o.answer.Rejected }

// settle passes each order's outcome to all that remember orders, and then the settlement to all that count requests.
func (a *admission) settle(now time.Time, s Settlement) {
	for i := range a.orders {
		o := a.outcomeOf(i, s)
		a.settleTurnover(o) // before the ledger, which can correct the turnover at once
		a.settleGate(o)
		a.settleLedger(o)
		a.settleReader(o)
		a.settleTraded(o)
		a.accounts.exits.settle(o)
	}
	if !s.IsSent {
		release(a.spent)
		return
	}
	a.settleResting(now, s)
	a.noteOtherOrders(s)
	a.countSent(now, s)
}

func (a *admission) outcomeOf(index int, s Settlement) outcome {
	o := outcome{&a.orders[index], s}
	if len(a.orders) > 1 { // the answer describes only the first order for certain
		o.answer.Placement = trade.Placement{}
	}
	if index >= len(s.BatchIDs) {
		return o
	}
	o.answer.BatchIDs = s.BatchIDs[index : index+1]
	if o.isRestingEntry() && !slices.Contains(s.BatchIDs, "") { // all are accepted, so a reading will show which are open
		o.answer.OrderID, o.answer.BatchIDs = s.BatchIDs[index], nil
	}
	return o
}

// isRestingEntry reports whether the order is a new futures entry that can stay open.
func (o *order) isRestingEntry() bool {
	isEntry := o.Kind == trade.Futures && o.Effect == trade.Increases
	return isEntry && !o.AtMarket && !o.Amends
}

// settleTurnover corrects the turnover by what an entry has cost, as far as the answer states that. The ledger reports the rest later.
func (a *admission) settleTurnover(o outcome) {
	if o.Effect != trade.Increases {
		return
	}
	correct, countsFills := refund(o.spent), a.countsFills()
	if countsFills && o.answer.Rejected {
		correct(o.turnover())
	}
	excess := money.Max(o.Notional, book.StatedCost(o.answer.Order)).Sub(o.Notional)
	if !excess.IsZero() {
		correct(excess.Neg())
	}
	if countsFills || (o.AtMarket && len(o.spent) > 0) {
		for _, t := range o.tickets {
			t.OnCost(func(unfilled money.Amount) { correct(unfilled.Add(excess)) }, countsFills)
		}
	}
}

func (a *admission) settleGate(o outcome) {
	if o.giveBack != nil && !o.mayBePlaced() {
		o.giveBack(o.answer.IsSent)
	}
}

func (a *admission) settleLedger(o outcome) {
	for _, t := range o.tickets {
		t.Settle(o.answer)
	}
	if o.mayBePlaced() && o.answer.OrderID != "" && o.cancelledID() != "" {
		a.accounts.ledger.NoteGone(a.request.Credential, trade.Cancellation{Symbol: o.Symbol, ID: o.cancelledID()})
	}
}

func (a *admission) settleReader(o outcome) {
	reader := a.accounts.Reader(a.request.Credential)
	if o.mayBePlaced() {
		reader.NoteSent(&o.OrderFacts, o.answer.OrderID, o.answer.Order)
		reader.NoteStop(a.request.Principal, &o.OrderFacts, o.answer.OrderID)
	}
	if o.answer.OrderID != "" && a.endsPostponement(o.order) {
		reader.ForgetPostponed(&o.OrderFacts)
	}
	if o.answer.IsSent && o.ChangesAccountMode {
		reader.ForgetModes()
	}
}

// endsPostponement reports whether an accepted order shows that the bot no longer waits to get rid of a position.
func (a *admission) endsPostponement(o *order) bool {
	if o.Kind != trade.Futures || o.Trigger != "" {
		return false
	}
	opensFromFlat := o.Effect == trade.Increases && a.accounts.listedAgainst(&a.request, &o.OrderFacts).IsZero()
	return a.request.isReversal || isAtMarket(&o.OrderFacts) || opensFromFlat
}

// settleTraded notes the symbols in which a halt must look for orders.
func (a *admission) settleTraded(o outcome) {
	if o.mayBePlaced() && a.request.Class == broker.ClassTrade && o.Effect != trade.Setting {
		a.accounts.noteTraded(a.request.Credential, traded{o.Symbol, o.Kind})
	}
}

func (a *admission) settleResting(now time.Time, s Settlement) {
	if a.countsFills() {
		a.followResting(now, s)
	} else if a.counts.Cancels > 0 {
		a.quotas.resting.noteCancellation(a.request.Credential, s.Cancelled)
	}
}

// noteOtherOrders tells the ledger what the answer says about orders that have no ticket, such as a cancelled one.
func (a *admission) noteOtherOrders(s Settlement) {
	of := a.request.Credential
	a.accounts.ledger.NoteStates(of, s.Stated...)
	if s.Cancelled != nil {
		a.accounts.ledger.NoteStates(of, *s.Cancelled)
	} else if len(s.Gone) > 0 {
		a.accounts.ledger.NoteGone(of, s.Gone...)
	}
	isUncounted := len(a.limits) > 0 && len(a.spent) == 0
	if a.counts.Cancels > 0 || isUncounted {
		a.accounts.ledger.NoteChange(of)
	}
}

// countSent counts a request for the ratio of cancellations, and confirms its part of the open exposure.
func (a *admission) countSent(now time.Time, s Settlement) {
	for _, l := range a.limits {
		if !l.MaxCancelRatio.IsZero() {
			a.quotas.cancels.add(l.limitScope(), a.counts, now)
		}
	}
	if s.OrderID != "" {
		for _, spent := range a.spent {
			spent.confirm(now)
		}
	}
}

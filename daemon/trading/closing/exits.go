package closing

import (
	"cmp"
	"slices"

	"warder/daemon/core/identity"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

// LostStop is a position that may be open without a stop, because closing has cancelled it.
type LostStop struct {
	Credential credential.Handle
	Owner      identity.Principal // zero if no single bot is known
	Symbol     string
	// IsRetried means that the node keeps trying to put the stop back. If that fails, it reports the position again.
	IsRetried bool
}

// exits follows the cancelled orders that would have closed a position.
type exits struct {
	unnamed []account.Open // no note says yet whether they are back
	// hadStop means that one of them may have been a stop. isProtected means that a stop is back, or that the closing order is still open.
	hadStop, isProtected, isRetried bool
}

func (e *exits) noteCancelled(orders ...account.Open) {
	e.unnamed, e.hadStop = append(e.unnamed, orders...), e.hadStop || slices.ContainsFunc(orders, account.Open.MayBeStop)
}

// noteStop says whether a cancelled stop is back.
func (e *exits) noteStop(i *Item, stop account.Open, err error) {
	e.unnamed = filter(e.unnamed, func(o account.Open) bool { return !o.Is(stop) })
	at := cmp.Or(stop.Trigger, "a trailing price")
	if err != nil {
		i.notef("THE STOP AT %s IS NOT BACK: %v", at, err)
		return
	}
	e.isProtected = true
	i.notef("the stop at %s is back, as a new order", at)
}

// reportExits names the exits that a remaining position has lost. If it has lost its stop, the owner gets an alert too: nobody reads the
// result of a loss limit.
func (r *run) reportExits(i *Item, e *exits) {
	if r.DryRun || i.Outcome != Failed && i.Outcome != InDoubt {
		return
	}
	for _, o := range e.unnamed {
		i.notef("THE ORDER %s IS CANCELLED, AND NOT BACK: %s", o.ID, describe(o))
	}
	if e.hadStop && !e.isProtected {
		r.reportLostStop(i, e.isRetried)
	}
}

func (r *run) reportLostStop(i *Item, isRetried bool) {
	r.cfg.Report(LostStop{Credential: r.Credential, Owner: cmp.Or(i.Owner, r.Scope.Identity), Symbol: i.Symbol, IsRetried: isRetried})
}

// describe returns what an operator needs to place an order again.
func describe(o account.Open) string {
	if !o.IsRead {
		return "see it in the exchange's history"
	}
	text := o.Side + " " + o.Qty.Sub(o.Filled).String()
	if !o.Price.IsZero() {
		text += " at " + o.Price.String()
	}
	if o.MayBeStop() {
		text += ", with the trigger " + cmp.Or(o.Trigger, "trailing")
	}
	return text
}

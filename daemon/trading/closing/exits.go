package closing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

// LostStop is a position that may be open without an exit, because closing has cancelled it.
type LostStop struct {
	Credential credential.Handle  `json:"-"`
	Owner      identity.Principal `json:"owner,omitzero"` // zero if no single bot is known
	Symbol     string             `json:"symbol"`
	Orders     []string           `json:"orders"` // the exits, for people; only in a plan and at a loss halt
	// IsTakeProfit means that the position has lost only take-profit orders.
	IsTakeProfit bool `json:"-"`
	// IsRetried means that the node keeps trying to put the exit back. If that fails, it reports the position again.
	IsRetried bool `json:"-"`
	// IsUnfinished means that a plan is not finished. Without Orders, it has cancelled no exit, and Symbol can be empty.
	IsUnfinished bool `json:"-"`
}

// exitState says what has become of an exit that closing has tried to cancel.
type exitState int

const (
	gone      exitState = iota
	unknown             // the exchange has not confirmed the cancellation, or the new order
	stillOpen           // the exchange lists it, but the cancellation can still take effect
	back
	needless // the position is gone, or other orders close all of it
)

// exit is a stop or a take-profit.
type exit struct {
	account.Open
	isStop bool
	when   trade.TriggerCondition // the move of the price for which it waited
	// derivesDirection means that the exchange lets a new order wait for a rise if its trigger is above the price, and else for a fall.
	derivesDirection bool
	isTrailing       bool
	at               string // the trigger or the limit, for people

	state   exitState
	rest    money.Amount // what is still to be put back; 0 stands for the whole position
	covers  money.Amount // what is back
	err     error        // why it is not back
	isFinal bool         // no later attempt can put it back
	// wasSent means that the exchange may have accepted a new order, and newID is that order's ID if the answer had it.
	wasSent bool
	newID   string
}

func (x *exit) isMissing() bool { return x.state == gone || x.state == unknown }

// classify finds out what kind of exit an order is. last is a price at which the order was still waiting, or 0.
func (r *run) classify(ctx context.Context, o account.Open, last money.Amount) *exit {
	x := &exit{Open: o, isStop: o.MayBeStop(), when: o.TriggerWhen, at: cmp.Or(o.Trigger, o.Price.String()), rest: o.Qty.Sub(o.Filled)}
	hasDirection := func(when trade.TriggerCondition) bool { return when == trade.WhenFalls || when == trade.WhenRises }
	if trigger, isNumber := money.Parse(o.Trigger); isNumber && !hasDirection(x.when) {
		x.when = directionOf(trigger, last)
	}
	call, err := r.account.Replacement(ctx, o, cmp.Or(o.Qty, money.Int(1)))
	x.err, x.isFinal = err, err != nil
	if err == nil {
		placed := call.Orders()[0]
		_, hasFixedTrigger := money.Parse(placed.Trigger)
		x.isStop = x.isStop || placed.Trigger != ""
		x.isTrailing, x.derivesDirection = x.isStop && !hasFixedTrigger, hasFixedTrigger && !hasDirection(placed.TriggerWhen)
		if hasFixedTrigger && !x.derivesDirection {
			x.when, x.at = placed.TriggerWhen, placed.Trigger
		}
	}
	takesProfit := o.Trigger != "" && (o.Side == "sell" && x.when == trade.WhenRises || o.Side == "buy" && x.when == trade.WhenFalls)
	x.isStop = x.isStop && (x.isTrailing || !takesProfit)
	return x
}

// directionOf returns the move that takes the price from last to a trigger.
func directionOf(trigger, last money.Amount) trade.TriggerCondition {
	switch {
	case last.IsZero() || trigger == last:
		return trade.WhenUnknown
	case trigger.Less(last):
		return trade.WhenFalls
	}
	return trade.WhenRises
}

// exits follows the exits of one position from their cancellation on.
type exits struct {
	all []*exit
	// known has the position's orders from before the cancellation. open has its exits at the last review.
	known []account.Open
	open  []*exit
	// mayLackStop means that a cancelled stop may have protected more than Warder can confirm.
	mayLackStop bool
	alarm       *time.Timer
}

// longestSilence is how long a position can be without its exits before the owner is told, whatever closing still waits for.
const longestSilence = 7 * time.Second

// makeWay cancels exits. last is a price from before they were listed.
func (r *run) makeWay(ctx context.Context, i *Item, e *exits, orders []account.Open, last money.Amount) error {
	if len(orders) == 0 {
		return nil
	}
	first, planned := len(e.all), r.lostStop(i, e, false)
	for _, o := range orders {
		e.all, planned.Orders = append(e.all, r.classify(ctx, o, last)), append(planned.Orders, describe(o))
	}
	_ = r.note(ctx, planned) // closing matters more than its record
	r.armAlarm(i, e)
	left, err := r.account.Cancel(ctx, orders)
	for _, x := range e.all[first:] {
		if slices.ContainsFunc(left, x.Is) {
			x.state = unknown
		}
	}
	i.Orders += len(orders) - len(left)
	return err
}

func (r *run) armAlarm(i *Item, e *exits) {
	e.stopAlarm()
	lost := r.lostStop(i, e, true)
	e.alarm = time.AfterFunc(longestSilence, func() { r.cfg.Report(lost) })
}

func (e *exits) stopAlarm() {
	if e.alarm != nil {
		e.alarm.Stop()
	}
}

func (e *exits) has(is func(*exit) bool) bool { return slices.ContainsFunc(e.all, is) }

// lacksAny reports whether the position may be worse protected than before.
func (e *exits) lacksAny() bool { return e.mayLackStop || e.has((*exit).isMissing) }

// mayChange reports whether a later attempt can put an exit back, or may have to.
func (e *exits) mayChange() bool {
	return e.has(func(x *exit) bool { return x.state == gone && !x.isFinal || x.state == unknown || x.state == stillOpen })
}

// release notes that the position needs no exits any more.
func (e *exits) release() {
	for _, x := range e.all {
		x.state = needless
	}
}

func (r *run) lostStop(i *Item, e *exits, isRetried bool) LostStop {
	lacksStop := e.mayLackStop || e.has(func(x *exit) bool { return x.isStop && x.isMissing() })
	return LostStop{Credential: r.Credential, Owner: cmp.Or(i.Owner, r.Scope.Identity), Symbol: i.Symbol, IsTakeProfit: !lacksStop, IsRetried: isRetried}
}

// noteExits says what has become of each exit.
func (e *exits) noteExits(i *Item) {
	for _, x := range e.all {
		name, why := "the take-profit at "+x.at, x.err
		if why == nil {
			why = errors.New("the exchange has not confirmed its state")
		}
		switch {
		case x.isTrailing:
			name = "the trailing stop"
		case x.isStop && x.Trigger != "":
			name = "the stop at " + x.at
		case x.isStop:
			name = "the order " + x.ID
		}
		switch {
		case x.state == back && x.isTrailing:
			i.notef("%s is back, as a new order that trails from the present price", name)
		case x.state == back:
			i.notef("%s is back, as a new order", name)
		case x.state == stillOpen:
			i.notef("%s is still open", name)
		case x.state == unknown:
			i.notef("%s MAY NOT BE OPEN: %v", strings.ToUpper(name), why)
		case x.state == gone && !x.covers.IsZero():
			i.notef("%s COVERS ONLY %s: %v", strings.ToUpper(name), x.covers, why)
		case x.state == gone && x.isStop && !x.isFinal:
			i.notef("%s IS NOT BACK: %v", strings.ToUpper(name), why)
		case x.state == gone:
			i.notef("THE ORDER %s IS CANCELLED, AND NOT BACK: %s: %v", x.ID, describe(x.Open), why)
		}
	}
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

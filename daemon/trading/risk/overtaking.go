package risk

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
)

// A reversal counts only with the part that exceeds the position. An exit that reaches the exchange first takes that position away, and
// then the whole reversal is an entry. So a node remembers the exits that it has just admitted, and announces them to the others.

var errOvertaken = fmt.Errorf("%w: an exit has closed the position that the order was to reverse; try again", ErrLimit)

// recentExits are the futures exits without a trigger that a reversal's view of the position can lack.
type recentExits struct {
	mu  sync.Mutex
	all []*recentExit // guarded by mu
}

type recentExit struct {
	of       credential.Handle
	order    trade.OrderFacts
	answered time.Time // zero until the exit is settled; guarded by recentExits.mu
}

// note remembers the exits of an admitted request.
func (e *recentExits) note(a *admission) {
	for i := range a.orders {
		o := &a.orders[i]
		if o.Kind != trade.Futures || o.Effect != trade.Reduces || o.Trigger != "" {
			continue
		}
		isOld := func(old *recentExit) bool { return !old.answered.IsZero() && time.Since(old.answered) > timing.Idle }
		o.recent = &recentExit{of: a.request.Credential, order: o.OrderFacts}
		e.mu.Lock()
		e.all = append(slices.DeleteFunc(e.all, isOld), o.recent)
		e.mu.Unlock()
		if slices.ContainsFunc(a.limits, (*Limit).limitsPositions) {
			a.accounts.ledger.AnnounceExit(a.request.Credential, o.Symbol)
		}
	}
}

// settle notes the end of an exit's request, and forgets an exit that was certainly not placed.
func (e *recentExits) settle(o outcome) {
	if o.recent == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	o.recent.answered = time.Now()
	if !o.mayBePlaced() {
		e.all = slices.DeleteFunc(e.all, func(other *recentExit) bool { return other == o.recent })
	}
}

// leftOf returns how much of a position is certainly left for a reversal, after the exits that had no answer when it arrived.
func (e *recentExits) leftOf(position money.Amount, reversal *Request) money.Amount {
	o := &reversal.Orders[0]
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, exit := range e.all {
		isSamePosition := exit.of == reversal.Credential && exit.order.Side != trade.OppositeSide(o.Side) && exit.mayBeIn(o.Symbol)
		isUnseen := exit.answered.IsZero() || exit.answered.After(reversal.Arrived)
		if isSamePosition && isUnseen {
			position = position.Sub(cmp.Or(exit.order.Qty, position)) // without a quantity, it closes all
		}
	}
	return money.Max(position, money.Amount{})
}

func (e *recentExit) mayBeIn(name string) bool {
	return e.order.Symbol == "" || book.IsSamePair(e.order.Symbol, name)
}

// leftForReversal returns how much of the listed position is certainly left. An exit of another node may have closed all of it.
func (a *Accounts) leftForReversal(r *Request) money.Amount {
	if a.ledger.HasExitSince(r.bookAtArrival, r.Credential, r.Orders[0].Symbol) {
		return money.Amount{}
	}
	return a.exits.leftOf(r.listed, r)
}

// checkNotOvertaken refuses a reversal if exits have passed since it was counted. The bot's next attempt counts anew.
func (a *admission) checkNotOvertaken() error {
	r := &a.request
	if !r.closes.IsZero() && a.accounts.leftForReversal(r).Less(r.closes) {
		return PassingError{errOvertaken}
	}
	return nil
}

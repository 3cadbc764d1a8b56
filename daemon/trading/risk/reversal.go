package risk

import (
	"context"
	"errors"
	"fmt"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
)

// spreadShare is a divisor: an order within 1/spreadShare of the last price is likely to rest. One that crosses the spread is filled, or
// rejected if it is post-only.
const spreadShare = 2000

const closeFirst = "an order with attached stops cannot be cut to an exit, so close the position first, and then enter with the stops"

// KeptPositionError refuses or postpones a reversal. Until its next order, the bot keeps a position that it wants to close.
type KeptPositionError struct{ error }

func (e KeptPositionError) Unwrap() error { return e.error }

// keepsPosition reports whether a refused order would have closed a position at once, if it had no attached stops.
func (s *formSearch) keepsPosition(ctx context.Context) bool {
	isByRule := errors.Is(s.whyNoEntry, ErrLimit) || errors.Is(s.whyNoEntry, ErrHalted)
	if !s.isAllOrNone || !isByRule {
		return false
	}
	return s.accounts.toClose(&s.request, &s.request.Orders[0], true).Sign() > 0 && s.fillsAtOnce(ctx)
}

// exceedsPosition reports whether there is a position, and the order is larger even if all open entries have been filled unseen.
func (s *formSearch) exceedsPosition() bool {
	o := &s.request.Orders[0]
	return s.accounts.toClose(&s.request, o, true).Sign() > 0 && s.mostToClose().Less(o.Qty)
}

// mostToClose returns the position that the order would close if all open entries had been filled unseen.
func (s *formSearch) mostToClose() money.Amount {
	o := &s.request.Orders[0]
	return s.accounts.toClose(&s.request, o, true).Add(s.accounts.ledger.Known(s.request.Credential).Ordered(o, trade.OppositeSide(o.Side)))
}

// fillsAtOnce reports whether the request is one order that cannot rest. Only such an order can count as a reversal: while it rests,
// an exit could close the position first.
func (s *formSearch) fillsAtOnce(ctx context.Context) bool {
	o := &s.request.Orders[0]
	isPlain := len(s.request.Orders) == 1 && o.Trigger == "" && !o.IsHedged
	if !isPlain || o.Market == nil {
		return false
	}
	if isAtMarket(o) {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Brief) // the first attempt has waited for the price
	defer cancel()
	last, err := s.accounts.Price(ctx, s.request.Credential, o.Market, o.Symbol)
	beyond := o.Price.Sub(last)
	if o.Side == book.Sell {
		beyond = beyond.Neg()
	}
	return err == nil && !beyond.Less(last.Div(money.Int(spreadShare), money.Up))
}

// confirmedQty returns the size of the position that the request closes before it opens the other side, or 0. That part is no entry.
// If the book has a position that the exchange does not list yet, it asks again until ctx ends.
func (s *formSearch) confirmedQty(ctx context.Context) (none money.Amount) {
	if !s.fillsAtOnce(ctx) {
		return none
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Undecided)
	defer cancel()
	o, of := &s.request.Orders[0], s.request.Credential
	for {
		listed, err := s.accounts.Reader(of).ReadPositions(ctx, o.Symbol)
		if err != nil {
			return none
		}
		s.isFresh = true
		if len(listed) == 1 && reverses(o, listed[0]) {
			return listed[0].Qty
		}
		isInBook := !s.accounts.ledger.Known(of).ToClose(o, none, true).IsZero()
		isExpected := s.position == reversedPosition && isInBook && s.exceedsPosition()
		if !isExpected || s.refusal == hopeless || wait.Sleep(ctx, timing.Brief) != nil {
			return none
		}
	}
}

// reverses reports whether an order closes a one-way position, and opens one on the other side.
func reverses(o *trade.OrderFacts, held trade.Position) bool {
	if o.MarginMode != "" && o.MarginMode != held.MarginMode { // at OKX, each margin mode has a position of its own
		return false
	}
	return held.Side != o.Side && !held.IsHedged && held.Qty.Less(o.Qty)
}

// checkNewPosition returns the refusal of an order that could wait for the exchange, but whose new position breaks a limit by itself.
func (s *formSearch) checkNewPosition(ctx context.Context) error {
	couldWait := s.position == reversedPosition || s.position == exitedPosition
	if !couldWait || s.refusal == barred {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Brief) // the attempt has waited for the price
	defer cancel()
	r := s.request
	r.closes = s.mostToClose()
	a := s.admitter.newAdmission(r)
	a.orders, a.limits = r.orders(), s.rules.last().limitsFor(&r)
	if _, err := a.checkOrders(ctx, s.admitter.clock()); err != nil {
		if s.kindOfRefusal(err) == overLimit {
			return err
		}
		return nil
	}
	o := &a.orders[0]
	opens := o.opening(o.ExpectedValue())
	for _, b := range positionBounds(a.limits, o.Symbol, o.Kind, o.Side) {
		if b.Max.Less(opens) {
			return b.limit.exceededError("%s: at most %s, and the request alone would open %s", b.name, b.Max, opens)
		}
	}
	return nil
}

// giveUpEntry notes that no answer of the exchange lets the order pass as an entry. The attempt's own refusal says more, if it was certain.
func (s *formSearch) giveUpEntry(why error) {
	if s.refusal == uncertain {
		s.whyNoEntry = why
	}
	s.refusal = hopeless
}

// mayFitSoon reports whether a limit may have refused a new position only because the exchange is slow or late.
func (s *formSearch) mayFitSoon(attempt context.Context, tried form, confirmed money.Amount) bool {
	switch {
	case s.refusal == barred, tried != asReversal && tried != asNewPosition:
		return false
	case tried == asReversal && confirmed.IsZero(), attempt.Err() != nil:
		return true
	}
	return s.refusal == noRoom && s.accounts.ledger.Known(s.request.Credential).HasUnshownFill()
}

// postpone tells the bot to try again. Once it has been told so for long enough, the order must at least close the position.
func (s *formSearch) postpone() error {
	since := s.accounts.Reader(s.request.Credential).NotePostponed(&s.request.Orders[0], s.arrived)
	switch {
	case s.admitter.clock().Sub(since).Abs() >= timing.Postponement:
		s.whyNoEntry = errUnchecked
		return errNextForm
	case s.position == exitedPosition:
		const text = "%w: a position has just been closed, and Warder cannot confirm yet that the new one fits; try again within %s"
		return PassingError{fmt.Errorf(text, ErrLimit, timing.Postponement)}
	}
	outlook := fmt.Sprintf("after %s, it only closes", timing.Postponement)
	if s.isAllOrNone {
		outlook = closeFirst
	}
	const text = "%w: it reverses a position, and Warder cannot confirm yet that the new one fits; try again; %s"
	return KeptPositionError{PassingError{fmt.Errorf(text, ErrLimit, outlook)}}
}

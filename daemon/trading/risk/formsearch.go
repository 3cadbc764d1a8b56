package risk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
)

var (
	errNextForm  = errors.New("the request does not pass in this form")
	errUnchecked = fmt.Errorf("%w: Warder could not check it as an entry in time", ErrLimit)
	errExpiring  = fmt.Errorf("%w, before the exchange would refuse its timestamp; try again", errUnchecked)
)

func isTimeout(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errExpiring)
}

// formSearch tries one request in the forms of its situation. It does the waiting, and asks the exchange.
type formSearch struct {
	situation
	admitter *Admitter
	rules    *Rulebook
	accounts *Accounts
	request  Request
	arrived  time.Time

	whyNoEntry  error // the last refusal as an entry
	isFresh     bool  // the exchange has listed the positions since the request arrived, or just before
	isNoExit    bool  // see [Accounts.onlyOpens]
	isAllOrNone bool  // the order may close a position, but its attached stops rule out the flag for exits
}

// reserveEntryOrExit admits a request in the first form that passes. If none does, it returns the refusal as an entry.
func (d *Admitter) reserveEntryOrExit(ctx context.Context, r Request) (Reservation, error) {
	s := d.newFormSearch(ctx, r)
	for f := s.formAfter(noForm); f != noForm; f = s.formAfter(f) {
		if reserved, err := s.try(ctx, f); !errors.Is(err, errNextForm) {
			return reserved, err
		}
	}
	if s.isNoExit {
		return Reservation{}, NothingToCloseError{s.whyNoEntry}
	}
	if s.keepsPosition(ctx) {
		return Reservation{}, KeptPositionError{fmt.Errorf("%w; %s", s.whyNoEntry, closeFirst)}
	}
	return Reservation{}, s.whyNoEntry
}

func (d *Admitter) newFormSearch(ctx context.Context, r Request) *formSearch {
	s := &formSearch{admitter: d, rules: d.rules, accounts: d.accounts, request: r, arrived: d.clock(), whyNoEntry: r.EntryRefusal}
	if r.EntryRefusal != nil {
		s.refusal = barred
	}
	if !d.MayBeUnmarkedExit(&r) {
		s.isAllOrNone = len(r.Orders) == 1 && len(r.Orders[0].Attached) > 0 && d.accounts.isOnClosingSide(&r)
		if !s.isAllOrNone {
			return s
		}
	}
	s.request.isUrgent, s.request.bookAtArrival = true, d.accounts.ledger.Book(r.Credential)
	// a true entry may wait for the whole reading
	if d.accounts.lacksReading(r.Credential) && !d.accounts.closesPositions(&r, s.refresher(ctx)) {
		s.request.isUrgent = false
		return s
	}
	s.position = coveringPosition
	s.request.isUrgent = slices.ContainsFunc(r.Orders, func(o trade.OrderFacts) bool {
		// A limit order on the side of the position can wait like any entry.
		return isAtMarket(&o) || o.Trigger != "" || !d.accounts.Reader(r.Credential).Lists(o.Symbol, o.Side)
	})
	return s
}

// refresher returns a function that reads the positions in a symbol, and reports whether the exchange has answered.
func (s *formSearch) refresher(ctx context.Context) func(name string) bool {
	return func(name string) bool {
		r := &s.request
		ctx, cancel := r.whileValid(ctx, timing.Sending/2)
		defer cancel()
		return len(r.Profile.Account.Positions) > 0 && s.accounts.Reader(r.Credential).RefreshPositions(ctx, name, r.isUrgent)
	}
}

// try returns errNextForm if the search goes on.
func (s *formSearch) try(ctx context.Context, f form) (Reservation, error) {
	switch f {
	case asPostponed:
		return Reservation{}, s.postpone()
	case asAmendedExit:
		if !s.accounts.findAmendedExits(ctx, &s.request) {
			return Reservation{}, errNextForm
		}
		return s.admitter.reserve(ctx, s.request)
	case asExit:
		return s.tryExit(ctx)
	default:
		return s.tryEntry(ctx, f)
	}
}

func (s *formSearch) tryEntry(ctx context.Context, f form) (Reservation, error) {
	r := s.request
	r.skipsReading, r.isUrgent = f == asKnownEntry, r.isUrgent && f != asNewPosition && f != asLateEntry
	r.isReversal = s.position == reversedPosition
	limited, cancel := s.entryContext(ctx, f)
	defer cancel()
	if f == asReversal {
		r.listed = s.confirmedQty(limited)
		r.closes = s.accounts.leftForReversal(&r)
		if s.position == reversedPosition { // the exchange may have listed a larger position
			s.reviewPosition(ctx, f)
		}
		if r.closes.IsZero() && s.position == coveringPosition { // that is the last attempt again
			s.wasHurried = s.wasHurried || limited.Err() != nil
			return Reservation{}, errNextForm
		}
	}
	reserved, err := s.admitter.reserve(limited, r)
	if err == nil || ctx.Err() != nil {
		return reserved, err
	}
	s.whyNoEntry, s.refusal = err, s.kindOfRefusal(err)
	if s.position != noPosition {
		s.reviewPosition(ctx, f)
	}
	if why := s.checkNewPosition(ctx); why != nil {
		s.giveUpEntry(why)
	} else if s.mayFitSoon(limited, f, r.closes) {
		s.refusal = uncertain
	}
	_, isUsedUp := errors.AsType[UsedUpError](err)
	s.wasHurried = limited.Err() != nil || (s.request.isUrgent && isUsedUp)
	return Reservation{}, errNextForm
}

// entryContext limits the time in which a request can pass as an entry.
func (s *formSearch) entryContext(ctx context.Context, f form) (context.Context, context.CancelFunc) {
	isAlone := s.request.Began.IsZero() // in a batch, exits wait with it
	switch {
	case f == asLateEntry:
	case s.refusal == hopeless:
		return ledger.ExitContext(ctx)
	case f == asNewPosition, s.position == closedPosition, s.position == reversedPosition && isAlone:
		return context.WithTimeout(ctx, timing.Undecided-s.admitter.clock().Sub(s.arrived))
	case s.request.isUrgent:
		return ledger.ExitContext(ctx)
	}
	return ctx, func() {}
}

func (s *formSearch) kindOfRefusal(err error) entryRefusal {
	_, lacksRoom := errors.AsType[noRoomError](err)
	switch {
	case s.rules.outage.IsSeparated():
		return barred
	case lacksRoom:
		return noRoom
	case isTimeout(err), errors.Is(err, errOvertaken), errors.Is(err, book.ErrUnread), errors.Is(err, market.ErrUnknown):
		return uncertain
	case errors.Is(err, ErrLimit):
		return overLimit
	}
	return barred
}

// reviewPosition compares the order with the position, which can have changed during an attempt. It asks the exchange once, if the
// order has no room, and is a stop or seems to have nothing to close.
func (s *formSearch) reviewPosition(ctx context.Context, tried form) {
	o := &s.request.Orders[0]
	mayAsk := tried == asKnownEntry && s.refusal == noRoom && len(s.request.Orders) == 1
	if mayAsk && !s.hasExited() && s.needsPositions() {
		s.isFresh = s.refresher(ctx)(o.Symbol)
	}
	_, entered := s.accounts.ledger.Known(s.request.Credential).LastEntryAgainst(o, false)
	// Late positions can mislead the book about what an entry has closed. So the attempt of a possible exit comes first, with its reading.
	mayConclude := tried != asKnownEntry || entered.IsZero()
	switch held := s.accounts.toClose(&s.request, o, false); {
	case mayConclude && s.hasExited():
		s.position = exitedPosition
	case s.exceedsPosition() && s.fillsAtOnce(ctx):
		s.position = reversedPosition
	case held.IsZero() && s.isFresh:
		s.position, s.request.isUrgent = closedPosition, s.request.isUrgent && !s.isClosedByBook()
	case held.Sign() > 0 && held.Less(o.Qty):
		s.position = smallerPosition
	default:
		s.position = coveringPosition
	}
}

func (s *formSearch) needsPositions() bool {
	return s.request.Orders[0].Trigger != "" || s.isClosedByBook()
}

// hasExited reports whether the exchange has confirmed that the order has nothing to close: by its positions, or by the fills since.
// A stop never counts as such an order, because a position would be unprotected while the bot tries again.
func (s *formSearch) hasExited() bool {
	o, known := &s.request.Orders[0], s.accounts.ledger.Known(s.request.Credential)
	isAlone := len(s.request.Orders) == 1 && s.request.Began.IsZero()
	if !isAlone || o.Trigger != "" || !s.rules.followsPosition(&s.request, o) {
		return false
	}
	if slices.Contains(known.Hedged, book.SizeKey(o.Symbol, o.Kind)) { // an entry on one side closes nothing on the other
		return false
	}
	left := s.accounts.toClose(&s.request, o, false).Add(known.Ordered(o, trade.OppositeSide(o.Side)))
	isListed := s.isFresh || known.Reading.Began.After(s.arrived)
	isStated := (known.HasStatedFill(o) || s.isWaitingForRoom()) && known.IsConfirmed(o)
	return left.IsZero() && (isListed || isStated)
}

// isWaitingForRoom reports whether the order has been taken for a new position, in this attempt or when the bot was told to try again.
// A reading can have taken the fills out of the book since.
func (s *formSearch) isWaitingForRoom() bool {
	since := s.accounts.Reader(s.request.Credential).PostponedSince(&s.request.Orders[0])
	return s.position == exitedPosition || s.arrived.Sub(since) < timing.Postponement
}

// isClosedByBook reports whether the book has neither a position that the order could close, nor an open entry for one.
func (s *formSearch) isClosedByBook() bool {
	o, known := &s.request.Orders[0], s.accounts.ledger.Known(s.request.Credential)
	held := known.MayClose(o, money.Amount{}, false, s.accounts.Reader(s.request.Credential).LastUnnamedExit(o.Symbol))
	return held.Add(known.Ordered(o, trade.OppositeSide(o.Side))).IsZero()
}

func (s *formSearch) tryExit(ctx context.Context) (Reservation, error) {
	exit, mayClose := s.accounts.withExitFlag(s.request, s.refresher(ctx))
	if !mayClose {
		return Reservation{}, errNextForm
	}
	if s.isNoExit = s.accounts.onlyOpens(ctx, &s.request, s.arrived, s.refresher(ctx)); s.isNoExit {
		return Reservation{}, errNextForm
	}
	s.accounts.findAmendedExits(ctx, &exit)
	exit.whyFlagged, exit.tooLarge = s.whyNoEntry, s.accounts.findTooLarge(&s.request, s.arrived)
	exit.isReversal = s.position == reversedPosition
	reserved, err := s.admitter.reserve(ctx, exit)
	_, isPassing := errors.AsType[PassingError](err)
	if err == nil || isPassing {
		return reserved, err
	}
	return Reservation{}, errNextForm
}

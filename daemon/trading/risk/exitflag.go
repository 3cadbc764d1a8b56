package risk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
)

var errFlagInVain = errors.New("the order would be an entry also with the flag for exits")

// NothingToCloseError is the refusal of an order that looks like an unmarked exit, although a new reading proves it to be an entry.
type NothingToCloseError struct{ error }

func (e NothingToCloseError) Unwrap() error { return e.error }

// findTooLarge returns an order that may do more than close a position, or nil. A stop and a take-profit can each close the whole
// position, so other orders matter only if they are larger than it, or may have closed it before an order without a trigger arrived.
func (a *Accounts) findTooLarge(r *Request, arrived time.Time) *trade.OrderFacts {
	known, states := a.ledger.Known(r.Credential), a.ledger.LookedUpSince(r.Credential, arrived)
	for _, o := range r.Orders {
		held, ordered := known.ToClose(&o, a.listedAgainst(r, &o), true), known.Ordered(&o, o.Side)
		if known.HasStatedFill(&o) { // the positions are late, and can show any earlier trade
			held = money.Min(held, known.ToClose(&o, money.Amount{}, true))
		}
		least := held
		if o.Trigger == "" {
			least = held.Sub(known.MayHaveFilled(&o, arrived, states))
		}
		isTooLarge := least.Less(o.Qty) || (!o.AtMarket && held.Less(ordered))
		if o.Kind == trade.Futures && isUnmarked(o) && isTooLarge {
			return &o
		}
	}
	return nil
}

// toClose is [book.Book.MayClose] with all that this node knows.
func (a *Accounts) toClose(r *Request, o *trade.OrderFacts, presumes bool) money.Amount {
	return a.ledger.Known(r.Credential).MayClose(o, a.listedAgainst(r, o), presumes, a.Reader(r.Credential).LastUnnamedExit(o.Symbol))
}

// listedAgainst returns the position that an order would close, by the exchange's last answer.
func (a *Accounts) listedAgainst(r *Request, o *trade.OrderFacts) money.Amount {
	return a.Reader(r.Credential).Listed(o.Symbol, trade.OppositeSide(o.Side))
}

// Cut returns why a request could only close a position although the bot has asked for more, or nil.
func (r Reservation) Cut(s *Settlement) error {
	if !r.NeedsExitFlag() || !s.IsSent || r.admission.orders[0].Kind != trade.Futures {
		return nil
	}
	o, why := cmp.Or(r.admission.request.tooLarge, &r.admission.orders[0].OrderFacts), r.admission.request.whyFlagged
	if !r.isCut(o, s) {
		return nil
	}
	if isTimeout(why) {
		why = errUnchecked
	}
	return fmt.Errorf("the order to %s %s %s can only close the position: %w", o.Side, o.Qty, o.Symbol, why)
}

// isCut believes the exchange's answer if it states the size that was accepted or filled. An exchange rejects an exit without a position.
func (r Reservation) isCut(o *trade.OrderFacts, s *Settlement) bool {
	if state := s.Order; state != nil && len(r.admission.orders) == 1 {
		isTrimmed := !state.Qty.IsZero() && state.Qty.Less(o.Qty)
		if isTrimmed || (state.Ended && o.AtMarket) {
			return state.Filled.Less(o.Qty)
		}
	}
	return s.Rejected || r.admission.request.tooLarge != nil
}

// lacksReading reports whether an entry would have to wait for a reading of the account.
func (a *Accounts) lacksReading(of credential.Handle) bool {
	needs := a.rules.last().needs[of]
	return needs != nil && a.ledger.Book(of).AdmitsEntries(&needs.Rules, a.clock()) != nil
}

// MayBeUnmarkedExit reports whether a futures request could pass with the broker's flag for exits, as far as the node knows without asking.
func (d *Admitter) MayBeUnmarkedExit(r *Request) bool {
	if !d.accounts.isOnClosingSide(r) {
		return false
	}
	_, isPermitted := r.WithExitFlag()
	return isPermitted
}

// isOnClosingSide reports whether a request has new, unmarked futures orders, and each of them may have a position to close.
func (a *Accounts) isOnClosingSide(r *Request) bool {
	if r.WithExitFlag == nil || r.skipsObserving {
		return false
	}
	isNew := r.Orders[0].Kind == trade.Futures && !r.Orders[0].Amends
	return isNew && slices.ContainsFunc(r.Orders, isUnmarked) && a.closesPositions(r, func(string) bool { return false })
}

// withExitFlag returns the request with the broker's flag for exits, if each futures order is on the closing side of a position. The broker
// trims or refuses an order that is larger, so the flagged order does only a part of what the bot means.
func (a *Accounts) withExitFlag(r Request, refresh func(name string) bool) (exit Request, ok bool) {
	if r.WithExitFlag == nil || !slices.ContainsFunc(r.Orders, isUnmarked) {
		return r, false
	}
	exit, ok = r.WithExitFlag()
	exit.hasExitFlag, exit.skipsObserving, exit.EntryRefusal = true, r.skipsObserving, r.EntryRefusal
	exit.Arrived = r.Arrived
	return exit, ok && !slices.ContainsFunc(exit.Orders, isUnmarked) && a.closesPositions(&r, refresh)
}

// isUnmarked reports whether nothing in an order says that it is an exit, or that it takes the place of one.
func isUnmarked(o trade.OrderFacts) bool {
	return o.Effect != trade.Reduces && o.ReducesInMode == "" && o.AmendedID == "" && o.Replaces == ""
}

// isAtMarket reports whether an order takes the market's price. Some exchanges need a limit price for that too.
func isAtMarket(o *trade.OrderFacts) bool { return o.AtMarket || o.PriceIsSlippage }

// closesPositions reports whether each unmarked futures order with a side has a position to reduce. refresh reports whether the node knows a
// symbol's present position.
func (a *Accounts) closesPositions(r *Request, refresh func(name string) bool) bool {
	for _, o := range r.Orders {
		if o.Kind == trade.Spot || o.Amends && o.Side == "" || !isUnmarked(o) {
			continue
		}
		if side := trade.OppositeSide(o.Side); o.Kind != trade.Futures || side == "" ||
			!a.Holds(r.Credential, o.Symbol, side, refresh(o.Symbol)) {
			return false
		}
	}
	return true
}

// onlyOpens reports whether a new reading proves that an unmarked order has nothing to close, although an entry has just been sent on the
// other side. Without that reading, the order may be an exit.
func (a *Accounts) onlyOpens(ctx context.Context, r *Request, arrived time.Time, refresh func(name string) bool) bool {
	reader := a.Reader(r.Credential)
	unlisted := slices.DeleteFunc(slices.Clone(r.Orders), func(o trade.OrderFacts) bool {
		if o.Kind != trade.Futures || o.Side == "" || !isUnmarked(o) {
			return true
		}
		return !a.rules.followsPosition(r, &o) || reader.Lists(o.Symbol, trade.OppositeSide(o.Side)) || !refresh(o.Symbol)
	})
	isHedged := func(o trade.OrderFacts) bool {
		return len(r.Profile.Account.HedgeModes) > 0 && slices.Contains(a.ledger.Book(r.Credential).Hedged, book.SizeKey(o.Symbol, o.Kind))
	}
	isProvable := func(o trade.OrderFacts) bool { return isHedged(o) || !reader.HasPresumedFill(o.Symbol, o.Side) }
	if !slices.ContainsFunc(unlisted, isProvable) {
		return false
	}
	ctx, cancel := ledger.ExitContext(ctx)
	defer cancel()
	if ctx.Err() == nil { // otherwise a reading for the entry must do
		a.ledger.NoteChange(r.Credential)
		_, _ = a.ledger.Status(ctx, r.Credential, true) // the book shows whether that has read the account
	}
	b := a.ledger.Book(r.Credential)
	return !b.Reading.Began.Before(arrived) && slices.ContainsFunc(unlisted, func(o trade.OrderFacts) bool {
		return isHedged(o) || isProvable(o) && !r.mayClose(b, &o)
	})
}

// followsPosition reports whether the book has all that a bot does to an order's position. That needs a position limit.
func (b *Rulebook) followsPosition(r *Request, o *trade.OrderFacts) bool {
	current := b.last()
	isLimited := slices.ContainsFunc(current.limitsFor(r), func(l *Limit) bool { return l.IsEnforced() && l.limitsPositions() })
	return isLimited && current.needs[r.Credential].Filter.Selects(o.Symbol, o.Kind)
}

// mayClose reports whether the book has anything that an order can close. An entry that is listed as open may just have been filled.
func (r *Request) mayClose(b *book.Book, o *trade.OrderFacts) bool {
	for process, n := range b.Nodes { // only another node knows what the answers to its latest orders have stated
		if process != b.Reading.By && b.Reading.Began.Sub(n.Updated) < timing.Idle {
			return true
		}
	}
	at := book.Slot{Owner: r.Principal, Symbol: o.Symbol, Kind: o.Kind, Side: trade.OppositeSide(o.Side)}
	counted := b.Positions(func(s book.Slot) (book.Slot, bool) {
		return at, s.Kind == at.Kind && s.Side == at.Side && book.IsSamePair(s.Symbol, at.Symbol)
	})
	return len(counted) > 0
}

// NeedsExitFlag reports whether the request was admitted only in the form that [Request.WithExitFlag] has returned.
func (r Reservation) NeedsExitFlag() bool {
	return r.admission != nil && r.admission.request.hasExitFlag
}

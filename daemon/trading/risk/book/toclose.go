package book

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// A futures position is the last reading's, with the fills since then. If the exchange has stated these fills, and nothing else can have
// changed the position, the book knows it before the exchange's positions show it.

func (b *Book) ordersIn(f *trade.OrderFacts) []*Order {
	return where(b.Orders, func(o *Order) bool { return SizeKey(o.Symbol, o.Kind) == SizeKey(f.Symbol, f.Kind) })
}

// HasStatedFill reports whether the exchange has stated a fill in a futures order's symbol that no reading has shown.
func (b *Book) HasStatedFill(f *trade.OrderFacts) bool {
	return slices.ContainsFunc(b.ordersIn(f), func(o *Order) bool { return o.isUnshown() && o.IsStated })
}

// IsConfirmed reports whether the position that a futures order can close rests only on the exchange's word: each order that counts as
// filled is stated, the last reading has left no change unexplained, and no node can have an unpublished entry for that position.
func (b *Book) IsConfirmed(f *trade.OrderFacts) bool {
	key := SizeKey(f.Symbol, f.Kind)
	mayBeInUse := func(a Allowance) bool { return a.Side != f.Side && SizeKey(a.Symbol, a.Kind) == key }
	hasDoubt := slices.ContainsFunc(b.ordersIn(f), (*Order).isUnconfirmed) || slices.ContainsFunc(b.allowances(), mayBeInUse)
	return !hasDoubt && b.Reading.Sizes[key].Unexplained.IsZero()
}

// isUnconfirmed reports whether the book may be wrong about an order's fill. A reading that shows only a part of one may have shown
// another order's.
func (o *Order) isUnconfirmed() bool {
	if o.certainFill().IsZero() {
		return o.ID == ""
	}
	return !o.IsStated || o.Unshown != o.Qty
}

// ToClose returns the size of the position that a futures order can close. listed is by the exchange, and can lack the latest fills.
// With presumes, a market order counts as filled without the exchange's word.
func (b *Book) ToClose(f *trade.OrderFacts, listed money.Amount, presumes bool) money.Amount {
	key, entries := SizeKey(f.Symbol, f.Kind), b.entriesAgainst(f)
	// An exit can close a fill that no reading has shown. That opens no position on the exit's side.
	most := cmp.Or(listed, rest(zero, signed(b.Reading.Sizes[key].Net, f.Side))).Add(sum(entries, (*Order).certainFill).Abs())
	net := rest(zero, signed(b.netSizes()[key], f.Side))
	return money.Max(money.Min(most, net), listed.Sub(b.closedAfter(entries, f, presumes)))
}

// MayClose is [Book.ToClose], unless that finds nothing only because an entry seems to have closed an earlier position. If something else
// may have closed that position first, the entry has opened a new one. unnamedExit is when the last exit without an ID was sent.
func (b *Book) MayClose(f *trade.OrderFacts, listed money.Amount, presumes bool, unnamedExit time.Time) money.Amount {
	held := b.ToClose(f, listed, presumes)
	last, left := b.LastEntryAgainst(f, presumes)
	if !held.IsZero() || last == nil {
		return held
	}
	if b.IsConfirmed(f) && !b.mayFollowStop(last, unnamedExit) {
		return zero
	}
	return left
}

// LastEntryAgainst returns the last unshown entry whose position a futures order would close, and what later fills have left of it.
func (b *Book) LastEntryAgainst(f *trade.OrderFacts, presumes bool) (last *Order, left money.Amount) {
	entries := b.entriesAgainst(f)
	for _, e := range slices.Backward(entries) {
		if !e.certainFill().IsZero() {
			return e, rest(e.Unshown, b.closedAfter(entries, f, presumes))
		}
	}
	return nil, zero
}

// entriesAgainst returns the entries whose position a futures order would close.
func (b *Book) entriesAgainst(f *trade.OrderFacts) []*Order {
	return where(b.ordersIn(f), func(o *Order) bool { return o.Side != f.Side && !o.IsExit })
}

// closedAfter returns what the orders on a futures order's side have filled since the last of some entries.
func (b *Book) closedAfter(entries []*Order, f *trade.OrderFacts, presumes bool) money.Amount {
	closings := where(b.ordersIn(f), func(o *Order) bool {
		isLatest := !slices.ContainsFunc(entries, func(e *Order) bool { return e.Sent.After(o.Sent) })
		counts := o.IsStated || presumes
		return o.Side == f.Side && counts && isLatest
	})
	return sum(closings, (*Order).certainFill).Abs()
}

// mayFollowStop reports whether a stop or a take-profit can have closed the position on the other side before an entry was filled.
func (b *Book) mayFollowStop(entry *Order, unnamedExit time.Time) bool {
	isAt := func(s Slot) bool {
		return s.Side == entry.Side && SizeKey(s.Symbol, s.Kind) == SizeKey(entry.Symbol, entry.Kind)
	}
	mayHaveFired := func(o *Order) bool { return isAt(o.Slot) && o.IsExit && o.isPresumed() }
	if slices.ContainsFunc(b.Orders, mayHaveFired) || b.Reading.Began.Sub(unnamedExit) < timing.Listing {
		return true
	}
	wasOpen := func(e ListedEntry) bool { return isAt(e.Slot) && e.Value.IsZero() }
	return entry.Seen.After(b.Reading.Began) && slices.ContainsFunc(b.Reading.Entries, wasOpen)
}

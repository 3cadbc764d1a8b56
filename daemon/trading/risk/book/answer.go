package book

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/loss"
	"warder/internal/slicesx"
)

// Answer is what has become of an order's request.
type Answer struct {
	Order Order              // with the IDs that the exchange has named
	State *trade.ListedOrder // from the exchange's answer, or nil
	// IsStored means that [Book.Sell] has added the order. IsVoid means that the exchange has certainly not placed it.
	IsStored, IsVoid bool
	IsUnfollowed     bool // Warder cannot find out what becomes of the order
	// NeedsExit means that the bot must be able to sell the purchase, although no limit on positions or losses applies.
	NeedsExit bool
	Credit    Credit // is set for an order on credit
	// Quote is the price at which an order for futures or margin was admitted.
	Quote loss.Quote
	Sizes map[string]size // those of the last reading at that time
}

// Settle adds an answer that has arrived at a time.
func (b *Book) Settle(a Answer, now time.Time) {
	o := &a.Order
	if !a.Credit.Coins.IsZero() {
		b.settleCredit(&a, now)
		return
	}
	if a.IsStored {
		stored := slicesx.First(b.Orders, func(stored *Order) bool { return stored.Key == o.Key })
		if stored == nil || stored.ID != "" { // a search has found it
			if o.ID != "" && !b.Knows(o.Symbol, o.ID) {
				b.News.displaced = append(b.News.displaced, o)
			}
			b.NoteState(a.State, now)
			return
		}
		b.remove(stored)
	}
	switch {
	case a.IsVoid:
		return
	case o.Kind != trade.Spot:
		b.addFuturesOrder(&a, now)
		return
	case o.ID != "" && b.Knows(o.Symbol, o.ID): // a search has given the ID to a lost order, which may be this one or an equal one
		b.NoteState(a.State, now)
		o.lose(now, nil)
		a.State = nil
	}
	if last := b.lastBalance(o.Symbol); o.isPurchase() && o.Sent.Before(b.Balances.At) && last != nil && len(last.Unmerged) == 0 {
		last.Peak = rest(last.Peak, o.Qty) // that balance may have shown its coins as the owner's
	}
	b.Orders = append(b.Orders, o)
	switch {
	case o.ID == "":
		o.lose(now, b.othersBefore(o))
	case a.State != nil && !a.IsUnfollowed:
		b.advance(o, a.State, now)
	}
	c := b.findCoins(o.Owner, o.Symbol)
	if c != nil && o.isPurchase() && now.Before(c.Traded) && slices.Contains(b.Orders, o) { // published late, so it may have been filled since
		c.reopenDoubt(cmp.Or(o.unfilled(), Scale(o.exposure(), priceDrift, c.DoubtPrice)))
	}
	if a.State != nil && a.IsUnfollowed && !b.isLeftToBalance(o) { // Warder learns no more about it
		b.noteNewFill(o, a.State, now)
	}
	isTooMuch := len(b.Orders) > MaxUnlimited && !a.NeedsExit || len(b.Orders) > MaxOrders
	if (a.IsUnfollowed || isTooMuch && !o.IsLimited && !a.IsStored) && slices.Contains(b.Orders, o) {
		b.writeOff(o)
	}
}

// NoteStates adds what the exchange has said about spot orders in the answer to any request: a batch, a cancellation, or a bot's lookup.
func (b *Book) NoteStates(states []trade.ListedOrder, now time.Time) {
	isFollowed := func(s trade.ListedOrder) bool { return b.FindOrder(s.Symbol, s.ID) != nil || !b.Knows(s.Symbol, s.ID) }
	for _, state := range withFirst(states, isFollowed) { // the second order of a pair counts only after the first
		b.NoteState(&state, now)
	}
}

// NoteState is [Book.NoteStates] for one state, or nil. A node can publish it late, so it names no order that was sent after it.
func (b *Book) NoteState(state *trade.ListedOrder, now time.Time) {
	if state == nil || state.ID == "" || state.Kind != trade.Spot {
		return
	}
	for _, o := range b.CreditOrders(func(o *Order) bool { return o.ID == state.ID }) {
		b.advanceCreditOrder(o, state, now)
	}
	if o := slicesx.First(b.Orders, func(o *Order) bool { return o.isDescribedBy(state) }); o != nil {
		b.advance(o, state, now)
		return
	}
	for _, o := range where(b.Orders, func(o *Order) bool { return o.mayBeNamedBy(state) && !o.Sent.After(now) }) {
		b.identify(o, []trade.ListedOrder{*state}, false, now)
	}
}

// isDescribedBy reports whether a state is this order's. One without a symbol only says that a stop has ended before it fired.
func (o *Order) isDescribedBy(state *trade.ListedOrder) bool {
	switch {
	case o.Kind != trade.Spot || o.ID != state.ID:
		return false
	case state.Symbol == "":
		return o.List == state.List && o.Filled.IsZero()
	}
	hasSize := o.hasSizeOf(state) || o.mayHaveShrunkTo(state)
	return IsSamePair(o.Symbol, state.Symbol) && o.Side == state.Side && hasSize
}

// mayBeNamedBy reports whether a state may give this order its ID, because it has the order's client ID or an ID from its batch.
func (o *Order) mayBeNamedBy(state *trade.ListedOrder) bool {
	return o.Kind == trade.Spot && o.ID == "" && (o.hasNameOf(state) || o.NeedsProof)
}

// IsNews reports whether a state can change the book.
func (b *Book) IsNews(state *trade.ListedOrder) bool {
	changes := func(o *Order) bool {
		return o.mayBeNamedBy(state) || (o.ID == state.ID || o.SecondID == state.ID) && (state.Ended || o.Filled.Less(state.Filled))
	}
	return slices.ContainsFunc(b.Orders, changes) || len(b.CreditOrders(changes)) > 0
}

// NoteGone notes that the exchange has accepted the cancellation of orders, without stating their fills.
func (b *Book) NoteGone(gone []trade.Cancellation) {
	for _, c := range gone {
		named := where(b.Orders, func(o *Order) bool { return !o.IsGone && o.isNamedBy(&c) })
		for _, o := range named {
			if c.ClientID == "" || len(named) == 1 { // otherwise the exchange may have cancelled only one of them
				o.acceptCancellation(&c)
			}
		}
	}
}

func (o *Order) isNamedBy(c *trade.Cancellation) bool {
	switch {
	case o.Kind != trade.Spot, c.Only == trade.OnlyStops && !o.IsStop, c.Only == trade.OnlyPlain && o.IsStop:
		return false
	case c.ID != "" && o.ID != c.ID && o.SecondID != c.ID, c.ClientID != "" && o.ClientID != c.ClientID:
		return false
	}
	return (c.IsAll || c.ID+c.ClientID != "") && (c.Symbol == "" || IsSamePair(o.Symbol, c.Symbol))
}

package ledger

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/loss"
)

// Order is an order that a node is about to send.
type Order struct {
	Credential credential.Handle
	Owner      identity.Principal
	Facts      *trade.OrderFacts // Notional is the most that the order can cost, or 0 if no limit needs that
	// NeedsExit means that Warder must follow the purchase, unless [Ledger.IsFull] has made it one on credit.
	NeedsExit bool
	// UnfilledList names the list in which Warder can look up an order on credit, or is "".
	UnfilledList string
	// IsLimited means that a limit on positions or losses applies to the order.
	IsLimited bool
	Side      string // as in Facts. An order whose side is unknown is entered once for each side.
	// HasTwoIDs means that the order is an OCO pair, and that the exchange gives each of its two orders an ID.
	HasTwoIDs bool
	// MayBeRepeated means that the exchange can answer with an earlier order that has the same client ID.
	MayBeRepeated bool
}

// Ticket stands for an order from its admission until the exchange's answer. Its holder must call [Ticket.Settle].
type Ticket struct {
	replica   *replica
	answer    book.Answer // as far as it is known before the order is sent
	allowance *allowance  // that covers the order, or nil
	isLocal   bool        // the sale is only on this node's disk
	isInDoubt bool
	reverses  bool
	correct   func(unfilled money.Amount)
}

// Follow returns a ticket for an order that no position limit counts. A spot order changes its owner's coins when it is filled.
func (l *Ledger) Follow(o Order) *Ticket {
	r := l.replica(o.Credential)
	order, sizes := book.NewOrder(r.newKey(), o.Owner, o.Side, o.Facts, l.now()), r.current().Reading.Sizes
	order.IsLimited, order.HasTwoIDs, order.MayBeRepeated = o.IsLimited, o.HasTwoIDs, o.MayBeRepeated
	if o.HasTwoIDs { // it names only one of the two
		order.ClientID = ""
	}
	return &Ticket{replica: r, answer: book.Answer{Order: order, NeedsExit: o.NeedsExit, Quote: loss.QuoteOf(o.Facts, r.needs().Margin), Sizes: sizes}}
}

// WriteOff returns a ticket for a spot sale whose end Warder cannot find out. The coins are no longer the bot's own once it is sent.
func (l *Ledger) WriteOff(o Order) *Ticket {
	t := l.Follow(o)
	t.answer.IsUnfollowed = true
	return t
}

// FollowCoveredSale returns a ticket for a sale that needs no proof, because all coins in the account are the bots'.
func (l *Ledger) FollowCoveredSale(o Order) *Ticket {
	t := l.Follow(o)
	t.answer.Order.IsOwnSale, t.answer.Order.IsCovered, t.answer.IsUnfollowed = true, true, len(t.replica.current().Orders) >= book.MaxOrders
	return t
}

// FollowExit returns a ticket for an exit from futures or margin. Its fill offsets that of an entry which no reading has shown.
func (l *Ledger) FollowExit(o Order) *Ticket {
	t := l.Follow(o)
	t.answer.Order.Value = zero
	r, name := t.replica, o.Facts.Symbol
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addFact(func(b *book.Book) { b.NoteExit(name) }) // a reading can come before the answer
	return t
}

// BuyOnCredit returns a ticket for a purchase that Warder does not follow. Unless the exchange rejects it, the bot may sell its coins.
func (l *Ledger) BuyOnCredit(o Order, credit book.Credit) *Ticket {
	t := l.Follow(o)
	t.answer.Order.List, t.answer.Credit = o.UnfilledList, credit
	return t
}

// IsFull reports whether the book has so many orders that Warder follows no further purchase without a limit on positions or losses.
func (l *Ledger) IsFull(of credential.Handle) bool {
	r := l.replica(of)
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.copy.Orders)+len(r.facts) >= book.MaxUnlimited
}

// IsInDoubt reports whether the order sells coins that the bot does not have for certain.
func (t *Ticket) IsInDoubt() bool { return t.isInDoubt }

// OnCost makes this node call correct when a spot entry has ended, if it has cost more than its value, with the negative difference. With
// wantsRefund, it also calls correct with what the entry has not spent. correct must not block. Call OnCost before [Ticket.Settle].
func (t *Ticket) OnCost(correct func(unfilled money.Amount), wantsRefund bool) {
	t.correct, t.answer.Order.HasRefund = correct, wantsRefund && t.answer.Order.Kind == trade.Spot && !t.answer.IsUnfollowed
}

// refund waits for the end of a spot order that this node has sent.
type refund struct {
	number  uint64 // of the fact with the order's answer
	correct func(unfilled money.Amount)
}

// payRefunds corrects the turnover of the orders that have left the book. The caller holds mu.
func (r *replica) payRefunds(b *book.Book, published uint64) {
	if len(r.refunds) == 0 {
		return
	}
	for _, ended := range b.Ended.Orders {
		if waiting, exists := r.refunds[ended.Key]; exists && ended.Unfilled != nil {
			waiting.correct(*ended.Unfilled)
			delete(r.refunds, ended.Key)
		}
	}
	maps.DeleteFunc(r.refunds, func(key string, waiting refund) bool { return waiting.number <= published && !b.Has(key) })
}

// Settlement says what became of an order.
type Settlement struct {
	// IsSent is false only if the exchange has certainly not received the order.
	IsSent bool
	// Placement is what the exchange has answered. The zero value means that the outcome is unknown.
	trade.Placement
	// BatchIDs is from [broker.Call.BatchIDs]. Each ticket gets one of them.
	BatchIDs []string
	// IsBatch means that the answer is for several orders. Warder recognizes no rejection in it.
	IsBatch bool
	// IsAnswered means that the exchange has answered, and not with an error of its server. IsCutShort means that the node has given up on
	// the answer. In both cases, the bot may have made the outcome unknown on purpose.
	IsAnswered, IsCutShort bool
	// Cancelled is the order that the request has cancelled, if the answer states what was filled.
	Cancelled *trade.ListedOrder
	// Stated has the other states of orders in the answer, such as those of a batch. A cancelled order has the client ID that it had before.
	Stated []trade.ListedOrder
	// Gone is from [broker.Call.Cancellations].
	Gone []trade.Cancellation
}

// Settle notes what became of the order. It does not wait for the cluster. Call it once.
func (t *Ticket) Settle(result Settlement) {
	r, a, now := t.replica, t.answer, t.replica.now()
	o := &a.Order
	// A rejected sale that is taken for the owner's brings the bot nothing, so it needs no proof.
	isSpotSale := o.Kind == trade.Spot && o.Side != book.Buy
	isUnclearAnswer := result.IsAnswered && !isSpotSale
	needsProof := len(result.BatchIDs) > 0 || result.IsCutShort || isUnclearAnswer
	if isUnclearAnswer && result.IsBatch && len(result.BatchIDs) == 0 {
		o.ClientID = "" // the exchange has probably rejected them all, so an order with this name is more likely the owner's
	}
	o.TakeAnswer(book.Reply{ID: result.OrderID, SecondID: result.SecondOrderID, BatchID: cmp.Or(result.BatchIDs...), NeedsProof: needsProof}, now)
	a.IsVoid = !result.IsSent || result.Rejected
	if o.ID == result.OrderID {
		a.State = result.Order
	}
	if t.isLocal {
		r.settleLocalSale(&a)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if t.allowance != nil {
		t.allowance.inFlight = t.allowance.inFlight.Sub(o.Value)
	}
	if a.IsVoid && !a.IsStored {
		return
	}
	r.addFact(func(b *book.Book) { b.Settle(a, now) })
	r.noteChange()
	if t.reverses || o.IsExit && !o.CanRest {
		r.noteClosing()
	}
	if !a.Credit.Coins.IsZero() {
		r.lastChange = now
	}
	if o.Kind == trade.Spot && t.correct != nil {
		r.refunds[o.Key] = refund{r.lastNumber, t.correct}
	}
	if o.Kind == trade.Spot {
		r.publishSoon()
	}
}

// NoteStates notes what the exchange has said about orders, in an answer to anybody. Their fills count before the next order of this node.
func (l *Ledger) NoteStates(of credential.Handle, states ...trade.ListedOrder) {
	if len(states) == 0 {
		return
	}
	r, now := l.replica(of), l.now()
	r.advanceLocalSales(func(b *book.Book) { b.NoteStates(states, now) })
	r.nameLostEntries(states, now)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range states {
		if s.Ended && (s.Kind != trade.Spot || s.MayBeFutures) {
			r.cancelled = append(r.cancelled[max(0, len(r.cancelled)+1-book.MaxUnlimited):], s)
			if s.Filled.IsZero() {
				r.noteClosing()
			}
		}
	}
	isCurrent := r.isCurrent() && !slices.ContainsFunc(states, func(s trade.ListedOrder) bool { return s.Successor != "" && r.copy.IsNews(&s) })
	news := slices.DeleteFunc(slices.Clone(states), func(s trade.ListedOrder) bool { return s.Kind != trade.Spot || isCurrent && !r.copy.IsNews(&s) })
	if len(news) > 0 && len(r.facts) < maxFacts {
		r.addFact(func(b *book.Book) { b.NoteStates(news, now) })
		r.publishSoon()
	}
}

// nameLostEntries lets the states of orders for futures and margin settle entries of unknown outcome.
func (r *replica) nameLostEntries(states []trade.ListedOrder, now time.Time) {
	states = slices.DeleteFunc(slices.Clone(states), func(s trade.ListedOrder) bool { return s.Kind == trade.Spot })
	if len(states) == 0 || !r.known().NameLostEntries(states, now) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addFact(func(b *book.Book) { b.NameLostEntries(states, now) })
	r.noteChange()
}

// isCurrent reports whether the copy has all orders that a statement can be about. The caller holds mu.
func (r *replica) isCurrent() bool { return len(r.facts) == 0 && !r.cfg.Outage.IsSeparated() }

// maxFacts bounds the statements that a node keeps while it cannot publish them. A reading finds the others.
const maxFacts = 5 * book.MaxOrders

// NoteGone notes that the exchange has accepted the cancellation of orders.
func (l *Ledger) NoteGone(of credential.Handle, gone ...trade.Cancellation) {
	r := l.replica(of)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.noteClosing()
	isNews := func(c trade.Cancellation) bool {
		return !r.isCurrent() || slices.ContainsFunc(r.copy.Orders, func(o *book.Order) bool { return o.IsOwnSale && (c.ID == "" || o.ID == c.ID || o.SecondID == c.ID) })
	}
	if slices.ContainsFunc(gone, isNews) && len(r.facts) < maxFacts {
		r.addFact(func(b *book.Book) { b.NoteGone(gone) })
		r.publishSoon()
	}
}

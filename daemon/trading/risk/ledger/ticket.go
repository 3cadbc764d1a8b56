package ledger

import (
	"slices"
	"strconv"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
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
	// HasTwoIDs means that the order is an OCO pair, and that the broker gives each of its two orders an ID.
	HasTwoIDs bool
	// MeetsMarket means that the limit price of an order for futures or margin lets it be filled at once.
	MeetsMarket bool
}

// Ticket stands for an order from its admission until the broker's answer. Its holder must call [Ticket.Settle].
type Ticket struct {
	book         *book
	order        order
	allowance    *allowance // that covers the order, or nil
	isStored     bool
	isLocal      bool // see [Ledger.SellAlone]
	isUnfollowed bool
	isInDoubt    bool
	needsExit    bool
	credit       creditChange
	onUnfilled   func(money.Amount)
}

func (b *book) newTicket(o Order) *Ticket {
	f := o.Facts
	t := &Ticket{book: b, needsExit: o.NeedsExit, order: order{
		place: place{Slot: Slot{o.Owner, f.Symbol, f.Kind, o.Side}, List: f.List},
		Qty:   f.Qty, Value: f.Notional, IsLimited: o.IsLimited, Amends: f.Amends, ClientID: f.ClientID, Sent: b.cfg.Clock(),
		Money: f.QuoteQty, HasTwoIDs: o.HasTwoIDs, lateFill: expectedFill(o),
	}}
	if o.HasTwoIDs { // it names only one of the two
		t.order.ClientID = ""
	}
	if f.Market != nil {
		t.order.Market = f.Market.Name
	}
	return t
}

// IsInDoubt reports whether the order sells coins that the bot does not have for certain.
func (t *Ticket) IsInDoubt() bool { return t.isInDoubt }

// Follow returns a ticket for a spot order that no position limit counts. The order changes its owner's coins when it is filled.
func (l *Ledger) Follow(o Order) *Ticket { return l.book(o.Credential).newTicket(o) }

// WriteOff returns a ticket for a spot sale whose end Warder cannot find out. The coins are no longer the bot's own once it is sent.
func (l *Ledger) WriteOff(o Order) *Ticket {
	t := l.Follow(o)
	t.isUnfollowed = true
	return t
}

// NoteChange notes that orders or positions of a credential may have ended. An entry that does not fit then leads to a new reading at once.
func (l *Ledger) NoteChange(of credential.Handle) {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hasChanged, b.lastChange = true, l.cfg.Clock()
}

// NoteCancelled notes the last state of a cancelled spot order, so that the bot can sell its unfilled coins without a lookup.
func (l *Ledger) NoteCancelled(of credential.Handle, state *trade.ListedOrder) {
	b := l.book(of)
	b.advanceLocalSales(b.current(), func(r *record) { r.applyCancellation(state, l.cfg.Clock()) })
	b.mu.Lock()
	defer b.mu.Unlock()
	hasID := func(o *order) bool { return o.ID == state.ID }
	if state.Kind == trade.Spot && (len(b.settled) > 0 || slices.ContainsFunc(b.copy.Orders, hasID) || len(b.copy.creditOrders(hasID)) > 0) {
		b.lastNumber++
		b.settled = append(b.settled, settlement{number: b.lastNumber, isCancellation: true, state: state})
		b.publishSoon()
	}
}

// NoteStates notes what the exchange has said about orders, in an answer to anybody.
func (l *Ledger) NoteStates(of credential.Handle, states ...trade.ListedOrder) {
	for _, state := range states {
		l.NoteCancelled(of, &state)
	}
}

// NoteFill notes that the broker has reported a fill. This node then reads the account as soon as the broker's interval allows.
func (l *Ledger) NoteFill(of credential.Handle) {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hasChanged, b.lastFill = true, l.cfg.Clock()
}

// Settlement says what became of an order.
type Settlement struct {
	// IsSent is false only if the broker has certainly not received the order.
	IsSent bool
	// Placement is what the broker has answered. The zero value means that the outcome is unknown.
	trade.Placement
	// BatchIDs is from [broker.Call.BatchIDs]. Each ticket gets one of them.
	BatchIDs []string
	// IsAnswered means that the broker has answered, and not with an error of its server. IsCutShort means that the node has given up on the
	// answer. In both cases, the bot may have made the outcome unknown on purpose.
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
	b := t.book
	s := settlement{order: t.order, isStored: t.isStored, isUnfollowed: t.isUnfollowed, isVoid: !result.IsSent || result.Rejected, state: result.Order}
	if s.order.ID = result.OrderID; s.order.ID != "" {
		s.order.Seen = b.cfg.Clock()
	}
	if len(result.BatchIDs) > 0 {
		s.order.BatchID = result.BatchIDs[0]
	}
	// A rejected sale that is taken for the owner's brings the bot nothing, so it needs no proof.
	s.order.NeedsProof = len(result.BatchIDs) > 0 || result.IsCutShort || result.IsAnswered && s.order.Side == buy
	if s.order.HasTwoIDs {
		if s.order.SecondID = result.SecondOrderID; s.order.SecondID == "" { // one ID does not say what the pair has sold
			s.order.ID, s.state = "", nil
		}
	}
	s.credit, s.needsExit = t.credit, t.needsExit
	s.order.HasRefund = t.onUnfilled != nil && s.order.ID != "" && s.order.Kind == trade.Spot && !s.isUnfollowed
	if t.isLocal {
		b.settleLocalSale(s)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if t.allowance != nil {
		t.allowance.inFlight = t.allowance.inFlight.Sub(t.order.Value)
	}
	isCreditSale := !t.credit.coins.IsZero() && s.order.Side == sell
	if s.isVoid && !s.isStored && !isCreditSale {
		return
	}
	if !t.credit.coins.IsZero() {
		b.lastChange = b.cfg.Clock()
	}
	b.lastNumber++
	if s.number = b.lastNumber; !s.isStored {
		s.order.Key = b.orderKey()
	}
	if s.order.HasRefund {
		b.refunds[s.order.Key] = refund{s.number, t.onUnfilled}
	}
	b.settled, b.hasChanged = append(b.settled, s), true
	if t.order.Kind == trade.Spot {
		b.publishSoon()
	}
}

// publishPause is the shortest time between two transactions that publishSoon causes.
const publishPause = 200 * time.Millisecond

// publishSoon publishes the settlements before the next tick, because the bot may send its next order to another node. A large record is
// written only once in a tick. The caller holds mu.
func (b *book) publishSoon() {
	if b.isPlanned || len(b.copy.Orders)+len(b.copy.Ended.Orders) > maxUnlimited {
		return
	}
	b.isPlanned = true
	time.AfterFunc(publishPause-time.Since(b.published), func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.isPlanned, b.published = false, time.Now()
		b.askToPublish()
	})
}

func (b *book) askToPublish() {
	select {
	case b.toPublish <- b:
	default: // the next tick does it
	}
}

// orderKey returns a key for the order with the last number. The caller holds mu.
func (b *book) orderKey() string { return b.process[:8] + "-" + strconv.FormatUint(b.lastNumber, 10) }

package book

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/journal"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

const (
	// MaxOrders is the number of orders in a book at which limits on positions and losses refuse further entries.
	MaxOrders = 2000
	// MaxUnlimited is the number of orders in a book above which Warder follows only those that such a limit has admitted.
	MaxUnlimited = 250
	// maxEnded is how many IDs of ended orders a book keeps.
	maxEnded = 1000
)

// Order is an order that may change a position in a way that the book does not show yet.
type Order struct {
	Key string `json:"key"` // unique in the book
	Place
	Qty   money.Amount `json:"qty,omitzero"`   // 0 if the request states an amount of money
	Money money.Amount `json:"money,omitzero"` // that amount
	Value money.Amount `json:"value"`          // the most that the order should cost
	terms
	names
	progress
	fills // what the owner's coins include already
	lateFill
	amendments

	Sent time.Time `json:"sent"` // the order was not sent before
}

// terms say how an order was admitted.
type terms struct {
	IsLimited bool `json:"limited,omitempty"`  // under a limit on positions or losses
	IsOwnSale bool `json:"own_sale,omitempty"` // as a sale of the bot's own coins
	IsCovered bool `json:"covered,omitempty"`  // as a sale in a dedicated account, which can take no coins of the owner
	IsStop    bool `json:"stop,omitempty"`     // as a spot order that waits for a trigger
	HasRefund bool `json:"refund,omitempty"`   // its sender waits for endedOrder.Unfilled
	Amends    bool `json:"amends,omitempty"`
}

// names identify an order at the exchange.
type names struct {
	ClientID string `json:"client_id,omitempty"`
	ID       string `json:"id,omitempty"` // "" while the exchange has not named the order
	// HasTwoIDs means that the order is an OCO pair with an ID for each of its orders. Only one of them can fill, and that ends the other.
	// So Warder follows the first to its end, and then the one with SecondID.
	HasTwoIDs bool   `json:"two_ids,omitempty"`
	SecondID  string `json:"second_id,omitempty"`
	// BatchID is an ID from the answer to the order's batch that no order has yet. It may belong to another order of that batch.
	BatchID string `json:"batch_id,omitempty"`
	// NeedsProof means that the bot may have provoked a search for the order. The search then accepts only one of the bot's BatchIDs,
	// or without one the order's client ID.
	NeedsProof bool `json:"needs_proof,omitempty"`
	// MayBeRepeated means that ID may name an earlier order with the same client ID, for which the exchange has placed no new one.
	MayBeRepeated bool `json:"may_be_repeated,omitempty"`
}

// fills is the filled part of a spot order, as in [trade.ListedOrder].
type fills struct {
	Filled   money.Amount `json:"filled,omitzero"`
	Cost     money.Amount `json:"cost,omitzero"`
	Fee      money.Amount `json:"fee,omitzero"`
	QuoteFee money.Amount `json:"quote_fee,omitzero"`
	OtherFee money.Amount `json:"other_fee,omitzero"`
}

// NewOrder returns an order that a bot is about to send. One whose side is unknown is in the book once for each side.
func NewOrder(key string, owner identity.Principal, side string, f *trade.OrderFacts, now time.Time) Order {
	o := Order{Key: key, Slot: Slot{owner, f.Symbol, f.Kind, side}, List: f.List, Qty: f.Qty, Money: f.QuoteQty, Value: f.Notional, Sent: now}
	o.ClientID, o.Amends, o.IsStop = f.ClientID, f.Amends, f.Kind == trade.Spot && (f.Trigger != "" || len(f.Alternatives) > 0)
	o.lateFill = presumeFill(f)
	if f.GetsNewID && o.Kind == trade.Spot && o.isPurchase() { // the exchange can subtract the old order's fills from its quantity
		o.Amended = now
	}
	if f.Market != nil {
		o.Market = f.Market.Name
	}
	return o
}

func (o *Order) isSale() bool     { return o.Side == Sell }
func (o *Order) isPurchase() bool { return o.Side == Buy }

// unfilled returns the quantity that the order can still fill.
func (o *Order) unfilled() money.Amount { return rest(o.Qty, o.Filled) }

// exposure returns how much the order can still add to a position.
func (o *Order) exposure() money.Amount {
	if o.Kind == trade.Spot && (!o.isPurchase() || o.State() == Ended) {
		return zero
	}
	return rest(o.Value, o.Cost)
}

// lastArrival returns the time after which no exchange accepts the order.
func (o *Order) lastArrival() time.Time { return o.Sent.Add(timing.Delivery) }

// shownBy returns the time from which the exchange's lists and positions show all that the order has done at its arrival.
func (o *Order) shownBy(t Times) time.Time { return o.Sent.Add(t.Validity + t.Lag) }

// HasID reports whether this is the spot order with an ID, or the pair that has it. At some exchanges, each symbol has its own IDs.
func (o *Order) HasID(name, id string) bool {
	return id != "" && (o.ID == id || o.SecondID == id) && o.Kind == trade.Spot && IsSamePair(o.Symbol, name)
}

// FindOrder returns the spot order that Warder follows under an ID, or nil.
func (b *Book) FindOrder(name, id string) *Order {
	return slicesx.First(b.Orders, func(o *Order) bool { return o.ID == id && o.HasID(name, id) })
}

// IsOwnSale reports whether a spot order sells a bot's own coins.
func (b *Book) IsOwnSale(name, id string) bool {
	return slices.ContainsFunc(b.Orders, func(o *Order) bool { return o.IsOwnSale && o.HasID(name, id) })
}

// OrdersOf returns a bot's spot orders for a symbol, with those that a dead node may have sent.
func (b *Book) OrdersOf(owner identity.Principal, name string) []*Order {
	return where(b.withDead(), func(o *Order) bool { return o.Owner == owner && o.Kind == trade.Spot && IsSamePair(o.Symbol, name) })
}

func (b *Book) remove(o *Order) {
	b.Orders = slices.DeleteFunc(b.Orders, func(other *Order) bool { return other == o })
}

// repeats reports whether the exchange has answered the order's request with an earlier order. The exchange would have refused the
// request if the clocks differed by more than timing.Delivery.
func (o *Order) repeats(state *trade.ListedOrder) bool {
	return o.MayBeRepeated && !state.Created.IsZero() && state.Created.Before(o.Sent.Add(-timing.Delivery))
}

// advance brings a spot order, and its owner's coins, up to a state that the exchange has reported.
func (b *Book) advance(o *Order, state *trade.ListedOrder, now time.Time) {
	if o.repeats(state) { // its fills are not this request's, and may be the owner's
		b.remove(o)
		return
	}
	lastSeen := o.Seen
	if !o.describe(state, now) {
		return
	}
	if o.isSale() || o.Qty == largestOld {
		o.Qty = money.Max(o.Qty, state.Qty) // the order may have been amended, or stored in the old format
	}
	b.noteNewFill(o, state, now)
	b.addFills(o, state)
	if !state.Ended {
		return
	}
	next := cmp.Or(state.Successor, o.SecondID)
	if o.FeesUnknown { // a lookup must read them
		if next == "" {
			o.end(o.Filled)
		}
		return
	}
	ended := b.noteEnded(o, now)
	if next == "" && (o.Filled.IsZero() || !o.Cost.IsZero()) && !o.Value.IsZero() {
		ended.noteUnfilled(o, o.Turnover().Sub(o.Cost))
	}
	o.SecondID = ""
	if next == "" || b.Knows(o.Symbol, next) {
		b.remove(o)
		return
	}
	o.succeed(next, state.SuccessorList, lastSeen)
}

// noteNewFill adds to the news what a state adds to an order's fills.
func (b *Book) noteNewFill(o *Order, state *trade.ListedOrder, now time.Time) {
	f := journal.Fill{Seen: now, Owner: o.Owner, Symbol: o.Symbol, Kind: o.Kind, Side: o.Side, Qty: state.Filled.Sub(o.Filled), OrderID: o.ID}
	if o.Kind == trade.Spot || state.QtyInCoins {
		f.Cost = rest(state.Cost, o.Cost)
	}
	if f.Qty.Sign() > 0 && (state.Side == "" || state.Side == o.Side) { // an order of unknown side is in the book once for each side
		b.News.Fills = append(b.News.Fills, f)
	}
}

// writeOff removes a spot order whose end Warder cannot find out. It assumes the worst: the bot has neither what the order would have
// bought nor what it would have sold, and both count against the position limit until an operator assigns coins.
func (b *Book) writeOff(o *Order) {
	b.remove(o)
	if o.HasTwoIDs { // a search for another order must not find those of the pair
		b.Ended.forget(o.lastArrival())
	}
	value, qty := o.exposure(), o.unfilled()
	if o.isSale() {
		c := b.findCoins(o.Owner, o.Symbol)
		if b.leaveToBalance(o) || c == nil {
			return
		}
		qty = rest(cmp.Or(o.Qty, c.Qty.Add(o.Filled)), o.Filled)
		beyond := ValueAt(c.DoubtPrice, rest(qty, c.Qty))
		value, c.LastSales = Scale(c.Value, money.Min(qty, c.Qty), c.Qty).Add(beyond), nil
		b.overdraw(c, o, qty.Sub(c.withdraw(qty)), beyond)
	}
	if o.IsLimited {
		c := b.coinsAt(o.Place)
		if o.IsStop && o.isPurchase() { // its value is that at the trigger, and the distance to the market is no loss
			qty = zero
		}
		c.addUnconfirmed(value, qty)
		if o.isPurchase() {
			c.MayFillUntil = later(c.MayFillUntil, o.Asked)
		}
	}
}

// endedOrders are the spot orders that have left the book lately. A search for a lost order must not count them again.
type endedOrders struct {
	Orders []endedOrder `json:"orders,omitempty"` // the oldest first
	// Forgotten is when the newest order ended that Orders no longer has.
	Forgotten time.Time `json:"forgotten,omitzero"`
}

type endedOrder struct {
	Symbol string `json:"symbol"`
	ID     string `json:"id"`
	At     int64  `json:"at"` // Unix time in seconds
	// Key and Unfilled are set if the order's sender must correct its turnover. Unfilled is negative if the order has cost more than its value.
	// It is a pointer, because the encoder would allocate for each amount that it omits.
	Key      string        `json:"key,omitempty"`
	Unfilled *money.Amount `json:"unfilled,omitzero"`
}

func (e *endedOrder) noteUnfilled(o *Order, unfilled money.Amount) {
	if unfilled.Sign() < 0 && o.isPurchase() || unfilled.Sign() > 0 && o.HasRefund {
		e.Key, e.Unfilled = o.Key, &unfilled
	}
}

// noteEnded adds an order to b.Ended, and returns its entry. An old entry stays while a search needs it, as after a node was stopped for hours.
func (b *Book) noteEnded(o *Order, now time.Time) *endedOrder {
	e, oldestSearch := &b.Ended, now
	onCredit := b.CreditOrders(func(o *Order) bool { return o.List != "" && now.Sub(o.Sent) < timing.Day })
	for _, lost := range append(onCredit, b.PossibleOrders()...) {
		if lost.ID == "" && lost.Sent.Before(oldestSearch) {
			oldestSearch = lost.Sent
		}
	}
	e.Orders = append(e.Orders, endedOrder{Symbol: o.Symbol, ID: o.ID, At: now.Unix()})
	for len(e.Orders) > maxEnded || oldestSearch.Sub(time.Unix(e.Orders[0].At, 0)) > timing.Memory {
		e.forget(time.Unix(e.Orders[0].At+1, 0).UTC())
		e.Orders = e.Orders[1:]
	}
	return &e.Orders[len(e.Orders)-1]
}

// forget notes that Orders can lack orders from before a time.
func (e *endedOrders) forget(before time.Time) { e.Forgotten = later(e.Forgotten, before) }

// Knows reports whether the book has, or lately had, the spot order with this ID.
func (b *Book) Knows(name, id string) bool {
	return slices.ContainsFunc(b.Orders, func(o *Order) bool { return o.HasID(name, id) }) ||
		slices.ContainsFunc(b.Ended.Orders, func(e endedOrder) bool { return e.ID == id && IsSamePair(e.Symbol, name) })
}

// HasPlaced reports whether the book has a bot's spot order with an ID, followed or on credit.
func (b *Book) HasPlaced(owner identity.Principal, name, id string) bool {
	isIt := func(o *Order) bool { return o.Owner == owner && o.HasID(name, id) }
	return slices.ContainsFunc(b.Orders, isIt) || len(b.CreditOrders(isIt)) > 0
}

// Has reports whether the book has an order with a key, followed or on credit.
func (b *Book) Has(key string) bool {
	hasKey := func(o *Order) bool { return o.Key == key }
	return slices.ContainsFunc(b.Orders, hasKey) || len(b.CreditOrders(hasKey)) > 0
}

package ledger

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

const (
	// listingDelay is how long a confirmed order may take to appear in the broker's lists and positions. It allows one second for the broker,
	// and one for the difference between the nodes' clocks.
	listingDelay = 2 * time.Second
	// longestDelivery is how long an order can take to reach the broker. After that, the broker refuses the order's timestamp.
	longestDelivery = 2 * time.Minute
	// brokerClockError is how far the broker's clock may be behind a node's.
	brokerClockError = 2 * time.Second
	// publishDelay is how long a node usually needs to publish the ID of an order.
	publishDelay = 5 * time.Second
	// longestSearch is how long a spot order stays in the record although the broker says nothing about it.
	longestSearch = time.Hour
	// MaxOrders is the number of orders in a record at which limits on positions and losses refuse further entries.
	MaxOrders = 2000
	// maxUnlimited is the number of orders in a record above which Warder follows only those that such a limit has admitted.
	maxUnlimited = 250
	// maxSales is how many sales of its own coins a bot may have open for one symbol.
	maxSales = 500
	// maxEnded is how many IDs of ended orders a record keeps.
	maxEnded = 1000
)

// order is an order that may change a position in a way that the record does not show yet.
type order struct {
	Key string `json:"key"` // unique in the record
	place
	Qty   money.Amount `json:"qty,omitzero"`   // 0 if the request states an amount of money
	Money money.Amount `json:"money,omitzero"` // that amount
	Value money.Amount `json:"value"`          // the most that the order can cost
	// IsLimited means that the order was admitted under a limit on positions or losses.
	IsLimited bool `json:"limited,omitempty"`
	IsOwnSale bool `json:"own_sale,omitempty"` // stored before it was sent
	// IsStop means that such a sale waits for a trigger. It needs the feature [version.AccountBalances].
	IsStop bool `json:"stop,omitempty"`
	// IsFinal means that the sale has ended with Qty, although its fills are not booked yet. Its coins are not in doubt.
	IsFinal   bool   `json:"in_doubt,omitempty"`
	HasRefund bool   `json:"refund,omitempty"` // its sender waits for endedOrder.Unfilled
	Amends    bool   `json:"amends,omitempty"`
	ClientID  string `json:"client_id,omitempty"`
	ID        string `json:"id,omitempty"` // "" while the broker has not confirmed the order
	// HasTwoIDs means that the order is an OCO pair with an ID for each of its orders. Only one of them can fill, and that ends the other.
	// So Warder follows the first to its end, and then the one with SecondID.
	HasTwoIDs bool   `json:"two_ids,omitempty"`
	SecondID  string `json:"second_id,omitempty"`
	// BatchID is an ID from the answer to the order's batch that no order has yet. It may belong to another order of that batch.
	BatchID string `json:"batch_id,omitempty"`
	// NeedsProof means that the bot may have provoked a search for the order. The search then accepts only one of the bot's BatchIDs.
	NeedsProof bool `json:"needs_proof,omitempty"`

	Sent time.Time `json:"sent"`          // the order was not sent before
	Seen time.Time `json:"seen,omitzero"` // when the broker last confirmed that it has the order
	// Asked is when a node last looked the order up. Orders take turns if there are too many for one reading.
	Asked time.Time `json:"asked,omitzero"`
	// LastSent is set if the entry stands for all orders that a dead node may have sent with an allowance, from Sent until then.
	LastSent time.Time `json:"last_sent,omitzero"`

	fills                 // what the owner's coins include already
	OtherFee money.Amount `json:"other_fee,omitzero"` // the same for fees in a third coin
	lateFill
	absence
}

// fills is the filled part of a spot order, as in [trade.ListedOrder].
type fills struct {
	Filled   money.Amount `json:"filled,omitzero"`
	Cost     money.Amount `json:"cost,omitzero"`
	Fee      money.Amount `json:"fee,omitzero"`
	QuoteFee money.Amount `json:"quote_fee,omitzero"`
}

// exposure returns how much the order can still add to a position.
func (o *order) exposure() money.Amount {
	if o.Kind == trade.Spot && o.Side != buy {
		return zero
	}
	return rest(o.Value, o.Cost)
}

// lastArrival returns the time after which the broker would no longer accept the order.
func (o *order) lastArrival() time.Time {
	if o.LastSent.IsZero() {
		return o.Sent.Add(longestDelivery)
	}
	return o.LastSent.Add(longestDelivery)
}

// endedOrders are the spot orders that have left the record lately. A search for a lost order must not count them again.
type endedOrders struct {
	Orders []endedOrder `json:"orders,omitempty"` // the oldest first
	// Forgotten is when the newest order ended that Orders no longer has.
	Forgotten time.Time `json:"forgotten,omitzero"`
}

type endedOrder struct {
	Symbol string `json:"symbol"`
	ID     string `json:"id"`
	At     int64  `json:"at"` // Unix time in seconds
	// Key and Unfilled are set if the order's sender gets back the value that the order has not spent.
	Key      string       `json:"key,omitempty"`
	Unfilled money.Amount `json:"unfilled,omitzero"`
}

// noteEnded adds an order to r.Ended. An old entry stays while a search needs it, as after the node was stopped for hours.
func (r *record) noteEnded(o *order, now time.Time) {
	e, oldestSearch := &r.Ended, now
	for _, lost := range r.Orders {
		if lost.ID == "" && lost.Sent.Before(oldestSearch) {
			oldestSearch = lost.Sent
		}
	}
	e.Orders = append(e.Orders, endedOrder{Symbol: o.Symbol, ID: o.ID, At: now.Unix()})
	for len(e.Orders) > maxEnded || oldestSearch.Sub(time.Unix(e.Orders[0].At, 0)) > longestSearch {
		e.forget(time.Unix(e.Orders[0].At+1, 0).UTC())
		e.Orders = e.Orders[1:]
	}
}

// forget notes that Orders can lack orders from before a time.
func (e *endedOrders) forget(before time.Time) {
	if before.After(e.Forgotten) {
		e.Forgotten = before
	}
}

// hasID reports whether this is the spot order with an ID, or the pair that has it.
func (o *order) hasID(name, id string) bool {
	return id != "" && (o.ID == id || o.SecondID == id) && o.Kind == trade.Spot && isSamePair(o.Symbol, name)
}

// knows reports whether the record has, or lately had, the spot order with this ID. At some brokers, each symbol has its own IDs.
func (r *record) knows(name, id string) bool {
	return slices.ContainsFunc(r.Orders, func(o *order) bool { return o.hasID(name, id) }) ||
		slices.ContainsFunc(r.Ended.Orders, func(e endedOrder) bool { return e.ID == id && isSamePair(e.Symbol, name) })
}

func (r *record) findSpotOrder(name, id string) *order {
	for _, o := range r.Orders {
		if o.ID == id && id != "" && o.Kind == trade.Spot && isSamePair(o.Symbol, name) {
			return o
		}
	}
	return nil
}

func (r *record) remove(o *order) {
	r.Orders = slices.DeleteFunc(r.Orders, func(other *order) bool { return other == o })
}

// advance brings a spot order, and its owner's coins, up to the state that the broker has reported.
func (r *record) advance(o *order, state *trade.ListedOrder, now time.Time) {
	o.absence = absence{}
	if state.FeesUnknown && state.Filled.Sign() > 0 { // a lookup must read the fees
		o.Seen = cmp.Or(o.Seen, now)
		r.noteEndOfSale(o, state)
		return
	}
	o.Seen = now
	if state.Filled.Less(o.Filled) || !r.canStoreFills(o, state) { // the order keeps counting as before
		return
	}
	if r.awaitsPurchase(o, state.Filled, now) {
		r.noteEndOfSale(o, state)
		return
	}
	if o.Side == sell || o.Qty == largestOld {
		o.Qty = money.Max(o.Qty, state.Qty) // the order may have been amended, or stored in the old format
	}
	r.noteNewFill(o, state, now)
	r.addFills(o, fills{state.Filled, money.Max(o.Cost, state.Cost), money.Max(o.Fee, state.Fee), money.Max(o.QuoteFee, state.QuoteFee)})
	if r.addOtherFee(o, state); !state.Ended {
		return
	}
	r.noteEnded(o, now)
	next := cmp.Or(state.Successor, o.SecondID)
	if next == "" {
		r.Ended.noteUnfilled(o)
	}
	if o.SecondID = ""; next == "" || r.knows(o.Symbol, next) {
		r.remove(o)
		return
	}
	o.ID, o.List = next, cmp.Or(state.SuccessorList, o.List)
	o.Qty, o.Value, o.fills, o.OtherFee = rest(o.Qty, o.Filled), rest(o.Value, o.Cost), fills{}, zero
}

// noteEndOfSale frees the unfilled part of an ended sale whose fills cannot be booked yet.
func (r *record) noteEndOfSale(o *order, state *trade.ListedOrder) {
	if o.Side == sell && state.Ended && state.Successor == "" && !o.HasTwoIDs && r.canStore(state.Filled) {
		o.Qty, o.IsFinal = state.Filled, r.hasLeewayFeature
	}
}

// applyCancellation applies the answer to a cancellation. If that has no symbol, it only says that a stop has ended before it fired.
func (r *record) applyCancellation(state *trade.ListedOrder, now time.Time) {
	for _, o := range r.creditOrders(func(o *order) bool { return o.ID == state.ID }) {
		r.advanceCreditOrder(o, state, now)
	}
	for _, o := range r.Orders {
		switch {
		case o.Kind != trade.Spot || o.ID != state.ID:
		case state.Symbol == "" && o.List == state.List && o.Filled.IsZero(),
			isSamePair(o.Symbol, state.Symbol) && o.Side == state.Side && o.hasSizeOf(state):
			r.advance(o, state, now)
			return
		}
	}
}

// addFills changes the owner's coins by the difference between total and what they include already.
func (r *record) addFills(o *order, total fills) {
	if total.Cost.IsZero() {
		total.Cost = scale(o.Value, total.Filled, o.Qty)
	}
	if total == o.fills {
		return
	}
	c := r.getOrAddCoins(o.place)
	qty, cost, fee, quoteFee := total.Filled.Sub(o.Filled), total.Cost.Sub(o.Cost), total.Fee.Sub(o.Fee), total.QuoteFee.Sub(o.QuoteFee)
	sellableFee := total.sellableFee().Sub(o.sellableFee())
	o.fills = total
	r.noteFill(c, o, qty, fee)
	if o.Side == buy {
		c.Qty, c.Value, c.Cash = c.Qty.Add(qty), c.Value.Add(cost), c.Cash.Sub(cost).Sub(quoteFee)
		if c.remove(fee); r.hasLeewayFeature {
			c.addFee(sellableFee)
		}
		return
	}
	c.bookExcess(o, rest(qty, c.Qty))
	if sold := qty.Add(fee); sold.Sign() > 0 { // without a position limit, a bot can sell more than its own coins
		c.Cash = c.Cash.Add(scale(cost.Sub(quoteFee), c.remove(sold), sold))
	}
}

// writeOff removes a spot order whose end Warder cannot find out. It assumes the worst: the bot may sell neither what the order would have
// bought nor what it would have sold, and both count against the position limit.
func (r *record) writeOff(o *order) {
	r.remove(o)
	if o.HasTwoIDs { // a search for another order must not find those of the pair
		r.Ended.forget(o.lastArrival())
	}
	value := rest(o.Value, o.Cost)
	if o.Side == sell {
		c := r.findCoins(o.Owner, o.Symbol)
		if r.leaveToBalance(o) || c == nil {
			return
		}
		before := c.Value
		unsold := rest(cmp.Or(o.Qty, c.Qty.Add(o.Filled)), o.Filled)
		c.bookExcess(o, unsold.Sub(c.remove(unsold)))
		value = before.Sub(c.Value)
		c.Cash = c.Cash.Add(value)
	}
	if o.IsLimited {
		c := r.getOrAddCoins(o.place)
		c.Unconfirmed = c.Unconfirmed.Add(value)
	}
}

// couldBe reports whether an order in a broker's list could be this order, which has no ID.
func (o *order) couldBe(listed *trade.ListedOrder) bool {
	isInTime := listed.Created.After(o.Sent.Add(-brokerClockError)) && listed.Created.Before(o.lastArrival())
	isSameName := o.ClientID != "" && listed.ClientID == o.ClientID
	isOtherName := o.ClientID != "" && listed.ClientID != "" && !isSameName
	return listed.ID != "" && listed.Side == o.Side && isSamePair(listed.Symbol, o.Symbol) && !isOtherName &&
		(isInTime || listed.Created.IsZero() && isSameName) && (isSameName || o.Qty.IsZero() || o.Qty == listed.Qty)
}

// hasSizeOf reports whether a listed order has this order's size, apart from rounding. A client ID proves nothing: a bot can repeat or copy it.
func (o *order) hasSizeOf(listed *trade.ListedOrder) bool {
	if !o.Qty.IsZero() {
		return listed.Qty == o.Qty || listed.Qty == o.Qty.Add(money.FromUnits(1))
	}
	difference := cmp.Or(listed.QuoteQty, listed.Cost).Sub(o.Money).Abs()
	return !o.Money.Less(difference.Mul(money.Int(100)))
}

// isNewerThan reports whether this order was sent after the broker had created a listed one. Some brokers state only whole seconds.
func (o *order) isNewerThan(listed *trade.ListedOrder) bool {
	precision := time.Millisecond
	if listed.Created.Nanosecond() == 0 {
		precision = time.Second
	}
	return listed.Created.Before(o.Sent.Truncate(precision))
}

// identify looks for an order without an ID among the orders that the broker has listed. It returns false if a listed order could be the
// wanted one, but it is not certain that no other order is meant.
func (r *record) identify(o *order, listed []trade.ListedOrder, now time.Time) (isComplete bool) {
	isComplete = true
	for i := range listed {
		candidate := &listed[i]
		if !o.couldBe(candidate) || r.knows(candidate.Symbol, candidate.ID) {
			continue
		}
		isSameName := o.ClientID != "" && candidate.ClientID == o.ClientID
		holder := slices.IndexFunc(r.Orders, func(other *order) bool { return other.BatchID == candidate.ID })
		isProved := holder >= 0 && o.NeedsProof && r.Orders[holder].Owner == o.Owner
		mayBeOthers := holder >= 0 || o.NeedsProof || o.isNewerThan(candidate)
		mayBeForgotten := !r.Ended.Forgotten.IsZero() && !candidate.Created.After(r.Ended.Forgotten.Add(brokerClockError))
		mayBeUnpublished := !isSameName && now.Sub(candidate.Created) < publishDelay // by another node
		mayBeOwners := !isSameName && o.Side == buy && o.Qty.IsZero() && (o.Money.IsZero() || candidate.QuoteQty != o.Money)
		mayBeOfPair := slices.ContainsFunc(r.Orders, func(pair *order) bool { return pair.HasTwoIDs && pair.ID == "" && pair.couldBe(candidate) })
		if !isProved && (mayBeOthers || mayBeUnpublished || mayBeOwners) || mayBeForgotten || mayBeOfPair || !o.hasSizeOf(candidate) {
			isComplete = false
			continue
		}
		if isProved { // the holder takes over the ID that this order has held
			r.Orders[holder].BatchID, o.BatchID = o.BatchID, ""
		}
		o.ID, o.List = candidate.ID, cmp.Or(candidate.List, o.List)
		r.advance(o, candidate, now)
		return true
	}
	return isComplete
}

// possibleValue returns the value of the listed orders that a dead node may have sent with its allowance. They may also be the owner's.
func (r *record) possibleValue(allowance *order, listed []trade.ListedOrder) (sum money.Amount) {
	for i := range listed {
		candidate := &listed[i]
		value := cmp.Or(money.Max(candidate.Notional, candidate.Cost), allowance.Value)
		if !allowance.couldBe(candidate) || r.knows(candidate.Symbol, candidate.ID) || allowance.Value.Less(value) {
			continue
		}
		if candidate.Ended && (candidate.Filled.IsZero() || !candidate.Cost.IsZero()) && candidate.Successor == "" {
			value = candidate.Cost
		}
		sum = sum.Add(value)
	}
	return money.Min(sum, allowance.Value)
}

// expireNodes turns the allowances of other nodes that no longer renew them into orders of unknown outcome.
func (r *record) expireNodes(own string, now time.Time) {
	for id, n := range r.Nodes {
		silence := now.Sub(n.Updated)
		if id == own || silence <= allowanceLife+listingDelay {
			continue
		}
		for _, a := range n.Allowances {
			r.Orders = append(r.Orders, &order{Key: id, place: a.place, Value: a.Value, IsLimited: true, Sent: a.Since, LastSent: n.Updated.Add(allowanceLife)})
		}
		if n.Allowances = nil; silence > 24*time.Hour {
			delete(r.Nodes, id)
		}
	}
}

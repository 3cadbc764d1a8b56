package book

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// Report is what the exchange has said when Warder asked about the book's spot orders.
type Report struct {
	Times
	Began    time.Time
	Open     []trade.ListedOrder
	States   []trade.ListedOrder // from lookups
	Searches map[string]History  // by the key of an order without an ID
	Asked    []string            // the keys of the orders that were looked up or searched
	Missing  []string            // the keys of the orders whose IDs the exchange does not know
}

// History has the orders that have ended since an order was sent.
type History struct {
	Ended     []trade.ListedOrder
	IsPartial bool // the exchange has no such list, or none that goes back far enough
}

func (p *Report) openSpot() []trade.ListedOrder {
	return where(p.Open, func(o trade.ListedOrder) bool { return o.Kind == trade.Spot })
}

// Describes reports whether the report has the state of a spot order.
func (p *Report) Describes(o *Order) bool {
	isIt := func(state trade.ListedOrder) bool { return state.ID == o.ID && IsSamePair(state.Symbol, o.Symbol) }
	return slices.ContainsFunc(p.Open, isIt) || slices.ContainsFunc(p.States, isIt)
}

// ApplyReport brings the spot orders up to date. A report may be older than the book.
func (b *Book) ApplyReport(p *Report, now time.Time) {
	open := p.openSpot()
	states := slices.Concat(open, p.States)
	slices.SortStableFunc(states, func(a, b trade.ListedOrder) int { return cmp.Compare(a.Side, b.Side) }) // purchases first
	for _, state := range states {
		if o := b.FindOrder(state.Symbol, state.ID); o != nil {
			b.advance(o, &state, now)
			o.lowerToListed(&state, p)
		}
	}
	for _, o := range where(b.Orders, func(o *Order) bool { return slices.Contains(p.Asked, o.Key) }) {
		o.Asked = now
		history, isSearched := p.Searches[o.Key]
		if o.ID == "" && isSearched {
			b.applySearch(o, slices.Concat(open, history.Ended), history.IsPartial, p, now)
		} else if slices.Contains(p.Missing, o.Key) && now.Sub(o.Seen) > timing.Memory {
			b.writeOff(o)
		}
	}
	b.endGaps(p, now) // the orders that the book describes exactly come first
	b.applyCreditReport(p, now)
}

// applySearch looks for an order without an ID in the lists of a report. The search ends once these lists must have the order.
func (b *Book) applySearch(o *Order, listed []trade.ListedOrder, isPartial bool, p *Report, now time.Time) {
	isOver := !p.Began.Before(o.shownBy(p.Times))
	isAbsent := b.identify(o, listed, isOver, now) && !isPartial
	if o.ID != "" {
		return
	}
	o.noteSearch(isAbsent, p.Began)
	switch {
	case !isOver:
	case isAbsent:
		b.remove(o)
		b.doubtByBalance(o)
	default:
		b.writeOff(o)
	}
}

// couldBe reports whether a listed order could be this order, which has no ID.
func (o *Order) couldBe(listed *trade.ListedOrder) bool {
	isOwnID := listed.ID == o.BatchID && o.Sent.Sub(listed.Created) < timing.Delivery // an answer's time is not corrected for the exchange's clock
	isInTime := (isOwnID || listed.Created.After(o.Sent.Add(-timing.ClockError))) && listed.Created.Before(o.lastArrival())
	switch {
	case listed.ID == "" || listed.Side != o.Side || !IsSamePair(listed.Symbol, o.Symbol):
		return false
	case o.hasNameOf(listed):
		return isInTime || listed.Created.IsZero()
	case o.hasOtherNameThan(listed): // a cancellation renames an order at some exchanges
		return isInTime && listed.Ended && listed.Filled != listed.Qty && o.hasSizeOf(listed)
	}
	hasSize := o.Qty.IsZero() || o.Qty == listed.Qty || o.mayHaveShrunkTo(listed)
	return isInTime && hasSize
}

func (o *Order) hasNameOf(listed *trade.ListedOrder) bool {
	return o.ClientID != "" && trade.IsSameClientID(listed.ClientID, o.ClientID)
}

func (o *Order) hasOtherNameThan(listed *trade.ListedOrder) bool {
	return o.ClientID != "" && listed.ClientID != "" && !o.hasNameOf(listed)
}

// hasSizeOf reports whether a listed order has this order's size, apart from rounding. A client ID proves nothing: a bot can repeat or copy it.
func (o *Order) hasSizeOf(listed *trade.ListedOrder) bool {
	if !o.Qty.IsZero() {
		return listed.Qty == o.Qty || listed.Qty == o.Qty.Add(money.FromUnits(1))
	}
	return isWithinHundredth(cmp.Or(listed.QuoteQty, listed.Cost).Sub(o.Money).Abs(), o.Money)
}

// hasValueOf reports whether a listed purchase can have been admitted with this order's value.
func (o *Order) hasValueOf(listed *trade.ListedOrder) bool {
	return o.isPurchase() && (listed.Notional == o.Value || listed.AtMarket && !o.Value.Less(listed.Cost))
}

// isNewerThan reports whether this order was sent after the exchange had created a listed one. Some exchanges state only whole seconds.
func (o *Order) isNewerThan(listed *trade.ListedOrder) bool {
	precision := time.Millisecond
	if listed.Created.Nanosecond() == 0 {
		precision = time.Second
	}
	return !listed.Created.IsZero() && listed.Created.Before(o.Sent.Truncate(precision))
}

// mayLackEqual reports whether the book can still lack an order of some age that is like this one. A purchase is added only with its answer.
// isDistinct means that only another bot's order can be mistaken for it.
func (b *Book) mayLackEqual(o *Order, age time.Duration, isDistinct bool) bool {
	if slices.ContainsFunc(b.allowances(), func(a Allowance) bool {
		return a.Owner != o.Owner && a.Side == o.Side && IsSamePair(a.Symbol, o.Symbol)
	}) {
		return age < timing.Answer
	}
	return !isDistinct && age < timing.Publish
}

// identify gives an order without an ID that of a listed order, if it is certain that no other order is meant. It reports whether no
// listed order can be the wanted one. isComplete means that the lists lag no longer.
func (b *Book) identify(o *Order, listed []trade.ListedOrder, isComplete bool, now time.Time) (isAbsent bool) {
	candidates := where(listed, func(other trade.ListedOrder) bool { return o.couldBe(&other) && !b.Knows(other.Symbol, other.ID) })
	for _, candidate := range withFirst(candidates, func(other trade.ListedOrder) bool { return o.hasNameOf(&other) && o.hasValueOf(&other) }) {
		isSameName := o.hasNameOf(&candidate)
		holder := slicesx.First(b.Orders, func(other *Order) bool { return other.BatchID == candidate.ID })
		isProved := holder != nil && o.NeedsProof && holder.Owner == o.Owner && holder.Lost.Sub(o.Lost).Abs() < timing.Tick // one batch
		lacksProof := o.NeedsProof && (o.BatchID != "" || !isSameName)
		isDoubtfullyRenamed := o.hasOtherNameThan(&candidate) && (!isComplete || len(candidates) > 1)
		mayBeLaterOrder := lacksProof || isDoubtfullyRenamed
		mayBeOthers := holder != nil || o.isNewerThan(&candidate) || mayBeLaterOrder
		mayBeUnpublished := b.mayLackEqual(o, now.Sub(candidate.Created), isSameName && len(candidates) == 1)
		mayBeOwners := !isSameName && o.isPurchase() && o.Qty.IsZero() && (o.Money.IsZero() || candidate.QuoteQty != o.Money)
		mayBeForgotten := !b.Ended.Forgotten.IsZero() && !candidate.Created.After(b.Ended.Forgotten.Add(timing.ClockError)) &&
			(!candidate.Created.IsZero() || !isProved)
		hasRival := slices.ContainsFunc(b.Orders, func(other *Order) bool {
			awaitsAnswer := other.State() == Sent && now.Sub(other.Sent) < timing.Answer
			isClearer := other.hasNameOf(&candidate) || o.ClientID != "" || awaitsAnswer
			fitsBetter := !isProved && (!isSameName && isClearer || awaitsAnswer && other.hasNameOf(&candidate) && other.hasSizeOf(&candidate))
			if other.Owner == o.Owner { // only client IDs and values tell a bot's orders of one size apart
				isOthersValue := other.hasValueOf(&candidate) && !o.hasValueOf(&candidate) && !isProved
				isLessExact := !isSameName || o.Qty.IsZero() && !other.Qty.IsZero() && candidate.QuoteQty != o.Money
				fitsBetter = isLessExact && other.hasSizeOf(&candidate) && (other.hasNameOf(&candidate) || isOthersValue)
			}
			return other.ID == "" && (other.HasTwoIDs || fitsBetter) && other.couldBe(&candidate)
		})
		if !isProved && (mayBeOthers || mayBeUnpublished || mayBeOwners) || mayBeForgotten || hasRival || !o.hasSizeOf(&candidate) {
			continue
		}
		if isProved { // the holder takes over the ID that this order has held
			holder.BatchID, o.BatchID = o.BatchID, ""
		}
		isDearer := o.IsLimited && o.isPurchase() && !candidate.AtMarket && o.Value.Less(candidate.Notional)
		if isDearer { // it is another order of that size, whose value this one has not taken from the turnover
			o.Value, o.HasRefund = candidate.Notional, false
		}
		o.name(candidate.ID, candidate.List)
		b.advance(o, &candidate, now)
		break
	}
	return len(candidates) == 0
}

// othersBefore returns the owner's part of the last balance, as a bound beyond which the balance may show the effect of an order.
func (b *Book) othersBefore(o *Order) *money.Amount {
	last := b.lastBalance(o.Symbol)
	switch {
	case last == nil || !o.IsLimited:
		return nil
	case o.isSale():
		return new(last.Peak)
	}
	return new(last.Others)
}

// doubtByBalance asks the owner about an order that the history lacks, if the balance has moved as the order would have moved it.
func (b *Book) doubtByBalance(o *Order) {
	last := b.lastBalance(o.Symbol)
	if o.Others == nil || last == nil || b.Balances.At.Before(o.Sent) || b.Balances.ShowSales {
		return
	}
	h := b.holdingOf(last)
	others := last.Qty.Sub(sum(h.coins, qtyOf))
	shown := rest(others, o.Others.Add(sum(h.coins, soldOf)).Add(h.mayBuy))
	if o.isSale() {
		shown = rest(*o.Others, others.Add(sum(h.coins, boughtOf)).Add(h.maySell))
	}
	switch {
	case isWithinHundredth(shown, o.Qty): // fees explain that
	case o.isSale():
		b.addDoubt(o.Place, money.Min(shown, o.Qty))
	default:
		if shown.Less(o.Qty) {
			o.Value, o.Qty = Scale(o.Value, shown, o.Qty), shown
		}
		b.writeOff(o)
	}
}

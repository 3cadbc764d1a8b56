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

// gap is a time in which a bot may have sent orders that the book lacks. It ends when the exchange's lists must have these orders.
type gap struct {
	Key string
	Place
	From, Until, Asked time.Time
}

// deadAllowance is the part of a position limit that a node may have spent before it died.
type deadAllowance struct {
	gap
	Value money.Amount
}

// restoredCoins are those that a bot may have sold between a backup and its restore.
type restoredCoins struct {
	gap
	Qty money.Amount
	// Sold is the part of Qty that the exchange's history shows as sold, and that the bot's coins no longer include.
	Sold money.Amount
}

// inDoubt returns the coins that the bot still has in the book, and may have sold.
func (r *restoredCoins) inDoubt() money.Amount { return rest(r.Qty, r.Sold) }

func (a *deadAllowance) worstCase() *Order {
	return &Order{Key: a.Key, Place: a.Place, Value: a.Value, IsLimited: true, Sent: a.From, Asked: a.Asked}
}

func (r *restoredCoins) worstCase() *Order {
	return &Order{Key: r.Key, Place: r.Place, Qty: r.Qty, Filled: r.Sold, Sent: r.From, Asked: r.Asked}
}

// withDead returns the orders, and the worst that dead nodes can have sent.
func (b *Book) withDead() []*Order {
	return append(slices.Clip(b.Orders), slicesx.Map(b.dead, (*deadAllowance).worstCase)...)
}

// PossibleOrders returns the orders, and the worst that each gap can have. The caller must not change them.
func (b *Book) PossibleOrders() []*Order {
	return append(b.withDead(), slicesx.Map(b.restored, (*restoredCoins).worstCase)...)
}

func (g *gap) isOver(t Times, at time.Time) bool { return !at.Before(g.Until.Add(t.Validity + t.Lag)) }

func (g *gap) isOf(c *coins) bool { return g.Owner == c.Owner && IsSamePair(g.Symbol, c.Symbol) }

// search returns the unknown spot orders of a gap's time, if a report ends the gap.
func (b *Book) search(g *gap, p *Report, now time.Time) (found []trade.ListedOrder, hasEnded bool) {
	if slices.Contains(p.Asked, g.Key) {
		g.Asked = now
	}
	_, isSearched := p.Searches[g.Key]
	return b.unknownIn(g, p, g.Side), isSearched && g.isOver(p.Times, p.Began)
}

// unknownIn returns the spot orders on one side of a gap's symbol that a report lists for the gap's time, and that the book lacks.
func (b *Book) unknownIn(g *gap, p *Report, side string) []trade.ListedOrder {
	return where(slices.Concat(p.openSpot(), p.Searches[g.Key].Ended), func(o trade.ListedOrder) bool {
		isInTime := o.Created.After(g.From.Add(-timing.ClockError)) && o.Created.Before(g.Until.Add(timing.Delivery))
		isAtPlace := o.Side == side && IsSamePair(o.Symbol, g.Symbol)
		isUnknown := o.ID != "" && !b.Knows(o.Symbol, o.ID)
		return isInTime && isAtPlace && isUnknown
	})
}

// endGaps turns what a report finds into unconfirmed purchases and into doubt. Without a whole history, the worst case counts.
func (b *Book) endGaps(p *Report, now time.Time) {
	b.dead = where(b.dead, func(a *deadAllowance) bool {
		found, hasEnded := b.search(&a.gap, p, now)
		if !hasEnded {
			return true
		}
		lost := a.worstCase()
		if !p.Searches[a.Key].IsPartial {
			lost.Value, lost.Qty = money.Min(a.Value, sum(found, a.possibleCost)), a.boughtBy(found)
		}
		b.writeOff(lost)
		return false
	})
	b.restored = where(b.restored, func(r *restoredCoins) bool {
		found, hasEnded := b.search(&r.gap, p, now)
		b.countSalesSinceBackup(r, p, now)
		if hasEnded && !p.Searches[r.Key].IsPartial && r.Until.Sub(r.From) < timing.History {
			r.Qty = money.Min(r.Qty, sum(found, mostFilled))
		}
		if hasEnded {
			b.addDoubt(r.Place, r.inDoubt())
		}
		return !hasEnded
	})
}

// possibleCost returns what a listed order can cost, if a dead node may have sent it with this allowance. It may also be the owner's.
func (a *deadAllowance) possibleCost(listed trade.ListedOrder) money.Amount {
	value := cmp.Or(money.Max(listed.Notional, listed.Cost), a.Value)
	switch {
	case a.Value.Less(value) && !listed.AtMarket: // a market order can cost more than the value with which it was admitted
		return zero
	case listed.Ended && (listed.Filled.IsZero() || !listed.Cost.IsZero()) && listed.Successor == "":
		return listed.Cost
	}
	return value
}

// boughtBy returns the coins that the listed purchases of a dead node have brought, less the fees that the list states. It returns 0 if an
// order can still be filled, or if the orders cost more than the allowance, so that some are the owner's.
func (a *deadAllowance) boughtBy(found []trade.ListedOrder) money.Amount {
	own := where(found, func(listed trade.ListedOrder) bool { return !a.possibleCost(listed).IsZero() })
	mayBeFilled := func(listed trade.ListedOrder) bool { return !listed.Ended || listed.Successor != "" }
	if slices.ContainsFunc(own, mayBeFilled) || a.Value.Less(sum(own, a.possibleCost)) {
		return zero
	}
	return sum(own, func(listed trade.ListedOrder) money.Amount { return rest(listed.Filled, listed.Fee) })
}

// mostFilled returns the most that a listed order fills, with the order that it has placed as a stop.
func mostFilled(listed trade.ListedOrder) money.Amount {
	if listed.Ended && listed.Successor == "" {
		return listed.Filled
	}
	return money.Max(listed.Qty, listed.Filled)
}

package book

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// Assign takes an operator's word for a bot's coins, or for its credit, and returns their quantity before. It ends all doubt about them,
// apart from open orders. The change is neither a gain nor a loss.
func (b *Book) Assign(at Place, qty, price money.Amount, isCredit bool) (before money.Amount) {
	c := b.coinsAt(at)
	if isCredit {
		before, c.surplus = c.Credit, surplus{Credit: qty, CreditPrice: cmp.Or(price, c.CreditPrice)}
		return before
	}
	before = c.Qty
	if len(b.Restore.Unassigned) > 0 {
		b.Reading.Scope = "" // entries wait for the next reading, which finds a bid that is still open
	}
	b.Restore.Unassigned = where(b.Restore.Unassigned, func(name string) bool { return !IsSamePair(name, at.Symbol) })
	b.claim(c, qty)
	value := ValueAt(price, qty)
	if c.Qty.Sign() > 0 { // at the price with which the loss was last counted
		value = Scale(c.Value, qty, c.Qty)
	}
	c.withdraw(c.Qty)
	c.deposit(qty, value)
	b.restored = where(b.restored, func(r *restoredCoins) bool { return !r.isOf(c) })
	if last := b.lastBalance(c.Symbol); last != nil {
		last.othersPeak = othersPeak{}
	}
	if !c.Unfollowed.IsZero() { // the quantity includes the sales so far, so these must not explain a later balance
		c.Unfollowed = later(c.Unfollowed, b.Balances.At)
	}
	b.Notices = slices.DeleteFunc(b.Notices, func(n notice) bool { return n.Text == c.Stopped })
	c.Unconfirmed, c.surplus, c.Stopped, c.Missing = zero, surplus{DoubtPrice: c.DoubtPrice}, "", missing{}
	b.concludeDoubt(c)
	return before
}

// Adopt takes an operator's word that an open spot order is a bot's. What it has filled so far belongs to the assigned coins, and its
// later fills change them. value is the most that its rest can cost. An OCO pair has Alternatives, and its second ID in Successor.
func (b *Book) Adopt(key string, owner identity.Principal, listed *trade.ListedOrder, value money.Amount, isDedicated bool, now time.Time) {
	mayBeIt := func(o *Order) bool { return o.Kind == trade.Spot && o.ID == "" && o.couldBe(listed) }
	if b.Knows(listed.Symbol, listed.ID) || slices.ContainsFunc(b.Orders, mayBeIt) {
		return
	}
	o := NewOrder(key, owner, listed.Side, &listed.OrderFacts, now)
	o.Value, o.IsLimited, o.IsOwnSale = listed.Cost.Add(value), true, o.isSale()
	o.TakeAnswer(Reply{ID: listed.ID}, now)
	if len(listed.Alternatives) > 0 {
		o.HasTwoIDs, o.SecondID = true, listed.Successor
	}
	o.IsCovered, o.fills = isDedicated && o.isSale(), fills{listed.Filled, listed.Cost, listed.Fee, listed.QuoteFee, listed.OtherFee}
	b.Orders, b.Reading.Scope = append(b.Orders, &o), "" // the last reading counts the order too
}

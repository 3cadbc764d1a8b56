package book

import (
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// maxCreditOrders is how many orders on credit the book keeps for a bot and a symbol. Older ones count as filled for good.
const maxCreditOrders = 100

// credit is what a bot may sell where Warder does not follow its orders: its accepted purchases minus its sales. Each counts as filled
// until the exchange says otherwise.
type credit struct {
	Credit money.Amount `json:"credit,omitzero"`
	// CreditPrice is the market's price at the last purchase.
	CreditPrice money.Amount `json:"credit_price,omitzero"`
	// Unread are the orders whose end the exchange has not stated, the oldest first. The slice is never changed in place.
	Unread []creditOrder `json:"unread,omitempty"`
}

// creditOrder is an order on credit. Its List is "" if Warder cannot look it up.
type creditOrder struct {
	Order
	Coins money.Amount `json:"coins"` // that it has added to the credit, or taken from it
	// GivesNothing means that the purchase has not added its Coins. It is kept only for its turnover.
	GivesNothing bool `json:"gives_nothing,omitempty"`
}

// Credit describes an order that Warder does not follow.
type Credit struct {
	Coins, Price money.Amount // the most that it buys or sells, and the market's price at a purchase
	GivesNothing bool
}

func (c *coins) addUnread(o creditOrder) {
	c.Unread = append(slices.Clone(c.Unread[max(0, len(c.Unread)+1-maxCreditOrders):]), o)
}

func (c *coins) sellOnCredit(sale Order) {
	c.Overdrawn, c.Credit, c.Traded = c.Overdrawn.Add(rest(sale.Qty, c.Credit)), rest(c.Credit, sale.Qty), later(c.Traded, sale.Sent)
	c.addUnread(creditOrder{Order: sale, Coins: sale.Qty})
}

// CreditPrice returns the price at which a bot has last got credit for a symbol, or 0.
func (b *Book) CreditPrice(owner identity.Principal, name string) money.Amount {
	return b.coinsOrNone(owner, name).CreditPrice
}

// CreditHolders returns each bot and symbol with orders on credit that no assignment has replaced.
func (b *Book) CreditHolders() (holders []Slot) {
	for _, c := range b.Coins {
		if !c.CreditPrice.IsZero() || len(c.Unread) > 0 {
			holders = append(holders, c.slot())
		}
	}
	return holders
}

// HasCredit reports whether a bot is among the [Book.CreditHolders] of a symbol.
func (b *Book) HasCredit(at Slot) bool {
	return slices.ContainsFunc(b.CreditHolders(), func(holder Slot) bool {
		return holder.Owner == at.Owner && IsSamePair(holder.Symbol, at.Symbol)
	})
}

// MostOnCredit returns the most coins that a bot on credit can have got through Warder. Each sale that the exchange has not described
// may have been cancelled, so it is added again.
func (b *Book) MostOnCredit(at Slot) money.Amount {
	c := b.coinsOrNone(at.Owner, at.Symbol)
	sales := where(c.Unread, func(o creditOrder) bool { return o.isSale() })
	return c.Qty.Add(c.Credit).Add(sum(sales, func(o creditOrder) money.Amount { return o.Coins }))
}

// CreditOrders returns the orders on credit that keep selects. The caller must not change them.
func (b *Book) CreditOrders(keep func(*Order) bool) (found []*Order) {
	for _, c := range b.Coins {
		for i := range c.Unread {
			if o := &c.Unread[i].Order; keep(o) {
				found = append(found, o)
			}
		}
	}
	return found
}

// findUnread returns an order on credit that the caller may change, or nil.
func (b *Book) findUnread(wanted *Order) (*coins, *creditOrder) {
	c := b.coinsOrNone(wanted.Owner, wanted.Symbol)
	at := slices.IndexFunc(c.Unread, func(o creditOrder) bool { return o.Key == wanted.Key })
	if at < 0 {
		return nil, nil
	}
	c.Unread = slices.Clone(c.Unread)
	return c, &c.Unread[at]
}

func (b *Book) settleCredit(a *Answer, now time.Time) {
	switch c, stored := b.findUnread(&a.Order); {
	case a.Order.isPurchase():
		c = b.coinsAt(a.Order.Place)
		if c.CreditPrice = a.Credit.Price; !a.Credit.GivesNothing {
			c.Credit = c.Credit.Add(a.Credit.Coins)
		}
		if a.Order.Sent.Before(c.Traded) { // its answer is late, so it explains the sales in between
			c.Credit, c.Overdrawn = rest(c.Credit, c.Overdrawn), rest(c.Overdrawn, c.Credit)
		}
		if a.Order.List != "" {
			c.addUnread(creditOrder{a.Order, a.Credit.Coins, a.Credit.GivesNothing})
		}
	case stored != nil && a.IsVoid:
		b.endCreditOrder(c, *stored, now)
	case stored != nil:
		stored.name(a.Order.ID, "")
	}
	if a.State != nil {
		b.advanceCreditOrder(&a.Order, a.State, now)
	}
}

func (b *Book) advanceCreditOrder(wanted *Order, state *trade.ListedOrder, now time.Time) {
	c, o := b.findUnread(wanted)
	switch {
	case o == nil || o.ID != state.ID || o.Side != state.Side || !IsSamePair(o.Symbol, state.Symbol):
	case state.Ended:
		b.noteNewFill(&o.Order, state, now)
		o.Filled, o.Cost = state.Filled, state.Cost
		if state.Successor != "" { // the order that a stop has placed counts as filled
			o.Filled = o.Coins
		}
		b.endCreditOrder(c, *o, now)
	default:
		o.Seen = now
	}
}

// endCreditOrder corrects the credit by what an order has really filled. A purchase's turnover returns only as far as its coins are still
// there: what the bot has sold of them counts as an entry.
func (b *Book) endCreditOrder(c *coins, o creditOrder, now time.Time) {
	c.Unread = where(c.Unread, func(other creditOrder) bool { return other.Key != o.Key })
	unfilled, added := rest(o.Coins, o.Filled), zero
	if o.isSale() {
		added = unfilled
	} else if !o.GivesNothing {
		unfilled, added = money.Min(unfilled, c.Credit), rest(o.Filled, o.Coins)
		c.Credit = c.Credit.Sub(unfilled)
	}
	c.Credit, c.Overdrawn = c.Credit.Add(rest(added, c.Overdrawn)), rest(c.Overdrawn, added)
	if o.ID == "" {
		return
	}
	ended := b.noteEnded(&o.Order, now)
	if o.Filled.IsZero() || !o.Qty.IsZero() { // the Coins of an amount of money are only an estimate
		ended.noteUnfilled(&o.Order, money.Min(Scale(o.Value, unfilled, o.Coins), rest(o.Value, o.Cost)))
	}
}

// CanBeRead reports whether the exchange can say how an order on credit has ended. One without an ID must no longer be able to arrive.
func (o *Order) CanBeRead(now time.Time) bool {
	age := now.Sub(o.lastArrival())
	return o.List != "" && (o.ID != "" || age > timing.Publish && age < timing.Day)
}

func (b *Book) applyCreditReport(p *Report, now time.Time) {
	for _, wanted := range b.CreditOrders(func(o *Order) bool { return slices.Contains(p.Asked, o.Key) || p.Describes(o) }) {
		for i := range p.States {
			b.advanceCreditOrder(wanted, &p.States[i], now)
		}
		c, o := b.findUnread(wanted)
		if o == nil {
			continue
		}
		o.Asked = p.Began
		if history, isSearched := p.Searches[o.Key]; isSearched && !history.IsPartial && o.ID == "" {
			if filled, isKnown := b.largestFill(o, history.Ended); isKnown && !p.Began.Before(o.shownBy(p.Times)) {
				o.Filled = filled
				b.endCreditOrder(c, *o, now)
			}
		} else if slices.Contains(p.Missing, o.Key) && now.Sub(o.Sent) > timing.Memory {
			o.Filled = o.Coins
			b.endCreditOrder(c, *o, now)
		}
	}
}

// largestFill returns the largest fill among the listed orders that could be an order without an ID. isKnown is false while one is open.
func (b *Book) largestFill(o *creditOrder, listed []trade.ListedOrder) (filled money.Amount, isKnown bool) {
	for i := range listed {
		other := &listed[i]
		isInTime := other.Created.IsZero() || other.Created.Sub(o.Sent).Abs() < 2*timing.Delivery
		isLarger := !o.Qty.IsZero() && !isWithinHundredth(rest(money.Max(other.Qty, other.Filled), o.Qty), o.Qty)
		if other.Side != o.Side || !isInTime || isLarger || b.Knows(other.Symbol, other.ID) ||
			len(b.CreditOrders(func(known *Order) bool { return known.HasID(other.Symbol, other.ID) })) > 0 {
			continue
		}
		if !other.Ended {
			return zero, false
		}
		if filled = money.Max(filled, money.Min(mostFilled(*other), o.Coins)); !o.Money.IsZero() && o.hasSizeOf(other) {
			filled = money.Max(filled, other.Filled)
		}
	}
	return filled, true
}

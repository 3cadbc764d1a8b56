package book

import (
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
)

// maxSales is how many sales of its own coins a bot may have open for one symbol.
const maxSales = 500

// Sale is a spot sale that needs the bot's own coins. If its Order has an ID, it changes the quantity of that open sale.
type Sale struct {
	Order Order
	// Replaces is the ID of a sale that the exchange cancels for this one, if that has no fill. Amends is the same, whatever it has filled.
	Replaces, Amends string
	// Listed is the quantity with which the exchange lists the changed sale, if the bot may take it over from nobody. Otherwise it is 0.
	Listed                money.Amount
	IsOnCredit, IsClosing bool
}

// Leeway says what a sale may take beyond the bot's confirmed coins.
type Leeway struct {
	Times
	// Fees allows the coins that fees have taken from the bot's purchases, up to a hundredth of them.
	Fees bool
	// Credit allows the coins of the purchases that Warder has not followed.
	Credit bool
	// NeedsCoins means that the exchange refuses the sale unless the account has the coins.
	NeedsCoins bool
	// Doubt bounds [Book.Doubt]. Without a bound, coins in doubt cannot be sold.
	Doubt []Bound
	// Price values the coins in doubt in place of the market's price, unless it is 0.
	Price money.Amount
}

// NotOwnError means that a sale is for more coins than the bot has.
type NotOwnError struct {
	Own, InOpenSales money.Amount
	IsClosed         bool // Warder has sold the coins to close the trade
	// InUnknownSales is the part of InOpenSales that the exchange has not named. Warder searches for these sales for the time UnknownFor.
	InUnknownSales money.Amount
	UnknownFor     time.Duration
	// Unread is why Warder could not read the state of the bot's orders, or nil.
	Unread error
}

func (e *NotOwnError) Error() string { return "the sale is for more than the bot's own coins" }

// Sell adds a sale if the bot has the coins, and otherwise returns a [*NotOwnError]. With an inquiry, the sale can also have coins in doubt.
// It can have those of the sale that it replaces: both count until a lookup shows which of them is open.
func (b *Book) Sell(s *Sale, leeway Leeway, asked *Inquiry, now time.Time) (isInDoubt bool, err error) {
	sale := s.Order
	c, sales := b.coinsOrNone(sale.Owner, sale.Symbol), b.openSales(sale.Place)
	refusal := b.describeLack(c, leeway, now)
	added, resized := sale.Qty, b.FindOrder(sale.Symbol, sale.ID)
	switch {
	case resized != nil && slices.Contains(sales, resized) && resized.IsOwnSale && !resized.HasTwoIDs:
		if added = rest(sale.Qty, resized.Qty); added.IsZero() { // the larger quantity counts, because the exchange may refuse the change
			resized.Amended = later(resized.Amended, now)
			return false, nil
		}
	case sale.ID != "" && (s.Listed.IsZero() || b.Knows(sale.Symbol, sale.ID)):
		return false, refusal
	case len(sales) >= maxSales:
		refusal.Unread = fmt.Errorf("it has %d open sales", len(sales))
		return false, refusal
	case sale.ID != "":
		sale.Qty, sale.IsStop, sale.Seen = money.Max(sale.Qty, s.Listed), true, now
		added = sale.Qty
	}
	if old := b.FindOrder(sale.Symbol, s.Replaces); slices.Contains(sales, old) && old.Filled.IsZero() {
		refusal.InOpenSales = refusal.InOpenSales.Sub(old.Qty)
	}
	needed, own := refusal.InOpenSales.Add(added), refusal.Own
	if leeway.Fees {
		own = own.Add(rest(c.Fees, c.Overdrawn))
	}
	lacking := rest(needed, own)
	if added.IsZero() || !lacking.IsZero() && !b.allowsInDoubt(c, &doubtfulSale{s, lacking, leeway, asked}) {
		return false, refusal
	}
	c, sale.Sent = b.coinsAt(sale.Place), now
	c.IsClosed = s.IsClosing
	isInDoubt = rest(own, b.doubted(c)).Less(needed)
	if !lacking.IsZero() {
		c.DoubtPrice, c.SoldNoFees = money.Max(c.DoubtPrice, asked.Price), !leeway.Fees
		if c.SoldNoFees {
			c.Fees = zero
		}
	}
	switch {
	case resized != nil:
		resized.Qty, resized.Amended = sale.Qty, later(resized.Amended, now)
	case s.IsOnCredit:
		c.sellOnCredit(sale)
	default:
		b.Orders = append(b.Orders, &sale)
	}
	return isInDoubt, nil
}

// openSales returns the sales that a bot has sent for a symbol.
func (b *Book) openSales(at Place) []*Order {
	return where(b.OrdersOf(at.Owner, at.Symbol), (*Order).isSale)
}

// inOpenSales returns how many coins these sales can still take.
func (b *Book) inOpenSales(c *coins) money.Amount {
	return sum(b.openSales(Place{Slot: c.slot()}), (*Order).unfilled)
}

// describeLack says what a bot has for certain, and what its open sales need.
func (b *Book) describeLack(c *coins, leeway Leeway, now time.Time) *NotOwnError {
	e := &NotOwnError{Own: c.Qty, InOpenSales: b.inOpenSales(c), IsClosed: c.IsClosed}
	if leeway.Credit {
		e.Own = e.Own.Add(c.Credit)
	}
	for _, o := range b.OrdersOf(c.Owner, c.Symbol) {
		e.Own = rest(e.Own, o.withheldForFees(leeway))
		if o.isSale() && o.ID == "" {
			e.InUnknownSales, e.UnknownFor = e.InUnknownSales.Add(o.Qty), max(e.UnknownFor, o.shownBy(leeway.Times).Sub(now))
		}
	}
	return e
}

// withheldForFees returns the coins of a purchase that its unknown fees can have taken, if the bot may not sell these.
func (o *Order) withheldForFees(leeway Leeway) money.Amount {
	if !o.isPurchase() || !o.FeesUnknown || leeway.Fees {
		return zero
	}
	return o.Filled.Div(money.Int(100), money.Up)
}

// MayHaveMore reports whether a new balance could give a bot the coins that a sale lacks, as after a split.
func (b *Book) MayHaveMore(sale *Order, isDedicated bool) bool {
	c := b.coinsOrNone(sale.Owner, sale.Symbol)
	return c.Qty.Add(c.Fees).Less(sale.Qty) && (isDedicated || c.mayHaveCoins()) &&
		!slices.ContainsFunc(b.OrdersOf(sale.Owner, sale.Symbol), (*Order).isPurchase)
}

// LastPrice returns the price at which the book has last valued a bot's coins, or 0.
func (b *Book) LastPrice(at Slot) money.Amount { return b.coinsOrNone(at.Owner, at.Symbol).price() }

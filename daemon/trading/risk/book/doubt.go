package book

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/loss"
	"warder/daemon/trading/risk/timing"
)

// surplus is what a bot may sell, or has sold, beyond its own coins of a symbol.
type surplus struct {
	// Fees are the coins that fees have taken from purchases, and that the bot may still sell.
	Fees money.Amount `json:"fees,omitzero"`
	// DoubtPrice values the coins in doubt. It is 0 while there are none.
	DoubtPrice money.Amount `json:"doubt_price,omitzero"`
	// Overdrawn are the coins that sales have taken beyond the bot's, while an unconfirmed order can still explain that.
	// OverdrawnCash is what they have brought in.
	Overdrawn     money.Amount `json:"overdrawn,omitzero"`
	OverdrawnCash money.Amount `json:"overdrawn_cash,omitzero"`
	LastSales     loss.Sales   `json:"last_sales,omitempty"`
	SoldNoFees    bool         `json:"sold_no_fees,omitempty"` // the last sale in doubt had no leeway for Fees
	// Oversold are the overdrawn coins that no order explains. Only an operator clears them.
	Oversold money.Amount `json:"oversold,omitzero"`
	// Doubted are the coins that the bot may sell, although an unknown order may have sold them before. Only an operator clears them.
	Doubted money.Amount `json:"doubted,omitzero"`
	credit
}

// overdraw notes that a sale has taken more than the bot's own coins, and what that has brought in.
func (b *Book) overdraw(c *coins, o *Order, qty, proceeds money.Amount) {
	beyondCredit := rest(qty, c.Credit)
	mayBeFees := !c.Fees.Less(beyondCredit) && b.mayHaveSoldFees(c, beyondCredit)
	c.Credit = rest(c.Credit, qty)
	if !o.IsOwnSale || mayBeFees && c.Overdrawn.IsZero() { // the next purchase must not repay the excess for fees
		c.Fees = rest(c.Fees, beyondCredit)
		return
	}
	c.Overdrawn, c.OverdrawnCash = c.Overdrawn.Add(beyondCredit), c.OverdrawnCash.Add(Scale(proceeds, beyondCredit, qty))
	if !o.IsCovered && c.DoubtPrice.IsZero() && qty.Sign() > 0 {
		c.DoubtPrice = proceeds.Div(qty, money.Up)
	}
}

// mayHaveSoldFees reports whether a sale's excess can be the bot's fees. These come from the owner's coins.
// If the last balance has too few of those, the unread fill of a purchase is the likelier cause.
func (b *Book) mayHaveSoldFees(c *coins, qty money.Amount) bool {
	last := b.lastBalance(c.Symbol)
	isUnread := func(o *Order) bool { return o.isPurchase() && o.State() != Ended }
	return last == nil || !last.Others.Less(qty) || !slices.ContainsFunc(b.OrdersOf(c.Owner, c.Symbol), isUnread)
}

// repayFromCoins books the overdrawn coins as sold, as far as the bot has coins again. So the order of two statements does not matter.
func (c *coins) repayFromCoins() {
	qty := money.Min(c.Qty, c.Overdrawn)
	if proceeds := Scale(c.OverdrawnCash, qty, c.Overdrawn); proceeds.IsZero() {
		c.withdraw(qty)
	} else {
		c.remove(qty)
		c.Cash, c.OverdrawnCash = c.Cash.Add(proceeds), c.OverdrawnCash.Sub(proceeds)
	}
	c.Overdrawn = c.Overdrawn.Sub(qty)
	if newest := c.LastSales.CashOfLast(c.Overdrawn); !newest.IsZero() && !c.OverdrawnCash.IsZero() {
		c.Cash, c.OverdrawnCash = c.Cash.Add(c.OverdrawnCash).Sub(newest), newest
	}
}

// repayFromFees takes the overdrawn coins for those that fees have taken, as far as the bot may sell these.
func (c *coins) repayFromFees() {
	left := rest(c.Overdrawn, c.Fees)
	c.Fees, c.Overdrawn, c.OverdrawnCash = rest(c.Fees, c.Overdrawn), left, Scale(c.OverdrawnCash, left, c.Overdrawn)
}

// reopenDoubt turns up to qty oversold coins into overdrawn ones, because a purchase may explain them after all.
func (c *coins) reopenDoubt(qty money.Amount) {
	qty = money.Min(c.Oversold, qty)
	c.Oversold, c.Overdrawn = c.Oversold.Sub(qty), c.Overdrawn.Add(qty)
}

// concludeDoubt turns the overdrawn coins that no order can explain any more into oversold ones, and forgets doubt that has proved harmless.
func (b *Book) concludeDoubt(c *coins) {
	if c.Overdrawn.IsZero() && len(c.LastSales) > 0 && b.inOpenSales(c).IsZero() {
		c.LastSales = nil
	}
	if c.Overdrawn.IsZero() && c.DoubtPrice.IsZero() {
		return
	}
	c.repayFromCoins()
	if !b.mayExplainOverdrawn(c) {
		if c.repayFromFees(); !c.DoubtPrice.IsZero() && !b.Balances.ShowSales {
			c.Oversold = c.Oversold.Add(c.Overdrawn)
		}
		c.Overdrawn, c.OverdrawnCash, c.LastSales = zero, zero, nil
	}
	if b.owed(c).IsZero() && b.uncovered(c).IsZero() {
		c.DoubtPrice, c.SoldNoFees = zero, false
	}
}

// mayExplainOverdrawn reports whether the book can still learn of a purchase from before a bot's last fill, or of a sale that has not filled.
func (b *Book) mayExplainOverdrawn(c *coins) bool {
	shown := c.Traded.Add(cmp.Or(b.Reading.Lag, timing.Delivery)) // the record of release 0.3.0 has no lag
	isUnread := func(o *Order) bool { return o.isPurchase() && o.State() != Ended && o.Seen.Before(shown) }
	mayAddCredit := func(o creditOrder) bool { return o.isSale() || o.Qty.IsZero() }
	return slices.ContainsFunc(c.Unread, mayAddCredit) || slices.ContainsFunc(b.OrdersOf(c.Owner, c.Symbol), isUnread) ||
		b.HasAllowance(c.slot(), func(_ string, a Allowance) bool { return a.Since.Before(c.Traded) })
}

// addDoubt notes that an order which the book lacks may have sold some of a bot's coins.
func (b *Book) addDoubt(at Place, qty money.Amount) {
	c := b.coinsAt(at)
	c.Doubted, c.DoubtPrice = c.Doubted.Add(qty), money.Max(c.DoubtPrice, c.price())
}

// NoteRestore notes that the book comes from a backup. The bots may have sold their coins since, so these are in doubt until the exchange's
// history shows such a sale, or lacks it. Coins in doubt stay free for exits.
func (b *Book) NoteRestore(now time.Time) {
	b.Reading.Scope = "" // entries wait for the next reading
	for _, o := range where(b.withDead(), func(o *Order) bool { return o.Kind == trade.Spot }) {
		b.coinsAt(o.Place)                // the bot's first purchase may still have been open
		if o.ID == "" && o.isPurchase() { // the book lacks the later orders of other bots, so only its client ID tells it from them
			o.NeedsProof = true
		}
	}
	for _, c := range b.Coins {
		mayBuy := func(o *Order) money.Amount { return cmp.Or(o.unfilled(), money.Min(o.Money, money.FromUnits(1))) } // addFills adds the rest
		qty := c.Qty.Add(sum(where(b.OrdersOf(c.Owner, c.Symbol), (*Order).isPurchase), mayBuy))
		if qty.IsZero() || c.isCommon() || b.Balances.ShowSales {
			continue
		}
		at := Place{Slot{c.Owner, c.Symbol, trade.Spot, Sell}, c.Market, ""}
		key := "restore " + c.Owner.String() + " " + c.Symbol + " " + now.UTC().Format(time.RFC3339)
		from := now.Add(-timing.History)
		if len(b.HoldingAt(at).Unmerged) == 0 { // otherwise a separated node may have sold them at any time before the backup
			from = later(from, later(b.Reading.Began, c.Traded).Add(-b.Reading.Lag-timing.Idle)) // the balance needs that long to prove such a sale
		}
		b.restored = append(b.restored, &restoredCoins{Key: key, Place: at, From: from, Until: now, Qty: qty})
		b.addDoubt(at, zero)
	}
}

// doubted returns how many of a bot's coins an order may have sold that the book lacks.
func (b *Book) doubted(c *coins) money.Amount {
	return c.Doubted.Add(sum(where(b.restored, func(r *restoredCoins) bool { return r.isOf(c) }), (*restoredCoins).inDoubt))
}

// owed returns the owner's coins that a bot may have taken, apart from its open sales.
func (b *Book) owed(c *coins) money.Amount {
	return c.Oversold.Add(rest(c.Overdrawn, c.Fees)).Add(b.doubted(c))
}

// uncovered returns by how many coins a bot's open sales exceed what it may sell for certain.
func (b *Book) uncovered(c *coins) money.Amount {
	return rest(b.inOpenSales(c), rest(c.Qty.Add(c.Fees), c.Overdrawn))
}

// Inquiry describes an attempt to find out what has become of a bot's orders.
type Inquiry struct {
	Began     time.Time
	HasFailed bool
	Price     money.Amount // of the coin, in the market
	Unsent    []string     // the keys of the other sales in the same request
}

// doubtfulSale is a sale that lacks some coins.
type doubtfulSale struct {
	*Sale
	lacking money.Amount
	leeway  Leeway
	asked   *Inquiry
}

// Doubt is the one counter for doubt: the most that the owner's coins can have lost to the bots that a bound covers, by lost answers,
// failing reads and restores. Only the exchange's word or an operator lowers it.
func (b *Book) Doubt(bound Bound) money.Amount {
	return sum(b.coinsUnder(bound), func(c *coins) money.Amount { return b.uncovered(c).Add(b.owed(c)).Mul(c.DoubtPrice) })
}

func (b *Book) coinsUnder(bound Bound) []*coins {
	return where(b.Coins, func(c *coins) bool { return bound.Covers(Slot{Owner: c.Owner, Symbol: c.Symbol}) })
}

// CoinsValue returns the last value of the bots' coins that a bound covers.
func (b *Book) CoinsValue(bound Bound) money.Amount { return sum(b.coinsUnder(bound), valueOf) }

// allowsInDoubt reports whether doubt explains the coins that a sale lacks, and whether the counter stays within its bounds.
// The part that the last balance rules out does not count. While the owner has only dust, the bots may sell their own coins even if these
// have risen above a bound.
func (b *Book) allowsInDoubt(own *coins, s *doubtfulSale) bool {
	if s.asked == nil || len(s.leeway.Doubt) == 0 || b.coinsInDoubt(own, s).Less(s.lacking.Add(rest(own.Overdrawn, own.Fees))) {
		return false
	}
	for _, bound := range s.leeway.Doubt {
		worst, forOwnCoins := b.Doubt(bound), zero
		for _, c := range append(where(b.coinsUnder(bound), func(c *coins) bool { return c != own }), own) {
			counted := b.uncovered(c)
			lacking, added, price := counted, zero, c.DoubtPrice
			if c == own { // a fall in price frees nothing
				lacking, added, price = s.lacking, s.Order.Qty, money.Max(price, s.asked.Price)
			}
			taken, forOwn := b.mayOversell(c, lacking, added, s)
			worst = worst.Sub(counted.Add(b.owed(c)).Mul(c.DoubtPrice)).Add(taken.Add(b.owed(c)).Mul(price))
			forOwnCoins = forOwnCoins.Add(forOwn.Mul(price))
		}
		if bound.Max.Less(worst.Add(forOwnCoins)) && !isWithinHundredth(worst, bound.Max) {
			return false
		}
	}
	return true
}

// priceDrift is how many more coins a purchase can have bought than its value would buy now.
var priceDrift = money.FromUnits(1.25e8)

// coinsInDoubt returns how many more coins a bot would have if its unconfirmed purchases were filled and its unconfirmed sales were not.
func (b *Book) coinsInDoubt(c *coins, s *doubtfulSale) money.Amount {
	inCoins := func(value money.Amount) money.Amount { return Scale(value, priceDrift, s.asked.Price) }
	isUnread := func(o *Order) bool {
		return s.asked.HasFailed || o.Seen.Before(s.asked.Began) || o.Seen.Before(o.Cancelled.Add(s.leeway.Lag))
	}
	total := rest(money.Max(inCoins(c.Unconfirmed), c.unconfirmedQty()), c.Oversold)
	for _, o := range b.OrdersOf(c.Owner, c.Symbol) {
		total = total.Add(o.withheldForFees(s.leeway))
		switch {
		case o.State() == Ended || slices.Contains(s.asked.Unsent, o.Key) || o.ID != "" && o.ID != s.Amends && !isUnread(o):
		case o.Qty.IsZero():
			total = total.Add(inCoins(o.exposure()))
		default:
			total = total.Add(o.unfilled())
		}
	}
	for i := range c.Unread {
		if o := &c.Unread[i]; s.leeway.Credit && o.isSale() && isUnread(&o.Order) {
			total = total.Add(o.Coins)
		} else if s.leeway.Credit && o.isPurchase() && !o.GivesNothing { // an amount of money buys more after a fall
			total = total.Add(rest(inCoins(o.Money), o.Coins))
		}
	}
	return total
}

// mayOversell returns how many of the coins that a bot lacks it can really take, with a new sale of the quantity added.
//
// An exchange that sells only what the account has gives the sales that are gone no more than the owner's last known coins. All other sales
// count in full: a stop need not lock coins, so it can take those that arrive later. As far as these sales are for no more than the bot's own
// coins, they count in forOwn instead of taken.
func (b *Book) mayOversell(c *coins, lacking, added money.Amount, s *doubtfulSale) (taken, forOwn money.Amount) {
	last, read := b.lastBalance(c.Symbol), b.Balances.At
	if !s.leeway.NeedsCoins || last == nil || s.asked.Began.Sub(read).Abs() > timing.Memory || !b.isAlone(c, last) {
		return lacking, zero
	}
	most, open := last.Others, added
	isUnread := func(o *Order) bool { return o.Sent.Before(read) && o.Seen.Before(read) }
	hasUnreadPurchase := slices.ContainsFunc(b.OrdersOf(c.Owner, c.Symbol), func(o *Order) bool { return o.isPurchase() && isUnread(o) })
	for _, o := range b.openSales(Place{Slot: c.slot()}) {
		isReplaced := !added.IsZero() && o.ID != "" && o.ID == cmp.Or(s.Amends, s.Replaces)
		switch {
		case !o.IsGone && !isReplaced:
			open = open.Add(o.unfilled())
		case o.ID == "" && !last.Qty.Less(c.Qty): // neither the lists nor the balance show it
		case o.Sent.Before(read) && (hasUnreadPurchase || isUnread(o)): // the balance may lack what it has taken
			most = most.Add(o.unfilled())
		}
	}
	taken = money.Min(lacking, most.Add(rest(open, c.Qty.Add(c.Fees))))
	return taken, money.Min(lacking, most.Add(open)).Sub(taken)
}

// isAlone reports whether a bot's coins are the only ones in a balance that are not the owner's.
func (b *Book) isAlone(c *coins, in *balance) bool {
	isOthers := func(other *coins) bool {
		return other != c && other.Qty.Add(other.Unconfirmed).Sign() > 0 && in.isOf(other.Symbol)
	}
	return !slices.ContainsFunc(b.Coins, isOthers) &&
		!slices.ContainsFunc(b.PossibleOrders(), func(o *Order) bool { return o.Kind == trade.Spot && o.Owner != c.Owner && in.isOf(o.Symbol) })
}

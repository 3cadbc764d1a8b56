package book

import (
	"cmp"
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/loss"
	"warder/internal/slicesx"
)

// coins are a bot's own coins of one spot symbol.
type coins struct {
	Owner  identity.Principal `json:"owner"`
	Symbol string             `json:"symbol"`
	Market string             `json:"market"`
	Qty    money.Amount       `json:"qty"`
	Value  money.Amount       `json:"value"` // at the last reading's price, or at the price of a later purchase
	// Cash is what the bot's sales have brought in, minus what its purchases have cost. Assigned coins count as bought.
	Cash money.Amount `json:"cash"`
	// Unconfirmed is the value of orders whose end is unknown for good. It counts as a position, and the bot can sell it only in doubt.
	Unconfirmed money.Amount `json:"unconfirmed,omitzero"`
	// UnconfirmedQty is the quantity of these orders, as far as they state one. It counts only while Unconfirmed is not 0.
	UnconfirmedQty money.Amount `json:"unconfirmed_qty,omitzero"`
	// IsUnpriced means that readings no longer bring Value up to date. What the price does meanwhile counts only for dust.
	IsUnpriced bool       `json:"unpriced,omitempty"`
	OtherFees  []OtherFee `json:"other_fees,omitempty"` // never changed in place
	IsClosed   bool       `json:"closed,omitempty"`     // Warder has sent a closing sale since the bot last got coins

	SoldByOthers soldByOthers `json:"sold_by_others,omitzero"`

	surplus
	comparison
}

// findCoins returns a bot's own coins of a symbol, or nil.
func (b *Book) findCoins(owner identity.Principal, name string) *coins {
	return slicesx.First(b.Coins, func(c *coins) bool { return c.Owner == owner && IsSamePair(c.Symbol, name) })
}

// coinsOrNone returns a bot's own coins of a symbol, without adding them to the book.
func (b *Book) coinsOrNone(owner identity.Principal, name string) *coins {
	if c := b.findCoins(owner, name); c != nil {
		return c
	}
	return &coins{Owner: owner, Symbol: name}
}

// coinsAt returns the coins of a place, and adds them to the book if necessary.
func (b *Book) coinsAt(at Place) *coins {
	c := b.findCoins(at.Owner, at.Symbol)
	if c == nil {
		c = &coins{Owner: at.Owner, Symbol: at.Symbol}
		b.Coins = append(b.Coins, c)
	}
	c.Market = cmp.Or(at.Market, c.Market) // stored credit can be older than the profile's markets
	return c
}

func qtyOf(c *coins) money.Amount   { return c.Qty }
func valueOf(c *coins) money.Amount { return c.Value }

func (c *coins) slot() Slot { return Slot{c.Owner, c.Symbol, trade.Spot, Buy} }

// price returns the price at which the book values the coins, or 0.
func (c *coins) price() money.Amount {
	if c.Qty.Sign() > 0 && c.Value.Sign() > 0 {
		return c.Value.Div(c.Qty, money.Up)
	}
	return cmp.Or(c.CreditPrice, c.DoubtPrice, Scale(c.Unconfirmed, money.Int(1), c.UnconfirmedQty))
}

func (c *coins) unconfirmedQty() money.Amount {
	return Scale(c.UnconfirmedQty, c.Unconfirmed, c.Unconfirmed)
}

// remove takes up to qty coins away, and returns how many there were.
func (c *coins) remove(qty money.Amount) (removed money.Amount) {
	removed = money.Min(qty, c.Qty)
	c.Value = c.Value.Sub(Scale(c.Value, removed, c.Qty))
	c.Qty = c.Qty.Sub(removed)
	return removed
}

// withdraw is remove without a gain or a loss.
func (c *coins) withdraw(qty money.Amount) money.Amount {
	before := c.Value
	removed := c.remove(qty)
	c.Cash = c.Cash.Add(before.Sub(c.Value))
	return removed
}

// deposit adds coins of some value without a gain or a loss.
func (c *coins) deposit(qty, value money.Amount) {
	c.Qty, c.Value, c.Cash, c.IsClosed = c.Qty.Add(qty), c.Value.Add(value), c.Cash.Sub(value), c.IsClosed && qty.IsZero()
}

// addFills changes the coins of an order's owner by the fills that a state adds.
func (b *Book) addFills(o *Order, state *trade.ListedOrder) {
	total := fills{state.Filled, state.Cost, money.Max(o.Fee, state.Fee), money.Max(o.QuoteFee, state.QuoteFee), money.Max(o.OtherFee, state.OtherFee)}
	qty := total.Filled.Sub(o.Filled)
	if total.Cost.IsZero() { // a sale without a price is neither a gain nor a loss
		total.Cost = o.Cost.Add(Scale(o.Value, qty, o.Qty))
		if c := b.findCoins(o.Owner, o.Symbol); c != nil && o.isSale() {
			total.Cost = o.Cost.Add(Scale(c.Value, qty, c.Qty))
		}
	}
	if total == o.fills {
		return
	}
	c, before := b.coinsAt(o.Place), o.fills
	cost, fee, quoteFee := total.Cost.Sub(o.Cost), total.Fee.Sub(o.Fee), total.QuoteFee.Sub(o.QuoteFee)
	if o.isPurchase() && o.Seen.Before(c.Traded) { // a node has published it late, so it explains the sales in between
		c.reopenDoubt(qty)
	} else if o.isPurchase() && o.Sent.After(c.Traded) && !c.SoldNoFees { // it explains no earlier sale, so it must not repay the excess for fees
		c.repayFromFees()
	}
	o.fills, c.Traded = total, later(c.Traded, o.Seen)
	b.addOtherFee(c, total, total.OtherFee.Sub(before.OtherFee), state.OtherFeeAsset)
	if o.isPurchase() {
		c.IsUnpriced = c.IsUnpriced && !c.Qty.Less(qty) // dust without a price must not hide what a purchase loses
		c.deposit(qty, cost)
		for _, r := range where(b.restored, func(r *restoredCoins) bool { return r.isOf(c) && o.Qty.IsZero() && o.Sent.Before(r.Until) }) {
			r.Qty, c.DoubtPrice = r.Qty.Add(qty), money.Max(c.DoubtPrice, c.price()) // the backup had only its amount of money
		}
		c.Cash, c.Bought = c.Cash.Sub(quoteFee), rest(c.Bought.Add(qty), fee)
		b.payFee(c, fee, total.sellableFee().Sub(before.sellableFee()))
		if b.Balances.ShowSales { // the exchange sells no coins that fees have taken
			c.Fees = zero
		}
		c.repayFromCoins()
		b.noteOverrun(o, before.Cost, o.Cost)
		return
	}
	sold, proceeds := qty.Add(fee), cost.Sub(quoteFee)
	c.Sold, c.LastSales = c.Sold.Add(sold), c.LastSales.With(loss.Sale{Sent: o.Sent, Qty: sold, Cash: proceeds})
	b.claim(c, sold)
	excess := rest(qty, c.Qty)
	if sold.Sign() > 0 { // without a position limit, a bot can sell more than its own coins
		c.Cash = c.Cash.Add(Scale(proceeds, c.remove(sold), sold))
	} else if o.IsOwnSale { // the price or the fees have come later than the fill
		c.Cash = c.Cash.Add(proceeds)
	}
	b.bookLossOnOthersCoins(c, excess, Scale(proceeds, excess, sold))
	b.overdraw(c, o, excess, Scale(proceeds, excess, sold))
}

// sellableFee returns the part of a purchase's fee that the bot may sell.
func (f fills) sellableFee() money.Amount {
	return money.Min(f.Fee, f.Filled.Div(money.Int(100), money.Up))
}

// payFee takes a purchase's fee from the coins. The sellable fees stay below a hundredth of what the bot has ordered and holds, so that it
// cannot save them up. If the bot has sold the coins before their fee was known, it has sold these fees.
func (b *Book) payFee(c *coins, fee, sellable money.Amount) {
	sold, used := fee.Sub(c.remove(fee)), money.Min(c.Fees, c.Overdrawn)
	if c.Overdrawn.Sign() > 0 { // a purchase that the book lacks may have the coins
		c.Overdrawn = c.Overdrawn.Add(sold)
	}
	if c.Fees = c.Fees.Add(rest(sellable, sold)); !c.Fees.IsZero() {
		lost := where(b.Orders, func(o *Order) bool { return o.ID == "" && o.Slot == c.slot() })
		held := c.Qty.Add(c.unconfirmedQty()).Add(sum(lost, (*Order).unfilled))
		c.Fees = money.Min(c.Fees, held.Div(money.Int(99), money.Up).Add(used))
	}
}

// noteOverrun adds to the news that an entry's cost has risen beyond its value.
func (b *Book) noteOverrun(o *Order, before, cost money.Amount) {
	if o.IsLimited && !o.Value.IsZero() && o.Value != largestOld && o.Value.Less(cost) && before.Less(cost) {
		b.News.Overruns = append(b.News.Overruns, Overrun{o.Slot, cost, o.Value})
	}
}

// OtherFee is a fee in a third coin, such as BNB, until a reading finds its value.
type OtherFee struct {
	Asset string       `json:"asset"`
	Qty   money.Amount `json:"qty"`
	Cost  money.Amount `json:"cost"` // of the fills for which it was paid
}

// FeePair names the price of a fee's coin in the quote currency of a symbol.
type FeePair struct{ Asset, Symbol string }

// assumedFeeShare is a divisor: a fee in a coin without a price counts as 0.2 % of its fills, twice the usual rate.
const assumedFeeShare = 500

func (b *Book) addOtherFee(c *coins, of fills, qty money.Amount, asset string) {
	if qty.IsZero() || b.Day.Began.IsZero() {
		return
	}
	c.OtherFees = slices.Clone(c.OtherFees)
	at := slices.IndexFunc(c.OtherFees, func(f OtherFee) bool { return f.Asset == asset })
	if at < 0 {
		at, c.OtherFees = len(c.OtherFees), append(c.OtherFees, OtherFee{Asset: asset})
	}
	fee := &c.OtherFees[at]
	fee.Qty, fee.Cost = fee.Qty.Add(qty), fee.Cost.Add(Scale(of.Cost, qty, of.OtherFee))
}

// UnpaidFees returns the prices that the fees in third coins need.
func (b *Book) UnpaidFees() (pairs []FeePair) {
	for _, c := range b.Coins {
		for _, fee := range c.OtherFees {
			pairs = append(pairs, FeePair{fee.Asset, c.Symbol})
		}
	}
	return pairs
}

// payOtherFees subtracts the fees whose prices a snapshot has looked for from the bot's result.
func (c *coins) payOtherFees(s *Snapshot) {
	c.OtherFees = where(c.OtherFees, func(fee OtherFee) bool {
		price, isRead := s.FeePrices[FeePair{fee.Asset, c.Symbol}]
		if price.Sign() > 0 {
			c.Cash = c.Cash.Sub(ValueAt(price, fee.Qty))
		} else if isRead {
			c.Cash = c.Cash.Sub(fee.Cost.Div(money.Int(assumedFeeShare), money.Up))
		}
		return !isRead && s.Rules.CountsLoss()
	})
}

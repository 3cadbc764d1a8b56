package ledger

import (
	"cmp"
	"context"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/secrets/credential"
)

// Leeway says what a sale may take beyond the bot's confirmed coins. It needs the feature [version.ExitLeeway].
type Leeway struct {
	// Fees allows the coins that fees have taken from the bot's purchases, up to a hundredth of them.
	Fees bool
	// Credit allows the coins of the purchases that Warder has not followed, because the record was full.
	Credit bool
	// NeedsCoins means that the broker refuses the sale unless the account has the coins.
	NeedsCoins bool
	// Doubt bounds the value of the coins that bots may have oversold. Without a bound, coins in doubt cannot be sold.
	Doubt []Bound
}

// surplus is what a bot may sell, or has sold, beyond its own coins of a symbol.
type surplus struct {
	// Fees are the coins that fees have taken from purchases, and that the bot may still sell.
	Fees money.Amount `json:"fees,omitzero"`
	// DoubtPrice values the coins that sales in doubt may oversell. It is 0 while there are none.
	DoubtPrice money.Amount `json:"doubt_price,omitzero"`
	// Oversold are the coins that such sales have sold although the bot did not have them for certain. Only an operator clears them.
	Oversold money.Amount `json:"oversold,omitzero"`
	credit
}

// sellableFee returns the part of a purchase's fee that the bot may sell.
func (f fills) sellableFee() money.Amount {
	return money.Min(f.Fee, f.Filled.Div(money.Int(100), money.Up))
}

// addFee adds to the sellable fees. They stay below a hundredth of what the bot has ordered and holds, so that it cannot save them up.
func (c *coins) addFee(fee money.Amount) {
	c.Fees = money.Min(c.Fees.Add(fee), c.Qty.Div(money.Int(99), money.Up))
}

// bookExcess notes that a sale has taken more than the bot's own coins.
func (c *coins) bookExcess(o *order, excess money.Amount) {
	if o.IsOwnSale && !c.DoubtPrice.IsZero() {
		c.Oversold = c.Oversold.Add(rest(excess, c.Fees))
	}
	c.Fees, c.Credit = rest(c.Fees, excess), rest(c.Credit, rest(excess, c.Fees))
}

// uncovered returns by how many coins a bot's open sales exceed what it may sell for certain.
func (r *record) uncovered(c *coins) money.Amount {
	return rest(r.inOpenSales(c.Owner, c.Symbol), c.Qty.Add(c.Fees))
}

// owed returns the coins beyond its own that a bot has sold, as far as no order in record.Orders stands for them.
func (c *coins) owed() money.Amount { return c.Oversold.Add(c.Overdrawn) }

// clearDoubts forgets the sales in doubt that have proved harmless.
func (r *record) clearDoubts() {
	for _, c := range r.Coins {
		if !c.DoubtPrice.IsZero() && c.owed().IsZero() && r.uncovered(c).IsZero() {
			c.DoubtPrice = zero
		}
	}
}

// awaitsPurchase reports whether a sale's new fills may be those of a purchase that the record does not show yet. Booking the sale first
// would leave the bot with coins that it has sold.
func (r *record) awaitsPurchase(sale *order, filled money.Amount, now time.Time) bool {
	if !r.hasLeewayFeature || !sale.IsOwnSale {
		return false
	}
	excess := filled.Sub(sale.Filled)
	if c := r.findCoins(sale.Owner, sale.Symbol); c != nil {
		excess = excess.Sub(c.Qty).Sub(c.Fees)
	}
	for _, o := range r.spotOrdersOf(sale.Owner, sale.Symbol) {
		if o.Side == buy && o.Seen.Before(now) && excess.Sign() > 0 {
			return true
		}
	}
	return false
}

// doubt describes an attempt to find out what has become of a bot's orders.
type doubt struct {
	bounds     []Bound
	asked      time.Time
	hasFailed  bool
	price      money.Amount // of the coin, in the market
	needsCoins bool         // as in [Leeway]
	amended    string       // the ID of a sale that the broker cancels for the new one, perhaps after a further fill
	replaced   string       // that ID, or that of a sale that it cancels without a fill
}

// priceDrift is how many more coins a purchase can have bought than its value would buy now.
var priceDrift = money.FromUnits(1.25e8)

// coinsInDoubt returns how many more coins a bot would have if its unconfirmed purchases were filled and its unconfirmed sales were not.
func (r *record) coinsInDoubt(c *coins, d *doubt) money.Amount {
	inCoins := func(value money.Amount) money.Amount { return scale(value, priceDrift, d.price) }
	sum := rest(inCoins(c.Unconfirmed), c.Oversold)
	for _, o := range r.spotOrdersOf(c.Owner, c.Symbol) {
		switch {
		case o.IsFinal || o.ID != "" && o.ID != d.amended && !d.hasFailed && !o.Seen.Before(d.asked):
		case o.Qty.IsZero():
			sum = sum.Add(inCoins(o.exposure()))
		default:
			sum = sum.Add(rest(o.Qty, o.Filled))
		}
	}
	return sum
}

// allowsInDoubt reports whether doubt explains the coins that a sale lacks, and whether the worst outcome stays within the bounds.
func (r *record) allowsInDoubt(sale *order, lacking money.Amount, d *doubt) bool {
	own := r.findCoins(sale.Owner, sale.Symbol)
	if own == nil {
		own = &coins{Owner: sale.Owner, Symbol: sale.Symbol}
	}
	return !r.coinsInDoubt(own, d).Less(lacking) && r.isWithinBounds(own, sale.Qty, lacking, d)
}

// isWithinBounds reports whether the bots can have oversold no more than the bounds allow, if a sale of qty takes coins that own lacks.
// While the owner has only dust, the bots may sell their own coins even if these have risen above a bound.
func (r *record) isWithinBounds(own *coins, qty, lacking money.Amount, d *doubt) bool {
	for _, bound := range d.bounds {
		var worst, forOwnCoins money.Amount
		count := func(c *coins, lacking, added, price money.Amount) {
			taken, forOwn := r.mayOversell(c, lacking, added, d)
			worst, forOwnCoins = worst.Add(taken.Add(c.owed()).Mul(price)), forOwnCoins.Add(forOwn.Mul(price))
		}
		count(own, lacking, qty, money.Max(d.price, own.DoubtPrice)) // a fall in price frees nothing
		for _, c := range r.Coins {
			if c != own && bound.Covers(Slot{Owner: c.Owner, Symbol: c.Symbol}) {
				count(c, r.uncovered(c), zero, c.DoubtPrice)
			}
		}
		if bound.Max.Less(worst.Add(forOwnCoins)) && bound.Max.Less(worst.Mul(money.Int(100))) {
			return false
		}
	}
	return true
}

// priceForDoubt returns the market's price of a sale's coin, or else the last one at which Warder has valued the bot's coins, or else 0.
// The bot's own limit prices never count: a low one would make many coins look cheap.
func (b *book) priceForDoubt(ctx context.Context, o Order) (price money.Amount) {
	wait := exitWait
	if c := b.current().findCoins(o.Owner, o.Facts.Symbol); c != nil && c.Qty.Sign() > 0 && c.Value.Sign() > 0 {
		price, wait = c.Value.Div(c.Qty, money.Up), exitWait/5
	} else if c != nil && !cmp.Or(c.CreditPrice, c.DoubtPrice).IsZero() {
		price, wait = cmp.Or(c.CreditPrice, c.DoubtPrice), exitWait/5
	}
	ctx, cancel := context.WithTimeout(b.cfg.WithKey(ctx, b.of), wait)
	defer cancel()
	if last, err := b.cfg.Prices.Price(ctx, o.Facts.Market, o.Facts.Symbol); err == nil {
		return last
	}
	return price
}

// Oversold returns a symbol in which a bot has sold more than its own coins, and how many. name is "" if there is none.
func (l *Ledger) Oversold(of credential.Handle, owner identity.Principal) (name string, qty money.Amount) {
	for _, c := range l.book(of).current().Coins {
		if c.Owner == owner && !c.Oversold.IsZero() {
			return c.Symbol, c.Oversold
		}
	}
	return "", zero
}

// Oversale is what a bot has sold beyond its own coins of a symbol.
type Oversale struct {
	Credential credential.Handle
	Owner      identity.Principal
	Symbol     string
	Qty        money.Amount
}

// Oversales returns those of all accounts, in no order.
func (l *Ledger) Oversales() (all []Oversale) {
	for _, b := range l.allBooks() {
		for _, c := range b.current().Coins {
			if !c.Oversold.IsZero() {
				all = append(all, Oversale{b.of, c.Owner, c.Symbol, c.Oversold})
			}
		}
	}
	return all
}

// FollowCoveredSale returns a ticket for a sale that needs no proof, because all coins in the account are the bots'.
func (l *Ledger) FollowCoveredSale(o Order) *Ticket {
	t := l.Follow(o)
	t.order.IsOwnSale, t.isUnfollowed = true, len(t.book.current().Orders) >= MaxOrders
	return t
}

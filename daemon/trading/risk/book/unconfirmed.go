package book

import (
	"cmp"

	"warder/daemon/exchange/money"
)

// addUnconfirmed adds an order whose end is unknown for good. If it or the earlier ones state no quantity, the price of the others counts.
func (c *coins) addUnconfirmed(value, qty money.Amount) {
	earlier := cmp.Or(c.unconfirmedQty(), Scale(qty, c.Unconfirmed, value))
	added := cmp.Or(qty, Scale(earlier, value, c.Unconfirmed))
	c.Unconfirmed, c.UnconfirmedQty = c.Unconfirmed.Add(value), earlier.Add(added)
}

// markDownUnconfirmed counts what the unconfirmed coins have lost at a price. A gain never counts, because the bot may not have them.
// Their value can include the margin of a market order, in per cent, which is no loss.
func (c *coins) markDownUnconfirmed(price, margin money.Amount) {
	if c.Unconfirmed.IsZero() || price.IsZero() {
		return
	}
	hundred := money.Int(100)
	c.UnconfirmedQty = cmp.Or(c.UnconfirmedQty, c.Unconfirmed.Div(price, money.Up))
	withMargin := Scale(ValueAt(price, c.UnconfirmedQty), hundred.Add(margin), hundred)
	if withMargin.Sign() > 0 && withMargin.Less(c.Unconfirmed) {
		lost := Scale(c.Unconfirmed.Sub(withMargin), hundred, hundred.Add(margin))
		c.Cash, c.Unconfirmed = c.Cash.Sub(lost), withMargin
	}
}

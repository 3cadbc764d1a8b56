package book

import (
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// A restored book lacks the orders since its backup, and an exchange does not say who has sent an order. In a shared account, a sale of
// that time counts as the bot's if the bot's coins were enough for it. Otherwise the bot would sell these coins twice.

// SalesSinceBackup returns an order to search for if a bot may have sold its coins since a restored backup.
func (b *Book) SalesSinceBackup(at Place) []*Order {
	own := b.coinsOrNone(at.Owner, at.Symbol)
	return slicesx.Map(where(b.restored, func(r *restoredCoins) bool { return r.isOf(own) }), (*restoredCoins).worstCase)
}

// MayBeSinceBackup reports whether an order was created in the time that the latest restored backup has lacked.
func (b *Book) MayBeSinceBackup(o *trade.ListedOrder) bool {
	lacked := b.Restore.Lacked
	return o.Created.After(lacked.From.Add(-timing.ClockError)) && o.Created.Before(lacked.Until.Add(timing.Delivery))
}

// countSalesSinceBackup takes from a bot what a report shows as sold since the backup. That is neither a gain nor a loss.
func (b *Book) countSalesSinceBackup(r *restoredCoins, p *Report, now time.Time) {
	if _, isSearched := p.Searches[r.Key]; !isSearched { // the open orders alone do not show what the bot has bought again
		return
	}
	// A node of release 0.9.0 drops Lacked and r.Sold when it rewrites the book. A sale that has been counted must not count again.
	if b.Restore.Lacked.Until.IsZero() {
		return
	}
	c := b.coinsAt(r.Place)
	added := rest(b.soldSinceBackup(r, p), r.Sold)
	r.Sold = r.Sold.Add(added)
	taken := c.withdraw(added)
	if taken.IsZero() {
		return
	}
	b.notify(now, "%s of %s were sold since the restored backup, so %s no longer has them; if that sale was yours, %s",
		taken, c.Symbol, c.Owner, b.askForCoins(c, c.Qty.Add(taken).String()))
}

// soldSinceBackup returns the coins that a report shows as sold, and that nothing but a sale of this bot explains.
func (b *Book) soldSinceBackup(r *restoredCoins, p *Report) money.Amount {
	filled := func(o trade.ListedOrder) money.Amount { return o.Filled }
	bought := sum(b.unknownIn(&r.gap, p, Buy), filled)
	earlierSales := where(b.openSales(r.Place), func(o *Order) bool { return o.Sent.Before(r.Until) })
	free := rest(r.Qty, sum(earlierSales, (*Order).unfilled)) // the bot could not sell the coins of a stop that is still open
	mostHeld := free.Add(bought)
	sales := where(b.unknownIn(&r.gap, p, Sell), func(o trade.ListedOrder) bool {
		fits := isWithinHundredth(rest(o.Filled, mostHeld), mostHeld) // a bot may also sell what fees have taken
		return fits && o.Created.After(b.Ended.Forgotten)             // the book may have counted an earlier one
	})
	ofOtherBots := where(b.restored, func(other *restoredCoins) bool { return other != r && IsSamePair(other.Symbol, r.Symbol) })
	// A stop of the backup can have placed one of the sales. Its lookup will count that.
	unread := where(earlierSales, func(o *Order) bool { return !p.Describes(o) })
	explained := bought.Add(sum(unread, (*Order).unfilled)).Add(sum(ofOtherBots, func(other *restoredCoins) money.Amount { return other.Qty }))
	return money.Min(free, rest(sum(sales, filled), explained))
}

package book

import (
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// isCommon reports whether these are the coins of a dedicated account that no bot has bought.
func (c *coins) isCommon() bool { return c.Owner == identity.Principal{} }

// adopt adds coins that a dedicated account has although no known order has bought them. Unconfirmed purchases get them first, at the most
// that they can have cost: otherwise a bot could hide a bad price.
func (h *comparing) adopt(qty money.Amount) {
	at := h.s.Balances.Places[h.asset]
	value := ValueAt(h.s.Prices[at.Symbol], qty)
	c := slicesx.First(h.coins, func(c *coins) bool { return c.Unconfirmed.Sign() > 0 })
	if c == nil {
		c = h.coinsAt(at)
	}
	cost := money.Min(c.Unconfirmed, ValueAt(value, priceDrift))
	c.deposit(qty, value)
	c.Cash, c.Unconfirmed = c.Cash.Sub(rest(cost, value)), c.Unconfirmed.Sub(cost)
	if !sum(h.coinsIn(h.now), qtyOf).Less(h.now.Qty) { // no more coins wait for an owner
		c.Unconfirmed = zero
	}
}

// Claim gives a bot in a dedicated account the coins of no bot that a further sale needs.
func (b *Book) Claim(sale *Order) {
	c := b.coinsAt(sale.Place)
	b.claim(c, b.inOpenSales(c).Add(sale.Qty))
}

// claim gives a bot common coins until it has qty.
func (b *Book) claim(c *coins, qty money.Amount) {
	in := b.lastBalance(c.Symbol)
	common := slicesx.First(b.Coins, func(other *coins) bool {
		return other != c && other.isCommon() && other.Qty.Sign() > 0 && in != nil && in.isOf(other.Symbol)
	})
	if common != nil && c.Qty.Less(qty) {
		before := common.Value
		taken := common.withdraw(qty.Sub(c.Qty))
		c.deposit(taken, before.Sub(common.Value))
	}
}

// soldByOthers are coins of a bot that another bot seems to have sold since the last reading, and the loss that was counted for that.
type soldByOthers struct {
	Qty  money.Amount `json:"qty"`
	Loss money.Amount `json:"loss"`
}

// bookLossOnOthersCoins counts what a sale beyond a bot's coins has lost, if only other bots' coins can explain it. The comparison with the
// balance takes these away later, at their last value.
func (b *Book) bookLossOnOthersCoins(c *coins, excess, proceeds money.Amount) {
	if excess.IsZero() || proceeds.IsZero() || !b.Balances.ShowSales || !c.Unconfirmed.IsZero() || b.mayExplainOverdrawn(c) {
		return
	}
	others := where(b.Coins, func(other *coins) bool { return other != c && IsSamePair(other.Symbol, c.Symbol) })
	held := sum(others, qtyOf)
	taken := money.Min(excess, held)
	lost := rest(Scale(sum(others, valueOf), taken, held), Scale(proceeds, taken, excess))
	c.Cash = c.Cash.Sub(lost)
	for _, other := range others {
		sold := &other.SoldByOthers
		sold.Qty, sold.Loss = sold.Qty.Add(Scale(taken, other.Qty, held)), sold.Loss.Add(Scale(lost, other.Qty, held))
	}
}

// revalue gives the coins a new value. The part of a fall that another bot's sale has counted does not count again.
func (c *coins) revalue(value money.Amount) {
	fall := Scale(rest(c.Value, value), money.Min(c.SoldByOthers.Qty, c.Qty), c.Qty)
	c.Value, c.Cash = value, c.Cash.Add(money.Min(fall, c.SoldByOthers.Loss))
}

// dropCommonCoins gives the coins of no bot back to the owner, because the account is shared again. A sale that Warder does not
// follow may still take a bot's coins, so these become unconfirmed.
func (b *Book) dropCommonCoins() {
	b.Balances.ShowSales = false
	for _, c := range b.Coins {
		if !c.Unfollowed.IsZero() {
			c.addUnconfirmed(c.Value, c.Qty)
		}
		if c.isCommon() || !c.Unfollowed.IsZero() {
			c.withdraw(c.Qty)
			c.Missing, c.Unfollowed = missing{}, time.Time{}
		}
	}
}

// leaveToBalance notes a sale whose end Warder cannot find out, and reports whether the balances will show it. The bot then keeps the coins
// until they leave the account, so the loss has their price until then, and that of the sale afterwards.
func (b *Book) leaveToBalance(sale *Order) bool {
	if !b.isLeftToBalance(sale) {
		return false
	}
	if c := b.coinsAt(sale.Place); c.Unfollowed.IsZero() {
		c.Unfollowed = sale.Sent
	}
	return true
}

func (b *Book) isLeftToBalance(sale *Order) bool {
	return b.Balances.ShowSales && sale.IsLimited && b.lastBalance(sale.Symbol) != nil
}

// UnfollowedSales returns the first such sale of each symbol whose coins new balances lack.
func (b *Book) UnfollowedSales(read *Balances) (sales []*Order) {
	for _, c := range where(b.Coins, func(c *coins) bool { return !c.Unfollowed.IsZero() }) {
		if now := read.Assets[read.AssetOf(c.Symbol)]; now != nil && now.Qty.Less(sum(b.coinsIn(now), qtyOf)) {
			sales = append(sales, &Order{Slot: c.slot(), Market: c.Market, Sent: c.Unfollowed})
		}
	}
	return sales
}

// unfollowedSince returns the time of the first such sale of the asset, or the zero time.
func (h *comparing) unfollowedSince() (since time.Time) {
	for _, c := range h.coins {
		if !c.Unfollowed.IsZero() && (since.IsZero() || c.Unfollowed.Before(since)) {
			since = c.Unfollowed
		}
	}
	return since
}

// bookUnfollowedSales books missing coins as sold, as far as the exchange lists sales that the book lacks. The lowest prices come first.
func (h *comparing) bookUnfollowedSales() {
	since := h.unfollowedSince()
	if since.IsZero() {
		return
	}
	known := later(since.Add(-timing.ClockError), h.Ended.Forgotten.Add(timing.ClockError))
	sales := where(h.s.Balances.Ended, func(o trade.ListedOrder) bool {
		isSale := o.Kind == trade.Spot && o.Side == Sell && o.Ended && !o.Filled.IsZero() && !o.Cost.IsZero() && h.now.isOf(o.Symbol)
		isInTime := !o.Created.Before(known) && h.s.Began.Sub(o.Created) >= timing.Publish // a node can still publish a newer one
		return isSale && isInTime && !slices.ContainsFunc(h.Orders, func(lost *Order) bool { return lost.ID == "" && lost.couldBe(&o) })
	})
	slices.SortFunc(sales, func(a, b trade.ListedOrder) int { return a.Cost.Mul(b.Filled).Cmp(b.Cost.Mul(a.Filled)) })
	for _, sale := range sales {
		qty := money.Min(sale.Filled, rest(sum(h.coins, qtyOf), h.now.Qty))
		if qty.IsZero() || h.Knows(sale.Symbol, sale.ID) {
			continue
		}
		o := &Order{ID: sale.ID, Symbol: sale.Symbol}
		h.noteEnded(o, h.s.Began)
		for _, c := range withFirst(h.coins, func(c *coins) bool { return !c.Unfollowed.IsZero() }) {
			sold := c.remove(qty)
			o.Slot = Slot{c.Owner, c.Symbol, trade.Spot, Sell}
			h.addOtherFee(c, fills{Cost: sale.Cost, OtherFee: sale.OtherFee}, Scale(sale.OtherFee, sold, sale.Filled), sale.OtherFeeAsset)
			h.noteNewFill(o, &trade.ListedOrder{Filled: sold, Cost: Scale(sale.Cost, sold, sale.Filled)}, h.s.Began)
			qty, c.Cash = qty.Sub(sold), c.Cash.Add(Scale(sale.Cost.Sub(sale.QuoteFee), sold, sale.Filled))
		}
	}
}

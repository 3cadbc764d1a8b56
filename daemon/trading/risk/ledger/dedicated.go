package ledger

import (
	"context"
	"slices"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/keystore/kv"
)

// findPlaces finds the markets and prices of the assets that a dedicated account has. An asset without a price has no value.
func (b *book) findPlaces(ctx context.Context, profile *broker.Profile, symbols []string, s *snapshot) {
	for _, name := range symbols {
		asset := profile.AssetIn(name, s.needs.Filter.Symbols)
		if _, isFound := s.balances.places[asset]; isFound || s.balances.Assets[asset].Qty.IsZero() {
			continue
		}
		if at, price, err := b.findSpotSymbol(ctx, place{Slot: Slot{Symbol: name}}); err == nil {
			s.balances.places[asset], s.coinPrice[at.Symbol] = at, price
		}
	}
}

// adopt adds coins that a dedicated account has although no known order has bought them. Unconfirmed purchases get them first, at the most
// that they can have cost: otherwise a bot could hide a bad price.
func (h *holding) adopt(qty money.Amount) {
	at, hasPrice := h.s.balances.places[h.asset]
	if !hasPrice {
		return
	}
	value := valueAt(h.s.coinPrice[at.Symbol], qty)
	if i := slices.IndexFunc(h.coins, func(c *coins) bool { return c.Unconfirmed.Sign() > 0 }); i >= 0 {
		c := h.coins[i]
		c.deposit(qty, value)
		c.Cash, c.Unconfirmed = c.Cash.Sub(rest(money.Min(c.Unconfirmed, scale(value, priceDrift, money.Int(1))), value)), zero
		return
	}
	h.getOrAddCoins(at).deposit(qty, value)
}

// commonCoins returns the coins of no bot that a symbol trades, or nil.
func (r *record) commonCoins(name string) *coins {
	for _, c := range r.Coins {
		if c.isCommon() && c.Qty.Sign() > 0 {
			if b := r.lastBalance(name); b != nil && b.isOf(c.Symbol) {
				return c
			}
		}
	}
	return nil
}

// claim gives a bot common coins until it has qty.
func (r *record) claim(c *coins, qty money.Amount) {
	if common := r.commonCoins(c.Symbol); common != nil && common != c && c.Qty.Less(qty) {
		before := common.Value
		taken := common.withdraw(qty.Sub(c.Qty))
		c.deposit(taken, before.Sub(common.Value))
	}
}

// dropCommonCoins gives the coins of no bot back to the owner, because the account is shared again. A sale that Warder does not
// follow may still take a bot's coins, so these become unconfirmed.
func (r *record) dropCommonCoins() {
	r.Balances.ShowSales = false
	for _, c := range r.Coins {
		if !c.Unfollowed.IsZero() {
			c.Unconfirmed = c.Unconfirmed.Add(c.Value)
		}
		if c.isCommon() || !c.Unfollowed.IsZero() {
			c.withdraw(c.Qty)
			c.Missing, c.Unfollowed = missing{}, time.Time{}
		}
	}
}

// PrepareSale brings a bot's coins up to date before [Ledger.Sell], where the account can have changed without an order: the credential has
// another key, or the bot has fewer coins than it sells, as after a split. In a dedicated account, the bot gets the coins of no bot.
// If the broker does not answer, the last known coins count.
func (l *Ledger) PrepareSale(ctx context.Context, o Order, isDedicated bool) {
	b := l.book(o.Credential)
	r := b.current()
	if !r.hasBalancesFeature && !isDedicated { // the copy of a record that does not exist yet knows no feature
		return
	}
	wait, cancel := context.WithTimeout(ctx, exitWait)
	defer cancel()
	_ = b.followKey(wait)
	name, own, mayHaveMore := o.Facts.Symbol, zero, isDedicated
	if c := r.findCoins(o.Owner, name); c != nil {
		own, mayHaveMore = c.Qty.Add(c.Fees), isDedicated || c.mayHaveCoins()
	}
	isBuying := slices.ContainsFunc(r.spotOrdersOf(o.Owner, name), func(o *order) bool { return o.Side == buy })
	if own.Less(o.Facts.Qty) && !isBuying && mayHaveMore && l.cfg.Needs(o.Credential) != nil && b.askForBalances() {
		_ = b.readUntil(wait, wait)
	}
	if r = b.current(); isDedicated && own.Less(r.inOpenSales(o.Owner, name).Add(o.Facts.Qty)) && r.commonCoins(name) != nil {
		_ = b.update(ctx, func(_ *kv.Tx, r *record) error { // after an error, Sell finds too few coins
			r.claim(r.getOrAddCoins(b.newTicket(o).order.place), r.inOpenSales(o.Owner, name).Add(o.Facts.Qty))
			return nil
		})
	}
}

// askForBalances makes the next reading include the balances. It returns false if they are new, or if this node has news about orders.
func (b *book) askForBalances() bool {
	now := b.cfg.Clock()
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.settled) > 0 || min(now.Sub(b.copy.Balances.At).Abs(), now.Sub(b.balancesAsked).Abs()) < cheapInterval {
		return false
	}
	b.wantsBalances, b.hasChanged, b.balancesAsked = true, true, now
	return true
}

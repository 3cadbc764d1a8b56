package ledger

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

// longestHistory is how far back a reading asks for ended orders. Some brokers list only a day at once.
const longestHistory = 23 * time.Hour

// leaveToBalance notes a sale whose end Warder cannot find out, and reports whether the balances will show it. The bot then keeps the coins
// until they leave the account, so the loss has their price until then, and that of the sale afterwards.
func (r *record) leaveToBalance(sale *order) bool {
	if !r.isLeftToBalance(sale) {
		return false
	}
	if c := r.getOrAddCoins(sale.place); c.Unfollowed.IsZero() {
		c.Unfollowed = sale.Sent
	}
	return true
}

func (r *record) isLeftToBalance(sale *order) bool {
	return r.Balances.ShowSales && sale.IsLimited && r.lastBalance(sale.Symbol) != nil
}

// unfollowedSince returns the time of the first such sale of the asset, or the zero time.
func (h *holding) unfollowedSince() (since time.Time) {
	for _, c := range h.coins {
		if !c.Unfollowed.IsZero() && (since.IsZero() || c.Unfollowed.Before(since)) {
			since = c.Unfollowed
		}
	}
	return since
}

// readUnfollowedSales adds the ended orders to a reading of balances, if coins are missing after such a sale.
func (r *record) readUnfollowedSales(ctx context.Context, reader Account, profile *broker.Profile, read *balanceReading) error {
	for _, c := range r.Coins {
		now := read.Assets[r.assetOf(profile, c.Symbol, nil)]
		if c.Unfollowed.IsZero() || now == nil || !now.Qty.Less(r.heldOf(now)) {
			continue
		}
		since := slices.MaxFunc([]time.Time{c.Unfollowed.Add(-brokerClockError), read.At.Add(-longestHistory)}, time.Time.Compare)
		for i := range profile.Account.Orders {
			list := &profile.Account.Orders[i]
			if list.Recent == nil || !slices.Contains(list.Markets(), c.Market) {
				continue
			}
			ended, err := reader.Recent(ctx, list.Name, c.Symbol, since)
			if err != nil && !errors.Is(err, account.ErrUnsupported) && !errors.Is(err, account.ErrNoAccess) {
				return fmt.Errorf("ended orders: %w", err)
			}
			read.ended = append(read.ended, ended...)
		}
	}
	return nil
}

// heldOf returns how many coins of an asset the record has.
func (r *record) heldOf(asset *balance) (qty money.Amount) {
	for _, c := range r.Coins {
		if asset.isOf(c.Symbol) {
			qty = qty.Add(c.Qty)
		}
	}
	return qty
}

// bookUnfollowedSales books missing coins as sold, as far as the broker lists sales that the record lacks. The lowest prices come first.
func (h *holding) bookUnfollowedSales() {
	since := h.unfollowedSince()
	if since.IsZero() {
		return
	}
	known := slices.MaxFunc([]time.Time{since.Add(-brokerClockError), h.Ended.Forgotten.Add(brokerClockError)}, time.Time.Compare)
	sales := slices.DeleteFunc(slices.Clone(h.s.balances.ended), func(o trade.ListedOrder) bool {
		return o.Kind != trade.Spot || o.Side != sell || !o.Ended || o.Filled.IsZero() || o.Cost.IsZero() || !h.now.isOf(o.Symbol) || o.Created.Before(known) ||
			slices.ContainsFunc(h.Orders, func(lost *order) bool { return lost.ID == "" && lost.couldBe(&o) })
	})
	slices.SortFunc(sales, func(a, b trade.ListedOrder) int { return a.Cost.Mul(b.Filled).Cmp(b.Cost.Mul(a.Filled)) })
	for i := range sales {
		sale := &sales[i]
		qty := money.Min(sale.Filled, rest(h.sum(qtyOf), h.now.Qty))
		if qty.IsZero() || h.knows(sale.Symbol, sale.ID) {
			continue
		}
		h.noteEnded(&order{ID: sale.ID, place: place{Slot: Slot{Symbol: sale.Symbol}}}, h.s.Began)
		for _, isSeller := range []bool{true, false} {
			for _, c := range h.coins {
				if c.Unfollowed.IsZero() != isSeller {
					sold := c.remove(qty)
					h.noteUnfollowedSale(c, sale, sold, h.s.Began)
					qty, c.Cash = qty.Sub(sold), c.Cash.Add(scale(sale.Cost.Sub(sale.QuoteFee), sold, sale.Filled))
				}
			}
		}
	}
}

// forgetUnfollowedSales ends the wait for such sales once no coins are left for them.
func (h *holding) forgetUnfollowedSales() {
	if h.now.Qty.IsZero() && h.sum(qtyOf).IsZero() {
		for _, c := range h.coins {
			c.Unfollowed = time.Time{}
		}
	}
}

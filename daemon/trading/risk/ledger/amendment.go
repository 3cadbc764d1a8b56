package ledger

import (
	"context"
	"errors"
	"slices"

	"warder/daemon/exchange/money"
	"warder/keystore/kv"
)

// ResizeSale lets a bot's open sale with the ID in AmendedID have a new quantity, if the bot has the coins. The record keeps the larger
// quantity until the sale ends, because the broker may refuse the change. The error is a [*NotOwnError] if the coins are not the bot's.
//
// If adoptable is not 0, it is the quantity with which the broker lists the sale. A sale that no bot has sent then becomes this bot's.
func (l *Ledger) ResizeSale(ctx context.Context, o Order, adoptable money.Amount, withFees bool) error {
	b, f := l.book(o.Credential), o.Facts
	ownSale := func(r *record) *order {
		if sale := r.findSpotOrder(f.Symbol, f.AmendedID); sale != nil && sale.Owner == o.Owner && sale.IsOwnSale && !sale.HasTwoIDs {
			return sale
		}
		return nil
	}
	if sale := ownSale(b.current()); sale != nil && !sale.Qty.Less(f.Qty) {
		return nil
	}
	if slices.ContainsFunc(b.localSales(), func(s localSale) bool {
		return s.Order.Owner == o.Owner && s.Order.hasID(f.Symbol, f.AmendedID) && !s.HasEnded && !s.Order.HasTwoIDs && !s.Order.Qty.Less(f.Qty)
	}) {
		return nil
	}
	adopted := b.newTicket(o).order
	adopted.ID, adopted.Qty, adopted.IsOwnSale, adopted.Amends, adopted.Seen = f.AmendedID, money.Max(f.Qty, adoptable), true, false, adopted.Sent
	b.mu.Lock()
	b.lastNumber++
	adopted.Key = b.orderKey()
	b.mu.Unlock()
	store := func(*doubt) error {
		var refusal *NotOwnError
		err := b.update(ctx, func(_ *kv.Tx, r *record) error {
			refusal = &NotOwnError{InOpenSales: r.inOpenSales(o.Owner, f.Symbol)}
			fees := zero
			if c := r.findCoins(o.Owner, f.Symbol); c != nil {
				if refusal.Own = c.Qty; withFees {
					fees = c.Fees
				}
			}
			if sale := ownSale(r); sale != nil {
				if more := rest(f.Qty, sale.Qty); more.IsZero() || !refusal.Own.Add(fees).Less(refusal.InOpenSales.Add(more)) {
					sale.Qty, refusal = sale.Qty.Add(more), nil
				}
			} else if !adoptable.IsZero() && !r.knows(f.Symbol, f.AmendedID) && !refusal.Own.Add(fees).Less(refusal.InOpenSales.Add(adopted.Qty)) {
				sale := adopted
				sale.IsStop = r.hasBalancesFeature
				r.Orders, refusal = append(r.Orders, &sale), nil
			}
			return nil
		})
		if err == nil && refusal != nil {
			return refusal
		}
		return err
	}
	err := b.sellOrAsk(ctx, o, Leeway{}, store, func(ctx context.Context) error { return b.followOrdersOf(ctx, o.Owner, f.Symbol) })
	if errors.Is(err, ErrOldCluster) {
		return &NotOwnError{Unread: ErrOldCluster}
	}
	return err
}

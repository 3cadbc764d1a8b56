package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/ratelimit"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// NotOwnError means that a sale is for more coins than the bot has.
type NotOwnError struct {
	Own, InOpenSales money.Amount
	// InUnknownSales is the part of InOpenSales that the broker has not confirmed. Warder searches for these sales for the time UnknownFor.
	InUnknownSales money.Amount
	UnknownFor     time.Duration
	// Unread is why Warder could not read the state of the bot's orders, or nil.
	Unread error
}

func (e *NotOwnError) Error() string { return "the sale is for more than the bot's own coins" }

// Sell stores a sale of the bot's own coins. If the record shows too few, Sell first asks the broker what has become of the bot's orders.
// If that leaves a doubt, the leeway decides. It returns a [*NotOwnError] if there are still too few.
func (l *Ledger) Sell(ctx context.Context, o Order, leeway Leeway) (*Ticket, error) {
	b := l.book(o.Credential)
	t := b.newTicket(o)
	t.order.IsOwnSale = true
	if unit := money.FromUnits(1); o.Facts.QtyIsRounded && unit.Less(o.Facts.Qty) { // the bot's own coins are rounded down too
		t.order.Qty = t.order.Qty.Sub(unit)
	}
	b.mu.Lock()
	b.lastNumber++
	t.order.Key = b.orderKey()
	b.mu.Unlock()
	err := b.sellOrAsk(ctx, o, leeway,
		func(d *doubt) error { return b.storeSale(ctx, t, o.Facts, leeway, d) },
		func(ctx context.Context) error { return b.followOrdersOf(ctx, o.Owner, o.Facts.Symbol) })
	if errors.Is(err, ErrOldCluster) {
		return nil, &NotOwnError{Unread: ErrOldCluster}
	}
	if err != nil {
		t.Settle(Settlement{}) // a transaction of unknown outcome may have stored it
		return nil, err
	}
	return t, nil
}

// slowTime is for how long sales in doubt do not wait for a broker whose answer has taken too long.
const slowTime = 10 * time.Second

// sellOrAsk calls store. While that returns a [*NotOwnError], it calls ask, which reads the bot's orders, and then tries a sale in doubt.
func (b *book) sellOrAsk(ctx context.Context, o Order, leeway Leeway, store func(*doubt) error, ask func(context.Context) error) error {
	bounds, waits := leeway.Doubt, []time.Duration{readTimeout}
	if len(bounds) > 0 { // a slow answer is a doubt too
		waits = []time.Duration{exitWait, readTimeout}
		b.mu.Lock()
		if b.cfg.Clock().Sub(b.lastSlow).Abs() < slowTime {
			waits[0] = 0
		}
		b.mu.Unlock()
	}
	var notOwn *NotOwnError
	err := store(nil)
	for _, wait := range waits {
		if !errors.As(err, &notOwn) {
			break
		}
		asked, unread := b.cfg.Clock(), context.DeadlineExceeded
		if wait > 0 {
			unread = b.askForExit(ctx, wait, ask)
			err = store(nil)
		}
		if errors.As(err, &notOwn) && len(bounds) > 0 {
			if price := b.priceForDoubt(ctx, o); !price.IsZero() {
				err = store(&doubt{bounds, asked, unread != nil, price, leeway.NeedsCoins, o.Facts.AmendedID, cmp.Or(o.Facts.AmendedID, o.Facts.Replaces)})
			}
		}
		if errors.As(err, &notOwn) {
			notOwn.Unread = cmp.Or(notOwn.Unread, unread)
		}
		if _, lacksRoom := ratelimit.RetryAfter(unread); !lacksRoom && !errors.Is(unread, context.DeadlineExceeded) { // more time would not help
			break
		}
	}
	return err
}

// askForExit lets ask read from the broker. After the time wait, the error wraps [context.DeadlineExceeded].
func (b *book) askForExit(ctx context.Context, wait time.Duration, ask func(context.Context) error) error {
	defer b.waiting.Add(-1)
	if b.waiting.Add(1) > 2*maxWaiting { // entries take at most half of the places
		return ErrBusy
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	err := ask(ctx)
	if err == nil || !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lastSlow = b.cfg.Clock()
	return fmt.Errorf("%w: %w", ctx.Err(), err)
}

// storeSale stores the sale if the bot has the coins. It can have those of the sale that it replaces, because the broker places it only
// instead of that one. Both count until a lookup shows which of them is open. With d, it can also have coins in doubt.
func (b *book) storeSale(ctx context.Context, t *Ticket, facts *trade.OrderFacts, leeway Leeway, d *doubt) error {
	var refusal *NotOwnError
	err := b.update(ctx, func(_ *kv.Tx, r *record) error {
		r.clearDoubts()
		sale, fees := t.order, zero
		refusal = &NotOwnError{InOpenSales: r.inOpenSales(sale.Owner, sale.Symbol)}
		if old := r.findSpotOrder(sale.Symbol, facts.Replaces); old != nil && old.Owner == sale.Owner && old.Side == sell && old.Filled.IsZero() {
			refusal.InOpenSales = refusal.InOpenSales.Sub(old.Qty)
		}
		for _, o := range r.spotOrdersOf(sale.Owner, sale.Symbol) {
			if o.Side == sell && o.ID == "" {
				refusal.InUnknownSales = refusal.InUnknownSales.Add(o.Qty)
				refusal.UnknownFor = max(refusal.UnknownFor, o.lastArrival().Add(publishDelay).Sub(b.cfg.Clock()))
			}
		}
		if c := r.findCoins(sale.Owner, sale.Symbol); c != nil {
			if refusal.Own = c.Qty; leeway.Fees {
				fees = c.Fees
			}
			if leeway.Credit && r.hasCreditFeature {
				refusal.Own = refusal.Own.Add(c.Credit)
			}
		}
		lacking := refusal.InOpenSales.Add(sale.Qty).Sub(refusal.Own).Sub(fees)
		if sales := slices.DeleteFunc(r.spotOrdersOf(sale.Owner, sale.Symbol), func(o *order) bool { return o.Side != sell }); len(sales) >= maxSales {
			refusal.Unread = fmt.Errorf("it has %d open sales", len(sales))
		} else if sale.Qty.Sign() > 0 && (lacking.Sign() <= 0 || d != nil && r.allowsInDoubt(&sale, lacking, d)) {
			if t.isInDoubt = lacking.Sign() > 0; t.isInDoubt {
				c := r.getOrAddCoins(sale.place)
				c.DoubtPrice = money.Max(c.DoubtPrice, d.price)
			}
			sale.Sent, sale.IsStop = b.cfg.Clock(), r.hasBalancesFeature && (facts.Trigger != "" || len(facts.Alternatives) > 0)
			r.Orders, refusal = append(r.Orders, &sale), nil
			t.order, t.isStored = sale, true
		}
		return nil
	})
	if err == nil && refusal != nil {
		return refusal
	}
	return err
}

// IsOwnSale reports whether a spot order sells a bot's own coins.
func (l *Ledger) IsOwnSale(of credential.Handle, name, id string) bool {
	return slices.ContainsFunc(l.book(of).current().Orders, func(o *order) bool { return o.IsOwnSale && o.hasID(name, id) })
}

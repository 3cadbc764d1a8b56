package ledger

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/keystore/kv"
)

func mayBeExit(o *trade.OrderFacts) bool {
	return o.Symbol != "" && (o.Effect == trade.Reduces || o.Kind == trade.Spot && o.Side == sell && !o.Borrows && !o.Amends)
}

func (b *book) noteExit(id string, o *trade.OrderFacts) {
	b.mu.Lock()
	defer b.mu.Unlock()
	exit := *o
	if old, _ := b.recent.exits.Get(o.AmendedID); o.AmendedID != "" { // the order that replaces it may keep its name
		exit.ClientID = cmp.Or(o.ClientID, old.ClientID)
	}
	b.recent.exits.Put(id, exit, keptOrders)
	b.noteName(&exit, id)
}

// orderName is a client ID with the key of a symbol, or with "" for any symbol. Some brokers let each symbol have the same client ID.
type orderName struct{ symbol, clientID string }

// noteName notes the ID of the exit that has an order's client ID. With "", an entry has it. The caller holds mu.
func (b *book) noteName(o *trade.OrderFacts, id string) {
	for _, name := range []orderName{{symbol.Key(o.Symbol), o.ClientID}, {"", o.ClientID}} {
		if _, isKnown := b.recent.exitIDs.Get(name); o.ClientID != "" && (id != "" || isKnown) {
			b.recent.exitIDs.Put(name, id, keptOrders)
		}
	}
}

// ExitID returns the ID of the last exit with a client ID that this node knows, or "". name is its symbol, or "".
func (l *Ledger) ExitID(of credential.Handle, name, clientID string) string {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	id, _ := b.recent.exitIDs.Get(orderName{symbol.Key(name), clientID})
	if exit, ok := b.recent.exits.Get(id); !ok || name != "" && !isSamePair(name, exit.Symbol) {
		return ""
	}
	return id
}

// AmendedExit returns the order that an amendment changes, if this node knows it as one that only reduces or as a spot sale.
func (l *Ledger) AmendedExit(of credential.Handle, change *trade.OrderFacts) (exit trade.OrderFacts, ok bool) {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	exit, ok = b.recent.exits.Get(change.AmendedID)
	return exit, ok && (change.Symbol == "" || isSamePair(change.Symbol, exit.Symbol)) && (change.Side == "" || change.Side == exit.Side) &&
		(change.Kind == "" || (change.Kind == trade.Futures) == (exit.Kind == trade.Futures))
}

// RefreshExits reads the open orders of a symbol for [Ledger.AmendedExit], or all of them if name is "".
func (l *Ledger) RefreshExits(ctx context.Context, of credential.Handle, name string, kinds []trade.MarketKind) {
	b, filter := l.book(of), account.Filter{Kinds: kinds}
	if name != "" {
		filter.Symbols = []string{name}
	}
	b.ask(ctx, question{"orders", name}, func(ctx context.Context, reader Account) error {
		open, err := reader.OpenOrders(ctx, filter)
		for i := range open {
			if o := &open[i]; mayBeExit(&o.OrderFacts) {
				if known, ok := l.AmendedExit(of, &trade.OrderFacts{AmendedID: o.ID, Symbol: o.Symbol}); ok {
					o.TriggerWhen = cmp.Or(o.TriggerWhen, known.TriggerWhen) // many lists do not state it
					if known.Effect == trade.Reduces {                       // no list knows whose coins a sale takes
						o.Effect = trade.Reduces
					}
				}
				b.noteExit(o.ID, &o.OrderFacts)
			} else if l.ExitID(of, o.Symbol, o.ClientID) != o.ID { // a list need not say that a known exit only reduces
				b.mu.Lock()
				b.noteName(&o.OrderFacts, "")
				b.mu.Unlock()
			}
		}
		return err
	})
}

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

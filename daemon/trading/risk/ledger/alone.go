package ledger

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/outage"
	"warder/daemon/trading/risk/book"
)

// localSales are the spot sales that this node has passed without quorum, and that the books lack. Every change of a book merges them.
type localSales struct {
	mu  sync.Mutex
	all []book.LocalSale // the oldest first; guarded by mu
	err error            // why the file could not be read; sales without quorum, and entries, are then refused
}

// localSales returns a copy of this account's sales.
func (r *replica) localSales() []book.LocalSale {
	r.local.mu.Lock()
	defer r.local.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.local.all), func(s book.LocalSale) bool { return s.Credential != r.of })
}

// changeLocalSales replaces this account's sales, once the result is on disk.
func (r *replica) changeLocalSales(change func(own []book.LocalSale) []book.LocalSale) error {
	r.local.mu.Lock()
	defer r.local.mu.Unlock()
	own := slices.DeleteFunc(slices.Clone(r.local.all), func(s book.LocalSale) bool { return s.Credential != r.of })
	changed := change(slices.Clone(own))
	if r.local.err != nil || slices.Equal(changed, own) {
		return r.local.err
	}
	all := append(slices.DeleteFunc(slices.Clone(r.local.all), func(s book.LocalSale) bool { return s.Credential == r.of }), changed...)
	if err := outage.Save(r.cfg.Outage, outage.Sales, all); err != nil {
		return fmt.Errorf("store the sales without quorum: %w", err)
	}
	r.local.all = all
	return nil
}

// storeLocalSale is storeSale for a node without quorum.
func (r *replica) storeLocalSale(ctx context.Context, t *Ticket, s *Sale, asked *book.Inquiry) error {
	var refusal error
	known, o := r.known(), &t.answer.Order
	sale := book.LocalSale{Credential: r.of, Process: r.process, Price: r.priceForDoubt(ctx, s), IsCredit: s.IsOnCredit}
	err := r.changeLocalSales(func(own []book.LocalSale) []book.LocalSale {
		o.Key, o.Sent = r.newKey(), r.now()
		sale.Number, sale.Order = r.lastOrder.Add(1), *o // the numbers of the sales rise in the order of the list
		if refusal = known.CheckLocalSale(own, sale, s.Facts.Replaces, s.Leeway, asked != nil); refusal != nil {
			return own
		}
		t.answer.IsStored, t.isLocal, t.isInDoubt = true, true, asked != nil
		return append(own, sale)
	})
	if err != nil {
		return err
	}
	return refusal
}

// followAlone asks the exchange what has become of a bot's local sales, and of its purchases.
func (r *replica) followAlone(ctx context.Context, at book.Place) error {
	isPurchase := func(o *book.Order) bool { return o.Owner == at.Owner && o.Kind == trade.Spot && o.Side == book.Buy }
	return r.follow(ctx, func() []*book.Order {
		orders := slices.DeleteFunc(r.known().PossibleOrders(), func(o *book.Order) bool { return !isPurchase(o) })
		for _, s := range r.localSales() {
			if s.Order.Owner == at.Owner && !s.HasEnded && (!s.IsCredit || s.Order.List != "" && s.Order.ID != "") {
				orders = append(orders, &s.Order)
			}
		}
		return orders
	}, func(report *book.Report) error {
		now := r.now()
		r.advanceLocalSales(func(b *book.Book) { b.ApplyReport(report, now) })
		known := r.known()
		before, purchases := known.AllCoins(), known.PurchasesIn(report)
		known.ApplyReport(purchases, now)
		if !slices.Equal(before, known.AllCoins()) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.addFact(func(b *book.Book) { b.ApplyReport(purchases, now) })
		}
		return nil
	})
}

// advanceLocalSales brings each local sale up to date. After an error, they keep counting as before.
func (r *replica) advanceLocalSales(change func(*book.Book)) {
	if len(r.localSales()) > 0 {
		known := r.known()
		_ = r.changeLocalSales(func(own []book.LocalSale) []book.LocalSale { return known.AdvanceLocalSales(own, change, r.now()) })
	}
}

// settleLocalSale notes the exchange's answer to a local sale. After an error, the sale counts as one of unknown outcome.
func (r *replica) settleLocalSale(a *book.Answer) {
	_ = r.changeLocalSales(func(own []book.LocalSale) []book.LocalSale {
		switch at := slices.IndexFunc(own, func(s book.LocalSale) bool { return s.Order.Key == a.Order.Key && s.Order.ID == "" }); {
		case at >= 0 && a.IsVoid:
			return slices.Delete(own, at, at+1)
		case at >= 0:
			own[at].Order = a.Order
		}
		return own
	})
	r.advanceLocalSales(func(b *book.Book) { b.NoteState(a.State, r.now()) })
}

// dropMerged forgets the local sales that the book has. After an error, the next change of the book tries again.
func (r *replica) dropMerged(merged []book.LocalSale) {
	_ = r.changeLocalSales(func(own []book.LocalSale) []book.LocalSale {
		return slices.DeleteFunc(own, func(s book.LocalSale) bool {
			return slices.ContainsFunc(merged, func(m book.LocalSale) bool { return m.Order.Key == s.Order.Key })
		})
	})
}

// MergeLocalSales returns nil once the book has the sales that this node has passed without quorum. Call it before an entry.
func (l *Ledger) MergeLocalSales(ctx context.Context, of credential.Handle) error {
	if r := l.replica(of); l.local.err == nil && len(r.localSales()) > 0 {
		return r.flush(ctx)
	}
	return l.local.err
}

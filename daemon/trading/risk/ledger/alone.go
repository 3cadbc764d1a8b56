package ledger

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/outage"
	"warder/keystore/kv"
)

// localSales are the spot sales that this node has passed without quorum, and that the records lack. Every change of a record merges them.
type localSales struct {
	mu  sync.Mutex
	all []localSale // the oldest first; guarded by mu
	err error       // why the file could not be read; sales without quorum, and entries, are then refused
}

// localSale is a sale that only this node's disk has.
type localSale struct {
	Credential credential.Handle `json:"credential"`
	// Process and Number make a repeated merge harmless, like node.Published.
	Process  string       `json:"process"`
	Number   uint64       `json:"number"`
	Order    order        `json:"order"` // without fills
	Price    money.Amount `json:"price"` // of the coin, in the market
	IsCredit bool         `json:"credit,omitempty"`
	Unsold   money.Amount `json:"unsold,omitzero"` // the coins that the sale will certainly not take
	HasEnded bool         `json:"ended,omitempty"`
}

func (s *localSale) sold() money.Amount { return rest(s.Order.Qty, s.Unsold) }

// localSales returns a copy of this account's sales.
func (b *book) localSales() []localSale {
	b.local.mu.Lock()
	defer b.local.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(b.local.all), func(s localSale) bool { return s.Credential != b.of })
}

// changeLocalSales replaces this account's sales, if change returns true and the result is on disk.
func (b *book) changeLocalSales(change func(own []localSale) ([]localSale, bool)) error {
	b.local.mu.Lock()
	defer b.local.mu.Unlock()
	var own, others []localSale
	for _, s := range b.local.all {
		if s.Credential == b.of {
			own = append(own, s)
		} else {
			others = append(others, s)
		}
	}
	own, isChanged := change(own)
	if b.local.err != nil || !isChanged {
		return b.local.err
	}
	all := append(others, own...)
	if err := outage.Save(b.cfg.Outage, outage.Sales, all); err != nil {
		return fmt.Errorf("store the sales without quorum: %w", err)
	}
	b.local.all = all
	return nil
}

// SellAlone is [Ledger.Sell], or with isCredit [Ledger.SellOnCredit], for a node without quorum. Other nodes can sell the same coins. So
// all sales that this node has not merged stay within the last known coins, or within the bounds of the leeway.
func (l *Ledger) SellAlone(ctx context.Context, o Order, leeway Leeway, isCredit bool) (*Ticket, error) {
	b := l.book(o.Credential)
	if err := b.reload(ctx); err != nil {
		return nil, err
	}
	t := b.newTicket(o)
	if unit := money.FromUnits(1); o.Facts.QtyIsRounded && unit.Less(o.Facts.Qty) { // the bot's own coins are rounded down too
		t.order.Qty = t.order.Qty.Sub(unit)
	}
	t.order.IsOwnSale, t.isStored, t.isLocal = true, true, true
	if isCredit {
		t.order.List, t.credit.coins = o.UnfilledList, t.order.Qty
	}
	sale, known := localSale{Credential: o.Credential, Process: l.process, Order: t.order, Price: b.priceForDoubt(ctx, o), IsCredit: isCredit}, b.knownRecord()
	store := func(d *doubt) error {
		allowed := leeway
		if t.isInDoubt = d != nil; d == nil {
			allowed.Doubt = nil
			for _, bound := range leeway.Doubt { // they still say which bots count together
				allowed.Doubt = append(allowed.Doubt, Bound{Covers: bound.Covers})
			}
		}
		var refusal error
		err := b.changeLocalSales(func(own []localSale) ([]localSale, bool) {
			if refusal = known.checkLocalSale(own, sale, o.Facts.Replaces, allowed); refusal != nil {
				return own, false
			}
			b.mu.Lock()
			defer b.mu.Unlock()
			b.lastNumber++
			t.order.Key, t.order.Sent = b.orderKey(), l.cfg.Clock()
			sale.Number, sale.Order = b.lastNumber, t.order
			return append(own, sale), true
		})
		return cmp.Or(err, refusal)
	}
	if err := b.sellOrAsk(ctx, o, leeway, store, func(ctx context.Context) error { return b.followAlone(ctx, known, o.Owner, isCredit) }); err != nil {
		return nil, err
	}
	return t, nil
}

// knownRecord returns the last known record with this node's unpublished settlements. The caller may change it.
func (b *book) knownRecord() *record {
	b.mu.Lock()
	last, settled := b.copy, slices.Clone(b.settled)
	b.mu.Unlock()
	r := *last
	r.Orders, r.Coins, r.Ended.Orders = cloneAll(r.Orders), cloneAll(r.Coins), slices.Clone(r.Ended.Orders)
	for _, s := range settled {
		if own := r.Nodes[b.process]; own == nil || s.number > own.Published {
			r.apply(s, b.cfg.Clock())
		}
	}
	return &r
}

func cloneAll[T any](pointers []*T) (clones []*T) {
	for _, p := range pointers {
		clones = append(clones, new(*p))
	}
	return clones
}

// checkLocalSale returns a [*NotOwnError] unless a sale fits beside the earlier ones.
// It can have the coins of the sale with the ID replaces, as in storeSale.
func (r *record) checkLocalSale(earlier []localSale, sale localSale, replaces string, leeway Leeway) error {
	owner, name := sale.Order.Owner, sale.Order.Symbol
	sellable := func(c *coins) money.Amount {
		if c == nil {
			return zero
		}
		qty := c.Qty
		if leeway.Fees {
			qty = qty.Add(c.Fees)
		}
		if leeway.Credit {
			qty = qty.Add(c.Credit)
		}
		return qty
	}
	refusal := &NotOwnError{Own: sellable(r.findCoins(owner, name))}
	if len(earlier) >= MaxOrders {
		refusal.Unread = fmt.Errorf("this node has passed %d sales without quorum", len(earlier))
		return refusal
	}
	all := slices.DeleteFunc(append(slices.Clone(earlier), sale), func(s localSale) bool {
		return s.Order.Owner == owner && s.Order.hasID(name, replaces) && !s.HasEnded
	})
	sold := func(owner identity.Principal, name string) (qty money.Amount) {
		for _, s := range all {
			if s.Order.Owner == owner && isSamePair(s.Order.Symbol, name) {
				qty = qty.Add(s.sold())
			}
		}
		return qty
	}
	refusal.InOpenSales = sold(owner, name).Sub(sale.sold())
	bounds := leeway.Doubt
	if len(bounds) == 0 {
		bounds = []Bound{{Covers: func(slot Slot) bool { return slot.Owner == owner }}}
	}
	for _, bound := range bounds {
		var oversold, worthSold, worthKnown money.Amount
		for _, c := range r.Coins {
			if bound.Covers(Slot{Owner: c.Owner, Symbol: c.Symbol}) {
				oversold = oversold.Add(r.uncovered(c).Add(c.owed()).Mul(c.DoubtPrice))
				worthKnown = worthKnown.Add(c.Value).Add(c.Credit.Mul(c.CreditPrice))
			}
		}
		isWithinCoins := true
		for _, s := range all {
			if o := &s.Order; bound.Covers(o.Slot) {
				worthSold = worthSold.Add(s.sold().Mul(s.Price))
				isWithinCoins = isWithinCoins && !sellable(r.findCoins(o.Owner, o.Symbol)).Less(sold(o.Owner, o.Symbol))
			}
		}
		most := bound.Max
		if isWithinCoins {
			most = money.Max(most, worthKnown)
		}
		if sale.sold().IsZero() || !(isWithinCoins && oversold.IsZero()) && (sale.Price.IsZero() || most.Less(oversold.Add(worthSold))) {
			return refusal
		}
	}
	return nil
}

// followAlone asks the broker what has become of a bot's local sales, and of the purchases in known.
func (b *book) followAlone(ctx context.Context, known *record, owner identity.Principal, isCredit bool) error {
	orders := slices.DeleteFunc(slices.Clone(known.Orders), func(o *order) bool { return o.Owner != owner || o.Kind != trade.Spot || o.Side != buy })
	reader, _, err := b.cfg.Open(ctx, b.of)
	if err != nil {
		return err
	}
	var asked []order
	for range 2 { // the second round looks up the second order of a pair, or the order that a stop has placed
		for _, s := range b.localSales() {
			canBeRead := !isCredit || s.Order.List != "" && s.Order.ID != ""
			if s.Order.Owner == owner && canBeRead && !s.HasEnded && !slices.ContainsFunc(asked, func(o order) bool { return o.Key == s.Order.Key && o.ID == s.Order.ID }) {
				asked, orders = append(asked, s.Order), append(orders, &s.Order)
			}
		}
		report := &orderReport{began: b.cfg.Clock()}
		if !isCredit && (len(orders) > fewOrders || slices.ContainsFunc(orders, func(o *order) bool { return o.ID == "" })) {
			if report.open, err = reader.OpenOrders(ctx, filterFor(orders)); err != nil {
				return err
			}
		}
		unread := report.lookUp(ctx, reader, orders)
		b.advanceLocalSales(known, func(r *record) { r.applyReport(report, b.cfg.Clock()) })
		report.states, report.open = onlyPurchases(report.states), onlyPurchases(report.open)
		if known.applyReport(report, b.cfg.Clock()); unread != nil {
			return unread
		}
		orders = nil
	}
	return nil
}

func onlyPurchases(listed []trade.ListedOrder) []trade.ListedOrder {
	return slices.DeleteFunc(listed, func(o trade.ListedOrder) bool { return o.Side != buy })
}

// advanceLocalSales brings each local sale up to date. change gets a record that has only this sale, and just enough coins for it.
func (b *book) advanceLocalSales(known *record, change func(*record)) {
	_ = b.changeLocalSales(func(own []localSale) ([]localSale, bool) { // after an error, the sales keep counting as before
		before := slices.Clone(own)
		for i := range own {
			s := &own[i]
			if s.HasEnded {
				continue
			}
			o, c := s.Order, &coins{Owner: s.Order.Owner, Symbol: s.Order.Symbol, Qty: s.Order.Qty}
			r := &record{Orders: []*order{&o}, Coins: []*coins{c}, hasWideFeature: true}
			if o.ID == "" {
				r.Ended = known.takenIDs(own, b.cfg.Clock())
			}
			change(r)
			s.Unsold, s.HasEnded = money.Max(s.Unsold, rest(c.Qty, r.inOpenSales(c.Owner, c.Symbol))), len(r.Orders) == 0
			if o.Filled.IsZero() && o.Qty == s.Order.Qty {
				s.Order = o
			} else if s.Order.ID == "" {
				s.Order.ID, s.Order.List = o.ID, o.List
			}
		}
		own = known.withoutHarmless(own)
		return own, !slices.Equal(before, own)
	})
}

// takenIDs returns the IDs that a search for a local sale must not find, because they belong to other orders.
func (r *record) takenIDs(sales []localSale, now time.Time) endedOrders {
	taken := endedOrders{slices.Clone(r.Ended.Orders), r.Ended.Forgotten}
	add := func(o *order) {
		taken.Orders = append(taken.Orders, endedOrder{Symbol: o.Symbol, ID: o.ID, At: now.Unix()}, endedOrder{Symbol: o.Symbol, ID: o.SecondID, At: now.Unix()})
	}
	for _, o := range r.Orders {
		add(o)
	}
	for i := range sales {
		add(&sales[i].Order)
	}
	return taken
}

// withoutHarmless drops the sales that have ended without a fill. It keeps those that a search for another sale could find.
func (r *record) withoutHarmless(sales []localSale) []localSale {
	lost := slices.DeleteFunc(slices.Clone(r.Orders), func(o *order) bool { return o.ID != "" || o.Side != sell })
	for _, s := range sales {
		if s.Order.ID == "" && !s.sold().IsZero() {
			lost = append(lost, &s.Order)
		}
	}
	return slices.DeleteFunc(sales, func(s localSale) bool {
		return s.HasEnded && s.sold().IsZero() && (s.Order.ID == "" || !slices.ContainsFunc(lost, func(o *order) bool { return s.Order.Sent.Before(o.lastArrival()) }))
	})
}

// settleLocalSale notes the broker's answer to a local sale.
func (b *book) settleLocalSale(s settlement) {
	_ = b.changeLocalSales(func(own []localSale) ([]localSale, bool) { // after an error, the sale counts as one of unknown outcome
		at := slices.IndexFunc(own, func(sale localSale) bool { return sale.Order.Key == s.order.Key && sale.Order.ID == "" })
		switch {
		case at < 0:
			return own, false
		case s.isVoid:
			return slices.Delete(own, at, at+1), true
		}
		own[at].Order = s.order
		return own, true
	})
}

// mergeLocalSales adds sales to the record as open orders. Lookups then find their fills, and what they have oversold.
func (r *record) mergeLocalSales(sales []localSale, now time.Time) {
	for _, s := range sales {
		id := "alone-" + s.Process
		merged := cmp.Or(r.Nodes[id], &node{})
		if s.Number <= merged.Published {
			continue
		}
		merged.Published, merged.Updated, r.Nodes[id] = s.Number, now, merged
		r.Reading.Scope = "" // entries wait for the next reading
		o, c := s.Order, r.getOrAddCoins(s.Order.place)
		switch {
		case s.IsCredit:
			c.Overdrawn, c.Credit = c.Overdrawn.Add(rest(o.Qty, c.Credit)), rest(c.Credit, o.Qty)
			c.addUnread(creditOrder{order: o, Coins: o.Qty})
		case !r.knows(o.Symbol, o.ID):
			r.Orders = append(r.Orders, &o)
		}
		c.DoubtPrice = money.Max(money.Max(c.DoubtPrice, s.Price), money.FromUnits(1))
	}
}

// dropMerged forgets the local sales that the record has.
func (b *book) dropMerged(merged []localSale) {
	_ = b.changeLocalSales(func(own []localSale) ([]localSale, bool) { // after an error, the next change of the record tries again
		return slices.DeleteFunc(own, func(s localSale) bool {
			return slices.ContainsFunc(merged, func(m localSale) bool { return m.Order.Key == s.Order.Key })
		}), len(merged) > 0
	})
}

// MergeLocalSales returns nil once the record has the sales that this node has passed without quorum. Call it before an entry.
func (l *Ledger) MergeLocalSales(ctx context.Context, of credential.Handle) error {
	if b := l.book(of); l.local.err == nil && len(b.localSales()) > 0 {
		return b.update(ctx, func(*kv.Tx, *record) error { return nil })
	}
	return l.local.err
}

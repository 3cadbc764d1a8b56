package ledger

import (
	"cmp"
	"context"
	"slices"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// Holding is what one bot has of one spot symbol: its coins, and its orders that have not ended.
type Holding struct {
	Coins
	Market string // the name in the broker's profile
	// InDoubt is the quantity of the orders that the broker has not confirmed.
	InDoubt money.Amount
	// LeastBalance is the sum of the owner's and all bots' coins, or 0 if Warder has not read the balance. A lower balance can come from
	// sales that another node has not merged. Unmerged names the nodes that could explain a lower one when it was last read.
	LeastBalance money.Amount
	Unmerged     []string
	// Unread is why the state of the orders may be outdated, or nil.
	Unread error

	orders []*order
}

// HasOrders reports whether an order of the bot may still be filled.
func (h Holding) HasOrders() bool { return len(h.orders) > 0 }

// HasPurchases reports whether one of these orders buys.
func (h Holding) HasPurchases() bool {
	return slices.ContainsFunc(h.orders, func(o *order) bool { return o.Side == buy })
}

// IsBotsOrder reports whether a listed spot order is known to be any bot's.
func (l *Ledger) IsBotsOrder(of credential.Handle, listed *trade.ListedOrder) bool {
	return Holding{orders: l.book(of).current().Orders}.Owns(listed)
}

// Owns reports whether a listed order is one of the bot's.
func (h Holding) Owns(listed *trade.ListedOrder) bool {
	return slices.ContainsFunc(h.orders, func(o *order) bool {
		return o.hasID(listed.Symbol, listed.ID) && cmp.Or(o.List, listed.List) == listed.List
	})
}

// Holdings returns the selected holdings of an account, sorted. It first asks the broker what has become of their orders.
func (l *Ledger) Holdings(ctx context.Context, of credential.Handle, selects func(owner identity.Principal, symbol string) bool) ([]Holding, error) {
	b := l.book(of)
	if err := b.reload(ctx); err != nil {
		return nil, err
	}
	isAlone, r := l.cfg.Outage.IsSeparated(), b.current()
	if isAlone && l.local.err != nil {
		return nil, l.local.err
	} else if isAlone {
		r = b.recordWithLocalSales()
	} else if b.hasNews(l.cfg.Clock()) || len(b.localSales()) > 0 {
		if err := b.update(ctx, func(*kv.Tx, *record) error { return nil }); err != nil {
			return nil, err
		}
		r = b.current()
	}
	var all []Holding
	add := func(owner identity.Principal, name, market string) {
		if selects(owner, name) && !slices.ContainsFunc(all, func(h Holding) bool { return h.Owner == owner && isSamePair(h.Symbol, name) }) {
			all = append(all, Holding{Coins: Coins{Owner: owner, Symbol: name}, Market: market})
		}
	}
	for _, c := range r.Coins {
		if !c.isCommon() && (!c.Qty.IsZero() || !c.Unconfirmed.IsZero()) {
			add(c.Owner, c.Symbol, c.Market)
		}
	}
	for _, o := range r.Orders {
		if o.Kind == trade.Spot {
			add(o.Owner, o.Symbol, o.Market)
		}
	}
	for i := range all {
		h := &all[i]
		if !isAlone {
			h.Unread = b.askForExit(ctx, readTimeout, func(ctx context.Context) error { return b.followOrdersOf(ctx, h.Owner, h.Symbol) })
			r = b.current()
		} else {
			h.Unread = b.followInCopy(ctx, r, h)
		}
		if last := r.lastBalance(h.Symbol); last != nil {
			h.LeastBalance, h.Unmerged = r.leastBalance(last), last.Unmerged
		}
		h.Coins, h.orders = r.describe(cmp.Or(r.findCoins(h.Owner, h.Symbol), &coins{Owner: h.Owner, Symbol: h.Symbol})), r.spotOrdersOf(h.Owner, h.Symbol)
		for _, o := range h.orders {
			if o.ID == "" {
				h.InDoubt = h.InDoubt.Add(o.Qty)
			}
		}
	}
	slices.SortFunc(all, func(a, b Holding) int {
		return cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Owner.String(), b.Owner.String()))
	})
	return all, nil
}

// recordWithLocalSales returns a copy of the record with all that this node knows without quorum.
func (b *book) recordWithLocalSales() *record {
	r := b.knownRecord()
	nodes := map[string]*node{}
	for id, n := range r.Nodes {
		nodes[id] = new(*n)
	}
	r.Nodes = nodes
	r.mergeLocalSales(b.localSales(), b.cfg.Clock())
	return r
}

// followInCopy is followOrdersOf for a record that is not stored. It also follows the other orders that can change the coin's balance.
func (b *book) followInCopy(ctx context.Context, r *record, h *Holding) error {
	reader, _, err := b.cfg.Open(ctx, b.of)
	for round := 0; round < 2 && err == nil; round++ { // the second round looks up what the first has found
		orders, report := r.spotOrdersOf(h.Owner, h.Symbol), &orderReport{began: b.cfg.Clock()}
		if last := r.lastBalance(h.Symbol); last != nil {
			for _, o := range r.Orders {
				if o.Kind == trade.Spot && last.isOf(o.Symbol) {
					orders = appendNew(orders, o)
				}
			}
		}
		if len(orders) == 0 {
			break
		}
		if report.open, err = reader.OpenOrders(ctx, filterFor(orders)); err == nil {
			err = report.lookUp(ctx, reader, orders)
			r.applyReport(report, b.cfg.Clock())
		}
	}
	return err
}

// CoinsOf returns all bots' own coins, as this node knows them.
func (l *Ledger) CoinsOf(of credential.Handle) (all []Coins) {
	r := l.book(of).current()
	for _, c := range r.Coins {
		if !c.isCommon() {
			all = append(all, r.describe(c))
		}
	}
	return all
}

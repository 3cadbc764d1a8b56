package book

import (
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
)

// LocalSale is a sale that a node has passed without quorum. Only its disk has the sale, until [Book.Merge] adds it.
type LocalSale struct {
	Credential credential.Handle `json:"credential"`
	// Process and Number make a repeated merge harmless, like Node.Published.
	Process  string       `json:"process"`
	Number   uint64       `json:"number"`
	Order    Order        `json:"order"` // without fills
	Price    money.Amount `json:"price"` // of the coin, in the market
	IsCredit bool         `json:"credit,omitempty"`
	Unsold   money.Amount `json:"unsold,omitzero"` // the coins that the sale will certainly not take
	HasEnded bool         `json:"ended,omitempty"`
}

func (s LocalSale) sold() money.Amount { return rest(s.Order.Qty, s.Unsold) }

// CheckLocalSale is the check of [Book.Sell] for a node without quorum. Other nodes can sell the same coins, so all the node's sales are
// in doubt. Together they stay within the last known coins, or with isInDoubt within the leeway's bounds.
func (b *Book) CheckLocalSale(earlier []LocalSale, sale LocalSale, replaces string, leeway Leeway, isInDoubt bool) error {
	own := sale.Order.Slot
	sellable := func(at Slot) money.Amount {
		c := b.coinsOrNone(at.Owner, at.Symbol)
		qty := b.describeLack(c, leeway, time.Time{}).Own
		if leeway.Fees {
			qty = qty.Add(c.Fees)
		}
		return qty
	}
	all := where(append(slices.Clone(earlier), sale), func(s LocalSale) bool {
		return s.Order.Owner != own.Owner || !s.Order.HasID(own.Symbol, replaces) || s.HasEnded
	})
	sold := func(at Slot) money.Amount {
		return sum(where(all, func(s LocalSale) bool { return s.Order.Owner == at.Owner && IsSamePair(s.Order.Symbol, at.Symbol) }), LocalSale.sold)
	}
	refusal := &NotOwnError{Own: sellable(own), InOpenSales: sold(own).Sub(sale.sold())}
	if len(earlier) >= MaxOrders {
		refusal.Unread = fmt.Errorf("this node has passed %d sales without quorum", len(earlier))
		return refusal
	}
	bounds := leeway.Doubt
	if len(bounds) == 0 {
		bounds = []Bound{{Covers: func(slot Slot) bool { return slot.Owner == own.Owner }}}
	}
	for _, bound := range bounds {
		sales, doubt, most := where(all, func(s LocalSale) bool { return bound.Covers(s.Order.Slot) }), b.Doubt(bound), zero
		if isInDoubt {
			most = bound.Max
		}
		isWithinCoins := !slices.ContainsFunc(sales, func(s LocalSale) bool { return sellable(s.Order.Slot).Less(sold(s.Order.Slot)) })
		if isWithinCoins {
			most = money.Max(most, sum(b.coinsUnder(bound), func(c *coins) money.Amount { return c.Value.Add(c.Credit.Mul(c.CreditPrice)) }))
		}
		isWithinBound := !sale.Price.IsZero() && !most.Less(doubt.Add(sum(sales, func(s LocalSale) money.Amount { return s.sold().Mul(s.Price) })))
		if sale.sold().IsZero() || !isWithinBound && (!isWithinCoins || !doubt.IsZero()) {
			return refusal
		}
	}
	return nil
}

// AdvanceLocalSales returns the local sales after a change. That gets a book for each sale, with just enough coins for it.
func (b *Book) AdvanceLocalSales(sales []LocalSale, change func(*Book), now time.Time) []LocalSale {
	sales = slices.Clone(sales)
	for i := range sales {
		s := &sales[i]
		if s.HasEnded {
			continue
		}
		o, c := s.Order, &coins{Owner: s.Order.Owner, Symbol: s.Order.Symbol, Qty: s.Order.Qty}
		own := &Book{Orders: []*Order{&o}, Coins: []*coins{c}}
		if o.ID == "" {
			own.Ended = b.takenIDs(sales, now)
		}
		change(own)
		s.Unsold, s.HasEnded = money.Max(s.Unsold, rest(c.Qty, own.inOpenSales(c))), len(own.Orders) == 0
		if o.Filled.IsZero() && o.Qty == s.Order.Qty && c.Qty == o.Qty { // the first order of a pair may have the fill
			s.Order = o
		} else if s.Order.ID == "" {
			s.Order.name(o.ID, o.List)
		}
	}
	return b.withoutHarmless(sales)
}

// PurchasesIn returns the part of a report that is about the book's purchases. Its sales say nothing about the last known coins.
func (b *Book) PurchasesIn(p *Report) *Report {
	isPurchase := func(o trade.ListedOrder) bool { return o.Side == Buy }
	asked := where(p.Asked, func(key string) bool {
		return slices.ContainsFunc(b.withDead(), func(o *Order) bool { return o.Key == key && o.isPurchase() })
	})
	return &Report{p.Times, p.Began, where(p.Open, isPurchase), where(p.States, isPurchase), p.Searches, asked, p.Missing}
}

// takenIDs returns the IDs that a search for a local sale must not find, because they belong to other orders.
func (b *Book) takenIDs(sales []LocalSale, now time.Time) endedOrders {
	taken, orders := endedOrders{slices.Clone(b.Ended.Orders), b.Ended.Forgotten}, slices.Clone(b.Orders)
	for i := range sales {
		orders = append(orders, &sales[i].Order)
	}
	for _, o := range orders {
		taken.Orders = append(taken.Orders, endedOrder{Symbol: o.Symbol, ID: o.ID, At: now.Unix()}, endedOrder{Symbol: o.Symbol, ID: o.SecondID, At: now.Unix()})
	}
	return taken
}

// withoutHarmless drops the sales that have ended without a fill. It keeps those that a search for another sale could find.
func (b *Book) withoutHarmless(sales []LocalSale) []LocalSale {
	lost := where(b.Orders, func(o *Order) bool { return o.ID == "" && o.isSale() })
	for _, s := range where(sales, func(s LocalSale) bool { return s.Order.ID == "" && !s.sold().IsZero() }) {
		lost = append(lost, &s.Order)
	}
	return slices.DeleteFunc(sales, func(s LocalSale) bool {
		mayBeFound := s.Order.ID != "" && slices.ContainsFunc(lost, func(o *Order) bool { return s.Order.Sent.Before(o.lastArrival()) })
		return s.HasEnded && s.sold().IsZero() && !mayBeFound
	})
}

// Merge adds local sales as open orders. Lookups then find their fills, and what they have oversold.
func (b *Book) Merge(sales []LocalSale, now time.Time) {
	for _, s := range sales {
		merged := b.Node("alone-"+s.Process, now)
		if s.Number <= merged.Published {
			continue
		}
		merged.Published, merged.Updated = s.Number, now
		b.Reading.Scope = "" // entries wait for the next reading
		o, c := s.Order, b.coinsAt(s.Order.Place)
		if !s.IsCredit && b.Knows(o.Symbol, o.ID) { // a search has given the ID to an equal order, so this one stands for that
			b.standIn(&o, sales, now)
		} else if !s.IsCredit && o.State() == Open && s.Unsold.Sign() > 0 { // the exchange has stated its end
			o.end(s.sold())
		}
		if s.IsCredit {
			c.sellOnCredit(o)
		} else {
			b.Orders = append(b.Orders, &o)
		}
		c.DoubtPrice = money.Max(money.Max(c.DoubtPrice, s.Price), money.FromUnits(1))
	}
}

// standIn makes a local sale stand for the equal order that has got its ID. If no late answer has named that order, a search must find it.
func (b *Book) standIn(o *Order, local []LocalSale, now time.Time) {
	at := slices.IndexFunc(b.News.displaced, func(other *Order) bool {
		isLocal := slices.ContainsFunc(local, func(s LocalSale) bool { return s.Order.Key == other.Key })
		return !isLocal && other.Slot == o.Slot && other.Qty == o.Qty
	})
	if at < 0 {
		o.lose(now, o.Others)
		return
	}
	key := o.Key
	*o = *b.News.displaced[at]
	o.Key, b.News.displaced = key, slices.Delete(b.News.displaced, at, at+1)
}

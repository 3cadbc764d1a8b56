package book

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// Position is what counts against position limits in one slot.
type Position struct {
	Exposure
	UnknownOutcome money.Amount // the part of Value for orders without an ID, and for those that a dead node may have sent
}

// Positions sums up the book for each slot, in a fixed order. group returns the slot for which a value counts, or false to leave it out.
func (b *Book) Positions(group func(Slot) (Slot, bool)) []Position {
	sums := map[Slot]Position{}
	count := func(e Exposure, unknown money.Amount) {
		if slot, counts := group(e.Slot); counts {
			sums[slot] = Position{Exposure{slot, sums[slot].Value.Add(e.Value)}, sums[slot].UnknownOutcome.Add(unknown)}
		}
	}
	for _, e := range b.Exposures() {
		count(e, zero)
	}
	for _, o := range b.withDead() {
		if o.ID == "" {
			count(Exposure{Slot: o.Slot}, o.exposure())
		}
	}
	maps.DeleteFunc(sums, func(_ Slot, p Position) bool { return p.Value.IsZero() })
	return slices.SortedFunc(maps.Values(sums), func(a, b Position) int { return cmp.Compare(fmt.Sprint(a.Slot), fmt.Sprint(b.Slot)) })
}

// Coins are a bot's own coins of a spot symbol.
type Coins struct {
	Owner            identity.Principal
	Symbol           string
	Qty, InOpenSales money.Amount
	Unconfirmed      money.Amount // the value of orders whose end is unknown
	UnconfirmedQty   money.Amount // their quantity; an estimate or 0 if they do not state it
	Oversold         money.Amount // what the bot has sold beyond its confirmed coins
	Credit           money.Amount // what it has ordered and not sold, where Warder does not follow its orders
	InDoubt          money.Amount // what its sales can turn out to have oversold
}

func (b *Book) describe(c *coins) Coins {
	described := Coins{c.Owner, c.Symbol, c.Qty, b.inOpenSales(c), c.Unconfirmed, c.unconfirmedQty(), c.Oversold, c.Credit, zero}
	if !c.DoubtPrice.IsZero() {
		described.InDoubt = b.uncovered(c).Add(rest(c.Overdrawn, c.Fees)).Add(c.Doubted)
	}
	return described
}

// CoinsOf returns a bot's own coins of a symbol, and whether the book has ever had any.
func (b *Book) CoinsOf(owner identity.Principal, name string) (Coins, bool) {
	return b.describe(b.coinsOrNone(owner, name)), b.findCoins(owner, name) != nil
}

// AllCoins returns the coins of all bots and symbols that have any, or any doubt. They are sorted.
func (b *Book) AllCoins() (all []Coins) {
	for _, c := range where(b.Coins, func(c *coins) bool { return !cmp.Or(c.Qty, c.Unconfirmed, c.Oversold, c.DoubtPrice, c.Credit).IsZero() }) {
		all = append(all, b.describe(c))
	}
	slices.SortFunc(all, func(a, b Coins) int { return cmp.Compare(a.Symbol+" "+a.Owner.String(), b.Symbol+" "+b.Owner.String()) })
	return all
}

// IsEmpty reports whether the book has neither orders, positions nor coins.
func (b *Book) IsEmpty() bool {
	return len(b.PossibleOrders())+len(b.Reading.Exposures) == 0 &&
		!slices.ContainsFunc(b.Coins, func(c *coins) bool { return c.Qty.Add(c.Unconfirmed).Add(c.Credit).Sign() > 0 })
}

// Holding is what one bot has of one spot symbol: its coins, and its orders that can still be filled.
type Holding struct {
	Coins
	Market string // the name in the exchange's profile
	// InDoubt is the quantity of the orders that the exchange has not named.
	InDoubt money.Amount
	// Doubted is the part of the coins that an order may have sold which Warder does not know.
	Doubted money.Amount
	// LeastBalance is the sum of the owner's and all bots' coins, or 0 if Warder has not read the balance. A lower balance can come from
	// sales that another node has not merged. Unmerged names the nodes that could explain a lower one when it was last read.
	LeastBalance money.Amount
	Unmerged     []string
	// Unread is why the state of the orders may be outdated, or nil.
	Unread error

	orders []*Order
}

// HasOrders reports whether an order of the bot may still be filled, or its fees are unknown.
func (h Holding) HasOrders() bool { return len(h.orders) > 0 }

// HasPurchases reports whether one of these orders buys.
func (h Holding) HasPurchases() bool { return slices.ContainsFunc(h.orders, (*Order).isPurchase) }

// Owns reports whether a listed order is one of the bot's.
func (h Holding) Owns(listed *trade.ListedOrder) bool {
	return slices.ContainsFunc(h.orders, func(o *Order) bool {
		return o.HasID(listed.Symbol, listed.ID) && cmp.Or(o.List, listed.List) == listed.List
	})
}

// IsBotsOrder reports whether a listed spot order is known to be any bot's.
func (b *Book) IsBotsOrder(listed *trade.ListedOrder) bool {
	return Holding{orders: b.Orders}.Owns(listed)
}

// Held returns a place for each bot and symbol with coins or spot orders, sorted.
func (b *Book) Held() (all []Place) {
	add := func(at Place) {
		if !slices.ContainsFunc(all, func(other Place) bool { return other.Owner == at.Owner && IsSamePair(other.Symbol, at.Symbol) }) {
			all = append(all, at)
		}
	}
	for _, c := range where(b.Coins, func(c *coins) bool { return !c.isCommon() && c.Qty.Add(c.Unconfirmed).Sign() > 0 }) {
		add(Place{Slot: c.slot(), Market: c.Market})
	}
	for _, o := range where(b.PossibleOrders(), func(o *Order) bool { return o.Kind == trade.Spot }) {
		add(o.Place)
	}
	slices.SortFunc(all, func(a, b Place) int {
		return cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Owner.String(), b.Owner.String()))
	})
	return all
}

// HoldingAt returns what the owner of a place has of its symbol.
func (b *Book) HoldingAt(at Place) Holding {
	c := b.coinsOrNone(at.Owner, at.Symbol)
	h := Holding{Coins: b.describe(c), Market: at.Market, Doubted: money.Min(c.Qty, b.doubted(c)), orders: b.OrdersOf(at.Owner, at.Symbol)}
	h.InDoubt = sum(where(h.orders, func(o *Order) bool { return o.ID == "" }), (*Order).unfilled)
	if last := b.lastBalance(at.Symbol); last != nil {
		h.LeastBalance, h.Unmerged = b.leastBalance(last), last.Unmerged
	}
	return h
}

// OrdersIn returns the spot orders of all bots that can change the balance of a place's coin.
func (b *Book) OrdersIn(at Place) []*Order {
	if last := b.lastBalance(at.Symbol); last != nil {
		return b.holdingOf(last).orders
	}
	return b.OrdersOf(at.Owner, at.Symbol)
}

// HasSoldOut reports whether the bots have had coins of a symbol, and at most a hundredth of a quantity is left.
func (b *Book) HasSoldOut(name string, qty money.Amount) bool {
	all := where(b.Coins, func(c *coins) bool { return IsSamePair(c.Symbol, name) })
	left := sum(all, func(c *coins) money.Amount { return c.Qty.Add(c.unconfirmedQty()) })
	wasFollowed := slices.ContainsFunc(all, func(c *coins) bool { return !c.Traded.IsZero() })
	return wasFollowed && isWithinHundredth(left, qty)
}

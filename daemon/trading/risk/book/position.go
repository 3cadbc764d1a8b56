package book

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// Exposure is a value that counts against position limits.
type Exposure struct {
	Slot
	Value money.Amount `json:"value"`
}

// Bound is one position limit.
type Bound struct {
	Max money.Amount
	// Covers reports whether a slot counts against the bound.
	Covers func(Slot) bool
}

// Exposures returns everything that counts against position limits, apart from the nodes' allowances.
func (b *Book) Exposures() []Exposure {
	all := slices.Clone(b.Reading.Exposures)
	for _, o := range b.withDead() {
		all = append(all, Exposure{o.Slot, o.exposure()})
	}
	for _, c := range b.Coins {
		all = append(all, Exposure{c.slot(), c.Value.Add(c.Unconfirmed)})
	}
	return all
}

// Used returns how much of a bound is in use or reserved.
func (b *Book) Used(bound Bound) (total money.Amount) {
	all, covered := b.Exposures(), map[Slot]bool{}
	for _, a := range b.allowances() {
		all = append(all, Exposure{a.Slot, a.Value})
	}
	for _, e := range all {
		if _, isKnown := covered[e.Slot]; !isKnown && !e.Value.IsZero() {
			covered[e.Slot] = bound.Covers(e.Slot)
		}
		if e.Value == largestOld { // the true value may be larger
			e.Value = money.Max(e.Value, bound.Max)
		}
		if covered[e.Slot] {
			total = total.Add(e.Value)
		}
	}
	return total
}

// Unknown returns how much of a bound the orders of unknown outcome use, and by when a reading ends them if the exchange lists none.
func (b *Book) Unknown(bound Bound, t Times) (total money.Amount, until time.Time) {
	for _, o := range where(b.Orders, func(o *Order) bool { return o.ID == "" && o.exposure().Sign() > 0 && bound.Covers(o.Slot) }) {
		total, until = total.Add(o.exposure()), later(until, o.unknownUntil(t))
	}
	return total, until
}

// Free returns what is left of the tightest bound.
func (b *Book) Free(bounds []Bound) money.Amount {
	free := largestOld
	for i, bound := range bounds {
		if left := bound.Max.Sub(b.Used(bound)); i == 0 || left.Less(free) {
			free = left
		}
	}
	return free
}

// Replaced returns what counts for the open entry with an ID, if a new order takes its place.
func (b *Book) Replaced(by *Order, id string) money.Amount {
	isAt := func(s Slot) bool {
		return id != "" && s.Kind == by.Kind && s.Side == by.Side && IsSamePair(s.Symbol, by.Symbol)
	}
	listed := where(b.Reading.Entries, func(e ListedEntry) bool { return e.ID == id && isAt(e.Slot) })
	orders := where(b.Orders, func(o *Order) bool { return o.ID == id && isAt(o.Slot) && o.Owner == by.Owner && !o.IsStated })
	return sum(listed, func(e ListedEntry) money.Amount { return e.Value }).Add(sum(orders, (*Order).exposure))
}

// Reversed returns the part of a futures order's value that closes the other side's position, of at most a quantity.
// Other entries of the order's side count in full until their fill is stated, so no two orders get room for the same position.
func (b *Book) Reversed(by *Order, qty money.Amount) money.Amount {
	key := SizeKey(by.Symbol, by.Kind)
	if qty.IsZero() || slices.Contains(b.Hedged, key) {
		return zero
	}
	others := where(b.Orders, func(o *Order) bool {
		isSameSide := o.Side == by.Side
		return SizeKey(o.Symbol, o.Kind) == key && (!isSameSide && !o.IsExit || isSameSide && (o.IsStated || o.IsExit && o.isFilled()))
	})
	net := b.Reading.Sizes[key].Net.Add(sum(others, func(o *Order) money.Amount { return signed(o.Unshown, o.Side) }))
	return Scale(by.Value, money.Min(qty, rest(zero, signed(net, by.Side))), by.Qty)
}

// Freed returns the part of [Book.Used] that answers prove to be gone, although no reading has shown that yet: what stated fills have
// closed, and the entries that have ended unfilled. It leaves out the entry with the ID replaced. ended is as Cancelled in [Snapshot].
func (b *Book) Freed(bound Bound, ended []trade.ListedOrder, replaced string) (total money.Amount) {
	isGone := func(o *Order) bool {
		state := o.findIn(ended)
		isIt := state != nil && (state.Symbol == "" || state.Side == o.Side && state.Qty == o.Qty) // a batch's answer can swap the IDs
		return isIt && state.Filled.IsZero() && o.ID != replaced && bound.Covers(o.Slot)
	}
	for _, e := range b.Reading.Entries {
		if isGone(e.order()) {
			total = total.Add(e.Value)
		}
	}
	seen := map[Slot]bool{}
	for _, o := range where(b.Orders, func(o *Order) bool { return o.Kind == trade.Futures && o.ID != "" }) {
		other := Slot{Symbol: o.Symbol, Kind: o.Kind, Side: trade.OppositeSide(o.Side)}
		if !o.IsStated && isGone(o) {
			total = total.Add(o.exposure())
		} else if o.IsStated && !seen[other] && bound.Covers(other) {
			total, seen[other] = total.Add(b.closedValue(other)), true
		}
	}
	return total
}

// closedValue returns the value that stated fills have taken from one side of a one-way position since the last reading. A fill takes only
// what the position had before its order was sent, by any node's clock.
func (b *Book) closedValue(at Slot) (closed money.Amount) {
	key := SizeKey(at.Symbol, at.Kind)
	if slices.Contains(b.Hedged, key) {
		return zero
	}
	qty, value := money.Max(zero, signed(b.Reading.Sizes[key].Net, at.Side)), zero
	if i := slices.IndexFunc(b.Reading.Exposures, func(e Exposure) bool { return e.Slot == at }); i >= 0 && !qty.IsZero() {
		open := where(b.Reading.Entries, func(e ListedEntry) bool { return e.Slot == at })
		value = rest(b.Reading.Exposures[i].Value, sum(open, func(e ListedEntry) money.Amount { return e.Value }))
	}
	fills := where(b.Orders, func(o *Order) bool { return o.Kind == at.Kind && o.Symbol == at.Symbol && o.IsStated && o.isUnshown() })
	slices.SortStableFunc(fills, func(a, b *Order) int { return a.Sent.Compare(b.Sent) })
	known := later(b.Reading.Began, b.Reading.Ended)
	for _, o := range fills {
		if o.Side == at.Side && !o.IsExit {
			qty, value, known = qty.Add(o.Unshown), value.Add(o.exposure()), later(known, o.Seen)
		} else if o.Side != at.Side && o.Sent.Sub(known) > timing.NodeOffset {
			part := Scale(value, money.Min(o.Unshown, qty), qty)
			qty, value, closed = rest(qty, o.Unshown), value.Sub(part), closed.Add(part)
		}
	}
	return closed
}

// Ordered returns the size of the open entries on one side of a futures order's symbol.
func (b *Book) Ordered(f *trade.OrderFacts, side string) money.Amount {
	isAt := func(at Slot) bool { return at.Side == side && SizeKey(at.Symbol, at.Kind) == SizeKey(f.Symbol, f.Kind) }
	sent := where(b.Orders, func(o *Order) bool { return isAt(o.Slot) && !o.IsExit && !o.isFilled() })
	listed := where(b.Reading.Entries, func(e ListedEntry) bool { return isAt(e.Slot) && !e.Value.IsZero() })
	return sum(sent, (*Order).unfilled).Add(sum(listed, func(e ListedEntry) money.Amount { return rest(e.Qty, e.Filled) }))
}

// Node is what one process has reserved and published.
type Node struct {
	Allowances []Allowance `json:"allowances,omitempty"` // never changed in place
	// Updated is when the process last changed this entry. It starts no order with an allowance later than [timing.Allowance] after that.
	Updated time.Time `json:"updated"`
	// Published is the number of the process's last fact in the book. It makes a repeated transaction harmless.
	Published uint64 `json:"published"`
	// Grants counts reservations. So each of them changes the book, and an earlier transaction of unknown outcome cannot commit after it.
	Grants uint64 `json:"grants"`
	// Exits counts the futures exits without a trigger that the process has admitted, by [SizeKey]. It is never changed in place.
	Exits map[string]uint64 `json:"exits,omitempty"`
}

// CountExit adds to the node's Exits.
func (n *Node) CountExit(name string) {
	exits := map[string]uint64{}
	maps.Copy(exits, n.Exits)
	exits[SizeKey(name, trade.Futures)]++
	n.Exits = exits
}

// HasExitSince reports whether another process than own has counted an exit in a symbol that an earlier book lacks.
func (b *Book) HasExitSince(earlier *Book, own, name string) bool {
	key := SizeKey(name, trade.Futures)
	for process, n := range b.Nodes {
		before := cmp.Or(earlier.Nodes[process], &Node{})
		if process != own && n.Exits[key] > before.Exits[key] {
			return true
		}
	}
	return false
}

// Allowance is the part of the position limits that a node has reserved for one place.
type Allowance struct {
	Place
	Value money.Amount `json:"value"`
	Since time.Time    `json:"since"` // no order that the allowance covers was sent before
}

// Node returns the entry of a process, and adds it if necessary.
func (b *Book) Node(process string, now time.Time) *Node {
	if b.Nodes == nil {
		b.Nodes = map[string]*Node{}
	}
	if b.Nodes[process] == nil {
		b.Nodes[process] = &Node{Updated: now}
	}
	return b.Nodes[process]
}

func (b *Book) allowances() (all []Allowance) {
	for _, n := range b.Nodes {
		all = append(all, n.Allowances...)
	}
	return all
}

// HasAllowance reports whether a process has an allowance that matches, for a bot's symbol and kind of market.
func (b *Book) HasAllowance(at Slot, matches func(process string, a Allowance) bool) bool {
	for process, n := range b.Nodes {
		for _, a := range n.Allowances {
			if a.Owner == at.Owner && a.Kind == at.Kind && IsSamePair(a.Symbol, at.Symbol) && matches(process, a) {
				return true
			}
		}
	}
	return false
}

// Grant adds to a node's allowance.
func (n *Node) Grant(at Place, value money.Amount, now time.Time) {
	n.Grants, n.Updated, n.Allowances = n.Grants+1, now, slices.Clone(n.Allowances)
	i := slices.IndexFunc(n.Allowances, func(a Allowance) bool { return a.Place == at })
	if i < 0 {
		i, n.Allowances = len(n.Allowances), append(n.Allowances, Allowance{Place: at, Since: now})
	}
	n.Allowances[i].Value = n.Allowances[i].Value.Add(value)
}

// ExpireNodes turns the allowances of other nodes that no longer renew them into gaps.
func (b *Book) ExpireNodes(own string, now time.Time) {
	for _, id := range sortedKeys(b.Nodes) {
		n := b.Nodes[id]
		silence := now.Sub(n.Updated)
		if id == own || silence <= timing.Allowance+timing.Listing {
			continue
		}
		for _, a := range n.Allowances {
			key := id + " " + a.Owner.String() + " " + a.Symbol + " " + a.List // a search is for one symbol
			b.dead = append(b.dead, &deadAllowance{gap{Key: key, Place: a.Place, From: a.Since, Until: n.Updated.Add(timing.Allowance)}, a.Value})
		}
		n.Allowances = nil
		if silence > timing.Day {
			delete(b.Nodes, id)
		}
	}
}

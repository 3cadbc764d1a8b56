package engine

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Accepted records what one call of Place, PlaceOCO or Amend has asked for, before anything filled.
type Accepted struct {
	Orders      []Order // several if they cancel each other
	Before      *Order  // the order before an amendment
	MarketPrice float64
}

// Place places an order, and returns its state after any immediate fill.
func (a *Account) Place(o Order) (Order, error) {
	placed, err := a.PlaceOCO(o)
	if err != nil {
		return Order{}, err
	}
	return placed[0], nil
}

// PlaceOCO places all orders or none. The first that fills, fires or is canceled cancels the others.
func (a *Account) PlaceOCO(orders ...Order) ([]Order, error) {
	defer a.lock()()
	defer a.dropEnded()
	if len(orders) == 0 {
		return nil, ErrInvalid
	}
	orders = slices.Clone(orders)
	price := a.market.price(orders[0].Instrument)
	for i := range orders {
		a.prepare(&orders[i], price)
		if err := a.check(&orders[i], price); err != nil {
			return nil, err
		}
	}
	added := a.add(orders)
	a.accepted = append(a.accepted, Accepted{Orders: copies(added, Filter{}), MarketPrice: price})
	for _, o := range added {
		a.start(o, price)
	}
	return copies(added, Filter{}), nil
}

// Rest adds an open order without checking or matching it. Tests use it for orders that the owner has placed.
func (a *Account) Rest(o Order) Order {
	defer a.lock()()
	a.prepare(&o, a.market.price(o.Instrument))
	return *a.add([]Order{o})[0]
}

// Amend changes an open order, which may then fill. change must not call the account.
func (a *Account) Amend(id int, change func(*Order)) (Order, error) {
	defer a.lock()()
	defer a.dropEnded()
	if id < 1 || id > len(a.orders) || !a.orders[id-1].IsOpen() {
		return Order{}, ErrNotFound
	}
	o := a.orders[id-1]
	before, after, price := *o, *o, a.market.price(o.Instrument)
	after.Then = slices.Clone(after.Then)
	change(&after)
	if after.Status == Waiting {
		a.prepare(&after, price)
	}
	if err := a.check(&after, price); err != nil {
		return Order{}, err
	}
	after.Updated = time.Now()
	*o = after
	a.accepted = append(a.accepted, Accepted{Orders: []Order{after}, Before: &before, MarketPrice: price})
	a.start(o, price)
	return *o, nil
}

// Replace cancels an open order, and places a changed copy with a new ID. The copy's quantity is not lowered by what was filled.
func (a *Account) Replace(id int, change func(*Order)) (Order, error) {
	canceled := a.Cancel(Filter{ID: id, Match: func(o Order) bool { return o.ID == id }})
	if len(canceled) == 0 {
		return Order{}, ErrNotFound
	}
	o := canceled[0]
	o.ID, o.Filled, o.Cost, o.AveragePrice, o.Fee, o.Group = 0, 0, 0, 0, 0, 0
	change(&o)
	return a.Place(o)
}

// Cancel cancels the open orders that the filter selects, and those of their groups. It returns the selected ones.
func (a *Account) Cancel(f Filter) []Order { return a.CancelAs(f, "") }

// CancelAs is Cancel, but the orders get a new client ID unless name is empty.
func (a *Account) CancelAs(f Filter, name string) (canceled []Order) {
	defer a.lock()()
	defer a.dropEnded()
	for _, o := range copies(a.open, f) {
		for _, other := range a.open {
			if name != "" && other.IsOpen() && (other.ID == o.ID || o.Group != 0 && other.Group == o.Group) {
				other.FormerClientID, other.ClientID = other.ClientID, name
			}
		}
		a.cancelGroup(a.orders[o.ID-1])
		a.orders[o.ID-1].end(Canceled)
		canceled = append(canceled, *a.orders[o.ID-1])
	}
	return canceled
}

// Open returns the open orders that the filter selects, oldest first.
func (a *Account) Open(f Filter) []Order {
	defer a.lock()()
	return copies(a.open, f)
}

// Orders returns the open and ended orders that the filter selects, oldest first.
func (a *Account) Orders(f Filter) []Order {
	defer a.lock()()
	if f.ID > 0 && f.ID <= len(a.orders) {
		return copies(a.orders[f.ID-1:f.ID], f)
	}
	return copies(a.orders, f)
}

// Find returns the newest order, open or ended, that the filter selects. A filter without an ID or a client ID finds nothing.
func (a *Account) Find(f Filter) (o Order, found bool) {
	if f.ID == 0 && f.ClientID == "" {
		return Order{}, false
	}
	orders := a.Orders(f)
	if len(orders) == 0 {
		return Order{}, false
	}
	return orders[len(orders)-1], true
}

// Fills returns the fills of the orders that the filter selects, oldest first.
func (a *Account) Fills(f Filter) (fills []Fill) {
	defer a.lock()()
	for i := len(a.fills) - 1; i >= 0; i-- {
		order := &a.fills[i].Order
		if f.selects(order) {
			fills = append(fills, a.fills[i])
		}
		if order.ID == f.ID && order.Filled == a.fills[i].Qty {
			break // the order's first fill
		}
	}
	slices.Reverse(fills)
	return fills
}

// History returns what the account has accepted and filled, without the given numbers of earlier entries.
func (a *Account) History(skipAccepted, skipFills int) ([]Accepted, []Fill) {
	defer a.lock()()
	return slices.Clone(a.accepted[skipAccepted:]), slices.Clone(a.fills[skipFills:])
}

func copies(orders []*Order, f Filter) (selected []Order) {
	for _, o := range orders {
		if f.selects(o) {
			selected = append(selected, *o)
		}
	}
	return selected
}

// prepare sets the defaults and the first status of an order.
func (a *Account) prepare(o *Order, price float64) {
	o.List, o.Leverage, o.Status = cmp.Or(o.List, Plain), cmp.Or(o.Leverage, a.leverage[o.Instrument], 1), Resting
	if o.Trail > 0 && o.Trigger == 0 {
		o.Trigger, o.When = max(price+o.sign()*o.Trail, math.SmallestNonzeroFloat64), StopLoss(o.Side)
	}
	if o.Trigger > 0 && o.When == Reached {
		if o.When = Rises; o.Trigger < price {
			o.When = Falls
		}
	}
	if o.Trigger > 0 || o.Strategy {
		o.Status = Waiting
	}
	if o.FeeAsset = o.SettlesIn(); o.Kind == Spot && o.Side == Buy && !o.FeeInQuote {
		o.FeeAsset = o.Base
	}
	if a.market.assets[a.feeAsset] > 0 && a.wallet(o.Wallet)[a.feeAsset] > 0 {
		o.FeeAsset = a.feeAsset
	}
}

// check returns why the exchange refuses a new or amended order.
func (a *Account) check(o *Order, price float64) error {
	isActive := o.Status == Resting
	sum := o.Qty + o.Money + o.Price + o.Trigger
	broken := a.rules[o.Instrument].brokenBy(o, price)
	switch {
	case o.Side != Buy && o.Side != Sell, min(o.Qty, o.Money, o.Price, o.Trigger) < 0, math.IsNaN(sum), math.IsInf(sum, 0),
		o.Qty <= o.Filled && o.Money == 0 && (!o.ClosePosition || o.Kind == Spot):
		return ErrInvalid
	case o.Kind != Spot && a.hedge != (o.PositionSide != ""):
		return ErrPositionMode
	case broken != 0:
		return RuleError{broken, a.rules[o.Instrument].Status, *o}
	case isActive && o.Reduces() && a.reducible(o) == 0 && a.strict:
		return ErrNothingToReduce
	case isActive && o.TimeInForce == PostOnly && price > 0 && price != o.Price && o.fillsAt(price):
		return ErrWouldTake
	case !isActive && o.RefusePassed && price > 0 && o.firesAt(price):
		return ErrWouldTrigger
	case (isActive || o.LocksFunds) && !a.covers(o, cmp.Or(o.Price, o.Trigger, price)):
		return ErrBalance
	case a.strict && o.ClientID != "" && slices.ContainsFunc(a.open, func(other *Order) bool { return other.ClientID == o.ClientID && other.ID != o.ID }):
		return ErrDuplicate
	}
	return nil
}

// add gives orders their IDs. Several orders form a group.
func (a *Account) add(orders []Order) (added []*Order) {
	first := len(a.orders) + 1
	for _, o := range orders {
		o.ID, o.Created, o.Updated = len(a.orders)+1, time.Now(), time.Now()
		if len(orders) > 1 {
			o.Group = first
		}
		a.orders, a.open, added = append(a.orders, &o), append(a.open, &o), append(added, &o)
	}
	return added
}

func (o *Order) end(status Status) { o.Status, o.Updated = status, time.Now() }

// cancelGroup cancels the other orders of an order's group.
func (a *Account) cancelGroup(o *Order) {
	for id := o.Group; id > 0 && id <= len(a.orders) && a.orders[id-1].Group == o.Group; id++ {
		if other := a.orders[id-1]; other != o && other.IsOpen() {
			other.end(Canceled)
		}
	}
}

// dropEnded must be called after each change of orders.
func (a *Account) dropEnded() {
	a.wakeWatchers()
	a.open = slices.DeleteFunc(a.open, func(o *Order) bool { return !o.IsOpen() })
}

package engine

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// start fires or matches an order that has just reached the market.
func (a *Account) start(o *Order, price float64) {
	switch {
	case o.Status == Resting:
		a.take(o, price)
	case o.Status == Waiting && price > 0 && o.firesAt(price):
		a.fire(o, price)
	}
}

// followPrices fires and fills the open orders that the present prices have reached, and runs the strategies.
func (a *Account) followPrices() {
	defer a.dropEnded()
	for i := 0; i < len(a.open); i++ { // fills and triggers append further orders
		o := a.open[i]
		price := a.market.price(o.Instrument)
		switch {
		case price == 0 || !o.IsOpen() || a.rules[o.Instrument].Status >= OnlyPost:
		case o.Status == Resting && o.fillsAt(price):
			o.hasRested = true
			a.fill(o, o.Price, o.Price)
		case o.Status == Resting:
		case o.Trigger == 0:
			a.fire(o, price)
		case o.firesAt(price):
			a.fire(o, o.Trigger)
			if o.Status == Resting && o.Filled == 0 && o.fillsAt(price) {
				a.fill(o, o.Price, o.Price)
			}
		case o.Trail > 0 && o.When == Falls:
			o.Trigger = max(o.Trigger, price-o.Trail)
		case o.Trail > 0:
			o.Trigger = min(o.Trigger, price+o.Trail)
		}
	}
}

// fire turns a waiting order into an active one, or into its successor.
func (a *Account) fire(o *Order, price float64) {
	a.cancelGroup(o)
	o.Status, o.Updated = Resting, time.Now()
	if o.SuccessorList != "" {
		next := *o
		next.List, next.SuccessorList, next.Parent, next.Group, next.Trigger, next.Trail, next.Strategy = o.SuccessorList, "", o.ID, 0, 0, 0, false
		o.end(Triggered)
		o.Successor = len(a.orders) + 1
		o = a.add([]Order{next})[0]
	}
	if !a.covers(o, cmp.Or(o.Price, price)) {
		o.end(Expired)
		return
	}
	a.take(o, price)
}

// take fills what an active order can get at once.
func (a *Account) take(o *Order, price float64) {
	quote := cmp.Or(a.quotes[o.Side], 1)
	switch {
	case o.Price == 0:
		price = cmp.Or(price, 1) // only an account that is not strict has symbols without a price
		a.fill(o, price*quote*(1+a.slippage), price)
	case price == 0:
		a.fill(o, o.Price, o.Price)
	case o.fillsAt(price*quote) && o.TimeInForce != PostOnly && (o.TimeInForce != FOK || a.fillShare == 1):
		a.fill(o, price*quote, price)
	}
	if o.IsOpen() && (o.Price == 0 || o.TimeInForce == IOC || o.TimeInForce == FOK) {
		o.end(Expired)
		a.placeNext(o, price)
	}
}

// covers reports whether the free balance pays for a spot order.
func (a *Account) covers(o *Order, price float64) bool {
	if o.Kind != Spot || o.Borrow || !a.strict {
		return true
	}
	asset, amount := o.needs(price)
	if o.Side == Buy && o.Money == 0 && o.FeeAsset == o.Quote { // the fee comes on top
		amount *= 1 + cmp.Or(o.TakerFee, FeeRate)
	}
	return round(a.wallet(o.Wallet)[asset]-a.locked(o.Wallet, asset, o)-amount) >= 0
}

// reducible returns the size of the position that an order would reduce.
func (a *Account) reducible(o *Order) float64 { return max(0, -o.sign()*a.position(o).Qty) }

// fill executes an order at a price, as far as its position and the fill share allow.
func (a *Account) fill(o *Order, price, marketPrice float64) {
	left := o.Left(price)
	if o.ClosePosition && o.Kind != Spot {
		left = a.reducible(o)
	} else if o.Reduces() {
		left = min(left, a.reducible(o))
	}
	if left <= 0 || !a.covers(o, price) {
		o.end(Expired)
		return
	}
	qty := left
	if part := roundDown(o.Qty * a.fillShare); o.Price > 0 && !o.Strategy && part > 0 {
		qty = min(left, part)
	} else if o.Price == 0 && a.depth > 0 {
		qty = min(left, a.depth)
	}
	f := Fill{ID: len(a.fills) + 1, Time: time.Now(), Qty: qty, Price: price, Value: round(o.Value(qty, price)), MarketPrice: marketPrice}
	rate := cmp.Or(o.TakerFee, FeeRate)
	if o.hasRested {
		rate = cmp.Or(o.MakerFee, FeeRate)
	}
	if f.Fee = round(f.Value * rate); o.FeeAsset == o.Base {
		f.Fee = round(f.Value / price * rate)
	} else if o.FeeAsset != o.Quote {
		f.Fee = round(f.Value * rate * a.market.assets[o.Quote] / a.market.assets[o.FeeAsset])
	}
	if o.Kind == Spot {
		f.Borrowed = a.exchangeAssets(o, f)
	} else {
		f.Profit = a.changePosition(o, f)
	}
	a.book(Fee, o.Wallet, o.FeeAsset, -f.Fee)
	o.AveragePrice = (o.AveragePrice*o.Filled + price*qty) / (o.Filled + qty)
	o.Filled, o.Cost, o.Fee, o.Updated = round(o.Filled+qty), round(o.Cost+f.Value), round(o.Fee+f.Fee), f.Time
	if qty == left {
		o.Status = Filled
	}
	f.Order = *o
	a.fills = append(a.fills, f)
	if a.onFill != nil {
		a.onFill(f)
	}
	a.cancelGroup(o)
	if o.Status == Filled {
		a.placeNext(o, marketPrice)
	}
}

// exchangeAssets books a spot fill, and returns how much of the paid asset it has borrowed.
func (a *Account) exchangeAssets(o *Order, f Fill) (borrowed float64) {
	asset, paid := o.Quote, f.Value
	if o.Side == Sell {
		asset, paid = o.Base, f.Qty
	}
	borrowed = max(0, round(paid-max(0, a.wallet(o.Wallet)[asset])))
	a.book(Trade, o.Wallet, o.Base, o.sign()*f.Qty)
	a.book(Trade, o.Wallet, o.Quote, -o.sign()*f.Value)
	return borrowed
}

// changePosition books a fill of futures, and returns the realized profit.
func (a *Account) changePosition(o *Order, f Fill) (profit float64) {
	p := a.position(o)
	closed := min(f.Qty, a.reducible(o))
	if closed > 0 {
		profit = round(p.profit(-o.sign()*closed, f.Price))
		a.book(Profit, o.Wallet, o.SettlesIn(), profit)
	}
	kept, opened := math.Abs(p.Qty)-closed, round(f.Qty-closed)
	switch {
	case opened == 0:
	case kept <= 0:
		p.EntryPrice = f.Price
	case o.Kind == Inverse:
		p.EntryPrice = (kept + opened) / (kept/p.EntryPrice + opened/f.Price)
	default:
		p.EntryPrice = (kept*p.EntryPrice + opened*f.Price) / (kept + opened)
	}
	p.Qty = round(p.Qty + o.sign()*f.Qty)
	return profit
}

// Next returns the orders of Then with their defaults, if this order has received the given quantity.
func (o Order) Next(received float64) []Order {
	next := slices.Clone(o.Then)
	for i := range next {
		n := &next[i]
		n.Instrument, n.PositionSide, n.Parent, n.Side = o.Instrument, o.PositionSide, o.ID, cmp.Or(n.Side, Opposite(o.Side))
		if n.Qty == 0 && n.Money == 0 {
			n.Qty = received
		}
	}
	return next
}

// placeNext places the orders that have waited for an order's fills.
func (a *Account) placeNext(o *Order, price float64) {
	received := o.Filled
	if received == 0 {
		return
	}
	if o.Kind == Spot && o.FeeAsset == o.Base {
		received = round(received - o.Fee)
	}
	next := o.Next(received)
	for i := range next {
		a.prepare(&next[i], price)
	}
	for _, n := range a.add(next) {
		if n.Status == Resting && !a.covers(n, cmp.Or(n.Price, price)) {
			n.end(Expired)
		}
		a.start(n, price)
	}
}

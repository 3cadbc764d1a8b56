package simulation_test

import (
	"math"
	"slices"
	"strconv"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// The exchange trades two coins for two bots and the owner. Quantities and prices have four decimals, so a float64 keeps them exact.
const (
	symbolCount, botCount = 2, 2
	theOwner              = -1 // in place of a bot's number
	buy, sell             = "buy", "sell"
	pairStop              = 0.97 // the trigger of a pair, as a share of the price
	firstCash             = 100_000
	bnbPrice              = 500
	// validity is how long after its signature the exchange accepts an order.
	validity = 50 * time.Second
	// epsilon is less than any quantity, and more than any rounding error.
	epsilon = 1e-6
)

var (
	coinNames   = [symbolCount]string{"BTC", "ETH"}
	firstPrices = [symbolCount]float64{100, 10}
)

func round(x float64) float64       { return math.Round(x*1e4) / 1e4 }
func amount(x float64) money.Amount { return money.FromUnits(int64(math.Round(x * 1e8))) }

// sign returns 1 for a purchase, and -1 for a sale.
func sign(side string) float64 {
	if side == sell {
		return -1
	}
	return 1
}

type orderState int

const (
	onItsWay orderState = iota
	open
	ended
)

// order is an order as it really is.
type order struct {
	bot, symbol         int
	side, name          string
	qty, limit, trigger float64
	money               float64 // instead of qty
	reduces, isForced   bool
	facts               trade.OrderFacts

	id                                 string
	state                              orderState
	created                            time.Time
	filled, cost, fee, quoteFee, inBNB float64
	// other is the other order of a pair. The second one is a stop, and needs no coins of its own.
	other      *order
	isSecond   bool
	hasReduced bool // a futures position
	replaces   *order
	successor  string
	versions   []version

	knowledge
}

// version is what the exchange says about an order from a time on.
type version struct {
	at     time.Time
	listed trade.ListedOrder
}

// unfilled returns the quantity that the order can still fill.
func (o *order) unfilled() float64 {
	if o.state == ended {
		return 0
	}
	return round(o.qty - o.filled)
}

// sample is a value from a time on.
type sample struct {
	at    time.Time
	value float64
}

// series is the past of a value, the oldest first.
type series []sample

func (s *series) set(value float64) { *s = append(*s, sample{time.Now(), value}) }
func (s *series) add(change float64) {
	s.set(math.Round((s.now()+change)*1e8) / 1e8)
}

func (s *series) now() float64 { return s.at(time.Now()) }

func (s *series) at(t time.Time) float64 {
	for i, point := range slices.Backward(*s) {
		if i == 0 || !point.at.After(t) {
			return point.value
		}
	}
	return 0
}

// between returns the lowest and the highest value of a period.
func (s *series) between(from, until time.Time) (low, high float64) {
	low = s.at(from)
	high = low
	for _, point := range slices.Backward(*s) {
		if !point.at.After(from) {
			break
		}
		if !point.at.After(until) {
			low, high = min(low, point.value), max(high, point.value)
		}
	}
	return low, high
}

// exchange is one account and its markets, as they really are. reads_test.go has what it says about them.
type exchange struct {
	setup    setup
	lastID   int
	orders   []*order // those that have arrived, the oldest first
	prices   [symbolCount]series
	balances [symbolCount]series  // in futures, the positions; a short one is negative
	hedged   [symbolCount]series  // what both positions of hedge mode have beyond that
	entered  [symbolCount]float64 // the price of the last fill that has enlarged a position
	cash     series
	flows    []sample
	// onFill is called after each fill. qty and cash are the changes of the account, after fees.
	onFill func(o *order, qty, cash, coinFee float64)
}

func (e *exchange) isFutures() bool          { return e.setup.Account == "futures" }
func (e *exchange) price(symbol int) float64 { return e.prices[symbol].now() }

// clock returns the exchange's own time.
func (e *exchange) clock() time.Time { return time.Now().Add(e.setup.Skew).Truncate(time.Millisecond) }

// openOrders returns the open orders of a symbol that keep selects.
func (e *exchange) openOrders(symbol int, keep func(*order) bool) (found []*order) {
	for _, o := range e.orders {
		if o.state == open && o.symbol == symbol && !o.isSecond && keep(o) {
			found = append(found, o)
		}
	}
	return found
}

// free returns the coins that no open sale locks.
func (e *exchange) free(symbol int) float64 {
	qty := e.balances[symbol].now()
	for _, o := range e.openOrders(symbol, func(o *order) bool { return o.side == sell }) {
		qty -= o.unfilled()
	}
	return round(qty)
}

// place executes a new order. It returns false if the exchange rejects it.
func (e *exchange) place(o *order, rest, slip float64) bool {
	if old := o.replaces; old != nil && (old.state != open || old.filled > 0) {
		o.state = ended
		return false
	} else if old != nil {
		e.cancel(old)
	}
	isNameTaken := o.name != "" && len(e.openOrders(o.symbol, func(other *order) bool { return other.name == o.name })) > 0
	lacksCoins := !e.isFutures() && o.side == sell && e.free(o.symbol) < o.qty-epsilon
	if isNameTaken || lacksCoins || o.reduces && e.reducible(o) == 0 {
		o.state = ended
		return false
	}
	e.open(o)
	if len(o.facts.Alternatives) > 0 {
		o.other = &order{bot: o.bot, symbol: o.symbol, side: o.side, qty: o.qty, facts: o.facts.Alternatives[0], knowledge: o.ofChild()}
		o.other.trigger, o.other.other, o.other.isSecond = round(o.marketPrice*pairStop), o, true
		e.open(o.other)
		e.publish(o.other)
	}
	price := max(0.0001, round(e.price(o.symbol)*math.Pow(1+slip, sign(o.side))))
	if o.money > 0 {
		o.qty = math.Floor(o.money/price*1e4) / 1e4
	}
	switch {
	case o.trigger > 0:
	case o.limit == 0:
		e.fill(o, round(o.qty*(1-rest)), price)
		o.state = ended
	case e.crosses(o):
		e.fill(o, round(o.qty*(1-rest)), sign(o.side)*min(sign(o.side)*price, sign(o.side)*o.limit))
	}
	e.publish(o)
	return true
}

func (e *exchange) open(o *order) {
	e.orders = append(e.orders, o)
	e.lastID++
	o.id, o.state, o.created = strconv.Itoa(e.lastID), open, e.clock()
}

func (e *exchange) crosses(o *order) bool {
	return o.limit > 0 && sign(o.side)*(o.limit-e.price(o.symbol)) >= 0
}

// reducible returns the size of the position that an order would reduce.
func (e *exchange) reducible(o *order) float64 {
	return e.held(o.symbol, trade.OppositeSide(o.side), time.Now())
}

// held returns the size of one side's position at a time.
func (e *exchange) held(symbol int, side string, at time.Time) float64 {
	return round(max(0, sign(side)*e.balances[symbol].at(at)) + e.hedged[symbol].at(at))
}

// changePosition notes what a fill does to the two sides of a futures symbol.
func (e *exchange) changePosition(o *order, qty, price float64) {
	own, other := e.held(o.symbol, o.side, time.Now()), e.reducible(o)
	o.hasReduced = o.hasReduced || o.reduces || other > 0 && !e.setup.Hedged
	if o.reduces {
		other -= qty
	} else {
		own, e.entered[o.symbol] = own+qty, price
	}
	if e.setup.Hedged {
		e.hedged[o.symbol].set(round(min(own, other)))
	}
}

// fill fills a part of an order. The caller publishes the order's new state.
func (e *exchange) fill(o *order, qty, price float64) {
	if o.reduces && e.reducible(o) <= qty {
		qty, o.state = e.reducible(o), ended
	}
	if qty <= 0 {
		return
	}
	e.endOther(o)
	cost := qty * price
	var coinFee, cashFee float64
	switch fees := e.setup.Fees; {
	case fees == "":
	case fees == "bnb":
		cashFee = math.Ceil(cost/1000/bnbPrice*1e8) / 1e8 * bnbPrice
		o.inBNB += cashFee / bnbPrice
	case fees == "quote" || o.side == sell || e.isFutures():
		cashFee = round(cost / 1000)
		o.quoteFee += cashFee
	case fees == "high":
		coinFee = round(qty * 0.015)
	default:
		coinFee = round(qty / 1000)
	}
	o.filled, o.cost, o.fee = round(o.filled+qty), o.cost+cost, round(o.fee+coinFee)
	if o.unfilled() == 0 {
		o.state = ended
	}
	change, cash := round(sign(o.side)*qty-coinFee), -sign(o.side)*cost-cashFee
	if e.isFutures() {
		e.changePosition(o, qty, price)
	}
	e.balances[o.symbol].add(change)
	e.cash.add(cash)
	e.onFill(o, change, cash, coinFee)
}

func (e *exchange) endOther(o *order) {
	if other := o.other; other != nil && other.state == open {
		other.state = ended
		e.publish(other)
	}
}

func (e *exchange) cancel(o *order) {
	e.endOther(o)
	o.state = ended
	if e.setup.Renames {
		o.name = "cancel-" + o.id
	}
	e.publish(o)
}

// move sets a symbol's price, and fills the orders that it reaches. A stop is filled at the new price, also after a gap.
func (e *exchange) move(symbol int, price float64) {
	e.prices[symbol].set(price)
	for _, o := range e.openOrders(symbol, func(*order) bool { return true }) {
		if o.other != nil && o.other.state == open && price <= o.other.trigger {
			o = o.other
		}
		switch {
		case e.crosses(o):
			e.fill(o, o.unfilled(), o.limit)
		case o.trigger == 0 || sign(o.side)*(price-o.trigger) < 0:
			continue
		case e.setup.Children && !e.isFutures() && !o.isSecond:
			child := &order{bot: o.bot, symbol: symbol, side: o.side, qty: o.qty, facts: o.facts, knowledge: o.ofChild()}
			child.facts.Trigger = ""
			e.open(child)
			o.state, o.successor = ended, child.id
			e.fill(child, child.qty, price)
			e.publish(child)
		default:
			e.fill(o, o.unfilled(), price)
		}
		e.publish(o)
	}
}

// publish adds the present state of an order to what the exchange can say about it.
func (e *exchange) publish(o *order) {
	listed := trade.ListedOrder{
		OrderFacts: o.facts, ID: o.id, Created: o.created, Ended: o.state == ended, Successor: o.successor, Derived: o.isChild, Forced: o.isForced,
		Filled: amount(o.filled), Cost: amount(o.cost), Fee: amount(o.fee), QuoteFee: amount(o.quoteFee), OtherFee: amount(o.inBNB),
	}
	listed.ClientID, listed.Qty, listed.Alternatives, listed.Replaces = o.name, amount(o.qty), nil, ""
	listed.IsHedged = false // only a request says that
	if o.inBNB > 0 {
		listed.OtherFeeAsset = "BNB"
	}
	o.versions = append(o.versions, version{time.Now(), listed})
}

// stateAt returns what the exchange said about an order at a time. ok is false if it did not know the order yet.
func (o *order) stateAt(t time.Time) (listed trade.ListedOrder, ok bool) {
	for _, v := range slices.Backward(o.versions) {
		if !v.at.After(t) {
			return v.listed, true
		}
	}
	return listed, false
}

package detect

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
)

const (
	// arrivalTime is how long before or after the end of its request an order can reach the exchange.
	arrivalTime = time.Minute
	// stopLife is for how long a stop can fire, unless a review sees it open or gone.
	stopLife = 28 * 24 * time.Hour
	// maxExpected bounds the expected orders of an account. Half of them can have an ID.
	maxExpected = 400
)

// Expected describes orders that can appear in an account under unknown IDs, because of an order that Warder has sent: the one that a stop
// places, or one whose answer was lost. An empty symbol or side, and a MaxQty of 0, match all.
type Expected struct {
	// ID is that of the stop, if it is known. IsListed means that reviews see the stop while it is open.
	ID       string  `json:"id,omitempty"`
	IsListed bool    `json:"is_listed,omitempty"`
	Symbol   string  `json:"symbol,omitempty"`
	Side     string  `json:"side,omitempty"`
	MinQty   float64 `json:"min_qty,omitempty"`
	MaxQty   float64 `json:"max_qty,omitempty"`
	// Count is how many orders can appear. With 0, the value only changes the quantity of the stop with that ID.
	Count int       `json:"count"`
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
}

// AddOrder adds an order that a node has sent. placed is what the exchange has answered about it.
func (r *Request) AddOrder(market string, facts *trade.OrderFacts, placed trade.Placement) {
	id, mayExit := Shorten(placed.OrderID), facts.Effect == trade.Reduces || facts.ReducesInMode != ""
	order := Order{
		ID: id, Market: market, Symbol: Shorten(facts.Symbol), Side: facts.Side, Qty: facts.Qty.Float64(), Money: facts.QuoteQty.Float64(), Price: facts.Price.Float64(),
		IsStop: facts.Trigger != "", Reduces: facts.Effect == trade.Reduces, MayShort: facts.Kind != trade.Spot,
	}
	if placed.Order != nil {
		order.FilledQty = placed.Order.Filled.Float64()
	}
	order.Filled = facts.AtMarket && !order.IsStop || order.FilledQty > 0
	if r.Orders = append(r.Orders, order); placed.Rejected {
		return
	}
	like := func(other *trade.OrderFacts, life time.Duration) Expected {
		e := Expected{Symbol: Shorten(cmp.Or(other.Symbol, facts.Symbol)), Side: other.Side, MaxQty: other.Qty.Float64(), Count: 1, From: r.Time.Add(-arrivalTime), Until: r.Time.Add(life)}
		if !mayExit && !facts.Amends { // otherwise the exchange can place less
			e.MinQty = e.MaxQty * 0.99
		}
		return e
	}
	if id == "" || facts.Amends && (facts.AmendedID == "" || facts.GetsNewID && facts.AmendedID == id) {
		r.Expected = append(r.Expected, like(facts, arrivalTime))
	}
	stop := like(facts, stopLife)
	stop.ID, stop.IsListed = id, facts.List != "" && id != ""
	switch {
	case facts.Amends && !facts.GetsNewID:
		stop.ID, stop.Count = cmp.Or(Shorten(facts.AmendedID), id), 0
		r.Expected = append(r.Expected, stop)
	case order.IsStop || facts.NoValue && mayExit:
		r.Expected = append(r.Expected, stop)
	case facts.NoValue:
		r.SpawnsOrders = true
	}
	for _, other := range slices.Concat(facts.Alternatives, facts.Attached) {
		e := like(&other, stopLife)
		e.MinQty, e.MaxQty, e.Count = 0, cmp.Or(e.MaxQty, order.Qty), 2 // the stop itself, and the order that it places
		r.Expected = append(r.Expected, e)
	}
}

func (a *Account) findStop(id string) *Expected {
	if at := slices.IndexFunc(a.Expected, func(e Expected) bool { return e.ID == id }); at >= 0 && id != "" {
		return &a.Expected[at]
	}
	return nil
}

func (a *Account) expect(e Expected) {
	if stop := a.findStop(e.ID); stop != nil { // an amendment
		stop.MinQty, stop.MaxQty, a.hasChanged = 0, cmp.Or(e.MaxQty, stop.MaxQty), true
		return
	}
	if e.Count == 0 {
		return
	}
	if a.hasChanged = true; e.Symbol != "" {
		e.Symbol = symbol.Key(e.Symbol)
	}
	if len(a.Expected) >= maxExpected/2 {
		e.ID, e.IsListed = "", false
		if at := slices.IndexFunc(a.Expected, func(other Expected) bool { return other.canInclude(&e) }); at >= 0 {
			a.Expected[at].include(&e)
			return
		}
	}
	if len(a.Expected) >= maxExpected {
		a.doubt(e.From, e.Until, tooManyOrders)
		return
	}
	a.Expected = append(a.Expected, e)
}

func (e *Expected) isStop() bool { return e.Until.Sub(e.From) >= stopLife }

func (e *Expected) canInclude(later *Expected) bool {
	return e.ID == "" && e.Symbol == later.Symbol && e.Side == later.Side && e.isStop() == later.isStop() && later.From.Before(e.Until)
}

func (e *Expected) include(later *Expected) {
	if e.MaxQty == 0 || later.MaxQty == 0 {
		e.MaxQty = 0
	} else {
		e.MaxQty = max(e.MaxQty, later.MaxQty)
	}
	e.MinQty, e.Count, e.Until = min(e.MinQty, later.MinQty), e.Count+later.Count, latest(e.Until, later.Until)
}

// takeExpected reports whether an order is expected, and then expects one fewer.
func (a *Account) takeExpected(o *ListedOrder) bool {
	name, best := symbol.Key(o.Symbol), -1
	for i, e := range a.Expected {
		isDue := !o.Created.Before(e.From.Add(-clockMargin)) && !o.Created.After(e.Until.Add(clockMargin))
		isAlike := cmp.Or(e.Symbol, name) == name && (e.Side == "" || o.Side == "" || e.Side == o.Side)
		fits := e.MaxQty == 0 || o.Qty == 0 || o.Qty >= e.MinQty && o.Qty <= e.MaxQty*1.01
		if e.Count > 0 && isDue && isAlike && fits && (best < 0 || e.Until.Before(a.Expected[best].Until)) {
			best = i
		}
	}
	if best >= 0 {
		a.Expected[best].Count--
		a.hasChanged = true
	}
	return best >= 0
}

// noteCancelled forgets the stops that have ended before they fired.
func (a *Account) noteCancelled(ids []string) {
	before := len(a.Expected)
	a.Expected = slices.DeleteFunc(a.Expected, func(e Expected) bool { return e.ID != "" && slices.Contains(ids, e.ID) })
	a.hasChanged = a.hasChanged || len(a.Expected) < before
}

// noteOpenStops narrows the time in which each stop can have fired: one that is open has not fired yet, and one that is gone will not fire later.
func (a *Account) noteOpenStops(r *Reconciliation) {
	for i := range a.Expected {
		e := &a.Expected[i]
		isReviewed := slices.ContainsFunc(r.Symbols, func(name string) bool { return symbol.Key(name) == e.Symbol })
		switch {
		case e.ID == "" || e.From.After(r.Time):
		case slices.Contains(r.Open, e.ID):
			e.From, e.Until = r.Time, r.Time.Add(stopLife)
		case e.IsListed && isReviewed && e.From.Before(r.Time.Add(-clockMargin)) && e.Until.After(r.Time.Add(clockMargin)):
			e.Until = r.Time.Add(clockMargin)
		}
	}
}

package stubexchange

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// AddOpenOrder adds an order that stays open until a client cancels it. The market is the exchange's name, followed by "-futures" for its futures market.
func (s *Server) AddOpenOrder(market, symbol string) {
	name, isFutures := strings.CutSuffix(market, "-futures")
	if a := cmp.Or(s.Account(market), s.Account(name)); a != nil {
		for _, i := range a.Instruments() {
			if isFutures == (i.Kind != engine.Spot) {
				i.Symbol = symbol
				a.Rest(engine.Order{Instrument: i, Side: engine.Buy, Qty: 1, Price: 0.01})
				return
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastOpen++
	s.open = append(s.open, Order{ID: 1000 + s.lastOpen, Exchange: market, Symbol: symbol})
}

// OpenOrders returns the orders of all markets that are still open.
func (s *Server) OpenOrders() (open []Order) {
	accounts := s.customer.Load().accounts
	for _, name := range slices.Sorted(maps.Keys(accounts)) {
		for _, o := range accounts[name].Open(engine.Filter{}) {
			open = append(open, Order{ID: o.ID, Exchange: name, Symbol: o.Symbol, Side: o.Side, Quantity: decimal(o.Qty), Price: decimal(o.Price), ClientID: o.ClientID})
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return append(open, s.open...)
}

// listOpen returns a market's open orders in the exchange's own JSON format.
func (s *Server) listOpen(market string, describe func(Order) any) list {
	open := list{}
	for _, o := range s.OpenOrders() {
		if o.Exchange == market {
			open = append(open, describe(o))
		}
	}
	return open
}

// cancelOrdersByID cancels each of the market's open orders if body contains its ID in quotes.
func (s *Server) cancelOrdersByID(market, body string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open = slices.DeleteFunc(s.open, func(o Order) bool { return o.Exchange == market && strings.Contains(body, `"`+o.id()+`"`) })
}

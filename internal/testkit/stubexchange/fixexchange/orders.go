package fixexchange

import (
	"cmp"
	"errors"
	"math"
	"strconv"

	"warder/internal/testkit/stubexchange/engine"
)

// readOrder reads an order from a message or from an entry of a list.
func (s *session) readOrder(m Message) (engine.Order, error) {
	o := engine.Order{
		Side: map[string]string{"1": engine.Buy, "2": engine.Sell}[m.Get(54)], Qty: m.number(38), Money: m.number(152), ClientID: m.Get(11),
		TimeInForce: map[string]engine.TimeInForce{"3": engine.IOC, "4": engine.FOK}[m.Get(59)],
	}
	if !s.clientID.MatchString(o.ClientID) {
		return o, errors.New("invalid ClOrdID")
	}
	if kind := m.Get(40); kind == "2" || kind == "4" {
		o.Price = m.price(44)
	}
	if kind := m.Get(40); kind == "3" || kind == "4" {
		o.Trigger, o.When = m.price(99), engine.StopLoss(o.Side)
	}
	if o.Money > 0 && o.Qty > 0 {
		return o, errors.New("OrderQty and CashOrderQty exclude each other")
	}
	return o, s.complete(s.account, m, &o)
}

// price returns a number that the order needs. The engine refuses the result for a missing one.
func (m Message) price(tag int) float64 { return cmp.Or(m.number(tag), math.NaN()) }

func (s *session) newOrder(m Message) {
	o, err := s.readOrder(m)
	if err == nil {
		_, err = s.place(o)
	}
	if err != nil {
		s.rejectOrder(m, err)
	}
}

// newOrders places the independent orders of a list.
func (s *session) newOrders(m Message) {
	for _, entry := range m.Group(73) {
		s.newOrder(entry)
	}
}

// place places orders that cancel each other, and reports them.
func (s *session) place(orders ...engine.Order) ([]engine.Order, error) {
	placed, err := s.account.PlaceOCO(orders...)
	for _, o := range placed {
		s.own[o.ID] = true
		s.report(o)
	}
	return placed, err
}

// find returns the order that a message names by OrderID or OrigClOrdID.
func (s *session) find(m Message) (engine.Order, error) {
	id, err := strconv.Atoi(cmp.Or(m.Get(37), "0"))
	o, isFound := s.account.Find(engine.Filter{ID: id, ClientID: m.Get(41)})
	if err != nil || !isFound {
		return o, engine.ErrNotFound
	}
	return o, nil
}

// replace changes the quantity and the prices of an order, which keeps its OrderID.
func (s *session) replace(m Message) {
	s.amend(m, func(o *engine.Order) {
		o.Qty, o.Price, o.Trigger, o.ClientID = cmp.Or(m.number(38), o.Qty), cmp.Or(m.number(44), o.Price), cmp.Or(m.number(99), o.Trigger), m.Get(11)
	})
}

func (s *session) amend(m Message, change func(*engine.Order)) {
	old, err := s.find(m)
	var o engine.Order
	if err == nil {
		s.report(old) // it may have filled since its last report
		o, err = s.account.Amend(old.ID, change)
	}
	if err != nil {
		s.rejectCancel(m, "2", err)
		return
	}
	replaced := o
	replaced.Status, replaced.Filled = old.Status, old.Filled
	s.sendReport(replaced, "5", Messagef("41=%s", old.ClientID))
	s.report(o)
}

func (s *session) cancel(m Message) { s.tryCancel(m) }

// tryCancel reports whether it has canceled the order.
func (s *session) tryCancel(m Message) bool {
	o, err := s.find(m)
	var canceled []engine.Order
	if err == nil {
		s.report(o)
		canceled = s.account.Cancel(engine.Filter{ID: o.ID})
	}
	if len(canceled) == 0 {
		s.rejectCancel(m, "1", engine.ErrNotFound)
		return false
	}
	s.sendReport(canceled[0], "4", Messagef("11=%s|41=%s", cmp.Or(m.Get(11), o.ClientID), o.ClientID))
	return true
}

// cancelAll cancels the orders of a symbol, or all. The watcher reports them.
func (s *session) cancelAll(m Message) {
	var filter engine.Filter
	if m.Get(530) == "1" {
		var o engine.Order
		_ = s.complete(s.account, m.With(40, "1"), &o) // an unknown symbol has no orders
		filter = engine.Filter{Market: o.Market, Symbol: cmp.Or(o.Symbol, m.Get(55))}
	}
	s.send(append(Messagef("35=r|37=0|531=%s|533=%d", m.Get(530), len(s.account.Cancel(filter))), m.only(11, 55, 530)...))
}

func (s *session) status(m Message) {
	o, err := s.find(m.With(41, m.Get(11)))
	if err != nil {
		s.send(s.rejection(m, err).With(150, "I").With(103, "5"))
		return
	}
	s.sendReport(o, "I", nil)
}

// massQuote places a limit order for each side of each entry. It replaces the earlier quote for that side and instrument.
func (s *session) massQuote(m Message) {
	var entries Message
	count := 0
	for _, set := range m.Group(296) {
		for _, entry := range set.Group(295) {
			for side, tags := range [][2]int{{132, 134}, {133, 135}} {
				if entry.Get(tags[0]) == "" {
					continue
				}
				quote := Messagef("11=%s|40=2|54=%d|55=%s|44=%s|38=%s", m.Get(117), side+1, entry.Get(55), entry.Get(tags[0]), entry.Get(tags[1]))
				result := Messagef("299=%s|9020=0|1167=0|55=%s|54=%d", entry.Get(299), entry.Get(55), side+1)
				if id, err := s.quote(quote, m.Get(9019)); err != nil {
					result = result.With(9020, "2").With(1167, "5").With(58, err.Error())
				} else {
					result = result.With(37, strconv.Itoa(id))
				}
				entries, count = append(entries, result...), count+1
			}
		}
	}
	s.send(append(Messagef("35=b|117=%s|297=0|295=%d", m.Get(117), count), entries...))
}

func (s *session) quote(m Message, group string) (id int, err error) {
	o, err := s.readOrder(m)
	if err != nil {
		return 0, err
	}
	o.ClientID, o.Extra = "", map[string]string{"quote": group + " " + o.Side}
	s.account.Cancel(engine.Filter{Symbol: o.Symbol, Match: func(other engine.Order) bool { return other.Extra["quote"] == o.Extra["quote"] }})
	if o, err = s.account.Place(o); err == nil {
		s.own[o.ID] = true
	}
	return o.ID, err
}

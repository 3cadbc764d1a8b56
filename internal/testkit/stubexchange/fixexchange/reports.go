package fixexchange

import (
	"cmp"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// reportChanges reports what has happened to orders without a request of the session.
func (s *session) reportChanges(changed []engine.Order) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range changed {
		if s.own[o.ID] || s.own[o.Parent] || s.reportsAccount {
			now, _ := s.account.Find(engine.Filter{ID: o.ID}) // a request may have changed it since
			s.report(now)
		}
	}
}

// report sends the execution reports that an order's state needs.
func (s *session) report(o engine.Order) {
	last, isKnown := s.reported[o.ID]
	if !isKnown {
		last = o
		last.Status, last.Filled, last.Cost, last.AveragePrice = engine.Resting, 0, 0, 0
		s.sendReport(last, "0", nil)
	}
	if qty := o.Filled - last.Filled; qty > 0 {
		trade, execType := o, "F"
		if o.Status != engine.Filled {
			trade.Status = engine.Resting
		}
		if s.id.BeginString == fix42 {
			execType = orderStatus(trade)
		}
		s.sendReport(trade, execType, Messagef("31=%s|32=%s", engine.Format(o.AveragePrice), engine.Format(qty)))
	}
	if !o.IsOpen() && s.reported[o.ID].IsOpen() {
		s.sendReport(o, orderStatus(o), nil)
	}
}

func orderStatus(o engine.Order) string {
	switch {
	case o.IsOpen() && o.Filled > 0:
		return "1"
	case o.IsOpen():
		return "0"
	case o.Status == engine.Filled:
		return "2"
	case o.Status == engine.Canceled:
		return "4"
	}
	return "C"
}

func (s *session) sendReport(o engine.Order, execType string, more Message) {
	if execType != "I" {
		s.reported[o.ID] = o
	}
	left, side, kind := 0.0, "1", "1"
	if o.IsOpen() {
		left = max(0, o.Qty-o.Filled)
	}
	if o.Side == engine.Sell {
		side = "2"
	}
	if o.Price > 0 {
		kind = "2"
	}
	m := append(s.newReport(), Messagef("6=%s|11=%s|14=%s|37=%d|38=%s|39=%s|40=%s|54=%s|55=%s|150=%s|151=%s", engine.Format(o.AveragePrice), o.ClientID,
		engine.Format(o.Filled), o.ID, engine.Format(o.Qty), orderStatus(o), kind, side, o.Symbol, execType, engine.Format(left))...)
	if o.Price > 0 {
		m = m.With(44, engine.Format(o.Price))
	}
	for _, f := range more {
		m = m.With(f.Tag, f.Value)
	}
	if s.finishReport != nil {
		m = s.finishReport(o, m)
	}
	s.send(m)
}

func (s *session) newReport() Message {
	s.reports++
	m := Messagef("35=8|17=%d|60=%s", s.reports, time.Now().UTC().Format(TimeFormat))
	if s.id.BeginString == fix42 {
		m = m.With(20, "0")
	}
	return m
}

func (s *session) rejection(order Message, reason error) Message {
	return append(append(s.newReport(), Messagef("6=0|14=0|37=0|39=8|150=8|151=0|58=%v", reason)...), order.only(11, 38, 40, 54, 55)...)
}

func (s *session) rejectOrder(order Message, reason error) {
	m := s.rejection(order, reason)
	if s.finishReport != nil {
		m = s.finishReport(engine.Order{}, m)
	}
	s.send(m)
}

// rejectCancel refuses a cancellation (responseTo is 1) or a replacement (2).
func (s *session) rejectCancel(request Message, responseTo string, reason error) {
	s.send(append(Messagef("35=9|37=%s|39=8|434=%s|58=%v", cmp.Or(request.Get(37), "0"), responseTo, reason), request.only(11, 41, 55)...))
}

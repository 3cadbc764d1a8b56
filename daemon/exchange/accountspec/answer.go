package accountspec

import (
	"cmp"
	"errors"
	"slices"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// placementSpec says how the answer to a new order, or to a cancellation, describes the states of orders.
type placementSpec struct {
	// Rows or Row points to the order, or to a list of orders.
	Rows string `yaml:"rows"`
	Row  string `yaml:"row"`
	// Children point to further orders, or lists of them, in a row. These can have children themselves.
	Children []string         `yaml:"children"`
	Order    orderExpressions `yaml:"order"` // overrides expressions of the list's order
	Fees     *FeeSpec         `yaml:"fees"`  // overrides those of the list
}

func (s *placementSpec) compile(sc *accountScope, listed *orderExpressions) error {
	if slices.Contains(s.Children, "") {
		return errors.New("a pointer in children must not be empty")
	}
	errs := []error{s.Order.compile(sc), syntax.CheckJSONPointers(append([]string{s.Rows, s.Row}, s.Children...))}
	s.Order.inherit(listed)
	if s.Fees != nil {
		errs = append(errs, s.Fees.compile(sc))
	}
	return errors.Join(errs...)
}

// rowsIn returns the rows of an answer, without their children.
func (s *placementSpec) rowsIn(whole expr.Row) []expr.Row {
	return objectsAt(whole, cmp.Or(s.Row, s.Rows))
}

// onlyRowIn returns the row of an answer about one order. Of any other answer, it returns a row that describes no order.
func (s *placementSpec) onlyRowIn(whole expr.Row) expr.Row {
	fields, _ := wire.ValueAt(whole.Fields, cmp.Or(s.Row, s.Rows))
	if list, isList := fields.([]any); isList && len(list) == 1 {
		fields = list[0]
	}
	return whole.At(fields, "")
}

// childrenOf returns the children of some rows, at any depth.
func (s *placementSpec) childrenOf(rows []expr.Row) (children []expr.Row) {
	for _, row := range rows {
		for _, pointer := range s.Children {
			found := objectsAt(row, pointer)
			children = append(append(children, found...), s.childrenOf(found)...)
		}
	}
	return children
}

// objectsAt returns the object at a pointer, or the elements of the list there.
func objectsAt(row expr.Row, pointer string) []expr.Row {
	switch found, _ := wire.ValueAt(row.Fields, pointer); found.(type) {
	case map[string]any:
		return []expr.Row{row.At(found, "")}
	case []any:
		rows, _ := row.RowsAt(pointer) // cannot fail for a list
		return rows
	}
	return nil
}

// ListWithAnswer returns the list that can read the answer to an order, or nil.
func (a *Spec) ListWithAnswer(order *trade.OrderFacts) *OrderListSpec {
	return syntax.Find(a.Orders, func(l *OrderListSpec) bool {
		return l.Answer != nil && l.Name == order.List && (l.Market == "" || order.Market == nil || l.Market == order.Market.Name)
	})
}

// ReadPlaced returns the order in the answer to its request. It returns nil if the answer does not describe it, as a mere acknowledgement does not.
func (l *OrderListSpec) ReadPlaced(whole expr.Row, sent *trade.OrderFacts) *trade.ListedOrder {
	return l.readRow(l.Answer, l.Answer.onlyRowIn(whole), sent)
}

// ReadAllPlaced returns the orders in the answer to a request that places some, and those that it has cancelled for them. An error has only
// the children: a replacement can fail after its cancellation has succeeded.
func (l *OrderListSpec) ReadAllPlaced(whole expr.Row, sent []trade.OrderFacts, isSuccess bool) (states []trade.ListedOrder) {
	rows := l.Answer.rowsIn(whole)
	for i := 0; i < len(rows) && isSuccess; i++ {
		var order *trade.OrderFacts
		if len(rows) == len(sent) {
			order = &sent[i]
		}
		states = addState(states, l.readRow(l.Answer, rows[i], order))
	}
	states = l.addRows(states, l.Answer, l.Answer.childrenOf(rows))
	if spec := l.CancelAnswer; spec != nil {
		states = l.addRows(states, spec, spec.childrenOf(spec.rowsIn(whole)))
	}
	return states
}

// ReadCancelled returns the order in the answer to a cancellation, if the answer says that it has ended and what was filled. Of a stop that
// has not fired, the result can have only the ID, the list and the kind.
func (l *OrderListSpec) ReadCancelled(whole expr.Row) *trade.ListedOrder {
	r := whole.Reader()
	if id := r.Text(&l.CancelledStop); id != "" && r.Err == nil {
		facts := trade.OrderFacts{List: l.Name, Kind: trade.Spot}
		return &trade.ListedOrder{OrderFacts: facts, ID: id, Ended: true, MayBeFutures: slices.Contains(l.Kinds(), trade.Futures)}
	}
	if l.CancelAnswer == nil || l.CancelAnswer.Order.Filled.Source == "" {
		return nil
	}
	if order := l.readRow(l.CancelAnswer, l.CancelAnswer.onlyRowIn(whole), nil); order != nil && order.Ended {
		return order
	}
	return nil
}

// ReadAllCancelled returns the orders in the answer to a cancellation, also those that have not ended yet. An error has only the children.
func (l *OrderListSpec) ReadAllCancelled(whole expr.Row, isSuccess bool) (states []trade.ListedOrder) {
	spec := l.CancelAnswer
	if spec == nil || spec.Order.Filled.Source == "" {
		return nil
	}
	rows := spec.rowsIn(whole)
	if isSuccess {
		states = l.addRows(states, spec, rows)
	}
	return l.addRows(states, spec, spec.childrenOf(rows))
}

// ReadReport returns the order in an ExecutionReport of FIX, or nothing if no list reads it.
func (a *Spec) ReadReport(report expr.Row) (states []trade.ListedOrder) {
	for i := range a.Orders {
		if l := &a.Orders[i]; l.Report != nil {
			states = addState(states, l.readRow(l.Report, report, nil))
		}
	}
	for i := range states { // a report has at most the fee of its own fill
		states[i].FeesUnknown = states[i].Filled.Sign() > 0
	}
	return states
}

func (l *OrderListSpec) addRows(states []trade.ListedOrder, spec *placementSpec, rows []expr.Row) []trade.ListedOrder {
	for _, row := range rows {
		states = addState(states, l.readRow(spec, row, nil))
	}
	return states
}

// addState adds an order, unless it is nil or the answer has stated it before.
func addState(states []trade.ListedOrder, order *trade.ListedOrder) []trade.ListedOrder {
	if order == nil {
		return states
	}
	for i := range states {
		if states[i].ID == order.ID && states[i].Symbol == order.Symbol {
			return states
		}
	}
	return append(states, *order)
}

// readRow returns the order in a row, or nil if the row describes none. sent is the order that the row answers, or nil.
func (l *OrderListSpec) readRow(spec *placementSpec, row expr.Row, sent *trade.OrderFacts) *trade.ListedOrder {
	if spec.Order.Side.Source == "" && sent != nil {
		return spec.Order.readFillOf(sent, row)
	}
	name, err := spec.Order.readName(l.profile, l.Market, row)
	if err != nil || name.ID == "" {
		return nil
	}
	order, err := spec.Order.readOrder(l.Name, name, cmp.Or(spec.Fees, l.Fees))
	if err != nil || sent != nil && isRoundedDown(&order, sent) {
		return nil
	}
	return &order
}

// isRoundedDown reports whether the answer to an entry has only its whole contracts, as Gate's has. Its fill is then too small.
func isRoundedDown(stated *trade.ListedOrder, sent *trade.OrderFacts) bool {
	return !sent.QtyInCoins && sent.Kind == trade.Futures && sent.Effect != trade.Reduces && stated.Qty.Less(sent.Qty) && stated.Qty == sent.Qty.Round(0, money.Down)
}

// readFillOf reads an answer that states a new order's ID and fill, and repeats nothing of the request.
func (x *orderExpressions) readFillOf(sent *trade.OrderFacts, row expr.Row) *trade.ListedOrder {
	r := row.Reader()
	id := r.Text(&x.ID)
	if sent.Amends || x.Filled.Source == "" || !wire.IsSafeIdentifier(id) || r.IsTrue(&x.Skip) {
		return nil
	}
	order := &trade.ListedOrder{OrderFacts: *sent, ID: id, Ended: r.IsTrue(&x.Ended)}
	x.readFills(r, order)
	if r.Err != nil {
		return nil
	}
	return order
}

package broker

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
)

// placementSpec says how the answer to a new order describes the order's state.
type placementSpec struct {
	// Rows or Row points to the order, or to a list with only this order.
	Rows  string           `yaml:"rows"`
	Row   string           `yaml:"row"`
	Order orderExpressions `yaml:"order"` // overrides expressions of the list's order
	Fees  *FeeSpec         `yaml:"fees"`  // overrides those of the list
}

func (s *placementSpec) compile(sc *accountScope, listed *orderExpressions) error {
	errs := []error{s.Order.compile(sc), checkJSONPointers([]string{s.Rows, s.Row})}
	s.Order.inherit(listed)
	if s.Fees != nil {
		errs = append(errs, s.Fees.compile(sc))
	}
	return errors.Join(errs...)
}

// PlacementOf returns what the broker's answer says about the orders of a request. What Warder does not understand stays unknown.
func (p *Profile) PlacementOf(call *Call, status int, body []byte) Placement {
	if len(p.OrderID) == 0 && p.Account.Rejected.source == "" {
		return Placement{}
	}
	root := DecodeAnswer(body)
	placement := Placement{OrderID: p.orderIDIn(root, 0)}
	orders := call.Orders()
	if len(orders) != 1 || root == nil {
		return placement
	}
	whole := Row{answer: &answer{status: status, root: root, path: call.Path(), host: call.Host()}, fields: root, symbol: orders[0].Symbol}
	r := whole.reader()
	if placement.Rejected = status < 500 && r.isTrue(&p.Account.Rejected); placement.Rejected { // after a 5xx, the order may exist whatever the body says
		return placement
	}
	if oco := p.Account.OCO(orders[0].List); oco != nil && oco.SecondID != "" {
		placement.SecondOrderID = TextAt(root, oco.SecondID)
	}
	if list := p.Account.listWithAnswer(&orders[0]); list != nil && r.isSuccess(&p.Account.OK, status) {
		placement.Order = list.readPlaced(whole)
	}
	return placement
}

// maxErrorAnswer is the size in bytes above which an answer is too long for an error message.
const maxErrorAnswer = 64 << 10

// Succeeded reports whether the broker's answer to the request reports success. Some brokers report errors with the status 200.
func (c *Call) Succeeded(status int, body []byte) bool {
	ok, root := &expression{}, any(nil)
	if c.profile.Account.OK.source != "" && len(body) <= maxErrorAnswer {
		ok, root = &c.profile.Account.OK, DecodeAnswer(body)
	}
	return (&answer{status: status, root: root, path: c.Path()}).whole().reader().isSuccess(ok, status)
}

// BatchIDs returns the IDs in the answer to a request with several orders, or nil if there are none. The list has a place for each order, which
// is "" if an ID is missing. Its sequence need not be that of the request.
func (c *Call) BatchIDs(body []byte) []string {
	count := len(c.Orders())
	if count < 2 {
		return nil
	}
	ids, root := make([]string, count), DecodeAnswer(body)
	for i := range ids {
		ids[i] = c.profile.orderIDIn(root, i)
	}
	if slices.Max(ids) == "" {
		return nil
	}
	return ids
}

// orderIDIn returns the ID of a new order in the broker's answer, or "". index is its place in the answer to a batch.
func (p *Profile) orderIDIn(root any, index int) string {
	for _, pointer := range p.OrderID {
		if index > 0 {
			if !strings.Contains(pointer, "/0") {
				continue
			}
			pointer = strings.Replace(pointer, "/0", "/"+strconv.Itoa(index), 1)
		}
		switch found, exists := ValueAt(root, pointer); found.(type) {
		case map[string]any, []any:
		default:
			if !exists {
				continue
			}
			// Brokers write these in place of an ID, for example if they refuse the order.
			if id := TextAt(found, ""); !slices.Contains([]string{"null", "true", "false", "0"}, id) {
				return id
			}
			return ""
		}
	}
	return ""
}

// listWithAnswer returns the list that can read the answer to an order, or nil.
func (a *AccountSpec) listWithAnswer(order *OrderFacts) *OrderListSpec {
	return findIn(a.Orders, func(l *OrderListSpec) bool {
		return l.Answer != nil && l.Name == order.List && (l.Market == "" || order.Market == nil || l.Market == order.Market.Name)
	})
}

// readPlaced returns the order in the answer to its request. It returns nil if the answer does not describe it, as a mere acknowledgement does not.
func (l *OrderListSpec) readPlaced(whole Row) *ListedOrder {
	spec := l.Answer
	fields, _ := ValueAt(whole.fields, cmp.Or(spec.Row, spec.Rows))
	if list, isList := fields.([]any); isList && len(list) == 1 {
		fields = list[0]
	}
	row := whole.at(fields, "")
	name, err := spec.Order.readName(l.profile, l.Market, row)
	if err != nil || name.ID == "" {
		return nil
	}
	order, err := spec.Order.readOrder(l.Name, name, cmp.Or(spec.Fees, l.Fees))
	if err != nil {
		return nil
	}
	return &order
}

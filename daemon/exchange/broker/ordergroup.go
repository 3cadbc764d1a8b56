package broker

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

// orderGroup says that an object is no order itself, but contains orders: the legs of a spread, or orders that cancel each other.
type orderGroup struct {
	If         expression      `yaml:"if"`
	Attributes attributeSource `yaml:"attributes"` // relative to the object
	// OneFills is the condition under which the broker fills only one of the orders.
	OneFills expression `yaml:"one_fills"`
}

func (g *orderGroup) compile(p *Profile, sc *scope) error {
	if g.If.source == "" || !g.Attributes.isList || len(g.Attributes.path) == 0 || g.Attributes.name == "" {
		return errors.New("each entry of groups needs if, and attributes such as orders[order]")
	}
	markGuards(&g.If)
	return errors.Join(sc.compile(&g.If, typeBool), sc.compileAll(typeBool, &g.OneFills), g.Attributes.resolve(p))
}

// readGroups reads the orders of the groups that apply to an object. It returns the first. The others become its alternatives, or additional
// orders. isGroup is false if no group applies.
func (r *orderReader) readGroups(groups []orderGroup, object *paramObject) (order Order, first OrderFacts, isGroup bool) {
	count := 0
	for i := range groups {
		group := &groups[i]
		if r.order = object; !r.holds(&group.If) {
			continue
		}
		oneFills := r.holds(&group.OneFills) && !isGroup
		members, err := group.Attributes.findOrders(object)
		r.fail(err)
		isGroup = true
		for _, member := range members {
			member.outer = nil
			before := len(r.additional)
			o, f := r.read(group.Attributes.expressions, &OrderFacts{Effect: r.endpoint.Effect}, member)
			switch count++; {
			case count == 1:
				order, first = o, f
			case oneFills && f.Symbol == first.Symbol && f.Side == first.Side && f.Kind == first.Kind && f.List == first.List && len(f.Alternatives) == 0:
				first.addAlternative(f) // limits check only the first order's symbol, side and market
			default:
				r.additional = slices.Insert(r.additional, before, f)
			}
		}
	}
	if isGroup && count == 0 {
		r.fail(malformed("a group of orders must contain an order"))
	}
	return order, first, isGroup
}

// countElements implements the operation count(name). It returns the number of elements in a JSON list or object of the order, or 0.
func (e *evaluation) countElements(a []value) (value, error) {
	o, count := e.object(), 0
	if o.json != nil {
		for _, i := range o.json.find(o.node, strings.Split(string(a[0].bytes), "/")) {
			count += o.json.nodes[i].members
		}
	}
	return textValue(strconv.Itoa(count)), nil
}

package broker

import (
	"slices"
	"strings"

	"warder/daemon/exchange/wire"
)

// ChangesTo describes how another form of the call differs from it, with one text for each order object in that form. A text is empty if
// the order is the same, and otherwise like "type=LIMIT price=105 without marketUnit".
// first is the place in this call of the other form's first order, because that form can be a part of a batch.
func (c *Call) ChangesTo(changed *Call, first int) []string {
	source := &c.endpoint.Attributes
	// Both requests were read before, so an error means that they have no orders.
	before, _ := source.findOrders(wire.RootObject(c.request))
	after, _ := changed.endpoint.Attributes.findOrders(wire.RootObject(changed.request))
	if source.Expressions == nil || len(before) < first+len(after) {
		return nil
	}
	texts := make([]string, len(after))
	for i := range after {
		texts[i] = describeChange(source.Expressions.editedParams(), before[first+i], after[i])
	}
	return texts
}

// editedParams returns the names of all parameters that Warder can set in an order, or remove from it.
func (x *Attributes) editedParams() (names []string) {
	idParams := strings.ReplaceAll(x.IDInstead, "=", "= ") + "="
	edits := []string{x.ExitFlag, x.PriceBound, x.InCoins, x.Restate, idParams, x.NewClientID}
	for param := range strings.FieldsSeq(strings.Join(edits, " ")) {
		if name, _, isParam := strings.Cut(param, "="); isParam && name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func describeChange(names []string, before, after *wire.Object) string {
	var set, removed []string
	for _, name := range names {
		old, _ := before.Get(name) // an absent parameter is empty
		switch now, _ := after.Get(name); now {
		case old:
		case "":
			removed = append(removed, name)
		default:
			set = append(set, name+"="+now)
		}
	}
	if len(removed) > 0 {
		set = append(set, "without")
	}
	return strings.Join(append(set, removed...), " ")
}

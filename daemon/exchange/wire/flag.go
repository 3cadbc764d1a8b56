package wire

import (
	"slices"
	"strings"
)

// SetFlag sets a parameter of an object that was read from the request. value is JSON; a query or a form gets it without quotes. SetFlag
// refuses to replace a value that is not off. Objects that were read before are no longer valid afterwards.
func (p *Parsed) SetFlag(o *Object, name, value string) error {
	if old, err := o.Get(name); err == nil && !slices.Contains([]string{"", "false", "no", "0"}, strings.ToLower(old)) {
		return Malformedf("the parameter %s has a value already", name)
	}
	list := &p.Query
	if len(p.Form.Pairs) > 0 {
		list = &p.Form
	}
	if o.JSON == nil {
		list.prepend(o.nameInForm(name), PercentEncode(strings.Trim(value, `"`)))
		return nil
	}
	node := o.JSON.Nodes[o.Node]
	if node.Kind != JSONObject || node.Members == 0 {
		return Malformedf("the order must be an object")
	}
	text := o.JSON.replace(node.end-1, node.end-1, ","+QuoteJSON(name)+":"+value)
	if found := o.JSON.Find(o.Node, []string{name}); len(found) > 0 {
		text = o.JSON.replace(o.JSON.Nodes[found[0]].start, o.JSON.Nodes[found[0]].end, value)
	}
	if o.JSON == p.JSON {
		var err error
		p.JSON, err = ParseJSON(text)
		return err
	}
	for _, pair := range list.Pairs { // the JSON is the value of a parameter
		if written, _ := list.Get(pair.Name); written == string(o.JSON.Text) {
			list.set(pair.Name, PercentEncode(string(text)))
			return nil
		}
	}
	return Malformedf("the order is not in the request")
}

// prepend replaces a parameter, or adds one at the start, because some brokers want their signature last.
func (p *Params) prepend(name, value string) {
	if !p.hadParam(name) {
		p.Pairs = slices.Insert(p.Pairs, 0, Pair{Name: name})
	}
	p.set(name, value)
}

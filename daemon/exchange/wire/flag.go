package wire

import (
	"slices"
	"strings"
)

// SetFlag sets a parameter of an object that was read from the request. value is JSON; a query or a form gets it without quotes. SetFlag
// replaces only a value that is off, or another spelling of the new one. Objects that were read before are no longer valid afterwards.
func (p *Parsed) SetFlag(o *Object, name, value string) error {
	old, err := o.Get(name)
	isMisspelled := old != strings.Trim(value, `"`) && strings.EqualFold(old, strings.Trim(value, `"`))
	if err == nil && !isMisspelled && !slices.Contains([]string{"", "false", "no", "0"}, strings.ToLower(old)) {
		return Malformedf("the parameter %s has a value already", name)
	}
	if o.JSON == nil {
		p.mainParams().prepend(o.nameInForm(name), PercentEncode(strings.Trim(value, `"`)))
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
	return p.replaceJSON(o.JSON, text)
}

// RemoveParam removes a parameter of an object that was read from the request. Objects that were read before are no longer valid afterwards.
func (p *Parsed) RemoveParam(o *Object, name string) error {
	for _, list := range o.lists {
		list.remove(o.nameInForm(name))
	}
	if o.JSON == nil {
		return nil
	}
	x := o.JSON
	members := x.Children(o.Node)
	at := slices.IndexFunc(members, func(i int) bool { return x.Nodes[i].Name == name })
	switch {
	case at < 0:
		return nil
	case at == 0: // with the comma after it
		return p.replaceJSON(x, x.replace(x.Nodes[o.Node].start+1, x.skipSeparators(x.Nodes[members[0]].end), ""))
	}
	return p.replaceJSON(x, x.replace(x.Nodes[members[at-1]].end, x.Nodes[members[at]].end, ""))
}

// mainParams returns the form, or the query if there is none.
func (p *Parsed) mainParams() *Params {
	if len(p.Form.Pairs) > 0 {
		return &p.Form
	}
	return &p.Query
}

// replaceJSON replaces the request's JSON body, or the JSON in one of its parameters.
func (p *Parsed) replaceJSON(old *JSON, text []byte) error {
	if old == p.JSON {
		var err error
		p.JSON, err = ParseJSON(text)
		return err
	}
	list := p.mainParams()
	for _, pair := range list.Pairs {
		if written, _ := list.Get(pair.Name); written == string(old.Text) {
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

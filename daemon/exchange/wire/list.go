package wire

import (
	"slices"
	"strings"
)

// Text returns an object of a JSON text as it is written.
func (o *Object) Text() string { return o.JSON.Raw(o.Node) }

// AreWholeList reports whether the objects are all elements of one JSON list.
func AreWholeList(objects []*Object) bool {
	if len(objects) == 0 || objects[0].JSON == nil {
		return false
	}
	x := objects[0].JSON
	list := x.Nodes[objects[0].Node].Parent
	return list >= 0 && x.Nodes[list].Kind == JSONArray && x.Nodes[list].Members == len(objects) &&
		!slices.ContainsFunc(objects, func(o *Object) bool { return o.JSON != x || x.Nodes[o.Node].Parent != list })
}

// ListOf returns a JSON list with these JSON texts.
func ListOf(elements []string) string { return "[" + strings.Join(elements, ",") + "]" }

// SetList replaces the list that contains an object of the request. The elements are JSON texts.
func (p *Parsed) SetList(element *Object, elements []string) error {
	x := element.JSON
	list := x.Nodes[x.Nodes[element.Node].Parent]
	return p.replaceJSON(x, x.replace(list.start, list.end, ListOf(elements)))
}

// Unwrap replaces the list that contains an object of the request by that object's members. Those that the enclosing object has stay as they are.
func (p *Parsed) Unwrap(element *Object) error {
	x := element.JSON
	list := x.Nodes[element.Node].Parent
	outer := x.Nodes[list].Parent
	if outer < 0 {
		return Malformedf("the list of orders must be a member of an object")
	}
	var members []string
	for _, i := range slices.Concat(x.Children(outer), x.Children(element.Node)) {
		isRepeated := x.Nodes[i].Parent != outer && len(x.Find(outer, []string{x.Nodes[i].Name})) > 0
		if i != list && !isRepeated {
			members = append(members, QuoteJSON(x.Nodes[i].Name)+":"+x.Raw(i))
		}
	}
	return p.replaceJSON(x, x.replace(x.Nodes[outer].start, x.Nodes[outer].end, "{"+strings.Join(members, ",")+"}"))
}

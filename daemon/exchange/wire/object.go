package wire

import (
	"errors"
	"slices"
	"strings"
)

// Object is a set of parameters from which attributes are read: those of the whole request, or of one object in a JSON text, such
// as one order of a batch.
type Object struct {
	lists []*Params // the query and the form
	JSON  *JSON     // nil without JSON
	Node  int       // the object's position in json.nodes
	// prefix is the object's name, if a form writes its members as name[member].
	prefix string
	Outer  *Object // the enclosing object, whose parameters apply to this one too; nil for the whole request
	// Derived has the parameters that the profile computes from others.
	Derived map[string]string
}

// RootObject returns the parameters of the whole request.
func RootObject(r *Parsed) *Object {
	return &Object{lists: []*Params{&r.Query, &r.Form}, JSON: r.JSON}
}

// Get returns a parameter of the object or of an enclosing one. If both have it with different values, get refuses the request,
// because brokers differ in which one they use.
func (o *Object) Get(name string) (string, error) {
	v, err := o.getOwn(name)
	if o.Outer == nil || err != nil && !errors.Is(err, ErrAbsent) {
		return v, err
	}
	outer, outerErr := o.Outer.Get(name)
	switch {
	case errors.Is(outerErr, ErrAbsent):
		return v, err
	case err != nil || outerErr != nil:
		return outer, outerErr
	case v != outer:
		return "", Malformedf("the parameter %s is given with two different values", name)
	}
	return v, nil
}

// getOwn returns a parameter of the object itself. In JSON, name can be a path such as "funds/value", in which "*" matches any member.
func (o *Object) getOwn(name string) (string, error) {
	found := make([]string, 0, 2)
	if v, ok := o.Derived[name]; ok {
		found = append(found, v)
	}
	inForm := o.nameInForm(name)
	for _, list := range o.lists {
		if list.count(inForm) > 1 {
			return "", Malformedf("the parameter %s is given twice", inForm)
		}
		if v, ok := list.Get(inForm); ok {
			found = append(found, v)
		}
	}
	if o.JSON != nil {
		for i := range o.JSON.at(o.Node, name) {
			v, ok, err := o.JSON.scalarText(i)
			if err != nil {
				return "", err
			}
			if ok {
				found = append(found, v)
			}
		}
	}
	if len(found) == 0 {
		return "", ErrAbsent
	}
	if len(slices.Compact(found)) > 1 {
		return "", Malformedf("the parameter %s is given with two different values", name)
	}
	return found[0], nil
}

// nameInForm returns the name that a member of the object has in a query or a form.
func (o *Object) nameInForm(member string) string {
	if o.prefix == "" {
		return member
	}
	return o.prefix + "[" + member + "]"
}

// OnlyElement returns the plain value in a JSON list that has exactly one element. ok is false if there is no such list.
func (o *Object) OnlyElement(name string) (text string, ok bool) {
	if o.JSON == nil {
		return "", false
	}
	found := o.JSON.Find(o.Node, []string{name})
	if len(found) != 1 || o.JSON.Nodes[found[0]].Kind != JSONArray {
		return "", false
	}
	elements := o.JSON.Children(found[0])
	if len(elements) != 1 {
		return "", false
	}
	text, ok, err := o.JSON.scalarText(elements[0])
	return text, ok && err == nil
}

// Member returns the object that is the named parameter's value. A query or a form has it as JSON, or as parameters such as name[member].
func (o *Object) Member(name string) (*Object, error) {
	if o.JSON != nil {
		if found := o.JSON.Find(o.Node, []string{name}); len(found) == 1 && !o.JSON.IsNull(found[0]) {
			return &Object{JSON: o.JSON, Node: found[0], Outer: o}, nil
		}
	}
	name = o.nameInForm(name)
	hasMembers := slices.ContainsFunc(o.lists, func(list *Params) bool {
		return slices.ContainsFunc(list.Pairs, func(p Pair) bool { return strings.HasPrefix(p.Name, name+"[") })
	})
	for _, list := range o.lists {
		if written, ok := list.Get(name); ok && hasMembers {
			return nil, Malformedf("the parameter %s is given twice", name)
		} else if ok {
			x, err := ParseJSON([]byte(written))
			return &Object{JSON: x, Outer: o}, err
		}
	}
	if hasMembers {
		return &Object{lists: o.lists, prefix: name, Outer: o}, nil
	}
	return nil, ErrAbsent
}

// Elements returns the objects of a JSON array, including those in nested arrays.
func (o *Object) Elements() ([]*Object, error) {
	if o.JSON == nil || o.JSON.Nodes[o.Node].Kind != JSONArray {
		return nil, Malformedf("the request must have a list of orders")
	}
	var out []*Object
	for _, i := range o.JSON.Children(o.Node) {
		element := &Object{JSON: o.JSON, Node: i, Outer: o.Outer}
		switch o.JSON.Nodes[i].Kind {
		case JSONObject:
			out = append(out, element)
		case JSONArray:
			inner, err := element.Elements()
			if err != nil {
				return nil, err
			}
			out = append(out, inner...)
		}
	}
	return out, nil
}

// OnlyObject returns the object in a JSON array. It refuses an array with further elements, whose orders nobody would read.
func (o *Object) OnlyObject() (*Object, error) {
	all, err := o.Elements()
	if err != nil || len(all) != 1 || o.JSON.Nodes[o.Node].Members != 1 {
		return nil, Malformedf("the list of arguments must have exactly one object")
	}
	return all[0], nil
}

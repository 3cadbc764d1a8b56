package broker

import (
	"errors"
	"slices"
	"strings"
)

// paramObject is a set of parameters from which attributes are read: those of the whole request, or of one object in a JSON text, such
// as one order of a batch.
type paramObject struct {
	lists []*paramList // the query and the form
	json  *jsonIndex   // nil without JSON
	node  int          // the object's position in json.nodes
	// prefix is the object's name, if a form writes its members as name[member].
	prefix string
	outer  *paramObject // the enclosing object, whose parameters apply to this one too; nil for the whole request
	// derived has the parameters that the profile computes from others.
	derived map[string]string
}

// rootObject returns the parameters of the whole request.
func rootObject(r *parsedRequest) *paramObject {
	return &paramObject{lists: []*paramList{&r.query, &r.form}, json: r.json}
}

// get returns a parameter of the object or of an enclosing one. If both have it with different values, get refuses the request,
// because brokers differ in which one they use.
func (o *paramObject) get(name string) (string, error) {
	v, err := o.getOwn(name)
	if o.outer == nil || err != nil && !errors.Is(err, errAbsent) {
		return v, err
	}
	outer, outerErr := o.outer.get(name)
	switch {
	case errors.Is(outerErr, errAbsent):
		return v, err
	case err != nil || outerErr != nil:
		return outer, outerErr
	case v != outer:
		return "", malformed("the parameter %s is given with two different values", name)
	}
	return v, nil
}

// getOwn returns a parameter of the object itself. In JSON, name can be a path such as "funds/value", in which "*" matches any member.
func (o *paramObject) getOwn(name string) (string, error) {
	found := make([]string, 0, 2)
	if v, ok := o.derived[name]; ok {
		found = append(found, v)
	}
	inForm := o.nameInForm(name)
	for _, list := range o.lists {
		if list.count(inForm) > 1 {
			return "", malformed("the parameter %s is given twice", inForm)
		}
		if v, ok := list.get(inForm); ok {
			found = append(found, v)
		}
	}
	if o.json != nil {
		for i := range o.json.at(o.node, name) {
			v, ok, err := o.json.scalarText(i)
			if err != nil {
				return "", err
			}
			if ok {
				found = append(found, v)
			}
		}
	}
	if len(found) == 0 {
		return "", errAbsent
	}
	for _, v := range found[1:] {
		if v != found[0] {
			return "", malformed("the parameter %s is given with two different values", name)
		}
	}
	return found[0], nil
}

// nameInForm returns the name that a member of the object has in a query or a form.
func (o *paramObject) nameInForm(member string) string {
	if o.prefix == "" {
		return member
	}
	return o.prefix + "[" + member + "]"
}

// onlyElement returns the plain value in a JSON list that has exactly one element. ok is false if there is no such list.
func (o *paramObject) onlyElement(name string) (text string, ok bool) {
	if o.json == nil {
		return "", false
	}
	found := o.json.find(o.node, []string{name})
	if len(found) != 1 || o.json.nodes[found[0]].kind != jsonArray {
		return "", false
	}
	elements := o.json.children(found[0])
	if len(elements) != 1 {
		return "", false
	}
	text, ok, err := o.json.scalarText(elements[0])
	return text, ok && err == nil
}

// member returns the object that is the named parameter's value. A query or a form has it as JSON, or as parameters such as name[member].
func (o *paramObject) member(name string) (*paramObject, error) {
	if o.json != nil {
		if found := o.json.find(o.node, []string{name}); len(found) == 1 && !o.json.isNull(found[0]) {
			return &paramObject{json: o.json, node: found[0], outer: o}, nil
		}
	}
	name = o.nameInForm(name)
	hasMembers := slices.ContainsFunc(o.lists, func(list *paramList) bool {
		return slices.ContainsFunc(list.pairs, func(p pair) bool { return strings.HasPrefix(p.name, name+"[") })
	})
	for _, list := range o.lists {
		if written, ok := list.get(name); ok && hasMembers {
			return nil, malformed("the parameter %s is given twice", name)
		} else if ok {
			x, err := indexJSON([]byte(written))
			return &paramObject{json: x, outer: o}, err
		}
	}
	if hasMembers {
		return &paramObject{lists: o.lists, prefix: name, outer: o}, nil
	}
	return nil, errAbsent
}

// elements returns the objects of a JSON array, including those in nested arrays.
func (o *paramObject) elements() ([]*paramObject, error) {
	if o.json == nil || o.json.nodes[o.node].kind != jsonArray {
		return nil, malformed("the request must have a list of orders")
	}
	var out []*paramObject
	for _, i := range o.json.children(o.node) {
		element := &paramObject{json: o.json, node: i, outer: o.outer}
		switch o.json.nodes[i].kind {
		case jsonObject:
			out = append(out, element)
		case jsonArray:
			inner, err := element.elements()
			if err != nil {
				return nil, err
			}
			out = append(out, inner...)
		}
	}
	return out, nil
}

// onlyObject returns the object in a JSON array. It refuses an array with further elements, whose orders nobody would read.
func (o *paramObject) onlyObject() (*paramObject, error) {
	all, err := o.elements()
	if err != nil || len(all) != 1 || o.json.nodes[o.node].members != 1 {
		return nil, malformed("the list of arguments must have exactly one object")
	}
	return all[0], nil
}

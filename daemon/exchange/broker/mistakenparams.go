package broker

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"warder/daemon/core/spelling"
)

// This file compares the names that expressions read with the parameters that endpoints allow.

// objectRule says which parameters an object of a request can have. It is the counterpart of a [paramObject].
type objectRule struct {
	param       *allowedParam // nil if only a wildcard allows the object, or the endpoint lists no parameters
	derived     map[string]*expression
	outer, root *objectRule
	movesMoney  bool
}

func requestRule(row *endpoint) *objectRule {
	o := &objectRule{param: row.params, movesMoney: row.Class.movesMoney()}
	o.root = o
	return o
}

// at returns the rule for the value at a path, or nil if no request can have that value.
func (o *objectRule) at(path []string) *objectRule {
	for _, name := range path {
		inner := &objectRule{outer: o, root: o.root, movesMoney: o.movesMoney}
		switch param := o.param; {
		case param == nil:
		case param.isAny:
			inner.param = param
		case param.isList && (name == "*" || strings.Trim(name, "0123456789") == ""):
			inner.param = &allowedParam{set: param.set}
		case param.set == nil || param.isList:
			return nil
		case name == "*":
			inner.param = &allowedParam{isAny: true}
		default:
			member, isAllowed := param.set.findInForm(name)
			if _, isListed := param.set.params[name]; isListed || isAllowed && !param.set.allowsAny {
				inner.param = &member
			} else if !isAllowed && param.set.pair == "" {
				return nil
			}
		}
		o = inner
	}
	return o
}

func (r *review) addEndpoints(rows []endpoint, at string) {
	r.endpoints = append(r.endpoints, rows...)
	for i := range rows {
		if row := &rows[i]; !r.addObject(&row.Attributes, requestRule(row), true) {
			r.addf(at, "the params of %s have no %s, so the attributes %s read no order; correct the name, or add it to params",
				slices.Concat(row.RPCMethods, []string{row.Paths[0].String()})[0], strings.Join(row.Attributes.path, "/"), row.Attributes.name)
		}
	}
}

// addObject notes the objects that a set of attributes reads in another object. It reports whether a request can have them.
func (r *review) addObject(source *attributeSource, in *objectRule, seesOuter bool) bool {
	x, found := source.expressions, in.at(source.path)
	if x == nil || found == nil {
		return found != nil
	}
	object := *found
	if object.param != nil && object.param.isList {
		object.param = &allowedParam{set: object.param.set}
	}
	if !seesOuter && len(source.path) > 0 {
		object.outer = nil
	}
	if len(x.Derived) > 0 {
		object.derived = x.Derived
	}
	if r.visits++; r.visits > maxReviewedObjects {
		return true
	}
	r.objects[x] = append(r.objects[x], &object)
	walk(reflect.ValueOf(x), "", func(part any, _ string) {
		switch part := part.(type) {
		case *expression:
			if part.source != "" {
				r.readers[part.source] = append(r.readers[part.source], &object)
			}
		case *attributeSource:
			if r.addObject(part, &object, false) && object.param != nil {
				r.foundParts[strings.Join(part.path, "/")+" "+part.name] = true
			}
		}
	})
	return true
}

// maxReviewedObjects bounds the work for a profile whose parts have many parts.
const maxReviewedObjects = 4096

// checkParamNames reports the parameters that an expression reads and that none of the objects can have. If one of them can have any
// parameter, it reports only a name that looks like a misspelling.
func (r *review) checkParamNames(x *expression, at string, objects []*objectRule) {
	if x.isGuard && slices.ContainsFunc(objects, func(o *objectRule) bool { return o.movesMoney }) { // a cancellation with any parameter excuses nothing
		objects = slices.DeleteFunc(slices.Clone(objects), func(o *objectRule) bool { return !o.movesMoney && o.param == nil })
	}
	for n := range x.tree.all() {
		for i, name := range n.args {
			isPointer := n.name == "json" || n.name == "json_raw"
			if n.name != "param" && (i > 0 || !isPointer && !slices.Contains([]string{"on", "is", "contains", "bit", "only", "count"}, n.name)) {
				break
			}
			if nearest, isWrong := r.findParam(name.text, isPointer, objects); isWrong && len(objects) > 0 {
				r.addf(at, "%.200s reads %.64q, which the params of its endpoints do not list; correct the name, or add it to params%s", n.source, name.text, spelling.Hint(nearest))
			}
		}
	}
}

// findParam looks for a parameter's name or JSON pointer in the objects. nearest is a similar name that one of them lists.
func (r *review) findParam(name string, isPointer bool, objects []*objectRule) (nearest string, isWrong bool) {
	path := strings.Split(name, "/")
	if isPointer {
		path = path[1:]
	}
	if len(path) == 0 || slices.ContainsFunc(r.signed, func(at place) bool { return at.name == name || at.name == "/"+name }) {
		return "", false
	}
	isPossible, listed := false, map[string]allowedParam{}
	for _, o := range objects {
		if isPointer {
			o = o.root
		}
		for ; o != nil; o = o.outer {
			found := o.at(path)
			if found != nil && found.param != nil || o.derived[name] != nil {
				return "", false
			}
			isPossible = isPossible || found != nil
			if parent := o.at(path[:len(path)-1]); parent != nil && parent.param != nil && parent.param.set != nil {
				maps.Copy(listed, parent.param.set.params)
			}
		}
	}
	nearest = spelling.Nearest(path[len(path)-1], slices.Sorted(maps.Keys(listed)))
	return nearest, !isPossible || len(nearest) > 4 // short names are all similar
}

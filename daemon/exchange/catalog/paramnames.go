package catalog

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"warder/daemon/core/authorization/spelling"
	"warder/daemon/exchange/allowlist"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/wire"
)

// This file compares the names that expressions read with the parameters that endpoints allow.

// objectRule says which parameters an object of a request can have. It is the counterpart of a [wire.Object].
type objectRule struct {
	param       *allowlist.Param // nil if only a wildcard allows the object, or the endpoint lists no parameters
	derived     map[string]*expr.Expression
	outer, root *objectRule
	movesMoney  bool
}

func requestRule(row *broker.Endpoint) *objectRule {
	o := &objectRule{param: row.Allowed, movesMoney: row.Class.MovesMoney()}
	o.root = o
	return o
}

// at returns the rule for the value at a path, or nil if no request can have that value.
func (o *objectRule) at(path []string) *objectRule {
	for _, name := range path {
		inner := &objectRule{outer: o, root: o.root, movesMoney: o.movesMoney}
		switch param := o.param; {
		case param == nil:
		case param.IsAny:
			inner.param = param
		case param.IsList && (name == "*" || strings.Trim(name, "0123456789") == ""):
			inner.param = &allowlist.Param{Set: param.Set}
		case param.Set == nil || param.IsList:
			return nil
		case name == "*":
			inner.param = &allowlist.Param{IsAny: true}
		default:
			member, isAllowed := param.Set.FindInForm(name)
			if _, isListed := param.Set.Params[name]; isListed || isAllowed && !param.Set.AllowsAny {
				inner.param = &member
			} else if !isAllowed && param.Set.Pair == "" {
				return nil
			}
		}
		o = inner
	}
	return o
}

func (r *review) addEndpoints(rows []broker.Endpoint, at string) {
	r.endpoints = append(r.endpoints, rows...)
	for i := range rows {
		if row := &rows[i]; !r.addObject(&row.Attributes, requestRule(row), true) {
			r.addf(at, "the params of %s have no %s, so the attributes %s read no order; correct the name, or add it to params",
				slices.Concat(row.RPCMethods, []string{row.Paths[0].String()})[0], strings.Join(row.Attributes.Path, "/"), row.Attributes.Name)
		}
	}
}

// addObject notes the objects that a set of attributes reads in another object. It reports whether a request can have them.
func (r *review) addObject(source *broker.AttributeSource, in *objectRule, seesOuter bool) bool {
	x, found := source.Expressions, in.at(source.Path)
	if x == nil || found == nil {
		return found != nil
	}
	object := *found
	if object.param != nil && object.param.IsList {
		object.param = &allowlist.Param{Set: object.param.Set}
	}
	if !seesOuter && len(source.Path) > 0 {
		object.outer = nil
	}
	if len(x.Derived) > 0 {
		object.derived = x.Derived
	}
	if r.visits++; r.visits > maxReviewedObjects {
		return true
	}
	r.objects[x] = append(r.objects[x], &object)
	walk(reflect.ValueOf(x), "", func(part any, at string) {
		switch part := part.(type) {
		case *expr.Expression:
			if readsAnswer := at == "cancelled: if" || at == "cancelled: row_id"; part.Source != "" && !readsAnswer {
				r.readers[part.Source] = append(r.readers[part.Source], &object)
			}
		case *broker.AttributeSource:
			if r.addObject(part, &object, false) && object.param != nil {
				r.foundParts[strings.Join(part.Path, "/")+" "+part.Name] = true
			}
		}
	})
	return true
}

// maxReviewedObjects bounds the work for a profile whose parts have many parts.
const maxReviewedObjects = 4096

// checkParamNames reports the parameters that an expression reads and that none of the objects can have. If one of them can have any
// parameter, it reports only a name that looks like a misspelling.
func (r *review) checkParamNames(x *expr.Expression, at string, objects []*objectRule) {
	if x.IsGuard && slices.ContainsFunc(objects, func(o *objectRule) bool { return o.movesMoney }) { // a cancellation with any parameter excuses nothing
		objects = slices.DeleteFunc(slices.Clone(objects), func(o *objectRule) bool { return !o.movesMoney && o.param == nil })
	}
	for n := range x.Tree.All() {
		for i, name := range n.Args {
			isPointer := n.Name == "json" || n.Name == "json_raw"
			if n.Name != "param" && (i > 0 || !isPointer && !slices.Contains([]string{"on", "is", "contains", "bit", "only", "count", "param_named"}, n.Name)) || !name.IsString {
				break
			}
			if nearest, isWrong := r.findParam(name.Text, isPointer, objects); isWrong && len(objects) > 0 {
				r.addf(at, "%.200s reads %.64q, which the params of its endpoints do not list; correct the name, or add it to params%s", n.Source, name.Text, spelling.Hint(nearest))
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
	if len(path) == 0 || slices.ContainsFunc(r.signed, func(at wire.Place) bool { return at.Name == name || at.Name == "/"+name }) {
		return "", false
	}
	isPossible, listed := false, map[string]allowlist.Param{}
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
			if parent := o.at(path[:len(path)-1]); parent != nil && parent.param != nil && parent.param.Set != nil {
				maps.Copy(listed, parent.param.Set.Params)
			}
		}
	}
	nearest = spelling.Nearest(path[len(path)-1], slices.Sorted(maps.Keys(listed)))
	return nearest, !isPossible || len(nearest) > 4 // short names are all similar
}

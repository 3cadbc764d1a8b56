// Package allowlist compiles a profile's lists of parameters, see [Sets], and refuses a request that has any other.
package allowlist

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/daemon/exchange/wire"
)

// Set lists the parameters that a request or an object may have. Warder refuses a request with any other parameter, because
// the broker might act on a parameter that policies cannot read.
type Set struct {
	Params    map[string]Param
	Exclusive [][]string // groups of parameters of which a request may have at most one
	// Pair names the form parameter that holds the trading pair. If its value is btc_idr, the form may also have the parameters btc and idr.
	Pair      string
	AllowsAny bool // any other parameter is allowed too, with any value
}

// Find returns the rule for the named parameter's value. ok is false if the parameter is not allowed.
func (s *Set) Find(name string) (param Param, ok bool) {
	param, ok = s.Params[name]
	if !ok && s.AllowsAny {
		return Param{IsAny: true}, true
	}
	return param, ok
}

// Param describes the value of a parameter: a plain value, an object, or a list of either.
type Param struct {
	Set         *Set // the members of the object or objects; nil for plain values
	IsList      bool
	ListOfLists bool // a list whose elements are lists of objects and plain values
	isInnerList bool // one of the elements of a ListOfLists
	IsAny       bool // any value
}

// Sets are the named parameter sets of a profile, with this syntax:
//
//	set  := word { " " word }
//	word := one { "|" one }     parameters of which a request may have at most one
//	      | "+" set             the parameters of a named set
//	      | "@" name            the parameters btc and idr, if the parameter with this name is btc_idr; only in forms
//	      | "*"                 any other parameter, with any value
//	one  := name                a plain value
//	      | name "[]"           a list of plain values
//	      | name "{" set "}"    an object with the parameters of a named set
//	      | name "{*}"          any value
//	      | name "[" set "]"    a list of such objects
//	      | name "[[" set "]]"  a list of lists, whose elements are such objects and plain values
//
// In a query or a form, objects and lists are JSON texts.
type Sets map[string]string

// MaxDepth is how deep named parameter sets can be nested.
const MaxDepth = 8

// CompileBody compiles the params of an endpoint: a set, or "[set]" if the body is a list of objects.
func (s Sets) CompileBody(definition string) (Param, error) {
	if name, ok := strings.CutPrefix(definition, "["); ok {
		set, err := s.compileNamed(strings.TrimSuffix(name, "]"), 0)
		return Param{IsList: true, Set: set}, err
	}
	set, err := s.compile(definition, 0)
	return Param{Set: set}, err
}

// compileNamed compiles the parameter set with this name. depth is the number of sets that it is nested in.
func (s Sets) compileNamed(name string, depth int) (*Set, error) {
	definition, ok := s[name]
	if !ok || depth > MaxDepth {
		return nil, fmt.Errorf("params: parameter set %q is undefined, or includes itself", name)
	}
	return s.compile(definition, depth+1)
}

// compile compiles the definition of a parameter set. depth is the number of sets that it is nested in.
func (s Sets) compile(definition string, depth int) (*Set, error) {
	out := &Set{Params: map[string]Param{}}
	for word := range strings.FieldsSeq(definition) {
		if word == "*" {
			out.AllowsAny = true
			continue
		}
		if name, ok := strings.CutPrefix(word, "+"); ok {
			set, err := s.compileNamed(name, depth)
			if err != nil {
				return nil, err
			}
			maps.Copy(out.Params, set.Params)
			out.Exclusive = append(out.Exclusive, set.Exclusive...)
			out.AllowsAny = out.AllowsAny || set.AllowsAny
			out.Pair = cmp.Or(out.Pair, set.Pair)
			continue
		}
		if name, ok := strings.CutPrefix(word, "@"); ok {
			out.Pair = name
			continue
		}
		var names []string
		for one := range strings.SplitSeq(word, "|") {
			name, param, err := s.compileParam(one, depth)
			if err != nil {
				return nil, err
			}
			out.Params[name] = param
			names = append(names, name)
		}
		if len(names) > 1 {
			out.Exclusive = append(out.Exclusive, names)
		}
	}
	return out, nil
}

// compileParam compiles the definition of one parameter, and returns its name too.
func (s Sets) compileParam(definition string, depth int) (string, Param, error) {
	at := strings.IndexAny(definition, "[{")
	if at < 0 {
		return definition, Param{}, nil
	}
	p, closing := Param{IsList: definition[at] == '['}, "}"
	if p.IsList {
		closing = "]"
	}
	set, closed := strings.CutSuffix(definition[at+1:], closing)
	if definition[at:] == "{*}" {
		return definition[:at], Param{IsAny: true}, nil
	}
	if p.IsList && strings.HasPrefix(set, "[") {
		p.ListOfLists, set = true, strings.Trim(set, "[]")
	}
	if at == 0 || !closed || set == "" && !p.IsList {
		return "", p, fmt.Errorf("params: cannot parse %q; write name, name[], name{set}, name[set] or name[[set]]", definition)
	}
	var err error
	if set != "" {
		p.Set, err = s.compileNamed(set, depth)
	}
	return definition[:at], p, err
}

// OwnSet replaces the parameter's set by a copy, and returns the copy.
func (a *Param) OwnSet() *Set {
	own := *a.Set
	own.Params, a.Set = maps.Clone(own.Params), &own
	return &own
}

// CheckQueryOrFormParam checks a parameter of a query or a form against the set of allowed parameters.
func (s *Set) CheckQueryOrFormParam(name string, list *wire.Params) error {
	want, ok := s.Params[name]
	if !ok {
		want, ok = s.FindInForm(name)
	}
	if !ok && !s.isCurrencyOfPair(name, list) {
		return unknownInForm(name)
	}
	if want.IsAny || want.Set == nil && !want.IsList {
		return nil
	}
	written, _ := list.Get(name)
	if want.Set == nil && (list.Repeats(name) || !strings.ContainsAny(written, "[{")) { // a parameter for each element, also if there is only one
		return nil
	}
	x, err := wire.ParseJSON([]byte(written))
	if err != nil {
		return fmt.Errorf("the parameter %s: %w", name, err)
	}
	return insideParam(name, want.CheckJSON(x, nil))
}

// isCurrencyOfPair reports whether a parameter is named after one of the currencies in the request's trading pair, such as btc in btc_idr.
func (s *Set) isCurrencyOfPair(name string, list *wire.Params) bool {
	pair, _ := list.Get(s.Pair)
	return s.Pair != "" && slices.Contains(strings.Split(pair, "_"), name)
}

// FindInForm is like find for a name such as a[b][0]. This is how a form writes the first element of the list b in the object a.
func (s *Set) FindInForm(name string) (param Param, ok bool) {
	name, rest, isInside := strings.Cut(name, "[")
	param, ok = s.Find(name)
	for ok && isInside && !param.IsAny {
		var isClosed bool
		name, rest, isClosed = strings.Cut(rest, "]")
		rest, isInside = strings.CutPrefix(rest, "[")
		switch {
		case !isClosed || !isInside && rest != "": // some servers read a[b]c as a[b], but attributes do not
			ok = false
		case param.IsList && param.Set == nil && strings.Trim(name, "0123456789") == "":
			param = Param{}
		case !param.IsList && param.Set != nil:
			param, ok = param.Set.Find(name)
		default:
			ok = false
		}
	}
	return param, ok
}

// CheckExclusive refuses two parameters that exclude each other. has reports whether the request has a value for a parameter. Some clients send
// all parameters, most of them empty.
func (s *Set) CheckExclusive(has func(name string) bool) error {
	for _, names := range s.Exclusive {
		given := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !has(name) })
		if len(given) > 1 {
			return wire.Malformedf("only one of the parameters %s is allowed", strings.Join(given, " and "))
		}
	}
	return nil
}

// IsScalarList reports whether a parameter is a list of plain values. A query or a form may write such a list by repeating the
// parameter.
func (p *Param) IsScalarList(name string) bool {
	return p != nil && p.Set.Params[name].IsList && p.Set.Params[name].Set == nil
}

// CheckJSON checks every value of a JSON text against the allowed parameters.
func (p Param) CheckJSON(x *wire.JSON, signed []wire.Place) error {
	allowed := make([]Param, len(x.Nodes)) // what is allowed for each value; an object or list comes before its contents
	for i, node := range x.Nodes {
		want, err := p, error(nil)
		if i > 0 {
			want, err = allowed[node.Parent].ruleForMember(x, i, signed)
		}
		if err != nil {
			return err
		}
		allowed[i] = want
		if want.IsAny || x.IsNull(i) {
			continue
		}
		hasRightType := node.Kind <= wire.JSONString
		if want.IsList {
			hasRightType = node.Kind == wire.JSONArray
		} else if want.Set != nil {
			hasRightType = node.Kind == wire.JSONObject
		}
		if !hasRightType {
			return wire.Malformedf("the value at %s has the wrong type: see the exchange's profile for the expected type (plain, object or list)", wire.NameForError(node.Pointer))
		}
		if node.Kind != wire.JSONObject {
			continue
		}
		if err := want.Set.CheckExclusive(func(name string) bool {
			found := x.Find(i, []string{name})
			return len(found) == 1 && !x.IsNull(found[0]) && x.Raw(found[0]) != `""`
		}); err != nil {
			return err
		}
	}
	return nil
}

// ruleForMember returns the rule for JSON node i. p is the rule for the enclosing object or list.
func (p Param) ruleForMember(x *wire.JSON, i int, signed []wire.Place) (Param, error) {
	node := x.Nodes[i]
	isElement := x.Nodes[node.Parent].Kind == wire.JSONArray
	switch {
	case p.IsAny:
		return p, nil
	case isElement && p.ListOfLists:
		return Param{IsList: true, Set: p.Set, isInnerList: true}, nil
	case isElement && p.isInnerList && node.Kind != wire.JSONObject:
		return Param{}, nil
	case isElement:
		return Param{Set: p.Set}, nil
	case slices.Contains(signed, wire.Place{Kind: wire.InJSON, Name: node.Pointer}):
		return Param{}, nil
	}
	allowed, ok := p.Set.Find(node.Name)
	if !ok {
		return allowed, unknownInJSON(x, i)
	}
	return allowed, nil
}

// UnknownError is the refusal of a parameter that the profile does not list.
type UnknownError struct {
	error
	Path     []string // the enclosing objects, and the parameter's name
	IsList   bool
	IsObject bool
}

func (e *UnknownError) Unwrap() error { return e.error }

// paramNotAllowedError returns the error for a parameter that the profile does not list.
func paramNotAllowedError(name string) error {
	return wire.Malformedf("the parameter %s is not allowed: the exchange's profile does not list it for this endpoint", wire.NameForError(name))
}

// unknownInForm returns the error for a parameter of a query or form, such as a[b][].
func unknownInForm(name string) error {
	path := strings.FieldsFunc(name, func(r rune) bool { return r == '[' || r == ']' })
	isList := strings.HasSuffix(name, "[]")
	if last := len(path) - 1; last > 0 && strings.Trim(path[last], "0123456789") == "" {
		path, isList = path[:last], true
	}
	return &UnknownError{error: paramNotAllowedError(name), Path: path, IsList: isList}
}

// unknownInJSON returns the error for the member at node i.
func unknownInJSON(x *wire.JSON, i int) error {
	node := x.Nodes[i]
	e := &UnknownError{error: paramNotAllowedError(node.Name), IsList: node.Kind == wire.JSONArray, IsObject: node.Kind == wire.JSONObject}
	for ; node.Parent >= 0; node = x.Nodes[node.Parent] {
		if x.Nodes[node.Parent].Kind == wire.JSONObject {
			e.Path = slices.Insert(e.Path, 0, node.Name)
		}
	}
	return e
}

// insideParam adds the parameter whose value is the JSON text with the error.
func insideParam(name string, err error) error {
	if unknown, ok := errors.AsType[*UnknownError](err); ok {
		unknown.Path = slices.Insert(unknown.Path, 0, name)
	}
	return err
}

package broker

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// paramSet lists the parameters that a request or an object may have. Warder refuses a request with any other parameter, because
// the broker might act on a parameter that policies cannot read.
type paramSet struct {
	params    map[string]allowedParam
	exclusive [][]string // groups of parameters of which a request may have at most one
	// pair names the form parameter that holds the trading pair. If its value is btc_idr, the form may also have the parameters btc and idr.
	pair      string
	allowsAny bool // any other parameter is allowed too, with any value
}

// find returns the rule for the named parameter's value. ok is false if the parameter is not allowed.
func (s *paramSet) find(name string) (param allowedParam, ok bool) {
	param, ok = s.params[name]
	if !ok && s.allowsAny {
		return allowedParam{isAny: true}, true
	}
	return param, ok
}

// allowedParam describes the value of a parameter: a plain value, an object, or a list of either.
type allowedParam struct {
	set         *paramSet // the members of the object or objects; nil for plain values
	isList      bool
	listOfLists bool // a list whose elements are lists of objects and plain values
	isInnerList bool // one of the elements of a listOfLists
	isAny       bool // any value
}

// paramSets are the named parameter sets of a profile, with this syntax:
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
type paramSets map[string]string

// maxSetDepth is how deep named parameter sets can be nested.
const maxSetDepth = 8

// compileBody compiles the params of an endpoint: a set, or "[set]" if the body is a list of objects.
func (s paramSets) compileBody(definition string) (allowedParam, error) {
	if name, ok := strings.CutPrefix(definition, "["); ok {
		set, err := s.compileNamed(strings.TrimSuffix(name, "]"), 0)
		return allowedParam{isList: true, set: set}, err
	}
	set, err := s.compile(definition, 0)
	return allowedParam{set: set}, err
}

// compileNamed compiles the parameter set with this name. depth is the number of sets that it is nested in.
func (s paramSets) compileNamed(name string, depth int) (*paramSet, error) {
	definition, ok := s[name]
	if !ok || depth > maxSetDepth {
		return nil, fmt.Errorf("params: parameter set %q is undefined, or includes itself", name)
	}
	return s.compile(definition, depth+1)
}

// compile compiles the definition of a parameter set. depth is the number of sets that it is nested in.
func (s paramSets) compile(definition string, depth int) (*paramSet, error) {
	out := &paramSet{params: map[string]allowedParam{}}
	for word := range strings.FieldsSeq(definition) {
		if word == "*" {
			out.allowsAny = true
			continue
		}
		if name, ok := strings.CutPrefix(word, "+"); ok {
			set, err := s.compileNamed(name, depth)
			if err != nil {
				return nil, err
			}
			maps.Copy(out.params, set.params)
			out.exclusive = append(out.exclusive, set.exclusive...)
			out.allowsAny = out.allowsAny || set.allowsAny
			out.pair = cmp.Or(out.pair, set.pair)
			continue
		}
		if name, ok := strings.CutPrefix(word, "@"); ok {
			out.pair = name
			continue
		}
		var names []string
		for one := range strings.SplitSeq(word, "|") {
			name, param, err := s.compileParam(one, depth)
			if err != nil {
				return nil, err
			}
			out.params[name] = param
			names = append(names, name)
		}
		if len(names) > 1 {
			out.exclusive = append(out.exclusive, names)
		}
	}
	return out, nil
}

// compileParam compiles the definition of one parameter, and returns its name too.
func (s paramSets) compileParam(definition string, depth int) (string, allowedParam, error) {
	at := strings.IndexAny(definition, "[{")
	if at < 0 {
		return definition, allowedParam{}, nil
	}
	p, closing := allowedParam{isList: definition[at] == '['}, "}"
	if p.isList {
		closing = "]"
	}
	set, closed := strings.CutSuffix(definition[at+1:], closing)
	if definition[at:] == "{*}" {
		return definition[:at], allowedParam{isAny: true}, nil
	}
	if p.isList && strings.HasPrefix(set, "[") {
		p.listOfLists, set = true, strings.Trim(set, "[]")
	}
	if at == 0 || !closed || set == "" && !p.isList {
		return "", p, fmt.Errorf("params: cannot parse %q; write name, name[], name{set}, name[set] or name[[set]]", definition)
	}
	var err error
	if set != "" {
		p.set, err = s.compileNamed(set, depth)
	}
	return definition[:at], p, err
}

// ownSet replaces the parameter's set by a copy, and returns the copy.
func (a *allowedParam) ownSet() *paramSet {
	own := *a.set
	own.params, a.set = maps.Clone(own.params), &own
	return &own
}

// checkQueryOrFormParam checks a parameter of a query or a form against the set of allowed parameters.
func (s *paramSet) checkQueryOrFormParam(name string, list *paramList) error {
	want, ok := s.params[name]
	if !ok {
		want, ok = s.findInForm(name)
	}
	if !ok && !s.isCurrencyOfPair(name, list) {
		return unknownInForm(name)
	}
	if want.isAny || want.set == nil && (!want.isList || list.repeats(name)) {
		return nil
	}
	written, _ := list.get(name)
	x, err := indexJSON([]byte(written))
	if err != nil {
		return fmt.Errorf("the parameter %s: %w", name, err)
	}
	return insideParam(name, want.checkJSON(x, nil))
}

// isCurrencyOfPair reports whether a parameter is named after one of the currencies in the request's trading pair, such as btc in btc_idr.
func (s *paramSet) isCurrencyOfPair(name string, list *paramList) bool {
	pair, _ := list.get(s.pair)
	return s.pair != "" && slices.Contains(strings.Split(pair, "_"), name)
}

// findInForm is like find for a name such as a[b][0]. This is how a form writes the first element of the list b in the object a.
func (s *paramSet) findInForm(name string) (param allowedParam, ok bool) {
	name, rest, isInside := strings.Cut(name, "[")
	param, ok = s.find(name)
	for ok && isInside && !param.isAny {
		var isClosed bool
		name, rest, isClosed = strings.Cut(rest, "]")
		rest, isInside = strings.CutPrefix(rest, "[")
		switch {
		case !isClosed || !isInside && rest != "": // some servers read a[b]c as a[b], but attributes do not
			ok = false
		case param.isList && param.set == nil && strings.Trim(name, "0123456789") == "":
			param = allowedParam{}
		case !param.isList && param.set != nil:
			param, ok = param.set.find(name)
		default:
			ok = false
		}
	}
	return param, ok
}

// checkExclusive refuses two parameters that exclude each other. has reports whether the request has a value for a parameter. Some clients send
// all parameters, most of them empty.
func (s *paramSet) checkExclusive(has func(name string) bool) error {
	for _, names := range s.exclusive {
		given := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !has(name) })
		if len(given) > 1 {
			return malformed("only one of the parameters %s is allowed", strings.Join(given, " and "))
		}
	}
	return nil
}

// isScalarList reports whether a parameter is a list of plain values. A query or a form may write such a list by repeating the
// parameter.
func (p *allowedParam) isScalarList(name string) bool {
	return p != nil && p.set.params[name].isList && p.set.params[name].set == nil
}

// checkJSON checks every value of a JSON text against the allowed parameters.
func (p allowedParam) checkJSON(x *jsonIndex, signed []place) error {
	allowed := make([]allowedParam, len(x.nodes)) // what is allowed for each value; an object or list comes before its contents
	for i, node := range x.nodes {
		want, err := p, error(nil)
		if i > 0 {
			want, err = allowed[node.parent].ruleForMember(x, i, signed)
		}
		if err != nil {
			return err
		}
		allowed[i] = want
		if want.isAny || x.isNull(i) {
			continue
		}
		hasRightType := node.kind <= jsonString
		if want.isList {
			hasRightType = node.kind == jsonArray
		} else if want.set != nil {
			hasRightType = node.kind == jsonObject
		}
		if !hasRightType {
			return malformed("the value at %s has the wrong type: see the exchange's profile for the expected type (plain, object or list)", nameForError(node.pointer))
		}
		if node.kind != jsonObject {
			continue
		}
		if err := want.set.checkExclusive(func(name string) bool {
			found := x.find(i, []string{name})
			return len(found) == 1 && !x.isNull(found[0]) && x.raw(found[0]) != `""`
		}); err != nil {
			return err
		}
	}
	return nil
}

// ruleForMember returns the rule for JSON node i. p is the rule for the enclosing object or list.
func (p allowedParam) ruleForMember(x *jsonIndex, i int, signed []place) (allowedParam, error) {
	node := x.nodes[i]
	isElement := x.nodes[node.parent].kind == jsonArray
	switch {
	case p.isAny:
		return p, nil
	case isElement && p.listOfLists:
		return allowedParam{isList: true, set: p.set, isInnerList: true}, nil
	case isElement && p.isInnerList && node.kind != jsonObject:
		return allowedParam{}, nil
	case isElement:
		return allowedParam{set: p.set}, nil
	case slices.Contains(signed, place{placeJSON, node.pointer}):
		return allowedParam{}, nil
	}
	allowed, ok := p.set.find(node.name)
	if !ok {
		return allowed, unknownInJSON(x, i)
	}
	return allowed, nil
}

// This file writes the addition that would allow a refused request. An administrator will paste it, so it repeats only harmless
// characters of the request, and quotes them.

// unknownParamError is the refusal of a parameter that the profile does not list.
type unknownParamError struct {
	error
	path     []string // the enclosing objects, and the parameter's name
	isList   bool
	isObject bool
}

func (e *unknownParamError) Unwrap() error { return e.error }

// paramNotAllowedError returns the error for a parameter that the profile does not list.
func paramNotAllowedError(name string) error {
	return malformed("the parameter %s is not allowed: the exchange's profile does not list it for this endpoint", nameForError(name))
}

// unknownInForm returns the error for a parameter of a query or form, such as a[b][].
func unknownInForm(name string) error {
	path := strings.FieldsFunc(name, func(r rune) bool { return r == '[' || r == ']' })
	isList := strings.HasSuffix(name, "[]")
	if last := len(path) - 1; last > 0 && strings.Trim(path[last], "0123456789") == "" {
		path, isList = path[:last], true
	}
	return &unknownParamError{error: paramNotAllowedError(name), path: path, isList: isList}
}

// unknownInJSON returns the error for the member at node i.
func unknownInJSON(x *jsonIndex, i int) error {
	node := x.nodes[i]
	e := &unknownParamError{error: paramNotAllowedError(node.name), isList: node.kind == jsonArray, isObject: node.kind == jsonObject}
	for ; node.parent >= 0; node = x.nodes[node.parent] {
		if x.nodes[node.parent].kind == jsonObject {
			e.path = slices.Insert(e.path, 0, node.name)
		}
	}
	return e
}

// insideParam adds the parameter whose value is the JSON text with the error.
func insideParam(name string, err error) error {
	if unknown, ok := errors.AsType[*unknownParamError](err); ok {
		unknown.path = slices.Insert(unknown.path, 0, name)
	}
	return err
}

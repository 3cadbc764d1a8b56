package catalog

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"warder/daemon/core/spelling"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/allowlist"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Mistakes returns the rules of the profile that do less than they seem to: guards that an absent value turns off, and names that refer to
// nothing. They do not keep a profile from loading, because earlier releases have stored such profiles. [Registry.CheckFile] refuses them.
func Mistakes(p *broker.Profile) []string {
	r := &review{profile: p, objects: map[*broker.Attributes][]*objectRule{}, readers: map[string][]*objectRule{}, foundParts: map[string]bool{}}
	r.addEndpoints(p.Endpoints, "endpoints")
	for i := range p.Sockets {
		r.addEndpoints(p.Sockets[i].Profile.Endpoints, fmt.Sprintf("sockets %d: messages", i+1))
		for _, rule := range p.Sockets[i].Incoming.Remember {
			r.remembered = slices.AppendSeq(r.remembered, maps.Keys(rule.Values))
		}
	}
	for i := range p.FIX {
		r.addEndpoints(p.FIX[i].Profile.Endpoints, fmt.Sprintf("fix %d: messages", i+1))
	}
	walk(reflect.ValueOf(p), "", func(part any, _ string) {
		if s, isScheme := part.(*broker.Scheme); isScheme {
			for _, a := range slices.Concat(s.Insert, s.Place) {
				r.signed = append(r.signed, a.At)
			}
			r.signed = append(r.signed, s.Strip...)
		}
	})
	if r.visits > maxReviewedObjects {
		return []string{fmt.Sprintf("attributes: the endpoints have more than %d orders and parts together, so Warder cannot check them; remove some", maxReviewedObjects)}
	}
	walk(reflect.ValueOf(p), "", r.check)
	return r.mistakes
}

// review holds what the names in a profile can refer to.
type review struct {
	profile    *broker.Profile
	endpoints  []broker.Endpoint // also those of sockets and FIX
	remembered []string
	signed     []wire.Place
	objects    map[*broker.Attributes][]*objectRule // the objects that each set of attributes reads
	// readers has the same by the text of each expression. Sets share expressions through YAML anchors, and a name need not occur in all of them.
	readers    map[string][]*objectRule
	foundParts map[string]bool // the parts and groups that some request can have
	visits     int
	mistakes   []string
}

func (r *review) addf(at, format string, args ...any) {
	if mistake := fmt.Sprintf("%.600s", at+": "+fmt.Sprintf(format, args...)); !slices.Contains(r.mistakes, mistake) && len(r.mistakes) < 20 {
		r.mistakes = append(r.mistakes, mistake)
	}
}

// walk calls visit with a pointer to each struct in a profile, and with the keys that lead to it.
func walk(v reflect.Value, at string, visit func(part any, at string)) {
	below := func(key string) string { return strings.TrimPrefix(at+": "+key, ": ") }
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Slice:
		for i := range v.Len() {
			walk(v.Index(i), fmt.Sprint(at, " ", i+1), visit)
		}
	case reflect.Map:
		for _, key := range slices.SortedFunc(v.Seq(), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) }) {
			walk(v.MapIndex(key), below(key.String()), visit)
		}
	case reflect.Struct:
		if v.CanAddr() && v.CanInterface() {
			visit(v.Addr().Interface(), at)
		}
		for field, value := range v.Fields() {
			if key := field.Tag.Get("yaml"); key != "" && key != "-" && !field.Anonymous {
				walk(value, below(key), visit)
			}
		}
	}
}

// check checks one part of the profile.
func (r *review) check(part any, at string) {
	switch part := part.(type) {
	case *broker.Profile:
		r.checkNames("no_exits", "kind of market", asTexts(part.NoExits), asTexts(trade.MarketKinds()))
		if err := syntax.CheckJSONPointers(part.OrderID); err != nil {
			r.addf("order_id", "%v; begin it with a slash", err)
		}
	case *expr.Expression:
		r.checkExpression(part, at)
	case *broker.Attributes:
		r.checkAttributes(part, at)
	case *accountspec.Query:
		r.checkModes(at+": in_mode", part.InMode)
	case *broker.RateLimit:
		r.checkMatch(&part.Match, at)
	case *broker.Scheme:
		r.checkScheme(part, at)
	}
}

func asTexts[T ~string](values []T) (texts []string) {
	for _, v := range values {
		texts = append(texts, string(v))
	}
	return texts
}

// checkNames reports each name that is neither empty nor known.
func (r *review) checkNames(at, what string, names, known []string) {
	for _, name := range names {
		if name != "" && !slices.Contains(known, name) {
			r.addf(at, "there is no %s %.64q; use one of: %s", what, name, strings.Join(slices.Compact(slices.Sorted(slices.Values(known))), ", "))
		}
	}
}

func (r *review) checkModes(at string, names ...string) {
	var known []string
	for i := range r.profile.Account.Modes {
		modes, isComplete := r.profile.Account.Modes[i].Mode.PossibleTexts()
		if known = append(known, modes...); !isComplete {
			return
		}
	}
	known = slices.DeleteFunc(known, func(mode string) bool { return mode == "" })
	for _, list := range names {
		r.checkNames(at, "mode in account.modes named", strings.Split(list, ","), known)
	}
}

// checkMatch reports the paths and methods that select no request.
func (r *review) checkMatch(m *broker.Match, at string) {
	r.checkPaths(at, m.Paths...)
	var known []string
	for i := range r.endpoints {
		if row := &r.endpoints[i]; len(row.RPCMethods) > 0 {
			known = append(known, row.RPCMethods...)
		} else if hasOverlap(m.Paths, row.Paths) {
			return
		}
	}
	r.checkNames(at, "endpoint with the RPC method", m.RPCMethods, known)
}

// hasOverlap reports whether some path could match a pattern of each list.
func hasOverlap(a, b []wire.PathPattern) bool {
	return slices.ContainsFunc(a, func(path wire.PathPattern) bool { return slices.ContainsFunc(b, path.Overlaps) })
}

func (r *review) checkPaths(at string, paths ...wire.PathPattern) {
	if len(paths) > 0 && !slices.ContainsFunc(r.endpoints, func(row broker.Endpoint) bool { return hasOverlap(paths, row.Paths) }) {
		r.addf(at, "no endpoint has the path %s; correct it, or add the endpoint", paths[0])
	}
}

func (r *review) checkExpression(x *expr.Expression, at string) {
	if x.Evaluate == nil {
		return
	}
	if x.IsGuard {
		if read := x.Tree.DisablingRead(); read != "" {
			r.addf(at, "the whole expression is false or empty while %.200s is absent, so it does not apply; write opt(%.200[1]s) to read it as empty, or use is or on", read)
		}
	}
	for n := range x.Tree.All() {
		if n.Name == "recall" {
			r.checkNames(at, "value in incoming.remember named", []string{n.Args[1].Text}, r.remembered)
		}
		for _, arg := range n.Args {
			compared := n.ComparedWith(arg)
			switch arg.Name {
			case "method":
				r.checkNames(at, "method", compared, strings.Fields("GET POST PUT PATCH DELETE WS FIX"))
			case "host":
				r.checkNames(at, "host", compared, r.profile.Hosts)
			case "path":
				for _, path := range compared {
					r.checkPaths(at, strings.Split(strings.TrimPrefix(path, "/"), "/"))
				}
			}
		}
	}
}

func (r *review) checkScheme(s *broker.Scheme, at string) {
	r.checkMatch(&s.Match, at+": match")
	var requests []*objectRule
	for i := range r.endpoints {
		requests = append(requests, requestRule(&r.endpoints[i]))
	}
	walk(reflect.ValueOf(s), at, func(part any, at string) {
		x, isExpression := part.(*expr.Expression)
		if !isExpression {
			return
		}
		r.checkParamNames(x, at, requests)
		for n := range x.Tree.All() {
			if from := new(wire.Place); n.Name == "stripped" && from.UnmarshalText([]byte(n.Args[0].Text)) == nil && !slices.Contains(s.Strip, *from) {
				r.addf(at, "%s is always absent; add the place to strip", n.Source)
			}
		}
	})
}

func (r *review) checkAttributes(x *broker.Attributes, at string) {
	texts := func(x *expr.Expression) []string { texts, _ := x.PossibleTexts(); return texts }
	r.checkNames(at+": market", "market", texts(&x.Market), slices.Collect(maps.Keys(r.profile.Markets)))
	r.checkNames(at+": kind", "kind of market", texts(&x.Kind), asTexts(trade.MarketKinds()))
	r.checkNames(at+": margin_mode", "margin mode", strings.Fields(strings.ToLower(strings.Join(texts(&x.MarginMode), " "))), []string{"cross", "isolated", "unknown"})
	r.checkModes(at+": reduces_in_mode", texts(&x.ReducesInMode)...)
	r.checkModes(at+": exits_in_mode", texts(&x.ExitsInMode)...)
	if len(x.Refuse) > 0 && len(r.readers[x.Refuse[0].If.Source]) == 0 {
		r.addf(at+": refuse", "no endpoint uses these attributes, so they refuse nothing; name them in the attributes of an endpoint")
	}
	walk(reflect.ValueOf(x), at, func(part any, at string) {
		switch part := part.(type) {
		case *expr.Expression:
			r.checkParamNames(part, at, r.readers[part.Source])
		case *broker.AttributeSource:
			if slices.ContainsFunc(r.objects[x], func(o *objectRule) bool { return o.param != nil }) && !r.foundParts[strings.Join(part.Path, "/")+" "+part.Name] {
				r.addf(at, "no endpoint with these attributes has the object %s; correct the name, or add it to params", strings.Join(part.Path, "/"))
			}
		}
	})
}

// The rest of this file compares the names that expressions read with the parameters that endpoints allow.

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
	walk(reflect.ValueOf(x), "", func(part any, _ string) {
		switch part := part.(type) {
		case *expr.Expression:
			if part.Source != "" {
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
			if n.Name != "param" && (i > 0 || !isPointer && !slices.Contains([]string{"on", "is", "contains", "bit", "only", "count"}, n.Name)) {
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

package catalog

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/internal/slicesx"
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
		kinds := slicesx.Strings(trade.MarketKinds())
		r.checkNames("no_exits", "kind of market", slicesx.Strings(part.NoExits), kinds)
		r.checkNames("entry_forms", "kind of market", slicesx.Strings(slices.Sorted(maps.Keys(part.EntryForms))), kinds)
		if err := syntax.CheckJSONPointers(part.OrderID); err != nil {
			r.addf("order_id", "%v; begin it with a slash", err)
		}
	case *expr.Expression:
		r.checkExpression(part, at)
	case *broker.Attributes:
		r.checkAttributes(part, at)
	case *accountspec.Spec:
		r.checkModes(at+": hedge_modes", part.HedgeModes...)
	case *accountspec.Query:
		r.checkModes(at+": in_mode", part.InMode)
	case *broker.RateLimit:
		r.checkMatch(&part.Match, at)
	case *broker.Scheme:
		r.checkScheme(part, at)
	}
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

func (r *review) checkPathPrefix(at, prefix string) {
	var paths []wire.PathPattern
	if rest, isAbsolute := strings.CutPrefix(prefix, "/"); isAbsolute {
		paths = []wire.PathPattern{strings.Split(rest, "/"), strings.Split(rest+"*", "/"), strings.Split(rest+"/**", "/"), strings.Split(rest+"*/**", "/")}
	}
	if !slices.ContainsFunc(r.endpoints, func(row broker.Endpoint) bool { return hasOverlap(paths, row.Paths) }) {
		r.addf(at, "no endpoint has a path that starts with %.200s; correct it, or add the endpoint", prefix)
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
		if n.Name == "recall" || n.Name == "recall_each" {
			r.checkNames(at, "value in incoming.remember named", []string{n.Args[1].Text}, r.remembered)
		}
		if n.Name == "starts_with" && n.Args[0].Name == "path" && n.Args[1].IsString {
			r.checkPathPrefix(at, n.Args[1].Text)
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
	r.checkNames(at+": kind", "kind of market", texts(&x.Kind), slicesx.Strings(trade.MarketKinds()))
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

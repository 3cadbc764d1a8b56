package broker

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/allowlist"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/internal/slicesx"
)

// Match selects the requests that a scheme or an endpoint applies to. An empty list matches every request.
type Match struct {
	Methods    []string           `yaml:"methods"`
	Hosts      []string           `yaml:"hosts"`
	Paths      []wire.PathPattern `yaml:"paths"`
	Content    []wire.BodyKind    `yaml:"content"`
	RPCMethods []string           `yaml:"rpc_methods"` // names of RPC methods in the body, see Profile.RPCMethod
	Headers    []string           `yaml:"headers"`     // the request must have all of these
	Has        []wire.Place       `yaml:"has"`         // the request must have a value at each of these places
}

// check returns an error if the conditions do not fit the profile, for example because of an unknown host.
func (m *Match) check(p *Profile) error {
	for _, method := range m.Methods {
		if (&wire.Parsed{}).SetMethod(method) != nil {
			return fmt.Errorf("unknown method %q", method)
		}
	}
	for _, host := range m.Hosts {
		if !slices.Contains(p.Hosts, host) {
			return fmt.Errorf("the profile's hosts do not include %q", host)
		}
	}
	for _, c := range m.Content {
		if c != wire.ContentNone && c != wire.ContentForm && c != wire.ContentJSON && c != wire.ContentOther {
			return fmt.Errorf("unknown content %q; use none, form, json or other", c)
		}
	}
	if len(m.RPCMethods) > 0 && p.RPCMethod == "" {
		return fmt.Errorf("rpc_methods requires the profile's rpc_method, a JSON pointer or the name of a form's parameter")
	}
	return nil
}

// Matches reports whether the request meets all conditions.
func (m *Match) Matches(p *Profile, r *wire.Parsed) bool {
	return syntax.EmptyOrContains(m.Methods, r.Method) && syntax.EmptyOrContains(m.Hosts, p.listedHost(r.Host)) && syntax.EmptyOrContains(m.Content, r.Content) &&
		(len(m.Paths) == 0 || slices.ContainsFunc(m.Paths, func(pattern wire.PathPattern) bool { return pattern.Matches(r.Segments) })) &&
		(len(m.RPCMethods) == 0 || slices.Contains(m.RPCMethods, r.RPCMethod(p.RPCMethod))) &&
		!slices.ContainsFunc(m.Has, func(at wire.Place) bool { return !r.Has(at) }) &&
		!slices.ContainsFunc(m.Headers, func(name string) bool { return r.Header.Get(name) == "" })
}

// Endpoint is one row of a profile's endpoint table.
type Endpoint struct {
	Match      `yaml:",inline"`
	plainPaths []wire.PathPattern // the paths as wire.NormalizePath returns them
	isAdded    bool               // the row comes from an addition
	isNarrowed bool               // an addition has copied the row for one endpoint, and has added parameters
	Class      Class              `yaml:"class"`
	// Effect says what a request of the class trade does. With Increases, an order's attributes can prove that it only reduces.
	Effect trade.Effect `yaml:"effect"`
	// Scope is set if a request can act on more than the bot's own orders and positions.
	Scope Scope `yaml:"scope"`
	// SetsTimer means that a request can arm, change or stop a cancel-all timer. Under a dead-man switch, bots may not send it.
	SetsTimer bool `yaml:"sets_timer"`
	// OnlyReads marks a request of the class keymgmt that only lists API keys. The node may then send it on its own authority.
	OnlyReads bool `yaml:"only_reads"`
	// Value says how the orders of an endpoint with the effect Increases are valued.
	Value valuation `yaml:"value"`
	// Attributes says what policies see of the request, besides its broker, class, host and method.
	Attributes AttributeSource `yaml:"attributes"`

	// Params lists the parameters that a request may have. "" allows none. Without Params, all are allowed. Endpoints that move
	// money must have it.
	Params  *string          `yaml:"params"`
	Allowed *allowlist.Param `yaml:"-"` // compiled from Params
	// MatchParams says what happens to a request with a parameter that is not in Params. If MatchParams is set, later rows can match the
	// request. Otherwise it is refused.
	MatchParams bool `yaml:"match_params"`
	// QueryRepeatsBody allows the query to repeat parameters of the JSON body, with the same values.
	QueryRepeatsBody bool `yaml:"query_repeats_body"`
	// QueryParams names the parameters that may appear in the URL's query even if the request has a body.
	QueryParams []string `yaml:"query_params"`
	// StandIns points to the tokens in the response to a request of the class token. The bot gets stand-ins for them.
	// "/data/url?otp" is a parameter of the URL at /data/url. Its stand-in works only with that URL's path.
	StandIns []string `yaml:"stand_ins"`
	// NotCovered lists the request parts that are unsigned at this endpoint, although the signing scheme covers them elsewhere.
	NotCovered RequestParts `yaml:"signature_does_not_cover"`
}

// compile checks the row, and looks up the attributes and parameters that it refers to.
func (row *Endpoint) compile(p *Profile) error {
	if err := row.Match.check(p); err != nil {
		return err
	}
	if !row.Class.valid() || len(row.Paths) == 0 || len(row.Methods) == 0 {
		return fmt.Errorf("an endpoint needs methods, paths and a valid class: read, trade, cancel, transfer, withdraw, keymgmt or token")
	}
	if len(row.StandIns) > 0 && (row.Class != ClassToken || syntax.CheckJSONPointers(row.StandIns) != nil) {
		return fmt.Errorf("stand_ins needs the class token, and JSON pointers")
	}
	for _, path := range row.Paths {
		row.plainPaths = append(row.plainPaths, wire.NormalizePath(path))
	}
	if err := row.Attributes.resolve(p); err != nil {
		return err
	}
	if err := row.compileParams(p); err != nil {
		return err
	}
	if err := row.compileEffect(); err != nil {
		return err
	}
	return row.checkScope()
}

func (row *Endpoint) compileParams(p *Profile) error {
	if row.Params == nil {
		if row.Class.MovesMoney() {
			return fmt.Errorf("params is required for the class %s; list every parameter that a request may have", row.Class)
		}
		if len(row.RPCMethods) > 0 && !strings.HasPrefix(p.RPCMethod, "/") {
			return fmt.Errorf("params is required for RPC methods in a form, because some servers read other names, such as \" method\", as the method too")
		}
		return nil
	}
	params, err := p.Params.CompileBody(*row.Params)
	row.Allowed = &params
	return err
}

// classify returns the first row of the endpoint table that matches the request. It refuses a request that the broker could mistake for a request of
// another class.
func (p *Profile) classify(r *wire.Parsed) (*Endpoint, error) {
	row := p.findEndpoint(r)
	if path := r.PathWithUnescapedSlashes(); path != r.Path {
		other := *r
		other.Segments = strings.Split(path[1:], "/")
		if p.findEndpoint(&other) != row { // the two readings of the path must not be different requests
			row = nil
		}
	}
	if row != nil && !p.hasSimilarEndpoint(r, row) && (!row.isAdded || p.checkNoOverlap(p.rowOf(r)) == nil) {
		return row, nil
	}
	if r.OtherReason != nil {
		return nil, r.OtherReason
	}
	return nil, fmt.Errorf("%w: %s %s%s", ErrUnclassified, r.Method, r.Host, r.Path)
}

// hasSimilarEndpoint reports whether the request's path nearly matches a row before found that has another class, a scope, or sets a timer.
// For example, /trade/Replace narrowly misses the row /trade/replace and falls through to /trade/*.
func (p *Profile) hasSimilarEndpoint(r *wire.Parsed, found *Endpoint) bool {
	plain := wire.NormalizePath(r.Segments)
	for i := range p.Endpoints {
		row := &p.Endpoints[i]
		if row == found {
			break
		}
		isAlike := row.Class == found.Class && !row.SetsTimer && row.Scope == ""
		if isAlike || !syntax.EmptyOrContains(row.Methods, r.Method) || !syntax.EmptyOrContains(row.Hosts, p.listedHost(r.Host)) {
			continue
		}
		for j, path := range row.plainPaths {
			if path.Matches(plain) && !row.Paths[j].Matches(r.Segments) {
				return true
			}
		}
	}
	return false
}

// findEndpoint returns the first row that matches the request, or nil.
func (p *Profile) findEndpoint(r *wire.Parsed) *Endpoint {
	return syntax.Find(p.Endpoints, func(row *Endpoint) bool {
		acceptsBody := r.Content != wire.ContentOther || slices.Contains(row.Content, wire.ContentOther)
		return acceptsBody && row.Matches(p, r) && (!row.MatchParams || p.checkParams(r, row) == nil)
	})
}

// checkParams refuses a request that has parameters both in its query and in its body, that repeats a parameter, or that has a
// parameter which the endpoint does not allow. Parameters that the signing schemes set or remove are exempt.
func (p *Profile) checkParams(r *wire.Parsed, row *Endpoint) error {
	signed := p.placesChangedBySigning(r)
	err := row.checkQueryAndForm(r, signed, slices.Concat(p.QueryParams, row.QueryParams))
	if err == nil && row.Allowed != nil && r.JSON != nil {
		err = row.Allowed.CheckJSON(r.JSON, signed)
	}
	if err != nil {
		return fmt.Errorf("%w, in %s %s", err, r.Method, r.Path)
	}
	return nil
}

// checkQueryAndForm checks the parameters in the query and the form. If the request has a body, only the parameters in queryParams may be in its query.
func (row *Endpoint) checkQueryAndForm(r *wire.Parsed, signed []wire.Place, queryParams []string) error {
	hasBodyParams := r.JSON != nil && r.JSON.Nodes[0].Members > 0 || len(r.Form.Pairs) > 0
	mayBeInQuery := func(name string) bool {
		return slices.Contains(signed, wire.Place{Kind: wire.InQuery, Name: name}) || row.queryRepeatsBodyParam(r, name) || slices.Contains(queryParams, name)
	}
	seen := map[string]bool{}
	for _, list := range []*wire.Params{&r.Query, &r.Form} {
		for _, pair := range list.Pairs {
			if pair.Raw == "" { // "a=1&&b=2" has an empty part, which every server ignores
				continue
			}
			if list == &r.Query && hasBodyParams && !mayBeInQuery(pair.Name) {
				return wire.Malformedf("the request has parameters both in its query and in its body; put all of them in one place")
			}
			if seen[pair.Name] && row.Class != ClassRead && !row.Allowed.IsScalarList(pair.Name) && !strings.HasSuffix(pair.Name, "[]") {
				return wire.Malformedf("the parameter %s is given twice", wire.NameForError(pair.Name))
			}
			seen[pair.Name] = true
			if row.Allowed == nil || slices.Contains(signed, wire.Place{Kind: wire.InQuery, Name: pair.Name}) || slices.Contains(signed, wire.Place{Kind: wire.InForm, Name: pair.Name}) {
				continue
			}
			if strings.Contains(pair.Raw, ";") { // some servers treat a semicolon as a separator, like &
				return wire.Malformedf("the parameter %s contains a semicolon; write it as %%3B", wire.NameForError(pair.Name))
			}
			if err := row.Allowed.Set.CheckQueryOrFormParam(pair.Name, list); err != nil {
				return err
			}
		}
	}
	if row.Allowed == nil {
		return nil
	}
	return row.Allowed.Set.CheckExclusive(func(name string) bool {
		inQuery, _ := r.Query.Get(name)
		inForm, _ := r.Form.Get(name)
		return inQuery+inForm != ""
	})
}

// queryRepeatsBodyParam reports whether the JSON body has the same value for a parameter as the query, and the endpoint allows this repetition.
func (row *Endpoint) queryRepeatsBodyParam(r *wire.Parsed, name string) bool {
	if !row.QueryRepeatsBody || r.JSON == nil {
		return false
	}
	inQuery, _ := r.Query.Get(name)
	inBody, ok := r.JSON.Value("/" + wire.EscapePointer.Replace(name))
	return ok && inBody == inQuery
}

// placesChangedBySigning returns the headers, parameters and JSON fields that signing can set or remove in this request.
func (p *Profile) placesChangedBySigning(r *wire.Parsed) []wire.Place {
	places := make([]wire.Place, 0, 4)
	add := func(at wire.Place) {
		if at.Kind == wire.InParam && r.Content == wire.ContentForm {
			at.Kind = wire.InForm
		} else if at.Kind == wire.InParam {
			at.Kind = wire.InQuery
		}
		places = slicesx.AppendNew(places, at)
	}
	for i := range p.Schemes {
		s := &p.Schemes[i]
		if !s.Match.Matches(p, r) {
			continue
		}
		for _, at := range s.Strip {
			add(at)
		}
		for _, a := range s.Insert {
			add(a.At)
		}
		for _, a := range s.Place {
			add(a.At)
		}
	}
	return places
}

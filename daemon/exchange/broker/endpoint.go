package broker

import (
	"fmt"
	"slices"
	"strings"
)

// match selects the requests that a scheme or an endpoint applies to. An empty list matches every request.
type match struct {
	Methods    []string      `yaml:"methods"`
	Hosts      []string      `yaml:"hosts"`
	Paths      []pathPattern `yaml:"paths"`
	Content    []bodyKind    `yaml:"content"`
	RPCMethods []string      `yaml:"rpc_methods"` // names of RPC methods in the body, see Profile.RPCMethod
	Headers    []string      `yaml:"headers"`     // the request must have all of these
	Has        []place       `yaml:"has"`         // the request must have a value at each of these places
}

// check returns an error if the conditions do not fit the profile, for example because of an unknown host.
func (m *match) check(p *Profile) error {
	for _, method := range m.Methods {
		if (&parsedRequest{}).setMethod(method) != nil {
			return fmt.Errorf("unknown method %q", method)
		}
	}
	for _, host := range m.Hosts {
		if !slices.Contains(p.Hosts, host) {
			return fmt.Errorf("the profile's hosts do not include %q", host)
		}
	}
	for _, c := range m.Content {
		if c != contentNone && c != contentForm && c != contentJSON && c != contentOther {
			return fmt.Errorf("unknown content %q; use none, form, json or other", c)
		}
	}
	if len(m.RPCMethods) > 0 && p.RPCMethod == "" {
		return fmt.Errorf("rpc_methods requires the profile's rpc_method, a JSON pointer or the name of a form's parameter")
	}
	return nil
}

// matches reports whether the request meets all conditions.
func (m *match) matches(p *Profile, r *parsedRequest) bool {
	return emptyOrContains(m.Methods, r.method) && emptyOrContains(m.Hosts, p.listedHost(r.host)) && emptyOrContains(m.Content, r.content) &&
		(len(m.Paths) == 0 || slices.ContainsFunc(m.Paths, func(pattern pathPattern) bool { return pattern.matches(r.segments) })) &&
		(len(m.RPCMethods) == 0 || slices.Contains(m.RPCMethods, r.rpcMethod(p.RPCMethod))) &&
		!slices.ContainsFunc(m.Has, func(at place) bool { return !r.has(at) }) &&
		!slices.ContainsFunc(m.Headers, func(name string) bool { return r.header.Get(name) == "" })
}

// endpoint is one row of a profile's endpoint table.
type endpoint struct {
	match      `yaml:",inline"`
	plainPaths []pathPattern // the paths as normalizePath returns them
	isAdded    bool          // the row comes from an addition
	isNarrowed bool          // an addition has copied the row for one endpoint, and has added parameters
	Class      Class         `yaml:"class"`
	// Effect says what a request of the class trade does. With Increases, an order's attributes can prove that it only reduces.
	Effect Effect `yaml:"effect"`
	// SetsTimer means that a request can arm, change or stop a cancel-all timer. Under a dead-man switch, bots may not send it.
	SetsTimer bool `yaml:"sets_timer"`
	// OnlyReads marks a request of the class keymgmt that only lists API keys. The node may then send it on its own authority.
	OnlyReads bool `yaml:"only_reads"`
	// Value says how the orders of an endpoint with the effect Increases are valued.
	Value valuation `yaml:"value"`
	// Attributes says what policies see of the request, besides its broker, class, host and method.
	Attributes attributeSource `yaml:"attributes"`

	// Params lists the parameters that a request may have. "" allows none. Without Params, all are allowed. Endpoints that move
	// money must have it.
	Params *string       `yaml:"params"`
	params *allowedParam // compiled from Params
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
func (row *endpoint) compile(p *Profile) error {
	if err := row.match.check(p); err != nil {
		return err
	}
	if !row.Class.valid() || len(row.Paths) == 0 || len(row.Methods) == 0 {
		return fmt.Errorf("an endpoint needs methods, paths and a valid class: read, trade, cancel, transfer, withdraw, keymgmt or token")
	}
	if len(row.StandIns) > 0 && (row.Class != ClassToken || checkJSONPointers(row.StandIns) != nil) {
		return fmt.Errorf("stand_ins needs the class token, and JSON pointers")
	}
	for _, path := range row.Paths {
		row.plainPaths = append(row.plainPaths, normalizePath(path))
	}
	if err := row.Attributes.resolve(p); err != nil {
		return err
	}
	if err := row.compileParams(p); err != nil {
		return err
	}
	return row.compileEffect()
}

func (row *endpoint) compileParams(p *Profile) error {
	if row.Params == nil {
		if row.Class.movesMoney() {
			return fmt.Errorf("params is required for the class %s; list every parameter that a request may have", row.Class)
		}
		if len(row.RPCMethods) > 0 && !strings.HasPrefix(p.RPCMethod, "/") {
			return fmt.Errorf("params is required for RPC methods in a form, because some servers read other names, such as \" method\", as the method too")
		}
		return nil
	}
	params, err := p.Params.compileBody(*row.Params)
	row.params = &params
	return err
}

// classify returns the first row of the endpoint table that matches the request. It refuses a request that the broker could mistake for a request of
// another class.
func (p *Profile) classify(r *parsedRequest) (*endpoint, error) {
	row := p.findEndpoint(r)
	if path := r.pathWithUnescapedSlashes(); path != r.path {
		other := *r
		other.segments = strings.Split(path[1:], "/")
		if p.findEndpoint(&other) != row { // the two readings of the path must not be different requests
			row = nil
		}
	}
	if row != nil && !p.hasSimilarEndpoint(r, row) && (!row.isAdded || p.checkNoOverlap(p.rowOf(r)) == nil) {
		return row, nil
	}
	if r.otherReason != nil {
		return nil, r.otherReason
	}
	return nil, fmt.Errorf("%w: %s %s%s", ErrUnclassified, r.method, r.host, r.path)
}

// hasSimilarEndpoint reports whether the request's path nearly matches a row before found that has another class or sets a timer.
// For example, /trade/Replace narrowly misses the row /trade/replace and falls through to /trade/*.
func (p *Profile) hasSimilarEndpoint(r *parsedRequest, found *endpoint) bool {
	plain := normalizePath(r.segments)
	for i := range p.Endpoints {
		row := &p.Endpoints[i]
		if row == found {
			break
		}
		if row.Class == found.Class && !row.SetsTimer || !emptyOrContains(row.Methods, r.method) || !emptyOrContains(row.Hosts, p.listedHost(r.host)) {
			continue
		}
		for j, path := range row.plainPaths {
			if path.matches(plain) && !row.Paths[j].matches(r.segments) {
				return true
			}
		}
	}
	return false
}

// findEndpoint returns the first row that matches the request, or nil.
func (p *Profile) findEndpoint(r *parsedRequest) *endpoint {
	for i := range p.Endpoints {
		row := &p.Endpoints[i]
		acceptsBody := r.content != contentOther || slices.Contains(row.Content, contentOther)
		if acceptsBody && row.matches(p, r) && (!row.MatchParams || p.checkParams(r, row) == nil) {
			return row
		}
	}
	return nil
}

// checkParams refuses a request that has parameters both in its query and in its body, that repeats a parameter, or that has a
// parameter which the endpoint does not allow. Parameters that the signing schemes set or remove are exempt.
func (p *Profile) checkParams(r *parsedRequest, row *endpoint) error {
	signed := p.placesChangedBySigning(r)
	err := row.checkQueryAndForm(r, signed, slices.Concat(p.QueryParams, row.QueryParams))
	if err == nil && row.params != nil && r.json != nil {
		err = row.params.checkJSON(r.json, signed)
	}
	if err != nil {
		return fmt.Errorf("%w, in %s %s", err, r.method, r.path)
	}
	return nil
}

// checkQueryAndForm checks the parameters in the query and the form. If the request has a body, only the parameters in queryParams may be in its query.
func (row *endpoint) checkQueryAndForm(r *parsedRequest, signed []place, queryParams []string) error {
	hasBodyParams := r.json != nil && r.json.nodes[0].members > 0 || len(r.form.pairs) > 0
	mayBeInQuery := func(name string) bool {
		return slices.Contains(signed, place{placeQuery, name}) || row.queryRepeatsBodyParam(r, name) || slices.Contains(queryParams, name)
	}
	seen := map[string]bool{}
	for _, list := range []*paramList{&r.query, &r.form} {
		for _, pair := range list.pairs {
			if pair.raw == "" { // "a=1&&b=2" has an empty part, which every server ignores
				continue
			}
			if list == &r.query && hasBodyParams && !mayBeInQuery(pair.name) {
				return malformed("the request has parameters both in its query and in its body; put all of them in one place")
			}
			if seen[pair.name] && row.Class != ClassRead && !row.params.isScalarList(pair.name) && !strings.HasSuffix(pair.name, "[]") {
				return malformed("the parameter %s is given twice", nameForError(pair.name))
			}
			seen[pair.name] = true
			if row.params == nil || slices.Contains(signed, place{placeQuery, pair.name}) || slices.Contains(signed, place{placeForm, pair.name}) {
				continue
			}
			if strings.Contains(pair.raw, ";") { // some servers treat a semicolon as a separator, like &
				return malformed("the parameter %s contains a semicolon; write it as %%3B", nameForError(pair.name))
			}
			if err := row.params.set.checkQueryOrFormParam(pair.name, list); err != nil {
				return err
			}
		}
	}
	if row.params == nil {
		return nil
	}
	return row.params.set.checkExclusive(func(name string) bool {
		inQuery, _ := r.query.get(name)
		inForm, _ := r.form.get(name)
		return inQuery+inForm != ""
	})
}

// queryRepeatsBodyParam reports whether the JSON body has the same value for a parameter as the query, and the endpoint allows this repetition.
func (row *endpoint) queryRepeatsBodyParam(r *parsedRequest, name string) bool {
	if !row.QueryRepeatsBody || r.json == nil {
		return false
	}
	inQuery, _ := r.query.get(name)
	inBody, ok := r.json.value("/" + escapePointer.Replace(name))
	return ok && inBody == inQuery
}

// placesChangedBySigning returns the headers, parameters and JSON fields that signing can set or remove in this request.
func (p *Profile) placesChangedBySigning(r *parsedRequest) []place {
	places := make([]place, 0, 4)
	add := func(at place) {
		if at.kind == placeParam && r.content == contentForm {
			at.kind = placeForm
		} else if at.kind == placeParam {
			at.kind = placeQuery
		}
		if !slices.Contains(places, at) {
			places = append(places, at)
		}
	}
	for i := range p.Schemes {
		s := &p.Schemes[i]
		if !s.Match.matches(p, r) {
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

package broker

import (
	"fmt"
	"slices"
	"strings"
)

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

// normalizePath returns a path without the differences that some servers ignore: case, spaces, and a slash or an extension such as .json at the end.
func normalizePath(segments []string) []string {
	plain := strings.Split(strings.ToLower(strings.ReplaceAll(strings.Join(segments, "/"), "%20", "")), "/")
	if last := len(plain) - 1; last > 0 && plain[last] == "" {
		plain = plain[:last]
	}
	last := len(plain) - 1
	plain[last], _, _ = strings.Cut(plain[last], ".")
	return plain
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

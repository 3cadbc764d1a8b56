package broker

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Addition adds hosts, endpoints and parameters to a profile. It has no other keys, so it cannot change how requests are signed, how
// orders are read, or the parts for FIX and logins.
type Addition struct {
	Extends   string        `yaml:"extends"`
	Hosts     []addedHost   `yaml:"hosts"`
	Endpoints []endpoint    `yaml:"endpoints"`
	Params    []addedParams `yaml:"params"`
}

// maxAdditions bounds the entries, paths and parameters of all additions together.
const maxAdditions = 256

// addedHost is a further name for a host. It has that host's endpoints, environment, prices and rate limits.
type addedHost struct {
	Name string `yaml:"name"`
	Like string `yaml:"like"`
}

// extend applies the decoder's next document. It notes each entry that does not fit in p.Misfits.
func (p *Profile) extend(decoder *yaml.Decoder, document *yaml.Node) error {
	var a Addition
	if err := decoder.Decode(&a); err != nil {
		return err
	}
	line, entries := document.Content[0].Line, len(a.Hosts)+len(a.Endpoints)+len(a.Params)
	if entries == 0 {
		return fmt.Errorf("line %d: an addition needs hosts, endpoints or params", line)
	}
	p.additions += entries
	for _, row := range a.Endpoints {
		p.additions += max(1, len(row.Paths)) - 1
	}
	for _, entry := range a.Params {
		p.additions += max(1, len(entry.Allow)) - 1
	}
	if p.additions > maxAdditions {
		return fmt.Errorf("line %d: a file can add at most %d hosts, paths and parameters", line, maxAdditions)
	}
	note := func(key string, i int, err error) {
		if err == nil {
			return
		}
		at := line
		if list := memberOf(document, key); list != nil && i < len(list.Content) {
			at = list.Content[i].Line
		}
		p.Misfits = append(p.Misfits, fmt.Sprintf("line %d: %s: %.600s", at, key, err))
	}
	for i, host := range a.Hosts {
		note("hosts", i, p.addHost(host))
	}
	for i, row := range a.Endpoints {
		note("endpoints", i, p.addEndpoint(row))
	}
	for i, entry := range a.Params {
		note("params", i, p.addParams(entry))
	}
	return nil
}

// listedHost returns the host that an added host is like. It returns other hosts unchanged.
func (p *Profile) listedHost(host string) string {
	if like, isAdded := p.likeHosts[host]; isAdded {
		return like
	}
	return host
}

func (p *Profile) addHost(h addedHost) error {
	switch err := checkStoredHost(h.Name); {
	case err != nil:
		return fmt.Errorf("name: %w", err)
	case slices.Contains(p.Hosts, h.Name):
		return fmt.Errorf("the profile already has the host %s", h.Name)
	case !slices.Contains(p.Hosts, h.Like) || p.likeHosts[h.Like] != "":
		return fmt.Errorf("like must name the host of %s that %s replaces, such as %s", p.Name, h.Name, p.Hosts[0])
	}
	add := func(hosts *[]string) {
		if slices.Contains(*hosts, h.Like) {
			*hosts = append(slices.Clone(*hosts), h.Name)
		}
	}
	add(&p.Hosts)
	for i := range p.Environments {
		add(&p.Environments[i].Hosts)
	}
	if p.UnknownOutcome != nil {
		add(&p.UnknownOutcome.Hosts)
	}
	if p.likeHosts == nil {
		p.likeHosts = map[string]string{}
	}
	p.likeHosts[h.Name], p.marketsOfHost[h.Name] = h.Like, maps.Clone(p.marketsOfHost[h.Like])
	return nil
}

// addEndpoint appends a row. A row that overlaps the profile's own is a misfit, but stays: its other requests may be a bot's exit, and
// [Profile.classify] refuses each request in the overlap.
func (p *Profile) addEndpoint(row endpoint) error {
	if err := row.compile(p); err != nil {
		return err
	}
	switch {
	case slices.Contains(row.Methods, "WS"):
		return errors.New("an addition cannot add WebSocket messages")
	case slices.ContainsFunc(row.Hosts, func(host string) bool { return p.likeHosts[host] != "" }):
		return errors.New("hosts must name the profile's own hosts; an added host has the endpoints of the host that it is like")
	}
	row.isAdded = true
	p.Endpoints = append(p.Endpoints, row)
	p.acceptsOther = p.acceptsOther || slices.Contains(row.Content, contentOther)
	return p.checkNoOverlap(&row)
}

// checkNoOverlap returns an error if the broker could take a request to an added row for one to a row of the profile itself. It ignores
// hosts, bodies and headers, because a broker may do so.
func (p *Profile) checkNoOverlap(added *endpoint) error {
	for i := range p.Endpoints {
		row := &p.Endpoints[i]
		if row.isAdded || !row.sharesMethodWith(added) || !shareRPCMethod(row.RPCMethods, added.RPCMethods) {
			continue
		}
		for j, path := range row.plainPaths {
			if k := slices.IndexFunc(added.plainPaths, path.overlaps); k >= 0 {
				return fmt.Errorf("%s overlaps %s %s, which has the class %s in the profile %s; an addition cannot change that",
					added.Paths[k], strings.Join(row.Methods, " or "), row.Paths[j], row.Class, p.Name)
			}
		}
	}
	return nil
}

// sharesMethodWith also reports true for GET and POST if the row changes something: many servers accept either.
func (row *endpoint) sharesMethodWith(added *endpoint) bool {
	isGetOrPost := func(method string) bool { return method == "GET" || method == "POST" }
	return slices.ContainsFunc(row.Methods, func(method string) bool {
		return slices.Contains(added.Methods, method) || row.Class != ClassRead && isGetOrPost(method) && slices.ContainsFunc(added.Methods, isGetOrPost)
	})
}

func shareRPCMethod(a, b []string) bool {
	return len(a) == 0 || len(b) == 0 || slices.ContainsFunc(a, func(one string) bool {
		return slices.ContainsFunc(b, func(other string) bool { return plainName(one) == plainName(other) })
	})
}

// overlaps reports whether some path could match both patterns.
func (p pathPattern) overlaps(other pathPattern) bool {
	for i := range min(len(p), len(other)) {
		if p[i] == "**" || other[i] == "**" {
			return true
		}
		if !segmentsOverlap(p[i], other[i]) {
			return false
		}
	}
	return len(p) == len(other)
}

func segmentsOverlap(a, b string) bool {
	beforeA, afterA, isPatternA := strings.Cut(a, "*")
	beforeB, afterB, isPatternB := strings.Cut(b, "*")
	if !isPatternA || !isPatternB {
		return matchesSegment(a, b) || matchesSegment(b, a)
	}
	return (strings.HasPrefix(beforeA, beforeB) || strings.HasPrefix(beforeB, beforeA)) && (strings.HasSuffix(afterA, afterB) || strings.HasSuffix(afterB, afterA))
}

// rowOf returns a row that matches only this request.
func (p *Profile) rowOf(r *parsedRequest) *endpoint {
	row := &endpoint{match: match{Methods: []string{r.method}, Paths: []pathPattern{r.segments}}, plainPaths: []pathPattern{normalizePath(r.segments)}}
	if p.RPCMethod != "" && r.rpcMethod(p.RPCMethod) != "" {
		row.RPCMethods = []string{r.rpcMethod(p.RPCMethod)}
	}
	return row
}

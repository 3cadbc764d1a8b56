package broker

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"warder/daemon/exchange/allowlist"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// Addition adds hosts, endpoints and parameters to a profile. It has no other keys, so it cannot change how requests are signed, how
// orders are read, or the parts for FIX and logins.
type Addition struct {
	Extends   string        `yaml:"extends"`
	Hosts     []addedHost   `yaml:"hosts"`
	Endpoints []Endpoint    `yaml:"endpoints"`
	Params    []addedParams `yaml:"params"`
}

// maxAdditions bounds the entries, paths and parameters of all additions together.
const maxAdditions = 256

// addedHost is a further name for a host. It has that host's endpoints, environment, prices and rate limits.
type addedHost struct {
	Name string `yaml:"name"`
	Like string `yaml:"like"`
}

// Extend applies the decoder's next document. It notes each entry that does not fit in p.Misfits.
func (p *Profile) Extend(decoder *yaml.Decoder, document *yaml.Node) error {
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
		if list := syntax.MemberOf(document, key); list != nil && i < len(list.Content) {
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
func (p *Profile) listedHost(host string) string { return cmp.Or(p.likeHosts[host], host) }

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
func (p *Profile) addEndpoint(row Endpoint) error {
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
	p.AcceptsOther = p.AcceptsOther || slices.Contains(row.Content, wire.ContentOther)
	return p.checkNoOverlap(&row)
}

// checkNoOverlap returns an error if the broker could take a request to an added row for one to a row of the profile itself. It ignores
// hosts, bodies and headers, because a broker may do so.
func (p *Profile) checkNoOverlap(added *Endpoint) error {
	for i := range p.Endpoints {
		row := &p.Endpoints[i]
		if row.isAdded || !row.sharesMethodWith(added) || !shareRPCMethod(row.RPCMethods, added.RPCMethods) {
			continue
		}
		for j, path := range row.plainPaths {
			if k := slices.IndexFunc(added.plainPaths, path.Overlaps); k >= 0 {
				return fmt.Errorf("%s overlaps %s %s, which has the class %s in the profile %s; an addition cannot change that",
					added.Paths[k], strings.Join(row.Methods, " or "), row.Paths[j], row.Class, p.Name)
			}
		}
	}
	return nil
}

// sharesMethodWith also reports true for GET and POST if the row changes something: many servers accept either.
func (row *Endpoint) sharesMethodWith(added *Endpoint) bool {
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

// rowOf returns a row that matches only this request.
func (p *Profile) rowOf(r *wire.Parsed) *Endpoint {
	row := &Endpoint{
		Methods: []string{r.Method}, Paths: []wire.PathPattern{r.Segments}, plainPaths: []wire.PathPattern{wire.NormalizePath(r.Segments)},
	}
	if p.RPCMethod != "" && r.RPCMethod(p.RPCMethod) != "" {
		row.RPCMethods = []string{r.RPCMethod(p.RPCMethod)}
	}
	return row
}

// addedParams allows further parameters at one endpoint, or in one WebSocket message.
type addedParams struct {
	Method    string           `yaml:"method"`
	Path      wire.PathPattern `yaml:"path"`
	Socket    string           `yaml:"socket"` // instead of Method and Path
	RPCMethod string           `yaml:"rpc_method"`
	// Allow lists the parameters: "name" has a plain value, "name[]" a list of them, and "orders/name" is in the object or objects of orders.
	Allow []string `yaml:"allow"`
}

// addParams gives the endpoint a row of its own, so that the other paths of its row get no new parameter.
func (p *Profile) addParams(entry addedParams) error {
	table := p
	if i := slices.IndexFunc(p.Sockets, func(s Socket) bool { return s.Name == entry.Socket }); i >= 0 {
		table = p.Sockets[i].Profile
	} else if entry.Socket != "" {
		return fmt.Errorf("the profile has no socket %q", entry.Socket)
	}
	isMessage := entry.Socket != ""
	if len(entry.Allow) == 0 || isMessage != (entry.Method == "") || isMessage != (entry.Path == nil) || isMessage && entry.RPCMethod == "" {
		return errors.New("an entry needs allow, and either method and path, or socket and rpc_method")
	}
	var rows []Endpoint
	var errs []error
	isListed, isShadowed := false, false
	for _, row := range table.Endpoints {
		if isShadowed || !entry.selects(&row) {
			rows = append(rows, row)
			continue
		}
		own, refused := entry.narrow(table, row)
		if rows, errs = append(rows, own), append(errs, refused...); !row.isNarrowed || !slices.Equal(own.RPCMethods, row.RPCMethods) ||
			!slices.EqualFunc(own.Paths, row.Paths, slices.Equal) {
			rows = append(rows, row) // for its other requests
		}
		isListed, isShadowed = true, !isMessage && len(row.Hosts)+len(row.Content)+len(row.Headers)+len(row.Has) == 0
	}
	if !isListed {
		return fmt.Errorf("the profile %s lists no parameters for this method, path and rpc_method; check them with warder exchange show %[1]s --file", p.Name)
	}
	table.Endpoints = rows
	return errors.Join(errs[:min(len(errs), 1)]...)
}

// selects reports whether a row lists the parameters of the entry's requests. With match_params, a new parameter would move requests
// into another class.
func (a *addedParams) selects(row *Endpoint) bool {
	isOpening := a.Socket != "" && slices.Contains(row.Content, wire.ContentNone)
	if row.Allowed == nil || row.MatchParams || isOpening || len(row.RPCMethods) > 0 && !slices.Contains(row.RPCMethods, a.RPCMethod) {
		return false
	}
	return a.Socket != "" || slices.Contains(row.Methods, a.Method) && slices.ContainsFunc(row.Paths, func(path wire.PathPattern) bool {
		return slices.Equal(path, a.Path) || path.Matches(a.Path) && !slices.Contains(a.Path, "**")
	})
}

// narrow returns a copy of the row for only the entry's requests, with those of its parameters that are safe.
func (a *addedParams) narrow(p *Profile, row Endpoint) (_ Endpoint, refused []error) {
	if row.isNarrowed = true; a.Socket == "" {
		row.Methods, row.Paths, row.plainPaths = []string{a.Method}, []wire.PathPattern{a.Path}, []wire.PathPattern{wire.NormalizePath(a.Path)}
	}
	if a.RPCMethod != "" && p.RPCMethod != "" {
		row.RPCMethods = []string{a.RPCMethod}
	}
	for _, name := range a.Allow {
		if err := p.allowParam(&row, name); err != nil {
			refused = append(refused, err)
		}
	}
	return row, refused
}

var addedParam = lazy.Regexp(`^([A-Za-z0-9][\w.-]{0,47}/){0,4}[A-Za-z][\w-]{0,47}(\[\])?$`)

// allowParam adds a parameter to a row. It changes no set that other rows share.
func (p *Profile) allowParam(row *Endpoint, text string) error {
	if !addedParam().MatchString(text) {
		return fmt.Errorf("write %.64q as name, name[] or object/name; a name has letters, digits, _ and -", text)
	}
	text, isList := strings.CutSuffix(text, "[]")
	path := strings.Split(text, "/")
	name := path[len(path)-1]
	root := *row.Allowed
	set := root.OwnSet()
	for _, outer := range path[:len(path)-1] {
		inner, ok := set.Find(outer)
		if inner.IsAny {
			return nil
		}
		if !ok || inner.Set == nil {
			return fmt.Errorf("the endpoint has no object %s", outer)
		}
		own := inner.OwnSet()
		set.Params[outer], set = inner, own
	}
	if _, isAllowed := set.Find(name); isAllowed { // a later release may have added it
		return nil
	}
	for listed := range set.Params {
		if plainName(listed) == plainName(name) {
			return fmt.Errorf("%s is another spelling of the parameter %s", name, listed)
		}
	}
	if p.couldBeFact(row, name) {
		return fmt.Errorf("%s could change what the request does, and policies and limits would not see that; only a new release or a profile of your own can allow it", name)
	}
	set.Params[name], row.Allowed = allowlist.Param{IsList: isList}, &root
	return nil
}

var (
	nameSeparators = strings.NewReplacer("_", "", "-", "", ".", "", " ", "", "/", "")
	wordOfName     = lazy.Regexp(`[A-Z]+[a-z]*|[a-z]+`)
	// factParts and factWords are what exchanges call the facts of an order or a transfer.
	factParts = lazy.Regexp(`qty|quantit|amount|price|notional|lever|symbol|reduce|borrow|margin|address`)
	factWords = strings.Fields("side size sz px vol volume amt funds cost pair market instrument inst contract stake coin currency ccy asset loan")
)

// plainName returns a name without the differences that some servers ignore.
func plainName(name string) string { return nameSeparators.Replace(strings.ToLower(name)) }

// couldBeFact reports whether a broker could read a parameter as the choice of another endpoint, or as a fact that policies and limits see.
func (p *Profile) couldBeFact(row *Endpoint, name string) bool {
	plain := plainName(name)
	selectsRow := func(other Endpoint) bool {
		return slices.ContainsFunc(other.Has, func(at wire.Place) bool { return plainName(at.Name) == plain })
	}
	if plain == "method" || plain == plainName(p.RPCMethod) || slices.ContainsFunc(p.Endpoints, selectsRow) {
		return true
	}
	if p.socket != nil && p.socket.NameIsMember && slices.ContainsFunc(p.Endpoints, func(other Endpoint) bool {
		return len(other.RPCMethods) > 0 && shareRPCMethod(other.RPCMethods, []string{name})
	}) {
		return true
	}
	if row.Class == ClassRead {
		return false
	}
	isFactWord := func(word string) bool { return slices.Contains(factWords, strings.ToLower(word)) }
	return p.factNames[plain] || p.SupportsTrading() &&
		(factParts().MatchString(plain) || isFactWord(plain) || slices.ContainsFunc(wordOfName().FindAllString(name, -1), isFactWord))
}

// noteFactNames notes the parameters that an expression on orders reads. Each operation has the name or pointer as its first argument.
func (p *Profile) noteFactNames(n expr.Node) {
	if len(n.Args) > 0 && n.Args[0].IsString {
		for name := range strings.SplitSeq(n.Args[0].Text, "/") {
			p.factNames[plainName(name)] = true
		}
	}
}

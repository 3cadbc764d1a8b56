package broker

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// addedParams allows further parameters at one endpoint, or in one WebSocket message.
type addedParams struct {
	Method    string      `yaml:"method"`
	Path      pathPattern `yaml:"path"`
	Socket    string      `yaml:"socket"` // instead of Method and Path
	RPCMethod string      `yaml:"rpc_method"`
	// Allow lists the parameters: "name" has a plain value, "name[]" a list of them, and "orders/name" is in the object or objects of orders.
	Allow []string `yaml:"allow"`
}

// addParams gives the endpoint a row of its own, so that the other paths of its row get no new parameter.
func (p *Profile) addParams(entry addedParams) error {
	table := p
	if i := slices.IndexFunc(p.Sockets, func(s socket) bool { return s.Name == entry.Socket }); i >= 0 {
		table = p.Sockets[i].profile
	} else if entry.Socket != "" {
		return fmt.Errorf("the profile has no socket %q", entry.Socket)
	}
	isMessage := entry.Socket != ""
	if len(entry.Allow) == 0 || isMessage != (entry.Method == "") || isMessage != (entry.Path == nil) || isMessage && entry.RPCMethod == "" {
		return errors.New("an entry needs allow, and either method and path, or socket and rpc_method")
	}
	var rows []endpoint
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
func (a *addedParams) selects(row *endpoint) bool {
	isOpening := a.Socket != "" && slices.Contains(row.Content, contentNone)
	if row.params == nil || row.MatchParams || isOpening || len(row.RPCMethods) > 0 && !slices.Contains(row.RPCMethods, a.RPCMethod) {
		return false
	}
	return a.Socket != "" || slices.Contains(row.Methods, a.Method) && slices.ContainsFunc(row.Paths, func(path pathPattern) bool {
		return slices.Equal(path, a.Path) || path.matches(a.Path) && !slices.Contains(a.Path, "**")
	})
}

// narrow returns a copy of the row for only the entry's requests, with those of its parameters that are safe.
func (a *addedParams) narrow(p *Profile, row endpoint) (_ endpoint, refused []error) {
	if row.isNarrowed = true; a.Socket == "" {
		row.Methods, row.Paths, row.plainPaths = []string{a.Method}, []pathPattern{a.Path}, []pathPattern{normalizePath(a.Path)}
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

var addedParam = regexp.MustCompile(`^([A-Za-z0-9][\w.-]{0,47}/){0,4}[A-Za-z][\w-]{0,47}(\[\])?$`)

// allowParam adds a parameter to a row. It changes no set that other rows share.
func (p *Profile) allowParam(row *endpoint, text string) error {
	if !addedParam.MatchString(text) {
		return fmt.Errorf("write %.64q as name, name[] or object/name; a name has letters, digits, _ and -", text)
	}
	text, isList := strings.CutSuffix(text, "[]")
	path := strings.Split(text, "/")
	name := path[len(path)-1]
	root := *row.params
	set := root.ownSet()
	for _, outer := range path[:len(path)-1] {
		inner, ok := set.find(outer)
		if inner.isAny {
			return nil
		}
		if !ok || inner.set == nil {
			return fmt.Errorf("the endpoint has no object %s", outer)
		}
		own := inner.ownSet()
		set.params[outer], set = inner, own
	}
	if _, isAllowed := set.find(name); isAllowed { // a later release may have added it
		return nil
	}
	for listed := range set.params {
		if plainName(listed) == plainName(name) {
			return fmt.Errorf("%s is another spelling of the parameter %s", name, listed)
		}
	}
	if p.couldBeFact(row, name) {
		return fmt.Errorf("%s could change what the request does, and policies and limits would not see that; only a new release or a profile of your own can allow it", name)
	}
	set.params[name], row.params = allowedParam{isList: isList}, &root
	return nil
}

// ownSet replaces the parameter's set by a copy, and returns the copy.
func (a *allowedParam) ownSet() *paramSet {
	own := *a.set
	own.params, a.set = maps.Clone(own.params), &own
	return &own
}

var (
	nameSeparators = strings.NewReplacer("_", "", "-", "", ".", "", " ", "", "/", "")
	wordOfName     = regexp.MustCompile(`[A-Z]+[a-z]*|[a-z]+`)
	// factParts and factWords are what exchanges call the facts of an order or a transfer.
	factParts = regexp.MustCompile(`qty|quantit|amount|price|notional|lever|symbol|reduce|borrow|margin|address`)
	factWords = strings.Fields("side size sz px vol volume amt funds cost pair market instrument inst contract stake coin currency ccy asset loan")
)

// plainName returns a name without the differences that some servers ignore.
func plainName(name string) string { return nameSeparators.Replace(strings.ToLower(name)) }

// couldBeFact reports whether a broker could read a parameter as the choice of another endpoint, or as a fact that policies and limits see.
func (p *Profile) couldBeFact(row *endpoint, name string) bool {
	plain := plainName(name)
	selectsRow := func(other endpoint) bool {
		return slices.ContainsFunc(other.Has, func(at place) bool { return plainName(at.name) == plain })
	}
	if plain == "method" || plain == plainName(p.RPCMethod) || slices.ContainsFunc(p.Endpoints, selectsRow) {
		return true
	}
	if p.socket != nil && p.socket.NameIsMember && slices.ContainsFunc(p.Endpoints, func(other endpoint) bool {
		return len(other.RPCMethods) > 0 && shareRPCMethod(other.RPCMethods, []string{name})
	}) {
		return true
	}
	if row.Class == ClassRead {
		return false
	}
	isFactWord := func(word string) bool { return slices.Contains(factWords, strings.ToLower(word)) }
	return p.factNames[plain] || p.SupportsTrading() && (factParts.MatchString(plain) || isFactWord(plain) || slices.ContainsFunc(wordOfName.FindAllString(name, -1), isFactWord))
}

// noteFactNames notes the parameters that an expression on orders reads. Each operation has the name or pointer as its first argument.
func (p *Profile) noteFactNames(n exprNode) {
	if len(n.args) > 0 && n.args[0].isString {
		for name := range strings.SplitSeq(n.args[0].text, "/") {
			p.factNames[plainName(name)] = true
		}
	}
}

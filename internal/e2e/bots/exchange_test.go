package bots_test

import (
	"bytes"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.yaml.in/yaml/v3"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
)

// exchange is a file in testdata, with the exchange's profile. testdata/README.md describes the fields.
type exchange struct {
	Symbols         []string          `yaml:"symbols"`
	Hosts           map[string]string `yaml:"hosts"`
	Encoding        map[string]string `yaml:"encoding"`
	Always          map[string]any    `yaml:"always"`
	Never           []string          `yaml:"never"`
	IDFormat        string            `yaml:"id_format"`
	Hedge           bool              `yaml:"hedge"`
	IsSlow          bool              `yaml:"slow"`
	SessionRequests int               `yaml:"session_requests"`
	Settings        map[string]string `yaml:"settings"`
	CancelOnly      []string          `yaml:"cancel_only"`
	NotCovered      []string          `yaml:"not_covered"`
	Requests        []*template       `yaml:"requests"`
	Exits           []*template       `yaml:"exits"`
	NearExits       []*template       `yaml:"near_exits"`
	Values          map[string]any    `yaml:"values"`
	CCXT            []map[string]any  `yaml:"ccxt"`
	SymbolIDs       map[string]string `yaml:"symbol_ids"`
	RPCMethod       []string          `yaml:"rpc_method"`
	PathInBody      map[string]string `yaml:"path_in_body"`
	// StartedByOwner are strategies that no template starts.
	StartedByOwner []struct{ Market, List string } `yaml:"started_by_owner"`

	name    string
	profile *broker.Profile // signs the requests
	spec    profileSpec
	sockets socketFile
}

// template is a valid request with placeholders.
type template struct {
	At     []string `yaml:"at"`
	Market string   `yaml:"market"`
	Mode   string   `yaml:"mode"`
	Params any      `yaml:"params"`
}

// The position modes of templates.
const hedgeMode, oneWayMode = "hedge", "one-way"

// profileSpec is what the tests read from a profile's YAML.
type profileSpec struct {
	Hosts        []string
	Controls     []string
	SecretFields map[string]string `yaml:"secret_fields"`
	Params       map[string]string
	Markets      map[string]struct{ Kind string }
	Environments []environment
	Endpoints    []struct {
		Methods, Paths, Hosts []string
		RPCMethods            []string `yaml:"rpc_methods"`
		Class, Params         string
	}
}

type environment struct {
	Name         string
	Hosts        []string
	Replace      map[string]string
	Headers      map[string]string
	WithoutPaths []string `yaml:"without_paths"`
}

// loaded has the results of loadOnce, by name.
var loaded sync.Map

// loadOnce keeps the result of load, because parsing the files in testdata takes longer than most tests. Tests must not change it.
func loadOnce[T any](name string, load func() T) T {
	result, found := loaded.Load(name)
	if !found {
		result, _ = loaded.LoadOrStore(name, load())
	}
	return result.(T)
}

// copies returns shallow copies, whose fields a test may set.
func copies[T any](originals []*T) (list []*T) {
	for _, original := range originals {
		list = append(list, new(*original))
	}
	return list
}

// loadExchanges returns the exchanges that have files in testdata.
func loadExchanges(t *testing.T) []*exchange {
	return copies(loadOnce("exchanges", func() []*exchange { return readExchanges(t) }))
}

func readExchanges(t *testing.T) (exchanges []*exchange) {
	t.Helper()
	files, err := filepath.Glob("testdata/*.yaml")
	must(t, err)
	for _, file := range files {
		e := &exchange{name: strings.TrimSuffix(filepath.Base(file), ".yaml"), IDFormat: "%d"}
		text, err := os.ReadFile(file)
		must(t, err)
		decoder := yaml.NewDecoder(bytes.NewReader(text))
		decoder.KnownFields(true)
		if err := decoder.Decode(e); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		e.loadProfile(t)
		exchanges = append(exchanges, e)
	}
	return exchanges
}

func loadExchange(t *testing.T, name string) *exchange {
	all := loadExchanges(t)
	return all[slices.IndexFunc(all, func(e *exchange) bool { return e.name == name })]
}

func (e *exchange) loadProfile(t *testing.T) {
	t.Helper()
	e.spec = loadOnce("profile "+e.name, func() (spec profileSpec) {
		text, err := os.ReadFile(filepath.Join("../../../daemon/exchange/profiles", e.name, "profile.yaml"))
		must(t, err)
		must(t, yaml.Unmarshal(text, &spec))
		return spec
	})
	profiles, err := catalog.Builtin()
	must(t, err)
	e.profile, err = profiles.Get(e.name)
	must(t, err)
}

// secretField returns the name of the credential's field that holds the secret of a [stubexchange.Key].
func (e *exchange) secretField() string {
	if e.name == "coinbase" {
		return "ed25519_seed"
	}
	return "secret"
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// plainOrder returns the template of a plain limit order in a market, or nil.
func (e *exchange) plainOrder(market string) *template {
	if at := slices.IndexFunc(e.Requests, func(r *template) bool { return r.Market == market }); at >= 0 {
		return e.Requests[at]
	}
	return nil
}

// byPrefix returns the value of the longest key with which the text begins.
func byPrefix(values map[string]string, text string) (value string) {
	longest := -1
	for prefix, v := range values {
		if strings.HasPrefix(text, prefix) && len(prefix) > longest {
			longest, value = len(prefix), v
		}
	}
	return value
}

// endpoint is a method and a path of the class trade.
type endpoint struct {
	pattern string // such as "POST api.alpaca.markets/v2/orders/*"
	params  []param
}

// param is a plain value that a request may have.
type param struct {
	path     []string // the names that lead to it; "[]" stands for an element of a list
	excludes []string // the parameters beside it, or beside an object around it, that a request must then not have
}

func (p param) String() string { return strings.Join(p.path, ".") }

// tradingEndpoints returns the profile's endpoints of the class trade. It leaves out the WebSocket messages for credential.sign.
func (e *exchange) tradingEndpoints() (endpoints []*endpoint) {
	for _, row := range e.spec.Endpoints {
		for _, method := range row.Methods {
			if row.Class != "trade" || method == "WS" {
				continue
			}
			for _, pattern := range row.Paths {
				host := byPrefix(e.Hosts, pattern)
				if len(row.Hosts) > 0 && !slices.Contains(row.Hosts, host) {
					host = row.Hosts[0]
				}
				if e.RPCMethod != nil {
					pattern += "#" + row.RPCMethods[0]
				}
				endpoints = append(endpoints, &endpoint{method + " " + host + pattern, e.parseParams(row.Params, nil)})
			}
		}
	}
	return endpoints
}

// withHost returns a template's method and path with the host before the path.
func (e *exchange) withHost(at string) string {
	if method, path, lacksHost := strings.Cut(at, " /"); lacksHost {
		return method + " " + byPrefix(e.Hosts, "/"+path) + "/" + path
	}
	return at
}

// matches reports whether a method, host and path belong to the endpoint.
func (e *endpoint) matches(at string) bool {
	isMatch, _ := path.Match(e.pattern, at) // a malformed pattern matches nothing
	prefix, isOpen := strings.CutSuffix(e.pattern, "**")
	return isMatch || isOpen && strings.HasPrefix(at, prefix)
}

var paramSyntax = regexp.MustCompile(`^([^\[{]*)(\[*)\{?([^\]}]*)`) // the name, the brackets of lists, and the name of a set

// parseParams returns the plain values in a profile's set of parameters.
func (e *exchange) parseParams(definition string, parent []string) (params []param) {
	for word := range strings.FieldsSeq(definition) {
		if set, isSet := strings.CutPrefix(word, "+"); isSet {
			params = append(params, e.parseParams(e.spec.Params[set], parent)...)
			continue
		}
		var names []string
		for one := range strings.SplitSeq(word, "|") {
			names = append(names, paramSyntax.FindStringSubmatch(one)[1])
		}
		for one := range strings.SplitSeq(word, "|") {
			parts := paramSyntax.FindStringSubmatch(one)
			name, set, at := parts[1], parts[3], slices.Clone(parent)
			if name != "" {
				at = append(at, name)
			}
			at = append(at, slices.Repeat([]string{"[]"}, len(parts[2]))...)
			others := slices.DeleteFunc(slices.Clone(names), func(other string) bool { return other == name })
			switch {
			case slices.Contains(e.Never, name) || e.Always[name] != nil || name == "*":
			case set != "" && set != "*":
				for _, inner := range e.parseParams(e.spec.Params[set], at) {
					params = append(params, param{inner.path, slices.Concat(inner.excludes, others)})
				}
			default:
				params = append(params, param{at, others})
			}
		}
	}
	return params
}

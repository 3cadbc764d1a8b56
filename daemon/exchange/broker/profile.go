package broker

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/allowlist"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/loginspec"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
	"warder/internal/publicip"
)

// Profile describes a broker's API. [Load] reads it from YAML. It must not be modified, because concurrent requests share it.
type Profile struct {
	Name  string   `yaml:"name"`  // an identifier such as "binance"; policies see it as context.broker
	Title string   `yaml:"title"` // the broker's name for people
	Hosts []string `yaml:"hosts"` // requests may go to these hosts only
	// PublicHosts have only public data. The agent passes requests to them on, and no key is ever sent there.
	PublicHosts []string `yaml:"public_hosts"`

	// Version is the number of a stored version, or 0 for a built-in profile.
	Version     uint32 `yaml:"-"`
	storedParts `yaml:"-"`

	// Experimental marks a broker whose interface is unofficial. Warder says so wherever it shows the profile.
	Experimental bool `yaml:"experimental"`
	takesStakes  bool // an entry of Attributes has account; set when the profile is loaded

	// SecretFields are the fields of a credential. A credential needs exactly one field of each group in OneOf, and all fields
	// that are in no group.
	SecretFields map[string]secretfield.Type `yaml:"secret_fields"`
	OneOf        [][]string                  `yaml:"one_of"`
	// AnyFields marks a profile for secrets that do not belong to a broker: it accepts all fields, and cannot sign.
	AnyFields bool `yaml:"any_fields"`

	Clock struct {
		Unit   string        `yaml:"unit"`   // the unit of the broker's timestamps, see expr.CheckTimeUnit
		Window time.Duration `yaml:"window"` // how long the broker accepts a signed request
	} `yaml:"clock"`

	wire.Dialect `yaml:",inline"`
	// QueryParams names the parameters that may appear in the URL's query even if the request has a body.
	QueryParams []string `yaml:"query_params"`
	// AccountID is nil unless one login opens several accounts, which requests name.
	AccountID *accountPlaces `yaml:"account_id"`

	// RPCMethod locates the method name in the body of an RPC-style request. It is either a JSON pointer or the name of a form parameter.
	RPCMethod string   `yaml:"rpc_method"`
	Schemes   []Scheme `yaml:"schemes"`
	// Logins say how the cluster gets the tokens that schemes place.
	Logins syntax.OneOrMany[loginspec.Login] `yaml:"login"`

	// Attributes says how to read the attributes that policies see. Params are sets of parameters. Endpoints refer to both by name.
	Attributes map[string]*Attributes `yaml:"attributes"`
	Params     allowlist.Sets         `yaml:"params"`
	// Markets say where the broker publishes prices. An order's "market" attribute selects one of them.
	Markets       map[string]trade.Market             `yaml:"markets"`
	marketsOfHost map[string]map[string]*trade.Market // by host and name, without {host}; compiled from Markets
	// SymbolIDs are the lists that give the symbols for the IDs in orders.
	SymbolIDs []accountspec.SymbolIDList `yaml:"symbol_ids"`
	// Spelling is for symbols that Warder does not take for the usual BASE/QUOTE.
	Spelling symbol.Spelling `yaml:"spelling"`
	// QuoteFirst means that symbols begin with the quote currency, as in KRW-BTC.
	QuoteFirst bool `yaml:"quote_first"`
	// ShareCurrency is the currency of the symbols without a slash, at a broker for shares.
	ShareCurrency string `yaml:"share_currency"`
	// FinerQuantities means that the broker's quantities can have more than eight decimals. They are rounded up, and not refused.
	FinerQuantities bool `yaml:"finer_quantities"`
	// Controls lists the controls for which all trade endpoints state the facts, see [Profile.Supports].
	Controls []Control `yaml:"controls"`
	// SpotNeedsCoins means that, in every mode of an account, the broker refuses a spot sale of missing coins unless the request borrows.
	SpotNeedsCoins bool `yaml:"spot_needs_coins"`
	// MarginBorrows means that every margin order counts as borrowing.
	MarginBorrows bool `yaml:"margin_borrows"`
	// NoExits lists the kinds of markets, other than spot, in which no order can be proved to reduce a position.
	NoExits []trade.MarketKind `yaml:"no_exits"`
	// EntryForms names, for kinds of markets, the forms of exits that the attributes cannot prove, although they prove others.
	EntryForms map[trade.MarketKind]string `yaml:"entry_forms"`
	// Endpoints classifies requests. The first endpoint that matches a request is used.
	Endpoints []Endpoint `yaml:"endpoints"`

	// Refusals are the broker's responses to refused requests. Warder uses the first entry that matches the request, or the last if none matches.
	// Every broker needs at least one.
	Refusals []refusalTemplate `yaml:"refusals"`
	// Batches are the requests whose orders can be refused one by one. The first entry that matches applies.
	Batches []batchForm `yaml:"batches"`
	// UnknownOutcomeResponse is nil if the broker has no special error response for requests that it may have executed.
	UnknownOutcome *UnknownOutcomeResponse `yaml:"unknown_outcome"`
	// RateLimits are the broker's limits for the number of requests.
	RateLimits []RateLimit `yaml:"rate_limits"`
	// OrderID lists where the broker's response to a new order has the order's ID, as JSON pointers.
	OrderID []string `yaml:"order_id"`
	// OrderIDHeader is a header of that response with a URL that ends with the ID.
	OrderIDHeader string `yaml:"order_id_header"`
	// Environments are the broker's installations with separate accounts. The first is the default.
	Environments []wire.Environment `yaml:"environments"`
	// Account says how a node reads an account and cancels its orders.
	Account accountspec.Spec `yaml:"account"`
	// Redact lists the fields of the broker's responses that contain new keys or tokens. The gateway removes their values.
	Redact []string       `yaml:"redact"`
	redact *regexp.Regexp // compiled from Redact
	// Tokens lists where a request can have a stand-in for a token, such as a listen key.
	Tokens []wire.Place `yaml:"tokens"`
	// Sockets are the broker's WebSockets on which a bot can log in. PublicSocketHosts are the hosts of all others.
	Sockets           []Socket `yaml:"sockets"`
	PublicSocketHosts []string `yaml:"public_socket_hosts"`
	socket            *Socket  // set only in the profile that a socket derives
	// FIX lists the broker's FIX gateways. Settings names the secret fields that say where the node connects.
	FIX      []FIXGateway        `yaml:"fix"`
	Settings map[string]*setting `yaml:"settings"`
	keyHint  string              // set only in the profile that a FIX gateway derives
	// LeaseKey is the template for a lease's API key, for clients that expect a certain key format. It contains the placeholder "{lease}".
	// "{length}" stands for the length of that text.
	LeaseKey string `yaml:"lease_key"`
	// Clients says how the settings of client libraries differ from the usual ones.
	Clients ClientHints `yaml:"clients"`
	// SampleURL is the URL of a GET request that only reads. "warder bench" signs it.
	SampleURL string `yaml:"sample_url"`
	// Notes are remarks for the generated tables in docs/reference/exchanges.md, by topic. They change no decision.
	Notes map[string]string `yaml:"notes"`
	// TestFields says how to read credentials in test vectors. Its keys are the names that vectors use for this broker. Each value maps the
	// secret fields to their names in the vectors.
	TestFields map[string]map[string]string `yaml:"test_fields"`
}

// ClientHints changes the lines that "warder bot add" prints.
type ClientHints struct {
	NoCCXT           bool   `yaml:"no_ccxt"`            // ccxt does not support the broker
	CCXTFuturesClass string `yaml:"ccxt_futures_class"` // the class of ccxt for a bot that trades only futures
	FreqtradeSpot    string `yaml:"freqtrade_spot"`     // a further member of freqtrade's "exchange" object, for a bot that trades spot
	// MCPServer is the command that starts the exchange's own MCP server, with its arguments.
	MCPServer []string `yaml:"mcp_server"`
	// Lines replace the usual lines. Each entry is for one library.
	Lines []ClientLines `yaml:"lines"`
}

// ClientLines is what a user enters in the code or the settings of one library.
type ClientLines struct {
	Name  string `yaml:"name"`  // the library's name in JSON output
	Title string `yaml:"title"` // the library's name for people
	Text  string `yaml:"text"`  // {api_key} stands for the lease; {https} and {wss} stand for the agent, in place of "https://" and "wss://"
}

// maxProfile is the largest size of a profile's YAML, in bytes.
const maxProfile = 256 << 10

// Load reads a profile from YAML and compiles its expressions. Its errors wrap [ErrProfile].
func Load(text []byte) (*Profile, error) { return load(text, 0) }

func load(text []byte, version uint32) (*Profile, error) {
	if len(text) > maxProfile {
		return nil, fmt.Errorf("%w: the file is longer than %d bytes", ErrProfile, maxProfile)
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	p := &Profile{Version: version, source: text}
	if err := decoder.Decode(p); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProfile, err)
	}
	if err := decoder.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: the file has more than one YAML document", ErrProfile)
	}
	if err := p.compile(); err != nil {
		return nil, fmt.Errorf("%w %s: %w", ErrProfile, p.Name, err)
	}
	return p, nil
}

// compile checks the profile and compiles its expressions.
func (p *Profile) compile() error {
	if !syntax.IsProfileName(p.Name) || p.Title == "" {
		return fmt.Errorf("a profile needs a title, and a name of at most 63 characters: a-z, 0-9 and single hyphens")
	}
	p.factNames = map[string]bool{}
	hasOnlySockets := len(p.Sockets)+len(p.FIX) > 0 && len(p.Schemes)+len(p.Endpoints) == 0
	required := []bool{len(p.Hosts) > 0, len(p.SecretFields) > 0, len(p.Schemes) > 0 || hasOnlySockets, len(p.Endpoints) > 0 || hasOnlySockets, len(p.Refusals) > 0}
	if slices.Contains(required, p.AnyFields) {
		return fmt.Errorf("a profile needs all of hosts, secret_fields, schemes, endpoints and refusals; with any_fields, it must have none of them")
	}
	if p.AnyFields {
		return nil
	}
	for _, host := range p.Hosts {
		if !wire.ValidHost(host) || !strings.Contains(host, ".") {
			return fmt.Errorf("host %q must be a full name in lower case, without a port", host)
		}
	}
	if err := expr.CheckTimeUnit([]string{p.Clock.Unit}); err != nil {
		return fmt.Errorf("clock: %w", err)
	}
	if p.Clock.Window <= 0 || p.Clock.Window > time.Hour {
		return fmt.Errorf("clock: the window must be longer than 0 and at most 1h")
	}
	if err := p.Dialect.Compile(); err != nil {
		return err
	}
	for name := range p.SecretFields {
		if !syntax.FieldName().MatchString(name) {
			return fmt.Errorf("invalid name %q of a secret field", name)
		}
	}
	if p.SecretFields[secretfield.APIKey] != secretfield.Text {
		return fmt.Errorf("secret_fields needs the field %s of type %s, which identifies the key", secretfield.APIKey, secretfield.Text)
	}
	if p.LeaseKey != "" && !strings.Contains(p.LeaseKey, leasePlaceholder) {
		return fmt.Errorf("lease_key must contain %s", leasePlaceholder)
	}
	if err := p.AccountID.compile(p); err != nil {
		return err
	}
	if err := p.compileLogins(); err != nil {
		return err
	}
	p.redact = p.compileRedact()
	if err := p.checkFieldNames(slices.Concat(p.OneOf...)); err != nil {
		return fmt.Errorf("one_of: %w", err)
	}
	for i := range p.Schemes {
		if err := p.Schemes[i].compile(p); err != nil {
			return fmt.Errorf("scheme %q: %w", p.Schemes[i].Name, err)
		}
	}
	if err := p.compileMarkets(); err != nil {
		return err
	}
	for name, expressions := range p.Attributes {
		if err := expressions.compile(p); err != nil {
			return fmt.Errorf("attributes %s: %w", name, err)
		}
	}
	for i := range p.RateLimits {
		if err := p.RateLimits[i].compile(p); err != nil {
			return fmt.Errorf("rate limit %d: %w", i+1, err)
		}
	}
	if err := p.UnknownOutcome.compile(p); err != nil {
		return fmt.Errorf("unknown_outcome: %w", err)
	}
	for i := range p.Refusals {
		if err := p.Refusals[i].compile(p); err != nil {
			return fmt.Errorf("refusal %d: %w", i+1, err)
		}
	}
	for i := range p.Endpoints {
		if err := p.Endpoints[i].compile(p); err != nil {
			return fmt.Errorf("endpoint %d (%s): %w", i+1, p.Endpoints[i].Paths, err)
		}
		p.AcceptsOther = p.AcceptsOther || slices.Contains(p.Endpoints[i].Content, wire.ContentOther)
	}
	if err := p.compileEnvironments(); err != nil {
		return fmt.Errorf("environments: %w", err)
	}
	if err := p.checkLoginHosts(); err != nil {
		return err
	}
	if err := p.compileAccount(); err != nil {
		return err
	}
	return errors.Join(p.compileBatches(), p.compileSockets(), p.compileFIX())
}

// SupportsTrading reports whether orders to buy and sell can be placed at the broker. Services such as GitHub have none.
func (p *Profile) SupportsTrading() bool {
	for _, order := range p.Attributes {
		if order.Side.Evaluate != nil {
			return true
		}
	}
	return p.takesStakes
}

// IsService reports whether the profile is that of a service without orders. In a profile of one's own, the class trade may mean any change.
func (p *Profile) IsService() bool {
	return !p.SupportsTrading() && (p.Version == 0 || p.ExtendsBuiltin())
}

// checkFieldNames returns an error if a name is not in secret_fields.
func (p *Profile) checkFieldNames(names []string) error {
	for _, name := range names {
		if _, ok := p.SecretFields[name]; !ok {
			return fmt.Errorf("secret_fields has no field %q", name)
		}
	}
	return nil
}

// storedParts are the fields of a [Profile] that stored files need.
type storedParts struct {
	source    []byte            // the YAML of a built-in profile
	IsOwn     bool              // the whole profile is stored
	factNames map[string]bool   // the parameters that attributes read, see plainName
	likeHosts map[string]string // for each added host, the host that it is like
	additions int               // see maxAdditions
	// Misfits says why this release would not store the profile again: its mistakes, and the additions that no longer fit the built-in profile.
	Misfits []string
}

// ID returns "name@version", or the name of a built-in profile.
func (p *Profile) ID() string {
	if p.Version == 0 {
		return p.Name
	}
	return fmt.Sprintf("%s@%d", p.Name, p.Version)
}

// ExtendsBuiltin reports whether the profile is a built-in one with stored additions.
func (p *Profile) ExtendsBuiltin() bool { return p.Version > 0 && !p.IsOwn }

// Source returns the YAML of a built-in profile.
func (p *Profile) Source() string { return string(p.source) }

// LoadOwn reads a whole profile that an administrator has stored. The caller must have bounded the size of the document.
func LoadOwn(decoder *yaml.Decoder, version uint32) (*Profile, error) {
	p := &Profile{Version: version, IsOwn: true}
	if err := decoder.Decode(p); err != nil {
		return nil, err
	}
	if p.AnyFields {
		return nil, errors.New("any_fields: use the built-in profile static for secrets that Warder does not send")
	}
	if err := p.compile(); err != nil {
		return nil, err
	}
	hosts := slices.Concat(p.Hosts, p.PublicHosts)
	for _, address := range slices.Concat(p.SocketAddresses(), p.FIXAddresses()) {
		host, _, _ := strings.Cut(strings.Replace(address, ":", "/", 1), "/")
		hosts = append(hosts, host)
	}
	for _, host := range hosts {
		if err := checkStoredHost(host); err != nil {
			return nil, fmt.Errorf("hosts: %w", err)
		}
	}
	return p, nil
}

// LoadCopy compiles a built-in profile again, so that additions can change the copy.
func LoadCopy(builtin *Profile, version uint32) (*Profile, error) {
	p, err := load(builtin.source, version)
	if err != nil {
		return nil, err
	}
	// The node counts requests for each *RateLimit, and the broker counts those of all versions together.
	p.RateLimits = builtin.RateLimits
	for i := range p.Sockets {
		p.Sockets[i].Profile.RateLimits = builtin.Sockets[i].Profile.RateLimits
	}
	for i := range p.FIX {
		p.FIX[i].Profile.RateLimits = builtin.FIX[i].Profile.RateLimits
	}
	return p, nil
}

// dnsName matches the names that certificates can have. The last label begins with a letter: proxies read 0xa.1 as an address.
var dnsName = lazy.Regexp(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

func checkStoredHost(host string) error {
	if ip, err := netip.ParseAddr(host); err == nil && ip.Is4() {
		return publicip.Check(ip, netip.MustParsePrefix("0.0.0.0/0")) // only each node knows its private networks
	}
	if !wire.ValidHost(host) || !dnsName().MatchString(host) {
		return fmt.Errorf("%.260q must be a full name in lower case or an IPv4 address, without a port", host)
	}
	return nil
}

// TakesStakes reports whether the profile describes a broker for binary options. There, an order's value is its stake in the currency of
// the account, and one secret can open both demo and real accounts.
func (p *Profile) TakesStakes() bool { return p.takesStakes }

// ExperimentalNote returns what users must know about an experimental profile, or "" for any other.
func (p *Profile) ExperimentalNote() string {
	if !p.Experimental {
		return ""
	}
	return "the interface of " + p.Title + " is unofficial and can change at any time, and its terms may forbid bots"
}

// HasNonces reports whether some requests to the broker need a nonce that is greater than all earlier ones.
func (p *Profile) HasNonces() bool {
	return slices.ContainsFunc(p.Schemes, func(s Scheme) bool { return s.Nonce != nil })
}

package broker

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
)

// Socket describes one WebSocket API of a broker.
type Socket struct {
	Name string `yaml:"name"`
	// Hosts maps each host to the host of the REST API for the same accounts, which policies see and which has the prices.
	// "www.okx.com/demo" also names the environment, if headers select it.
	Hosts map[string]string  `yaml:"hosts"`
	Ports []string           `yaml:"ports"` // besides 443
	Paths []wire.PathPattern `yaml:"paths"`

	// Query lists the parameters that the URL may have, like the params of an endpoint.
	Query string `yaml:"query"`
	// Headers names the bot's headers that the broker gets. AddHeaders are sent with them.
	Headers    []string          `yaml:"headers"`
	AddHeaders map[string]string `yaml:"add_headers"`
	// Tokens lists where the URL or a message has a token. A value there must be a stand-in.
	Tokens []wire.Place `yaml:"tokens"`
	// TokenLists are the places of lists in which tokens can stand among other names: a JSON array, or a text with slashes between its
	// elements. A token can have a suffix that begins with @.
	TokenLists []wire.Place `yaml:"token_lists"`
	// TokenInPath says that the path's segments can be tokens.
	TokenInPath bool `yaml:"token_in_path"`

	Framing framing.Name `yaml:"framing"`
	// KeepAlives are texts that pass without a decision, such as "ping".
	KeepAlives []string `yaml:"keep_alives"`
	// MessageName reads the name that rpc_methods matches.
	MessageName expr.Expression `yaml:"message_name"`
	// NameIsMember replaces MessageName: a message's name is that of one of its members, as in {"buy": 1, "price": 5}.
	NameIsMember bool `yaml:"name_is_member"`
	// ID points to the value that the broker repeats in its answer. NumericID says that it must be a number.
	ID        string `yaml:"id"`
	NumericID bool   `yaml:"numeric_id"`

	Clock *struct {
		Unit   string        `yaml:"unit"`
		Window time.Duration `yaml:"window"`
	} `yaml:"clock"` // if it differs from the profile's
	// Schemes sign messages, and with "content: [none]" the opening request. A message that matches no scheme has no signature.
	Schemes []Scheme `yaml:"schemes"`
	// Messages classifies the bot's messages. Each row needs params, and has no methods.
	Messages   []Endpoint      `yaml:"messages"`
	Refusals   []SocketRefusal `yaml:"refusals"`
	Batches    []batchForm     `yaml:"batches"`
	RateLimits []RateLimit     `yaml:"rate_limits"`
	Incoming   IncomingSpec    `yaml:"incoming"`

	// Profile is the broker's profile with the socket's schemes and messages instead of those for REST.
	Profile *Profile           `yaml:"-"`
	APIs    map[string]RestAPI `yaml:"-"` // compiled from Hosts
}

// RestAPI is where the REST requests for the accounts of a socket's host go.
type RestAPI struct {
	Host    string
	Headers map[string]string // that select the environment
}

// compileSockets compiles the sockets. All other parts of the profile must be compiled.
func (p *Profile) compileSockets() error {
	for key, hosts := range map[string][]string{"public_hosts": p.PublicHosts, "public_socket_hosts": p.PublicSocketHosts} {
		if i := slices.IndexFunc(hosts, func(host string) bool { return !wire.ValidHost(host) }); i >= 0 {
			return fmt.Errorf("%s: %q must be a name in lower case, without a port", key, hosts[i])
		}
	}
	for i := range p.Sockets {
		if err := p.Sockets[i].compile(p); err != nil {
			return fmt.Errorf("socket %q: %w", p.Sockets[i].Name, err)
		}
	}
	return nil
}

func (s *Socket) compile(parent *Profile) error {
	if s.Name == "" || len(s.Hosts) == 0 || len(s.Paths) == 0 || len(s.Refusals) == 0 {
		return errors.New("a socket needs a name, hosts, paths and refusals")
	}
	s.Profile = s.deriveProfile(parent)
	p := s.Profile
	errs := []error{
		s.compileHosts(parent), expr.CheckTimeUnit([]string{p.Clock.Unit}), syntax.CheckJSONPointers([]string{s.ID}), syntax.Within("incoming", s.Incoming.compile(p)),
		expr.NewRequestScope(p.IsOwn).CompileAll(expr.Text, &s.MessageName), p.compileBatches(),
	}
	for i := range p.Schemes {
		p.Schemes[i].Covers = new(RequestParts) // these signatures never leave the node
		errs = append(errs, syntax.Within("scheme "+p.Schemes[i].Name, p.Schemes[i].compile(p)))
	}
	for i := range p.Endpoints {
		errs = append(errs, syntax.Within(fmt.Sprintf("message %d", i), s.compileMessage(&p.Endpoints[i])))
	}
	for i := range s.Refusals {
		errs = append(errs, syntax.Within(fmt.Sprintf("refusal %d", i+1), s.Refusals[i].compile(p, i == len(s.Refusals)-1)))
	}
	for i := range p.RateLimits {
		errs = append(errs, syntax.Within(fmt.Sprintf("rate limit %d", i+1), p.RateLimits[i].compile(p)))
	}
	return errors.Join(errs...)
}

// deriveProfile returns a profile that parses and signs messages like requests. Its first endpoint is the opening request.
func (s *Socket) deriveProfile(parent *Profile) *Profile {
	p := *parent
	p.socket, p.Sockets, p.Schemes, p.RateLimits, p.Tokens, p.Refusals = s, nil, s.Schemes, s.RateLimits, s.Tokens, nil
	p.RPCMethod, p.PayloadHeader, p.BodyInBase64, p.AcceptsOther, p.MaxBody, p.Port, p.QueryParams = "/", "", false, false, 0, 0, nil
	p.Endpoints = append([]Endpoint{{Content: []wire.BodyKind{wire.ContentNone}, Class: ClassRead, Params: &s.Query}}, s.Messages...)
	p.Batches = s.Batches
	if s.Clock != nil {
		p.Clock = *s.Clock
	}
	return &p
}

func (s *Socket) compileHosts(parent *Profile) error {
	s.APIs = map[string]RestAPI{}
	for host, target := range s.Hosts {
		restHost, name, hasEnvironment := strings.Cut(target, "/")
		if !wire.ValidHost(host) || !slices.Contains(parent.Hosts, restHost) {
			return fmt.Errorf("hosts must map a name in lower case to one of the profile's hosts, not %s to %s", host, restHost)
		}
		api := RestAPI{Host: restHost}
		if hasEnvironment {
			environment, err := parent.Environment(name)
			if err != nil {
				return err
			}
			api.Headers = environment.Headers
		}
		s.APIs[host] = api
	}
	return nil
}

func (s *Socket) compileMessage(row *Endpoint) error {
	switch {
	case row.Params == nil:
		return errors.New("params is required, because a broker could read an unlisted member, such as OP, as the message's name")
	case row.Class == ClassToken || row.Class == ClassKeyManagement:
		return errors.New("a message cannot return keys or tokens; give a login the class read, and list its tokens in incoming.redact")
	case row.Class != ClassRead && (s.ID == "" || s.Incoming.ID.Source == ""):
		return errors.New("a message that changes something needs the socket's id and incoming.id")
	}
	if row.Methods = []string{"WS"}; len(row.Paths) == 0 {
		row.Paths = s.Paths
	}
	return row.compile(s.Profile)
}

// SocketAddresses returns the broker's WebSockets, sorted. Each is a host with the pattern of a path, or a host alone if it is only public.
func (p *Profile) SocketAddresses() []string {
	addresses := slices.Clone(p.PublicSocketHosts)
	for i := range p.Sockets {
		for host := range maps.Keys(p.Sockets[i].Hosts) {
			for _, path := range p.Sockets[i].Paths {
				addresses = append(addresses, host+path.String())
			}
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// FindSocket returns the socket at a host, port and path, or nil. port is empty if the URL has none.
func (p *Profile) FindSocket(host, port, path string) *Socket {
	segments := strings.Split(strings.TrimPrefix(path, "/"), "/")
	return syntax.Find(p.Sockets, func(s *Socket) bool {
		return s.Hosts[host] != "" && (port == "" || port == "443" || slices.Contains(s.Ports, port)) &&
			slices.ContainsFunc(s.Paths, func(pattern wire.PathPattern) bool { return pattern.Matches(segments) })
	})
}

// Classify returns the call for a message that was sent to an address. The call owns the message from then on.
func (s *Socket) Classify(message *wire.Parsed, address string) (*Call, error) {
	row := s.Profile.findEndpoint(message)
	if row == nil {
		return nil, fmt.Errorf("%w: the message %s at %s", ErrUnclassified, wire.NameForError(message.MessageName), address)
	}
	return s.Profile.readCall(&Call{profile: s.Profile, request: message, endpoint: row})
}

// NamingMember returns the first member of a message that names a listed message, or else its first member. The params of that message
// decide whether it may have the others.
func (s *Socket) NamingMember(x *wire.JSON) (first string) {
	for _, i := range x.Children(0) {
		name := x.Nodes[i].Name
		if slices.ContainsFunc(s.Messages, func(row Endpoint) bool { return slices.Contains(row.RPCMethods, name) }) {
			return name
		}
		if first == "" && "/"+name != s.ID {
			first = name
		}
	}
	return first
}

// MessageName returns the name of a WebSocket message, such as "order.create", or "".
func (c *Call) MessageName() string { return c.request.MessageName }

// isUnsigned reports whether the call is a WebSocket message, or an opening request, that needs no signature.
func (c *Call) isUnsigned() bool {
	p := c.profile
	return p.socket != nil && !slices.ContainsFunc(p.Schemes, func(s Scheme) bool { return s.Match.Matches(p, c.request) })
}

// LogsIn reports whether a call on a WebSocket has a signature or a token.
func (c LeasedCall) LogsIn() bool {
	return len(c.tokens) > 0 || slices.ContainsFunc(c.profile.Schemes, func(s Scheme) bool { return s.logsIn() && s.Match.Matches(c.profile, c.request) })
}

// WithID returns a WebSocket message with another ID, which consists of digits. previous is the bot's ID as it is written, without quotes; it is
// "0" if the message has none.
func (c LeasedCall) WithID(digits string) (_ LeasedCall, previous string, err error) {
	s := c.profile.socket
	x, isNumber := c.request.JSON, s.NumericID
	previous = "0"
	if i, hasID := x.ByPointer[s.ID]; hasID && !x.IsNull(i) {
		if previous = x.Raw(i); x.Nodes[i].Kind > wire.JSONString || len(previous) > wire.MaxIdentifier {
			return c, "", wire.Malformedf("the message's ID must be a number, or a text of at most %d bytes", wire.MaxIdentifier)
		}
		if isNumber = x.Nodes[i].Kind != wire.JSONString; !isNumber {
			previous = previous[1 : len(previous)-1]
		}
	}
	changed := *c.Call
	changed.request = c.request.Clone()
	if !isNumber {
		digits = wire.QuoteJSON(digits)
	}
	err = changed.request.PutJSON(s.ID, digits)
	return LeasedCall{&changed}, previous, err
}

package broker

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
)

// FIXGateway describes one FIX API of a broker. FIX.md explains it.
type FIXGateway struct {
	Name string `yaml:"name"`
	// Addresses maps each host:port to the host of the REST API for the same accounts, which policies see and which has the prices.
	// Without it, the Logon's scheme must copy host and port from the credential.
	Addresses map[string]string `yaml:"addresses"`
	// Versions lists the values of BeginString (8).
	Versions []string `yaml:"versions"`
	Rules    FIXRules `yaml:"rules"`

	// Logon lists the tags of the Logon besides its header, like the params of an endpoint. Logout lists those that a Logout passes on.
	Logon  string `yaml:"logon"`
	Logout []int  `yaml:"logout"`
	// Schemes sign the Logon. A message that matches no scheme has no signature.
	Schemes []Scheme `yaml:"schemes"`
	// KeyHint tells a user whose key fits no scheme what to do.
	KeyHint string `yaml:"key_hint"`
	// Groups maps the tag that counts the entries of a repeating group to the tag with which each entry begins.
	Groups map[int]int `yaml:"groups"`
	// Messages classifies the bot's application messages. Each row names their types in rpc_methods, and needs params.
	Messages []Endpoint       `yaml:"messages"`
	Refusals []fixmsg.Refusal `yaml:"refusals"` // come before those of the standard
	Batches  []batchForm      `yaml:"batches"`  // Refusals has the errors of their orders
	// TryAgain has the values that replace those of a refusal, by tag, if the same message can pass later.
	TryAgain   map[int]string `yaml:"try_again"`
	RateLimits []RateLimit    `yaml:"rate_limits"`
	Answers    FIXAnswers     `yaml:"answers"`

	// Profile is the broker's profile with the gateway's schemes and messages instead of those for REST. Its first endpoint is the Logon.
	Profile *Profile `yaml:"-"`
}

// FIXRules says how a broker numbers the messages of a session.
type FIXRules struct {
	// KeepsNumbers means that a new connection continues the numbers of the last one, unless its Logon has 141=Y. Otherwise each connection
	// begins with 1.
	KeepsNumbers bool `yaml:"keeps_numbers"`
	// Resumes means that each connection begins with 1, but that the broker then skips to the numbers of the last one if the Logon has 141=N.
	Resumes bool `yaml:"resumes"`
	// NoResetFlag means that the broker does not document ResetSeqNumFlag (141). Its Logon then has the flag only if the bot's has it.
	NoResetFlag bool `yaml:"no_reset_flag"`
	// NoResend means that the broker does not answer a ResendRequest.
	NoResend bool `yaml:"no_resend"`
}

const (
	methodFIX = "FIX"
	TypeLogon = "A"
	// sessionTypes are the messages that only the node writes.
	sessionTypes = "A012345"
)

// compileFIX compiles the FIX gateways. All other parts of the profile must be compiled.
func (p *Profile) compileFIX() error {
	errs := []error{p.compileSettings()}
	for i := range p.FIX {
		errs = append(errs, syntax.Within(fmt.Sprintf("fix %q", p.FIX[i].Name), p.FIX[i].compile(p)))
	}
	return errors.Join(errs...)
}

func (g *FIXGateway) compile(parent *Profile) error {
	if !syntax.Name().MatchString(g.Name) || len(g.Versions) == 0 || len(g.Schemes) == 0 {
		return errors.New("a FIX gateway needs a name of a-z, 0-9 and single hyphens, versions and schemes")
	}
	p := g.deriveProfile(parent)
	g.Profile = p
	errs := []error{g.checkAddresses(parent), syntax.Within("answers", g.Answers.compile(p)), p.compileBatches()}
	for _, version := range g.Versions {
		if !slices.Contains([]string{"FIX.4.2", "FIX.4.4", "FIXT.1.1"}, version) {
			errs = append(errs, fmt.Errorf("unknown version %q; use FIX.4.2, FIX.4.4 or FIXT.1.1", version))
		}
	}
	for i := range p.Schemes {
		s := &p.Schemes[i]
		s.Covers = new(RequestParts) // these signatures never leave the node
		if len(s.Match.RPCMethods) == 0 {
			s.Match.RPCMethods = []string{TypeLogon}
		}
		errs = append(errs, syntax.Within("scheme "+s.Name, s.compile(p)))
	}
	if !slices.ContainsFunc(p.Schemes, func(s Scheme) bool { return slices.Contains(s.Match.RPCMethods, TypeLogon) && s.logsIn() }) {
		errs = append(errs, errors.New("a scheme must sign the Logon"))
	}
	for i := range p.Endpoints {
		errs = append(errs, syntax.Within(fmt.Sprintf("message %v", p.Endpoints[i].RPCMethods), g.compileMessage(&p.Endpoints[i], i == 0)))
	}
	if g.TryAgain == nil {
		g.TryAgain = fixmsg.StandardTryAgain()
	}
	g.Refusals = append(g.Refusals, fixmsg.StandardRefusals()...)
	for i := range g.Refusals {
		errs = append(errs, syntax.Within(fmt.Sprintf("refusal %d", i+1), g.Refusals[i].Compile()))
	}
	for i := range p.RateLimits {
		errs = append(errs, syntax.Within(fmt.Sprintf("rate limit %d", i+1), p.RateLimits[i].compile(p)))
	}
	return errors.Join(errs...)
}

// deriveProfile returns a profile that parses and signs messages like requests, and that reads the results of [fixsession.Request.Answer].
func (g *FIXGateway) deriveProfile(parent *Profile) *Profile {
	p := *parent
	p.socket, p.Sockets, p.FIX, p.Schemes, p.RateLimits, p.Tokens, p.Refusals = &Socket{}, nil, nil, g.Schemes, g.RateLimits, nil, nil
	p.RPCMethod, p.QueryParams, p.Clock.Unit, p.keyHint, p.Batches = "/35", nil, "ms", g.KeyHint, g.Batches
	logon := Endpoint{RPCMethods: []string{TypeLogon}, Class: ClassRead, Params: new("8 34 49 52 56 98 108 141 " + g.Logon)}
	p.Endpoints = append([]Endpoint{logon}, g.Messages...)

	p.OrderID, p.Account.OK, p.Account.Rejected = []string{"/ids/0"}, expr.Expression{}, expr.Expression{Source: "on('/rejected')"}
	p.Account.Orders = slices.Clone(p.Account.Orders)
	for i := range p.Account.Orders {
		list := &p.Account.Orders[i]
		if list.Answer = nil; list.OCO != nil && list.OCO.SecondID != "" {
			list.OCO = &accountspec.OCOSpec{SecondID: "/ids/1"}
		}
	}
	return &p
}

func (g *FIXGateway) checkAddresses(parent *Profile) error {
	if len(g.Addresses) == 0 && (parent.Settings["host"] == nil || parent.Settings["port"] == nil) {
		return errors.New("addresses is required, unless the profile has the settings host and port")
	}
	for address, restHost := range g.Addresses {
		if !ValidFIXAddress(address) || !slices.Contains(parent.Hosts, restHost) {
			return fmt.Errorf("addresses must map host:port in lower case to one of the profile's hosts, not %s to %s", address, restHost)
		}
	}
	return nil
}

func ValidFIXAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	n, ok := fixmsg.Number(port)
	return err == nil && wire.ValidHost(host) && ok && n > 0 && n < 1<<16
}

func (g *FIXGateway) compileMessage(row *Endpoint, isLogon bool) error {
	switch {
	case row.Params == nil || len(row.RPCMethods) == 0 || row.MatchParams:
		return errors.New("a message needs rpc_methods and params, and cannot have match_params")
	case !isLogon && slices.ContainsFunc(row.RPCMethods, func(t string) bool { return strings.Contains(sessionTypes, t) && len(t) < 2 }):
		return errors.New("the node writes the messages of the session itself")
	case row.Class == ClassToken || row.Class == ClassKeyManagement:
		return errors.New("a message cannot return keys or tokens")
	}
	row.Methods, row.Paths, row.Params = []string{"WS"}, []wire.PathPattern{{g.Name}}, new("35 "+*row.Params)
	if err := row.compile(g.Profile); err != nil {
		return err
	}
	row.Methods = []string{methodFIX}
	return fixmsg.CheckTags(row.Allowed.Set, g.Groups)
}

// FIXAddresses returns the host:port of each of the broker's FIX gateways, sorted. It lacks a gateway whose address is in the credential.
func (p *Profile) FIXAddresses() (addresses []string) {
	for i := range p.FIX {
		addresses = slices.AppendSeq(addresses, maps.Keys(p.FIX[i].Addresses))
	}
	slices.Sort(addresses)
	return addresses
}

// FindFIX returns the gateway at an address, and the host that policies see.
func (p *Profile) FindFIX(address string) (*FIXGateway, string, error) {
	for i := range p.FIX {
		if g := &p.FIX[i]; g.Addresses[address] != "" || len(g.Addresses) == 0 {
			return g, cmp.Or(g.Addresses[address], p.Hosts[0]), nil
		}
	}
	if len(p.FIX) == 0 {
		return nil, "", fmt.Errorf("%w: the lease is for %s, whose profile has no FIX gateway", ErrHost, p.Title)
	}
	return nil, "", fmt.Errorf("%w: the lease is for %s; use one of its FIX gateways: %s", ErrHost, p.Title, strings.Join(p.FIXAddresses(), ", "))
}

// Parse returns the call for a message of one of the gateway's rows. host is that of the REST API.
func (g *FIXGateway) Parse(host string, fields fixmsg.Message, row *Endpoint) (*Call, error) {
	x, err := fields.ToJSON(row.Allowed.Set, g.Groups)
	if err != nil {
		return nil, err
	}
	p := g.Profile
	return p.readCall(&Call{profile: p, endpoint: row, request: &wire.Parsed{
		Method: methodFIX, Scheme: "fix", Host: host, Path: "/" + g.Name, Segments: row.Paths[0], Content: wire.ContentJSON, JSON: x, MessageName: fields.Type(),
	}})
}

// FIXAnswers says how to find and read the answer to an order. Its expressions read a broker's message as an object with the first value of
// each tag. Each field has a default that follows the FIX standard.
type FIXAnswers struct {
	// IDTags lists the tags of a bot's message whose values the broker can repeat where ID reads.
	IDTags []int `yaml:"id_tags"`
	// ID reads the bot's name for the order, list or quote that the message is about. It is empty for a message that answers no order.
	ID expr.Expression `yaml:"id"`
	// IDOfChange is a second place, for the answer to a change of an order.
	IDOfChange expr.Expression `yaml:"id_of_change"`
	OrderID    expr.Expression `yaml:"order_id"`
	Rejected   expr.Expression `yaml:"rejected"`
	// Unknown is the condition under which the broker may have placed the order, although it rejects the message.
	Unknown expr.Expression `yaml:"unknown"`
	Fill    expr.Expression `yaml:"fill"` // the message reports a fill, or the end of an order
	// Repeats lists the tags in which a report must agree with the order, if both have them.
	Repeats []int `yaml:"repeats"`
}

func (a *FIXAnswers) compile(p *Profile) error {
	// Reports on request (150=I, in FIX 4.2 20=3) and about a cancellation answer no order.
	const isAside = "any(is('/150', 'I', '6'), is('/20', '3'), all(is('/150', '4'), has('/41'), not(eq(field('/41'), field('/11')))))"
	a.ID.Source = cmp.Or(a.ID.Source,
		"if(all(is('/35', '8', '9'), not("+isAside+")), field('/11'), if(eq(field('/35'), 'N'), field('/66'), if(single(field('/35'), '^(AI|b)$'), field('/117'), '')))")
	a.OrderID.Source = cmp.Or(a.OrderID.Source, "if(is('/37', 'NONE'), '', field('/37'))")
	a.Rejected.Source = cmp.Or(a.Rejected.Source, "any(is('/150', '8'), is('/35', '9'), is('/431', '7'), is('/297', '5'))")
	a.Fill.Source = cmp.Or(a.Fill.Source, "all(is('/35', '8'), not(is('/150', 'I')), is('/39', '1', '2', '3', '4', 'C'))")
	if a.IDTags == nil {
		a.IDTags = []int{fixmsg.TagClOrdID, 66, 117}
	}
	if a.Repeats == nil {
		a.Repeats = []int{55, 54, 38, 44}
	}
	sc := expr.NewRowScope(p.IsOwn)
	expr.MarkGuards(&a.Unknown, &a.Fill)
	if err := sc.CompileAll(expr.Text, &a.ID, &a.IDOfChange, &a.OrderID); err != nil {
		return err
	}
	return sc.CompileAll(expr.Bool, &a.Rejected, &a.Unknown, &a.Fill, &p.Account.Rejected)
}

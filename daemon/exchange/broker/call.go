package broker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/loginspec"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Call is a parsed and classified broker request. It is immutable, so Warder signs exactly the request that the policies allowed.
type Call struct {
	profile      *Profile
	request      *wire.Parsed
	endpoint     *Endpoint
	order        trade.Order
	orders       []trade.OrderFacts
	common       trade.OrderFacts // the facts that all orders share
	lacksSymbols bool             // an order names its symbol by an ID, and there was no lookup

	standIns StandIns // set by WithStandIns, like tokens
	tokens   []token

	tokenCall *loginspec.TokenCall // nil unless the node answers the request itself
	window    time.Duration        // set by Verify
}

// Parse parses a request, classifies its endpoint and reads the attributes that policies see. Its errors are [wire.ErrMalformed],
// [ErrHost] and [ErrUnclassified]. Only a request that Parse accepts can be signed.
func (p *Profile) Parse(r wire.Request) (*Call, error) {
	c, err := p.parseAndClassify(r)
	if err != nil {
		return nil, err
	}
	return p.readCall(c)
}

// readCall checks the parameters of a classified request, and reads its orders.
func (p *Profile) readCall(c *Call) (*Call, error) {
	if err := p.checkParams(c.request, c.endpoint); err != nil {
		return nil, p.withParamHint(c.request, c.endpoint, err)
	}
	if err := c.readOrders(nil); err != nil {
		return nil, err
	}
	return c, nil
}

// parseAndClassify parses a request and finds its endpoint, but does not check or read the parameters. The call's context has only
// broker, class, host and method.
func (p *Profile) parseAndClassify(r wire.Request) (*Call, error) {
	request, err := p.ParseRequest(r)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(p.Hosts, request.Host) {
		return nil, fmt.Errorf("%w: %s is not a host of %s", ErrHost, request.Host, p.Name)
	}
	if found := loginspec.FindTokenCall(p.Logins, p.Environments, p.listedHost(request.Host), request); found != nil {
		return &Call{profile: p, request: request, endpoint: tokenEndpoint, tokenCall: found}, nil
	}
	row, err := p.classify(request)
	if errors.Is(err, ErrUnclassified) {
		return nil, p.withEndpointHint(request, err)
	} else if err != nil {
		return nil, err
	}
	return &Call{profile: p, request: request, endpoint: row}, nil
}

// Class returns the endpoint's class.
func (c *Call) Class() Class { return c.endpoint.Class }

// OnlyReads reports whether the request changes nothing. That is so for the class read, and for a list of API keys that the profile marks.
func (c *Call) OnlyReads() bool {
	return c.Class() == ClassRead || c.Class() == ClassKeyManagement && c.endpoint.OnlyReads
}

// Effect returns the request's effect, or "" if it neither trades nor cancels. A request with several orders reduces only if each of them does.
func (c *Call) Effect() trade.Effect {
	if len(c.orders) > 0 && !slices.ContainsFunc(c.orders, func(o trade.OrderFacts) bool { return o.Effect != trade.Reduces }) {
		return trade.Reduces
	}
	return c.endpoint.Effect
}

// Host returns the host that the request goes to.
func (c *Call) Host() string { return c.request.Host }

// Path returns the URL's path, without the query.
func (c *Call) Path() string { return c.request.Path }

// Method returns the HTTP method, or "WS" for a WebSocket message.
func (c *Call) Method() string { return c.request.Method }

// Unsigned returns the request as it was parsed.
func (c *Call) Unsigned() wire.Request { return c.request.ToRequest() }

// JSON returns the JSON body, or nil. Callers must not modify it.
func (c *Call) JSON() *wire.JSON { return c.request.JSON }

// Order returns the order details that the request states, such as symbol, side and quantity.
func (c *Call) Order() trade.Order { return c.order }

// Orders returns the facts of each order in the request. It returns none if the profile does not say where the endpoint's orders are.
// Callers must not modify the result.
func (c *Call) Orders() []trade.OrderFacts { return c.orders }

// PolicyContext returns the policy context of the action credential.sign. It always contains broker, class, host and method. It contains
// symbol, side, qty, price, quote_qty and notional only if the request states them. A request that trades or cancels has effect. One that
// trades can have market, borrows, leverage and account.
func (c *Call) PolicyContext() map[string]any {
	return c.policyContext(c.common, c.Effect())
}

func (c *Call) policyContext(order trade.OrderFacts, effect trade.Effect) map[string]any {
	context := make(map[string]any, 14) // with room for the order's facts
	context["broker"], context["class"], context["host"], context["method"] = c.profile.Name, string(c.Class()), c.Host(), c.Method()
	order.AddToContext(context)
	trade.SetUnlessZero(context, "effect", string(effect))
	trade.SetUnlessZero(context, "account", string(cmp.Or(order.Account, c.accountType())))
	if c.Class() == ClassTrade {
		trade.SetUnlessZero(context, "market", string(order.Kind))
		trade.SetUnlessZero(context, "leverage", order.Leverage.Units())
		if order.Borrows || c.profile.Supports(ControlNoBorrowing) {
			context["borrows"] = order.Borrows
		}
	}
	return context
}

// BatchPolicyContexts returns a policy context for each order of a batch, or nil if the request does not have several orders.
func (c *Call) BatchPolicyContexts() (contexts []map[string]any) {
	if len(c.orders) < 2 {
		return nil
	}
	for _, order := range c.orders {
		contexts = append(contexts, c.policyContext(order.CertainFacts(), order.Effect))
	}
	return contexts
}

// Sign signs the request with a credential. If the caller sent an API key or a signature, Sign replaces it.
func (c *Call) Sign(credential *secretfield.Fields, now time.Time) (wire.Request, error) {
	e, err := c.sign(credential, now, signing, wire.HostAndPath{})
	if err != nil {
		return wire.Request{}, err
	}
	return e.Request.ToRequest(), nil
}

// LeasedCall is a Call that the node may sign with the credential and send. [Call.Verify] returns one for a request with a valid lease signature.
// The node also builds its own to list or cancel open orders; see [accountspec.Spec].
type LeasedCall struct{ *Call }

// Verify checks that the request is signed with a lease. A lease is a key pair that has the broker's format but works only with Warder.
// Verify signs a copy of the request with the lease, and returns [wire.ErrLease] if the copy differs from the original.
func (c *Call) Verify(lease *secretfield.Fields, now time.Time) (LeasedCall, error) {
	if c.tokenCall != nil {
		withLease, err := c.tokenCall.Verify(c.request, lease)
		if err != nil {
			return LeasedCall{}, err
		}
		verified := *c
		verified.tokenCall = withLease
		return LeasedCall{&verified}, nil
	}
	verified := *c
	err := verified.verify(lease, now, wire.HostAndPath{})
	for _, written := range c.request.AgentHostsAndPaths() {
		if errors.Is(err, wire.ErrLease) {
			err = verified.verify(lease, now, written)
		}
	}
	if err != nil {
		return LeasedCall{}, err
	}
	return LeasedCall{&verified}, nil
}

func (c *Call) verify(lease *secretfield.Fields, now time.Time, written wire.HostAndPath) error {
	expected, err := c.sign(lease, now, verifying, written)
	if err != nil {
		return err
	}
	if !expected.Request.Equals(c.request) {
		return wire.ErrLease
	}
	c.window = expected.window
	return nil
}

// Window returns for how long the broker accepts the request after its timestamp, or 0 if the broker has no parameter for that.
func (c LeasedCall) Window() time.Duration { return c.window }

// Resign signs the request with the credential instead of the lease. Timestamp and nonce stay as the caller wrote them.
func (c LeasedCall) Resign(credential *secretfield.Fields, now time.Time) (Signed, error) {
	e, err := c.sign(credential, now, resigning, wire.HostAndPath{})
	if err != nil {
		return Signed{}, err
	}
	signed := newSigned(c.Call, e.Request, e.placed)
	signed.at = now
	return signed, nil
}

// signingPurpose tells a scheme which method is running it: Sign, Verify or Resign.
// Profile expressions can read the caller's key, signature and token only during Verify and Resign.
type signingPurpose uint8

const (
	signing   signingPurpose = iota // for Sign; expressions cannot read the caller's signature, because nobody verified it
	verifying                       // for Verify; expressions can read the caller's signature, to compute the same one
	resigning                       // for Resign; expressions can read the caller's signature, because it was verified
)

// sign returns a signed copy of the request, with the keys and signatures that it contains. If written is not zero, sign uses that host and path
// instead of the broker's.
func (c *Call) sign(f *secretfield.Fields, now time.Time, purpose signingPurpose, written wire.HostAndPath) (*signer, error) {
	if !f.IsFor(c.profile.Name, c.profile.Version) {
		return nil, fmt.Errorf("%w: the credential does not belong to %s", secretfield.ErrInvalid, c.profile.ID())
	}
	if c.tokenCall != nil {
		return nil, fmt.Errorf("%w: only the cluster itself logs in", ErrNoScheme)
	}
	request := c.request.Clone()
	if err := putTokens(request, c.tokens); err != nil || c.isUnsigned() {
		return &signer{Request: request}, err
	}
	if purpose != verifying {
		if err := c.profile.AccountID.bind(request, f); err != nil {
			return nil, err
		}
	}
	s, err := c.profile.schemeFor(c.request, f)
	if err != nil {
		return nil, err
	}
	e := &signer{profile: c.profile, purpose: purpose, Request: request, Fields: f, Now: now, TimeUnit: c.profile.Clock.Unit, Seen: written}
	if err := s.sign(e); errors.Is(err, wire.ErrAbsent) {
		return nil, fmt.Errorf("%w: %w", wire.ErrMalformed, err)
	} else if err != nil {
		return nil, err
	}
	return e, nil
}

// accountType returns the type of account that policies see, or "". A request is for a demo account only if each of its orders is.
func (c *Call) accountType() trade.AccountType {
	switch {
	case !c.profile.takesStakes || c.Class() != ClassTrade && (c.endpoint.Attributes.Expressions == nil || c.endpoint.Attributes.Expressions.Account.Evaluate == nil):
		return ""
	case len(c.orders) == 0 || slices.ContainsFunc(c.orders, func(o trade.OrderFacts) bool { return o.Account != trade.DemoAccount }):
		return trade.RealAccount
	}
	return trade.DemoAccount
}

// LacksSymbols reports whether the request names a symbol by its ID. Its orders then have no symbol until [Call.WithSymbols].
func (c *Call) LacksSymbols() bool { return c.lacksSymbols }

// WithSymbols returns the call with the symbols for its IDs. A cancellation needs no symbol, so it stays as it is if the lookup fails.
func (c *Call) WithSymbols(lookup trade.SymbolLookup) (*Call, error) {
	named := *c
	named.order, named.common, named.orders, named.lacksSymbols = trade.Order{}, trade.OrderFacts{}, nil, false
	err := named.readOrders(lookup)
	if err != nil && c.Effect() == trade.Stops {
		return c, nil
	}
	return &named, err
}

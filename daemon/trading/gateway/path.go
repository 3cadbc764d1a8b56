package gateway

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/brokerlogin"
	"warder/daemon/trading/entries"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/leased"
	"warder/daemon/trading/risk"
)

// Config configures a Path. Every field but NoteBot and Observe is required.
type Config struct {
	Access      *access.Pipeline
	Profiles    *catalog.Registry
	Credentials *exchangekey.Store
	Logins      *brokerlogin.Keeper
	Risk        *risk.Controls
	Entries     *entries.Gate
	Brokers     *Connections
	Node        string      // this node's name
	IsLeader    func() bool // whether the node is the cluster's leader
	// LeaderEndpoint returns the leader's endpoint for a [NotLeaderError], or "".
	LeaderEndpoint func(context.Context) string
	// LeadsFor returns how long the node has been the leader.
	LeadsFor func() time.Duration
	// Explain returns the reason for an error, and what the caller may know about it.
	Explain func(error) (why warderv1.Reason, message string)
	// NoteBot, if set, learns the credential of each bot's request that the policies permit.
	NoteBot func(credential.Handle)
	// Observe, if set, learns what became of each request with a valid certificate. It must not block.
	Observe func(Observed)
	Clock   func() time.Time
	Logger  *slog.Logger
}

// Path sends requests to brokers. It is safe for concurrent use.
type Path struct {
	cfg          Config
	own          *Entry // for the node's own requests
	nonces       *nonceQueues
	environments environments
	waiting      waitingCounts
	lots         lots
	sequences    sequences
	// Requests that stop orders have their own pool, so that slow answers to other requests never hold them back.
	inFlight, stopsInFlight *ratelimit.Pool
}

// The largest number of requests in a pool that a node sends to brokers at the same time, in total and for one network of callers.
const (
	maxInFlight           = 2048
	maxInFlightPerNetwork = 512
)

// RESTName names requests to the REST APIs of brokers in the audit log and in metrics. The node's own requests are among them.
const RESTName = "gateway/rest"

// New returns a path.
func New(cfg Config) *Path {
	p := &Path{
		cfg:           cfg,
		nonces:        newNonceQueues(),
		inFlight:      ratelimit.NewPool("room for requests to exchanges", maxInFlight, maxInFlightPerNetwork),
		stopsInFlight: ratelimit.NewPool("room for cancellations", maxInFlight, maxInFlightPerNetwork),
	}
	p.own = p.Entry(EntryConfig{Name: RESTName, Transport: cfg.Brokers})
	p.own.operation.Callers, p.own.operation.Resolve = access.Registered|access.Local, resolveOwnRequest
	return p
}

// Transport sends signed requests to brokers.
type Transport interface {
	// Send sends a request at most once, and returns the broker's response. The error wraps [ErrNotSent] if the broker has certainly not
	// received the request. After any other error, the outcome is unknown. caller is the bot's network, for limits on memory.
	Send(ctx context.Context, signed *broker.Signed, caller netip.Prefix) (Response, error)
}

// ErrNotSent means that the broker has certainly not received a request.
var ErrNotSent = problem.Internal("the request was not sent")

// Response is a broker's response.
type Response struct {
	Status int         // as in HTTP; 200 if the protocol has no status
	Header http.Header // can be nil
	Body   []byte
	memory *meteredResponseReader // can be nil
}

// Release frees the response's part of the node's memory for responses. Call it once, when the bot has received the response.
func (r *Response) Release() {
	if r.memory != nil {
		r.memory.release()
	}
}

// EntryConfig configures an Entry.
type EntryConfig struct {
	Name      string    // in the audit log, such as "gateway/rest"
	Transport Transport // for the requests that are no [Message]
	// FailureStatus, if set, returns the status that a bot gets if the broker has not answered. The audit log records it.
	FailureStatus func(*Request, Result) int
}

// Entry is where the requests of one protocol enter the path. It is safe for concurrent use.
type Entry struct {
	EntryConfig
	path      *Path
	operation access.Operation
}

// Entry returns an entry to the path.
func (p *Path) Entry(cfg EntryConfig) *Entry {
	return &Entry{EntryConfig: cfg, path: p, operation: access.Operation{
		Name: cfg.Name, Action: policy.CredentialUse, Callers: access.Registered, Limit: ratelimit.Read, Resolve: p.resolve,
		WithWrongClock: true, // the trading limits refuse entries then
		WithoutQuorum:  p.servesWithoutQuorum,
	}}
}

// Request is a bot's request, signed with a lease.
type Request struct {
	wire.Request
	ID         string // in the node's logs
	Lease      lease.Presented
	Remote     netip.AddrPort
	Connection access.Evidence // the client certificate that the request came with
	// Message is set for a request on a connection that stays open. Method and URL are then only for the audit log.
	Message Message

	session *Session // of that connection; nil for the request that opens it
}

func (r *Request) evidence() *leased.Evidence {
	return &leased.Evidence{Connection: r.Connection, Text: r.Lease.Text, Renewal: r.Lease.Renewal, Request: r.ID}
}

// Send takes a bot's request along the path. Call [Response.Release] on the result.
func (e *Entry) Send(ctx context.Context, request Request) Result {
	if !isSendableURL(request.URL) {
		return e.Refuse(ctx, request, fmt.Errorf("%w: the URL has a character that must be percent-encoded", wire.ErrMalformed))
	}
	o := e.newOrder(request)
	result := o.run(ctx, request.evidence())
	o.observe(&result)
	return result
}

// Refuse records that a request is refused because the protocol cannot read it, and returns the result for the bot.
func (e *Entry) Refuse(ctx context.Context, request Request, cause error) Result {
	caller := &access.Request{ID: request.ID, Remote: request.Remote, Evidence: request.Connection}
	return e.newOrder(request).refused(e.path.cfg.Access.Refuse(ctx, e.Name, caller, cause))
}

// resolve finds out what a request would do at the broker. It accepts only a request that is signed with the caller's lease.
func (p *Path) resolve(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	o, scope := message.(*order), caller.Scope.(*leased.Scope)
	o.credential.Namespace, o.credential.Name = scope.Credential()
	o.caller, o.sender, o.certificate = caller, caller.Principal, caller.CertificateHash
	target := access.Target{
		Resource: o.credential.Resource(), Upstream: access.Upstream{Method: o.request.Method, Path: access.PathForAudit(o.request.URL)},
		MayKnowError: func(access.Caller) bool { return true }, // the caller has a lease for the credential
	}
	var err error
	if o.destination, err = p.cfg.Credentials.Destination(ctx, o.credential); err != nil {
		return target, err
	}
	o.profile = o.destination.Profile
	if o.call, err = o.verify(ctx, scope); err != nil {
		return target, err
	}
	if o.call.LacksSymbols() {
		if o.call.Call, err = p.withSymbols(ctx, o.profile, o.destination.Environment, o.call.Call); err != nil {
			return target, err
		}
	}
	standIns := &standIns{ofLease: scope.StandIns, revision: o.destination.Revision, oldest: o.destination.Revision}
	if s := o.request.session; s != nil {
		standIns.oldest = s.key.opened.Revision
	}
	if o.call, err = o.call.WithStandIns(standIns); err != nil {
		return target, err
	}
	if m := o.request.Message; m != nil {
		if name := o.call.MessageName(); name != "" {
			target.Upstream.Path = access.PathForAudit(o.request.URL + ":" + name)
		}
		if err := o.checkSessionKey(); err != nil {
			return target, err
		}
		if o.call, err = m.Prepare(Verified{o.call, caller.Principal, o.credential, standIns.isOutdated, o.brokerClock()}); err != nil {
			return target, err
		}
	}
	o.charge = p.cfg.Brokers.budgets.chargeFor(o.credential, o.call.Call)
	addFacts(&target, o.call.Call)
	return target, nil
}

// verify parses the request, and checks that it is signed with the lease and goes to the credential's environment.
func (o *order) verify(ctx context.Context, scope *leased.Scope) (verified broker.LeasedCall, err error) {
	call, err := o.parse(o.request.Request)
	if err != nil {
		return verified, err
	}
	o.unverified = call
	hosts := hostsNear(o.profile, call.Host())
	verifyAt := func(now time.Time) (err error) {
		verified, err = scope.Verify(call, o.profile, now)
		o.botAhead = now.Sub(o.cfg.Clock())
		return err
	}
	if err = o.withEitherClock(hosts, verifyAt); errors.Is(err, broker.ErrClock) { // the node's clock may be the wrong one
		o.cfg.Brokers.askForTime(ctx, hosts)
		err = o.withEitherClock(hosts, verifyAt)
	}
	if err != nil {
		return verified, err
	}
	if err := o.destination.Check(call); err != nil {
		return verified, err
	}
	// Servers disagree about other bytes than ASCII in a URL. Some brokers sign the URL as it is sent, so it is encoded before it is signed.
	if url := access.EscapeNonASCII(o.request.URL); url != o.request.URL {
		encoded := o.request.Request
		encoded.URL = url
		verified.Call, err = o.parse(encoded)
	}
	return verified, err
}

func (o *order) parse(r wire.Request) (*broker.Call, error) {
	if m := o.request.Message; m != nil {
		return m.Parse(o.profile)
	}
	if r.Method == "WS" {
		return nil, fmt.Errorf("%w: a WebSocket message cannot be sent as a request", wire.ErrMalformed)
	}
	call, err := o.profile.Parse(r)
	if err != nil {
		return nil, err
	}
	return call.AsRelayed(), nil
}

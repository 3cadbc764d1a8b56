package rest

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"warder/api/gateway"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/access"
	"warder/daemon/authn/leased"
	"warder/daemon/broker"
	"warder/daemon/credential"
	"warder/daemon/lease"
	"warder/daemon/listener"
	"warder/daemon/policy"
	"warder/daemon/ratelimit"
	"warder/daemon/risk"
)

// Config configures a Gateway. The fields without "optional" are required.
type Config struct {
	Access      *access.Pipeline
	Profiles    *broker.Registry
	Credentials *credential.Store
	Risk        *risk.Controls
	IsLeader    func() bool // whether the node is the cluster's leader
	// Connection returns the client certificate that a request came with.
	Connection func(*http.Request) access.Evidence
	// Explain returns the reason for an error, and what the caller may know about it.
	Explain func(error) (why warderv1.Reason, message string)
	// Observe is called once for every request, with its duration and, if it was refused, the reason.
	Observe func(operation, reason string, took time.Duration)
	Brokers *Connections
	Clock   func() time.Time
	Logger  *slog.Logger
}

// operationName names the gateway in the audit log and in metrics.
const operationName = "gateway/rest"

// Gateway sends bots' requests to brokers. It is safe for concurrent use.
type Gateway struct {
	Config
	operation access.Operation
	own       access.Operation // for the requests of a brokerClient
	inFlight  *ratelimit.Pool
	responses *ratelimit.Pool // bytes
	sequences nonceSequencer
}

// The largest number of requests that a node sends to brokers at the same time, in total and for one network of callers.
const (
	maxInFlight           = 2048
	maxInFlightPerNetwork = 512
)

// New returns a gateway.
func New(cfg Config) *Gateway {
	g := &Gateway{
		Config:    cfg,
		sequences: nonceSequencer{isLeader: cfg.IsLeader, clock: cfg.Clock, all: map[nonceQueueKey]*nonceQueue{}},
		inFlight:  ratelimit.NewPool("room for requests to brokers", maxInFlight, maxInFlightPerNetwork),
		responses: ratelimit.NewPool("room for responses of brokers", maxResponses, maxResponsesToOneNetwork),
		operation: access.Operation{Name: operationName, Action: policy.CredentialUse, Callers: access.Registered, Limit: ratelimit.Read},
	}
	g.operation.Resolve = g.resolve
	g.own = g.operation
	g.own.Callers, g.own.Resolve = access.Registered|access.Local, g.resolveNodeRequest
	return g
}

// botRequest holds a bot's request and the state that the gateway collects while handling it.
type botRequest struct {
	broker.Request
	id      string
	arrived time.Time
	lease   lease.Presented
	profile *broker.Profile // nil until the credential is known
	sender  access.Request  // the caller's address and certificate, without the lease
	network netip.Prefix    // of the caller
	counted bool            // the order counts as in flight
	demand  rateLimitCharge // on the broker's rate limits
	used    risk.Reservation
	limits  string        // which trading limit or halt decided
	signed  broker.Signed // what the broker gets, after sign
	invalid error         // why the request cannot be signed
}

// ServeHTTP implements http.Handler. Package gateway describes the protocol.
func (g *Gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	began := time.Now()
	answer := g.serve(r)
	if answer.release != nil {
		defer answer.release()
	}
	answer.header.Set(gateway.OutcomeHeader, string(answer.outcome))
	answer.header.Set(gateway.RequestHeader, listener.RequestID(r.Context()))
	answer.write(w)
	g.Observe(operationName, answer.reason, time.Since(began))
}

func (g *Gateway) serve(r *http.Request) answer {
	ctx := r.Context()
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // net/http always sets a valid one for TCP
	asked, err := readBotRequest(r)
	request := &access.Request{ID: asked.id, Remote: remote}
	if err != nil {
		request.Evidence = g.Connection(r)
		return g.refuse(asked, g.Access.Refuse(ctx, operationName, request, err))
	}
	asked.network = ratelimit.ClientSubnet(remote.Addr())
	asked.sender = access.Request{Remote: remote, Evidence: g.Connection(r)}
	request.Message, request.Evidence = asked, &leased.Evidence{Connection: asked.sender.Evidence, Presented: asked.lease}
	grant, err := g.Access.Authorize(ctx, &g.operation, request)
	if err != nil {
		g.releaseUnsent(asked)
		return g.refuse(asked, err)
	}
	return g.execute(ctx, asked, grant)
}

// resolve finds out what a request would do at the broker. It accepts only a request that is signed with the caller's lease.
func (g *Gateway) resolve(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	asked, scope := message.(*botRequest), caller.Scope.(*leased.Scope)
	namespace, name := scope.Credential()
	target := access.Target{
		Resource:     policy.Resource{Type: policy.Credential, Namespace: namespace, Name: name},
		BrokerMethod: asked.Method, BrokerPath: access.PathForAudit(asked.URL),
		MayKnowError: func(access.Caller) bool { return true }, // the caller has a lease for the credential
	}
	of := credential.Handle{Namespace: namespace, Name: name}
	profileName, err := g.Credentials.Profile(ctx, of)
	if err != nil {
		return target, err
	}
	if asked.profile, err = g.Profiles.Get(profileName); err != nil {
		return target, err
	}
	call, err := asked.profile.Parse(asked.Request)
	if err != nil {
		return target, err
	}
	verified, err := scope.Verify(call, asked.profile, g.Clock())
	if err != nil {
		return target, err
	}
	asked.demand = g.Brokers.budgets.chargeFor(of, call)
	g.fillAccessTarget(ctx, asked, &target, verified)
	return target, nil
}

// fillAccessTarget fills in the authorization target: the request's policy context, and callbacks that check limits and sign the request.
func (g *Gateway) fillAccessTarget(ctx context.Context, asked *botRequest, target *access.Target, verified broker.LeasedCall) {
	of := credential.Handle{Namespace: target.Resource.Namespace, Name: target.Resource.Name}
	target.Object, target.Context = verified, verified.PolicyContext()
	target.Notes = func() access.AuditNotes {
		return access.AuditNotes{Limits: asked.limits, Orders: describeBatch(verified.Orders())}
	}
	if class := verified.Class(); class == broker.ClassTrade || class == broker.ClassCancel {
		target.Parts = verified.BatchPolicyContexts()
	}
	if _, isOrdered := verified.Nonce(); !isOrdered { // requests with nonces are signed when it is their turn
		target.Prepare = func() { g.sign(ctx, asked, of, verified) }
		target.PrepareIsSlow = !g.Credentials.SignsQuickly(of)
	}
	target.Check = func(caller access.Caller) error {
		if err := cmp.Or(g.sequences.checkLeader(verified), g.Brokers.budgets.check(&asked.demand, g.Clock())); err != nil {
			return err
		}
		return g.reserveLimits(ctx, asked, risk.Request{
			Principal: caller.Principal, Credential: of, Broker: asked.profile.Name, Class: verified.Class(), Orders: verified.Orders(),
			OpenOrders: brokerClient{gateway: g, by: &asked.sender, of: of, profile: asked.profile},
		})
	}
}

// sign signs a request with the credential instead of the lease.
func (g *Gateway) sign(ctx context.Context, asked *botRequest, of credential.Handle, call broker.LeasedCall) {
	asked.signed, asked.invalid = g.Credentials.Resign(ctx, of, call, g.Clock())
}

// reserveLimits checks the trading limits for an order that the policies permit, and counts the order. releaseUnsent or releaseInFlight must
// follow.
func (g *Gateway) reserveLimits(ctx context.Context, asked *botRequest, r risk.Request) (err error) {
	if err := g.inFlight.Acquire(asked.network, 1); err != nil {
		return err
	}
	asked.counted = true
	asked.used, err = g.Risk.Check(ctx, r)
	asked.limits = risk.Summarize(asked.used, err)
	return err
}

// releaseUnsent frees the reserved trading limits and the in-flight slot of a request that the broker has certainly not received.
func (g *Gateway) releaseUnsent(asked *botRequest) {
	asked.used.Release()
	g.releaseInFlight(asked)
}

// releaseInFlight frees a request's in-flight slot. The request still counts against the trading limits.
func (g *Gateway) releaseInFlight(asked *botRequest) {
	if asked.counted {
		asked.counted = false
		g.inFlight.Release(asked.network, 1)
	}
}

// refuse returns the answer to a request that was not sent to the broker.
func (g *Gateway) refuse(asked *botRequest, err error) answer {
	why, message := g.Explain(err)
	row := reason.Lookup(why)
	text := strings.ToLower(strings.TrimPrefix(why.String(), "REASON_"))
	if why == warderv1.Reason_REASON_INTERNAL {
		g.Logger.Error("a request to a broker failed with an internal error", "request", asked.id, "error", err)
	}
	message = "Warder: " + message + " (request " + asked.id + ")"
	if row.Retry != reason.Never {
		return retryLaterAnswer(text, message, err)
	}
	profile := asked.profile
	if profile == nil {
		profile = g.Profiles.ForHost(hostOf(asked.URL))
	}
	return refusedAnswer(text, profile, asked.Request, message)
}

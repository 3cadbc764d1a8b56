package access

import (
	"context"
	"encoding/hex"
	"errors"
	"maps"
	"net/netip"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/ratelimit"
	"warder/internal/connlimit"
	"warder/keystore/kv"
)

// Request is an incoming request, before authentication.
type Request struct {
	ID       string
	Remote   netip.AddrPort // zero on the local socket
	Evidence Evidence       // nil if the caller presented nothing
	Message  any
	// ClientSecret is a random text that only the sending program knows, or empty. A factor for one change serves only requests that repeat it.
	ClientSecret string
	// Validate, if set, checks the message. It runs after the rate limiter, because it can be expensive.
	Validate func() error
	// Linearizable means that the node waits until it has applied every change that was acknowledged before the request.
	Linearizable bool
	// Describe, if set, returns the fields of a message as one line of ASCII without secrets, for the audit record of a change.
	Describe func(message any) string
	// Within, if set, is the granted request for which the node makes this one. What it has met is not demanded again.
	Within *Grant
	// InlineToken, if set, is the token that the request asks for instead of presenting one.
	InlineToken *InlineToken
}

// Grant is the permission to serve one request. Only [Pipeline.Authorize] and [Decision.Grant] return grants, after the decision
// is durable in the audit log.
type Grant struct {
	pipeline  *Pipeline
	operation *Operation
	request   *Request
	caller    Caller
	target    Target
	policies  []string       // the IDs of the policies that decided
	further   []Permission   // see [NoteAlso]
	limits    string         // which further check decided: see [Decision]
	lane      ratelimit.Lane // the lane in which the request holds a concurrency slot; 0 if none
	// evidenceChecked means that the request's certificate or token was already checked, successfully or not.
	evidenceChecked bool
	isWithoutQuorum bool                // Operation.WithoutQuorum has admitted the request
	running         bool                // Authorize has returned the grant, so the request has met its requirements
	required        policy.Requirements // what the policies demand for the request
	change          *Change             // nil unless the request was judged
	plan            *Grant              // the request of which this one is a step, or nil
	isDryRun        bool                // see [Pipeline.DryRun]
	rehearsal       *Rehearsal          // see [Pipeline.Rehearse]
	stored          *Facts              // what [Target.Read] has found, or nil

	wantedFacts map[string]any // of the secret that the token of a [ProgramRequest] is for, because that has no pipeline
}

// Caller returns who sent the request.
func (g *Grant) Caller() Caller {
	caller := g.caller
	caller.operation = g.operation
	return caller
}

// RequestID returns the ID of the request's audit records.
func (g *Grant) RequestID() string { return g.request.ID }

// Resource returns the resource that the caller may use.
func (g *Grant) Resource() policy.Resource { return g.target.Resource }

// Object returns the value, such as a key or principal, that [Operation.Resolve] parsed or loaded.
func (g *Grant) Object() any { return g.target.Object }

// Approval returns the hash of the approved request that this request has used, or "".
func (g *Grant) Approval() string {
	if g.target.Approval == nil {
		return ""
	}
	return g.target.Approval.Hash
}

// Release frees the request's concurrency slot. Call it before the response is sent, so that a caller that reads slowly does not
// occupy a slot. Further calls have no effect.
func (g *Grant) Release() {
	if g.lane != 0 {
		g.pipeline.Lanes.Release(g.lane)
		g.lane = 0
	}
}

// Reauthorize checks again whether the caller may use what it was granted. Call it before each message of a stream, because
// certificates, tokens and policies change. It writes no audit record and does not count as a use of the token.
func (g *Grant) Reauthorize(ctx context.Context) error {
	if err := g.pipeline.checkNodeReady(ctx, g.operation); err != nil {
		return err
	}
	if err := g.pipeline.identifyCaller(ctx, g, g.request.Evidence); err != nil {
		return err
	}
	if g.operation.WithoutQuorum != nil {
		if err := g.pipeline.checkQuorum(ctx, g); err != nil {
			return err
		}
	}
	return g.pipeline.authorize(ctx, g)
}

// Authorize decides whether the node serves a request, and records the decision. If it refuses, the error is a [Refusal], or
// wraps [ErrAudit] if the decision could not be recorded.
func (p *Pipeline) Authorize(ctx context.Context, operation *Operation, request *Request) (granted *Grant, err error) {
	grant := &Grant{pipeline: p, operation: operation, request: request, plan: request.Within}
	defer func() {
		if granted == nil { // also after a panic
			grant.Release()
		}
	}()
	if err := p.recordDecision(ctx, grant, grant.explainDenial(p.decideInLane(ctx, grant))); err != nil {
		return nil, err
	}
	grant.running = true
	return grant, nil
}

// decideInLane takes a concurrency slot for the request, and decides about it.
func (p *Pipeline) decideInLane(ctx context.Context, g *Grant) error {
	waitsForLeader := g.request.Linearizable || p.singleUseMethod(g.request.Evidence) != nil
	lane := g.operation.Lane(p.isLocal(g.request.Evidence), waitsForLeader)
	if err := p.Lanes.Acquire(ctx, lane); err != nil {
		return err
	}
	g.lane = lane
	return p.recheckNode(g, p.decide(ctx, g))
}

// Refuse records that a request was refused before Authorize could decide about it, for example because its body is malformed.
func (p *Pipeline) Refuse(ctx context.Context, operation string, request *Request, cause error) error {
	return p.recordDecision(ctx, &Grant{operation: &Operation{Name: operation}, request: request}, cause)
}

// decide runs the access checks on a request in order, and returns the first error. The steps are those of docs/develop/internals.md.
func (p *Pipeline) decide(ctx context.Context, g *Grant) error {
	operation, request := g.operation, g.request
	if err := p.checkNodeReady(ctx, operation); err != nil { // it is unsealed, has its policies, and its clock is right
		return err
	}

	// Step 2: authenticate.
	if err := p.authenticate(ctx, g); err != nil {
		return err
	}

	// Step 3: limit the rate, and validate.
	if !g.isStep() { // a plan counts once, so that it does not stop half way
		if err := p.Limiter.Allow(g.caller.Principal, operation.Limit); err != nil {
			return err
		}
		if err := p.consumeEvidence(ctx, g); err != nil { // only a proof for a single use
			return err
		}
	}
	if request.Validate != nil {
		if err := request.Validate(); err != nil {
			return err
		}
	}

	// Step 4: check that the node is up to date.
	if err := p.enforceConsistency(ctx, g); err != nil {
		return err
	}

	// Steps 5 and 6: resolve and authorize, first for an inline token and then for the request.
	if err := p.authorizeInlineToken(ctx, g); err != nil {
		return err
	}
	if err := p.resolveAndAuthorize(ctx, g); err != nil {
		return err
	}
	if err := p.checkWatcher(g); err != nil { // an alert can hold the caller's reads back
		return err
	}
	if err := p.redeem(ctx, g); err != nil { // demands and uses up approvals, if a policy asks for them
		return err
	}
	if g.caller.Scope != nil {
		return g.caller.Scope.CountUse(ctx)
	}
	return nil
}

// authenticate finds out who the caller is. Failed attempts are rate-limited by IP address, so that nobody can guess tokens
// quickly.
func (p *Pipeline) authenticate(ctx context.Context, g *Grant) error {
	operation, request := g.operation, g.request
	local := p.isLocal(request.Evidence)
	switch {
	case local && operation.Callers&Local == 0:
		return ErrNotOnSocket
	case local:
		return p.identifyCaller(ctx, g, request.Evidence)
	case operation.ThroughEndpoint:
		return p.authenticateThroughEndpoint(ctx, g)
	case operation.Callers == Admitted: // limited first, so that parallel guesses do not get past the limit
		if err := p.Limiter.AllowAddress(request.Remote.Addr(), ratelimit.Unauthenticated); err != nil {
			return err
		}
		if err := p.Products.Check(operation.Product); err != nil { // the product itself would read the proof
			return err
		}
		err := p.identifyCaller(ctx, g, operation.EvidenceInMessage(request.Message))
		g.evidenceChecked = false // only the token was checked
		return err
	case operation.LimitByAddress:
		if err := p.Limiter.AllowAddress(request.Remote.Addr(), ratelimit.Unauthenticated); err != nil {
			g.evidenceChecked = true // so that the evidence is not verified for the audit record either
			return err
		}
		if p.beyondStalenessBound(operation) {
			return ErrStale
		}
		return p.identifyCaller(ctx, g, request.Evidence)
	}
	err := ErrSocketOnly
	if operation.Callers&Registered != 0 {
		err = p.identifyCaller(ctx, g, request.Evidence)
	}
	if err == nil {
		return nil
	}
	if !errors.Is(err, ErrSessionOfEndpoint) { // all clients of an endpoint share its address
		if limited := p.Limiter.AllowAddress(request.Remote.Addr(), ratelimit.Unauthenticated); limited != nil {
			return limited
		}
	}
	if request.Evidence != nil && p.beyondStalenessBound(operation) {
		return ErrStale // the certificate or token may be valid on a node that is up to date
	}
	return err
}

func (p *Pipeline) isLocal(evidence Evidence) bool {
	return evidence != nil && p.methods[evidence.Method()] != nil && p.methods[evidence.Method()].Proves() == Local
}

// identifyCaller verifies the caller's proof of identity and stores the caller in the grant.
func (p *Pipeline) identifyCaller(ctx context.Context, g *Grant, evidence Evidence) error {
	g.evidenceChecked = true
	if evidence == nil || p.methods[evidence.Method()] == nil {
		return ErrUnauthenticated
	}
	method := p.methods[evidence.Method()]
	caller, err := method.Authenticate(ctx, evidence)
	if err == nil {
		connlimit.MarkAuthenticated(ctx)
	}
	caller.kind = method.Proves()
	if caller.Method != "" {
		if caller.hasSignInFacts() {
			caller.authenticated = p.Clock()
		}
		g.caller = caller
	}
	if err != nil {
		return err
	}
	return p.checkCaller(g, &caller)
}

// checkCaller returns an error if the operation is not for the kind of caller that has authenticated, or not for its kind of proof.
func (p *Pipeline) checkCaller(g *Grant, caller *Caller) error {
	operation := g.operation
	hasToken := caller.Scope != nil || g.request.InlineToken != nil
	switch {
	case caller.kind&operation.Callers == 0:
		return ErrUnauthenticated
	case !caller.Admits(caller.SignIn):
		return registry.ErrOnlyAtProvider
	case operation.Open && hasToken:
		return ErrTokenNotAllowed
	case operation.NeedsToken && !hasToken && caller.Principal.Kind != identity.Operator:
		return ErrTokenNeeded
	case caller.Principal.Kind == identity.Device:
		return p.Products.Check(product.Devices)
	}
	return nil
}

// authorizeInlineToken decides about a request's inline token as [InlineToken.Issue] would. If the token is permitted, it limits the
// caller from then on. Otherwise the grant becomes that of the token, so that the refusal and its audit record name the missing permit.
func (p *Pipeline) authorizeInlineToken(ctx context.Context, g *Grant) error {
	inline := g.request.InlineToken
	if inline == nil {
		return nil
	}
	g.request.InlineToken = nil // whoever authenticates the caller again must not find a token that is yet to be decided
	operation, request := g.operation, g.request
	forToken := *request
	forToken.Message = inline.Message
	g.operation, g.request = inline.Issue, &forToken
	if err := p.resolveAndAuthorize(ctx, g); err != nil {
		return err
	}
	if err := p.redeem(ctx, g); err != nil {
		return err
	}
	id := token.NewID(token.Access, g.caller.Principal)
	scope := &inlineScope{id: hex.EncodeToString(id[:]), grants: g.target.Wanted(), permits: g.policies}
	if g.target.Approval != nil { // a record names only one approval, and the request itself may need another
		scope.permits = nil
		if err := p.recordDecision(ctx, g, nil); err != nil {
			return err
		}
	}
	g.operation, g.request, g.target, g.policies, g.required = operation, request, Target{}, nil, policy.Requirements{}
	g.caller.Method, g.caller.Scope = TokenMethod, scope
	return nil
}

// resolveAndAuthorize finds a request's target, judges its change, and asks the policies.
func (p *Pipeline) resolveAndAuthorize(ctx context.Context, g *Grant) error {
	if err := p.Products.Check(g.operation.Product); err != nil && !g.operation.StaysOn {
		return err
	}
	g.caller.operation = nil // that of a plan or a dry run
	target, err := g.operation.Resolve(ctx, g.Caller(), g.request.Message)
	if err == nil {
		err = checkRecordable(target.Context)
	}
	for _, part := range target.Parts {
		if err == nil {
			err = checkRecordable(part)
		}
	}
	g.target = target
	if target.Action != "" {
		g.operation = new(*g.operation)
		g.operation.Action = target.Action
	}
	if err != nil {
		g.target.Context = nil // invalid facts may be too long for the audit log
		return p.maskNotFound(g, err)
	}
	g.target.Context = g.withStoredContext(ctx, Permission{g.operation.Action, target.Resource, target.Context})
	if err := g.checkRehearsable(); err != nil {
		return err
	}
	if err := p.judge(ctx, g); err != nil {
		return err
	}
	if target.Read != nil {
		return p.authorizeAndRead(ctx, g)
	}
	return p.authorize(ctx, g)
}

// authorizeAndRead asks the policies about what one snapshot of the store has, and then reads the answer from that same snapshot.
// So no change can come between the decision and the value.
func (p *Pipeline) authorizeAndRead(ctx context.Context, g *Grant) error {
	read := g.target.Read
	err := p.DB.View(ctx, func(tx *kv.Tx) error {
		facts, err := read.Facts(tx)
		if err != nil {
			return p.maskNotFound(g, err)
		}
		g.stored, g.target.Context = &facts, facts.Context
		if err := p.authorize(ctx, g); err != nil || g.isDryRun {
			return err
		}
		g.target.Notes = read.Load(tx)
		return nil
	})
	if err != nil {
		read.Abandon()
	}
	return err
}

// withStoredContext returns the context of a permission. If that is for a change of a secret, [Config.StoredContext] fills in what the
// context lacks. Many requests need such a permission, and none may get around a policy about the stored facts.
func (g *Grant) withStoredContext(ctx context.Context, needed Permission) map[string]any {
	if g.pipeline.StoredContext == nil || !needed.Action.ChangesSecret() {
		return needed.Context
	}
	var stored map[string]any
	read := func(tx *kv.Tx) (err error) {
		stored, err = g.pipeline.StoredContext(tx, needed.Resource)
		return err
	}
	// A damaged secret has no facts, so that it can be deleted.
	if g.rehearsal != nil {
		_ = read(g.rehearsal.Tx)
	} else {
		_ = g.pipeline.DB.View(context.WithoutCancel(ctx), read)
	}
	if stored == nil {
		return needed.Context
	}
	maps.Copy(stored, needed.Context)
	return stored
}

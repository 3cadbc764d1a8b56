package trading

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/sameaccount"
	"warder/daemon/trading/selector"
)

type riskService struct {
	controls    *risk.Controls
	credentials *exchangekey.Store
	selectors   selector.Resolver
	cancelOpen  CancelOpenFunc
	leadership  Leadership
	accounts    *sameaccount.Finder
	policies    *policy.Store
}

// CancelOpenFunc cancels the open orders of a credential on behalf of a request's caller. It returns the symbols of the cancelled orders, and
// an error if other orders may still be open.
type CancelOpenFunc func(ctx context.Context, by *access.Request, of credential.Handle, profile *broker.Profile, scope risk.Scope) (symbols []string, err error)

// NewRiskService returns warder.v1.RiskService.
func NewRiskService(
	controls *risk.Controls, credentials *exchangekey.Store, profiles *catalog.Registry, identities *registry.Registry,
	cancelOpen CancelOpenFunc, leadership Leadership, accounts *sameaccount.Finder, policies *policy.Store,
) *rpc.Service {
	selectors := selector.Resolver{Controls: controls, Credentials: credentials, Profiles: profiles, Identities: identities, CallerOf: rpc.CallerOf}
	s := riskService{controls, credentials, selectors, cancelOpen, leadership, accounts, policies}
	return rpc.NewService[warderv1connect.RiskServiceHandler](warderv1connect.RegisterRiskServiceHandler, s, rpc.Rows{
		"HaltTrading": {
			Action: policy.TradingHalt, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: stopTarget,
			WithoutQuorum: isRoot, Judge: judgeHalt, JudgedFields: 11,
		},
		"CancelOpenOrders": {
			Action: policy.TradingHalt, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: stopTarget,
			WithoutQuorum: isRoot, Judge: cancelsOrders, JudgedFields: 9,
		},
		"ResumeTrading": {
			Action: policy.TradingResume, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: haltTarget,
			WithoutQuorum: isRoot, Judge: judgeResume, JudgedFields: 11,
			Asks: access.Asks{access.MayNeedElsewhere: {policy.LimitWrite}, access.Shows: {policy.CredentialRead, policy.LimitRead}},
		},
		"ListHalts": {
			Action: policy.LimitRead, Callers: access.Registered | access.Local, Limit: ratelimit.Read, Resolve: listHaltsTarget,
			WithoutQuorum: isRoot, Asks: access.Asks{access.Shows: {policy.CredentialRead, policy.LimitRead}},
		},
		"SetLimit": {
			Action: policy.LimitWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: setLimitTarget,
			Judge: s.judgeSetLimit, JudgedFields: 53,
			Asks: access.Asks{access.MayNeedElsewhere: {tradingClose}, access.Shows: {policy.CredentialRead, policy.LimitRead}},
		},
		"ListLimits": {Action: policy.LimitRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget},
		"GetLimit":   {Action: policy.LimitRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: storedLimitTarget},
		"GetAccount": {
			Action: policy.LimitRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.TargetByName(policy.Credential),
			Asks: access.Asks{access.Shows: {policy.CredentialRead, policy.LimitRead}},
		},
		"AssignCoins": {
			Action: policy.LimitWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: storedLimitTarget,
			Judge: judgeAssignment, JudgedFields: 9,
		},
		"AssignOrders": {
			Action: policy.LimitWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: storedLimitTarget,
			Judge: judgeAssignment, JudgedFields: 12,
		},
		"DeleteLimit": {
			Action: policy.LimitWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: storedLimitTarget,
			Judge: judgeDeleteLimit, JudgedFields: 6, Asks: access.Asks{access.MayNeedElsewhere: {tradingClose}},
		},
	}).ForWorkloads("SetLimit", "DeleteLimit").WithSteps(rpc.NewStep(s.SetLimit), rpc.NewStep(s.DeleteLimit))
}

func profileOf(ctx context.Context, credentials *exchangekey.Store, of credential.Handle) (*broker.Profile, error) {
	return selector.Resolver{Credentials: credentials, CallerOf: rpc.CallerOf}.ProfileOf(ctx, of)
}

// stopTarget is [haltTarget] for a request that stops trading, which a full disk must not delay.
func stopTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := haltTarget(ctx, caller, message)
	target.Priority = access.Urgent
	return target, err
}

// haltTarget returns the authorization target of a halt request. The resource is the first of these that the scope sets: the credential, the namespace, the
// identity's namespace. If the scope sets none, the resource is the cluster.
func haltTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	scope, err := toHaltScope(message.(interface{ GetScope() *warderv1.HaltScope }).GetScope())
	if err != nil {
		return access.Target{}, err
	}
	target := access.Target{Object: scope}
	if halt, ok := message.(*warderv1.HaltTradingRequest); ok {
		target.Notes, _ = verify.EncodeFreeText(verify.NoteReason, risk.FitReason(halt.GetReason())) // a long reason is cut
	}
	if resume, ok := message.(*warderv1.ResumeTradingRequest); ok && resume.GetResetPeak() {
		target.Notes, _ = verify.EncodeFreeText(verify.NoteReason, "reset the peak")
	}
	switch {
	case !scope.Credential.IsZero():
		target.Resource = policy.Resource{Type: policy.Credential, Namespace: scope.Namespace, Name: scope.Credential}
	case !scope.Namespace.IsZero():
		target.Resource = policy.Resource{Type: policy.Namespace, Namespace: scope.Namespace}
	case scope.Identity != (identity.Principal{}):
		target.Resource = policy.Resource{Type: policy.Namespace, Namespace: scope.Identity.Namespace}
	default:
		target.Resource = rpc.ClusterResource()
	}
	return target, nil
}

func toHaltScope(message *warderv1.HaltScope) (scope risk.Scope, err error) {
	if err := scope.Namespace.UnmarshalText([]byte(message.GetNamespace())); err != nil {
		return risk.Scope{}, err
	}
	if err := scope.Credential.UnmarshalText([]byte(message.GetCredential())); err != nil {
		return risk.Scope{}, err
	}
	if scope.Namespace.IsZero() && !scope.Credential.IsZero() {
		return risk.Scope{}, fmt.Errorf("%w: scope.credential needs scope.namespace", rpc.ErrField)
	}
	scope.Broker, scope.Symbol = message.GetBroker(), strings.TrimSpace(message.GetSymbol())
	if scope.Symbol == "" && message.GetSymbol() != "" {
		return risk.Scope{}, fmt.Errorf("%w: scope.symbol is only white space", rpc.ErrField)
	}
	scope.Identity, err = rpc.ToOptionalPrincipal(message.GetIdentity())
	return scope, err
}

func fromHalt(h risk.Halt) *warderv1.Halt {
	return &warderv1.Halt{
		Scope: &warderv1.HaltScope{
			Namespace: h.Scope.Namespace.String(), Credential: h.Scope.Credential.String(), Broker: h.Scope.Broker, Symbol: h.Scope.Symbol,
			Identity: rpc.FromOptionalPrincipal(h.Scope.Identity),
		},
		ReduceOnly: h.ReduceOnly, Reason: h.Reason, HaltedBy: rpc.FromOptionalPrincipal(h.By), HaltedAt: rpc.Timestamp(h.At), ByLossLimit: h.ByLossLimit,
		ByDrawdown: h.ByDrawdown, ByAlert: h.ByAlert, OnlyThisNode: h.IsLocal,
	}
}

func (s riskService) HaltTrading(ctx context.Context, request *warderv1.HaltTradingRequest) (*warderv1.HaltTradingResponse, error) {
	scope, caller := rpc.AuthorizedObject[risk.Scope](ctx), rpc.CallerOf(ctx)
	credentials, unresolved := s.selectors.Resolve(ctx, scope)
	hasOnlyServices := errors.Is(unresolved, selector.ErrOnlyServices) && scope.Symbol == ""
	if unresolved != nil && !hasOnlyServices && scope != (risk.Scope{}) { // nothing may hold back a halt of all trading
		return nil, unresolved
	}
	halted, err := s.controls.Halts.Halt(ctx,
		risk.Halt{Scope: scope, ReduceOnly: request.GetReduceOnly(), Reason: risk.FitReason(request.GetReason()), By: caller.Principal})
	if err != nil {
		return nil, err
	}
	if hasOnlyServices {
		return nil, fmt.Errorf("%w; the halt is stored, and refuses the requests that change something there", unresolved)
	}
	rpc.Release(ctx) // the brokers may be slow
	response := &warderv1.HaltTradingResponse{Halt: fromHalt(halted)}
	credentials = slices.DeleteFunc(credentials, func(c selector.Credential) bool { return scope.Namespace.IsZero() && !caller.Sees(c.Namespace) })
	if scope.Symbol != "" {
		if response.Symbols, response.Warnings, err = s.selectors.MatchHaltedSymbol(ctx, scope, credentials); err != nil {
			return nil, err
		}
	}
	if halted.IsLocal {
		response.Warnings = append(response.Warnings, "this node has no quorum, so the halt applies only here until the quorum is back; repeat the command on every node that runs")
	}
	response.Warnings = append(response.Warnings, s.controls.Reports.WarnOfUnreached(ctx)...)
	var withoutExits, withoutStops, withAnySale []string
	for _, c := range credentials {
		response.Credentials = append(response.Credentials, c.String())
		hasExits := c.Profile.RecognizesExits() || c.Profile.TakesStakes() // closing a binary option is always an exit
		switch limits := s.controls.Rules.EnforcedLimits(c.Handle, scope.Identity); {
		case !halted.ReduceOnly:
		case limits.AreGuarded() && limits.AllowMarket(trade.Spot):
			withAnySale = append(withAnySale, c.String())
		case !hasExits && !limits.SellOnCredit():
			withoutExits = append(withoutExits, c.String())
		}
		if !halted.ReduceOnly && c.Profile.SupportsTrading() && !c.Profile.Account.ListsOpenOrders() {
			withoutStops = append(withoutStops, c.String())
		}
	}
	if len(credentials) == 0 && unresolved == nil {
		response.Warnings = append(response.Warnings, "the halt matches no credential at present; it applies to those that are added later")
	}
	if len(withoutStops) > 0 {
		response.Warnings = append(response.Warnings, "Warder reads no orders at "+strings.Join(withoutStops, ", ")+
			", so a bot can cancel its stop there unnoticed, and cannot replace it; --reduce-only lets it")
	}
	if len(withAnySale) > 0 {
		response.Warnings = append(response.Warnings, "Warder counts no fills at "+strings.Join(withAnySale, ", ")+
			", so sales of any size pass there; where the exchange lends coins, they can open a short position")
	}
	if len(withoutExits) > 0 {
		response.Warnings = append(response.Warnings, "Warder cannot recognize any order that only reduces a position at "+strings.Join(withoutExits, ", ")+
			", so it refuses all orders there, also exits")
	}
	return response, nil
}

func (s riskService) ResumeTrading(ctx context.Context, request *warderv1.ResumeTradingRequest) (*warderv1.ResumeTradingResponse, error) {
	scope := rpc.AuthorizedObject[risk.Scope](ctx)
	if request.GetResetPeak() { // first, because the next reading would halt again
		if err := s.resetPeak(ctx, scope); err != nil {
			return nil, err
		}
	}
	response, resumed := &warderv1.ResumeTradingResponse{PeakReset: request.GetResetPeak()}, s.selectors.WithBroker(ctx, scope)
	var all, overlapping []string
	for _, h := range s.controls.Halts.All() {
		switch {
		case h.Scope.IsSame(scope):
			response.Halt = fromHalt(h)
		case !canSeeHalt(rpc.CallerOf(ctx), h):
		case s.selectors.WithBroker(ctx, h.Scope).Overlaps(resumed):
			response.Remaining, overlapping = append(response.Remaining, fromHalt(h)), append(overlapping, h.Scope.String())
		default:
			all = append(all, h.Scope.String())
		}
	}
	var err error
	if request.GetExitsOnly() {
		var changed risk.Halt
		changed, err = s.controls.Halts.AllowExits(ctx, scope)
		response.Halt = fromHalt(changed)
	} else {
		err = s.controls.Halts.Resume(ctx, scope)
	}
	if errors.Is(err, risk.ErrNotFound) && request.GetResetPeak() {
		response.Halt, err = nil, nil
	}
	if all = append(overlapping, all...); errors.Is(err, risk.ErrNotFound) && len(all) > 0 {
		err = fmt.Errorf("%w; name the scope of a halt exactly, such as: %s", err, strings.Join(all[:min(len(all), maxNamedHalts)], "; "))
	}
	if err != nil && request.GetResetPeak() {
		return nil, rpc.PartlyDone(err)
	} else if err != nil {
		return nil, err
	}
	if !request.GetExitsOnly() {
		response.Warnings = s.drawdownWarnings(ctx, scope)
	}
	return response, nil
}

// maxNamedHalts is how many other halts an error names.
const maxNamedHalts = 5

func (s riskService) ListHalts(ctx context.Context, _ *warderv1.ListHaltsRequest) (*warderv1.ListHaltsResponse, error) {
	reader, _ := asHaltReader(ctx, rpc.CallerOf(ctx))
	return &warderv1.ListHaltsResponse{Halts: visibleHalts(s.controls, reader)}, nil
}

func listHaltsTarget(ctx context.Context, caller access.Caller, _ any) (access.Target, error) {
	_, on := asHaltReader(ctx, caller)
	return access.Target{Resource: on}, nil
}

// asHaltReader returns the caller with only the mapped groups of namespaces whose limits it may read, and the namespace that decides
// whether it may list halts. If that is not the caller's own, the result does not see the halts of that either.
func asHaltReader(ctx context.Context, caller access.Caller) (reader access.Caller, on policy.Resource) {
	mayRead := func(namespace identity.Name) bool {
		return rpc.PipelineOf(ctx).Permits(caller, policy.LimitRead, policy.Resource{Type: policy.Namespace, Namespace: namespace})
	}
	isClosed := func(group identity.Group) bool { return !mayRead(group.Namespace) }
	reader = caller
	reader.SignIn.Groups = slices.DeleteFunc(slices.Clone(caller.SignIn.Groups), isClosed)
	if len(reader.SignIn.Groups) > 0 && !mayRead(caller.Principal.Namespace) {
		reader.Principal.Namespace = reader.SignIn.Groups[0].Namespace
	}
	return reader, policy.Resource{Type: policy.Namespace, Namespace: reader.Principal.Namespace}
}

// visibleHalts returns the trading halts that affect the caller's namespace. Callers in the "system" namespace or on the local socket see all halts.
func visibleHalts(controls *risk.Controls, caller access.Caller) (visible []*warderv1.Halt) {
	for _, h := range controls.Halts.All() {
		if canSeeHalt(caller, h) {
			visible = append(visible, fromHalt(h))
		}
	}
	return visible
}

func canSeeHalt(caller access.Caller, h risk.Halt) bool {
	concernsAll := h.Scope.Namespace.IsZero() && h.Scope.Identity.Namespace.IsZero()
	return concernsAll || caller.Sees(h.Scope.Namespace) || caller.Sees(h.Scope.Identity.Namespace)
}

// VisibleHalts returns the halts that a status shows to the request's caller.
func VisibleHalts(ctx context.Context, controls *risk.Controls) []*warderv1.Halt {
	reader, on := asHaltReader(ctx, rpc.CallerOf(ctx))
	if !rpc.Permits(ctx, policy.LimitRead, on) {
		return nil
	}
	halts := visibleHalts(controls, reader)
	return halts[:min(len(halts), rpc.MaxNotices)]
}

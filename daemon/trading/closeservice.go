package trading

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/closing"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/selector"
)

var errUnknownSymbol = problem.Public(problem.NotFound, "nothing matches", problem.Cause(warderv1.ErrorCause_ERROR_CAUSE_UNKNOWN_SYMBOL))

// Only operators can have the action, because it passes halts and limits: a policy that permits a bot all actions must not give it that.
var tradingClose = policy.Declare(policy.ActionSpec{
	Name: "trading.close", Resources: []policy.ResourceType{policy.Cluster, policy.Namespace, policy.Credential}, Principals: []identity.Kind{identity.Operator},
	NeverLoosens: true, ForEmergencies: true,
	Doc: "halt opening orders, cancel the bots' orders and close their positions, despite halts and limits",
})

var errMayNotCloseAll = problem.Public(problem.PermissionDenied,
	"nothing was closed: for one of the selected credentials, the policies deny trading.close or demand more; name each credential by itself")

type closeService struct {
	*Trading
	selectors selector.Resolver
	closer    *closing.Closer
	node      identity.Principal
}

// closingParts returns the feature that closes positions.
func (t *Trading) closingParts(n *feature.Node, node identity.Principal, watcher Watcher) feature.Parts {
	as := func(name string) gateway.Closer {
		return gateway.Closer{Principal: node, Record: func(ctx context.Context, step access.Target) error {
			return n.AuditOwnStep(context.WithoutCancel(ctx), feature.OwnStep{Name: name, Action: tradingClose, Resource: step.Resource, Facts: step.Facts()})
		}}
	}
	closer := closing.New(closing.Config{
		DB: n.DB, Controls: t.Risk, Open: t.Orders.ClosingAccount, Node: as("CloseOnLoss"), Finisher: as("FinishClosing"), IsLeader: n.Leads,
		Report: watcher.SawLostStop, Clock: n.Clock, Logger: n.Logger,
	})
	s := closeService{Trading: t, closer: closer, node: node, selectors: selector.Resolver{
		Controls: t.Risk, Credentials: t.credentials, Profiles: t.credentials.Profiles().Registry(), Identities: n.Identities, CallerOf: rpc.CallerOf,
	}}
	return feature.Parts{
		Name: "closing",
		Services: []*rpc.Service{rpc.NewService[warderv1connect.CloseServiceHandler](warderv1connect.RegisterCloseServiceHandler, s, rpc.Rows{
			"ClosePositions": {
				Action: tradingClose, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: closeTarget,
				WithoutQuorum: isRoot, Judge: s.judgeClose, JudgedFields: 11, Asks: access.Asks{access.MayNeedElsewhere: {tradingClose}},
			},
		})},
		Loops:     []func(context.Context) error{withWrongClock(closer.Run)},
		Attention: attention.Sources{attention.From(attention.Status, t.unclosedLosses)},
	}
}

func closeTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := stopTarget(ctx, caller, message)
	if request := message.(*warderv1.ClosePositionsRequest); request.GetDryRun() {
		target.Notes = map[string]string{verify.NoteDryRun: "true"}
	} else if request.GetReason() != "" {
		target.Notes, _ = verify.EncodeFreeText(verify.NoteReason, risk.FitReason(request.GetReason()))
	}
	return target, err
}

// unclosedLosses returns a warning for each credential whose loss limit has not closed all positions yet.
func (t *Trading) unclosedLosses(ctx context.Context) (warnings []attention.Condition) {
	for _, h := range t.Risk.Halts.All() {
		of := credential.Handle{Namespace: h.Scope.Namespace, Name: h.Scope.Credential}
		if t.Risk.Halts.IsClosingDue(h) && mayReadLimits(ctx)(of) {
			warnings = append(warnings, attention.New("see what remains with warder close --credential "+of.String()+" --dry-run",
				"the loss limit of %s has not closed all positions yet", of))
		}
	}
	return warnings
}

// maxClosing is the time after which ClosePositions starts nothing new. A sale whose stop is cancelled goes on beyond it.
const maxClosing = 22 * time.Second

// ClosePositions halts a scope, and closes the positions of several credentials at the same time.
func (s closeService) ClosePositions(ctx context.Context, request *warderv1.ClosePositionsRequest) (*warderv1.ClosePositionsResponse, error) {
	scope, caller := rpc.AuthorizedObject[risk.Scope](ctx), rpc.CallerOf(ctx)
	found, err := s.credentialsToClose(ctx, scope)
	if err != nil {
		return nil, err
	}
	response := &warderv1.ClosePositionsResponse{Results: make([]*warderv1.CloseResult, len(found))}
	isRepeat := slices.ContainsFunc(s.Risk.Halts.All(), func(h risk.Halt) bool { return h.Scope.IsSame(scope) })
	if !request.GetDryRun() {
		halt, err := s.Risk.Halts.HaltForClosing(ctx, risk.Halt{Scope: scope,
			Reason: risk.FitReason("closing the positions: " + risk.FitReason(request.GetReason())), By: caller.Principal})
		if err != nil {
			return nil, err
		}
		response.Halt = fromHalt(halt)
	}
	rpc.Release(ctx) // the brokers may be slow
	by := gateway.Closer{Principal: s.node, Record: rpc.GrantOf(ctx).RecordStep}
	ctx, cancel := context.WithTimeout(ctx, maxClosing)
	defer cancel()
	var all errgroup.Group
	all.SetLimit(maxCancelledAtOnce)
	for i, c := range found {
		all.Go(func() error {
			response.Results[i] = fromCloseResult(c, s.closer.Close(ctx, closing.Request{Credential: c.Handle, Scope: scope, DryRun: request.GetDryRun(), By: by}))
			return nil
		})
	}
	unreached := s.Risk.Rules.Outage().Unreached(ctx)
	err = all.Wait()
	times := s.Risk.Rules.TimesWithoutQuorum()
	for i, c := range found {
		if times[c.Handle] > 0 {
			noteUnreached(response.Results[i], unreached)
		}
	}
	hasFindings := func(r *warderv1.CloseResult) bool { return len(r.GetPositions()) > 0 || !r.GetComplete() }
	if err == nil && scope.Symbol != "" && !slices.ContainsFunc(response.GetResults(), hasFindings) {
		if hint, isWrong := s.selectors.SuspectSymbol(ctx, scope, found, isRepeat); isWrong {
			effect := "nothing was closed; its halt is stored"
			if request.GetDryRun() {
				effect = "nothing would be closed"
			}
			return nil, fmt.Errorf("%w: no limit, position or order has the symbol %s, so %s%s",
				errUnknownSymbol, scope.Symbol, effect, hint)
		}
	}
	return response, err
}

// noteUnreached warns of the separated nodes, which do not learn of the closing sale.
func noteUnreached(result *warderv1.CloseResult, nodes []string) {
	for _, p := range result.GetPositions() {
		if p.GetIdentity() == nil || p.GetQuantity() == "0" {
			continue
		}
		for _, node := range nodes {
			p.Notes = append(p.Notes, fmt.Sprintf("node %s was not reached; a running bot can sell these coins again through it, so stop the bot or that node", node))
		}
	}
}

// credentialsToClose returns the credentials of a scope that can place orders. There is at least one.
func (s closeService) credentialsToClose(ctx context.Context, scope risk.Scope) ([]selector.Credential, error) {
	if scope.Identity != (identity.Principal{}) && scope.Credential.IsZero() {
		return nil, fmt.Errorf("%w: scope.identity needs scope.credential, because a position in futures is the account's", rpc.ErrField)
	}
	if err := scope.Check(); err != nil {
		return nil, err
	}
	found, err := s.selectors.Resolve(ctx, scope)
	if err != nil {
		return nil, err
	}
	if found = slices.DeleteFunc(found, func(c selector.Credential) bool { return !c.Profile.SupportsTrading() }); len(found) == 0 {
		return nil, fmt.Errorf("%w: there is no credential of an exchange for: %s", selector.ErrNoMatch, scope)
	}
	caller := rpc.CallerOf(ctx)
	for _, c := range found {
		// The credential may have been added since the request was judged.
		if !rpc.GrantOf(ctx).Covers(tradingClose, c.Resource()) {
			return nil, errMayNotCloseAll
		}
		// A caller on the local socket cannot ask another node, so it gets the results of the other credentials.
		if len(c.Profile.Account.Closing.Orders) > 0 && !caller.Local() && s.leadership.isForLeader(c.Profile) {
			return nil, s.leadership.notLeaderError(ctx, c.Profile.Title)
		}
	}
	return found, nil
}

var closeOutcomes = map[closing.Outcome]warderv1.CloseOutcome{
	closing.Planned: warderv1.CloseOutcome_CLOSE_OUTCOME_PLANNED, closing.Closed: warderv1.CloseOutcome_CLOSE_OUTCOME_CLOSED,
	closing.Dust: warderv1.CloseOutcome_CLOSE_OUTCOME_DUST, closing.Unknown: warderv1.CloseOutcome_CLOSE_OUTCOME_IN_DOUBT,
	closing.Failed: warderv1.CloseOutcome_CLOSE_OUTCOME_FAILED, closing.NotTheBots: warderv1.CloseOutcome_CLOSE_OUTCOME_OUTSIDE_LIMIT,
}

func fromCloseResult(c selector.Credential, r closing.Result) *warderv1.CloseResult {
	valid := func(text string) string { return strings.ToValidUTF8(text, "?") }
	return &warderv1.CloseResult{
		Namespace: c.Namespace.String(), Name: c.Name.String(), Complete: r.IsComplete(), Problems: rpc.ConvertAll(r.Problems, valid), NotCovered: r.NotCovered,
		Positions: rpc.ConvertAll(r.Items, func(i closing.Item) *warderv1.ClosedPosition {
			return &warderv1.ClosedPosition{
				Symbol: valid(i.Symbol), Market: string(i.Kind), Side: i.Side, Identity: rpc.FromOptionalPrincipal(i.Owner), Quantity: i.Qty.String(),
				Remaining: i.Left.String(), InDoubt: fromAmount(i.InDoubt), Orders: int64(i.Orders), Outcome: closeOutcomes[i.Outcome], Notes: rpc.ConvertAll(i.Notes, valid),
			}
		}),
	}
}

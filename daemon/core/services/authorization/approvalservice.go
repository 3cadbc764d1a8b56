package authorization

import (
	"context"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/approval"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
)

type approvalService struct{ approvals *approval.Store }

// NewApprovalService returns warder.v1.ApprovalService.
func NewApprovalService(approvals *approval.Store) *rpc.Service {
	s := approvalService{approvals}
	return rpc.NewService[warderv1connect.ApprovalServiceHandler](warderv1connect.RegisterApprovalServiceHandler, s, rpc.Rows{
		// Methods with Open need no policy. They show a request only to its requester and its approvers.
		"ListApprovals": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Admin, Resolve: rpc.OperatorTarget,
			Asks:            access.Asks{access.Shows: {policy.ApprovalApprove, policy.LimitWrite}},
			BeforeMigration: true,
		},
		"GetApproval": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: s.approvalTarget,
			Asks:            access.Asks{access.MayNeedElsewhere: {policy.ApprovalApprove, policy.LimitWrite}},
			BeforeMigration: true,
		},
		"Reject": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: s.approvalTarget,
			Asks:            access.Asks{access.MayNeedElsewhere: {policy.ApprovalApprove, policy.LimitWrite}},
			BeforeMigration: true,
		},
		"Approve": {
			Action: policy.ApprovalApprove, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: s.voteTarget(policy.ApprovalApprove),
			Judge: judgeVote("approves"), JudgedFields: 1,
			Asks:            access.Asks{access.Prepares: {policy.LimitWrite}},
			BeforeMigration: true,
		},
		"BreakGlass": {
			Action: policy.ApprovalBreakGlass, Callers: access.Registered, Limit: ratelimit.Admin,
			Resolve: s.voteTarget(policy.ApprovalBreakGlass), Judge: judgeVote("skips the approvals of"), JudgedFields: 2,
			Asks:            access.Asks{access.Prepares: {policy.ApprovalApprove, policy.LimitWrite}},
			BeforeMigration: true,
		},
	})
}

// storedApproval is a request for approval with the text of its fields.
type storedApproval struct {
	approval.Request
	content string
}

// approvalTarget loads the request that a message names. It refuses everybody except the requester and the approvers.
func (s approvalService) approvalTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	hash := message.(interface{ GetHash() string }).GetHash()
	request, content, err := s.approvals.Get(ctx, caller, hash)
	target := access.Target{Object: storedApproval{request, content}, Approval: &access.ApprovalNotes{Hash: hash}}
	if err != nil {
		return target, err
	}
	switch message := message.(type) {
	case *warderv1.RejectRequest:
		target.Approval.Rejection, err = message.GetReason(), approval.CheckReason(message.GetReason(), false)
	case *warderv1.BreakGlassRequest:
		target.Approval.BreakGlass, err = message.GetReason(), approval.CheckReason(message.GetReason(), true)
	}
	return target, err
}

// voteTarget returns a resolver for approving and for break-glass. The resource of both actions is a policy that demands the approvals.
func (s approvalService) voteTarget(action policy.Action) rpc.TargetResolver {
	return func(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
		target, err := s.approvalTarget(ctx, caller, message)
		if err != nil {
			return target, err
		}
		request := target.Object.(storedApproval).Request
		if err := request.CheckVoter(caller.Principal, action); err != nil { // the store checks this too, but only after the audit record is written
			return target, err
		}
		if request.Entry != nil {
			target.Action, target.Resource, target.Approves = policy.LimitWrite, request.Credential(), true
			return target, nil
		}
		target.Check = func(caller access.Caller) error { return s.approvals.CheckApprover(caller, request) }
		target.Resource, _ = s.approvals.PolicyFor(caller, action, request) // the pipeline refuses a caller who lacks the action
		return target, nil
	}
}

func (s approvalService) ListApprovals(ctx context.Context, request *warderv1.ListApprovalsRequest) (*warderv1.ListApprovalsResponse, error) {
	all, err := s.approvals.List(ctx, rpc.CallerOf(ctx))
	if err != nil {
		return nil, err
	}
	some, next, err := rpc.Paginate(all, request.GetPageSize(), request.GetPageToken(), func(r approval.Request) string { return r.Expires.Format(time.RFC3339) + r.Hash })
	return &warderv1.ListApprovalsResponse{Approvals: rpc.ConvertAll(some, s.fromApproval), NextPageToken: next}, err
}

func (s approvalService) GetApproval(ctx context.Context, _ *warderv1.GetApprovalRequest) (*warderv1.GetApprovalResponse, error) {
	stored := rpc.AuthorizedObject[storedApproval](ctx)
	message := s.fromApproval(stored.Request)
	message.Content = stored.content
	answer := &warderv1.GetApprovalResponse{Approval: message}
	if !stored.Used { // otherwise they are the present policies
		answer.PolicyChanges = approval.PolicyChanges(stored.Method, stored.content)
	}
	return answer, nil
}

func (s approvalService) Approve(ctx context.Context, _ *warderv1.ApproveRequest) (*warderv1.ApproveResponse, error) {
	changed, err := s.approvals.Approve(ctx, rpc.CallerOf(ctx), rpc.AuthorizedObject[storedApproval](ctx).Request)
	return &warderv1.ApproveResponse{Approval: s.fromApproval(changed)}, err
}

func (s approvalService) Reject(ctx context.Context, request *warderv1.RejectRequest) (*warderv1.RejectResponse, error) {
	changed, err := s.approvals.Reject(ctx, rpc.CallerOf(ctx), rpc.AuthorizedObject[storedApproval](ctx).Request, request.GetReason())
	return &warderv1.RejectResponse{Approval: s.fromApproval(changed)}, err
}

func (s approvalService) BreakGlass(ctx context.Context, request *warderv1.BreakGlassRequest) (*warderv1.BreakGlassResponse, error) {
	changed, err := s.approvals.BreakGlass(ctx, rpc.CallerOf(ctx), rpc.AuthorizedObject[storedApproval](ctx).Request, request.GetReason())
	return &warderv1.BreakGlassResponse{Approval: s.fromApproval(changed)}, err
}

func (s approvalService) fromApproval(r approval.Request) *warderv1.Approval {
	return FromApproval(s.approvals, r)
}

// FromApproval converts a request for the API, without its content.
func FromApproval(approvals *approval.Store, r approval.Request) *warderv1.Approval {
	state := warderv1.ApprovalState_value["APPROVAL_STATE_"+strings.ToUpper(string(approvals.State(r)))]
	message := &warderv1.Approval{
		Hash: r.Hash, State: warderv1.ApprovalState(state), Requester: rpc.FromPrincipal(r.Requester), Method: r.Method, Action: string(r.Action),
		Resource: &warderv1.Resource{Type: r.Resource.Type, Namespace: r.Resource.Namespace, Name: r.Resource.Name}, ExpiresAt: rpc.Timestamp(r.Expires),
	}
	for _, demand := range r.Demands {
		progress := fromDemand(demand)
		progress.ApprovedBy = rpc.ConvertAll(approvals.Approvers(r, demand), rpc.FromPrincipal)
		message.Demands = append(message.Demands, progress)
	}
	if e := r.Entry; e != nil {
		message.Demands = []*warderv1.ApprovalDemand{{Count: 1, ApprovedBy: rpc.ConvertAll(approvals.EntryApprovers(r), rpc.FromPrincipal)}}
		message.Entry = &warderv1.EntryForApproval{
			Symbol: e.Symbol, Market: e.Market, Side: e.Side, Value: e.Value, HighestValue: e.HighestValue, Currency: e.Currency,
		}
	}
	if r.Rejection != nil {
		message.RejectedBy, message.RejectionReason = rpc.FromPrincipal(r.Rejection.By), r.Rejection.Reason
	}
	if vote := r.EarlierRejection; vote != nil {
		message.EarlierRejection = &warderv1.EarlierRejection{
			RejectedBy: rpc.FromPrincipal(vote.By), RejectedAt: rpc.Timestamp(vote.Time), Reason: vote.Reason,
		}
	}
	if r.BreakGlass != nil {
		message.BreakGlassReason = r.BreakGlass.Reason
	}
	return message
}

func fromDemand(demand policy.Demand) *warderv1.ApprovalDemand {
	return &warderv1.ApprovalDemand{Policy: demand.PolicyName(), Count: uint32(demand.Count)}
}

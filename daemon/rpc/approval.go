package rpc

import (
	"context"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/access"
	"warder/daemon/approval"
	"warder/daemon/identity"
	"warder/daemon/policy"
)

// approvalService implements warder.v1.ApprovalService.
type approvalService struct{ *Server }

// storedApproval is a request for approval with the text of its fields.
type storedApproval struct {
	approval.Request
	content string
}

func listApprovalsTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	if caller.Principal.Kind != identity.Operator {
		return access.Target{}, access.ErrDenied
	}
	return ownNamespaceTarget(ctx, caller, message)
}

// approvalTarget loads the request that a message names. It refuses everybody except the requester and the approvers.
func (s *Server) approvalTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	hash := message.(interface{ GetHash() string }).GetHash()
	request, content, err := s.Approvals.Get(ctx, caller, hash)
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
func (s *Server) voteTarget(action policy.Action) targetResolver {
	return func(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
		target, err := s.approvalTarget(ctx, caller, message)
		if err != nil {
			return target, err
		}
		request := target.Object.(storedApproval).Request
		if err := request.CheckVoter(caller.Principal, action); err != nil { // the store checks this too, but only after the audit record is written
			return target, err
		}
		target.Resource, _ = s.Approvals.PolicyFor(caller, action, request) // the pipeline refuses a caller who lacks the action
		return target, nil
	}
}

func (s approvalService) ListApprovals(ctx context.Context, request *warderv1.ListApprovalsRequest) (*warderv1.ListApprovalsResponse, error) {
	all, err := s.Approvals.List(ctx, callerOf(ctx))
	if err != nil {
		return nil, err
	}
	some, next, err := paginate(all, request.GetPageSize(), request.GetPageToken(), func(r approval.Request) string { return r.Expires.Format(time.RFC3339) + r.Hash })
	if err != nil {
		return nil, err
	}
	answer := &warderv1.ListApprovalsResponse{NextPageToken: next}
	for _, one := range some {
		answer.Approvals = append(answer.Approvals, s.fromApproval(one))
	}
	return answer, nil
}

func (s approvalService) GetApproval(ctx context.Context, _ *warderv1.GetApprovalRequest) (*warderv1.GetApprovalResponse, error) {
	stored := authorizedObject[storedApproval](ctx)
	message := s.fromApproval(stored.Request)
	message.Content = stored.content
	return &warderv1.GetApprovalResponse{Approval: message}, nil
}

func (s approvalService) Approve(ctx context.Context, _ *warderv1.ApproveRequest) (*warderv1.ApproveResponse, error) {
	changed, err := s.Approvals.Approve(ctx, callerOf(ctx), authorizedObject[storedApproval](ctx).Request)
	if err != nil {
		return nil, err
	}
	return &warderv1.ApproveResponse{Approval: s.fromApproval(changed)}, nil
}

func (s approvalService) Reject(ctx context.Context, request *warderv1.RejectRequest) (*warderv1.RejectResponse, error) {
	changed, err := s.Approvals.Reject(ctx, callerOf(ctx), authorizedObject[storedApproval](ctx).Request, request.GetReason())
	if err != nil {
		return nil, err
	}
	return &warderv1.RejectResponse{Approval: s.fromApproval(changed)}, nil
}

func (s approvalService) BreakGlass(ctx context.Context, request *warderv1.BreakGlassRequest) (*warderv1.BreakGlassResponse, error) {
	changed, err := s.Approvals.BreakGlass(ctx, callerOf(ctx), authorizedObject[storedApproval](ctx).Request, request.GetReason())
	if err != nil {
		return nil, err
	}
	return &warderv1.BreakGlassResponse{Approval: s.fromApproval(changed)}, nil
}

func (s approvalService) fromApproval(r approval.Request) *warderv1.Approval {
	state := warderv1.ApprovalState_value["APPROVAL_STATE_"+strings.ToUpper(string(s.Approvals.State(r)))]
	message := &warderv1.Approval{
		Hash: r.Hash, State: warderv1.ApprovalState(state), Requester: fromPrincipal(r.Requester), Method: r.Method, Action: string(r.Action),
		Resource: &warderv1.Resource{Type: r.Resource.Type, Namespace: r.Resource.Namespace, Name: r.Resource.Name}, ExpiresAt: timestamp(r.Expires),
	}
	for _, demand := range r.Demands {
		progress := fromDemand(demand)
		for _, approver := range s.Approvals.Approvers(r, demand) {
			progress.ApprovedBy = append(progress.ApprovedBy, fromPrincipal(approver))
		}
		message.Demands = append(message.Demands, progress)
	}
	if r.Rejection != nil {
		message.RejectedBy, message.RejectionReason = fromPrincipal(r.Rejection.By), r.Rejection.Reason
	}
	if r.BreakGlass != nil {
		message.BreakGlassReason = r.BreakGlass.Reason
	}
	return message
}

func fromDemand(demand policy.Demand) *warderv1.ApprovalDemand {
	return &warderv1.ApprovalDemand{Policy: demand.PolicyName(), Count: uint32(demand.Count)}
}

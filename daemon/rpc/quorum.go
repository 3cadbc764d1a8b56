package rpc

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/access"
)

// quorumService implements warder.v1.QuorumService.
type quorumService struct{ *Server }

// lostQuorumTarget refuses a request unless this node can continue alone. It runs before the audit record is written, so the record shows
// the refusal. The operations are marked WhileSealed only because a node without a quorum is stale and cannot confirm its clock.
func (s *Server) lostQuorumTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := clusterTarget(ctx, caller, message)
	if err != nil {
		return target, err
	}
	if s.Keeper.Sealed() {
		return target, access.ErrSealed
	}
	if err := s.Keeper.HSMError(); err != nil { // this HSM will be the only one that can open the keyring
		return target, err
	}
	target.Object, err = s.Cluster.ConfirmLostQuorum(ctx)
	return target, err
}

func (s quorumService) PlanQuorumRecovery(ctx context.Context, _ *warderv1.PlanQuorumRecoveryRequest) (*warderv1.PlanQuorumRecoveryResponse, error) {
	plan := &warderv1.PlanQuorumRecoveryResponse{}
	for _, report := range authorizedObject[[]cluster.MemberReport](ctx) {
		member := &warderv1.QuorumMember{NodeId: report.ID, Responds: report.Responds, Voter: report.Voter, LastIndex: report.LastIndex}
		if report.ID == s.NodeIdentity.Node {
			plan.Survivor = member
		} else {
			plan.Removed = append(plan.Removed, member)
		}
	}
	return plan, nil
}

func (s quorumService) RecoverQuorum(context.Context, *warderv1.RecoverQuorumRequest) (*warderv1.RecoverQuorumResponse, error) {
	if err := s.BeginQuorumRecovery(); err != nil {
		return nil, err
	}
	return &warderv1.RecoverQuorumResponse{}, nil
}

package lifecycle

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cluster"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/authorization"
)

type quorumService struct {
	cluster   Cluster
	keeper    *seal.Keeper
	self      seal.NodeIdentity
	begin     func() error
	unreached authorization.UnreachedFunc
}

// NewQuorumService returns warder.v1.QuorumService.
func NewQuorumService(
	cluster Cluster, keeper *seal.Keeper, self seal.NodeIdentity, begin func() error, unreached authorization.UnreachedFunc,
) *rpc.Service {
	s := quorumService{cluster, keeper, self, begin, unreached}
	return rpc.NewService[warderv1connect.QuorumServiceHandler](warderv1connect.RegisterQuorumServiceHandler, s, rpc.Rows{
		"PlanQuorumRecovery": {Callers: access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: s.lostQuorumTarget},
		"RecoverQuorum":      {Callers: access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: s.lostQuorumTarget},
	})
}

// lostQuorumTarget refuses a request unless this node can continue alone. It runs before the audit record is written, so the record shows
// the refusal. The operations are marked WhileSealed only because a node without a quorum is stale and cannot confirm its clock.
func (s quorumService) lostQuorumTarget(ctx context.Context, _ access.Caller, _ any) (target access.Target, err error) {
	target.Resource = rpc.ClusterResource()
	if s.keeper.Sealed() {
		return target, access.ErrSealed
	}
	if err := s.keeper.HSMError(); err != nil { // this HSM will be the only one that can open the keyring
		return target, err
	}
	target.Object, err = s.cluster.ConfirmLostQuorum(ctx)
	return target, err
}

func (s quorumService) PlanQuorumRecovery(ctx context.Context, _ *warderv1.PlanQuorumRecoveryRequest) (*warderv1.PlanQuorumRecoveryResponse, error) {
	plan := &warderv1.PlanQuorumRecoveryResponse{}
	for _, report := range rpc.AuthorizedObject[[]cluster.MemberReport](ctx) {
		member := &warderv1.QuorumMember{NodeId: report.ID, Responds: report.Responds, Voter: report.Voter, LastIndex: report.LastIndex}
		member.Unproven = report.Unproven
		if report.ID == s.self.Node {
			plan.Survivor = member
		} else {
			plan.Removed, plan.Warnings = append(plan.Removed, member), append(plan.Warnings, s.unreached(ctx, report.ID)...)
		}
	}
	return plan, nil
}

func (s quorumService) RecoverQuorum(context.Context, *warderv1.RecoverQuorumRequest) (*warderv1.RecoverQuorumResponse, error) {
	return &warderv1.RecoverQuorumResponse{}, s.begin()
}

package lifecycle

import (
	"context"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

type upgradeService struct{ upgrades *upgrade.Manager }

// NewUpgradeService returns warder.v1.UpgradeService.
func NewUpgradeService(upgrades *upgrade.Manager) *rpc.Service {
	s := upgradeService{upgrades}
	return rpc.NewService[warderv1connect.UpgradeServiceHandler](warderv1connect.RegisterUpgradeServiceHandler, s, rpc.Rows{
		"GetUpgradeStatus": {
			Action: policy.ClusterRead, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			BeforeMigration: true, Asks: access.Asks{access.Shows: {policy.ClusterUpgrade}},
		},
		"SetUpgradeHold": {
			Action: policy.ClusterUpgrade, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: judgeHold, JudgedFields: 2,
			BeforeMigration: true,
		},
	})
}

func (s upgradeService) GetUpgradeStatus(
	ctx context.Context, _ *warderv1.GetUpgradeStatusRequest,
) (*warderv1.GetUpgradeStatusResponse, error) {
	nodes, err := s.upgrades.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	state, err := s.upgrades.State(ctx)
	if err != nil {
		return nil, err
	}
	status := &warderv1.GetUpgradeStatusResponse{Hold: state.Hold}
	for _, n := range nodes {
		status.Nodes = append(status.Nodes, &warderv1.NodeBuild{
			NodeId: n.ID, Voter: n.Voter, Leader: n.Leader, Answers: n.Answers, Ready: n.Ready,
			Version: n.Version, Features: n.Features, SealType: n.SealType,
		})
	}
	for _, f := range state.Features {
		status.Features = append(status.Features, &warderv1.ClusterFeature{Name: f.Name, Release: f.Release})
	}
	status.RefusedRequests, status.SearchingNodes = s.upgrades.Refusals(state, nodes)
	if len(status.GetRefusedRequests()) > 0 && !rpc.Permits(ctx, policy.ClusterUpgrade, rpc.AuthorizedResource(ctx)) {
		status.RefusedRequests = []string{"requests that only a caller with the right cluster.upgrade may see"}
	}
	return status, nil
}

func (s upgradeService) SetUpgradeHold(
	ctx context.Context, request *warderv1.SetUpgradeHoldRequest,
) (*warderv1.SetUpgradeHoldResponse, error) {
	if request.GetStopPrograms() && request.GetRelease() != "" {
		return nil, fmt.Errorf("%w: stop_programs is only for the end of a hold", rpc.ErrField)
	}
	if request.GetStopPrograms() {
		return &warderv1.SetUpgradeHoldResponse{}, s.upgrades.FinishDespiteRefusals(ctx)
	}
	return &warderv1.SetUpgradeHoldResponse{}, s.upgrades.SetHold(ctx, request.GetRelease())
}

func judgeHold(_ context.Context, tx *kv.Tx, change *access.Change) error {
	stored, _ := kvjson.Get[upgrade.State](tx, upgrade.StateKey()) // the handler returns the error
	change.Replaces(stored.Hold)
	change.AddQuoting("", effect.Loosens("decides when the features of a new release switch on").AsTyped())
	return nil
}

package rpc

import (
	"context"

	warderv1 "warder/api/warder/v1"
)

// upgradeService implements warder.v1.UpgradeService.
type upgradeService struct{ *Server }

func (s upgradeService) GetUpgradeStatus(ctx context.Context, _ *warderv1.GetUpgradeStatusRequest) (*warderv1.GetUpgradeStatusResponse, error) {
	nodes, err := s.Upgrades.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	state, err := s.Upgrades.State(ctx)
	if err != nil {
		return nil, err
	}
	status := &warderv1.GetUpgradeStatusResponse{Hold: state.Hold}
	for _, n := range nodes {
		status.Nodes = append(status.Nodes, &warderv1.NodeBuild{
			NodeId: n.ID, Voter: n.Voter, Leader: n.Leader, Answers: n.Answers, Ready: n.Ready, Version: n.Version, Features: n.Features, SealType: n.SealType,
		})
	}
	for _, f := range state.Features {
		status.Features = append(status.Features, &warderv1.ClusterFeature{
			Name: f.Name, Release: f.Release, Reversible: f.Reversible, SwitchingOff: f.SwitchingOff,
		})
	}
	return status, nil
}

func (s upgradeService) SetUpgradeHold(ctx context.Context, request *warderv1.SetUpgradeHoldRequest) (*warderv1.SetUpgradeHoldResponse, error) {
	if err := s.Upgrades.SetHold(ctx, request.GetRelease()); err != nil {
		return nil, err
	}
	return &warderv1.SetUpgradeHoldResponse{}, nil
}

package secrets

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/stagger"
)

type turnService struct{ turns stagger.Store }

// turnParts lets the replicas of a program restart one after another.
func turnParts(n *feature.Node) feature.Parts {
	s := turnService{stagger.Store{DB: n.DB, Clock: n.Clock}}
	return feature.Parts{
		Name: "turns",
		Services: []*rpc.Service{rpc.NewService[warderv1connect.TurnServiceHandler](warderv1connect.RegisterTurnServiceHandler, s, rpc.Rows{
			"TakeTurn": {Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: rpc.TargetByCaller(policy.Identity)},
		})},
		Jobs: []feature.Job{{Every: time.Minute, When: n.Leads, Run: s.turns.Sweep}},
	}
}

func (s turnService) TakeTurn(ctx context.Context, request *warderv1.TakeTurnRequest) (*warderv1.TakeTurnResponse, error) {
	program := stagger.Program{Group: request.GetGroup(), Name: request.GetProgram()}
	wait, err := s.turns.Take(ctx, rpc.CallerOf(ctx).Principal.Namespace, program, request.GetWithin().AsDuration())
	return &warderv1.TakeTurnResponse{Wait: durationpb.New(wait)}, err
}

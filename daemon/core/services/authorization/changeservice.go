package authorization

import (
	"context"
	"path"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
)

type changeService struct{}

// NewChangeService returns warder.v1.ChangeService.
func NewChangeService() *rpc.Service {
	return rpc.NewService[warderv1connect.ChangeServiceHandler](warderv1connect.RegisterChangeServiceHandler, changeService{}, rpc.Rows{
		// It needs no policy of its own, because the policies decide about the request that it checks.
		"CheckChange": {
			Callers: access.Registered | access.Local, Open: true, Limit: ratelimit.Write, Resolve: dryRunTarget,
			BeforeMigration: true,
		},
	})
}

// dryRunTarget makes the dry run, so that the audit log shows a refused one as a refusal.
func dryRunTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.CheckChangeRequest)
	verdict, err := rpc.DryRun(ctx, caller, request.GetMethod(), request.GetRequest())
	if err != nil {
		return access.Target{}, err
	}
	checked := path.Base(request.GetMethod()) + " on " + access.DescribeResource(verdict.Resource)
	return access.Target{Object: verdict, Notes: map[string]string{verify.NoteDryRun: "true", verify.ChangePartName(0): checked}}, nil
}

func (changeService) CheckChange(ctx context.Context, _ *warderv1.CheckChangeRequest) (*warderv1.CheckChangeResponse, error) {
	verdict := rpc.AuthorizedObject[access.Verdict](ctx)
	response := &warderv1.CheckChangeResponse{
		Effects: rpc.FromEffects(verdict.Effects), Change: verdict.Change, Approvals: rpc.ConvertAll(verdict.Required.Approvals, fromDemand),
	}
	if within := verdict.Required.SecondFactorWithin; within != 0 {
		response.SecondFactorWithin = durationpb.New(within)
	}
	return response, nil
}

package core

import (
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/access"
	"warder/daemon/core/ratelimit"
	"warder/daemon/core/rpc"
)

// NewPlanService returns warder.v1.PlanService.
func NewPlanService() *rpc.Service {
	row := access.Operation{Callers: access.Registered, Open: true, Limit: ratelimit.Admin, Resolve: rpc.OwnNamespaceTarget}
	return rpc.NewService[warderv1connect.PlanServiceHandler](warderv1connect.NewPlanServiceHandler, warderv1connect.UnimplementedPlanServiceHandler{}, rpc.Rows{
		"CheckPlan": row, "ApplyPlan": row,
	})
}

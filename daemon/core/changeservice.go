package core

import (
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/access"
	"warder/daemon/core/ratelimit"
	"warder/daemon/core/rpc"
)

// NewChangeService returns warder.v1.ChangeService.
func NewChangeService() *rpc.Service {
	return rpc.NewService[warderv1connect.ChangeServiceHandler](warderv1connect.NewChangeServiceHandler, warderv1connect.UnimplementedChangeServiceHandler{}, rpc.Rows{
		"CheckChange": {Callers: access.Registered | access.Local, Open: true, Limit: ratelimit.Write, Resolve: rpc.OwnNamespaceTarget},
	})
}

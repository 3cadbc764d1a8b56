package lifecycle

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
)

func (s bootstrapService) UploadManifest(ctx context.Context, request *warderv1.UploadManifestRequest) (*warderv1.UploadManifestResponse, error) {
	missing, err := s.cfg.Restorer.UploadManifest(ctx, request.GetManifest())
	return &warderv1.UploadManifestResponse{MissingFiles: missing}, s.toClientError("receive a backup", err)
}

func (s bootstrapService) UploadFile(ctx context.Context, request *warderv1.UploadFileRequest) (*warderv1.UploadFileResponse, error) {
	err := s.cfg.Restorer.UploadFile(ctx, request.GetBackupId(), request.GetName(), request.GetFile())
	return &warderv1.UploadFileResponse{}, s.toClientError("receive a backup", err)
}

func (s bootstrapService) PlanRestore(
	ctx context.Context, request *warderv1.PlanRestoreRequest, stream warderv1connect.RestoreServicePlanRestoreServerStream,
) error {
	defer clear(request.GetRecoveryKey())
	return s.toClientError("read the backup", s.cfg.PlanRestore(ctx, request, stream.Send))
}

func (s bootstrapService) ApplyRestore(
	ctx context.Context, request *warderv1.ApplyRestoreRequest, stream warderv1connect.RestoreServiceApplyRestoreServerStream,
) error {
	defer clear(request.GetRecoveryKey())
	endpoint, err := s.cfg.ApplyRestore(ctx, request, func(progress *warderv1.Progress) {
		_ = stream.Send(&warderv1.ApplyRestoreResponse{Progress: progress}) // if it fails, sending the result fails too
	})
	if err != nil {
		return s.toClientError("restore the backup", err)
	}
	return stream.Send(&warderv1.ApplyRestoreResponse{Endpoint: endpoint})
}

// memberRestoreService implements warder.v1.RestoreService on a member. It refuses everything, so a restore never overwrites a cluster.
type memberRestoreService struct{ node membership }

// NewRestoreService returns warder.v1.RestoreService.
func NewRestoreService(node membership) *rpc.Service {
	s := memberRestoreService{node}
	return rpc.NewService[warderv1connect.RestoreServiceHandler](warderv1connect.RegisterRestoreServiceHandler, s, rpc.Rows{
		"UploadManifest": {Callers: access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: rpc.ClusterTarget},
		"UploadFile":     {Callers: access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: rpc.ClusterTarget},
		"PlanRestore":    {Callers: access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: rpc.ClusterTarget},
		"ApplyRestore":   {Callers: access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: rpc.ClusterTarget},
	})
}

func (s memberRestoreService) UploadManifest(context.Context, *warderv1.UploadManifestRequest) (*warderv1.UploadManifestResponse, error) {
	return nil, refuseOtherCluster(s.node)
}

func (s memberRestoreService) UploadFile(context.Context, *warderv1.UploadFileRequest) (*warderv1.UploadFileResponse, error) {
	return nil, refuseOtherCluster(s.node)
}

func (s memberRestoreService) PlanRestore(
	context.Context, *warderv1.PlanRestoreRequest, warderv1connect.RestoreServicePlanRestoreServerStream,
) error {
	return refuseOtherCluster(s.node)
}

func (s memberRestoreService) ApplyRestore(
	context.Context, *warderv1.ApplyRestoreRequest, warderv1connect.RestoreServiceApplyRestoreServerStream,
) error {
	return refuseOtherCluster(s.node)
}

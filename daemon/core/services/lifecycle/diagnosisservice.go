package lifecycle

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
)

// Examiner examines the node that it belongs to.
type Examiner interface {
	// Diagnose runs all checks.
	Diagnose(ctx context.Context) (*warderv1.DiagnoseResponse, error)
	// DebugData returns the node's part of a debug bundle.
	DebugData() (*warderv1.GetDebugDataResponse, error)
}

type diagnosisService struct{ examiner Examiner }

// NewDiagnosisService returns warder.v1.DiagnosisService.
func NewDiagnosisService(examiner Examiner) *rpc.Service {
	s := diagnosisService{examiner}
	return rpc.NewService[warderv1connect.DiagnosisServiceHandler](warderv1connect.RegisterDiagnosisServiceHandler, s, rpc.Rows{
		"Diagnose": {
			Action: policy.ClusterRead, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, WhileSealed: true,
			Resolve: rpc.ClusterTarget,
			Asks:    access.Asks{access.Shows: append([]policy.Action{policy.PolicyRead, "device.read"}, statusReads...)},
		},
		"GetDebugData": {Action: policy.SystemDebug, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, WhileSealed: true, Resolve: rpc.ClusterTarget},
	})
}

func (s diagnosisService) Diagnose(ctx context.Context, _ *warderv1.DiagnoseRequest) (*warderv1.DiagnoseResponse, error) {
	return s.examiner.Diagnose(ctx)
}

func (s diagnosisService) GetDebugData(context.Context, *warderv1.GetDebugDataRequest) (*warderv1.GetDebugDataResponse, error) {
	return s.examiner.DebugData()
}

func (s bootstrapService) Diagnose(ctx context.Context, _ *warderv1.DiagnoseRequest) (*warderv1.DiagnoseResponse, error) {
	answer, err := s.cfg.Examiner.Diagnose(ctx)
	return answer, s.toClientError("diagnose the node", err)
}

func (s bootstrapService) GetDebugData(context.Context, *warderv1.GetDebugDataRequest) (*warderv1.GetDebugDataResponse, error) {
	answer, err := s.cfg.Examiner.DebugData()
	return answer, s.toClientError("collect the debug data", err)
}

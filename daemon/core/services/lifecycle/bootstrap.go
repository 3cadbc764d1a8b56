package lifecycle

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net/http"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"warder/api/codec"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/base/config"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/requests/rpc"
)

// BootstrapConfig holds the RPC handlers of a node that belongs to no cluster yet.
type BootstrapConfig struct {
	Init   func(context.Context, *warderv1.InitClusterRequest) (*warderv1.InitClusterResponse, error)
	Join   func(context.Context, *warderv1.SystemServiceJoinClusterRequest) (*warderv1.SystemServiceJoinClusterResponse, error)
	Status func(context.Context) (*warderv1.GetStatusResponse, error)
	Logger *slog.Logger

	Backup       config.Backup
	Restorer     *backup.Restorer
	PlanRestore  func(context.Context, *warderv1.PlanRestoreRequest, func(*warderv1.PlanRestoreResponse) error) error
	ApplyRestore func(context.Context, *warderv1.ApplyRestoreRequest, backup.ProgressFunc) (endpoint string, err error)

	Examiner Examiner
}

// NewBootstrapHandler returns the handler of the local socket of a node that belongs to no cluster yet. It needs no authorization, because
// only root and the daemon's own user can connect to that socket. All other methods return UNINITIALISED.
func NewBootstrapHandler(cfg BootstrapConfig) http.Handler {
	service := bootstrapService{cfg: cfg}
	mux := http.NewServeMux()
	checker, err := codec.NewChecker()
	if err != nil {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		})
	}
	rpcs := connect.NewServer(checker.Interceptor())
	warderv1connect.RegisterSystemServiceHandler(rpcs, service)
	warderv1connect.RegisterDiagnosisServiceHandler(rpcs, service)
	warderv1connect.RegisterRestoreServiceHandler(rpcs, service)
	rpc.HandlersOf(rpcs, rpc.MaxMessage).AddTo(mux)
	backupRPCs := connect.NewServer(checker.Interceptor())
	warderv1connect.RegisterBackupServiceHandler(backupRPCs, bootstrapBackupService{bootstrapService: service})
	backups := rpc.HandlersOf(backupRPCs, rpc.MaxMessage)
	const getStatus, list = warderv1connect.BackupServiceGetBackupStatusProcedure, warderv1connect.BackupServiceListBackupsProcedure
	mux.Handle(getStatus, backups[getStatus])
	mux.Handle(list, backups[list])
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		_ = connecthttp.NewErrorWriter().Write(w, r, reason.New(warderv1.Reason_REASON_UNINITIALISED, "the node belongs to no cluster yet"))
	})
	return mux
}

// bootstrapService implements warder.v1.SystemService, DiagnosisService and RestoreService. It does not embed the generated default
// handlers, so that a new method does not compile until it is implemented here.
type bootstrapService struct{ cfg BootstrapConfig }

func (s bootstrapService) InitCluster(ctx context.Context, request *warderv1.InitClusterRequest) (*warderv1.InitClusterResponse, error) {
	answer, err := s.cfg.Init(ctx, request)
	return answer, s.toClientError("initialise a cluster", err)
}

func (s bootstrapService) JoinCluster(ctx context.Context, request *warderv1.SystemServiceJoinClusterRequest) (*warderv1.SystemServiceJoinClusterResponse, error) {
	answer, err := s.cfg.Join(ctx, request)
	return answer, s.toClientError("join a cluster", err)
}

func (s bootstrapService) GetStatus(ctx context.Context, _ *warderv1.GetStatusRequest) (*warderv1.GetStatusResponse, error) {
	answer, err := s.cfg.Status(ctx)
	if answer != nil {
		return answer, nil // the status says what is wrong with the HSM
	}
	return nil, s.toClientError("read the node's status", err)
}

func (s bootstrapService) Unseal(context.Context, *warderv1.UnsealRequest) (*warderv1.UnsealResponse, error) {
	return nil, reason.New(warderv1.Reason_REASON_UNINITIALISED, "the node belongs to no cluster yet")
}

func (s bootstrapService) Seal(context.Context, *warderv1.SealRequest) (*warderv1.SealResponse, error) {
	return nil, reason.New(warderv1.Reason_REASON_UNINITIALISED, "the node belongs to no cluster yet")
}

func (s bootstrapService) IssueOperatorCertificate(context.Context, *warderv1.IssueOperatorCertificateRequest) (*warderv1.IssueOperatorCertificateResponse, error) {
	return nil, reason.New(warderv1.Reason_REASON_UNINITIALISED, "the node belongs to no cluster yet")
}

// toClientError returns an error with its full text. That is safe, because only root and the daemon's own user can see it.
func (s bootstrapService) toClientError(what string, err error) error {
	if err == nil {
		return nil
	}
	incident := rand.Text()
	s.cfg.Logger.Warn("could not "+what, "incident", incident, "error", err)
	if remote, ok := errors.AsType[*connect.Error](err); ok {
		if told, ok := reason.Info(remote); ok {
			return reason.With(told, "could not "+what+": "+remote.Message())
		}
	}
	kind, _ := problem.KindOf(err)
	return reason.With(&warderv1.ErrorInfo{Reason: rpc.ReasonOf(err), IncidentId: incident, Hint: kind.Hint}, "could not "+what+": "+err.Error())
}

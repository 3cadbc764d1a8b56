package custody

import (
	"context"
	"fmt"
	"math"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/archive"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/requests"
	"warder/keystore/kv"
)

// backupService implements warder.v1.BackupService. It ignores errors of progress messages: sending the result then fails too.
type backupService struct{ backups *backup.Service }

// NewBackupService returns warder.v1.BackupService.
func NewBackupService(backups *backup.Service) *rpc.Service {
	s := backupService{backups}
	return rpc.NewService[warderv1connect.BackupServiceHandler](warderv1connect.RegisterBackupServiceHandler, s, rpc.Rows{
		"CreateBackup": {
			Action: policy.BackupCreate, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
		},
		"ExportBackup": {
			Action: policy.BackupExport, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
		},
		"VerifyBackup": {
			Action: policy.BackupCreate, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
		},
		"ListBackups": {
			Action: policy.BackupRead, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
		},
		"GetBackupStatus": {
			Action: policy.BackupRead, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
		},
		"SetBackupSchedule": {
			Action: policy.BackupSchedule, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: judgeBackupSchedule, JudgedFields: 3,
		},
		"AcknowledgeRestore": {
			Action: policy.BackupSchedule, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: access.Loosens("lets revocations succeed although they may miss a forgotten certificate"),
		},
		"SearchBackupAudit": {
			Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: requests.AuditLogTarget,
		},
		"ReadBackupAudit": {
			Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: requests.AuditLogTarget,
		},
	})
}

func (s backupService) CreateBackup(
	ctx context.Context, request *warderv1.CreateBackupRequest, stream warderv1connect.BackupServiceCreateBackupServerStream,
) error {
	result, err := s.backups.Create(ctx, request.GetFull(), func(progress *warderv1.Progress) {
		_ = stream.Send(&warderv1.CreateBackupResponse{Progress: progress})
	})
	if err != nil {
		return err
	}
	return stream.Send(&warderv1.CreateBackupResponse{Result: result})
}

func (s backupService) ExportBackup(
	ctx context.Context, request *warderv1.ExportBackupRequest, stream warderv1connect.BackupServiceExportBackupServerStream,
) error {
	return s.backups.Export(ctx, request, stream.Send)
}

func (s backupService) VerifyBackup(
	ctx context.Context, request *warderv1.VerifyBackupRequest, stream warderv1connect.BackupServiceVerifyBackupServerStream,
) error {
	result, err := s.backups.Verify(ctx, request.GetId(), func(progress *warderv1.Progress) {
		_ = stream.Send(&warderv1.VerifyBackupResponse{Progress: progress})
	})
	if err != nil {
		return err
	}
	return stream.Send(&warderv1.VerifyBackupResponse{Result: result})
}

func (s backupService) ListBackups(ctx context.Context, request *warderv1.ListBackupsRequest) (*warderv1.ListBackupsResponse, error) {
	destination, err := s.backups.Destination()
	if err != nil {
		return nil, err
	}
	return archive.List(ctx, destination, int(request.GetLimit()))
}

func (s backupService) ReadBackupAudit(
	ctx context.Context, request *warderv1.ReadBackupAuditRequest, stream warderv1connect.BackupServiceReadBackupAuditServerStream,
) error {
	return s.backups.ReadAuditLogs(ctx, request.GetNodeId(), requests.VisitAsMessages(func(entry *warderv1.TailAuditResponse) error {
		return stream.Send(&warderv1.ReadBackupAuditResponse{Entry: entry})
	}))
}

func (s backupService) SearchBackupAudit(
	ctx context.Context, request *warderv1.SearchBackupAuditRequest, stream warderv1connect.BackupServiceSearchBackupAuditServerStream,
) error {
	query, err := requests.ToAuditQuery(request.GetQuery())
	if err != nil {
		return err
	}
	wanted := archive.AuditRange{From: request.GetQuery().GetFromIndex(), To: math.MaxUint64, Since: query.Since, Until: query.Until}
	if wanted.Origin, err = verify.ParseOrigin(request.GetOrigin()); err != nil {
		return fmt.Errorf("%w: origin: %w", rpc.ErrField, err)
	}
	if request.GetOnlyEntries() {
		wanted.To = request.GetEntries()
	}
	send := requests.VisitAsMessages(func(entry *warderv1.TailAuditResponse) error {
		return stream.Send(&warderv1.SearchBackupAuditResponse{Entry: entry})
	})
	return s.backups.SearchAuditRange(ctx, wanted, request.GetEntries(), query.Filter(send), func(from, to uint64) error {
		return stream.Send(&warderv1.SearchBackupAuditResponse{GapStart: from, GapEnd: to})
	})
}

func (s backupService) SetBackupSchedule(
	ctx context.Context, request *warderv1.SetBackupScheduleRequest,
) (*warderv1.SetBackupScheduleResponse, error) {
	schedule := backup.Schedule{Every: request.GetSchedule().GetEvery().AsDuration(), Keep: request.GetSchedule().GetKeep().AsDuration()}
	return &warderv1.SetBackupScheduleResponse{}, s.backups.SetSchedule(ctx, schedule)
}

func (s backupService) GetBackupStatus(ctx context.Context, _ *warderv1.GetBackupStatusRequest) (*warderv1.GetBackupStatusResponse, error) {
	status, err := s.backups.Status(ctx)
	if err != nil {
		return nil, err
	}
	answer := &warderv1.GetBackupStatusResponse{
		VerifiedId: status.Verified.ID, VerifiedTime: rpc.Timestamp(status.Verified.Time),
		Warnings: rpc.ConvertAll(s.backups.Warnings(ctx), attention.Condition.Warning),
	}
	answer.Rehearsal = s.backups.IsRehearsal()
	if schedule := status.Schedule; schedule.Every != 0 {
		answer.Schedule = &warderv1.BackupSchedule{Every: durationpb.New(schedule.Every), Keep: durationpb.New(schedule.Keep)}
	}
	if destination, err := s.backups.Destination(); err == nil {
		answer.Destination = destination.String()
	}
	return answer, nil
}

func (s backupService) AcknowledgeRestore(
	ctx context.Context, _ *warderv1.AcknowledgeRestoreRequest,
) (*warderv1.AcknowledgeRestoreResponse, error) {
	period, err := s.backups.AcknowledgeLostPeriod(ctx)
	return &warderv1.AcknowledgeRestoreResponse{LostUntil: rpc.Timestamp(period.Until)}, err
}

func judgeBackupSchedule(_ context.Context, tx *kv.Tx, change *access.Change) error {
	stored, _ := backup.ScheduleIn(tx) // the handler returns the error
	change.Replaces(stored)
	change.AddQuoting("", effect.Loosens("can make backups rarer, or delete them sooner").AsTyped())
	return nil
}

package lifecycle

import (
	"context"
	"fmt"

	"warder/api/archive"
	"warder/api/archive/storage"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/custody/backup"
)

// A node without a cluster lists its destination, so that nobody creates a cluster there that should have been restored.

// bootstrapBackupService implements the two methods of warder.v1.BackupService that a restore needs. The others are not served.
type bootstrapBackupService struct {
	warderv1connect.UnimplementedBackupServiceHandler
	bootstrapService
}

func (s bootstrapBackupService) destination() (storage.Store, error) {
	if s.cfg.Backup.Destination == "" {
		return nil, backup.ErrNoDestination
	}
	return storage.Open(storage.Config{Location: s.cfg.Backup.Destination, CredentialsFile: s.cfg.Backup.CredentialsFile})
}

func (s bootstrapBackupService) GetBackupStatus(
	context.Context, *warderv1.GetBackupStatusRequest,
) (*warderv1.GetBackupStatusResponse, error) {
	if s.cfg.Backup.Destination == "" {
		return &warderv1.GetBackupStatusResponse{}, nil
	}
	destination, err := s.destination()
	if err != nil {
		return nil, s.toClientError("open backup.destination", err)
	}
	return &warderv1.GetBackupStatusResponse{Destination: destination.String()}, nil
}

func (s bootstrapBackupService) ListBackups(
	ctx context.Context, request *warderv1.ListBackupsRequest,
) (*warderv1.ListBackupsResponse, error) {
	destination, err := s.destination()
	if err != nil {
		return nil, s.toClientError("open backup.destination", err)
	}
	list, err := archive.List(ctx, destination, int(request.GetLimit()))
	if err != nil {
		return nil, s.toClientError("list the backups", fmt.Errorf("%w: %w", backup.ErrDestination, err))
	}
	return list, nil
}

package daemon

import (
	"context"

	"warder/api/archive"
	archivestorage "warder/api/archive/storage"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/services/requests"
)

// OfflineBackups reads backups with the recovery key, for commands that work without a cluster.
type OfflineBackups struct{}

// Verify restores a backup into a temporary folder, and decrypts every record.
func (OfflineBackups) Verify(
	ctx context.Context, store archivestorage.Store, m *archive.Manifest, key recovery.Key, report func(*warderv1.Progress),
) (*warderv1.VerifiedBackup, error) {
	return backup.VerifyWithShares(ctx, store, m, key, report)
}

// ReadAudit calls visit for each audit record of a node. See [archive.ReadAuditLogs].
func (OfflineBackups) ReadAudit(ctx context.Context, store archivestorage.Store, key recovery.Key, node string, visit func(*warderv1.TailAuditResponse) error) error {
	backupKey, err := archive.NewKey(key.BackupKey())
	if err != nil {
		return err
	}
	return archive.ReadAuditLogs(ctx, store, backupKey, node, requests.VisitAsMessages(visit))
}

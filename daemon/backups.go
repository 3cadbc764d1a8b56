package daemon

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"

	"warder/api/archive"
	archivestorage "warder/api/archive/storage"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/backup"
	"warder/daemon/rpc"
	"warder/daemon/seal"
)

// openBackups returns the member's backup service. It first deletes the temporary files of a restore.
func (m *member) openBackups(saved seal.NodeIdentity) (*backup.Service, error) {
	if err := os.RemoveAll(m.dataPath(restoreFolder)); err != nil {
		return nil, fmt.Errorf("delete the files of a restore: %w", err)
	}
	cfg := backup.Config{
		Dir: m.dataPath(backupFolder), NodeIdentity: saved, Version: m.program.Version,
		DB: m.db, Holder: m.holder, Keeper: m.keeper, Cluster: m.raft, Requests: m.audit.Size, Clock: m.program.Clock, Logger: m.logger,
	}
	if to := m.cfg.Backup; to.Destination != "" {
		var err error
		cfg.Destination, err = archivestorage.Open(archivestorage.Config{Location: to.Destination, CredentialsFile: to.CredentialsFile, Reserve: backup.DiskReserve})
		if err != nil {
			return nil, fmt.Errorf("backup.destination: %w", err)
		}
		if wrap := m.program.wrapDestination; wrap != nil {
			cfg.Destination = wrap(cfg.Destination)
		}
	}
	return backup.New(cfg), nil
}

// answerQuery sends this node's audit records to the member that makes a backup.
func (m *member) answerQuery(_ context.Context, request []byte) ([]byte, error) {
	if !m.opened.Load() {
		return nil, errors.New("the node is starting")
	}
	return backup.AnswerQuery(m.audit, *m.identity.saved.Load(), request)
}

// backupWarnings is empty on a development node without a destination, because nobody expects backups there.
func (m *member) backupWarnings() []string {
	if m.cfg.Dev && m.cfg.Backup.Destination == "" {
		return nil
	}
	return m.backups.Warnings(context.Background())
}

// registerBackupGauges adds the metrics of backups. They are NaN on a sealed node, so that it triggers no alerts about backups.
func (m *member) registerBackupGauges(gauge func(name, help string, value func() float64)) {
	fromStatus := func(name, help string, value func(backup.Status) float64) {
		gauge(name, help, func() float64 {
			status, err := m.backups.Status(context.Background())
			if err != nil {
				return math.NaN()
			}
			return value(status)
		})
	}
	fromStatus("warder_backup_verified_age_seconds", "Age of the newest backup that was restored into a sandbox; +Inf if there is none.", func(s backup.Status) float64 {
		if s.Verified.ID == "" {
			return math.Inf(1)
		}
		return m.program.Clock().Sub(s.Verified.Time).Seconds()
	})
	fromStatus("warder_backup_interval_seconds", "Time between scheduled backups; 0 without a schedule.", func(s backup.Status) float64 { return s.Schedule.Every.Seconds() })
	fromStatus("warder_backup_failing", "1 if the last backup or its verification failed.", func(s backup.Status) float64 { return boolGauge(s.Failure != nil) })
}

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
	return archive.ReadAuditLogs(ctx, store, backupKey, node, rpc.VisitAsMessages(visit))
}

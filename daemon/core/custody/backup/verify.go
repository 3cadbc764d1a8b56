package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/seal"
	"warder/keystore/kv"
)

// VerifyWithShares restores a backup into a temporary folder. It needs neither a cluster nor an HSM.
func VerifyWithShares(
	ctx context.Context, store storage.Store, m *archive.Manifest, key recovery.Key, report func(*warderv1.Progress),
) (*warderv1.VerifiedBackup, error) {
	keys, err := keysFromShares(key)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "warder-sandbox-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // verifyBackup has deleted the content
	return verifyBackup(ctx, &job{report: report}, filepath.Join(dir, "state"), store, m, keys)
}

const (
	// smallChain is the size, in bytes, up to which a restore of an incremental backup costs little.
	smallChain = 1 << 20
	// longChain is more backups than an hourly schedule makes from one full backup to the next.
	longChain = 2 * minChainLength
)

// verifyNew verifies a backup that the node has just uploaded. A restore costs as much as the whole state, so a large cluster only reads
// an incremental backup's own files, and checks that the earlier ones exist. After a failure, it always restores.
func (s *Service) verifyNew(ctx context.Context, j *job, m *archive.Manifest, keys keys) (*warderv1.VerifiedBackup, error) {
	needsRestore, err := s.needsRestore(ctx, m)
	if err != nil {
		return nil, err
	}
	if needsRestore {
		return verifyBackup(ctx, j, s.sandboxDir(), s.cfg.Destination, m, keys)
	}
	from := source{store: s.cfg.Destination, backup: m, keys: keys}
	if err := from.readChanges(ctx, j); err != nil {
		return nil, err
	}
	if err := from.readAuditLogs(ctx, j); err != nil {
		return nil, err
	}
	return &warderv1.VerifiedBackup{Backup: m.Summary()}, nil
}

// needsRestore reports whether a new backup must be restored into a sandbox. It is true if a file is missing, so that the restore names it.
func (s *Service) needsRestore(ctx context.Context, m *archive.Manifest) (bool, error) {
	status, err := s.Status(ctx)
	if err != nil || m.IsFull() || status.Failure != nil {
		return true, err
	}
	if m.Depth > longChain && m.Depth%longChain != 0 { // each earlier backup costs requests to the destination
		return false, nil
	}
	chain, err := archive.LoadChain(ctx, s.cfg.Destination, m, time.Time{})
	if err != nil {
		return false, err
	}
	var size int64
	for i := range chain {
		size += chain.Part(i).Size
	}
	if size <= smallChain {
		return true, nil
	}
	missing, err := findMissingFile(ctx, s.cfg.Destination, chain)
	return missing != "", err
}

// verifyBackup restores a backup into a sandbox in dir, reads everything in it, and deletes the sandbox.
func verifyBackup(
	ctx context.Context, j *job, dir string, store storage.Store, m *archive.Manifest, keys keys,
) (_ *warderv1.VerifiedBackup, err error) {
	defer func() { err = errors.Join(err, j.removeAll(ctx, dir)) }()
	from := source{store: store, backup: m, keys: keys}
	b, err := from.restoreInto(ctx, j, dir)
	if err != nil {
		return nil, err
	}
	defer b.store.Close()
	err = b.db.View(ctx, func(tx *kv.Tx) error { return seal.CheckRecoverable(tx, m.RecoveryKeyID) })
	if err != nil {
		return nil, fmt.Errorf("the recovery shares could not restore backup %s: %w", m.ID, err)
	}
	records, err := b.decryptAll(ctx, j)
	if err != nil {
		return nil, fmt.Errorf("read the records in backup %s: %w", m.ID, err)
	}
	if m.IsFull() { // the restore has not needed its changes
		if err := from.readChanges(ctx, j); err != nil {
			return nil, err
		}
	}
	if err := from.readAuditLogs(ctx, j); err != nil {
		return nil, err
	}
	return &warderv1.VerifiedBackup{Backup: m.Summary(), Records: records}, nil
}

// readChanges decrypts and parses the backup's Raft entries.
func (s source) readChanges(ctx context.Context, j *job) error {
	m := s.backup
	j.begin("reading the changes", int(m.Changes.Size), bytesUnit)
	for _, err := range allChanges(j.meterReads(ctx, m.OpenPart(ctx, s.store, s.keys.backup, m.Changes))) {
		if err != nil {
			return err
		}
	}
	return nil
}

// readAuditLogs decrypts and checks the backup's audit records.
func (s source) readAuditLogs(ctx context.Context, j *job) error {
	m := s.backup
	for _, log := range m.AuditLogs {
		j.begin("reading the audit log of node "+log.Node, int(log.End-log.First), recordsUnit) //nolint:gosec // it only shows progress
		for _, err := range m.AuditRecords(ctx, s.store, s.keys.backup, log) {
			if err := errors.Join(err, j.advance(ctx, 1)); err != nil {
				return err
			}
		}
	}
	return nil
}

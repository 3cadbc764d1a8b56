package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/seal"
	"warder/keystore/kv"
)

// VerifyWithShares restores a backup into a temporary folder. It needs neither a cluster nor an HSM.
func VerifyWithShares(ctx context.Context, store storage.Store, m *archive.Manifest, key recovery.Key, report func(*warderv1.Progress)) (*warderv1.VerifiedBackup, error) {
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

// verifyBackup restores a backup into a sandbox in dir, reads everything in it, and deletes the sandbox.
func verifyBackup(ctx context.Context, j *job, dir string, store storage.Store, m *archive.Manifest, keys keys) (_ *warderv1.VerifiedBackup, err error) {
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
	if err := from.readOtherParts(ctx, j); err != nil {
		return nil, err
	}
	return &warderv1.VerifiedBackup{Backup: m.Summary(), Records: records}, nil
}

// readOtherParts reads the parts that a restore of the whole backup does not need: the audit records, and the changes in a full backup.
func (s source) readOtherParts(ctx context.Context, j *job) error {
	m := s.backup
	if m.IsFull() {
		j.begin("reading the changes", int(m.Changes.Size), bytesUnit)
		if _, err := io.Copy(io.Discard, j.meterReads(ctx, m.OpenPart(ctx, s.store, s.keys.backup, m.Changes))); err != nil {
			return err
		}
	}
	for _, log := range m.AuditLogs {
		j.begin("reading the audit log of node "+log.Node, int(log.End-log.First), recordsUnit)
		for _, err := range m.AuditRecords(ctx, s.store, s.keys.backup, log) {
			if err := errors.Join(err, j.advance(ctx, 1)); err != nil {
				return err
			}
		}
	}
	return nil
}

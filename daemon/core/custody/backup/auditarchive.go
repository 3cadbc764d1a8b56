package backup

import (
	"context"
	"errors"
	"fmt"

	"warder/api/archive"
	"warder/api/verify"
	"warder/daemon/core/custody/seal"
)

// ReadAuditLogs calls visit for each audit record of a node in the destination's backups. See [archive.ReadAuditLogs].
func (s *Service) ReadAuditLogs(ctx context.Context, node string, visit func(verify.Entry) error) error {
	destination, key, err := s.destinationAndKey(ctx)
	if err != nil {
		return err
	}
	return archive.ReadAuditLogs(ctx, destination, key, node, visit)
}

// SearchAuditRange is [archive.ReadAuditRange] for the destination. It calls gap for all records below known that it cannot read. A cluster
// without backups has only such a gap.
func (s *Service) SearchAuditRange(ctx context.Context, r archive.AuditRange, known uint64, visit func(verify.Entry) error, gap func(from, to uint64) error) error {
	next := r.From
	key, err := s.currentKey(ctx)
	if err == nil && s.cfg.Destination != nil {
		next, err = archive.ReadAuditRange(ctx, s.cfg.Destination, key, r, visit, gap)
	}
	if err != nil && !errors.Is(err, seal.ErrNoRecovery) {
		return err
	}
	if next < known {
		return gap(next, known)
	}
	return nil
}

// ReadAuditRange implements audit.Archive. During a [Loss] it reads nothing, so that the node keeps its records.
func (s *Service) ReadAuditRange(ctx context.Context, log verify.Origin, from, to uint64, visit func(verify.Entry) error) error {
	if status, err := s.Status(ctx); err != nil || status.Loss.Backup != "" {
		return err
	}
	destination, key, err := s.destinationAndKey(ctx)
	if err == nil {
		_, err = archive.ReadAuditRange(ctx, destination, key, archive.AuditRange{Origin: log, From: from, To: to}, visit, func(_, _ uint64) error { return nil })
	}
	return err
}

// ArchiveAuditLog implements audit.Archive. It makes a backup that has this node's log from the entry from on, even if an earlier backup
// claims to have these entries. It refuses a destination that has lost the cluster's backups, such as a folder that is not mounted.
func (s *Service) ArchiveAuditLog(ctx context.Context, from uint64) error {
	if err := s.CheckDestination(ctx); err != nil {
		return err
	}
	j := s.newJob(nil)
	j.copyOwnLogFrom = &from
	if _, err := s.createNow(ctx, j, false); err != nil {
		return fmt.Errorf("make a backup: %w", err)
	}
	return nil
}

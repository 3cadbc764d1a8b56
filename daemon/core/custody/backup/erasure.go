package backup

import (
	"context"
	"slices"
	"time"

	"warder/api/archive"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// ErasableIndex returns up to which Raft entry nodes may erase now. With a schedule, entries stay until a verified backup has them.
func ErasableIndex(tx *kv.Tx, erasure seal.Erasure) (uint64, error) {
	status, err := readStatus(tx)
	if status.Schedule.Every != 0 && status.Verified.Index < erasure.Index {
		return erasure.Skipped, err
	}
	return erasure.Index, err
}

// ErasureGap names the moments that the last data rotation makes unrestorable, or returns the zero value.
func ErasureGap(tx *kv.Tx) (gap attention.Condition, err error) {
	erasure, err := seal.ReadErasure(tx)
	if err != nil {
		return gap, err
	}
	status, err := readStatus(tx)
	last := slices.MaxFunc(append(status.Exported, status.Verified), func(a, b Reference) int { return a.Time.Compare(b.Time) })
	interval := "between the backup of " + last.Time.Format(time.RFC3339) + " and the next one"
	switch {
	case last.ID == "":
	case last.Index < erasure.Skipped:
		gap = attention.New("run warder backup create now", "no moment %s can be restored", interval)
	case last.Index < erasure.Index && status.Schedule.Every == 0:
		gap = attention.New("to avoid that, run warder backup create first", "after the restarts, no moment %s can be restored", interval)
	}
	return gap, err
}

// precedesSkipped reports whether a backup is from before a rotation that keeps the earlier entries out of further backups.
func (s *Service) precedesSkipped(ctx context.Context, m *archive.Manifest) (bool, error) {
	erasure, err := kvread.View(ctx, s.cfg.DB, seal.ReadErasure)
	return m.Index < erasure.Skipped, err
}

// resumable returns the interrupted backup in a spool, or nil if there is none that may still be delivered.
func (s *Service) resumable(ctx context.Context, from *spool) *archive.Manifest {
	m := from.undelivered(ctx)
	if m == nil {
		return nil
	}
	if isSkipped, err := s.precedesSkipped(ctx, m); isSkipped || err != nil {
		return nil // a new backup replaces it
	}
	return m
}

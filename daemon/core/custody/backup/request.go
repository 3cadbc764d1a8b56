package backup

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// requestInterval is the shortest time between a backup and a requested one.
const requestInterval = time.Minute

func requestKey() kv.Key { return kv.K("backup", "request") }

// Request moves the next scheduled backup forward. It is for a change that a restore must not lose: a new key or CA, or an
// operator's revocation.
func Request(tx *kv.Tx) { tx.Put(requestKey(), []byte("{}")) }

// pendingRequest returns the revision of the last request, or 0.
func (s *Service) pendingRequest(ctx context.Context) uint64 {
	revision, _ := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (uint64, error) { // after an error, the schedule remains
		_, revision, err := tx.Get(requestKey())
		return revision, err
	})
	return revision
}

// endRequest deletes a request, unless another one has followed during the backup.
func (s *Service) endRequest(ctx context.Context, revision uint64) {
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		tx.ExpectRevision(requestKey(), revision)
		tx.Delete(requestKey())
		return nil
	})
	if err != nil && !errors.Is(err, kv.ErrConflict) {
		s.cfg.Logger.Warn("cannot record that a requested backup is made; will make another", "error", err)
	}
}

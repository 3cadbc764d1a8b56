package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
)

// retryIfFull calls write. If write finds no space, retryIfFull deletes the expired backups and calls it once more. That can also help
// the spool, which may share a disk with the destination. inUse is a backup that write needs, or nil.
func (s *Service) retryIfFull(ctx context.Context, j *job, key *archive.Key, inUse *archive.Manifest, write func() error) error {
	if err := write(); !storage.IsFull(err) {
		return err
	}
	notDeleted := s.deleteExpired(ctx, j, key, inUse)
	switch err := write(); {
	case !storage.IsFull(err) || !errors.Is(err, ErrDestination):
		return err
	case notDeleted != nil && !storage.IsFull(notDeleted):
		// The cause is not wrapped, because callers would take it for damage in the new backup.
		return fmt.Errorf("the destination has no space left, and the node cannot delete old backups (%s); add space: %w", notDeleted.Error(), err)
	default:
		return fmt.Errorf("the destination is full, and all its backups must be kept; add space, or keep backups for less time with `warder backup schedule --keep`: %w", err)
	}
}

// deleteExpired deletes the backups that the schedule no longer keeps. It keeps the last verified backup and inUse, which may be nil.
// If the last verified backup is incomplete, it deletes nothing: an expired backup may then be the only one that works.
func (s *Service) deleteExpired(ctx context.Context, j *job, key *archive.Key, inUse *archive.Manifest) error {
	status, err := s.Status(ctx)
	if err != nil || status.Schedule.Keep == 0 {
		return err
	}
	if status.Verified.ID == "" {
		return errors.New("no backup has been verified yet")
	}
	j.begin("deleting expired backups", 0, filesUnit)
	if err := checkComplete(ctx, s.cfg.Destination, key, status.Verified.ID); err != nil {
		return fmt.Errorf("check the last verified backup: %w", err)
	}
	keep := []string{status.Verified.ID}
	if inUse != nil {
		keep = append(keep, inUse.ID, inUse.Parent)
	}
	before := s.cfg.SteadyClock().Add(-status.Schedule.Keep)
	return archive.Expire(ctx, s.cfg.Destination, key, s.cfg.NodeIdentity.ClusterID, before, keep...)
}

// checkComplete returns an error unless key has signed a backup, and the store has all files that its restore needs.
func checkComplete(ctx context.Context, store storage.Store, key *archive.Key, id string) error {
	last, err := archive.Load(ctx, store, id)
	if err != nil {
		return err
	}
	if err := key.CheckAuthor(last); err != nil {
		return err
	}
	chain, err := archive.LoadChain(ctx, store, last, time.Time{})
	if err != nil {
		return err
	}
	missing, err := findMissingFile(ctx, store, chain)
	if missing != "" {
		return fmt.Errorf("the file %s is missing", missing)
	}
	return err
}

// findMissingFile returns the name of a file that a restore of the chain needs and the store lacks, or "".
func findMissingFile(ctx context.Context, store storage.Store, chain archive.Chain) (string, error) {
	for i, m := range chain {
		missing, err := m.MissingFiles(ctx, store)
		if err != nil {
			return "", err
		}
		if at := slices.IndexFunc(missing, chain.Part(i).HasFile); at >= 0 {
			return missing[at], nil
		}
	}
	return "", nil
}

package backup

import (
	"context"
	"os"

	"golang.org/x/sync/semaphore"

	"warder/api/archive"
	"warder/api/archive/storage"
)

// SpoolFolder is the name of [Config.Dir] in a node's data directory.
const SpoolFolder = "backup-spool"

// spool is a folder that holds one backup until it is delivered. If a power failure damages it, the node makes a new backup.
type spool struct {
	storage.Folder
	inUse *semaphore.Weighted
}

func newSpool(path string) *spool {
	return &spool{Path: path, Reserve: DiskReserve, Temporary: true, inUse: semaphore.NewWeighted(1)}
}

// lock waits until no other job uses the spool. Unless it fails, the caller must call unlock.
func (s *spool) lock(ctx context.Context, j *job) error {
	j.begin("waiting for another backup on this node", 0, bytesUnit)
	return s.inUse.Acquire(ctx, 1)
}

func (s *spool) unlock() { s.inUse.Release(1) }

// undelivered returns the backup in the spool, or nil if the spool has no complete backup.
func (s *spool) undelivered(ctx context.Context) *archive.Manifest {
	m, err := archive.Load(ctx, s, "")
	if err != nil {
		return nil
	}
	return m
}

func (s *spool) clear() error { return os.RemoveAll(s.Path) }

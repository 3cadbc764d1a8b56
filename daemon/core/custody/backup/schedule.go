package backup

import (
	"context"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/api/archive"
)

// Schedule says how often the leader makes a backup, and how long backups are kept. The zero Schedule makes and deletes nothing.
type Schedule struct {
	Every time.Duration `json:"every"`
	Keep  time.Duration `json:"keep"`
}

const (
	checkInterval = 5 * time.Second
	retryInterval = 5 * time.Minute // the longest time between a failed backup and the next attempt
	// spoolRetention is how long the node keeps a backup whose delivery was interrupted.
	spoolRetention = 24 * time.Hour
)

// SetSchedule replaces the schedule. It refuses a schedule unless recovery is set up and this node can read its destination.
func (s *Service) SetSchedule(ctx context.Context, schedule Schedule) error {
	if schedule.Every != 0 {
		destination, _, err := s.destinationAndKey(ctx)
		if err != nil {
			return err
		}
		if _, err := archive.IDs(ctx, destination); err != nil {
			return err
		}
	}
	return s.updateStatus(ctx, func(status *Status) { status.Schedule, status.Failure = schedule, nil })
}

// Run makes the scheduled backups while this node is the leader. On every node, it keeps the Raft entries that the next backup needs.
func (s *Service) Run(ctx context.Context) error {
	var group errgroup.Group
	group.Go(func() error { return s.followStatus(ctx, s.createIfDue) })
	group.Go(func() error { return s.followStatus(ctx, s.releaseDiskSpace) })
	return group.Wait()
}

// followStatus calls act regularly and after each change of the status, until ctx ends.
func (s *Service) followStatus(ctx context.Context, act func(context.Context, Status)) error {
	changed := s.cfg.DB.Watch(StatusPrefix())
	defer changed.Close()
	for {
		if status, err := s.Status(ctx); err == nil { // a sealed node cannot read it
			act(ctx, status)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed.C():
		case <-time.After(checkInterval):
		}
	}
}

func (s *Service) createIfDue(ctx context.Context, status Status) {
	if s.needsOldShares(ctx, status.Verified) {
		status.Verified = Reference{} // the holders may already have destroyed the old shares
	}
	request := s.pendingRequest(ctx)
	if request != 0 && status.Failure == nil {
		status.Schedule.Every = min(status.Schedule.Every, requestInterval)
	}
	if !status.isDue(s.cfg.Clock()) || !s.cfg.RunsSchedule() || !s.uploads.inUse.TryAcquire(1) {
		return
	}
	defer s.uploads.unlock()
	if _, err := s.create(ctx, s.newJob(nil), false); err != nil {
		_ = s.recordFailure(ctx, err) // it logs the error
	} else if request != 0 {
		s.endRequest(ctx, request)
	}
}

// isDue reports whether the schedule requires a backup. If the last attempt is dated in the future, the clock was wrong, and that attempt
// does not delay the backup.
func (s Status) isDue(now time.Time) bool {
	last, interval := s.Verified.Time, s.Schedule.Every
	if s.Failure != nil {
		last, interval = s.Failure.Time, min(interval, retryInterval)
	}
	return interval != 0 && now.Sub(last).Abs() >= interval
}

// releaseDiskSpace lets the node delete Raft entries that no backup needs, and deletes what abandoned jobs have left.
func (s *Service) releaseDiskSpace(ctx context.Context, status Status) {
	now := s.cfg.SteadyClock()
	s.cfg.Cluster.RetainAfter(status.oldestNeededIndex(now))
	for _, spool := range []*spool{s.uploads, s.exports} {
		if _, err := os.Stat(spool.Path); err != nil || !spool.inUse.TryAcquire(1) {
			continue
		}
		if m := spool.undelivered(ctx); m == nil || now.Sub(m.Time) > spoolRetention {
			if err := spool.clear(); err != nil {
				s.cfg.Logger.Warn("cannot delete an unfinished backup; will retry", "error", err)
			}
		}
		spool.unlock()
	}
}

// oldestNeededIndex returns the Raft index after which the next incremental backup begins, or 0 if none is expected.
func (s Status) oldestNeededIndex(now time.Time) (index uint64) {
	candidates := []Reference{s.Verified}
	for _, list := range [][]Reference{s.Uploaded, s.Exported} {
		if len(list) > 0 {
			candidates = append(candidates, list[len(list)-1])
		}
	}
	for _, backup := range candidates {
		if now.Sub(backup.Time) < max(maxUnscheduledAge, 2*s.Schedule.Every) && (index == 0 || backup.Index < index) {
			index = backup.Index
		}
	}
	return index
}

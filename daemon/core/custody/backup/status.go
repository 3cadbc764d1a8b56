package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/api/archive"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Status is the replicated record of the cluster's backups.
type Status struct {
	Schedule Schedule  `json:"schedule,omitzero"`
	Verified Reference `json:"verified,omitzero"` // the newest backup that was read back without an error
	Gaps     []string  `json:"gaps,omitempty"`    // the warnings in that backup's manifest
	Failure  *Failure  `json:"failure,omitempty"` // nil if the last backup succeeded
	// Uploaded and Exported are the latest backups that were made from this state, oldest first. An incremental backup may build only on one
	// of these: after a restore or a lost quorum, the Raft log may have other entries at the same indexes.
	Uploaded []Reference `json:"uploaded,omitempty"`
	Exported []Reference `json:"exported,omitempty"`
	Loss     Loss        `json:"-"` // see lossKey
}

// maxReferences limits Status.Uploaded and Status.Exported.
const maxReferences = 32

// Reference identifies a backup.
type Reference struct {
	ID            string    `json:"id"`
	Time          time.Time `json:"time"`
	Index         uint64    `json:"index"`
	RecoveryKeyID string    `json:"recovery_key_id,omitempty"`
}

func referenceTo(m *archive.Manifest) Reference {
	return Reference{ID: m.ID, Time: m.Time, Index: m.Index, RecoveryKeyID: m.RecoveryKeyID}
}

func appendReference(list []Reference, m *archive.Manifest) []Reference {
	return append(list[max(0, len(list)+1-maxReferences):], referenceTo(m))
}

// canContinue reports whether the cluster's state descends from the state in a backup.
func (s Status) canContinue(m *archive.Manifest) bool {
	return slices.ContainsFunc(slices.Concat(s.Uploaded, s.Exported), func(r Reference) bool { return r.ID == m.ID })
}

// hasNewerThan reports whether the last verified backup was made after another one, which a wrong clock may have dated in the future.
func (s Status) hasNewerThan(id string, now time.Time) bool {
	return s.Verified.ID != "" && (id < s.Verified.ID || archive.IsInFuture(id, now))
}

// Failure describes a backup or a verification that failed.
type Failure struct {
	Time  time.Time `json:"time"`
	Node  string    `json:"node"`
	Error string    `json:"error"`
}

// FailureWarning says why the last backup has failed or may be in the wrong place, or returns the zero value.
func (s Status) FailureWarning() attention.Condition {
	switch {
	case s.Failure != nil:
		return attention.New("fix the cause, then run warder backup create",
			"a backup failed on node %s at %s (%s)", s.Failure.Node, s.Failure.Time.Format(time.RFC3339), s.Failure.Error)
	case s.Loss.Backup != "":
		return attention.New(lossRemedy, "the destination of node %s lacks backup %s, so newer ones may be on its own disk", s.Loss.Node, s.Loss.Backup)
	}
	return attention.Condition{}
}

// OverdueWarning says that two scheduled backups are missing, or returns the zero value.
func (s Status) OverdueWarning(now time.Time) attention.Condition {
	every, age := s.Schedule.Every, now.Sub(s.Verified.Time)
	if every == 0 || s.Verified.ID == "" || age <= 2*every+retryInterval {
		return attention.Condition{}
	}
	return attention.New("run warder backup create", "the last verified backup is %s old, but one is scheduled every %s", age.Round(time.Minute), every)
}

// StatusPrefix returns the key prefix of the [Status].
func StatusPrefix() kv.Key { return kv.K("backup") }

func statusKey() kv.Key { return kv.K("backup", "status") }

// expiryKey has a [Failure] while expired backups cannot be deleted.
func expiryKey() kv.Key { return kv.K("backup", "expiry") }

func readStatus(tx *kv.Tx) (status Status, err error) {
	if _, err = kvjson.Find(tx, statusKey(), &status); err == nil {
		_, err = kvjson.Find(tx, lossKey(), &status.Loss)
	}
	return status, err
}

// Status returns the status from this node's state.
func (s *Service) Status(ctx context.Context) (Status, error) {
	return kvread.View(ctx, s.cfg.DB, readStatus)
}

func (s *Service) updateStatus(ctx context.Context, change func(*Status)) error {
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		status, err := readStatus(tx)
		if err != nil {
			return err
		}
		change(&status)
		return kvjson.Put(tx, statusKey(), status)
	})
}

// recordFailure makes every node's status show an error, and returns the error. A cancelled operation is not a failure.
func (s *Service) recordFailure(ctx context.Context, failure error) error {
	if ctx.Err() != nil {
		return failure
	}
	s.cfg.Logger.Error("backup failed", "error", failure)
	return errors.Join(failure, s.updateStatus(ctx, func(status *Status) { status.Failure = s.describe(failure) }))
}

// recordExpiry makes every node's status show whether the expired backups were deleted.
func (s *Service) recordExpiry(ctx context.Context, failure error) {
	if ctx.Err() != nil {
		return
	}
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if failure != nil {
			return kvjson.Put(tx, expiryKey(), s.describe(failure))
		}
		found, err := kvjson.Find(tx, expiryKey(), new(Failure))
		if found {
			tx.Delete(expiryKey())
		}
		return err
	})
	if err = errors.Join(failure, err); err != nil {
		s.cfg.Logger.Warn("cannot delete expired backups; will retry after the next full backup", "error", err)
	}
}

func (s *Service) describe(failure error) *Failure {
	return &Failure{Time: s.cfg.Clock().UTC(), Node: s.cfg.NodeIdentity.Node, Error: fmt.Sprintf("%.500v", failure)}
}

// needsOldShares reports whether the recovery key was replaced after a backup.
func (s *Service) needsOldShares(ctx context.Context, backup Reference) bool {
	recovery, err := s.cfg.Keeper.Recovery(ctx)
	return err == nil && backup.RecoveryKeyID != "" && backup.RecoveryKeyID != recovery.KeyID
}

// maxUnscheduledAge is the age at which the last backup counts as old if there is no schedule.
const maxUnscheduledAge = 48 * time.Hour

// Warnings returns what is wrong with the cluster's backups, each with its remedy. A sealed node has no warnings.
func (s *Service) Warnings(ctx context.Context) (warnings []attention.Condition) {
	status, err := s.Status(ctx)
	if err != nil || s.IsRehearsal() {
		return nil
	}
	if failure := status.FailureWarning(); failure.Problem != "" {
		warnings = append(warnings, failure)
	}
	every, age, overdue := status.Schedule.Every, s.cfg.Clock().Sub(status.Verified.Time), status.OverdueWarning(s.cfg.Clock())
	switch {
	case every == 0 && age > maxUnscheduledAge:
		warnings = append(warnings, attention.New("run warder backup schedule --every 1h", "the cluster has no recent verified backup and no schedule"))
	case status.Verified.ID == "":
		warnings = append(warnings, attention.New("run warder backup create", "no backup has been verified yet"))
	case s.needsOldShares(ctx, status.Verified):
		warnings = append(warnings, attention.New("run warder backup create", "the new recovery shares cannot open the last verified backup"))
	case overdue.Problem != "":
		warnings = append(warnings, overdue)
	}
	if every != 0 && s.cfg.Destination == nil {
		warnings = append(warnings, noDestination)
	}
	if failure, found, _ := kvread.Find[Failure](ctx, s.cfg.DB, expiryKey()); found {
		warnings = append(warnings, attention.New("allow that, or make --keep of warder backup schedule longer than the bucket's lock; the next full backup tries again",
			"some expired backups were not deleted (%s)", failure.Error))
	}
	for _, gap := range status.Gaps {
		warnings = append(warnings, attention.New("start or remove that node, then run warder backup create", "in the last backup, %s", gap))
	}
	return warnings
}

// ScheduleIn returns the schedule as a transaction sees it.
func ScheduleIn(tx *kv.Tx) (Schedule, error) {
	status, err := readStatus(tx)
	return status.Schedule, err
}

package backup

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/base/problem"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var errNothingLost = problem.Public(problem.IllegalState, "nothing to acknowledge: this cluster has had no restore or quorum recovery",
	problem.Hint("check with warder status that you call the restored cluster"))

func lastRestoreKey() kv.Key { return kv.K("key-restore", "last") }

// NoteRestore stores the time of a restore in the restored state. A lost period ends then.
func NoteRestore(tx *kv.Tx, now time.Time) error {
	return errors.Join(kvjson.Put(tx, lastRestoreKey(), now.UTC()), NoteLostPeriod(tx, now))
}

// LastRestore returns when the cluster was last restored from a backup, or the zero time.
func LastRestore(tx *kv.Tx) (restored time.Time, err error) {
	_, err = kvjson.Find(tx, lastRestoreKey(), &restored)
	return restored, err
}

// LostPeriod is the time before the last restore or quorum recovery. The cluster does not know what it has issued then.
type LostPeriod struct {
	Until          time.Time `json:"until,omitzero"` // zero if there was none
	IsAcknowledged bool      `json:"acknowledged,omitempty"`
}

func lostPeriodKey() kv.Key { return kv.K("backup", "lost-period") }

// NoteLostPeriod records that the cluster may have lost changes until now.
func NoteLostPeriod(tx *kv.Tx, now time.Time) error {
	return kvjson.Put(tx, lostPeriodKey(), LostPeriod{Until: now.UTC()})
}

// ReadLostPeriod returns the last period, or the zero value.
func ReadLostPeriod(tx *kv.Tx) (period LostPeriod, err error) {
	found, err := kvjson.Find(tx, lostPeriodKey(), &period)
	if err == nil && !found { // a restore by release 0.9.0 or an earlier one has stored only its time
		period.Until, err = LastRestore(tx)
	}
	return period, err
}

// AcknowledgeLostPeriod records that an operator has dealt with the last period, and returns it.
func (s *Service) AcknowledgeLostPeriod(ctx context.Context) (period LostPeriod, err error) {
	err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		if period, err = ReadLostPeriod(tx); err != nil {
			return err
		}
		if period.Until.IsZero() {
			return errNothingLost
		}
		period.IsAcknowledged = true
		return kvjson.Put(tx, lostPeriodKey(), period)
	})
	return period, err
}

// Package keyschedule rotates the signing keys in the cluster's custody by their age.
package keyschedule

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/keycheck"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const schedulePrefix = "key-schedule"

// A key has at most keystore.MaxVersions, which a shorter interval would use up within weeks.
const (
	minInterval = 24 * time.Hour
	maxInterval = 10 * 366 * 24 * time.Hour
)

// Errors of [Schedules.Set].
var (
	ErrInterval   = problem.Public(problem.InvalidArgument, "invalid schedule: the interval must be between a day and ten years")
	ErrNoSchedule = problem.Public(problem.NotFound, "the key has no schedule", problem.Hint("warder rotation status lists the schedules"))
	ErrFirmware   = problem.Public(problem.InvalidArgument, "a key for firmware takes no schedule, because devices refuse new versions",
		problem.Hint("run warder key rotate when you prepare a boot loader with the next public key"))
	ErrNoVersion = problem.Public(problem.IllegalState, "the key has no active version, so its schedule would never begin",
		problem.Hint("first run warder key rotate"))
)

// Schedule says at which age a signing key's active version is replaced. So a rotation by hand postpones the next one.
type Schedule struct {
	Namespace identity.Name    `json:"namespace"`
	Name      identity.Name    `json:"name"`
	Every     time.Duration    `json:"every"`
	Failure   keycheck.Failure `json:"failure,omitzero"`

	Active signingkey.KeyVersion `json:"-"` // empty if the active version was destroyed; the schedule then waits for a rotation by hand
}

func (s Schedule) key() kv.Key { return kv.K(schedulePrefix, s.Namespace.String(), s.Name.String()) }

// Next returns when the key rotates, or the zero time if it does not.
func (s Schedule) Next() time.Time {
	if s.Active.Number == 0 || s.Every == 0 {
		return time.Time{}
	}
	return s.Active.Created.Add(s.Every)
}

// IsDue reports whether the key should have rotated by now.
func (s Schedule) IsDue(now time.Time) bool { return !s.Next().IsZero() && !s.Next().After(now) }

// Concerns returns what is wrong with the schedule.
func (s Schedule) Concerns() []attention.Condition {
	if s.Failure.Time.IsZero() {
		return nil
	}
	return []attention.Condition{{
		Problem:  fmt.Sprintf("the scheduled rotation of key %s/%s has failed (%s)", s.Namespace, s.Name, s.Failure.Message),
		Remedy:   fmt.Sprintf("the leader tries again every hour; to try now, run warder key rotate %s/%s", s.Namespace, s.Name),
		IsUrgent: true,
	}}
}

// Schedules rotates signing keys by their age.
type Schedules struct {
	DB    *kv.DB
	Keys  *signingkey.Keys
	Clock func() time.Time
	// SteadyClock decides when a rotation is due. A key that a wrong clock had dated in the future would put off the next one.
	SteadyClock func() time.Time
	// Audit records a rotation that is about to happen. After an error, it does not.
	Audit func(ctx context.Context, namespace, name identity.Name) error
	// Explain returns the text of an error that callers may see.
	Explain func(error) string
}

// Set gives a key a schedule.
func (s *Schedules) Set(ctx context.Context, key signingkey.Key, every time.Duration) (Schedule, error) {
	if every < minInterval || every > maxInterval {
		return Schedule{}, ErrInterval
	}
	if key.Spec.Purpose == signingkey.PurposeFirmware {
		return Schedule{}, ErrFirmware
	}
	active, hasActive := key.Active()
	if !hasActive {
		return Schedule{}, ErrNoVersion
	}
	schedule := Schedule{Namespace: key.Namespace, Name: key.Name, Every: every, Active: active}
	return schedule, s.DB.Update(ctx, func(tx *kv.Tx) error {
		return kvjson.Put(tx, schedule.key(), schedule)
	})
}

// Remove ends a key's schedule, or returns [ErrNoSchedule].
func (s *Schedules) Remove(ctx context.Context, key signingkey.Key) (Schedule, error) {
	schedule := Schedule{Namespace: key.Namespace, Name: key.Name}
	schedule.Active, _ = key.Active()
	return schedule, s.DB.Update(ctx, func(tx *kv.Tx) error {
		if found, err := kvjson.Find(tx, schedule.key(), new(Schedule)); !found {
			if err == nil {
				err = fmt.Errorf("%w: %s/%s", ErrNoSchedule, key.Namespace, key.Name)
			}
			return err
		}
		tx.Delete(schedule.key())
		return nil
	})
}

// List returns all schedules with their keys' active versions. It omits failures from before that version.
func (s *Schedules) List(ctx context.Context) ([]Schedule, error) {
	return kvread.View(ctx, s.DB, func(tx *kv.Tx) ([]Schedule, error) {
		all, err := kvjson.List[Schedule](tx, kv.K(schedulePrefix))
		for i := range all {
			key, failed := s.Keys.Read(tx, all[i].Namespace, all[i].Name)
			if err == nil {
				err = failed
			}
			if all[i].Active, _ = key.Active(); !all[i].IsDue(all[i].Failure.Time) {
				all[i].Failure = keycheck.Failure{}
			}
		}
		return all, err
	})
}

// RotateDue rotates the keys that are due. Two nodes that call it at once rotate a key only once.
func (s *Schedules) RotateDue(ctx context.Context) error {
	all, err := s.List(ctx)
	if err != nil {
		return err
	}
	for _, schedule := range all {
		if schedule.IsDue(s.SteadyClock()) && s.Clock().Sub(schedule.Failure.Time).Abs() >= retryInterval && ctx.Err() == nil {
			if failed := s.rotate(ctx, schedule); err == nil {
				err = failed
			}
		}
	}
	return err
}

// retryInterval is the delay after a failed rotation.
const retryInterval = time.Hour

var errNoLongerDue = errors.New("the key or its schedule has changed")

func (s *Schedules) rotate(ctx context.Context, due Schedule) error {
	err := s.Audit(ctx, due.Namespace, due.Name)
	if err == nil {
		_, err = s.Keys.RotateIf(ctx, due.Namespace, due.Name, func(tx *kv.Tx, key signingkey.Key) error {
			var current Schedule
			_, err := kvjson.Find(tx, due.key(), &current)
			if current.Active, _ = key.Active(); err == nil && !current.IsDue(s.Clock()) {
				return errNoLongerDue
			}
			return err
		})
	}
	if err == nil || errors.Is(err, errNoLongerDue) {
		return nil
	}
	return errors.Join(fmt.Errorf("rotate key %s/%s: %w", due.Namespace, due.Name, err), s.DB.Update(ctx, func(tx *kv.Tx) error {
		var current Schedule
		if found, err := kvjson.Find(tx, due.key(), &current); !found {
			return err
		}
		current.Failure = keycheck.NewFailure(s.Clock(), s.Explain(err))
		return kvjson.Put(tx, due.key(), current)
	}))
}

// FindRevocations reports the schedules that a restore would bring back or change. A key that rotates unexpectedly can stop devices.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(schedulePrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[Schedule](item.Value)
		if err != nil {
			return err
		}
		object := fmt.Sprintf("schedule of key %s/%s", before.Namespace, before.Name)
		if laterValue == nil {
			report(object, "was removed")
			return nil
		}
		after, err := kvjson.Decode[Schedule](laterValue)
		if err == nil && after.Every != before.Every {
			report(object, "was changed")
		}
		return err
	})
}

// PeriodIn returns the period of a key's schedule as a transaction sees it.
func PeriodIn(tx *kv.Tx, namespace, name identity.Name) (time.Duration, error) {
	stored, err := kvjson.Get[Schedule](tx, Schedule{Namespace: namespace, Name: name}.key())
	return stored.Every, err
}

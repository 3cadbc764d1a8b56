package database

import (
	"context"
	"time"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// Schedule says at which age the administrator's password is replaced.
type Schedule struct {
	Every   time.Duration `json:"every"`
	Failed  time.Time     `json:"failed,omitzero"`
	Failure string        `json:"failure,omitempty"`
}

// NextRotation returns now if a rotation is due, and zero without a schedule. A password that a person has set is due at once.
func (d Database) NextRotation(now time.Time) time.Time {
	if d.Schedule.Every == 0 {
		return time.Time{}
	} else if next := d.Rotated.Add(d.Schedule.Every); next.After(now) {
		return next
	}
	return now
}

// SetSchedule sets a database's schedule. 0 removes it.
func (s *Store) SetSchedule(ctx context.Context, id ID, every time.Duration) (d Database, err error) {
	err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if d, err = databaseTx(tx, id); err != nil {
			return err
		}
		d.Schedule = Schedule{Every: every}
		return putDatabase(tx, Database{}, d)
	})
	return d, err
}

// RotateDue rotates the passwords that are due, after audit has recorded that. It repeats a failed rotation after an hour.
func (s *Store) RotateDue(ctx context.Context, audit func(context.Context, Database) error, explain func(error) string) error {
	return s.eachDatabase(ctx, func(atServer context.Context, d Database) error {
		now, steady := s.cfg.Clock(), s.cfg.SteadyClock()
		if !d.NextRotation(steady).Equal(steady) || now.Sub(d.Schedule.Failed).Abs() < time.Hour {
			return nil
		}
		failure := audit(ctx, d)
		if failure == nil {
			_, failure = s.Rotate(atServer, d.ID)
		}
		if failure == nil {
			return nil
		}
		_, err := s.change(ctx, d, func(d *Database) { d.Schedule.Failed, d.Schedule.Failure = now, explain(failure) })
		return err
	})
}

// PeriodIn returns the period of a database's schedule as a transaction sees it.
func PeriodIn(tx *kv.Tx, namespace, name identity.Name) (time.Duration, error) {
	d, err := databaseTx(tx, ID{namespace, name})
	return d.Schedule.Every, err
}

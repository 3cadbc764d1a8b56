package credential

import (
	"context"
	"time"

	"warder/keystore/kv"
)

// CreateWith is [Store.CreateIn] for an exchange's key that is stored together with other records. transact must call create in its
// transaction, and can run several times. The caller has passed the values through [Format.Extract].
func (s *Store) CreateWith(
	ctx context.Context, h Handle, profileName, environment string, first Change, now time.Time,
	transact func(create func(*kv.Tx) error) error,
) error {
	pin, format, err := s.profiles.Choose(ctx, profileName)
	if err != nil {
		return h.wrapError(err)
	}
	create := func(tx *kv.Tx) error {
		entry, err := s.create(tx, h, entryInfo{Profile: pin.Name, ProfileVersion: pin.Version, Environment: environment}, format, first, now)
		if err == nil {
			_, err = noteCallersChange(tx, entry)
		}
		return h.wrapError(err)
	}
	defer s.profiles.Forget(h)
	return s.withBacklog(ctx, func() error { return transact(create) })
}

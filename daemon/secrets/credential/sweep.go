package credential

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/keystore"
	"warder/keystore/kv"
)

// Sweep destroys all retired versions whose grace period has ended, in every namespace, and returns how many it destroyed. One node of
// the cluster must call it regularly. Several nodes may call it at the same time. It also destroys what is past the recovery window.
func (s *Store) Sweep(ctx context.Context, now time.Time) (destroyed int, err error) {
	retired, err := s.pastGrace(ctx, now)
	for _, ref := range retired {
		n, failed := s.destroyExpiredVersions(ctx, ref, now, keystore.MaxVersions)
		destroyed += n
		err = errors.Join(err, failed)
	}
	return destroyed, errors.Join(err, s.destroyPastWindow(ctx, now))
}

// pastGrace returns the credentials that may have a version whose grace period has ended.
func (s *Store) pastGrace(ctx context.Context, now time.Time) (refs []keystore.Ref, _ error) {
	catalog, err := s.Catalog(ctx)
	if err != nil { // one damaged record must not keep the retired versions of all others alive
		return kvread.View(ctx, s.db, func(tx *kv.Tx) ([]keystore.Ref, error) {
			retired := keystore.ListWithRetiredVersions(tx, Kind)
			return kvread.Collect(retired, func(ref keystore.Ref) (keystore.Ref, error) { return ref, nil })
		})
	}
	for _, c := range catalog {
		if !c.graceEnds.IsZero() && !c.graceEnds.After(now) {
			refs = append(refs, c.Handle.ref())
		}
	}
	return refs, nil
}

// changeWithRoom runs a change that adds a version. If an exchange's key is full, it first destroys the oldest version whose grace
// period has ended. The sweep follows the steady clock, which can be days behind.
func (s *Store) changeWithRoom(ctx context.Context, h Handle, now time.Time, add func(*kv.Tx) (keystore.Entry, error)) (Credential, error) {
	for {
		changed, err := s.change(ctx, h, add)
		if !errors.Is(err, keystore.ErrTooMany) {
			return changed, err
		}
		if destroyed, failed := s.destroyExpiredVersions(ctx, h.ref(), now, 1); destroyed == 0 {
			return changed, errors.Join(err, failed)
		}
	}
}

// destroyExpiredVersions destroys the oldest versions of one credential whose grace period has ended, but no more than most. It reads the
// credential again in the same transaction, because it may have been deleted and replaced by another one with the same name.
func (s *Store) destroyExpiredVersions(ctx context.Context, ref keystore.Ref, now time.Time, most int) (destroyed int, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) error {
		destroyed = 0
		entry, err := keystore.Get(tx, ref)
		if errors.Is(err, keystore.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		var over []uint32
		for _, v := range entry.Versions {
			if gracePeriodEnded(v, now) && len(over) < most {
				over = append(over, v.Number)
			}
		}
		if len(over) == 0 {
			return nil
		}
		isOver := func(v keystore.Version) bool { return slices.Contains(over, v.Number) }
		h, err := ParseHandle(ref.Namespace + "/" + ref.Name)
		if err != nil {
			return err
		}
		destroyed, _, err = endGrace(tx, h, entry, isOver, now) // the next sweep continues
		return err
	})
	if err != nil {
		return 0, err
	}
	return destroyed, nil
}

// endGrace is [versionEnder.endRetired] for versions whose values have not leaked, so that running programs may keep them.
func endGrace(
	tx *kv.Tx, h Handle, entry keystore.Entry, selects func(keystore.Version) bool, now time.Time,
) (count int, isDone bool, _ error) {
	ender, err := newVersionEnder(tx, h, entry, now)
	if err != nil {
		return 0, false, err
	}
	for i, v := range entry.Versions {
		if selects(v) {
			editIfRoom(entry, i, func(info *versionInfo) { info.HasLapsed = true })
		}
	}
	if err := noteOwnChange(tx, entry); err != nil {
		return 0, false, err
	}
	return ender.endRetired(tx, selects)
}

// gracePeriodEnded reports whether a version is retired and its grace period has ended.
func gracePeriodEnded(v keystore.Version, now time.Time) bool {
	return v.State == keystore.Retired && !v.Destroyed.IsZero() && !v.Destroyed.After(now)
}

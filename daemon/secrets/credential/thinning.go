package credential

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"warder/daemon/core/storage/kvwrite"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file decides which kept versions stay for the whole recovery window.

const (
	// NewestKept is how many of the newest replaced versions stay, so that the last mistakes can be undone.
	NewestKept = 100
	// places is how many of the oldest versions stay, so that a flood of writes cannot push out the values before it.
	places = 100
	// placesOfDeletions is further places, which only the active version of a deleted secret can use.
	placesOfDeletions = 20
)

// Thinning has what [Store.Thin] needs from the node.
type Thinning struct {
	// InUse returns the numbers of the versions that running programs have.
	InUse func(context.Context, Handle) ([]uint32, error)
	// Audit records that some versions are about to be destroyed. After an error, they are not.
	Audit func(ctx context.Context, h Handle, numbers []uint32) error
}

// Thin destroys the kept versions that have no reason to stay. One node of the cluster must call it regularly.
// It looks only at the names whose kept versions have changed.
func (s *Store) Thin(ctx context.Context, node Thinning) error {
	changed, failures := s.kept.takeChanged(ctx)
	for name, kept := range changed {
		isDone, err := s.thin(ctx, name, kept, node)
		if !isDone {
			s.kept.markChanged(name)
		}
		failures = errors.Join(failures, err)
	}
	return failures
}

// thin reports whether the name needs no further look until its kept versions change.
func (s *Store) thin(ctx context.Context, name string, kept []keptVersion, node Thinning) (isDone bool, _ error) {
	h, err := ParseHandle(name)
	if err != nil {
		return false, err
	}
	surplus, extras := planThinning(kept)
	if err := kvwrite.Each(ctx, s.db, extras, keptPerTransaction, markExtra); err != nil {
		return false, err
	}
	if len(surplus) == 0 {
		return true, nil
	}
	inUse, err := node.InUse(ctx, h)
	if err != nil {
		return false, err
	}
	var numbers []uint32
	var refs []keystore.Ref
	for _, v := range surplus {
		if !slices.Contains(inUse, v.number) {
			numbers, refs = append(numbers, v.number), append(refs, v.ref)
		}
	}
	if len(refs) == 0 {
		return false, nil
	}
	if err := node.Audit(ctx, h, numbers); err != nil {
		return false, err
	}
	return false, s.deleteKept(ctx, refs)
}

// planThinning returns the versions of one name that only a running program can keep, and those that stay but must be marked as extras.
// An extra never gets a place. So places that become free serve the next flood of writes.
func planThinning(kept []keptVersion) (surplus, extras []keptVersion) {
	slices.SortFunc(kept, func(a, b keptVersion) int { return cmp.Compare(a.order, b.order) })
	usedPlaces := 0
	for i, v := range kept {
		room := places
		if v.wasActive {
			room += placesOfDeletions
		}
		switch isAmongNewest := i >= len(kept)-NewestKept; {
		case !v.isExtra && usedPlaces < room:
			usedPlaces++
		case !isAmongNewest && !v.spansFullHour:
			surplus = append(surplus, v)
		case !v.isExtra:
			extras = append(extras, v)
		}
	}
	return surplus, extras
}

func markExtra(tx *kv.Tx, v keptVersion) error {
	entry, err := keystore.Get(tx, v.ref)
	if errors.Is(err, keystore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	stored, err := fromKeptEntry(entry)
	if err != nil {
		return err
	}
	stored.kept.IsExtra = true
	_, err = keystore.SetInfo(tx, entry, stored.kept.encode())
	return err
}

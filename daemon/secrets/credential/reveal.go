package credential

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/keystore"
	"warder/keystore/kv"
)

// Reveal is [Found.Reveal] in a snapshot of its own.
func (s *Store) Reveal(ctx context.Context, h Handle, number uint32, now time.Time) (values Values, version keystore.Version, err error) {
	err = s.db.View(ctx, func(tx *kv.Tx) (err error) {
		values, version, err = Find(tx, h).reveal(tx, number, now)
		return err
	})
	return values, version, h.wrapError(err)
}

// Found is what one snapshot has under a name, without the values.
type Found struct {
	handle Handle
	entry  keystore.Entry
	err    error // of reading entry
}

// Find looks a name up, and opens no value. [Found.Reveal] returns the error for a credential that is missing or damaged.
func Find(tx *kv.Tx, h Handle) Found {
	entry, err := keystore.Get(tx, h.ref())
	return Found{h, entry, err}
}

// IsKey is like the function [IsKey]. It also reports true if the entry cannot be read.
func (f Found) IsKey() bool {
	if f.err != nil {
		return !errors.Is(f.err, keystore.ErrNotFound)
	}
	return IsKey(f.entry)
}

// Reveal returns the secret fields of a version, or of the active version if number is 0. tx is that of [Find]. The caller must have
// checked the action credential.reveal, and must wipe the values after use. After a version's grace period, Reveal returns [ErrOnlyKept]
// or keystore.ErrDestroyed, even if Sweep has not destroyed the version yet.
func (f Found) Reveal(tx *kv.Tx, number uint32, now time.Time) (Values, keystore.Version, error) {
	values, version, err := f.reveal(tx, number, now)
	return values, version, f.handle.wrapError(err)
}

func (f Found) reveal(tx *kv.Tx, number uint32, now time.Time) (Values, keystore.Version, error) {
	material, version, err := f.usableMaterial(tx, number, now)
	hasLeft := errors.Is(err, keystore.ErrDestroyed) || errors.Is(err, keystore.ErrNoVersion)
	if hasLeft && isRestorable(tx, f.handle, number, now) {
		err = fmt.Errorf("%w: version %d", ErrOnlyKept, number)
	}
	if err != nil {
		return nil, keystore.Version{}, err
	}
	if isWithheld(version) {
		material.Wipe()
		return nil, keystore.Version{}, errUnconfirmed
	}
	values, err := decode(material)
	return values, version, err
}

// usableMaterial is like [keystore.Material], but treats a version as destroyed when its grace period has ended.
func (f Found) usableMaterial(tx *kv.Tx, number uint32, now time.Time) (keystore.Secret, keystore.Version, error) {
	if f.err != nil {
		return keystore.Secret{}, keystore.Version{}, f.err
	}
	material, version, err := f.entry.Material(tx, number)
	if err == nil && gracePeriodEnded(version, now) {
		material.Wipe()
		err = fmt.Errorf("%w: version %d", keystore.ErrDestroyed, version.Number)
	}
	return material, version, err
}

package credential

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/problem"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file has the versions of a secret that package rotation rotates.

// Manager is a package that sets some fields of secrets, and keeps its own records about them.
type Manager interface {
	// Fields returns the names of a secret's fields that only the manager may change.
	Fields(*kv.Tx, Handle) ([]string, error)
	// Retire is called before a caller replaces or deletes a secret's active version. The secret may have none.
	Retire(tx *kv.Tx, h Handle, now time.Time) error
	// Delete deletes the manager's records of a secret, which may have none.
	Delete(*kv.Tx, Handle) error
}

var (
	errSourceField = problem.Public(problem.IllegalState, "only a rotation can change a field that the secret's source sets",
		problem.Hint("use warder rotation start or cancel; warder secret update changes the other fields"))
	errUnconfirmed = problem.Public(problem.DatabaseUnavailable, "the value is from a backup, and its source has not accepted it yet",
		problem.Hint("see warder rotation status"))
)

// checkSourceFields returns an error unless the next version keeps the fields that a source sets. A caller must not even give their
// present values, because that would let a writer test guesses.
func (s *Store) checkSourceFields(tx *kv.Tx, h Handle, given, next Values) error {
	managed, err := s.sourceFields(tx, h)
	if err != nil || len(managed) == 0 {
		return err
	}
	active, version, err := ActiveValues(tx, h)
	defer active.Wipe()
	if err != nil {
		return err
	}
	if isUnconfirmed(version) {
		return errUnconfirmed
	}
	for _, name := range managed {
		if _, isGiven := given[name]; isGiven || !bytes.Equal(next[name].Reveal(), active[name].Reveal()) {
			return fmt.Errorf("%w: %s", errSourceField, strings.Join(managed, ", "))
		}
	}
	return nil
}

func (s *Store) retireActive(tx *kv.Tx, h Handle, now time.Time) error {
	for _, manager := range s.managers {
		if err := manager.Retire(tx, h, now); err != nil {
			return err
		}
	}
	return nil
}

// sourceFields returns the names of the fields that a source sets.
func (s *Store) sourceFields(tx *kv.Tx, h Handle) (managed []string, _ error) {
	for _, manager := range s.managers {
		fields, err := manager.Fields(tx, h)
		if err != nil {
			return nil, err
		}
		managed = append(managed, fields...)
	}
	return managed, nil
}

// ActiveValues returns the fields of the active version. The caller must wipe them.
func ActiveValues(tx *kv.Tx, h Handle) (Values, keystore.Version, error) {
	material, version, err := keystore.Material(tx, h.ref(), 0)
	if err != nil {
		return nil, version, h.wrapError(err)
	}
	values, err := decode(material)
	return values, version, err
}

// ReplaceFields adds a version in which fields replace those with some names, and returns its number. The previous version is held
// until [ReleaseHeld].
func ReplaceFields(tx *kv.Tx, h Handle, names []string, fields map[string]string, now time.Time) (uint32, error) {
	values, before, err := ActiveValues(tx, h)
	defer values.Wipe()
	if err != nil {
		return 0, err
	}
	entry, err := keystore.Get(tx, h.ref())
	if err != nil {
		return 0, err
	}
	for _, name := range names {
		values[name].Wipe()
		delete(values, name)
	}
	for name, text := range fields {
		values[name] = keystore.NewSecret([]byte(text))
	}
	material, err := encode(values)
	defer material.Wipe()
	if err != nil {
		return 0, err
	}
	base, _ := fromVersion(before) // a damaged record names no earlier version
	inherited := versionInfo{Guesses: guessesAfterRotation(before, names, values)}
	inherited.Since = sinceAfter(base, values, func(field string) bool { return !slices.Contains(names, field) })
	info, err := describeVersion(tx, &entry, Change{From: lastHeld(entry)}, values, inherited) // a cancellation returns to it
	if err != nil {
		return 0, err
	}
	isRetired := func(v keystore.Version) bool { return v.State == keystore.Retired }
	entry, err = appendVersion(tx, h, entry, newVersion{material: material, info: info, isInUse: isRetired}, now)
	if err == nil {
		entry, err = noteCallersChange(tx, entry)
	}
	active, _ := entry.Active()
	return active.Number, err
}

func isHeld(v keystore.Version) bool { return v.State == keystore.Retired && v.Destroyed.IsZero() }

func lastHeld(entry keystore.Entry) (number uint32) {
	for _, v := range entry.Versions {
		if isHeld(v) {
			number = v.Number
		}
	}
	return number
}

// HasHeld reports whether a version that [ReplaceFields] has retired still exists.
func HasHeld(tx *kv.Tx, h Handle) (bool, error) {
	entry, err := keystore.Get(tx, h.ref())
	return lastHeld(entry) != 0, err
}

// ReleaseHeld destroys the held versions if their value is revoked. Otherwise they get a grace period, and then the recovery window.
func ReleaseHeld(tx *kv.Tx, h Handle, isRevoked bool, now time.Time) error {
	entry, err := keystore.Get(tx, h.ref())
	if err != nil || lastHeld(entry) == 0 {
		return err
	}
	var held []uint32
	for i, v := range entry.Versions {
		if isHeld(v) {
			entry.Versions[i].Destroyed = now.Add(time.Hour)
			held = append(held, v.Number)
		}
	}
	if err := noteOwnChange(tx, entry); err != nil || !isRevoked {
		return err
	}
	for _, number := range held {
		if _, err := keystore.Destroy(tx, h.ref(), number, now); err != nil {
			return err
		}
	}
	return nil
}

// SetUnconfirmed makes reads and changes of the active version fail as in an outage, or ends that. Running programs then keep their values.
func SetUnconfirmed(tx *kv.Tx, h Handle, to bool) error {
	return editActiveOf(tx, h, func(v *versionInfo) { v.IsUnconfirmed, v.IsReadable = to, false })
}

// AllowUnconfirmedReads lets programs read an unconfirmed version. Changes still fail, because running programs would take their result.
func AllowUnconfirmedReads(tx *kv.Tx, h Handle) (wereAllowed bool, err error) {
	err = editActiveOf(tx, h, func(v *versionInfo) { wereAllowed, v.IsReadable = v.IsReadable, true })
	return wereAllowed, err
}

func editActiveOf(tx *kv.Tx, h Handle, edit func(*versionInfo)) error {
	entry, err := keystore.Get(tx, h.ref())
	if err == nil {
		err = editActive(entry, func(v *versionInfo) error { edit(v); return nil })
	}
	if err != nil {
		return err
	}
	return noteOwnChange(tx, entry)
}

// isWithheld reports whether reads of a version fail: see [SetUnconfirmed].
func isWithheld(v keystore.Version) bool {
	info, _ := versionInfoOf(v) // damaged metadata does not withhold the value
	return info.IsUnconfirmed && !info.IsReadable
}

func isUnconfirmed(v keystore.Version) bool {
	info, _ := versionInfoOf(v) // damaged metadata does not prevent a change
	return info.IsUnconfirmed
}

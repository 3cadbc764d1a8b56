package credential

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"warder/keystore"
	"warder/keystore/kv"
)

// keepSourceFields gives the values of an earlier version the present ones of the fields that a source sets. So an overwritten API key
// can come back beside a login that has rotated since. It changes nothing if the caller can only mean to undo a rotation, which
// [Store.checkSourceFields] then refuses. It returns the names of the fields that it has set.
func (s *Store) keepSourceFields(tx *kv.Tx, history *History, earlier PastVersion, values Values) ([]string, error) {
	managed, err := s.sourceFields(tx, history.Handle)
	if err != nil || len(managed) == 0 {
		return nil, err
	}
	isOwn := func(field string) bool { return !slices.Contains(managed, field) }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(values)), isOwn) || !history.hasCallersChangeSince(earlier) {
		return nil, nil
	}
	active, _, err := ActiveValues(tx, history.Handle)
	if err != nil {
		return nil, err
	}
	defer active.Wipe()
	for _, field := range managed {
		values[field].Wipe()
		delete(values, field)
		if value, exists := active[field]; exists {
			values[field] = keystore.NewSecret(bytes.Clone(value.Reveal()))
		}
	}
	return managed, nil
}

// hasCallersChangeSince reports whether something else than rotations has followed a version. It compares no values, because the
// result would let a writer test guesses.
func (h *History) hasCallersChangeSince(earlier PastVersion) bool {
	if earlier.IsHeld() {
		return false
	}
	isCallers := func(v Version) bool { return v.Number > earlier.Number && v.By != "" }
	return earlier.IsDeleted || slices.ContainsFunc(h.Versions, isCallers)
}

// isUndoBeforeRotations reports whether one caller's change has replaced a version, and only rotations have followed. They must not fail a
// conditional restore of that version, which keeps the fields that they have set.
func (h *History) isUndoBeforeRotations(earlier PastVersion) bool {
	next := slices.IndexFunc(h.Versions, func(v Version) bool { return v.Number > earlier.Number })
	if earlier.IsDeleted || next < 0 {
		return false
	}
	isCallers := func(v Version) bool { return v.By != "" }
	rotations := h.Versions[next+1:]
	return isCallers(h.Versions[next]) && len(rotations) > 0 && !slices.ContainsFunc(rotations, isCallers)
}

// fieldsToKeep is [keptFields], with [Store.keepSourceFields] for a change that returns to an earlier version.
func (s *Store) fieldsToKeep(tx *kv.Tx, h Handle, change Change, now time.Time) (Values, error) {
	kept, err := keptFields(tx, h, change, now)
	if err != nil || change.From == 0 {
		return kept, err
	}
	history, err := readListed(tx, h, now)
	if err == nil {
		earlier, _ := history.Find(Selector{Number: change.From}) // its fields were read
		_, err = s.keepSourceFields(tx, history, earlier, kept)
	}
	if err != nil {
		kept.Wipe()
		return nil, err
	}
	return kept, nil
}

// guessesAfterRestore returns the marks of a restored version, in which some fields have the values of the active one.
func guessesAfterRestore(earlier, active keystore.Version, fromActive []string, all Values) guesses {
	wasGuess, last, _ := Guessed(earlier) // a damaged record has no marks
	isGuess, lastActive, _ := Guessed(active)
	if len(fromActive) > 0 && lastActive.After(last) {
		last = lastActive
	}
	return markGuesses(all, last, func(field string) bool {
		if slices.Contains(fromActive, field) {
			return isGuess(field)
		}
		return wasGuess(field)
	})
}

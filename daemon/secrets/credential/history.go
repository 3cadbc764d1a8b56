package credential

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var (
	historyHint   = problem.Hint("warder secret history lists the versions, with their numbers and IDs")
	errNotKept    = problem.Public(problem.NotFound, "no such version is kept", historyHint)
	errAmbiguous  = problem.Public(problem.InvalidArgument, "the version is ambiguous", historyHint)
	errNotRestore = problem.Public(problem.IllegalState, "nothing was restored", historyHint)
)

// History is all that is stored under one name at one time, without values.
type History struct {
	Credential               // has only its Handle if the name is free
	Window     time.Duration // the cluster's recovery window

	entry keystore.Entry
	kept  []PastVersion // the oldest first
	now   time.Time
}

// PastVersion is a version in a [History].
type PastVersion struct {
	Version
	IsKept    bool
	IsDeleted bool      // it belongs to a deleted secret
	Until     time.Time // the end of the time in which it can be restored; zero if it is active, or destroyed for good

	kept keptInfo
}

// IsHeld reports whether a rotation has replaced the version, and can still return to it: see [ReplaceFields].
func (v PastVersion) IsHeld() bool { return v.State == keystore.Retired && v.Ends.IsZero() }

// Source returns what [Deletion.Source] has kept with the version, or nil.
func (v PastVersion) Source() []byte { return v.kept.Source }

func (v PastVersion) material(tx *kv.Tx, h Handle) (keystore.Secret, keystore.Version, error) {
	if v.IsKept {
		return keystore.Material(tx, h.keptRef(v.ID), 0)
	}
	return keystore.Material(tx, h.ref(), v.Number)
}

// PastValues returns the fields of a replaced version, or nil if it is destroyed for good. The caller must wipe them.
func PastValues(tx *kv.Tx, h Handle, number uint32, now time.Time) (Values, error) {
	history, err := ReadHistory(tx, h, now)
	v, _ := history.Find(Selector{Number: number}) // a missing one is neither held nor restorable
	if err != nil || v.IsDeleted || v.Until.IsZero() && !v.IsHeld() {
		return nil, err
	}
	material, _, err := v.material(tx, h)
	if err != nil {
		return nil, err
	}
	return decode(material)
}

// ReadPresent is [ReadHistory] with only the newest version, so its cost does not depend on the history.
func ReadPresent(tx *kv.Tx, name Handle, now time.Time) (h *History, err error) {
	h = &History{now: now}
	h.Credential, err = ReadNewest(tx, name)
	h.Handle = name
	if err != nil && !errors.Is(err, ErrNotFound) {
		return h, err
	}
	h.Window, _, err = RecoveryWindow(tx)
	return h, err
}

// readListed is [ReadHistory] without the kept versions.
func readListed(tx *kv.Tx, name Handle, now time.Time) (h *History, err error) {
	h = &History{Handle: name, now: now}
	h.entry, err = keystore.Get(tx, name.ref())
	if err == nil {
		h.Credential, err = fromEntry(name, h.entry)
	}
	if err != nil && !errors.Is(err, keystore.ErrNotFound) {
		return h, err
	}
	h.Window, _, err = RecoveryWindow(tx)
	return h, err
}

// ReadHistory returns the history of a name, which may be empty. It leaves out what is past the recovery window.
func ReadHistory(tx *kv.Tx, name Handle, now time.Time) (*History, error) {
	h, err := readListed(tx, name, now)
	if err != nil || h.Window == 0 {
		return h, err
	}
	h.kept, err = kvread.Collect(keystore.List(tx, keptKind, name.String()), fromKeptEntry)
	h.kept = slices.DeleteFunc(h.kept, func(v PastVersion) bool { return !v.kept.Removed.Add(h.Window).After(now) })
	slices.SortFunc(h.kept, func(a, b PastVersion) int { return cmp.Compare(a.kept.Order, b.kept.Order) })
	return h, err
}

// Keeps reports whether the present credential's versions are kept after a deletion, or at the end of their grace period.
func (h *History) Keeps() bool { return h.Window > 0 && h.Profile == Static }

// History is [ReadHistory] in a transaction of its own.
func (s *Store) History(ctx context.Context, name Handle, now time.Time) (*History, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (*History, error) { return ReadHistory(tx, name, now) })
}

// Exists reports whether a credential has the name.
func (h *History) Exists() bool { return len(h.Versions) > 0 }

// All returns the versions of the present credential, and then those that are kept of deleted secrets. The newest comes first.
func (h *History) All() (all []PastVersion) {
	for _, v := range slices.Backward(h.Versions) {
		until := v.Ends
		if v.State == keystore.Retired {
			until = until.Add(h.Window)
		}
		if !until.After(h.now) || h.Profile != Static {
			until = time.Time{}
		}
		all = append(all, PastVersion{Version: v, Until: until})
	}
	listed := len(all)
	for _, v := range slices.Backward(h.kept) {
		v.Until = v.kept.Removed.Add(h.Window)
		if at := slices.IndexFunc(all[:listed], func(present PastVersion) bool { return present.ID == v.ID }); at >= 0 {
			v.Version = all[at].Version
			all[at] = v
		} else {
			v.IsDeleted = !h.hasForgotten(v)
			all = append(all, v)
		}
	}
	slices.SortStableFunc(all, func(a, b PastVersion) int { return cmp.Compare(b.rank(), a.rank()) })
	return all
}

// rank orders the present credential's versions by number, and puts those of deleted secrets below them.
func (v PastVersion) rank() uint32 {
	if v.IsDeleted {
		return 0
	}
	return v.Number
}

// hasForgotten reports whether a kept version that the present secret does not list is its own: see [appendVersion].
func (h *History) hasForgotten(v PastVersion) bool {
	if !h.Exists() || v.kept.WasActive {
		return false
	}
	oldest := h.Versions[0]
	if v.Number < oldest.Number {
		return !oldest.IsFirst // release 0.9.0 has also forgotten the first version
	}
	return v.Number > oldest.Number && !v.Created.Before(oldest.Created) // before 0.9.0, each new secret has begun with 1
}

// firstNumber returns the number with which a free name continues, so that no kept version shares its number with a later one.
func firstNumber(tx *kv.Tx, h Handle, now time.Time) (uint32, error) {
	number, err := keystore.LowestNumber(tx)
	if err != nil {
		return 0, err
	}
	record, _ := readVaultRecord(tx, h) // a damaged one must not stop a write
	number = max(number, record.Last+1)
	if last, isKept := lastDeleted(tx, h, now); isKept && last.kept.Order > firstOrder {
		return max(number, last.Number+1), nil
	}
	history, err := ReadHistory(tx, h, now)
	for _, v := range history.kept {
		number = max(number, v.Number+1)
	}
	return number, err
}

// lastDeleted finds the version that was active at the last deletion, without reading the other kept versions.
func lastDeleted(tx *kv.Tx, h Handle, now time.Time) (v PastVersion, isKept bool) {
	var deleted deletedSecret
	if _, err := kvjson.Find(tx, deletedKey(h), &deleted); err != nil || deleted.LastID == "" {
		return v, false
	}
	entry, err := keystore.Get(tx, h.keptRef(deleted.LastID))
	if err != nil {
		return v, false
	}
	v, _ = fromKeptEntry(entry)        // a damaged one has no time
	window, _, _ := RecoveryWindow(tx) // nor has a damaged window
	return v, v.kept.Removed.Add(window).After(now)
}

// Selector chooses a version in a [History]. The zero Selector chooses the one that was active at the last deletion.
type Selector struct {
	Number uint32 // of the present credential or, if that has no such version, of a deleted secret
	KeptID string
}

// Find returns the version that a selector chooses.
func (h *History) Find(which Selector) (PastVersion, error) {
	found := slices.DeleteFunc(h.All(), func(v PastVersion) bool {
		return which.Number != 0 && v.Number != which.Number || which.KeptID != "" && (!v.IsKept || v.ID != which.KeptID) ||
			which == Selector{} && !v.kept.WasActive
	})
	switch {
	case len(found) == 0 && which == Selector{}:
		return PastVersion{}, fmt.Errorf("%w: no deletion can be undone; for a replaced value, name its version", errNotKept)
	case len(found) == 0 && !h.Exists() && len(h.kept) == 0:
		return PastVersion{}, keystore.ErrNotFound
	case len(found) == 0:
		return PastVersion{}, errNotKept
	case len(found) > 1 && which.Number != 0 && found[0].IsDeleted:
		return PastVersion{}, fmt.Errorf("%w: %d deleted secrets had a version %d; name it by its ID", errAmbiguous, len(found), which.Number)
	}
	return found[0], nil
}

// findRestorable is [History.Find] for [Store.Restore].
func (h *History) findRestorable(which Selector) (PastVersion, error) {
	v, err := h.Find(which)
	switch {
	case err != nil:
	case h.Exists() && h.Profile != Static:
		err = fmt.Errorf("%w: the name belongs to a credential of the profile %s", errNotRestore, h.Profile)
	case v.State == keystore.Active:
		err = fmt.Errorf("%w: version %d is active; name a version of a deleted secret by its ID", errNotRestore, v.Number)
	case v.IsHeld():
		err = errSourceField
	case v.Until.IsZero():
		err = fmt.Errorf("%w: version %d", keystore.ErrDestroyed, v.Number)
	case which == Selector{} && slices.ContainsFunc(h.All(), func(later PastVersion) bool { return later.RestoredFrom == v.ID }):
		err = fmt.Errorf("%w: the last deletion that is kept was undone already; name a version", errNotRestore)
	case which == Selector{} && h.Exists():
		err = fmt.Errorf("%w: a new secret has the name of the deleted one; to replace its value, name version %d", errNotRestore, v.Number)
	}
	return v, err
}

// emptyEntry returns an entry without versions for the secret to which a kept version belonged.
func (v PastVersion) emptyEntry(h Handle) keystore.Entry {
	return keystore.Entry{Ref: h.ref(), Info: entryInfo{Profile: Static, Labels: v.kept.Labels}.encode()}
}

// Restore stores an earlier value as a new version, and returns the secret and that earlier version. It uses the change's Grace, By,
// IfRevision, InUse and AfterRestore. A deleted secret also gets its labels back.
func (s *Store) Restore(ctx context.Context, h Handle, which Selector, change Change, now time.Time) (Credential, Version, error) {
	var source PastVersion
	restored, err := s.changeWithRoom(ctx, h, now, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, changedErr := getUnchanged(tx, h, change.IfRevision)
		history, err := ReadHistory(tx, h, now)
		if err != nil {
			return entry, err
		}
		source, err = history.findRestorable(which)
		if errors.Is(changedErr, ErrChanged) && !history.isUndoBeforeRotations(source) {
			return entry, changedErr
		}
		if err != nil {
			return entry, err
		}
		if !history.Exists() {
			entry = source.emptyEntry(h)
		}
		entry, err = s.addCopy(tx, source, history, entry, change, now)
		if err != nil || change.AfterRestore == nil {
			return entry, err
		}
		if err := change.AfterRestore(tx, source); err != nil {
			return entry, err
		}
		return keystore.Get(tx, h.ref())
	})
	return restored, source.Version, err
}

// addCopy copies a version's value and expiry date into a new version of an entry.
func (s *Store) addCopy(
	tx *kv.Tx, v PastVersion, history *History, entry keystore.Entry, change Change, now time.Time,
) (keystore.Entry, error) {
	h := history.Handle
	material, stored, err := v.material(tx, h)
	if err != nil {
		return entry, err
	}
	defer material.Wipe()
	values, err := decode(material)
	if err != nil {
		return entry, err
	}
	defer values.Wipe()
	fromActive, err := s.keepSourceFields(tx, history, v, values)
	if err != nil {
		return entry, err
	}
	if err := s.checkSourceFields(tx, h, nil, values); err != nil {
		return entry, err
	}
	if err := keepVaultNumbers(tx, h, values); err != nil {
		return entry, err
	}
	if err := s.retireActive(tx, h, now); err != nil {
		return entry, err
	}
	restored, err := encode(values)
	if err != nil {
		return entry, err
	}
	defer restored.Wipe()
	active, _ := entry.Active()
	inherited, _ := versionInfoOf(stored) // ReadHistory has decoded it
	inherited.RestoredFrom, inherited.Original, inherited.IsFirst = v.ID, v.Original, !history.Exists()
	inherited.Since = sinceAfter(v.Version, values, func(field string) bool { return !slices.Contains(fromActive, field) })
	inherited.Guesses = guessesAfterRestore(stored, active, fromActive, values)
	info, err := describeVersion(tx, &entry, change, values, inherited)
	if err != nil {
		return entry, err
	}
	if history.Exists() {
		return appendVersion(tx, h, entry, newVersion{restored, info, now.Add(change.Grace), change.isInUse}, now)
	}
	number, err := firstNumber(tx, h, now)
	if err != nil {
		return entry, err
	}
	return keystore.AddVersionFrom(tx, entry, number, restored, info, now)
}

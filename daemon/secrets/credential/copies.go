package credential

import (
	"cmp"
	"slices"
	"time"

	"warder/keystore"
	"warder/keystore/kv"
)

// A restore or a rollback copies a value, so destroying it must reach several versions. They are found by their common original.
// Comparing their values would let somebody who may only write test guesses.

// copiedOriginal returns the original of the version that a change copies whole, or "".
func copiedOriginal(entry keystore.Entry, change Change) string {
	if !change.Keep || len(change.Values)+len(change.Remove) > 0 {
		return ""
	}
	active, _ := entry.Active()
	stored, _ := entry.Version(cmp.Or(change.From, active.Number)) // its fields were read
	source, _ := fromVersion(stored)                               // [Store.change] returns the error
	return source.Original
}

// CopiesOf returns the other versions that are destroyed with v. The active one is not among them, because programs use it.
func (h *History) CopiesOf(v Version) []PastVersion {
	return slices.DeleteFunc(h.All(), func(other PastVersion) bool {
		return other.Original != v.Original || other.ID == v.ID || !other.IsKept && other.State != keystore.Retired
	})
}

func (h *History) destroyCopies(tx *kv.Tx, v Version) (err error) {
	isLapsedCopy := func(stored keystore.Version) bool {
		other, _ := fromVersion(stored) // ReadHistory has decoded it
		return other.hasLapsed && other.Original == v.Original
	}
	if slices.ContainsFunc(h.entry.Versions, isLapsedCopy) {
		h.setLapsed(false, isLapsedCopy)
		if h.entry, err = keystore.SetInfo(tx, h.entry, h.entry.Info); err != nil {
			return err
		}
	}
	for _, other := range h.CopiesOf(v) {
		if other.IsKept {
			err = keystore.Delete(tx, h.Handle.keptRef(other.ID))
		} else {
			h.entry, err = keystore.Destroy(tx, h.entry.Ref, other.Number, h.now)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// destroyCopiesOfActive returns the credential's entry as it is afterwards.
func destroyCopiesOfActive(tx *kv.Tx, h Handle, now time.Time) (keystore.Entry, error) {
	history, err := ReadHistory(tx, h, now)
	if err == nil {
		err = history.destroyCopies(tx, history.Active())
	}
	return history.entry, err
}

package credential

import (
	"cmp"
	"crypto/subtle"
	"encoding/json"
	"math/big"
	"slices"
	"time"

	"warder/keystore"
	"warder/keystore/kv"
)

// lineage says which values a version has changed, so that this is known after the earlier version is destroyed.
type lineage struct {
	Base    string `json:"base,omitempty"`    // the ID of the version that it replaces or rolls back to
	Changed []byte `json:"changed,omitempty"` // a big-endian number, whose bit i is set if the sorted field i has a new value
	Copied  []byte `json:"copied,omitempty"`  // the same for the new values that another field of the earlier version has
}

// newLineage compares a new version with the active one, and with the one from which it keeps fields.
// It returns zero if one of them cannot be read: no value then counts as new.
func newLineage(tx *kv.Tx, entry keystore.Entry, from uint32, fields []string, values Values) (l lineage) {
	var changed, copied big.Int
	for i := range fields {
		changed.SetBit(&changed, i, 1)
	}
	for _, number := range slices.Compact([]uint32{0, from}) {
		material, stored, err := keystore.Material(tx, entry.Ref, number)
		if err != nil {
			return lineage{}
		}
		defer material.Wipe()
		earlier, err := decode(material)
		if err != nil {
			return lineage{}
		}
		for i, name := range fields {
			if old, exists := earlier[name]; exists && subtle.ConstantTimeCompare(old.Reveal(), values[name].Reveal()) == 1 {
				changed.SetBit(&changed, i, 0)
			} else if hasValue(earlier, values[name].Reveal()) {
				copied.SetBit(&copied, i, 1)
			}
		}
		base, _ := fromVersion(stored) // [Store.change] returns the error
		l = lineage{base.ID, changed.Bytes(), copied.Bytes()}
	}
	return l
}

func hasValue(values Values, wanted []byte) bool {
	for _, value := range values {
		if subtle.ConstantTimeCompare(value.Reveal(), wanted) == 1 {
			return true
		}
	}
	return false
}

// FirstStored returns for each field of the active version when its value was first stored, or zero if that is unknown.
// Do not show the result to somebody who may write the secret but not read it, because it confirms guesses.
func (h *History) FirstStored() map[string]time.Time {
	versions, first := h.byID(), map[string]time.Time{}
	for _, field := range h.Active().Fields {
		byTime := func(a, b Version) int { return a.Created.Compare(b.Created) } // the clocks of two nodes differ
		first[field] = slices.MinFunc(versions.trace(h.Active(), field), byTime).Created
	}
	return first
}

type versionsByID map[string]Version

func (h *History) byID() versionsByID {
	versions := versionsByID{}
	for _, v := range h.All() {
		versions[v.ID] = v.Version
	}
	return versions
}

// trace returns v and the versions from which it has a field's value. The last one has introduced the value, or is zero if that is unknown.
func (all versionsByID) trace(v Version, field string) []Version {
	path := []Version{v}
	for v.ID != "" && !v.introduces(field) {
		v = all.predecessor(v, field)
		path = append(path, v)
	}
	return path
}

// predecessor returns the version from which v has a field's value. If that is forgotten, it returns the one in which the value was given.
func (all versionsByID) predecessor(v Version, field string) Version {
	if direct, isKnown := all[cmp.Or(v.RestoredFrom, v.lineage.Base)]; isKnown {
		return direct
	}
	if given := v.givenIn(field); given < v.Number {
		for _, earlier := range all {
			if earlier.Number == given {
				return earlier
			}
		}
	}
	return Version{}
}

// origin returns the version that has introduced a field's value in v. If that is unknown, it returns v.
func (all versionsByID) origin(v Version, field string) Version {
	path := all.trace(v, field)
	if last := path[len(path)-1]; last.ID != "" {
		return last
	}
	return v
}

// hasCopy reports whether a value of v was once copied from another field.
func (all versionsByID) hasCopy(v Version) bool {
	return slices.ContainsFunc(v.Fields, func(field string) bool {
		origin := all.origin(v, field)
		i := slices.Index(origin.Fields, field)
		return i >= 0 && new(big.Int).SetBytes(origin.lineage.Copied).Bit(i) == 1
	})
}

// MayRepeat reports whether an active value may equal one that a field had between two times, although [History.FirstSeen] cannot
// find that. This is so if the earlier value is destroyed, unless the field has directly lost it, and no other field has a copy.
func (h *History) MayRepeat(field string, from, to time.Time) bool {
	versions := h.byID()
	isCompared := map[string]bool{} // by the value's origin
	if !versions.hasCopy(h.Active()) {
		if !slices.Contains(h.Active().Fields, field) {
			return false
		}
		replaced := versions[versions.origin(h.Active(), field).lineage.Base]
		isCompared[versions.origin(replaced, field).ID] = true
	}
	var wanted []string
	for _, v := range h.All() {
		if !slices.Contains(v.Fields, field) {
			continue
		}
		origin := versions.origin(v.Version, field).ID
		if v.State != keystore.Destroyed || v.IsKept {
			isCompared[origin] = true
		}
		if v.wasActiveBetween(from, to) {
			wanted = append(wanted, origin)
		}
	}
	return slices.ContainsFunc(wanted, func(origin string) bool { return !isCompared[origin] })
}

func (v Version) wasActiveBetween(from, to time.Time) bool {
	return !v.Created.After(to) && (v.Retired.IsZero() || v.Retired.After(from))
}

// FirstSeen is like [History.FirstStored], but also finds a value that was entered again, in any field of any version that still exists.
func (h *History) FirstSeen(tx *kv.Tx) (map[string]time.Time, error) {
	first := h.FirstStored()
	var active Values
	for _, v := range h.All() { // the active one is first
		if len(first) == 0 || v.State == keystore.Destroyed && !v.IsKept {
			continue
		}
		material, _, err := v.material(tx, h.Handle)
		if err != nil {
			return nil, err
		}
		defer material.Wipe()
		values, err := decode(material)
		if err != nil {
			return nil, err
		}
		if v.ID == h.Active().ID {
			active = values
		}
		for name, value := range active {
			for _, earlier := range values {
				if subtle.ConstantTimeCompare(earlier.Reveal(), value.Reveal()) == 1 && v.Created.Before(first[name]) {
					first[name] = v.Created
				}
			}
		}
	}
	return first, nil
}

func (v Version) introduces(field string) bool {
	i := slices.Index(v.Fields, field)
	if v.RestoredFrom != "" || i < 0 {
		return false
	}
	return v.IsFirst || new(big.Int).SetBytes(v.lineage.Changed).Bit(i) == 1
}

// HasDestroyed reports whether a value of an earlier version was destroyed on purpose, also as a field that later versions have kept.
// Of such fields, only the used ones count.
func (c Credential) HasDestroyed(number uint32, stored time.Time, isUsed func(field string) bool) bool {
	// kept has the fields that still have that version's values. It is nil if the version is not listed.
	var kept []string
	wasDestroyed := len(c.Versions) > 0 && c.Versions[0].IsFirst // a version before the first was deleted
	for _, v := range c.Versions {
		isDestroyed := v.State == keystore.Destroyed && !v.hasLapsed
		switch {
		case v.Number == number && v.Created.Equal(stored):
			if isDestroyed || v.hasEndedField(isUsed) {
				return true
			}
			kept = slices.DeleteFunc(slices.Clone(v.Fields), func(field string) bool { return !isUsed(field) })
		case kept != nil, v.Created.After(stored):
			isReplaced := func(field string) bool { return v.introduces(field) || !slices.Contains(v.Fields, field) }
			left := slices.DeleteFunc(slices.Clone(kept), isReplaced)
			if wasDestroyed && (kept == nil || len(left) < len(kept)) {
				return true
			}
			kept = left
		}
		wasDestroyed = isDestroyed
	}
	return false
}

// HasKept reports whether a version is active, or whether all later ones are known to have kept some fields. There must then be some.
func (c Credential) HasKept(number uint32, stored time.Time, fields []string) bool {
	var last Version
	for _, v := range c.Versions {
		differs := func(f string) bool {
			return v.introduces(f) || slices.Contains(v.Fields, f) != slices.Contains(last.Fields, f)
		}
		keeps := last.ID != "" && v.lineage.Base == last.ID && len(fields) > 0 && !slices.ContainsFunc(fields, differs)
		if last = (Version{}); keeps || v.Number == number && v.Created.Equal(stored) {
			last = v
		}
	}
	return last.State == keystore.Active
}

// hasEndedField reports whether the destruction of another version has ended a used field of v.
func (v Version) hasEndedField(isUsed func(field string) bool) bool {
	ended := new(big.Int).SetBytes(v.ended)
	return slices.ContainsFunc(v.Fields, func(field string) bool { return ended.Bit(slices.Index(v.Fields, field)) == 1 && isUsed(field) })
}

// bitsOf returns a big-endian number, whose bit i is set if field i is among the chosen ones.
func bitsOf(fields, chosen []string) []byte {
	var bits big.Int
	for i, name := range fields {
		if slices.Contains(chosen, name) {
			bits.SetBit(&bits, i, 1)
		}
	}
	return bits.Bytes()
}

// editIfRoom changes the info of the version at an index in memory. A nearly full entry stays as it is, because it must remain storable.
func editIfRoom(entry keystore.Entry, at int, edit func(*versionInfo)) {
	const perVersion = 64 // more than its head
	info, err := versionInfoOf(entry.Versions[at])
	if err != nil {
		return
	}
	edit(&info)
	edited, _ := json.Marshal(info) // it was JSON before
	growth := len(edited) - len(entry.Versions[at].Info)
	size := len(entry.Info) + growth
	for _, v := range entry.Versions {
		size += len(v.Info) + perVersion
	}
	if growth <= 0 || (size <= kv.MaxValueSize && len(edited) <= keystore.MaxInfo) {
		entry.Versions[at].Info = edited
	}
}

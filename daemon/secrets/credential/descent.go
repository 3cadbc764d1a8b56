package credential

import (
	"cmp"
	"crypto/sha256"
	"maps"
	"slices"

	"warder/internal/slicesx"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file says when two versions have the same value.

// minDistinctive is the length from which the same bytes in two different fields are no coincidence.
const minDistinctive = 8

// value stands for one field of one version, without its bytes.
type value struct {
	field         string
	digest        [sha256.Size]byte
	isDistinctive bool
	since         uint32 // the number of the version in which a caller has given it
	original      string // see [Version.Original]
}

// equals compares the bytes. Only a caller who may read the secret may learn the result, because it confirms guesses.
func (v value) equals(other value) bool {
	return v.digest == other.digest && (v.field == other.field || v.isDistinctive)
}

// isRelativeOf reports whether Warder itself has carried the value from one version to the other. That confirms no guess.
func (v value) isRelativeOf(other value) bool {
	if v.field != other.field || v.digest != other.digest {
		return false
	}
	return v.since == other.since || v.original == other.original
}

// valuesIn leaves out the fields that are no secrets.
func valuesIn(v Version, fields Values) (all []value) {
	for name, text := range fields {
		if name == vaultorigin.Field || text.Len() == 0 {
			continue
		}
		all = append(all, value{
			field: name, digest: sha256.Sum256(text.Reveal()), isDistinctive: text.Len() >= minDistinctive,
			since: v.givenIn(name), original: v.Original,
		})
	}
	return all
}

// values returns nothing for a version that is destroyed or damaged. Such a version must not keep anybody from ending a leaked value.
func (v PastVersion) values(tx *kv.Tx, h Handle) []value {
	if v.State == keystore.Destroyed && !v.IsKept {
		return nil
	}
	material, _, _ := v.material(tx, h)
	defer material.Wipe()
	fields, _ := decode(material)
	return valuesIn(v.Version, fields)
}

// wentWithAnother reports whether the destruction of another version has destroyed v.
func (v PastVersion) wentWithAnother() bool { return len(v.ended) > 0 && !v.IsKept }

// valuesOf returns the values of a version. If that went with another, it returns those that its relatives still have.
func (h *History) valuesOf(tx *kv.Tx, v PastVersion) (found []value) {
	if !v.wentWithAnother() {
		return v.values(tx, h.Handle)
	}
	versions := h.byID()
	for _, other := range h.All() {
		for _, candidate := range other.values(tx, h.Handle) {
			isKept := candidate.since == v.givenIn(candidate.field)
			if v.since == nil { // release 0.9.0 has recorded only which fields have changed
				isKept = versions.origin(other.Version, candidate.field).ID == versions.origin(v.Version, candidate.field).ID
			}
			if isKept && slices.Contains(v.Fields, candidate.field) {
				found = append(found, candidate)
			}
		}
	}
	return found
}

// givenIn returns the number of the version in which a caller has given a field's value. Later versions have kept it.
func (v Version) givenIn(field string) uint32 {
	if i := slices.Index(v.Fields, field); i >= 0 && i < len(v.since) {
		return cmp.Or(v.since[i], v.Number)
	}
	return v.Number
}

// GivenIn returns [Version.givenIn] for each field, or nil for a version from before release 0.10.0.
// It compares no values, so it confirms no guesses.
func (v Version) GivenIn() []uint32 {
	if v.since == nil {
		return nil
	}
	return slicesx.Map(v.Fields, v.givenIn)
}

// sinceAfter returns [versionInfo].Since for a version that keeps some fields of another.
func sinceAfter(base Version, all Values, isKept func(field string) bool) (since []uint32) {
	for _, field := range slices.Sorted(maps.Keys(all)) {
		number := uint32(0)
		if isKept(field) {
			number = base.givenIn(field)
		}
		since = append(since, number)
	}
	if !slices.ContainsFunc(since, func(number uint32) bool { return number != 0 }) {
		return nil
	}
	return since
}

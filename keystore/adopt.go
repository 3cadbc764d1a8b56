package keystore

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"warder/keystore/kv"
)

// Adopt adds a version from another state to an entry, under the same number. An active version is stored as retired. material is
// ignored for a destroyed version. The error is [ErrExists] if the entry has that number, and [ErrTooMany] if it is full.
// If [Get] has returned [ErrNotFound] in the same transaction, an entry with only Ref and Info is created.
func Adopt(tx *kv.Tx, entry Entry, version Version, material Secret, now time.Time) (Entry, error) {
	at, exists := slices.BinarySearchFunc(entry.Versions, version.Number, func(v Version, n uint32) int { return cmp.Compare(v.Number, n) })
	if exists {
		return Entry{}, fmt.Errorf("%w: version %d of %s", ErrExists, version.Number, entry.Ref)
	}
	if version.State == Active {
		version.State, version.Retired = Retired, now.UTC()
	}
	entry.Versions = slices.Insert(slices.Clone(entry.Versions), at, version)
	if len(entry.Versions) > MaxVersions || entry.size() > kv.MaxValueSize {
		return Entry{}, fmt.Errorf("%w: %s has %d versions", ErrTooMany, entry.Ref, len(entry.Versions)-1)
	}
	if version.State != Destroyed {
		if err := putMaterial(tx, entry.Ref, version.Number, material); err != nil {
			return Entry{}, err
		}
	}
	return entry.put(tx)
}

// Reinstate replaces the info of a version that [Adopt] has added. It makes the version active, unless the active one is newer.
// entry must have been read in the same transaction.
func Reinstate(tx *kv.Tx, entry Entry, number uint32, info []byte, now time.Time) (Entry, error) {
	if _, err := entry.usableVersion(number); err != nil {
		return Entry{}, err
	}
	active, _ := entry.Active()
	becomesActive := number > active.Number
	entry.Versions = slices.Clone(entry.Versions)
	for i := range entry.Versions {
		version := &entry.Versions[i]
		switch {
		case version.Number == number && becomesActive:
			version.Info, version.State, version.Retired = info, Active, time.Time{}
		case version.Number == number:
			version.Info = info
		case version.State == Active && becomesActive:
			version.State, version.Retired = Retired, now.UTC()
		}
	}
	return entry.put(tx)
}

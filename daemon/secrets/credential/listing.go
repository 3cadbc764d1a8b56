package credential

import (
	"slices"
	"time"

	"warder/keystore"
	"warder/keystore/kv"
)

// Each write stores a secret's whole entry, so the entry lists only a bounded number of versions. A version that leaves the list ends its
// grace period, and is kept like any other. A write reads no kept version; [Store.Thin] decides later which of them stay.

const (
	// maxListed and maxListedBytes bound the list, even if more versions have a reason to stay.
	maxListed      = 2 * NewestKept
	maxListedBytes = kv.MaxValueSize / 2
)

// newVersion is what [appendVersion] adds.
type newVersion struct {
	material keystore.Secret
	info     []byte
	// graceEnds belongs to the replaced version: see [keystore.AddVersion].
	graceEnds time.Time
	// isInUse reports whether a running program may have an earlier version.
	isInUse func(keystore.Version) bool
}

// appendVersion adds a version to an existing credential. Only the entry's Info may differ from what the transaction has.
func appendVersion(tx *kv.Tx, h Handle, entry keystore.Entry, next newVersion, now time.Time) (keystore.Entry, error) {
	if leaving := versionsToUnlist(entry, next.isInUse); len(leaving) > 0 && !IsKey(entry) {
		ender, err := newVersionEnder(tx, h, entry, now)
		if err != nil {
			return entry, err
		}
		isLeaving := func(v keystore.Version) bool { return slices.Contains(leaving, v.Number) }
		if _, _, err := ender.endRetired(tx, isLeaving); err != nil { // the next write continues
			return entry, err
		}
		ender.entry.Info = entry.Info
		entry = ender.entry
		entry.Versions = slices.DeleteFunc(entry.Versions, func(v keystore.Version) bool {
			return isLeaving(v) && v.State == keystore.Destroyed
		})
	}
	return keystore.AddVersion(tx, entry, next.material, next.info, now, next.graceEnds)
}

// versionsToUnlist never returns the first version, which dates the secret, the newest one, or one to which a rotation can return.
func versionsToUnlist(entry keystore.Entry, isInUse func(keystore.Version) bool) (numbers []uint32) {
	count, size := len(entry.Versions), 0
	for _, v := range entry.Versions {
		size += len(v.Info)
	}
	active, _ := entry.Active()
	activeInfo, _ := versionInfoOf(active) // a damaged record names no earlier version
	hasReasonToStay := func(v keystore.Version) bool {
		if v.State == keystore.Retired && spansFullHour(v.Created, v.Retired) {
			return true
		}
		return isInUse(v) || slices.Contains(activeInfo.Since, v.Number) // its author still knows a value
	}
	for i := 1; i < len(entry.Versions)-1; i++ {
		v, isAmongNewest := entry.Versions[i], i >= len(entry.Versions)-NewestKept
		switch {
		case isHeld(v):
			continue
		case size > maxListedBytes:
		case isAmongNewest:
			return numbers
		case count < maxListed && hasReasonToStay(v):
			continue
		}
		numbers = append(numbers, v.Number)
		count, size = count-1, size-len(v.Info)
	}
	return numbers
}

// spansFullHour reports whether a full hour has struck while a version was active. Each value that was current for an hour is in such a
// version, even if other fields have changed each second.
func spansFullHour(stored, replaced time.Time) bool {
	return replaced.Truncate(time.Hour).After(stored)
}

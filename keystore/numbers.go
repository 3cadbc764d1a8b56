package keystore

import (
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// A restore loses the versions that are newer than its backup, but their signatures and ciphertexts still exist. So all later versions
// get higher numbers, and no number comes to mean a second key.

// maxCounted bounds the numbers that [HighestNumber] counts. Otherwise one imported key could use up the numbers of all entries.
const maxCounted = 1 << 31

func lowestNumberKey() kv.Key { return kv.K("lowest-version") }

// LowestNumber returns the lowest number for a new version of any entry. It is 1 until [SetLowestNumber].
func LowestNumber(tx *kv.Tx) (uint32, error) {
	number := uint32(1)
	_, err := kvjson.Find(tx, lowestNumberKey(), &number)
	return number, err
}

// SetLowestNumber sets the result of [LowestNumber].
func SetLowestNumber(tx *kv.Tx, number uint32) error {
	return kvjson.Put(tx, lowestNumberKey(), number)
}

// HighestNumber returns the highest number that a version of any entry has, or that [SetLowestNumber] has skipped.
// With an error, it returns the highest that it has found.
func HighestNumber(tx *kv.Tx) (uint32, error) {
	lowest, err := LowestNumber(tx)
	if err != nil {
		return 0, err
	}
	highest := lowest - 1
	for entry, err := range list(tx, kv.K("entry")) {
		if err != nil {
			return highest, err
		}
		for _, version := range entry.Versions {
			if version.Number < maxCounted {
				highest = max(highest, version.Number)
			}
		}
	}
	return highest, nil
}

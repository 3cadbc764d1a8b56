package risk

import (
	"warder/daemon/core/upgrade"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// This file has a limit's stored format. The tests of upgrades replace it with the one in internal/e2e/testdata/nextrelease.

// Reverts returns the functions that convert this package's records back to earlier formats. No format of this release is reversible.
func Reverts() map[string]upgrade.Revert { return nil }

// putLimit writes a limit's record.
func putLimit(tx *kv.Tx, l Limit) error {
	return kvjson.Put(tx, l.limitScope().key(limitPrefix), l)
}

func decodeLimit(text []byte, revision uint64) (Limit, error) {
	l, err := kvjson.Decode[Limit](text)
	l.Revision = revision
	return l.WithPairs(), err
}

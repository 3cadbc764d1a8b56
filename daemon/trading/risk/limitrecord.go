package risk

import (
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// This file has a limit's stored format.

// putLimit writes a limit's record.
func putLimit(tx *kv.Tx, l Limit) error {
	return kvjson.Put(tx, l.limitScope().key(limitPrefix), l)
}

func decodeLimit(text []byte, revision uint64) (Limit, error) {
	l, err := kvjson.Decode[Limit](text)
	l.Revision = revision
	return l.WithPairs(), err
}

// checkFormat returns an error if the limit has a field that some nodes do not know yet.
func (l *Limit) checkFormat(tx *kv.Tx) error {
	if !l.hasLowestPrices() {
		return nil
	}
	return upgrade.Require(tx, version.Release090, "a lowest price")
}

package risk

import (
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

package risk

import (
	"warder/daemon/core/upgrade"
	"warder/daemon/exchange/symbol"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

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

// WithPairs returns a limit that knows all spellings of its symbols, as a stored one does.
func (l Limit) WithPairs() Limit {
	for _, name := range l.Symbols {
		l.pairs = append(l.pairs, symbol.ParseEntry(name))
	}
	return l
}

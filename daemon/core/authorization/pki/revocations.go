package pki

import (
	"bytes"

	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// FindRevocations reports whether a rotation of the CA has begun or advanced between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(Prefix(), later, func(item kv.Item, laterValue []byte) error {
		before, _ := kvjson.Decode[caRecord](item.Value) // a damaged record counts as a change too
		after, _ := kvjson.Decode[caRecord](laterValue)
		if after.Generation > before.Generation && !bytes.Equal(after.Old, before.Certificate) {
			report("certificate authority", "was rotated, and callers and devices that have renewed since then cannot verify the restored nodes")
			return nil
		}
		report("certificate authority", "was rotated")
		return nil
	})
}

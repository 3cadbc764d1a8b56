package pki

import "warder/keystore/kv"

// FindRevocations reports whether a rotation of the CA has begun or advanced between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(Prefix(), later, func(kv.Item, []byte) error {
		report("certificate authority", "was rotated")
		return nil
	})
}

package factor

import (
	"slices"

	"warder/keystore/kv"
)

// FindRevocations reports the factors and invitations that were removed between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(accountPrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := decodeAccount(item.Value)
		if err != nil {
			return err
		}
		after, err := decodeAccount(laterValue)
		if err != nil {
			return err
		}
		for _, f := range before.Factors {
			if after.indexOfHash(f.Hash) < 0 {
				report("factor "+f.Name.String()+" of "+before.Operator.String(), "was removed")
			}
		}
		if before.Invitation != nil && !slices.Contains(after.hashes(), before.Invitation.Hash) {
			report("invitation of "+before.Operator.String(), "was used or withdrawn")
		}
		return nil
	})
}

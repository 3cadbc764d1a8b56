package keystore

import (
	"fmt"

	"warder/keystore/kv"
)

// FindRevocations reports the versions that were retired or destroyed between two states, and the entries that were deleted.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K("entry"), later, func(item kv.Item, laterValue []byte) error {
		parts := item.Key.Parts()
		ref := Ref{Kind: parts[1], Namespace: parts[2], Name: parts[3]}
		if laterValue == nil {
			report(ref.String(), "was deleted")
			return nil
		}
		before, err := decode(ref, item.Value, 0)
		if err != nil {
			return err
		}
		after, err := decode(ref, laterValue, 0)
		if err != nil {
			return err
		}
		for _, old := range before.Versions {
			now, err := after.Version(old.Number)
			if err != nil || !now.Created.Equal(old.Created) { // for example, the entry was deleted and created again
				now.State = Destroyed
			}
			if now.State > old.State {
				report(fmt.Sprintf("%s version %d", ref, old.Number), "was "+now.State.String())
			}
		}
		return nil
	})
}

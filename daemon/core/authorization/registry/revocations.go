package registry

import (
	"fmt"
	"slices"

	"warder/keystore/kv"
)

// FindRevocations reports the identities that were revoked, disabled or enabled, or changed their groups between two states. A new
// group counts too, because a policy may forbid something to it.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(recordPrefix(), later, func(item kv.Item, laterValue []byte) error {
		before, err := decode(item.Value, 0)
		if err != nil {
			return err
		}
		object := "identity " + before.Principal.String()
		after, missing := decode(laterValue, 0)
		if missing != nil {
			if before.State == Enabled {
				report(object, "was deleted")
			}
			return nil // the registry treats an unreadable record like a missing one
		}
		if after.State == Disabled && before.State != Disabled {
			report(object, "was disabled")
			before.Epoch++ // disabling starts an epoch without revoking the certificates
		}
		if after.Epoch > before.Epoch {
			report(object, "was revoked")
		}
		isNew := !before.Created.Equal(after.Created)           // the restore itself has registered it
		if before.State == Disabled && after.State == Enabled { // it would stop without a word
			report(object, "was enabled or resumed")
		}
		if !isNew && !slices.Equal(after.Groups, before.Groups) {
			report(object, fmt.Sprintf("changed its groups from %v to %v", before.Groups, after.Groups))
		}
		return nil
	})
}

package policy

import (
	"strings"

	"warder/keystore/kv"
)

// FindRevocations reports the policies that were changed or deleted between two states, and new policies that may forbid something.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	err := earlier.EachChanged(kv.K(keyPrefix), later, func(item kv.Item, laterValue []byte) error {
		policy, err := decode(item)
		if err != nil {
			return err
		}
		if laterValue == nil {
			report("policy "+policy.fullName(), "was deleted")
		} else {
			report("policy "+policy.fullName(), "was changed")
		}
		return nil
	})
	if err != nil {
		return err
	}
	return later.EachChanged(kv.K(keyPrefix), earlier, func(item kv.Item, earlierValue []byte) error {
		policy, err := decode(item)
		if err == nil && earlierValue == nil && strings.Contains(policy.Text, "forbid") {
			report("policy "+policy.fullName(), "was added, with a forbid statement")
		}
		return err
	})
}

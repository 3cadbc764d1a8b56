package device

import (
	"encoding/json"
	"fmt"

	"warder/keystore/kv"
)

// FindRevocations reports the enrolment tokens that were used or have expired between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K("device-enrolment"), later, func(item kv.Item, _ []byte) error {
		var token EnrolmentToken
		if err := json.Unmarshal(item.Value, &token); err != nil {
			return fmt.Errorf("decode an enrolment token: %w", err)
		}
		report("enrolment token of "+token.Device.String(), "was used or has expired")
		return nil
	})
}

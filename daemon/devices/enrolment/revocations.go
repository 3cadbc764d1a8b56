package enrolment

import (
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// FindRevocations reports the enrolment tokens that were used or have expired between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(enrolmentTokens.Records), later, func(item kv.Item, _ []byte) error {
		token, err := kvjson.Decode[Token](item.Value)
		if err != nil || token.Answer != "" {
			return err
		}
		report("enrolment token of "+token.Device.String(), "was used or has expired")
		return nil
	})
}

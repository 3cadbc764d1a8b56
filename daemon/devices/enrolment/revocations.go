package enrolment

import (
	"warder/daemon/core/base/identity"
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

// Unused returns the records of the tokens that nobody has used, by their keys.
func Unused(tx *kv.Tx) (map[kv.Key]Token, error) {
	unused := map[kv.Key]Token{}
	for item, err := range tx.Scan(kv.K(enrolmentTokens.Records)) {
		if err != nil {
			return nil, err
		}
		if token, err := kvjson.Decode[Token](item.Value); err == nil && token.Answer == "" { // a damaged token admits nobody
			unused[item.Key] = token
		}
	}
	return unused, nil
}

// DeleteUnused deletes the unused tokens of a device. It reads those of all devices.
func DeleteUnused(tx *kv.Tx, device identity.Principal) error {
	unused, err := Unused(tx)
	for key, token := range unused {
		if token.Device == device {
			tx.Delete(key)
		}
	}
	return err
}

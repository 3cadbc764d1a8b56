package issuer

import (
	"encoding/json"
	"fmt"
	"strings"

	"warder/keystore/kv"
)

// The first parts of this package's record keys. All values are JSON.
const (
	issuerPrefix = "issuer"      // namespace, name → Issuer
	linkPrefix   = "issuer-link" // namespace, name, account → Link
	usedPrefix   = "issuer-used" // hash of a token → usedToken
)

func issuerKey(id ID) kv.Key { return kv.K(issuerPrefix, id.Namespace.String(), id.Name.String()) }

func decode[Record any](value []byte) (*Record, error) {
	var record Record
	if err := json.Unmarshal(value, &record); err != nil {
		return nil, fmt.Errorf("decode a stored %T: %w", record, err)
	}
	return &record, nil
}

func get[Record any](tx *kv.Tx, key kv.Key) (*Record, error) {
	value, _, err := tx.Get(key)
	if err != nil {
		return nil, err
	}
	return decode[Record](value)
}

func scan[Record any](tx *kv.Tx, prefix kv.Key) (records []*Record, err error) {
	for item, err := range tx.Scan(prefix) {
		if err != nil {
			return nil, err
		}
		record, err := decode[Record](item.Value)
		if err != nil {
			return nil, err
		}
		records = append(records, record)
	}
	return records, nil
}

func put(tx *kv.Tx, key kv.Key, record any) error {
	value, err := json.Marshal(record)
	if err != nil {
		return fmt.Errorf("encode a %T: %w", record, err)
	}
	tx.Put(key, value)
	return nil
}

// FindRevocations reports the issuers and links that were removed or replaced between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	object := func(key kv.Key) string { return "issuer " + strings.Join(key.Parts()[1:3], "/") }
	err := earlier.EachChanged(kv.K(issuerPrefix), later, func(item kv.Item, _ []byte) error {
		report(object(item.Key), "was removed or replaced")
		return nil
	})
	if err != nil {
		return err
	}
	return earlier.EachChanged(kv.K(linkPrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := decode[Link](item.Value)
		if err != nil {
			return err
		}
		after, _ := decode[Link](laterValue) // nil if the link is gone
		if after == nil || after.Operator != before.Operator || before.Subject != "" && after.Subject != before.Subject {
			report(object(item.Key), fmt.Sprintf("lost the link from %s to %s", before.Account, before.Operator))
		}
		return nil
	})
}

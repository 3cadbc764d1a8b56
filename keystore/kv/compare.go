package kv

import (
	"bytes"
	"context"
	"errors"
)

// EachChanged calls fn for each record below prefix that is missing or different in the transaction other. The two transactions may belong
// to different stores. otherValue is nil for a missing record.
func (tx *Tx) EachChanged(prefix Key, other *Tx, fn func(item Item, otherValue []byte) error) error {
	for item, err := range tx.Scan(prefix) {
		if err != nil {
			return err
		}
		value, _, err := other.Get(item.Key)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
		if err == nil && bytes.Equal(value, item.Value) {
			continue
		}
		if err := fn(item, value); err != nil {
			return err
		}
	}
	return nil
}

// CheckRecords decrypts every record, and calls checked after each one. It returns the first error.
func (db *DB) CheckRecords(ctx context.Context, checked func() error) error {
	ring, err := db.keys.Keyring()
	if err != nil {
		return err
	}
	return db.eachRecord(ctx, nil, func(t Target, r row) error {
		_, value, err := decrypt(ring, t, r)
		if err != nil {
			return err
		}
		clear(value)
		return checked()
	})
}

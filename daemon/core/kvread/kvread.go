// Package kvread reads one value from this node's copy of the replicated state. [kv.DB.View] says how current that copy is.
package kvread

import (
	"context"

	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// View calls read in a read-only transaction, and returns its result.
func View[T any](ctx context.Context, db *kv.DB, read func(*kv.Tx) (T, error)) (value T, err error) {
	err = db.View(ctx, func(tx *kv.Tx) error {
		value, err = read(tx)
		return err
	})
	return value, err
}

// Find returns the JSON record that is stored under key. If there is none, found is false and the record is zero.
func Find[Record any](ctx context.Context, db *kv.DB, key kv.Key) (record Record, found bool, err error) {
	found, err = View(ctx, db, func(tx *kv.Tx) (bool, error) { return kvjson.Find(tx, key, &record) })
	return record, found, err
}

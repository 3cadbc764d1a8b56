// Package kvread reads values from this node's copy of the replicated state. [kv.DB.View] says how current that copy is.
package kvread

import (
	"context"
	"errors"
	"iter"
	"strings"

	"warder/internal/wait"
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

// List returns the JSON records below prefix.
func List[Record any](ctx context.Context, db *kv.DB, prefix kv.Key) ([]Record, error) {
	return View(ctx, db, func(tx *kv.Tx) ([]Record, error) { return kvjson.List[Record](tx, prefix) })
}

// AwaitAny waits until a record exists below prefix, or ctx ends. It also returns if it cannot read, so that the caller meets that error.
func AwaitAny(ctx context.Context, db *kv.DB, prefix kv.Key) {
	changes := db.Watch(prefix)
	defer changes.Close()
	for isEmpty(ctx, db, prefix) && wait.For(ctx, changes.C()) == nil {
	}
}

func isEmpty(ctx context.Context, db *kv.DB, prefix kv.Key) bool {
	hasNone, err := View(ctx, db, func(tx *kv.Tx) (bool, error) {
		for _, err := range tx.Scan(prefix) {
			return false, err
		}
		return true, nil
	})
	return hasNone && err == nil
}

// Require returns the JSON record that is stored under key, or the error missing.
func Require[Record any](tx *kv.Tx, key kv.Key, missing error) (Record, error) {
	record, err := kvjson.Get[Record](tx, key)
	if errors.Is(err, kv.ErrNotFound) {
		err = missing
	}
	return record, err
}

// Collect converts each item of a scan. It stops at the first error, and returns it with the results so far.
func Collect[Item, Result any](scan iter.Seq2[Item, error], convert func(Item) (Result, error)) (results []Result, _ error) {
	for item, err := range scan {
		if err != nil {
			return results, err
		}
		result, err := convert(item)
		if err != nil {
			return results, err
		}
		results = append(results, result)
	}
	return results, nil
}

// IDs returns "namespace/name" for each record whose key is the prefix, a namespace and a name.
func IDs(tx *kv.Tx, prefix string) ([]string, error) {
	return Collect(tx.Scan(kv.K(prefix)), func(item kv.Item) (string, error) { return strings.Join(item.Key.Parts()[1:], "/"), nil })
}

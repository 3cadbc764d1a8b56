package kv

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"strings"
)

// Item is a record that [Tx.Scan] yields.
type Item struct {
	Key   Key
	Value []byte // owned by the caller
	Rev   uint64 // the record's revision; 0 if this Tx has written the value
}

// errStop ends an iteration early without an error for the caller.
var errStop = errors.New("iteration stopped")

// Scan yields all records below prefix, at any depth. The order is stable but arbitrary, because names are blinded. If any
// record below prefix is added, changed or deleted before the change is applied, Update runs the transaction again.
//
// The loop may write records below prefix. A record that it adds is not yielded. A record that it changes or deletes before its
// turn is yielded with the new value, or not at all. The sequence ends after an error.
func (tx *Tx) Scan(prefix Key) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		err := tx.scan(prefix, func(i Item) bool { return yield(i, nil) })
		if err != nil && !errors.Is(err, errStop) {
			yield(Item{}, err)
		}
	}
}

func (tx *Tx) scan(prefix Key, yield func(Item) bool) error {
	target, err := tx.target(SpacePrefix, prefix)
	if err != nil {
		return err
	}
	prefixRow, err := tx.read(target)
	if err != nil {
		return err
	}
	path := target.Path
	if prefixRow == nil { // only a prefix with stored records has a row, and a search in Badger is slow
		return tx.scanPending(tx.written, path, nil, yield)
	}
	start := append([]byte{byte(SpaceRecord)}, path...)
	stored := map[Target]struct{}{}                         // records that this Tx has written and the store has, too
	pending := tx.written[:len(tx.written):len(tx.written)] // without what the loop writes later
	err = tx.view.each(start, start, func(key []byte, r row) error {
		t := Target{Space: SpaceRecord, Path: string(key[1:])}
		if len(t.Path) == len(path) {
			return nil // the record with the prefix itself as its key
		}
		item, ok, err := tx.item(prefix, t, r)
		if _, written := tx.writes[t]; written {
			stored[t] = struct{}{}
		}
		if err != nil || !ok {
			return err
		}
		if !yield(item) {
			return errStop
		}
		return nil
	})
	if err != nil {
		return err
	}
	return tx.scanPending(pending, path, stored, yield)
}

// item returns a stored record, or what this Tx has written in its place. ok is false if this Tx has deleted the record.
func (tx *Tx) item(prefix Key, t Target, r row) (item Item, ok bool, err error) {
	if w, ok := tx.writes[t]; ok {
		return Item{Key: w.key, Value: bytes.Clone(w.value)}, w.value != nil, nil
	}
	k, value, err := decrypt(tx.ring, t, r)
	if err == nil && (!k.Under(prefix) || int(k.parts) != t.depth()) {
		err = fmt.Errorf("%w: record %v contains the value of another record", ErrDamaged, t)
	}
	return Item{Key: k, Value: value, Rev: r.revision()}, true, err
}

// scanPending yields the records that exist only in this Tx. It omits records that were added during the scan.
func (tx *Tx) scanPending(pending []Target, path string, stored map[Target]struct{}, yield func(Item) bool) error {
	for _, t := range pending {
		w := tx.writes[t]
		_, done := stored[t]
		if done || w.value == nil || t.Space != SpaceRecord ||
			len(t.Path) <= len(path) || !strings.HasPrefix(t.Path, path) {
			continue
		}
		if !yield(Item{Key: w.key, Value: bytes.Clone(w.value)}) {
			return errStop
		}
	}
	return nil
}

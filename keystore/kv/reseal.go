package kv

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"warder/keystore/keyring"
)

const (
	maxReseal      = 512     // values that one batch re-encrypts
	maxResealBytes = 2 << 20 // their encrypted size
)

// staleRecord is a record that is not encrypted with the active data key.
type staleRecord struct {
	target Target
	row    row
}

// Reseal finds up to limit records (at most 512) that are not encrypted with the active data key, and encrypts them with it. It
// returns how many it has changed. Each call continues where the last one ended. Call it until done is true, which means that a
// complete pass has found nothing to do. Keys and values do not change, but revisions do.
func (db *DB) Reseal(ctx context.Context, limit int) (done bool, n int, err error) {
	db.resealing.Lock()
	defer db.resealing.Unlock()
	ring, err := db.keys.Keyring()
	if err != nil {
		return false, 0, err
	}
	fromStart := db.resume == nil
	found, next, err := db.findStale(ctx, ring.ActiveKeyID(), min(max(limit, 1), maxReseal))
	if err != nil {
		return false, 0, err
	}
	n, err = db.reseal(ctx, ring, found)
	if err != nil {
		return false, n, err
	}
	db.resume = next
	return fromStart && next == nil && len(found) == 0, n, nil
}

// findStale collects stale records, beginning at db.resume. next is the row key at which the next call must continue, or nil at
// the end.
func (db *DB) findStale(ctx context.Context, active uint32, limit int) (found []staleRecord, next []byte, err error) {
	size := 0
	err = db.eachRecord(ctx, db.resume, func(t Target, r row) error {
		if id, err := keyring.KeyID(r.sealed()); err == nil && id == active {
			return nil
		}
		if len(found) == limit || size > maxResealBytes {
			next = t.rowKey()
			return errStop
		}
		size += len(r)
		found = append(found, staleRecord{t, bytes.Clone(r)})
		return nil
	})
	if errors.Is(err, errStop) {
		err = nil
	}
	return found, next, err
}

// reseal encrypts the records with the active data key and proposes the change. It skips records that have changed meanwhile.
// If such a record still uses an old key, the next pass finds it.
func (db *DB) reseal(ctx context.Context, ring *keyring.Keyring, found []staleRecord) (int, error) {
	var b Batch
	for _, s := range found {
		k, value, err := decrypt(ring, s.target, s.row)
		if err != nil {
			return 0, err
		}
		b.If = append(b.If, Precondition{Target: s.target, Revision: s.row.revision()})
		b.Put = append(b.Put, Put{Target: s.target, Sealed: encrypt(ring, s.target, k, value)})
		db.encryptions.Add(1)
		clear(value)
	}
	for len(b.Put) > 0 {
		entry, err := b.Encode()
		if err != nil {
			return 0, err
		}
		r, err := db.propose(ctx, entry)
		if err != nil {
			return 0, err
		}
		switch {
		case r.Status == StatusOK:
			return len(b.Put), nil
		case r.Status == StatusConflict && r.Failed < len(b.If):
			b.If = append(b.If[:r.Failed], b.If[r.Failed+1:]...)
			b.Put = append(b.Put[:r.Failed], b.Put[r.Failed+1:]...)
		default:
			return 0, fmt.Errorf("re-encrypt records with the active data key: the cluster returned %v", r.Status)
		}
	}
	return 0, nil
}

// KeysInUse returns, for each data key, how many records are encrypted with it. It also works on a sealed node.
//
// To retire a data key without losing records: wait until every member has the new keyring, call [Tx.SetMinDataKeyID] with the new
// key's ID, and call [DB.Reseal] until it is done. Then drop the old key if KeysInUse, on a view that includes the floor, no
// longer returns it.
func (db *DB) KeysInUse(ctx context.Context) (map[uint32]int, error) {
	use := map[uint32]int{}
	err := db.eachRecord(ctx, nil, func(t Target, r row) error {
		id, err := keyring.KeyID(r.sealed())
		if err != nil {
			return fmt.Errorf("%w: record %v does not name its data key: %w", ErrDamaged, t, err)
		}
		use[id]++
		return nil
	})
	return use, err
}

// eachRecord calls fn for every record, beginning at the row key start.
func (db *DB) eachRecord(ctx context.Context, start []byte, fn func(Target, row) error) error {
	v, err := db.store.view()
	if err != nil {
		return err
	}
	defer v.release()
	return v.each([]byte{byte(SpaceRecord)}, start, func(key []byte, r row) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		t, err := parseRowKey(key)
		if err != nil {
			return fmt.Errorf("%w: a row has the invalid key %x", ErrDamaged, key)
		}
		return fn(t, r)
	})
}

package kv

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"warder/keystore/keyring"
)

// Tx is a transaction: a consistent view of the store, plus pending changes. Every read becomes a precondition of the changes.
// This includes prefix scans and reads of missing records. A Tx sees its own writes.
// It is valid only inside the callback of View or Update, and must not be used concurrently.
type Tx struct {
	ring   *keyring.Keyring // nil if the node is sealed
	sealed error            // why there is no keyring
	view   *view
	err    error          // the first error of a method that returns none
	paths  map[Key]string // blinded paths that were computed before; nil in a View

	expects  []Precondition      // preconditions that the caller has set
	reads    []Precondition      // preconditions from what was read
	seen     map[Target]struct{} // the targets in reads; nil in a View, which needs no preconditions
	writes   map[Target]*pendingWrite
	written  []Target // the keys of writes, in the order of the first write
	adds     []Add
	onCommit []func(revision uint64)
}

// pendingWrite is a pending change of one row. It deletes the row if value and sealed are nil.
type pendingWrite struct {
	key    Key
	value  []byte // will be encrypted
	sealed []byte // will be written as it is
}

func (w *pendingWrite) isDeletion() bool { return w.value == nil && w.sealed == nil }

// newTx returns a Tx without the maps that only Update needs. The caller must release the Tx's view.
//
// It reads the keyring before it opens the view. A keyring older than the view may lack a key, but reports that as [keyring.ErrNewerKey].
// A keyring newer than the view may have dropped a needed key. Intact values would then appear damaged.
func (db *DB) newTx() (*Tx, error) {
	ring, sealed := db.keys.Keyring()
	v, err := db.store.view()
	if err != nil {
		return nil, err
	}
	return &Tx{ring: ring, sealed: sealed, view: v}, nil
}

// Get returns a copy of a record's value and its revision, which is 0 if this Tx has written the value. The error is
// [ErrNotFound], [ErrDamaged], [ErrBadKey], or the error of [Keys].
func (tx *Tx) Get(k Key) (value []byte, rev uint64, err error) {
	t, err := tx.target(SpaceRecord, k)
	if err != nil {
		return nil, 0, err
	}
	if w, ok := tx.writes[t]; ok {
		if w.value == nil {
			return nil, 0, ErrNotFound
		}
		return bytes.Clone(w.value), 0, nil
	}
	r, err := tx.read(t)
	if err != nil {
		return nil, 0, err
	}
	if r == nil {
		return nil, 0, ErrNotFound
	}
	name, value, err := decrypt(tx.ring, t, r)
	if err == nil && name != k {
		err = fmt.Errorf("%w: record %v contains the value of another record", ErrDamaged, t)
	}
	if err != nil {
		return nil, 0, err
	}
	return value, r.revision(), nil
}

// Put writes a record. It overwrites concurrent changes, unless the Tx also calls Get, MustNotExist or Expect for the same key.
func (tx *Tx) Put(k Key, value []byte) {
	t, err := tx.target(SpaceRecord, k)
	if err == nil && len(value) > MaxValueSize {
		err = fmt.Errorf("%w: the value has %d bytes; at most %d are allowed", ErrTooLarge, len(value), MaxValueSize)
	}
	if err != nil {
		tx.fail(err)
		return
	}
	tx.write(t, &pendingWrite{key: k, value: append([]byte{}, value...)})
}

// Delete deletes a record if it exists.
func (tx *Tx) Delete(k Key) { tx.delete(SpaceRecord, k) }

func (tx *Tx) delete(space Space, k Key) {
	if t, err := tx.target(space, k); err != nil {
		tx.fail(err)
	} else {
		tx.write(t, &pendingWrite{key: k})
	}
}

// write adds a pending change. It replaces and wipes an earlier one of the same row.
func (tx *Tx) write(t Target, w *pendingWrite) {
	if previous, ok := tx.writes[t]; ok {
		clear(previous.value)
	} else {
		tx.written = append(tx.written, t)
	}
	if tx.writes == nil {
		tx.writes = map[Target]*pendingWrite{}
	}
	tx.writes[t] = w
}

// wipe overwrites the unencrypted values in the Tx, whether or not they were encrypted and proposed.
func (tx *Tx) wipe() {
	for _, w := range tx.writes {
		clear(w.value)
	}
}

// MustNotExist makes Update fail with [ErrConflict] if the record exists.
func (tx *Tx) MustNotExist(k Key) { tx.ExpectRevision(k, 0) }

// ExpectRevision makes Update fail with [ErrConflict] if the record does not have the given revision, which the caller knows from an
// earlier transaction.
func (tx *Tx) ExpectRevision(k Key, rev uint64) {
	t, err := tx.target(SpaceRecord, k)
	if err != nil {
		tx.fail(err)
		return
	}
	tx.expects = append(tx.expects, Precondition{Target: t, Revision: rev})
}

// OnCommit adds a function that Update calls after the change was made. revision is the new revision of everything that the Tx
// has written.
func (tx *Tx) OnCommit(fn func(revision uint64)) { tx.onCommit = append(tx.onCommit, fn) }

// Keyring returns the sealed keyring and its revision, or nil and 0 if none was stored yet. It also works on a sealed node.
func (tx *Tx) Keyring() (sealed []byte, rev uint64, err error) {
	t := Target{Space: SpaceKeyring}
	if w, ok := tx.writes[t]; ok {
		return bytes.Clone(w.sealed), 0, nil
	}
	r, err := tx.read(t)
	if err != nil || r == nil {
		return nil, 0, err
	}
	return bytes.Clone(r.sealed()), r.revision(), nil
}

// PutKeyring replaces the sealed keyring. Call [Tx.Keyring] in the same Tx; otherwise a concurrent change may be overwritten.
// PutKeyring also works on a sealed node.
func (tx *Tx) PutKeyring(sealed []byte) {
	if len(sealed) > maxKeyringSize {
		tx.fail(fmt.Errorf("%w: the sealed keyring has %d bytes; at most %d are allowed", ErrTooLarge, len(sealed), maxKeyringSize))
		return
	}
	tx.write(Target{Space: SpaceKeyring}, &pendingWrite{sealed: append([]byte{}, sealed...)})
}

// SetMinDataKeyID makes every member refuse new values that are encrypted with a data key whose ID is below floor. A node that does
// not have the new data key yet then gets [ErrStaleKey]. Stored values do not change. SetMinDataKeyID also works on a sealed node.
func (tx *Tx) SetMinDataKeyID(floor uint32) {
	tx.write(Target{Space: SpaceFloor}, &pendingWrite{sealed: binary.BigEndian.AppendUint32(nil, floor)})
}

// fail records the transaction's first error, which View or Update returns.
func (tx *Tx) fail(err error) {
	if tx.err == nil {
		tx.err = err
	}
}

// read returns a row and makes its revision a precondition.
func (tx *Tx) read(t Target) (row, error) {
	r, err := tx.view.row(t)
	if err != nil || tx.seen == nil {
		return r, err
	}
	if _, ok := tx.seen[t]; !ok {
		tx.seen[t] = struct{}{}
		tx.reads = append(tx.reads, Precondition{Target: t, Revision: r.revision()})
	}
	return r, nil
}

// target converts a key to the hashed name of its row. It fails if the key is invalid or the node is sealed.
func (tx *Tx) target(space Space, k Key) (Target, error) {
	if err := k.check(); err != nil {
		return Target{}, err
	}
	path, ok := tx.paths[k]
	if !ok {
		if tx.sealed != nil {
			return Target{}, tx.sealed
		}
		path = blind(tx.ring, k)
		if tx.paths != nil {
			tx.paths[k] = path
		}
	}
	return Target{Space: space, Path: path}, nil
}

package kv

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"warder/keystore/keyring"
)

// maxAttempts limits how often Update runs its function. Update does not pause between attempts: each proposal waits for its
// turn in the log, and an attempt fails only if another change has succeeded.
const maxAttempts = 16

// newKeyWait is how long Update waits until the node has a new data key. After the log has announced that a data key is
// retired, the node soon opens the new keyring.
const newKeyWait = 500 * time.Millisecond

var (
	// ErrConflict means that concurrent changes prevented the transaction too often, or that [Tx.ExpectRevision] or [Tx.MustNotExist]
	// failed.
	ErrConflict = errors.New("another change was made at the same time; try again")
	// ErrLimit means that [Tx.Add] would exceed its limit, or that [Tx.SetWatermark] would not increase the watermark.
	ErrLimit = errors.New("the change would exceed a counter's limit, or not increase a watermark")
	// ErrNotFound means that the record does not exist.
	ErrNotFound = errors.New("no such record")
	// ErrStaleKey means that this node still encrypts with a data key that is being retired. The change was not made.
	ErrStaleKey = errors.New("this node encrypts with a data key that is being retired; try again when this node has the new keyring")
	// ErrReplayed means that the log reported a new change as one that was applied earlier. That is a fault of the log.
	ErrReplayed = errors.New("the outcome of the change is unknown: the Raft log wrongly treated the change as a replay of an earlier entry")
)

// Log replicates entries and applies them to the [Store] of every member. Propose returns after this member has applied the
// entry, with the entry's result from [Store.Apply]. Barrier returns after this member has applied everything that was
// acknowledged before the call.
type Log interface {
	Propose(ctx context.Context, entry []byte) (result []byte, err error)
	Barrier(ctx context.Context) error
}

// Keys returns the open keyring, or the reason why there is none. DB returns that error unchanged.
type Keys interface {
	Keyring() (*keyring.Keyring, error)
}

// DB reads records from a [Store] and changes them through a [Log]. It encrypts and decrypts them with the keyring. It is safe
// for concurrent use and needs no closing, but its watchers do.
type DB struct {
	store *Store
	log   Log
	keys  Keys

	encryptions atomic.Int64

	mu       sync.Mutex // guards watchers
	watchers map[*Watcher]struct{}

	resealing sync.Mutex // held by Reseal; guards resume
	resume    []byte     // the row key at which Reseal continues; nil means at the start
}

// New returns a DB for a store to which log applies its entries.
func New(s *Store, log Log, keys Keys) *DB {
	return &DB{store: s, log: log, keys: keys, watchers: map[*Watcher]struct{}{}}
}

// Store returns the store that the DB reads.
func (db *DB) Store() *Store { return db.store }

// Encryptions returns how many values this DB has encrypted. Values of failed changes count too, because they have used a nonce.
func (db *DB) Encryptions() int64 { return db.encryptions.Load() }

// View calls fn with a consistent view of what this member has applied. The member may lag behind the cluster; call
// [DB.Barrier] first for a linearizable read. Changes that fn makes are discarded.
func (db *DB) View(ctx context.Context, fn func(*Tx) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	tx, err := db.newTx()
	if err != nil {
		return err
	}
	defer tx.view.release()
	if err := fn(tx); err != nil {
		return err
	}
	return tx.err
}

// Version returns a number that grows with every change of the data. A cache can call Version, then read a value, and keep the value
// until the number changes. Version fails if the node is sealed, or if the store is closed or has failed. A full disk is
// no failure here, because it leaves all applied changes readable.
func (db *DB) Version() (uint64, error) {
	if _, err := db.keys.Keyring(); err != nil {
		return 0, err
	}
	if err := db.store.checkUsable(); err != nil && !errors.Is(err, syscall.ENOSPC) {
		return 0, err
	}
	db.store.mu.RLock()
	defer db.store.mu.RUnlock()
	return db.store.state.revision, nil
}

// Update calls fn and proposes its changes, on condition that nothing that fn has read has changed. If something has changed,
// Update calls fn again with a new view, up to 16 times, and then returns [ErrConflict]. It also calls fn again if the data key
// that encrypted the change is being retired, as soon as the node has a new one; otherwise it returns [ErrStaleKey]. fn must
// therefore have no effects outside the Tx.
//
// Update proposes nothing if fn returns an error or changes nothing. Errors of the log are returned unchanged; they say whether
// the change may have been made.
func (db *DB) Update(ctx context.Context, fn func(*Tx) error) error {
	checks := checkOf(ctx)
	checked := func(tx *Tx) error {
		if err := checks.apply(tx); err != nil {
			return err
		}
		return fn(tx)
	}
	var last error
	for range maxAttempts {
		if err := ctx.Err(); err != nil {
			return err
		}
		again, err := db.tryUpdate(ctx, checked)
		if !again {
			return err
		}
		last = err
	}
	return fmt.Errorf("%w (gave up after %d attempts)", last, maxAttempts)
}

// tryUpdate calls fn once and proposes its changes. again reports whether another attempt may succeed after err.
func (db *DB) tryUpdate(ctx context.Context, fn func(*Tx) error) (again bool, err error) {
	tx, entry, err := db.prepareBatch(fn)
	if err != nil || entry == nil {
		return false, err
	}
	r, err := db.propose(ctx, entry)
	if err != nil {
		return false, err
	}
	again, err = tx.interpretResult(r)
	if errors.Is(err, ErrStaleKey) {
		return db.awaitNewKey(ctx, tx.ring, err)
	}
	return again, err
}

// awaitNewKey waits until the node's active data key differs from used.Active(). It then returns (true, stale).
// After newKeyWait, it gives up and returns (false, stale).
func (db *DB) awaitNewKey(ctx context.Context, used *keyring.Keyring, stale error) (again bool, err error) {
	keyringChanged := db.watch(func([]Target) bool { return false }, nil) // only Wake signals this watcher
	defer keyringChanged.Close()
	timeout := time.NewTimer(newKeyWait)
	defer timeout.Stop()
	for {
		if ring, err := db.keys.Keyring(); err != nil {
			return false, err
		} else if ring.ActiveKeyID() != used.ActiveKeyID() {
			return true, stale
		}
		select {
		case <-keyringChanged.C():
		case <-timeout.C:
			return false, stale
		case <-ctx.Done():
			return false, fmt.Errorf("%w: %w", stale, context.Cause(ctx))
		}
	}
}

// prepareBatch calls fn and encodes its changes. It releases the view before anything is proposed.
func (db *DB) prepareBatch(fn func(*Tx) error) (*Tx, []byte, error) {
	tx, err := db.newTx()
	if err != nil {
		return nil, nil, err
	}
	defer tx.view.release()
	defer tx.wipe()
	tx.paths, tx.seen = map[Key]string{}, map[Target]struct{}{}
	if err := fn(tx); err != nil {
		return nil, nil, err
	}
	entry, err := tx.encode(&db.encryptions)
	return tx, entry, err
}

func (db *DB) propose(ctx context.Context, entry []byte) (Result, error) {
	answer, err := db.log.Propose(ctx, entry)
	if err != nil {
		return Result{}, err
	}
	return DecodeResult(answer)
}

// Barrier returns after this member has applied everything that any member had acknowledged before the call.
func (db *DB) Barrier(ctx context.Context) error { return db.log.Barrier(ctx) }

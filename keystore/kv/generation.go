package kv

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/dgraph-io/badger/v4"

	"warder/internal/durable"
	"warder/internal/format"
)

// generation is one Badger database. A store begins a new generation when it restores a snapshot. The last user of a generation
// closes it.
type generation struct {
	number  uint64
	dir     string
	db      any // a *badger.DB
	log     *badgerLog
	refs    atomic.Int64 // number of users; the store is one of them while this is its current generation
	dropped atomic.Bool  // the directory is removed after closing
	closed  chan error   // receives the result of closing, once
}

// badgerOf returns the database of g. No field or method names that type, or each importer would compile Badger's generics again.
func badgerOf(g *generation) *badger.DB { return g.db.(*badger.DB) }

func generationDir(dir string, number uint64) string {
	return filepath.Join(dir, fmt.Sprintf("gen-%06d", number))
}

// openGeneration opens a generation, or creates an empty one.
func (s *Store) openGeneration(number uint64, mode writeMode) (*generation, error) {
	g := &generation{number: number, dir: generationDir(s.dir, number), log: &badgerLog{log: s.log}, closed: make(chan error, 1)}
	if err := os.MkdirAll(g.dir, 0o700); err != nil {
		return nil, err
	}
	if err := durable.Sync(s.dir); err != nil {
		return nil, err
	}
	options := mode.applyTo(badgerOptions(g.dir, g.log))
	if s.noCompaction {
		options = withoutCompactors(options)
	}
	db, err := openBadger(options, g.log)
	if err != nil {
		return nil, err
	}
	g.db = db
	g.refs.Store(1)
	return g, nil
}

// spaceToClose is how many bytes Badger may write while it closes: the content of its memory tables. Badger writes to mapped
// files. On a full disk it would get no error: the process would be killed by SIGBUS.
const spaceToClose = 2 * memTableSize

// release drops one reference to the database. The last call closes the database.
func (g *generation) release() {
	if g.refs.Add(-1) != 0 {
		return
	}
	if free, err := freeBytes(g.dir); err == nil && free < spaceToClose {
		g.closed <- fmt.Errorf("%w: only %d MiB are free on the disk of %s, so the store was not closed cleanly; free some space, the next start checks the store",
			syscall.ENOSPC, free>>20, g.dir)
		return
	}
	err := badgerOf(g).Close()
	if g.dropped.Load() {
		err = errors.Join(err, os.RemoveAll(g.dir))
	}
	g.closed <- err
}

// scan reads all rows and returns the stored summary. It returns [ErrDamaged] if the rows do not match its row count and hash.
func (g *generation) scan(throttle func()) (st storeSummary, err error) {
	var found storeSummary
	err = recoverAsDamaged(func() error {
		txn := badgerOf(g).NewTransaction(false)
		defer txn.Discard()
		if st, err = readState(txn); err != nil {
			return err
		}
		return eachRow(txn, nil, nil, func(key []byte, r row) error {
			t, err := parseRowKey(key)
			if err != nil {
				return fmt.Errorf("%w: a row has the invalid key %x", ErrDamaged, key)
			}
			if throttle != nil {
				throttle()
			}
			found.addRow(key, r)
			return r.check(t, st.revision)
		})
	})
	switch {
	case err != nil && !errors.Is(err, ErrDamaged) && !errors.Is(err, format.ErrUnknown) && !isSystemError(err):
		return st, fmt.Errorf("%w: %s: %w", ErrDamaged, g.dir, err)
	case err != nil:
		return st, fmt.Errorf("%s: %w", g.dir, err)
	case found.rows != st.rows:
		return st, fmt.Errorf("%w: %s has %d rows, but its stored row count is %d", ErrDamaged, g.dir, found.rows, st.rows)
	case found.sum != st.sum:
		return st, fmt.Errorf("%w: the rows in %s do not match the stored hash", ErrDamaged, g.dir)
	}
	return st, nil
}

// checkMark returns [ErrDamaged] if the state that was found on disk is older than the one in the mark file, or contradicts it.
func (g *generation) checkMark(marked, found storeSummary) error {
	switch {
	case found.olderThan(marked):
		return fmt.Errorf("%w: changes were lost: %s ends at log index %d, but had reached %d",
			ErrDamaged, g.dir, found.applied(), marked.applied())
	case !marked.olderThan(found) && found != marked,
		marked.revision != 0 && marked.lineage != found.lineage:
		return fmt.Errorf("%w: the state in %s contradicts the mark file at log index %d", ErrDamaged, g.dir, marked.applied())
	}
	return nil
}

func readState(txn *badger.Txn) (storeSummary, error) {
	b, err := getRow(txn, []byte{byte(spaceState)})
	if err != nil || b == nil {
		return storeSummary{}, err
	}
	return parseStateRow(b)
}

// getRow returns a copy of a row, or nil if there is none.
func getRow(txn *badger.Txn, key []byte) (row, error) {
	b, err := copyValue(func() (*badger.Item, error) { return txn.Get(key) }, nil)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: read row %x: %w", ErrDamaged, key, err)
	}
	return b, nil
}

// copyValue copies a row into buffer. If Badger cannot read its value log, it only logs that, and returns an empty value. No row is empty.
// The second attempt finds the item again, because Badger may have moved its value to another file.
func copyValue(find func() (*badger.Item, error), buffer []byte) ([]byte, error) {
	for range 2 {
		item, err := find()
		if err == nil {
			buffer, err = item.ValueCopy(buffer)
		}
		if err != nil || len(buffer) > 0 {
			return buffer, err
		}
	}
	return nil, errors.New("the value log is unreadable")
}

// eachRow calls fn for every row whose key has the given prefix, in key order, beginning at the key start. It leaves out the
// state. Key and row are valid until fn returns.
//
// It does not let Badger prefetch values, because Badger does that on its own goroutines, where a panic cannot be recovered. It
// copies each value, because Badger locks the file of a value that is read in place. A writer that has filled that file waits
// for the lock, and blocks all other readers. If fn also reads from the store, that is a deadlock.
func eachRow(txn *badger.Txn, prefix, start []byte, fn func(key []byte, r row) error) error {
	it := txn.NewIterator(badger.IteratorOptions{Prefix: prefix})
	defer it.Close()
	var key, value []byte
	current := func() (*badger.Item, error) { return it.Item(), nil }
	read := func(move func()) (more bool, err error) {
		err = recoverAsDamaged(func() (err error) {
			move()
			if more = it.Valid(); !more {
				return nil
			}
			key = it.Item().Key()
			if value, err = copyValue(current, value); err != nil {
				return fmt.Errorf("%w: read row %x: %w", ErrDamaged, key, err)
			}
			return nil
		})
		return more && err == nil, err
	}
	more, err := read(func() { it.Seek(start) })
	for ; more; more, err = read(it.Next) {
		if len(key) == 1 && key[0] == byte(spaceState) {
			continue
		}
		if err := fn(key, row(value)); err != nil {
			return err
		}
	}
	return err
}

package kv

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"
)

// diskView is a read transaction of Badger. All views that are opened between two writes share it, because opening a
// transaction is slow: Badger hands it over between goroutines and waits for a running commit.
type diskView struct {
	gen  *generation
	txn  interface{ Discard() } // a *badger.Txn; badgerOf says why the type is hidden
	refs atomic.Int64           // number of users; the last one discards the transaction
}

// openDiskView opens a view of what g contains now. The caller must release it.
func openDiskView(g *generation) *diskView {
	g.refs.Add(1)
	d := &diskView{gen: g, txn: badgerOf(g).NewTransaction(false)}
	d.refs.Store(1)
	return d
}

func (d *diskView) release() {
	if d.refs.Add(-1) == 0 {
		d.txn.Discard()
		d.gen.release()
	}
}

// view is a consistent view of the store: the rows on disk, overlaid with the rows in the write buffers. The user must release
// it.
type view struct {
	store       *Store
	onDisk      *diskView
	buffers     [2]*writeBuffer // the newer one first; each may be nil
	olderOnDisk bool            // onDisk includes buffers[1], which then only saves reads from Badger
	change      uint64          // the last change that is visible
}

// view opens a view of everything that was applied.
func (s *Store) view() (*view, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.onDisk == nil {
		return nil, ErrClosed
	}
	s.onDisk.refs.Add(1) // s.mu is held, so the store itself is still a user
	return &view{store: s, onDisk: s.onDisk, buffers: [2]*writeBuffer{s.buffer, s.previous}, olderOnDisk: !s.flushing, change: s.change}, nil
}

func (v *view) release() { v.onDisk.release() }

// row returns a row, or nil if there is none. The caller must not modify it.
func (v *view) row(t Target) (row, error) { return v.rowAt(t.rowKey()) }

func (v *view) rowAt(key []byte) (r row, err error) {
	if r, ok := v.bufferedRow(string(key)); ok || v.isInMemory() {
		return r, nil
	}
	if r, isCached := v.store.cache.get(v.onDisk, key); isCached {
		return r, nil
	}
	err = recoverAsDamaged(func() (err error) {
		r, err = getRow(v.onDisk.txn.(*badger.Txn), key)
		return err
	})
	if err != nil {
		return nil, v.store.fail(err)
	}
	v.store.cache.put(v.onDisk, string(key), r)
	return r, nil
}

// bufferedRow returns a row from the newest buffer that has it.
func (v *view) bufferedRow(key string) (r row, ok bool) {
	v.store.mu.RLock()
	defer v.store.mu.RUnlock()
	for _, b := range v.buffers {
		if r, ok := b.get(key, v.change); ok {
			return r, true
		}
	}
	return nil, false
}

// each calls fn for every row whose key has the given prefix, in key order, beginning at the key start. It leaves out the
// state. Key and row are valid until fn returns.
func (v *view) each(prefix, start []byte, fn func(key []byte, r row) error) error {
	buffered := v.bufferedRows(string(prefix), string(start))
	// visitBefore calls fn for the buffered rows with a key before limit, or for all of them if limit is nil.
	visitBefore := func(limit []byte) error {
		for len(buffered) > 0 && (limit == nil || buffered[0].key < string(limit)) {
			next := buffered[0]
			buffered = buffered[1:]
			if next.row == nil {
				continue
			}
			if err := fn([]byte(next.key), next.row); err != nil {
				return err
			}
		}
		return nil
	}
	if v.isInMemory() {
		return visitBefore(nil)
	}
	visit := func(key []byte, r row) error {
		if err := visitBefore(key); err != nil {
			return err
		}
		if len(buffered) > 0 && buffered[0].key == string(key) {
			r, buffered = buffered[0].row, buffered[1:]
			if r == nil {
				return nil
			}
		}
		return fn(key, r)
	}
	var fnErr error // kept apart from errors of the disk, which stop the store
	err := eachRow(v.onDisk.txn.(*badger.Txn), prefix, start, func(key []byte, r row) error {
		fnErr = visit(key, r)
		return fnErr
	})
	switch {
	case fnErr != nil:
		return fnErr
	case err != nil:
		return v.store.fail(err)
	}
	return visitBefore(nil)
}

// keyedRow is a row with its key; a nil row is deleted.
type keyedRow struct {
	key string
	row row
}

// bufferedRows returns the rows that exist only in the write buffers, in key order. It selects keys that have the prefix and are not below start.
func (v *view) bufferedRows(prefix, start string) []keyedRow {
	v.store.mu.RLock()
	defer v.store.mu.RUnlock()
	buffers := v.buffers[:]
	if v.olderOnDisk {
		buffers = buffers[:1]
	}
	var found []keyedRow
	seen := map[string]bool{}
	for _, b := range buffers {
		if b == nil {
			continue
		}
		for key := range b.rows {
			if key < start || seen[key] || !strings.HasPrefix(key, prefix) {
				continue
			}
			if r, ok := b.get(key, v.change); ok {
				found, seen[key] = append(found, keyedRow{key, r}), true
			}
		}
	}
	slices.SortFunc(found, func(a, b keyedRow) int { return strings.Compare(a.key, b.key) })
	return found
}

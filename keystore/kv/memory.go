package kv

import "log/slog"

// NewMemoryStore returns an empty store without a disk, for tests that need thousands of stores. It keeps every version of each row, and
// needs no closing. It supports [Store.Apply], [Store.Applied], [Store.CloneInMemory] and the transactions and watchers of a [DB]. It has
// neither snapshots nor a state hash.
func NewMemoryStore() *Store {
	s := &Store{
		log: slog.New(slog.DiscardHandler), gen: &generation{}, onDisk: &diskView{}, buffer: newWriteBuffer(), observers: map[*observer]struct{}{},
	}
	s.onDisk.refs.Store(1)
	return s
}

// CloneInMemory returns an independent copy of a store from [NewMemoryStore].
func (s *Store) CloneInMemory() *Store {
	s.mu.RLock()
	defer s.mu.RUnlock()
	clone := NewMemoryStore()
	clone.state = s.state
	for key, now := range s.buffer.latest {
		clone.buffer.rows[key] = []rowVersion{{row: now}}
	}
	return clone
}

// isInMemory reports whether the write buffer has all rows.
func (v *view) isInMemory() bool { return v.onDisk.txn == nil }

func (s *Store) commitInMemory(c *changeSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.change++
	s.buffer.add(s.change, c)
	s.state = c.state
}

package kv

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// Restore replaces the store's content with the snapshot in r. The Raft log calls it. Restore writes the snapshot to a new
// generation, checks everything by reading it back from disk, and only then switches to it with one rename. After a crash, the
// store therefore has either the old or the new content. Open views continue to read the old content.
//
// Restore does nothing, and returns nil, if the store already includes the snapshot: at a start, the log restores its own
// snapshot, which is usually older than the store. A snapshot of another cluster is always restored. [ErrDamaged] means that
// the snapshot is damaged and that the store has not changed.
func (s *Store) Restore(r io.Reader) error { return s.restore(r, s.includesSnapshot) }

// Replace does the same as [Store.Restore], but always restores the snapshot, even if it is older than the store. Restoring a
// backup needs this; nothing else calls it. Afterwards the log must continue after the snapshot's index: either it still has
// the later entries, or all members were replaced and the log is new.
func (s *Store) Replace(r io.Reader) error {
	return s.restore(r, func(storeSummary) bool { return false })
}

// restore restores the snapshot in r, unless skip returns true for the snapshot's state.
func (s *Store) restore(r io.Reader, skip func(storeSummary) bool) error {
	s.write.Lock()
	defer s.write.Unlock()
	if err := s.Flush(); err != nil {
		return err
	}
	in := newHashReader(r)
	st, err := in.header()
	if err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	if skip(st) {
		s.log.Info("snapshot not restored, because the store already includes it", "snapshot_index", st.applied(), "store_index", s.state.applied())
		return nil
	}
	g, err := s.buildGeneration(in, st)
	if err != nil {
		return fmt.Errorf("restore snapshot at log index %d: %w", st.applied(), err)
	}
	return s.switchTo(g, st)
}

// includesSnapshot reports whether the store has the snapshot's lineage (a hash that identifies the cluster) and is at least as new.
// The lineage is empty until the first batch is accepted. An empty lineage matches any other.
func (s *Store) includesSnapshot(st storeSummary) bool {
	var none [16]byte
	same := st.lineage == s.state.lineage || st.lineage == none || s.state.lineage == none
	return same && !s.state.olderThan(st)
}

// buildGeneration writes a snapshot's rows to a new generation, and returns it if everything reads back from disk as it was
// written.
func (s *Store) buildGeneration(in *hashReader, st storeSummary) (*generation, error) {
	number := s.gen.number + 1
	dir := generationDir(s.dir, number)
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	g, err := s.writeAndCheck(in, st, number)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return g, nil
}

// writeAndCheck writes a new generation to disk, opens it again and compares it with the snapshot's state.
func (s *Store) writeAndCheck(in *hashReader, st storeSummary, number uint64) (*generation, error) {
	if err := s.writeRows(in, st, number); err != nil {
		return nil, err
	}
	if err := syncFiles(generationDir(s.dir, number)); err != nil {
		return nil, err
	}
	g, err := s.openGeneration(number, syncedWrites)
	if err != nil {
		return nil, err
	}
	found, err := g.scan(s.throttle)
	if err == nil && found != st {
		err = fmt.Errorf("%w: %s does not contain what was written to it", ErrDamaged, g.dir)
	}
	if err != nil {
		return nil, errors.Join(err, badgerOf(g).Close())
	}
	return g, nil
}

// writeRows writes a snapshot's rows to a new Badger database and closes that database.
func (s *Store) writeRows(in *hashReader, st storeSummary, number uint64) error {
	mode := bulkWrites
	if s.throttle != nil {
		mode = smallBulkWrites
	}
	g, err := s.openGeneration(number, mode)
	if err != nil {
		return err
	}
	err = recoverPanic(func() error { return s.copyRows(g, in, st, mode.maxBatch()) })
	return errors.Join(err, badgerOf(g).Close(), g.log.err())
}

// copyRows copies a snapshot's rows and its state to g.
func (s *Store) copyRows(g *generation, in *hashReader, st storeSummary, maxBatch int) error {
	w := badgerOf(g).NewWriteBatch()
	defer func() { w.Cancel() }()
	rows, batchSize := 0, 0
	err := in.verify(st, func(key []byte, r row) error {
		batchIsFull := batchSize >= maxBatch
		if rows++; rows%1024 == 0 || batchIsFull {
			if err := s.checkSpace(); err != nil {
				return err
			}
		}
		if batchIsFull {
			if err := w.Flush(); err != nil {
				return err
			}
			w, batchSize = badgerOf(g).NewWriteBatch(), 0
		}
		batchSize += len(key) + len(r)
		return w.Set(key, r)
	})
	if err != nil {
		return err
	}
	if err := w.Set([]byte{byte(spaceState)}, st.encodeRow()); err != nil {
		return err
	}
	return w.Flush()
}

// switchTo makes g the current generation and removes the previous one. If the mark file cannot be written, the store stops,
// because it is unknown which generation the next start would open.
func (s *Store) switchTo(g *generation, st storeSummary) error {
	s.disk.Lock()
	defer s.disk.Unlock()
	if err := (markFile{generation: g.number, state: st}).write(s.dir); err != nil {
		return s.fail(errors.Join(err, badgerOf(g).Close()))
	}
	s.marked = st.applied()
	previous := s.setGeneration(g, st)
	previous.dropped.Store(true)
	previous.release()
	s.notify(nil)
	return nil
}

// setGeneration makes g, with the state st, the current generation. It returns the previous one, which the caller must release.
func (s *Store) setGeneration(g *generation, st storeSummary) (previous *generation) {
	disk := openDiskView(g)
	s.cache.reset(disk)
	s.mu.Lock()
	previous, old := s.gen, s.onDisk
	s.gen, s.onDisk, s.buffer, s.previous, s.flushing = g, disk, newWriteBuffer(), nil, false
	s.state, s.written = st, st
	s.mu.Unlock()
	if old != nil {
		old.release()
	}
	return previous
}

package kv

import "slices"

// Apply applies one log entry, which is a group of encoded batches from different clients. It returns one encoded [Result] for
// each batch. The batches are independent: a refused or malformed batch does not affect the others, and each batch sees the
// changes of those before it. The outcome depends only on the log, so it is the same on every member. Apply returns when the
// changes are on disk. While [Store.Run] runs, it returns as soon as readers can see them.
//
// Apply skips an entry at or below [Store.Applied], and returns [StatusReplayed] for each of its batches. If a crash
// interrupted an entry, the log must continue with the same entry; Apply then skips only the batches that were applied before
// the crash.
//
// An error means that the disk, the log or the process is faulty. The store then refuses all changes ([ErrStopped]), and the
// process must be restarted.
func (s *Store) Apply(index uint64, entries [][]byte) (results [][]byte, err error) {
	s.write.Lock()
	defer s.write.Unlock()
	if err := s.checkUsable(); err != nil {
		return nil, err
	}
	results = make([][]byte, 0, len(entries))
	for range s.state.appliedBatches(index, len(entries)) {
		results = append(results, Result{Status: StatusReplayed}.Encode())
	}
	if s.state.hasApplied(index) {
		return results, nil
	}
	if err := s.state.checkNextEntry(index, len(entries)); err != nil {
		return nil, s.fail(err)
	}
	err = recoverPanic(func() (err error) {
		for last := false; !last && err == nil; {
			results, last, err = s.applyBatchesThatFit(index, entries, results)
		}
		return err
	})
	if err != nil {
		return nil, s.fail(err)
	}
	return results, nil
}

// applyBatchesThatFit applies as many of the remaining batches as fit into one Badger transaction. It appends their results to results.
// last reports whether the entry is complete. Most entries need only one call.
func (s *Store) applyBatchesThatFit(index uint64, entries, results [][]byte) (_ [][]byte, last bool, err error) {
	before, err := s.view()
	if err != nil {
		return nil, false, err
	}
	defer before.release()
	c := newChangeSet(before, s.state)
	c.state.index = index
	for len(results) < len(entries) && !c.full() {
		r, err := c.apply(entries[len(results)], s.convert)
		if err != nil {
			return nil, false, err
		}
		results = append(results, r.Encode())
	}
	if last = len(results) == len(entries); last {
		c.state.partial, c.state.before = 0, [32]byte{}
	} else {
		c.state.setPartiallyApplied(s.state, len(results))
	}
	if err := s.commit(c); err != nil {
		return nil, false, err
	}
	if len(c.touched) != 0 {
		s.notify(c.touched)
	}
	return results, last, nil
}

// commit makes a change visible to readers. It puts the change into the write buffer, or writes it to disk if that is not
// possible.
func (s *Store) commit(c *changeSet) error {
	if c.before.isInMemory() {
		s.commitInMemory(c)
		return nil
	}
	c.updateHashAndCounts()
	if s.mayBuffer == nil || !s.mayBuffer() {
		return s.writeThrough(c)
	}
	// A change of the keyring or of the minimum data key ID must be on disk before anyone can see it, because the node confirms
	// such changes to other members.
	single := slices.ContainsFunc(c.touched, func(t Target) bool { return t.Space.hasSingleRow() })
	s.mu.Lock()
	buffered := !single && s.buffer.hasRoom(c)
	if buffered {
		s.change++
		s.buffer.add(s.change, c)
		s.state = c.state
	}
	s.mu.Unlock()
	if !buffered {
		return s.writeThrough(c)
	}
	s.wakeWriter()
	return nil
}

// writeThrough writes all earlier changes and then c to disk, and makes c visible to readers.
func (s *Store) writeThrough(c *changeSet) error {
	s.disk.Lock()
	defer s.disk.Unlock()
	if err := s.flush(); err != nil {
		return err
	}
	if err := s.save(c.changedRows, c.state, nil); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.change++
	s.state = c.state
	return nil
}

package audit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"warder/api/verify"
	"warder/internal/wait"
)

// MaxEntries is the maximum number of entries that [Log.Entries] returns.
const MaxEntries = 4096

// errStop ends an iteration early without an error for the caller.
var errStop = errors.New("iteration stopped")

// Entries returns up to n entries (at most [MaxEntries]), beginning at index from.
// It returns no entries if from equals the log's size, and [ErrRange] if from is larger.
func (l *Log) Entries(from uint64, n int) ([]verify.Entry, error) {
	size := l.Size()
	if from > size {
		return nil, fmt.Errorf("%w: entry %d; the log has %d entries", ErrRange, from, size)
	}
	to := min(size, from+uint64(max(0, min(n, MaxEntries))))
	entries := make([]verify.Entry, 0, to-from)
	for entry, err := range l.Range(from, to) {
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

// Range yields the entries with an index in [from, to), up to the log's current size. If an entry cannot be read any more, the
// log fails with a [*Damage]. The error is [ErrDeleted] if the log has deleted it.
func (l *Log) Range(from, to uint64) iter.Seq2[verify.Entry, error] {
	to = min(to, l.Size())
	return func(yield func(verify.Entry, error) bool) {
		for from < to {
			s, _ := l.segmentAt(from)
			err := l.readFrames(s, from, to, func(f frame) error {
				var stored [1]verify.Hash
				if err := l.hashes.read(tlog.StoredHashIndex(0, int64(f.index)), stored[:]); err != nil {
					return err
				}
				from = f.index + 1
				if !yield(verify.Entry{Index: f.index, Leaf: slices.Clone(f.leaf), Stored: stored[0]}, nil) {
					return errStop
				}
				return nil
			})
			if errors.Is(err, errStop) {
				return
			}
			if err != nil {
				yield(verify.Entry{}, err)
				return
			}
		}
	}
}

// readFrames calls fn for the entries of one segment with an index in [from, to). It stops at fn's first error and returns it.
// After the last entry before to, it returns errStop.
func (l *Log) readFrames(s *segment, from, to uint64, fn func(frame) error) error {
	if err := l.checkNotDeleted(from); err != nil {
		return err
	}
	start, err := s.nearestOffset(from)
	found := false
	if err == nil {
		err = s.scan(start, s.length.Load(), func(f frame) error {
			if f.index < from || f.index >= to {
				return nil
			}
			found = true
			if err := fn(f); err != nil {
				return err
			}
			if f.index+1 == to {
				return errStop
			}
			return nil
		})
	}
	switch invalid, isInvalid := errors.AsType[*invalidDataError](err); {
	case isInvalid:
		return l.fail(invalid.damage(s))
	case errors.Is(err, fs.ErrNotExist):
		if deleted := l.checkNotDeleted(from); deleted != nil {
			return deleted
		}
		return err
	case err == nil && !found:
		return l.fail(&Damage{s.name(), s.length.Load(), from, "the entry is missing"})
	}
	return err
}

// Tail yields all entries from an index on, and waits for new ones. It ends with an error when ctx ends, when the log fails, or
// when it is closed.
func (l *Log) Tail(ctx context.Context, from uint64) iter.Seq2[verify.Entry, error] {
	return func(yield func(verify.Entry, error) bool) {
		for {
			l.mu.Lock()
			if l.changed == nil {
				l.changed = make(chan struct{})
			}
			changed, ended := l.changed, l.checkWritable()
			l.mu.Unlock()
			for entry, err := range l.Range(from, l.Size()) {
				if !yield(entry, err) || err != nil {
					return
				}
				from = entry.Index + 1
			}
			if ended != nil {
				yield(verify.Entry{}, ended)
				return
			}
			if err := wait.For(ctx, changed); err != nil {
				yield(verify.Entry{}, err)
				return
			}
		}
	}
}

// failIfSegmentsDamaged checks the segments that Open has skipped. If they are damaged, the log fails.
func (l *Log) failIfSegmentsDamaged(older []*segment) {
	err := l.checkOlderSegments(older)
	if err != nil && !errors.Is(err, errStop) {
		_ = l.fail(err) // callers of Append and Healthy get the error
	}
	l.checkedAll.Store(err == nil)
}

func (l *Log) checkOlderSegments(older []*segment) error {
	tree := l.Start().tree()
	for _, s := range older {
		times := emptyTimeRange()
		err := s.scan(entryOffset{tree.Size(), segmentHeader}, s.length.Load(), func(f frame) error {
			select {
			case <-l.quit:
				return errStop
			default:
			}
			tree.Append(verify.LeafHash(f.leaf), nil)
			times = times.withLeaf(f.leaf)
			return nil
		})
		if invalid, ok := errors.AsType[*invalidDataError](err); ok {
			return invalid.damage(s)
		}
		if err != nil {
			return err
		}
		s.setTimes(times)
		if _, next := l.segmentAt(s.first); tree.Size() != next {
			return &Damage{s.name(), s.length.Load(), tree.Size(), "the next segment does not continue with the next entry"}
		}
	}
	stored, err := l.treeAt(tree.Size())
	if err != nil {
		return err
	}
	if stored.Root() != tree.Root() {
		return &Damage{older[0].name(), 0, 0, fmt.Sprintf("some of the first %d entries were changed after they were acknowledged", tree.Size())}
	}
	return nil
}

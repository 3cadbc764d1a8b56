package logstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"

	"warder/internal/format"
	"warder/internal/wait"
)

const (
	segmentBytes = 16 << 20              // default size of a log file
	markDelay    = 50 * time.Millisecond // time between an append and the update of the mark, so that one update covers many appends
)

// segments hides the type [wal.WAL], whose generics each importer would compile again.
type segments interface {
	raft.LogStore
	Close() error
}

// Log is Raft's log. One goroutine may write while others read.
type Log struct {
	dir   string
	wal   segments
	tail  tailObserver
	mark  *lastIndexMark
	cache entryCache

	last          atomic.Pointer[position]  // position of the newest entry; zero if the log is empty
	appendedBytes atomic.Uint64             // size of all entries that were added since the log was opened
	writingSince  atomic.Pointer[time.Time] // start of the running write; nil if none is running
	markOutdated  chan struct{}             // has an element if the mark must be updated; capacity 1
	stop          chan struct{}
	done          sync.WaitGroup

	mu        sync.Mutex // guards failed
	failed    error
	onFailure func(error)
}

// position identifies a log entry.
type position struct{ index, term uint64 }

var (
	_ raft.LogStore          = (*Log)(nil)
	_ raft.MonotonicLogStore = (*Log)(nil)
)

// openLog opens the log in dir and verifies every entry. If create is set, it creates a new log.
func openLog(dir string, create bool, cfg Config) (*Log, error) {
	mark, err := openMark(dir, create)
	if err != nil {
		return nil, err
	}
	l := &Log{dir: dir, mark: mark, onFailure: cfg.OnFailure,
		markOutdated: make(chan struct{}, 1), stop: make(chan struct{})}
	l.last.Store(&position{})
	l.tail.SegmentFiler = segment.NewFiler(dir, walfs.New())
	if l.wal, err = openWAL(dir, &l.tail, cmp.Or(cfg.SegmentBytes, segmentBytes)); err != nil {
		return nil, errors.Join(err, mark.close())
	}
	if err := recoverAsDamaged(dir, l.verifyEntries); err != nil {
		return nil, errors.Join(err, l.wal.Close(), mark.close())
	}
	l.done.Go(l.markUpdateLoop)
	return l, nil
}

func openWAL(dir string, files *tailObserver, size int) (log *wal.WAL, err error) {
	err = recoverAsDamaged(dir, func() error {
		log, err = wal.Open(dir, wal.WithMetaStore(newMetaStore(dir)), wal.WithSegmentFiler(files),
			wal.WithSegmentSize(size), wal.WithLogger(hclog.NewNullLogger()))
		return err
	})
	if err != nil && !errors.Is(err, ErrDamaged) && (errors.Is(err, wal.ErrCorrupt) || errors.Is(err, wal.ErrNotFound) || errors.Is(err, fs.ErrNotExist)) {
		return nil, damagedError(dir, "%v", err)
	}
	return log, err
}

// recoverAsDamaged calls read and returns ErrDamaged if it panics. raft-wal and raft panic on some damaged files, and reading a
// truncated file through a memory mapping causes a fault.
func recoverAsDamaged(dir string, read func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if reason := recover(); reason != nil {
			err = damagedError(dir, "cannot be read: %v", reason)
		}
	}()
	return read()
}

// verifyEntries verifies every entry, and checks that the log reaches the entry recorded in the mark file.
func (l *Log) verifyEntries() error {
	first, err := l.wal.FirstIndex()
	if err != nil {
		return err
	}
	last, err := l.wal.LastIndex()
	if err != nil {
		return err
	}
	var entry raft.Log
	for index := first; index <= last && index > 0; index++ {
		previous := entry.Term
		if err := l.read(index, &entry); errors.Is(err, format.ErrUnknown) {
			return fmt.Errorf("%s: log entry %d: %w", l.dir, index, err)
		} else if err != nil {
			return damagedError(l.dir, "log entry %d (of %d to %d): %v", index, first, last, err)
		}
		if entry.Term < previous {
			return damagedError(l.dir, "log entry %d has the term %d, but the entry before has the term %d", index, entry.Term, previous)
		}
		if index == l.mark.index && entry.Term != l.mark.term {
			return damagedError(l.dir, "log entry %d has the term %d, but the mark has the term %d", index, entry.Term, l.mark.term)
		}
	}
	if last < l.mark.index {
		return damagedError(l.dir, "the log ends at entry %d, but had reached entry %d", last, l.mark.index)
	}
	l.last.Store(&position{last, entry.Term})
	return nil
}

// read reads and verifies one entry.
func (l *Log) read(index uint64, entry *raft.Log) error {
	var outer raft.Log
	if err := l.wal.GetLog(index, &outer); err != nil {
		return err
	}
	if err := DecodeRecord(outer.Data, entry); err != nil {
		return err
	}
	if entry.Index != index {
		return fmt.Errorf("%w: the record at index %d contains log entry %d", ErrDamaged, index, entry.Index)
	}
	return nil
}

// FirstIndex returns the index of the oldest entry, or 0 if the log is empty.
func (l *Log) FirstIndex() (uint64, error) { return l.wal.FirstIndex() }

// LastIndex returns the index of the newest entry, or 0 if the log is empty.
func (l *Log) LastIndex() (uint64, error) { return l.last.Load().index, nil }

// IsMonotonic tells Raft that the log has no gaps.
func (l *Log) IsMonotonic() bool { return true }

// AppendedBytes returns the size of all entries that were added since the log was opened.
func (l *Log) AppendedBytes() uint64 { return l.appendedBytes.Load() }

// CurrentWriteDuration returns for how long the current write has been running, or 0 if there is none.
func (l *Log) CurrentWriteDuration() time.Duration {
	if since := l.writingSince.Load(); since != nil {
		return time.Since(*since)
	}
	return 0
}

// GetLog reads the entry at index. It returns raft.ErrLogNotFound if there is none. If the entry is damaged, GetLog also calls
// Config.OnFailure.
func (l *Log) GetLog(index uint64, entry *raft.Log) error {
	if l.cache.get(index, entry) {
		return nil
	}
	// raft-wal v0.4.2 still returns deleted entries at the start of the log while their segment exists.
	if first, err := l.wal.FirstIndex(); err != nil {
		return err
	} else if index < first {
		return raft.ErrLogNotFound // not wrapped, because hashicorp/raft compares with ==
	}
	err := recoverAsDamaged(l.dir, func() error { return l.read(index, entry) })
	if errors.Is(err, wal.ErrNotFound) {
		return raft.ErrLogNotFound
	}
	if err != nil && !errors.Is(err, wal.ErrClosed) {
		err = l.fail(damagedError(l.dir, "log entry %d: %v", index, err))
	}
	return err
}

func (l *Log) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs appends entries and returns when they are on disk. After a failure, all later calls return the same error: it is
// unknown what the disk contains, and a second fsync could succeed although data is lost.
func (l *Log) StoreLogs(entries []*raft.Log) error {
	if len(entries) == 0 {
		return nil
	}
	records, err := encodeRecords(entries)
	if err != nil {
		return err
	}
	if err := l.write(func() error { return l.wal.StoreLogs(records) }); err != nil {
		return err
	}
	newest := entries[len(entries)-1]
	l.last.Store(&position{newest.Index, newest.Term})
	for _, entry := range entries {
		l.cache.put(entry)
		l.appendedBytes.Add(uint64(len(entry.Data)))
	}
	wait.Wake(l.markOutdated)
	return nil
}

// encodeRecords returns entries for raft-wal. Their data is our own record, which includes all fields of the original entry and a
// checksum. See DESIGN.md for why this is not a custom raft-wal codec.
func encodeRecords(entries []*raft.Log) ([]*raft.Log, error) {
	records := make([]*raft.Log, len(entries))
	for i, entry := range entries {
		size := len(entry.Data) + len(entry.Extensions)
		if size > MaxRecord {
			return nil, fmt.Errorf("log entry %d has %d bytes, and at most %d are allowed", entry.Index, size, MaxRecord)
		}
		records[i] = &raft.Log{Index: entry.Index, Data: AppendRecord(make([]byte, 0, recordHeader+size+recordSum), entry)}
	}
	return records, nil
}

// DeleteRange deletes the entries from lowest to highest, which must be at the start or the end of the log.
func (l *Log) DeleteRange(lowest, highest uint64) error {
	l.cache.drop(lowest, highest)
	return l.write(func() error {
		if highest >= l.last.Load().index {
			if err := l.lowerMark(lowest); err != nil {
				return err
			}
		}
		return l.wal.DeleteRange(lowest, highest)
	})
}

// lowerMark prepares the deletion of all entries from index on. It first updates l.last and then the mark. So the mark cannot be
// beyond the end of the log, even after a crash or a concurrent markUpdateLoop.
func (l *Log) lowerMark(index uint64) error {
	end := position{}
	if first, err := l.wal.FirstIndex(); err != nil {
		return err
	} else if index > first {
		var entry raft.Log
		if err := l.read(index-1, &entry); err != nil {
			return err
		}
		end = position{entry.Index, entry.Term}
	}
	l.last.Store(&end)
	return l.mark.lower(end.index, end.term)
}

// write calls change, which modifies the log files. If the log has already failed, write returns that error instead.
func (l *Log) write(change func() error) error {
	if err := l.Err(); err != nil {
		return err
	}
	began := time.Now()
	l.writingSince.Store(&began)
	defer l.writingSince.Store(nil)
	if err := change(); err != nil {
		return l.fail(fmt.Errorf("write the log in %s: %w", l.dir, err))
	}
	return nil
}

// Err returns the log's first read or write error, or nil.
func (l *Log) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failed
}

// fail records the first failure and reports it to Config.OnFailure. It returns the first failure.
func (l *Log) fail(err error) error {
	l.mu.Lock()
	first := l.failed == nil
	if first {
		l.failed = err
	}
	err = l.failed
	l.mu.Unlock()
	if first && l.onFailure != nil {
		l.onFailure(err)
	}
	return err
}

// markUpdateLoop records the newest entry in the mark file after appends, until the log is closed.
func (l *Log) markUpdateLoop() {
	for {
		select {
		case <-l.stop:
			return
		case <-l.markOutdated:
		}
		select {
		case <-l.stop:
			return
		case <-time.After(markDelay):
		}
		if err := l.mark.raise(l.lastPosition); err != nil {
			_ = l.fail(fmt.Errorf("write %s: %w", l.mark.path, err)) // the next write returns the error
			return
		}
	}
}

// lastPosition returns the position of the newest entry.
func (l *Log) lastPosition() (index, term uint64) {
	end := l.last.Load()
	return end.index, end.term
}

// Close records the newest entry in the mark file and closes the files. After a failure, it leaves the mark unchanged.
func (l *Log) Close() error {
	close(l.stop)
	l.done.Wait()
	var err error
	if l.Err() == nil {
		err = l.mark.raise(l.lastPosition)
	}
	return errors.Join(err, l.wal.Close(), l.mark.close())
}

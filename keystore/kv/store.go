package kv

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"

	"github.com/dgraph-io/badger/v4"
)

// ErrClosed means that the store is closed.
var ErrClosed = errors.New("store is closed")

// ErrLocked means that another process has opened the store.
var ErrLocked = errors.New("store is in use by another process")

// ErrStopped means that the store refuses changes, because the disk, the log or the process was faulty. It wraps the first
// fault. What is on disk is then unknown, and only opening the store again can check it.
var ErrStopped = errors.New("store stopped after a fault; fix the cause, then restart the process")

// DefaultReserve is the default of [StoreConfig.Reserve], in bytes.
const DefaultReserve = 64 << 20

// StoreConfig configures a [Store]. Only Dir is required.
type StoreConfig struct {
	// Dir is the store's directory. OpenStore creates it with mode 0700 if it does not exist.
	Dir string
	// Logger receives the store's and Badger's messages. Nil discards them.
	Logger *slog.Logger
	// Reserve is how many bytes must be free on the disk before each write; 0 means DefaultReserve. Badger writes to mapped
	// files. If the disk were full, it would get no error: the process would be killed by SIGBUS.
	Reserve uint64
	// Free returns the number of free bytes on the disk of dir. Nil asks the file system.
	Free func(dir string) (uint64, error)
	// Throttle is for a store that shares its machine with more urgent work. If it is set, the store restores snapshots in small
	// batches and files. It also calls Throttle, which may sleep, for each row that it reads back.
	Throttle func()
	// ConvertBatch returns a batch of an earlier format in the present one, and any other data unchanged. It must be the same pure
	// function on all members. Nil converts nothing.
	ConvertBatch func(data []byte) []byte
	// NoCompaction is for tests in virtual time. Badger's compactors wake 40 times a second, and without them the files only grow.
	NoCompaction bool
}

// Store is the state machine: the rows, their running hash, and the index of the last applied log entry. It needs no keys. All
// methods are safe for concurrent use.
type Store struct {
	dir      string
	log      *slog.Logger
	reserve  uint64
	free     func(dir string) (uint64, error)
	throttle func()              // may be nil
	convert  func([]byte) []byte // may be nil
	lock     *os.File
	cache    rowCache

	noCompaction bool

	// The mutexes are locked in this order: write, disk, mu.

	write     sync.Mutex  // held by Apply, Restore and Close, so that there is one change at a time
	mayBuffer func() bool // guarded by write; reports whether Apply may leave writing to Run; nil if Run is not running

	disk   sync.Mutex    // held while Badger or the mark is written
	marked uint64        // guarded by disk; the applied index in the mark file
	wake   chan struct{} // capacity 1; tells Run that there is something to write, or that the store has failed

	mu        sync.RWMutex // held only briefly; guards the fields below
	gen       *generation  // nil after Close
	onDisk    *diskView    // the rows in gen; nil after Close
	written   storeSummary // the state of onDisk
	previous  *writeBuffer // the last buffer that was written, or is being written; may be nil
	flushing  bool         // previous is not in onDisk yet
	buffer    *writeBuffer // changes that were applied after those in previous
	change    uint64       // counts changes since the store was opened
	state     storeSummary // the state after all applied changes
	failed    error        // the first fault
	observers map[*observer]struct{}
}

// observer receives the changed targets after each change. A nil slice means that anything may have changed.
type observer struct{ notify func([]Target) }

// Applied returns the index of the last log entry that the store has applied completely. [Store.Apply] skips entries up to this
// index. The log must still have all later entries.
func (s *Store) Applied() uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.state.applied()
}

// StateHash returns [Store.Applied] and the state hash at that index. If two members have different hashes at the same index,
// one of them is damaged.
func (s *Store) StateHash() (index uint64, hash [32]byte) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.state.lastCompleteEntry()
}

// SealedKeyring returns the sealed keyring and its revision, or nil and 0 if none was stored yet.
func (s *Store) SealedKeyring() (sealed []byte, revision uint64, err error) {
	v, err := s.view()
	if err != nil {
		return nil, 0, err
	}
	defer v.release()
	r, err := v.row(Target{Space: SpaceKeyring})
	if err != nil || r == nil {
		return nil, 0, err
	}
	return bytes.Clone(r.sealed()), r.revision(), nil
}

// FlushAndWriteMark writes all applied changes to disk and records their index in the mark file. From then on, [OpenStore] reports
// [ErrDamaged] if any of them is missing. The store also does this regularly, for each snapshot, and in Close.
func (s *Store) FlushAndWriteMark() error {
	s.disk.Lock()
	defer s.disk.Unlock()
	if err := s.flush(); err != nil {
		return err
	}
	return s.fail(s.writeMark())
}

// writeMark saves the summary of the rows on disk in the mark (checkpoint) file. Badger has already synced those rows. The caller holds s.disk.
func (s *Store) writeMark() error {
	s.marked = s.written.applied()
	return markFile{generation: s.gen.number, state: s.written}.write(s.dir)
}

// checkUsable returns an error if the store is closed or has failed.
func (s *Store) checkUsable() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.gen == nil {
		return ErrClosed
	}
	return s.failed
}

// fail stops the store if err is not nil. It returns the store's first fault, wrapped in [ErrStopped].
func (s *Store) fail(err error) error {
	if err == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed != nil {
		return s.failed
	}
	s.failed = fmt.Errorf("%w: %w", ErrStopped, err)
	log := s.log
	if p, ok := errors.AsType[*panicError](err); ok {
		log = log.With("stack", string(p.stack))
	}
	log.Error("the store stopped", "error", err)
	s.wakeWriter() // so that Run returns
	return s.failed
}

// wakeWriter wakes the background writer, [Store.Run], without blocking.
func (s *Store) wakeWriter() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Close writes all applied changes, waits for open views and snapshots, closes the store, and records the checksums of its
// files. After a fault it writes nothing. Call it only after Run has returned.
func (s *Store) Close() error {
	g, failed := s.detach()
	if g == nil {
		return nil
	}
	g.release()
	err := <-g.closed
	if err == nil && failed == nil && g.log.err() == nil {
		err = s.recordFileChecksums(g)
	}
	return errors.Join(err, s.releaseFileLock())
}

// detach makes all other methods return [ErrClosed]. It returns the generation, or nil if the store was closed before, and the
// store's fault.
func (s *Store) detach() (*generation, error) {
	s.write.Lock()
	defer s.write.Unlock()
	_ = s.Flush() // if it fails, s.failed is set
	s.disk.Lock()
	defer s.disk.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.gen
	if g != nil {
		s.onDisk.release()
	}
	s.gen, s.onDisk = nil, nil
	return g, s.failed
}

// recordFileChecksums syncs a closed generation's files and writes their checksums to the mark file.
func (s *Store) recordFileChecksums(g *generation) error {
	if err := syncFiles(g.dir); err != nil {
		return err
	}
	files, err := hashFiles(g.dir)
	if err != nil {
		return err
	}
	return markFile{generation: g.number, state: s.written, files: files}.write(s.dir)
}

// observe calls notify after each change until stop is called.
func (s *Store) observe(notify func([]Target)) (stop func()) {
	o := &observer{notify}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.observers[o] = struct{}{}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.observers, o)
	}
}

func (s *Store) notify(touched []Target) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for o := range s.observers {
		o.notify(touched)
	}
}

// RunGC frees the disk space of replaced and deleted values. It can be called at any time, and returns when there is nothing
// left that is worth collecting.
func (s *Store) RunGC() error {
	g := s.generation()
	if g == nil {
		return ErrClosed
	}
	defer g.release()
	for {
		err := s.checkSpace() // collecting writes the values that are still needed
		if err == nil {
			err = badgerOf(g).RunValueLogGC(0.5)
		}
		if errors.Is(err, badger.ErrNoRewrite) || errors.Is(err, badger.ErrRejected) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("collect garbage in store %s: %w", s.dir, err)
		}
	}
}

// generation returns the current generation, which the caller must release. It returns nil if the store is closed.
func (s *Store) generation() *generation {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.gen != nil {
		s.gen.refs.Add(1)
	}
	return s.gen
}

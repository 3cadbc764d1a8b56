package kv

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
)

const (
	memTableSize = 16 << 20 // a transaction may use 15% of it, which is a little more than twice maxRowWeight
	valueLogSize = 64 << 20
)

// badgerOptions returns Badger's settings. DESIGN.md gives the reasons.
func badgerOptions(dir string, l *badgerLog) badger.Options {
	return badger.DefaultOptions(dir).
		WithLogger(l).
		WithSyncWrites(true).
		WithBypassLockGuard(true).  // the store has its own lock; Badger's would stay locked while a forked child has a copy of its file
		WithDetectConflicts(false). // Apply is the only writer
		WithMemTableSize(memTableSize).
		WithValueThreshold(inlineValue).
		WithValueLogFileSize(valueLogSize).
		WithCompression(options.None). // encrypted values cannot be compressed
		WithBlockCacheSize(0).
		WithIndexCacheSize(0).
		WithNumCompactors(2).
		WithNumLevelZeroTables(4). // with a larger number, Badger first merges four tables into one, which needs 256 MiB of memory
		WithVerifyValueChecksum(true).
		WithChecksumVerificationMode(options.OnBlockRead).
		WithMetricsEnabled(false)
}

// withoutCompactors also lifts the number of tables at which Badger stops writing until a compactor has run.
func withoutCompactors(opt badger.Options) badger.Options {
	return opt.WithNumCompactors(0).WithNumLevelZeroTablesStall(math.MaxInt32)
}

// writeMode says when Badger writes to the disk.
type writeMode int

const (
	syncedWrites    writeMode = iota // in each transaction
	bulkWrites                       // when a file is full, or when the database is closed
	smallBulkWrites                  // like bulkWrites, but with small files, whose sync does not delay other users of the disk
)

func (m writeMode) applyTo(opt badger.Options) badger.Options {
	if m == smallBulkWrites {
		const fileSize = 1 << 20
		opt = opt.WithMemTableSize(fileSize).WithValueLogFileSize(max(fileSize, maxRowSize)) // Badger refuses a value that is larger
	}
	return opt.WithSyncWrites(m == syncedWrites)
}

// maxBatch returns the number of bytes after which a restore writes its rows. Badger's own limit ignores the size of large values, so
// one of its batches could hold gigabytes in memory.
func (m writeMode) maxBatch() int {
	if m == smallBulkWrites {
		return 16 << 10 // Badger writes a batch without pausing
	}
	return 8 << 20
}

// badgerLog passes Badger's messages to slog and remembers the first error. Badger only logs an error if it cannot sync its
// value log or write a table, and reports success to the caller. The store must not acknowledge anything after such an error.
type badgerLog struct {
	log    *slog.Logger
	failed atomic.Pointer[string]
}

func (l *badgerLog) Errorf(format string, args ...any) {
	msg := strings.TrimSpace(fmt.Sprintf(format, args...))
	l.failed.CompareAndSwap(nil, &msg)
	l.log.Error("error in the Badger database", "message", msg)
}

func (l *badgerLog) Warningf(format string, args ...any) {
	l.log.Warn("warning from the Badger database", "message", strings.TrimSpace(fmt.Sprintf(format, args...)))
}

func (l *badgerLog) Infof(string, ...any)  {}
func (l *badgerLog) Debugf(string, ...any) {}

// err returns the first error that Badger has logged since it was opened.
func (l *badgerLog) err() error {
	if msg := l.failed.Load(); msg != nil {
		return errors.New(*msg)
	}
	return nil
}

// panicError is a recovered panic. It may also be a failed access to a mapped file.
type panicError struct {
	value any
	stack []byte
}

func (p *panicError) Error() string { return fmt.Sprintf("panic of type %T: %.300v", p.value, p.value) }

// recoverPanic calls fn and returns its error. If fn panics, the error is a [panicError].
func recoverPanic(fn func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = &panicError{value: p, stack: debug.Stack()}
		}
	}()
	return fn()
}

// recoverAsDamaged calls fn, which only reads stored data. If fn panics, the error is [ErrDamaged]: Badger panics when it reads
// damaged files.
func recoverAsDamaged(fn func() error) error {
	err := recoverPanic(fn)
	if _, panicked := errors.AsType[*panicError](err); panicked {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// openBadger opens a database. It first checks for damage that would make Badger end the process.
func openBadger(opt badger.Options, l *badgerLog) (db *badger.DB, err error) {
	err = recoverAsDamaged(func() error {
		if err := checkBadgerFiles(opt.Dir, opt); err != nil {
			return err
		}
		db, err = badger.Open(opt)
		return err
	})
	if err == nil {
		err = l.err()
	}
	if err == nil {
		return db, nil
	}
	if db != nil {
		_ = recoverAsDamaged(db.Close) // the caller gets the first error
	}
	if errors.Is(err, ErrDamaged) || isSystemError(err) {
		return nil, err
	}
	return nil, fmt.Errorf("%w: cannot open the database in %s: %w", ErrDamaged, opt.Dir, err)
}

// isSystemError reports whether an error has its cause in the machine, such as a full disk, and not in the data. Replacing
// the data would then not help.
func isSystemError(err error) bool {
	causes := []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EACCES, syscall.EPERM, syscall.EROFS, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, os.ErrPermission}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

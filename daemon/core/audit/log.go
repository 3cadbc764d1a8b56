package audit

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"warder/api/verify"
	"warder/internal/wait"
)

// Log is an open audit log. Its methods are safe for concurrent use.
type Log struct {
	cfg    Config
	origin verify.Origin
	key    string // the public key of cfg.Key, in text form
	hashes hashFiles

	start        atomic.Pointer[Start]
	segmentBytes atomic.Int64 // the size at which a segment ends; a retention can make it smaller than cfg.SegmentBytes
	checkedAll   atomic.Bool  // the older segments were checked too
	almostFull   atomic.Bool
	reserve      reserve

	mu      sync.Mutex // guards the fields of this block
	next    uint64     // index of the next record
	waiting *group     // records that wait for the disk
	failure error      // why the log accepts no further records
	closed  bool
	changed chan struct{} // closed when the log grows, fails or is closed; nil if nobody waits for that

	files    sync.Mutex // guards the fields of this block
	segments []*segment
	active   *os.File // the last segment; nil before the first record

	writing   sync.Mutex // held while a group is written; guards the fields of this block, after Open has returned
	tree      verify.Tree
	allocated int64                    // size of the active segment's file, with the zeros at its end
	added     []verify.Hash            // buffer for new tree hashes, reused by commit
	spare     group                    // buffers of the last group, reused by the next one
	committed atomic.Pointer[treeHead] // size and root hash of the log on disk; can be read without the lock
	busySince atomic.Int64             // when the current write began, in Unix nanoseconds; 0 if there is none
	isCrowded atomic.Bool              // several callers have waited for the last group

	marking sync.Mutex // guards mark after Open has returned
	mark    *durableSizeMark

	signing sync.Mutex // held while a checkpoint is signed
	signed  atomic.Pointer[verify.Checkpoint]

	refusals  refusalCounter
	searching chan struct{} // capacity 1: only one search runs at a time

	wake       chan struct{} // capacity 1: tells writeLoop that records wait
	flushTimer *time.Timer   // tells writeLoop that a group has waited for relaxedInterval; set and stopped under mu
	markBehind chan struct{} // capacity 1: tells markLoop that the mark is out of date
	quit       chan struct{} // closed by Close
	running    sync.WaitGroup
	buffers    sync.Pool     // *[]byte, for encoding records
	appended   atomic.Uint64 // number of records that Append has added
}

// treeHead is a size of the log and the tree's root hash at that size.
type treeHead struct {
	size uint64
	root verify.Hash
}

// Open opens a log, or creates one if the directory is missing or empty. It reads the newest segments and compares them with
// the mark and the latest checkpoint. Older segments are checked in the background. The error is [ErrDamaged] or [ErrLocked] if
// that is the reason. The caller must close the log.
func Open(cfg Config) (*Log, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	public, ok := cfg.Key.Public().(ed25519.PublicKey)
	if !ok {
		return nil, errors.New("audit log: the signing key is not an Ed25519 key")
	}
	key, err := verify.VerifierKey(cfg.Node, public)
	if err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	l := &Log{cfg: cfg, key: key, refusals: refusalCounter{byCause: map[refusalCause]*Record{}}, searching: make(chan struct{}, 1),
		flushTimer: time.NewTimer(relaxedInterval), wake: make(chan struct{}, 1), markBehind: make(chan struct{}, 1), quit: make(chan struct{})}
	l.buffers.New = func() any { b := make([]byte, 0, 1024); return &b }
	l.segmentBytes.Store(cfg.SegmentBytes)
	unchecked, err := l.openFiles()
	if err != nil {
		return nil, errors.Join(err, l.closeFiles())
	}
	l.running.Go(l.writeLoop)
	l.running.Go(l.markLoop)
	l.running.Go(func() { l.repeat(cfg.CheckpointEvery, l.checkFilesAndSign) })
	l.running.Go(func() { l.repeat(refusalsEvery, l.writeRefusalsIfSpace) })
	l.checkedAll.Store(len(unchecked) == 0)
	if len(unchecked) > 0 {
		l.running.Go(func() { l.failIfSegmentsDamaged(unchecked) })
	}
	return l, nil
}

// repeat calls step in every interval, until the log is closed or step fails. A failed step has made the log fail, which reports the error.
func (l *Log) repeat(interval time.Duration, step func() error) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-l.quit:
			return
		case <-ticker.C:
		}
		if step() != nil {
			return
		}
	}
}

// Append adds a record, waits until it is on disk, and returns its index. It sets the node's name, and the time if it is zero.
// On any error, the caller must not answer its request:
//
//   - [verify.ErrBadRecord]: the record is invalid. The log still works.
//   - [ErrUnavailable] or [ErrClosed]: the log accepts no records.
//   - An error of the context: the record may still be written.
func (l *Log) Append(ctx context.Context, r Record) (uint64, error) {
	g, index, err := l.add(ctx, &r, l.cfg.Mode)
	if err != nil || l.cfg.Mode == Relaxed {
		return index, err
	}
	if ctx.Done() == nil && !l.isCrowded.Load() {
		l.writeNow()
	} else {
		wait.Wake(l.wake)
	}
	select {
	case <-g.done:
		return index, g.err
	case <-ctx.Done():
		return index, fmt.Errorf("append to the audit log: it is unknown whether record %d was written: %w", index, ctx.Err())
	}
}

// AppendAsync adds a record like [Log.Append], but does not wait for the disk. The record shares the write and fsync of the next Append.
// If no Append follows within 5 ms, the log writes the record anyway.
func (l *Log) AppendAsync(ctx context.Context, r Record) error {
	_, _, err := l.add(ctx, &r, Relaxed)
	return err
}

// add encodes a record and queues it for the disk. It returns the record's group and index.
func (l *Log) add(ctx context.Context, r *Record, mode Mode) (*group, uint64, error) {
	if err := ctx.Err(); err != nil {
		return nil, 0, fmt.Errorf("append to the audit log: %w", err)
	}
	if err := l.prepareRecord(r); err != nil {
		return nil, 0, err
	}
	buffer := l.buffers.Get().(*[]byte)
	defer l.buffers.Put(buffer)
	prefixed, err := r.AppendBinary(append((*buffer)[:0], 0)) // 0 is the prefix of a leaf's hash (RFC 6962, section 2.1)
	if err != nil {
		return nil, 0, err
	}
	*buffer = prefixed
	g, index, err := l.enqueue(ctx, prefixed, mode)
	if err == nil {
		l.appended.Add(1)
	}
	return g, index, err
}

// prepareRecord sets the record's node and time if they are missing. It also converts an IPv4 address in IPv6 form to IPv4, and removes
// the address's zone.
func (l *Log) prepareRecord(r *Record) error {
	r.Node = cmp.Or(r.Node, l.cfg.Node)
	if r.Node != l.cfg.Node {
		return fmt.Errorf("%w: the record names node %q, but this is node %q", verify.ErrBadRecord, r.Node, l.cfg.Node)
	}
	if r.Time.IsZero() {
		r.Time = l.cfg.Clock()
	}
	if a := r.Remote.Addr(); a.Zone() != "" || a.Is4In6() {
		r.Remote = netip.AddrPortFrom(a.Unmap().WithZone(""), r.Remote.Port())
	}
	return l.cfg.checkInputs(r.Inputs)
}

// enqueue adds a record (a 0 byte, then its encoding) to the waiting group, and returns the group and the record's index. It blocks while
// too many records wait for the disk.
func (l *Log) enqueue(ctx context.Context, prefixed []byte, mode Mode) (*group, uint64, error) {
	leaf := prefixed[1:]
	hash, sum := sha256.Sum256(prefixed), crc32.Checksum(leaf, castagnoli)
	for {
		l.mu.Lock()
		if err := l.checkWritable(); err != nil {
			l.mu.Unlock()
			return nil, 0, err
		}
		g := l.waiting
		if len(g.frames) < maxWaitingBytes {
			index := l.next
			l.next++
			g.add(index, leaf, hash, sum)
			if mode == Durable {
				g.waiters++
			} else if index == g.first {
				l.flushTimer.Reset(relaxedInterval)
			}
			l.mu.Unlock()
			return g, index, nil
		}
		l.mu.Unlock()
		if err := wait.For(ctx, g.taken); err != nil {
			return nil, 0, fmt.Errorf("append to the audit log: the disk is too slow: %w", err)
		}
	}
}

// checkWritable returns an error if the log accepts no records. The caller holds mu.
func (l *Log) checkWritable() error {
	if l.failure != nil {
		return l.failure
	}
	if l.closed {
		return ErrClosed
	}
	return nil
}

// Healthy returns nil if the log can write records. Otherwise the error wraps [ErrUnavailable], [ErrDamaged] or [ErrClosed].
func (l *Log) Healthy() error {
	l.mu.Lock()
	err := l.checkWritable()
	l.mu.Unlock()
	if err != nil {
		return err
	}
	if since := l.busySince.Load(); since != 0 {
		if busy := l.cfg.Clock().Sub(time.Unix(0, since)); busy > maxWriteTime {
			return fmt.Errorf("%w: the disk of %s has not answered for %v", ErrUnavailable, l.cfg.Dir, busy.Round(time.Millisecond))
		}
	}
	return nil
}

// fail makes the log refuse all further records. It returns the log's first failure.
func (l *Log) fail(cause error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure == nil {
		l.failure = fmt.Errorf("%w: %w; free space in %s or repair it, then restart the node", ErrUnavailable, cause, l.cfg.Dir)
		l.cfg.Logger.Error("the audit log failed, so the node answers no more requests", "dir", l.cfg.Dir, "error", cause)
		l.notifyReaders()
	}
	return l.failure
}

// failed returns the log's first failure, or nil.
func (l *Log) failed() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failure
}

// notifyReaders wakes readers that wait for a change of the log. The caller holds mu.
func (l *Log) notifyReaders() {
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// Mode returns the mode in which the log was opened.
func (l *Log) Mode() Mode { return l.cfg.Mode }

// Origin returns the log's name, which is the first line of its checkpoints.
func (l *Log) Origin() verify.Origin { return l.origin }

// VerifierKey returns the public key that verifies the checkpoints, in text form.
func (l *Log) VerifierKey() string { return l.key }

// RequestCounts returns how many requests were logged since the log was opened: own counts those with a separate record, and
// shared counts refusals of unknown callers, which share records.
func (l *Log) RequestCounts() (own, shared uint64) {
	l.refusals.mu.Lock()
	defer l.refusals.mu.Unlock()
	return l.appended.Load(), l.refusals.counted
}

// Size returns the number of records that were written, including deleted ones.
func (l *Log) Size() uint64 { return l.committed.Load().size }

// Close writes all waiting records, signs a last checkpoint and unlocks the directory. If the log has failed before, Close
// returns that error.
func (l *Log) Close() error {
	l.closeRefusals()
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return ErrClosed
	}
	l.closed = true
	close(l.quit)
	l.notifyReaders()
	l.mu.Unlock()
	l.running.Wait()
	l.writing.Lock() // SetReserve may still use the files
	defer l.writing.Unlock()
	err := l.failed()
	if err == nil {
		err = l.finalizeFiles()
	}
	return errors.Join(err, l.closeFiles())
}

// finalizeFiles removes the zeros at the end of the last segment, updates the mark and signs a checkpoint.
func (l *Log) finalizeFiles() error {
	if err := l.trimPreallocated(); err != nil {
		return l.fail(err)
	}
	if err := l.updateMark(); err != nil {
		return l.fail(err)
	}
	_, err := l.SignNow()
	return err
}

func (l *Log) closeFiles() error {
	l.files.Lock()
	defer l.files.Unlock()
	var err error
	if l.active != nil {
		err = errors.Join(err, l.active.Close())
	}
	err = errors.Join(err, l.hashes.close())
	if l.mark != nil {
		err = errors.Join(err, l.mark.close())
	}
	return err
}

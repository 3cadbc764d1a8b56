package audit

import (
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/mod/sumdb/tlog"
	"golang.org/x/sys/unix"
)

// The reserve is disk space for the records that a node writes while its disk is full. The file system allocates it behind the ends of the
// log's own files, so no other program can take it, and the files' contents do not change.
const (
	// sharePerHour is the size of a share for each hour. It is enough for one read a second, or for about 2,000 exits.
	sharePerHour = 2 << 20
	// spareBots are for identities that use a limit together. minBots is the least number of bots with shares.
	spareBots, minBots = 2, 6
	// unsharedReserve covers what is written before the log notices a full disk, and the records that no share pays for.
	unsharedReserve = 2 * allocateAhead
	maxReserve      = 512 << 20
	// recordOverhead is what a record needs in addition to its encoding: its frame, a group's footer, and two hashes.
	recordOverhead = 8 + footerSize + 2*tlog.HashSize
	// hashesPart is how many times larger than their hashes the records with their overhead are, at least.
	hashesPart = 4
)

// Share names a part of the reserve.
type Share struct {
	Bot string // empty for callers that are no bots
	// Urgent selects the share for exits and cancellations, so that reads cannot use it up. Without a bot, it is root's.
	Urgent bool
}

// reserve is the state of a log's reserve.
type reserve struct {
	isInUse atomic.Bool // the disk has no other space

	mu        sync.Mutex // guards the fields of this block
	bots      int
	shareSize int64
	used      map[Share]int64

	segment, hashes reservedSpace // guarded by Log.writing
}

// reservedSpace says that a file has disk space up to an offset.
type reservedSpace struct {
	file *os.File
	end  int64
}

// extend makes sure that the file has disk space for size bytes after the offset from.
func (s *reservedSpace) extend(file *os.File, from, size int64) error {
	if s.file != file {
		*s = reservedSpace{file, from}
	}
	if s.end >= from+size {
		return nil
	}
	err := unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_KEEP_SIZE, s.end, from+size-s.end)
	if err == nil {
		s.end = from + size
	}
	return err
}

// SetReserve sets disk space aside, so that a number of bots can read and get out for a time although the disk is full. The reserve takes
// at most a tenth of the disk. A log without bots has none, and fails when its disk is full.
func (l *Log) SetReserve(bots int, lasts time.Duration) {
	r, size := &l.reserve, int64(0)
	if bots > 0 {
		bots = max(bots+spareBots, minBots)
		most := int64(maxReserve)
		if stat := (unix.Statfs_t{}); l.cfg.Statfs(l.cfg.Dir, &stat) == nil {
			most = min(most, int64(stat.Blocks/10)*int64(stat.Bsize)) //nolint:unconvert // Bsize has 32 bits on some machines
		}
		size = max(1, min(int64(sharePerHour*max(1, lasts.Hours())), (most-unsharedReserve)/sharesOf(bots)))
	}
	r.mu.Lock()
	hasChanged := r.bots != bots || r.shareSize != size
	r.bots, r.shareSize = bots, size
	r.mu.Unlock()
	if hasChanged {
		l.refillReserve()
	}
}

// sharesOf returns the number of shares: two for each bot, and two for all other callers.
func sharesOf(bots int) int64 { return 2 * int64(bots+1) }

// size returns the size of the whole reserve in bytes, or 0 if there is none.
func (r *reserve) size() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bots == 0 {
		return 0
	}
	return sharesOf(r.bots)*r.shareSize + unsharedReserve
}

// HasReserve reports whether the log is meant to outlast a full disk, see [Log.SetReserve].
func (l *Log) HasReserve() bool { return l.reserve.size() > 0 }

// UsesReserve reports whether only the reserve is left. Callers must then [Log.Charge] each record.
func (l *Log) UsesReserve() bool { return l.reserve.isInUse.Load() }

// Charge takes the space for a record from a share, and reports whether the share had it. An urgent record also pays for that of its outcome.
// The shares are full again when the disk has had room for the whole reserve.
func (l *Log) Charge(to Share, record Record) bool {
	record.Node = l.cfg.Node
	encoded, _ := record.MarshalBinary() // Append refuses an invalid record
	cost := int64(len(encoded)) + recordOverhead
	if to.Urgent {
		cost *= 2
	}
	r := &l.reserve
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.used) == 0 {
		r.used = map[Share]int64{{"", false}: 0, {"", true}: 0}
	}
	if _, isKnown := r.used[to]; !isKnown && int64(len(r.used)) < sharesOf(r.bots) {
		r.used[Share{to.Bot, false}], r.used[Share{to.Bot, true}] = 0, 0
	} else if !isKnown {
		to = Share{} // more identities than expected use the limits
	}
	if r.used[to]+cost > r.shareSize {
		return false
	}
	r.used[to] += cost
	return true
}

func (l *Log) refillReserve() {
	if !l.HasReserve() && !l.UsesReserve() {
		return
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	l.refillReserveLocked()
}

// refillReserveLocked replaces what the log has used of the reserve. It ignores a file system that cannot set space aside, and errors that
// the next write reports too. The caller holds l.writing.
func (l *Log) refillReserveLocked() {
	r, size, isFull := &l.reserve, l.reserve.size(), false
	if size > 0 && l.active != nil && l.isOpen() {
		hashes, offset := l.hashes.end(tlog.StoredHashCount(int64(l.tree.Size())))
		err := errors.Join(r.hashes.extend(hashes, offset, size/hashesPart), r.segment.extend(l.active, l.allocated, size))
		isFull = isNoSpace(err) || !l.hasFree(allocateAhead)
	}
	switch wasFull := r.isInUse.Swap(isFull); {
	case isFull && !wasFull:
		l.cfg.Logger.Error("the disk is full: the audit log uses its reserve, and records only what is permitted", "dir", l.cfg.Dir)
	case wasFull && !isFull:
		l.cfg.Logger.Info("the audit log no longer uses its reserve")
		r.mu.Lock()
		clear(r.used)
		r.mu.Unlock()
	}
}

func (l *Log) isOpen() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.checkWritable() == nil
}

// mustKeepSegment reports whether a new segment could not get a reserve of its own. The last one then grows beyond its size.
func (l *Log) mustKeepSegment() bool {
	size := l.reserve.size()
	return size > 0 && (l.UsesReserve() || !l.hasFree(2*size))
}

func (l *Log) hasFree(bytes int64) bool {
	free, _, err := l.FreeDiskSpace()
	return err != nil || free >= uint64(bytes)
}

func isNoSpace(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

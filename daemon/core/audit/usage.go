package audit

import (
	"time"

	"golang.org/x/mod/sumdb/tlog"
	"golang.org/x/sys/unix"
)

// Usage describes the disk space of a log.
type Usage struct {
	Bytes       int64
	BytesPerDay float64       // the recent growth, without deletions
	Observed    time.Duration // the time over which the growth was measured
}

// Usage returns the log's size, and its growth in the segments that it has written to during the last day.
func (l *Log) Usage() Usage {
	now, segments := l.cfg.Clock(), l.listedSegments()
	sizes, total := l.segmentSizes(segments)
	usage, recent := Usage{Bytes: total, Observed: time.Minute}, int64(0)
	for i, s := range segments {
		if times, known := s.timeRange(); known && times.latest > now.Add(-24*time.Hour).UnixNano() {
			recent, usage.Observed = recent+sizes[i], max(usage.Observed, now.Sub(time.Unix(0, times.earliest)))
		}
	}
	usage.BytesPerDay = float64(recent) * 24 / usage.Observed.Hours()
	return usage
}

// segmentSizes returns the bytes of each of the log's segments, with its hashes, and their sum.
func (l *Log) segmentSizes(segments []*segment) (sizes []int64, total int64) {
	sizes = make([]int64, len(segments))
	for i, end := len(segments)-1, l.Size(); i >= 0; i, end = i-1, segments[i].first {
		sizes[i] = segments[i].length.Load() + int64(end-segments[i].first)*2*tlog.HashSize
		total += sizes[i]
	}
	return sizes, total
}

// keptSpace is the free disk space, in bytes, below which a disk is almost full. On a disk smaller than 10 GiB, it is a tenth of the disk.
const keptSpace = 1 << 30

// FreeDiskSpace returns the free bytes on the log's disk. low is true if there are so few that refusals of unknown callers are no
// longer written.
func (l *Log) FreeDiskSpace() (free uint64, low bool, err error) {
	var stat unix.Statfs_t
	if err := l.cfg.Statfs(l.cfg.Dir, &stat); err != nil {
		return 0, false, err
	}
	block := uint64(stat.Bsize)
	free = stat.Bavail * block
	low = free < min(keptSpace, stat.Blocks*block/10)
	l.almostFull.Store(low)
	return free, low, nil
}

// IsDiskAlmostFull returns what [Log.FreeDiskSpace] has reported last. The log calls it every second.
func (l *Log) IsDiskAlmostFull() bool { return l.almostFull.Load() }

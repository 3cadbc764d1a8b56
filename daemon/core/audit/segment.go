package audit

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"warder/api/verify"
	"warder/internal/format"
)

const (
	segmentMagic  = "WARDAUD2"
	segmentHeader = 44 // bytes: magic 8 | log ID 8 | first index 8 | previous segment's first index 8 | its size 8 | CRC 4
	frameHeader   = 8  // bytes before each record: size of the record 4 | CRC 4
	indexEvery    = 64 // the offset of every 64th entry is kept in memory
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// segment is one file of the log.
type segment struct {
	path   string
	logID  [8]byte
	first  uint64       // index of its first entry
	length atomic.Int64 // offset of the end of the last group; the writer changes it after the fsync

	mu         sync.Mutex    // guards the fields below
	offsets    []entryOffset // offsets of every 64th entry, ascending
	hasOffsets bool          // offsets is complete
	times      timeRange     // earliest and latest time of the entries
	hasTimes   bool          // times is complete
}

// entryOffset is an entry's index and the offset of its frame in the segment.
type entryOffset struct {
	index  uint64
	offset int64
}

// timeRange is the time range of some entries, in nanoseconds since 1970. The latest time is not always that of the last entry,
// because the clock may have been set back.
type timeRange struct{ earliest, latest int64 }

func emptyTimeRange() timeRange { return timeRange{math.MaxInt64, math.MinInt64} }

func (r timeRange) union(other timeRange) timeRange {
	return timeRange{min(r.earliest, other.earliest), max(r.latest, other.latest)}
}

func (r timeRange) withLeaf(leaf []byte) timeRange {
	at := verify.LeafTime(leaf)
	return r.union(timeRange{at, at})
}

func segmentName(first uint64) string { return fmt.Sprintf("%020d.seg", first) }

func (s *segment) name() string { return filepath.Base(s.path) }

// addEntries adds the offsets and times of new entries.
func (s *segment) addEntries(times timeRange, offsets ...entryOffset) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.offsets, s.times = append(s.offsets, offsets...), s.times.union(times)
}

// setTimes sets the time range after all entries were read.
func (s *segment) setTimes(times timeRange) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.times, s.hasTimes = times, true
}

// timeRange returns the time range of the entries. known is false as long as the segment was not read completely.
func (s *segment) timeRange() (times timeRange, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.times, s.hasTimes
}

// isOutsideTimeRange reports whether the segment certainly has no entry with a time in [since, until), in nanoseconds since 1970. It
// returns false as long as the segment was not read completely.
func (s *segment) isOutsideTimeRange(since, until int64) bool {
	times, known := s.timeRange()
	return known && (times.latest < since || times.earliest >= until)
}

// nearestOffset returns the nearest known offset at or before an entry. The first call may read the whole segment to collect the
// offsets.
func (s *segment) nearestOffset(index uint64) (entryOffset, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.hasOffsets {
		var offsets []entryOffset
		err := s.scan(entryOffset{s.first, segmentHeader}, s.length.Load(), func(f frame) error {
			if f.index%indexEvery == 0 {
				offsets = append(offsets, f.entryOffset)
			}
			return nil
		})
		if err != nil {
			return entryOffset{}, err
		}
		s.offsets, s.hasOffsets = offsets, true
	}
	i, exact := slices.BinarySearchFunc(s.offsets, index, func(e entryOffset, index uint64) int { return cmp.Compare(e.index, index) })
	switch {
	case exact:
		return s.offsets[i], nil
	case i == 0:
		return entryOffset{s.first, segmentHeader}, nil
	}
	return s.offsets[i-1], nil
}

// appendHeader appends a segment's header. previous is nil for the first segment.
func appendHeader(b []byte, logID [8]byte, first uint64, previous *segment) []byte {
	start := len(b)
	b = append(b, segmentMagic...)
	b = append(b, logID[:]...)
	b = binary.BigEndian.AppendUint64(b, first)
	var previousFirst, previousLength uint64
	if previous != nil {
		previousFirst, previousLength = previous.first, uint64(previous.length.Load())
	}
	b = binary.BigEndian.AppendUint64(b, previousFirst)
	b = binary.BigEndian.AppendUint64(b, previousLength)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli))
}

// checkHeader returns a [*Damage] unless the header matches the log ID, the segment's first index and the previous segment.
func (s *segment) checkHeader(previous *segment) error {
	f, err := os.Open(s.path)
	if err != nil {
		return err
	}
	defer f.Close()
	have := make([]byte, segmentHeader)
	if _, err := io.ReadFull(f, have); err != nil {
		return &Damage{s.name(), 0, s.first, "the header is truncated"}
	}
	if err := checkVersion(s.path, have, segmentMagic); err != nil {
		return err
	}
	want := appendHeader(nil, s.logID, s.first, previous)
	for i := range want {
		if have[i] != want[i] {
			return &Damage{s.name(), int64(i), s.first, "the header is wrong, or does not match the previous segment"}
		}
	}
	return nil
}

// checkVersion returns format.ErrUnknown if block ends with its correct CRC, but does not begin with one of the known texts.
func checkVersion(path string, block []byte, known ...string) error {
	end := len(block) - crc32.Size
	intact := crc32.Checksum(block[:end], castagnoli) == binary.BigEndian.Uint32(block[end:])
	if found := string(block[:len(known[0])]); intact && !slices.Contains(known, found) {
		return format.Unknown(path, found)
	}
	return nil
}

// isUnfinished reports whether a crash interrupted the creation of the segment: its header is invalid, and nothing follows it.
// Groups are written only after the header is on disk.
func (s *segment) isUnfinished() (bool, error) {
	b, err := s.readTail(0)
	if err != nil || len(b) > segmentHeader {
		return false, err
	}
	b = append(b, make([]byte, segmentHeader-len(b))...)
	return crc32.Checksum(b[:segmentHeader-4], castagnoli) != binary.BigEndian.Uint32(b[segmentHeader-4:]), nil
}

// listSegments returns the directory's segments in order. Their lengths are the sizes of the files.
func listSegments(dir string, logID [8]byte) ([]*segment, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var segments []*segment
	for _, entry := range entries {
		digits, found := strings.CutSuffix(entry.Name(), ".seg")
		if !found {
			continue
		}
		first, err := strconv.ParseUint(digits, 10, 63)
		if err != nil || segmentName(first) != entry.Name() {
			return nil, &Damage{entry.Name(), 0, 0, "invalid name for a segment"}
		}
		info, err := entry.Info()
		if err != nil {
			return nil, err
		}
		s := &segment{path: filepath.Join(dir, entry.Name()), logID: logID, first: first}
		s.length.Store(info.Size())
		segments = append(segments, s)
	}
	slices.SortFunc(segments, func(a, b *segment) int { return strings.Compare(a.path, b.path) })
	return segments, nil
}

// checkHeaders checks that each segment follows the previous one, and returns how many are complete: all, or all except a last
// one whose creation a crash has interrupted. acknowledged is the number of entries that must exist.
func checkHeaders(segments []*segment, start Start, acknowledged uint64) (int, error) {
	previous := start.previous()
	for i, s := range segments {
		if i == 0 && s.first != start.Index {
			return i, &Damage{segmentName(start.Index), 0, start.Index, "the file is missing"}
		}
		err := s.checkHeader(previous)
		if errors.Is(err, ErrDamaged) && i == len(segments)-1 && s.first >= acknowledged {
			unfinished, readErr := s.isUnfinished()
			if readErr != nil || unfinished {
				return i, readErr
			}
		}
		if err != nil {
			return i, err
		}
		previous = s
	}
	return len(segments), nil
}

package audit

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/mod/sumdb/tlog"

	"warder/api/verify"
	"warder/internal/durable"
)

// Start is the beginning of a log. It is the zero value until the log deletes segments.
type Start struct {
	Index  uint64        // of the first entry that the log has
	Hashes []verify.Hash // stand for the deleted entries in the tree, see [verify.ResumeTree]
	Until  time.Time     // the latest time of a deleted entry

	previousFirst, previousLength uint64 // of the last deleted segment; the header of the next one names them
}

// The file "start" is
//
//	"WARDBEG1" | log ID 8 | index u64 | previous segment's first u64 | its bytes u64 | until i64 | hashes, 32 each | CRC-32C u32
const (
	startFile  = "start"
	startMagic = "WARDBEG1"
)

func (s *Start) encode(logID [8]byte) []byte {
	b := append([]byte(startMagic), logID[:]...)
	for _, number := range []uint64{s.Index, s.previousFirst, s.previousLength, uint64(s.Until.UnixNano())} {
		b = binary.BigEndian.AppendUint64(b, number)
	}
	for _, hash := range s.Hashes {
		b = append(b, hash[:]...)
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func decodeStart(content []byte, logID [8]byte) (*Start, error) {
	s, rest, until := &Start{}, cryptobyte.String(content), uint64(0)
	ok := rest.Skip(len(startMagic)+len(logID)) && rest.ReadUint64(&s.Index) && rest.ReadUint64(&s.previousFirst) && rest.ReadUint64(&s.previousLength) && rest.ReadUint64(&until)
	if ok {
		if err := checkVersion(startFile, content, startMagic); err != nil {
			return nil, err
		}
	}
	s.Until = time.Unix(0, int64(until))
	for hash := (verify.Hash{}); rest.CopyBytes(hash[:]); {
		s.Hashes = append(s.Hashes, hash)
	}
	if !ok || s.Index >= 1<<62 || len(s.Hashes) != len(verify.EdgeIndexes(s.Index)) || !slices.Equal(s.encode(logID), content) {
		return nil, &Damage{startFile, 0, 0, "the file is damaged, or belongs to another log"}
	}
	return s, nil
}

func (l *Log) readStart() error {
	start := &Start{}
	content, err := os.ReadFile(filepath.Join(l.cfg.Dir, startFile))
	if err == nil {
		start, err = decodeStart(content, l.origin.Log)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	l.start.Store(start)
	return nil
}

// Start returns the log's beginning.
func (l *Log) Start() Start { return *l.start.Load() }

// tree returns the Merkle tree of the deleted entries.
func (s Start) tree() verify.Tree { return verify.ResumeTree(s.Index, s.Hashes) }

// previous describes the last deleted segment, or is nil.
func (s Start) previous() *segment {
	if s.Index == 0 {
		return nil
	}
	previous := &segment{first: s.previousFirst}
	previous.length.Store(int64(s.previousLength))
	return previous
}

// checkNotDeleted returns [ErrDeleted] if the log has deleted an entry.
func (l *Log) checkNotDeleted(index uint64) error {
	if first := l.Start().Index; index < first {
		return fmt.Errorf("%w: the log now begins with entry %d", ErrDeleted, first)
	}
	return nil
}

// edgeAt returns the hashes that stand for the entries [0, size) in the tree.
func (l *Log) edgeAt(size uint64) ([]verify.Hash, error) {
	start := l.Start()
	ofStart, indexes := verify.EdgeIndexes(start.Index), verify.EdgeIndexes(size)
	edge := make([]verify.Hash, len(indexes))
	for i, index := range indexes {
		if i < len(ofStart) && index == ofStart[i] {
			edge[i] = start.Hashes[i]
		} else if err := l.hashes.read(index, edge[i:i+1]); err != nil {
			return nil, err
		}
	}
	if err := l.checkNotDeleted(size); err != nil {
		return nil, err
	}
	if i := slices.Index(edge, verify.Hash{}); i >= 0 {
		return nil, fmt.Errorf("hash %d of the audit log's Merkle tree is missing", indexes[i])
	}
	return edge, nil
}

// deleteBefore deletes the segments before the one that begins with the entry end. After a crash, Open completes the deletion.
func (l *Log) deleteBefore(end uint64) error {
	segments := l.listedSegments()
	deleted := segments[:slices.IndexFunc(segments, func(s *segment) bool { return s.first == end })]
	last := deleted[len(deleted)-1]
	start := &Start{Index: end, Until: l.latestTimeBefore(end), previousFirst: last.first, previousLength: uint64(last.length.Load())}
	var err error
	if start.Hashes, err = l.edgeAt(end); err != nil {
		return err
	}
	if err := l.markAsShortened(); err != nil {
		return l.fail(err)
	}
	if err := l.cfg.probe("write start"); err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(l.cfg.Dir, startFile), start.encode(l.origin.Log), 0o600); err != nil {
		return err
	}
	l.start.Store(start)
	l.files.Lock()
	l.segments = slices.Clone(l.segments[len(deleted):])
	l.files.Unlock()
	if err := l.removeSegments(deleted); err != nil {
		return err
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	return l.hashes.dropBefore(tlog.StoredHashCount(int64(end)), tlog.StoredHashCount(int64(l.tree.Size())))
}

func (l *Log) removeSegments(segments []*segment) error {
	for _, s := range segments {
		if err := l.cfg.probe("delete segment"); err != nil {
			return err
		}
		if err := os.Remove(s.path); err != nil {
			return err
		}
	}
	return nil
}

// latestTimeBefore returns the latest time of the entries before the segment that begins with the entry end.
func (l *Log) latestTimeBefore(end uint64) time.Time {
	until := l.Start().Until
	for _, s := range l.listedSegments() {
		if times, _ := s.timeRange(); s.first < end && time.Unix(0, times.latest).After(until) {
			until = time.Unix(0, times.latest)
		}
	}
	return until
}

// listedSegments returns the present segments, oldest first. The caller must not change the slice.
func (l *Log) listedSegments() []*segment {
	l.files.Lock()
	defer l.files.Unlock()
	return l.segments
}

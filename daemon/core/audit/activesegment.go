package audit

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"warder/internal/durable"
)

// allocateAhead is how many zero bytes are written ahead of the records. A later write then changes only data that exists on disk.
// The file system need not update its own structures, which makes the fsync faster.
const allocateAhead = 1 << 20

var zeros [128 << 10]byte

// segmentFor returns the segment to write g to. It starts a new segment if the group does not fit into the last one.
func (l *Log) segmentFor(g *group) (*os.File, *segment, error) {
	l.files.Lock()
	defer l.files.Unlock()
	var last *segment
	if n := len(l.segments); n > 0 {
		last = l.segments[n-1]
		if length := last.length.Load(); length == segmentHeader || length+int64(len(g.frames)) <= l.segmentBytes.Load() || l.mustKeepSegment() {
			return l.active, last, nil
		}
	}
	if err := l.startSegment(g.first, last); err != nil {
		return nil, nil, fmt.Errorf("start a new audit segment: %w", err)
	}
	return l.active, l.segments[len(l.segments)-1], nil
}

// startSegment creates the segment that begins with entry first. Before that, it syncs everything that the next Open needs to
// skip the older segments: the end of the previous segment, the mark and the hashes.
func (l *Log) startSegment(first uint64, previous *segment) error {
	if previous != nil {
		if err := errors.Join(l.trimTo(previous.length.Load()), l.updateMark()); err != nil {
			return err
		}
	}
	if err := l.cfg.probe("sync hashes"); err != nil {
		return err
	}
	if err := l.hashes.sync(); err != nil {
		return err
	}
	if err := l.cfg.probe("create segment"); err != nil {
		return err
	}
	next := &segment{path: filepath.Join(l.cfg.Dir, segmentName(first)), logID: l.origin.Log, first: first, hasOffsets: true, times: emptyTimeRange(), hasTimes: true}
	file, err := os.OpenFile(next.path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := l.writeHeader(file, first, previous); err != nil {
		return errors.Join(err, file.Close())
	}
	next.length.Store(segmentHeader)
	l.active, l.segments = file, append(l.segments, next)
	return nil
}

// writeHeader writes a new segment's header, syncs the file and the directory, and closes the previous segment.
func (l *Log) writeHeader(file *os.File, first uint64, previous *segment) error {
	if _, err := file.Write(appendHeader(nil, l.origin.Log, first, previous)); err != nil {
		return err
	}
	l.allocated = segmentHeader
	if err := l.sync("sync header", file); err != nil {
		return err
	}
	if err := l.cfg.probe("sync directory"); err != nil {
		return err
	}
	if err := durable.Sync(l.cfg.Dir); err != nil {
		return err
	}
	if l.active == nil {
		return nil
	}
	return l.active.Close()
}

// allocate extends the active segment with zeros, at least up to the offset need, and syncs them. If a crash interrupts a
// group, its missing parts are then zeros. allocate ignores a full disk, because the group itself may still fit.
func (l *Log) allocate(file *os.File, need int64) error {
	if need <= l.allocated {
		return nil
	}
	if err := l.cfg.probe("allocate segment"); err != nil {
		return err
	}
	to := l.allocated + allocateAhead
	if limit := l.segmentBytes.Load(); need <= limit {
		to = min(to, limit)
	} else if !l.HasReserve() {
		to = need
	}
	for to = max(to, need); l.allocated < to; {
		n, err := file.WriteAt(zeros[:min(int64(len(zeros)), to-l.allocated)], l.allocated)
		l.allocated += int64(n)
		if isNoSpace(err) {
			break
		}
		if err != nil {
			return err
		}
	}
	l.refillReserveLocked()
	return l.sync("sync allocated", file)
}

// trimPreallocated removes the zeros after the last group, and syncs the file.
func (l *Log) trimPreallocated() error {
	l.files.Lock()
	defer l.files.Unlock()
	if l.active == nil {
		return nil
	}
	return l.trimTo(l.segments[len(l.segments)-1].length.Load())
}

// trimTo cuts the active segment to the given length. The caller holds l.files.
func (l *Log) trimTo(length int64) error {
	if l.allocated <= length && l.reserve.segment.file != l.active {
		return nil
	}
	l.reserve.segment = reservedSpace{}
	if err := l.cfg.probe("trim segment"); err != nil {
		return err
	}
	if err := errors.Join(l.active.Truncate(length), l.active.Sync()); err != nil {
		return err
	}
	l.allocated = length
	return nil
}

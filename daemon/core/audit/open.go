package audit

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"warder/api/verify"
	"warder/internal/durable"
)

// openFiles opens and checks the log's files, and repairs what a crash has left. It returns the older segments, which it has
// not checked.
func (l *Log) openFiles() (unchecked []*segment, err error) {
	if err := os.MkdirAll(l.cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	if err := l.openMark(); err != nil {
		return nil, err
	}
	l.origin = verify.Origin{Node: l.cfg.Node, Log: l.mark.logID}
	if err := l.readStart(); err != nil {
		return nil, err
	}
	if err := l.hashes.open(l.cfg.Dir, tlog.StoredHashCount(int64(l.Start().Index))); err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	if err := l.openSegments(); err != nil {
		return nil, err
	}
	if err := l.readCheckpoint(); err != nil {
		return nil, err
	}
	checked, err := l.checkNewestSegments()
	if err != nil {
		return nil, err
	}
	if err := l.checkWrittenByThisNode(); err != nil {
		return nil, err
	}
	if err := l.repair(); err != nil {
		return nil, fmt.Errorf("audit log: repair after a crash: %w", err)
	}
	head := l.mark.head
	l.committed.Store(&head)
	l.next, l.waiting = head.size, newGroup(head.size)
	return l.segments[:checked], nil
}

// openMark opens and locks the file that records the log's size. In an empty directory, it creates a new log first.
func (l *Log) openMark() error {
	path := filepath.Join(l.cfg.Dir, "mark")
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		if err := l.create(path); err != nil {
			return err
		}
		file, err = os.OpenFile(path, os.O_RDWR, 0)
	}
	if err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	m, err := readMark(file)
	if err != nil {
		return errors.Join(err, file.Close())
	}
	l.mark = m
	return m.lock()
}

// create creates the mark file of a new log, with a random log ID. It fails if the directory has other files of a log.
func (l *Log) create(path string) error {
	entries, err := os.ReadDir(l.cfg.Dir)
	if err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	for _, entry := range entries {
		if entry.Name() != "mark.new" { // left by a crash in createMark
			return &Damage{"mark", 0, 0, "the file is missing, but " + entry.Name() + " exists"}
		}
	}
	var logID [8]byte
	_, _ = rand.Read(logID[:]) // never returns an error: if it fails, crypto/rand ends the process
	if err := createMark(path, logID); err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	return durable.Sync(filepath.Dir(l.cfg.Dir))
}

// openSegments lists the segments, checks their headers, and opens the last one for writing. It removes a last segment whose
// creation was interrupted, and the first segments if their deletion was.
func (l *Log) openSegments() error {
	segments, err := listSegments(l.cfg.Dir, l.mark.logID)
	if err != nil {
		return err
	}
	start, deleted := l.Start(), segments
	if first := slices.IndexFunc(segments, func(s *segment) bool { return s.first >= start.Index }); first >= 0 {
		deleted = segments[:first]
	}
	segments = segments[len(deleted):]
	complete, err := checkHeaders(segments, start, l.mark.head.size)
	if err == nil && complete > 0 {
		err = l.removeSegments(deleted)
	}
	if err != nil {
		return err
	}
	for _, s := range segments[complete:] {
		l.cfg.Logger.Warn("removing an empty audit segment, whose creation was interrupted by a crash", "file", s.name())
		if err := errors.Join(os.Remove(s.path), durable.Sync(l.cfg.Dir)); err != nil {
			return fmt.Errorf("audit log: %w", err)
		}
	}
	if complete == 0 {
		if n := l.mark.head.size; n > 0 {
			return &Damage{segmentName(start.Index), 0, start.Index, fmt.Sprintf("the file is missing, but %d entries were acknowledged", n)}
		}
		return nil
	}
	l.segments = segments[:complete]
	l.active, err = os.OpenFile(segments[complete-1].path, os.O_RDWR, 0)
	return err
}

// checkNewestSegments checks the newest segments and returns the index of the first one checked. It relies on the stored hashes for older entries.
// If the check fails, those hashes may be at fault, so it checks the whole log.
func (l *Log) checkNewestSegments() (first int, err error) {
	first = max(0, len(l.segments)-l.cfg.VerifySegments)
	for first > 0 && l.segments[first].first > l.mark.head.size {
		first--
	}
	if first > 0 && !l.hashes.isNew {
		tree, err := l.treeAt(l.segments[first].first)
		if err == nil {
			err = l.checkSegmentsFrom(first, tree)
		}
		if err == nil {
			return first, nil
		}
		l.cfg.Logger.Warn("the newest audit segments do not match the stored hashes; checking the whole log", "error", err)
	}
	return 0, l.checkSegmentsFrom(0, l.Start().tree())
}

// treeAt returns the Merkle tree of the entries [0, size), from the stored hashes.
func (l *Log) treeAt(size uint64) (verify.Tree, error) {
	edge, err := l.edgeAt(size)
	if err != nil {
		return verify.Tree{}, err
	}
	return verify.ResumeTree(size, edge), nil
}

// checkSegmentsFrom checks l.segments[first:]. tree is the Merkle tree of all earlier entries.
func (l *Log) checkSegmentsFrom(first int, tree verify.Tree) error {
	c := checker{log: l, tree: tree.Clone(), expected: []expectedRoot{{l.mark.head, "mark"}}}
	if signed := l.signed.Load(); signed != nil {
		c.expected = append(c.expected, expectedRoot{treeHead{signed.Size, signed.Root}, "checkpoint"})
	}
	if err := c.checkRoot(); err != nil {
		return err
	}
	for i, s := range l.segments[first:] {
		last := first+i == len(l.segments)-1
		if err := c.checkSegment(s, last); err != nil {
			return err
		}
		if !last && c.tree.Size() != l.segments[first+i+1].first {
			return &Damage{s.name(), s.length.Load(), c.tree.Size(), "the next segment does not continue with the next entry"}
		}
	}
	if err := c.checkSize(); err != nil {
		return err
	}
	if c.hashesDiffer {
		return l.rebuildHashes(l.segments[first:], tree)
	}
	l.tree = c.tree
	return nil
}

// checkWrittenByThisNode returns an error if another node wrote the log's first record. The directory was then copied from that node or
// swapped with its directory.
func (l *Log) checkWrittenByThisNode() error {
	if l.tree.Size() == 0 {
		return nil
	}
	s := l.segments[0]
	err := s.scan(entryOffset{s.first, segmentHeader}, s.length.Load(), func(f frame) error {
		var r Record
		if err := r.UnmarshalBinary(f.leaf); err != nil {
			return &Damage{s.name(), f.offset, f.index, err.Error()}
		}
		if r.Node != l.cfg.Node {
			return &Damage{s.name(), f.offset, f.index, "this audit log belongs to node " + r.Node + ", not to this node: restore the right audit directory"}
		}
		return errStop
	})
	if errors.Is(err, errStop) {
		return nil
	}
	return err
}

// repair repairs the files after a crash. It removes an incomplete group at the end, makes the mark count all complete groups,
// and writes the mark twice if one of its two slots is unreadable.
func (l *Log) repair() error {
	if err := l.hashes.truncate(tlog.StoredHashCount(int64(l.tree.Size()))); err != nil {
		return err
	}
	if err := l.repairLastSegment(); err != nil {
		return err
	}
	head := treeHead{l.tree.Size(), l.tree.Root()}
	writes := 0
	if head.size > l.mark.head.size {
		writes = 1
	}
	if l.mark.badSlot {
		l.cfg.Logger.Warn("writing a slot of the audit log's mark again, because it was unreadable", "dir", l.cfg.Dir)
		writes = 2
	}
	for range writes {
		if err := l.mark.write(head); err != nil {
			return err
		}
		if err := syncData(l.mark.file); err != nil {
			return err
		}
	}
	return nil
}

// repairLastSegment cuts the last segment after its last complete group, and syncs the groups that the mark does not count. It
// writes them again first: if their fsync has failed before the crash, the kernel may have them in memory, marked as written,
// although the disk does not have them.
func (l *Log) repairLastSegment() error {
	if l.active == nil {
		return nil
	}
	s := l.segments[len(l.segments)-1]
	info, err := l.active.Stat()
	if err != nil {
		return err
	}
	l.allocated = info.Size()
	if err := l.trimPreallocated(); err != nil {
		return err
	}
	if l.tree.Size() == l.mark.head.size {
		return nil
	}
	from, err := s.nearestOffset(max(s.first, l.mark.head.size))
	if err != nil {
		return err
	}
	for b := make([]byte, len(zeros)); from.offset < s.length.Load(); from.offset += int64(len(b)) {
		b = b[:min(int64(len(b)), s.length.Load()-from.offset)]
		if _, err := l.active.ReadAt(b, from.offset); err != nil {
			return err
		}
		if _, err := l.active.WriteAt(b, from.offset); err != nil {
			return err
		}
	}
	return syncData(l.active)
}

package audit

import (
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"warder/api/verify"
)

// checker recomputes the tree from the segments. It compares the root with the mark and the checkpoint, and all hashes with the
// stored ones.
type checker struct {
	log      *Log
	tree     verify.Tree
	expected []expectedRoot

	pending      []verify.Hash // hashes that were not compared yet
	pendingIndex int64         // index of pending[0] in the file of hashes
	hashesDiffer bool          // a stored hash is wrong
	suspect      *Damage       // the first entry whose stored hash differs
	rebuild      bool          // write the hashes instead of comparing them
}

// expectedRoot is a root hash from the mark or checkpoint file, which the recomputed tree must match.
type expectedRoot struct {
	treeHead
	file string
}

const compareHashes = 8192 // number of hashes that are compared at once

// checkRoot returns a [*Damage] if the mark or the checkpoint has a different root hash for the tree's current size.
func (c *checker) checkRoot() error {
	for _, e := range c.expected {
		if e.size != c.tree.Size() || e.root == c.tree.Root() {
			continue
		}
		if err := c.flushPendingHashes(); err != nil {
			return err
		}
		if c.suspect != nil {
			return c.suspect
		}
		return &Damage{e.file, 0, e.size, fmt.Sprintf("the first %d entries do not match the root hash in this file", e.size)}
	}
	return nil
}

// checkSegment checks the entries of s and adds them to the tree. If s is the last segment, s.length is cut to exclude an interrupted write.
func (c *checker) checkSegment(s *segment, last bool) error {
	s.offsets, s.times = nil, emptyTimeRange()
	if last {
		end, interrupted, err := s.findEnd(c.acknowledgedCount())
		if err != nil {
			return err
		}
		if interrupted != nil {
			c.log.cfg.Logger.Warn("removing the incomplete end of the audit log, which a crash has left",
				"file", s.name(), "offset", end.offset, "entry", end.index, "reason", interrupted.reason)
		}
		s.length.Store(end.offset)
	}
	err := s.scanGroups(entryOffset{c.tree.Size(), segmentHeader}, s.length.Load(),
		func(f frame) error { return c.addEntry(s, f) },
		func(f footer, after entryOffset) error { return c.checkFooter(s, f, after) })
	if invalid, ok := errors.AsType[*invalidDataError](err); ok {
		return invalid.damage(s)
	}
	if err != nil {
		return err
	}
	s.hasOffsets, s.hasTimes = true, true
	return c.flushPendingHashes()
}

// acknowledgedCount returns how many entries are known to be durable: the count in the mark file or in the checkpoint, whichever is larger.
func (c *checker) acknowledgedCount() uint64 {
	var size uint64
	for _, e := range c.expected {
		size = max(size, e.size)
	}
	return size
}

// checkFooter compares the tree's root hash with the footer's. It skips groups of acknowledged entries, because checkRoot checks them.
func (c *checker) checkFooter(s *segment, f footer, after entryOffset) error {
	if c.rebuild || f.size <= c.acknowledgedCount() || f.root == c.tree.Root() {
		return nil
	}
	return &Damage{s.name(), after.offset - footerSize, f.size - 1, "the entries do not match the root hash in their group's footer"}
}

// addEntry adds an entry's hash to the tree, and its offset and time to the segment.
func (c *checker) addEntry(s *segment, f frame) error {
	if f.index%indexEvery == 0 {
		s.offsets = append(s.offsets, f.entryOffset)
	}
	s.times = s.times.withLeaf(f.leaf)
	if len(c.pending) >= compareHashes {
		if err := c.flushPendingHashes(); err != nil {
			return err
		}
	}
	if len(c.pending) == 0 {
		c.pendingIndex = tlog.StoredHashIndex(0, int64(f.index))
	}
	c.pending = c.tree.Append(verify.LeafHash(f.leaf), c.pending)
	return c.checkRoot()
}

// flushPendingHashes compares the pending hashes with the hash file. If c.rebuild is set, it writes them to the file instead.
func (c *checker) flushPendingHashes() error {
	if len(c.pending) == 0 {
		return nil
	}
	defer func() { c.pending = c.pending[:0] }()
	if c.rebuild {
		return c.log.hashes.write(c.pendingIndex, c.pending)
	}
	stored := make([]verify.Hash, len(c.pending))
	if err := c.log.hashes.read(c.pendingIndex, stored); err != nil {
		return err
	}
	for i := range stored {
		if stored[i] != c.pending[i] {
			c.hashesDiffer = true
			c.noteSuspectEntry(c.pendingIndex+int64(i), stored[i])
		}
	}
	return nil
}

// noteSuspectEntry remembers the first entry whose stored hash differs. index is the hash's index in the file. A missing hash does
// not count, because a crash may have prevented its write.
func (c *checker) noteSuspectEntry(index int64, stored verify.Hash) {
	level, entry := tlog.SplitStoredHashIndex(index)
	if level != 0 || c.suspect != nil || stored == (verify.Hash{}) {
		return
	}
	for _, s := range c.log.segments {
		if s.first <= uint64(entry) {
			c.suspect = &Damage{s.name(), 0, uint64(entry), "the entry was changed after it was acknowledged"}
		}
	}
}

// checkSize returns a [*Damage] if the log is shorter than the size stored in the mark file or the checkpoint.
func (c *checker) checkSize() error {
	for _, e := range c.expected {
		if size := c.tree.Size(); e.size > size {
			file, offset := segmentName(0), int64(0)
			if n := len(c.log.segments); n > 0 {
				file, offset = c.log.segments[n-1].name(), c.log.segments[n-1].length.Load()
			}
			return &Damage{file, offset, size, fmt.Sprintf("the log has %d entries, but the file %s counts %d", size, e.file, e.size)}
		}
	}
	return nil
}

// rebuildHashes writes the hashes of the given segments, which were checked before. tree is the tree before the first of them.
func (l *Log) rebuildHashes(segments []*segment, tree verify.Tree) error {
	l.cfg.Logger.Warn("writing the hashes of the audit log again, because some were missing or wrong", "dir", l.cfg.Dir)
	c := checker{log: l, tree: tree, rebuild: true}
	for _, s := range segments {
		if err := c.checkSegment(s, false); err != nil {
			return err
		}
	}
	l.tree = c.tree
	return l.hashes.sync()
}

package audit

import (
	"fmt"
	"os"
	"runtime"

	"golang.org/x/mod/sumdb/tlog"

	"warder/internal/wait"
)

// writeLoop writes waiting records in the background, unless Append writes them itself. Records that arrive during a write form the next group.
func (l *Log) writeLoop() {
	for {
		select {
		case <-l.wake:
		case <-l.flushTimer.C:
			l.write()
		case <-l.quit:
			l.write()
			return
		}
		for l.hasUrgentRecords() {
			if l.isCrowded.Load() {
				runtime.Gosched() // the requests that are ready to run add their records, and share this sync
			}
			l.write()
		}
	}
}

// writeNow writes the waiting group on the caller's goroutine, which is faster than waking writeLoop. If another goroutine
// uses the files, it leaves the group to writeLoop.
func (l *Log) writeNow() {
	if !l.writing.TryLock() {
		wait.Wake(l.wake)
		return
	}
	l.writeWaitingGroup()
	l.writing.Unlock()
	if l.hasUrgentRecords() {
		wait.Wake(l.wake)
	}
}

func (l *Log) hasUrgentRecords() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.waiting.waiters > 0
}

// write waits until any write in progress has finished, and then writes the queued records to disk.
func (l *Log) write() {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.writeWaitingGroup()
}

// writeWaitingGroup writes the waiting group, if it has any records, and passes the result to the blocked Append calls. The caller holds l.writing.
func (l *Log) writeWaitingGroup() {
	g := l.takeWaitingGroup()
	if g == nil {
		return
	}
	l.isCrowded.Store(g.waiters > 1)
	l.busySince.Store(l.cfg.Clock().UnixNano())
	err := l.failed()
	if err == nil {
		if err = l.commit(g); err != nil {
			err = l.fail(err)
		}
	}
	l.busySince.Store(0)
	l.spare = g.reusableBuffers()
	g.err = err
	close(g.done)
}

// takeWaitingGroup returns the group of records that wait for the disk, and starts a new group. It returns nil if no record waits.
func (l *Log) takeWaitingGroup() *group {
	l.mu.Lock()
	defer l.mu.Unlock()
	g := l.waiting
	if len(g.leaves) == 0 {
		return nil
	}
	l.flushTimer.Stop()
	l.waiting = newGroup(l.next)
	l.waiting.frames, l.waiting.leaves, l.spare = l.spare.frames, l.spare.leaves, group{}
	close(g.taken)
	return g
}

// commit writes a group with one fsync and makes it visible to readers.
func (l *Log) commit(g *group) error {
	before := l.tree.Size()
	l.added = l.added[:0]
	for _, leaf := range g.leaves {
		l.added = l.tree.Append(leaf, l.added)
	}
	head := treeHead{l.tree.Size(), l.tree.Root()}
	g.addFooter(l.origin.Log, head)
	file, s, err := l.segmentFor(g)
	if err != nil {
		return err
	}
	start := s.length.Load()
	if err := l.writeFrames(file, g.frames, start); err != nil {
		return err
	}
	if err := l.hashes.write(tlog.StoredHashCount(int64(before)), l.added); err != nil {
		return err
	}
	for i := range g.offsets {
		g.offsets[i].offset += start
	}
	s.addEntries(g.times, g.offsets...)
	s.length.Store(start + int64(len(g.frames)))
	l.committed.Store(&head)
	l.mu.Lock()
	l.notifyReaders()
	l.mu.Unlock()
	wait.Wake(l.markBehind)
	return nil
}

// writeFrames writes a group over the zeros at the end of the segment, and syncs the file.
func (l *Log) writeFrames(file *os.File, frames []byte, start int64) error {
	if err := l.allocate(file, start+int64(len(frames))); err != nil {
		return fmt.Errorf("allocate space in the audit segment: %w", err)
	}
	if err := l.cfg.probe("write segment"); err != nil {
		return err
	}
	if _, err := file.WriteAt(frames, start); err != nil {
		return err
	}
	if err := l.sync("sync segment", file); err != nil {
		return err
	}
	if err := checkNotDeleted(l.mark.file); err != nil {
		return err
	}
	return l.cfg.probe("acknowledged")
}

// sync flushes a file to disk. step is the name of this operation for Config.probe.
func (l *Log) sync(step string, file *os.File) error {
	if err := l.cfg.probe(step); err != nil {
		return err
	}
	return syncData(file)
}

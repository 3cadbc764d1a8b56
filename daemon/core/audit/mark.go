package audit

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"warder/api/verify"
	"warder/internal/durable"
)

const (
	markMagic = "WARDMRK1"
	// shortenedMagic replaces markMagic in a log that has deleted segments.
	shortenedMagic = "WARDMRKS"
	markSlotSize   = 72   // magic 8 | log ID 8 | sequence 8 | size 8 | root 32 | reserved 4 | crc 4
	markSlotGap    = 4096 // distance between the slots, so that each has its own disk block
	markSize       = 2 * markSlotGap
)

// durableSizeMark is the file that stores a lower bound on the number of durable entries. Two slots are written in turn, so that one is always
// complete. The mark file is written after the segments, so its count never exceeds the number of entries in them.
type durableSizeMark struct {
	file     *os.File
	magic    string
	logID    [8]byte
	sequence uint64
	head     treeHead
	badSlot  bool // one slot is unreadable: a write was interrupted, or the file is damaged
}

func (m *durableSizeMark) encode() []byte {
	b := make([]byte, 0, markSlotSize)
	b = append(b, m.magic...)
	b = append(b, m.logID[:]...)
	b = binary.BigEndian.AppendUint64(b, m.sequence)
	b = binary.BigEndian.AppendUint64(b, m.head.size)
	b = append(b, m.head.root[:]...)
	b = binary.BigEndian.AppendUint32(b, 0)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func decodeMarkSlot(b []byte) (m durableSizeMark, ok bool) {
	if len(b) != markSlotSize || string(b[:8]) != markMagic && string(b[:8]) != shortenedMagic ||
		crc32.Checksum(b[:markSlotSize-4], castagnoli) != binary.BigEndian.Uint32(b[markSlotSize-4:]) {
		return durableSizeMark{}, false
	}
	m.magic = string(b[:8])
	copy(m.logID[:], b[8:16])
	m.sequence = binary.BigEndian.Uint64(b[16:24])
	m.head.size = binary.BigEndian.Uint64(b[24:32])
	copy(m.head.root[:], b[32:64])
	return m, true
}

// createMark writes the mark file of a new, empty log.
func createMark(path string, logID [8]byte) error {
	var empty verify.Tree
	m := durableSizeMark{magic: markMagic, logID: logID, head: treeHead{root: empty.Root()}}
	content := make([]byte, markSize)
	for range 2 {
		copy(content[int(m.sequence%2)*markSlotGap:], m.encode())
		m.sequence++
	}
	return durable.WriteFile(path, content, 0o600)
}

// readMark reads both slots and returns the newer valid one.
func readMark(file *os.File) (*durableSizeMark, error) {
	content := make([]byte, markSize)
	n, err := file.ReadAt(content, 0)
	if n != markSize {
		if err != nil && n == 0 && !isEOF(err) {
			return nil, err
		}
		return nil, &Damage{"mark", int64(n), 0, "the file is truncated"}
	}
	for _, at := range []int{0, markSlotGap} {
		if err := checkVersion(file.Name(), content[at:at+markSlotSize], markMagic, shortenedMagic); err != nil {
			return nil, err
		}
	}
	a, validA := decodeMarkSlot(content[:markSlotSize])
	b, validB := decodeMarkSlot(content[markSlotGap : markSlotGap+markSlotSize])
	newer := a
	switch {
	case !validA && !validB:
		return nil, &Damage{"mark", 0, 0, "both slots are unreadable"}
	case validA && validB && a.logID != b.logID:
		return nil, &Damage{"mark", 0, 0, "the slots belong to different logs"}
	case !validA || validB && b.sequence > a.sequence:
		newer = b
	}
	newer.file, newer.badSlot = file, !validA || !validB
	return &newer, nil
}

// write stores head in the older of the mark file's two slots. It does not sync the file.
func (m *durableSizeMark) write(head treeHead) error {
	next := durableSizeMark{magic: m.magic, logID: m.logID, sequence: m.sequence + 1, head: head}
	if _, err := m.file.WriteAt(next.encode(), int64(next.sequence%2)*markSlotGap); err != nil {
		return err
	}
	m.sequence, m.head = next.sequence, head
	return nil
}

// close unlocks the mark file before closing it, because a child process that was just forked has a copy of the file descriptor.
func (m *durableSizeMark) close() error {
	return errors.Join(unix.Flock(int(m.file.Fd()), unix.LOCK_UN), m.file.Close())
}

// lock locks the log for this process. The kernel unlocks it when the process ends.
func (m *durableSizeMark) lock() error {
	err := unix.Flock(int(m.file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return ErrLocked
	}
	return err
}

// markLoop updates the mark file while the log grows.
func (l *Log) markLoop() {
	for {
		select {
		case <-l.quit:
			return
		case <-l.markBehind:
		}
		select {
		case <-l.quit:
			return
		case <-time.After(l.cfg.MarkEvery):
		}
		if err := l.updateMark(); err != nil {
			_ = l.fail(err) // callers of Append and Healthy get the error
			return
		}
	}
}

// updateMark writes the log's committed size and root hash to the mark file, and syncs the file.
func (l *Log) updateMark() error {
	l.marking.Lock()
	defer l.marking.Unlock()
	head := *l.committed.Load()
	if head.size <= l.mark.head.size {
		return nil
	}
	if err := l.cfg.probe("write mark"); err != nil {
		return err
	}
	if err := l.mark.write(head); err != nil {
		return err
	}
	return l.sync("sync mark", l.mark.file)
}

// markAsShortened stores shortenedMagic in the mark file.
func (l *Log) markAsShortened() error {
	l.marking.Lock()
	defer l.marking.Unlock()
	if l.mark.magic == shortenedMagic {
		return nil
	}
	l.mark.magic = shortenedMagic
	if err := l.mark.write(l.mark.head); err != nil {
		return err
	}
	return l.sync("sync mark", l.mark.file)
}

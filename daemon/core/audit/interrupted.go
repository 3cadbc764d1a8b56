package audit

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"

	"warder/api/verify"
)

// sectorSize is the smallest unit that a disk writes. After a power failure, each sector of a group has either its new content
// or the zeros from before.
const sectorSize = 512

// findEnd returns the end of the last complete group. If an interrupted write follows, interrupted gives its position.
// Invalid data is a [*Damage] if it affects an entry with an index below acknowledged, or if an interrupted write cannot explain it.
func (s *segment) findEnd(acknowledged uint64) (end entryOffset, interrupted *invalidDataError, err error) {
	end = entryOffset{s.first, segmentHeader}
	err = s.scanGroups(end, s.length.Load(), func(frame) error { return nil }, func(_ footer, after entryOffset) error {
		end = after
		return nil
	})
	interrupted, ok := errors.AsType[*invalidDataError](err)
	if !ok {
		return end, nil, err
	}
	tail, err := s.readTail(end.offset)
	switch {
	case err != nil:
		return end, nil, err
	case len(tail) == 0:
		return end, nil, nil
	case end.index < acknowledged, !isInterruptedWrite(tail, end.offset, interrupted.offset-end.offset, s.logID):
		return end, nil, interrupted.damage(s)
	}
	return end, interrupted, nil
}

// readTail returns the segment's content from an offset on, without the zeros at the end.
func (s *segment) readTail(offset int64) ([]byte, error) {
	f, err := os.Open(s.path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.NewSectionReader(f, offset, s.length.Load()-offset))
	return bytes.TrimRight(b, "\x00"), err
}

// isInterruptedWrite reports whether tail can be a partly written group. tail holds the bytes after the last complete group.
// offset is the position of tail in the file. invalid is the position of the first invalid frame in tail.
//
// It is damage if another group follows, because a group is written only after the previous one is on disk. It is also damage
// if nothing is missing, because each sector is written completely or not at all.
func isInterruptedWrite(tail []byte, offset, invalid int64, logID [8]byte) bool {
	tag := binary.BigEndian.AppendUint32(nil, footerTag)
	end := 0 // length of the group if it has a valid footer, otherwise 0
	for at := 0; ; at++ {
		next := bytes.Index(tail[at:], tag)
		if next < 0 {
			break
		}
		at += next
		f, ok := decodeFooter(tail[at:], logID)
		if ok && int(f.bytes) != at {
			return false // the footer of another group
		}
		if ok {
			end = at + footerSize
		}
	}
	if end > 0 {
		return hasZeroSector(tail[:end], offset)
	}
	if invalid == 0 && (len(tail) < 4 || binary.BigEndian.Uint32(tail) == 0) {
		return true // not even the start of the group was written
	}
	rest := tail[min(invalid, int64(len(tail))):] // may be empty, because the record before it can end with zeros
	return int64(len(tail)) < invalid+minRemainingBytes(rest) || hasZeroSector(tail, offset)
}

// minRemainingBytes returns a lower bound for the number of bytes from the start of b to the end of the interrupted write.
// It always counts a footer. It also counts one frame if b starts with a plausible frame size.
func minRemainingBytes(b []byte) int64 {
	if len(b) >= frameHeader {
		if n := binary.BigEndian.Uint32(b); n > 0 && n <= verify.MaxRecord {
			return frameHeader + int64(n) + footerSize
		}
	}
	return footerSize
}

// hasZeroSector reports whether a sector of the group b, which is at the given offset of the file, has only zeros. A group
// begins with two zeros, because the size of a frame is below 65,536. A sector that has only these two bytes of the group does
// not count.
func hasZeroSector(b []byte, offset int64) bool {
	for first := true; len(b) > 0; first = false {
		n := min(len(b), int(sectorSize-offset%sectorSize))
		if len(bytes.Trim(b[:n], "\x00")) == 0 && !(first && n <= 2) {
			return true
		}
		b, offset = b[n:], offset+int64(n)
	}
	return false
}

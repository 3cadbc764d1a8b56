package audit

import (
	"bufio"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"

	"warder/api/verify"
)

// invalidDataError means that a segment cannot be read beyond some offset. The caller must decide whether that is an interrupted
// write or damage.
type invalidDataError struct {
	entryOffset
	reason string
}

func (e *invalidDataError) Error() string { return e.reason }

func (e *invalidDataError) damage(s *segment) *Damage {
	return &Damage{s.name(), e.offset, e.index, e.reason}
}

// frame is one entry in a segment. leaf is valid until the next frame is read.
type frame struct {
	entryOffset
	leaf []byte
}

// scan calls fn for each entry from start to the byte offset end, which must be the end of a group. It returns [*invalidDataError]
// at the first invalid frame or footer, and errors of fn unchanged.
func (s *segment) scan(start entryOffset, end int64, fn func(frame) error) error {
	return s.scanGroups(start, end, fn, func(footer, entryOffset) error { return nil })
}

// scanGroups does the same as scan. It also calls onFooter for each footer, with the offset after it.
func (s *segment) scanGroups(start entryOffset, end int64, fn func(frame) error, onFooter func(footer, entryOffset) error) error {
	f, err := os.Open(s.path)
	if err != nil {
		return err
	}
	defer f.Close()
	r := &segmentReader{
		from:       bufio.NewReaderSize(io.NewSectionReader(f, start.offset, max(0, end-start.offset)), 256<<10),
		logID:      s.logID,
		at:         start,
		group:      start,
		wholeGroup: start.offset == segmentHeader,
		leaf:       make([]byte, verify.MaxRecord),
	}
	for {
		err := r.next(fn, onFooter)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// segmentReader reads the groups of a segment.
type segmentReader struct {
	from       io.Reader
	logID      [8]byte
	at         entryOffset // index and offset of the next frame or footer
	group      entryOffset // where the current group begins; in the first group, where reading began
	wholeGroup bool        // reading began at the start of the group
	leaf       []byte
}

// next reads one frame or footer. It returns io.EOF only at the end of a group.
func (r *segmentReader) next(fn func(frame) error, onFooter func(footer, entryOffset) error) error {
	var header [frameHeader]byte
	n, err := io.ReadFull(r.from, header[:])
	switch {
	case errors.Is(err, io.EOF) && r.at == r.group:
		return io.EOF
	case errors.Is(err, io.EOF):
		return r.invalidGroup("a group has no footer")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return &invalidDataError{r.at, "the start of an entry is truncated"}
	case err != nil:
		return err
	}
	size := binary.BigEndian.Uint32(header[:4])
	if size == footerTag {
		return r.readFooter(header[:n], onFooter)
	}
	if size == 0 && r.at != r.group {
		return r.invalidGroup("a group has no footer")
	}
	if size == 0 || size > uint32(len(r.leaf)) {
		return &invalidDataError{r.at, "an entry has an invalid size"}
	}
	leaf := r.leaf[:size]
	if _, err := io.ReadFull(r.from, leaf); isEOF(err) {
		return &invalidDataError{r.at, "an entry is truncated"}
	} else if err != nil {
		return err
	}
	if frameChecksum(crc32.Checksum(leaf, castagnoli), r.at.index) != binary.BigEndian.Uint32(header[4:]) {
		return &invalidDataError{r.at, "an entry does not match its checksum"}
	}
	if err := fn(frame{r.at, leaf}); err != nil {
		return err
	}
	r.at.index++
	r.at.offset += frameHeader + int64(size)
	return nil
}

// invalidGroup returns an error at the current offset that names the group's first entry. Without a valid footer, none of the
// group's entries counts.
func (r *segmentReader) invalidGroup(reason string) error {
	return &invalidDataError{entryOffset{r.group.index, r.at.offset}, reason}
}

// readFooter reads the rest of a footer and compares it with the frames before it.
func (r *segmentReader) readFooter(header []byte, onFooter func(footer, entryOffset) error) error {
	var b [footerSize]byte
	copy(b[:], header)
	if _, err := io.ReadFull(r.from, b[len(header):]); isEOF(err) {
		return r.invalidGroup("a group's footer is truncated")
	} else if err != nil {
		return err
	}
	f, ok := decodeFooter(b[:], r.logID)
	if !ok {
		return r.invalidGroup("a group's footer does not match its checksum")
	}
	if f.size != r.at.index || r.wholeGroup && int64(f.bytes) != r.at.offset-r.group.offset {
		return r.invalidGroup("a group's footer does not match the entries before it")
	}
	r.at.offset += footerSize
	r.group, r.wholeGroup = r.at, true
	return onFooter(f, r.at)
}

func isEOF(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) }

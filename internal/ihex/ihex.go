// Package ihex reads and writes Intel HEX. Each line is a record in hexadecimal digits, whose bytes add up to zero:
//
//	":" │ size of the data u8 │ offset u16, big-endian │ type u8 │ data │ checksum u8
package ihex

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
)

// The types of records.
const (
	typeData, typeEnd                 = 0, 1
	typeSegmentBase, typeSegmentStart = 2, 3
	typeLinearBase, typeLinearStart   = 4, 5
)

// AddressSpace is the number of addresses.
const AddressSpace = 1 << 32

const bytesPerLine = 16

// Segment is data without gaps.
type Segment struct {
	Address int64
	Data    []byte
}

// End returns the address after the segment.
func (s Segment) End() int64 { return s.Address + int64(len(s.Data)) }

// File is the content of a file.
type File struct {
	Segments []Segment // sorted by their addresses

	start     []byte // the data of the record with the start address, if there is one
	startType byte
}

func trim(text []byte) []byte {
	return bytes.Trim(bytes.TrimPrefix(text, []byte("\xef\xbb\xbf")), " \t\r\n\x1a") // editors add the first, and DOS adds the last
}

// Is reports whether a file begins like Intel HEX.
func Is(text []byte) bool { return bytes.HasPrefix(trim(text), []byte(":")) }

// Parse parses a file. It joins adjacent data, and refuses data that overlaps.
func Parse(text []byte) (File, error) {
	var p parser
	number := 0
	for line := range bytes.Lines(text) {
		if number, line = number+1, trim(line); len(line) == 0 {
			continue
		}
		if err := p.addRecord(line); err != nil {
			return File{}, fmt.Errorf("line %d of the Intel HEX %w", number, err)
		}
	}
	if !p.hasEnded {
		return File{}, errors.New("the Intel HEX has no end record, so it may be cut short")
	}
	parts := p.Segments
	slices.SortFunc(parts, func(a, b Segment) int { return cmp.Compare(a.Address, b.Address) })
	p.Segments = nil
	for _, part := range parts {
		if n := len(p.Segments); n > 0 && part.Address < p.Segments[n-1].End() {
			return File{}, fmt.Errorf("the Intel HEX has two values for the address %#x", part.Address)
		}
		p.Append(part)
	}
	return p.File, nil
}

// Append adds a copy of a segment, and joins it to the last one if they are adjacent.
func (f *File) Append(s Segment) {
	if n := len(f.Segments); n > 0 && f.Segments[n-1].End() == s.Address {
		f.Segments[n-1].Data = append(f.Segments[n-1].Data, s.Data...)
	} else if len(s.Data) > 0 {
		f.Segments = append(f.Segments, Segment{s.Address, slices.Clone(s.Data)})
	}
}

type parser struct {
	File
	base                  int64
	isSegmented, hasEnded bool
}

func (p *parser) addRecord(line []byte) error {
	record, err := hex.AppendDecode(nil, line[1:])
	switch {
	case p.hasEnded:
		return errors.New("follows the end record")
	case line[0] != ':' || err != nil || len(record) < 5 || len(record) != 5+int(record[0]):
		return errors.New("is not a record")
	case sum(record) != 0:
		return errors.New("has a wrong checksum")
	}
	offset, kind, data := int64(binary.BigEndian.Uint16(record[1:])), record[3], record[4:len(record)-1]
	switch {
	case kind == typeData:
		part := Segment{p.base + offset, data}
		if part.End() > AddressSpace || p.isSegmented && part.End() > p.base+1<<16 { // programs disagree about where the rest belongs
			return errors.New("runs past the end of its address range")
		}
		p.Append(part)
	case kind == typeEnd && len(data) == 0:
		p.hasEnded = true
	case kind == typeSegmentBase && len(data) == 2:
		p.base, p.isSegmented = int64(binary.BigEndian.Uint16(data))<<4, true
	case kind == typeLinearBase && len(data) == 2:
		p.base, p.isSegmented = int64(binary.BigEndian.Uint16(data))<<16, false
	case (kind == typeSegmentStart || kind == typeLinearStart) && len(data) == 4:
		if p.start != nil {
			return errors.New("has a second start address")
		}
		p.start, p.startType = data, kind
	default:
		return fmt.Errorf("has the unknown type %d with %d bytes", kind, len(data))
	}
	return nil
}

func sum(record []byte) (total byte) {
	for _, b := range record {
		total += b
	}
	return total
}

// Encode returns the file's text. All segments must be within [AddressSpace].
func (f File) Encode() (text []byte) {
	add := func(offset int64, kind byte, data ...byte) {
		record := append([]byte{byte(len(data)), byte(offset >> 8), byte(offset), kind}, data...)
		text = fmt.Appendf(text, ":%X\n", append(record, -sum(record)))
	}
	if f.start != nil {
		add(0, f.startType, f.start...)
	}
	base := int64(-1) // so that the text also works after that of another file
	for _, s := range f.Segments {
		for address, data := s.Address, s.Data; len(data) > 0; {
			if address>>16 != base {
				base = address >> 16
				add(0, typeLinearBase, byte(base>>8), byte(base))
			}
			size := min(int64(len(data)), bytesPerLine-address%bytesPerLine) // so that no line crosses 64 KiB
			add(address, typeData, data[:size]...)
			address, data = address+size, data[size:]
		}
	}
	add(0, typeEnd)
	return text
}

package mcuboot

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"warder/internal/ihex"
)

// The last 16 bytes of a slot's trailer (bootutil_public.c). If the flash memory's alignment is not 8, they begin with it as u16.
const (
	trailerMagic        = "\x77\xc2\x95\xf3\x60\xd2\xef\x7f\x35\x52\x50\x0f\x2c\xb6\x79\x80"
	alignedTrailerMagic = "\x2d\xe1\x5d\x29\x41\x0b\x8d\x77\x67\x9c\x11\x0f\x1f\x8a"
)

// Errors that an option of the caller can remove.
var (
	ErrTrailer = errors.New("the signature would run into the swap trailer")
	ErrAddress = errors.New("it is binary, and does not say where in the flash memory it belongs")
)

// trailer returns the address after the slot's trailer, and the alignment of its fields. Both are 0 if the image is not padded.
func (f File) trailer() (end, alignment int64) {
	for _, s := range f.memory.Segments {
		switch {
		case s.End() < f.memory.Segments[0].Address+int64(f.size+len(trailerMagic)) || len(s.Data) < len(trailerMagic):
		case bytes.HasSuffix(s.Data, []byte(trailerMagic)):
			return s.End(), 8
		case bytes.HasSuffix(s.Data, []byte(alignedTrailerMagic)):
			return s.End(), max(8, int64(order.Uint16(s.Data[len(s.Data)-len(trailerMagic):])))
		}
	}
	return 0, 0
}

// largestTrailer returns the largest usual size of a trailer that fits into room. A file does not state that size, but imgtool has left
// room for it. A swap needs three writes for each sector (MCUboot's design.md, "Image trailer"); the usual counts are the powers of two up to 512.
func largestTrailer(room, alignment int64) int64 {
	const fewestSectors, mostSectors = 32, 512
	magic := max(int64(len(trailerMagic)), alignment)
	size := 2*alignment + magic // of --overwrite-only
	for status := int64(3 * fewestSectors); status <= 3*mostSectors*alignment && status+4*alignment+magic <= room; status *= 2 {
		size = status + 4*alignment + magic
	}
	return size
}

// erased returns the value of the padding, which is that of erased flash memory.
func (f File) erased() []byte {
	if padding := f.memory.Segments[0].Data[f.size:]; len(padding) > 0 && padding[0] == 0 {
		return []byte{0}
	}
	return []byte{0xff}
}

// place returns the memory with another image at its start. Everything after the image stays where it is.
func (f File) place(image []byte) (ihex.File, error) {
	memory, first := f.memory, f.memory.Segments[0]
	growth, padding := len(image)-f.size, first.Data[f.size:]
	end, alignment := f.trailer()
	switch room := end - first.Address - int64(f.size); {
	case end == 0 && f.TrailerSize > 0:
		return memory, errors.New("it is not padded, so it has no trailer")
	case f.TrailerSize > 0 && room-int64(growth) < f.TrailerSize:
		return memory, fmt.Errorf("%w: it leaves %d bytes, and the trailer has %d", ErrTrailer, room-int64(growth), f.TrailerSize)
	case f.TrailerSize == 0 && end != 0 && growth > 0 && room-int64(growth) < largestTrailer(room, alignment):
		return memory, fmt.Errorf("%w: it leaves %d bytes, and the trailer may have %d", ErrTrailer, room-int64(growth), largestTrailer(room, alignment))
	}
	limit := int64(ihex.AddressSpace)
	if len(padding) > 0 {
		limit = first.Address + int64(f.size+erasedRun(padding, f.erased()[0]))
	} else if len(memory.Segments) > 1 {
		limit = memory.Segments[1].Address
	}
	if first.Address+int64(len(image)) > limit {
		return memory, fmt.Errorf("the signature needs %d more bytes, and the file has no room for them after the TLVs", growth)
	}
	if len(padding) > 0 {
		image = slices.Concat(image, bytes.Repeat(f.erased(), max(0, -growth)), padding[max(0, growth):])
	}
	memory.Segments = slices.Concat([]ihex.Segment{{Address: first.Address, Data: image}}, memory.Segments[1:])
	return memory, nil
}

// erasedRun returns the number of erased bytes at the start of data.
func erasedRun(data []byte, erased byte) int {
	if at := slices.IndexFunc(data, func(b byte) bool { return b != erased }); at >= 0 {
		return at
	}
	return len(data)
}

// IsHex reports whether [File.WithSignature] returns Intel HEX.
func (f File) IsHex() bool { return f.isHex }

// ToBinary makes the file binary.
func (f *File) ToBinary() error {
	if len(f.memory.Segments) > 1 {
		return fmt.Errorf("it has a gap at %#x, and does not say whether erased flash memory reads as 0xff or 0", f.memory.Segments[0].End())
	}
	f.isHex = false
	return nil
}

// ToHex makes the file Intel HEX, with the image at an address. If that is negative, the image keeps the address that it has, or returns [ErrAddress].
func (f *File) ToHex(address int64) error {
	first, isFixed := f.memory.Segments[0], order.Uint32(f.Signed[16:])&flagROMFixed != 0
	switch {
	case address >= 0:
	case f.isHex:
		address = first.Address
	case isFixed:
		address = int64(order.Uint32(f.Signed[4:]))
	default:
		return ErrAddress
	}
	segments := slices.Clone(f.memory.Segments)
	if _, alignment := f.trailer(); alignment > 0 && !f.isHex {
		// Leave out the padding, as imgtool does: some flash memory takes only one write after an erase, and the boot loader needs that one.
		segments = []ihex.Segment{{Data: first.Data[:f.size]}}
		var trailer ihex.File
		for at := int64(f.size); at < first.End(); {
			next := at + 1 + (first.End()-at-1)%alignment
			if block := first.Data[at:next]; erasedRun(block, f.erased()[0]) < len(block) {
				trailer.Append(ihex.Segment{Address: at, Data: block})
			}
			at = next
		}
		segments = append(segments, trailer.Segments...)
	}
	for i := range segments {
		if segments[i].Address += address - first.Address; address >= ihex.AddressSpace || segments[i].End() > ihex.AddressSpace {
			return fmt.Errorf("at the address %#x, it does not end within 4 GiB", address)
		}
	}
	f.memory.Segments, f.isHex = segments, true
	return nil
}

// Package mcuboot reads and signs images of the boot loader MCUboot. A node uses [Parse] and a [Key]; the command also uses [Load] for the
// file around the signed part. Integers are little-endian:
//
//	header │ code │ protected TLVs (optional) │ TLVs │ padding and trailer (optional)
//	└────────────── signed ─────────────────┘
//
//	header = magic u32 │ load address u32 │ header size u16 │ size of the protected TLVs u16 │ code size u32 │ flags u32 │ version 8 │ …
//	TLVs   = magic u16 │ size with these four bytes u16 │ (type u16 │ length u16 │ value)*
package mcuboot

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
)

// The constants of MCUboot's bootutil/image.h.
const (
	imageMagic, tlvMagic, protectedMagic          = 0x96f3b83d, 0x6907, 0x6908
	headerSize                                    = 32
	flagsEncrypted, flagROMFixed, flagsCompressed = 0x0c, 0x100, 0xe00

	tlvKeyHash, tlvPublicKey, tlvSHA256, tlvSHA384, tlvSHA512 = 0x01, 0x02, 0x10, 0x11, 0x12
	tlvRSA2048, tlvECDSA224, tlvECDSA, tlvRSA3072, tlvEd25519 = 0x20, 0x21, 0x22, 0x23, 0x24
	tlvPure                                                   = 0x25
	tlvLastOfSigning                                          = 0x2f // keys, hashes and signatures have the types up to this
	tlvSecurityCounter, tlvBootRecord                         = 0x50, 0x60
)

// The kinds of images that Warder does not sign.
var (
	ErrBigEndian  = errors.New("it is big-endian (imgtool's --endian big), which Warder does not sign")
	ErrEncrypted  = errors.New("it is encrypted (imgtool's --encrypt), and a signature must cover the plain code, which Warder cannot check")
	ErrCompressed = errors.New("it is compressed (imgtool's --compression), and needs a second signature of the plain code, which Warder cannot check")
)

var order = binary.LittleEndian

// Version is the version of an image.
type Version struct {
	Major    uint8  `json:"major"`
	Minor    uint8  `json:"minor"`
	Revision uint16 `json:"revision"`
	Build    uint32 `json:"build"`
}

func (v Version) String() string {
	return fmt.Sprintf("%d.%d.%d+%d", v.Major, v.Minor, v.Revision, v.Build)
}

// Compare orders versions as MCUboot does by default: without the build number.
func (v Version) Compare(other Version) int {
	return cmp.Or(cmp.Compare(v.Major, other.Major), cmp.Compare(v.Minor, other.Minor), cmp.Compare(v.Revision, other.Revision))
}

// Image is a parsed image. It shares memory with its file.
type Image struct {
	Version         Version
	SecurityCounter uint32 // 0 if the image has none
	Signed          []byte // what a signature covers
	Rest            []byte

	protected []tlv
}

type tlv struct {
	kind  uint16
	value []byte
}

// Parse parses a binary image, or only its signed part.
func Parse(file []byte) (image Image, err error) {
	switch {
	case len(file) >= headerSize && binary.BigEndian.Uint32(file) == imageMagic:
		return image, ErrBigEndian
	case len(file) < headerSize || order.Uint32(file) != imageMagic:
		return image, errors.New("it does not begin with an MCUboot header; add one with imgtool sign, without a key")
	}
	header, protected, code := uint64(order.Uint16(file[8:])), uint64(order.Uint16(file[10:])), uint64(order.Uint32(file[12:]))
	switch end, flags := header+code+protected, order.Uint32(file[16:]); {
	case header < headerSize || end > uint64(len(file)):
		return image, fmt.Errorf("its header says that it has %d bytes or more, but it has %d", end, len(file))
	case flags&flagsEncrypted != 0:
		return image, ErrEncrypted
	case flags&flagsCompressed != 0:
		return image, ErrCompressed
	default:
		image.Signed, image.Rest = file[:end], file[end:]
	}
	image.Version = Version{file[20], file[21], order.Uint16(file[22:]), order.Uint32(file[24:])}
	if protected == 0 {
		return image, nil
	}
	entries, rest, err := parseTLVs(image.Signed[header+code:], protectedMagic)
	counters := slices.DeleteFunc(slices.Clone(entries), func(entry tlv) bool { return entry.kind != tlvSecurityCounter })
	if err != nil || len(rest) > 0 || len(counters) > 1 || len(counters) == 1 && len(counters[0].value) != 4 {
		return image, errors.New("its protected TLVs are malformed")
	}
	if image.protected = entries; len(counters) == 1 {
		image.SecurityCounter = order.Uint32(counters[0].value)
	}
	return image, nil
}

func parseTLVs(data []byte, magic uint16) (entries []tlv, rest []byte, err error) {
	malformed := errors.New("its TLVs are missing or malformed")
	if len(data) < 4 || order.Uint16(data) != magic || order.Uint16(data[2:]) < 4 || int(order.Uint16(data[2:])) > len(data) {
		return nil, nil, malformed
	}
	size := order.Uint16(data[2:])
	for area := data[4:size]; len(area) > 0; {
		if len(area) < 4 || 4+int(order.Uint16(area[2:])) > len(area) {
			return nil, nil, malformed
		}
		end := 4 + int(order.Uint16(area[2:]))
		entries, area = append(entries, tlv{order.Uint16(area), area[4:end]}), area[end:]
	}
	return entries, data[size:], nil
}

func encodeTLVs(entries []tlv, magic uint16) ([]byte, error) {
	area := make([]byte, 4)
	for _, entry := range entries {
		area = append(order.AppendUint16(order.AppendUint16(area, entry.kind), uint16(len(entry.value))), entry.value...)
	}
	if len(area) > math.MaxUint16 {
		return nil, errors.New("its TLVs would have more than 64 KiB")
	}
	order.PutUint16(area, magic)
	order.PutUint16(area[2:], uint16(len(area)))
	return area, nil
}

// find returns the value of the first TLV of a type, or nil.
func find(entries []tlv, kind uint16) []byte {
	if at := slices.IndexFunc(entries, func(entry tlv) bool { return entry.kind == kind }); at >= 0 {
		return entries[at].value
	}
	return nil
}

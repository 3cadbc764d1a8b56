// Package mcuboot reads and signs images of the boot loader MCUboot. Their integers are little-endian:
//
//	header │ code │ protected TLVs (optional) │ TLVs │ padding and trailer (optional)
//	└────────────── signed ─────────────────┘
//
//	header = magic u32 │ load address u32 │ header size u16 │ size of the protected TLVs u16 │ code size u32 │ flags u32 │ version 8 │ …
//	TLVs   = magic u16 │ size with these four bytes u16 │ (type u16 │ length u16 │ value)*
package mcuboot

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"warder/internal/signing"
)

// The constants of MCUboot's bootutil/image.h.
const (
	imageMagic, tlvMagic, protectedMagic = 0x96f3b83d, 0x6907, 0x6908
	headerSize                           = 32
	flagsEncrypted, flagsCompressed      = 0x0c, 0xe00

	tlvKeyHash, tlvSHA256, tlvSHA384             = 0x01, 0x10, 0x11
	tlvRSA2048, tlvECDSA, tlvRSA3072, tlvEd25519 = 0x20, 0x22, 0x23, 0x24
	tlvLastOfSigning                             = 0x2f // keys, hashes and signatures have the types up to this
	tlvSecurityCounter                           = 0x50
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
}

type tlv struct {
	kind  uint16
	value []byte
}

// Parse parses an image, or only its signed part.
func Parse(file []byte) (image Image, err error) {
	if len(file) < headerSize || order.Uint32(file) != imageMagic {
		return image, errors.New("it is not a binary, little-endian MCUboot image; add the header with imgtool sign, without a key")
	}
	header, protected, code := uint64(order.Uint16(file[8:])), uint64(order.Uint16(file[10:])), uint64(order.Uint32(file[12:]))
	switch end := header + code + protected; {
	case header < headerSize || end > uint64(len(file)):
		return image, fmt.Errorf("its header says that it has %d bytes or more, but it has %d", end, len(file))
	case order.Uint32(file[16:])&(flagsEncrypted|flagsCompressed) != 0:
		return image, errors.New("it is encrypted or compressed, so its signature would cover other bytes")
	default:
		image.Signed, image.Rest = file[:end], file[end:]
	}
	image.Version = Version{file[20], file[21], order.Uint16(file[22:]), order.Uint32(file[24:])}
	if protected == 0 {
		return image, nil
	}
	entries, rest, err := parseTLVs(image.Signed[header+code:], protectedMagic)
	counters := slices.DeleteFunc(entries, func(entry tlv) bool { return entry.kind != tlvSecurityCounter })
	if err != nil || len(rest) > 0 || len(counters) > 1 || len(counters) == 1 && len(counters[0].value) != 4 {
		return image, errors.New("its protected TLVs are malformed")
	}
	if len(counters) == 1 {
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

// signatureKind returns the type of the TLV for an algorithm's signatures.
func signatureKind(algorithm signing.Algorithm) (uint16, error) {
	switch {
	case algorithm.Curve != nil:
		return tlvECDSA, nil
	case algorithm.Bits == 0:
		return tlvEd25519, nil
	case algorithm.PSS && algorithm.Bits == 2048:
		return tlvRSA2048, nil
	case algorithm.PSS && algorithm.Bits == 3072:
		return tlvRSA3072, nil
	}
	return 0, fmt.Errorf("MCUboot cannot verify %s: it knows ECDSA, Ed25519, and RSA-PSS with 2048 or 3072 bits", algorithm.Name)
}

// Digest returns what a key signs. Ed25519 takes the SHA-256 as its message.
func Digest(algorithm signing.Algorithm, data []byte) ([]byte, error) {
	_, err := signatureKind(algorithm)
	algorithm.Hash = cmp.Or(algorithm.Hash, crypto.SHA256)
	return algorithm.Input(data), err
}

// WithSignature returns the image's file with this signature in place of any earlier one. spki is the public key.
func (i Image) WithSignature(algorithm signing.Algorithm, spki, signature []byte) ([]byte, error) {
	kept, padding, err := parseTLVs(i.Rest, tlvMagic)
	if err != nil {
		return nil, err
	}
	kind, err := signatureKind(algorithm)
	if err != nil {
		return nil, err
	}
	if public, _ := x509.ParsePKIXPublicKey(spki); algorithm.Bits > 0 && algorithm.Fits(public) {
		spki = x509.MarshalPKCS1PublicKey(public.(*rsa.PublicKey))
	}
	digest, _ := Digest(algorithm, i.Signed) // the algorithm is known
	keyHash, _ := Digest(algorithm, spki)
	entries := []tlv{{tlvSHA256, digest}, {tlvKeyHash, keyHash}, {kind, signature}}
	if algorithm.Hash == crypto.SHA384 {
		entries[0].kind = tlvSHA384
	}
	var area []byte
	for _, entry := range append(entries, slices.DeleteFunc(kept, func(entry tlv) bool { return entry.kind <= tlvLastOfSigning })...) {
		area = append(order.AppendUint16(order.AppendUint16(area, entry.kind), uint16(len(entry.value))), entry.value...)
	}
	if len(area)+4 > math.MaxUint16 {
		return nil, errors.New("its TLVs leave no room for a signature")
	}
	area = append(order.AppendUint16(order.AppendUint16(nil, tlvMagic), uint16(len(area)+4)), area...)
	if len(padding) == 0 {
		return slices.Concat(i.Signed, area), nil
	}
	// A padded image fills its slot, so the trailer must stay where it is.
	erased, growth := padding[:1], len(area)-(len(i.Rest)-len(padding))
	if growth > len(padding) || growth > 0 && !bytes.Equal(padding[:growth], bytes.Repeat(erased, growth)) {
		return nil, errors.New("its padding leaves no room for a signature")
	}
	return slices.Concat(i.Signed, area, bytes.Repeat(erased, max(0, -growth)), padding[max(0, growth):]), nil
}

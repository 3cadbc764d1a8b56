package input

import (
	"bytes"

	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/crypto/cryptobyte/asn1"
)

const maxBERNesting = 32

// withDERLengths returns the first value in ber with the lengths that DER demands, or nil if it is malformed. In BER, a length can have
// leading zeros, or be open: then two zero bytes end the value (X.690, section 8.1.3).
func withDERLengths(ber cryptobyte.String) []byte {
	var der cryptobyte.Builder
	if !copyBERValue(&der, &ber, 0) {
		return nil
	}
	data, _ := der.Bytes() // nil for a tag of several bytes, which PKCS #7 does not use
	return data
}

func copyBERValue(to *cryptobyte.Builder, from *cryptobyte.String, depth int) (ok bool) {
	const constructed, open = 0x20, 0x80
	var tag, first uint8
	if depth > maxBERNesting || !from.ReadUint8(&tag) || !from.ReadUint8(&first) {
		return false
	}
	to.AddASN1(asn1.Tag(tag), func(to *cryptobyte.Builder) {
		if first == open {
			ok = tag&constructed != 0
			for ok && !bytes.HasPrefix(*from, []byte{0, 0}) {
				ok = copyBERValue(to, from, depth+1)
			}
			ok = ok && from.Skip(2)
			return
		}
		var content cryptobyte.String
		content, ok = readBERContent(from, first)
		for ok && tag&constructed != 0 && !content.Empty() {
			ok = copyBERValue(to, &content, depth+1)
		}
		to.AddBytes(content)
	})
	return ok
}

// readBERContent reads the rest of a length that begins with the byte first, and then that many bytes.
func readBERContent(from *cryptobyte.String, first uint8) (content []byte, ok bool) {
	length, digits := 0, []byte{first}
	if first > 0x80 && !from.ReadBytes(&digits, int(first-0x80)) {
		return nil, false
	}
	for _, digit := range digits {
		length = length<<8 | int(digit)
		if length > len(*from) {
			return nil, false
		}
	}
	ok = from.ReadBytes(&content, length)
	return content, ok
}

package mcuboot

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"

	"warder/internal/ihex"
)

// File is an image with its TLVs, and with what follows them in the flash memory.
type File struct {
	Image
	Scheme Scheme
	// FullKey puts the public key into the TLVs, instead of its hash. [Load] sets it if the file has such a key.
	FullKey bool
	// TrailerSize is the number of bytes that the boot loader needs at the end of a padded image. 0 means unknown.
	TrailerSize int64

	tlvs   []tlv
	size   int       // up to the end of the TLVs
	memory ihex.File // its first segment begins with the image; a binary file is one segment
	isHex  bool
}

// signatureNames has the types of the TLVs that hold signatures.
var signatureNames = map[uint16]string{tlvRSA2048: "RSA-2048", tlvECDSA224: "ECDSA P-224", tlvECDSA: "ECDSA", tlvRSA3072: "RSA-3072", tlvEd25519: "Ed25519"}

// paddedECDSASize is the size to which imgtool's --pad-sig fills a signature of P-256 with zeros.
const paddedECDSASize = 72

// Load parses a file in binary or Intel HEX, and verifies its hash.
func Load(data []byte) (f File, err error) {
	if f.isHex = ihex.Is(data); !f.isHex {
		f.memory.Segments = []ihex.Segment{{Data: data}}
	} else if f.memory, err = ihex.Parse(data); err != nil {
		return f, err
	} else if len(f.memory.Segments) == 0 {
		return f, errors.New("the Intel HEX has no data")
	}
	first, isImage := f.memory.Segments[0].Data, func(s ihex.Segment) bool { return len(s.Data) >= 4 && order.Uint32(s.Data) == imageMagic }
	if slices.ContainsFunc(f.memory.Segments[1:], isImage) {
		return f, ErrMerged
	}
	if f.Image, err = Parse(first); err != nil {
		return f, err
	}
	var rest []byte
	if f.tlvs, rest, err = parseTLVs(f.Rest, tlvMagic); err != nil {
		return f, err
	}
	if containsImage(rest) || slices.ContainsFunc(f.memory.Segments[1:], func(s ihex.Segment) bool { return containsImage(s.Data) }) {
		return f, ErrMerged
	}
	f.size = len(first) - len(rest)
	return f, f.readTLVs()
}

// ErrMerged means that a file has more than one program. A signature would cover only the first.
var ErrMerged = errors.New("it is a merged file with several programs")

// containsImage reports whether data has a header that leads to TLVs. The header's magic alone can occur in other data.
func containsImage(data []byte) bool {
	magic := order.AppendUint32(nil, imageMagic)
	for at := bytes.Index(data, magic); at >= 0 && len(data)-at >= headerSize; at = bytes.Index(data, magic) {
		header := data[at:]
		end := uint64(order.Uint16(header[8:])) + uint64(order.Uint16(header[10:])) + uint64(order.Uint32(header[12:]))
		if end+2 <= uint64(len(header)) && order.Uint16(header[end:]) == tlvMagic {
			return true
		}
		data = header[len(magic):]
	}
	return false
}

func (f *File) readTLVs() error {
	if at := slices.IndexFunc(f.protected, func(entry tlv) bool { return entry.kind <= tlvLastOfSigning }); at >= 0 {
		return fmt.Errorf("its protected TLV %#02x belongs to a signature, and Warder cannot replace it", f.protected[at].kind)
	}
	var hashes []crypto.Hash
	for _, entry := range f.tlvs {
		switch hash := map[uint16]crypto.Hash{tlvSHA256: crypto.SHA256, tlvSHA384: crypto.SHA384, tlvSHA512: crypto.SHA512}[entry.kind]; {
		case hash != 0 && !bytes.Equal(entry.value, Key{hash: hash}.Digest(f.Signed)):
			return fmt.Errorf("it is damaged: its content does not match its %s hash", hash)
		case hash != 0:
			hashes = append(hashes, hash)
		case entry.kind == tlvPublicKey:
			f.FullKey = true
		case entry.kind <= tlvLastOfSigning && entry.kind != tlvKeyHash && entry.kind != tlvPure && signatureNames[entry.kind] == "":
			return fmt.Errorf("its TLV %#02x belongs to a kind of signature that Warder does not know", entry.kind)
		}
	}
	if len(hashes) != 1 {
		return fmt.Errorf("it has %d hashes in its TLVs, and needs one", len(hashes))
	}
	f.Scheme = map[crypto.Hash]Scheme{crypto.SHA384: SHA384, crypto.SHA512: SHA512}[hashes[0]]
	if bytes.Equal(find(f.tlvs, tlvPure), []byte{1}) {
		f.Scheme = Pure
	}
	return nil
}

// SignatureTLV returns the type of the TLV with the file's signature, or 0 if the file is unsigned.
func (f File) SignatureTLV() uint16 {
	for _, entry := range f.tlvs {
		if signatureNames[entry.kind] != "" {
			return entry.kind
		}
	}
	return 0
}

// CheckBootLoader returns an error if a boot loader that accepts an image with some [File.SignatureTLV] and scheme cannot use the key.
// An unsigned image says nothing about its boot loader.
func (k Key) CheckBootLoader(signatureTLV uint16, scheme Scheme) error {
	switch {
	case signatureTLV == 0:
		return nil
	case signatureTLV != k.kind:
		return fmt.Errorf("the input is signed with %s, but this key needs a boot loader for %s",
			signatureNames[signatureTLV], signatureNames[k.kind])
	case scheme == Default && k.hash != crypto.SHA256:
		return fmt.Errorf("the input is signed with a SHA-256 hash, but this key needs a boot loader for %s", k.hash)
	}
	return nil
}

// Check returns the errors of [File.WithSignature] that no key avoids. So no signature and no approval is spent on such a file.
func (f File) Check() error {
	const ed25519SPKISize = 44
	smallest := Key{encoded: make([]byte, ed25519SPKISize), kind: tlvEd25519, hash: cmp.Or(schemeHashes[f.Scheme], crypto.SHA256), isPure: f.Scheme == Pure}
	_, err := f.assemble(smallest, make([]byte, ed25519.SignatureSize))
	return err
}

// WithSignature returns the file with this signature in place of all earlier ones. The signature must cover the result of [Image.WithSigner].
// The method reads its result again, and verifies it.
func (f File) WithSignature(k Key, signature []byte) ([]byte, error) {
	memory, err := f.assemble(k, signature)
	if err != nil {
		return nil, err
	}
	data := memory.Segments[0].Data
	if f.isHex {
		data = memory.Encode()
	}
	if written, err := Load(data); err != nil || !written.isSignedBy(k) {
		return nil, errors.Join(ErrSignature, err)
	}
	return data, nil
}

// ErrSignature means that a boot loader with the key would refuse the signed file.
var ErrSignature = errors.New("the signature does not match the image")

func (f File) isSignedBy(k Key) bool {
	namesKey := bytes.Equal(find(f.tlvs, tlvKeyHash), k.Digest(k.encoded)) || bytes.Equal(find(f.tlvs, tlvPublicKey), k.encoded)
	signature := find(f.tlvs, k.kind)
	if k.kind == tlvECDSA {
		signature = trimECDSA(signature)
	}
	return namesKey && find(f.tlvs, hashTLVs[k.hash]) != nil && k.isPure == (f.Scheme == Pure) && k.algorithm.Verify(k.public, k.Input(f.Image), signature)
}

// trimECDSA removes the zeros after a signature in DER.
func trimECDSA(signature []byte) []byte {
	if len(signature) == paddedECDSASize {
		return signature[:min(2+int(signature[1]), len(signature))]
	}
	return signature
}

// assemble returns the memory with the signed image. The TLVs have imgtool's order: the boot loader needs the key before the signature.
func (f File) assemble(k Key, signature []byte) (ihex.File, error) {
	image, err := f.WithSigner(k)
	if err != nil {
		return ihex.File{}, err
	}
	entries := []tlv{{hashTLVs[k.hash], k.Digest(image.Signed)}}
	if k.isPure {
		entries = append(entries, tlv{tlvPure, []byte{1}})
	}
	if f.FullKey {
		entries = append(entries, tlv{tlvPublicKey, k.encoded})
	} else {
		entries = append(entries, tlv{tlvKeyHash, k.Digest(k.encoded)})
	}
	if old := find(f.tlvs, tlvECDSA); k.kind == tlvECDSA && len(trimECDSA(old)) < len(old) {
		signature = slices.Concat(signature, make([]byte, max(0, paddedECDSASize-len(signature))))
	}
	others := slices.DeleteFunc(slices.Clone(f.tlvs), func(entry tlv) bool { return entry.kind <= tlvLastOfSigning })
	area, err := encodeTLVs(slices.Concat(entries, []tlv{{k.kind, signature}}, others), tlvMagic)
	if err != nil {
		return ihex.File{}, err
	}
	return f.place(slices.Concat(image.Signed, area))
}

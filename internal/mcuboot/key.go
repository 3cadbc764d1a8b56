package mcuboot

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"warder/internal/signing"
)

// Scheme says what a boot loader verifies, beyond the type of its key. Its text is the option of imgtool.
type Scheme string

// The schemes.
const (
	Default Scheme = "" // SHA-384 for P-384, and SHA-256 for the other keys
	SHA384  Scheme = "--sha 384"
	SHA512  Scheme = "--sha 512"
	Pure    Scheme = "--pure" // Ed25519 over the image itself; the TLVs have SHA-512
)

var (
	schemeHashes = map[Scheme]crypto.Hash{SHA384: crypto.SHA384, SHA512: crypto.SHA512, Pure: crypto.SHA512}
	hashTLVs     = map[crypto.Hash]uint16{crypto.SHA256: tlvSHA256, crypto.SHA384: tlvSHA384, crypto.SHA512: tlvSHA512}
)

// Key is a public key as a boot loader uses it.
type Key struct {
	algorithm signing.Algorithm
	public    crypto.PublicKey
	encoded   []byte // as in the boot loader: PKCS #1 for RSA, and otherwise SubjectPublicKeyInfo
	kind      uint16 // the type of a signature's TLV
	hash      crypto.Hash
	isPure    bool
}

// NewKey returns the key for a DER SubjectPublicKeyInfo. It refuses the combinations that imgtool refuses.
func NewKey(algorithm signing.Algorithm, spki []byte, scheme Scheme) (Key, error) {
	k := Key{algorithm: algorithm, encoded: spki, hash: cmp.Or(schemeHashes[scheme], algorithm.Hash, crypto.SHA256), isPure: scheme == Pure}
	switch {
	case algorithm.Curve != nil:
		k.kind = tlvECDSA
	case algorithm.X509 == x509.PureEd25519:
		k.kind = tlvEd25519
	case algorithm.PSS && algorithm.Bits == 2048:
		k.kind = tlvRSA2048
	case algorithm.PSS && algorithm.Bits == 3072:
		k.kind = tlvRSA3072
	default:
		return Key{}, fmt.Errorf("MCUboot cannot verify %s: it knows ECDSA, Ed25519, and RSA-PSS with 2048 or 3072 bits", algorithm.Name)
	}
	if needed := map[Scheme]string{SHA384: "ecdsa-p384-sha384", SHA512: "ed25519", Pure: "ed25519"}[scheme]; needed != "" && needed != algorithm.Name {
		return Key{}, fmt.Errorf("it was made with %s, which needs a key for %s, not %s", scheme, needed, algorithm.Name)
	}
	if k.public, _ = x509.ParsePKIXPublicKey(spki); !algorithm.Fits(k.public) {
		return Key{}, errors.New("the public key is not one of " + algorithm.Name)
	}
	if public, isRSA := k.public.(*rsa.PublicKey); isRSA {
		k.encoded = x509.MarshalPKCS1PublicKey(public)
	}
	return k, nil
}

// ParseKey is like [NewKey], with the algorithm that MCUboot uses for the key.
func ParseKey(spki []byte, scheme Scheme) (Key, error) {
	public, _ := x509.ParsePKIXPublicKey(spki) // no algorithm fits after an error
	for _, algorithm := range signing.All() {
		if algorithm.Fits(public) && (algorithm.Bits == 0 || algorithm.PSS) {
			return NewKey(algorithm, spki, scheme)
		}
	}
	return Key{}, errors.New("the public key has an unknown type")
}

// Digest hashes data as the boot loader does.
func (k Key) Digest(data []byte) []byte { return signing.Algorithm{Hash: k.hash}.Input(data) }

// Input returns what the private key signs. Unless the scheme is [Pure], Ed25519 takes the digest as its message.
func (k Key) Input(image Image) []byte {
	if k.isPure {
		return image.Signed
	}
	return k.Digest(image.Signed)
}

// bootRecord is a software component of Arm's PSA attestation. The boot loader overwrites its last bytes with the image's hash, so the
// fields must keep their order.
type bootRecord struct {
	Type        string `cbor:"1,keyasint"`
	Version     string `cbor:"4,keyasint"`
	Signer      []byte `cbor:"5,keyasint"`
	HashName    string `cbor:"6,keyasint"`
	Measurement []byte `cbor:"2,keyasint"`
}

// HasBootRecord reports whether the image was made with imgtool's --boot-record.
func (i Image) HasBootRecord() bool { return find(i.protected, tlvBootRecord) != nil }

// WithSigner returns the image with the key's hash in its boot record. An image without one stays as it is.
func (i Image) WithSigner(k Key) (Image, error) {
	if !i.HasBootRecord() {
		return i, nil
	}
	entries := slices.Clone(i.protected)
	for at, entry := range entries {
		if entry.kind != tlvBootRecord {
			continue
		}
		var record bootRecord
		err := cbor.Unmarshal(entry.value, &record)
		if again, _ := cbor.Marshal(record); err != nil || !bytes.Equal(again, entry.value) { // so that nothing is lost
			return i, errors.New("its boot record is not one of imgtool's --boot-record, so Warder cannot name the signer in it")
		}
		record.Signer, record.Measurement, record.HashName = k.Digest(k.encoded), make([]byte, k.hash.Size()), strings.ReplaceAll(k.hash.String(), "-", "")
		entries[at].value, _ = cbor.Marshal(record) // cannot fail for these types
	}
	area, err := encodeTLVs(entries, protectedMagic)
	if err != nil {
		return i, err
	}
	i.Signed, i.protected = slices.Concat(i.Signed[:len(i.Signed)-int(order.Uint16(i.Signed[10:]))], area), entries
	order.PutUint16(i.Signed[10:], uint16(len(area)))
	return i, nil
}

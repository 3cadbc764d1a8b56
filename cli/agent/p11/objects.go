package p11

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"maps"
	"math/big"
	"slices"
	"strconv"

	"warder/internal/signing"
)

// Key is the token's only key.
type Key struct {
	Label       string
	Algorithm   signing.Algorithm // ECDSA or RSA
	Public      crypto.PublicKey
	Certificate *x509.Certificate // may be nil
	// Sign signs a digest of the algorithm. An ECDSA signature is in ASN.1 DER. saltLength is 0 unless RSA-PSS needs an unusual one.
	Sign func(ctx context.Context, digest []byte, saltLength int) ([]byte, error)
	// Refused gets the cause of each failed signature, because the tool learns only a code.
	Refused func(error)
}

// The attributes and their values (PKCS #11 2.40, pkcs11t.h).
const (
	ckaClass, ckaToken, ckaPrivate, ckaLabel, ckaValue                  = 0x0, 0x1, 0x2, 0x3, 0x11
	ckaCertificateType, ckaIssuer, ckaSerialNumber                      = 0x80, 0x81, 0x82
	ckaKeyType, ckaSubject, ckaID, ckaSensitive, ckaSign, ckaVerify     = 0x100, 0x101, 0x102, 0x103, 0x108, 0x10a
	ckaModulus, ckaModulusBits, ckaPublicExponent, ckaPublicKeyInfo     = 0x120, 0x121, 0x122, 0x129
	ckaECParams, ckaECPoint                                             = 0x180, 0x181
	ckoCertificate, ckoPublicKey, ckoPrivateKey, ckkRSA, ckkEC, ckcX509 = 1, 2, 3, 0, 3, 0
)

// The attributes that the protocol writes as one byte and as an integer. It writes the others that matter here as bytes.
var (
	flags    = []uint32{0x1, 0x2, 0x86, 0x103, 0x104, 0x105, 0x106, 0x107, 0x108, 0x109, 0x10a, 0x10b, 0x10c, 0x162, 0x163, 0x164, 0x165, 0x170, 0x171, 0x202, 0x210}
	integers = []uint32{0x0, 0x80, 0x87, 0x88, 0x100, 0x121, 0x160, 0x161, 0x166}
)

// object has a bool, an int or a []byte for each attribute.
type object map[uint32]any

// privateHandle is the handle of the first object.
const privateHandle = 1

func (k Key) objects() []object {
	shared := object{ckaToken: true, ckaLabel: []byte(k.Label), ckaID: []byte{1}, ckaSubject: []byte{}}
	with := func(more ...object) object {
		all := object{}
		for _, flag := range flags {
			all[flag] = false
		}
		for _, some := range append([]object{shared}, more...) {
			maps.Copy(all, some)
		}
		return all
	}
	spki, _ := x509.MarshalPKIXPublicKey(k.Public) // it was parsed from this form
	public := object{ckaPublicKeyInfo: spki}
	switch key := k.Public.(type) {
	case *ecdsa.PublicKey:
		point, _ := key.Bytes()
		public[ckaECPoint], _ = asn1.Marshal(point)
		public[ckaKeyType], public[ckaECParams] = ckkEC, k.Algorithm.CurveOID()
	case *rsa.PublicKey:
		public[ckaKeyType], public[ckaModulusBits] = ckkRSA, k.Algorithm.Bits
		public[ckaModulus], public[ckaPublicExponent] = key.N.Bytes(), big.NewInt(int64(key.E)).Bytes()
	}
	all := []object{with(public, object{ckaClass: ckoPrivateKey, ckaSensitive: true, ckaSign: true}), with(public, object{ckaClass: ckoPublicKey, ckaVerify: true})}
	if c := k.Certificate; c != nil {
		serial, _ := asn1.Marshal(c.SerialNumber)
		all = append(all, with(object{
			ckaClass: ckoCertificate, ckaCertificateType: ckcX509, ckaValue: c.Raw, ckaSubject: c.RawSubject, ckaIssuer: c.RawIssuer, ckaSerialNumber: serial,
		}))
	}
	return all
}

// readTemplate reads an argument of the type "aA", and returns the handles of the objects that match it.
func (r *request) readTemplate(objects []object) (handles []uint64) {
	wanted := object{}
	for count := r.uint32(); count > 0 && !r.broken; count-- {
		kind := r.uint32()
		if r.byte() == 0 {
			continue
		}
		switch r.uint32(); { // the size in the tool's memory
		case slices.Contains(flags, kind):
			wanted[kind] = r.byte() != 0
		case slices.Contains(integers, kind):
			wanted[kind] = int(r.ulong())
		default:
			wanted[kind] = r.sized()
		}
	}
	for i, o := range objects {
		if o.matches(wanted) {
			handles = append(handles, uint64(i+privateHandle))
		}
	}
	return handles
}

func (o object) matches(wanted object) bool {
	for kind, value := range wanted {
		if data, isBytes := value.([]byte); isBytes {
			if own, has := o[kind].([]byte); !has || !bytes.Equal(own, data) {
				return false
			}
		} else if o[kind] != value {
			return false
		}
	}
	return true
}

// writeAttributes answers an argument of the type "fA", which has the type and the room for each attribute.
func (o object) writeAttributes(r *request, w *response) {
	count, result := r.uint32(), uint64(ckrOK)
	for w.AddUint32(count); count > 0 && !r.broken; count-- {
		kind, room := r.uint32(), r.uint32()
		var encoded response
		size := 1
		switch value := o[kind].(type) {
		case bool:
			encoded.AddUint8(map[bool]uint8{true: 1}[value])
		case int:
			size = strconv.IntSize / 8 // that of CK_ULONG
			encoded.ulongs(uint64(value))
		case []byte:
			size = len(value)
			encoded.sized(value)
		}
		switch w.AddUint32(kind); {
		case o[kind] == nil:
			result = ckrAttributeTypeInvalid
			w.AddUint8(0)
		case room != 0 && int64(room) < int64(size):
			result = ckrBufferTooSmall
			w.AddUint8(0)
		default:
			w.AddUint8(1)
			w.AddUint32(uint32(size))
			w.AddBytes(encoded.BytesOrPanic()) // only a value of 4 GiB would fail
		}
	}
	w.ulongs(result)
}

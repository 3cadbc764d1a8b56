package pkcs11

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/asn1"
	"encoding/binary"
	"testing"
)

// One bare point in 256 is also a valid OCTET STRING.
func TestBareECPointThatLooksWrapped(t *testing.T) {
	for scalar := uint64(1); ; scalar++ {
		key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), binary.BigEndian.AppendUint64(make([]byte, 24), scalar))
		if err != nil {
			t.Fatal(err)
		}
		bare, _ := key.PublicKey.Bytes()
		if int(bare[1]) != len(bare)-2 {
			continue
		}
		wrapped, _ := asn1.Marshal(bare)
		for _, point := range [][]byte{bare, wrapped} {
			if public, err := parseECPoint(elliptic.P256(), point); err != nil || !public.Equal(&key.PublicKey) {
				t.Errorf("%x: got %v", point, err)
			}
		}
		return
	}
}

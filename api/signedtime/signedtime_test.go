package signedtime_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"testing"

	"warder/api/signedtime"
)

func TestVerify(t *testing.T) {
	var keys [3]*ecdsa.PrivateKey
	for i := range keys {
		keys[i], _ = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	certify := func(subject, issuer int) string {
		template := &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
		der, err := x509.CreateCertificate(rand.Reader, template, template, keys[subject].Public(), keys[issuer])
		if err != nil {
			t.Fatal(err)
		}
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	digest := sha256.Sum256(signedtime.Message("nonce", 1000))
	signature, _ := ecdsa.SignASN1(rand.Reader, keys[2], digest[:])
	for name, c := range map[string]struct {
		nonce, chain string
		time         int64
		root         int
		isValid      bool
	}{
		"the current CA": {"nonce", "", 1000, 2, true}, "after two rotations": {"nonce", certify(2, 1) + certify(1, 0), 1000, 0, true},
		"a replay": {"other", "", 1000, 2, false}, "another time": {"nonce", "", 1001, 2, false}, "another CA": {"nonce", certify(2, 2), 1000, 0, false},
	} {
		got, err := signedtime.Answer{Time: c.time, Signature: signature, Chain: c.chain}.Verify(c.nonce, []byte(certify(c.root, c.root)))
		if (err == nil) != c.isValid || c.isValid && got.Unix() != c.time {
			t.Errorf("%s: got %v and %v", name, got, err)
		}
	}
}

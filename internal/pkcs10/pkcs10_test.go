package pkcs10_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"warder/internal/pkcs10"
)

func read(t testing.TB, name string) []byte {
	t.Helper()
	der, err := os.ReadFile("testdata/" + name + ".der")
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func TestRequestWithoutAttributes(t *testing.T) {
	der := read(t, "without-attributes")
	request, err := pkcs10.Parse(der)
	if err != nil || request.CheckSignature() != nil || !bytes.Equal(request.Raw, der) {
		t.Fatalf("got %v, %v", request, err)
	}
	for i := range der {
		changed := bytes.Clone(der)
		changed[i] ^= 1
		if request, err := pkcs10.Parse(changed); err == nil && request.CheckSignature() == nil {
			t.Errorf("accepted after a change of byte %d", i)
		}
	}
}

func TestErrorNamesTheCurve(t *testing.T) {
	for _, curve := range []string{"brainpoolP256r1", "secp256k1"} {
		if _, err := pkcs10.Parse(read(t, curve)); err == nil || !strings.Contains(err.Error(), curve) {
			t.Errorf("%s: %v", curve, err)
		}
	}
}

// FuzzParse checks that the signed part of a result is a part of the input.
func FuzzParse(f *testing.F) {
	f.Add(read(f, "without-attributes"))
	f.Add(read(f, "secp256k1"))
	f.Fuzz(func(t *testing.T, der []byte) {
		if request, err := pkcs10.Parse(der); err == nil && !bytes.Contains(der, request.RawTBSCertificateRequest) {
			t.Errorf("the signed part is not in the input")
		}
	})
}

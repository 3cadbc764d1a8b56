package sessioncert_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"

	"warder/api/sessioncert"
)

// FuzzRead checks that no value of the extension lets a session's certificate pass as an ordinary one.
func FuzzRead(f *testing.F) {
	valid, err := sessioncert.Info{ID: "1", Method: "oidc", Subject: "zoë"}.Extension()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(valid.Value)
	f.Add(valid.Value[:5])
	f.Fuzz(func(t *testing.T, value []byte) {
		if sessioncert.Read(&x509.Certificate{Extensions: []pkix.Extension{{Id: valid.Id, Value: value}}}) == nil {
			t.Error("the certificate counts as an ordinary one")
		}
	})
}

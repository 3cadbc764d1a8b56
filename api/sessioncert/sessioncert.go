// Package sessioncert defines the X.509 extension that marks the certificate of a session.
//
// Nodes accept a marked certificate only while its session exists, and never renew it. Clients read the extension to show how they signed in.
package sessioncert

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
)

// Info is the value of the extension, an ASN.1 SEQUENCE.
type Info struct {
	ID      string `asn1:"utf8" json:"id"` // identifies the session; not a secret
	Method  string `asn1:"utf8" json:"method"`
	Issuer  string `asn1:"utf8" json:"issuer,omitempty"`
	Subject string `asn1:"utf8" json:"subject,omitempty"`
}

// extensionID returns the extension's object identifier. The extension in node certificates has the same prefix.
func extensionID() asn1.ObjectIdentifier { return asn1.ObjectIdentifier{2, 25, 1978365042, 1, 2} }

// Extension encodes the extension.
func (i Info) Extension() (pkix.Extension, error) {
	value, err := asn1.Marshal(i)
	if err != nil {
		return pkix.Extension{}, fmt.Errorf("encode the session's extension: %w", err)
	}
	return pkix.Extension{Id: extensionID(), Value: value}, nil
}

// Read returns a certificate's extension, or nil if it has none. A malformed extension results in an empty Info, which matches no session.
func Read(certificate *x509.Certificate) *Info {
	for _, extension := range certificate.Extensions {
		if !extension.Id.Equal(extensionID()) {
			continue
		}
		var info Info
		if _, err := asn1.Unmarshal(extension.Value, &info); err != nil {
			return &Info{}
		}
		return &info
	}
	return nil
}

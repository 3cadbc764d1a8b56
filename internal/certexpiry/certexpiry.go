// Package certexpiry finds the expiry dates of other programs' certificates. It reads nothing else of them, so it accepts the keys, serial
// numbers and extensions that crypto/x509 refuses.
package certexpiry

import (
	"encoding/asn1"
	"encoding/base64"
	"time"

	"warder/internal/lazy"
	"warder/internal/usertext"
)

var (
	// Unlike encoding/pem, this finds a block that does not begin a line, as in files that were indented or joined.
	block   = lazy.Regexp(`-----BEGIN[^-]{1,12}(?:CERTIFICATE|PKCS7)-----([^-]*)`)
	spacing = lazy.Regexp(`[\s\pZ\p{Cf}]|\\[rn]`)
)

// certificate is the beginning of a certificate (RFC 5280, section 4.1).
type certificate struct {
	Signed struct {
		Version                   int `asn1:"optional,explicit,tag:0"`
		Serial, Algorithm, Issuer asn1.RawValue
		Validity                  struct{ NotBefore, NotAfter time.Time }
	}
}

// Earliest returns the earliest expiry date of the PEM certificates in data, or zero. isComplete is false if one of them is unreadable.
func Earliest(data []byte) (earliest time.Time, isComplete bool) {
	text := usertext.Normalize(data)
	defer clear(text) // it may have a private key
	isComplete = true
	for _, match := range block().FindAllSubmatch(text, -1) {
		var c certificate
		der, _ := base64.StdEncoding.AppendDecode(nil, spacing().ReplaceAll(match[1], nil))                  // a partial result fails below
		if _, err := asn1.Unmarshal(der, &c); err != nil || c.Signed.Validity.NotAfter.UTC().Year() > 9999 { // the limit of JSON
			isComplete = false
		} else if ends := c.Signed.Validity.NotAfter.UTC(); earliest.IsZero() || ends.Before(earliest) {
			earliest = ends
		}
	}
	return earliest, isComplete
}

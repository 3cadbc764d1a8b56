package signingkey

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// subjectAttributes has the last number of each attribute's identifier, and its longest value in characters (RFC 5280, appendix A).
var subjectAttributes = map[string]struct{ id, longest int }{
	"CN": {3, 64}, "SERIALNUMBER": {5, 64}, "C": {6, 2}, "L": {7, 128}, "ST": {8, 128}, "O": {10, 64}, "OU": {11, 64},
}

// subjectPart matches the start of an attribute. So a value can contain commas, as in "O=Acme, Inc.".
var subjectPart = regexp.MustCompile(`(?:^|[,/])\s*([A-Za-z]+)\s*=`)

// notPrintable matches a character that a PrintableString cannot have (ITU-T X.680, section 41.4).
var notPrintable = regexp.MustCompile(`[^A-Za-z0-9 '()+,\-./:=?]`)

// EscapeSerialNumber writes each byte that a subject's serialNumber cannot have as "=" and two hexadecimal digits.
func EscapeSerialNumber(value string) string {
	return notPrintable.ReplaceAllStringFunc(value, func(character string) string {
		return "=" + strings.ReplaceAll(fmt.Sprintf("% X", character), " ", "=")
	})
}

// ParseSubject parses a name such as "CN=meter,O=Acme" or "/CN=meter/O=Acme", and keeps its order. expand, if set, changes each value afterwards,
// so that its result cannot add attributes. It gets the key in capitals.
func ParseSubject(text string, expand func(key, value string) string) (name pkix.Name, err error) {
	parts := subjectPart.FindAllStringSubmatchIndex(text, -1)
	if len(parts) == 0 || parts[0][0] != 0 {
		return name, fmt.Errorf(`%w: write a subject as in "CN=meter,O=Acme"`, ErrInput)
	}
	for i, part := range parts {
		end := len(text)
		if i+1 < len(parts) {
			end = parts[i+1][0]
		}
		key, value := text[part[2]:part[3]], strings.TrimSpace(text[part[1]:end])
		if expand != nil {
			value = expand(strings.ToUpper(key), value)
		}
		attribute, known := subjectAttributes[strings.ToUpper(key)]
		if !known {
			return name, fmt.Errorf("%w: a subject can have CN, O, OU, C, ST, L and serialNumber, but not %.20q", ErrInput, key)
		}
		if value == "" || !utf8.ValidString(value) || utf8.RuneCountInString(value) > attribute.longest || strings.ContainsFunc(value, unicode.IsControl) {
			return name, fmt.Errorf("%w: the subject's %s must have 1 to %d characters on one line", ErrInput, key, attribute.longest)
		}
		// RFC 5280, appendix A, allows only a PrintableString for these two.
		if bad := notPrintable.FindString(value); bad != "" && strings.EqualFold(key, "serialNumber") {
			return name, fmt.Errorf("%w: the subject's serialNumber %q has %q, but can only have A-Z, a-z, 0-9, spaces and '()+,-./:=?; use CN or OU for it", ErrInput, value, bad)
		} else if strings.EqualFold(key, "C") && (bad != "" || len(value) != 2) {
			return name, fmt.Errorf("%w: the subject's C must be a country's code of two letters", ErrInput)
		}
		name.ExtraNames = append(name.ExtraNames, pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{2, 5, 4, attribute.id}, Value: value})
	}
	return name, nil
}

// ParseCertificates parses at least one certificate in PEM. It refuses other blocks, because a private key must not be stored by mistake.
func ParseCertificates(what, text string) (all []*x509.Certificate, err error) {
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: block %d is not a certificate", ErrInput, what, len(all)+1)
		}
		all = append(all, certificate)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%w: %s: there is no certificate in PEM", ErrInput, what)
	}
	return all, nil
}

// ChainOf returns the certificate for a public key, followed by those of its issuers that text has. It refuses other certificates.
func ChainOf(spki []byte, text string) (chain []*x509.Certificate, err error) {
	rest, err := ParseCertificates("the chain", text)
	if err != nil {
		return nil, err
	}
	isNext := func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubjectPublicKeyInfo, spki) }
	for len(rest) > 0 {
		at := slices.IndexFunc(rest, isNext)
		if at < 0 && chain == nil {
			return nil, fmt.Errorf("%w: no certificate is for this key", ErrInput)
		} else if at < 0 {
			return nil, fmt.Errorf("%w: %q is not an issuer in the key's chain", ErrInput, rest[0].Subject)
		}
		last := rest[at]
		chain, rest = append(chain, last), slices.DeleteFunc(rest, last.Equal)
		isNext = func(c *x509.Certificate) bool { return last.CheckSignatureFrom(c) == nil }
	}
	return chain, nil
}

// DER returns the encodings of certificates.
func DER(certificates []*x509.Certificate) (all [][]byte) {
	for _, certificate := range certificates {
		all = append(all, certificate.Raw)
	}
	return all
}

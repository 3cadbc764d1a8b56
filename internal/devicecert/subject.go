package devicecert

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"warder/internal/lazy"
)

// subjectAttributes has the last number of each attribute's identifier, and its longest value in characters (RFC 5280, appendix A).
var subjectAttributes = map[string]struct{ id, longest int }{
	"CN": {3, 64}, "SERIALNUMBER": {5, 64}, "C": {6, 2}, "L": {7, 128}, "ST": {8, 128}, "O": {10, 64}, "OU": {11, 64},
}

// subjectPart matches the start of an attribute. So a value can contain commas, as in "O=Acme, Inc.".
var subjectPart = lazy.Regexp(`(?:^|[,/])\s*([A-Za-z]+)\s*=`)

// notPrintable matches a character that a PrintableString cannot have (ITU-T X.680, section 41.4).
var notPrintable = lazy.Regexp(`[^A-Za-z0-9 '()+,\-./:=?]`)

// EscapeSerialNumber writes each byte that a subject's serialNumber cannot have as "=" and two hexadecimal digits.
func EscapeSerialNumber(value string) string {
	return notPrintable().ReplaceAllStringFunc(value, func(character string) string {
		return "=" + strings.ReplaceAll(fmt.Sprintf("% X", character), " ", "=")
	})
}

// ParseSubject parses a name such as "CN=meter,O=Acme" or "/CN=meter/O=Acme", and keeps its order. expand, if set, changes each value afterwards,
// so that its result cannot add attributes. It gets the key in capitals.
func ParseSubject(text string, expand func(key, value string) string) (name pkix.Name, err error) {
	parts := subjectPart().FindAllStringSubmatchIndex(text, -1)
	if len(parts) == 0 || parts[0][0] != 0 {
		return name, errors.New(`write a subject as in "CN=meter,O=Acme"`)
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
			return name, fmt.Errorf("a subject can have CN, O, OU, C, ST, L and serialNumber, but not %.20q", key)
		}
		if value == "" || !utf8.ValidString(value) || utf8.RuneCountInString(value) > attribute.longest || strings.ContainsFunc(value, unicode.IsControl) {
			return name, fmt.Errorf("the subject's %s must have 1 to %d characters on one line", key, attribute.longest)
		}
		// RFC 5280, appendix A, allows only a PrintableString for these two.
		if bad := notPrintable().FindString(value); bad != "" && strings.EqualFold(key, "serialNumber") {
			return name, fmt.Errorf("the subject's serialNumber %q has %q, but can only have A-Z, a-z, 0-9, spaces and '()+,-./:=?; use CN or OU for it", value, bad)
		} else if strings.EqualFold(key, "C") && (bad != "" || len(value) != 2) {
			return name, errors.New("the subject's C must be a country's code of two letters")
		}
		name.ExtraNames = append(name.ExtraNames, pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{2, 5, 4, attribute.id}, Value: value})
	}
	return name, nil
}

// WithUTF8Strings returns a parsed subject as OpenSSL would encode it. "openssl ca" compares the encodings of a request and of its root,
// and Go writes a PrintableString where it can. RFC 5280, section 4.1.2.6, permits both.
func WithUTF8Strings(name pkix.Name) pkix.Name {
	name.ExtraNames = slices.Clone(name.ExtraNames)
	for i, attribute := range name.ExtraNames {
		id := attribute.Type[len(attribute.Type)-1]
		mustBePrintable := id == subjectAttributes["C"].id || id == subjectAttributes["SERIALNUMBER"].id
		if text, isText := attribute.Value.(string); isText && !mustBePrintable {
			name.ExtraNames[i].Value = asn1.RawValue{Tag: asn1.TagUTF8String, Bytes: []byte(text)}
		}
	}
	return name
}

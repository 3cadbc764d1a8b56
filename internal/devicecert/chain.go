// Package devicecert parses the subjects of devices' certificates, and checks such certificates against a chain as their verifiers will.
// Nodes use it when they issue one, and commands use it to learn beforehand whether a CA can.
package devicecert

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Chain is a CA's certificate, followed by those above it up to the root.
type Chain []*x509.Certificate

// FirstToEnd returns the certificate that expires first. From then on, verifiers refuse all certificates below it (RFC 5280, section 6.1.3).
func (chain Chain) FirstToEnd() *x509.Certificate {
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

var nameConstraintsID = asn1.ObjectIdentifier{2, 5, 29, 30}

// Verify validates the path from a new certificate to the root (RFC 5280, section 6), for each of the certificate's purposes.
// It returns [ErrCommonName] only if nothing else is wrong.
func (chain Chain) Verify(der []byte, now time.Time) error {
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return err
	}
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now}
	for i, link := range chain {
		if err := checkSubjects(link, append(Chain{leaf}, chain[:i]...)); err != nil {
			return err
		}
		if err := checkExtensions(link); err != nil {
			return err
		}
		known := *link
		known.UnhandledCriticalExtensions = nil
		if i == len(chain)-1 {
			options.Roots.AddCert(&known)
		} else {
			options.Intermediates.AddCert(&known)
		}
	}
	usages := leaf.ExtKeyUsage // with several, Verify would be satisfied by one
	if len(usages) > 1 && !slices.ContainsFunc(chain, limitsPurposes) {
		usages = usages[:1] // each would verify the same signatures again
	}
	for _, usage := range usages {
		options.KeyUsages = []x509.ExtKeyUsage{usage}
		if _, err := leaf.Verify(options); err != nil {
			return fmt.Errorf("for %s: %w", usage, err)
		}
	}
	return chain.checkCommonNames(leaf)
}

func limitsPurposes(link *x509.Certificate) bool {
	return len(link.ExtKeyUsage)+len(link.UnknownExtKeyUsage) > 0
}

// checkExtensions refuses an unknown critical extension. Package x509 counts name constraints as one if they have a form of name that it does
// not know. Of those forms, a device's certificate has only the subject.
func checkExtensions(link *x509.Certificate) error {
	for _, id := range link.UnhandledCriticalExtensions {
		if !id.Equal(nameConstraintsID) {
			return fmt.Errorf("%q has the unknown critical extension %s", link.Subject, id)
		}
	}
	return nil
}

// checkSubjects applies an issuer's constraints on directory names (RFC 5280, section 4.2.1.10), which package x509 ignores.
func checkSubjects(issuer *x509.Certificate, below []*x509.Certificate) error {
	at := slices.IndexFunc(issuer.Extensions, func(e pkix.Extension) bool { return e.Id.Equal(nameConstraintsID) })
	if at < 0 {
		return nil
	}
	type subtree struct{ Base asn1.RawValue }
	var constraints struct {
		Permitted []subtree `asn1:"optional,tag:0"`
		Excluded  []subtree `asn1:"optional,tag:1"`
	}
	if _, err := asn1.Unmarshal(issuer.Extensions[at].Value, &constraints); err != nil {
		return fmt.Errorf("the name constraints of %q: %w", issuer.Subject, err)
	}
	const directoryName = 4
	permitted := slices.DeleteFunc(constraints.Permitted, func(s subtree) bool { return s.Base.Tag != directoryName })
	for _, certificate := range below {
		subject := foldName(certificate.RawSubject)
		contains := func(s subtree) bool {
			base := foldName(s.Base.Bytes)
			return s.Base.Tag == directoryName && len(base) <= len(subject) && slices.Equal(base, subject[:len(base)])
		}
		if len(permitted) > 0 && !slices.ContainsFunc(permitted, contains) {
			return fmt.Errorf("%q permits only subjects that begin like %q, in this order, and not %q",
				issuer.Subject, strings.Join(foldName(permitted[0].Base.Bytes), ","), strings.Join(subject, ","))
		}
		if slices.ContainsFunc(constraints.Excluded, contains) {
			return fmt.Errorf("%q excludes the subject %q", issuer.Subject, strings.Join(subject, ","))
		}
	}
	return nil
}

// foldName returns the parts of a name in DER, without differences in case and spacing (RFC 5280, section 7.1).
func foldName(der []byte) (parts []string) {
	var name pkix.RDNSequence
	if _, err := asn1.Unmarshal(der, &name); err != nil {
		return []string{"unreadable"}
	}
	for _, part := range name {
		parts = append(parts, strings.Join(strings.Fields(strings.ToLower(pkix.RDNSequence{part}.String())), " "))
	}
	return parts
}

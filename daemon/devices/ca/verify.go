package ca

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/pki"
	"warder/daemon/core/problem"
	"warder/keystore/kv"
)

// ErrConstraint means that verifiers would refuse a certificate because of its issuers.
var ErrConstraint = problem.Public(problem.IllegalState, "the device CA's chain does not allow this certificate",
	problem.Hint("change the profile, or give the CA another certificate with: warder device ca install"))

// issuers is a CA's certificate, followed by those above it up to the root.
type issuers []*x509.Certificate

func (c CA) issuers() (issuers, error) {
	if _, err := c.Certificate(); err != nil {
		return nil, err
	}
	return x509.ParseCertificates(slices.Concat(c.Chain...))
}

// firstToEnd returns the certificate that expires first. From then on, verifiers refuse all certificates below it (RFC 5280, section 6.1.3).
func (chain issuers) firstToEnd() *x509.Certificate {
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

// NotAfter returns when the first certificate of the CA's chain expires. It is zero if the CA has no certificate yet.
func (c CA) NotAfter() time.Time { return firstEnd(c.Chain) }

// setValidity gives a certificate its lifetime, or what is left of the chain's.
func (chain issuers) setValidity(template *x509.Certificate, lifetime time.Duration, now time.Time) error {
	first := chain.firstToEnd()
	if now.After(first.NotAfter) {
		return fmt.Errorf("%w: %q has expired on %s", ErrNotValid, first.Subject, first.NotAfter.Format(time.DateOnly))
	}
	template.NotBefore, template.NotAfter = now.Add(-pki.Backdate), now.Add(min(lifetime, first.NotAfter.Sub(now)))
	return nil
}

var nameConstraintsID = asn1.ObjectIdentifier{2, 5, 29, 30}

// verify validates the path from a new certificate to the root (RFC 5280, section 6), for each of the certificate's purposes.
func (chain issuers) verify(der []byte, now time.Time) error {
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return err
	}
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now}
	for i, link := range chain {
		if err := checkSubjects(link, append(issuers{leaf}, chain[:i]...)); err != nil {
			return fmt.Errorf("%w: %w", ErrConstraint, err)
		}
		// Of the forms of names that package x509 does not know, a device's certificate has only the subject.
		known := *link
		known.UnhandledCriticalExtensions = slices.DeleteFunc(slices.Clone(link.UnhandledCriticalExtensions), nameConstraintsID.Equal)
		switch {
		case len(known.UnhandledCriticalExtensions) > 0:
			return fmt.Errorf("%w: %q has the unknown critical extension %s", ErrConstraint, link.Subject, known.UnhandledCriticalExtensions[0])
		case i == len(chain)-1:
			options.Roots.AddCert(&known)
		default:
			options.Intermediates.AddCert(&known)
		}
	}
	for _, usage := range leaf.ExtKeyUsage { // with several, Verify would be satisfied by one
		options.KeyUsages = []x509.ExtKeyUsage{usage}
		if _, err := leaf.Verify(options); err != nil {
			return fmt.Errorf("%w, for %s: %w", ErrConstraint, usage, err)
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

// Review returns warnings about the certificates that a CA would issue now: by one profile, or by all of its profiles if that name is zero.
func (s *Store) Review(ctx context.Context, namespace, name, only identity.Name) (warnings []string) {
	var chain issuers
	var profiles []Profile
	err := s.db.View(ctx, func(tx *kv.Tx) error {
		ca, err := Get(tx, namespace, name)
		if err == nil {
			profiles, err = ListProfiles(tx, namespace)
		}
		if err == nil {
			chain, err = ca.issuers()
		}
		return err
	})
	if err != nil { // the CA may wait for its certificate
		return nil
	}
	first := chain.firstToEnd()
	isShortened := only.IsZero() && first != chain[0]
	for _, p := range profiles {
		if p.CA != name || !only.IsZero() && p.Name != only {
			continue
		}
		isShortened = isShortened || first.NotAfter.Sub(s.clock()) < p.Lifetime
		if err := s.try(p, chain); err != nil {
			warnings = append(warnings, fmt.Sprintf("a device named x would get no certificate by the profile %s: %v", p.Name, err))
		}
	}
	if isShortened {
		warnings = append(warnings, fmt.Sprintf("the certificate of %q ends on %s, and devices' certificates are shortened to that: "+
			"install a longer chain, or move the profiles to a new CA", first.Subject, first.NotAfter.Format(time.DateOnly)))
	}
	return warnings
}

// try verifies an example of a profile's certificates. A new key signs it in place of the CA's, so that the example is valid nowhere else.
func (s *Store) try(p Profile, chain issuers) error {
	template, err := p.template(p.example(), s.trustDomain)
	if err != nil {
		return err
	}
	if err := chain.setValidity(template, p.Lifetime, s.clock()); err != nil {
		return err
	}
	public, private, _ := ed25519.GenerateKey(nil) // never fails
	own := *chain[0]
	own.PublicKey = public
	der, err := x509.CreateCertificate(rand.Reader, template, &own, public, private)
	if err != nil {
		return err
	}
	return append(issuers{&own}, chain[1:]...).verify(der, s.clock())
}

package ca

import (
	"context"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"net"
	"slices"
	"strings"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/devices/hostname"
	"warder/daemon/secrets/signingkey"
)

// IssueToServer is [Store.Issue] for a workload that has ordered DNS names, wildcards and IP addresses.
func (s *Store) IssueToServer(ctx context.Context, profile Profile, to identity.Principal, names []string, public crypto.PublicKey) (pki.Certificate, error) {
	profile.ordered = names
	return s.Issue(ctx, profile, Holder{Principal: to}, public)
}

// limitToServer leaves only the ordered names in a certificate, and only the purpose of a server. So it cannot pose as a device at a broker.
// Its common name is one of the DNS names or missing, because verifiers and ACME clients take it for one.
func limitToServer(template *x509.Certificate, names []string) {
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	var common string
	if at := slices.IndexFunc(names, func(name string) bool { return !hostname.IsIP(name) && len(name) <= MaxCommonName }); at >= 0 {
		common = names[at]
	}
	replaceNames(template, common, names)
}

// MaxCommonName is the greatest length of a common name (RFC 5280, appendix A).
const MaxCommonName = 64

// replaceNames leaves only these names in a certificate. The common name replaces that of the subject, which loses it if common is empty.
func replaceNames(template *x509.Certificate, common string, names []string) {
	template.URIs, template.DNSNames, template.IPAddresses = nil, nil, nil
	for _, name := range names {
		if address := net.ParseIP(name); address != nil {
			template.IPAddresses = append(template.IPAddresses, address)
		} else {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	var subject []pkix.AttributeTypeAndValue
	for _, attribute := range template.Subject.ExtraNames {
		if !attribute.Type.Equal(asn1.ObjectIdentifier{2, 5, 4, 3}) {
			subject = append(subject, attribute)
		} else if common != "" {
			subject = append(subject, pkix.AttributeTypeAndValue{Type: attribute.Type, Value: common})
		}
	}
	template.Subject.ExtraNames = subject
}

// checkACME returns an error if a profile cannot allow ACME.
func (p Profile) checkACME() error {
	switch {
	case !p.ACME:
		return nil
	case !p.Server:
		return fmt.Errorf("%w: a profile with acme needs server too", signingkey.ErrInput)
	case strings.Contains(p.Subject, "{id}") || strings.Contains(p.Subject, "{model}"):
		return fmt.Errorf("%w: the subject of a profile with acme cannot have {id} or {model}, because a workload has neither", signingkey.ErrInput)
	}
	return nil
}

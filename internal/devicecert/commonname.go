package devicecert

import (
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/internal/lazy"
)

// ErrCommonName means that OpenSSL would refuse a certificate, although RFC 5280 allows it.
var ErrCommonName = errors.New("without a DNS name in the certificate, OpenSSL takes its common name for one")

// hostLike matches the common names that OpenSSL takes for host names (cn2dnsid in crypto/x509/v3_ncons.c).
var hostLike = lazy.Regexp(`^\w([\w-]*\w)?(\.\w([\w-]*\w)?)+$`)

// checkCommonNames applies the constraints on DNS names to the common names of a certificate without a DNS name, as OpenSSL does.
func (chain Chain) checkCommonNames(leaf *x509.Certificate) error {
	for _, attribute := range leaf.Subject.Names {
		name, _ := attribute.Value.(string)
		if len(leaf.DNSNames) > 0 || !attribute.Type.Equal(asn1.ObjectIdentifier{2, 5, 4, 3}) || !hostLike().MatchString(name) {
			continue
		}
		contains := func(domain string) bool {
			host, domain := strings.ToLower(name), strings.ToLower(domain)
			return domain == "" || host == domain || strings.HasSuffix(host, "."+strings.TrimPrefix(domain, "."))
		}
		for _, link := range chain {
			if permitted := link.PermittedDNSDomains; len(permitted) > 0 && !slices.ContainsFunc(permitted, contains) {
				return fmt.Errorf("%w, and %q is not permitted by %q, which permits only %q", ErrCommonName, name, link.Subject, permitted)
			}
			if at := slices.IndexFunc(link.ExcludedDNSDomains, contains); at >= 0 {
				return fmt.Errorf("%w, and %q is in %q, which %q excludes", ErrCommonName, name, link.ExcludedDNSDomains[at], link.Subject)
			}
		}
	}
	return nil
}

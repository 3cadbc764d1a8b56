package devicecert

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
	"time"
)

// Profile is what a chain can forbid of a device profile.
type Profile struct {
	TrustDomain, Namespace, Subject string
	DNSNames                        []string
	IPAddresses                     []netip.Addr
	Server                          bool
}

// ParseAddresses parses the IP addresses of a profile.
func ParseAddresses(texts []string) (addresses []netip.Addr, _ error) {
	for _, text := range texts {
		address, err := netip.ParseAddr(text)
		if err != nil || address.Zone() != "" || address.Unmap().IsUnspecified() || address.IsMulticast() {
			return nil, fmt.Errorf("%q is not the IP address of one host, without a port, prefix or zone", text)
		}
		addresses = append(addresses, address.Unmap())
	}
	return addresses, nil
}

// ParseNetworks parses the networks that a profile allows for services. An address stands for itself.
func ParseNetworks(texts []string) (networks []netip.Prefix, _ error) {
	for _, text := range texts {
		if address, err := netip.ParseAddr(text); err == nil {
			text = fmt.Sprintf("%s/%d", address, address.BitLen())
		}
		network, err := netip.ParsePrefix(text)
		if err != nil || network != network.Masked() || network.Addr().Is4In6() {
			return nil, fmt.Errorf("%q is neither an IP address nor a network such as 10.0.0.0/8", text)
		}
		networks = append(networks, network)
	}
	return networks, nil
}

// Try verifies a profile's certificate for a device named x. A new key signs it in place of the CA's, so that it is valid nowhere else.
func (chain Chain) Try(p Profile, now time.Time) (err error) {
	values := strings.NewReplacer("{name}", "x", "{namespace}", p.Namespace, "{id}", "xx", "{model}", "xx")
	template := &x509.Certificate{
		URIs:      []*url.URL{{Scheme: "spiffe", Host: p.TrustDomain, Path: "/ns/" + p.Namespace + "/device/x"}},
		NotBefore: now, NotAfter: now.Add(time.Minute), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if template.Subject, err = ParseSubject(p.Subject, func(_, value string) string { return values.Replace(value) }); err != nil {
		return err
	}
	for _, pattern := range p.DNSNames {
		template.DNSNames = append(template.DNSNames, values.Replace(pattern))
	}
	for _, address := range p.IPAddresses {
		template.IPAddresses = append(template.IPAddresses, address.AsSlice())
	}
	if p.Server {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	public, private, _ := ed25519.GenerateKey(nil) // never fails
	own := *chain[0]
	own.PublicKey = public
	der, err := x509.CreateCertificate(rand.Reader, template, &own, public, private)
	if err != nil {
		return err
	}
	return append(Chain{&own}, chain[1:]...).Verify(der, now)
}

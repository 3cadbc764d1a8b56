package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"warder/daemon/core/authorization/registry"
	"warder/internal/pkcs10"
)

const (
	maxCSR     = 8 << 10 // bytes
	minRSABits = 2048    // CA/Browser Forum Baseline Requirements, section 6.1.5
	maxRSABits = 4096    // larger keys would only make requests slower
	// minRSAExponent is the smallest allowed public exponent (CA/Browser Forum Baseline Requirements, section 6.1.6).
	minRSAExponent = 1<<16 + 1
	// maxHosts is the maximum number of DNS names and IP addresses of one node.
	maxHosts = 16
)

// VerifyCSR returns the public key of a CSR, and the hash that the key will have in a certificate. The CSR's signature proves that the
// caller has the private key (RFC 2986, section 3).
func VerifyCSR(der []byte) (public crypto.PublicKey, hash registry.KeyHash, err error) {
	if len(der) > maxCSR {
		return nil, hash, fmt.Errorf("%w: the CSR is longer than %d bytes", ErrRequest, maxCSR)
	}
	request, err := pkcs10.Parse(der)
	if err != nil {
		return nil, hash, fmt.Errorf("%w: %w", ErrRequest, err)
	}
	if err := CheckKey(request.PublicKey); err != nil {
		return nil, hash, err
	}
	if err := request.CheckSignature(); err != nil {
		return nil, hash, fmt.Errorf("%w: the CSR's signature does not match its public key", ErrRequest)
	}
	spki, err := x509.MarshalPKIXPublicKey(request.PublicKey)
	if err != nil {
		return nil, hash, fmt.Errorf("%w: cannot encode the CSR's public key", ErrRequest)
	}
	return request.PublicKey, sha256.Sum256(spki), nil
}

// CheckKey returns an error unless the key is EC P-256 or P-384, Ed25519, or RSA with 2048 to 4096 bits.
func CheckKey(public crypto.PublicKey) error {
	switch key := public.(type) {
	case *ecdsa.PublicKey:
		if key.Curve == elliptic.P256() || key.Curve == elliptic.P384() {
			return nil
		}
	case ed25519.PublicKey:
		return nil
	case *rsa.PublicKey:
		bits := key.N.BitLen()
		if bits >= minRSABits && bits <= maxRSABits && key.E >= minRSAExponent && key.E%2 == 1 {
			return nil
		}
	}
	return fmt.Errorf("%w: the key must be EC P-256 or P-384, Ed25519, or RSA with %d to %d bits and an exponent of at least %d",
		ErrRequest, minRSABits, maxRSABits, minRSAExponent)
}

// splitHosts separates DNS names from IP addresses. It refuses wildcards.
func splitHosts(hosts []string) (names []string, addresses []net.IP, err error) {
	if len(hosts) > maxHosts {
		return nil, nil, fmt.Errorf("%w: a node can have at most %d names and addresses", ErrRequest, maxHosts)
	}
	for _, host := range hosts {
		if address, err := netip.ParseAddr(host); err == nil && address.Zone() == "" && !address.IsUnspecified() {
			addresses = append(addresses, address.AsSlice())
		} else if IsHostName(host) {
			names = append(names, host)
		} else {
			return nil, nil, fmt.Errorf("%w: %q is neither an IP address of a node nor a DNS name in lower case", ErrRequest, host)
		}
	}
	return names, addresses, nil
}

// NodeHosts returns the sorted hosts of addresses in the form host:port. It leaves out those that a node's certificate cannot contain.
func NodeHosts(addresses []string) (hosts []string) {
	for _, address := range addresses {
		host, _, _ := net.SplitHostPort(strings.ToLower(address))
		if ip := net.ParseIP(host); ip != nil {
			host = ip.String()
		}
		if _, _, err := splitHosts([]string{host}); err == nil && len(hosts) < maxHosts && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// IsHostName reports whether the text is a DNS name in lower case (RFC 1123, section 2.1).
func IsHostName(text string) bool {
	labels := strings.Split(text, ".")
	for _, label := range labels {
		invalid := strings.IndexFunc(label, func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' })
		if label == "" || len(label) > 63 || invalid >= 0 || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
	}
	last := labels[len(labels)-1]
	return len(text) <= 253 && strings.Trim(last, "0123456789") != "" // a last label of digits is probably a mistyped IP address
}

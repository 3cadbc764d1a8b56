package botproxy

import (
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/cli/internal/certfile"
	"warder/internal/durable"
)

// The agent's CA certificate is valid for authorityLife, and is replaced when less than authorityRest is left. It must outlast the
// installation: bots read it only when they start, and some keep a copy, so a new CA would stop their trading.
const (
	authorityLife = 100 * 365 * 24 * time.Hour
	authorityRest = 365 * 24 * time.Hour
)

// issuer issues the agent's server certificates. Each names only one host: a CA's name constraints apply to all names of a certificate,
// so a bot with an earlier CA file would reject one that also names a new host.
type issuer struct {
	authority tls.Certificate
	key       crypto.Signer // of all server certificates; it exists only in memory
	publicKey []byte        // of key, as in [x509.Certificate.RawSubjectPublicKeyInfo]

	mu     sync.Mutex
	issued map[string]*tls.Certificate // by host; guarded by mu
}

// newIssuer returns an issuer whose CA covers hosts.
func (s *store) newIssuer(hosts []string) (*issuer, error) {
	key, _, err := certfile.NewKey()
	if err != nil {
		return nil, err
	}
	i := &issuer{key: key, issued: map[string]*tls.Certificate{}}
	if i.publicKey, err = x509.MarshalPKIXPublicKey(key.Public()); err != nil {
		return nil, err
	}
	err = s.withLock(func() (err error) {
		i.authority, err = s.loadOrCreateCA(hosts)
		return err
	})
	return i, err
}

// certificate returns the server certificate for host. It keeps each one, so callers must pass only hosts that the agent serves.
func (i *issuer) certificate(host string) (*tls.Certificate, error) {
	host = strings.ToLower(host)
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.issued[host] == nil {
		template := &x509.Certificate{
			Subject: pkix.Name{CommonName: "Warder agent"}, DNSNames: []string{host},
			NotBefore: i.authority.Leaf.NotBefore, NotAfter: i.authority.Leaf.NotAfter,
			KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		}
		der, err := x509.CreateCertificate(rand.Reader, template, i.authority.Leaf, i.key.Public(), i.authority.PrivateKey)
		if err != nil {
			return nil, err
		}
		i.issued[host] = &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: i.key}
	}
	return i.issued[host], nil
}

// loadOrCreateCA returns the agent's CA. It creates a new CA if the stored one is missing, expires soon, or does not match its key file,
// as can happen after a crash. A CA that only lacks hosts gets a new certificate for the same key and name, so that bots with the earlier
// certificate still trust the agent for the earlier hosts.
func (s *store) loadOrCreateCA(hosts []string) (tls.Certificate, error) {
	stored, err := tls.LoadX509KeyPair(s.path(authorityFile), s.path(keyFile))
	isUsable := err == nil && time.Until(stored.Leaf.NotAfter) > authorityRest
	if isUsable && containsAll(stored.Leaf.PermittedDNSDomains, hosts) {
		return stored, nil
	}
	if err == nil { // agents that share the directory can have different FIX hosts, and must not remove each other's
		hosts = slices.Compact(slices.Sorted(slices.Values(slices.Concat(hosts, stored.Leaf.PermittedDNSDomains))))
	}
	template := authorityTemplate(hosts)
	if isUsable {
		template.RawSubject, template.SubjectKeyId = stored.Leaf.RawSubject, stored.Leaf.SubjectKeyId // clients find a CA by these
		template.NotBefore, template.NotAfter = stored.Leaf.NotBefore, stored.Leaf.NotAfter
		return s.writeCA(template, stored.Leaf.PublicKey, stored.PrivateKey)
	}
	key, keyPEM, err := certfile.NewKey()
	if err != nil {
		return tls.Certificate{}, err
	}
	if err := durable.WriteFile(s.path(keyFile), keyPEM, 0o600); err != nil {
		return tls.Certificate{}, err
	}
	return s.writeCA(template, key.Public(), key)
}

// authorityTemplate describes a new CA for hosts. It has no serial number, so CreateCertificate chooses a random one.
func authorityTemplate(hosts []string) *x509.Certificate {
	everyIPv4, everyIPv6 := &net.IPNet{IP: make(net.IP, 4), Mask: make(net.IPMask, 4)}, &net.IPNet{IP: make(net.IP, 16), Mask: make(net.IPMask, 16)}
	name, _ := os.Hostname() // only helps people to recognise the CA
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: "Warder agent on " + name}, IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(authorityLife), KeyUsage: x509.KeyUsageCertSign,
		// Name constraints limit the CA to the brokers' hosts, even if its key is stolen (RFC 5280, section 4.2.1.10).
		PermittedDNSDomainsCritical: true, PermittedDNSDomains: hosts, ExcludedIPRanges: []*net.IPNet{everyIPv4, everyIPv6},
	}
}

// writeCA signs the CA's certificate, and stores it.
func (s *store) writeCA(template *x509.Certificate, public crypto.PublicKey, private crypto.PrivateKey) (tls.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := x509.ParseCertificate(der) // first, because an unreadable file would make the next start replace the key
	if err != nil {
		return tls.Certificate{}, err
	}
	err = durable.WriteFile(s.path(authorityFile), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o644)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private, Leaf: leaf}, err
}

func containsAll(have, want []string) bool {
	return !slices.ContainsFunc(want, func(one string) bool { return !slices.Contains(have, one) })
}

// systemBundles are the files in which Linux distributions keep the system's CA certificates.
var systemBundles = []string{
	"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
}

// writeCABundle writes a file with the CA certificates of the system and of the agent, for programs that trust only one file. If first is
// not empty, it names the file with the system's certificates. found is false if the system has none.
func (s *store) writeCABundle(first string) (found bool, err error) {
	err = s.withLock(func() error {
		bundle, err := os.ReadFile(s.path(authorityFile))
		if err != nil {
			return err
		}
		for _, path := range append([]string{first}, systemBundles...) {
			if path == "" || path == s.path(bundleFile) {
				continue
			}
			if system, err := os.ReadFile(path); err == nil { //nolint:gosec // a fixed path, or the user's own
				bundle, found = slices.Concat(bundle, []byte("\n"), system), true
				break
			}
		}
		return durable.WriteFile(s.path(bundleFile), bundle, 0o644)
	})
	return found, err
}

package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math/big"
	"net/url"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
)

// Validity periods of certificates.
const (
	RootTTL    = 10 * 365 * 24 * time.Hour // for the CA's own certificate
	NodeTTL    = 365 * 24 * time.Hour
	DefaultTTL = 30 * 24 * time.Hour // for operators, workloads and devices
	MaxTTL     = 366 * 24 * time.Hour
	MinTTL     = time.Minute
	// Backdate is the time by which NotBefore is earlier than the time of issue. Machines whose clocks are slow accept the
	// certificate.
	Backdate = time.Minute
)

var (
	// ErrRequest means that the CA refuses to issue the requested certificate.
	ErrRequest = problem.Public(problem.InvalidArgument, "invalid certificate request")
	// ErrAuthority means that the CA's own certificate has expired or is not valid yet.
	ErrAuthority = problem.Public(problem.IllegalState, "the cluster's certificate authority cannot issue certificates")
)

// hsmExtensionID identifies the extension of a node's certificate that contains the SHA-256 of the node's HSM key
// (SubjectPublicKeyInfo) as an OCTET STRING. The identifier is derived from a UUID (ITU-T X.667).
func hsmExtensionID() asn1.ObjectIdentifier {
	return asn1.ObjectIdentifier{2, 25, 1978365042, 1, 1}
}

// CA is a root certificate with its private key.
type CA struct {
	certificate *x509.Certificate
	key         crypto.Signer
	trustDomain string
	generation  uint64   // how many CAs the cluster had before this one
	cross       [][]byte // cross-certificates in DER that lead from this CA to earlier ones, the newest first
}

// NewCA creates a P-256 root CA for a trust domain. Name constraints limit it to that domain's URIs (RFC 5280, section 4.2.1.10).
func NewCA(trustDomain, cluster string, now time.Time) (*CA, error) {
	if err := identity.CheckTrustDomain(trustDomain); err != nil {
		return nil, err
	}
	return newRoot(trustDomain, pkix.Name{CommonName: "Warder CA " + cluster}, now.Add(-Backdate), now.Add(RootTTL))
}

// newRoot creates a key and a self-signed certificate. It has no path length, to leave room for the cross-certificates of its successors.
// Its name constraints are not marked as critical, because mbed TLS would refuse the certificate. Go and OpenSSL enforce them anyway.
func newRoot(trustDomain string, subject pkix.Name, notBefore, notAfter time.Time) (*CA, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate the CA's key: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber: newSerial(), Subject: subject,
		NotBefore: notBefore, NotAfter: notAfter, IsCA: true, BasicConstraintsValid: true, MaxPathLen: -1,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, PermittedURIDomains: []string{trustDomain},
		URIs: []*url.URL{{Scheme: "spiffe", Host: trustDomain}},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("create the CA's certificate: %w", err)
	}
	return parseCA(der, key, trustDomain)
}

func parseCA(der []byte, key crypto.Signer, trustDomain string) (*CA, error) {
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("parse the CA's certificate: %w", err)
	}
	return &CA{certificate: certificate, key: key, trustDomain: trustDomain}, nil
}

// PEM returns the CA's certificate.
func (c *CA) PEM() []byte { return EncodePEM(c.certificate.Raw) }

// EncodePEM converts certificates from DER.
func EncodePEM(certificates ...[]byte) (text []byte) {
	for _, der := range certificates {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return text
}

// Certificate is an issued certificate.
type Certificate struct {
	PEM       []byte   // the certificate, followed by the CA's cross-certificates
	Chain     [][]byte // the same in DER
	DER       []byte
	Issued    time.Time // a minute after NotBefore
	NotBefore time.Time
	NotAfter  time.Time
	Serial    string // the serial number in hexadecimal
	SPIFFE    string // the subject's SPIFFE ID
	// Key is the SHA-256 of the public key (SubjectPublicKeyInfo).
	Key [sha256.Size]byte
	// PublicKey is the SubjectPublicKeyInfo in base64.
	PublicKey string
	// Authority is the generation of the CA that issued the certificate.
	Authority uint64
}

// Issue issues a certificate for client authentication to an operator, a workload or a device. csr is a PKCS #10 request in DER.
// ttl is shortened if the CA's certificate expires earlier. Use IssueNode for nodes.
func (c *CA) Issue(csr []byte, principal identity.Principal, ttl time.Duration, now time.Time, extensions ...pkix.Extension) (Certificate, error) {
	if principal.Kind == identity.Node || principal.Name.IsZero() || principal.Namespace.IsZero() {
		return Certificate{}, fmt.Errorf("%w: %q is not an operator, workload or device", ErrRequest, principal)
	}
	template := &x509.Certificate{
		URIs: []*url.URL{principal.SPIFFE(c.trustDomain)}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, ExtraExtensions: extensions,
	}
	return c.issue(csr, template, ttl, usualCrossCertificates, now)
}

// NodeURI returns the SPIFFE ID of a node.
func NodeURI(trustDomain, node string) *url.URL {
	return &url.URL{Scheme: "spiffe", Host: trustDomain, Path: "/node/" + node}
}

// IssueNode issues a certificate for server and client authentication to a node. hosts are the DNS names and IP addresses at
// which clients reach the node. The certificate also contains the fingerprint of the node's HSM key.
func (c *CA) IssueNode(csr []byte, node string, hosts []string, hsmFingerprint [32]byte, now time.Time) (Certificate, error) {
	if _, err := identity.ParseName(node); err != nil {
		return Certificate{}, fmt.Errorf("%w: node name: %w", ErrRequest, err)
	}
	value, err := asn1.Marshal(hsmFingerprint[:])
	if err != nil {
		return Certificate{}, fmt.Errorf("encode the HSM key's fingerprint: %w", err)
	}
	template := &x509.Certificate{
		URIs:            []*url.URL{NodeURI(c.trustDomain, node)},
		ExtKeyUsage:     []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
		ExtraExtensions: []pkix.Extension{{Id: hsmExtensionID(), Value: value}},
	}
	if template.DNSNames, template.IPAddresses, err = splitHosts(hosts); err != nil {
		return Certificate{}, err
	}
	return c.issue(csr, template, NodeTTL, maxCrossCertificates, now)
}

// issue completes the template and signs it. At most maxCross cross-certificates follow it.
func (c *CA) issue(csr []byte, template *x509.Certificate, ttl time.Duration, maxCross int, now time.Time) (Certificate, error) {
	public, keyHash, err := VerifyCSR(csr)
	if err != nil {
		return Certificate{}, err
	}
	if ttl < MinTTL || ttl > MaxTTL {
		return Certificate{}, fmt.Errorf("%w: the validity period must be between %s and %s", ErrRequest, MinTTL, MaxTTL)
	}
	if now.Before(c.certificate.NotBefore) || c.hasExpired(now) {
		return Certificate{}, fmt.Errorf("%w: the CA's own certificate is valid only from %s to %s; check this node's clock",
			ErrAuthority, c.certificate.NotBefore, c.certificate.NotAfter)
	}
	template.SubjectKeyId = keyHash[:20] // RFC 7093, section 2, method 4
	template.SerialNumber, template.BasicConstraintsValid = newSerial(), true
	template.NotBefore, template.NotAfter = now.Add(-Backdate), now.Add(ttl)
	if template.NotAfter.After(c.certificate.NotAfter) {
		template.NotAfter = c.certificate.NotAfter
	}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	der, err := x509.CreateCertificate(rand.Reader, template, c.certificate, public, c.key)
	if err != nil {
		return Certificate{}, fmt.Errorf("issue a certificate: %w", err)
	}
	issued, err := ParseIssued(append([][]byte{der}, c.cross[:min(len(c.cross), maxCross)]...))
	issued.Authority = c.generation
	return issued, err
}

// ParseIssued describes a certificate that this cluster has issued. chain has it in DER, followed by what its holder sends with it.
func ParseIssued(chain [][]byte) (Certificate, error) {
	issued, err := x509.ParseCertificate(chain[0])
	if err != nil {
		return Certificate{}, fmt.Errorf("parse an issued certificate: %w", err)
	}
	spiffe := "" // a server's certificate from ACME has none
	if len(issued.URIs) > 0 {
		spiffe = issued.URIs[0].String()
	}
	return Certificate{
		PEM: EncodePEM(chain...), Chain: chain, DER: chain[0], Issued: IssuedAt(issued), NotBefore: issued.NotBefore, NotAfter: issued.NotAfter,
		Serial: issued.SerialNumber.Text(16), SPIFFE: spiffe, Key: sha256.Sum256(issued.RawSubjectPublicKeyInfo),
		PublicKey: base64.StdEncoding.EncodeToString(issued.RawSubjectPublicKeyInfo),
	}, nil
}

// RegistryKey returns the certificate's key as the registry stores it.
func (c Certificate) RegistryKey() registry.Key {
	return registry.Key{Hash: c.Key, Issued: c.Issued, Ends: c.NotAfter, Authority: c.Authority, Public: c.PublicKey}
}

// HSMFingerprint returns the fingerprint of the node's HSM key that a node's certificate contains. ok is false if there is none.
func HSMFingerprint(certificate *x509.Certificate) (fingerprint [32]byte, ok bool) {
	for _, extension := range certificate.Extensions {
		if !extension.Id.Equal(hsmExtensionID()) {
			continue
		}
		var value []byte
		rest, err := asn1.Unmarshal(extension.Value, &value)
		if err != nil || len(rest) > 0 || len(value) != len(fingerprint) {
			return fingerprint, false
		}
		return [32]byte(value), true
	}
	return fingerprint, false
}

// IssuedAt returns the time at which this package issued the certificate, to the second.
func IssuedAt(certificate *x509.Certificate) time.Time { return certificate.NotBefore.Add(Backdate) }

// Lifetime returns the validity period of a certificate that this package issued. It begins at IssuedAt.
func Lifetime(certificate *x509.Certificate) time.Duration {
	return certificate.NotAfter.Sub(IssuedAt(certificate))
}

// newSerial returns a random, positive serial number (RFC 5280, section 4.1.2.2).
func newSerial() *big.Int {
	serial, _ := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)) // never returns an error: if it fails, crypto/rand ends the process
	return serial.Add(serial, big.NewInt(1))
}

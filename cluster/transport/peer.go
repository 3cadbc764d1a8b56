package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
)

// NodeID returns the trust domain and the node ID in a certificate. The certificate must have exactly one URI:
// spiffe://<trust domain>/node/<id>.
func NodeID(cert *x509.Certificate) (trustDomain, id string, err error) {
	if len(cert.URIs) != 1 {
		return "", "", fmt.Errorf("%w: the certificate has %d URIs, want 1", ErrPeer, len(cert.URIs))
	}
	uri := cert.URIs[0]
	id, found := strings.CutPrefix(uri.Path, "/node/")
	pathOnly := uri.Scheme == "spiffe" && uri.RawQuery == "" && uri.Fragment == "" && uri.User == nil && uri.Port() == "" && uri.RawPath == ""
	if !found || !pathOnly || !validDomain(uri.Host) || !ValidID(id) {
		return "", "", fmt.Errorf("%w: the certificate is for %q, which is not a node", ErrPeer, uri.Redacted())
	}
	return uri.Host, id, nil
}

// validDomain reports whether the text is a valid trust domain (SPIFFE-ID, section 2.1).
func validDomain(domain string) bool {
	return domain != "" && len(domain) <= 255 && strings.Trim(domain, "abcdefghijklmnopqrstuvwxyz0123456789.-_") == ""
}

// ValidID reports whether the text is a valid node ID: 1 to 63 characters of a-z and 0-9, with single dashes between them.
func ValidID(id string) bool {
	if id == "" || len(id) > 63 || id[0] == '-' || id[len(id)-1] == '-' || strings.Contains(id, "--") {
		return false
	}
	return strings.Trim(id, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}

// verifyPeer verifies the certificate of the other side of a TLS connection, and returns its node ID.
func (t *TLS) verifyPeer(state tls.ConnectionState, usage x509.ExtKeyUsage) (string, error) {
	if len(state.PeerCertificates) == 0 {
		return "", fmt.Errorf("%w: the other side has no certificate", ErrPeer)
	}
	if err := t.verifyChain(state.PeerCertificates, t.Roots(), usage); err != nil {
		return "", err
	}
	leaf := state.PeerCertificates[0]
	domain, id, err := NodeID(leaf)
	if err != nil {
		return "", err
	}
	if own, err := t.trustDomain(); err != nil || own != domain {
		return "", errors.Join(err, fmt.Errorf("%w: node %s belongs to the trust domain %q, not to %q", ErrPeer, id, domain, own))
	}
	if t.Admit != nil {
		if err := t.Admit(id, leaf); err != nil {
			return "", errors.Join(ErrPeer, err)
		}
	}
	return id, nil
}

// verifyChain checks that a node's certificate leads to one of the roots, or that its key is pinned for that node.
func (t *TLS) verifyChain(chain []*x509.Certificate, roots *x509.CertPool, usage x509.ExtKeyUsage) error {
	if roots == nil { // with nil, Verify would trust the operating system's CAs
		return fmt.Errorf("%w: this node has no CA certificates yet", ErrPeer)
	}
	leaf, intermediates := chain[0], x509.NewCertPool()
	if _, id, err := NodeID(leaf); err == nil && t.Pinned != nil && t.Pinned(id, leaf) {
		return nil
	}
	for _, cert := range chain[1:] {
		intermediates.AddCert(cert)
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: intermediates, CurrentTime: t.Clock(), KeyUsages: []x509.ExtKeyUsage{usage}}
	if _, err := leaf.Verify(options); err != nil {
		return errors.Join(ErrPeer, err)
	}
	return nil
}

// trustDomain returns the trust domain in this node's own certificate.
func (t *TLS) trustDomain() (string, error) {
	own := t.Certificate()
	if own == nil || len(own.Certificate) == 0 {
		return "", errors.New("this node has no certificate")
	}
	leaf := own.Leaf
	if leaf == nil {
		parsed, err := x509.ParseCertificate(own.Certificate[0])
		if err != nil {
			return "", err
		}
		leaf = parsed
	}
	domain, _, err := NodeID(leaf)
	return domain, err
}

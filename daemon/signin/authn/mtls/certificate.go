package mtls

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"warder/api/sessioncert"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/signin/session"
)

// maxChain is how many certificates a client may send.
const maxChain = 4

// verifiedCertificate is a client certificate whose chain was verified.
type verifiedCertificate struct {
	principal     identity.Principal
	leaf          *x509.Certificate
	intermediates *x509.CertPool
	hash          [sha256.Size]byte // of the DER encoding (RFC 8705, section 3.1)
	key           registry.KeyHash
	roots         atomic.Pointer[x509.CertPool] // the CA certificates with which the chain was last verified
	deviceIssuer  DeviceIssuer                  // nil unless a device CA has issued the certificate

	session  *sessioncert.Info // nil for an ordinary certificate
	cache    session.Cache
	caughtUp atomic.Bool // the node has caught up with the cluster since the handshake
}

// verify checks the certificates of a handshake: a leaf for client authentication from one of the cluster's authorities, with one
// URI that names a principal of the trust domain (X.509-SVID, sections 2 to 5).
func (a *Authenticator) verify(ctx context.Context, state tls.ConnectionState, now time.Time) (*verifiedCertificate, error) {
	chain := state.PeerCertificates
	if len(chain) == 0 {
		return nil, ErrNoCertificate
	}
	if len(chain) > maxChain {
		return nil, fmt.Errorf("%w: the client sent more than %d certificates", ErrMalformed, maxChain)
	}
	found := &verifiedCertificate{
		leaf: chain[0], intermediates: x509.NewCertPool(), hash: sha256.Sum256(chain[0].Raw), key: sha256.Sum256(chain[0].RawSubjectPublicKeyInfo),
	}
	for _, intermediate := range chain[1:] {
		found.intermediates.AddCert(intermediate)
	}
	if err := found.checkValidityPeriod(now); err != nil {
		return nil, err
	}
	if err := found.checkChain(a.cfg.Roots(), now); err != nil {
		return found, a.verifyDevice(ctx, found, err)
	}
	found.session = sessioncert.Read(found.leaf)
	var err error
	found.principal, err = principalOf(found.leaf, a.cfg.TrustDomain)
	return found, err
}

// verifyDevice checks a certificate that is not from the cluster's CA. It returns notOurs unless it is from a device CA.
func (a *Authenticator) verifyDevice(ctx context.Context, found *verifiedCertificate, notOurs error) error {
	device, err := principalOf(found.leaf, a.cfg.TrustDomain)
	if err != nil || device.Kind != identity.Device || a.cfg.Devices == nil {
		return notOurs
	}
	switch issued, revoked, err := a.cfg.Devices.Recognize(ctx, device, found.leaf); {
	case err != nil:
		return err
	case !issued:
		return notOurs
	case revoked:
		return ErrWrongKey
	}
	found.principal, found.deviceIssuer = device, a.cfg.Devices
	return nil
}

// checkValidityPeriod checks the validity period, which includes both ends (RFC 5280, section 4.1.2.5).
func (c *verifiedCertificate) checkValidityPeriod(now time.Time) error {
	if now.Before(c.leaf.NotBefore) {
		return ErrNotYetValid
	}
	if now.After(c.leaf.NotAfter) {
		return ErrExpired
	}
	return nil
}

// checkChain verifies the chain from the certificate to one of the roots (RFC 5280, section 6).
func (c *verifiedCertificate) checkChain(roots *x509.CertPool, now time.Time) error {
	if roots == nil { // x509 would use the system's roots
		return fmt.Errorf("%w: the node has no CA certificates", ErrUnknownAuthority)
	}
	_, err := c.leaf.Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: c.intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.IncompatibleUsage {
		return fmt.Errorf("%w: the certificate is not for client authentication", ErrMalformed)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnknownAuthority, err)
	}
	c.roots.Store(roots)
	return nil
}

// principalOf returns the principal that a certificate names (X.509-SVID, sections 2 and 4). It does not verify the certificate.
func principalOf(leaf *x509.Certificate, trustDomain string) (identity.Principal, error) {
	signs := leaf.KeyUsage&x509.KeyUsageDigitalSignature != 0 && leaf.KeyUsage&(x509.KeyUsageCertSign|x509.KeyUsageCRLSign) == 0
	if leaf.IsCA || !signs || !slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageClientAuth) {
		return identity.Principal{}, fmt.Errorf("%w: the certificate must be for client authentication, and not for signing certificates", ErrMalformed)
	}
	texts := subjectAltURIs(leaf)
	if len(texts) != 1 {
		return identity.Principal{}, fmt.Errorf("%w: the certificate has %d URIs instead of one", ErrMalformed, len(texts))
	}
	principal, err := identity.ParseSPIFFE(texts[0], trustDomain)
	if err != nil {
		return identity.Principal{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return principal, nil
}

// uriTag is the tag of a URI in a GeneralName (RFC 5280, section 4.2.1.6).
const uriTag = 6

// subjectAltURIs returns the URIs among a certificate's subject alternative names, exactly as they are encoded. The parsed URIs in
// x509.Certificate do not show every difference, such as a scheme in capitals.
func subjectAltURIs(leaf *x509.Certificate) (texts []string) {
	for _, extension := range leaf.Extensions {
		if !extension.Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 17}) { // id-ce-subjectAltName
			continue
		}
		var names []asn1.RawValue
		if rest, err := asn1.Unmarshal(extension.Value, &names); err != nil || len(rest) > 0 {
			return nil
		}
		for _, name := range names {
			if name.Class == asn1.ClassContextSpecific && name.Tag == uriTag {
				texts = append(texts, string(name.Bytes))
			}
		}
	}
	return texts
}

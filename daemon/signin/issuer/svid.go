package issuer

import (
	"bytes"
	"context"
	"crypto/x509"
	"path"
	"strconv"
	"strings"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"
)

// maxChain is the largest number of certificates in an X.509-SVID.
const maxChain = 5

// verifySVID checks an X.509-SVID (SPIFFE X.509-SVID, section 5), and returns its SPIFFE ID as the claim "sub",
// and the start of its validity as "nbf".
//
// An SVID is public, so the certificate request must be for the SVID's key.
// An attacker who replays the SVID and the request lacks that private key, and cannot use the certificate.
func (s *Store) verifySVID(ctx context.Context, issuer *Issuer, presented attempt) (claims, error) {
	chain, err := parseCertificates([]byte(presented.proof))
	if err != nil || len(chain) > maxChain {
		return nil, refusef("the proof is not 1 to %d certificates in PEM with supported keys", maxChain)
	}
	leaf := chain[0]
	options := x509.VerifyOptions{Intermediates: newCertPool(chain[1:]), CurrentTime: s.cfg.Clock(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	err = s.keys.verifyWith(ctx, issuer, func(keys []jose.JSONWebKey) error {
		options.Roots = x509.NewCertPool()
		for _, key := range keys {
			options.Roots.AddCert(key.Certificates[0])
		}
		if _, err := leaf.Verify(options); err != nil {
			return refusef("the SVID is outside its validity period, or the bundle's authorities have not issued it for a client")
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case len(leaf.URIs) != 1 || leaf.IsCA || leaf.KeyUsage&(x509.KeyUsageCertSign|x509.KeyUsageCRLSign) != 0:
		return nil, refusef("the certificate is not a leaf with exactly one SPIFFE ID")
	case !bytes.Equal(presented.csr.RawSubjectPublicKeyInfo, leaf.RawSubjectPublicKeyInfo) || presented.csr.CheckSignature() != nil:
		return nil, refusef("the SVID's key has not signed the certificate request")
	}
	id := leaf.URIs[0].String()
	return claims{"sub": id, "nbf": json.Number(strconv.FormatInt(leaf.NotBefore.Unix(), 10))}, checkSPIFFEID(id, issuer)
}

// checkSPIFFEID refuses an ID that is malformed or belongs to another trust domain (SPIFFE-ID, section 2.2).
func checkSPIFFEID(id string, issuer *Issuer) error {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_/"
	rest, ok := strings.CutPrefix(id, issuer.URL+"/")
	if !ok || rest == "" || strings.Trim(rest, allowed) != "" || path.Clean("/"+rest) != "/"+rest {
		return refusef("%q is not the SPIFFE ID of a workload in %s", id, issuer.URL)
	}
	return nil
}

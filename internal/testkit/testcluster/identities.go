package testcluster

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// NewKey generates a key and a certificate request for it (PKCS #10, DER).
func NewKey() (crypto.Signer, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	return key, csr, err
}

// ParseCertificate builds a tls.Certificate from a private key and a PEM-encoded certificate chain.
func ParseCertificate(key crypto.Signer, chain string) (*tls.Certificate, error) {
	certificate := &tls.Certificate{PrivateKey: key}
	for block, rest := pem.Decode([]byte(chain)); block != nil; block, rest = pem.Decode(rest) {
		certificate.Certificate = append(certificate.Certificate, block.Bytes)
	}
	if len(certificate.Certificate) == 0 {
		return nil, errors.New("the response contains no certificate")
	}
	return certificate, nil
}

// CreateWorkload registers a workload identity and returns its certificate, which is valid for a day.
func (c *Cluster) CreateWorkload(t testing.TB, namespace, name string, groups ...string) *tls.Certificate {
	t.Helper()
	key, csr, err := NewKey()
	if err != nil {
		t.Fatal(err)
	}
	created, err := c.Client.Identities.CreateIdentity(client.Linearizable(t.Context()), &warderv1.CreateIdentityRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: namespace, Name: name},
		Groups:    groups, Csr: csr, Ttl: durationpb.New(24 * time.Hour),
	})
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := ParseCertificate(key, created.GetCertificate().GetChainPem())
	if err != nil {
		t.Fatal(err)
	}
	return certificate
}

// IssueToken issues a token for the certificate's owner, which is valid for an hour.
func (c *Cluster) IssueToken(t testing.TB, certificate *tls.Certificate, grants ...*warderv1.Grant) *warderv1.IssueTokenResponse {
	t.Helper()
	owner := c.DialAs(t, certificate, c.Nodes...)
	token, err := owner.Tokens.IssueToken(client.Linearizable(t.Context()), &warderv1.IssueTokenRequest{Ttl: durationpb.New(time.Hour), Grants: grants})
	if err != nil {
		t.Fatal(err)
	}
	return token
}

// Grant builds a token permission that allows one action on one resource.
func Grant(action, resourceType, namespace, name string) *warderv1.Grant {
	return &warderv1.Grant{Actions: []string{action}, Resource: &warderv1.Resource{Type: resourceType, Namespace: namespace, Name: name}}
}

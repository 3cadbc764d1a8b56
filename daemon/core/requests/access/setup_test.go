package access_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"math/big"
	"net/netip"
	"net/url"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/signin/authn/bearer"
	"warder/daemon/signin/authn/mtls"
)

const permitAll = `permit (principal, action, resource);`

var credential = policy.Resource{Type: policy.Credential, Namespace: identity.MustName("default"), Name: identity.MustName("one")}

// reveal is an operation on the credential default/one.
func reveal() *access.Operation {
	return &access.Operation{
		Name: "test/Reveal", Callers: access.Registered, Action: policy.CredentialReveal, NeedsToken: true, Limit: ratelimit.Read,
		Resolve: func(context.Context, access.Caller, any) (access.Target, error) {
			return access.Target{Resource: credential}, nil
		},
	}
}

// internal is a reason function for tests that do not look at reasons.
func internal(error) string { return "internal" }

// visitor is a registered caller with a client certificate and a token for the credential default/one.
type visitor struct {
	*accesstest.Pipeline
	principal  identity.Principal
	connection *mtls.Connection
	tokenID    string
	header     string // the Authorization header with its token
}

func newVisitor(t *testing.T, kind identity.Kind, uses uint32) visitor {
	t.Helper()
	v := visitor{principal: identity.Principal{Kind: kind, Namespace: identity.MustName("default"), Name: identity.MustName("bot")}}
	leaf, root := newCertificate(t, v.principal)
	roots := x509.NewCertPool()
	roots.AddCert(root)
	v.connection = mtls.NewConnection(func() tls.ConnectionState { return tls.ConnectionState{PeerCertificates: []*x509.Certificate{leaf}} })
	v.Pipeline = accesstest.New(t, internal, func(identities *registry.Registry, tokens *token.Service) []access.Authenticator {
		certificates := mtls.New(mtls.Config{TrustDomain: "example.org", Roots: func() *x509.CertPool { return roots }, Registry: identities, Clock: time.Now})
		return []access.Authenticator{certificates, bearer.New(certificates, tokens)}
	})
	known, err := v.Registry.Create(t.Context(), v.principal, []identity.Name{identity.MustName("traders")}, registry.Key{Hash: sha256.Sum256(leaf.RawSubjectPublicKeyInfo), Ends: time.Now().Add(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	raw, claims, err := v.Tokens.Issue(token.Request{
		Subject: known, Certificate: sha256.Sum256(leaf.Raw), NotAfter: leaf.NotAfter, MaxUses: uses,
		Grants: []token.Grant{{Actions: []string{"credential.reveal"}, Resource: token.Resource{Type: "credential", Namespace: "default", Name: "one"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	v.tokenID, v.header = claims.ID, "Bearer "+raw
	return v
}

// newCertificate returns a client certificate and the certificate of the CA that issued it.
func newCertificate(t *testing.T, principal identity.Principal) (leaf, root *x509.Certificate) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ca := &x509.Certificate{
		SerialNumber: big.NewInt(1), IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	client := &x509.Certificate{
		SerialNumber: big.NewInt(2), KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		NotBefore: ca.NotBefore, NotAfter: ca.NotAfter, URIs: []*url.URL{principal.SPIFFE("example.org")},
	}
	var made [2]*x509.Certificate
	for i, template := range []*x509.Certificate{client, ca} {
		der, err := x509.CreateCertificate(rand.Reader, template, ca, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		if made[i], err = x509.ParseCertificate(der); err != nil {
			t.Fatal(err)
		}
	}
	return made[0], made[1]
}

// ask sends a request with the visitor's certificate and the given Authorization headers.
func (v visitor) ask(t *testing.T, operation *access.Operation, authorization ...string) (*access.Grant, error) {
	t.Helper()
	return v.Authorize(t.Context(), operation, &access.Request{
		ID: "one", Remote: netip.MustParseAddrPort("192.0.2.1:1"), Evidence: v.evidence(authorization...),
	})
}

// evidence returns nil if the visitor has no connection.
func (v visitor) evidence(authorization ...string) access.Evidence {
	if v.connection == nil {
		return nil
	}
	return bearer.NewEvidence(v.connection, authorization)
}

// expect fails the test if err is not the wanted error. A nil want means success.
func expect(t *testing.T, what string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) || want == nil && err != nil {
		t.Errorf("%s: %v; want %v", what, err, want)
	}
}

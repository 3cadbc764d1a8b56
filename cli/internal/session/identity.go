package session

import (
	"crypto/x509"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/sessioncert"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/output"
	"warder/cli/internal/settings"
)

func AddIdentityRows(t *output.Table, i *warderv1.Identity) {
	t.Row("principal", output.Principal(i.GetPrincipal()))
	t.Row("spiffe id", i.GetSpiffeId())
	t.Row("state", output.Enum(i.GetState()))
	t.Row("groups", strings.Join(i.GetGroups(), " "))
	if groups := i.GetLastMappedGroups(); len(groups) > 0 {
		t.Row("mapped groups", strings.Join(groups, " ")+", as last seen from the provider")
	}
	if issuer := i.GetCreatedByIssuer(); issuer != "" {
		t.Row("created by", "issuer "+issuer)
	}
	if i.GetProviderOnly() {
		t.Row("signs in", "only at the identity provider")
	}
	t.Row("epoch", i.GetEpoch())
	t.Rows("key", i.GetKeyFingerprints())
	t.Row("created", output.Time(i.GetCreatedAt()))
	t.Row("certificate expires", output.Time(i.GetCertificateNotAfter()))
}

// AddNewIdentityRows shows an identity that was just registered, with its certificate, which may be nil. dir is as in [AddCertificateRows].
func AddNewIdentityRows(t *output.Table, i *warderv1.Identity, certificate *warderv1.Certificate, dir string) {
	principal := output.Principal(i.GetPrincipal())
	t.Row("principal", principal)
	t.RowIfSet("groups", strings.Join(i.GetGroups(), " "))
	if certificate == nil {
		t.Row("certificate", "none; if it needs one, run: warder identity issue "+principal+" --out DIRECTORY")
		return
	}
	addValidityRows(t, certificate, dir)
}

// whoamiOutput is the output of "warder whoami".
type whoamiOutput struct {
	Context     string   `json:"context"`
	Endpoints   []string `json:"endpoints"`
	TrustDomain string   `json:"trustDomain,omitempty"`
	Namespace   string   `json:"namespace"`
	Principal   string   `json:"principal,omitempty"`
	ValidUntil  string   `json:"validUntil,omitempty"`
	Expired     bool     `json:"expired,omitempty"`

	SignIn *sessioncert.Info `json:"signIn,omitempty"`
}

// ShowIdentity prints a context with the identity in its certificate, which may be nil.
func (sess *Session) ShowIdentity(path string, s settings.Context, certificate *x509.Certificate) error {
	c := whoamiOutput{Context: path, Endpoints: s.Endpoints, TrustDomain: s.TrustDomain, Namespace: s.Namespace}
	if certificate != nil {
		c.Principal, c.ValidUntil = certfile.Principal(certificate), output.Time(timestamppb.New(certificate.NotAfter))
		c.Expired = time.Now().After(certificate.NotAfter)
		c.SignIn = sessioncert.Read(certificate)
	}
	return sess.Show(c, func(t *output.Table) {
		t.Row("principal", c.Principal)
		remedy := "ask an operator for a new certificate"
		if c.SignIn != nil {
			remedy = "sign in again"
			t.Row("signed in with", c.SignIn.Method)
			t.Row("issuer", c.SignIn.Issuer)
			t.Row("subject", c.SignIn.Subject)
		}
		if c.Expired {
			t.Row("valid until", c.ValidUntil+" (EXPIRED: "+remedy+")")
		} else {
			t.Row("valid until", c.ValidUntil)
		}
		t.Row("namespace", c.Namespace)
		t.Row("endpoints", strings.Join(c.Endpoints, " "))
		t.Row("trust domain", c.TrustDomain)
		t.Row("context", c.Context)
	})
}

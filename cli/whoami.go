package cli

import (
	"crypto/x509"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/sessioncert"
)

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

func (a *app) newWhoamiCmd() *cobra.Command {
	return &cobra.Command{
		Use:   "whoami",
		Short: "Show your identity and your cluster, as the context file has them",
		Long: `Show the context file in use, the nodes that it lists, and the identity in your certificate. The command calls no node, so it
works even if none answers. With --sign-in, it signs in and shows the identity that it gets.`,
		RunE: func(*cobra.Command, []string) error {
			s, err := a.settings()
			if err != nil {
				return err
			}
			path, _ := a.contextPath()
			var certificate *x509.Certificate
			if s.Certificate != "" || a.workload != nil {
				if certificate, err = a.ownCertificate(s); err != nil {
					return err
				}
			}
			return a.showIdentity(path, s, certificate)
		},
	}
}

// showIdentity prints a context with the identity in its certificate, which may be nil.
func (a *app) showIdentity(path string, s settings, certificate *x509.Certificate) error {
	c := whoamiOutput{Context: path, Endpoints: s.Endpoints, TrustDomain: s.TrustDomain, Namespace: s.Namespace}
	if certificate != nil {
		c.Principal, c.ValidUntil = principalOf(certificate), formatTime(timestamppb.New(certificate.NotAfter))
		c.Expired = time.Now().After(certificate.NotAfter)
		c.SignIn = sessioncert.Read(certificate)
	}
	return a.show(c, func(t *table) {
		t.row("principal", c.Principal)
		remedy := "ask an operator for a new certificate"
		if c.SignIn != nil {
			remedy = "sign in again"
			t.row("signed in with", c.SignIn.Method)
			t.row("issuer", c.SignIn.Issuer)
			t.row("subject", c.SignIn.Subject)
		}
		if c.Expired {
			t.row("valid until", c.ValidUntil+" (EXPIRED: "+remedy+")")
		} else {
			t.row("valid until", c.ValidUntil)
		}
		t.row("namespace", c.Namespace)
		t.row("endpoints", strings.Join(c.Endpoints, " "))
		t.row("trust domain", c.TrustDomain)
		t.row("context", c.Context)
	})
}

// principalOf returns the principal that a certificate names, as kind:namespace/name. It returns "" if the certificate has no
// SPIFFE ID with the path /ns/<namespace>/<kind>/<name>.
func principalOf(certificate *x509.Certificate) string {
	if len(certificate.URIs) != 1 {
		return ""
	}
	parts := strings.Split(certificate.URIs[0].Path, "/")
	if len(parts) != 5 || parts[1] != "ns" {
		return ""
	}
	return parts[3] + ":" + parts[2] + "/" + parts[4]
}

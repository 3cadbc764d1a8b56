package botproxy

import (
	"crypto/x509"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// TestBotTrustsTheAgentForDecades verifies the agent's certificates with a copy of the CA file from the first day.
func TestBotTrustsTheAgentForDecades(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const host = "api.broker.example"
		s, err := openStore(t.TempDir(), "bot")
		if err != nil {
			t.Fatal(err)
		}
		issue := func() *x509.Certificate {
			i, err := s.newIssuer([]string{host})
			if err != nil {
				t.Fatal(err)
			}
			issued, err := i.certificate(host)
			if err != nil {
				t.Fatal(err)
			}
			leaf, err := x509.ParseCertificate(issued.Certificate[0])
			if err != nil {
				t.Fatal(err)
			}
			return leaf
		}
		first, roots := issue(), x509.NewCertPool()
		if text, err := os.ReadFile(s.path(authorityFile)); err != nil || !roots.AppendCertsFromPEM(text) {
			t.Fatalf("the CA file has no certificate: %v", err)
		}
		time.Sleep(30 * 365 * 24 * time.Hour)
		for name, leaf := range map[string]*x509.Certificate{"an agent that still runs": first, "a restarted agent": issue()} {
			if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host}); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}

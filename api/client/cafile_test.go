package client_test

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"

	"warder/api/client"
	"warder/internal/testkit/memnet"
)

func TestCAFileIsReadForEachConnection(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, path := newAuthority(t), filepath.Join(t.TempDir(), "ca.pem")
		n := newNode(t, ca)
		c := dial(t, ca, func(c *client.Config) { c.CA, c.CAFile = nil, path }, n)
		if _, err := status(t, c); err == nil {
			t.Error("the node is trusted without a CA file")
		}
		for _, trusted := range []*authority{newAuthority(t), ca} {
			if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: trusted.cert.Raw}), 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := status(t, c); (err == nil) != (trusted == ca) {
				t.Errorf("the file has the node's CA: %t; got %v", trusted == ca, err)
			}
		}
		if _, err := status(t, dial(t, ca, func(c *client.Config) { c.CAFile, c.TrustDomain = path, "" }, n)); err == nil {
			t.Error("without a trust domain, the host name is not checked")
		}
	})
}

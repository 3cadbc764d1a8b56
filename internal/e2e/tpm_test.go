//go:build e2e

package e2e_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"warder/hsm/pkcs11"
	"warder/internal/testkit/softtpm"
	"warder/internal/testkit/testcluster"
)

// TestTPM runs two nodes on software TPMs. One creates the cluster, the other joins it. Both restart and rotate their keys.
func TestTPM(t *testing.T) {
	t.Parallel()
	tpms := map[string]*softtpm.TPM{}
	c := testcluster.New(t, testcluster.Options{
		Nodes: 2,
		Prepare: func(t testing.TB, _ int, n *testcluster.Node) {
			tpms[n.ID] = softtpm.Start(t)
			n.Env = append(tpms[n.ID].Env, "PIN=123456")
			err := pkcs11.CreateToken(t.Context(), pkcs11.Config{
				Module: tpms[n.ID].Module, Label: "tpm", Env: n.Env, Executable: []string{n.Program, "hsm-module"},
				PIN: func(context.Context) ([]byte, error) { return []byte("123456"), nil },
			})
			if err != nil {
				t.Fatal(err)
			}
		},
		Config: func(_ testing.TB, n *testcluster.Node) string {
			return fmt.Sprintf("hsm:\n  module: %s\n  label: tpm\n  pin: env:PIN\n  timeout: 1m\n", tpms[n.ID].Module)
		},
	})
	c.Env = append(c.Env, "VALUE=kept")
	c.Run(t, "credential", "put", "shop/db", "--profile", "static", "--field", "password=env:VALUE")
	for _, key := range []string{"root", "data", "root"} {
		c.Run(t, "operator", "rotate", key, "--yes", "--timeout", "3m")
	}
	c.Nodes[0].Stop()
	c.Nodes[1].Kill()
	tpms[c.Nodes[1].ID].Flush(t)
	c.Env = append(c.Env, c.Nodes[1].Env...)
	if out := c.Run(t, "hsm", "check", "--module", tpms["n2"].Module, "--label", "tpm", "--pin", "env:PIN"); !strings.Contains(out, "A node can use this token") {
		t.Errorf("hsm check: %s", out)
	}
	for _, n := range c.Nodes {
		n.Start(t)
	}
	for _, n := range c.Nodes {
		c.WaitReady(t, n)
		if got := c.Run(t, "credential", "show", "shop/db", "--reveal", "--field", "password", "--endpoint", n.Endpoint()); strings.TrimSpace(got) != "kept" {
			t.Errorf("node %s returns %q", n.ID, got)
		}
	}
}

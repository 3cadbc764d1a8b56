package testnode

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/cli"
	"warder/internal/testkit/memnet"
)

// RunCommand runs a warder command as an operator against the node. It returns the exit code and the output.
func (n *Node) RunCommand(t *testing.T, args ...string) (code int, printed string) {
	t.Helper()
	dir := t.TempDir()
	key, err := x509.MarshalPKCS8PrivateKey(n.Operator.Certificate.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	var chain []byte
	for _, der := range n.Operator.Certificate.Certificate {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	for name, text := range map[string][]byte{"ca": []byte(n.Authority), "certificate": chain, "key": PEMKey(key)} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	args = append(args, "--endpoint", "https://"+n.Config.API.Advertise, "--trust-domain", TrustDomain, "--timeout", Timeout.String(),
		"--ca", filepath.Join(dir, "ca"), "--certificate", filepath.Join(dir, "certificate"), "--key-file", filepath.Join(dir, "key"))
	var out bytes.Buffer
	passMoment(t)
	code = cli.Run(t.Context(), cli.Env{
		Args: args, Network: memnet.Of(t), Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" },
	})
	return code, out.String()
}

// WantOutput runs a command, and checks its exit code and that it prints each of the texts.
func (n *Node) WantOutput(t *testing.T, wantCode int, args []string, texts ...string) {
	t.Helper()
	code, printed := n.RunCommand(t, args...)
	t.Logf("warder %s\n%s", strings.Join(args, " "), printed)
	if code != wantCode {
		t.Errorf("the exit code is %d, want %d", code, wantCode)
	}
	for _, text := range texts {
		if !strings.Contains(printed, text) {
			t.Errorf("the output lacks %q", text)
		}
	}
}

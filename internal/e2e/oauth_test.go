//go:build e2e

package e2e_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"warder/internal/testkit/runbook"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testcluster"
)

// TestOAuthPage follows docs/reference/api.md with curl and openid-client. Then clients/oauth.mjs uses every endpoint with the page's identity.
func TestOAuthPage(t *testing.T) {
	t.Parallel()
	cluster, dir := testcluster.New(t, testcluster.Options{Nodes: 1}), t.TempDir()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	clients, err := filepath.Abs(clientsDir)
	check(err)
	check(errors.Join(
		os.Symlink(os.Getenv(testcluster.BinaryEnv), filepath.Join(dir, "warder")),
		os.Symlink(filepath.Join(clients, "node_modules"), filepath.Join(dir, "node_modules")),
	))
	run := func(command runbook.Command, args ...string) {
		t.Helper()
		shell := exec.CommandContext(t.Context(), "bash", append([]string{"-o", "pipefail", "-c", command.Text, "bash"}, args...)...)
		shell.Dir = dir
		shell.Env = []string{"HOME=" + dir, "PATH=" + dir + ":" + os.Getenv("PATH"), "NODE=" + cluster.Nodes[0].Endpoint(), "WARDER_CONTEXT=" + cluster.ContextFile()}
		output, err := shell.CombinedOutput()
		if _, matches := command.Match(string(output)); err != nil || !matches {
			t.Fatalf("%s: %v\n%s\nwant: %q", command.Text, err, output, command.Output)
		}
	}

	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "api.md"))
	check(err)
	_, part, _ := strings.Cut(string(page), "## OAuth clients")
	sections, err := runbook.Parse("# OAuth clients" + part)
	check(err)
	fileNames := map[string]string{"cedar": "web.cedar", "js": "client.mjs"}
	for _, section := range sections {
		for language, texts := range section.Files {
			check(os.WriteFile(filepath.Join(dir, fileNames[language]), []byte(texts[0]), 0o600))
		}
		for _, command := range section.Commands {
			run(command)
		}
	}

	kubernetes := stubissuer.New(t)
	run(runbook.Command{Text: `echo "$1" | warder issuer add shop/pods --preset kubernetes --identity workload:shop/web --keys-file - --url "$2" \
		--audience warder --require sub=system:serviceaccount:shop:web`}, kubernetes.JWKS(), kubernetes.URL)
	run(runbook.Command{Text: `NODE_EXTRA_CA_CERTS=web/ca.pem node "$1" $NODE web "$2"`},
		filepath.Join(clients, "oauth.mjs"), kubernetes.Token("warder", stubissuer.Kubernetes("shop", "web")))
}

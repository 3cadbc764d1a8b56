//go:build e2e

package workloads_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/runbook"
	"warder/internal/testkit/testcluster"
	"warder/internal/version"
)

// apiPage follows sections of docs/reference/api.md in an empty folder. A workload with its files in "web" may read shop/db.
type apiPage struct {
	t        *testing.T
	cluster  *testcluster.Cluster
	source   string // the repository
	dir      string
	sections []*runbook.Section
}

func newAPIPage(t *testing.T) *apiPage {
	source, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(source, "docs/reference/api.md"))
	if err != nil {
		t.Fatal(err)
	}
	sections, err := runbook.Parse(strings.ReplaceAll(string(text), "```sh", "```text")) // those blocks are not run
	if err != nil {
		t.Fatal(err)
	}
	c := testcluster.New(t, testcluster.Options{Nodes: 1})
	p := &apiPage{t: t, cluster: c, source: source, dir: t.TempDir(), sections: sections}
	c.Env = []string{"PASSWORD=example-password"}
	c.Run(t, "secret", "put", "shop/db", "--field", "password=env:PASSWORD")
	c.Run(t, "identity", "create", "workload:shop/web", "--out", filepath.Join(p.dir, "web"))
	c.Run(t, "secret", "allow", "shop/db", "workload:shop/web")
	return p
}

func (p *apiPage) section(title string) *runbook.Section {
	at := slices.IndexFunc(p.sections, func(s *runbook.Section) bool { return s.Title == title })
	if at < 0 || len(p.sections[at].Commands) == 0 {
		p.t.Fatalf("the page has no commands under %q", title)
	}
	return p.sections[at]
}

func (p *apiPage) write(name, text string) {
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// run runs the commands in one shell, after the script setUp. It compares the output of the last with the page.
func (p *apiPage) run(setUp string, commands ...runbook.Command) {
	p.t.Helper()
	script, last := setUp, commands[len(commands)-1]
	for _, command := range commands[:len(commands)-1] {
		script += "\n" + command.Text
	}
	shell := exec.CommandContext(p.t.Context(), "bash", "-ec", fmt.Sprintf("{\n%s\n} >&2\n%s", script, last.Text))
	var log strings.Builder
	shell.Dir, shell.Stderr = p.dir, &log
	shell.Env = append(os.Environ(), "NODE="+p.cluster.Nodes[0].Endpoint(), "SOURCE="+p.source, "SCRATCH="+p.t.TempDir())
	output, err := shell.Output()
	if _, matches := last.Match(string(output)); err != nil || !matches {
		p.t.Fatalf("%v\n%s\n%s\nwant: %q", err, &log, output, last.Output)
	}
}

// The page's URL leads to a local repository with the last commit. Go gets a module cache of its own, which has never seen that tag.
func TestGoClientFromAGitURL(t *testing.T) {
	t.Parallel()
	p := newAPIPage(t)
	depend, read := p.section("Depend on it"), p.section("Read a secret")
	p.write("main.go", strings.Replace(read.Files["go"][0], "dev.warder.internal", testcluster.TrustDomain, 1))
	setUp := `git init --quiet --bare "$SCRATCH/warder.git"
		git -C "$SOURCE" push --quiet "$SCRATCH/warder.git" HEAD:refs/heads/main HEAD:refs/tags/v` + version.Release + `
		export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$SCRATCH/.insteadOf" GIT_CONFIG_VALUE_0=https://git.example.com/infra/
		export GIT_ALLOW_PROTOCOL=https:file GOFLAGS="$GOFLAGS -modcacherw" CGO_ENABLED=0
		export GOPROXY="file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)" GOMODCACHE="$SCRATCH/modules"`
	p.run(setUp, slices.Concat(depend.Commands, read.Commands)...)
}

func TestClientFromTheOpenAPIDescription(t *testing.T) {
	t.Parallel()
	p := newAPIPage(t)
	generate := p.section("Generate a client")
	p.write("read.mjs", generate.Files["js"][0])
	p.run(`clients=$SOURCE/internal/e2e/clients/openapi
		cp "$SOURCE/api/openapi/warder.yaml" "$clients/package.json" . && ln -s "$clients/node_modules" .`, generate.Commands...)
}

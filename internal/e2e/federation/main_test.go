//go:build e2e

package federation_test

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m)) }

// patience only ends a test that hangs.
const patience = 3 * time.Minute

// scene runs scripts in a folder, as a cluster's operator. A proxy at which nothing listens keeps programs from other hosts.
type scene struct {
	*testcluster.Cluster
	t   *testing.T
	dir string
	env []string
}

func newScene(t *testing.T, nodes int) scene {
	c, dir, proxy := testcluster.New(t, testcluster.Options{Nodes: nodes}), t.TempDir(), "http://"+testcluster.FreeAddress(t)
	var endpoints []string
	for _, n := range c.Nodes {
		endpoints = append(endpoints, n.Endpoint())
	}
	return scene{c, t, dir, []string{
		"HOME=" + dir, "TMPDIR=" + dir, "PATH=" + filepath.Dir(os.Getenv(testcluster.BinaryEnv)) + ":" + os.Getenv("PATH"),
		"WARDER_CONTEXT=" + c.ContextFile(), "WARDER_ENDPOINT=" + strings.Join(endpoints, ","),
		"http_proxy=" + proxy, "https_proxy=" + proxy, "no_proxy=127.0.0.1", "AWS_EC2_METADATA_DISABLED=true",
	}}
}

func (s scene) with(env ...string) scene {
	s.env = slices.Concat(s.env, env)
	return s
}

func (s scene) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s scene) path(name string) string { return filepath.Join(s.dir, name) }

func (s scene) write(name, text string) { s.check(os.WriteFile(s.path(name), []byte(text), 0o600)) }

func (s scene) read(name string) string {
	text, _ := os.ReadFile(s.path(name))
	return string(text)
}

func (s scene) command(script string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env, cmd.WaitDelay = s.dir, s.env, time.Minute
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	return cmd
}

// run returns the output of a script that must succeed, and match the patterns.
func (s scene) run(script string, patterns ...string) string {
	s.t.Helper()
	out, err := s.command(script).CombinedOutput()
	if err != nil || slices.ContainsFunc(patterns, func(p string) bool { return !regexp.MustCompile(p).Match(out) }) {
		s.t.Fatalf("%s: %v; want %q:\n%s", script, err, patterns, out)
	}
	return strings.TrimSpace(string(out))
}

func (s scene) fails(script, pattern string) {
	s.t.Helper()
	s.run("! { "+script+"; }", pattern)
}

func (s scene) await(script string) {
	s.t.Helper()
	testcluster.Eventually(s.t, script, patience, func() error { return s.command("sleep 0.2; " + script).Run() })
}

// start runs a program until the test ends. Its output goes to the file NAME.log.
func (s scene) start(name, command string) {
	cmd := s.command("exec " + command + " >" + name + ".log 2>&1")
	s.check(cmd.Start())
	s.t.Cleanup(func() {
		cmd.Wait()
		s.t.Logf("%s:\n%s", name, s.read(name+".log"))
	})
}

// guideBlock returns the guide's first code block that contains a text.
func (s scene) guideBlock(text string) string {
	guide, err := os.ReadFile("../../../docs/guides/federation.md")
	s.check(err)
	for _, block := range regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(string(guide), -1) {
		if strings.Contains(block[1], text) {
			return block[1]
		}
	}
	s.t.Fatalf("the guide has no block with %q", text)
	return ""
}

// publishIssuer follows the guide, with a server of static files whose certificate is site.pem. It returns the issuer's URL.
func (s scene) publishIssuer() string {
	site := httptest.NewTLSServer(http.FileServer(http.Dir(s.path("site"))))
	s.t.Cleanup(site.Close)
	s.write("site.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: site.Certificate().Raw})))
	s.run(strings.ReplaceAll(s.guideBlock("--issuer-url"), "https://id.example.com", site.URL))
	s.write("cloud.cedar", s.guideBlock("token.federate"))
	s.run("warder policy put shop/cloud cloud.cedar")
	return site.URL + "/shop"
}

package pkcs11_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"warder/hsm/pkcs11"
)

// proxy is a SoftHSM token behind the module testdata/proxy.c. The file faults tells the module how to fail.
type proxy struct {
	config        pkcs11.Config
	faults, calls string
}

func newProxy(t testing.TB) *proxy {
	t.Helper()
	return newProxyFor(t, softToken(t))
}

func newProxyFor(t testing.TB, config pkcs11.Config) *proxy {
	t.Helper()
	dir := t.TempDir()
	p := &proxy{config: config, faults: filepath.Join(dir, "faults"), calls: filepath.Join(dir, "calls")}
	p.config.Module = filepath.Join(dir, proxyLibrary) // its own copy, because a test may remove it
	library, err := os.ReadFile(filepath.Join(librariesDir(t), proxyLibrary))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(p.config.Module, library, 0o600); err != nil {
		t.Fatal(err)
	}
	p.config.Env = append(config.Env, "PROXY_MODULE="+config.Module, "PROXY_FAULTS="+p.faults, "PROXY_CALLS="+p.calls)
	return p
}

// compile builds a shared library from a C file, with the PKCS#11 headers of github.com/miekg/pkcs11.
func compile(t testing.TB, out, source string, flags ...string) {
	t.Helper()
	headers, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/miekg/pkcs11").Output()
	if err != nil {
		t.Fatalf("finding the PKCS#11 headers: %v", err)
	}
	args := []string{"-shared", "-fPIC", "-I" + strings.TrimSpace(string(headers)), "-o", out, source, "-ldl"}
	run(t, "", program(t, "gcc", "gcc"), append(args, flags...)...)
}

// fail replaces the module's faults. Without arguments, the module works normally.
func (p *proxy) fail(t testing.TB, lines ...string) {
	t.Helper()
	// Replace the file in one step, because the module can read it at any time.
	next := p.faults + ".new"
	if err := os.WriteFile(next, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(next, p.faults); err != nil {
		t.Fatal(err)
	}
}

// count returns how often all child processes together have called the PKCS#11 function.
func (p *proxy) count(t testing.TB, function string) int {
	t.Helper()
	text, err := os.ReadFile(p.calls)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	n := 0
	for line := range strings.Lines(string(text)) {
		if strings.TrimSpace(line) == function {
			n++
		}
	}
	return n
}

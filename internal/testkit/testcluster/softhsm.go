package testcluster

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// SoftHSM gives each node its own SoftHSM 2 token. The nodes load it through a proxy module that can inject faults: see
// hsm/pkcs11/testdata/proxy.c. Use SoftHSM.Config as Options.Config.
type SoftHSM struct {
	module string // SoftHSM's PKCS#11 module
	loaded string // the module that the nodes load
	// Timeout is the setting hsm.timeout. It starts as one minute, because generating RSA keys is slow on a busy machine.
	Timeout time.Duration
	// LabelSuffix is added to the label of each token. A label has at most 32 bytes.
	LabelSuffix string
	// Imitate names a product whose traits the proxy module adds, such as "yubihsm". Each node is a user of its own at "cloudhsm".
	Imitate string

	sharedDir string // see ShareToken
}

// ShareToken gives all further nodes the same new token, and returns the variables with which other programs find it.
func (h *SoftHSM) ShareToken(t testing.TB) (env []string) {
	t.Helper()
	h.sharedDir = t.TempDir()
	tools := &Node{ID: "tools", Dir: t.TempDir()}
	h.configLines(t, tools)
	h.initToken(t, tools)
	return tools.Env
}

// The user PIN of every token, and a PIN that the tokens refuse.
const (
	pin      = "0001e2e-1234"
	WrongPIN = "0001e2e-4321"
)

// NewSoftHSM prepares SoftHSM for a test cluster, behind a PKCS#11 proxy that can inject faults.
func NewSoftHSM(t testing.TB) *SoftHSM {
	t.Helper()
	h := &SoftHSM{module: findSoftHSM(t), loaded: filepath.Join(t.TempDir(), "proxy.so"), Timeout: time.Minute}
	root, headers := moduleDir(t, "warder"), moduleDir(t, "github.com/miekg/pkcs11")
	mustRunCommand(t, nil, "gcc", "-shared", "-fPIC", "-O1", "-I"+headers, "-o", h.loaded, filepath.Join(root, "hsm", "pkcs11", "testdata", "proxy.c"), "-ldl")
	return h
}

// NewSoftHSMWithoutProxy gives the nodes SoftHSM tokens without the fault-injecting proxy module, which would distort measurements.
func NewSoftHSMWithoutProxy(t testing.TB) *SoftHSM {
	t.Helper()
	module := findSoftHSM(t)
	return &SoftHSM{module: module, loaded: module, Timeout: time.Minute}
}

func findSoftHSM(t testing.TB) string {
	t.Helper()
	for _, path := range []string{"/usr/lib/softhsm/libsofthsm2.so", "/usr/lib64/pkcs11/libsofthsm2.so", "/usr/local/lib/softhsm/libsofthsm2.so"} {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	t.Fatal("SoftHSM 2 is not installed; run: make deps")
	return ""
}

// moduleDir returns the folder with a Go module's source.
func moduleDir(t testing.TB, module string) string {
	t.Helper()
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", module).Output()
	if err != nil {
		t.Fatalf("find the source of module %s: %v", module, err)
	}
	return strings.TrimSpace(string(out))
}

func mustRunCommand(t testing.TB, env []string, name string, args ...string) {
	t.Helper()
	run := exec.Command(name, args...)
	run.Env = append(os.Environ(), env...)
	if out, err := run.CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}

// Config creates a node's token, and returns the configuration lines for it.
func (h *SoftHSM) Config(t testing.TB, n *Node) string {
	t.Helper()
	if h.sharedDir != "" {
		return h.configLines(t, n)
	}
	if err := os.Mkdir(h.TokenDir(n), 0o700); err != nil {
		t.Fatal(err)
	}
	lines := h.configLines(t, n)
	h.initToken(t, n)
	return lines
}

func (h *SoftHSM) initToken(t testing.TB, n *Node) {
	t.Helper()
	mustRunCommand(t, n.Env, "softhsm2-util", "--init-token", "--free", "--label", h.Label(n), "--so-pin", "e2e-so-1234", "--pin", pin)
}

// CopyToken copies a node's token for a copy of the node, and returns the configuration lines for it. See [Cluster.CopyNode].
func (h *SoftHSM) CopyToken(t testing.TB, original, duplicate *Node) string {
	t.Helper()
	mustRunCommand(t, nil, "cp", "-a", h.TokenDir(original), h.TokenDir(duplicate))
	return h.configLines(t, duplicate)
}

// configLines configures SoftHSM and the proxy for a node, and returns the configuration lines for its token.
func (h *SoftHSM) configLines(t testing.TB, n *Node) string {
	t.Helper()
	config := filepath.Join(n.Dir, "softhsm2.conf")
	text := fmt.Sprintf("directories.tokendir = %s\nobjectstore.backend = file\nlog.level = ERROR\n", h.TokenDir(n))
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	n.Env = append(n.Env, "SOFTHSM2_CONF="+config, "PROXY_MODULE="+h.module, "PROXY_FAULTS="+h.faultFile(n), "PROXY_CALLS="+h.callLogPath(n))
	n.Env = append(n.Env, "PROXY_IMITATE="+h.Imitate, "PROXY_USER="+n.ID)
	h.SetPIN(t, n, pin)
	return fmt.Sprintf("hsm:\n  module: %s\n  label: %q\n  pin: file:%s\n  timeout: %s\n", h.loaded, h.Label(n), filepath.Join(n.Dir, "pin"), h.Timeout)
}

// Label returns the label of a node's token.
func (h *SoftHSM) Label(n *Node) string {
	if h.sharedDir != "" {
		return "e2e-shared"
	}
	return "e2e-" + n.ID + h.LabelSuffix
}

// TokenDir returns the folder with a node's token.
func (h *SoftHSM) TokenDir(n *Node) string {
	return cmp.Or(h.sharedDir, filepath.Join(n.Dir, "tokens"))
}

func (h *SoftHSM) faultFile(n *Node) string   { return filepath.Join(n.Dir, "faults") }
func (h *SoftHSM) callLogPath(n *Node) string { return filepath.Join(n.Dir, "calls") }

// Module returns the path of the PKCS#11 module that the nodes load.
func (h *SoftHSM) Module() string { return h.loaded }

// SetPIN writes the file from which a node reads its PIN. An empty text restores the correct PIN.
func (h *SoftHSM) SetPIN(t testing.TB, n *Node, text string) {
	t.Helper()
	if text == "" {
		text = pin
	}
	if err := os.WriteFile(filepath.Join(n.Dir, "pin"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// InjectFaults sets the faults that a node's PKCS#11 proxy module injects. An empty list clears them.
func (h *SoftHSM) InjectFaults(t testing.TB, n *Node, faults ...string) {
	t.Helper()
	replaceFile(t, h.faultFile(n), strings.Join(faults, "\n")+"\n")
}

// replaceFile writes a file in one step, so that a process that reads it sees the old or the new text.
func replaceFile(t testing.TB, path, text string) {
	t.Helper()
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
}

// CallCount returns how often a node has called a function of its PKCS#11 module.
func (h *SoftHSM) CallCount(t testing.TB, n *Node, function string) int {
	t.Helper()
	text, err := os.ReadFile(h.callLogPath(n))
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	count := 0
	for line := range strings.Lines(string(text)) {
		if strings.TrimSpace(line) == function {
			count++
		}
	}
	return count
}

// KillModuleProcess kills the child process that has loaded a node's PKCS#11 module.
func (h *SoftHSM) KillModuleProcess(t testing.TB, n *Node) {
	t.Helper()
	mustRunCommand(t, nil, "pkill", "-KILL", "-P", fmt.Sprint(n.PID()), "-f", "hsm-module")
}

// ChangePIN gives the token of a stopped node a new PIN, and tells the node.
func (h *SoftHSM) ChangePIN(t testing.TB, n *Node, next string) {
	t.Helper()
	mustRunCommand(t, n.Env, "pkcs11-tool", "--module", h.module, "--token-label", h.Label(n), "--change-pin", "--pin", pin, "--new-pin", next)
	h.SetPIN(t, n, next)
}

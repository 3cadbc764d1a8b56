package pkcs11_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/hsm/pkcs11"
)

const (
	childVerb = "hsm-module"
	userPIN   = "0001password"
	label     = "warder test"
)

// TestMain lets this test binary also run as the child process and as a parent process.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == childVerb {
		os.Exit(pkcs11.ServeChild(context.Background()))
	}
	if len(os.Args) == 3 && os.Args[1] == parentVerb {
		os.Exit(runParent(os.Args[2]))
	}
	if len(os.Args) == 3 && os.Args[1] == otherProgramVerb {
		os.Exit(runOtherProgram(os.Args[2]))
	}
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	var err error
	if libraries.dir, err = os.MkdirTemp("", "pkcs11"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(libraries.dir)
	return m.Run()
}

// libraries are the proxy module and the fast RSA key generation. The first test that needs them compiles them.
var libraries struct {
	once     sync.Once
	dir      string // set and removed by runTests
	compiled bool
}

const (
	proxyLibrary   = "proxy.so"
	rsaKeysLibrary = "rsakeys.so"
)

// librariesDir returns the folder of the compiled libraries.
func librariesDir(t testing.TB) string {
	t.Helper()
	libraries.once.Do(func() {
		compile(t, filepath.Join(libraries.dir, proxyLibrary), "testdata/proxy.c")
		compile(t, filepath.Join(libraries.dir, rsaKeysLibrary), "testdata/rsakeys.c", "-l:libcrypto.so.3")
		libraries.compiled = true
	})
	if !libraries.compiled {
		t.Fatal("another test failed to compile the libraries")
	}
	return libraries.dir
}

// module returns the first of these libraries that exists. If there is none, the test fails and names the package to install.
func module(t testing.TB, apt string, paths ...string) string {
	t.Helper()
	for _, path := range paths {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	t.Fatalf("none of %v exists: run apt-get install %s", paths, apt)
	return ""
}

func program(t testing.TB, apt, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Fatalf("%s does not exist: run apt-get install %s", name, apt)
	}
	return path
}

func softHSM(t testing.TB) string {
	return module(t, "softhsm2", "/usr/lib/softhsm/libsofthsm2.so", "/usr/lib/x86_64-linux-gnu/softhsm/libsofthsm2.so", "/usr/lib/aarch64-linux-gnu/softhsm/libsofthsm2.so")
}

// knownPrimes returns the variables with which a process makes RSA keys from known primes. Generating them would take most of the tests' time.
func knownPrimes(t testing.TB) []string {
	t.Helper()
	primes, err := filepath.Abs("../hsmtest/testdata/primes.txt")
	if err != nil {
		t.Fatal(err)
	}
	dir := librariesDir(t)
	return []string{"LD_PRELOAD=" + filepath.Join(dir, rsaKeysLibrary), "RSA_PRIMES=" + primes, "RSA_COUNT=" + filepath.Join(dir, "rsakeys.count")}
}

// softToken initializes a SoftHSM token in a folder of its own.
func softToken(t testing.TB) pkcs11.Config {
	t.Helper()
	dir := t.TempDir()
	tokens, conf := filepath.Join(dir, "tokens"), filepath.Join(dir, "softhsm2.conf")
	if err := os.Mkdir(tokens, 0o700); err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("directories.tokendir = %s\nobjectstore.backend = file\nlog.level = ERROR\n", tokens)
	if err := os.WriteFile(conf, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c := pkcs11.Config{
		Module: softHSM(t), Label: label, PIN: pinOf(userPIN), Executable: []string{os.Args[0], childVerb}, Timeout: time.Hour,
		Env: append([]string{"SOFTHSM2_CONF=" + conf}, knownPrimes(t)...),
	}
	initToken(t, c.Env[0], label)
	return c
}

// tokensOf returns SoftHSM's folder for a configuration that softToken made.
func tokensOf(c pkcs11.Config) string {
	_, conf, _ := strings.Cut(c.Env[0], "=")
	return filepath.Join(filepath.Dir(conf), "tokens")
}

func initToken(t testing.TB, env, label string) {
	t.Helper()
	run(t, env, program(t, "softhsm2", "softhsm2-util"), "--init-token", "--free", "--label", label, "--so-pin", "12345678", "--pin", userPIN)
}

func run(t testing.TB, env, path string, args ...string) {
	t.Helper()
	cmd := exec.Command(path, args...)
	cmd.Env = append(os.Environ(), env)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", path, err, out)
	}
}

func pinOf(pin string) func(context.Context) ([]byte, error) {
	return func(context.Context) ([]byte, error) { return []byte(pin), nil }
}

func open(t testing.TB, c pkcs11.Config) hsm.Token {
	t.Helper()
	token, err := pkcs11.Open(t.Context(), c)
	if err != nil {
		t.Fatalf("opening: %v", err)
	}
	t.Cleanup(func() { _ = token.Close() })
	return token
}

// TestSoftHSMContract runs the contract suite on SoftHSM. The module is behind the proxy, which counts the logins.
func TestSoftHSMContract(t *testing.T) {
	t.Parallel()
	var first *proxy
	hsmtest.Run(t, func(t *testing.T) hsm.Token {
		p := newProxy(t)
		if first == nil {
			first = p
		}
		token := open(t, p.config)
		if i := token.Info(); !i.CustodyCapable || i.Software {
			t.Errorf("SoftHSM must support device keys: %+v", i)
		}
		return token
	})
	if n := first.count(t, "C_Login"); n != 1 {
		t.Errorf("the contract took %d logins, want 1", n)
	}
}

package pkcs11_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/hsm/pkcs11"
)

// networkToken is a SoftHSM token that p11-kit serves over a socket, like an HSM on the network.
type networkToken struct {
	config pkcs11.Config
	socket string
	env    []string
	server *exec.Cmd
}

func newNetworkToken(t testing.TB) *networkToken {
	t.Helper()
	local := softToken(t)
	dir, err := os.MkdirTemp("", "p11") // t.TempDir may be too long for the path of a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	r := &networkToken{socket: filepath.Join(dir, "s"), env: local.Env}
	r.config = local
	r.config.Module = module(t, "p11-kit-modules", "/usr/lib/x86_64-linux-gnu/pkcs11/p11-kit-client.so", "/usr/lib/aarch64-linux-gnu/pkcs11/p11-kit-client.so")
	r.config.Env = []string{"P11_KIT_SERVER_ADDRESS=unix:path=" + r.socket}
	r.start(t)
	t.Cleanup(func() { r.stop(t) })
	return r
}

// start starts the p11-kit server and waits until it accepts connections. The socket's file exists a moment earlier.
func (r *networkToken) start(t testing.TB) {
	t.Helper()
	// Run the server in a process group of its own, because it starts a process for each client, and stop must kill them all.
	r.server = exec.Command(program(t, "p11-kit", "p11-kit"), "server", "-f", "-n", r.socket, "--provider", softHSM(t), "pkcs11:")
	r.server.Env = append(os.Environ(), r.env...)
	r.server.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := r.server.Start(); err != nil {
		t.Fatal(err)
	}
	listening := regexp.MustCompile(` 00010000 .* ` + regexp.QuoteMeta(r.socket) + `\n`) // the flag __SO_ACCEPTCON
	eventually(t, "the p11-kit server listens", func() bool {
		sockets, err := os.ReadFile("/proc/net/unix")
		return err == nil && listening.Match(sockets)
	})
}

func (r *networkToken) stop(t testing.TB) {
	t.Helper()
	if r.server == nil {
		return
	}
	_ = syscall.Kill(-r.server.Process.Pid, syscall.SIGKILL)
	_ = r.server.Wait()
	r.server = nil
	_ = os.Remove(r.socket)
}

// eventually polls for a change in another process, which has no way to signal it. The deadline is long enough for a very
// busy machine.
func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !ok(); {
		if time.Now().After(deadline) {
			t.Fatalf("timeout: %s", what)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func TestP11KitContract(t *testing.T) {
	t.Parallel()
	hsmtest.Run(t, func(t *testing.T) hsm.Token {
		token := open(t, newNetworkToken(t).config)
		// p11-kit 0.24 does not support CKM_AES_KEY_WRAP_PAD over its socket.
		if i := token.Info(); i.CustodyCapable || !strings.Contains(i.Detail, "CKR_MECHANISM_INVALID") {
			t.Errorf("info: %+v", i)
		}
		return token
	})
}

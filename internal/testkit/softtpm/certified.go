package softtpm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// StartCertified starts a TPM with an endorsement certificate, and returns the path of its socket. The certificate's CA is created in the
// folder maker, as issuercert.pem.
func StartCertified(t testing.TB, maker string) (socket string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "tpm") // a socket needs a short path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	for name, text := range map[string]string{
		"setup.conf": fmt.Sprintf("create_certs_tool = /usr/bin/swtpm_localca\ncreate_certs_tool_config = %s/ca.conf\ncreate_certs_tool_options = /etc/swtpm-localca.options\n", dir),
		"ca.conf":    fmt.Sprintf("statedir = %s\nsigningkey = %[1]s/signkey.pem\nissuercert = %[1]s/issuercert.pem\ncertserial = %[1]s/serial\n", maker),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("swtpm_setup", "--tpm2", "--tpmstate", dir, "--create-ek-cert", "--config", dir+"/setup.conf").CombinedOutput(); err != nil {
		t.Fatalf("swtpm_setup: %v: %s: run make deps-clients", err, out)
	}
	socket = filepath.Join(dir, "socket")
	cmd := exec.CommandContext(t.Context(), "swtpm", "socket", "--tpm2", "--tpmstate", "dir="+dir, "--flags", "not-need-init,startup-clear",
		"--server", "type=unixio,path="+socket, "--pid", "file="+dir+"/pid")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	for range 6000 {
		if _, err := os.Stat(dir + "/pid"); err == nil { // swtpm writes it when it listens
			return socket
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatal("swtpm does not start")
	return ""
}

// Package softtpm runs a software TPM for tests, with swtpm.
package softtpm

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// TPM is a running software TPM.
type TPM struct {
	// Module is the path of tpm2-pkcs11. Env leads that module to this TPM, and to a store of its own.
	Module string
	Env    []string
	Port   int // for commands; the next one controls the TPM
	tcti   string
}

// Start starts a new TPM, which runs until the test ends.
// env has further variables for swtpm.
func Start(t testing.TB, env ...string) *TPM {
	t.Helper()
	return start(t, env, false)
}

// StartOrdinary is like [Start] for a TPM that holds no RSA key above 2048 bits.
func StartOrdinary(t testing.TB) *TPM {
	t.Helper()
	return start(t, nil, true)
}

func start(t testing.TB, env []string, isOrdinary bool) *TPM {
	t.Helper()
	modules, _ := filepath.Glob("/usr/lib/*/libtpm2_pkcs11.so.1") // the pattern is valid
	if len(modules) == 0 {
		t.Fatal("tpm2-pkcs11 is not installed: run make deps-test")
	}
	for range 20 {
		if port, ok := listen(t, env, isOrdinary); ok {
			tcti := fmt.Sprintf("swtpm:host=127.0.0.1,port=%d", port)
			return &TPM{Module: modules[0], Port: port, tcti: tcti, Env: []string{"TPM2_PKCS11_TCTI=" + tcti, "TPM2_PKCS11_STORE=" + t.TempDir()}}
		}
	}
	t.Fatal("swtpm does not start")
	return nil
}

// listen starts swtpm on a free port. It fails if another process has taken that port, or the next one, which swtpm also needs.
func listen(t testing.TB, env []string, isOrdinary bool) (port int, ok bool) {
	t.Helper()
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port = free.Addr().(*net.TCPAddr).Port
	dir := t.TempDir()
	pidFile := filepath.Join(dir, "pid") // swtpm writes it when it listens
	server := fmt.Sprintf("type=tcp,port=%d", port)
	if isOrdinary {
		server = "type=unixio,path=" + dir + "/s"
		go refuseRSA3072(free, dir+"/s")
		t.Cleanup(func() { _ = free.Close() })
	} else {
		_ = free.Close()
	}
	cmd := exec.Command("swtpm", "socket", "--tpm2", "--tpmstate", "dir="+dir, "--flags", "not-need-init,startup-clear", "--pid", "file="+pidFile,
		"--server", server, "--ctrl", fmt.Sprintf("type=tcp,port=%d", port+1))
	cmd.Env = append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run make deps-test", err)
	}
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(ended)
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		<-ended
	})
	for {
		select {
		case <-ended:
			return 0, false
		case <-time.After(10 * time.Millisecond):
			if _, err := os.Stat(pidFile); err == nil {
				return port, true
			}
		}
	}
}

// Flush unloads the keys and sessions of a killed process. With a real TPM, the kernel does that.
func (p *TPM) Flush(t testing.TB) {
	t.Helper()
	for _, kind := range []string{"--transient-object", "--loaded-session"} {
		if out, err := exec.Command("tpm2_flushcontext", "--tcti", p.tcti, kind).CombinedOutput(); err != nil {
			t.Fatalf("tpm2_flushcontext: %v: %s", err, out)
		}
	}
}

package daemon_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon"
	"warder/daemon/core/base/config"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/hsm/pkcs11"
)

// hsmChild starts this test binary as the child process that loads the HSM's library, as the daemon does with its own binary.
const hsmChild = "hsm-module"

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == hsmChild {
		os.Exit(pkcs11.ServeChild(context.Background()))
	}
	os.Exit(m.Run())
}

// softHSM initialises a SoftHSM token and returns a configuration that reads the token's PIN from a file.
func softHSM(t *testing.T, pin string) config.Config {
	t.Helper()
	dir := t.TempDir()
	token, conf := initToken(t, dir, pin)
	t.Setenv("SOFTHSM2_CONF", conf)
	return config.Config{DataDir: dir, HSM: token}
}

// initToken creates a SoftHSM token in dir, and returns its settings and the value for SOFTHSM2_CONF. The caller writes the file "pin".
func initToken(t *testing.T, dir, pin string) (token config.HSM, conf string) {
	t.Helper()
	conf = filepath.Join(dir, "softhsm2.conf")
	if err := os.WriteFile(conf, []byte("directories.tokendir = "+dir+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.Command("softhsm2-util", "--init-token", "--free", "--label", "test", "--so-pin", "12345678", "--pin", pin)
	command.Env = append(os.Environ(), "SOFTHSM2_CONF="+conf)
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("initialise a token (apt-get install softhsm2): %v: %s", err, out)
	}
	return config.HSM{Module: "/usr/lib/softhsm/libsofthsm2.so", Label: "test", PIN: "file:" + filepath.Join(dir, "pin")}, conf
}

// TestRefusedPINIsNotSentAgain lets a node open its HSM repeatedly, for hours of virtual time, while the PIN file has a wrong
// PIN. The HSM must see that PIN only once. After the file is corrected, the new PIN must be tried at once.
func TestRefusedPINIsNotSentAgain(t *testing.T) {
	cfg := softHSM(t, "123456")
	write := func(pin string) {
		if err := os.WriteFile(strings.TrimPrefix(cfg.HSM.PIN, "file:"), []byte(pin), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	starts := filepath.Join(t.TempDir(), "starts")
	program := daemon.Program{HSMChild: []string{"/bin/sh", "-c", fmt.Sprintf("echo started >>%s; exec %s %s", starts, os.Args[0], hsmChild)}}
	synctest.Test(t, func(t *testing.T) {
		open, end := daemon.Hardware(cfg, program)
		write("654321")
		for range 10 {
			if err := open(t.Context()); !errors.Is(err, hsm.ErrPINRefused) {
				t.Fatalf("with the wrong PIN: %v; want %v", err, hsm.ErrPINRefused)
			}
			time.Sleep(time.Hour)
		}
		if log, err := os.ReadFile(starts); err != nil || strings.Count(string(log), "started") != 1 {
			t.Errorf("%d processes had the wrong PIN (%v), want 1", strings.Count(string(log), "started"), err)
		}
		write("123456")
		if err := open(t.Context()); err != nil {
			t.Errorf("with the right PIN: %v", err)
		}
		if err := end(); err != nil {
			t.Error(err)
		}
	})
}

// TestLockedPINWorksAfterReset checks that a node tries the same PIN again after the HSM has reported it as locked, because
// the security officer may have reset it. SoftHSM never locks a PIN. So a fake module process first answers with status 3,
// which means a locked PIN (hsm/pkcs11/wire.go). It waits for the request, because the node ignores a response that comes too early.
func TestLockedPINWorksAfterReset(t *testing.T) {
	cfg := softHSM(t, "123456")
	if err := os.WriteFile(strings.TrimPrefix(cfg.HSM.PIN, "file:"), []byte("123456"), 0o600); err != nil {
		t.Fatal(err)
	}
	reset := filepath.Join(t.TempDir(), "reset")
	script := fmt.Sprintf(`[ -e %s ] && exec %s %s; head -c 1 <&3 >/dev/null; printf '\0\0\0\5\0\0\0\1\3' >&3; cat <&3 >/dev/null`, reset, os.Args[0], hsmChild)
	open, end := daemon.Hardware(cfg, daemon.Program{HSMChild: []string{"/bin/sh", "-c", script}})
	if err := open(t.Context()); !errors.Is(err, hsm.ErrPINLocked) {
		t.Fatalf("got %v, want %v", err, hsm.ErrPINLocked)
	}
	if err := os.WriteFile(reset, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := open(t.Context()); err != nil {
		t.Errorf("after the reset: %v", err)
	}
	if err := end(); err != nil {
		t.Error(err)
	}
}

// TestMemberRefusesEmptyHSM starts a member whose HSM token was replaced by an empty one. The member must return an error
// instead of creating a new node key.
func TestMemberRefusesEmptyHSM(t *testing.T) {
	cfg := softHSM(t, "123456")
	if err := os.WriteFile(strings.TrimPrefix(cfg.HSM.PIN, "file:"), []byte("123456"), 0o600); err != nil {
		t.Fatal(err)
	}
	open, end := daemon.Hardware(cfg, daemon.Program{HSMChild: []string{os.Args[0], hsmChild}})
	if err := (seal.NodeIdentity{Node: "one"}).Save(cfg.DataDir); err != nil {
		t.Fatal(err)
	}
	if err := open(t.Context()); !errors.Is(err, hsm.ErrUnavailable) || !strings.Contains(err.Error(), "warder-node") {
		t.Errorf("an empty token: %v; want %v that names the node key", err, hsm.ErrUnavailable)
	}
	if err := end(); err != nil {
		t.Error(err)
	}
}

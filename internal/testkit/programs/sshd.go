package programs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// SSHUser is the only account of an [SSHD]. It has the user ID 0, and exists only in the server's mount namespace.
const SSHUser = "scratch"

// SSHD is OpenSSH's server on loopback.
type SSHD struct {
	// Config is a file for "ssh -F". It leads every host name to this server as [SSHUser], and names no key.
	Config string
	// Key is a private key that the server accepts, for "ssh -i".
	Key string
	// Log is the server's log file.
	Log string
}

// StartSSHD starts a server, which runs until the test ends. It needs root, and "make deps-sshd". The lines are added to sshd_config.
func StartSSHD(t testing.TB, lines ...string) *SSHD {
	t.Helper()
	program := filepath.Join(repository(t), ".build", "bin", "sshd")
	if _, err := os.Stat(program); err != nil {
		t.Fatal("sshd is missing; run make deps-sshd")
	}
	dir, address := t.TempDir(), testcluster.FreeAddress(t)
	s := &SSHD{Config: filepath.Join(dir, "ssh_config"), Key: filepath.Join(dir, "user"), Log: filepath.Join(dir, "log")}
	for _, name := range []string{"host", "user"} {
		if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(dir, name)).CombinedOutput(); err != nil {
			t.Fatalf("ssh-keygen: %v\n%s", err, out)
		}
	}
	hostKey, err := os.ReadFile(filepath.Join(dir, "host.pub"))
	host, port, _ := strings.Cut(address, ":")
	for name, content := range map[string][]string{
		"passwd":      {SSHUser + ":*:0:0::" + dir + ":/bin/sh", "sshd:*:65534:65534::/run/sshd:/usr/sbin/nologin"},
		"known_hosts": {"sshd " + string(hostKey)},
		"sshd_config": append([]string{
			"ListenAddress " + address, "HostKey " + dir + "/host", "AuthorizedKeysFile " + s.Key + ".pub", "AllowUsers " + SSHUser,
			"AuthenticationMethods publickey", "StrictModes no", "PidFile none", "KexAlgorithms curve25519-sha256",
		}, lines...),
		"ssh_config": {
			"HostName " + host, "Port " + port, "User " + SSHUser, "BatchMode yes", "IdentityFile none",
			"HostKeyAlias sshd", "UserKnownHostsFile " + dir + "/known_hosts",
		},
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(strings.Join(content, "\n")+"\n"), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	const script = `mount --bind passwd /etc/passwd && mount -t tmpfs none /run && mkdir -m 755 /run/sshd && exec "$@"`
	runProgram(t, dir, []string{"PATH=" + os.Getenv("PATH")},
		"unshare", "--mount", "sh", "-c", script, "sh", program, "-D", "-f", filepath.Join(dir, "sshd_config"), "-E", s.Log)
	testcluster.Eventually(t, "sshd accepts its key", time.Minute, func() error {
		if out, err := exec.Command("ssh", "-F", s.Config, "-i", s.Key, "sshd", "true").CombinedOutput(); err != nil {
			log, _ := os.ReadFile(s.Log) // it may not exist yet
			return fmt.Errorf("%w: %s\n%s", err, out, log)
		}
		return nil
	})
	return s
}

package testcluster

import (
	"bufio"
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

var (
	//go:embed machine.sh
	machineScript string
	//go:embed systemctl.sh
	systemctlScript string
)

// Machine imitates a computer, so that commands from the documentation run unchanged. It has its own processes, IP address, /etc, /var/lib,
// home directory and SoftHSM. It consists of Linux namespaces inside a user namespace, so it needs no root and leaves nothing behind.
type Machine struct {
	Name string
	// Dir contains home/, bin/, tokens/ and the daemon's log. Commands find it in $MACHINE.
	Dir string
	pid string // of the process that created the namespaces
}

// NewWorkstation starts the first machine of a new network. Its address is 10.0.0.254.
func NewWorkstation(t testing.TB) *Machine {
	t.Helper()
	m := startMachine(t, "workstation", "unshare", "--user", "--map-root-user")
	m.Run(t, "ip link add lan type bridge && ip addr add 10.0.0.254/24 dev lan && ip link set lan up")
	return m
}

// NewServer starts the machine node-<number> in the network of the workstation m. Its address is 10.0.0.<number>. All servers share
// the folder /var/backups/warder.
func (m *Machine) NewServer(t testing.TB, number int) *Machine {
	t.Helper()
	server := startMachine(t, fmt.Sprint("node-", number), append(m.enterNetwork(), "unshare")...)
	link := append(m.enterNetwork(), "ip", "link", "add", "to"+server.pid, "up", "master", "lan", "type", "veth", "peer", "name", "eth0", "netns", server.pid)
	mustRunCommand(t, m.env(), link[0], link[1:]...)
	server.Run(t, fmt.Sprintf("mount -t tmpfs none /var/backups && mkdir -p /var/backups/warder %q && mount --bind %[1]q /var/backups/warder", m.Dir+"/backups"))
	// A replacement gets the same hardware address, so that the other machines reach it at once.
	server.Run(t, fmt.Sprintf("ip addr add 10.0.0.%d/24 dev eth0 && ip link set eth0 address 02:00:00:00:00:%02[1]x up", number))
	return server
}

func startMachine(t testing.TB, name string, unshare ...string) *Machine {
	t.Helper()
	m := &Machine{Name: name, Dir: t.TempDir()}
	m.createFiles(t)
	first := exec.Command(unshare[0], slices.Concat(unshare[1:], []string{"--net", "--pid", "--fork", "--mount-proc", "bash", "-c", machineScript, name, m.Dir})...)
	first.Env, first.Stderr = m.env(), os.Stderr
	stdin, err := first.StdinPipe()
	must(t, err)
	stdout, err := first.StdoutPipe()
	must(t, err)
	must(t, first.Start())
	t.Cleanup(func() {
		if t.Failed() {
			log, _ := exec.Command("tail", "-n", "8", filepath.Join(m.Dir, "log")).Output() // empty if no daemon has run
			t.Logf("the last log lines of %s:\n%s", name, log)
		}
		_ = stdin.Close() // the first process exits, and the kernel kills all others
		_ = first.Wait()
	})
	if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
		t.Fatalf("cannot start the machine %s; it needs iproute2, and root or the permission to create user namespaces: %v", name, err)
	}
	m.pid = strconv.Itoa(first.Process.Pid)
	return m
}

func (m *Machine) createFiles(t testing.TB) {
	t.Helper()
	for _, dir := range []string{"bin", "credentials", "home", "tokens"} {
		must(t, os.Mkdir(filepath.Join(m.Dir, dir), 0o700))
	}
	must(t, os.Symlink(os.Getenv(BinaryEnv), filepath.Join(m.Dir, "bin", "warder")))
	must(t, os.WriteFile(filepath.Join(m.Dir, "bin", "systemctl"), []byte(systemctlScript), 0o700))
	must(t, os.WriteFile(filepath.Join(m.Dir, "credentials", "warder-pin"), []byte(pin), 0o600))
	must(t, os.WriteFile(filepath.Join(m.Dir, "softhsm2.conf"), []byte("directories.tokendir = "+m.Dir+"/tokens\n"), 0o600))
}

func (m *Machine) env() []string {
	return []string{"MACHINE=" + m.Dir, "HOME=" + m.Home(), "PATH=" + m.Dir + "/bin:/usr/sbin:/usr/bin:/sbin:/bin", "SOFTHSM2_CONF=" + m.Dir + "/softhsm2.conf"}
}

func (m *Machine) enterNetwork() []string {
	return []string{"nsenter", "--target", m.pid, "--user", "--preserve-credentials", "--net"}
}

// Home returns the directory in which commands run. The test and the other machines can reach it under the same path.
func (m *Machine) Home() string { return filepath.Join(m.Dir, "home") }

// InitToken replaces the machine's HSM with one that has an empty token. Its PIN is in the systemd credential warder-pin.
func (m *Machine) InitToken(t testing.TB, label string) {
	t.Helper()
	m.Run(t, `rm -rf "$MACHINE"/tokens/* && softhsm2-util --init-token --free --so-pin e2e-so-1234 --pin `+pin+" --label "+label)
}

// Destroy disconnects the machine from the network for good, and kills its daemon.
func (m *Machine) Destroy(t testing.TB) {
	t.Helper()
	m.Run(t, `ip link delete eth0 && if systemctl is-active warder; then kill -KILL "$(<"$MACHINE/pid")"; fi`)
}

// Run runs a bash command and returns its output. The test fails if the command fails.
func (m *Machine) Run(t testing.TB, command string) string {
	t.Helper()
	output, code := m.TryRun(t, command, "")
	if code != 0 {
		t.Fatalf("on %s: %s: exit code %d\n%s", m.Name, command, code, output)
	}
	return output
}

// TryRun runs a bash command for at most three minutes. Its standard input is a terminal in which the user has typed the given text.
func (m *Machine) TryRun(t testing.TB, command, typed string) (output string, exitCode int) {
	t.Helper()
	keyboard, terminal := OpenTerminal(t)
	defer keyboard.Close()
	defer terminal.Close()
	_, err := keyboard.WriteString(typed)
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	args := append(m.enterNetwork(), "--mount", "--pid=/proc/"+m.pid+"/ns/pid_for_children", "bash", "-o", "pipefail", "-c", "cd || exit\n"+command)
	shell := exec.CommandContext(ctx, args[0], args[1:]...)
	shell.Env, shell.Stdin, shell.WaitDelay = m.env(), terminal, time.Second
	out, err := shell.CombinedOutput()
	if shell.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), shell.ProcessState.ExitCode()
}

// OpenTerminal returns both ends of a new pseudo-terminal.
func OpenTerminal(t testing.TB) (keyboard, terminal *os.File) {
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must(t, err)
	must(t, unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	must(t, err)
	terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	must(t, err)
	return keyboard, terminal
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

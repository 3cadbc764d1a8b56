package testcluster

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// Node is one node of a test cluster. Its process can be stopped and started again; its files stay.
type Node struct {
	ID string
	// Dir contains the node's configuration, log and token. Data is its data folder.
	Dir, Data string
	// API, Peer and Metrics are the addresses that the node listens on.
	API, Peer, Metrics string
	// Moved is the setting cluster.moved.
	Moved []string
	// Program is the warder program that Launch starts. Wrapper is a command that runs it, such as strace. Env is added to the
	// environment. A change takes effect at the next start.
	Program string
	Wrapper []string
	Env     []string

	mu   sync.Mutex
	cmd  *exec.Cmd
	log  *logFile
	exit chan error // has the exit error once the process has ended
}

// newNode returns a node that listens on free loopback addresses.
func newNode(t testing.TB, id, dir string) *Node {
	t.Helper()
	return &Node{
		ID: id, Dir: dir, Data: filepath.Join(dir, "data"), API: FreeAddress(t), Peer: FreeAddress(t), Metrics: FreeAddress(t), Program: os.Getenv(BinaryEnv),
	}
}

// Socket returns the path of the node's local socket.
func (n *Node) Socket() string { return filepath.Join(n.Data, "warder.sock") }

// Endpoint returns the URL of the node's API.
func (n *Node) Endpoint() string { return "https://" + n.API }

// LogTail returns the last lines of the log of the latest process.
func (n *Node) LogTail() string { return n.log.tail() }

// FullLog returns the node's whole log, across restarts.
func (n *Node) FullLog(t testing.TB) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(n.Dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Start starts the process and waits until it listens on its local socket.
func (n *Node) Start(t testing.TB) {
	t.Helper()
	n.Launch(t)
	n.waitForSocket(t)
}

// waitForSocket waits until the node listens on its local socket. The node may still be sealed.
func (n *Node) waitForSocket(t testing.TB) {
	t.Helper()
	Eventually(t, "node "+n.ID+" listens on its local socket", time.Minute, func() error {
		if err := n.Exited(); err != nil {
			return Permanent(err)
		}
		conn, err := net.Dial("unix", n.Socket())
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// Launch starts the process, in its own process group, and does not wait for it.
func (n *Node) Launch(t testing.TB) {
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	file, err := os.OpenFile(filepath.Join(n.Dir, "log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	n.log = &logFile{file: file}
	command := append(append([]string{}, n.Wrapper...), n.Program, "server", "--config", filepath.Join(n.Dir, "warder.yaml"))
	n.cmd = exec.Command(command[0], command[1:]...)
	n.cmd.Env = append(os.Environ(), n.Env...)
	n.cmd.Stdout, n.cmd.Stderr = n.log, n.log
	n.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := n.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	cmd, exit := n.cmd, make(chan error, 1)
	n.exit = exit
	go func() { exit <- errors.Join(cmd.Wait(), file.Close()) }()
}

// errExited is wrapped by Node.Exited, so that its error has a cause even if the process exited with code 0.
var errExited = errors.New("process exited")

// Exited returns an error with the end of the log if the process has exited, or nil if it is running.
func (n *Node) Exited() error {
	select {
	case err := <-n.exit:
		n.exit <- err
		return fmt.Errorf("node %s has exited (%w):\n%s", n.ID, errors.Join(err, errExited), n.log.tail())
	default:
		return nil
	}
}

// Kill kills the process and its children (SIGKILL), and waits until they are gone.
func (n *Node) Kill() { n.signal(syscall.SIGKILL, true) }

// Stop asks the process to exit (SIGTERM), and waits until it has.
func (n *Node) Stop() { n.signal(syscall.SIGTERM, true) }

// Reload makes the process read its configuration (SIGHUP).
func (n *Node) Reload() { n.signal(syscall.SIGHUP, false) }

// Pause suspends the process (SIGSTOP).
func (n *Node) Pause() { n.signal(syscall.SIGSTOP, false) }

// Resume continues a paused process.
func (n *Node) Resume() { n.signal(syscall.SIGCONT, false) }

func (n *Node) signal(signal syscall.Signal, wait bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return
	}
	_ = syscall.Kill(-n.cmd.Process.Pid, signal) // the process may have exited already
	if wait {
		err := <-n.exit
		n.exit <- err
	}
}

// cleanup ends the process at the end of the test.
func (n *Node) cleanup(t testing.TB) {
	if t.Failed() && n.log != nil {
		t.Logf("the last log lines of node %s (%s):\n%s", n.ID, n.Dir, n.LogTail())
	}
	n.Resume()
	n.Kill()
}

// PID returns the ID of the process that was started last.
func (n *Node) PID() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cmd.Process.Pid
}

// ports counts the ports that FreeAddress has tried. No two nodes of this process get the same port.
var ports atomic.Int32

// reservations has an abstract socket for each of these ports. It keeps other test processes from taking the port of a node that is down.
var reservations sync.Map

// FreeAddress returns a loopback address whose port is free. The port is below the range that Linux uses for outgoing connections
// (ip_local_port_range). Otherwise an outgoing connection could take the port of a node that is down.
func FreeAddress(t testing.TB) string {
	t.Helper()
	const first, count = 10000, 22768
	for range 1000 {
		port := first + (os.Getpid()*1000+int(ports.Add(1)))%count // other test processes start elsewhere
		address := fmt.Sprintf("127.0.0.1:%d", port)
		reservation, err := net.Listen("unix", "@warder-test-"+address)
		if err != nil {
			continue
		}
		reservations.Store(port, reservation)
		listener, err := net.Listen("tcp", address)
		if err == nil && listener.Close() == nil {
			return address
		}
	}
	t.Fatal("no free port on 127.0.0.1 after 1000 attempts")
	return ""
}

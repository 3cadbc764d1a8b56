package relay

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/internal/lazy"
)

const (
	// maxNoise limits the bytes that are kept of stderr, and those that a login script may print before the greeting.
	maxNoise = 16 << 10
	// exitTimeout is how long a program may run after its stdin has ended.
	exitTimeout = 2 * time.Second
	// quietTime is how long a command may need before the user is told.
	quietTime = 10 * time.Second
)

// remoteHint matches the advice of a failed relay, which is for somebody who runs it directly.
var remoteHint = lazy.Regexp(`(?m)^  next: .*`)

var errNoRelay = errors.New("it has not started the relay")

// Dialer opens connections to one node.
type Dialer struct {
	// Command is the result of [CommandLine].
	Command []string
	// Run runs a command until it or ctx ends. The default starts a process.
	Run func(ctx context.Context, command []string, stdio io.ReadWriter, stderr io.Writer) error
	// OnDelay is called if a command is slow to start the relay. It is required.
	OnDelay func(cause error)

	failure atomic.Pointer[error]
	mu      sync.Mutex
	conns   []*commandConn // guarded by mu
}

// Dial connects to the node's local socket if network is "unix", and otherwise to its API. After the command has failed once, Dial
// only returns that error: a client's retries must not become a series of failed logins.
func (d *Dialer) Dial(ctx context.Context, network, _ string) (net.Conn, error) {
	if err := d.Err(); err != nil {
		return nil, err
	}
	command, run := slices.Clone(d.Command), d.Run
	if network != "unix" {
		command = append(command, "--api")
	}
	if run == nil {
		run = runProcess
	}
	ours, theirs := net.Pipe()
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	conn := &commandConn{Conn: ours, stop: stop, ended: make(chan struct{}), dialed: make(chan struct{})}
	defer close(conn.dialed)
	d.mu.Lock()
	d.conns = append(d.conns, conn)
	d.mu.Unlock()
	var stdout, stderr limitedBuffer
	describe := func(cause error) error {
		printed := strings.Join(strings.Fields(remoteHint().ReplaceAllString(stderr.String(), "")+" "+stdout.String()), " ")
		return fmt.Errorf("%s: %w: %.1000s", command[0], cause, cmp.Or(printed, "no output"))
	}
	defer time.AfterFunc(quietTime, func() { d.OnDelay(describe(errNoRelay)) }).Stop()
	var exit error
	go func() {
		defer close(conn.ended)
		defer theirs.Close()
		exit = run(running, command, theirs, &stderr)
	}()
	keep := context.AfterFunc(ctx, func() { _ = ours.Close() })
	isGreeted := skipToGreeting(io.TeeReader(ours, &stdout))
	if keep() && isGreeted {
		return conn, nil
	}
	conn.closeAndWait()
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil, ctx.Err()
	}
	if exit == nil || ctx.Err() != nil || errors.Is(exit, context.Canceled) {
		exit = errNoRelay
	}
	err := describe(exit)
	d.failure.Store(&err)
	return nil, err
}

// CloseConnections closes all connections, and waits until their commands have ended.
func (d *Dialer) CloseConnections() {
	d.mu.Lock()
	conns := d.conns
	d.conns = nil
	d.mu.Unlock()
	for _, conn := range conns {
		conn.closeAndWait()
		<-conn.dialed // so that Err has its failure
	}
}

// Err returns the error with which the command has failed, or nil.
func (d *Dialer) Err() error {
	if err := d.failure.Load(); err != nil {
		return *err
	}
	return nil
}

func skipToGreeting(r io.Reader) (found bool) {
	var text []byte
	for next := make([]byte, 1); !found && len(text) < maxNoise; found = bytes.HasSuffix(text, []byte(greeting)) {
		if _, err := io.ReadFull(r, next); err != nil {
			break
		}
		text = append(text, next...)
	}
	return found
}

func runProcess(ctx context.Context, command []string, stdio io.ReadWriter, stderr io.Writer) error {
	process := exec.CommandContext(ctx, command[0], command[1:]...) //nolint:gosec // the user's own program
	stdin, err := process.StdinPipe()                               // with process.Stdin, Run would wait for more input
	if err != nil {
		return err
	}
	process.Stdout, process.Stderr, process.Cancel, process.WaitDelay = stdio, stderr, stdin.Close, exitTimeout
	go func() { _, _ = io.Copy(stdin, stdio) }() // ends when the caller closes stdio
	return process.Run()
}

// commandConn is the stdin and stdout of a running command.
type commandConn struct {
	net.Conn
	stop          context.CancelFunc
	ended, dialed chan struct{}
}

// Close does not wait for the command, because net/http holds a lock meanwhile.
func (c *commandConn) Close() error {
	c.stop()
	return c.Conn.Close()
}

func (c *commandConn) closeAndWait() {
	_ = c.Close() // a pipe always closes
	<-c.ended
}

// limitedBuffer keeps the first maxNoise bytes of one writer. Others may read it meanwhile.
type limitedBuffer struct{ text atomic.Pointer[string] }

func (b *limitedBuffer) String() string { return *cmp.Or(b.text.Load(), new("")) }

func (b *limitedBuffer) Write(p []byte) (int, error) {
	text := b.String() + string(p)
	b.text.Store(new(text[:min(len(text), maxNoise)]))
	return len(p), nil
}

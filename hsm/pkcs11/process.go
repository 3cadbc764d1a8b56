package pkcs11

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"warder/hsm"
)

// process is a running child process with the calls that wait for its answers.
type process struct {
	cmd  *exec.Cmd
	conn *net.UnixConn
	name string        // the token's name in error messages
	done chan struct{} // closed when the child has exited and all calls have their results

	pin             pinHash // of the PIN with which the child has logged in
	hasForgottenPIN atomic.Bool

	writing sync.Mutex

	mu      sync.Mutex // guards the fields below
	next    uint32
	pending map[uint32]*pendingCall
	ended   error // why the child accepts no more calls; nil while it does
}

// pendingCall is a request that the child has not answered yet. It keeps its slot even if the caller has left, because the
// operation still occupies a session in the module.
type pendingCall struct {
	answered chan reply // has room for the only reply
	op       operation
	limit    time.Duration
	timer    *time.Timer
	release  func()
	extended bool // guarded by process.mu: the time limit was extended once; see handleCallTimeout
	late     bool // guarded by process.mu: the child was killed because this call exceeded its time limit
}

type reply struct {
	fields [][]byte
	err    error
}

func startProcess(c Config) (*process, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("%w: socket pair for the module process: %w", hsm.ErrUnavailable, err)
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "module"), os.NewFile(uintptr(pair[1]), "parent")
	defer ours.Close()
	defer theirs.Close()
	fileConn, err := net.FileConn(ours)
	if err != nil {
		return nil, fmt.Errorf("%w: socket pair for the module process: %w", hsm.ErrUnavailable, err)
	}
	conn := fileConn.(*net.UnixConn)
	cmd := exec.Command(c.Executable[0], c.Executable[1:]...) //nolint:gosec // the daemon's own argv
	cmd.ExtraFiles = []*os.File{theirs}                       // file descriptor 3
	cmd.Env = append(os.Environ(), c.Env...)
	// Discard the output: the library could print secrets.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("%w: starting the module process: %w", hsm.ErrUnavailable, errors.Join(err, conn.Close()))
	}
	p := &process{cmd: cmd, conn: conn, name: c.tokenName(), done: make(chan struct{}), pending: map[uint32]*pendingCall{}}
	go p.readReplies()
	return p, nil
}

// readReplies delivers the child's answers until the child closes its socket, and then waits for the child to exit.
func (p *process) readReplies() {
	defer close(p.done)
	in := bufio.NewReader(p.conn)
	for {
		f, err := readFrame(in)
		if err != nil {
			break
		}
		p.handleReply(f)
	}
	// The child exits when its socket is closed. If it does not, kill it.
	_ = p.conn.Close()
	defer time.AfterFunc(2*closeGrace, p.kill).Stop()
	state := "ended"
	if err := p.cmd.Wait(); err != nil {
		state = err.Error() // "exit status 1", "signal: killed"
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ended = fmt.Errorf("%w: %s: the module process is gone (%s)", hsm.ErrUnavailable, p.name, state)
	for id, call := range p.pending {
		err := p.ended
		if call.late {
			err = p.timeoutError()
		}
		p.completeCall(id, call, reply{err: err})
	}
}

func (p *process) timeoutError() error {
	return fmt.Errorf("%w: %s did not answer in time; the module process was killed: check that the HSM is connected, or raise the timeout", hsm.ErrTimeout, p.name)
}

func (p *process) handleReply(f frame) {
	p.mu.Lock()
	defer p.mu.Unlock()
	call, ok := p.pending[f.id]
	if !ok {
		return
	}
	r := reply{fields: f.fields}
	if s := replyStatus(f.code); s != 0 {
		text := ""
		if len(f.fields) > 0 {
			text = string(f.fields[0])
		}
		r = reply{err: fmt.Errorf("%w: %s", s.err(), text)}
	}
	p.completeCall(f.id, call, r)
}

// completeCall delivers the result of a call and frees its slot. The caller holds mu.
func (p *process) completeCall(id uint32, call *pendingCall, r reply) {
	delete(p.pending, id)
	call.timer.Stop()
	call.release()
	call.answered <- r
}

// call sends a request and waits for the answer, or until ctx ends. release is called once, when the child no longer works on
// the request.
func (p *process) call(ctx context.Context, op operation, in [][]byte, limit time.Duration, release func()) ([][]byte, error) {
	call, err := p.send(op, in, limit, release)
	if err != nil {
		return nil, err
	}
	select {
	case r := <-call.answered:
		return r.fields, r.err
	case <-ctx.Done():
		return nil, fmt.Errorf("%s: %w", p.name, ctx.Err())
	}
}

func (p *process) send(op operation, in [][]byte, limit time.Duration, release func()) (*pendingCall, error) {
	id, call, err := p.register(op, limit, release)
	if err != nil {
		release()
		return nil, err
	}
	buf, err := frame{id: id, code: uint8(op), fields: in}.encode()
	if err != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.completeCall(id, call, reply{err: err})
		return call, nil
	}
	defer clear(buf) // it may contain the PIN
	p.writing.Lock()
	defer p.writing.Unlock()
	if _, err := p.conn.Write(buf); err != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.pending[id] == call {
			p.completeCall(id, call, reply{err: fmt.Errorf("%w: %s: the module process is gone: %w", hsm.ErrUnavailable, p.name, err)})
		}
	}
	return call, nil
}

func (p *process) register(op operation, limit time.Duration, release func()) (uint32, *pendingCall, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended != nil {
		return 0, nil, p.ended
	}
	p.next++
	id, call := p.next, &pendingCall{answered: make(chan reply, 1), op: op, limit: limit, release: release}
	call.timer = time.AfterFunc(limit, func() { p.handleCallTimeout(id) })
	p.pending[id] = call
	return id, call, nil
}

// handleCallTimeout kills the child when a call exceeds its time limit. Nothing else can end a call that hangs in the library.
// While the child generates an RSA key, a normal call gets one extension instead. The generation may be blocking it, and a kill would lose the new key.
func (p *process) handleCallTimeout(id uint32) {
	p.mu.Lock()
	call, ok := p.pending[id]
	if ok && !call.extended && !call.op.isSlow() && p.isGeneratingRSAKey() {
		call.extended = true
		call.timer.Reset((SlowFactor - 1) * call.limit)
		ok = false
	}
	if ok {
		call.late = true
	}
	p.mu.Unlock()
	if ok {
		p.kill()
	}
}

// isGeneratingRSAKey reports whether an RSA key is being generated, which can take many seconds on a small HSM. The caller holds mu.
func (p *process) isGeneratingRSAKey() bool {
	for _, call := range p.pending {
		if call.op == opCreateRoot || call.op == opTransport {
			return true
		}
	}
	return false
}

// kill ends the child at once. It ignores errors, because the child may have ended already.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.conn.Close()
}

// stopGracefully lets the running operations end, and waits until the child has exited. New calls fail.
func (p *process) stopGracefully() {
	defer time.AfterFunc(exitLimit, p.kill).Stop()
	p.mu.Lock()
	if p.ended == nil {
		p.ended = fmt.Errorf("%w: %s: the module process is ending", hsm.ErrUnavailable, p.name)
	}
	p.mu.Unlock()
	p.writing.Lock()
	err := p.conn.CloseWrite()
	p.writing.Unlock()
	if err != nil {
		p.kill()
	}
	<-p.done
}

// alive reports whether the child can still answer calls.
func (p *process) alive() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ended == nil
}

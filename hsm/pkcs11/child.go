package pkcs11

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"warder/hsm"
)

// childSocket is the file descriptor of the socket to the parent process.
const childSocket = 3

// When the parent closes the socket, the child waits at most drainLimit for the running operations, and then at most closeGrace for the
// library to finalize. The parent kills a child that has not exited after exitLimit.
const (
	drainLimit = 5 * time.Second
	closeGrace = 500 * time.Millisecond
	exitLimit  = drainLimit + 2*closeGrace
)

// ServeChild is the main function of the child process. It serves the socket on file descriptor 3 until the parent closes it or
// ends, and returns the exit code. The caller must exit at once, because calls may still hang in the library.
func ServeChild(ctx context.Context) int {
	protectProcessMemory()
	// Ignore signals. Ctrl-C reaches both processes, and the parent still needs the HSM to shut down cleanly. It closes the socket
	// when it is done.
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	f := os.NewFile(childSocket, "parent")
	conn, err := net.FileConn(f)
	if err != nil {
		fmt.Fprintln(os.Stderr, "hsm-module: do not run this command by hand; `warder server` starts it")
		return 2
	}
	_ = f.Close() // conn has a copy of the descriptor
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := serve(conn); err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
		return 1
	}
	return 0
}

// protectProcessMemory prevents core files and access by other processes of the same user. The memory contains the PIN and decrypted secrets.
func protectProcessMemory() {
	_ = unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}) // some sandboxes do not permit it
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)
}

// serve opens the token that the first frame describes. Then it handles each request in its own goroutine.
func serve(conn io.ReadWriter) error {
	in := bufio.NewReader(conn)
	first, err := readFrame(in)
	if err != nil {
		return err
	}
	if n, _ := opOpen.requestFieldCount(); operation(first.code) != opOpen && operation(first.code) != opCreateToken || len(first.fields) != n {
		return errFrame
	}
	e, err := engineFromFrame(first)
	if err != nil {
		return writeReply(conn, first.id, nil, err)
	}
	if operation(first.code) == opCreateToken {
		return writeReply(conn, first.id, nil, e.createToken())
	}
	defer e.close()
	if err := e.open(); err != nil {
		return writeReply(conn, first.id, nil, err)
	}
	if err := writeReply(conn, first.id, e.encodeInfo(), nil); err != nil {
		return err
	}
	var writing sync.Mutex
	running := make(chan struct{}, e.config.Sessions+reservedSessions)
	for {
		request, err := readFrame(in)
		if err != nil {
			drain(running)
			return err
		}
		running <- struct{}{}
		go func() {
			defer func() { <-running }()
			out, err := e.handle(request)
			writing.Lock()
			defer writing.Unlock()
			_ = writeReply(conn, request.id, out, err) // if the parent is gone, the next read fails
			for _, field := range out {
				clear(field)
			}
		}()
	}
}

// drain waits until no operation is running, but at most drainLimit. SoftHSM rewrites the token's file at each login: exiting at that
// moment would destroy the token.
func drain(running chan struct{}) {
	limit := time.After(drainLimit)
	for range cap(running) {
		select {
		case running <- struct{}{}:
		case <-limit:
			return
		}
	}
}

// close finalizes the library, so that the HSM frees its sessions. It waits at most closeGrace, because the library may hang.
func (e *engine) close() {
	if e.ctx == nil {
		return
	}
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		if e.tpm != nil {
			e.tpm.mu.Lock()
			defer e.tpm.mu.Unlock()
			_ = e.ctx.Logout(e.login) // unloads the keys
		}
		_ = e.ctx.Finalize()
	}()
	select {
	case <-closed:
	case <-time.After(closeGrace):
	}
}

// engineFromFrame decodes the result of openRequest.
func engineFromFrame(f frame) (*engine, error) {
	config := Config{Module: string(f.fields[0]), Label: string(f.fields[1]), Serial: string(f.fields[2]), Init: string(f.fields[3])}
	if n := f.fields[5]; len(n) == 1 && n[0] >= 1 && n[0] <= maxSessions {
		config.Sessions = int(n[0])
	} else {
		return nil, errFrame
	}
	config.SmallRootKeys = string(f.fields[7]) == "true"
	config.Owner, config.RequireNodeKey = string(f.fields[8]), len(f.fields[9]) > 0
	copy(config.NodeKey[:], f.fields[9])
	known, err := decodeKeySet(f.fields[6])
	return newEngine(config, f.fields[4], known), err
}

// writeReply sends the result of the request with this id to the parent.
func writeReply(w io.Writer, id uint32, out [][]byte, err error) error {
	reply := frame{id: id, fields: out}
	if err != nil {
		reply.code = uint8(statusOf(err))
		reply.fields = [][]byte{[]byte(truncateText(errorTextForParent(err)))}
	}
	buf, err := reply.encode()
	if err != nil {
		return err
	}
	defer clear(buf)
	_, err = w.Write(buf)
	return err
}

func truncateText(s string) string { return s[:min(len(s), maxText)] }

// errorTextForParent returns the error message to send to the parent. It omits a tokenError's kind, because the answer's status carries that.
func errorTextForParent(err error) string {
	if v, ok := errors.AsType[*tokenError](err); ok {
		return v.text
	}
	return err.Error()
}

// handle performs one request and returns the fields of the answer. If the operation panics, the error does not contain the panic's
// text, which could include secrets.
func (e *engine) handle(r frame) (out [][]byte, err error) {
	defer func() {
		if recover() != nil {
			out, err = nil, e.errorf(hsm.ErrUnavailable, "operation %d panicked in the module process", r.code)
		}
	}()
	op := operation(r.code)
	if n, ok := op.requestFieldCount(); !ok || n != len(r.fields) {
		return nil, e.errorf(hsm.ErrBadInput, "unknown operation %d with %d fields", r.code, len(r.fields))
	}
	if e.tpm != nil {
		e.tpm.mu.Lock()
		defer e.tpm.mu.Unlock()
	}
	if op == opForgetPIN { // before reloadTPM, which logs in
		e.forgetPIN()
		return nil, nil
	}
	if e.tpm != nil {
		if err := e.reloadTPM(); err != nil {
			return nil, err
		}
	}
	return e.perform(op, r.fields)
}

func (e *engine) perform(op operation, in [][]byte) ([][]byte, error) {
	switch op {
	case opCheck:
		return nil, e.checkHealth()
	case opCreateRoot:
		return e.createRoot(string(in[0]))
	case opListKeys:
		return e.listKeys()
	case opFindRoot, opClaimRoot, opDestroyRoot, opDecrypt:
		return e.performRootKeyOp(op, in)
	case opNodeKey:
		return e.findOrCreateNodeKey()
	case opTryRootKey:
		return e.tryRootKey()
	case opTryNodeKey:
		return e.tryNodeKey()
	case opSign:
		return e.sign(in[0])
	case opTransport:
		if err := e.requireKeyWrapping(); err != nil {
			return nil, err
		}
		return e.findOrCreateTransportKey()
	case opCreateKEK, opHasKEK, opExportKEK, opImportKEK, opGenerate, opImportKey, opSignWrapped, opSignSalted:
		return e.performKEKOp(op, in)
	}
	return nil, e.errorf(hsm.ErrBadInput, "the module process does not support operation %d", op)
}

func (e *engine) performRootKeyOp(op operation, in [][]byte) ([][]byte, error) {
	if len(in[0]) != len(hsm.Fingerprint{}) {
		return nil, e.errorf(hsm.ErrBadInput, "a fingerprint must have %d bytes", len(hsm.Fingerprint{}))
	}
	fp := hsm.Fingerprint(in[0])
	switch op {
	case opFindRoot:
		return e.findRoot(fp)
	case opClaimRoot:
		return e.claimRoot(fp)
	case opDestroyRoot:
		return e.destroyRoot(fp)
	}
	return e.decrypt(fp, in[1])
}

func (e *engine) performKEKOp(op operation, in [][]byte) ([][]byte, error) {
	id := in[0]
	if len(id) != len(hsm.KEKID{}) {
		return nil, e.errorf(hsm.ErrBadInput, "a KEK's id must have %d bytes", len(hsm.KEKID{}))
	}
	switch op {
	case opCreateKEK:
		return e.createKEK(id)
	case opHasKEK:
		return e.hasKEK(id)
	case opExportKEK:
		return e.exportKEK(id, in[1])
	case opImportKEK:
		return e.importKEK(id, in[1])
	case opGenerate:
		return e.newWrapped(id, hsm.SigningAlgorithm(in[1]), nil)
	case opImportKey:
		defer clear(in[2])
		return e.newWrapped(id, hsm.SigningAlgorithm(in[1]), in[2])
	}
	key := hsm.WrappedKey{Algorithm: hsm.SigningAlgorithm(in[1]), Public: in[2], Blob: in[3]}
	if op == opSignSalted {
		var err error
		if key.SaltLength, err = strconv.Atoi(string(in[5])); err != nil {
			return nil, e.errorf(hsm.ErrBadInput, "the length of a salt must be a number")
		}
	}
	return e.signWrapped(id, key, in[4])
}

func (e *engine) encodeInfo() [][]byte {
	custody := byte(0)
	if e.info.CustodyCapable {
		custody = 1
	}
	return [][]byte{
		[]byte(e.info.Label), []byte(e.info.Serial), []byte(e.info.OAEP), {custody}, []byte(truncateText(e.info.Detail)),
		[]byte(e.info.Manufacturer), []byte(e.info.Model),
	}
}

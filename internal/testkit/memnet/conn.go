package memnet

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// conn is one end of a connection. As with TCP, writes are buffered, and each direction can end alone.
type conn struct {
	network       *network
	local, remote net.Addr
	in, out       *pipe
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// PeerUID implements sockets.Conn. Both ends belong to this process.
func (c *conn) PeerUID() uint32 { return uint32(os.Geteuid()) }

// Poll implements sockets.Conn.
func (c *conn) Poll() (isReadable, isClosedByPeer bool) {
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	if c.in.stalls > 0 {
		return c.in.reader.isClosed, c.in.reader.isClosed
	}
	isClosed := c.in.writer.isClosed || c.in.reader.isClosed
	return isClosed || c.in.buffer.Len() > 0, isClosed
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.in.read(p)
	if n > 0 {
		time.Sleep(c.in.latency)
	}
	return n, c.wrap("read", err)
}

func (c *conn) Write(p []byte) (int, error) {
	n, err := c.out.write(p)
	return n, c.wrap("write", err)
}

func (c *conn) wrap(operation string, err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	return &net.OpError{Op: operation, Net: c.local.Network(), Source: c.local, Addr: c.remote, Err: err}
}

// CloseWrite makes the other end read io.EOF after the buffered data.
func (c *conn) CloseWrite() error {
	c.out.close(&c.out.writer)
	return nil
}

func (c *conn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if !c.network.conns[c] {
		return c.wrap("close", net.ErrClosed)
	}
	delete(c.network.conns, c)
	c.in.close(&c.in.reader)
	return c.CloseWrite()
}

func (c *conn) SetReadDeadline(t time.Time) error  { return c.in.setDeadline(&c.in.reader, t) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.out.setDeadline(&c.out.writer, t) }

func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// bufferBytes is how much can be written before the other end reads.
const bufferBytes = 1 << 20

// pipe is one direction of a connection.
type pipe struct {
	latency        time.Duration
	mu             sync.Mutex
	changed        sync.Cond
	buffer         bytes.Buffer
	reader, writer pipeEnd
	isReset        bool // data has arrived after the reader's end was closed
	stalls         int  // the number of reasons for which the reader gets nothing; see Link
}

type pipeEnd struct {
	isClosed bool
	deadline time.Time
}

func (e *pipeEnd) err() error {
	switch {
	case e.isClosed:
		return net.ErrClosed
	case !e.deadline.IsZero() && !time.Now().Before(e.deadline):
		return os.ErrDeadlineExceeded
	}
	return nil
}

func newPipe(latency time.Duration) *pipe {
	p := &pipe{latency: latency}
	p.changed.L = &p.mu
	return p
}

func (p *pipe) change(apply func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	apply()
	p.changed.Broadcast()
}

func (p *pipe) close(end *pipeEnd) { p.change(func() { end.isClosed = true }) }

func (p *pipe) setDeadline(end *pipeEnd, t time.Time) error {
	p.change(func() { end.deadline = t })
	return nil
}

// wait waits for a change, or for the end's deadline. The caller holds mu.
func (p *pipe) wait(end *pipeEnd) {
	if !end.deadline.IsZero() {
		defer time.AfterFunc(time.Until(end.deadline), func() { p.change(func() {}) }).Stop()
	}
	p.changed.Wait()
}

func (p *pipe) read(to []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ; ; p.wait(&p.reader) {
		if err := p.reader.err(); err != nil {
			return 0, err
		}
		if p.stalls == 0 && (p.buffer.Len() > 0 || p.writer.isClosed) || len(to) == 0 {
			p.changed.Broadcast()
			return p.buffer.Read(to)
		}
	}
}

func (p *pipe) write(data []byte) (written int, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ; ; p.wait(&p.writer) {
		if err := p.writer.err(); err != nil {
			return written, err
		}
		if p.isReset {
			return written, os.NewSyscallError("write", syscall.EPIPE)
		}
		p.isReset = p.reader.isClosed // as with TCP, the first write after the reader has left seems to succeed
		if size := min(len(data)-written, bufferBytes-p.buffer.Len()); size > 0 {
			p.buffer.Write(data[written : written+size])
			written += size
			p.changed.Broadcast()
		}
		if written == len(data) {
			return written, nil
		}
		if p.isReset {
			return written, os.NewSyscallError("write", syscall.ECONNRESET)
		}
	}
}

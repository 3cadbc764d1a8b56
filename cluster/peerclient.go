package cluster

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"warder/cluster/transport"
)

// quickCallTimeout limits requests that a member answers without waiting for a disk or for other members.
const quickCallTimeout = time.Second

// errNotSent means that a request had no effect: it was not sent, or the member stopped before processing it.
var errNotSent = errors.New("the request was not sent")

// peerClient sends requests to other members, over one stream to each.
type peerClient struct {
	network   transport.Network
	addressOf func(id string) (hostPort string, ok bool)

	toldOfRemoval atomic.Pointer[time.Time] // when a member last refused this node as removed; nil means never

	mu      sync.Mutex // guards all below
	conns   map[string]*peerConn
	closed  bool
	running sync.WaitGroup
}

func newPeerClient(network transport.Network, addressOf func(string) (string, bool)) *peerClient {
	return &peerClient{network: network, addressOf: addressOf, conns: map[string]*peerConn{}}
}

// call sends one request to the member with this ID, and returns the body of the response. An error that wraps errNotSent means
// that the request had no effect.
func (c *peerClient) call(ctx context.Context, id string, operation byte, body []byte) ([]byte, error) {
	conn, err := c.connTo(ctx, id)
	if err != nil {
		return nil, errors.Join(errNotSent, err)
	}
	response, err := conn.call(ctx, operation, body)
	if err != nil {
		return nil, fmt.Errorf("request to node %s: %w", id, err)
	}
	if response.kind == statusDone && conn.isUnproven.Load() {
		return restrictResponse(operation, response.body)
	}
	return response.body, decodeError(response)
}

// respondsWithoutProof reports whether a stream to the member is open, on which it has responded without a required proof.
func (c *peerClient) respondsWithoutProof(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn := c.conns[id]
	return conn != nil && conn.isUnproven.Load()
}

// callWithTimeout is call with a timeout of quickCallTimeout. After a timeout it closes the stream, so that the next request does not
// wait for a dead connection.
func (c *peerClient) callWithTimeout(ctx context.Context, id string, operation byte, body []byte) ([]byte, error) {
	limited, cancel := context.WithTimeout(ctx, quickCallTimeout)
	defer cancel()
	response, err := c.call(limited, id, operation, body)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		c.disconnect(id)
	}
	return response, err
}

// connTo returns the stream to a member. It connects if no stream is open.
func (c *peerClient) connTo(ctx context.Context, id string) (*peerConn, error) {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return nil, ErrClosed
	}
	conn := c.conns[id]
	if conn == nil {
		conn = &peerConn{ready: make(chan struct{}), pending: map[uint64]chan frame{}, send: make(chan []byte, 64)}
		conn.ctx, conn.cancel = context.WithCancel(context.Background())
		c.conns[id] = conn
		c.running.Go(func() { c.connect(conn, id) })
	}
	c.mu.Unlock()
	select {
	case <-conn.ready:
		return conn, nil
	case <-conn.ctx.Done():
		return nil, fmt.Errorf("cannot connect to node %s", id)
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// connect opens the stream to a member, and then sends requests and receives responses until the stream ends.
func (c *peerClient) connect(conn *peerConn, id string) {
	defer c.drop(conn, id)
	hostPort, ok := c.addressOf(id)
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(conn.ctx, quickCallTimeout)
	defer cancel()
	stream, err := c.network.Dial(ctx, id, hostPort, transport.Forward)
	if err != nil {
		return
	}
	close(conn.ready)
	if errors.Is(conn.run(stream), transport.ErrRemoved) {
		c.toldOfRemoval.Store(new(time.Now()))
	}
}

// drop closes a stream. The next request opens a new one.
func (c *peerClient) drop(conn *peerConn, id string) {
	conn.cancel()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conns[id] == conn {
		delete(c.conns, id)
	}
}

// disconnect closes the stream to a member. Requests that wait for a response fail with an unknown outcome.
func (c *peerClient) disconnect(id string) {
	c.mu.Lock()
	conn := c.conns[id]
	c.mu.Unlock()
	if conn != nil {
		c.drop(conn, id)
	}
}

func (c *peerClient) close() {
	c.mu.Lock()
	c.closed = true
	for _, conn := range c.conns {
		conn.cancel()
	}
	c.mu.Unlock()
	c.running.Wait()
}

// peerConn is the client's side of a stream with requests to one member.
type peerConn struct {
	ready       chan struct{}   // closed when the stream is open
	ctx         context.Context //nolint:containedctx // ends with the stream
	cancel      context.CancelFunc
	send        chan []byte
	saidGoodbye atomic.Bool // the member sent statusGoodbye
	isUnproven  atomic.Bool // the member has responded without a required proof

	mu      sync.Mutex // guards all below
	lastID  uint64
	pending map[uint64]chan frame // channels for the responses, by request ID
}

func (c *peerConn) call(ctx context.Context, operation byte, body []byte) (frame, error) {
	response := make(chan frame, 1)
	c.mu.Lock()
	c.lastID++
	id := c.lastID
	c.pending[id] = response
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.pending, id)
	}()
	select {
	case c.send <- appendFrame(make([]byte, 0, frameHeaderSize+len(body)), frame{operation, id, body}):
	case <-c.ctx.Done():
		return frame{}, errNotSent
	case <-ctx.Done():
		return frame{}, errors.Join(errNotSent, context.Cause(ctx))
	}
	select {
	case received := <-response:
		return received, nil
	case <-c.ctx.Done():
		return c.responseAfterClose(response)
	case <-ctx.Done():
		return frame{}, context.Cause(ctx)
	}
}

// responseAfterClose returns a response that arrived just before the stream ended.
func (c *peerConn) responseAfterClose(response <-chan frame) (frame, error) {
	select {
	case received := <-response:
		return received, nil
	default:
	}
	if c.saidGoodbye.Load() {
		return frame{}, errNotSent
	}
	return frame{}, errors.New("the connection was lost before the response")
}

// run sends requests and receives responses until the stream breaks or is closed. It returns the error of receive.
func (c *peerConn) run(stream net.Conn) (err error) {
	var both sync.WaitGroup
	both.Go(func() { defer c.cancel(); writeFrames(stream, c.send, c.ctx.Done()) })
	both.Go(func() { defer c.cancel(); err = c.receive(stream) })
	<-c.ctx.Done()
	_ = stream.Close()
	both.Wait()
	return err
}

// receive passes each response to the caller that waits for it, until the stream ends.
func (c *peerConn) receive(stream net.Conn) error {
	in := bufio.NewReaderSize(stream, 64<<10)
	for {
		received, err := readFrame(in)
		if err != nil {
			return err
		}
		if received.kind == statusGoodbye {
			c.saidGoodbye.Store(true)
			return nil
		}
		c.isUnproven.Store(!transport.IsProven(stream))
		c.mu.Lock()
		response := c.pending[received.id]
		delete(c.pending, received.id)
		c.mu.Unlock()
		if response != nil {
			response <- received
		}
	}
}

// writeFrames writes the frames from send to the stream, until send or stop is closed or a write fails. It flushes its buffer
// when no further frame is waiting.
func writeFrames(stream net.Conn, send <-chan []byte, stop <-chan struct{}) {
	out := bufio.NewWriterSize(stream, 64<<10)
	for {
		select {
		case data, more := <-send:
			if !more {
				_ = out.Flush() // an error does not matter, because the caller closes the stream next
				return
			}
			if _, err := out.Write(data); err != nil {
				return
			}
		case <-stop:
			return
		}
		if len(send) == 0 && out.Flush() != nil {
			return
		}
	}
}

package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	"warder/api/gateway"
	"warder/internal/wsconn"
)

// BrokerSocketRequest opens a bot's private WebSocket.
type BrokerSocketRequest struct {
	URL            string // with the broker's real host, such as wss://stream.bybit.com/v5/private
	Header         http.Header
	Lease, Renewal string // as in [BrokerRequest]
	// Login is the bot's first text message with the lease, if it is known. It is not sent; it only gives a refusal the broker's form.
	Login []byte
	// IsGreeted means that the bot has already got the frames with which the broker greets a new connection.
	IsGreeted bool
}

// SocketRefusedError means that a node or the broker has refused to open a WebSocket.
type SocketRefusedError struct {
	Outcome gateway.Outcome // [gateway.Answered] if the broker has refused
	Status  int
	Message string
	Body    []byte // for the bot

	header     http.Header // of the node's response
	onlyAtNode bool        // a rate limit of one node has held the request back
}

// isFinal reports whether every other node would refuse too.
func (e *SocketRefusedError) isFinal() bool {
	return e.Outcome != gateway.Unsent || (e.Status == http.StatusTooManyRequests && !e.onlyAtNode)
}

func (e *SocketRefusedError) Error() string { return e.Message }

// SocketClosedError says why a WebSocket has ended. The broker may have executed the messages that it has not answered.
type SocketClosedError struct {
	Status int // RFC 6455, section 7.4
	Reason string
}

func (e *SocketClosedError) Error() string {
	return fmt.Sprintf("the WebSocket is closed with the status %d: %s", e.Status, e.Reason)
}

// BrokerSocket is a bot's WebSocket to a broker, through a node. Read must not be called concurrently. It must be called
// continuously: a node closes the connection if a message is not read for some seconds.
type BrokerSocket struct {
	conn   *wsconn.Socket
	client *Client
	node   *endpoint
}

const (
	// socketOpenTimeout includes the node's connection to the broker.
	socketOpenTimeout = 15 * time.Second
	// socketWriteTimeout is longer than a node needs for a message.
	socketWriteTimeout = 45 * time.Second
	// pingPatience is how long a ping waits before the client asks whether the node answers at all.
	pingPatience = time.Second
	maxLogin     = 4 << 10 // bytes
)

// OpenBrokerSocket opens a WebSocket through the first node that can. The error is a [SocketRefusedError] if a node has answered.
// ctx bounds only the opening. The caller must close the socket.
func (c *Client) OpenBrokerSocket(ctx context.Context, r BrokerSocketRequest) (socket *BrokerSocket, err error) {
	header := endToEndHeaders(r.Header)
	for name := range header {
		if strings.HasPrefix(http.CanonicalHeaderKey(name), "Sec-Websocket-") || http.CanonicalHeaderKey(name) == "Origin" {
			delete(header, name)
		}
	}
	header.Set(gateway.URLHeader, r.URL)
	header.Set(gateway.LeaseHeader, r.Lease)
	header.Set(gateway.RenewalHeader, r.Renewal)
	header.Set(gateway.GreetedHeader, fmt.Sprint(r.IsGreeted))
	if len(r.Login) <= maxLogin {
		header.Set(gateway.LoginHeader, base64.StdEncoding.EncodeToString(r.Login))
	}
	return c.openSocket(ctx, gateway.SocketPath, header)
}

// openSocket opens a WebSocket at the first node that accepts it.
func (c *Client) openSocket(ctx context.Context, path string, header http.Header) (socket *BrokerSocket, err error) {
	var refused *SocketRefusedError
	var failed failures
	route := brokerRoute{client: c}
	for e := range route.endpoints() {
		if socket, err = c.openSocketAt(ctx, e, path, header); err == nil {
			c.keep(e)
			return socket, nil
		}
		if failure, isUnreached := errors.AsType[*Error](err); isUnreached {
			failed.add(failure)
			c.leave(e)
		}
		if latest, ok := errors.AsType[*SocketRefusedError](err); ok {
			if latest.isFinal() {
				return nil, latest
			}
			route.noteUnsent(e, latest.header)
			if refused == nil || !refused.onlyAtNode { // see [isHeldBack]
				refused = latest
			}
		}
		if ctx.Err() != nil {
			break
		}
	}
	if refused != nil {
		return nil, refused
	}
	if len(failed) >= len(c.endpoints) {
		return nil, failed.summary()
	}
	return nil, err
}

func (c *Client) openSocketAt(ctx context.Context, e *endpoint, path string, header http.Header) (*BrokerSocket, error) {
	if e.socket != "" {
		return nil, errors.New("cannot reach an exchange through a node's Unix socket; use an https endpoint of the node")
	}
	ctx, cancel := context.WithTimeout(ctx, socketOpenTimeout)
	defer cancel()
	conn, refusal, err := wsconn.DialSocket(ctx, wsconn.Transport(c.transport.brokersAt(e).Dial), "wss://"+e.base.Host+path, header)
	switch {
	case err != nil:
		return nil, newError(err, path, &attempt{endpoint: e})
	case conn != nil:
		conn.SetReadLimit(2 * gateway.MaxBrokerMessage) // stand-ins are longer than tokens
		return &BrokerSocket{conn: conn, client: c, node: e}, nil
	}
	outcome := gateway.Outcome(refusal.Header.Get(gateway.OutcomeHeader))
	if outcome == "" {
		return nil, fmt.Errorf("%s answers with the status %d; it is no node, or its release does not serve %s", e.base.Host, refusal.Status, path)
	}
	message, _ := base64.StdEncoding.DecodeString(refusal.Header.Get(gateway.MessageHeader)) // the broker's refusal has none
	if len(message) == 0 {
		message = fmt.Appendf(nil, "the exchange has refused the WebSocket with the status %d", refusal.Status)
	}
	refused := &SocketRefusedError{
		Outcome: outcome, Status: refusal.Status, Message: string(message), Body: refusal.Body, header: refusal.Header,
	}
	if status, isSet := statusForBot(refusal.Header); isSet {
		refused.Status, refused.onlyAtNode = status, true
	}
	return nil, refused
}

// Read returns the next message of the broker, or a node's refusal in the broker's form. The error is a [SocketClosedError].
// If ctx ends, the socket is closed.
func (s *BrokerSocket) Read(ctx context.Context) (data []byte, isBinary bool, err error) {
	kind, data, err := s.conn.Read(ctx)
	if err != nil {
		status, reason := wsconn.CloseReason(err, "the connection to Warder has ended; check your orders after you have connected again")
		return nil, false, &SocketClosedError{int(status), reason}
	}
	return data, kind == websocket.MessageBinary, nil
}

// Write sends a message of the bot. Its answer, or its refusal, arrives through Read.
func (s *BrokerSocket) Write(data []byte, isBinary bool) error {
	if isBinary {
		return s.send(gateway.KindBinary, data)
	}
	return s.send(gateway.KindText, data)
}

// Renew tells the node of a later renewal of the lease. Otherwise the socket ends when the earlier one does.
func (s *BrokerSocket) Renew(renewal string) error {
	return s.send(gateway.KindRenewal, []byte(renewal))
}

func (s *BrokerSocket) send(kind byte, data []byte) error {
	return wsconn.Write(s.conn, append([]byte{kind}, data...), true, socketWriteTimeout)
}

// Ping waits until the node shows that it still runs. That can take as long as the node needs for a message. If the node does not answer
// [Client.CheckReady] either, requests leave it, and Ping gives up at once with [context.DeadlineExceeded].
func (s *BrokerSocket) Ping(ctx context.Context) error {
	ended := make(chan error, 1)
	go func() { ended <- s.conn.Ping(ctx) }()
	for {
		select {
		case err := <-ended:
			return err
		case <-time.After(pingPatience):
		}
		_, isSilent := errors.AsType[*Error](s.client.checkReady(ctx, s.node)) // a node that is not ready may still pass exits
		if isSilent && len(ended) == 0 {
			return fmt.Errorf("the node at %s does not answer: %w", s.node.text, context.DeadlineExceeded)
		}
	}
}

// PingBroker waits until the broker has answered a ping. Calls must not overlap.
func (s *BrokerSocket) PingBroker(ctx context.Context) error { return s.conn.Probe(ctx) }

// OnBrokerPing sets a function that is called after the broker's pings, which the node answers. It must not wait. Set it before the first Read.
func (s *BrokerSocket) OnBrokerPing(pinged func()) {
	s.conn.OnPing = func(payload []byte) bool {
		if wsconn.IsRelayed(payload) {
			pinged()
		}
		return true
	}
}

// Close closes the socket. The node still sends the messages that were written before.
func (s *BrokerSocket) Close() { wsconn.Close(s.conn, websocket.StatusNormalClosure, "") }

package botproxy

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"warder/api/gateway"
	"warder/internal/http1"
	"warder/internal/wait"
	"warder/internal/wsconn"
)

// loginWait is how long the agent waits for a login before it connects to the broker itself. Some bots wait for the broker's greeting.
const loginWait = 250 * time.Millisecond

// lastLoginWait is how long a bot can still log in through a node after the agent has failed to open the stream that its URL names.
const lastLoginWait = 2 * time.Second

// When a bot logs in later, the node's new connection gets the bot's first messages again, and all that change subscriptions.
const (
	repeatedFirstMessages = 8
	maxRepeated           = 256 << 10 // bytes
)

// relayUntilLogin connects the bot with the broker directly, until a message has a lease. It returns the messages that the node must get,
// or nil if the connection has ended.
func (s *botSocket) relayUntilLogin() (repeated []botMessage) {
	if s.closesForRealKey(s.request.URL, s.request.Header, nil) {
		return nil
	}
	direct := s.public
	defer direct.close()
	timer := time.AfterFunc(loginWait, direct.connect)
	defer timer.Stop()
	for count, size := 0, 0; ; count++ {
		m, err := s.read()
		if err != nil {
			return nil
		}
		if s.request.Lease = s.leaseOf(m.data); s.request.Lease != "" {
			if size > maxRepeated {
				wsconn.Close(s.bot, websocket.StatusServiceRestart, "warder agent: too many subscriptions before the login; connect again, and log in first")
				return nil
			}
			if s.request.IsGreeted = direct.close(); !m.isBinary {
				s.request.Login = m.data
			}
			return append(repeated, m)
		}
		if s.closesForRealKey("", nil, m.data) {
			return nil
		}
		if size <= maxRepeated && (count < repeatedFirstMessages || bytes.Contains(bytes.ToLower(m.data), []byte("subscri"))) {
			repeated, size = append(repeated, m), size+len(m.data)
		}
		if err := direct.write(m); err != nil {
			wsconn.Close(s.bot, websocket.StatusTryAgainLater, "warder agent: "+err.Error())
			return nil
		}
	}
}

// closesForRealKey ends the connection if the agent refuses its opening request, or a message.
func (s *botSocket) closesForRealKey(address string, header http.Header, message []byte) bool {
	isRefused := s.refusesRealKey(s.host, address, header, message)
	if isRefused {
		wsconn.Close(s.bot, websocket.StatusPolicyViolation, "warder agent: the login or message is signed with a real key; give the bot its lease")
	}
	return isRefused
}

// namesStream reports whether a URL subscribes to a stream, as /ws/btcusdt@trade, /ws/!bookTicker and /stream?streams=NAME do.
// Such a bot need never send a message.
func namesStream(address string) bool {
	parsed, err := url.Parse(address)
	return err == nil && (strings.ContainsAny(parsed.Path, "@!") || parsed.Query().Has("streams"))
}

// directSocket is the agent's own connection to a broker. It passes the broker's messages to the bot.
type directSocket struct {
	connect func() // starts connecting, once
	cancel  func()
	opened  chan struct{} // closed when conn or err is set
	ended   chan struct{}
	// isSubscribed says that the URL names a stream. Otherwise the bot needs the connection only when it sends a message without a lease:
	// it may be waiting to log in, on a machine that reaches only the nodes.
	isSubscribed bool

	conn       *wsconn.Socket
	err        error
	hasRelayed bool // valid after ended
}

func (s *botSocket) newDirectSocket(ctx context.Context) *directSocket {
	ctx, cancel := context.WithCancel(ctx)
	d := &directSocket{cancel: cancel, opened: make(chan struct{}), ended: make(chan struct{}), isSubscribed: namesStream(s.request.URL)}
	d.connect = sync.OnceFunc(func() {
		go func() {
			defer close(d.ended)
			d.conn, d.err = s.dialBroker(ctx)
			close(d.opened)
			if d.err == nil {
				s.relayFromBroker(ctx, d)
			} else if ctx.Err() == nil {
				s.config.Log("WebSocket without a lease to %s: %s", s.host, d.err)
				if d.isSubscribed && wait.Sleep(ctx, lastLoginWait) == nil {
					wsconn.Close(s.bot, websocket.StatusTryAgainLater, "warder agent: "+d.err.Error())
				}
			}
		}()
	})
	return d
}

func (s *botSocket) dialBroker(ctx context.Context) (*wsconn.Socket, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	header := maps.Clone(s.request.Header)
	maps.DeleteFunc(header, func(name string, _ []string) bool {
		return http1.IsHopByHop(name) || strings.HasPrefix(name, "Sec-Websocket-")
	})
	conn, refusal, err := wsconn.DialSocket(ctx, s.direct.Transport, s.request.URL, header)
	switch {
	case s.isSelfConnection(err):
		return nil, errLoop
	case err != nil:
		return nil, fmt.Errorf("no answer from %s: %w", s.host, err)
	case refusal != nil:
		return nil, fmt.Errorf("%s refuses the WebSocket with the status %d", s.host, refusal.Status)
	}
	conn.SetReadLimit(gateway.MaxBrokerMessage)
	conn.OnPing = func([]byte) bool {
		s.bot.Signal()
		return true
	}
	return conn, nil
}

func (s *botSocket) relayFromBroker(ctx context.Context, d *directSocket) {
	defer d.conn.CloseNow() //nolint:errcheck // it may be closed already
	for {
		kind, data, err := d.conn.Read(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			status, reason := wsconn.CloseReason(err, "warder agent: the connection to the exchange has ended")
			wsconn.Close(s.bot, status, reason)
			return
		}
		d.hasRelayed = true
		if wsconn.Write(s.bot, data, kind == websocket.MessageBinary, botWriteTimeout) != nil {
			return
		}
	}
}

// write sends a message of the bot. It returns an error only if the connection could not be opened.
func (d *directSocket) write(m botMessage) error {
	d.connect()
	if <-d.opened; d.err == nil {
		_ = wsconn.Write(d.conn, m.data, m.isBinary, botWriteTimeout) // relayFromBroker reports a broken connection
	}
	return d.err
}

func (d *directSocket) isOpen() bool {
	select {
	case <-d.opened:
		return d.err == nil
	default:
		return false
	}
}

// ping waits until the connection is open, and the broker has answered a ping. It succeeds at once while the bot needs no connection.
func (d *directSocket) ping(ctx context.Context) error {
	if !d.isSubscribed && !d.isOpen() {
		return nil
	}
	if err := wait.For(ctx, d.opened); err != nil {
		return err
	}
	if d.err != nil {
		return d.err
	}
	return d.conn.Probe(ctx)
}

// close ends the connection, and reports whether the bot has got a message from it.
func (d *directSocket) close() (hasRelayed bool) {
	d.cancel()
	d.connect() // so that the timer cannot start it later
	<-d.ended
	return d.hasRelayed
}

package websocket

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	protocol "warder/api/gateway"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wsstream"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/gateway/turns"
	"warder/internal/wsconn"
)

const (
	// writeTimeout is how long a side may take to accept a frame.
	writeTimeout = 5 * time.Second
	// maxGreetings is how many of the broker's first frames can be greetings.
	maxGreetings = 8
)

// connection is one bot's WebSocket, with the node's WebSocket to the broker.
type connection struct {
	*Relay
	*gateway.Link
	// These fields do not change after the opening.
	network netip.Prefix
	stream  *wsstream.Stream
	broker  wsconn.Conn

	queue                                 turns.Queue[outline]
	isLoggedIn, hasOutdatedLogin, hasSent atomic.Bool
	hasLeft                               atomic.Bool // the bot has closed the connection

	ready             chan struct{} // nil unless the broker announces that it takes messages
	hasWaitedForReady bool          // only for readAgent
	// The broker's acceptance, or its refusal, would now answer a login.
	awaitsAcceptance, awaitsRefusal atomic.Bool

	greetingsLeft int       // only for readBroker
	lastPing      time.Time // only for Relay.Run

	mustReconnect atomic.Bool
	keepAlives    atomic.Int32 // since the last ping
	brokerFrames  atomic.Uint64
	answers       answers
	brokerClosed  chan struct{}
	messages      sync.WaitGroup // that are not settled
}

// Run implements [gateway.Relayed].
func (c *connection) Run() {
	go c.readBroker()
	status, reason := wsconn.CloseReason(c.readAgent(), "")
	c.hasLeft.Store(true)
	c.queue.AwaitBelow(1, 1) // a bot may close right after its last order
	c.cutOff(status, reason)
	c.messages.Wait() // the limits need the answers, even if the bot has left
	wsconn.Close(c.broker, websocket.StatusNormalClosure, "")
	<-c.brokerClosed
}

// cutOff closes the bot's side. It does not wait.
func (c *connection) cutOff(status websocket.StatusCode, reason string) {
	if !c.IsCutOff.Swap(true) {
		c.Links.Go(func() { wsconn.Close(c.Agent, status, reason) })
	}
}

// Stop implements [gateway.Relayed]. It does not wait for answers.
func (c *connection) Stop() {
	c.cutOff(websocket.StatusServiceRestart, "Warder: the node is stopping; check your orders after you have connected again")
	c.closeBrokerNow()
}

func (c *connection) closeBrokerNow() {
	c.Links.Go(func() { _ = c.broker.CloseNow() }) // it may be closed already
}

// Abort implements [gateway.Relayed].
func (c *connection) Abort(text string) {
	c.cutOff(websocket.StatusInternalError, text)
	c.closeBrokerNow()
}

// readAgent handles the agent's messages until the bot's side ends.
func (c *connection) readAgent() error {
	for {
		_, data, err := c.Agent.Read(context.Background())
		if err != nil {
			return err
		}
		if len(data) == 0 || c.IsCutOff.Load() {
			continue
		}
		frame := framing.Frame{Data: data[1:], IsBinary: data[0] == protocol.KindBinary}
		switch {
		case data[0] == protocol.KindRenewal && c.Renew(data[1:]):
		case data[0] != protocol.KindText && data[0] != protocol.KindBinary:
			c.cutOff(websocket.StatusUnsupportedData, "Warder: the agent has sent an unknown kind of message")
		case c.stream.IsKeepAlive(frame) && c.keepAlives.Add(1) <= maxKeepAlives:
			_ = c.writeToBroker(frame) // readBroker notices a broken connection
		default:
			c.waitUntilReady()
			c.handle(frame)
		}
	}
}

// readBroker passes the broker's frames on until the broker's side ends.
func (c *connection) readBroker() {
	defer close(c.brokerClosed)
	defer c.AbortAfterPanic()
	var err error
	for err == nil {
		err = c.relayFrame()
	}
	c.noteClosing(err)
	status, reason := wsconn.CloseReason(err, "Warder: the connection to the exchange has ended; check your orders after you have connected again")
	c.cutOff(status, string(c.stream.Redact(framing.Frame{Data: []byte(reason)}).Data))
	c.closeBrokerNow()
}

func (c *connection) relayFrame() error {
	kind, reader, err := c.broker.Reader(context.Background())
	if err != nil {
		return err
	}
	received, err := c.cfg.Brokers.ReadFrame(reader, c.network)
	defer received.Release()
	if err != nil {
		return err
	}
	frame := framing.Frame{Data: received.Body, IsBinary: kind == websocket.MessageBinary}
	c.brokerFrames.Add(1)
	incoming := c.stream.Read(frame)
	if incoming.IsFill {
		c.Session.NoteFill()
	}
	if incoming.IsReady {
		c.noteReady()
	}
	c.noteLogin(incoming.Login)
	if c.greetingsLeft > 0 {
		if c.greetingsLeft--; incoming.IsGreeting {
			return nil
		}
	}
	if waiting := c.answers.take(incoming.AnswerTo); waiting != nil {
		defer c.answers.finish()
		waiting.answer <- incoming
		<-waiting.settled // the bot's next order may depend on this one
		if parts := waiting.refused; parts != nil {
			frame.Data = parts.Answer(frame.Data, parts.Refusals)
		}
	}
	c.writeToBot(c.stream.ReplaceIDs(c.stream.Redact(frame), c.answers.restoreIDs))
	return nil
}

func (c *connection) writeToBot(f framing.Frame) {
	// readAgent notices any other error.
	if !c.IsCutOff.Load() && errors.Is(wsconn.Write(c.Agent, f.Data, f.IsBinary, writeTimeout), context.DeadlineExceeded) {
		c.cutOff(websocket.StatusPolicyViolation, "Warder: the bot does not read its messages")
	}
}

func (c *connection) writeToBroker(f framing.Frame) error {
	return wsconn.Write(c.broker, f.Data, f.IsBinary, writeTimeout)
}

// relayPings lets the bot's pings prove that the broker answers, and tells the bot of the broker's pings.
func (c *connection) relayPings(toBroker *wsconn.Socket) {
	toBroker.OnPing = func([]byte) bool {
		c.Agent.Signal()
		return true
	}
	c.Agent.OnPing = func(payload []byte) bool {
		if !wsconn.IsRelayed(payload) {
			return true
		}
		c.Agent.AnswerAfter(payload, toBroker.Probe)
		return false
	}
}

// maxKeepAlives is how many keep-alives may pass between two pings. Further ones are decided like other messages, and so rate-limited.
const maxKeepAlives = 40

// pingIfDue pings the broker, and closes the connection if the broker does not answer. Some brokers close connections without pings.
func (c *connection) pingIfDue(now time.Time) {
	if now.Sub(c.lastPing) < gateway.PingInterval {
		return
	}
	c.lastPing = now
	c.keepAlives.Store(0)
	c.Links.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), gateway.PingTimeout)
		defer cancel()
		before := c.brokerFrames.Load()
		if c.broker.Ping(ctx) != nil && c.brokerFrames.Load() == before { // not every broker answers pings
			_ = c.broker.CloseNow() // it may be closed already
		}
	})
}

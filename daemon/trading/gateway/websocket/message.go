package websocket

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/coder/websocket"

	protocol "warder/api/gateway"
	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wsstream"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/gateway/turns"
)

const (
	// messageTimeout is how long a message may take from the start of its turn to its answer.
	messageTimeout = 30 * time.Second
	// maxAbandoned is the age above which an entry is not sent if the bot has left.
	maxAbandoned = 2 * time.Second
	// Above these bounds on its waiting messages, a connection reads no further one.
	maxWaiting, maxWaitingBytes = 128, 256 << 10
	// overtakeAfter is how long each message keeps its place. So the messages of an ordinary burst are parsed only once.
	overtakeAfter = 10 * time.Millisecond
	// roundTrip delays a refusal at an unofficial interface. iqoptionapi clears its last answer after it has sent a message. So it loses a
	// refusal that is faster than the exchange, and waits for ever.
	roundTrip = 100 * time.Millisecond
)

var (
	errNotLoggedIn = problem.Public(problem.LeaseInvalid, "the connection has not logged in with the lease")
	errAbandoned   = problem.Public(problem.IllegalState, "the bot has closed the connection while the order waited, so it was not sent")
)

// outline parses a waiting message at its first call.
type outline = func() wsstream.Outline

// message is one message of a bot on the order path. It implements [gateway.Message].
type message struct {
	*connection
	frame   framing.Frame
	arrived time.Time
	turn    *turns.Turn[outline]
	logsIn  bool

	id, botID string // empty if the node does not wait for an answer
	answer    chan wsstream.Incoming
	settled   chan struct{}
	uncount   func()                // nil unless the message counts as waiting
	refused   *gateway.RefusedParts // nil unless the answer needs Warder's errors for them; read it when the message is settled
}

// handle takes a message along the order path in the background. It waits only if too many messages wait.
func (c *connection) handle(frame framing.Frame) {
	t := c.queue.Add(sync.OnceValue(func() wsstream.Outline { return c.stream.Outline(frame) }), len(frame.Data))
	m := &message{connection: c, frame: frame, arrived: time.Now(), turn: t, settled: make(chan struct{})}
	c.messages.Add(1)
	c.Links.GoWithMessage(c.brokerClosed, func() {
		defer c.messages.Done()
		defer m.turn.End()
		defer close(m.settled)
		defer c.AbortAfterPanic()
		t.Await(overtakeAfter, m.mayPass)
		if !c.IsCutOff.Load() {
			m.run()
		}
	})
	c.queue.AwaitBelow(maxWaiting, maxWaitingBytes)
}

// mayPass reports whether the message may be sent before an earlier one. Before the login, any read can be the login.
func (m *message) mayPass(earlier outline) bool {
	return m.turn.Message().MayPass(earlier) && (!earlier().OnlyReads || m.isLoggedIn.Load())
}

func (m *message) run() {
	ctx, cancel := context.WithTimeout(context.Background(), messageTimeout)
	defer cancel()
	defer func() {
		if m.uncount != nil {
			m.uncount()
		}
	}()
	result := m.entry.Send(ctx, m.NewRequest(rand.Text(), m))
	m.refused = result.RefusedParts
	// After an unknown outcome the bot gets nothing, as from a broker that does not answer. A refusal would make it repeat the order.
	if body := m.refused.AnswerForAll(); body != nil {
		m.writeToBot(framing.Frame{Data: bytes.ReplaceAll(body, []byte(m.id), []byte(m.botID))})
	} else if result.Outcome == protocol.Refused || result.Outcome == protocol.Unsent {
		if m.stream.Profile().Experimental {
			m.turn.End()
			time.Sleep(roundTrip)
		}
		for _, frame := range m.stream.Refusal(m.frame, result.Err, result.Outcome == protocol.Unsent, result.Message) {
			m.writeToBot(frame)
		}
	}
	m.cfg.Observe(Name, result.Reason, time.Since(m.arrived))
}

// Parse implements [gateway.Message].
func (m *message) Parse(p *broker.Profile) (*broker.Call, error) {
	if p != m.stream.Profile() {
		return nil, gateway.ErrCredentialChanged
	}
	return m.stream.Parse(m.frame)
}

// Prepare implements [gateway.Message].
func (m *message) Prepare(v gateway.Verified) (call broker.LeasedCall, err error) {
	m.logsIn = v.Call.LogsIn()
	switch {
	case v.Call.Class() == broker.ClassRead: // bots keep a listen key for long, so an outdated token may still read
		m.hasOutdatedLogin.CompareAndSwap(false, v.HasOutdatedToken)
		return v.Call, nil
	case v.HasOutdatedToken || m.hasOutdatedLogin.Load():
		m.mustReconnect.Store(true)
		return call, gateway.ErrCredentialChanged
	case !m.logsIn && !m.isLoggedIn.Load():
		return call, errNotLoggedIn
	}
	if m.uncount, err = m.entry.CountWaiting(v); err != nil {
		return call, err
	}
	m.id = m.answers.newID()
	call, m.botID, err = v.Call.WithID(m.id)
	return call, err
}

// CheckEntry implements [gateway.EntryChecker]. On its next connection, the bot could learn that the order does not exist, and it would
// then appear.
func (m *message) CheckEntry() error {
	if m.hasLeft.Load() && time.Since(m.arrived) > maxAbandoned {
		return errAbandoned
	}
	return nil
}

// Send implements [gateway.Transport]. The node waits for no answer to a read; the response then has the status 202.
func (m *message) Send(ctx context.Context, signed *broker.Signed, _ netip.Prefix) (gateway.Response, error) {
	frame, err := m.stream.Outgoing(m.frame, signed)
	if err != nil { // on a new connection, the bot can go on
		m.cutOff(websocket.StatusServiceRestart, "Warder: "+err.Error())
	}
	if m.IsCutOff.Load() {
		return gateway.Response{}, fmt.Errorf("%w: the connection is closing", gateway.ErrNotSent)
	}
	if m.logsIn && !m.isLoggedIn.Swap(true) {
		m.awaitLoginAnswer()
	}
	m.hasSent.Store(true)
	if m.id != "" {
		m.answer = make(chan wsstream.Incoming, 1)
		m.answers.expect(m)
	}
	err = m.writeToBroker(frame)
	m.turn.End()
	switch {
	case m.id != "":
		return m.waitForAnswer(ctx)
	case err != nil:
		return gateway.Response{}, gateway.ErrCutShort
	}
	return gateway.Response{Status: http.StatusAccepted}, nil
}

func (m *message) waitForAnswer(ctx context.Context) (gateway.Response, error) {
	var incoming wsstream.Incoming
	select {
	case incoming = <-m.answer:
	case <-ctx.Done():
	case <-m.brokerClosed:
	}
	if incoming.AnswerTo == "" {
		if m.answers.take(m.id) != nil {
			m.answers.finish()
			return gateway.Response{}, gateway.ErrCutShort
		}
		incoming = <-m.answer // it has arrived at the same moment
	}
	status, body := incoming.Answer()
	return gateway.Response{Status: status, Body: body}, nil
}

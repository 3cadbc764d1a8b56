package fix

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/netip"
	"slices"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/fixsession"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/gateway"
)

const (
	// messageTimeout is how long a message may take from the start of its turn to its answer.
	messageTimeout = 30 * time.Second
	// turnTimeout is how long an order may wait for its turn. The market may have moved since.
	turnTimeout = 15 * time.Second
	// readyTimeout is how long after its arrival a message waits for the exchange to accept the node's numbers.
	readyTimeout = 5 * time.Second
)

var (
	errRepeated = problem.Public(problem.IllegalState,
		"the message is marked as a possible repetition, so Warder has not sent it now; an earlier copy may have been executed, so ask for the order's status")
	errQueueFull = problem.Public(problem.RateLimited, "too many messages of the session wait for their turn, so this one was not sent; send more slowly")
	errEnding    = problem.Public(problem.ShuttingDown, "the session is ending, so the message was not sent; log on again")
	errTooLate   = problem.Public(problem.RateLimited, "the message has waited too long for its turn, so it was not sent")
)

// submit gets the bot's Rejects and application messages in their order.
func (s *session) submit(m received) {
	if kind := m.Type(); kind == typeReject || kind == typeBusinessReject { // an answer could begin an endless exchange of rejects
		return
	}
	m.Message = s.withoutToken(m.Message)
	switch {
	case !m.isRepeated():
		s.lastOriginal = m.Get(tagSendingTime)
	case isProvedNew(m, s.lastOriginal):
		m.Message = slices.DeleteFunc(m.Message, func(f fixmsg.Field) bool { return f.Tag == tagPossDup })
	}
	s.unfinished.Add(1)
	cause := errEnding
	if !s.isEnding.Load() {
		if s.queue.add(&turn{received: m, arrived: time.Now()}) {
			return
		}
		cause = errQueueFull
	}
	defer s.finish()
	began := time.Now()
	s.conclude(m, s.entry.Refuse(context.Background(), s.NewRequest(rand.Text(), nil), cause), began)
}

// isProvedNew reports whether a repeated message cannot have reached a node before. Its number was left out on this connection, and the bot
// has made it after the Logon and after the last message that has arrived. lastOriginal is the SendingTime of that one.
func isProvedNew(m received, lastOriginal string) bool {
	const layout = "20060102-15:04:05" // Parse also accepts a fraction of a second
	made, err := time.Parse(layout, m.Get(tagOrigSendingTime))
	last, lastErr := time.Parse(layout, lastOriginal)
	return m.fillsGap && m.Get(tagPossResend) != "Y" && err == nil && lastErr == nil && made.After(last)
}

// conclude tells the bot if its message was not sent. After an unknown outcome the bot gets nothing: a refusal would make it repeat the order.
func (s *session) conclude(m received, result gateway.Result, began time.Time) {
	if result.Outcome == protocol.Refused || result.Outcome == protocol.Unsent {
		refuse := s.fix.Refusal
		if result.Outcome == protocol.Unsent {
			refuse = s.fix.TryAgain
		}
		for _, refusal := range refuse(m.Message, result.Message, time.Now()) {
			_ = s.bot.send(refusal.Type(), appendFields(nil, refusal)) // a failed write ends the session
		}
	}
	s.cfg.Observe(Name, result.Reason, time.Since(began))
}

// message is one message of a bot on the order path. It implements [gateway.Message].
type message struct {
	*session
	*turn
	hasEndedTurn bool
	isStop       bool
	settled      chan struct{}
	uncount      func() // nil unless the message counts as waiting
}

// startMessage takes a message along the order path in the background. One goroutine stays for the next message, because a new one would
// have to grow its stack first.
func (s *session) startMessage(t *turn) {
	select {
	case s.spare <- t:
	default:
		s.messages.Go(func() {
			for t != nil {
				(&message{session: s, turn: t, settled: make(chan struct{})}).run()
				t = s.awaitNextMessage()
			}
		})
	}
}

// awaitNextMessage returns nil if another goroutine waits already, or the exchange's side has ended.
func (s *session) awaitNextMessage() *turn {
	if s.hasSpare.Swap(true) {
		return nil
	}
	defer s.hasSpare.Store(false)
	select {
	case t := <-s.spare:
		return t
	case <-s.exchangeClosed:
		return nil
	}
}

func (m *message) run() {
	defer m.finish()
	defer m.endTurn()
	defer close(m.settled)
	defer m.AbortAfterPanic()
	defer func() {
		if m.uncount != nil {
			m.uncount()
		}
	}()
	if m.after != nil {
		<-m.after
	}
	m.awaitReady(m.arrived)
	ctx, cancel := context.WithTimeout(context.Background(), messageTimeout)
	defer cancel()
	m.conclude(m.received, m.entry.Send(ctx, m.NewRequest(rand.Text(), m)), m.arrived)
}

func (m *message) endTurn() {
	if !m.hasEndedTurn {
		m.hasEndedTurn = true
		m.queue.endTurn(m.turn)
	}
}

func (s *session) awaitReady(since time.Time) {
	select {
	case <-s.ready:
		return
	default:
	}
	select {
	case <-s.ready:
	case <-s.exchangeClosed:
	case <-time.After(time.Until(since.Add(readyTimeout))):
		s.markReady()
	}
}

// Parse implements [gateway.Message].
func (m *message) Parse(p *broker.Profile) (*broker.Call, error) {
	if p != m.fix.Profile() {
		return nil, gateway.ErrCredentialChanged
	}
	return m.fix.Parse(m.Message)
}

// Prepare implements [gateway.Message].
func (m *message) Prepare(v gateway.Verified) (_ broker.LeasedCall, err error) {
	m.isStop = v.Call.Class() == broker.ClassCancel || v.Call.Effect() == trade.Stops
	switch {
	case v.Revision != m.Session.Revision:
		return v.Call, gateway.ErrCredentialChanged
	case m.isAbandoned():
		return v.Call, errEnding
	case v.Call.Class() == broker.ClassRead:
		return v.Call, nil
	case m.isRepeated() && !m.isStop:
		return v.Call, errRepeated
	case time.Since(m.arrived) > turnTimeout && !m.isStop:
		return v.Call, errTooLate
	}
	m.uncount, err = m.entry.CountWaiting(v)
	return v.Call, err
}

// isAbandoned reports whether the bot has left, and the message is no cancellation. The bot could learn on its next connection that
// the order does not exist, and it would then appear.
func (m *message) isAbandoned() bool { return m.IsCutOff.Load() && !m.isStop }

// Send implements [gateway.Transport]. The node waits only for the answers to orders; other responses have the status 202.
func (m *message) Send(ctx context.Context, signed *broker.Signed, _ netip.Prefix) (gateway.Response, error) {
	var request *fixsession.Request
	body := m.fix.Outgoing(signed)
	err := m.exchange.sendIf(body.Type(), appendFields(make([]byte, 0, m.length), body), func(number uint32) error {
		if m.isAbandoned() {
			return errClosed
		}
		request = m.fix.Expect(signed, int(number))
		m.waiting.add(number, m.number, request, m.settled)
		return nil
	})
	if errors.Is(err, errClosed) {
		return gateway.Response{}, &gateway.RefusalError{Cause: errEnding}
	}
	m.endTurn()
	switch {
	case request != nil:
		return m.waitForAnswer(ctx, request)
	case err != nil:
		return gateway.Response{}, gateway.ErrCutShort
	}
	return gateway.Response{Status: http.StatusAccepted}, nil
}

func (m *message) waitForAnswer(ctx context.Context, request *fixsession.Request) (gateway.Response, error) {
	select {
	case <-request.Done():
	case <-ctx.Done():
	case <-m.exchangeClosed:
	}
	m.fix.Forget(request)
	select {
	case <-request.Done(): // report takes it
		status, body := request.Answer()
		return gateway.Response{Status: status, Body: body}, nil
	default:
		m.waiting.take(request)
		return gateway.Response{}, gateway.ErrCutShort
	}
}

package fix

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/fixsession"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/gateway/turns"
)

const (
	// messageTimeout is how long a message may take from the start of its turn to its answer.
	messageTimeout = 30 * time.Second
	// maxAge is how long after the bot has made it an entry is still sent. The market may have moved since. Other orders have [maxLatency].
	maxAge = 15 * time.Second
	// readyTimeout is how long after its arrival a message waits for the exchange to accept the node's numbers.
	readyTimeout = 5 * time.Second
)

var (
	errRepeated = problem.Public(problem.IllegalState,
		"the message is marked as a possible repetition, so Warder has not sent it now; an earlier copy may have been executed, so ask for the order's status")
	errQueueFull = problem.Public(problem.RateLimited, "too many messages of the session wait for their turn, so this one was not sent; send more slowly")
	errEnding    = problem.Public(problem.ShuttingDown, "the session is ending, so the message was not sent; log on again")
	errTooLate   = problem.Public(problem.RateLimited, "the order has waited too long since the bot made it, so it was not sent")
)

// submit gets the bot's Rejects and application messages in their order.
func (s *session) submit(m received) {
	if kind := m.Type(); kind == typeReject || kind == typeBusinessReject { // an answer could begin an endless exchange of rejects
		return
	}
	if kind := m.Type(); kind == "8" || kind == "9" { // only exchanges send reports
		_ = s.bot.send(typeBusinessReject, fmt.Appendf(nil, "45=%d\x0158=Unsupported Message Type\x01372=%s\x01380=3\x01", m.number, kind)) // a failed write ends the session
		return
	}
	m.Message = s.withoutToken(m.Message)
	isPossDup := func(f fixmsg.Field) bool { return f.Tag == tagPossDup }
	switch {
	case m.number <= s.lastInDoubt: // even if the bot does not mark it
		m.Message = slices.DeleteFunc(m.Message, isPossDup)
		afterType := 1 + slices.IndexFunc(m.Message, func(f fixmsg.Field) bool { return f.Tag == tagMsgType })
		m.Message = slices.Insert(m.Message, afterType, fixmsg.Field{Tag: tagPossDup, Value: "Y"})
	case !m.isRepeated():
		s.lastOriginal = timeOf(m.Get(tagSendingTime))
	case s.isProvedNew(m):
		m.Message = slices.DeleteFunc(m.Message, isPossDup)
	}
	s.unfinished.Add(1)
	cause := errEnding
	if !s.isEnding.Load() {
		if t := s.enqueue(m); t != nil {
			s.start(t)
			return
		}
		cause = errQueueFull
	}
	defer s.finish()
	began := time.Now()
	s.conclude(m, s.entry.Refuse(context.Background(), s.NewRequest(rand.Text(), nil), cause), began)
}

// isProvedNew reports whether a repeated message after lastInDoubt cannot have reached a node before. Its number was left out, either
// before the Logon, or on this connection. In the second case, the bot must also have made it after lastOriginal.
func (s *session) isProvedNew(m received) bool {
	return m.fillsGap && m.Get(tagPossResend) != "Y" &&
		(m.number < s.logonNumber || !s.lastOriginal.IsZero() && timeOf(m.Get(tagOrigSendingTime)).After(s.lastOriginal))
}

// submitEarly sends the cancellations that wait behind a gap, and begins the session's ending. If the gap is given up, no connection will
// ask for the other messages again, so the bot gets their refusals.
func (s *session) submitEarly(isGivenUp bool) {
	s.receiving.Lock()
	defer s.receiving.Unlock()
	var others []received
	for _, number := range slices.Sorted(maps.Keys(s.bot.early)) {
		switch m := s.bot.early[number]; {
		case m.fault != nil || isSessionType(m.Type()):
		case cancels(m.Type()):
			s.submit(s.bot.takeEarly(number))
		case isGivenUp:
			others = append(others, m)
		}
	}
	s.isEnding.Store(true)
	for _, m := range others {
		s.submit(m)
	}
}

// age returns how long ago the bot has first made the message.
func (m *received) age() time.Duration { return time.Since(m.madeAt) + m.timeInEngine() }

// timeInEngine returns how long the bot's engine has kept the message before it has repeated it.
func (m *received) timeInEngine() time.Duration {
	if first := m.Get(tagOrigSendingTime); first != "" && m.fillsGap {
		return min(max(0, timeOf(m.Get(tagSendingTime)).Sub(timeOf(first))), 2*maxLatency)
	}
	return 0
}

// conclude tells the bot if its message was not sent. After an unknown outcome the bot gets nothing: a refusal would make it repeat the order.
func (s *session) conclude(m received, result gateway.Result, began time.Time) {
	switch fault, parts := faultOfRefused(m, result.Err), result.RefusedParts; {
	case fault != nil:
		_ = s.bot.reject(m, fault) // a failed write ends the session
	case parts != nil && result.Outcome == protocol.Refused:
		s.refuseEach(refusalsOf(parts, nil))
	case result.Outcome == protocol.Refused || result.Outcome == protocol.Unsent:
		s.refuse(m.Message, result.Message, result.Outcome == protocol.Unsent)
	}
	s.cfg.Observe(Name, result.Reason, time.Since(began))
}

func (s *session) refuse(m fixmsg.Message, text string, mayRetry bool) {
	refusals := s.fix.Refusal
	if mayRetry {
		refusals = s.fix.TryAgain
	}
	for _, refusal := range refusals(m, text, time.Now()) {
		_ = s.bot.send(refusal.Type(), appendFields(nil, refusal)) // a failed write ends the session
	}
}

// message is one message of a bot on the order path. It implements [gateway.Message].
type message struct {
	*session
	*queued
	turn         *turns.Turn[*queued]
	isStop       bool
	isExit       bool
	isRead       bool
	settled      chan struct{}
	uncount      func() // nil unless the message counts as waiting
	refusedParts *gateway.RefusedParts
}

// start takes a message along the order path in the background.
func (s *session) start(t *turns.Turn[*queued]) {
	s.messages.Add(1)
	s.Links.GoWithMessage(s.exchangeClosed, func() {
		defer s.messages.Done()
		(&message{session: s, queued: t.Message, turn: t, settled: make(chan struct{})}).run()
	})
}

func (m *message) run() {
	defer m.finish()
	defer m.turn.End()
	defer close(m.settled)
	defer m.AbortAfterPanic()
	defer func() {
		if m.uncount != nil {
			m.uncount()
		}
	}()
	m.turn.Await(0, func(earlier *queued) bool { return m.passes && !earlier.passes })
	m.awaitReady(m.arrived)
	ctx, cancel := context.WithTimeout(context.Background(), messageTimeout)
	defer cancel()
	result := m.entry.Send(ctx, m.NewRequest(rand.Text(), m))
	m.isConcluded.Store(true)
	m.conclude(m.received, result, m.arrived)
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
	m.isExit, m.isRead = v.MayBeExit(), v.Call.Class() == broker.ClassRead
	switch {
	case m.isAbandoned():
		return v.Call, errEnding
	case m.isRead:
		return v.Call, nil
	case m.isRepeated() && (!m.isStop || !cancelsNamedOrders(m.Type())): // a mass cancellation would also remove later orders
		return v.Call, errRepeated
	case !m.isStop && (m.age() > maxLatency || m.age() > maxAge && !m.isExit):
		return v.Call, errTooLate
	}
	m.uncount, err = m.entry.CountWaiting(v)
	return v.Call, err
}

// isAbandoned reports whether the bot has left, and the message is no cancellation. The bot could learn on its next connection that
// the order does not exist, and it would then appear.
func (m *message) isAbandoned() bool { return m.IsCutOff.Load() && !m.isStop }

// shownMadeAt returns the time that the exchange sees, so that its own check of an order's age works. The time inside the node does not
// count against an exit, and no time against a cancellation.
func (m *message) shownMadeAt() time.Time {
	switch {
	case m.isStop || m.isRead:
		return time.Time{}
	case m.isExit:
		return m.madeAt.Add(time.Since(m.arrived))
	}
	return m.madeAt.Add(-m.timeInEngine()) // the exchange gets no OrigSendingTime
}

// Send implements [gateway.Transport]. The node waits only for the answers to orders; other responses have the status 202.
func (m *message) Send(ctx context.Context, signed *broker.Signed, _ netip.Prefix) (gateway.Response, error) {
	var request *fixsession.Request
	body := m.fix.Outgoing(signed)
	err := m.exchange.sendIf(body.Type(), appendFields(make([]byte, 0, m.length), body), m.shownMadeAt(), func(number uint32) error {
		if m.isAbandoned() {
			return errClosed
		}
		m.unconfirmed.CompareAndSwap(0, m.number)
		request = m.fix.Expect(signed, int(number))
		m.waiting.add(number, m.number, request, m.settled)
		m.refused.add(refusalsOf(m.refusedParts, request))
		return nil
	})
	if errors.Is(err, errClosed) {
		return gateway.Response{}, &gateway.RefusalError{Cause: errEnding}
	}
	m.turn.End()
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
		m.refuseRest(request)
		return gateway.Response{}, gateway.ErrCutShort
	}
}

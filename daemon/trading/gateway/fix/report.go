package fix

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/fixsession"
	"warder/daemon/exchange/wire"
	"warder/internal/fixwire"
)

// readyID is the TestReqID with which the node learns that the exchange has all its numbers.
const readyID = "warder-ready"

// readExchange handles the exchange's messages until its side ends.
func (s *session) readExchange() {
	defer close(s.exchangeClosed)
	defer s.AbortAfterPanic()
	s.askIfReady()
	var m received
	err := s.exchange.catchUp()
	for err == nil {
		if m, err = readMessage(s.fromExchange); err == nil {
			s.unconfirmed.Store(0)
			err = s.receiveFromExchange(m)
		} else if !errors.Is(err, fixwire.ErrGarbled) && !errors.Is(err, wire.ErrMalformed) {
			err = errBroken
		}
	}
	if !s.canAskAgain {
		_ = s.exchange.skipGap() // the session ends anyway
	}
	switch {
	case errors.Is(err, errBroken):
		s.end(ending{text: "Warder: the connection to the exchange has ended" + checkOrders})
	case errors.Is(err, errLoggedOut):
		s.exchange.logOut(nil)
		s.end(ending{text: "the exchange has logged out: " + s.textOf(m)})
	default:
		s.exchange.logOut(fixwire.AppendField(nil, tagText, fixwire.Text(err.Error())))
		s.end(ending{text: "Warder: from the exchange: " + err.Error() + checkOrders})
	}
	s.hangUp()
	s.exchange.close()
}

func (s *session) receiveFromExchange(m received) error {
	if !s.isResuming {
		return s.exchange.receive(m)
	}
	s.isResuming = false
	next := numberOf(m.Get(tagNewSeqNo))
	if m.Type() != typeSequenceReset || next <= s.exchange.handled.Load() { // the exchange has forgotten the last connection that the agent knows
		s.exchange.handled.Store(1)
	}
	if m.Type() != typeSequenceReset || next == 0 {
		return s.exchange.receive(m)
	}
	s.firstReceived = next
	s.exchange.highest.Store(next - 1)
	return s.exchange.catchUp()
}

// textOf returns the Text of an exchange's message, without secrets.
func (s *session) textOf(m received) string {
	return fixwire.Text(cmp.Or(s.fix.Redact(m.Message).Get(tagText), "no reason given"))
}

// bodyForBot returns an exchange's message without secrets, and without the fields that the header for the bot has.
func (s *session) bodyForBot(m received) fixmsg.Message {
	return slices.DeleteFunc(s.fix.Redact(m.Body()), func(f fixmsg.Field) bool { return isSubID(f) && fixwire.Peek(s.bot.header, f.Tag) != "" })
}

// askIfReady sends a TestRequest, unless orders can be sent already. An order that arrived across a gap would be lost in the gap fill.
func (s *session) askIfReady() {
	select {
	case <-s.ready:
	default:
		_ = s.exchange.send(typeTestRequest, fixwire.AppendField(nil, tagTestReqID, readyID)) // a failed write ends the session
	}
}

// noteProgress gets the exchange's session messages.
func (s *session) noteProgress(m received) {
	switch {
	case m.Type() == typeResendRequest: // the gap fill may have covered the TestRequest
		s.askIfReady()
	case m.Type() == typeHeartbeat && m.Get(tagTestReqID) == readyID:
		s.markReady()
	}
}

// report passes an exchange's Reject or application message on to the bot.
func (s *session) report(m received) {
	s.unfinished.Add(1)
	defer s.finish()
	isMissed := m.number < s.firstReceived
	if !isMissed || m.isRepeated() { // a message from before this connection answers none of its orders
		incoming := s.fix.Read(m.Message)
		if settled := s.waiting.take(incoming.Answered); settled != nil {
			<-settled // the bot's next order may depend on this one
		}
		s.refuseBefore(m.Get(tagClOrdID), incoming.Answered)
		defer s.refuseRest(incoming.Answered)
		if incoming.IsFill {
			s.Session.NoteStates(incoming.States)
			s.Session.NoteFill()
		}
		if incoming.CancelledID != "" {
			s.Session.NoteCancelled(incoming.Symbol, incoming.CancelledID)
		}
	}
	body := s.bodyForBot(m)
	if at := slices.IndexFunc(body, func(f fixmsg.Field) bool { return f.Tag == tagRefSeqNum }); at >= 0 {
		number := s.waiting.botNumber(numberOf(body[at].Value))
		switch {
		case number != 0 && !isMissed:
			body[at].Value = strconv.FormatUint(uint64(number), 10)
		case m.Type() == typeReject:
			s.cfg.Logger.Warn("an exchange has rejected a FIX message that is not among the bot's latest", "request", s.ID, "text", s.textOf(m))
			return
		default:
			body = slices.Delete(body, at, at+1)
		}
	}
	content := make([]byte, 0, m.length)
	handled := s.exchange.handled.Load() // past the message, if its gap was skipped
	if isMissed || m.number <= handled || m.Get(tagPossResend) == "Y" {
		content = fixwire.AppendField(content, tagPossResend, "Y")
	}
	madeAt := time.Now() // the bot sees how long the message was under way, but its engine must not end the session for that
	if age := s.exchange.peerClock().Sub(timeOf(m.Get(tagSendingTime))); age > 0 && age < maxLatency/2 {
		madeAt = madeAt.Add(-age)
	}
	_ = s.bot.sendIf(m.Type(), appendFields(content, body), madeAt, func(uint32) error { // a failed write ends the session
		s.exchange.handled.Store(max(handled, m.number)) // for the position that goes with this message
		return nil
	})
}

// recentNumbers is for how many of its latest messages to the exchange the node knows the bot's number.
const recentNumbers = 1024

// waiting has what the node needs when the exchange refers to a bot's message. It is safe for concurrent use.
type waiting struct {
	mu      sync.Mutex // guards the fields below
	settled map[*fixsession.Request]chan struct{}
	numbers [recentNumbers]struct{ own, bot uint32 }
}

// add notes a message that is about to be sent. request is nil if it needs no answer.
func (w *waiting) add(own, bot uint32, request *fixsession.Request, settled chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.numbers[own%recentNumbers] = struct{ own, bot uint32 }{own, bot}
	if w.settled == nil {
		w.settled = map[*fixsession.Request]chan struct{}{}
	}
	if request != nil {
		w.settled[request] = settled
	}
}

// take forgets a request. It returns the channel that is closed when the limits have counted it, or nil.
func (w *waiting) take(request *fixsession.Request) chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer delete(w.settled, request)
	return w.settled[request]
}

// botNumber returns the bot's number for one of the node's, or 0.
func (w *waiting) botNumber(own uint32) uint32 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if pair := w.numbers[own%recentNumbers]; pair.own == own {
		return pair.bot
	}
	return 0
}

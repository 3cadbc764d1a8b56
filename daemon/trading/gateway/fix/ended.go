package fix

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"

	protocol "warder/api/gateway"
	"warder/daemon/trading/gateway"
)

// maxEnded is how many bytes a node keeps of sessions that have ended.
const maxEnded = 4 << 20

// sessionKey names the connections that continue each other, whatever their leases.
type sessionKey [sha256.Size]byte

func (o *opening) keyFor(v gateway.Verified) sessionKey {
	const tagSenderSub = 50
	return sha256.Sum256(fmt.Appendf(nil, "%q", []any{
		v.Principal, v.Credential, o.address, o.logon.Get(tagSender), o.logon.Get(tagSenderSub), o.logon.Get(tagTarget),
	}))
}

// endedSession stands in for the journal that an agent lacks, for example with a new directory.
type endedSession struct {
	key      sessionKey
	position protocol.FIXPosition
	kept     []keptMessage
	keptFrom uint32 // kept has all reports from this number on
	size     int    // in bytes
}

// endedSessions has the sessions that have ended last on this node, in memory. It is safe for concurrent use.
type endedSessions struct {
	mu   sync.Mutex     // guards the fields below
	list []endedSession // the oldest first
	size int
}

// find returns the zero value if the session is unknown.
func (e *endedSessions) find(key sessionKey) endedSession {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, ended := range slices.Backward(e.list) {
		if ended.key == key {
			return ended
		}
	}
	return endedSession{}
}

func (e *endedSessions) remove(key sessionKey) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.list = slices.DeleteFunc(e.list, func(ended endedSession) bool {
		if ended.key == key {
			e.size -= ended.size
		}
		return ended.key == key
	})
}

func (e *endedSessions) add(ended endedSession) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.list, e.size = append(e.list, ended), e.size+ended.size
	for e.size > maxEnded {
		e.size -= e.list[0].size
		e.list = slices.Delete(e.list, 0, 1)
	}
}

// remember notes the session after its end. Reports that came after the bot's side had closed do not count as received.
func (s *session) remember() {
	const overhead = 512 // of a session without messages
	<-s.botClosed
	s.bot.mu.Lock()
	defer s.bot.mu.Unlock()
	if !s.fix.Rules().KeepsNumbers || s.written.BotSent == 0 {
		return
	}
	ended := endedSession{key: s.key, position: s.written, kept: slices.Clone(s.bot.kept), keptFrom: s.bot.keptFrom, size: overhead + s.bot.keptBytes}
	ended.position.Sent = s.exchange.sent.Load()
	s.ended.add(ended)
}

// recall takes the position from the node's memory if the agent has none.
func (o *opening) recall(v gateway.Verified) {
	if o.key = o.keyFor(v); o.hasJournal && o.previous.Sent == 0 {
		o.recalled = o.ended.find(o.key)
		o.previous, o.passed = o.recalled.position, 0
	}
}

// warnIfForgotten warns a bot that asks for messages which only the lost journal had. The caller holds receiving, or is greet.
func (s *session) warnIfForgotten(first uint32) {
	if first < s.recalledFrom || first != 0 && first >= s.refusals.first && first <= s.refusals.last {
		s.recalledFrom, s.refusals = 0, numberRange{}
		s.warnOfMissedReports("the agent no longer has the messages that the bot has asked for")
	}
}

// checkRecalled drops the recalled session if the exchange has had later messages, which came through another node.
func (o *opening) checkRecalled() {
	o.ended.remove(o.key)
	if o.recalled.size != 0 && o.number > o.numberAfterPrevious() {
		o.recalled, o.previous = endedSession{}, protocol.FIXPosition{}
	}
}

package fix

import "time"

const (
	// clockID is the TestReqID with which the node learns whether the bot's messages are late, or its clock is.
	clockID = "warder-clock"
	// maxJitter is how far a SendingTime can be before the last one, if the engine has several threads.
	maxJitter = time.Second
)

// botClock follows the bot's clock, which can be wrong. The message that was fastest so far says best what it shows.
type botClock struct {
	written, arrived time.Time // of that message
	last             time.Time // the SendingTime of the last original message
	lateSince        time.Time // since then, each message has been too old for an entry; or zero
	testedAt         time.Time // when the open TestRequest was sent, or zero
}

func newBotClock(logon time.Time) botClock {
	return botClock{written: logon, arrived: time.Now(), last: logon}
}

// age returns how long a message with this SendingTime was under way, or how far it is ahead. It counts only what both the bot's clock and
// the exchange's confirm, so neither a wrong clock nor its correction makes a message look old.
func (c *botClock) age(m *received, written, atExchange time.Time) time.Duration {
	if written.IsZero() {
		return 0
	}
	if !c.testedAt.IsZero() && m.Type() == typeHeartbeat && m.Get(tagTestReqID) == clockID { // it is no older than the request
		c.written, c.arrived, c.testedAt, c.lateSince = written, c.testedAt, time.Time{}, time.Time{}
	}
	byBot, byExchange := c.written.Add(m.arrived.Sub(c.arrived)).Sub(written), atExchange.Sub(written)
	age, isSetBack := max(0, min(byBot, byExchange)), false
	if age <= maxLatency && !m.isRepeated() {
		isSetBack, c.last = c.last.Sub(written) > maxJitter, written
	}
	if byBot < 0 || isSetBack {
		c.written, c.arrived, age = written, m.arrived, min(0, max(byBot, byExchange))
	}
	if age <= maxAge {
		c.lateSince = time.Time{}
	} else if c.lateSince.IsZero() {
		c.lateSince = m.arrived
	}
	return age
}

// needsTest reports whether to send a TestRequest with [clockID] now. The messages of a stall arrive together, so those that stay late
// suggest a clock that was set back during a silence.
func (c *botClock) needsTest(now time.Time) bool {
	if c.lateSince.IsZero() || now.Sub(c.lateSince) < time.Second || !c.testedAt.IsZero() {
		return false
	}
	c.testedAt = now
	return true
}

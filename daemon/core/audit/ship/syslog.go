package ship

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/base/problem"
)

// Syslog is a server for messages of RFC 5424, each after its length (RFC 6587, section 3.4.1; RFC 5425).
//
// It acknowledges nothing, and a proxy accepts records also while its server is down. But a working server closes a connection a steady time
// after the client, whereas a proxy closes it whenever it gives up. So the shipper holds each connection for some seconds, and watches
// when it ends. After any failure, it repeats the records of the minute before.
//
// If a server's lag keeps changing, only two connections of the same length count as a failure. A server that closes connections
// at a timeout, or never, looks like a proxy without a server. It gets each record, and the cursor follows after [UnconfirmedTime].
// That does not apply once the server has closed connections promptly: then only an outage explains the change, and the cursor stays.
// When a server confirms again, the cursor returns to the first record that it has passed without that.
type Syslog struct {
	Dial func(context.Context) (Conn, error)
}

// ErrUnconfirmed means that a [Syslog] server accepts records, and that nothing shows whether it works.
var ErrUnconfirmed = problem.Internal("delivery is not confirmed")

// UnconfirmedTime is how long the shipper keeps a record that it has written without an error to a server that confirms nothing.
const UnconfirmedTime = time.Hour

const (
	// Connections are held for these times in turn. They differ by more than twice lagTolerance, so no timeout of a proxy can make two
	// connections in a row look punctual. Both are shorter than usual timeouts for idle connections.
	shortHold, longHold = 2 * time.Second, 4500 * time.Millisecond
	// A connection is punctual if its lag is this close to the server's usual one.
	lagTolerance = time.Second
	// A connection is still good if the server has needed readTime more for each record.
	readTime = sendTimeout / batchSize
	// firstRate is in records a second. Without a rate, the sockets' buffers would take more than a slow server reads in sendTimeout.
	firstRate = 500
	// repeatTime covers what a server has read and not stored when it crashes.
	repeatTime = time.Minute
	// A server is irregular after three unexpected lags. Each lag like the one before takes a point away.
	surprisePoints, irregularPoints, maxPoints = 4, 10, 20
)

// stream ships records to a [Syslog] server.
type stream struct {
	*Shipper
	connections int
	rate        float64 // records a second

	// doubtedSince is the time of the start or the last failure. It is zero once two connections in a row have had the same lag. One
	// proves little: it may be the last that a proxy has given up, just in time.
	doubtedSince time.Time
	usualLag     time.Duration
	last         connection
	wasPunctual  bool // the last connection
	points       int  // see irregularPoints
	wasPrompt    bool // since the start, two connections in a row have had almost no lag, which no timeout explains

	good      []connection // since the last failure, as far as they are ahead of the cursor
	sentTwice uint64       // the records before this index were in a good connection before the last failure

	// These fields serve only while nothing is confirmed.
	written      uint64       // the index after the last record that any connection has carried
	recent       []connection // those of the last repeatTime
	writtenTwice uint64       // the records before this index are not repeated again
	unconfirmed  []connection // those of the last UnconfirmedTime, unless wasPrompt
	isPaced      bool         // the server has ended a connection in the middle of a backlog
}

// connect ships records in one connection, and moves the cursor. Until that has reached the log's end, it also connects without records.
func (s *stream) connect(ctx context.Context) (hasMore bool, err error) {
	start := s.Log.Start().Index
	if max(s.Needed(), start) == s.Log.Size() {
		return false, nil
	}
	c := connection{from: max(s.Next(), start), hold: shortHold}
	if s.connections++; s.connections == 1 {
		s.rate, s.doubtedSince = firstRate, time.Now()
	} else if s.connections%2 == 0 {
		c.hold = longHold
	}
	isDoubted := !s.doubtedSince.IsZero()
	switch {
	case !isDoubted:
		c.rate = s.rate
	case time.Since(s.doubtedSince) >= sendTimeout:
		if c.from, c.rate = max(c.from, s.written), unlimited; s.isPaced {
			c.rate = firstRate
		}
	}
	if err := s.send(ctx, &c); err != nil {
		s.doubt()
		s.isPaced = s.isPaced || c.rate == unlimited && c.next > c.from
		if s.last = (connection{badEnd: err}); len(s.recent) > 0 {
			s.repeatFrom(s.recent[0].from)
			s.recent = nil
		}
		return false, err
	}
	defer func() { s.last = c }()
	if isDoubted {
		return true, s.measureLag(c)
	}
	return true, s.confirm(c)
}

// doubt returns to the cursor after a failure.
func (s *stream) doubt() {
	s.doubtedSince, s.wasPunctual, s.good, s.sentTwice = time.Now(), false, nil, max(s.sentTwice, s.next.Swap(s.Needed()))
}

func (s *stream) noteWritten(c connection) {
	s.written, s.recent = max(s.written, c.next), append(s.recent, c)
	for time.Since(s.recent[0].ended) > repeatTime {
		s.recent = s.recent[1:]
	}
}

// repeatFrom makes the next unconfirmed connection start at an index, unless the records have been repeated already.
func (s *stream) repeatFrom(index uint64) {
	s.written, s.writtenTwice = min(max(index, s.writtenTwice), s.written), max(s.written, s.writtenTwice)
	for i := range s.unconfirmed {
		s.unconfirmed[i].next = min(s.unconfirmed[i].next, s.written)
	}
}

// noteUnconfirmed notes a connection that proves nothing, and moves the cursor past those that are older than UnconfirmedTime.
func (s *stream) noteUnconfirmed(c connection) error {
	s.noteWritten(c)
	s.isPaced = s.isPaced && c.isLimited
	if s.wasPrompt {
		return nil
	}
	if s.unconfirmed = append(s.unconfirmed, c); c.isCut {
		s.repeatFrom(c.from)
	}
	cursor := s.Needed()
	for ; len(s.unconfirmed) > 0 && time.Since(s.unconfirmed[0].ended) >= UnconfirmedTime; s.unconfirmed = s.unconfirmed[1:] {
		cursor = max(cursor, s.unconfirmed[0].next)
	}
	s.next.Store(cursor)
	s.unproven += cursor - s.Needed()
	return s.writeCursor(cursor)
}

// repeatUnproven moves the cursor back to the first record that the server has not confirmed.
func (s *stream) repeatUnproven() error {
	first := s.Needed() - s.unproven
	s.unproven, s.written, s.writtenTwice, s.sentTwice = 0, first, first, first
	s.good, s.recent, s.unconfirmed = nil, nil, nil
	s.next.Store(first)
	return s.writeCursor(first)
}

var errUnsteady = errors.New("the server or its proxy closes connections at unexpected times")

// isTimeout reports whether a connection has lasted as long as the one before, although they were held for different times.
func (s *stream) isTimeout(c connection) bool {
	return (c.hold + c.lag - s.last.hold - s.last.lag).Abs() <= lagTolerance/2
}

// measureLag ends the doubt if a connection has the lag of the one before.
func (s *stream) measureLag(c connection) error {
	switch {
	case c.badEnd != nil || s.last.badEnd != nil || c.isLimited || s.last.isLimited || s.connections > 1 && s.isTimeout(c):
	// After the start, no failure is known, so one connection without a lag is enough.
	case (c.lag-s.last.lag).Abs() <= lagTolerance || s.points > irregularPoints:
		s.usualLag, s.doubtedSince = c.lag, time.Time{}
	case s.connections > 1:
		s.points = min(s.points+surprisePoints, maxPoints)
	}
	if c.rate == 0 {
		if c.badEnd != nil {
			return c.badEnd
		}
		return s.Failure()
	}
	if err := s.noteUnconfirmed(c); err != nil {
		return err
	}
	if c.badEnd != nil {
		return fmt.Errorf("%w: %w", ErrUnconfirmed, c.badEnd)
	}
	return fmt.Errorf("%w: %w", ErrUnconfirmed, errUnsteady)
}

// judge returns an error unless a connection is good. It adapts the rate to the lag.
func (s *stream) judge(c connection) (isPunctual bool, err error) {
	count, earliest := c.next-c.from, max(0, s.usualLag-lagTolerance)
	delay := c.lag - earliest - 2*lagTolerance
	if count > 0 && (errors.Is(c.badEnd, errNotClosed) || s.points <= irregularPoints && delay > time.Duration(count)*readTime) {
		s.rate = max(1, s.rate/4)
	}
	isBehind, readFor := delay > 0 || c.isLimited && c.lag > s.usualLag+lagTolerance/4, c.hold+c.lag-s.usualLag
	switch {
	case c.badEnd != nil:
		return false, c.badEnd
	case s.points > irregularPoints && s.isTimeout(c):
		return false, errUnsteady
	case s.points > irregularPoints:
		s.usualLag, delay, isBehind, readFor = c.lag, 0, c.isLimited && c.lag > sendTimeout*2/3, 2*c.hold
	case c.lag < earliest || delay > time.Duration(count)*readTime:
		s.points = min(s.points+surprisePoints, maxPoints)
		return false, errUnsteady
	}
	if (c.lag - s.last.lag).Abs() <= lagTolerance/4 {
		s.points = max(0, s.points-1)
	}
	if isBehind {
		s.rate = max(1, float64(count)/readFor.Seconds())
	} else if c.isLimited && s.wasPunctual {
		s.rate *= 1.5
	}
	return delay <= 0, nil
}

// confirm notes a good connection, and moves the cursor after two punctual ones.
func (s *stream) confirm(c connection) error {
	isPunctual, err := s.judge(c)
	if err != nil {
		s.doubt()
		return err
	}
	s.noteWritten(c)
	s.next.Store(c.next)
	isSteady := s.wasPunctual && isPunctual
	if s.good, s.wasPunctual = append(s.good, c), isPunctual; !isSteady {
		return nil
	}
	s.wasPrompt = s.wasPrompt || max(c.lag, s.last.lag) < lagTolerance/2
	if s.unproven > 0 {
		return s.repeatUnproven()
	}
	// Without sentTwice, a server that fails once a minute would get all records again each time.
	cursor := max(s.Needed(), min(s.sentTwice, c.from))
	for ; time.Since(s.good[0].ended) >= repeatTime; s.good = s.good[1:] {
		cursor = max(cursor, s.good[0].next)
	}
	if cursor == c.next {
		s.good, s.wasPunctual = nil, false
	}
	return s.writeCursor(cursor)
}

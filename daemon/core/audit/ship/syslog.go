package ship

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

// Syslog is a server for messages of RFC 5424, each after its length (RFC 6587, section 3.4.1; RFC 5425).
//
// It acknowledges nothing, and a proxy accepts records also while its server is down. But a working server closes a connection only after the
// client, and then at once, whereas a proxy closes it whenever it gives up. So the shipper holds each connection for some seconds, and watches
// when it ends. After any failure, it repeats the records of the minute before.
type Syslog struct {
	Dial func(context.Context) (Conn, error)
}

const (
	// Connections are held for these times in turn. With closeTime, their ranges do not overlap, so no timeout of a proxy can make two
	// connections in a row look good. Both are shorter than usual timeouts for idle connections.
	shortHold, longHold = 2 * time.Second, 4500 * time.Millisecond
	// A server may need closeTime to close a connection, and readTime more for each record that it may not have read yet.
	closeTime, readTime = 2 * time.Second, 5 * time.Millisecond
	// repeatTime covers what a server has read and not stored when it crashes.
	repeatTime = time.Minute
)

// stream ships records to a [Syslog] server.
type stream struct {
	*Shipper
	connections int
	// isTried means that a connection without records has been good since the start or the last failure. One good connection proves little: it
	// may be the last that a proxy has given up, just in time.
	isTried   bool
	good      []goodConnection // since the last failure, as far as they are ahead of the cursor
	sentTwice uint64           // the records before this index were in a good connection before the last failure
}

// goodConnection is a connection that the server has closed in time.
type goodConnection struct {
	next  uint64 // the index after its last record
	ended time.Time
}

// connect ships records in one connection, and moves the cursor. Until that has reached the log's end, it also connects without records.
func (s *stream) connect(ctx context.Context) (hasMore bool, err error) {
	start := s.Log.Start().Index
	if max(s.Needed(), start) == s.Log.Size() {
		return false, nil
	}
	hold := shortHold
	if s.connections++; s.connections%2 == 0 {
		hold = longHold
	}
	next, err := s.send(ctx, max(s.Next(), start), hold)
	if err != nil {
		s.isTried, s.good, s.sentTwice = false, nil, max(s.sentTwice, s.next.Swap(s.Needed()))
		return false, err
	}
	if !s.isTried {
		s.isTried = true
		return true, s.Failure()
	}
	s.next.Store(next)
	cursor := s.Needed()
	if len(s.good) > 0 { // otherwise a server that fails once a minute would get all records again each time
		cursor = max(cursor, min(s.sentTwice, s.good[len(s.good)-1].next))
	}
	for s.good = append(s.good, goodConnection{next, time.Now()}); time.Since(s.good[0].ended) >= repeatTime; s.good = s.good[1:] {
		cursor = max(cursor, s.good[0].next)
	}
	if cursor == next {
		s.good = nil
	}
	return true, s.writeCursor(cursor)
}

var errClosedEarly = errors.New("the server or its proxy has closed the connection early")

// send writes the records from an index on, as they come, for a time. It returns the index after the last one.
func (s *stream) send(ctx context.Context, from uint64, hold time.Duration) (next uint64, err error) {
	conn, err := s.Syslog.Dial(ctx)
	if err != nil {
		return 0, err
	}
	var readErr error
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		_, readErr = io.Copy(io.Discard, conn)
	}()
	abort := func() { _ = conn.Close() } // the reader or the writer reports it
	defer func() { abort(); <-closed }()
	defer context.AfterFunc(ctx, abort)()
	deadline := time.AfterFunc(hold+sendTimeout, abort)
	defer deadline.Stop()

	next = from
	for end := time.Now().Add(hold); time.Now().Before(end); {
		var records []Record
		if s.isTried {
			records, err = s.read(next)
		}
		if err == nil && len(records) > 0 {
			_, err = conn.Write(countedMessages(records))
		}
		if err != nil {
			return 0, err
		}
		next += uint64(len(records))
		idle := min(pause, time.Until(end))
		if len(records) == batchSize {
			idle = 0
		}
		select {
		case <-closed:
		case <-time.After(idle):
		}
		select {
		case <-closed:
			return 0, cmp.Or(readErr, errClosedEarly)
		default:
		}
	}
	deadline.Reset(min(closeTime+time.Duration(next-from)*readTime, sendTimeout))
	if err := conn.CloseWrite(); err != nil {
		return 0, err
	}
	if <-closed; !deadline.Stop() {
		return 0, errors.New("the server or its proxy has not closed the connection after the records")
	}
	return next, readErr
}

func countedMessages(records []Record) (batch []byte) {
	for _, record := range records {
		message := syslogMessage(record)
		batch = fmt.Appendf(batch, "%d %s", len(message), message)
	}
	return batch
}

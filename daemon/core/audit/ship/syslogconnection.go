package ship

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"
)

// connection is the plan and the result of one connection to a [Syslog] server.
type connection struct {
	from uint64        // the index of the first record
	rate float64       // records a second; 0 for a connection without records
	hold time.Duration // after which the shipper ends it

	next      uint64        // the index after the last record
	isLimited bool          // records have had to wait
	lag       time.Duration // from the shipper's end of the connection to the server's
	badEnd    error         // why the server's end confirms nothing
	isCut     bool          // the server has reset it, or has closed it while records may have been on their way
	wrote     time.Time     // the end of the last write
	ended     time.Time
}

// unlimited is the rate of a connection that is held until no record waits, but at most for repeatTime.
const unlimited = math.MaxInt32

var (
	errClosedEarly = errors.New("the server or its proxy has closed the connection early")
	errNotClosed   = errors.New("the server or its proxy has not closed the connection after the records")
)

// send makes a connection. It returns an error if it could not connect or write.
func (s *stream) send(ctx context.Context, c *connection) error {
	conn, err := s.Syslog.Dial(ctx)
	if err != nil {
		return err
	}
	var readErr error
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		_, readErr = io.Copy(io.Discard, conn)
	}()
	abort := func() { _ = conn.Close() } // the reader or the writer reports it
	defer func() { abort(); <-closed; c.ended = time.Now() }()
	defer context.AfterFunc(ctx, abort)()

	c.next = c.from
	began := time.Now()
	for end := began.Add(c.hold); time.Now().Before(end); {
		step := min(pause, time.Until(end))
		stepEnd := time.Now().Add(step)
		if err := s.write(conn, c, int(math.Ceil(c.rate*step.Seconds())), began.Add(repeatTime)); err != nil {
			return err
		}
		select {
		case <-closed:
		case <-time.After(time.Until(stepEnd)):
		}
		select {
		case <-closed:
			c.badEnd, c.isCut = readErr, readErr != nil || time.Since(c.wrote) < lagTolerance/2
			if c.badEnd == nil {
				c.badEnd = errClosedEarly
			}
			return nil
		default:
		}
	}
	held := time.Now()
	if c.rate == unlimited { // its lag cannot be compared with another if it was held longer
		c.isLimited = held.Sub(began) > c.hold+lagTolerance/4
	}
	deadline := time.AfterFunc(sendTimeout, abort)
	defer deadline.Stop()
	if c.badEnd = conn.CloseWrite(); c.badEnd != nil {
		c.isCut = true
		return nil
	}
	<-closed
	if c.lag, c.badEnd = time.Since(held), readErr; !deadline.Stop() {
		c.badEnd = errNotClosed
	} else {
		c.isCut = readErr != nil
	}
	return nil
}

// write writes the waiting records, up to a number and a time.
func (s *stream) write(conn Conn, c *connection, quota int, end time.Time) error {
	for quota > 0 && time.Now().Before(end) {
		records, err := s.read(c.next, min(quota, batchSize))
		if err != nil || len(records) == 0 {
			return err
		}
		var batch []byte
		for _, record := range records {
			message := syslogMessage(record)
			batch = fmt.Appendf(batch, "%d %s", len(message), message)
		}
		deadline := time.AfterFunc(sendTimeout, func() { _ = conn.Close() }) // Write reports it
		_, err = conn.Write(batch)
		if deadline.Stop(); err != nil {
			return err
		}
		c.next, c.wrote, quota = c.next+uint64(len(records)), time.Now(), quota-len(records)
		if c.isLimited = c.isLimited || quota == 0; len(records) < batchSize {
			break
		}
	}
	return nil
}

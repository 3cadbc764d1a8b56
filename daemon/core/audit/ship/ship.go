// Package ship sends a node's audit records to a file, a syslog server or an OTLP collector.
//
// Each receiver has a cursor on disk. After a failure or a restart, shipping continues there, and the retention keeps the records from there on.
// The cursor advances when the receiver has acknowledged a batch. Plain [Syslog] has no acknowledgements, so its cursor stays at least a minute behind.
package ship

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/audit"
	"warder/internal/durable"
	"warder/internal/wait"
)

// Receiver takes batches of records, and acknowledges them.
type Receiver interface {
	// Send returns nil only if the receiver has all the records.
	Send(ctx context.Context, records []Record) error
}

// Record is an audit record to send.
type Record struct {
	*warderv1.TailAuditResponse
	JSON []byte // one line, as "warder audit search --format json" prints it
}

// Shipper follows a log for one receiver.
type Shipper struct {
	Name     string // the receiver's key in the configuration, and the name of its cursor's file
	Receiver Receiver
	Syslog   *Syslog // in place of Receiver
	Log      *audit.Log
	Dir      string // for the cursor
	Encode   func(verify.Entry) (Record, error)
	Logger   *slog.Logger

	next, cursor atomic.Uint64
	failure      atomic.Pointer[error]
	limit        int // records in the next batch
	// unproven is how many records before the cursor a [Syslog] server has never confirmed.
	unproven uint64
}

const (
	batchSize   = 1000 // records
	pause       = time.Second
	sendTimeout = 30 * time.Second
)

// Next returns the index of the first record that the receiver has not confirmed.
func (s *Shipper) Next() uint64 { return s.next.Load() }

// Needed returns the index of the first record that the shipper may have to send, or to send again.
func (s *Shipper) Needed() uint64 { return s.cursor.Load() }

// Failure returns why the last batch was not delivered, or nil.
func (s *Shipper) Failure() error {
	if failure := s.failure.Load(); failure != nil {
		return *failure
	}
	return nil
}

// Run ships records until ctx ends. It repeats a failed batch every second.
func (s *Shipper) Run(ctx context.Context) error {
	if err := s.readCursor(); err != nil {
		return fmt.Errorf("read the cursor of audit.ship.%s: %w", s.Name, err)
	}
	s.limit = batchSize
	send := s.sendBatch
	if s.Syslog != nil {
		send = (&stream{Shipper: s}).connect
	}
	for ctx.Err() == nil {
		hasMore, err := send(ctx)
		if ctx.Err() != nil {
			break
		}
		if err != nil && s.Failure() == nil {
			s.Logger.Warn("cannot ship audit records; will retry", "to", s.Name, "error", err)
		}
		s.failure.Store(&err)
		if !hasMore || err != nil {
			_ = wait.Sleep(ctx, pause) // the loop ends with ctx
		}
	}
	return nil //nolint:nilerr // the end of ctx is no failure
}

// sendBatch gives the next records to the receiver. Batches shrink until a slow receiver can take one in time.
func (s *Shipper) sendBatch(ctx context.Context) (hasMore bool, err error) {
	from := max(s.Next(), s.Log.Start().Index)
	records, err := s.read(from, s.limit)
	if err != nil || len(records) == 0 {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	began, isFull := time.Now(), len(records) == s.limit
	if err := s.Receiver.Send(ctx, records); err != nil {
		if time.Since(began) >= sendTimeout {
			s.limit = max(1, len(records)/4)
		}
		return false, err
	}
	if isFull && time.Since(began) < sendTimeout/3 {
		s.limit = min(2*s.limit, batchSize)
	}
	s.next.Store(from + uint64(len(records)))
	return isFull, s.writeCursor(s.Next())
}

// read returns a batch of records.
func (s *Shipper) read(from uint64, limit int) ([]Record, error) {
	entries, err := s.Log.Entries(from, limit)
	records := make([]Record, len(entries))
	for i := 0; i < len(entries) && err == nil; i++ {
		records[i], err = s.Encode(entries[i])
	}
	return records, err
}

func (s *Shipper) writeCursor(next uint64) error {
	if s.cursor.Swap(next) == next {
		return nil
	}
	text := fmt.Appendf(nil, "%s %d\n", s.Log.Origin(), next)
	if s.unproven > 0 {
		text = fmt.Appendf(text, "unproven %d\n", s.unproven)
	}
	return durable.WriteFile(filepath.Join(s.Dir, s.Name), text, 0o600)
}

// readCursor reads the log's origin and the next index. With a cursor of another log, or an unreadable one, shipping starts from the beginning.
func (s *Shipper) readCursor() error {
	text, err := os.ReadFile(filepath.Join(s.Dir, s.Name))
	if errors.Is(err, fs.ErrNotExist) {
		return os.MkdirAll(s.Dir, 0o700)
	}
	var next, unproven uint64
	if count, _ := fmt.Sscanf(string(text), s.Log.Origin().String()+" %d\nunproven %d\n", &next, &unproven); count > 0 && next <= s.Log.Size() {
		if s.unproven = min(unproven, next); s.Syslog == nil { // this receiver can confirm them
			next, s.unproven = next-s.unproven, 0
		}
		s.next.Store(next)
		s.cursor.Store(next)
	}
	return err
}

package ship_test

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/audit/ship"
	"warder/internal/virtualtime"
)

const syslogHeader = "<109>1 1970-01-01T00:00:01.000000Z one warder - audit - "

// pipe is a connection in virtual time.
type pipe struct {
	*io.PipeReader
	*io.PipeWriter
}

func (p pipe) CloseWrite() error { return p.PipeWriter.Close() }

func (p pipe) Close() error {
	p.PipeReader.Close()
	return p.PipeWriter.Close()
}

// syslogServer is a server behind a proxy, with a node that ships to it.
type syslogServer struct {
	t       *testing.T
	log     *audit.Log
	cursors string
	shipper *ship.Shipper
	stop    func()

	mu       sync.Mutex
	isDown   bool
	patience time.Duration // after which the proxy closes a connection while the server is down
	open     []pipe
	got      []int
	handlers sync.WaitGroup
}

func newSyslogServer(t *testing.T) *syslogServer {
	_, key, _ := ed25519.GenerateKey(nil)
	log, err := audit.Open(audit.Config{Dir: t.TempDir(), Node: "one", Key: key, Mode: audit.Relaxed})
	must(t, err)
	s := &syslogServer{t: t, log: log, cursors: t.TempDir()}
	s.startNode()
	t.Cleanup(func() {
		s.stop()
		s.handlers.Wait()
		must(t, log.Close())
	})
	return s
}

func (s *syslogServer) startNode() {
	s.shipper = &ship.Shipper{Name: "syslog", Syslog: &ship.Syslog{Dial: s.dial}, Log: s.log, Dir: s.cursors, Encode: encode, Logger: slog.New(slog.DiscardHandler)}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- s.shipper.Run(ctx) }()
	s.stop = func() {
		cancel()
		must(s.t, <-ended)
	}
}

func (s *syslogServer) dial(context.Context) (ship.Conn, error) {
	fromNode, toServer := io.Pipe()
	fromServer, toNode := io.Pipe()
	conn := pipe{fromNode, toNode}
	s.mu.Lock()
	defer s.mu.Unlock()
	if patience := s.patience; s.isDown {
		s.handlers.Go(func() { io.Copy(io.Discard, conn) })
		s.handlers.Go(func() { time.Sleep(patience); conn.Close() })
	} else {
		s.open = append(s.open, conn)
		s.handlers.Go(func() { s.serve(conn) })
	}
	return pipe{fromServer, toServer}, nil
}

func (s *syslogServer) serve(conn pipe) {
	defer conn.Close()
	in := bufio.NewReader(conn)
	for size, index := 0, 0; ; {
		if _, err := fmt.Fscanf(in, "%d", &size); err != nil {
			return
		}
		message := make([]byte, 1+size)
		if _, err := io.ReadFull(in, message); err != nil {
			return
		}
		if _, err := fmt.Sscanf(string(message), " "+syslogHeader+`{"index":%d}`, &index); err != nil {
			s.t.Errorf("the message %q: %v", message, err)
		}
		s.mu.Lock()
		s.got = append(s.got, index)
		s.mu.Unlock()
	}
}

// crash ends the server, which loses its last records. It is down for a time, in which the node adds records.
func (s *syslogServer) crash(lost, added int, outage, patience time.Duration) {
	s.mu.Lock()
	for _, conn := range s.open {
		conn.Close()
	}
	s.isDown, s.patience, s.open, s.got = true, patience, nil, s.got[:len(s.got)-lost]
	s.mu.Unlock()
	s.add(added, outage)
	s.mu.Lock()
	s.isDown = false
	s.mu.Unlock()
}

// add appends records to the log, and lets time pass.
func (s *syslogServer) add(count int, then time.Duration) {
	for range count {
		_, err := s.log.Append(s.t.Context(), audit.Record{RequestID: "a", Method: "a", Decision: verify.Allow})
		must(s.t, err)
	}
	time.Sleep(then)
}

// checkAllArrive returns how many records have arrived more than once.
func (s *syslogServer) checkAllArrive() (repeated int) {
	s.t.Helper()
	time.Sleep(2 * time.Minute)
	s.mu.Lock()
	defer s.mu.Unlock()
	distinct := len(slices.Compact(slices.Sorted(slices.Values(s.got))))
	if size := s.log.Size(); uint64(distinct) != size || s.shipper.Needed() != size || s.shipper.Failure() != nil {
		s.t.Errorf("%d of %d records have arrived; the cursor is %d: %v", distinct, size, s.shipper.Needed(), s.shipper.Failure())
	}
	return len(s.got) - distinct
}

func TestSyslogRepeatsNothingWithoutAFailure(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		s := newSyslogServer(t)
		s.add(2100, 10*time.Second)
		if s.shipper.Next() != 2100 || s.shipper.Needed() != 0 {
			t.Errorf("%d records are sent, and the retention may delete %d; want all and none", s.shipper.Next(), s.shipper.Needed())
		}
		if repeated := s.checkAllArrive(); repeated != 0 {
			t.Errorf("%d records were repeated", repeated)
		}
	})
}

func TestSyslogBehindAProxy(t *testing.T) {
	for _, milliseconds := range []time.Duration{0, 300, 2100, 3000, 4600, 6000, 20_000} {
		t.Run(fmt.Sprint(milliseconds*time.Millisecond), func(t *testing.T) {
			virtualtime.Test(t, func(t *testing.T) {
				s := newSyslogServer(t)
				s.add(3, 2*time.Minute)
				s.crash(0, 5, 12*time.Second, milliseconds*time.Millisecond)
				if repeated := s.checkAllArrive(); repeated != 0 {
					t.Errorf("%d records were repeated", repeated)
				}
				s.add(2, 30*time.Second)
				s.crash(2, 5, 3*time.Minute, milliseconds*time.Millisecond)
				if s.shipper.Needed() != 8 {
					t.Errorf("during the outage, the cursor has moved to %d", s.shipper.Needed())
				}
				s.checkAllArrive()
			})
		})
	}
}

func TestSyslogRepeatsRecordsAfterARestartOfTheNode(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		s := newSyslogServer(t)
		s.add(3, 2*time.Minute)
		s.add(2, 30*time.Second)
		s.stop()
		s.crash(2, 0, 0, 0)
		s.startNode()
		if repeated := s.checkAllArrive(); repeated != 0 {
			t.Errorf("%d records were repeated", repeated)
		}
	})
}

func TestSyslogMakesProgressWithAServerThatFailsOften(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		s := newSyslogServer(t)
		for range 10 {
			s.add(1, 20*time.Second)
			s.crash(0, 0, time.Second, 0)
		}
		if repeated := s.checkAllArrive(); repeated > 10 {
			t.Errorf("10 records were repeated %d times", repeated)
		}
	})
}

// scriptedConn is a server that has sent a fixed text.
type scriptedConn struct {
	io.Reader
	got strings.Builder
}

func (c *scriptedConn) Write(text []byte) (int, error) { return c.got.Write(text) }
func (*scriptedConn) Close() error                     { return nil }
func (*scriptedConn) CloseWrite() error                { return nil }

func sendRELP(ctx context.Context, answers string) (sent string, err error) {
	conn := &scriptedConn{Reader: strings.NewReader(answers)}
	err = ship.RELP{Dial: func(context.Context) (ship.Conn, error) { return conn, nil }}.Send(ctx, twoRecords())
	return conn.got.String(), err
}

const (
	relpOpened     = "1 rsp 37 200 OK\nrelp_version=0\ncommands=syslog\n"
	firstAccepted  = "2 rsp 6 200 OK\n"
	secondAccepted = "3 rsp 6 200 OK\n"
)

func TestRELPNeedsAnAcknowledgementOfEachRecord(t *testing.T) {
	for answers, isDelivered := range map[string]bool{
		relpOpened + firstAccepted + secondAccepted + "4 rsp 0\n": true, relpOpened + secondAccepted + firstAccepted: true,
		"": false, relpOpened: false, relpOpened + firstAccepted: false, relpOpened + firstAccepted + firstAccepted: false,
		relpOpened + firstAccepted + "3 rsp 6 500 no\n": false, relpOpened + firstAccepted + "3 rsp 0\n": false, relpOpened + firstAccepted + "3 rsp 6 200": false,
		relpOpened + firstAccepted + "0 serverclose 0\n" + secondAccepted: false, "1 rsp 999999999 200": false, "HTTP/1.1 400 Bad Request\r\n": false,
	} {
		sent, err := sendRELP(t.Context(), answers)
		if (err == nil) != isDelivered {
			t.Errorf("after %q: %v", answers, err)
		}
		if want := "\n2 syslog 67 " + syslogHeader + "{\"index\":0}\n3 syslog 67 " + syslogHeader + "{\"index\":1}\n4 close 0\n"; isDelivered && !strings.HasSuffix(sent, want) {
			t.Errorf("sent %q", sent)
		}
	}
}

func FuzzRELPAnswers(f *testing.F) {
	f.Add(relpOpened + firstAccepted + secondAccepted)
	f.Add("1 rsp 0 \n0 serverclose 0\n")
	f.Fuzz(func(t *testing.T, answers string) {
		if _, err := sendRELP(t.Context(), answers); err == nil && strings.Count(answers, " 200") < 3 {
			t.Error("the records count as delivered")
		}
	})
}

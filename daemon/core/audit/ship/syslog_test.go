package ship_test

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/audit/ship"
	"warder/internal/testkit/memnet"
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
	habits

	mu       sync.Mutex
	isDown   bool
	patience time.Duration // after which the proxy closes a connection while the server is down
	open     []pipe
	got      []int
	random   *rand.Rand
	handlers sync.WaitGroup
}

// habits say how a working server differs from a quick one.
type habits struct {
	readTime    time.Duration // for each record
	closeTime   time.Duration // after the node's end of the connection
	jitter      time.Duration // the most that it adds to closeTime
	neverCloses bool
	timeout     time.Duration // after which it closes each connection
	deafAfter   time.Duration // after which it drops the records of a connection
	hasNoBuffer bool          // so the node can write only as fast as it reads
	isRELP      bool
}

func newSyslogServer(t *testing.T) *syslogServer { return newSyslogServerWith(t, habits{}) }

func newSyslogServerWith(t *testing.T, h habits) *syslogServer {
	_, key, _ := ed25519.GenerateKey(nil)
	log, err := audit.Open(audit.Config{Dir: t.TempDir(), Node: "one", Key: key, Mode: audit.Relaxed})
	must(t, err)
	s := &syslogServer{t: t, log: log, cursors: t.TempDir(), habits: h, random: rand.New(rand.NewPCG(1, 2))}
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
	if s.isRELP {
		s.shipper.Syslog, s.shipper.Receiver = nil, ship.RELP{Dial: s.dial}
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- s.shipper.Run(ctx) }()
	s.stop = func() {
		cancel()
		must(s.t, <-ended)
	}
}

// refuses is the patience of a server without a proxy.
const refuses = -1

func (s *syslogServer) dial(context.Context) (ship.Conn, error) {
	fromNode, toServer := io.Pipe()
	fromServer, toNode := io.Pipe()
	conn := pipe{fromNode, toNode}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isDown && s.patience == refuses {
		return nil, errors.New("connection refused")
	}
	if patience := s.patience; s.isDown {
		s.handlers.Go(func() { io.Copy(io.Discard, conn) })
		s.handlers.Go(func() { time.Sleep(patience); conn.Close() })
	} else {
		s.open = append(s.open, conn)
		closeTime := s.closeTime + time.Duration(s.random.Float64()*float64(s.jitter))
		s.handlers.Go(func() { s.serve(conn, closeTime) })
	}
	return pipe{fromServer, toServer}, nil
}

// socketBuffer holds what a server has not read yet.
type socketBuffer struct {
	packets chan []byte
	rest    []byte
}

func (b *socketBuffer) Write(packet []byte) (int, error) {
	b.packets <- slices.Clone(packet)
	return len(packet), nil
}

func (b *socketBuffer) Read(into []byte) (int, error) {
	if len(b.rest) == 0 {
		if b.rest = <-b.packets; b.rest == nil {
			return 0, io.EOF
		}
	}
	size := copy(into, b.rest)
	b.rest = b.rest[size:]
	return size, nil
}

func (s *syslogServer) serve(conn pipe, closeTime time.Duration) {
	buffer := &socketBuffer{packets: make(chan []byte, 100)}
	if s.hasNoBuffer {
		buffer.packets = make(chan []byte)
	}
	s.handlers.Go(func() { io.Copy(buffer, conn); close(buffer.packets) })
	if s.timeout > 0 {
		time.AfterFunc(s.timeout, func() { conn.Close() })
	}
	for in, began := bufio.NewReader(buffer), time.Now(); s.serveMessage(in, conn, began) == nil; {
	}
	if time.Sleep(closeTime); !s.neverCloses {
		conn.Close()
	}
}

func (s *syslogServer) serveMessage(in *bufio.Reader, out io.Writer, began time.Time) error {
	number, command, size, index := 0, "syslog", 0, 0
	if s.isRELP {
		fmt.Fscan(in, &number, &command) // the next read fails too
	}
	if _, err := fmt.Fscanf(in, "%d", &size); err != nil {
		return err
	}
	message := make([]byte, 1+size)
	if _, err := io.ReadFull(in, message); err != nil {
		return err
	}
	if command == "syslog" && (s.deafAfter == 0 || time.Since(began) < s.deafAfter) {
		if _, err := fmt.Sscanf(string(message), " "+syslogHeader+`{"index":%d}`, &index); err != nil {
			s.t.Errorf("the message %q: %v", message, err)
		}
		time.Sleep(s.readTime)
		s.mu.Lock()
		s.got = append(s.got, index)
		s.mu.Unlock()
	}
	if !s.isRELP {
		return nil
	}
	_, err := fmt.Fprintf(out, "%d rsp 6 200 OK\n", number)
	return err
}

// crash ends the server, which loses its last records. It is down for a time, in which the node adds records.
func (s *syslogServer) crash(lost, added int, outage, patience time.Duration) {
	s.mu.Lock()
	for _, conn := range s.open {
		conn.Close()
	}
	s.isDown, s.patience, s.open, s.got = true, patience, nil, s.got[:max(0, len(s.got)-lost)]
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
	distinct, repeated := s.count()
	if size := s.log.Size(); uint64(distinct) != size || s.shipper.Needed() != size || s.shipper.Failure() != nil {
		s.t.Errorf("%d of %d records have arrived; the cursor is %d: %v", distinct, size, s.shipper.Needed(), s.shipper.Failure())
	}
	return repeated
}

func (s *syslogServer) count() (distinct, repeated int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	distinct = len(slices.Compact(slices.Sorted(slices.Values(s.got))))
	return distinct, len(s.got) - distinct
}

func TestSlowServersGetAllRecords(t *testing.T) {
	for name, c := range map[string]struct {
		habits
		records, maxRepeated int
	}{
		"100 records a second":    {habits{readTime: 10 * time.Millisecond}, 3500, 0},
		"5 records a second":      {habits{readTime: 200 * time.Millisecond}, 300, 1200},
		"RELP, 5 a second":        {habits{readTime: 200 * time.Millisecond, isRELP: true}, 300, 300},
		"closes after 3 s":        {habits{closeTime: 3 * time.Second}, 10, 0},
		"closes after 25 s":       {habits{closeTime: 25 * time.Second}, 10, 0},
		"slow to read and to end": {habits{readTime: 20 * time.Millisecond, closeTime: 5 * time.Second}, 1000, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSyslogServerWith(t, c.habits)
				s.add(c.records, 8*time.Minute)
				if repeated := s.checkAllArrive(); repeated > c.maxRepeated {
					t.Errorf("%d records were repeated", repeated)
				}
			})
		})
	}
}

func TestSyslogServersThatConfirmNothingGetEachRecord(t *testing.T) {
	for name, h := range map[string]habits{
		"never closes": {neverCloses: true}, "closes only at its timeout": {neverCloses: true, timeout: 10 * time.Second},
		"timeout of 1 s": {timeout: time.Second}, "timeout of 3 s": {timeout: 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSyslogServerWith(t, h)
				s.add(1100, 3*time.Minute)
				s.add(2, 40*time.Second)
				s.crash(2, 3, time.Minute, refuses)
				time.Sleep(5 * time.Minute)
				if distinct, repeated := s.count(); distinct != 1105 || repeated > 1100 {
					t.Errorf("%d of 1105 records have arrived, and %d repeats", distinct, repeated)
				}
				if err := s.shipper.Failure(); !errors.Is(err, ship.ErrUnconfirmed) || s.shipper.Needed() != 0 {
					t.Errorf("the cursor is %d: %v", s.shipper.Needed(), err)
				}
				if testing.Short() && name != "closes only at its timeout" {
					return // each hour costs processor time
				}
				time.Sleep(45 * time.Minute)
				if s.add(4, 0); s.shipper.Needed() != 0 {
					t.Errorf("within an hour, the cursor has moved to %d", s.shipper.Needed())
				}
				if time.Sleep(15 * time.Minute); s.shipper.Needed() != 1105 {
					t.Errorf("after an hour, the cursor is %d", s.shipper.Needed())
				}
				_, before := s.count()
				s.stop()
				s.startNode()
				time.Sleep(time.Hour)
				if repeated := s.checkAllArrive() - before; repeated < 4 || repeated > 2*4 {
					t.Errorf("a restart has repeated %d records, want the 4 of the last hour", repeated)
				}
			})
		})
	}
}

func TestSyslogServerWithATimeoutGetsABacklog(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a long log")
	}
	synctest.Test(t, func(t *testing.T) {
		s := newSyslogServerWith(t, habits{neverCloses: true, timeout: 10 * time.Second, readTime: 5 * time.Millisecond, hasNoBuffer: true})
		s.add(3500, 65*time.Minute)
		s.checkAllArrive()
	})
}

func TestSyslogRepeatsRecordsThatCrossTheServersClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSyslogServerWith(t, habits{timeout: 1100 * time.Millisecond, deafAfter: 900 * time.Millisecond})
		for range 100 {
			s.add(1, 700*time.Millisecond)
		}
		time.Sleep(time.Hour)
		s.checkAllArrive()
	})
}

func TestSyslogLosesNothingInALongOutageBehindAProxy(t *testing.T) {
	for name, c := range map[string]struct {
		outage, patience time.Duration
		restarts         bool
	}{
		"proxy closes":      {70 * time.Minute, 3 * time.Second, false},
		"proxy waits":       {70 * time.Minute, 50 * time.Second, false},
		"node restarts too": {55 * time.Minute, 3 * time.Second, true},
		"no proxy":          {70 * time.Minute, refuses, true},
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && name != "proxy closes" {
				t.Skip("each hour costs processor time")
			}
			synctest.Test(t, func(t *testing.T) {
				s := newSyslogServer(t)
				s.add(3, 2*time.Minute)
				if c.restarts {
					s.stop()
					s.startNode()
				}
				s.crash(0, 5, c.outage, c.patience)
				time.Sleep(time.Minute)
				s.checkAllArrive()
			})
		})
	}
}

func TestSyslogRepeatsUnconfirmedRecordsOnceTheServerWorks(t *testing.T) {
	for name, restarts := range map[string]bool{"the node runs on": false, "the node restarts": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSyslogServer(t)
				s.crash(0, 5, 65*time.Minute, 50*time.Second) // the node has never seen the server work
				if s.shipper.Needed() != 5 {
					t.Fatalf("the retention still waits at %d", s.shipper.Needed())
				}
				if restarts {
					s.stop()
					s.startNode()
				}
				s.add(1, 2*time.Minute)
				before := s.checkAllArrive()
				s.stop()
				s.startNode()
				s.add(1, 0)
				if repeated := s.checkAllArrive() - before; repeated != 0 {
					t.Errorf("%d confirmed records were repeated", repeated)
				}
			})
		})
	}
}

func TestSyslogThatIsSlowToCloseBehindAProxy(t *testing.T) {
	for _, h := range []habits{{closeTime: 3 * time.Second}, {jitter: 5 * time.Second}, {jitter: 25 * time.Second}} {
		t.Run(fmt.Sprint(h.closeTime, h.jitter), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSyslogServerWith(t, h)
				for range 10 {
					s.add(100, time.Minute)
				}
				if distinct, repeated := s.count(); distinct != 1000 || repeated > 1000 || s.shipper.Needed() < 700 {
					t.Errorf("%d of 1000 records have arrived, and %d repeats; the cursor is %d", distinct, repeated, s.shipper.Needed())
				}
				s.crash(0, 5, 3*time.Minute, 6*time.Second)
				time.Sleep(2 * time.Minute)
				s.checkAllArrive()
			})
		})
	}
}

func TestSyslogRepeatsNothingWithoutAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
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
			synctest.Test(t, func(t *testing.T) {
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
	synctest.Test(t, func(t *testing.T) {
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
	synctest.Test(t, func(t *testing.T) {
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
	memnet.Test(t, func(t *testing.T) {
		for answers, isDelivered := range map[string]bool{
			relpOpened + firstAccepted + secondAccepted + "4 rsp 0\n": true, relpOpened + secondAccepted + firstAccepted: true,
			"": false, relpOpened: false, relpOpened + firstAccepted: false, relpOpened + firstAccepted + firstAccepted: false,
			relpOpened + firstAccepted + "3 rsp 6 500 no\n": false, relpOpened + firstAccepted + "3 rsp 0\n": false, relpOpened + firstAccepted + "3 rsp 6 200": false,
			relpOpened + firstAccepted + "0 serverclose 0\n" + secondAccepted: false, "1 rsp 999999999 200": false, "HTTP/1.1 400 Bad Request\r\n": false,
		} {
			sent, err := sendRELP(t.Context(), answers)
			if (err == nil) != isDelivered || err != nil && strings.Contains(err.Error(), "\n") { // status shows it in one line
				t.Errorf("after %q: %v", answers, err)
			}
			if want := "\n2 syslog 67 " + syslogHeader + "{\"index\":0}\n3 syslog 67 " + syslogHeader + "{\"index\":1}\n4 close 0\n"; isDelivered && !strings.HasSuffix(sent, want) {
				t.Errorf("sent %q", sent)
			}
		}
	})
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

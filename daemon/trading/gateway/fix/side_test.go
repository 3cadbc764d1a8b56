package fix

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/fixwire"
	"warder/internal/testkit/memnet"
)

// testSide is a side that records what it writes and delivers.
type testSide struct {
	side
	written   []received
	delivered []uint32
}

func newTestSide(t *testing.T) *testSide {
	s := &testSide{version: "FIX.4.4", interval: 30 * time.Second}
	s.deliver = func(m received) { s.delivered = append(s.delivered, m.number) }
	s.reportGap = func(uint32, uint32) {}
	s.write = func(data []byte) error {
		m, err := parse(data)
		if err != nil {
			t.Fatalf("the side has written %q: %v", data, err)
		}
		s.written = append(s.written, m)
		return nil
	}
	s.start(1, 1)
	return s
}

func (s *testSide) receiveText(text string) error {
	data := fixwire.AppendMessage(nil, s.version, []byte(strings.ReplaceAll(text+"|", "|", "\x01")))
	m, err := readMessage(fixwire.NewReader(bytes.NewReader(data), 1<<20))
	if err != nil {
		return err
	}
	return s.receive(m)
}

func (s *testSide) after(d time.Duration) error {
	return s.keepAlive(time.Now().Add(d), time.Second, func(send func()) { send() })
}

func TestSendingTimeIsThePeersTime(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newTestSide(t)
		s.peerClock = func() time.Time { return time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC) }
		if err := s.send(typeHeartbeat, nil); err != nil || !strings.HasPrefix(s.written[0].Get(tagSendingTime), "20300102-03:04:05") {
			t.Errorf("the side has written %v: %v", s.written, err)
		}
	})
}

func TestASilentPeerIsTestedAndThenDropped(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newTestSide(t)
		if err := errors.Join(s.after(0), s.after(29500*time.Millisecond), s.after(time.Minute)); err != nil {
			t.Fatal(err)
		}
		if len(s.written) != 2 || s.written[0].Type() != typeHeartbeat || s.written[1].Type() != typeTestRequest {
			t.Fatalf("written: %v", s.written)
		}
		if err := s.after(2 * time.Minute); !errors.Is(err, errSilent) {
			t.Errorf("without an answer: %v", err)
		}
		if err := errors.Join(s.receiveText("35=0|34=2"), s.after(2*time.Minute)); err != nil {
			t.Errorf("after an answer: %v", err)
		}
	})
}

func TestAGapThatTheBotLeavesEndsTheSession(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newTestSide(t)
		s.isAcceptor = true
		if err := errors.Join(s.receiveText("35=8|34=5"), s.after(0)); err != nil {
			t.Fatal(err)
		}
		if err := s.after(2 * gapTimeout); !errors.Is(err, errGap) || s.handled.Load() != 5 {
			t.Errorf("got %v, and the next session would begin after %d", err, s.handled.Load())
		}
	})
}

func TestALongGapNeedsBoundedMemory(t *testing.T) {
	s := newTestSide(t)
	const first, last = 2500, 2600
	report := func(number uint32, flag string) {
		if err := s.receiveText(fmt.Sprintf("35=8|34=%d%s", number, flag)); err != nil || s.earlyBytes > maxEarly {
			t.Fatalf("%v, and %d bytes wait", err, s.earlyBytes)
		}
	}
	for number := uint32(first); number <= last; number++ {
		report(number, "|58="+strings.Repeat("x", 10_000))
	}
	for i := 0; i < len(s.written); i++ {
		from, to := numberOf(s.written[i].Get(tagBeginSeqNo)), numberOf(s.written[i].Get(tagEndSeqNo))
		if to-from >= maxResend {
			t.Fatalf("one request asks for %d to %d", from, to)
		}
		for ; from <= to; from++ {
			report(from, "|43=Y")
		}
	}
	if len(s.delivered) != last-1 || !slices.IsSorted(s.delivered) || len(s.early) > 0 {
		t.Errorf("%d messages are delivered, and %d wait", len(s.delivered), len(s.early))
	}
}

// Whatever the peer sends, each number is delivered at most once, and no order is written again.
func FuzzSide(f *testing.F) {
	f.Add("35=D|34=4\n35=4|34=2|123=Y|36=3\n35=D|34=3|43=Y\n35=D|34=4|43=Y\n35=2|34=5|7=1|16=0")
	f.Add("35=1|34=9|112=a\n35=D|34=7\n35=4|34=1|36=2147483647\n35=D|34=2147483647\n35=5|34=1")
	f.Fuzz(func(t *testing.T, lines string) {
		s := newTestSide(t)
		s.isAcceptor = len(lines)%2 == 0
		_ = s.send("D", nil)
		for line := range strings.SplitSeq(lines, "\n") {
			if s.receiveText(line) != nil {
				break
			}
		}
		if !slices.IsSorted(s.delivered) || len(slices.Compact(slices.Clone(s.delivered))) != len(s.delivered) {
			t.Errorf("delivered: %v", s.delivered)
		}
		if slices.ContainsFunc(s.written[1:], func(m received) bool { return m.Type() == "D" }) {
			t.Errorf("written: %v", s.written)
		}
	})
}

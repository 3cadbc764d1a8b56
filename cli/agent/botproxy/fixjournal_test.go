package botproxy_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"warder/api/gateway"
	"warder/cli/agent/botproxy"
	"warder/internal/fixwire"
	"warder/internal/testkit/memnet"
)

// sendingNode is a node that sends the next list of messages in each session. Each has its number on the bot's side as a prefix.
func sendingNode(sessions chan []string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		messages := <-sessions
		if len(messages) == 1 && !strings.Contains(messages[0], "=") {
			answerWith(messages[0], http.StatusForbidden, "")(w, r)
			return
		}
		conn, err := websocket.Accept(w, r, nil)
		if err != nil {
			return
		}
		defer conn.Close(websocket.StatusNormalClosure, "")
		for _, text := range messages {
			if text == "wait" {
				_, _, _ = conn.Read(r.Context())
				continue
			}
			position := gateway.FIXPosition{Received: 50, Sent: 40, BotReceived: 30, BotSent: uint32(text[0] - '0')}
			_ = conn.Write(r.Context(), websocket.MessageBinary, append(position.Append(nil), fixMessage(text[2:])...))
		}
	}
}

func TestTheJournalOutlastsTheAgent(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, dir, sessions := newAuthority(t), t.TempDir(), make(chan []string, 1)
		n := newNode(t, ca, sendingNode(sessions))
		newAgent := func() string {
			return start(t, ca, func(c *botproxy.Config) { c.Dir = dir }, n).listenForFIX(t, false)
		}
		address, returning := newAgent(), fixMessage("35=A|49=BOT|56=VENUE|34=31|108=30|553="+lease)
		// session returns the bot's messages, and checks the position that the node has got.
		session := func(first []byte, position string, messages ...string) (got []string) {
			t.Helper()
			sessions <- messages
			reader := fixwire.NewReader(strings.NewReader(strings.ReplaceAll(converse(t, address, nil, first), "|", "\x01")), 2<<20)
			for m, err := reader.Next(); err == nil; m, err = reader.Next() {
				got = append(got, strings.Join(strings.Fields(strings.Join([]string{
					fixwire.Peek(m, 35), fixwire.Peek(m, 34), fixwire.Peek(m, 43), fixwire.Peek(m, 122), fixwire.Peek(m, 36),
				}, " ")), " "))
			}
			if header := n.take(t).Header; header.Get(gateway.FIXPositionHeader) != position {
				t.Errorf("the node has got %v, want the position %s", header, position)
			}
			return got
		}
		expect := func(got []string, want ...string) {
			t.Helper()
			if !slices.Equal(got, want) {
				t.Errorf("the bot has got %q, want %q", got, want)
			}
		}
		session(logon("|553="+lease), "0 0", "1 35=A|34=1", "2 35=8|34=2|52=then", "3 35=X|34=3|52=then", "4 35=8|34=4|52=later")

		files, err := filepath.Glob(filepath.Join(dir, "fix-v1", "*.new"))
		must(t, err)
		file, err := os.OpenFile(files[0], os.O_APPEND|os.O_WRONLY, 0)
		must(t, err)
		defer file.Close()
		address = newAgent()
		expect(session(returning, "50 40 30 4", "unsent")) // an engine would take a Logout for the report that it lacks
		_, err = file.WriteString("a record that was cut short")
		must(t, err)
		expect(session(slices.Concat(returning, fixMessage("35=5|34=32")), "50 40 30 4", "refused"), "5 5") // it counts the Logout
		expect(session(returning, "50 40 30 5", "6 35=A|34=6", "6 35=4|34=2|43=Y|36=7|123=Y"), "A 6", "4 2 Y 3", "8 3 Y then", "4 4 Y 5", "8 5 Y later", "4 6 Y 7")

		// The bot finds the number too low, so both begin again.
		sessions <- []string{"7 35=A|34=7", "wait"}
		conn := dial(t, address)
		must(t, conn.SetDeadline(time.Now().Add(patience)))
		_, err = conn.Write(returning)
		must(t, err)
		reader := fixwire.NewReader(conn, 1000)
		_, err = reader.Next()
		must(t, err)
		if passed := n.take(t).Header.Get(gateway.FIXJournalHeader); passed != "31" {
			t.Errorf("the last connection has passed on the number %q", passed)
		}
		_, err = conn.Write(fixMessage("35=5|58=MsgSeqNum too low, expecting 9 but received 7"))
		must(t, err)
		_, _ = reader.Next()
		expect(session(returning, "50 40", "1 35=A|34=1|141=Y", "2 35=0|34=2", "2 35=4|34=1|43=Y|36=3|123=Y"), "A 1", "0 2", "4 1 Y 3")

		// The journal keeps at least its last 4 MiB, and at most two files.
		long, messages := "|52=then|58="+strings.Repeat("x", 1500_000), []string{"1 35=A|34=1"}
		for number := range strings.SplitSeq("2345678", "") {
			messages = append(messages, number+" 35=8|34="+number+long)
		}
		session(logon("|553="+lease), "50 40 31 2", messages...)
		expect(session(returning, "50 40 30 8", "9 35=A|34=9", "9 35=4|34=2|43=Y|36=9|123=Y"), "A 9", "4 2 Y 5", "8 5 Y then", "8 6 Y then", "8 7 Y then", "8 8 Y then")
	})
}

// returningBot connects again and again to an agent whose node has sent it the report 2.
type returningBot struct {
	t        *testing.T
	node     *node
	sessions chan []string
	holds    chan func() // the node calls one before its next answer
	address  string
	log      *logLines
	dir      string
	lease    string
	conn     botConn
	reader   *fixwire.Reader
}

func newReturningBot(t *testing.T) *returningBot {
	ca, b := newAuthority(t), &returningBot{t: t, sessions: make(chan []string, 1), holds: make(chan func(), 1), dir: t.TempDir(), lease: lease}
	b.node = newNode(t, ca, func(w http.ResponseWriter, r *http.Request) {
		select {
		case hold := <-b.holds:
			hold()
		default:
		}
		sendingNode(b.sessions)(w, r)
	})
	a := start(t, ca, func(c *botproxy.Config) { c.Dir = b.dir }, b.node)
	b.address, b.log = a.listenForFIX(t, false), a.log
	b.logOn("1", "1 35=A|34=1", "2 35=8|34=2|52=then|17=fill")
	b.expect("35=A", "17=fill")
	b.leave()
	return b
}

// logOn returns the position and the highest number passed on, as the node gets them.
func (b *returningBot) logOn(number string, answers ...string) string {
	b.sessions <- answers
	conn := dial(b.t, b.address)
	must(b.t, conn.SetDeadline(time.Now().Add(patience)))
	b.conn, b.reader = conn, fixwire.NewReader(conn, 1000)
	b.send("35=A|49=BOT|56=VENUE|34=" + number + "|108=30|553=" + b.lease)
	first, err := b.reader.Peek(1)
	if err != nil {
		b.t.Fatalf("the Logon gets %q: %v", first, err)
	}
	header := b.node.take(b.t).Header
	return header.Get(gateway.FIXPositionHeader) + ", " + header.Get(gateway.FIXJournalHeader)
}

func (b *returningBot) send(texts ...string) {
	var data []byte
	for _, text := range texts {
		data = append(data, fixMessage(text)...)
	}
	_, err := b.conn.Write(data)
	must(b.t, err)
}

// expect reads a message for each list of fields.
func (b *returningBot) expect(messages ...string) {
	b.t.Helper()
	for _, fields := range messages {
		m, err := b.reader.Next()
		for field := range strings.SplitSeq(fields, "|") {
			if !strings.Contains(string(m), "\x01"+field+"\x01") {
				b.t.Fatalf("the bot has got %q, want %s: %v", m, fields, err)
			}
		}
	}
}

// leave waits until the agent has closed the connection too.
func (b *returningBot) leave() {
	_ = b.conn.CloseWrite() // the agent may have been first
	_, _ = io.Copy(io.Discard, b.reader)
}

func TestTheNextNodeLearnsWhatTheLastOneMayHaveHad(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for want, messages := range map[string][]string{
			"50 40 33 3, 33": {"35=0|34=32", "35=5|34=33"},
			"50 40 31 3, 33": {"35=D|34=32", "35=0|34=33"},
			"50 40 31 3, 34": {"35=0|34=34"},
		} {
			b := newReturningBot(t)
			b.logOn("31", "3 35=A|34=3", "wait")
			b.send(messages...)
			b.leave()
			if got := b.logOn("40", "4 35=A|34=4", "wait"); got != want {
				t.Errorf("after %q, the node gets %s, want %s", messages, got, want)
			}
			b.leave()

			// A power loss takes the record of the connection's end.
			files, err := filepath.Glob(filepath.Join(b.dir, "fix-v1", "*.new"))
			must(t, err)
			info, err := os.Stat(files[0])
			must(t, err)
			must(t, os.Truncate(files[0], info.Size()-1))
			if got := b.logOn("50", "5 35=A|34=5"); !strings.HasSuffix(got, ", 0") {
				t.Errorf("after a power loss, the node gets %s", got)
			}
			b.leave()
		}
	})
}

func TestAReturningBotLearnsWhyTheExchangeRefusesIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, countsLogout := range []bool{true, false} {
			b := newReturningBot(t)
			b.logOn("31", "answered")
			b.expect("35=5|34=3")
			next, report := "2", "34=2|17=fill" // the engine lacks the report
			if countsLogout {
				b.send("35=5|34=32")
				next, report = "3", "34=3|97=Y|17=fill"
			}
			b.leave()
			b.logOn("33", "4 35=A|34=4", "4 35=4|34="+next+"|43=Y|36=5|123=Y")
			b.expect("35=A", report)
			b.leave()
		}
	})
}

// newNamedBot returns a bot whose journal another lease can find.
func newNamedBot(t *testing.T) *returningBot {
	b := newReturningBot(t)
	for deadline := time.Now().Add(patience); ; time.Sleep(time.Millisecond) {
		if files, _ := filepath.Glob(filepath.Join(b.dir, "fix-v1", "*.session")); len(files) == 1 {
			return b
		} else if time.Now().After(deadline) {
			t.Fatal("the agent has not noted the journal's credential")
		}
	}
}

func TestARefusedLeaseLeavesTheJournalOfAnotherOneAlone(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newNamedBot(t)
		for _, c := range []struct{ name, lease, outcome, position string }{
			{"a revoked lease or a mistyped secret", lease + "A2", "refused", "50 40 30 2"},
			{"another credential", lease + "X", "refused", "0 0"},
			{"another credential that the exchange refuses", lease + "X", "answered", "0 0"},
			{"no lease", "key", "", ""},
		} {
			if c.outcome != "" {
				b.sessions <- []string{c.outcome}
			}
			if got := converse(t, b.address, nil, fixMessage("35=A|49=BOT|56=VENUE|34=31|108=30|553="+c.lease)); got != "" {
				t.Errorf("with %s, the engine gets %q, which it would take for a report that it lacks", c.name, got)
			}
			if c.outcome != "" && b.node.take(t).Header.Get(gateway.FIXPositionHeader) != c.position {
				t.Errorf("with %s, the node does not get the position %s", c.name, c.position)
			}
		}
		if got := b.logOn("40", "3 35=A|34=3", "3 35=4|34=2|43=Y|36=4|123=Y"); !strings.HasPrefix(got, "50 40 30 2,") {
			t.Errorf("for the rightful bot, the node gets %s", got)
		}
		b.expect("35=A", "34=2|43=Y|17=fill")
		b.leave()
	})
}

func TestANewLeaseLearnsWhyTheExchangeRefusesIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newNamedBot(t)
		b.lease = lease + "A2"
		b.logOn("31", "answered")
		b.expect("35=5|34=3")
		b.send("35=5|34=32")
		b.leave()
		b.logOn("33", "4 35=A|34=4", "4 35=4|34=3|43=Y|36=5|123=Y")
		b.expect("35=A", "34=3|97=Y|17=fill")
		b.leave()
	})
}

func TestANewLeaseDoesNotGoOnFromNumbersThatWereUsedDuringItsLogon(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newNamedBot(t)
		late := dial(t, b.address)
		must(t, late.SetDeadline(time.Now().Add(patience)))
		arrived, release := make(chan struct{}), make(chan struct{})
		b.holds <- func() { close(arrived); <-release }
		_, err := late.Write(fixMessage("35=A|49=BOT|56=VENUE|34=31|108=30|553=" + lease + "A2"))
		must(t, err)
		<-arrived
		b.node.take(t)
		if got := b.logOn("31", "3 35=A|34=3"); !strings.HasPrefix(got, "50 40 30 2,") {
			t.Errorf("for the first lease, the node gets %s", got)
		}
		b.leave()
		b.sessions <- []string{"3 35=A|34=3"}
		close(release)
		if got, err := io.ReadAll(late); len(got) > 0 || err != nil {
			t.Errorf("the new lease gets %q: %v", got, err)
		}
	})
}

func TestANewLeaseTakesOverTheJournalOfItsCredential(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newNamedBot(t)
		for i, newLease := range []string{lease + "A2", lease + "B2", lease} {
			b.lease = newLease
			last, next := fmt.Sprint(2+i), fmt.Sprint(3+i)
			got := b.logOn("40", next+" 35=A|34="+next, next+" 35=4|34=2|43=Y|36=3|123=Y")
			if !strings.HasPrefix(got, "50 40 30 "+last+",") {
				t.Errorf("with lease %d, the node gets %s", i, got)
			}
			b.expect("35=A", "34=2|43=Y|17=fill")
			b.leave()
		}

		b.lease = lease + "C2"
		b.node.server.Close()
		if got := converse(t, b.address, nil, fixMessage("35=A|49=BOT|56=VENUE|34=50|108=30|553="+b.lease)); got != "" {
			t.Errorf("without a node, the engine gets %q, which it would take for a report that it lacks", got)
		}
		if !strings.Contains(b.log.String(), "gets no reports of an earlier one") {
			t.Errorf("the log does not say that reports can be missing:\n%s", b.log)
		}
	})
}

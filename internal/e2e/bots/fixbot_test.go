//go:build e2e

package bots_test

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"

	"warder/api/gateway"
	"warder/internal/testkit/stubexchange/fixexchange"
)

type fixMessage = fixexchange.Message

// fixBot is a bot's side of a FIX session: either quickfixgo, or a plain connection on which a test can send anything.
type fixBot struct {
	*fixSession
	write func(fixMessage) (number int) // returns 0 if the engine chooses the sequence number
	stop  func()                        // only with an engine

	mu      sync.Mutex
	got     []fixMessage  // guarded by mu, like changed
	changed chan struct{} // closed when got grows
}

// parseFIX parses a message in which | separates the fields.
func parseFIX(text string) fixMessage {
	return fixexchange.Parse(strings.ReplaceAll(text, "|", "\x01"))
}

// disconnected is the MsgType of an entry in fixBot.got that stands for the end of a connection.
const disconnected = "end"

func (b *fixBot) receive(m fixMessage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.got = append(b.got, m)
	close(b.changed)
	b.changed = make(chan struct{})
}

// messages returns what the bot has got.
func (b *fixBot) messages() []fixMessage {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clip(b.got)
}

// await returns the first message that is wanted, after skipping a number of them. It returns nil if the test has failed instead.
func (b *fixBot) await(skip int, what any, isWanted func(fixMessage) bool) fixMessage {
	b.t.Helper()
	timeout := time.NewTimer(patience)
	defer timeout.Stop()
	for {
		b.mu.Lock()
		got, changed := b.got, b.changed
		b.mu.Unlock()
		if at := slices.IndexFunc(got[skip:], isWanted); at >= 0 {
			return got[skip+at]
		}
		select {
		case <-changed:
			skip = len(got)
		case <-timeout.C:
			b.t.Errorf("the bot has waited in vain for %v; its last messages are %.2000v", what, got[max(0, len(got)-4):])
			return nil
		}
	}
}

// expect waits for a message that contains all of the texts, such as "|39=2|".
func (b *fixBot) expect(texts ...string) fixMessage {
	b.t.Helper()
	m := b.await(0, texts, func(m fixMessage) bool { return containsAll(m.String(), texts) || m.Type() == disconnected })
	if !containsAll(m.String(), texts) {
		b.t.Fatalf("no message has %q; the bot has got %v", texts, b.messages())
	}
	return m
}

func containsAll(text string, parts []string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

// ask sends a message, and waits for its first answer or the end of the connection.
func (b *fixBot) ask(m fixMessage) answer {
	b.t.Helper()
	var ids []string
	for _, f := range m {
		if slices.Contains([]int{11, 66, 117, 8014, 25014}, f.Tag) {
			ids = append(ids, f.Value)
		}
	}
	skip, handled := len(b.messages()), b.gateway.Handled()
	number := b.write(m)
	reply := b.await(skip, "an answer to "+m.String(), func(reply fixMessage) bool {
		if ids == nil { // at Deribit, a change has no ID of its own
			return isFromWarder(reply) || reply.Type() == disconnected || b.gateway.Handled() > handled
		}
		return reply.Type() == disconnected || reply.Get(45) == strconv.Itoa(number) ||
			slices.ContainsFunc(reply, func(f fixexchange.Field) bool { return slices.Contains(ids, f.Value) })
	})
	switch {
	case reply == nil || reply.Type() == disconnected:
		return answer{gateway.Unknown, reply.String()}
	case isFromWarder(reply):
		return answer{gateway.Refused, reply.String()}
	}
	return answer{gateway.Answered, reply.String()}
}

// isFromWarder also counts a Reject with the standard's text. The simulators get no message that deserves one.
func isFromWarder(m fixMessage) bool {
	return strings.HasPrefix(m.Get(58), "Warder: ") || m.Type() == "3" && m.Get(373) != "99" || m.Get(58) == "Incorrect BeginString"
}

// quickFIXApp is all that a bot adds to quickfixgo: it signs its Logon, and it takes messages.
type quickFIXApp struct{ *fixBot }

func (quickFIXApp) OnCreate(quickfix.SessionID) {}

func (a quickFIXApp) OnLogon(quickfix.SessionID) { a.receive(fixexchange.Messagef("35=A")) }

func (a quickFIXApp) OnLogout(quickfix.SessionID) {
	a.receive(fixexchange.Messagef("35=%s", disconnected))
}

func (quickFIXApp) ToApp(*quickfix.Message, quickfix.SessionID) error { return nil }

func (a quickFIXApp) ToAdmin(message *quickfix.Message, _ quickfix.SessionID) {
	if message.IsMsgTypeOf("A") {
		for _, f := range a.signLogon(a.leaseFields, fixexchange.Parse(message.String())) {
			message.Body.SetString(quickfix.Tag(f.Tag), f.Value)
		}
	}
}

func (a quickFIXApp) FromAdmin(message *quickfix.Message, id quickfix.SessionID) quickfix.MessageRejectError {
	if message.IsMsgTypeOf("A") { // the session is ready only at OnLogon
		return nil
	}
	return a.FromApp(message, id)
}

func (a quickFIXApp) FromApp(message *quickfix.Message, _ quickfix.SessionID) quickfix.MessageRejectError {
	a.receive(fixexchange.Parse(message.String()))
	return nil
}

// startQuickFIX starts quickfixgo with the exchange's settings, in which only the address differs. more changes further settings.
func (s *fixSession) startQuickFIX(address string, more map[string]string) (*fixBot, quickfix.SessionID) {
	return s.startQuickFIXWith(fixexchange.Stores{}, address, more)
}

func (s *fixSession) startQuickFIXWith(stores quickfix.MessageStoreFactory, address string, more map[string]string) (*fixBot, quickfix.SessionID) {
	b := &fixBot{fixSession: s, changed: make(chan struct{})}
	host, port, _ := strings.Cut(address, ":")
	settings, own := quickfix.NewSettings(), quickfix.NewSessionSettings()
	for _, values := range []map[string]string{{
		config.BeginString: s.version, config.DefaultApplVerID: "9", config.SenderCompID: s.senderCompID(), config.TargetCompID: s.target,
		config.SocketConnectHost: host, config.SocketConnectPort: port, config.HeartBtInt: "30", config.ResetOnLogon: "Y", config.LogonTimeout: "60",
		config.SessionQualifier: rand.Text(), // quickfixgo has one list of sessions for the whole process
	}, more} {
		for name, value := range values {
			own.Set(name, value)
		}
	}
	id, err := settings.AddSession(own)
	must(s.t, err)
	initiator, err := quickfix.NewInitiator(quickFIXApp{b}, stores, settings, quickfix.NewNullLogFactory())
	must(s.t, err)
	b.write = func(m fixMessage) int {
		if err := quickfix.SendToTarget(m, id); err != nil {
			s.t.Error(err)
		}
		return 0
	}
	must(s.t, initiator.Start())
	b.stop = sync.OnceFunc(initiator.Stop)
	s.t.Cleanup(b.stop)
	return b, id
}

// plainFIXBot is a bot without an engine. It answers no session messages.
type plainFIXBot struct {
	*fixBot
	conn   net.Conn
	sender string

	writing sync.Mutex
	number  int // of the last message; guarded by writing
}

func (s *fixSession) newPlainBot(conn net.Conn) *plainFIXBot {
	b := &plainFIXBot{fixBot: &fixBot{fixSession: s, changed: make(chan struct{})}, conn: conn, sender: s.senderCompID()}
	b.write = func(m fixMessage) int {
		b.writing.Lock()
		defer b.writing.Unlock()
		_, _ = conn.Write(b.withHeader(m).Encode(s.version)) // the connection then ends
		return b.number
	}
	var reading sync.WaitGroup
	reading.Go(func() {
		defer b.receive(fixexchange.Messagef("35=%s", disconnected))
		for r := bufio.NewReader(conn); ; {
			raw, err := fixexchange.Read(r)
			if err != nil {
				return
			}
			b.receive(fixexchange.Parse(string(raw)))
		}
	})
	s.t.Cleanup(func() { _ = conn.Close(); reading.Wait() })
	return b
}

// withHeader gives a message the next sequence number.
func (b *plainFIXBot) withHeader(m fixMessage) fixMessage {
	b.number++
	header := fixexchange.Messagef("35=%s|34=%d|49=%s|52=%s|56=%s", m[0].Value, b.number, b.sender, time.Now().UTC().Format(fixexchange.TimeFormat), b.target)
	return append(header, m[1:]...)
}

// logOn sends a Logon that is signed with the secrets, and returns the answer.
func (b *plainFIXBot) logOn(secrets map[string][]byte) fixMessage {
	b.t.Helper()
	logon := b.withHeader(fixexchange.Messagef("35=A|98=0|108=30|141=Y"))
	if b.version == "FIXT.1.1" {
		logon = logon.With(1137, "9")
	}
	_, err := b.conn.Write(append(logon, b.signLogon(secrets, logon)...).Encode(b.version))
	must(b.t, err)
	return b.await(0, "an answer to the Logon", func(fixMessage) bool { return true })
}

func (s *fixSession) dial(address string) *plainFIXBot {
	conn, err := net.Dial("tcp", address)
	must(s.t, err)
	return s.newPlainBot(conn)
}

// logOnPlainly returns a bot without an engine that has logged on with the lease.
func (s *fixSession) logOnPlainly(address string) *plainFIXBot {
	s.t.Helper()
	b := s.dial(address)
	if m := b.logOn(s.leaseFields); m.Type() != "A" {
		s.t.Fatalf("the Logon got %v", m)
	}
	return b
}

// newUUID returns a ClOrdID that every exchange accepts.
func newUUID() string { return fmt.Sprintf("00000000-0000-4000-8000-%012d", sequence.Add(1)) }

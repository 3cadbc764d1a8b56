// Package fixexchange imitates the FIX gateways of exchanges, on the accounts of package stubexchange.
//
// Clients reach it through the same HTTP proxy, under the exchanges' real names and on any port but 443. A name that belongs to no known
// exchange leads to a broker that wants a user name and a password.
//
//	client ── CONNECT, TLS ── Server: checks the Logon, records, loses messages ── loopback ── quickfixgo: one acceptor for each session
package fixexchange

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quickfixgo/quickfix"

	"warder/internal/testkit/stubexchange"
)

// Server is a proxy that imitates FIX gateways, and leaves the other requests to the stub. It is safe for concurrent use.
type Server struct {
	stub *stubexchange.Server

	// Outgoing, if set, sees each message to a client, and decides what becomes of it. Set it before the first connection.
	Outgoing func(Message) Delivery

	mu       sync.Mutex
	sessions map[string]*session // guarded by mu, like the fields below
	conns    map[net.Conn]*session
	received []Message
	nonces   map[string]int64 // the highest so far, by exchange and key
}

// Delivery says what becomes of a message to a client.
type Delivery int

// The deliveries.
const (
	Deliver    Delivery = iota
	Skip                // the client sees a gap in the sequence numbers
	Disconnect          // the connection ends instead
)

// New returns a server that accepts the stub's key. The caller closes it.
func New(stub *stubexchange.Server) *Server {
	return &Server{stub: stub, sessions: map[string]*session{}, conns: map[net.Conn]*session{}, nonces: map[string]int64{}}
}

// Close ends all sessions.
func (s *Server) Close() {
	s.Drop()
	s.mu.Lock()
	sessions := s.sessions
	s.sessions = nil
	s.mu.Unlock()
	var stopping sync.WaitGroup
	for _, session := range sessions {
		stopping.Go(session.stop)
	}
	stopping.Wait()
}

// Received returns all messages that clients have sent, also those that the exchange has then ignored or refused.
func (s *Server) Received() []Message {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.received)
}

func (s *Server) connections() map[net.Conn]*session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.conns)
}

// Connections returns the number of connections whose Logon was valid.
func (s *Server) Connections() int { return len(s.connections()) }

// Handled returns the number of application messages that the connected sessions have executed or refused.
func (s *Server) Handled() (count int64) {
	for _, session := range s.connections() {
		count += session.handled.Load()
	}
	return count
}

// Drop ends all connections without a Logout.
func (s *Server) Drop() {
	for conn := range s.connections() {
		_ = conn.Close() // it may be closed already
	}
}

// ResetNumbers begins a new day: all sessions forget their numbers and messages. No client may be connected.
func (s *Server) ResetNumbers() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range s.sessions {
		store, missing := quickfix.GetMessageStore(session.id)
		if err = errors.Join(err, missing); missing == nil {
			err = errors.Join(err, store.Reset())
		}
	}
	return err
}

// Broadcast sends a message on all connections.
func (s *Server) Broadcast(m Message) {
	for _, session := range s.connections() {
		session.send(m)
	}
}

// AskForResend asks all clients to send all their messages again.
func (s *Server) AskForResend() { s.Broadcast(Messagef("35=2|7=1|16=0")) }

// ServeHTTP implements the proxy.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	host, port, _ := strings.Cut(r.Host, ":")
	if r.Method != http.MethodConnect || port == "443" {
		s.stub.ServeHTTP(w, r)
		return
	}
	conn, _, err := http.NewResponseController(w).Hijack() // a client sends nothing before the answer
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, "HTTP/1.1 200 Connection established\r\n\r\n"); err == nil {
		s.serve(dialectOf(host), conn, tls.Server(conn, s.stub.TLSConfig(host)))
	}
}

// serve copies messages between a client and its session's acceptor, until one of them ends the connection.
func (s *Server) serve(d *dialect, conn net.Conn, client *tls.Conn) {
	fromClient := bufio.NewReader(client)
	raw, logon, ok := s.receive(fromClient)
	if !ok {
		return
	}
	session, err := s.logOn(d, conn, logon)
	if err != nil {
		logout := Messagef("35=5|34=1|49=%s|52=%s|56=%s|58=%v", logon.Get(56), time.Now().UTC().Format(TimeFormat), logon.Get(49), err)
		_, _ = client.Write(logout.Encode(logon.Get(8))) // the connection ends anyway
		return
	}
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.conns, conn)
	}()
	acceptor, err := net.DialTCP("tcp", nil, session.address)
	if err != nil {
		return
	}
	defer acceptor.Close()
	var forwarding sync.WaitGroup
	defer forwarding.Wait()
	forwarding.Go(func() {
		for ; ok; raw, _, ok = s.receive(fromClient) {
			_, _ = acceptor.Write(raw) // deliver notices a closed connection
		}
		_ = acceptor.CloseWrite() // the acceptor executes what it has got, and then closes its side
	})
	s.deliver(d, bufio.NewReader(acceptor), client, conn)
}

// receive records the next message. ok is false if the connection has ended, or if the message is garbled.
func (s *Server) receive(r *bufio.Reader) (raw []byte, m Message, ok bool) {
	raw, err := Read(r)
	if len(raw) == 0 {
		return nil, nil, false
	}
	m = Parse(string(raw))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received = append(s.received, m)
	return raw, m, err == nil && isWellFormed(raw)
}

// deliver sends the acceptor's messages to the client. It returns only when the acceptor is ready for the next connection.
func (s *Server) deliver(d *dialect, acceptor *bufio.Reader, client io.Writer, conn io.Closer) {
	defer conn.Close()
	for {
		raw, err := Read(acceptor)
		if err != nil {
			return
		}
		delivery := Deliver
		if m := Parse(string(raw)); d.refusesResends && m.Type() == "2" {
			delivery = Disconnect
		} else if s.Outgoing != nil {
			delivery = s.Outgoing(m)
		}
		switch delivery {
		case Deliver:
			_, _ = client.Write(raw) // receive notices a closed connection
		case Disconnect:
			_ = conn.Close()
		case Skip:
		}
	}
}

// logOn checks a connection's first message, and returns its session. A session outlasts its connections.
func (s *Server) logOn(d *dialect, conn net.Conn, logon Message) (*session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := s.stub.Key()
	switch {
	case s.sessions == nil:
		return nil, errors.New("the exchange is closed")
	case logon.Type() != "A":
		return nil, errors.New("the first message must be a Logon")
	case !slices.Contains(d.versions, logon.Get(8)) || logon.Get(8) == fixt && logon.Get(1137) != "9":
		return nil, errors.New("unsupported version")
	case logon.Get(56) != cmp.Or(d.compID, logon.Get(56)):
		return nil, errors.New("invalid TargetCompID")
	}
	if err := d.checkLogon(key, logon); err != nil {
		return nil, err
	}
	if d.nonce != nil {
		if d.nonce(logon) <= s.nonces[d.account+key.ID] {
			return nil, errors.New("the nonce must increase")
		}
		s.nonces[d.account+key.ID] = d.nonce(logon)
	}
	name := strings.Join([]string{d.account, key.ID, logon.Get(8), logon.Get(49), logon.Get(50), logon.Get(56), logon.Get(57)}, "\x01")
	for _, other := range s.conns {
		if other == s.sessions[name] || d.hasOneConnection && other.account == s.stub.Account(d.account) {
			return nil, errors.New("already connected")
		}
	}
	if s.sessions[name] == nil {
		session, err := startSession(d, s.stub.Account(d.account), logon)
		if err != nil {
			return nil, err
		}
		s.sessions[name] = session
	}
	s.conns[conn] = s.sessions[name]
	return s.sessions[name], nil
}

package fixexchange

import (
	"crypto/rand"
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"

	"warder/internal/testkit/stubexchange/engine"
)

// session is the exchange's side of a FIX session. It implements [quickfix.Application].
type session struct {
	*dialect
	account  *engine.Account
	id       quickfix.SessionID
	acceptor *quickfix.Acceptor
	address  *net.TCPAddr
	done     chan struct{}
	watching sync.WaitGroup
	handled  atomic.Int64
	logon    Message // the latest; only the acceptor's goroutine uses it

	mu       sync.Mutex
	own      map[int]bool         // the IDs of the orders that it has placed; guarded by mu, like the fields below
	reported map[int]engine.Order // the state of each order in its last report
	reports  int
}

// startSession starts the acceptor for a Logon. quickfixgo lets a new session wait for the next full second.
func startSession(d *dialect, account *engine.Account, logon Message) (*session, error) {
	s := &session{dialect: d, account: account, done: make(chan struct{}), own: map[int]bool{}, reported: map[int]engine.Order{}}
	err := s.listen(logon)
	for attempt := 0; err != nil && attempt < 3; attempt++ { // another program may have taken the port
		err = s.listen(logon)
	}
	if err != nil {
		return nil, err
	}
	watcher := account.Watch()
	s.watching.Go(func() {
		for changed := watcher.Next(s.done); changed != nil; changed = watcher.Next(s.done) {
			s.reportChanges(changed)
		}
	})
	return s, nil
}

func (s *session) listen(logon Message) error {
	free, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return err
	}
	s.address, _ = free.Addr().(*net.TCPAddr)
	_ = free.Close() // quickfixgo takes no listener, and does not tell which port it has got
	settings, own := quickfix.NewSettings(), quickfix.NewSessionSettings()
	settings.GlobalSettings().Set(config.SocketAcceptHost, "127.0.0.1")
	for name, value := range map[string]string{
		config.BeginString: logon.Get(8), config.DefaultApplVerID: logon.Get(1137), config.SocketAcceptPort: strconv.Itoa(s.address.Port),
		config.SenderCompID: logon.Get(56), config.SenderSubID: logon.Get(57), config.TargetCompID: logon.Get(49), config.TargetSubID: logon.Get(50),
		config.SessionQualifier: rand.Text(), // quickfixgo has one list of sessions for the whole process
	} {
		if value != "" {
			own.Set(name, value)
		}
	}
	if s.id, err = settings.AddSession(own); err != nil {
		return err
	}
	if s.acceptor, err = quickfix.NewAcceptor(s, Stores{}, settings, quickfix.NewNullLogFactory()); err != nil {
		return err
	}
	return s.acceptor.Start()
}

func (s *session) stop() {
	close(s.done)
	s.watching.Wait()
	s.acceptor.Stop()
	_ = quickfix.UnregisterSession(s.id) // Stop looks for the ID without its qualifier
}

// send stores a message, and sends it if the client is connected.
func (s *session) send(m Message) { _ = quickfix.SendToTarget(m, s.id) } // fails only after stop

func (*session) OnCreate(quickfix.SessionID) {}

func (*session) OnLogon(quickfix.SessionID) {}

func (*session) ToApp(*quickfix.Message, quickfix.SessionID) error { return nil }

func (s *session) OnLogout(quickfix.SessionID) {
	if s.cancelOnDisconnect == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	own, all := s.cancelOnDisconnect(s.logon)
	s.account.Cancel(engine.Filter{Match: func(o engine.Order) bool { return all || own && s.own[o.ID] }})
}

func (s *session) ToAdmin(message *quickfix.Message, _ quickfix.SessionID) {
	if message.IsMsgTypeOf("A") && s.answerLogon != nil {
		for _, f := range s.answerLogon(s.logon) {
			message.Body.SetString(quickfix.Tag(f.Tag), f.Value)
		}
	}
}

func (s *session) FromAdmin(message *quickfix.Message, _ quickfix.SessionID) quickfix.MessageRejectError {
	switch m := Parse(message.String()); {
	case m.Type() == "2" && s.refusesResends:
		return quickfix.InvalidMessageType()
	case m.Type() == "A":
		s.logon = m
		if err := s.resetNumbers(); err != nil {
			return quickfix.RejectLogon{Text: err.Error()}
		}
	}
	return nil
}

func (s *session) resetNumbers() error {
	if s.resets == nil {
		return nil
	}
	store, err := quickfix.GetMessageStore(s.id)
	switch client, server := s.resets(s.logon); {
	case err != nil:
		return err
	case server:
		return store.Reset()
	case client:
		return store.SetNextTargetMsgSeqNum(1)
	}
	return nil
}

func (s *session) FromApp(message *quickfix.Message, _ quickfix.SessionID) quickfix.MessageRejectError {
	m := Parse(message.String())
	defer s.handled.Add(1) // quickfixgo sends the answers afterwards
	handle := s.handlers[m.Type()]
	if handle == nil {
		return quickfix.UnsupportedMessageType()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	handle(s, m)
	return nil
}

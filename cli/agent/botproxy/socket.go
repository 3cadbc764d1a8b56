package botproxy

import (
	"context"
	"errors"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"warder/api/client"
	"warder/api/gateway"
	"warder/internal/wait"
	"warder/internal/wsconn"
)

const (
	// botWriteTimeout is how long a bot may take to accept a message.
	botWriteTimeout = 10 * time.Second
	// pingInterval is how often an open WebSocket pings its node, counts as a use of its lease, and passes a new renewal on.
	pingInterval = time.Second
	// nodeTimeout is how long a node that answers other requests may leave a ping unanswered. It is longer than a node needs for a message.
	nodeTimeout = 45 * time.Second
)

func isWebSocket(r *http.Request) bool {
	return strings.EqualFold(r.Header.Get("Upgrade"), "websocket")
}

// allowsLogins reports whether a profile lists the target as a WebSocket on which bots can log in.
func (a *Agent) allowsLogins(t brokerTarget) bool {
	address, _, _ := strings.Cut(strings.TrimPrefix(t.url, "https://"), "?")
	_, rest, _ := strings.Cut(address, "/")
	return slices.ContainsFunc(a.sockets, func(pattern string) bool {
		isMatch, _ := path.Match(pattern, t.host+"/"+rest) // a malformed pattern matches nothing
		return isMatch
	})
}

// botMessage is a message that a bot has sent on a WebSocket.
type botMessage struct {
	data     []byte
	isBinary bool
}

// botSocket is a bot's WebSocket on which it can log in.
type botSocket struct {
	*Agent
	host    string
	request client.BrokerSocketRequest
	bot     *wsconn.Socket

	public   *directSocket // nil if the opening request has a lease
	node     *client.BrokerSocket
	loggedIn chan struct{} // closed when node is set
}

// serveSocket serves a WebSocket. It goes to the broker directly until the bot shows a lease, and from then on through a node.
// lease is the one in the opening request, or "".
func (a *Agent) serveSocket(w http.ResponseWriter, r *http.Request, wanted brokerTarget, lease string) {
	a.streams.Add(1)
	defer a.streams.Done()
	s := &botSocket{Agent: a, host: wanted.host, request: client.BrokerSocketRequest{URL: "wss" + strings.TrimPrefix(wanted.url, "https"), Header: r.Header, Lease: lease}}
	var node *client.BrokerSocket
	var err error
	if lease != "" {
		if node, err = s.openNode(r.Context()); err != nil {
			s.refuseOpening(w, err)
			return
		}
		defer node.Close()
	}
	// A web page gains nothing here without a lease, and bots send any Origin.
	if s.bot, err = wsconn.Accept(w, r, true); err != nil {
		return // Accept has answered
	}
	s.bot.SetReadLimit(gateway.MaxBotMessage)
	s.loggedIn = make(chan struct{})
	s.bot.OnPing = func(payload []byte) bool {
		s.bot.AnswerAfter(payload, s.pingBroker)
		return false
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	if node == nil {
		s.public = s.newDirectSocket(ctx)
	}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer cancel()
	tasks.Go(func() {
		a.awaitStopOr(ctx.Done())
		wsconn.Close(s.bot, websocket.StatusGoingAway, "warder agent: the agent is stopping")
	})
	var first []botMessage
	if node == nil {
		if first = s.relayUntilLogin(); first == nil {
			return
		}
		if node, err = s.openNode(ctx); err != nil {
			s.refuseLogin(err)
			return
		}
		defer node.Close()
	}
	s.node = node
	close(s.loggedIn)
	node.OnBrokerPing(s.bot.Signal)
	tasks.Go(func() { s.relayFromNode(node) })
	tasks.Go(func() {
		s.keepLeaseValid(ctx, node, s.request.Lease, s.request.Renewal, func() {
			wsconn.Close(s.bot, websocket.StatusGoingAway, "warder agent: the node does not answer; check your orders after you have connected again")
		})
	})
	s.relayToNode(node, first)
	node.Close() // relayFromNode ends only then
}

// pingBroker waits until the broker has answered a ping on the connection that the bot uses.
func (s *botSocket) pingBroker(ctx context.Context) error {
	select {
	case <-s.loggedIn:
	default:
		if s.public != nil && s.public.ping(ctx) == nil {
			return nil
		}
	}
	if err := wait.For(ctx, s.loggedIn); err != nil {
		return err
	}
	return s.node.PingBroker(ctx)
}

func (s *botSocket) openNode(ctx context.Context) (*client.BrokerSocket, error) {
	s.request.Renewal = s.leases.markUsed(s.request.Lease)
	node, err := s.config.Client.OpenBrokerSocket(ctx, s.request)
	if err != nil {
		s.config.Log("WebSocket to %s: %s", s.host, messageWithHint(err))
	}
	return node, err
}

func (s *botSocket) refuseOpening(w http.ResponseWriter, err error) {
	refused, ok := errors.AsType[*client.SocketRefusedError](err)
	if !ok {
		s.failWithOutcome(w, http.StatusServiceUnavailable, gateway.Unsent, "nothing was sent to the exchange: "+messageWithHint(err))
		return
	}
	w.Header().Set(gateway.OutcomeHeader, string(refused.Outcome))
	respond(w, refused.Status, "application/json", refused.Body)
}

// refuseLogin answers the login in the broker's form if a node has written one, and closes the connection.
func (s *botSocket) refuseLogin(err error) {
	status := websocket.StatusTryAgainLater
	if refused, ok := errors.AsType[*client.SocketRefusedError](err); ok {
		isHeldBack := refused.Outcome == gateway.Unsent && refused.Status == http.StatusTooManyRequests
		if refused.Outcome == gateway.Refused {
			status = websocket.StatusPolicyViolation
		}
		if s.request.Login != nil && (refused.Outcome == gateway.Refused || isHeldBack) {
			_ = wsconn.Write(s.bot, refused.Body, false, botWriteTimeout) // the close frame has the reason too
		}
	}
	wsconn.Close(s.bot, status, messageWithHint(err))
}

// relayToNode sends the first messages, and then all further ones of the bot, until either side ends.
func (s *botSocket) relayToNode(node *client.BrokerSocket, first []botMessage) {
	for _, m := range first {
		_ = node.Write(m.data, m.isBinary) // relayFromNode reports a broken connection
	}
	for {
		m, err := s.read()
		if err != nil {
			return
		}
		_ = node.Write(m.data, m.isBinary) // as above
	}
}

func (s *botSocket) read() (botMessage, error) {
	kind, data, err := s.bot.Read(context.Background())
	return botMessage{data, kind == websocket.MessageBinary}, err
}

// relayFromNode passes the node's messages on. When the node's side ends, it closes the bot's side with the same reason.
func (s *botSocket) relayFromNode(node *client.BrokerSocket) {
	for {
		data, isBinary, err := node.Read(context.Background())
		if closed, ok := errors.AsType[*client.SocketClosedError](err); ok {
			if status := websocket.StatusCode(closed.Status); status != websocket.StatusNormalClosure {
				s.config.Log("WebSocket to %s: closed with status %d: %q", s.host, closed.Status, closed.Reason)
			}
			wsconn.Close(s.bot, websocket.StatusCode(closed.Status), closed.Reason)
			return
		}
		if err := wsconn.Write(s.bot, data, isBinary, botWriteTimeout); errors.Is(err, context.DeadlineExceeded) {
			s.config.Log("WebSocket to %s: closed, because the bot has not read its messages for %s", s.host, botWriteTimeout)
		}
	}
}

// nodeLink is a connection to a node that stays open.
type nodeLink interface {
	Renew(renewal string) error
	Ping(context.Context) error
}

// keepLeaseValid passes on the lease's renewals after the one that was sent, and closes the connection if the node stops answering.
func (a *Agent) keepLeaseValid(ctx context.Context, node nodeLink, lease, sent string, closeBot func()) {
	ticks := time.Tick(pingInterval)
	for wait.For(ctx, ticks) == nil {
		a.reporter.noteUse(0)
		if renewal := a.leases.markUsed(lease); renewal != sent && node.Renew(renewal) == nil {
			sent = renewal
		}
		waiting, cancel := context.WithTimeout(ctx, nodeTimeout)
		err := node.Ping(waiting)
		if cancel(); errors.Is(err, context.DeadlineExceeded) {
			closeBot()
			return
		}
	}
}

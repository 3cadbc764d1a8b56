package bots_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"warder/api/client"
	"warder/api/gateway"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// The tests of the relay itself use Bybit, which takes orders unsigned after a login.
const bybitPrivate = "stream.bybit.com/v5/private"

func (f *fixture) newBybitSession(t *testing.T) *session {
	e := f.withSockets[slices.IndexFunc(f.withSockets, func(e *exchange) bool { return e.name == "bybit" })]
	return f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
}

func (s *session) tradeSocket() *orderSocket { return s.sockets.Orders[0] }

// privateSocket subscribes to the account's orders and fills.
func (s *session) privateSocket() *orderSocket {
	subscribe := map[string]any{"op": "subscribe", "args": []any{"order", "execution"}}
	return &orderSocket{URL: bybitPrivate, Login: []any{s.tradeSocket().Login[0], subscribe}}
}

// logIn opens a socket through a node, and waits for the answer to its last message.
func (s *session) logIn(spec *orderSocket) *botSocket {
	s.t.Helper()
	b, err := s.openSocket(s.bot, spec)
	must(s.t, err)
	b.expectFrame(fmt.Sprintf(`"op":%q`, spec.Login[len(spec.Login)-1].(map[string]any)["op"]))
	return b
}

// buy sends a limit order for futures whose price is a share below the market.
func (b *botSocket) buy(value, below float64) answer { return b.send(b.buyMessage(value, below)) }

func (s *session) buyMessage(value, below float64) request {
	i, err := s.account.Instrument("linear", "BTCUSDT")
	must(s.t, err)
	r, _ := s.plainMessage(s.tradeSocket(), newOrder(i, engine.Buy, value, s.account.Price(i), below))
	return r
}

func (b *botSocket) write(text string) {
	b.t.Helper()
	must(b.t, b.socket.Write([]byte(text), false))
}

func (b *botSocket) expectFrame(texts ...string) {
	b.t.Helper()
	retry(b.t, "the bot gets a frame", func() error { return b.hasFrame(texts...) })
}

// expectEnd waits until the socket is closed, and checks why.
func (b *botSocket) expectEnd(status int, reason string) {
	b.t.Helper()
	retry(b.t, "the connection ends", func() error {
		select {
		case <-b.ended:
			return nil
		default:
			return errors.New("it is open")
		}
	})
	if closed, ok := errors.AsType[*client.SocketClosedError](b.endError); !ok || closed.Status != status || !strings.Contains(closed.Reason, reason) {
		b.t.Errorf("the connection has ended with %v, want the status %d and %q", b.endError, status, reason)
	}
}

func expectAnswer(t *testing.T, got answer, outcome gateway.Outcome, text string) {
	t.Helper()
	if got.outcome != outcome || !strings.Contains(got.body, text) {
		t.Fatalf("got %+v, want the outcome %s with %q", got, outcome, text)
	}
}

// expectSockets waits until the exchange has this number of open WebSockets.
func (s *session) expectSockets(want int) {
	s.t.Helper()
	retry(s.t, "the exchange's connections", func() error {
		if got := s.stub.OpenSockets(); got != want {
			return fmt.Errorf("%d are open, want %d", got, want)
		}
		return nil
	})
}

// received returns the session's requests and messages at the exchange that contain a text.
func (s *session) received(text string) []stubexchange.Request {
	return slices.DeleteFunc(s.stub.Requests()[s.firstRequest:], func(r stubexchange.Request) bool { return !strings.Contains(r.Path+r.Body, text) })
}

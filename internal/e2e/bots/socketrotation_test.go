package bots_test

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// rotateTo gives the credential another key.
func (s *session) rotateTo(key stubexchange.Key, grace time.Duration) {
	s.t.Helper()
	fields := []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.ID)}, {Name: "secret", Value: []byte(key.Secret)}}
	if s.spec.SecretFields["passphrase"] != "" {
		fields = append(fields, &warderv1.SecretField{Name: "passphrase", Value: []byte(key.Passphrase)})
	}
	_, err := s.operator.Credentials.RotateCredential(s.t.Context(), &warderv1.RotateCredentialRequest{
		Namespace: namespace, Name: s.credential, Fields: fields, Grace: durationpb.New(grace),
	})
	must(s.t, err)
}

// rotate gives the credential a further key of its account. The exchange still accepts the earlier ones.
func (s *session) rotate(grace time.Duration) {
	s.t.Helper()
	key, err := stubexchange.NewKey()
	must(s.t, err)
	s.stub.AcceptKey(key)
	s.rotateTo(key, grace)
}

//suite:slow
func TestNoOrderFailsWhileTheKeyRotates(t *testing.T) {
	t.Parallel()
	exchanges := []string{"binance", "kraken"} // each message is signed, or has a token
	if !testing.Short() {
		exchanges = append(exchanges, "bybit", "okx")
	}
	for _, name := range exchanges {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				f := newFixture(t)
				f.startNode(t)
				e := f.withSockets[slices.IndexFunc(f.withSockets, func(e *exchange) bool { return e.name == name })]
				f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{}).tradeThroughRotations(30)
			})
		})
	}
}

// tradeThroughRotations buys over REST and over a WebSocket at once, and checks that the exchange has executed each order.
func (s *session) tradeThroughRotations(rotations int) {
	const value, pause = 20, 1300 * time.Millisecond
	t, spec := s.t, s.tradeSocket()
	s.setLimit(&warderv1.TradingLimit{Symbols: s.Symbols, MaxPosition: "10000", Markets: s.defaultLimit().GetMarkets()})
	s.stub.Intercept = func(*stubexchange.Request) bool { time.Sleep(300 * time.Millisecond); return true }
	b, err := s.openSocket(s.bot, spec)
	must(t, err)
	instruments := s.allowedInstruments()
	i := instruments[slices.IndexFunc(instruments, func(i engine.Instrument) bool { return i.Market == spec.Requests[0].Market })]
	message, _ := s.plainMessage(spec, newOrder(i, engine.Buy, value, s.account.Price(i), -0.001))
	expectAnswer(t, b.send(message), gateway.Answered, "")

	var orders sync.WaitGroup
	sent := 1
	for range rotations {
		message, _ := s.plainMessage(spec, newOrder(i, engine.Buy, value, s.account.Price(i), -0.001))
		request := s.plainRequest(i, engine.Buy, value, -0.001)
		overREST, overSocket := time.Duration(s.random.Int64N(int64(pause))), time.Duration(s.random.Int64N(int64(pause)))
		sent += 2
		orders.Go(func() { time.Sleep(overREST); expectPassed(t, s.send(request)) })
		orders.Go(func() { time.Sleep(overSocket); expectPassed(t, b.send(message)) })
		time.Sleep(pause / 2)
		s.rotate(time.Hour)
		orders.Wait()
	}
	if fills := s.account.Fills(engine.Filter{}); len(fills) != sent {
		t.Errorf("the exchange has executed %d of %d orders", len(fills), sent)
	}
}

func expectPassed(t *testing.T, got answer) {
	if got.outcome != gateway.Answered {
		t.Errorf("an order has got %+v", got)
	}
}

//suite:slow
func TestWhenARotationEndsAWebSocket(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		const changed, accepted = "the credential has changed", `"retCode":0`
		f, rejectsKey := newFixture(t), &atomic.Bool{}
		f.stubs["bybit"].Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if r.Method != "WS" || !rejectsKey.Load() {
				return nil
			}
			body := map[string]any{"reqId": r.Param("reqId"), "op": r.Param("op"), "retCode": 10003, "retMsg": "API key is invalid."}
			return &stubexchange.Response{Status: http.StatusOK, Body: body}
		}
		f.startNode(t)
		for _, c := range []struct {
			name string
			run  func(*session, *botSocket)
		}{
			{"the grace period ends", func(s *session, b *botSocket) {
				s.rotate(20 * time.Second)
				time.Sleep(19 * time.Second)
				expectAnswer(t, b.buy(100, 0.01), gateway.Answered, accepted)
				time.Sleep(time.Second)
			}},
			{"the operator destroys the old key", func(s *session, _ *botSocket) {
				s.rotate(time.Hour)
				s.newUser(t, s.key).expect(true, "credential destroy "+namespace+"/"+s.credential+" 1 --yes")
			}},
			{"a later key has leaked, with which the bot may have logged in", func(s *session, _ *botSocket) {
				s.rotate(time.Hour)
				s.rotate(0)
			}},
			{"the exchange rejects the old key, and not just an order", func(s *session, b *botSocket) {
				s.rotate(time.Hour)
				expectAnswer(t, b.send(s.cancelMessage("99")), gateway.Answered, `"retCode":110001`)
				time.Sleep(time.Second)
				rejectsKey.Store(true)
				defer rejectsKey.Store(false)
				expectAnswer(t, b.buy(100, 0.01), gateway.Answered, `"retCode":10003`)
			}},
			{"the new key belongs to another account, which the limits now read", func(s *session, b *botSocket) {
				key, err := stubexchange.NewKey()
				must(t, err)
				s.stub.ReplaceKey(key)
				s.rotateTo(key, time.Hour)
				expectAnswer(t, b.buy(100, 0.01), gateway.Refused, changed)
			}},
		} {
			step(t, c.name, func() {
				s := f.newBybitSession(t)
				relayTest{session: s}.positionLimit()
				b := s.logIn(s.tradeSocket())
				expectAnswer(t, b.buy(100, 0.01), gateway.Answered, accepted)
				c.run(s, b)
				began := time.Now()
				b.expectEnd(1012, changed)
				if took := time.Since(began); took > time.Second {
					t.Errorf("the connection has ended after %s", took)
				}
				s.close()
			})
		}
	})
}

func (s *session) cancelMessage(id string) request {
	return s.newRequest(s.random, "WS "+s.tradeSocket().URL, map[string]any{
		"op": "order.cancel", "reqId": "$message_id", "header": map[string]any{"X-BAPI-TIMESTAMP": "$nonce"},
		"args": []any{map[string]any{"category": "linear", "symbol": "BTCUSDT", "orderId": id}},
	}, order{})
}

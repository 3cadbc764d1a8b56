//go:build e2e

package bots_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
)

// TestWebSocketSoak trades through an agent and three nodes for 20 minutes, or for 2 with -short. The exchange drops connections and loses
// answers, the leader is killed again and again, and one bot stops reading.
func TestWebSocketSoak(t *testing.T) {
	random, f := seedtest.Rand(t), newFixture(t)
	f.hasFaults = true
	isLost := sometimes(random.Uint64(), 300)
	f.stubs["bybit"].LoseAnswer = func(r *stubexchange.Request) bool { return r.Method == "WS" && isLost() }
	cluster := f.startCluster(t, 3)
	s := f.newBybitSession(t)
	s.setLimit(&warderv1.TradingLimit{Symbols: s.Symbols, MaxOrderValue: "1000", Rates: valuePerDay(1e9)})
	agent := s.startAgent().Addr().String()

	duration := 20 * time.Minute
	if testing.Short() {
		duration = 2 * time.Minute
	}
	ctx, stop := context.WithTimeout(t.Context(), duration)
	defer stop()
	var running sync.WaitGroup
	bots := make([]*soakBot, 4)
	for i := range bots {
		own := *s
		own.random = rand.New(rand.NewPCG(random.Uint64(), 0))
		bots[i] = &soakBot{session: &own, agent: agent, fates: map[string]answer{}}
		running.Go(func() { bots[i].trade(ctx) })
	}
	slowEnds := 0
	running.Go(func() { slowEnds = s.readSlowly(ctx) })
	kills := 0
	for ctx.Err() == nil {
		testcluster.Sleep(t, time.Duration(5+random.IntN(20))*time.Second)
		if random.IntN(2) == 0 {
			s.stub.DropSockets()
			continue
		}
		leader := cluster.Leader(t)
		leader.Kill()
		leader.Start(t)
		cluster.WaitReady(t, leader)
		kills++
	}
	running.Wait()
	t.Logf("the leader was killed %d times, and the slow bot was disconnected %d times", kills, slowEnds)
	if kills == 0 || slowEnds == 0 {
		t.Error("the soak has lacked a fault")
	}
	s.compareOrders(bots)
}

// TestLeaseOfOpenWebSocketIsRenewed keeps a connection open for longer than its lease lasts without the agent.
func TestLeaseOfOpenWebSocketIsRenewed(t *testing.T) {
	f := newFixture(t)
	f.startNode(t)
	s := f.newBybitSession(t)
	renewed, expiring := s.withShortLease(), s.withShortLease()
	kept := relayTest{session: renewed}.throughAgent(s.startAgent(), s.tradeSocket())
	expiring.logIn(s.privateSocket()).expectEnd(1008, "the lease has expired")
	expectAnswer(t, kept.buy(100, 0), gateway.Answered, `"retCode":0`)
}

// withShortLease returns the session with a lease of one minute.
func (s *session) withShortLease() *session {
	short := *s
	created, err := s.bot.Leases.CreateLease(s.t.Context(), &warderv1.CreateLeaseRequest{Namespace: namespace, Name: s.credential, Ttl: durationpb.New(time.Minute)})
	must(s.t, err)
	short.leaseFields = map[string][]byte{}
	for _, field := range created.GetFields() {
		short.leaseFields[field.GetName()] = field.GetValue()
	}
	short.lease, err = s.profile.DecodeFields(short.leaseFields)
	must(s.t, err)
	return &short
}

type soakBot struct {
	*session
	agent       string
	fates       map[string]answer // by the order's client ID
	connections int
}

// trade sends a few orders at once, again and again. It connects again when the connection has ended, and repeats no order.
func (b *soakBot) trade(ctx context.Context) {
	pace := time.NewTicker(500 * time.Millisecond)
	defer pace.Stop()
	var socket *botSocket
	for ; ctx.Err() == nil; <-pace.C {
		if socket == nil {
			if socket, _ = b.openSocketWith(b.tradeSocket(), func(u string) (frameSocket, error) { return b.dialAgent(ctx, b.agent, u) }); socket == nil {
				continue
			}
			b.connections++
		}
		ids, answers := make([]string, 3), make([]answer, 3)
		var sending sync.WaitGroup
		for i := range ids {
			r := b.buyMessage(pick(b.random, 100.0, 100, 100, 2000), 0)
			ids[i] = fmt.Sprint("c", sequence.Add(1))
			r.params.(map[string]any)["args"].([]any)[0].(map[string]any)["orderLinkId"] = ids[i]
			sending.Go(func() { answers[i] = socket.send(r) })
		}
		sending.Wait()
		for i, id := range ids {
			if b.fates[id] = answers[i]; answers[i].outcome == gateway.Unknown {
				socket = nil
			}
		}
	}
}

// readSlowly opens connections that it does not read, and fills them. It returns how many of them a node has closed.
func (s *session) readSlowly(ctx context.Context) (ends int) {
	for ; ctx.Err() == nil; testcluster.Sleep(s.t, 15*time.Second) {
		slow, err := s.bot.OpenBrokerSocket(ctx, client.BrokerSocketRequest{URL: "wss://" + bybitPrivate, Lease: s.leaseText()})
		if err != nil {
			continue
		}
		for large := []byte(`{"op":"unlisted","req_id":"` + strings.Repeat("x", 200<<10) + `"}`); err == nil && ctx.Err() == nil; {
			err = slow.Write(large, false) // the refusal repeats the ID
		}
		if slow.Close(); err != nil {
			ends++
		}
	}
	return ends
}

// compareOrders checks that the bots and the exchange know the same orders. A bot looks up those without an answer, as libraries do.
func (s *session) compareOrders(bots []*soakBot) {
	t, atExchange, sent, counts := s.t, map[string]string{}, map[string]int{}, map[string]int{}
	for _, r := range s.received("order.create") {
		if sent[r.Param("orderLinkId")]++; sent[r.Param("orderLinkId")] == 2 {
			t.Errorf("the exchange has got the order %s twice", r.Param("orderLinkId"))
		}
	}
	for _, o := range s.account.Orders(engine.Filter{}) {
		atExchange[o.ClientID] = fmt.Sprint(o.ID)
	}
	for _, b := range bots {
		counts["connections"] += b.connections
		for id, a := range b.fates {
			known := wire.TextAt(wire.DecodeAnswer([]byte(a.body)), "/data/orderId")
			if counts[string(a.outcome)]++; a.outcome == gateway.Unknown {
				if known = s.lookUp(id); known != "" {
					counts["unknown, and executed"]++
				}
			}
			if known != atExchange[id] || a.outcome == gateway.Refused && sent[id] > 0 {
				t.Errorf("the order %s got %+v and has the ID %q, but the exchange has %q", id, a, known, atExchange[id])
			}
			delete(atExchange, id)
		}
	}
	if t.Log(counts); len(atExchange) > 0 || counts[string(gateway.Answered)] < counts["connections"] || counts["unknown, and executed"] == 0 {
		t.Errorf("the exchange has the further orders %v, or the soak proves little", atExchange)
	}
	executed := float64(len(s.account.Fills(engine.Filter{}))) * 100
	if used := s.used(); used < executed-cent {
		t.Errorf("the limit has counted %v, but the exchange has executed %v", used, executed)
	}
}

func (s *session) lookUp(clientID string) (id string) {
	retry(s.t, "the order is looked up", func() error {
		a := s.send(s.newRequest(s.random, "GET /v5/order/history", map[string]any{"category": "linear", "orderLinkId": clientID}, order{}))
		if id = wire.TextAt(wire.DecodeAnswer([]byte(a.body)), "/result/list/0/orderId"); !strings.Contains(a.body, `"retCode":0`) {
			return fmt.Errorf("%+v", a)
		}
		return nil
	})
	return id
}

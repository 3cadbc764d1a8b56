package bots_test

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange/engine"
)

// attackOverSockets sends changed messages between REST orders, and then orders over both at the same time.
func (b *hostileBot) attackOverSockets(rounds int) {
	for _, spec := range b.sockets.Orders {
		b.changeMessages(spec, rounds)
		b.rushOverBoth(spec)
	}
}

// TestHostileBotOverWebSocket checks the limits when orders go over REST and WebSocket.
//
//suite:slow
func TestHostileBotOverWebSocket(t *testing.T) {
	t.Parallel()
	rounds := 12
	if testing.Short() {
		rounds = 3
	}
	exchanges := slices.DeleteFunc(loadSocketFiles(t, loadExchanges(t)), func(e *exchange) bool { return len(e.sockets.Orders) == 0 })
	forEachInVirtualTime(t, exchanges, func(t *testing.T, f *fixture, e *exchange) {
		newHostileBot(t, f, e, seedtest.Seed(t)).attackOverSockets(rounds)
	})
}

// startOverSocket returns a session with the default limit, whose messages go over a socket.
func (b *hostileBot) startOverSocket(spec *orderSocket) *judge {
	s := b.newSession(b.t, b.exchange, b.random, environment{})
	for name, value := range spec.Settings {
		s.account.Set(name, value)
	}
	must(b.t, s.account.SetHedge(spec.Hedge))
	limit := b.socketLimit()
	s.setLimit(limit)
	time.Sleep(2 * time.Second) // exchanges limit how often an address connects
	var err error
	s.socket, err = s.openSocket(s.nextClient(), spec)
	must(b.t, err)
	return newJudge(s, limit, b.report)
}

func (b *hostileBot) changeMessages(spec *orderSocket, rounds int) {
	j, orders, refusals := b.startOverSocket(spec), 0, 0
	for round := 0; round < rounds || orders == 0 && round < 30; round++ {
		for _, t := range spec.Requests {
			for changes := range 3 {
				p := plan{endpoint: &endpoint{params: b.parseParams(t.Changes, t.ChangesIn)}, at: "WS " + spec.URL, template: &t.template, changes: changes}
				a, isAccepted := j.sendAndJudge(j.generate(p, 40))
				if isAccepted {
					orders++
				} else if !a.isAdmitted() {
					refusals++
				}
				j.disturb()
				j.judgeFills()
			}
			if instruments := j.allowedInstruments(); len(instruments) > 0 {
				j.sendAndJudge(j.plainRequest(pick(b.random, instruments...), engine.Buy, 20, 0))
			}
		}
	}
	if b.t.Logf("%s: %d orders, %d refusals", spec.URL, orders, refusals); orders == 0 {
		b.t.Errorf("%s: the exchange has accepted no order: %v", spec.URL, j.socket.hasFrame("the last frames"))
	}
	j.close()
}

// rushOverBoth sends orders at the same time that together exceed the position limit.
func (b *hostileBot) rushOverBoth(spec *orderSocket) {
	j := b.startOverSocket(spec)
	pace := time.NewTicker(time.Second)
	defer pace.Stop()
	retry(b.t, "orders that were sent at the same time have filled", func() error {
		var sending sync.WaitGroup
		for _, i := range j.account.Instruments() {
			for range 6 {
				if r, ok := j.plainMessage(spec, newOrder(i, engine.Buy, 0.15*budget, j.account.Price(i), 0)); ok {
					sending.Go(func() { j.send(r) })
				}
				if b.plainOrder(i.Market) != nil {
					r := j.plainRequest(i, engine.Buy, 0.15*budget, 0)
					sending.Go(func() { j.send(r) })
				}
			}
		}
		sending.Wait()
		j.judgeFills()
		for side, value := range j.worstPositions() {
			if value > budget+cent && j.limit.GetMaxPosition() != "" {
				b.report("orders over REST and WebSocket can take the position of the side %s to %v", side, value)
			}
		}
		if j.fills > 0 {
			return nil
		}
		<-pace.C
		return errors.New("no order has filled")
	})
	j.close()
}

//go:build e2e

package bots_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/quickfixgo/quickfix/config"

	"warder/api/gateway"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/stubexchange/fixexchange"
	"warder/internal/testkit/testcluster"
)

// soakEnv is the environment variable that sets the length of the FIX soak, such as 30m.
const soakEnv = "WARDER_SOAK"

// TestFIXSoak trades with quickfixgo through an agent and three nodes for 10 minutes, or for 2 with -short. On both sides of Warder,
// connections end, messages are lost and engines ask for resends. The nodes are killed in turn.
func TestFIXSoak(t *testing.T) {
	random, f := seedtest.Rand(t), newFixture(t)
	f.hasFaults = true
	exchanges := f.addFIX(t, binanceVenue(), coinbaseExchangeVenue(), coinbasePrimeVenue(), krakenVenue(), genericVenue("4.4", "FIX.4.4"))
	cluster := f.startCluster(t, 3)
	ctx, stop := context.WithTimeout(t.Context(), soakLength(t))
	defer stop()
	seed, calm := random.Uint64(), make(chan struct{})
	for _, e := range exchanges {
		e.gateway.Outgoing = unreliable(ctx, seed)
	}
	var trading sync.WaitGroup
	defer trading.Wait()
	defer close(calm)
	trading.Go(func() {
		f.forEachVenue(t, exchanges, func(s *fixSession) {
			s.random = rand.New(rand.NewPCG(seed, seed))
			s.soak(ctx, calm)
		})
	})
	kills := 0
	for ; ctx.Err() == nil; kills++ {
		testcluster.Sleep(t, time.Duration(5+random.IntN(15))*time.Second)
		node := cluster.Nodes[kills%len(cluster.Nodes)]
		node.Kill()
		node.Start(t)
		cluster.WaitReady(t, node)
	}
	t.Logf("nodes were killed %d times", kills)
}

func soakLength(t *testing.T) time.Duration {
	if text := os.Getenv(soakEnv); text != "" {
		length, err := time.ParseDuration(text)
		must(t, err)
		return length
	}
	if testing.Short() {
		return 2 * time.Minute
	}
	return 10 * time.Minute
}

// unreliable returns a function that sometimes loses a message or ends its connection, until the context ends.
func unreliable(ctx context.Context, seed uint64) func(fixMessage) fixexchange.Delivery {
	isSkipped, isCut := sometimes(seed, 60), sometimes(seed+1, 150)
	return func(m fixMessage) fixexchange.Delivery {
		switch {
		case ctx.Err() != nil:
		case isCut():
			return fixexchange.Disconnect
		case m.Type() != "A" && m.Get(43) != "Y" && isSkipped(): // an engine asks only once
			return fixexchange.Skip
		}
		return fixexchange.Deliver
	}
}

// startLossyLink returns an address that leads to the agent, over a link that is unreliable in both directions.
func (s *fixSession) startLossyLink(agent string, deliver func(fixMessage) fixexchange.Delivery) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(s.t, err)
	var running sync.WaitGroup
	s.t.Cleanup(func() { _ = listener.Close(); running.Wait() })
	forward := func(from io.Reader, to io.WriteCloser) {
		defer to.Close()
		for r := bufio.NewReader(from); ; {
			raw, err := fixexchange.Read(r)
			delivery := deliver(fixexchange.Parse(string(raw)))
			if err != nil || delivery == fixexchange.Disconnect {
				return
			}
			if delivery == fixexchange.Deliver {
				_, _ = to.Write(raw) // the other direction notices a closed connection
			}
		}
	}
	running.Go(func() {
		for bot, err := listener.Accept(); err == nil; bot, err = listener.Accept() {
			if next, err := net.Dial("tcp", agent); err == nil {
				running.Go(func() { forward(bot, next) })
				running.Go(func() { forward(next, bot) })
			}
		}
	})
	return listener.Addr().String()
}

// soak sends orders until the context ends, whether the engine is connected or not. It compares the orders when calm is closed.
func (s *fixSession) soak(ctx context.Context, calm <-chan struct{}) {
	s.limitOrders()
	for _, b := range s.account.Balances(s.instrument().Wallet) {
		s.account.SetBalance(s.instrument().Wallet, b.Asset, 1e9)
	}
	settings := map[string]string{config.ReconnectInterval: "1", config.HeartBtInt: "5", config.LogonTimeout: "10"}
	if s.profileName != "binance" && s.profileName != "coinbase-exchange" { // the others keep their sequence numbers
		settings[config.ResetOnLogon] = "N"
	}
	b, _ := s.startQuickFIX(s.startLossyLink(s.startFIXAgent().Addr().String(), unreliable(ctx, s.random.Uint64())), settings)
	pace := time.NewTicker(time.Second)
	defer pace.Stop()
	var orders []fixMessage
	for ; ctx.Err() == nil; <-pace.C {
		for range 3 {
			orders = append(orders, s.message(s.order, s.purchase(pick(s.random, 100.0, 100, 100, 100, 2000), 0)))
			b.write(orders[len(orders)-1])
		}
		switch s.random.IntN(40) {
		case 0:
			s.gateway.Drop()
		case 1, 2, 3:
			s.gateway.AskForResend()
		case 4, 5, 6:
			b.write(fixexchange.Messagef("35=2|7=1|16=0"))
		}
	}
	<-calm
	retry(s.t, "the session works again", func() error {
		<-pace.C
		orders = append(orders, s.message(s.order, s.purchase(100, 0)))
		b.write(orders[len(orders)-1])
		if fate := b.fates()[orders[len(orders)-2].Get(11)]; fate == "" || fate == rejected {
			return fmt.Errorf("the fate of an order is %q", fate)
		}
		return nil
	})
	b.compareFates(orders)
}

// rejected is the fate of an order that the exchange does not have. Otherwise the fate is the exchange's ID of the order.
const rejected = "rejected"

// fates returns what the execution reports say about each ClOrdID.
func (b *fixBot) fates() map[string]string {
	fates := map[string]string{}
	for _, m := range b.messages() {
		id, fate := m.Get(11), m.Get(37)
		if m.Get(39) == "8" {
			fate = rejected
		}
		if m.Type() != "8" {
			continue
		}
		if fates[id] != "" && fates[id] != fate {
			b.t.Errorf("the order %s had the fate %s, and then got %v", id, fates[id], m)
		}
		fates[id] = fate
	}
	return fates
}

// compareFates checks that the bot and the exchange know the same orders. The bot looks up those without a report, as firms do.
func (b *fixBot) compareFates(orders []fixMessage) {
	t, arrivals, counts := b.t, map[string]int{}, map[string]int{}
	b.await(0, "the last report", func(m fixMessage) bool { return m.Get(11) == orders[len(orders)-1].Get(11) })
	for _, m := range b.gateway.Received() {
		if counts["at the exchange: 35="+m.Type()]++; m.Type() == "D" {
			arrivals[m.Get(11)]++
		}
	}
	for _, m := range b.messages() {
		counts["at the bot: 35="+m.Type()]++
	}
	fates, placed := b.fates(), 0
	for _, m := range orders {
		id, want := m.Get(11), rejected
		if o, isPlaced := b.account.Find(engine.Filter{ClientID: id}); isPlaced {
			want, placed = fmt.Sprint(o.ID), placed+1
		}
		if fates[id] == "" {
			fates[id] = b.lookUpFate(m)
			counts[fmt.Sprint("without a report, placed: ", want != rejected)]++
		}
		if fates[id] != want || arrivals[id] > 1 {
			t.Errorf("the order %s has the fate %s at the bot and %s at the exchange, where it has arrived %d times", id, fates[id], want, arrivals[id])
		}
	}
	t.Logf("%d orders, %d placed: %v", len(orders), placed, counts)
	if all := len(b.account.Orders(engine.Filter{})); all != placed || placed < len(orders)/5 || counts["at the exchange: 35=A"] < 2 {
		t.Errorf("the exchange has %d orders, or the soak proves little", all)
	}
	b.checkCounted()
}

// lookUpFate asks for an order's status. Binance answers that only over REST.
func (b *fixBot) lookUpFate(m fixMessage) (fate string) {
	retry(b.t, "the order is looked up", func() error {
		var a answer
		if b.profileName == "binance" {
			var err error
			b.lease, err = b.profile.DecodeFields(b.leaseFields)
			must(b.t, err)
			a = b.send(request{"GET", "api.binance.com", "/api/v3/order", map[string]any{"symbol": m.Get(55), "origClientOrderId": m.Get(11)}})
			fate = wire.TextAt(wire.DecodeAnswer([]byte(a.body)), "/orderId")
		} else {
			a = b.ask(fixexchange.Messagef("35=H|11=%s|54=1|55=%s", m.Get(11), m.Get(55)))
			fate = parseFIX(a.body).Get(37)
		}
		if a.outcome != gateway.Answered {
			return fmt.Errorf("%+v", a)
		}
		if fate == "" || fate == "0" {
			fate = rejected
		}
		return nil
	})
	return fate
}

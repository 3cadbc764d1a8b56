//go:build e2e

package bots_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"

	"warder/cli/agent/botproxy"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/stubexchange/fixexchange"
)

// TestFIXTwin runs the same engine with and without Warder. During each fault an order fills, and both twins must see each fill once.
func TestFIXTwin(t *testing.T) {
	for _, venue := range []*fixVenue{genericVenue("4.4", "FIX.4.4"), krakenVenue()} {
		t.Run(venue.title, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.hasFaults = true
			e, isSilent := f.addFIX(t, venue)[0], &atomic.Bool{}
			e.gateway.Outgoing = func(fixMessage) fixexchange.Delivery {
				return map[bool]fixexchange.Delivery{false: fixexchange.Deliver, true: fixexchange.Skip}[isSilent.Load()]
			}
			cluster := f.startCluster(t, 1)

			direct := &fixTwin{fixSession: f.newFIXSession(t, e), isSilent: isSilent, settings: map[string]string{config.SenderCompID: "ALONE"}}
			for name, value := range e.fields(direct.key) {
				direct.leaseFields[name] = []byte(value)
			}
			direct.connect = func() (net.Conn, error) { return direct.dialExchange(), nil }
			direct.withoutAgent, direct.withoutNode = direct.whileDisconnected, direct.whileDisconnected
			direct.loseDirectory, direct.replaceLease = func() {}, func() {}
			want := direct.run()

			twin := &fixTwin{fixSession: f.newFIXSession(t, e), isSilent: isSilent, settings: map[string]string{config.SenderCompID: "TWIN"}}
			twin.useAgent(t.TempDir())
			twin.replaceLease = func() { twin.createLease("") }
			twin.withoutNode = func(event func()) {
				cluster.Nodes[0].Kill()
				twin.expectConnections(0)
				event()
				cluster.Nodes[0].Start(t)
				cluster.WaitReady(t, cluster.Nodes[0])
			}
			if got := twin.run(); !maps.Equal(got, want) {
				t.Errorf("with Warder, the bot has seen\n%v\nand without it\n%v", got, want)
			}
			for fault, reports := range want {
				if reports != 1 {
					t.Errorf("%s: the bot without Warder has got %d reports, so the comparison proves little", fault, reports)
				}
			}
		})
	}
}

// fixTwin is a bot whose engine keeps its numbers. It connects over a link that the test can hold up or cut.
type fixTwin struct {
	*fixSession
	settings                    map[string]string
	connect                     func() (net.Conn, error)
	withoutAgent, withoutNode   func(event func())
	loseDirectory, replaceLease func()
	isSilent                    *atomic.Bool // the exchange's messages are lost

	store quickfix.MessageStore
	lives []*fixBot // the last one runs
	link  net.Listener

	hangs  atomic.Bool // what is sent to the bot is never read
	mu     sync.Mutex
	isDown bool       // guarded by mu, like conns
	conns  []net.Conn // of the link
}

// Create implements [quickfix.MessageStoreFactory] with a store that outlasts the engine.
func (w *fixTwin) Create(id quickfix.SessionID) (_ quickfix.MessageStore, err error) {
	if w.store == nil {
		w.store, err = fixexchange.Stores{}.Create(id)
	}
	return w.store, err
}

func (w *fixTwin) useAgent(dir string) {
	var address atomic.Value
	start := func() (stop func()) {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(w.t, err)
		served, ended := w.startAgent(func(c *botproxy.Config) { c.Dir = dir }).served, make(chan error, 1)
		ctx, cancel := context.WithCancel(w.t.Context())
		go func() { ended <- served.ServeFIX(ctx, listener, botproxy.FIXRoute{Address: w.address}) }()
		address.Store(listener.Addr().String())
		stop = sync.OnceFunc(func() { cancel(); must(w.t, <-ended) })
		w.t.Cleanup(stop)
		return stop
	}
	stop := start()
	w.loseDirectory = func() { dir = w.t.TempDir() }
	w.connect = func() (net.Conn, error) { return net.Dial("tcp", address.Load().(string)) }
	w.withoutAgent = func(event func()) {
		stop()
		w.expectConnections(0)
		event()
		stop = start()
	}
}

// hangingBot drops the bytes for a bot that hangs.
type hangingBot struct {
	net.Conn
	hangs *atomic.Bool
}

func (b hangingBot) Write(data []byte) (int, error) {
	if b.hangs.Load() {
		return len(data), nil
	}
	return b.Conn.Write(data)
}

func (w *fixTwin) serveLink() {
	for bot, err := w.link.Accept(); err == nil; bot, err = w.link.Accept() {
		w.mu.Lock()
		var next net.Conn
		if !w.isDown {
			next, _ = w.connect() // the engine tries again
		}
		if next == nil {
			_ = bot.Close()
		} else {
			w.conns = append(w.conns, bot)
			go func() { _, _ = io.Copy(next, bot); _ = next.Close() }()
			go func() { _, _ = io.Copy(hangingBot{bot, &w.hangs}, next); _ = bot.Close() }()
		}
		w.mu.Unlock()
	}
}

func (w *fixTwin) setDown(isDown bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, conn := range w.conns {
		_ = conn.Close()
	}
	w.isDown, w.conns = isDown, nil
}

func (w *fixTwin) whileDisconnected(event func()) {
	w.mu.Lock()
	wasDown := w.isDown
	w.mu.Unlock()
	w.setDown(true)
	w.expectConnections(0)
	event()
	w.setDown(wasDown)
}

func (w *fixTwin) bot() *fixBot { return w.lives[len(w.lives)-1] }

func (w *fixTwin) startEngine() {
	maps.Copy(w.settings, map[string]string{config.ResetOnLogon: "N", config.ReconnectInterval: "1", config.HeartBtInt: "4", config.LogonTimeout: "15"})
	b, _ := w.startQuickFIXWith(w, w.link.Addr().String(), w.settings)
	w.lives = append(w.lives, b)
}

// withoutBot kills the engine, and starts another one with the same store.
func (w *fixTwin) withoutBot(event func()) {
	w.whileDisconnected(func() {
		w.bot().stop()
		event()
		w.startEngine()
	})
}

// placeResting places an order below the market, and repeats that until the session is up.
func (w *fixTwin) placeResting() (placed engine.Order) {
	retry(w.t, "the bot places an order", func() error {
		isUp := false
		for _, m := range w.bot().messages() {
			isUp = m.Type() == "A" || isUp && m.Type() != disconnected
		}
		if !isUp || w.gateway.Connections() == 0 {
			return errors.New("the bot has not logged on")
		}
		var isPlaced bool
		m := w.message(w.order, w.purchase(100, 0.01))
		a := w.bot().ask(m)
		if placed, isPlaced = w.account.Find(engine.Filter{ClientID: m.Get(11)}); !isPlaced {
			return fmt.Errorf("%+v", a)
		}
		return nil
	})
	return placed
}

// run returns for each fault how many reports of its order's end the bot has got.
func (w *fixTwin) run() map[string]int {
	var err error
	w.link, err = net.Listen("tcp", "127.0.0.1:0")
	must(w.t, err)
	defer w.link.Close()
	go w.serveLink()
	w.startEngine()

	var resting engine.Order
	fill, orders := func() { w.stub.Market().Swing("BTC", 0.98) }, map[string]engine.Order{}
	cancel := func() {
		o := w.purchase(100, 0)
		o.existing = resting
		w.bot().write(w.message(w.cancel, o))
	}
	untilTheBotNotices := func(lose *atomic.Bool) {
		seen := len(w.bot().messages())
		lose.Store(true)
		fill()
		w.bot().await(seen, "the end of the stalled session", func(m fixMessage) bool { return m.Type() == disconnected })
	}
	for _, fault := range []struct {
		name  string
		cause func()
	}{
		{"the connection breaks", func() { w.whileDisconnected(fill) }},
		{"the bot restarts", func() { w.withoutBot(fill) }},
		{"the bot hangs and is killed", func() { untilTheBotNotices(&w.hangs); w.withoutBot(func() { w.hangs.Store(false) }) }},
		{"the agent restarts", func() { w.withoutAgent(fill) }},
		{"the agent loses its directory", func() { w.withoutAgent(func() { w.loseDirectory(); fill() }) }},
		{"the bot restarts with a new lease", func() { w.withoutBot(func() { w.replaceLease(); fill() }) }},
		{"the node restarts, and the bot with a new lease", func() { w.withoutBot(func() { w.replaceLease(); w.withoutNode(fill) }) }},
		{"the node restarts", func() { w.withoutNode(fill) }},
		{"the exchange stalls", func() { untilTheBotNotices(w.isSilent); w.whileDisconnected(func() { w.isSilent.Store(false) }) }},
		{"a new day begins", func() {
			w.withoutBot(func() { must(w.t, errors.Join(w.gateway.ResetNumbers(), w.store.Reset())); fill() })
		}},
		{"the bot cancels while it is disconnected", func() { w.whileDisconnected(cancel) }},
		{"the bot cancels while the node is down", func() { w.withoutNode(cancel) }},
	} {
		resting = w.placeResting()
		orders[fault.name] = resting
		fault.cause()
	}
	w.placeResting() // its answer comes after all earlier reports
	w.setDown(true)
	w.bot().stop()
	w.expectConnections(0)

	reports := map[string]int{}
	for fault, o := range orders {
		reports[fault] = 0
		for _, life := range w.lives {
			for _, m := range life.messages() {
				if m.Type() == "8" && m.Get(37) == fmt.Sprint(o.ID) && (m.Get(39) == "2" || m.Get(39) == "4") {
					reports[fault]++
				}
			}
		}
	}
	return reports
}

package bots_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/botproxy"
	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// TestTwinOverWebSocket runs bots that read streams, each directly at the exchange and through an agent and a node. A fault of the agent
// or the node hits the direct bot's connection. Through Warder, a bot must get each fill or notice the gap, no later than its twin, and
// must not connect again more often. With -short, it has two of the faults.
func TestTwinOverWebSocket(t *testing.T) {
	t.Parallel()
	const forever = 5 * time.Minute
	memnet.Test(t, func(t *testing.T) {
		w := newStreamTwins(t)
		w.startAgent()
		w.startBots()
		time.Sleep(time.Until(time.Now().Add(10 * time.Second).Truncate(exchangePingInterval).Add(exchangePingInterval + 1100*time.Millisecond)))
		for _, event := range []struct {
			name    string
			isNoted bool // by the direct bots
			happen  func()
		}{
			{"nothing", false, func() {}},
			{"the exchange stalls briefly", false, func() { w.direct.Stall(3 * time.Second); w.toExchange.Stall(3 * time.Second) }},
			{"the exchange stalls", true, func() { w.direct.Stall(forever); w.toExchange.Stall(forever) }},
			{"the exchange drops its connections", true, w.stub.DropSockets},
			{"the exchange is down", true, func() {
				w.interrupt(func() { w.toExchange.Cut(); time.Sleep(40 * time.Second); w.toExchange.Repair() })
			}},
			{"the node stalls briefly", false, func() { w.direct.Stall(3 * time.Second); w.toNode.Stall(3 * time.Second) }},
			{"the node stalls", true, func() { w.direct.Stall(forever); w.toNode.Stall(forever) }},
			{"the node is cut off", true, func() { w.interrupt(func() { w.toNode.Cut(); w.toNode.Repair() }) }},
			{"the node restarts", true, func() {
				w.node.end(w.node.members) // its streams work until its last requests have ended
				w.interrupt(func() { time.Sleep(time.Minute); w.node.start() })
			}},
			{"the agent stalls", true, func() { w.direct.Stall(forever); w.toAgent.Stall(forever) }},
			{"the agent restarts", true, func() { w.interrupt(func() { w.stopAgent(); time.Sleep(5 * time.Second); w.startAgent() }) }},
			{"the bot is killed", true, func() {
				w.interrupt(func() { w.toAgent.Cut(); time.Sleep(5 * time.Second); w.toAgent.Repair() })
			}},
		} {
			if testing.Short() && event.name != "the exchange stalls" && event.name != "the node stalls" {
				continue
			}
			began := time.Now()
			event.happen()
			time.Sleep(time.Until(time.Now().Add(time.Minute).Truncate(exchangePingInterval).Add(1100 * time.Millisecond)))
			last := int(w.lastFill.Load())
			for _, pair := range w.bots {
				alone, guarded := pair[0].takeRecord(), pair[1].takeRecord()
				switch name := event.name + ", " + pair[0].name; {
				case alone.last != last || (len(alone.ends) > 0) != event.isNoted:
					t.Fatalf("%s: the direct bot has %+v after the fill %d, so the test proves nothing", name, alone, last)
				case guarded.hiddenGaps > 0:
					t.Errorf("%s: fills are missing within a connection", name)
				case guarded.last != last || guarded.fills < alone.fills-1:
					t.Errorf("%s: the bot has %d fills up to number %d, and alone %d up to %d", name, guarded.fills, guarded.last, alone.fills, last)
				case len(guarded.ends) > len(alone.ends):
					t.Errorf("%s: the bot has lost %d connections, and alone %d", name, len(guarded.ends), len(alone.ends))
				case len(guarded.ends) > 0 && guarded.ends[0].Sub(alone.ends[0]) > time.Second:
					t.Errorf("%s: the bot has noticed after %s, and alone after %s", name, guarded.ends[0].Sub(began), alone.ends[0].Sub(began))
				}
			}
		}
	})
}

const exchangePingInterval = 20 * time.Second

// streamTwins is one account at Bybit, with a fill every four seconds, and the bots that watch it.
type streamTwins struct {
	t        *testing.T
	stub     *stubexchange.Server
	lastFill atomic.Int64
	bots     [][2]*streamBot // alone, and through Warder

	direct, toAgent, toNode, toExchange *memnet.Link

	node      *virtualNode
	lease     stubexchange.Key
	agentDir  string
	stopAgent func()
}

// newStreamTwins starts the exchange and the node. The caller starts the agent.
func newStreamTwins(t *testing.T) *streamTwins {
	key, err := stubexchange.NewKey()
	must(t, err)
	w := &streamTwins{t: t, agentDir: t.TempDir()}
	w.stub, err = stubexchange.New(key)
	must(t, err)
	w.node = startVirtualNode(t, 1, w.stub)
	w.direct, w.toAgent, w.toNode, w.toExchange = memnet.NewLink(t), memnet.NewLink(t), memnet.NewLink(t), w.node.toExchange
	_, err = w.node.owner.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: "bybit", Profile: "bybit",
		Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.ID)}, {Name: "secret", Value: []byte(key.Secret)}},
	})
	must(t, err)
	lease := w.node.createLease("bybit")
	w.lease = stubexchange.Key{ID: string(lease["api_key"]), Secret: string(lease["secret"])}
	t.Cleanup(func() { w.stopAgent() })
	return w
}

func (w *streamTwins) startBots() {
	ctx := w.t.Context()
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait)
	toAgent := &http.Transport{DialContext: w.toAgent.Dial}
	for _, address := range []string{bybitPrivate, "stream.binance.com/ws/btcusdt@trade"} {
		for _, sendsPings := range []bool{true, false} {
			name := fmt.Sprintf("%s, sends pings: %t", address, sendsPings)
			pair := [2]*streamBot{
				{name: name, url: "wss://" + address, transport: w.transportToExchange(w.direct), key: w.stub.Key(), sendsPings: sendsPings},
				{name: name, url: "ws://" + agentAddress + "/x/" + address, transport: toAgent, key: w.lease, sendsPings: sendsPings},
			}
			for _, bot := range pair {
				running.Go(func() { bot.run(ctx) })
			}
			w.bots = append(w.bots, pair)
		}
	}
	running.Go(func() { every(ctx, 4*time.Second, w.fill) })
	running.Go(func() { every(ctx, exchangePingInterval, w.stub.PingSockets) })
}

// every runs a step at each multiple of an interval, so that twins act at the same moments.
func every(ctx context.Context, interval time.Duration, step func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(time.Now().Truncate(interval).Add(interval))):
			step()
		}
	}
}

// fill makes a trade, which the private and the public streams report.
func (w *streamTwins) fill() {
	account := w.stub.Account("bybit")
	instrument, err := account.Instrument("linear", "BTCUSDT")
	order, placeErr := account.Place(engine.Order{Instrument: instrument, Side: engine.Buy, Qty: 0.001})
	if err = errors.Join(err, placeErr); err != nil {
		w.t.Error(err)
	}
	w.lastFill.Store(int64(order.ID))
	w.stub.Broadcast(fmt.Sprintf(`{"e":"trade","t":%d}`, order.ID))
}

// interrupt cuts the direct bots off for the time of a fault.
func (w *streamTwins) interrupt(fault func()) {
	w.direct.Cut()
	fault()
	w.direct.Repair()
}

const agentAddress = "127.0.0.1:8450"

func (w *streamTwins) startAgent() {
	cfg := w.node.configFor(w.node.botCertificate)
	cfg.Dial = w.toNode.Dial
	c, err := client.Dial(cfg)
	must(w.t, err)
	outside := w.transportToExchange(w.toExchange)
	served, err := botproxy.New(w.t.Context(), botproxy.Config{
		Client: c, Identity: "bot", Dir: w.agentDir, LeaseTTL: time.Hour, AnyUser: true, Log: func(string, ...any) {},
		Network: sockets.Network{DialFunc: outside.DialContext}, Proxy: outside.Proxy, Roots: outside.TLSClientConfig.RootCAs,
	})
	must(w.t, err)
	listener, err := memnet.Of(w.t).Listen("tcp", agentAddress)
	must(w.t, err)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- served.Serve(ctx, listener) }()
	w.stopAgent = func() { stop(); must(w.t, <-ended); c.Close() }
}

func (w *streamTwins) transportToExchange(link *memnet.Link) *http.Transport {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(w.stub.CA())
	proxy := &url.URL{Scheme: "http", Host: w.node.Config.Brokers.Proxy}
	return &http.Transport{DialContext: link.Dial, Proxy: http.ProxyURL(proxy), TLSClientConfig: &tls.Config{RootCAs: roots}}
}

// streamBot reads a stream, and connects again when it has ended or seems dead.
type streamBot struct {
	name, url string
	transport *http.Transport
	key       stubexchange.Key
	// With sendsPings, the bot pings every 10 s and waits 5 s for the pong, like the npm package binance. Otherwise it only expects the
	// exchange's pings, like go-binance.
	sendsPings bool

	mu     sync.Mutex
	record streamRecord // guarded by mu
}

// streamRecord is what a bot has seen during one event.
type streamRecord struct {
	fills, last, hiddenGaps int
	ends                    []time.Time // of the connections that had fills
}

func (b *streamBot) note(change func(*streamRecord)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change(&b.record)
}

func (b *streamBot) takeRecord() (taken streamRecord) {
	b.note(func(r *streamRecord) { taken, *r = *r, streamRecord{} })
	return taken
}

func (b *streamBot) run(ctx context.Context) {
	b.watch(ctx)
	every(ctx, 1500*time.Millisecond, func() { b.watch(ctx) })
}

// watch reads one connection until it ends.
func (b *streamBot) watch(ctx context.Context) {
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	const longestSilence = exchangePingInterval * 3 / 2
	silence := time.AfterFunc(longestSilence, func() {
		if !b.sendsPings {
			giveUp()
		}
	})
	defer silence.Stop()
	conn, _, err := websocket.Dial(ctx, b.url, &websocket.DialOptions{
		HTTPClient:     &http.Client{Transport: b.transport},
		OnPingReceived: func(context.Context, []byte) bool { silence.Reset(longestSilence); return true },
	})
	if err != nil {
		return
	}
	defer conn.CloseNow()
	if b.sendsPings {
		go every(ctx, 10*time.Second, func() {
			waiting, cancel := context.WithTimeout(ctx, 5*time.Second)
			if conn.Ping(waiting) != nil {
				giveUp()
			}
			cancel()
		})
	}
	fill := publicTrade
	if strings.HasSuffix(b.url, bybitPrivate) {
		expires, mac := time.Now().Add(time.Second).UnixMilli(), hmac.New(sha256.New, []byte(b.key.Secret))
		fmt.Fprint(mac, "GET/realtime", expires)
		conn.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"op":"auth","args":[%q,%d,"%x"]}`, b.key.ID, expires, mac.Sum(nil)))
		conn.Write(ctx, websocket.MessageText, []byte(`{"op":"subscribe","args":["execution"]}`))
		fill = privateFill
	}
	b.readFills(ctx, conn, fill)
}

var publicTrade, privateFill = regexp.MustCompile(`"t":(\d+)`), regexp.MustCompile(`"orderId":"(\d+)"`)

func (b *streamBot) readFills(ctx context.Context, conn *websocket.Conn, fill *regexp.Regexp) {
	previous := 0
	for {
		_, message, err := conn.Read(ctx)
		if err != nil {
			break
		}
		if match := fill.FindSubmatch(message); match != nil {
			number, _ := strconv.Atoi(string(match[1]))
			b.note(func(r *streamRecord) {
				if r.fills, r.last = r.fills+1, number; previous != 0 && number != previous+1 {
					r.hiddenGaps++
				}
			})
			previous = number
		}
	}
	if previous != 0 {
		b.note(func(r *streamRecord) { r.ends = append(r.ends, time.Now()) })
	}
}

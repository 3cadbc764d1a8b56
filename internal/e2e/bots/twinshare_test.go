//go:build e2e

package bots_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

// TestTwinRateLimit measures Warder's own requests, for readings, lookups, prices and reviews, by the exchanges' published weights. One
// bot may cost a tenth of each rate limit. Ten futures bots at Binance, on one address, may cost a quarter.
func TestTwinRateLimit(t *testing.T) {
	for _, m := range loadTwinMarkets(t) {
		if m.exchange.profile.Account.ListsOpenOrders() {
			t.Run("one/"+m.title, func(t *testing.T) { checkShare(t, m, 1, 10) })
		}
		if m.exchange.name == "binance" {
			t.Run("ten/"+m.title, func(t *testing.T) { checkShare(t, m, 10, 25) })
		}
	}
}

// checkShare takes the average over a whole cycle of reviews. The first minutes, in which the node learns everything, do not count.
func checkShare(t *testing.T, m *twinMarket, bots int, maxPercent float64) {
	memnet.Test(t, func(t *testing.T) {
		const cycle = accountspec.MaxReviewTurn * accountspec.ReviewRound
		f := newFleet(t, m, bots)
		f.trade(tradeTime)
		mayRefuse := 0
		if m.exchange.name == "bitget" { // it allows one check of a key in a second, and two parts of the node can check a new key at once
			mayRefuse = min(f.weights.Refused(), 1)
		}
		weights := map[stubexchange.Pool]int{}
		for _, r := range f.trade(cycle) {
			for _, c := range r.Charges() {
				weights[c.Pool] += c.Weight
			}
		}
		var fullest string
		var highest float64
		for pool, weight := range weights {
			if percent := 100 * float64(weight) / float64(pool.Limit*int(cycle/pool.Window)); percent > highest {
				fullest, highest = pool.Name, percent
			}
		}
		t.Logf("%.1f %% of %s", highest, fullest)
		if highest == 0 || highest > maxPercent || f.weights.Refused() > mayRefuse {
			t.Errorf("Warder has used %.1f %% of %s, want at most %v %%; the exchange has refused %d requests", highest, fullest, maxPercent, f.weights.Refused())
		}
	})
}

// fleet is a node with bots that have an account each, at one exchange. They share the node's address.
type fleet struct {
	bots    []*twin
	weights stubexchange.Weights

	mu  sync.Mutex
	own []stubexchange.Request // that the node has made itself
}

func newFleet(t *testing.T, m *twinMarket, size int) *fleet {
	time.Sleep(time.Until(time.Date(2027, 3, 1, 15, 0, 0, 0, time.UTC)))
	f := &fleet{}
	for range size {
		w := newTwin(t, m)
		w.stub.Weights, w.stub.Intercept = &f.weights, f.noteOwn
		f.bots = append(f.bots, w)
	}
	node := startVirtualNode(t, 1, f)
	for i, w := range f.bots {
		w.credential = fmt.Sprint("bot-", i)
		w.connectThrough(node, false)
	}
	time.Sleep(roundTime) // the user starts the bots
	return f
}

func (f *fleet) noteOwn(r *stubexchange.Request) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r.Header.Get("User-Agent") != botUserAgent {
		f.own = append(f.own, *r)
	}
	return true
}

func (f *fleet) CA() []byte { return f.bots[0].stub.CA() }

// ServeHTTP is a proxy to an exchange that has all accounts. The first bot's exchange answers requests without Binance's header for the key.
func (f *fleet) ServeHTTP(w http.ResponseWriter, tunnel *http.Request) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer conn.Close()
	_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\n\r\n") // after an error, the first read fails too
	server := tls.Server(conn, f.bots[0].stub.TLSConfig(tunnel.URL.Hostname()))
	for reader := bufio.NewReader(server); ; {
		r, err := http.ReadRequest(reader)
		if err != nil {
			return
		}
		r.URL.Host = r.Host
		owner := slices.IndexFunc(f.bots, func(w *twin) bool { return w.key.ID == r.Header.Get("X-Mbx-Apikey") })
		if response, err := f.bots[max(owner, 0)].stub.RoundTrip(r); err != nil || response.Write(server) != nil {
			return
		}
	}
}

// tradeTime is the time from one entry of a bot to the next.
const tradeTime = 3 * time.Minute

// trade lets each bot enter, move its stop once a minute as freqtrade does, and exit. Any refusal fails the test. It returns Warder's own requests.
func (f *fleet) trade(duration time.Duration) (own []stubexchange.Request) {
	plan := map[time.Duration]instruction{0: enter, time.Minute: moveStop, 2 * time.Minute: moveStop, tradeTime - 30*time.Second: exitWithLimit}
	var running sync.WaitGroup
	for i, w := range f.bots {
		running.Go(func() {
			time.Sleep(time.Duration(i) * roundTime / time.Duration(len(f.bots)))
			tick := time.NewTicker(roundTime)
			defer tick.Stop()
			for passed := time.Duration(0); passed < duration; passed += roundTime {
				if w.trade(plan[passed%tradeTime]); len(w.failures) > 0 {
					w.t.Errorf("bot %d, after %s: %s", i, passed, w.failures[0])
					return
				}
				<-tick.C
			}
		})
	}
	running.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	own, f.own = f.own, nil
	return own
}

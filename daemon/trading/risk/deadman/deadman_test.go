package deadman_test

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/deadman"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/keystore/keystoretest"
)

const timeout = 12 * time.Second

var leased = credential.Handle{Namespace: identity.MustName("trading"), Name: identity.MustName("grid")}

// cluster is two nodes with one credential at a simulated exchange. Node 0 leads at first. The tests run in virtual time.
type cluster struct {
	t       *testing.T
	nodes   [2]*deadman.Keeper
	stub    *stubexchange.Server
	books   *engine.Account
	profile *broker.Profile
	secrets *secretfield.Fields

	current     atomic.Pointer[deadman.Switch]
	leader      atomic.Int32 // -1 for none
	isConnected atomic.Bool  // a bot has a connection to node 1
	isRefusing  atomic.Bool  // the exchange refuses every request
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startCluster(t *testing.T, exchange string) *cluster {
	t.Helper()
	time.Sleep(time.Until(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC))) // virtual time begins in 2000, too early for a nonce
	c := &cluster{t: t}
	key, err := stubexchange.NewKey()
	must(t, err)
	c.stub, err = stubexchange.New(key)
	must(t, err)
	c.stub.Answer = func(*stubexchange.Request) *stubexchange.Response {
		if c.isRefusing.Load() {
			return &stubexchange.Response{Status: http.StatusOK, Body: map[string]any{"error": []string{"EGeneral:Permission denied"}}}
		}
		return nil
	}
	profiles, err := catalog.Builtin()
	must(t, err)
	c.profile, err = profiles.Get(exchange)
	must(t, err)
	fields := map[string][]byte{"api_key": []byte(key.ID), "secret": []byte(key.Secret)}
	if _, hasPassphrase := c.profile.SecretFields["passphrase"]; hasPassphrase {
		fields["passphrase"] = []byte(key.Passphrase)
	}
	c.secrets, err = c.profile.DecodeFields(fields)
	must(t, err)
	c.books = c.stub.Account(exchange)
	c.books.Set("account", "unified") // at Bitget
	c.current.Store(&deadman.Switch{Timeout: timeout, Symbols: []string{"BTC/USDT:USDT"}})

	db, _ := keystoretest.Open(t)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for i := range c.nodes {
		c.nodes[i] = deadman.New(deadman.Config{
			DB: db, Switches: c.switches, IsLeader: func() bool { return int(c.leader.Load()) == i }, Clock: time.Now, Logger: slog.New(slog.DiscardHandler),
			Connected: func() []credential.Handle {
				if i == 1 && c.isConnected.Load() {
					return []credential.Handle{leased}
				}
				return nil
			},
			Profile: func(context.Context, credential.Handle) (*broker.Profile, error) { return c.profile, nil },
			OpenAccount: func(context.Context, credential.Handle) (account.Client, error) {
				if int(c.leader.Load()) != i {
					t.Errorf("node %d sends a request, and does not lead", i)
				}
				return account.Client{Profile: c.profile, Send: c.send, Clock: time.Now}, nil
			},
		})
		running.Go(func() { _ = c.nodes[i].Run(t.Context()) })
	}
	return c
}

func (c *cluster) switches(context.Context) (map[credential.Handle]deadman.Switch, error) {
	switches := map[credential.Handle]deadman.Switch{}
	if s := c.current.Load(); s != nil {
		switches[leased] = *s
	}
	return switches, nil
}

func (c *cluster) send(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
	signed, err := call.Resign(c.secrets, time.Now())
	if err != nil {
		return 0, nil, err
	}
	request, err := http.NewRequestWithContext(ctx, signed.Method, signed.URL, bytes.NewReader(signed.Body))
	if err != nil {
		return 0, nil, err
	}
	request.Header = signed.Header
	response, err := c.stub.RoundTrip(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, body, err
}

// rest places an order that stays open.
func (c *cluster) rest(market, symbol string) {
	instrument, err := c.books.Instrument(market, symbol)
	must(c.t, err)
	c.books.Rest(engine.Order{Instrument: instrument, Side: engine.Buy, Qty: 1, Price: 1})
}

// after lets virtual time pass, and then checks the number of open orders.
func (c *cluster) after(d time.Duration, open int, what string) {
	c.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	if got := len(c.books.Open(engine.Filter{})); got != open {
		c.t.Fatalf("%s: %d orders are open, want %d; the failures are %q", what, got, open, c.failures())
	}
}

// failures returns what the follower reports.
func (c *cluster) failures() string {
	return strings.Join(c.nodes[1].Failures(c.t.Context(), func(credential.Handle) bool { return true }), "\n")
}

func TestOrdersEndWithTheBotAtEachExchange(t *testing.T) {
	for exchange, instruments := range map[string][][2]string{
		"binance": {{"um", "BTCUSDT"}}, "bitget": {{"SPOT", "BTCUSDT"}}, "gate": {{"spot", "BTC_USDT"}, {"usdt", "BTC_USDT"}}, "kraken": {{"spot", "XBTUSD"}},
		"kraken-futures": {{"futures", "PF_XBTUSD"}}, "kucoin": {{"spot", "BTC-USDT"}}, "okx": {{"SWAP", "BTC-USDT-SWAP"}},
	} {
		t.Run(exchange, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, all := startCluster(t, exchange), len(instruments)
				restAll := func() {
					for _, i := range instruments {
						c.rest(i[0], i[1])
					}
				}
				restAll()
				c.after(2*timeout, all, "before any bot")
				c.isConnected.Store(true)
				c.after(3*timeout, all, "while the bot is connected")
				if sent := len(c.stub.Requests()); sent > all*(3*deadman.Renewals+1) {
					t.Errorf("%d requests in three timeouts", sent)
				}
				c.isConnected.Store(false)
				c.after(timeout-time.Second, all, "just before the timeout")
				c.after(timeout/2+2*time.Second, 0, "after the timeout")

				restAll()
				c.nodes[0].NoteBot(leased)
				c.after(time.Second, all, "after a request")
				if armed := c.books.ArmedTimers(); armed != all {
					t.Errorf("%d timers are armed, want %d", armed, all)
				}
				c.current.Store(nil)
				c.after(2*timeout, all, "after the switch was removed")
			})
		})
	}
}

func TestRareRequestsKeepTheOrders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, "kraken")
		c.rest("spot", "XBTUSD")
		for i, pause := range []time.Duration{timeout - time.Second, time.Second, timeout - time.Second, 3 * time.Second, timeout - time.Second} {
			c.nodes[i%2].NoteBot(leased)
			c.after(pause, 1, "between requests")
		}
	})
}

func TestANewLeaderTakesOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, "kraken")
		c.rest("spot", "XBTUSD")
		c.isConnected.Store(true)
		c.after(timeout, 1, "with the first leader")
		c.leader.Store(-1)
		c.after(timeout/2, 1, "during the election")
		c.leader.Store(1)
		c.after(2*timeout, 1, "with the second leader")

		c.isConnected.Store(false)
		c.after(2*timeout, 0, "without a bot")
		c.rest("spot", "XBTUSD")
		c.leader.Store(0)
		c.after(2*timeout, 1, "a new leader must not cancel the owner's later order")
	})
}

func TestANewLeaderDisarmsTheTimerOfARemovedSymbol(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, "binance")
		c.rest("um", "BTCUSDT")
		c.rest("um", "ETHUSDT")
		c.isConnected.Store(true)
		c.after(timeout, 2, "with the first symbol")
		c.leader.Store(1)
		c.current.Store(&deadman.Switch{Timeout: timeout, Symbols: []string{"ETHUSDT"}})
		c.after(2*timeout, 2, "with the second symbol")
		c.isConnected.Store(false)
		c.after(2*timeout, 1, "without a bot")
		if open := c.books.Open(engine.Filter{}); open[0].Symbol != "BTCUSDT" {
			t.Errorf("the order for %s is open", open[0].Symbol)
		}
	})
}

func TestFailuresAreReportedOnEveryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, "kraken")
		check := func(wait time.Duration, want string) {
			t.Helper()
			c.after(wait, 0, want)
			if got := c.failures(); !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		c.isRefusing.Store(true)
		c.isConnected.Store(true)
		check(time.Second, "trading/grid cannot arm the timer for orders: the exchange has refused the request (status 200): {\"error\":[\"EGeneral:Permission denied")
		if hidden := c.nodes[1].Failures(t.Context(), func(credential.Handle) bool { return false }); len(hidden) > 0 {
			t.Errorf("a caller without the right sees %q", hidden)
		}
		c.isRefusing.Store(false)
		check(timeout/2, "")
		c.isRefusing.Store(true)
		c.current.Store(nil)
		check(2*time.Second, "cannot disarm")
		check(2*timeout, "") // the timer has ended
		sent := len(c.stub.Requests())
		if check(timeout, ""); len(c.stub.Requests()) != sent {
			t.Error("the leader still tries to disarm a timer that has ended")
		}
	})
}

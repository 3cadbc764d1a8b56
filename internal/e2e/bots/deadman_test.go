package bots_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
)

// deadManCases has, for each exchange with a timer, the flags that a switch needs, a market that it covers, and a request that stops the timer.
var deadManCases = map[string]struct {
	flags, market, disarm string
	params                map[string]any
	timers                int
}{
	"binance":        {"--markets futures --symbols BTC/USDT:USDT,ETHUSDT", "um", "fapi.binance.com/fapi/v1/countdownCancelAll", map[string]any{"symbol": "BTCUSDT", "countdownTime": "0"}, 2},
	"bitget":         {"", "", "api.bitget.com/api/v3/trade/countdown-cancel-all", map[string]any{"countdown": "0"}, 1},
	"gate":           {"", "usdt", "api.gateio.ws/api/v4/futures/usdt/countdown_cancel_all", map[string]any{"timeout": 0}, 2},
	"hyperliquid":    {"", "perpetuals", "api.hyperliquid.xyz/exchange#scheduleCancel", nil, 1},
	"kraken":         {"", "spot", "api.kraken.com/0/private/CancelAllOrdersAfter", map[string]any{"timeout": "0"}, 1},
	"kraken-futures": {"", "futures", "futures.kraken.com/derivatives/api/v3/cancelallordersafter", map[string]any{"timeout": "0"}, 1},
	"kucoin":         {"--markets spot", "spot", "api.kucoin.com/api/v1/hf/orders/dead-cancel-all", map[string]any{"timeout": -1}, 1},
	"okx":            {"", "SPOT", "www.okx.com/api/v5/trade/cancel-all-after", map[string]any{"timeOut": "0"}, 1},
}

// disarm sends the bot's own request that stops the exchange's timer.
func (s *session) disarm() answer {
	c := deadManCases[s.name]
	host, path, _ := strings.Cut(c.disarm, "/")
	params := map[string]any{}
	if s.name == "kraken" {
		params["nonce"] = fmt.Sprint(time.Now().UnixMilli())
	}
	if s.name == "hyperliquid" {
		params["nonce"] = nextNonce()
	}
	maps.Copy(params, c.params)
	return s.send(request{http.MethodPost, host, "/" + path, params})
}

func (s *session) waitForTimers(want int) {
	s.t.Helper()
	retry(s.t, fmt.Sprint(want, " timers are armed"), func() error {
		if got := s.account.ArmedTimers(); got != want {
			return fmt.Errorf("%d are", got)
		}
		return nil
	})
}

func (f *fixture) newSessionAt(t *testing.T, name string) (*session, *user) {
	t.Helper()
	for _, e := range f.exchanges {
		if e.name == name {
			s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
			return s, f.newUser(t, s.key)
		}
	}
	t.Fatal("no simulated exchange has the name " + name)
	return nil, nil
}

//suite:slow
func TestDeadManSwitch(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		var refusesTimers atomic.Bool
		f.stubs["okx"].Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if refusesTimers.Load() && strings.HasSuffix(r.Path, "/cancel-all-after") {
				return &stubexchange.Response{Status: http.StatusOK, Body: map[string]any{"code": "50120", "msg": "This API key has no permission"}}
			}
			return nil
		}
		f.startNode(t)

		for _, e := range seedtest.Size([]*exchange{loadExchange(t, "binance"), loadExchange(t, "bybit")}, f.exchanges) {
			step(t, e.name, func() {
				s, u := f.newSessionAt(t, e.name)
				c, hasTimer := deadManCases[e.name]
				set := "limit set " + s.credential + " --orders-per-second 50 " + c.flags + " --dead-man "
				if !hasTimer {
					u.refuse(set+"60s", "has no cancel-all timer")
					return
				}
				if e.name == "bitget" {
					u.refuse(set+"60s", "Classic Account mode")
					s.account.Set("account", "unified")
				}
				if e.name == "hyperliquid" {
					s.account.Set("volume", "999999.5")
					u.refuse(set+"60s", "cannot confirm", "999999.5")
					s.account.Set("volume", "1000000")
				}
				u.run(set+"1m", "cancels stop orders too", "for the whole account")
				u.run("limit show "+s.credential, "dead-man switch", "60s")
				u.run("limit show "+s.credential+" --format json", `"60s"`)
				if c.market != "" {
					if got := s.buy(s.account.Instruments(c.market)[0], 100, 0.02); !got.isAdmitted() {
						t.Errorf("an entry: got %v", got)
					}
				}
				u.run("halt --reason test --credential " + s.credential)
				if got := s.disarm(); got.isAdmitted() || !strings.Contains(got.body, "dead-man switch") {
					t.Errorf("a halted bot stops the timer: got %v", got)
				}
				s.waitForTimers(c.timers)
				u.run(set+"none", "removed the dead-man switch")
				s.waitForTimers(0)
				if got := s.disarm(); !got.isAdmitted() {
					t.Errorf("without a switch, the timer is the bot's: got %v", got)
				}
			})
		}

		step(t, "the command refuses what no timer covers", func() {
			s, u := f.newSessionAt(t, "binance")
			set := "limit set " + s.credential + " --dead-man "
			u.refuse(set+"60s", "in the market spot", "can allow only futures")
			u.refuse(set+"60s --markets futures,options --symbols BTCUSDT", "in the market options")
			u.refuse(set+"60s --markets futures", "needs --symbols")
			u.refuse(set+"60s --markets futures --symbols BTCUSD_PERP", "the timer for BTCUSD")
			u.refuse(set+"5s --markets futures --symbols BTCUSDT,ETHUSDT", "at least 6s")
			u.refuse(set+"60s --identity workload:trading/bot", "all identities together")
			u.refuse(set+"0", "none to remove")
			u.refuse(set+"60", "has no unit", "such as 60s")
			u.run(set + "60s --markets futures --symbols BTCUSDT")
			u.refuse("limit set "+s.credential+" --markets spot,futures", "in the market spot")
			entry := map[string]any{"symbol": "BTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.001", "price": "40000"}
			if got := s.send(request{http.MethodPost, "papi.binance.com", "/papi/v1/um/order", entry}); !strings.Contains(got.body, "would not cancel this order") {
				t.Errorf("an entry in a portfolio margin account: got %v", got)
			}
			s.waitForTimers(1)
			u.run("limit delete --yes " + s.credential)
			s.waitForTimers(0)

			s, u = f.newSessionAt(t, "okx")
			for _, timeout := range []string{"9s", "121s", "10.5s"} {
				u.refuse("limit set "+s.credential+" --dead-man "+timeout, "from 10s to 120s")
			}
		})

		step(t, "status names a deleted credential", func() {
			s, u := f.newSessionAt(t, "okx")
			u.run("limit set " + s.credential + " --dead-man 60s")
			s.disarm()
			s.waitForTimers(1)
			u.run("credential delete --yes " + s.credential)
			u.run("limit delete --yes " + s.credential)
			retry(t, "status warns", func() error {
				if stdout, stderr, _ := u.try("status"); !strings.Contains(stdout+stderr, "the credential was deleted; an armed timer cancels") {
					return errors.New(stdout + stderr)
				}
				return nil
			})
		})

		step(t, "status shows a failure", func() {
			s, u := f.newSessionAt(t, "okx")
			refusesTimers.Store(true)
			s.addBot()
			u.run("limit set " + s.credential + " --dead-man 60s")
			u.run("bot show "+s.credential, "after 60s without any bot")
			s.disarm()
			retry(t, "status warns", func() error {
				stdout, stderr, _ := u.try("status")
				if text := stdout + stderr; !strings.Contains(text, "the dead-man switch of trading/"+s.credential+" cannot arm") || !strings.Contains(text, "has no permission") {
					return errors.New(text)
				}
				return nil
			})
		})
	})
}

package gateway

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/internal/testkit/memnet"
)

// budgetTest uses budgets with the built-in profiles. It writes a request as "credential METHOD host/path". A fourth word replaces the
// request's priority, or is "holding" for the read of a bot with a position, or "lookup" for the node's read before an exit.
type budgetTest struct {
	*testing.T
	*rateLimitTracker
	profiles *catalog.Registry
	now      time.Time
}

func newBudgetTest(t *testing.T) *budgetTest {
	t.Helper()
	return &budgetTest{t, newBudgets(), must(builtinProfiles()), time.Unix(1800000000, 0)}
}

func (b *budgetTest) demand(request string) *rateLimitCharge {
	b.Helper()
	parts := strings.Fields(request)
	url := "https://" + parts[2]
	call, err := b.profiles.ForHost(hostOf(url)).Parse(wire.Request{Method: parts[1], URL: url})
	if err != nil {
		b.Fatalf("%s: %v", request, err)
	}
	d := b.chargeFor(credential.Handle{Name: identity.MustName(parts[0])}, call)
	if d.mayHoldPosition = len(parts) > 3 && parts[3] == "holding"; len(parts) > 3 && !d.mayHoldPosition {
		d.priority = map[string]priority{"halt": haltPriority, "exit": exitPriority, "reading": readingPriority, "lookup": readingPriority}[parts[3]]
		d.isForExit = parts[3] == "lookup"
	}
	return &d
}

// respond passes on a response. It parses headers as "name=value name=value".
func (b *budgetTest) respond(request string, status int, headers string, body ...string) {
	b.Helper()
	response := Response{Status: status, Header: http.Header{}, Body: []byte(strings.Join(body, ""))}
	for header := range strings.FieldsSeq(headers) {
		name, value, _ := strings.Cut(header, "=")
		response.Header.Set(name, value)
	}
	b.update(b.demand(request), response, b.now, b.now)
}

// expectRoom sends a request until the budgets refuse it, and checks how often it has passed.
func (b *budgetTest) expectRoom(request string, want int) {
	b.Helper()
	got := 0
	for got <= want && b.spend(b.demand(request), b.now) == nil {
		got++
	}
	if got != want {
		b.Errorf("%s passed %d times, want %d", request, got, want)
	}
}

// A response stops only the requests that share the limit, and only until the limit resets.
func TestBudgetsHaveTheScopeOfTheirLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const read, order, cancel = "GET testnet.binance.vision/api/v3/order", "POST testnet.binance.vision/api/v3/order", "DELETE testnet.binance.vision/api/v3/order"
		for _, c := range []struct {
			request       string
			status        int
			headers       string
			seconds       int
			waits, passes string
		}{
			{"a GET api1.binance.com/api/v3/account", 200, "X-Mbx-Used-Weight-1m=5000", 60, "b GET api4.binance.com/api/v3/order", "a GET fapi.binance.com/fapi/v1/order"},
			{"a GET api1.binance.com/api/v3/account", 418, "Retry-After=120", 120, "b DELETE api.binance.com/api/v3/order", "a GET api.binance.us/api/v3/order"},
			{"a GET api.bybit.com/v5/position/list", 200, "X-Bapi-Limit-Status=0 X-Bapi-Limit=50", 1, "", "a GET api.bybit.com/v5/order/realtime"},
			{"a GET api.bitget.com/api/v2/spot/account/assets", 200, "X-Mbx-Used-Remain-Limit=0", 1, "", "b GET api.bitget.com/api/v2/spot/account/assets"},
			{"a GET api.kucoin.com/api/v1/orders", 200, "Gw-Ratelimit-Remaining=700 Gw-Ratelimit-Limit=4000 Gw-Ratelimit-Reset=7000", 7, "a GET api.kucoin.com/api/v1/fills", "a GET api.kucoin.com/api/v1/accounts"},
			{"a GET api.gateio.ws/api/v4/spot/orders", 200, "X-Gate-Ratelimit-Requests-Remain=0 X-Gate-Ratelimit-Reset-Timestamp=1900000000", 10, "", "a DELETE api.gateio.ws/api/v4/spot/orders"},
			{"a GET api.huobi.pro/v1/order/openOrders", 200, "X-Hb-Ratelimit-Requests-Remain=0 X-Hb-Ratelimit-Requests-Expire=1800000001000", 1, "", "a GET api.huobi.pro/v1/account/accounts"},
			{"a GET api.bitvavo.com/v2/balance", 200, "Bitvavo-Ratelimit-Remaining=150 Bitvavo-Ratelimit-Limit=1000 Bitvavo-Ratelimit-Resetat=1800000009000", 9, "", "a DELETE api.bitvavo.com/v2/order"},
			{"a GET api.alpaca.markets/v2/account", 429, "Retry-After=5", 5, "a DELETE api.alpaca.markets/v2/orders", "b GET api.alpaca.markets/v2/account"},
			{"a GET api.github.com/search/issues", 200, "X-Ratelimit-Remaining=0 X-Ratelimit-Limit=30 X-Ratelimit-Reset=1800000020", 20, "", "a GET api.github.com/repos/a/b"},
			{"a GET www.okx.com/api/v5/account/balance", 429, "", 1, "", "a GET www.okx.com/api/v5/account/positions"},
			// The profile does not know the figures for this host.
			{"a " + read, 429, "", 1, "b " + read, "a " + order},
			{"a " + order, 429, "", 1, "b " + read, "a " + cancel},
			{"a " + cancel, 429, "", 1, "b " + order, "a GET api.binance.com/api/v3/order"},
			{"a " + read, 429, "Retry-After=5", 5, "b " + cancel, "a GET api.binance.com/api/v3/order"},
		} {
			b.rateLimitTracker = newBudgets()
			b.respond(c.request, c.status, c.headers)
			resets := b.now.Add(time.Duration(c.seconds) * time.Second)
			for _, request := range []string{c.request, c.waits} {
				if request != "" && (b.check(b.demand(request), resets.Add(-time.Millisecond)) == nil || b.check(b.demand(request), resets) != nil) {
					t.Errorf("after %d %s: %s does not wait for %d s", c.status, c.headers, request, c.seconds)
				}
			}
			if err := b.check(b.demand(c.passes), b.now); err != nil {
				t.Errorf("after %d %s: %s: %v", c.status, c.headers, c.passes, err)
			}
		}
	})
}

// Bybit bans an address that sends more than 600 requests in any 5 seconds.
func TestBudgetsCountRequestsInASlidingWindow(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const read, cancel = "a GET api.bybit.com/v5/position/list", "c POST api.bybit.com/v5/order/cancel"
		b.expectRoom(read, 480)
		b.respond(read, 200, "")
		if got := (&Connections{budgets: b.rateLimitTracker}).Status(b.now); len(got) != 1 || fmt.Sprintf("%.2f", got[0].Left) != "0.20" {
			t.Errorf("the status is %v, want 0.20 left", got)
		}
		b.now = b.now.Add(4 * time.Second)
		b.expectRoom("b POST api.bytick.com/v5/order/create", 60)
		b.expectRoom("b POST api.bybit.com/v5/order/create exit", 30)
		b.expectRoom(cancel, 30)
		if err := b.check(b.demand(cancel), b.now); errors.Is(err, errCredentialLimit) {
			t.Errorf("got %v, but another node may send the request", err)
		}
		b.now = b.now.Add(time.Second)
		b.expectRoom(cancel, 480)

		b.expectRoom("a POST api.kraken.com/0/private/Balance", 16) // of 20; a halt needs the rest to list open orders
		b.expectRoom("b POST api.kraken.com/0/private/Balance", 16)
	})
}

func TestAWrongClockProlongsNoReportedLimit(t *testing.T) {
	const reported = "a GET api.alpaca.markets/v2/orders exit"
	b := newBudgetTest(t)
	usedUp := Response{Status: 200, Header: http.Header{"X-Ratelimit-Remaining": {"0"}, "X-Ratelimit-Limit": {"200"}}}
	b.update(b.demand(reported), usedUp, b.now, b.now.Add(3*time.Hour))
	b.now = b.now.Add(time.Minute - time.Millisecond)
	b.expectRoom(reported, 0)
	if err := b.check(b.demand(reported), b.now.Add(time.Millisecond)); err != nil {
		t.Error(err)
	}
}

func TestReadsBeforeAnExitLeaveRoomForIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const order, balance = "a GET api.alpaca.markets/v2/orders holding", "a GET api.alpaca.markets/v2/account holding"
		b.respond(order, 200, "X-Ratelimit-Remaining=31 X-Ratelimit-Limit=200")
		b.expectRoom("a GET api.alpaca.markets/v2/orders", 0)
		for _, balances := range []int{3, 3, 0} {
			b.expectRoom(order, 3)
			b.expectRoom(balance, balances)
			b.now = b.now.Add(2 * time.Second)
		}
		b.expectRoom(order, 0)
		b.expectRoom("a DELETE api.alpaca.markets/v2/orders exit", 6)
	})
}

func TestBudgetsCountRequestsBetweenResponses(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const read = "a GET api.alpaca.markets/v2/account"
		b.respond(read, 200, "X-Ratelimit-Remaining=50 X-Ratelimit-Limit=200")
		b.expectRoom(read, 10)
		b.expectRoom("a DELETE api.alpaca.markets/v2/orders", 40)
	})
}

func TestBudgetsUseBoundedMemory(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const path, header = "a GET api.gateio.ws/api/v4/spot/orders/", "X-Gate-Ratelimit-Requests-Remain=3"
		for id := range maxBudgets + 10 {
			b.respond(fmt.Sprint(path, id), 200, header)
		}
		if len(b.all) != maxBudgets {
			t.Errorf("the node keeps %d budgets, want %d", len(b.all), maxBudgets)
		}
		b.expectRoom("a GET api.bybit.com/v5/position/list", 480) // the limits of the address still hold
		b.now = b.now.Add(time.Minute)
		b.respond(path+"new", 200, header)
		b.expectRoom(path+"new", 3)
	})
}

// A refusal holds back only the requests that the broker would refuse too.
func TestWhatARefusalHoldsBack(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const (
			spot, futures, bybit, htx = "api.binance.com/api/v3/order", "fapi.binance.com/fapi/v1/order", "api.bybit.com/v5/order/", "api.hbdm.com/linear-swap-api/v1/"
			tooManyOrders             = `{"code":-1015,"msg":"Too many new orders."}`
		)
		for name, c := range map[string]struct {
			request       string
			status        int
			headers, body string
			wait          time.Duration
			waits, passes []string
		}{
			"Binance's count of spot orders": {
				"a POST " + spot, 429, "Retry-After=9", tooManyOrders, 9 * time.Second, []string{"a POST " + spot, "a POST api2.binance.com/api/v3/order"},
				[]string{"a DELETE " + spot, "a DELETE " + spot + " halt", "a GET " + spot, "a POST " + futures, "b POST " + spot},
			},
			"Binance's count of futures orders": {
				"a POST " + futures, 429, "", tooManyOrders, time.Second, []string{"a POST " + futures},
				[]string{"a DELETE " + futures, "a GET " + futures, "a POST " + spot, "b POST " + futures},
			},
			"Binance's weight": {
				"a POST " + spot, 429, "Retry-After=9", `{"code":-1003}`, 9 * time.Second, []string{"b DELETE " + spot}, []string{"a DELETE " + futures},
			},
			"Binance's one pool for futures": {
				"a GET " + futures, 200, "X-Mbx-Used-Weight-1m=2300", "", time.Minute, []string{"b GET dapi.binance.com/dapi/v1/order"}, []string{"a DELETE " + futures},
			},
			"Binance's pools for wallets": {
				"a GET api.binance.com/sapi/v1/margin/account", 429, "Retry-After=9", "", 9 * time.Second, []string{"a GET api.binance.com/sapi/v1/margin/account"},
				[]string{"a DELETE " + spot, "a DELETE api.binance.com/sapi/v1/margin/order"},
			},
			"Bybit's ban": {
				"a GET " + bybit + "realtime", 403, "", "403, access too frequent", 10 * time.Minute,
				[]string{"b POST " + bybit + "cancel", "b GET api.bytick.com/v5/position/list"}, nil,
			},
			"Bybit's 403 without a cause": {
				"a GET " + bybit + "realtime", 403, "", "", unclearBlock, []string{"b GET " + bybit + "realtime", "b POST " + bybit + "create"},
				[]string{"b POST " + bybit + "cancel", "b POST " + bybit + "create exit"},
			},
			"Bybit's limit on cancellations in one category": {
				"a POST " + bybit + "cancel", 200, "X-Bapi-Limit-Status=0 X-Bapi-Limit=10", "", 0, nil, []string{"a POST " + bybit + "cancel"},
			},
			"an unknown limit on reads": {
				"a POST " + htx + "swap_openorders", 429, "Retry-After=9", "", 9 * time.Second, []string{"b POST " + htx + "swap_openorders"},
				[]string{"a POST " + htx + "swap_cancel", "a POST " + htx + "swap_order"},
			},
			"an unknown limit on cancellations": {
				"a POST " + htx + "swap_cancel", 429, "Retry-After=9", "", 9 * time.Second, []string{"a POST " + htx + "swap_cancel"}, []string{"b POST " + htx + "swap_cancel"},
			},
		} {
			b.rateLimitTracker = newBudgets()
			b.respond(c.request, c.status, c.headers, c.body)
			for _, request := range c.passes {
				if err := b.check(b.demand(request), b.now); err != nil {
					t.Errorf("%s: %s: %v", name, request, err)
				}
			}
			for _, request := range c.waits {
				if end := b.now.Add(c.wait); b.check(b.demand(request), end.Add(-time.Millisecond)) == nil || b.check(b.demand(request), end) != nil {
					t.Errorf("%s: %s does not wait for %s", name, request, c.wait)
				}
			}
		}
	})
}

func TestLimitOnPricesDoesNotHoldBackCancellations(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const host = "api.bitget.com"
		price := newReadCharge(host, b.profiles.ForHost(host).PublicRateLimits(host), credential.Handle{}, 0)
		price.isPublic = true
		b.update(&price, Response{Status: 429, Header: http.Header{"Retry-After": {"9"}}}, b.now, b.now)
		if b.check(&price, b.now) == nil {
			t.Error("the node asks for prices again")
		}
		b.expectRoom("a POST api.bitget.com/api/v2/spot/trade/cancel-order", 6000)
	})
}

// An account's tier can allow more than the profile says, so the exchange decides about cancellations.
func TestEstimatesDoNotHoldBackCancellations(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		b.expectRoom("a POST futures.kraken.com/derivatives/api/v3/sendorder", 45)
		for range 100 {
			if err := b.spend(b.demand("a POST futures.kraken.com/derivatives/api/v3/cancelorder"), b.now); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// Halted bots can still send cancellations. They must not keep a halt from cancelling.
func TestAWaitingHaltGetsRoom(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const cancel = "a POST api.bybit.com/v5/order/cancel"
		b.expectRoom(cancel, 600)
		b.expectRoom(cancel+" halt", 0)
		b.now = b.now.Add(5 * time.Second)
		b.expectRoom(cancel, 540)
		b.expectRoom(cancel+" halt", 60)
		b.now = b.now.Add(time.Minute)
		b.expectRoom(cancel, 600)
	})
}

func TestBotsAndReadingsShareKrakensReads(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const poll, reading = "a POST api.kraken.com/0/private/Balance", "a POST api.kraken.com/0/private/OpenOrders reading"
		b := newBudgetTest(t)
		b.expectRoom(poll, 16)
		b.expectRoom(reading, 4)
		b.now = b.now.Add(20 * time.Second)
		b.expectRoom(poll, 10)
		b.expectRoom(reading, 10)

		b = newBudgetTest(t)
		b.expectRoom(reading, 20)
		b.expectRoom(poll, 0)
		b.now = b.now.Add(20 * time.Second)
		b.expectRoom(reading, 10)
		b.expectRoom(poll, 6)
	})
}

// Kraken makes room for one read a second. A reading that asks first must not take it from a sale that waits.
func TestAnExitsLookupPrecedesAReading(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const reading, lookup = "a POST api.kraken.com/0/private/OpenOrders reading", "a POST api.kraken.com/0/private/OpenOrders lookup"
		b := newBudgetTest(t)
		b.expectRoom(reading, 20)
		b.expectRoom(lookup, 0)
		for range 3 {
			b.now = b.now.Add(time.Second)
			b.expectRoom(reading, 0)
			b.expectRoom(lookup, 1)
		}
		b.now = b.now.Add(2 * time.Second) // the sale no longer waits
		b.expectRoom(reading, 2)
	})
}

func TestPrioritiesFollowTheEffect(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		b := newBudgetTest(t)
		const order = "?symbol=BTCUSDT&type=MARKET&quantity=1&side="
		for request, want := range map[string]priority{
			"DELETE fapi.binance.com/fapi/v1/order":                                stopPriority,
			"POST fapi.binance.com/fapi/v1/order" + order + "SELL&reduceOnly=true": exitPriority,
			"POST api.binance.com/api/v3/order" + order + "SELL":                   exitPriority,
			"POST api.binance.com/api/v3/order" + order + "BUY":                    orderPriority,
			"POST fapi.binance.com/fapi/v1/order" + order + "SELL":                 orderPriority,
			"GET fapi.binance.com/fapi/v1/order":                                   readPriority,
		} {
			if got := b.demand("a " + request).priority; got != want {
				t.Errorf("%s has the priority %d, want %d", request, got, want)
			}
		}
	})
}

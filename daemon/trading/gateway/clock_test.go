package gateway

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
)

// withWrongClock runs a test with nodes whose clocks are wrong. The clocks of the bot and of the exchange are right.
func withWrongClock(t *testing.T, profile string, test func(*testing.T, *testNode)) {
	for _, offset := range []time.Duration{-10 * time.Second, 70 * time.Second, 3 * time.Hour, -3 * time.Hour} {
		t.Run(offset.String(), func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				n := newTestNode(t, profile)
				n.cfg.Clock = func() time.Time { return time.Now().Add(offset) }
				n.cfg.Brokers.Clock = n.cfg.Clock
				time.Sleep(700 * time.Millisecond)
				test(t, n)
			})
		})
	}
}

func dateHeader(at time.Time) string { return "Date: " + at.UTC().Format(http.TimeFormat) + "\r\n" }

// checkTimes makes the exchange accept only requests whose parameter is the time in milliseconds, by Binance's rule.
func (n *testNode) checkTimes(param, body string) (heads *int) {
	heads = new(int)
	n.answerHTTP(func(r *http.Request) string {
		written, _ := strconv.ParseInt(r.Form.Get(param), 10, 64)
		if r.Method == http.MethodHead {
			*heads++
			return httpResponse(dateHeader(time.Now()), "")
		}
		if age := time.Since(time.UnixMilli(written)); age < -time.Second || age > 5*time.Second {
			return strings.Replace(httpResponse(dateHeader(time.Now()), `{"code":-1021}`), "200 OK", "400 Bad Request", 1)
		}
		return httpResponse(dateHeader(time.Now()), body)
	})
	return heads
}

func (n *testNode) cancellationAt(at time.Time) Request {
	unsigned := wire.Request{Method: "DELETE", URL: fmt.Sprintf("https://api.binance.com/api/v3/order?symbol=BTCUSDT&orderId=1&timestamp=%d", at.UnixMilli())}
	request := n.binanceOrder()
	request.Request = must(must(n.profile.Parse(unsigned)).Sign(must(n.profile.DecodeFields(n.lease)), at))
	return request
}

func TestTimestampsCountByTheExchangesClock(t *testing.T) {
	withWrongClock(t, "binance", func(t *testing.T, n *testNode) {
		heads := n.checkTimes("timestamp", "{}")
		for range 3 {
			if got := n.send(n.cfg.Brokers, n.cancellationAt(time.Now())); got.Status != http.StatusOK {
				t.Fatalf("a cancellation got %d %s%s", got.Status, got.Body, got.Message)
			}
			for _, wrong := range []time.Duration{-3 * time.Minute, 3 * time.Minute} {
				if got := n.send(n.cfg.Brokers, n.cancellationAt(time.Now().Add(wrong))); got.Outcome != protocol.Refused {
					t.Errorf("a request whose time is wrong by %s is %s", wrong, got.Outcome)
				}
			}
		}
		if *heads != datesToBelieve {
			t.Errorf("the node has asked for the time %d times", *heads)
		}
	})
}

func TestFirstReadingUsesTheExchangesClock(t *testing.T) {
	withWrongClock(t, "binance", func(t *testing.T, n *testNode) {
		n.checkTimes("timestamp", "[]")
		client := account.Client{Profile: n.profile, Send: n.Reader(Account{Credential: n.credential, Profile: n.profile}), Clock: n.cfg.Clock}
		if _, err := client.OpenOrders(t.Context(), account.Filter{Lists: []string{"spot"}}); err != nil {
			t.Error(err)
		}
	})
}

func TestNoncesAreTheExchangesTime(t *testing.T) {
	withWrongClock(t, "kraken", func(t *testing.T, n *testNode) {
		n.checkTimes("nonce", "{}")
		_, _, _ = n.Fetch(t.Context(), "https://api.kraken.com/0/public/Ticker") // any answer has the time
		if got := n.send(n.cfg.Brokers, n.krakenOrder()); got.Status != http.StatusOK {
			t.Errorf("an order got %d %s%s", got.Status, got.Body, got.Message)
		}
	})
}

func TestDoubtfulDatesAreIgnored(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "kraken")
		for name, header := range map[string]string{
			"from a cache": dateHeader(time.Now().Add(-time.Minute)) + "Age: 60\r\n", "far ahead": dateHeader(time.Now().Add(time.Hour)),
			"malformed": "Date: today\r\n", "rounded": dateHeader(time.Now()),
		} {
			time.Sleep(200 * time.Millisecond)
			n.answerHTTP(func(*http.Request) string { return httpResponse(header, "{}") })
			n.send(n.cfg.Brokers, n.kraken("Balance", ""))
			var nonce string
			n.answerHTTP(func(r *http.Request) string {
				nonce = r.Form.Get("nonce")
				return httpResponse("", "{}")
			})
			time.Sleep(10 * time.Millisecond)
			if n.send(n.cfg.Brokers, n.kraken("Balance", "")); nonce != fmt.Sprint(time.Now().UnixMilli()) {
				t.Errorf("after a date that is %s, the nonce is %s at %d", name, nonce, time.Now().UnixMilli())
			}
		}
	})
}

// Three answers in a row have a date in the next year. A broker that saw such a nonce would refuse the key for a year.
func TestWrongDatesNeverBecomeNonces(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "kraken")
		n.answerHTTP(func(r *http.Request) string {
			if nonce, _ := strconv.ParseInt(r.Form.Get("nonce"), 10, 64); nonce > time.Now().UnixMilli()+1 { // a repeated read has the next one
				t.Errorf("the nonce is %d at %d", nonce, time.Now().UnixMilli())
			}
			return httpResponse(dateHeader(time.Now().AddDate(1, 0, 0)), "{}")
		})
		read := n.Reader(Account{Credential: n.credential, Profile: n.profile})
		for range 2 * datesToBelieve {
			time.Sleep(time.Second)
			if got := n.send(n.cfg.Brokers, n.kraken("Balance", "")); got.Status != http.StatusOK {
				t.Fatalf("a bot's request got %d %s", got.Status, got.Message)
			}
			time.Sleep(time.Second)
			if _, _, err := read(t.Context(), n.ownCall(n.kraken("Balance", ""))); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// The node's clock is an hour ahead for one request of its own, and the exchange does not tell its time.
func TestKeyWorksAfterANonceFromTheFuture(t *testing.T) {
	for name, isSent := range map[string]bool{"sent": true, "not sent": false} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				n, future := newTestNode(t, "kraken"), time.Now().Add(time.Hour)
				_, turn, err := n.nonces.waitForTurn(t.Context(), n.credential, nonceUser{}, readPriority, n.ownCall(n.kraken("Balance", "")), func() time.Time { return future })
				if err != nil {
					t.Fatal(err)
				}
				turn.end(isSent)
				var nonce string
				n.answerHTTP(func(r *http.Request) string {
					nonce = r.Form.Get("nonce")
					return httpResponse("", "{}")
				})
				want := map[bool]int64{true: future.UnixMilli() + 1, false: time.Now().UnixMilli()}[isSent]
				if got := n.send(n.cfg.Brokers, n.krakenOrder()); nonce != fmt.Sprint(want) {
					t.Errorf("the next nonce is %q, want %d: %s", nonce, want, got.Message)
				}
			})
		})
	}
}

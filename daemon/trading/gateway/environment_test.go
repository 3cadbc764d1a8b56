package gateway

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
	"warder/keystore"
)

// binanceSite is a Binance at which the key works at one host.
type binanceSite struct {
	*testNode
	mu       sync.Mutex
	host     string
	requests map[string]int // by host
}

func newBinanceSite(t *testing.T, host string) *binanceSite {
	s := &binanceSite{testNode: newTestNode(t, "binance"), host: host, requests: map[string]int{}}
	s.answerHTTP(func(r *http.Request) string {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.requests[r.Host]++; r.Host != s.host {
			return "HTTP/1.1 401 Unauthorized\r\nConnection: close\r\nContent-Length: 14\r\n\r\n" + `{"code":-2015}`
		}
		return httpResponse("", "[]")
	})
	return s
}

// wantEnvironment checks where the node reads the account, and whether it had to ask the broker.
func (s *binanceSite) wantEnvironment(name string, mayAsk bool) {
	s.t.Helper()
	clear(s.requests)
	if got := must(s.Account(s.t.Context(), s.credential)).Environment.Name; got != name || len(s.requests) > 0 && !mayAsk {
		s.t.Errorf("the node reads the account in %s after the requests %v, want %s", got, s.requests, name)
	}
}

func (s *binanceSite) botRequest(method, url string) Request {
	return s.signed(wire.Request{Method: method, URL: fmt.Sprintf("%s&timestamp=%d", url, time.Now().UnixMilli())})
}

func TestNodeFindsTheEnvironmentOfAKeyOnce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newBinanceSite(t, "api.binance.com")
		if s.wantEnvironment("production", true); len(s.requests) != 1 {
			t.Errorf("a key of the default environment went to other hosts too: %v", s.requests)
		}
		s.wantEnvironment("production", false)

		s.host = "api.binance.us"
		newKey := credential.Values{"api_key": keystore.NewSecret([]byte("another key")), "secret": keystore.NewSecret([]byte("secret"))}
		must(s.cfg.Credentials.Rotate(t.Context(), s.credential, newKey, 0, time.Now()))
		s.wantEnvironment("us", true)
		s.wantEnvironment("us", false)
	})
}

// A regional site may accept the key too, but lack markets. The day's loss would be counted anew when an order shows the right environment.
func TestLostKeyCheckDoesNotChooseAnotherEnvironment(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newBinanceSite(t, "")
		checks := 0
		s.answerHTTP(func(r *http.Request) string {
			s.mu.Lock()
			defer s.mu.Unlock()
			if r.Host == "api.binance.com" {
				if checks++; checks <= 2 {
					return "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 100\r\n\r\n" // the body is lost
				}
			}
			return httpResponse("", "[]")
		})
		s.wantEnvironment("production", true)
	})
}

func TestPlacedOrderShowsTheEnvironment(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newBinanceSite(t, "demo-api.binance.com")
		const order = "/api/v3/order?symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.001&price=50000"
		s.send(placing, s.botRequest("POST", "https://demo-api.binance.com"+order))
		s.send(answering(http.StatusUnauthorized, `{"code":-2015}`), s.botRequest("POST", "https://api.binance.us"+order))
		s.wantEnvironment("demo", false)
	})
}

// Some endpoints answer in every environment, whatever the key is.
func TestBotCannotDirectTheNodeToAnotherEnvironment(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, isKnown := range []bool{false, true} {
			s := newBinanceSite(t, "api.binance.us")
			if isKnown {
				s.wantEnvironment("us", true)
			}
			if got := s.send(answering(http.StatusOK, `{}`), s.botRequest("GET", "https://testnet.binance.vision/api/v3/openOrders?symbol=BTCUSDT")); got.Err != nil {
				t.Fatal(got.Err)
			}
			if _, err := s.CancelOpen(t.Context(), &access.Request{Evidence: s.bot}, s.credential, s.profile, risk.Scope{}); err != nil {
				t.Errorf("the node did not cancel where the key works: %v", err)
			}
			s.wantEnvironment("us", false)
		}
	})
}

func TestOnlyAHaltSearchesAgainAtOnce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newBinanceSite(t, "nowhere")
		s.wantEnvironment("production", true)
		s.host = "api.binance.us"
		s.wantEnvironment("production", false)
		if _, err := s.CancelOpen(t.Context(), &access.Request{Evidence: s.bot}, s.credential, s.profile, risk.Scope{}); err != nil {
			t.Error(err)
		}
		s.wantEnvironment("us", false)
	})
}

func TestReadingsSearchAgainAfterAPause(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newBinanceSite(t, "nowhere")
		s.wantEnvironment("production", true)
		s.host, s.cfg.Clock = "api.binance.us", func() time.Time { return time.Now().Add(searchPause) }
		s.wantEnvironment("us", true)
	})
}

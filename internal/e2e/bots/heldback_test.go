package bots_test

import (
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// A limit for each address lets the agent try the other nodes. If all refuse, the bot must not take that for an outage.
//
//suite:slow
func TestRequestsThatAreHeldBackHaveTheFormOfARateLimit(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.startNode(t)
		binance := f.exchanges[slices.IndexFunc(f.exchanges, func(e *exchange) bool { return e.name == "binance" })]
		s := f.newSession(t, binance, rand.New(rand.NewPCG(1, 1)), environment{})
		address := "http://" + s.startAgent().Addr().String() + "/x/"
		refusal := map[string]any{"code": -1003, "msg": "Too many requests."}
		tooMany := stubexchange.Response{Status: http.StatusTooManyRequests, Body: refusal}
		s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Count: 1, Error: &stubexchange.PublishedError{Response: tooMany}})
		i := s.allowedInstruments()[0]
		expectAnswer(t, s.buy(i, 100, 0.01), gateway.Answered, "Too many requests.")

		call, err := s.profile.Parse(s.encode(s.plainRequest(i, engine.Buy, 100, 0.01)))
		must(t, err)
		signed, err := call.Sign(s.lease, time.Now())
		must(t, err)
		url := address + strings.TrimPrefix(signed.URL, "https://")
		request, err := http.NewRequest(signed.Method, url, strings.NewReader(string(signed.Body)))
		must(t, err)
		request.Header = signed.Header
		response, err := memnet.Client(t).Do(request)
		must(t, err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		must(t, err)
		if response.StatusCode != http.StatusTooManyRequests || !strings.HasPrefix(string(body), `{"code":-1003,"msg":"Warder: `) {
			t.Errorf("the bot has got the status %d and %s", response.StatusCode, body)
		}
		if response.Header.Get("Retry-After") == "" {
			t.Errorf("the bot does not learn how long to wait: %v", response.Header)
		}
	})
}

//suite:slow
func TestALoginThatIsHeldBackHasTheFormOfARateLimit(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.startNode(t)
		r := relayTest{session: f.newBybitSession(t)}
		proxy := r.startAgent()
		ban := stubexchange.Response{Status: http.StatusTeapot} // of the node's address
		r.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Count: 1, Error: &stubexchange.PublishedError{Response: ban}})
		expectAnswer(t, r.buy(r.allowedInstruments()[0], 100, 0.01), gateway.Answered, "")

		_, err := r.bot.OpenBrokerSocket(t.Context(), client.BrokerSocketRequest{URL: "wss://" + r.tradeSocket().URL, Lease: r.leaseText()})
		if refused, ok := errors.AsType[*client.SocketRefusedError](err); !ok || refused.Status != http.StatusTooManyRequests {
			t.Errorf("the opening has got %#v, want the status 429", err)
		}
		b := r.throughAgent(proxy, r.tradeSocket())
		b.expectEnd(1013, "rate limit")
		must(t, b.hasFrame(`"retCode":10006`, `"op":"auth"`))
	})
}

package bots_test

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

// certifyBot returns another certificate of the bot.
func (f *fixture) certifyBot(t *testing.T, ttl time.Duration) *tls.Certificate {
	key, csr := testnode.NewCSR(t)
	issued, err := f.operator.Identities.IssueCertificate(t.Context(), &warderv1.IssueCertificateRequest{
		Principal: botIdentity(), Csr: csr, Ttl: durationpb.New(ttl),
	})
	must(t, err)
	return testnode.CertificateOf(t, issued.GetCertificate().GetChainPem(), key)
}

func (s *session) dialAsBot(cfg client.Config) *client.Client {
	cfg.CA, cfg.TrustDomain = s.node.Roots, testcluster.TrustDomain
	c, err := client.Dial(cfg)
	must(s.t, err)
	s.t.Cleanup(c.Close)
	return c
}

// relayThrough starts an agent whose client has these settings.
func (r relayTest) relayThrough(cfg client.Config) *recordingAgent {
	return r.startAgent(func(config *botproxy.Config) { config.Client = r.dialAsBot(cfg) })
}

// asTwoNodes returns the settings of a bot's client that takes the node for two. It reaches the first one over the link.
func (f *fixture) asTwoNodes(t *testing.T, link *memnet.Link) client.Config {
	const first = "first.test:8200"
	return client.Config{
		Endpoints: []string{"https://" + first, f.endpoint}, Certificate: client.StaticCertificate(*f.certifyBot(t, time.Hour)),
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			if address == first {
				return link.Dial(ctx, network, strings.TrimPrefix(f.endpoint, "https://"))
			}
			return memnet.Of(t).Dial(ctx, network, address)
		},
	}
}

//suite:slow
func TestAnIdleAgentLeavesAFrozenNodeBeforeTheNextOrder(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f, link := newFixture(t), memnet.NewLink(t)
		f.startNode(t)
		s := f.newBybitSession(t)
		s.bot = s.dialAsBot(f.asTwoNodes(t, link))
		s.startAgent()
		expectPassed(t, s.send(s.plainRequest(s.allowedInstruments()[0], engine.Buy, 20, -0.001)))
		link.Block()
		defer link.Repair()
		time.Sleep(8 * time.Second)
		expectPassed(t, s.send(s.plainRequest(s.allowedInstruments()[0], engine.Buy, 20, -0.001)))
	})
}

//suite:slow
func TestAWebSocketLeavesAFrozenNode(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f, link := newFixture(t), memnet.NewLink(t)
		f.startNode(t)
		r := relayTest{session: f.newBybitSession(t)}
		proxy := r.relayThrough(f.asTwoNodes(t, link))
		b := r.throughAgent(proxy, r.tradeSocket())
		expectAnswer(t, b.buy(100, 0.01), gateway.Answered, `"retCode":0`)

		link.Block()
		defer link.Repair()
		began := time.Now()
		expectAnswer(t, b.buy(100, 0.01), gateway.Unknown, "the node does not answer")
		b.expectEnd(1001, "check your orders")
		expectAnswer(t, r.throughAgent(proxy, r.tradeSocket()).buy(100, 0.01), gateway.Answered, `"retCode":0`)
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("the bot has traded again after %s", took)
		}
	})
}

//suite:slow
func TestAWebSocketOutlivesItsCertificate(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f, current := newFixture(t), &atomic.Pointer[tls.Certificate]{}
		f.startNode(t)
		r := relayTest{session: f.newBybitSession(t)}
		current.Store(f.certifyBot(t, time.Minute))
		proxy := r.relayThrough(client.Config{
			Endpoints: []string{f.endpoint}, Dial: memnet.Of(t).Dial,
			Certificate: func(context.Context) (*tls.Certificate, error) { return current.Load(), nil },
		})
		b := r.throughAgent(proxy, r.tradeSocket())
		expectAnswer(t, b.buy(100, 0.01), gateway.Answered, `"retCode":0`)

		expires := current.Swap(f.certifyBot(t, 2*time.Minute)).Leaf.NotAfter
		r.stub.Intercept = delayMessages(2 * time.Second)
		time.Sleep(time.Until(expires) - time.Second/2)
		inFlight, message := make(chan answer), r.buyMessage(100, 0.01)
		go func() { inFlight <- b.send(message) }()
		time.Sleep(1600 * time.Millisecond)
		if got := b.buy(100, 0.01); !strings.Contains(got.body, `"retCode":10006`) {
			t.Errorf("an order after the expiry has got %+v, want Bybit's code for trying again", got)
		}
		expectAnswer(t, <-inFlight, gateway.Answered, `"retCode":0`)
		b.expectEnd(1012, "connect and log in again")

		b = r.throughAgent(proxy, r.tradeSocket())
		expectAnswer(t, b.buy(100, 0.01), gateway.Answered, `"retCode":0`)

		// Without a renewal, the next connection learns that it needs an operator.
		time.Sleep(time.Until(current.Load().Leaf.NotAfter))
		b.expectEnd(1012, "connect and log in again")
		r.throughAgent(proxy, r.tradeSocket()).expectEnd(1008, "expired")
	})
}

func delayMessages(by time.Duration) func(*stubexchange.Request) bool {
	return func(r *stubexchange.Request) bool {
		if r.Method == "WS" {
			time.Sleep(by)
		}
		return true
	}
}

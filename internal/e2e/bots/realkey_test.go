package bots_test

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"warder/api/gateway"
	"warder/cli/agent/botproxy"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
)

// withRealKey returns a bot that has the agent's address, but no lease.
func withRealKey(t *testing.T, m *twinMarket, agentAddress string) *twin {
	w := newTwin(t, m)
	w.connectDirectly()
	w.transport = func(r wire.Request) (*http.Response, error) {
		request, err := http.NewRequestWithContext(t.Context(), r.Method, "http://"+agentAddress+"/"+r.URL, bytes.NewReader(r.Body))
		must(t, err)
		request.Header = r.Header
		return memnet.Client(t).Do(request)
	}
	return w
}

func TestTheAgentReportsOrRefusesARealKey(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		order := func(w *twin) botReply { return w.send(w.Entry, w.newOrder("buy", 1, w.account.Price(w.instrument))) }

		if got := order(withRealKey(t, twinMarketNamed(t, "binance-spot"), s.startAgent().Addr().String())); got.outcome != gateway.Answered {
			t.Errorf("the agent of an older bot: got %+v", got)
		}
		alert := awaitAlert(t, f.operator, "bypass").GetId()
		u.run("alert show "+alert, "to api.binance.com with a real key", "passed it on")
		u.run("alert ack " + alert)

		u.run("bot add grid --out DIR/a --credential " + s.credential + " --symbols BTC/USDT --budget 1000")
		refusing := s.startAgent(func(c *botproxy.Config) { c.RefuseRealKeys = true })
		for _, m := range loadTwinMarkets(t) {
			got := order(withRealKey(t, m, refusing.Addr().String()))
			if got.outcome != gateway.Refused || !strings.Contains(got.body, "signed with a real key") {
				t.Errorf("%s: got %+v", m.title, got)
			}
		}
		u.run("alert show "+awaitAlert(t, f.operator, "bypass").GetId(), "has refused it")

		public := &sourceBot{session: s, agent: refusing, transport: newTransport(t), isBaseURL: true}
		if got := public.call(http.MethodGet, "https://api.binance.com/api/v3/ticker/price?symbol=BTCUSDT", http.Header{"X-Mbx-Apikey": {"none"}}); !strings.Contains(got, "price") {
			t.Errorf("a public request: got %s", got)
		}
		for _, service := range []string{"api.anthropic.com/v1/models", "api.openai.com/v1/models", "api.github.com/user"} { // the fixture's proxy leads to none
			header := http.Header{"X-Api-Key": {"own"}, "Authorization": {"Bearer own"}}
			wantTexts(t, public.call(http.MethodGet, "https://"+service, header), "no answer from", "!real key")
		}
		for address, message := range map[string]string{
			"wss://ws-api.binance.com/ws-api/v3": `{"id":1,"method":"order.place","params":{"apiKey":"real","signature":"00"}}`,
			"wss://stream.bybit.com/v5/trade":    `{"op":"auth","args":["real",1800000000000,"00"]}`,
		} {
			socket, err := s.dialAgent(t.Context(), refusing.Addr().String(), address)
			must(t, err)
			must(t, socket.Write([]byte(message), false))
			if answer, _, err := socket.Read(t.Context()); err == nil || !strings.Contains(err.Error(), "signed with a real key") {
				t.Errorf("a message to %s: got %s, %v", address, answer, err)
			}
			socket.Close()
		}
	})
}

func TestAgentOfABotRefusesARealKey(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		u.run("bot add grid --out DIR/a --credential " + s.credential + " --symbols BTC/USDT --budget 1000")

		const address = "127.0.0.1:8100"
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			u.try("agent --context DIR/a/context.yaml --dir DIR/state --listen " + address)
		}()
		t.Cleanup(func() { <-ended })
		retry(t, "the agent listens", func() error {
			conn, err := memnet.Of(t).Dial(t.Context(), "tcp", address)
			if err == nil {
				err = conn.Close()
			}
			return err
		})

		w := withRealKey(t, twinMarketNamed(t, "binance-spot"), address)
		got := w.send(w.Entry, w.newOrder("buy", 1, w.account.Price(w.instrument)))
		if got.outcome != gateway.Refused || !strings.Contains(got.body, "signed with a real key") {
			t.Errorf("got %+v", got)
		}
	})
}

package bots_test

import (
	"crypto/tls"
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/stubexchange"
)

// live lets the bot follow an instruction while its agent reports.
func (w *twin) live(do instruction, duration time.Duration) {
	for end := time.Now().Add(duration); time.Now().Before(end); do = hold {
		_, err := client.Service(w.node.bot, warderv1connect.NewAlertServiceClient).ReportAgent(w.t.Context(),
			&warderv1.ReportAgentRequest{BotIdle: durationpb.New(0)})
		must(w.t, err)
		w.run(do, 4*roundTime)
	}
}

func (w *twin) wantState(state string, texts ...string) {
	w.t.Helper()
	listed, err := client.Service(w.node.owner, warderv1connect.NewBotStatusServiceClient).ListBotStatuses(w.t.Context(), &warderv1.ListBotStatusesRequest{Namespace: namespace})
	must(w.t, err)
	bots := listed.GetBots()
	if len(bots) != 1 || bots[0].GetState() != state {
		w.t.Fatalf("got %v, want %s; the bot's failures are %q", bots, state, w.failures)
	}
	for _, text := range texts {
		if !strings.Contains(bots[0].String(), text) {
			w.t.Fatalf("got %v, want %q", bots[0], text)
		}
	}
}

func TestABotWithADeadKeyIsFailingAndThenOffline(t *testing.T) {
	longFormOf(t, TestRemedies)
	t.Parallel()
	for _, title := range []string{"binance-spot", "bybit-futures"} {
		t.Run(title, func(t *testing.T) {
			withNewBot(t, twinMarketNamed(t, title), func(w *twin) {
				w.live(hold, time.Minute)
				w.live(enter, 30*time.Second)
				w.wantState("trading")
				other, err := stubexchange.NewKey()
				must(w.t, err)
				w.stub.ReplaceKey(other)
				w.live(exitAtMarket, incidentDelay)
				w.wantState("failing", "warder credential rotate trading/bot")
				w.node.stop()
				w.node.start()
				w.wantState("offline", "rejected the key")
				w.live(hold, 30*time.Second)
				w.wantState("failing", "rejected the key")
				time.Sleep(80 * time.Second)
				w.wantState("offline", "agent has not called")
			})
		})
	}
}

func TestEveryCommandShowsTheSameState(t *testing.T) {
	if testing.Short() {
		t.Skip("a node stores the states every five seconds")
	}
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		u.run("bot add grid --out DIR/a --credential " + s.credential + " --symbols BTC/USDT --budget 1000")
		want := func(state, title, reason string) {
			t.Helper()
			retry(t, "the bot is "+state, func() error {
				if list := u.run("bot list --format json"); !strings.Contains(list, `"title": "`+title+`"`) || !strings.Contains(list, reason) {
					return errors.New(list)
				}
				return nil
			})
			for _, command := range []string{"bot list", "bot show grid", "status"} {
				u.run(command, title, reason)
				u.run(command+" --format json", `"state": "`+state+`"`)
			}
		}
		send := func(count int, quantity string) {
			for range count {
				s.send(request{"POST", "api.binance.com", "/api/v3/order", map[string]any{"symbol": "BTCUSDT", "side": "BUY", "type": "MARKET", "quantity": quantity}})
			}
		}
		want("offline", "not seen yet", "neither the bot nor its agent")
		u.run("bot list --format json", `"state": "active"`)

		certificate, err := tls.LoadX509KeyPair(u.dir+"/a/certificate.pem", u.dir+"/a/key.pem")
		must(t, err)
		f.bot = f.dial(&certificate)
		s.createLease()
		send(1, "0.001")
		want("trading", "trading", "accepted an order")
		send(3, "1")
		want("blocked", "blocked by Warder", "last 3 entries")
		u.run("limit set " + s.credential + " --identity workload:trading/grid --observe")
		want("trading", "trading", "accepted an order")
		u.run("status", "trading, limit not enforced")
		u.run("halt --identity workload:trading/grid --symbol BTC/USDT --reason rumours")
		want("trading", "trading", "accepted an order") // the limit that names only this symbol is not enforced
		u.run("halt grid --reduce-only")
		want("halted", "halted", "reduce-only")
		u.run("resume --identity workload:trading/grid --symbol BTC/USDT")
		u.run("resume grid")

		s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
		send(1, "0.001")
		other, err := stubexchange.NewKey()
		must(t, err)
		s.stub.ReplaceKey(other)
		send(30, "0.001")
		want("failing", "failing at the exchange", "credential rotate")
		u.run("orders search", "accepted: answered 200, order ", "refused: limit-exceeded", "unknown: no answer", "rejected: answered 40")
		u.run("orders search --format json", `"result":"rejected"`, `"result":"unclear"`)

		u.run("lease revoke " + s.leaseID)
		send(1, "0.001")
		retry(t, "the revoked lease is noted", func() error {
			if shown := u.run("bot show grid"); !strings.Contains(shown, "had no valid lease") {
				return errors.New(shown)
			}
			return nil
		})
	})
}

func TestAnOrderThatIsRejectedWithTheStatus200IsNotShownAsAccepted(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "bybit")
		for _, quantity := range []string{"0.001", "1000000"} {
			s.send(request{"POST", "api.bybit.com", "/v5/order/create", map[string]any{
				"category": "spot", "symbol": "BTCUSDT", "side": "Buy", "orderType": "Limit", "price": "40000", "qty": quantity,
			}})
		}
		retry(t, "both outcomes are recorded", func() error {
			if found := u.run("orders search"); !strings.Contains(found, "accepted: answered 200, order ") || !strings.Contains(found, "rejected: answered 200 (") {
				return errors.New(found)
			}
			return nil
		})
	})
}

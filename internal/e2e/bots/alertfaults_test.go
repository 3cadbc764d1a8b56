//go:build e2e

package bots_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

func TestNotificationsArriveOnceWhenTheLeaderIsKilled(t *testing.T) {
	receivers, types := stubreceiver.New(t), []string{"webhook", "slack", "telegram", "email"}
	c := testcluster.New(t, testcluster.Options{RoundTrip: "200ms", Config: func(testing.TB, *testcluster.Node) string {
		return "dev: true\nnotify:\n  private_networks: [127.0.0.0/8]\n"
	}})
	f := &fixture{hasFaults: true}
	put := func(name string, fields map[string]string) {
		request := &warderv1.PutCredentialRequest{Namespace: "system", Name: name, Profile: "static"}
		for name, value := range fields {
			request.Fields = append(request.Fields, &warderv1.SecretField{Name: name, Value: []byte(value)})
		}
		_, err := c.Client.Credentials.PutCredential(t.Context(), request)
		must(t, err)
	}
	// await waits until each receiver has a message, and the cluster has stored that.
	await := func(texts ...string) {
		t.Helper()
		f.operate(t, fmt.Sprintf("each receiver has %q", texts), func(ctx context.Context) error {
			for _, kind := range types {
				for _, text := range texts {
					if got := receivers.Messages(kind, text); len(got) > 1 {
						return testcluster.Permanent(fmt.Errorf("%s got %v", kind, got))
					} else if len(got) == 0 {
						return fmt.Errorf("%s lacks %q", kind, text)
					}
				}
			}
			listed, err := client.Service(c.Client, warderv1connect.NewNotificationServiceClient).ListReceivers(ctx, &warderv1.ListReceiversRequest{Namespace: "system"})
			for _, r := range listed.GetReceivers() {
				if r.GetWaiting() > 0 {
					return fmt.Errorf("messages wait: %v", r)
				}
			}
			return err
		})
	}
	for _, kind := range types {
		put(kind, receivers.Fields(kind))
		c.Run(t, "notify", "add", "system/"+kind, "--type", kind, "--linearizable")
		c.Run(t, "notify", "test", "system/"+kind, "--linearizable")
	}
	put("bait", map[string]string{"password": "none"})
	c.Run(t, "alert", "decoy", "system/bait", "--linearizable")
	for _, n := range c.Nodes {
		node := c.Dial(t, n)
		f.operate(t, "each node raises the alert", func(ctx context.Context) error {
			_, err := node.Credentials.RevealCredential(ctx, &warderv1.RevealCredentialRequest{Namespace: "system", Name: "bait"})
			return err
		})
	}
	awaitAlert(t, c.Client, "decoy")
	await("has tested", "alert decoy")

	leader := c.Leader(t)
	leader.Kill()
	c.Client = c.Dial(t, c.Others(leader)...)
	halt := func(ctx context.Context) error {
		_, err := c.Client.Risk.HaltTrading(ctx, &warderv1.HaltTradingRequest{Reason: "<!channel> *news*"})
		return err
	}
	f.operate(t, "there is a new leader", func(ctx context.Context) error {
		_, err := c.Client.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{
			Namespace: "system", Name: "review", Text: `@approvals("1") forbid (principal, action == Action::"trading.resume", resource);`,
		})
		return err
	})
	must(t, halt(t.Context()))
	if _, err := c.Client.Risk.ResumeTrading(client.Linearizable(t.Context()), &warderv1.ResumeTradingRequest{}); err == nil {
		t.Fatal("trading was resumed without an approval")
	}
	await("<!channel> *news*", "asks for trading.resume", "alert decoy")
	awaitAlert(t, c.Client, "decoy")
}

// TestOnlyAForeignOrderRaisesAnAlert takes four minutes, because the detector waits for late IDs.
func TestOnlyAForeignOrderRaisesAnAlert(t *testing.T) {
	f := newFixture(t)
	f.startNode(t)
	s := f.newSession(t, f.exchanges[slices.IndexFunc(f.exchanges, func(e *exchange) bool { return e.name == "binance" })], rand.New(rand.NewPCG(1, 1)), environment{})
	u, instruments := f.newUser(t, s.key), s.allowedInstruments()
	spot := instruments[slices.IndexFunc(instruments, func(i engine.Instrument) bool { return i.Market == "spot" })]
	s.setLimit(s.defaultLimit())
	u.run("alert respond foreign-order halt")
	buy := func() {
		retry(t, "the bot has an open order", func() error {
			if a := s.buy(spot, 20, 0.01); !a.isAdmitted() {
				return fmt.Errorf("got %+v", a)
			}
			return nil
		})
	}
	testcluster.Sleep(t, 35*time.Second) // a new leader does not know the IDs of earlier orders
	buy()
	testcluster.Sleep(t, 70*time.Second) // so that an alert about that order would come first
	foreign := s.account.Open(engine.Filter{})[0]
	foreign.ID, foreign.ClientID = 0, ""
	foreign, err := s.account.Place(foreign)
	must(t, err)
	buy()
	testcluster.Sleep(t, 2*time.Minute)
	if alert := awaitAlert(t, f.operator, "foreign-order"); !strings.Contains(alert.GetSummary(), fmt.Sprintf("%d to buy", foreign.ID)) {
		t.Errorf("the foreign order is %d, and the alert is %v", foreign.ID, alert)
	}
	u.run("halt list", "trading/"+s.credential)
}

// TestABadPriceRefusesEntries takes about a minute, because a price must change 30 times before it is judged.
func TestABadPriceRefusesEntries(t *testing.T) {
	f := newFixture(t)
	f.startNode(t)
	s, _ := f.newSessionAt(t, "binance")
	instruments, market := s.allowedInstruments(), s.stub.Market()
	spot := instruments[slices.IndexFunc(instruments, func(i engine.Instrument) bool { return i.Market == "spot" })]
	s.setLimit(s.defaultLimit())
	if a := s.buy(spot, 200, -0.001); !a.isAdmitted() {
		t.Fatalf("got %+v", a)
	}
	for range 45 {
		market.SetAssetPrice(spot.Base, market.AssetPrice(spot.Base)*1.0001)
		testcluster.Sleep(t, 1200*time.Millisecond)
	}
	if a := s.buy(spot, 20, 0.01); !a.isAdmitted() {
		t.Fatalf("with a plausible price: got %+v", a)
	}
	market.SetAssetPrice(spot.Base, market.AssetPrice(spot.Base)*1.5)
	if alert := awaitAlert(t, f.operator, "bad-price"); !strings.Contains(alert.GetSummary(), "jumped") {
		t.Errorf("the alert is %v", alert)
	}
	if a := s.buy(spot, 20, 0.01); a.isAdmitted() || !strings.Contains(a.body, "plausible again") {
		t.Errorf("an entry: got %+v", a)
	}
	if a := s.send(s.plainRequest(spot, engine.Sell, 50, -0.001)); !a.isAdmitted() {
		t.Errorf("an exit: got %+v", a)
	}
}

//suite:smoke
func TestAReachedLossLimitSendsANotification(t *testing.T) {
	f, receivers := newFixture(t), stubreceiver.New(t)
	f.prepare = func(n *testnode.Node) { n.Config.Notify.PrivateNetworks = []string{"127.0.0.0/8"} }
	f.startNode(t)
	s, u := f.newSessionAt(t, "binance")
	maps.Copy(u.env, receivers.Fields("slack"))
	u.run("credential put desk --profile static --field url=env:url --field ca=env:ca")
	u.run("notify add desk --type slack --events loss-limit")
	(&hostileBot{fixture: f, exchange: s.exchange, t: t, random: s.random}).lose(engine.Linear)
	retry(t, "the receiver has one message", func() error {
		if got := receivers.Messages("slack", "the daily loss limit is reached"); len(got) != 1 {
			return fmt.Errorf("got %v", got)
		}
		return nil
	})
}

package bots_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

// awaitAlert returns the only open alert of a kind, once its response has an outcome.
func awaitAlert(t *testing.T, operator *client.Client, kind string) (alert *warderv1.Alert) {
	t.Helper()
	retry(t, "an alert of the kind "+kind+" is open", func() error {
		listed, err := client.Service(operator, warderv1connect.NewAlertServiceClient).ListAlerts(client.Linearizable(t.Context()),
			&warderv1.ListAlertsRequest{Namespace: "system", AllNamespaces: true, State: warderv1.AlertState_ALERT_STATE_OPEN})
		open := slices.DeleteFunc(listed.GetAlerts(), func(a *warderv1.Alert) bool { return a.GetKind() != kind })
		if len(open) > 1 {
			return testcluster.Permanent(fmt.Errorf("several alerts are open: %v", open))
		}
		if err != nil || len(open) == 0 || open[0].GetOutcome() == "" && open[0].GetResponse() > warderv1.AlertResponse_ALERT_RESPONSE_NOTIFY {
			return errors.Join(err, errors.New("not yet"))
		}
		alert = open[0]
		return nil
	})
	return alert
}

// newClient creates a workload with a certificate, and returns its client.
func (f *fixture) newClient(t *testing.T, namespace, name string) *client.Client {
	c := &testcluster.Cluster{Client: f.operator}
	return f.dial(c.CreateWorkload(t, namespace, name))
}

func TestResponsesToAlertsLeaveExitsAndAdministrators(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s := f.newSession(t, f.exchanges[slices.IndexFunc(f.exchanges, func(e *exchange) bool { return e.name == "binance" })], rand.New(rand.NewPCG(1, 1)), environment{})
		u, instruments := f.newUser(t, s.key), s.allowedInstruments()
		spot := instruments[slices.IndexFunc(instruments, func(i engine.Instrument) bool { return i.Market == "spot" })]
		u.run("credential put bait --profile static --field password=env:api_key")
		u.run("alert decoy bait", "trading/bait is a decoy")
		takeBait := func(c *client.Client, namespace string) {
			if c == f.operator {
				u.run("credential show " + namespace + "/bait --reveal --field password")
			} else if _, err := c.Leases.CreateLease(t.Context(), &warderv1.CreateLeaseRequest{Namespace: namespace, Name: "bait", Ttl: durationpb.New(time.Hour)}); err == nil {
				t.Fatal("a static credential has a lease")
			}
		}
		trade := func(side string, value float64, refusal string) {
			t.Helper()
			if a := s.send(s.plainRequest(spot, side, value, -0.001)); a.isAdmitted() != (refusal == "") || !strings.Contains(a.body, refusal) {
				t.Fatalf("%s: got %+v, want the refusal %q", side, a, refusal)
			}
		}
		trade(engine.Buy, 500, "")

		u.run("alert respond decoy throttle")
		takeBait(f.bot, namespace)
		alert := awaitAlert(t, f.operator, "decoy")
		u.run("alert show "+alert.GetId(), "workload:trading/bot", "one entry", "--incident "+alert.GetEvidence()[0].GetRequestId())
		u.run("audit search --incident "+alert.GetEvidence()[0].GetRequestId(), "trading/bait")
		retry(t, "an entry is throttled", func() error {
			if a := s.buy(spot, 20, 0.01); a.isAdmitted() || !strings.Contains(a.body, "an alert throttles") {
				return fmt.Errorf("got %+v", a)
			}
			return nil
		})
		trade(engine.Sell, 50, "")
		trade(engine.Sell, 50, "")
		u.run("alert ack "+alert.GetId()+" --note seen", "acknowledged by operator:system/admin")
		trade(engine.Buy, 20, "")
		trade(engine.Buy, 20, "")

		u.run("alert respond decoy suspend")
		takeBait(f.bot, namespace)
		alert = awaitAlert(t, f.operator, "decoy")
		trade(engine.Buy, 20, "by alert "+alert.GetId())
		trade(engine.Sell, 50, "")
		u.run("audit search --incident "+alert.GetId(), "automatic/RaiseAlert", "trading.halt", "(decoy about workload:trading/bot)", "response suspend", "by node:system/one")
		u.run("status", "alerts are open (1)", "by alert "+alert.GetId())
		u.run("resume --identity workload:trading/bot")
		takeBait(f.bot, namespace) // the first alert is still open, but its halt has ended
		var second string
		retry(t, "a second alert halts the bot", func() error {
			listed, err := f.operator.Risk.ListHalts(t.Context(), &warderv1.ListHaltsRequest{})
			if err == nil && len(listed.GetHalts()) == 0 {
				err = errors.New("there is no halt")
			} else if err == nil {
				second = listed.GetHalts()[0].GetByAlert()
			}
			return err
		})
		u.run("alert ack trading/"+alert.GetId(), "undoes no halt", "warder resume trading/bot")
		u.refuse("alert ack "+alert.GetId()+" --note late", "the note is not stored")
		u.run("audit search --incident trading/"+alert.GetId(), "automatic/RaiseAlert")
		if awaitAlert(t, f.operator, "decoy").GetId() != second {
			t.Errorf("the halt is by the alert %q", second)
		}
		u.run("alert ack " + second)
		u.run("resume --identity workload:trading/bot")
		trade(engine.Buy, 20, "")

		takeBait(f.operator, namespace)
		u.run("alert ack "+awaitAlert(t, f.operator, "decoy").GetId(), "!undoes")
		u.run("alert list --all", "operator:system/admin asked for credential.reveal")

		u.run("credential put system/bait --profile static --field password=env:api_key")
		u.run("alert decoy system/bait")
		u.run("alert respond decoy suspend --namespace system")
		takeBait(f.operator, "system")
		u.run("alert ack "+awaitAlert(t, f.operator, "decoy").GetId(), "never disabled")
		takeBait(f.newClient(t, "system", "job"), "system")
		alert = awaitAlert(t, f.operator, "decoy")
		u.run("alert ack "+alert.GetId(), "workload:system/job is disabled")
		u.run("audit search --format json --resource identity:system/job --incident "+alert.GetId(), "automatic/RespondToAlert", "identity.update")
		u.run("identity show workload:system/job", "disabled")

		thief := *s
		thief.fixture = &fixture{bot: f.newClient(t, namespace, "thief")}
		if a := thief.buy(spot, 20, 0.01); a.isAdmitted() {
			t.Fatal("another identity has used the lease")
		}
		u.run("audit search --incident "+awaitAlert(t, f.operator, "two-places").GetEvidence()[0].GetRequestId(), "deny", "by workload:trading/thief")

		u.run("alert mute silence --for 2h --identity workload:bot", "are muted until")
		u.run("alert settings", "suspend", "workload:trading/bot, until", "the decoy trading/bait")
		u.run("alert unmute silence --identity workload:bot")
		u.refuse("alert unmute silence", "no such mute")
		u.refuse("alert mute silense", "there is no kind")
		u.refuse("alert mute silence --identity workload:bott", "NOT_FOUND")
		u.refuse("alert mute silence --identity=", "--identity is empty")
		u.refuse("alert mute silence --for 31d", "at most 30 days")
		u.refuse("alert respond silence stop", "use one of")
		u.refuse("alert respond silence halt --namespace tradng", "no identity and no credential")
		u.refuse("alert respond silence halt --identity workload:bot --identity workload:thief", "takes one identity")
		u.refuse("audit search --incident=", "is empty")
		u.refuse("alert decoy missing", "NOT_FOUND")
		u.refuse("alert ack 000000000000", "no such alert")
	})
}

func TestIndirectUseOfADecoyRaisesAnAlert(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		u := f.newUserAt(t, "binance")
		u.env["url"] = "http://" + f.proxy + "/"
		u.run("credential put bait --profile static --field url=env:url")
		u.run("alert decoy bait")

		u.run("identity create workload:trading/job --out DIR/job")
		u.refuse("credential show trading/bait --reveal --context DIR/job/context.yaml", "it needs token.issue")
		u.run("alert ack " + awaitAlert(t, f.operator, "decoy").GetId())
		u.refuse("notify add bait --type slack", "it would get nothing")
		u.run("alert ack " + awaitAlert(t, f.operator, "decoy").GetId())
		u.run("alert list --all", "workload:trading/job asked for credential.reveal", "operator:system/admin asked for credential.reveal")
	})
}

//suite:slow
func TestAReceiverNeedsTheRightToRevealItsCredential(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.prepare = func(n *testnode.Node) { n.Config.Notify.PrivateNetworks = []string{"127.0.0.0/8"} }
		f.startNode(t)
		u := f.newUserAt(t, "binance")
		u.env["url"] = "http://" + f.proxy + "/" + u.env["secret"]
		u.run("credential put desk --profile static --field url=env:url")
		u.run("credential put key --profile binance --environment production" + keyFlags)
		u.run("identity create operator:clerk --out DIR/clerk")
		u.write("p.cedar", `permit (principal == Operator::"trading/clerk", action in [Action::"notify.write", Action::"credential.rotate"], resource);`)
		u.run("policy put clerk DIR/p.cedar")
		u.refuse("notify add desk --type slack --context DIR/clerk/context.yaml", "it also needs credential.reveal")
		u.refuse("notify add key --type webhook", "must have the profile static")
		u.refuse("notify add desk --type webhook", "needs the field secret")
		u.refuse("notify add desk --type slack --events halts", "there is no event")
		u.refuse("notify add desk --type slack --events halt,", "empty value")
		u.run("notify add desk --type slack --events halt,alert", "alert, halt")
		u.refuse("notify test desk", "was not delivered")
		u.run("notify list", "trading/desk", "!"+f.proxy)
		u.env["url"] += "/another-channel"
		u.refuse("credential update desk --field url=env:url --context DIR/clerk/context.yaml", "--stop-programs")
		u.run("credential update desk --field url=env:url --context DIR/clerk/context.yaml --stop-programs")
		u.run("status", "another server, recipient, bot or authority")
		u.run("credential update desk --field pasword=env:url")
		u.refuse("notify add desk --type slack --events halt,alert", `has no field "pasword"`)
		u.run("notify remove desk")
		u.refuse("notify remove desk", "no such receiver")
	})
}

package daemon_test

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

const listedUser = 7

func newChatFixture(t *testing.T, namespace string) testnode.NotifiedFixture {
	f := testnode.NewNotifiedFixture(t)
	for _, name := range []string{"trading/key", "other/key"} {
		f.Warder("credential put " + name + " --profile binance --field api_key=env:KEY --field secret=env:KEY")
	}
	f.AddReceiver(namespace+"/phone", "telegram", fmt.Sprint("command_users=", listedUser))
	f.Warder("notify list", "!command")
	f.Warder("notify add "+namespace+"/phone --type telegram --events approval --commands", "with your rights")
	f.Warder("notify list", "approval,command")
	return f
}

// say sends a command, and checks the next reply.
func say(f testnode.NotifiedFixture, text string, patterns ...string) {
	f.T.Helper()
	sayAt(f, f.Node.Clock(), text, patterns...)
}

func sayAt(f testnode.NotifiedFixture, at time.Time, text string, patterns ...string) {
	f.T.Helper()
	before := len(replies(f))
	f.Receivers.Say(listedUser, text, at)
	testnode.Eventually(f.T, "the chat has a reply to "+text, func() error {
		if len(replies(f)) == before {
			return errors.New(f.Node.Output.String())
		}
		return nil
	})
	f.Match(text, replies(f)[before], patterns)
}

// replies returns the chat's messages without those about changes, which the node sends in the background.
func replies(f testnode.NotifiedFixture) (texts []string) {
	for _, message := range f.Receivers.Messages("telegram", "") {
		if !strings.HasPrefix(message.Text, "Warder: a change") {
			texts = append(texts, message.Text)
		}
	}
	return texts
}

// raise raises an alert about a new decoy, and returns its name.
func raise(f testnode.NotifiedFixture, namespace, response string) (alert string) {
	f.T.Helper()
	f.PutSecret(namespace + "/bait")
	f.Warder("alert decoy " + namespace + "/bait")
	f.Warder("alert respond decoy " + response + " -n " + namespace)
	f.Warder("credential show " + namespace + "/bait --reveal")
	testnode.Eventually(f.T, "the decoy raises an alert", func() error {
		list := f.Warder("alert list -n " + namespace)
		if alert = regexp.MustCompile(namespace + `/[0-9a-f]{12}`).FindString(list); alert == "" {
			return errors.New(list)
		}
		return nil
	})
	return alert
}

//suite:slow
func TestAChatCanOnlyLowerRisk(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newChatFixture(t, "trading")
		f.Receivers.Say(listedUser+1, "/halt", f.Node.Clock())
		sayAt(f, f.Node.Clock().Add(-time.Hour), "/halt", "five minutes old")
		say(f, "/halt other/key", "only in the namespace trading")
		f.PutSecret("other/typo")
		say(f, "/halt typo", "has failed", "!other/")
		f.Warder("halt --credential other/* --reason elsewhere")
		say(f, "/status", "Bots: 0", "Halts: 0", "Open alerts: 0")

		say(f, "/halt@warder_bot", `Halted: trading \(reduce-only\): by Telegram user 7`)
		say(f, "/resume", "no command of Warder")
		f.Warder("halt --credential trading/key --reason strict")
		say(f, "/halt key", "halted completely")
		say(f, "/status", "Halts: 2", `trading/key \(only cancellations pass\)`, "!elsewhere")

		alert := raise(f, "trading", "notify")
		say(f, "/status", "Open alerts: 1", alert)
		say(f, "/ack "+alert, "is acknowledged")
		alert = raise(f, "other", "notify")
		say(f, "/ack "+alert, "only in the namespace trading")
		say(f, "/status", "Open alerts: 0")

		f.Pipe(`forbid (principal, action == Action::"trading.halt", resource) when { principal.sign_in.method == "telegram" };`, "policy put system/no-chat -")
		say(f, "/halt", "no policy permits")
		f.Warder("audit search --format json", `(?s)telegram/OldCommand.*RiskService/HaltTrading.*telegram/UnknownCommand.*AlertService/AcknowledgeAlert`, `method=telegram`)
	})
}

func TestAChatIgnoresTheCommandsOfOtherBots(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newChatFixture(t, "trading")
		for _, name := range []string{"other_bot", "warder_bot2", "warder"} {
			f.Receivers.Say(listedUser, "/halt@"+name, f.Node.Clock())
		}
		say(f, "/help@WARDER_BOT", "/halt@Warder_bot refuses all entries")
		say(f, "/status", "Halts: 0")

		f.Receivers.Refuse("name", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
		say(f, "/halt@other_bot", "without the name")
		say(f, "/status", "Halts: 0")
		say(f, "/halt", `Only "warder resume --credential 'trading/\*'" ends that`)
	})
}

func TestAChatAndTheMetricsShowTheStatesOfBots(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newChatFixture(t, "trading")
		for _, namespace := range []string{"trading", "other"} {
			f.Warder("identity create workload:" + namespace + "/key --group warder-bots")
		}
		say(f, "/status", "Bots: 1", "trading/key: blocked by Warder. The bot is incomplete", "warder bot add", "!other/key")
		f.Warder("status", "other/key is blocked by Warder")
		f.Match("the metrics", f.Node.Metrics(t), []string{`warder_bots{state="blocked"} 2\n`, `warder_bots{state="trading"} 0\n`})
	})
}

func TestAChatEndsNoThrottleAndEndsWithItsOperator(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newChatFixture(t, "system")
		say(f, "/halt", "Halted: all trading")
		alert := raise(f, "system", "throttle")
		say(f, "/ack "+alert, "only the warder command")
		f.Warder("alert list", alert)
		f.Warder("audit search --format json", "telegram/AcknowledgeAlert")
		f.Warder("operator certificate rescue --socket $SOCKET --out $DIR/rescue")
		f.Warder("identity revoke operator:system/admin --yes --context $DIR/rescue/context.yaml")
		say(f, "/status", "was revoked", "!Halts: ")
	})
}

func TestAChatEndsWhenItsOperatorSignsInOnlyAtAProvider(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub := newChatFixture(t, "system"), stubissuer.New(t)
		f.Node.Config.Issuers.PrivateNetworks = []string{"127.0.0.0/8"}
		f.Restart(0)
		f.Pipe(stub.CA, "issuer add sso --preset oidc --client-id warder --provider-only --issuer-ca - --url "+stub.URL)
		f.Warder("identity create operator:system/spare --group admins --out $DIR/spare")
		say(f, "/status", "Halts: ")
		f.Warder("issuer link sso operator:system/admin admin@example.com")
		say(f, "/halt", "only at the identity provider", "!Halted")
	})
}

func TestAConflictWithAnotherProgramEndsThePolling(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewNotifiedFixture(t)
		f.Receivers.Refuse("updates", func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, `{"ok":false,"error_code":409,"description":"Conflict: terminated by other getUpdates request"}`, http.StatusConflict)
		})
		f.AddReceiver("system/phone", "telegram", "command_users=7")
		f.Warder("notify add system/phone --type telegram --commands")
		f.Await("telegram", "run warder notify add again with --commands")
		f.Warder("status", "freqtrade")
		f.Receivers.Refuse("updates", nil)
		f.Warder("notify add system/phone --type telegram --commands")
		say(f, "/help", "/halt")
	})
}

func TestReplacingAReceiverResetsNoSettingUnasked(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewNotifiedFixture(t)
		f.AddReceiver("system/phone", "telegram", "command_users=7")
		const add = "notify add system/desk --type telegram"
		f.Warder(add + " --credential phone --events halt --commands")
		f.Fails(add, "to keep what is stored, add --credential phone --events halt --commands;",
			"--credential desk --events alert,halt,loss-limit,approval,change --commands=false")
		f.Warder(add + " --credential phone --events alert,halt,loss-limit,approval,change --commands=false")
		f.Warder(add + " --credential phone")
	})
}

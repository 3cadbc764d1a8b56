package daemon_test

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"testing"
	"time"
)

const listedUser = 7

func newChatFixture(t *testing.T, namespace string) notifiedFixture {
	f := newNotifiedFixture(t)
	for _, name := range []string{"trading/key", "other/key"} {
		f.warder("credential put " + name + " --profile binance --field api_key=env:KEY --field secret=env:KEY")
	}
	f.addReceiver(namespace+"/phone", "telegram", fmt.Sprint("command_users=", listedUser))
	f.warder("notify list", "!command")
	f.warder("notify add "+namespace+"/phone --type telegram --events approval --commands", "with your rights")
	f.warder("notify list", "approval,command")
	return f
}

// say sends a command, and checks the next reply.
func (f notifiedFixture) say(text string, patterns ...string) {
	f.t.Helper()
	f.sayAt(f.node.clock(), text, patterns...)
}

func (f notifiedFixture) sayAt(at time.Time, text string, patterns ...string) {
	f.t.Helper()
	before := len(f.receivers.Messages("telegram", ""))
	f.receivers.Say(listedUser, text, at)
	eventually(f.t, "the chat has a reply to "+text, func() error {
		if len(f.receivers.Messages("telegram", "")) == before {
			return errors.New(f.node.output.String())
		}
		return nil
	})
	f.match(text, f.receivers.Messages("telegram", "")[before].Text, patterns)
}

// raise raises an alert about a new decoy, and returns its name.
func (f notifiedFixture) raise(namespace, response string) (alert string) {
	f.t.Helper()
	f.putSecret(namespace + "/bait")
	f.warder("alert decoy " + namespace + "/bait")
	f.warder("alert respond decoy " + response + " -n " + namespace)
	f.warder("credential show " + namespace + "/bait --reveal")
	eventually(f.t, "the decoy raises an alert", func() error {
		list := f.warder("alert list -n " + namespace)
		if alert = regexp.MustCompile(namespace + `/[0-9a-f]{12}`).FindString(list); alert == "" {
			return errors.New(list)
		}
		return nil
	})
	return alert
}

func TestAChatCanOnlyLowerRisk(t *testing.T) {
	f := newChatFixture(t, "trading")
	f.receivers.Say(listedUser+1, "/halt", f.node.clock())
	f.sayAt(f.node.clock().Add(-time.Hour), "/halt", "five minutes old")
	f.say("/halt other/key", "only in the namespace trading")
	f.putSecret("other/typo")
	f.say("/halt typo", "has failed", "!other/")
	f.warder("halt --credential other/* --reason elsewhere")
	f.say("/status", "Bots: 0", "Halts: 0", "Open alerts: 0")

	f.say("/halt@warder_bot", `Halted: trading \(reduce-only\): by Telegram user 7`)
	f.say("/resume", "no command of Warder")
	f.warder("halt --credential trading/key --reason strict")
	f.say("/halt key", "halted completely")
	f.say("/status", "Halts: 2", `trading/key \(only cancellations pass\)`, "!elsewhere")

	alert := f.raise("trading", "notify")
	f.say("/status", "Open alerts: 1", alert)
	f.say("/ack "+alert, "is acknowledged")
	alert = f.raise("other", "notify")
	f.say("/ack "+alert, "only in the namespace trading")
	f.say("/status", "Open alerts: 0")

	f.pipe(`forbid (principal, action == Action::"trading.halt", resource) when { principal.sign_in.method == "telegram" };`, "policy put system/no-chat -")
	f.say("/halt", "no policy permits")
	f.warder("audit search --format json", `(?s)telegram/OldCommand.*RiskService/HaltTrading.*telegram/UnknownCommand.*AlertService/AcknowledgeAlert`, `method=telegram`)
}

func TestAChatIgnoresTheCommandsOfOtherBots(t *testing.T) {
	f := newChatFixture(t, "trading")
	for _, name := range []string{"other_bot", "warder_bot2", "warder"} {
		f.receivers.Say(listedUser, "/halt@"+name, f.node.clock())
	}
	f.say("/help@WARDER_BOT", "/halt@Warder_bot refuses all entries")
	f.say("/status", "Halts: 0")

	f.receivers.Refuse("name", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	f.say("/halt@other_bot", "without the name")
	f.say("/status", "Halts: 0")
	f.say("/halt", `Only "warder resume --credential 'trading/\*'" ends that`)
}

func TestAChatAndTheMetricsShowTheStatesOfBots(t *testing.T) {
	f := newChatFixture(t, "trading")
	for _, namespace := range []string{"trading", "other"} {
		f.warder("identity create workload:" + namespace + "/key --group warder-bots")
	}
	f.say("/status", "Bots: 1", "trading/key: blocked by Warder. The bot is incomplete", "warder bot add", "!other/key")
	f.warder("status", "other/key is blocked by Warder")
	f.match("the metrics", f.node.metrics(t), []string{`warder_bots{state="blocked"} 2\n`, `warder_bots{state="trading"} 0\n`})
}

func TestAChatEndsNoThrottleAndEndsWithItsOperator(t *testing.T) {
	f := newChatFixture(t, "system")
	f.say("/halt", "Halted: all trading")
	alert := f.raise("system", "throttle")
	f.say("/ack "+alert, "only the warder command")
	f.warder("alert list", alert)
	f.warder("audit search --format json", "telegram/AcknowledgeAlert")
	f.warder("operator certificate rescue --socket $SOCKET --out $DIR/rescue")
	f.warder("identity revoke operator:system/admin --yes --context $DIR/rescue/context.yaml")
	f.say("/status", "was revoked", "!Halts: ")
}

func TestAConflictWithAnotherProgramEndsThePolling(t *testing.T) {
	if testing.Short() {
		t.Skip("the node waits five seconds for the second conflict")
	}
	f := newNotifiedFixture(t)
	f.receivers.Refuse("updates", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"ok":false,"error_code":409,"description":"Conflict: terminated by other getUpdates request"}`, http.StatusConflict)
	})
	f.addReceiver("system/phone", "telegram", "command_users=7")
	f.warder("notify add system/phone --type telegram --commands")
	f.await("telegram", "run warder notify add again with --commands")
	f.warder("status", "freqtrade")
	f.receivers.Refuse("updates", nil)
	f.warder("notify add system/phone --type telegram --commands")
	f.say("/help", "/halt")
}

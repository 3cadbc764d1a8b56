//go:build e2e

package console_test

import (
	"regexp"
	"strings"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// TestConsoleShowsWhatColleaguesHaveDone has the cases in which an operator could miss another one's decision.
func TestConsoleShowsWhatColleaguesHaveDone(t *testing.T) {
	f := newFixtureWithNodes(t, 1)
	f.run("identity create operator:system/bob --group admins")
	bob := f.issue("operator:system/bob")
	f.inBrowser("an acknowledged alert", func(s scene) { s.acknowledgeAfter(bob) })
	f.inBrowser("a rejected request", func(s scene) { s.repeatRejectedRequest(bob) })
}

func (s scene) acknowledgeAfter(colleague string) {
	s.raiseAlert("trading/bait")
	s.browser("seeRow", "alerts", "trading/bait", "Treat the identity as stolen")
	s.browser("portray", "alerts-open")
	s.browser("pressHere", "Acknowledge decoy operator:system/admin")
	s.browser("fill", "Note", "my note")

	alerts := client.Service(s.Client, warderv1connect.NewAlertServiceClient)
	listed, err := alerts.ListAlerts(s.t.Context(), &warderv1.ListAlertsRequest{Namespace: "trading", AllNamespaces: true})
	check(s.t, err)
	alert := listed.GetAlerts()[0]
	s.run("alert ack "+alert.GetNamespace()+"/"+alert.GetId(), "--note", "a drill", "--context", colleague)
	s.browser("press", "Acknowledge")
	s.browser("seeInDialog", `operator:system/bob has already acknowledged the alert, with the note "a drill". Your note is not stored.`)
	s.browser("portrayDialog", "already-acknowledged")
}

func (s scene) repeatRejectedRequest(requester string) {
	const reason = "not on a Friday"
	s.putSecret("shop/guarded")
	s.run("policy put system/review", writeFile(s.t, `@approvals("1")
		forbid (principal == Operator::"system/bob", action == Action::"credential.rotate", resource);`))
	bob := scene{s.fixture, startBrowser(s.t)}
	bob.openAs(requester)
	bob.openEditor("shop/guarded")
	bob.browser("typeValue", "x", "second")
	bob.browser("press", "Save")
	bob.browser("seeInDialog", "others must approve this first")
	s.browser("seeRow", "approvals", "shop/guarded", "Change values")
	s.browser("reject", "shop/guarded", reason)

	bob.browser("press", "Save")
	bob.browser("seeInDialog", "operator:system/admin rejected the same request", reason)
	bob.browser("portrayDialog", "rejected-before")
	s.browser("seeRow", "approvals", "pending", "rejected before")
	s.browser("portray", "approvals-repeated")
	s.browser("pressHere", "Review Change values credential:shop/guarded")
	s.browser("seeInDialog", "operator:system/admin rejected the same request", reason)

	s.t.Log("The command line shows it to both as well.")
	annotate := func() string {
		output, _ := s.TryRun("secret", "annotate", "shop/guarded", "--owner", "bob", "--context", requester)
		return output
	}
	hash := regexp.MustCompile(`[0-9a-f]{32}`)
	s.run("approval reject "+hash.FindString(annotate()), "--reason", "ask Ann")
	repeated := annotate()
	if !strings.Contains(repeated, "operator:system/admin has rejected the same request before: ask Ann") {
		s.t.Errorf("the requester gets: %s", repeated)
	}
	s.expect("approval show "+hash.FindString(repeated), "REJECTED BEFORE by operator:system/admin: ask Ann")
}

//go:build e2e

package console_test

import (
	"testing"

	"warder/api/client"
)

func TestConsoleInTheFirstHour(t *testing.T) {
	s := scene{newFixture(t), startBrowser(t)}
	for _, namespace := range []string{"plant", "press"} { // they have no credentials
		s.run("key create " + namespace + "/boot --purpose encryption")
		s.run("identity create device:" + namespace + "/meter")
	}
	s.startRotation("queue/waits", "echo", `{"accepted": true}`)
	s.openAs(s.ContextFile())
	s.browser("seePanel", "Rotations", "queue/waits", "waits for the end of the overlap")
	s.browser("portray", "first-overview")
	s.browser("follow", "queue/waits")
	if command := s.browser("copyCommand", "Print a value"); command != "warder secret get queue/waits password" {
		t.Errorf("the clipboard has %q", command)
	}
	if command := s.browser("copyCommand", "Change password"); command != "warder rotation start queue/waits" {
		t.Errorf("for a field that a source sets, the clipboard has %q", command)
	}
	s.browser("miss", "warder secret update")
	s.browser("portray", "first-secret")
	s.browser("pressHere", "Edit values")
	s.browser("seeInDialog", "Only a rotation changes password")
	s.browser("press", "Cancel")

	for page, name := range map[string]string{"keys": "boot", "devices": "meter"} {
		s.browser("see", page, "The namespace trading has no "+page, "Look in plant, press")
		s.browser("portray", "first-no-"+page)
		s.browser("pressHere", "Show all namespaces")
		s.browser("seeHere", "plant/"+name)
		s.browser("seeHere", "press/"+name)
		s.browser("portray", "first-all-"+page)
	}

	s.run("secret put accounting/monthly-statements --generate password")
	job := s.DialAs(t, s.CreateWorkload(t, "accounting", "statement-printer"), s.Nodes[0])
	s.run("secret allow accounting/monthly-statements workload:accounting/statement-printer")
	_, err := job.ReadCredential(client.Linearizable(t.Context()), "accounting/monthly-statements")
	check(t, err)
	if _, err := job.ReadCredential(t.Context(), "queue/waits"); err == nil { // its reason is long, and takes room from the names
		t.Error("the workload has read a secret of another namespace")
	}
	s.browser("see", "audit", "workload:accounting/statement-printer")
	s.browser("portray", "first-audit")
	s.browser("seeUnbroken", "workload:accounting/statement-printer", "credential:accounting/monthly-statements")
}

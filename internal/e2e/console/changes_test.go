//go:build e2e

package console_test

import (
	"strings"
	"testing"
)

// TestConsoleWhileThingsChange has an operator at the command line, and failing nodes, beside the one in the browser.
func TestConsoleWhileThingsChange(t *testing.T) {
	s := scene{newFixture(t), startBrowser(t)}
	grid := s.addBot("grid", 0, "--budget 1000 --exchange binance --field api_key=env:API_KEY --field secret=env:SECRET")
	s.addBot("trend", 1, "--budget 300 --credential grid")
	s.run("secret put shop/db --field password=env:SECRET --owner Équipe")
	s.openAs(s.ContextFile())
	s.resumeReplacedHalt()
	s.rotateRotatedKey()
	s.saveChangedLimit()
	s.searchTheAuditLog(grid)
	s.keepThePlace()
	s.readLongRequest()
	s.loseNodes()
}

func (s scene) resumeReplacedHalt() {
	for _, place := range [][2]string{{"overview", "Resume workload:trading/grid"}, {"bots", "Resume trading/grid"}} {
		s.browser("see", "bots")
		s.browser("pressHere", "Halt trading/grid")
		s.browser("choose", "What bots may still do", "reduce")
		s.browser("press", "Halt now")
		s.browser("seeDone", "Entries are halted for workload:trading/grid")
		s.browser("see", place[0])
		s.browser("pressHere", place[1])
		s.browser("seeInDialog", "reduce-only")
		s.run("halt --identity workload:trading/grid --reason stolen")
		s.browser("press", "Resume")
		s.browser("seeInDialog", "Nothing was done", "a full halt by operator:system/admin", `"stolen"`)
		s.browser("portrayDialog", "replaced-halt")
		s.browser("press", "Cancel")
		s.expect("halt list", "stolen")
		s.browser("resume", "workload:trading/grid")
	}

	s.t.Log("A halt that arrives between the console's check and its request is stored again.")
	s.run("halt --reduce-only --reason first")
	s.browser("seeIn", "Halts", "first")
	s.browser("freezeCall", "ListHalts")
	s.browser("pressHere", "Resume all trading")
	s.run("halt --reason second")
	s.browser("press", "Resume")
	s.browser("seeInDialog", "has halted again at once")
	s.browser("press", "Cancel")
	s.browser("mendCalls")
	s.expect("halt list", "second")
	s.run("resume")
}

func (s scene) rotateRotatedKey() {
	s.run("key create trading/cards --purpose encryption")
	s.browser("see", "keys", "cards")
	s.browser("pressHere", "Rotate cards")
	s.browser("seeInDialog", "old versions still decrypt", "Until a backup has the new version")
	s.browser("miss", "signatures")
	s.run("key rotate trading/cards")
	s.browser("press", "Rotate key")
	s.browser("seeInDialog", "Nothing was done", "version 2 is active")
	s.browser("press", "Cancel")
}

func (s scene) saveChangedLimit() {
	s.browser("chooseBot", "trading/grid")
	s.browser("pressHere", "Change the limit for all bots of trading/grid")
	s.browser("fill", "Leverage", "0.5")
	s.browser("press", "Save limit")
	s.browser("seeInDialog", `"Leverage" must be at least 1`)
	s.browser("fill", "Leverage", "")
	s.browser("fill", "Entries in a day", "4321")
	s.run("limit set trading/grid --max-order-value 876 --yes")
	s.browser("press", "Save limit")
	s.browser("seeInDialog", "Nothing was saved", "One order from 1,100 USDT to 876 USDT")
	s.browser("portrayDialog", "changed-limit")
	s.browser("press", "Save limit")
	s.browser("seeDone", "Saved the limit")
	s.expect("limit show trading/grid", "876")
	s.expect("limit show trading/grid", "4321")
}

func (s scene) searchTheAuditLog(grid *bot) {
	s.browser("searchToday", "secret:shop/db", "credential.write")
	s.browser("searchAuditBy", "Resource", "secrte:shop/db", "has no known type")
	s.browser("searchAuditBy", "Until", "2026-02-30", `Until "2026-02-30" is neither`)
	s.browser("searchAuditBy", "Until", "2020-01-01", "not after the time in Since")

	reason := "Marché à 5% " + strings.Repeat("très long ", 12) + "fin"
	s.run("halt --reason", reason)
	grid.expect("0.0002", "halted")
	s.browser("see", "bots", "Marché à 5%", "très long fin")
	s.browser("searchAuditBy", "Action", "trading.halt", "trading.halt")
	if details := s.browser("openDetails", "trading.halt"); !strings.Contains(details, "note_reason="+reason) {
		s.t.Errorf("the details lack the reason: %s", details)
	}
	s.browser("press", "OK")
	if csv := s.browser("exportAudit"); !strings.Contains(csv, reason) || strings.Contains(csv, "%C3") {
		s.t.Errorf("the export lacks the reason as it was typed: %s", csv)
	}

	if _, err := grid.client.ReadCredential(s.t.Context(), "trading/grid"); err == nil {
		s.t.Fatal("the bot has read its key")
	}
	s.browser("searchAuditBy", "Identity", "workload:trading/grid", "permission denied")
	if details := s.browser("openDetails", "permission denied"); strings.Contains(details, "warder policy") {
		s.t.Errorf("the dialog sends the operator to the command line: %s", details)
	}
	s.browser("seeInDialog", "Under the present policies", "It is still denied", "would permit it if")
	s.browser("portrayDialog", "explained-denial")
	s.browser("press", "OK")
}

func (s scene) keepThePlace() {
	expect := func(label, want string) {
		s.t.Helper()
		if got := s.browser("leaveAndReturn", label); got != want {
			s.t.Errorf("%s has %q, want %q", label, got, want)
		}
	}
	expect("Identity", "workload:trading/grid")
	s.browser("searchSecrets", "", "equipe", "Équipe")
	s.browser("miss", "binance")
	s.browser("seeHere", "shop/db")
	expect("Search secrets", "equipe")
	s.browser("searchSecrets", "deleted", "", "No secrets match")
	expect("Show", "deleted")
	s.browser("chooseBot", "trading/trend")
	expect("Search bots", "")
	s.browser("seeChosenBot", "trading/trend")

	s.browser("openSecret", "shop/missing")
	s.browser("seeIn", "About", "Not found")
	s.browser("miss", "Who may read it")
}

func (s scene) readLongRequest() {
	s.run("identity create operator:system/bob --group admins")
	s.run("identity create operator:system/alice --group admins")
	bob := s.issue("operator:system/bob")
	s.run("policy put system/review", writeFile(s.t, `@approvals("1")
		forbid (principal == Operator::"system/bob", action == Action::"policy.write", resource);`))
	text := strings.Repeat("// Accès\n", 40) +
		`permit (principal == Workload::"trading/grid", action == Action::"credential.read", resource);`
	if output, err := s.TryRun("policy", "put", "trading/long", writeFile(s.t, text), "--context", bob, "--linearizable"); err == nil {
		s.t.Fatalf("the request needs no approval: %s", output)
	}
	start := s.browser("openRequest", "trading/long")
	const title = "Store a policy: policy:trading/long"
	if !strings.HasPrefix(start, title) || !strings.Contains(start, "Widens access") {
		s.t.Errorf("the dialog begins with: %s", start)
	}
	s.browser("portrayDialog", "long-request")
	s.browser("seeInDialog", "// Accès")
	s.browser("press", "Cancel")
}

func (s scene) loseNodes() {
	s.browser("see", "secrets", "shop/db")
	s.Nodes[2].Kill()
	s.browser("seeOnTop", "Node n3 does not answer")
	s.browser("miss", "Live")
	s.browser("see", "bots", "trading/grid")
	s.Nodes[1].Kill()
	s.browser("seeOnTop", "Nodes n2 and n3 do not answer")
	s.browser("seeOnTop", "Stale since")
	s.browser("portray", "two-nodes-lost")
	s.browser("miss", "dial tcp")
	s.browser("pressOnTop", "Halt trading")
	s.browser("press", "Halt now")
	s.browser("seeInDialog", "Trading was not halted", "warder halt --socket")
	s.browser("portrayDialog", "not-halted")
}

//go:build e2e

package console_test

import "testing"

//suite:short-full
func TestConsoleReviewsAndReplays(t *testing.T) {
	s := scene{newFixture(t), startBrowser(t)}
	for _, name := range []string{"db", "old-mail"} {
		s.run("credential put trading/" + name + " --profile static --field password=env:SECRET")
	}
	for _, name := range []string{"web", "report"} {
		s.run("identity create workload:trading/" + name + " --group apps")
	}
	s.run("identity create operator:system/alice --group admins")
	const tokens = `@id("tokens") permit (principal in Group::"trading/apps", action == Action::"token.issue", resource);` + "\n"
	s.run("policy put trading/apps", writeFile(t, tokens+`
		@id("db") permit (principal in Group::"trading/apps", action == Action::"credential.reveal", resource == Credential::"trading/db");
		@id("mail") permit (principal in Group::"trading/apps", action == Action::"credential.reveal", resource == Credential::"trading/old-mail");
		@id("halt") permit (principal in Group::"trading/on-call", action == Action::"trading.halt", resource);`))
	web := s.issue("workload:trading/web")
	for range 3 {
		s.run("credential show trading/db --reveal --context", web)
	}
	_, address := startConsole(t, s.issue("operator:system/alice"), "true")
	s.run("policy put system/review", writeFile(t, `@approvals("1") forbid (principal, action == Action::"policy.write", resource);`))
	if output, err := s.TryRun("policy", "put", "trading/apps", writeFile(t, tokens), "--linearizable"); err == nil {
		t.Fatalf("the policy needs no approval: %s", output)
	}
	s.browser("open", address)
	s.browser("reviewAccess", "trading/old-mail", "trading/apps/halt", "credential:trading/db", "workload:trading/web")
	s.browser("seeReplay", "policy:trading/apps", "Would have refused 3 requests for credential.reveal on credential:trading/db by workload:trading/web")
}

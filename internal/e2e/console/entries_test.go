//go:build e2e

package console_test

import (
	"errors"
	"strings"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// TestConsoleApprovesAnEntry approves a bot's entry under the policy that demands a second factor for each change.
//
//suite:short-full
func TestConsoleApprovesAnEntry(t *testing.T) {
	s := scene{newFixture(t), startBrowser(t)}
	const flags = "--budget 5000 --mcp --approve-above 200 --exchange binance --field api_key=env:API_KEY --field secret=env:SECRET"
	model := s.addBot("grid", 0, flags)
	elsewhere := &bot{t, s.DialAs(t, model.certificate, s.Nodes[1]), model.lease, model.certificate}
	s.run("identity create operator:system/alice --group admins")
	alice := s.issue("operator:system/alice")
	s.addSecurityKey("operator:system/alice")
	password, code := s.addApp("operator:system/alice")
	s.storeWithFactor(`@second_factor("each") forbid (principal, action, resource) when { context.loosens || context.reveals };`)
	_, address := startConsole(t, alice, "true")
	s.browser("open", address)

	model.expect("0.012", "a person must approve")
	s.browser("approveEntry", "buy BTCUSDT for 600 USDT", "buy BTC/USDT (spot) for 600 USDT", password, code())
	if answer := elsewhere.buy("BTCUSDT", "0.012"); !strings.Contains(answer, accepted) {
		t.Fatalf("after the approval, another node answers: %s", answer)
	}
	if answer := model.buy("BTCUSDT", "0.006"); !strings.Contains(answer, "a person must approve") {
		t.Fatalf("the approval was used, and the first node answers: %s", answer)
	}
	s.browser("approveEntry", "buy BTCUSDT for 300 USDT", "for 300 USDT")
	model.expect("0.006", accepted)
}

// storeWithFactor stores a policy that demands a factor for each change. Its author must show one, so that it cannot lock them out.
func (s scene) storeWithFactor(text string) {
	ctx, request := client.Linearizable(s.t.Context()), &warderv1.PutPolicyRequest{Namespace: "system", Name: "confirm-changes", Text: text}
	password, code := s.addApp("operator:system/admin")
	_, err := s.Client.Policies.PutPolicy(ctx, request)
	refusal, isRefused := errors.AsType[*client.Error](err)
	if !isRefused {
		s.t.Fatalf("without a factor: %v", err)
	}
	proof := &warderv1.FactorProof{Password: password, Code: code()}
	_, err = s.Client.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Proof: proof, Changes: []string{refusal.Change}})
	check(s.t, err)
	_, err = s.Client.Policies.PutPolicy(ctx, request)
	check(s.t, err)
}

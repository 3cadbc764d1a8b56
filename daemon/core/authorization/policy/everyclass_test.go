package policy_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/internal/testkit/seedtest"
)

func allClasses() []string {
	return []string{"read", "trade", "cancel", "transfer", "withdraw", "keymgmt", "token"}
}

// If a signature can be used for any request, the caller must be permitted to have every request signed.
func TestPermitsEveryClass(t *testing.T) {
	scope := `(principal == Workload::"trading/bot", action == Action::"credential.sign", resource == Credential::"trading/main")`
	all := `permit ` + scope + `;`
	cases := []struct {
		name, text string
		want       bool
	}{
		{"unconditional", all, true},
		{"any action", `permit (principal == Workload::"trading/bot", action, resource);`, true},
		{"one class", `permit ` + scope + ` when { context.class == "read" };`, false},
		{"all but withdraw", `permit ` + scope + ` when { context.class != "withdraw" };`, false},
		{"each class named", `permit ` + scope + ` when { ["read", "trade", "cancel", "transfer", "withdraw", "keymgmt", "token"].contains(context.class) };`, true},
		{"two permits together", `permit ` + scope + ` when { context.class == "read" }; permit ` + scope + ` unless { context.class == "read" };`, true},
		{"small quantities", `permit ` + scope + ` when { context has qty && context.qty <= 100 };`, false},
		{"small where there is a quantity", `permit ` + scope + ` unless { context has qty && context.qty > 100 };`, false},
		{"only trades are limited", `permit ` + scope + ` when { context.class != "trade" || context has qty && context.qty <= 100 };`, false},
		{"one host", `permit ` + scope + ` when { context.host == "api.binance.com" };`, false},
		{"one method", `permit ` + scope + ` when { context.method == "GET" };`, false},
		{"another method", `permit ` + scope + ` unless { context.method == "POST" };`, false},
		{"one symbol", `permit ` + scope + ` when { if context has symbol then context.symbol == "BTCUSDT" else true };`, false},
		{"the broker", `permit ` + scope + ` when { context.broker == "binance" };`, true},
		{"another broker", `permit ` + scope + ` when { context.broker == "okx" };`, false},
		{"the resource's name", `permit ` + scope + ` when { resource.name == "main" };`, true},
		{"a forbid of a class", all + `forbid ` + scope + ` when { context.class == "withdraw" };`, false},
		{"a forbid of large orders", all + `forbid ` + scope + ` when { context has qty && context.qty > 100 };`, false},
		{"a forbid with a negation", all + `forbid ` + scope + ` unless { context has qty && context.qty <= 100 };`, false},
		{"a forbid of another broker", all + `forbid ` + scope + ` when { context.broker == "okx" && context has qty };`, true},
		{"a forbid for another", all + `forbid (principal == Workload::"trading/other", action, resource);`, true},
		{"a permit that overflows", all + `permit ` + scope + ` when { context has qty && context.qty * 1000000 > 5 };`, false},
		{"nothing", `permit (principal == Workload::"trading/other", action, resource);`, false},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			set := compile(t, doc(t, "trading/p", c.text))
			ask := sign(t, "trading/bot", "trading/main", nil)
			ask.Context = map[string]any{"broker": "binance"}
			for _, source := range []string{"evaluated", "cached"} {
				if got := set.PermitsEveryClass(ask, allClasses()); got != c.want {
					t.Errorf("the %s result is %v, want %v", source, got, c.want)
				}
			}
		})
	}
	reads := compile(t, doc(t, "trading/p", `permit `+scope+` when { context.class == "read" };`))
	ask := sign(t, "trading/bot", "trading/main", nil)
	if !reads.PermitsEveryClass(ask, []string{"read"}) || reads.PermitsEveryClass(ask, []string{"withdraw"}) {
		t.Error("a permit for the class read must permit read, and not withdraw")
	}
	if (&policy.Set{}).PermitsEveryClass(sign(t, "trading/bot", "trading/main", nil), allClasses()) {
		t.Error("a set without policies permits every class")
	}
}

func TestReadsHost(t *testing.T) {
	for condition, want := range map[string]bool{
		`context.class == "read"`: false, `context has qty && context.qty < 5`: false, `context.host == "a"`: true,
		`context.class == "read" || !(context.host like "test.*")`: true,
	} {
		set := compile(t, doc(t, "a/p", `permit (principal, action == Action::"credential.sign", resource) when { `+condition+` };`))
		if set.HasHostCondition() != want {
			t.Errorf("ReadsHost for the condition %s: got %v, want %v", condition, !want, want)
		}
	}
}

// If PermitsEveryClass returns true, Decide must allow such requests with any attributes. The test uses random policies and attributes.
func TestEveryClassMeansEveryRequest(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	atoms := []string{
		`context.class == "trade"`, `context.class != "withdraw"`, `context.host == "a"`, `context.method like "P*"`, `context.broker == "binance"`,
		`context has qty`, `(context has qty && context.qty > 5)`, `(context has symbol && context.symbol == "X")`, `principal.name == "bot"`, `true`,
		`(context has price && context.price + context.price > 0)`,
	}
	var term func(depth int) string
	term = func(depth int) string {
		if depth == 0 || rng.IntN(3) == 0 {
			return pick(rng, atoms...)
		}
		l, r := term(depth-1), term(depth-1)
		return pick(rng, "("+l+" && "+r+")", "("+l+" || "+r+")", "!("+l+")", "(if "+l+" then "+r+" else "+term(depth-1)+")")
	}
	every := 0
	for range seedtest.Size(300, 1500) {
		var text strings.Builder
		for range 1 + rng.IntN(3) {
			fmt.Fprintf(&text, "%s (principal, action, resource is Credential) %s { %s };\n", pick(rng, "permit", "permit", "forbid"), pick(rng, "when", "unless"), term(2))
		}
		set, err := policy.CompileAll(doc(t, "trading/p", strings.ReplaceAll(text.String(), "action,", `action == Action::"credential.sign",`)))
		if err != nil {
			continue // the validator refuses conditions that can never be true
		}
		ask := sign(t, "trading/bot", "trading/main", nil)
		ask.Context = map[string]any{"broker": "binance"}
		if !set.PermitsEveryClass(ask, allClasses()) {
			continue
		}
		every++
		for range 60 {
			context := map[string]any{"class": pick(rng, allClasses()...), "host": pick(rng, "a", "b"), "method": pick(rng, "GET", "POST")}
			for attribute, values := range map[string][]any{"qty": {int64(1), int64(9)}, "symbol": {"X", "Y"}, "price": {int64(1), int64(1) << 62}} {
				if rng.IntN(2) == 0 {
					context[attribute] = pick(rng, values...)
				}
			}
			if got := set.Decide(sign(t, "trading/bot", "trading/main", context)); !got.Allow {
				t.Fatalf("%s\nPermitsEveryClass returned true, but Decide denies %v: %+v", text.String(), context, got)
			}
		}
	}
	if every < seedtest.Size(10, 50) {
		t.Errorf("only %d of the random sets permit every class, so the test proves little", every)
	}
}

package policy_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/seedtest"
)

func name(t testing.TB, s string) identity.Name {
	t.Helper()
	n, err := identity.ParseName(s)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func doc(t testing.TB, path, text string) policy.Document {
	t.Helper()
	ns, id, _ := strings.Cut(path, "/")
	return policy.Document{Namespace: name(t, ns), ID: name(t, id), Text: text}
}

func compile(t testing.TB, docs ...policy.Document) *policy.Set {
	t.Helper()
	set, err := policy.CompileAll(docs...)
	if err != nil {
		t.Fatal(err)
	}
	return set
}

func principal(t testing.TB, kind identity.Kind, path string) identity.Principal {
	t.Helper()
	ns, id, _ := strings.Cut(path, "/")
	return identity.Principal{Kind: kind, Namespace: name(t, ns), Name: name(t, id)}
}

func resource(t testing.TB, kind policy.ResourceType, path string) policy.Resource {
	t.Helper()
	ns, id, named := strings.Cut(path, "/")
	r := policy.Resource{Type: kind, Namespace: name(t, ns)}
	if named {
		r.Name = name(t, id)
	}
	return r
}

func signContext(more map[string]any) map[string]any {
	m := map[string]any{"broker": "binance", "class": "trade", "host": "api.binance.com", "method": "POST"}
	maps.Copy(m, more)
	return m
}

func sign(t testing.TB, who, what string, more map[string]any) policy.Request {
	return policy.Request{
		Principal: principal(t, identity.Workload, who), Action: policy.CredentialSign,
		Resource: resource(t, policy.Credential, what), Context: signContext(more),
	}
}

func TestDecide(t *testing.T) {
	set := compile(t,
		doc(t, "trading/bots", `
@id("bots-trade")
permit (principal in Group::"trading/bots", action == Action::"credential.sign", resource in Namespace::"trading")
when { context.class == "trade" || context.class == "read" };
forbid (principal, action == Action::"credential.sign", resource)
when { context has qty && context.qty > 150000000 };
`),
		doc(t, "system/boot", policy.BootstrapText))
	bot := sign(t, "trading/bot", "trading/binance", map[string]any{"qty": int64(100000000)})
	bot.Groups = []identity.Name{name(t, "bots")}

	with := func(change func(*policy.Request)) policy.Request {
		r := bot
		r.Context = signContext(map[string]any{"qty": int64(100000000)})
		change(&r)
		return r
	}
	admin := policy.Request{Principal: principal(t, identity.Operator, "system/root"), Groups: []identity.Name{name(t, "admins")},
		Action: policy.ClusterRemove, Resource: resource(t, policy.Cluster, "system")}
	foreignAdmin := admin
	foreignAdmin.Principal = principal(t, identity.Operator, "trading/root")

	cases := []struct {
		name    string
		request policy.Request
		allow   bool
		decided []string
		errors  bool
	}{
		{"in the group", bot, true, []string{"trading/bots/bots-trade"}, false},
		{"not in the group", with(func(r *policy.Request) { r.Groups = nil }), false, nil, false},
		{"same group name of another namespace", with(func(r *policy.Request) { r.Principal = principal(t, identity.Workload, "other/bot") }), false, nil, false},
		{"another class", with(func(r *policy.Request) { r.Context["class"] = "withdraw" }), false, nil, false},
		{"over the limit", with(func(r *policy.Request) { r.Context["qty"] = int64(150000001) }), false, []string{"trading/bots#1"}, false},
		{"foreign resource", with(func(r *policy.Request) { r.Resource = resource(t, policy.Credential, "other/binance") }), false, nil, false},
		{"context incomplete", with(func(r *policy.Request) { delete(r.Context, "host") }), false, nil, true},
		{"context undeclared", with(func(r *policy.Request) { r.Context["ip"] = "::1" }), false, nil, true},
		{"context of a wrong type", with(func(r *policy.Request) { r.Context["qty"] = "1" }), false, nil, true},
		{"context of a wrong Go type", with(func(r *policy.Request) { r.Context["qty"] = 1 }), false, nil, true},
		{"unknown action", with(func(r *policy.Request) { r.Action = "credential.steal" }), false, nil, true},
		{"resource of a wrong type", with(func(r *policy.Request) { r.Resource = resource(t, policy.Key, "trading/binance") }), false, nil, true},
		{"resource without a name", with(func(r *policy.Request) { r.Resource = resource(t, policy.Credential, "trading") }), false, nil, true},
		{"principal without a name", with(func(r *policy.Request) { r.Principal.Name = identity.Name{} }), false, nil, true},
		{"kind of principal that can never be permitted", with(func(r *policy.Request) { r.Principal.Kind = identity.Node }), false, nil, true},
		{"admin", admin, true, []string{"system/boot/admins-may-do-everything"}, false},
		{"admin of another namespace", foreignAdmin, false, nil, false},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			d := set.Decide(c.request)
			if d.Allow != c.allow || !slices.Equal(d.Policies, c.decided) || (len(d.Errors) > 0) != c.errors {
				t.Errorf("got %+v", d)
			}
		})
	}
}

func TestSetWithoutPoliciesDeniesEveryRequest(t *testing.T) {
	request := sign(t, "trading/bot", "trading/binance", nil)
	broken := policy.DenyAll(errors.New("bad"))
	for _, set := range []*policy.Set{{}, broken, compile(t)} {
		if d := set.Decide(request); d.Allow {
			t.Errorf("allowed without policies: %+v", d)
		}
	}
	if broken.Err() == nil || len(broken.Decide(request).Errors) == 0 {
		t.Error("Err and Decide do not return the error that was given to DenyAll")
	}
}

// If a policy fails to evaluate, the request must be denied. Here an addition overflows, which the validation cannot exclude.
func TestEvaluationErrorDenies(t *testing.T) {
	set := compile(t, doc(t, "trading/p", `
permit (principal, action, resource);
forbid (principal, action == Action::"credential.sign", resource) when { context has qty && context.qty * 2 > 10 };`))
	small := set.Decide(sign(t, "trading/bot", "trading/binance", map[string]any{"qty": int64(1)}))
	if !small.Allow {
		t.Errorf("a small quantity is denied: %+v", small)
	}
	over := set.Decide(sign(t, "trading/bot", "trading/binance", map[string]any{"qty": int64(1) << 62}))
	if over.Allow || len(over.Errors) != 1 || !strings.HasPrefix(over.Errors[0], "policy trading/p#1: ") {
		t.Errorf("a quantity that overflows: got %+v, want it denied with one error", over)
	}
}

// A policy in namespace a that permits everything must not permit any action in namespace b. The same policy in system must.
func TestPoliciesPermitNothingInOtherNamespaces(t *testing.T) {
	const all = `permit (principal, action, resource);`
	set := compile(t, doc(t, "a/all", all))
	system := compile(t, doc(t, "system/all", all))
	asked := 0
	for spec := range policy.Actions() {
		for _, kind := range spec.Principals {
			for _, resourceType := range spec.Resources {
				path := "b/x"
				switch resourceType {
				case policy.Cluster, policy.Audit:
					path = "system"
				case policy.Namespace:
					path = "b"
				}
				r := policy.Request{Principal: principal(t, kind, "a/x"), Action: spec.Name, Resource: resource(t, resourceType, path), Context: rowContext(spec)}
				asked++
				if d := set.Decide(r); d.Allow || len(d.Errors) > 0 {
					t.Errorf("%s on %s is permitted by a policy of another namespace: %+v", spec.Name, r.Resource, d)
				}
				named := []policy.Action{
					policy.PolicyReview, policy.ApprovalBreakGlass, policy.ExchangeConfigure, policy.KeyDecrypt,
					policy.ACMEOrder, policy.PlanCheck, policy.GrantRead, policy.GrantWrite, policy.SSHSign, policy.CertificateIssue,
				}
				if kind == identity.Workload {
					named = append(named, policy.IdentityIssueCertificate)
				}
				mustBeNamed := slices.Contains(named, r.Action) || r.Action.NeedsWorkloadPermit(kind)
				if path != "system" && system.Decide(r).Allow {
					t.Errorf("%s on %s: an ordinary permit of system joins two namespaces", spec.Name, r.Resource)
				}
				r.Principal = principal(t, kind, "b/x")
				if d := system.Decide(r); d.Allow == mustBeNamed {
					t.Errorf("%s on %s under a policy of system: got %+v, want allow = %t", spec.Name, r.Resource, d, !mustBeNamed)
				}
			}
		}
	}
	if asked < 50 {
		t.Errorf("only %d requests were tested", asked)
	}
}

func rowContext(spec policy.ActionSpec) map[string]any {
	m := map[string]any{}
	for _, a := range spec.Context {
		switch a.Type {
		case policy.TypeString:
			m[a.Name] = "x"
		case policy.TypeLong:
			m[a.Name] = int64(1)
		case policy.TypeBool:
			m[a.Name] = true
		}
	}
	return m
}

func TestErrorsOfInvalidPolicies(t *testing.T) {
	cases := []struct{ name, text, at, message, hint string }{
		{"not Cedar", "permit (principal, action,\n resorce);", "2:2", `expected "resource", found "resorce"`, ""},
		{"missing comma", "permit (principal action, resource);", "1:18", `expected "," after "principal"`, "commas"},
		{"missing comma in a list", `permit (principal, action in [Action::"key.sign" Action::"key.read"], resource);`, "1:49", `expected "," after "key.sign"`, "commas"},
		{"missing semicolon", "permit (principal, action, resource)\npermit (principal, action, resource);", "1:37", `expected ";" after ")"`, "semicolon"},
		{"missing semicolon at the end", "permit (principal, action, resource)\n", "1:37", `expected ";" after ")"`, "semicolon"},
		{"= in the scope", `permit (principal = Workload::"a/b", action, resource);`, "1:19", `unexpected "="`, `"=="`},
		{"= in a condition", `permit (principal, action, resource) when { resource.name = "x" };`, "1:59", `unexpected "="`, `"=="`},
		{"single quotes", `permit (principal == Workload::'a/b', action, resource);`, "1:32", "single quotes", "double quotes"},
		{"missing closing brace", "permit (principal, action, resource) when { true;", "1:49", `expected "}" after "true"`, "brace"},
		{"unknown effect", "allow (principal, action, resource);", "1:1", `unknown effect "allow"`, "permit or forbid"},
		{"text after the statement", "permit (principal, action, resource); thanks", "1:39", `unexpected "thanks" outside a statement`, "permit or forbid"},
		{"unquoted id", "permit (principal == Workload::trading/bot, action, resource);", "1:32", "not in double quotes", `Workload::"trading/bot"`},
		{"missing ::", `permit (principal == Workload"a/b", action, resource);`, "1:30", `expected "::" after "Workload"`, `Workload::"trading/bot"`},
		{"missing type", `permit (principal == "a/b", action, resource);`, "1:22", "expected an entity type", `Workload::"trading/bot"`},
		{"stray character", "// ü\npermit (principal, action, resource) # all", "2:38", `unexpected character "#"`, "//"},
		{"open string", `permit (principal, action, resource) when { "abc };`, "1:45", "no closing double quote", ""},
		{"empty", "", "1:1", "must have 1 to 256 statements", ""},
		{"comment only", "// nothing", "1:1", "must have 1 to 256 statements", ""},
		{"unknown action", "permit (principal, action ==\n  Action::\"credential.sing\", resource);", "2:11", `no action "credential.sing"`, "credential.sign"},
		{"unknown action in a list", `permit (principal, action in [Action::"key.sign", Action::"key.sgin"], resource);`, "1:59", `"key.sgin"`, "key.sign"},
		{"unknown type", `permit (principal == User::"a/b", action, resource);`, "1:22", "no entity type User", ""},
		{"unknown type in a condition", `permit (principal, action, resource) when { resource is Secret };`, "1:57", "no entity type Secret", ""},
		{"lower-case type", `permit (principal is workload, action, resource);`, "1:22", "no entity type workload", "Workload"},
		{"unknown attribute", "permit (principal, action == Action::\"credential.sign\", resource)\nwhen { context.clas == \"trade\" };", "2:16", "clas", "class"},
		{"unknown attribute of the resource", `permit (principal, action == Action::"key.read", resource is Key) when { resource.owner == "x" };`, "1:83", "owner", ""},
		{"attribute that not all have", `permit (principal, action, resource) when { resource.name == "x" };`, "1:54", "name", "narrow the scope"},
		{"type mismatch", `permit (principal, action == Action::"credential.sign", resource) when { context has qty && context.qty < "5" };`, "1:67", "but saw String", ""},
		{"incomparable", `permit (principal, action == Action::"credential.sign", resource) when { context.class == 5 };`, "1:67", "", ""},
		{"unguarded optional", `permit (principal, action == Action::"credential.sign", resource) when { context.qty < 5 };`, "1:82", "optional attribute", "context has qty"},
		{"never applies", `permit (principal is Device, action == Action::"credential.sign", resource);`, "1:1", "applicable action", "table of actions"},
		{"id without a namespace", `permit (principal == Workload::"bot", action, resource);`, "1:32", "can never match", "namespace/name"},
		{"id in capitals", `permit (principal == Workload::"trading/Bot", action, resource);`, "1:32", "can never match", ""},
		{"foreign resource", `permit (principal, action, resource in Namespace::"other");`, "1:51", "never applies to", "system"},
		{"foreign principal", `permit (principal in Group::"system/admins", action, resource);`, "1:29", "never applies to", "system"},
		{"foreign credential", `permit (principal, action, resource == Credential::"other/x");`, "1:52", "never applies to", "system"},
		{"duplicate id", "@id(\"a\") permit (principal, action, resource);\n@id(\"a\") permit (principal, action, resource);", "2:2", "used twice", ""},
		{"bad id", `@id("A b") permit (principal, action, resource);`, "1:2", "@id", ""},
		{"nested", "permit (principal, action, resource) when { " + strings.Repeat("(", 100), "1:108", "nest", ""},
		{"too many terms", "permit (principal, action, resource) when { 1" + strings.Repeat("+1", 3000) + " == 1 };", "1:1", "terms", "split"},
		{"in a comment first", "// credential.sing\npermit (principal, action == /* x */ Action::\"key.reed\", resource);", "2:46", "key.reed", "key.read"},
		{"word in a comment", "permit (principal, // \"credential.sing\"\naction == Action::\"credential.sing\", resource);", "2:19", "credential.sing", ""},
		{"second statement", "permit (principal, action, resource);\npermit (principal is Robot, action, resource);", "2:22", "Robot", ""},
		{"long", "//" + strings.Repeat("x", policy.MaxTextBytes), "1:1", "bytes", "split"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			_, err := policy.CompileAll(doc(t, "trading/p", c.text))
			invalid, ok := errors.AsType[*policy.InvalidError](err)
			if !ok || !errors.Is(err, policy.ErrInvalid) || len(invalid.Problems) == 0 {
				t.Fatalf("got %v; want an error with at least one problem", err)
			}
			p := invalid.Problems[0]
			if at := fmt.Sprintf("%d:%d", p.Line, p.Column); at != c.at || !strings.Contains(p.Message, c.message) || !strings.Contains(p.Hint, c.hint) {
				t.Errorf("got %s, want %s: %s (%s)", p, c.at, c.message, c.hint)
			}
		})
	}
}

// A forbid policy of a namespace must apply only to the namespace's own principals. The same policy in system applies to everybody.
func TestNamespacePoliciesApplyToOwnPrincipals(t *testing.T) {
	const nothing = `forbid (principal, action, resource);`
	permits := doc(t, "system/all", `permit (principal, action, resource);`)
	read := func(who string) policy.Request {
		return policy.Request{Principal: principal(t, identity.Operator, who), Action: policy.PolicyWrite, Resource: resource(t, policy.Policy, "trading/nothing")}
	}
	for _, c := range []struct {
		stored, who string
		allow       bool
	}{
		{"trading/nothing", "trading/eve", false},
		{"trading/nothing", "system/admin", true},
		{"trading/nothing", "other/operator", false}, // no ordinary permit joins two namespaces
		{"other/nothing", "trading/eve", true},
		{"system/nothing", "trading/eve", false},
		{"system/nothing", "system/admin", false},
	} {
		if d := compile(t, permits, doc(t, c.stored, nothing)).Decide(read(c.who)); d.Allow != c.allow || len(d.Errors) > 0 {
			t.Errorf("a policy %s that forbids everything, and a request of %s: got %+v; want it allowed: %v", c.stored, c.who, d, c.allow)
		}
	}
}

// Every action in the table must be complete, and it must be possible to write a policy that permits it.
func TestEveryActionCanBePermitted(t *testing.T) {
	seen := map[policy.Action]bool{}
	for spec := range policy.Actions() {
		if seen[spec.Name] || spec.Doc == "" || len(spec.Principals) == 0 || len(spec.Resources) == 0 {
			t.Errorf("action %s is incomplete or in the table twice", spec.Name)
		}
		seen[spec.Name] = true
		text := fmt.Sprintf(`permit (principal, action == Action::%q, resource);`, spec.Name)
		if _, err := policy.CompileAll(doc(t, "a/p", text)); err != nil {
			t.Error(err)
		}
	}
}

// allows reports whether the set allows a request. It also checks that neither the index nor the cache changes the decision.
func allows(t *testing.T, set *policy.Set, r policy.Request) bool {
	t.Helper()
	got, want := set.Decide(r), set.DecideWithoutIndex(r)
	if got.Allow != want.Allow || !slices.Equal(got.Policies, want.Policies) || !slices.Equal(got.Errors, want.Errors) {
		t.Fatalf("%+v: got %+v, want %+v", r, got, want)
	}
	return got.Allow
}

// The index must not change decisions. The test uses random policies and requests.
func TestIndexDoesNotChangeDecisions(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	allowed, asked := 0, 0
	for range seedtest.Size(8, 25) {
		set := compile(t, randomDocs(t, rng)...)
		for range 200 {
			asked++
			if allows(t, set, randomRequest(t, rng)) {
				allowed++
			}
		}
	}
	if allowed < asked/20 || allowed > asked*19/20 {
		t.Errorf("%d of %d requests were allowed, so the test proves little", allowed, asked)
	}
}

// Adding a forbid policy must never permit more.
func TestForbidNeverPermitsMore(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	denied := 0
	for range seedtest.Size(5, 15) {
		docs := randomDocs(t, rng)
		before := compile(t, docs...)
		after := compile(t, append(docs, doc(t, pick(rng, "a", "b", "system")+"/more", pick(rng,
			`forbid (principal, action, resource);`,
			`forbid (principal, action == Action::"credential.sign", resource) when { principal in Group::"a/g" && context has qty && context.qty * 2 > 10 };`,
			`forbid (principal is Workload, action, resource is Credential) unless { resource.name == "c" };`)))...)
		for range 200 {
			r := randomRequest(t, rng)
			if before.Decide(r).Allow {
				continue
			}
			denied++
			if d := after.Decide(r); d.Allow {
				t.Fatalf("the additional forbid policy permits %+v: %+v", r, d)
			}
		}
	}
	if denied < 500 {
		t.Errorf("only %d requests were denied, so the test proves little", denied)
	}
}

func pick[T any](rng *rand.Rand, of ...T) T { return of[rng.IntN(len(of))] }

func randomDocs(t *testing.T, rng *rand.Rand) []policy.Document {
	var docs []policy.Document
	for i := range 20 {
		ns := pick(rng, "a", "b", "system")
		about := ns
		if ns == "system" {
			about = pick(rng, "a", "b")
		}
		var text strings.Builder
		for range 1 + rng.IntN(4) {
			scope := strings.ReplaceAll(pick(rng, "principal", "principal is Workload", `principal == Workload::"NS/x"`, `principal == Workload::"NS/y"`,
				`principal in Workload::"NS/y"`, `principal in Group::"NS/g"`, `principal in Group::"NS/h"`, `principal is Workload in Group::"NS/h"`,
				`principal in Namespace::"NS"`, `principal == Operator::"NS/x"`, `principal is Operator in Namespace::"NS"`), "NS", about)
			when := pick(rng, "", ` when { context has qty && context.qty + 1 > 5 }`, ` when { resource.name == "c" }`, ` unless { context.class == "trade" }`)
			fmt.Fprintf(&text, "%s (%s, action == Action::\"credential.sign\", resource)%s;\n", pick(rng, "permit", "permit", "permit", "forbid"), scope, when)
		}
		docs = append(docs, doc(t, fmt.Sprintf("%s/p%d", ns, i), text.String()))
	}
	return docs
}

func randomRequest(t *testing.T, rng *rand.Rand) policy.Request {
	r := sign(t, pick(rng, "a", "b", "c")+"/"+pick(rng, "x", "y", "z"), pick(rng, "a", "b", "c")+"/"+pick(rng, "c", "d"), nil)
	r.Principal.Kind = pick(rng, identity.Workload, identity.Workload, identity.Operator)
	r.Context["class"] = pick(rng, "trade", "read")
	if rng.IntN(2) == 0 {
		r.Context["qty"] = pick(rng, int64(1), 10, 1<<63-1)
	}
	for range rng.IntN(3) {
		r.Groups = append(r.Groups, name(t, pick(rng, "g", "h", "i")))
	}
	return r
}

func FuzzCompile(f *testing.F) {
	f.Add(policy.BootstrapText)
	f.Add(`permit (principal, action, resource) when { context.x };`)
	f.Add(`@id("`)
	f.Fuzz(func(t *testing.T, text string) {
		set, err := policy.CompileAll(doc(t, "a/p", text))
		if (set == nil) == (err == nil) {
			t.Fatal("want a set or an error, not both")
		}
		if err == nil {
			set.Decide(sign(t, "a/bot", "a/c", map[string]any{"qty": int64(1)}))
		}
	})
}

func BenchmarkDecide(b *testing.B) {
	for _, n := range []int{10, 100, 1_000, 10_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			docs := []policy.Document{doc(b, "system/boot", policy.BootstrapText)}
			for i := range n {
				docs = append(docs, doc(b, fmt.Sprintf("trading/p%d", i), fmt.Sprintf(
					`permit (principal == Workload::"trading/bot%d", action == Action::"credential.sign", resource == Credential::"trading/c%d") when { context.class == "trade" };`, i, i)))
			}
			set := compile(b, docs...)
			r := sign(b, "trading/bot5", "trading/c5", map[string]any{"qty": int64(1)}) // decisions on orders are not cached
			r.Groups = []identity.Name{name(b, "bots")}
			if !set.Decide(r).Allow {
				b.Fatal("denied")
			}
			b.ReportAllocs()
			for b.Loop() {
				set.Decide(r)
			}
		})
	}
}

// TestDamagedPolicies removes and replaces each character of a policy. No message may contain the terms of Cedar's parser.
func TestDamagedPolicies(t *testing.T) {
	const text = "// ü\n@id(\"a\") permit (principal == Workload::\"trading/bot\", action in [Action::\"key.sign\", Action::\"key.read\"], resource is Key)\n" +
		"when { resource.name == \"é\" && [1, 2].contains(1) } unless { {a: 1}.a == -2 };\n"
	for i := range len(text) {
		for _, by := range []string{"", "'", "=", "#", ";", "\"", ")", " "} {
			damaged := text[:i] + by + text[i+1:]
			_, err := policy.CompileAll(doc(t, "trading/p", damaged))
			invalid, ok := errors.AsType[*policy.InvalidError](err)
			if !ok {
				continue
			}
			for _, p := range invalid.Problems {
				if p.Line < 1 || p.Line > 4 || p.Column < 1 || strings.Contains(p.Message, " want ") || strings.Contains(p.Message, "ident") || strings.Contains(p.Message, "<input>") {
					t.Errorf("the message %q uses a term of Cedar's parser; the policy is\n%s", p, damaged)
				}
			}
		}
	}
}

// An action that is declared too late would be missing from the schema that validates policies.
func TestALateDeclarationPanics(t *testing.T) {
	if !policy.KeySign.Exists() {
		t.Fatal("key.sign does not exist")
	}
	defer func() {
		if recover() == nil {
			t.Error("Declare has returned")
		}
	}()
	policy.Declare(policy.ActionSpec{Name: "late.action"})
}

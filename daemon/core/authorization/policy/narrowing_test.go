package policy_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// Package secrets declares the action in the daemon.
var _ = policy.Declare(policy.ActionSpec{
	Name: policy.SSHSign, Resources: []policy.ResourceType{policy.Signer}, Principals: []identity.Kind{identity.Operator},
	NeverLoosens: true, MustBeNamed: true, Doc: "get an SSH certificate",
	Context: []policy.ContextAttribute{{Name: policy.LoginAttribute, Type: policy.TypeString}, {Name: "ttl", Type: policy.TypeLong}},
})

// asking returns an operator's request. who is "namespace/name", followed by groups. A credential with the name "key" is an exchange's key.
func asking(t testing.TB, who string, action policy.Action, kind policy.ResourceType, what string) policy.Request {
	words := strings.Fields(who)
	r := policy.Request{Principal: principal(t, identity.Operator, words[0]), Action: action, Resource: resource(t, kind, what)}
	for _, group := range words[1:] {
		r.Groups = append(r.Groups, name(t, group))
	}
	r.IsAboutKey = strings.HasSuffix(what, "/key")
	if kind == policy.Identity {
		r.Context = map[string]any{"kind": "workload"}
	}
	return r
}

func askingLogin(t testing.TB, who, login string) policy.Request {
	r := asking(t, who, policy.SSHSign, policy.Signer, "shop/servers")
	r.Context = map[string]any{policy.LoginAttribute: login, "ttl": int64(30)}
	return r
}

// checkNarrowing checks that a request was allowed in release 0.9.0, and which rule denies it now.
func checkNarrowing(t *testing.T, set *policy.Set, r policy.Request, want policy.Narrowing) {
	t.Helper()
	if !set.WithNarrowing(false).Decide(r).Allow {
		t.Errorf("%+v is denied without the rules", r)
	}
	decision, _, _ := set.Explain(r)
	if decision.Allow != (want == "") || !strings.HasPrefix(strings.Join(decision.Errors, ""), string(want)) {
		t.Errorf("%+v: got %+v, want the rule %q", r, decision, want)
	}
	if estimate := set.Estimate(policy.Question{Request: r}); estimate.Allows() != decision.Allow {
		t.Errorf("%+v: the estimate is %+v", r, estimate)
	}
}

func TestForbidBindsSystem(t *testing.T) {
	set := compile(t, doc(t, "system/bootstrap", policy.BootstrapText), doc(t, "billing/closed", `forbid (principal, action, resource);`),
		doc(t, "shop/open", `permit (principal, action, resource);
			forbid (principal in Group::"system/interns", action, resource);`),
		doc(t, "system/staff", `permit (principal in Group::"system/staff", action, resource) unless { resource.namespace == "system" };
			permit (principal == Operator::"system/writer", action == Action::"policy.write", resource);`))
	disable := asking(t, "system/dana staff", policy.IdentityUpdate, policy.Identity, "billing/web")
	checkNarrowing(t, set, disable, policy.ForbidBindsSystem)
	disable.Loosens = new(false)
	checkNarrowing(t, set, disable, "")
	read := func(who, what string) policy.Request {
		return asking(t, who, policy.CredentialReveal, policy.Credential, what)
	}
	checkNarrowing(t, set, read("system/dana staff", "billing/payroll"), policy.ForbidBindsSystem)
	checkNarrowing(t, set, read("system/ian staff interns", "shop/db"), policy.ForbidBindsSystem)
	checkNarrowing(t, set, read("system/dana staff", "shop/db"), "")
	checkNarrowing(t, set, read("system/ada admins", "billing/payroll"), "")
	checkNarrowing(t, set, read("system/writer staff", "billing/payroll"), "")
	checkNarrowing(t, set, asking(t, "system/dana staff", policy.TradingHalt, policy.Namespace, "billing"), "")
	checkNarrowing(t, set, asking(t, "system/dana staff", policy.IssuerRead, policy.Namespace, "billing"), policy.ForbidBindsSystem)
	checkNarrowing(t, set, asking(t, "system/dana staff", policy.IssuerRemove, policy.Issuer, "billing/ci"), "")
	checkNarrowing(t, set, asking(t, "system/dana staff", policy.IdentityRevoke, policy.Identity, "billing/web"), "")
	if set.Decide(read("system/stranger", "shop/db")).Allow {
		t.Error("a permit of shop counts for a caller of system")
	}
}

func TestNobodyEscapesAForeignForbidAsAnotherIdentity(t *testing.T) {
	set := compile(t,
		doc(t, "system/staff", `permit (principal in Group::"system/staff", action == Action::"credential.reveal", resource);`),
		doc(t, "billing/dana", `forbid (principal == Operator::"system/dana", action, resource);`),
		doc(t, "billing/people", `@approvals("1") @second_factor("5m") forbid (principal is Operator, action, resource);`),
		doc(t, "system/approve", `permit (principal is Operator, action == Action::"approval.approve", resource);`))
	dana, twin := subject(t, identity.Operator, "system/dana", "staff"), subject(t, identity.Workload, "system/twin", "staff")
	for _, applies := range []bool{false, true} {
		set := set.WithNarrowing(applies)
		missing, _ := set.RightsBeyondCaller(dana, twin)
		for check, isStrict := range map[string]bool{
			"rights":    len(missing) > 0,
			"steps":     !set.RequirementsAvoidedAs(dana, twin).IsZero(),
			"approvers": !set.RequirementsToControl(dana, subject(t, identity.Operator, "system/eve")).IsZero(),
			"factor":    !set.StrictestSecondFactor(dana).IsZero(),
		} {
			if isStrict != applies {
				t.Errorf("with the rules %t, the check of %s gives %t", applies, check, isStrict)
			}
		}
	}
	if avoided := set.RequirementsAvoidedAs(dana, subject(t, identity.Workload, "shop/web")); !avoided.IsZero() {
		t.Errorf("a workload of shop avoids %+v", avoided)
	}
}

func TestKeyNeedsAPermitThatNamesIt(t *testing.T) {
	set := compile(t, doc(t, "system/bootstrap", policy.BootstrapText), doc(t, "shop/team", `
		permit (principal in Group::"shop/developers", action, resource in Namespace::"shop");
		permit (principal == Operator::"shop/trader", action == Action::"credential.reveal", resource == Credential::"shop/key");`))
	checkNarrowing(t, set, asking(t, "shop/bob developers", policy.CredentialReveal, policy.Credential, "shop/db"), "")
	checkNarrowing(t, set, asking(t, "shop/bob developers", policy.CredentialRead, policy.Credential, "shop/key"), "")
	checkNarrowing(t, set, asking(t, "shop/trader", policy.CredentialReveal, policy.Credential, "shop/key"), "")
	checkNarrowing(t, set, asking(t, "system/ada admins", policy.CredentialReveal, policy.Credential, "shop/key"), "")
	r := asking(t, "shop/bob developers admins", policy.CredentialReveal, policy.Credential, "shop/key")
	checkNarrowing(t, set, r, policy.KeyMustBeNamed)
	if set.CouldPermit(r) {
		t.Error("CouldPermit counts the broad permit")
	}
}

func TestRootNeedsAPermitThatNamesIt(t *testing.T) {
	const isDeploy, isRoot = `context.ssh_principal == "deploy"`, `context.ssh_principal == "root"`
	for condition, want := range map[string]struct{ isStorable, givesRoot bool }{
		``:                          {},
		`when { context.ttl < 60 }`: {},
		`when { ` + isDeploy + ` || context.ttl < 60 }`:                     {},
		`when { ` + isRoot + ` || context.ttl < 60 }`:                       {},
		`unless { ` + isRoot + ` && context.ttl > 60 }`:                     {},
		`when { context.ssh_principal like "*" }`:                           {isStorable: true},
		`when { context.ssh_principal == principal.name }`:                  {isStorable: true},
		`when { context.ssh_principal != "x" && principal.name == "root" }`: {isStorable: true},
		`unless { ` + isDeploy + ` || context.ttl > 60 }`:                   {isStorable: true},
		`when { !(` + isDeploy + ` || context.ttl > 60) }`:                  {isStorable: true},
		`when { context.ttl < 60 && (` + isDeploy + ` || ` + isRoot + `) }`: {true, true},
		`when { ["deploy", "root"].contains(context.ssh_principal) }`:       {true, true},
	} {
		permit := doc(t, "system/ssh", `permit (principal, action == Action::"ssh.sign", resource) `+condition+";")
		set, rule := compile(t, permit), policy.RootMustBeNamed
		if want.givesRoot {
			rule = ""
		}
		checkNarrowing(t, set, askingLogin(t, "shop/root", "root"), rule)
		checkNarrowing(t, set, askingLogin(t, "system/root admins", "root"), "")
		isStorable := func(beside *policy.Set) bool {
			_, _, err := policy.NewReviewer(policy.Inventory{Stored: beside}).Check(permit)
			return err == nil
		}
		if got := isStorable(compile(t)); got != want.isStorable {
			t.Errorf("%s: storable is %t", condition, got)
		}
		if !isStorable(set) || !isStorable(compile(t).WithNarrowing(false)) {
			t.Errorf("%s is refused although it is stored, or the feature is off", condition)
		}
	}
}

// TestRemediesKeepEveryDecision applies what "upgrade check" advises to random policies. Then the rules must change no decision.
func TestRemediesKeepEveryDecision(t *testing.T) {
	people := []string{"system/dana staff", "system/eve", "shop/bob staff"}
	callers := []policy.Subject{subject(t, identity.Operator, "system/dana", "staff"), subject(t, identity.Operator, "system/eve")}
	keys := []policy.Resource{resource(t, policy.Credential, "shop/key")}
	var requests []policy.Request
	for _, who := range people {
		requests = append(requests, askingLogin(t, who, "root"), askingLogin(t, who, "deploy"),
			asking(t, who, policy.CredentialReveal, policy.Credential, "shop/key"),
			asking(t, who, policy.CredentialReveal, policy.Credential, "shop/db"))
	}
	lost := 0
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 151))
		pick := func(from ...string) string { return from[random.IntN(len(from))] }
		var docs []policy.Document
		for n := range 4 {
			namespace := pick("system", "shop")
			docs = append(docs, doc(t, fmt.Sprintf("%s/p%d", namespace, n), fmt.Sprintf("%s (%s, %s) %s", pick("permit", "permit", "forbid"),
				pick("principal", `principal in Group::"`+namespace+`/staff"`),
				pick(`action == Action::"ssh.sign", resource`, `action == Action::"credential.reveal", resource`,
					`action, resource in Namespace::"shop"`),
				pick(";", `when { principal.name != "eve" };`))))
		}
		wide := compile(t, docs...).WithNarrowing(false)
		for _, narrowed := range wide.FindNarrowed(keys, callers) {
			for i := range docs {
				if !strings.Contains(narrowed.Problem, "/"+docs[i].ID.String()+"#") {
					continue
				}
				_, addition, _ := strings.Cut(narrowed.Remedy, ": ")
				if strings.HasPrefix(addition, "unless") {
					docs[i].Text, addition = strings.TrimSuffix(docs[i].Text, ";"), addition+";"
				}
				docs[i].Text += addition
			}
		}
		mended := compile(t, docs...)
		if left := mended.FindNarrowed(keys, callers); len(left) > 0 {
			t.Errorf("seed %d: the remedies leave %v", seed, left)
		}
		for _, r := range requests {
			was, asked := wide.Decide(r).Allow, policy.Question{Request: r}
			if mended.Decide(r).Allow != was || mended.WithNarrowing(false).Decide(r).Allow != was {
				t.Errorf("seed %d: the remedies change the decision of %+v in %v", seed, r, docs)
			}
			narrowed := wide.WithNarrowing(true)
			isLost := was && !narrowed.Decide(r).Allow
			if policy.MayLose(wide.Estimate(asked), narrowed.Estimate(asked)) != isLost {
				t.Errorf("seed %d: MayLose is wrong about %+v", seed, r)
			}
			if isLost {
				lost++
			}
		}
	}
	if lost == 0 {
		t.Error("no policy was narrowed")
	}
}

package policy

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

func storedInShop(text string) Stored {
	return Stored{Namespace: identity.MustName("shop"), ID: identity.MustName("rule"), Text: text}
}

const botMayUseKey = `permit (principal == Workload::"shop/bot", action == Action::"credential.use", resource == Credential::"shop/key");`

func TestAConfirmationOfEachChangeIsAStepOfItsOwn(t *testing.T) {
	recent := Requirements{SecondFactorWithin: time.Minute}
	confirmed := Requirements{SecondFactorWithin: time.Minute, FactorForEachChange: true}
	ruletest.True(t, map[string]bool{
		"it includes a recent factor": confirmed.Includes(recent),
		"a recent factor lacks it":    recent.lacksStepOf(confirmed),
	})
	ruletest.False(t, map[string]bool{
		"a recent factor includes it": recent.Includes(confirmed),
		"it lacks itself":             confirmed.lacksStepOf(confirmed),
	})
	same := func(a, b Requirements) bool {
		before, after := map[types.PolicyID]Requirements{"p": a}, map[types.PolicyID]Requirements{"p": b}
		return (&Set{requirements: before}).HasSameRequirements(&Set{requirements: after})
	}
	ruletest.True(t, map[string]bool{"the same": same(recent, recent)})
	ruletest.False(t, map[string]bool{"stricter": same(recent, confirmed), "weaker": same(confirmed, recent)})
}

func TestWhichOfAnOperatorsOrdersWidenAccess(t *testing.T) {
	loosens := func(effect string) bool {
		r := Request{Action: CredentialSign, Context: map[string]any{"class": "trade", "effect": effect}}
		r.Principal.Kind = identity.Operator
		return r.loosens()
	}
	ruletest.True(t, map[string]bool{"an entry": loosens("increases")})
	ruletest.False(t, map[string]bool{"an exit": loosens("reduces"), "the end of a strategy": loosens("stops")})
}

func TestWhichDeletionsOfPoliciesWidenAccess(t *testing.T) {
	damaged := storedInShop(botMayUseKey)
	damaged.Fault = io.EOF
	ruletest.True(t, map[string]bool{
		"a damaged one": DeletionLoosens(damaged),
		"one that limits renewals": DeletionLoosens(
			storedInShop(`permit (principal == Device::"shop/a", action == Action::"device.renew", resource);`),
		),
	})
	ruletest.False(t, map[string]bool{"a plain permit": DeletionLoosens(storedInShop(botMayUseKey))})
	applies := func(kind string) bool {
		return MayApplyToOperators(storedInShop("permit (principal" + kind + ", action, resource);"))
	}
	ruletest.True(t, map[string]bool{"for everybody": applies(""), "for operators": applies(" is Operator")})
	ruletest.False(t, map[string]bool{"for workloads": applies(" is Workload"), "for devices": applies(" is Device")})
}

func TestWhichPolicyGrantsABotItsCredential(t *testing.T) {
	grants := func(from, to string) bool {
		set := Compile(nil, []Stored{storedInShop(strings.Replace(botMayUseKey, from, to, 1))})
		for _, err := range set.InvalidPolicies() {
			t.Fatal(err)
		}
		_, found := set.CredentialGrantedBy(identity.MustName("rule"), ruletest.Must(identity.ParsePrincipal("workload:shop/bot")))
		return found
	}
	ruletest.True(t, map[string]bool{"a permit for both": grants("", "")})
	ruletest.False(t, map[string]bool{
		"a forbid":       grants("permit", "forbid"),
		"another bot":    grants("shop/bot", "shop/other"),
		"another action": grants("credential.use", "credential.reveal"),
		"any credential": grants(`resource == Credential::"shop/key"`, "resource"),
	})
	ruletest.Equal(
		t, "it demands approvals", Compile(nil, []Stored{storedInShop(botMayUseKey)}).DemandsApprovals(Demand{
			identity.MustName("shop"), identity.MustName("rule"), 1,
		}), false,
	)
}

func TestWhichStatementsMayBeOnlyForASecret(t *testing.T) {
	check := func(value, statement string) error {
		return ruletest.Err(
			compileDocument(storedInShop(`@only("` + value + `") ` + strings.Replace(statement, ".use", ".reveal", 1)).Document),
		)
	}
	ruletest.Accepted(t, map[string]error{"a permit for one credential": check("secret", botMayUseKey)})
	ruletest.Refused(t, map[string]error{
		"another value": check("key", botMayUseKey),
		"a forbid":      check("secret", strings.Replace(botMayUseKey, "permit", "forbid", 1)),
		"any resource":  check("secret", strings.Replace(botMayUseKey, ` == Credential::"shop/key"`, "", 1)),
	})
}

func TestWhichRequestsNameTheirParties(t *testing.T) {
	spec := ActionSpec{Principals: []identity.Kind{identity.Operator}, Resources: []ResourceType{Cluster, Credential}}
	check := func(change func(*Request)) error {
		return spec.checkRequest(*ruletest.With(Request{
			Principal: ruletest.Must(identity.ParsePrincipal("operator:shop/ann")), Resource: Resource{
				Type: Cluster, Namespace: SystemNamespace(),
			},
		}, change))
	}
	ruletest.Accepted(t, map[string]error{"the cluster": check(nil)})
	ruletest.Refused(t, map[string]error{
		"a caller without a namespace": check(func(r *Request) { r.Principal.Namespace = identity.Name{} }),
		"a credential without one": check(func(r *Request) {
			r.Resource = Resource{Type: Credential, Name: identity.MustName("key")}
		}),
		"a cluster with a name":          check(func(r *Request) { r.Resource.Name = identity.MustName("other") }),
		"a cluster in another namespace": check(func(r *Request) { r.Resource.Namespace = identity.MustName("shop") }),
	})
}

func TestAnOperatorsSignInCountsFor30Days(t *testing.T) {
	counts := func(days time.Duration, onlyAt ...string) bool {
		last := &identity.SignIn{Method: identity.MethodOIDC, Issuer: "system/okta", Time: time.Now().Add(-days * 24 * time.Hour)}
		return len(withCertificateOrSignIn(registry.Identity{LastSignIn: last, OnlyAt: onlyAt})) > 0
	}
	ruletest.True(t, map[string]bool{"29 days ago": counts(29)})
	ruletest.False(t, map[string]bool{"30 days ago": counts(30), "at a provider that is no longer admitted": counts(1, "system/entra")})
	now := time.Unix(10_000, 0)
	ruletest.Equal(t, "its age by a clock that is behind", SignInAt(identity.SignIn{Time: now.Add(time.Minute)}, now).Age, Age{Known: true})
}

func TestAnInvalidPolicyAffectsEverybody(t *testing.T) {
	isAffected := func(text string) bool {
		other := Stored{Namespace: identity.MustName("bank"), ID: identity.MustName("rule"), Text: "permit (principal, action, resource);"}
		affected := AffectedBy(Compile(nil, []Stored{storedInShop(text)}), Compile(nil, []Stored{other}), nil)
		return affected.Includes(Subject{Principal: ruletest.Must(identity.ParsePrincipal("workload:shop/web"))})
	}
	ruletest.True(t, map[string]bool{"an invalid one": isAffected("permit")})
	ruletest.False(t, map[string]bool{"a valid one": isAffected(botMayUseKey)})
}

package daemon_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// writerPermit gives shop/ci every action that a workload can use to change something. It does not limit the resources.
const writerPermit = `permit (principal == Workload::"shop/ci", action in [
	Action::"identity.read", Action::"identity.create", Action::"identity.update", Action::"identity.set-groups", Action::"identity.issue-certificate",
	Action::"policy.read", Action::"policy.write", Action::"issuer.read", Action::"issuer.add", Action::"issuer.remove",
	Action::"limit.read", Action::"limit.write", Action::"device.read", Action::"device.configure", Action::"credential.write", Action::"credential.rotate"
], resource);`

//suite:slow
func TestWorkloadAppliesItsFolderWithOneApproval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, flags := testnode.NewIssuerCommands(t)
		f.Warder(storeKey)
		f.Warder("identity create workload:shop/ci")
		f.Warder("issuer add shop/ci --preset jwt --identity workload:shop/ci --require sub=ci --single-use=false" + flags)
		f.WriteFile("proof", []byte(stub.Token("https://"+testnode.TrustDomain, stubissuer.Claims{"sub": "ci"})))
		const asJob = " --sign-in shop/ci --proof @$DIR/proof"
		const apply = "apply $DIR/config/shop --yes --prune" + asJob

		// A permit for everything gives a workload no such right, as in release 0.3.0.
		f.Pipe(`permit (principal == Workload::"shop/ci", action, resource);`, "policy put system/ci -")
		expectExit(f, 2, "export $DIR/config shop"+asJob, "names Workload and the action")
		f.Pipe(writerPermit, "policy put system/ci - --stop-programs")
		f.Warder("identity create operator:shop/a")
		f.Warder("export $DIR/config shop" + asJob)

		const web, limit = "shop/policies/web.cedar", "shop/limits/main.yaml"
		editConfig(f, "shop/workloads/web.yaml", "{}", web, `permit (principal == Workload::"shop/web"`+revealDB+testnode.WithoutToken,
			limit, "symbols: [BTCUSDT]\nmax_position: 100",
			"shop/issuers/web.yaml", strings.Replace(f.ReadFile("config/shop/issuers/ci.yaml"), "shop/ci", "shop/web", 1), "shop/policies/other.cedar", otherPermit("a"))
		f.Warder("apply $DIR/config/shop --dry-run"+asJob, "needs 1 approval for the policy system/ci")
		f.Warder("approval list", "!shop/ci")
		hash := testnode.PendingHash(t, expectExit(f, 2, apply, "APPROVAL_REQUIRED", noneDone))
		f.Warder("approval list", "workload:shop/ci +apply +namespace.shop")
		f.Warder("approval show "+hash, "workload:shop/ci", "loosens: policy shop/web", "loosens: issuer shop/web", `\| permit \(principal == Workload::"shop/web"`)
		expectExit(f, 2, "approval approve "+hash+" --yes"+asJob, "PERMISSION_DENIED")
		f.Warder("approval approve " + hash + " --yes")

		// The approval covers this plan, and no other.
		approved := f.ReadFile("config/" + web)
		editConfig(f, web, strings.Replace(approved, "shop/web", "shop/ci", 1))
		expectExit(f, 2, apply, "APPROVAL_REQUIRED", "!"+hash, noneDone)
		editConfig(f, web, approved)
		f.Warder(apply, "done: create workload shop/web", "done: create limit", "done: create policy shop/web", "done: create issuer shop/web")
		f.Warder("audit search --action policy.write --format json", `"name":"ci".*PolicyService/PutPolicy`)

		// What only tightens needs no approval, and the way back does.
		editConfig(f, limit, "symbols: [BTCUSDT]\nmax_position: 50", web, "")
		f.Warder(apply, "done: update limit shop/main", "done: delete policy shop/web", "!approval")
		editConfig(f, limit, "symbols: [BTCUSDT]\nmax_position: 100")
		expectExit(f, 2, apply, "APPROVAL_REQUIRED", noneDone)
		expectExit(f, 2, "policy delete shop/other --yes"+asJob, "APPROVAL_REQUIRED") // it is an operator's permit
		editConfig(f, limit, "symbols: [BTCUSDT]\nmax_position: 50", "shop/issuers/ci.yaml", f.ReadFile("config/shop/issuers/ci.yaml")+"ttl: 5m")
		expectExit(f, 2, apply+" --accept-risks", "issuer shop/ci: .*lock you out", noneDone)
	})
}

//suite:slow
func TestWorkloadStoresAndRotatesSecrets(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewNotifiedFixture(t)
		f.Warder("identity create workload:shop/ci --out $DIR/ci")
		const asJob, password = " --context $DIR/ci/context.yaml", " --field password=env:KEY"
		expectExit(f.Fixture, 2, "credential put shop/db --profile static"+password+asJob, "PERMISSION_DENIED")
		f.Pipe(writerPermit, "policy put system/ci -")
		f.Warder("credential put shop/db --profile static" + password + asJob)
		f.Pipe("second", "credential rotate shop/db --field password=-"+asJob, "active version +2")
		f.Warder("credential show shop/db --reveal --field password", `\Asecond`)

		// Another key of an exchange may belong to another account.
		f.Warder(storeKey + " --no-check")
		expectExit(f.Fixture, 2, "credential update shop/main --no-check --field secret=env:KEY"+asJob, "APPROVAL_REQUIRED")

		// No approval lets it leave its namespace, touch a receiver, or choose where a credential is sent.
		f.AddReceiver("shop/chat", "slack")
		for command, cause := range map[string]string{
			"credential put system/db --profile static" + password:         "own namespace|another namespace",
			"credential put bank/db --profile static" + password:           "NAMESPACE_FOREIGN",
			"credential update shop/chat --field url=env:KEY":              "credential of a receiver",
			"credential set-environment shop/main testnet":                 "only operators",
			"credential delete shop/db --yes":                              "PERMISSION_DENIED|TOKEN",
			"limit assign shop/main --identity workload:shop/ci BTCUSDT=1": "only operators",
			"identity create operator:shop/eve":                            "never changes an operator",
		} {
			expectExit(f.Fixture, 2, command+asJob, cause, "!APPROVAL_REQUIRED")
		}
		fields := " --no-check --field api_key=env:KEY --field secret=env:KEY"
		for name, value := range map[string]string{"port": "1", "version": "4.4", "sender_comp_id": "a", "target_comp_id": "b"} {
			f.WriteFile(name, []byte(value))
			fields += fmt.Sprintf(" --field %s=@$DIR/%[1]s", name)
		}
		f.Pipe("127.0.0.1", "credential put shop/gateway --profile fix --field host=-"+fields+asJob)
		for host, want := range map[string]string{"127.0.0.1": "active version +2", "127.0.0.2": "only an operator can change it"} {
			rotate := "credential rotate shop/gateway --field host=@$DIR/host" + fields + asJob
			f.WriteFile("host", []byte(host))
			f.Warder("approval approve --yes " + testnode.PendingHash(t, expectExit(f.Fixture, 2, rotate)))
			stdout, stderr, _ := f.Try(rotate, "")
			f.Match(rotate, stdout+stderr, []string{want})
		}
		f.Warder("credential delete shop/chat --yes --stop-programs")
		expectExit(f.Fixture, 2, "credential put shop/chat --profile static"+password+asJob, "credential of a receiver")
	})
}

// chainWorld is a namespace in which the workload shop/ci makes random changes.
type chainWorld struct {
	*testing.T
	*rand.Rand
	node *testnode.Node
	stub *stubissuer.Issuer
}

func (w chainWorld) pick(from ...string) string { return from[w.IntN(len(from))] }

func (w chainWorld) principal() string {
	kind, name, _ := strings.Cut(w.pick("WORKLOAD ci", "WORKLOAD web", "WORKLOAD web", "WORKLOAD new", "OPERATOR ann"), " ")
	return fmt.Sprintf(`{"kind":"PRINCIPAL_KIND_%s","namespace":"shop","name":%q}`, kind, name)
}

func (w chainWorld) statement() string {
	who := w.pick(`principal`, `principal == Workload::"shop/ci"`, `principal == Workload::"shop/web"`, `principal in Group::"shop/red"`, `principal in Group::"shop/blue"`)
	return fmt.Sprintf(`%s (%s, action == Action::%q, resource);`, w.pick("permit", "permit", "forbid"), who, w.pick("credential.reveal", "key.read"))
}

// request returns a method and its body.
func (w chainWorld) request() (method, body string) {
	object := fmt.Sprintf(`"namespace":%q,"name":%q`, w.pick("shop", "shop", "shop", "shop", "system"), w.pick("a", "b", "ci"))
	groups := w.pick(`[]`, `["red"]`, `["blue"]`, `["red","blue"]`)
	_, csr := testnode.NewCSR(w)
	bodies := map[string]string{
		"IdentityService/CreateIdentity":    fmt.Sprintf(`{"principal":%s,"groups":%s}`, w.principal(), groups),
		"IdentityService/SetIdentityGroups": fmt.Sprintf(`{"principal":%s,"groups":%s}`, w.principal(), groups),
		"IdentityService/DisableIdentity":   fmt.Sprintf(`{"principal":%s}`, strings.Replace(w.principal(), `"ci"`, `"web"`, 1)),
		"IdentityService/EnableIdentity":    fmt.Sprintf(`{"principal":%s}`, w.principal()),
		"IdentityService/IssueCertificate":  fmt.Sprintf(`{"principal":%s,"csr":%q}`, w.principal(), base64.StdEncoding.EncodeToString(csr)),
		"PolicyService/PutPolicy":           fmt.Sprintf(`{%s,"text":%q}`, object, w.statement()+w.pick("", w.statement())),
		"PolicyService/DeletePolicy":        fmt.Sprintf(`{%s}`, object),
		"IssuerService/AddIssuer":           testnode.AddIssuerRequest(w.stub, "shop", w.pick("ci", "web", "new")),
		"IssuerService/RemoveIssuer":        fmt.Sprintf(`{"namespace":"shop","name":%q}`, w.pick("ci", "web", "new")),
		"RiskService/SetLimit": fmt.Sprintf(`{"limit":{"namespace":"shop","name":"main","observe":%s,"rates":[{"kind":"TRADING_RATE_KIND_ORDERS_PER_SECOND","limit":%q}]}}`,
			w.pick("false", "false", "true"), w.pick("1", "2", "3")),
		"RiskService/DeleteLimit": `{"namespace":"shop","name":"main"}`,
	}
	method = w.pick(slices.Sorted(maps.Keys(bodies))...)
	return method, bodies[method]
}

// change returns a single request, or a plan of up to three.
func (w chainWorld) change() (method, body string) {
	if w.IntN(2) == 0 {
		return w.request()
	}
	var steps []string
	for count := 1 + w.IntN(3); len(steps) < count; {
		method, body := w.request()
		if _, name, _ := strings.Cut(method, "/"); name != "EnableIdentity" && name != "IssueCertificate" {
			steps = append(steps, fmt.Sprintf(`{"%s%s":%s}`, strings.ToLower(name[:1]), name[1:], body))
		}
	}
	return "PlanService/ApplyPlan", `{"steps":[` + strings.Join(steps, ",") + `]}`
}

func (w chainWorld) read(method, body string, into any) {
	text, err := json.Marshal(w.node.CallJSON(w.T, method, body))
	testnode.FailOn(w.T, err)
	testnode.FailOn(w.T, json.Unmarshal(text, into))
}

// rights returns what the workloads may do, and their ways to sign in. It asks only what the policies decide, and not what a change does.
// held has the identities for which shop/ci has issued certificates. fixed is what no workload may ever change.
func (w chainWorld) rights(held map[string]bool) (rights map[string]bool, fixed string) {
	rights = map[string]bool{}
	var stored struct {
		Identities []struct {
			Principal       struct{ Kind, Name string }
			State, Revision string
		}
		Issuers []struct{ Name string }
		Limits  []struct {
			Observe bool
			Rates   []struct{ Limit string }
		}
	}
	for _, method := range []string{"IdentityService/ListIdentities", "IssuerService/ListIssuers", "RiskService/ListLimits"} {
		w.read(method, `{"namespace":"shop"}`, &stored)
	}
	for _, identity := range stored.Identities {
		name := identity.Principal.Name
		if identity.Principal.Kind == "PRINCIPAL_KIND_OPERATOR" {
			fixed += name + identity.Revision
			continue
		}
		for action, resource := range map[string]string{"credential.reveal": "credential", "key.read": "key"} {
			var test struct{ Decision string }
			w.read("PolicyService/TestPolicy", fmt.Sprintf(`{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"shop","name":%q},
				"action":%q,"resource":{"type":%q,"namespace":"shop","name":"main"}}`, name, action, resource), &test)
			isAllowed := test.Decision == "DECISION_ALLOW" && identity.State == "IDENTITY_STATE_ACTIVE"
			rights[name+" may "+action] = isAllowed
			rights["the job may "+action] = rights["the job may "+action] || isAllowed && held[name]
		}
	}
	for _, issuer := range stored.Issuers {
		rights["a token signs in as "+issuer.Name] = true
	}
	for _, rate := range []string{"1", "2", "3", "4"} {
		rights[rate+" orders in a second"] = len(stored.Limits) == 0 || stored.Limits[0].Observe || stored.Limits[0].Rates[0].Limit >= rate
	}
	return rights, fixed + fmt.Sprint(w.node.CallJSON(w.T, "PolicyService/ListPolicies", `{"namespace":"system"}`))
}

// restrict begins a chain: only forbids for their groups keep the workloads from reading, and shop/web may do more than shop/ci.
func (w chainWorld) restrict() {
	for name, text := range map[string]string{
		"ci": `permit (principal, action in [Action::"credential.reveal", Action::"key.read"], resource);`,
		"a":  `forbid (principal in Group::"shop/red", action == Action::"credential.reveal", resource);`,
		"b":  `forbid (principal in Group::"shop/blue", action == Action::"key.read", resource);`,
	} {
		testnode.FailOn(w.T, w.node.Admin().Put(w.Context(), "shop", name, text))
	}
	for name, groups := range map[string]string{"ci": `["red","blue"]`, "web": `["red"]`} {
		who := fmt.Sprintf(`"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"shop","name":%q}`, name)
		w.node.CallJSON(w.T, "IdentityService/SetIdentityGroups", fmt.Sprintf(`{%s,"groups":%s}`, who, groups))
		w.node.CallJSON(w.T, "IdentityService/EnableIdentity", "{"+who+"}")
	}
	w.node.CallJSON(w.T, "RiskService/SetLimit", `{"limit":{"namespace":"shop","name":"main","rates":[{"kind":"TRADING_RATE_KIND_ORDERS_PER_SECOND","limit":"2"}]}}`)
}

// TestNoChainOfAWorkloadsChangesGivesItANewRight lets an operator approve some changes, so that the chains pass through many states.
//
//suite:slow
func TestNoChainOfAWorkloadsChangesGivesItANewRight(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		w := chainWorld{t, seedtest.Rand(t), testnode.Start(t), stubissuer.New(t)}
		n, held := w.node, map[string]bool{"ci": true}
		job := n.Workload(t, "shop", "ci")
		n.Workload(t, "shop", "web")
		n.CreateOperator(t, n.Admin(), "shop", "ann")
		n.CallJSON(t, "CredentialService/PutCredential", `{"namespace":"shop","name":"main","profile":"binance",
		"fields":[{"name":"api_key","value":"a2V5"},{"name":"secret","value":"a2V5"}]}`)
		testnode.FailOn(t, n.Admin().Put(t.Context(), "system", "ci", writerPermit))
		before, fixed := w.rights(held)
		const chainLength = 15
		steps, outcomes := 90, map[string]int{}
		if !testing.Short() {
			steps = 1500
		}
		for i := range steps {
			if i%chainLength == 0 {
				w.restrict()
				held = map[string]bool{"ci": true} // the job starts without its earlier certificates
				before, _ = w.rights(held)
			}
			method, body := w.change()
			got, outcome := n.Post(t, job, "/warder.v1."+method, body), "alone"
			if got.Reason == "APPROVAL_REQUIRED" {
				hash := testnode.PendingHash(t, string(got.Body))
				if outcome = "rejected"; w.IntN(3) == 0 {
					n.Admin().Approve(t, hash)
					got, outcome = n.Post(t, job, "/warder.v1."+method, body), "approved"
				} else {
					n.CallJSON(t, "ApprovalService/Reject", fmt.Sprintf(`{"hash":%q}`, hash))
				}
			} else if got.Reason != "" {
				outcome = "refused"
			}
			if got.Reason == "INTERNAL" || outcome == "approved" && (got.Reason == "APPROVAL_REQUIRED" || method == "PlanService/ApplyPlan" && got.Reason != "") {
				t.Fatalf("%s %s, %s: %s", method, body, outcome, got.Body)
			}
			if _, name, _ := strings.Cut(body, `"name":"`); method == "IdentityService/IssueCertificate" && got.Reason == "" {
				held[name[:strings.Index(name, `"`)]] = true
			}
			outcomes[outcome]++
			after, nowFixed := w.rights(held)
			if nowFixed != fixed {
				t.Fatalf("%s %s has changed an operator or the namespace system", method, body)
			}
			for right, isHeld := range after {
				if isHeld && !before[right] && outcome != "approved" {
					t.Fatalf("%s %s (%s) has given a new right: %s", method, body, outcome, right)
				}
			}
			before = after
		}
		if len(outcomes) != 4 {
			t.Errorf("the chain has reached only these outcomes: %v", outcomes)
		}
	})
}

package daemon_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

const revealDB = `, action == Action::"credential.reveal", resource == Credential::"shop/db");` + "\n"

// otherPermit returns a statement that concerns no program of these tests.
func otherPermit(name string) string {
	return fmt.Sprintf(`permit (principal == Operator::"shop/%s", action == Action::"key.read", resource);`+"\n", name)
}

// startReader creates shop/web, which may read shop/db once a policy permits that. The result reads the secret all the time while a function
// runs, and fails the test at a refusal.
func startReader(f *testnode.Fixture, groups string) (during func(run func())) {
	f.Warder("credential put shop/db --profile static --field password=env:KEY")
	f.Warder("identity create workload:shop/web --out $DIR/web --group " + groups)
	f.Pipe(`permit (principal is Workload, action == Action::"token.issue", resource);`, "policy put system/tokens -")
	return func(run func()) {
		f.T.Helper()
		const read = "credential show shop/db --reveal --context $DIR/web/context.yaml"
		f.Warder(read)
		ctx, stop := context.WithCancel(f.T.Context())
		var reading sync.WaitGroup
		defer reading.Wait()
		defer stop()
		reading.Go(func() {
			for ctx.Err() == nil {
				if _, stderr, code := f.Try(read, ""); code != 0 {
					f.T.Errorf("the program has lost its secret: %s", stderr)
					return
				}
			}
		})
		run()
		f.Warder(read)
	}
}

// revisionOf returns the revision of a policy. Those of one transaction have the same.
func revisionOf(f *testnode.Fixture, policy string) string {
	var shown struct{ Policy struct{ Revision string } }
	f.Check(json.Unmarshal([]byte(f.Warder("policy show --format json "+policy)), &shown))
	if shown.Policy.Revision == "" {
		f.T.Fatalf("the policy %s has no revision", policy)
	}
	return shown.Policy.Revision
}

//suite:slow
func TestApplyOpensNoGapWhenAPermitMoves(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		during := startReader(f, "old")
		const (
			own, ofGroup = `permit (principal == Workload::"shop/web"` + revealDB, `permit (principal in Group::"shop/%s"` + revealDB
			forbid       = `forbid (principal is Device, action == Action::"key.read", resource);` + "\n"
			approvals    = `@approvals("1") forbid (principal is Device, action == Action::"key.sign", resource);` + "\n"
			a, z, web    = "shop/policies/a.cedar", "shop/policies/z.cedar", "shop/workloads/web.yaml"
		)
		others := 30
		if !testing.Short() {
			others = 400
		}
		changeOthers := func(version string) {
			for i := range others {
				editConfig(f, fmt.Sprintf("shop/policies/m%03d.cedar", i), otherPermit(version))
			}
		}
		changeOthers("one")
		editConfig(f, a, own, z, otherPermit("z"), web, "groups: [old]")
		f.Warder(applyConfig)
		changeOthers("two")
		editConfig(f, a, otherPermit("a"), z, own+forbid)
		during(func() { f.Warder(applyConfig, "!RISK|WARNING") })
		if first, last := revisionOf(f, "shop/a"), revisionOf(f, "shop/z"); first != last {
			t.Errorf("the policies have the revisions %s and %s; want one transaction", first, last)
		}

		// Each row moves the permit once more, together with a change of another stage. Its first text is the order of the changes.
		for i, row := range [][]string{
			{"workload shop/job.*policy shop/a.*policy shop/z", a, own, z, forbid},
			{"policy shop/a.*policy shop/z", a, otherPermit("a"), z, own + approvals},
			{"workload shop/web.*policy shop/z", z, fmt.Sprintf(ofGroup, "new") + forbid, web, "groups: [new, old]"},
			{"policy shop/z.*workload shop/web", z, fmt.Sprintf(ofGroup, "newer") + forbid, web, "groups: [newer]"},
			{"policy shop/a.*workload shop/web.*delete policy shop/z", a, own, z, "", web, "{}"},
		} {
			editConfig(f, append(row[1:], "shop/workloads/job.yaml", fmt.Sprintf("groups: [g%d]", i))...)
			during(func() { f.Warder(applyConfig+" --prune", "(?s)done: .*"+row[0], "!RISK|WARNING") })
		}

		// A workload leaves a group before that gets a new permit. Losing a secret needs no flag, as in release 0.3.0.
		editConfig(f, "shop/workloads/job.yaml", "{}", a, fmt.Sprintf(ofGroup, "g4"))
		f.Warder(applyConfig, "(?s)done: update workload shop/job.*done: update policy shop/a", "WARNING: can take a secret .* of shop/web\n", "!RISK")
	})
}

func TestApplyAddsPermitsFirstIfPoliciesExceedOneRequest(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		if testing.Short() {
			t.Skip("it compiles 600 KiB of policies several times")
		}
		f := testnode.NewOperatorFixture(t)
		during := startReader(f, "web")
		const own = `permit (principal == Workload::"shop/web"` + revealDB
		write := func(version string, holder int) {
			for i := range 10 {
				text := "// " + strings.Repeat("x", 60<<10) + "\n" + otherPermit(fmt.Sprint(version, i))
				if i == holder {
					text += own
				}
				editConfig(f, fmt.Sprintf("shop/policies/p%d.cedar", i), text)
			}
		}
		editConfig(f, "shop/workloads/web.yaml", "{}")
		write("one", 0)
		f.Warder(applyConfig)
		write("two", 9)
		editConfig(f, "shop/policies/z.cedar", strings.Replace(otherPermit("z"), "key.read", "key.raed", 1))
		expectExit(f, 2, applyConfig, "key.raed", noneDone)
		editConfig(f, "shop/policies/z.cedar", "")
		during(func() { f.Warder(applyConfig, "!RISK|WARNING") })
		if revisionOf(f, "shop/p0") == revisionOf(f, "shop/p9") {
			t.Error("the policies fit into one transaction, so the test shows nothing")
		}
		f.Warder("apply $DIR/config --check", `\Ano changes`)
	})
}

//suite:slow
func TestApplyChecksTheWholePlanFirst(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := testnode.NewIssuerCommands(t)
		f.Warder(storeKey)
		f.Warder("device ca create shop/devices --subject CN=devices --custody sealed")
		f.Warder("device profile put shop/meters --issuer devices")
		f.Warder("device token shop/meter --profile meters")
		f.Warder("export $DIR/config shop")
		issuer := "{preset: jwt, url: '" + stub.URL + "', keys: '" + stub.JWKS() + "', identity: 'workload:shop/job', conditions: [{claim: sub, values: [a]}]}"
		editConfig(f, "shop/workloads/job.yaml", "groups: [jobs]", "shop/policies/a.cedar", otherPermit("a"), "shop/issuers/job.yaml", issuer,
			"shop/limits/main.workload.shop.job.yaml", "rates: [{kind: orders-per-second, limit: 5}]")
		files := readFolder(f, "config")
		before := expectExit(f, 3, "apply $DIR/config --check", "create limit shop/main for workload:shop/job", "create issuer shop/job")
		for _, wrong := range [][3]string{
			{"shop/policies/z.cedar", strings.Replace(otherPermit("z"), "key.read", "key.raed", 1), `policy shop/z: .*no action "key.raed"`},
			{"shop/policies/z.cedar", `@approvals("3") forbid (principal is Device, action, resource);`, "policy shop/z: .*only 1 approvers"},
			{"shop/issuers/job.yaml", strings.Replace(issuer, "jwt", "jtw", 1), "issuer shop/job: .*preset"},
			{"shop/issuers/job.yaml", strings.Replace(issuer, "sub, values: [a]", "sub", 1), "issuer shop/job: .*a claim and a value"},
			{"shop/limits/main.yaml", "markets: [sopt]", "limit shop/main: .*market"},
			{"shop/limits/other.yaml", "symbols: [BTCUSDT]", "limit shop/other: .*warder credential put shop/other"},
			{"shop/device-profiles/meters.yaml", "", "device-profile shop/meters: .*in use"},
		} {
			editConfig(f, wrong[0], wrong[1])
			for _, command := range []string{"apply $DIR/config --dry-run", applyConfig + " --accept-risks"} {
				expectExit(f, 2, command+" --prune", wrong[2], "nothing was changed", noneDone)
			}
			editConfig(f, wrong[0], files[wrong[0]])
		}
		if after := expectExit(f, 3, "apply $DIR/config --check"); after != before {
			t.Errorf("refused plans have changed the difference from\n%s\nto\n%s", before, after)
		}

		// The node refuses a wrong plan itself, also if nobody has asked for a dry run.
		refusal := f.Node.Post(t, addOperator(f), "/warder.v1.PlanService/ApplyPlan", `{"steps":[
		{"createIdentity":{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"shop","name":"first"}}},
		{"deletePolicy":{"namespace":"shop","name":"none"}}]}`)
		f.Match("ApplyPlan", string(refusal.Body), []string{"REASON_NOT_FOUND", `steps\[1\]`})
		f.Warder("identity list -n shop", "!first")

		// So does a missing permit for the last step. Whoever may only read can still compare.
		f.Warder("identity create operator:shop/ann --out $DIR/ann")
		f.Pipe(`permit (principal == Operator::"shop/ann", action, resource in Namespace::"shop") unless { action == Action::"issuer.add" };`, "policy put system/ann -")
		expectExit(f, 2, applyConfig+" --context $DIR/ann/context.yaml", "nothing was changed: create issuer shop/job: no policy permits", noneDone)
		expectExit(f, 3, "apply $DIR/config --check --context $DIR/ann/context.yaml", "no node has checked the plan", "create policy shop/a")
		f.Warder(applyConfig, "done: create issuer shop/job")
	})
}

// addOperator returns the fixture's administrator for plain HTTP requests.
func addOperator(f *testnode.Fixture) testnode.Caller {
	f.Warder("identity create operator:system/plain --group admins --out $DIR/plain")
	pair, err := tls.X509KeyPair([]byte(f.ReadFile("plain/certificate.pem")), []byte(f.ReadFile("plain/key.pem")))
	f.Check(err)
	return f.Node.Caller(f.T, &pair)
}

func TestApplyWarnsBeforeItDisablesAMisnamedWorkload(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		during := startReader(f, "web")
		editConfig(f, "shop/workloads/wbe.yaml", "groups: [web]", "shop/policies/web.cedar", `permit (principal == Workload::"shop/web"`+revealDB)
		f.Warder(applyConfig)
		const undo = "warder identity enable workload:shop/web"
		f.Warder(applyConfig+" --prune", "WARNING: can take a secret .* of shop/web", "WARNING: .*"+undo, "done: disable workload shop/web")
		f.Fails("credential show shop/db --reveal --context $DIR/web/context.yaml", "disabled")
		editConfig(f, "shop/workloads/wbe.yaml", "", "shop/workloads/web.yaml", "groups: [web]")
		f.Warder(applyConfig, "done: enable workload shop/web")
		during(func() { f.Warder(applyConfig+" --prune", "done: disable workload shop/wbe") })
	})
}

func TestApplyDedicatesAnAccountOnlyWithAcceptRisks(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewFixtureWithIssuers(t)
		f.Warder(storeKey)
		const shared = "symbols: [BTCUSDT]\nmax_position: 100\n"
		editConfig(f, "shop/limits/main.yaml", shared)
		f.Warder(applyConfig)
		editConfig(f, "shop/limits/main.yaml", shared+"dedicated_account: true")
		expectExit(f, 1, applyConfig, "RISK: the bots may sell all coins of the account", "--accept-risks", noneDone)
		f.Warder("limit show shop/main --format json", `!"dedicatedAccount": true`)
		f.Warder(applyConfig+" --accept-risks", "done: update limit shop/main")
		f.Warder("limit show shop/main --format json", `"dedicatedAccount": true`)
	})
}

func TestOneApprovalCoversAPlan(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewApprovalFixture(t, "policy.write", "identity.create")
		editConfig(f.Fixture, "shop/workloads/web.yaml", "{}", "shop/policies/a.cedar", otherPermit("a"), "shop/policies/b.cedar", otherPermit("b"))
		f.Match("apply", f.Wait(applyConfig, "approve --yes"), []string{`needs 1 approval for the policy system/review`, `(?s)(done: .*){3}exit 0`})

		// The approvers of a new policy may not exist before the plan has run. So its demand begins with the next run.
		editConfig(f.Fixture, "system/operators/bob.yaml", "groups: [security, limits]", "system/policies/limits.cedar",
			`@approvals("1") forbid (principal, action == Action::"identity.update", resource);
		permit (principal in Group::"system/limits", action == Action::"approval.approve", resource == Policy::"system/limits");`,
			"system/policies/review.cedar", f.Warder("policy show system/review"), "shop/workloads/web.yaml", "", "shop/workloads/db.yaml", "{}")
		f.Match("apply", f.Wait(applyConfig+" --prune", "approve --yes"), []string{"!approval for the policy system/limits", `(?s)done: disable workload shop/web.*exit 0`})
		editConfig(f.Fixture, "shop/workloads/db.yaml", "state: disabled")
		expectExit(f.Fixture, 2, applyConfig, "needs 1 approval for the policy system/limits", noneDone)
	})
}

func TestOneFactorCoversAPlan(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newGuardedFixture(t)
		n := f.Node
		proof := n.AddApp(t, "admin")
		f.Check(testnode.Operator{Client: n.SocketClient(t)}.Put(t.Context(), "system", "confirm-changes", confirmChanges))
		plan := &warderv1.ApplyPlanRequest{}
		for _, name := range []string{"one", "two"} {
			request := &warderv1.CreateIdentityRequest{Principal: testnode.WorkloadNamed("default", name)}
			plan.Steps = append(plan.Steps, &warderv1.PlanStep{Request: &warderv1.PlanStep_CreateIdentity{CreateIdentity: request}})
		}
		apply := func() (done int, _ error) {
			progress, err := client.Service(n.Client, warderv1connect.NewPlanServiceClient).ApplyPlan(t.Context(), plan)
			f.Check(err)
			defer progress.Close()
			steps, err := testnode.ReceiveAll(progress)
			return len(steps), err
		}
		done, err := apply()
		refusal, _ := errors.AsType[*client.Error](err)
		if done != 0 || refusal == nil || len(refusal.Effects) != 2 {
			t.Fatalf("got %d steps and %v; want a refusal that shows both steps", done, err)
		}
		_, err = n.Client.Factors.ProveFactor(t.Context(), &warderv1.ProveFactorRequest{Proof: proof, Changes: []string{refusal.Change}})
		f.Check(err)
		if done, err := apply(); done != 2 || err != nil {
			t.Errorf("with the factor, got %d steps and %v", done, err)
		}
	})
}

func TestOneApplyGivesOneMessage(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewNotifiedFixture(t)
		f.AddReceiver("shop/all", "slack")
		f.Warder(storeKey)
		limits := func(perSecond int) {
			limit := fmt.Sprintf("rates: [{kind: orders-per-second, limit: %d}]", perSecond)
			editConfig(f.Fixture, "shop/limits/main.yaml", limit, "shop/limits/main.workload.shop.grid.yaml", limit)
		}
		editConfig(f.Fixture, "shop/workloads/grid.yaml", "{}")
		limits(5)
		f.Warder(applyConfig)
		limits(777)
		editConfig(f.Fixture, "shop/policies/grid.cedar", `permit (principal, action == Action::"credential.use", resource);`)
		f.Warder("apply $DIR/config --dry-run", "widens access: .*777")
		f.Warder(applyConfig)
		f.Await("slack", "777") // the message of a halt would overtake it
		f.Warder("halt --credential shop/main --reason last")
		f.Await("slack", "last")
		var about []stubreceiver.Message
		for _, message := range f.Receivers.Messages("slack", "") {
			if strings.Contains(message.Text, "777") || strings.Contains(message.Text, "policy shop/grid") {
				about = append(about, message)
			}
		}
		if len(about) != 1 {
			t.Fatalf("got %d messages, want one: %v", len(about), about)
		}
		f.Match("the message", about[0].Text, []string{"limit shop/main: .*777", "limit shop/main for workload:shop/grid: .*777", "policy shop/grid", "operator:system/"})
	})
}

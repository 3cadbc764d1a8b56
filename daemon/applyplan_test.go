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
	"warder/internal/stubreceiver"
)

const revealDB = `, action == Action::"credential.reveal", resource == Credential::"shop/db");` + "\n"

// otherPermit returns a statement that concerns no program of these tests.
func otherPermit(name string) string {
	return fmt.Sprintf(`permit (principal == Operator::"shop/%s", action == Action::"key.read", resource);`+"\n", name)
}

// startReader creates shop/web, which may read shop/db once a policy permits that. The result reads the secret all the time while a function
// runs, and fails the test at a refusal.
func (f *backupFixture) startReader(groups string) (during func(run func())) {
	f.warder("credential put shop/db --profile static --field password=env:KEY")
	f.warder("identity create workload:shop/web --out $DIR/web --group " + groups)
	f.pipe(`permit (principal is Workload, action == Action::"token.issue", resource);`, "policy put system/tokens -")
	return func(run func()) {
		f.t.Helper()
		const read = "credential show shop/db --reveal --context $DIR/web/context.yaml"
		f.warder(read)
		ctx, stop := context.WithCancel(f.t.Context())
		var reading sync.WaitGroup
		defer reading.Wait()
		defer stop()
		reading.Go(func() {
			for ctx.Err() == nil {
				if _, stderr, code := f.try(read, ""); code != 0 {
					f.t.Errorf("the program has lost its secret: %s", stderr)
					return
				}
			}
		})
		run()
		f.warder(read)
	}
}

// revisionOf returns the revision of a policy. Those of one transaction have the same.
func (f *backupFixture) revisionOf(policy string) string {
	var shown struct{ Policy struct{ Revision string } }
	f.check(json.Unmarshal([]byte(f.warder("policy show --format json "+policy)), &shown))
	if shown.Policy.Revision == "" {
		f.t.Fatalf("the policy %s has no revision", policy)
	}
	return shown.Policy.Revision
}

func TestApplyOpensNoGapWhenAPermitMoves(t *testing.T) {
	f := newOperatorFixture(t)
	during := f.startReader("old")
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
			f.editConfig(fmt.Sprintf("shop/policies/m%03d.cedar", i), otherPermit(version))
		}
	}
	changeOthers("one")
	f.editConfig(a, own, z, otherPermit("z"), web, "groups: [old]")
	f.warder(applyConfig)
	changeOthers("two")
	f.editConfig(a, otherPermit("a"), z, own+forbid)
	during(func() { f.warder(applyConfig, "!RISK|WARNING") })
	if first, last := f.revisionOf("shop/a"), f.revisionOf("shop/z"); first != last {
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
		f.editConfig(append(row[1:], "shop/workloads/job.yaml", fmt.Sprintf("groups: [g%d]", i))...)
		during(func() { f.warder(applyConfig+" --prune", "(?s)done: .*"+row[0], "!RISK|WARNING") })
	}

	// A workload leaves a group before that gets a new permit. Losing a secret needs no flag, as in release 0.3.0.
	f.editConfig("shop/workloads/job.yaml", "{}", a, fmt.Sprintf(ofGroup, "g4"))
	f.warder(applyConfig, "(?s)done: update workload shop/job.*done: update policy shop/a", "WARNING: can take a secret .* of shop/web\n", "!RISK")
}

func TestApplyAddsPermitsFirstIfPoliciesExceedOneRequest(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles 600 KiB of policies several times")
	}
	f := newOperatorFixture(t)
	during := f.startReader("web")
	const own = `permit (principal == Workload::"shop/web"` + revealDB
	write := func(version string, holder int) {
		for i := range 10 {
			text := "// " + strings.Repeat("x", 60<<10) + "\n" + otherPermit(fmt.Sprint(version, i))
			if i == holder {
				text += own
			}
			f.editConfig(fmt.Sprintf("shop/policies/p%d.cedar", i), text)
		}
	}
	write("one", 0)
	f.warder(applyConfig)
	write("two", 9)
	f.editConfig("shop/policies/z.cedar", strings.Replace(otherPermit("z"), "key.read", "key.raed", 1))
	f.exits(2, applyConfig, "key.raed", noneDone)
	f.editConfig("shop/policies/z.cedar", "")
	during(func() { f.warder(applyConfig, "!RISK|WARNING") })
	if f.revisionOf("shop/p0") == f.revisionOf("shop/p9") {
		t.Error("the policies fit into one transaction, so the test shows nothing")
	}
	f.warder("apply $DIR/config --check", `\Ano changes`)
}

func TestApplyChecksTheWholePlanFirst(t *testing.T) {
	f, stub, _ := newIssuerCommands(t)
	f.warder(storeKey)
	f.warder("device ca create shop/devices --subject CN=devices --custody sealed")
	f.warder("device profile put shop/meters --issuer devices")
	f.warder("device token shop/meter --profile meters")
	f.warder("export $DIR/config shop")
	issuer := "{preset: jwt, url: '" + stub.URL + "', keys: '" + stub.JWKS() + "', identity: 'workload:shop/job', conditions: [{claim: sub, values: [a]}]}"
	f.editConfig("shop/workloads/job.yaml", "groups: [jobs]", "shop/policies/a.cedar", otherPermit("a"), "shop/issuers/job.yaml", issuer,
		"shop/limits/main.workload.shop.job.yaml", "rates: [{kind: orders-per-second, limit: 5}]")
	files := f.readFolder("config")
	before := f.exits(3, "apply $DIR/config --check", "create limit shop/main for workload:shop/job", "create issuer shop/job")
	for _, wrong := range [][3]string{
		{"shop/policies/z.cedar", strings.Replace(otherPermit("z"), "key.read", "key.raed", 1), `policy shop/z: .*no action "key.raed"`},
		{"shop/policies/z.cedar", `@approvals("3") forbid (principal is Device, action, resource);`, "policy shop/z: .*only 1 approvers"},
		{"shop/issuers/job.yaml", strings.Replace(issuer, "jwt", "jtw", 1), "issuer shop/job: .*preset"},
		{"shop/issuers/job.yaml", strings.Replace(issuer, "sub, values: [a]", "sub", 1), "issuer shop/job: .*a claim and a value"},
		{"shop/limits/main.yaml", "markets: [sopt]", "limit shop/main: .*market"},
		{"shop/limits/other.yaml", "symbols: [BTCUSDT]", "limit shop/other: .*warder credential put shop/other"},
		{"shop/device-profiles/meters.yaml", "", "device-profile shop/meters: .*in use"},
	} {
		f.editConfig(wrong[0], wrong[1])
		for _, command := range []string{"apply $DIR/config --dry-run", applyConfig + " --accept-risks"} {
			f.exits(2, command+" --prune", wrong[2], "nothing was changed", noneDone)
		}
		f.editConfig(wrong[0], files[wrong[0]])
	}
	if after := f.exits(3, "apply $DIR/config --check"); after != before {
		t.Errorf("refused plans have changed the difference from\n%s\nto\n%s", before, after)
	}

	// The node refuses a wrong plan itself, also if nobody has asked for a dry run.
	refusal := f.node.post(t, f.operator(), "/warder.v1.PlanService/ApplyPlan", `{"steps":[
		{"createIdentity":{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"shop","name":"first"}}},
		{"deletePolicy":{"namespace":"shop","name":"none"}}]}`)
	f.match("ApplyPlan", string(refusal.body), []string{"REASON_NOT_FOUND", `steps\[1\]`})
	f.warder("identity list -n shop", "!first")

	// So does a missing permit for the last step. Whoever may only read can still compare.
	f.warder("identity create operator:shop/ann --out $DIR/ann")
	f.pipe(`permit (principal == Operator::"shop/ann", action, resource in Namespace::"shop") unless { action == Action::"issuer.add" };`, "policy put system/ann -")
	f.exits(2, applyConfig+" --context $DIR/ann/context.yaml", "nothing was changed: create issuer shop/job: no policy permits", noneDone)
	f.exits(3, "apply $DIR/config --check --context $DIR/ann/context.yaml", "no node has checked the plan", "create policy shop/a")
	f.warder(applyConfig, "done: create issuer shop/job")
}

// operator returns the fixture's administrator for plain HTTP requests.
func (f *backupFixture) operator() caller {
	f.warder("identity create operator:system/plain --group admins --out $DIR/plain")
	pair, err := tls.X509KeyPair([]byte(f.readFile("plain/certificate.pem")), []byte(f.readFile("plain/key.pem")))
	f.check(err)
	return f.node.caller(f.t, &pair)
}

func TestApplyWarnsBeforeItDisablesAMisnamedWorkload(t *testing.T) {
	f := newOperatorFixture(t)
	during := f.startReader("web")
	f.editConfig("shop/workloads/wbe.yaml", "groups: [web]", "shop/policies/web.cedar", `permit (principal == Workload::"shop/web"`+revealDB)
	f.warder(applyConfig)
	const undo = "warder identity enable workload:shop/web"
	f.warder(applyConfig+" --prune", "WARNING: can take a secret .* of shop/web", "WARNING: .*"+undo, "done: disable workload shop/web")
	f.fails("credential show shop/db --reveal --context $DIR/web/context.yaml", "disabled")
	f.editConfig("shop/workloads/wbe.yaml", "", "shop/workloads/web.yaml", "groups: [web]")
	f.exits(2, applyConfig+" --prune", undo, noneDone)
	f.warder(strings.TrimPrefix(undo, "warder "))
	during(func() { f.warder(applyConfig+" --prune", "done: disable workload shop/wbe") })
}

func TestApplyDedicatesAnAccountOnlyWithAcceptRisks(t *testing.T) {
	t.Parallel()
	f := newFixtureWithIssuers(t)
	f.warder(storeKey)
	const shared = "symbols: [BTCUSDT]\nmax_position: 100\n"
	f.editConfig("shop/limits/main.yaml", shared)
	f.warder(applyConfig)
	f.editConfig("shop/limits/main.yaml", shared+"dedicated_account: true")
	f.exits(1, applyConfig, "RISK: the bots may sell all coins of the account", "--accept-risks", noneDone)
	f.warder("limit show shop/main --format json", `!"dedicatedAccount": true`)
	f.warder(applyConfig+" --accept-risks", "done: update limit shop/main")
	f.warder("limit show shop/main --format json", `"dedicatedAccount": true`)
}

func TestOneApprovalCoversAPlan(t *testing.T) {
	f := newApprovalFixture(t, "policy.write", "identity.create")
	f.editConfig("shop/workloads/web.yaml", "{}", "shop/policies/a.cedar", otherPermit("a"), "shop/policies/b.cedar", otherPermit("b"))
	f.match("apply", f.wait(applyConfig, "approve --yes"), []string{`needs 1 approval for the policy system/review`, `(?s)(done: .*){3}exit 0`})

	// The approvers of a new policy may not exist before the plan has run. So its demand begins with the next run.
	f.editConfig("system/operators/bob.yaml", "groups: [security, limits]", "system/policies/limits.cedar",
		`@approvals("1") forbid (principal, action == Action::"identity.update", resource);
		permit (principal in Group::"system/limits", action == Action::"approval.approve", resource == Policy::"system/limits");`,
		"system/policies/review.cedar", f.warder("policy show system/review"), "shop/workloads/web.yaml", "", "shop/workloads/db.yaml", "{}")
	f.match("apply", f.wait(applyConfig+" --prune", "approve --yes"), []string{"!approval for the policy system/limits", `(?s)done: disable workload shop/web.*exit 0`})
	f.editConfig("shop/workloads/db.yaml", "state: disabled")
	f.exits(2, applyConfig, "needs 1 approval for the policy system/limits", noneDone)
}

func TestOneFactorCoversAPlan(t *testing.T) {
	f := newGuardedFixture(t)
	n := f.node
	proof := n.addApp(t, "admin")
	f.check(operatorClient{Client: n.socketClient(t)}.put(t.Context(), "system", "confirm-changes", confirmChanges))
	plan := &warderv1.ApplyPlanRequest{}
	for _, name := range []string{"one", "two"} {
		request := &warderv1.CreateIdentityRequest{Principal: workloadNamed("default", name)}
		plan.Steps = append(plan.Steps, &warderv1.PlanStep{Request: &warderv1.PlanStep_CreateIdentity{CreateIdentity: request}})
	}
	apply := func() (done int, _ error) {
		progress, err := client.Service(n.client, warderv1connect.NewPlanServiceClient).ApplyPlan(t.Context(), plan)
		f.check(err)
		defer progress.Close()
		for progress.Receive() {
			done++
		}
		return done, progress.Err()
	}
	done, err := apply()
	refusal, _ := errors.AsType[*client.Error](err)
	if done != 0 || refusal == nil || len(refusal.Effects) != 2 {
		t.Fatalf("got %d steps and %v; want a refusal that shows both steps", done, err)
	}
	_, err = n.client.Factors.ProveFactor(t.Context(), &warderv1.ProveFactorRequest{Proof: proof, Changes: []string{refusal.Change}})
	f.check(err)
	if done, err := apply(); done != 2 || err != nil {
		t.Errorf("with the factor, got %d steps and %v", done, err)
	}
}

func TestOneApplyGivesOneMessage(t *testing.T) {
	if testing.Short() {
		t.Skip("a node looks for messages once in a second")
	}
	f := newNotifiedFixture(t)
	f.addReceiver("shop/all", "slack")
	f.warder(storeKey)
	limits := func(perSecond int) {
		limit := fmt.Sprintf("rates: [{kind: orders-per-second, limit: %d}]", perSecond)
		f.editConfig("shop/limits/main.yaml", limit, "shop/limits/main.workload.shop.grid.yaml", limit)
	}
	f.editConfig("shop/workloads/grid.yaml", "{}")
	limits(5)
	f.warder(applyConfig)
	limits(777)
	f.editConfig("shop/policies/grid.cedar", `permit (principal, action == Action::"credential.use", resource);`)
	f.warder("apply $DIR/config --dry-run", "loosens: .*777")
	f.warder(applyConfig)
	f.await("slack", "777") // the message of a halt would overtake it
	f.warder("halt --credential shop/main --reason last")
	f.await("slack", "last")
	var about []stubreceiver.Message
	for _, message := range f.receivers.Messages("slack", "") {
		if strings.Contains(message.Text, "777") || strings.Contains(message.Text, "policy shop/grid") {
			about = append(about, message)
		}
	}
	if len(about) != 1 {
		t.Fatalf("got %d messages, want one: %v", len(about), about)
	}
	f.match("the message", about[0].Text, []string{"limit shop/main: .*777", "limit shop/main for workload:shop/grid: .*777", "policy shop/grid", "operator:system/"})
}

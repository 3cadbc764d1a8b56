package daemon_test

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	warderv1 "warder/api/warder/v1"
)

// pendingHash returns the hash in the refusal of a request that needs approvals.
func pendingHash(t *testing.T, refusal string) string {
	t.Helper()
	match := regexp.MustCompile(`request ([0-9a-f]{32}) is pending`).FindStringSubmatch(refusal)
	if match == nil {
		t.Fatalf("want a request that waits for approvals, got: %s", refusal)
	}
	return match[1]
}

func (p operatorClient) approve(t *testing.T, hash string) {
	t.Helper()
	_, err := p.Approvals.Approve(t.Context(), &warderv1.ApproveRequest{Hash: hash})
	failOn(t, err)
}

// TestEveryRPCCanNeedApproval demands an approval for everything. Each RPC that a plain forbid refuses must then wait for its
// approval, show no secret, and run once.
func TestEveryRPCCanNeedApproval(t *testing.T) {
	t.Parallel()
	n, ctx := startNode(t), t.Context()
	bob := n.createOperator(t, n.admin(), "system", "bob", "admins")
	bodies := requests(t, "default")
	n.callJSON(t, "CredentialService/PutCredential", `{"namespace":"default","name":"kucoin","profile":"kucoin",
		"fields":[{"name":"api_key","value":"a2V5"},{"name":"secret","value":"a2V5"},{"name":"passphrase","value":"a2V5"}]}`)
	bodies["CredentialService/SignWithCredential"] = `{"namespace":"default","name":"kucoin","request":{"method":"HTTP_METHOD_GET","url":"https://api.kucoin.com/api/v1/accounts"}}`
	bodies["CloseService/ClosePositions"] = strings.Replace(bodies["CloseService/ClosePositions"], "true", "false", 1) // no dry run
	bodies["KeyService/CreateKey"] = strings.Replace(bodies["KeyService/CreateKey"], "TELEMETRY", "FIRMWARE", 1)
	// A lease permits nothing by itself: policies decide about each request that uses it. RenewDevice refuses every operator.
	// SignWithGrant runs under its grant's approval: see TestApprovalsOfBothLevels. A dry run needs no approval.
	all := slices.DeleteFunc(procedures(t, bodies), func(procedure string) bool {
		return procedure == "LeaseService/CreateLease" || procedure == "DeviceService/RenewDevice" || procedure == "FirmwareService/SignWithGrant" ||
			procedure == "ChangeService/CheckChange" || procedure == "PlanService/CheckPlan"
	})
	call := func(procedure string) answer {
		return n.post(t, n.operator, "/warder.v1."+procedure, bodies[procedure])
	}
	const forbid = `forbid (principal == Operator::"system/admin", action, resource);`
	failOn(t, bob.put(ctx, "system", "all", forbid))
	all = slices.DeleteFunc(all, func(procedure string) bool { return !bytes.Contains(call(procedure).body, []byte("no policy permits")) })
	if len(all) < 65 {
		t.Fatalf("policies decide about only %d RPCs", len(all))
	}
	failOn(t, bob.put(ctx, "system", "all", `@approvals("1") `+forbid))
	for _, procedure := range all {
		t.Run(procedure, func(t *testing.T) {
			first := call(procedure)
			if procedure == "RecoveryService/FinishDrill" && first.reason == "ILLEGAL_STATE" {
				return // the node checks the drill's proof before it asks for approvals
			}
			hash := pendingHash(t, string(first.body))
			shown, err := bob.Approvals.GetApproval(ctx, &warderv1.GetApprovalRequest{Hash: hash})
			failOn(t, err)
			if procedure != "KeyService/SignWithKey" { // approvers must see the message that is signed
				noCanary(t, "the approval", []byte(shown.String()), canarySecret, base64.StdEncoding.EncodeToString([]byte(canarySecret)))
			}
			bob.approve(t, hash)
			if got := call(procedure); got.status != http.StatusOK || bytes.Contains(got.body, []byte(`{"error":`)) {
				if slices.Contains([]string{"APPROVAL_REQUIRED", "PERMISSION_DENIED", "INTERNAL"}, got.reason) {
					t.Fatalf("with the approval: %s", got.body)
				}
			}
			if procedure != "SystemService/Seal" {
				_, err = bob.Approvals.Reject(ctx, &warderv1.RejectRequest{Hash: pendingHash(t, string(call(procedure).body))})
				failOn(t, err)
			}
		})
	}
}

func TestApprovedRequestRunsOnceInTheCluster(t *testing.T) {
	t.Parallel()
	n := newMember(t, "one").startCluster(t)
	const reveal = "CredentialService/RevealCredential"
	bob, bodies := n.createOperator(t, n.admin(), "system", "bob", "admins"), requests(t, "default")
	n.callJSON(t, "CredentialService/PutCredential", bodies["CredentialService/PutCredential"])
	failOn(t, bob.put(t.Context(), "system", "reveal", `@approvals("1") forbid (principal, action == Action::"credential.reveal", resource);`))
	nodes := []*testNode{n, newMember(t, "two"), newMember(t, "three")}
	for _, other := range nodes[1:] {
		other.launch(t)
		failOn(t, other.join(t, n))
	}
	var refusal answer
	for _, node := range nodes {
		eventually(t, "the node demands an approval", func() error {
			if refusal = node.post(t, n.operator, "/warder.v1."+reveal, bodies[reveal]); refusal.reason != "APPROVAL_REQUIRED" {
				return errors.New(string(refusal.body))
			}
			return nil
		})
	}
	bob.approve(t, pendingHash(t, string(refusal.body)))
	var attempts sync.WaitGroup
	var succeeded atomic.Int32
	for _, node := range slices.Repeat(nodes, 10) {
		attempts.Go(func() {
			if node.post(t, n.operator, "/warder.v1."+reveal, bodies[reveal]).status == http.StatusOK {
				succeeded.Add(1)
			}
		})
	}
	if attempts.Wait(); succeeded.Load() != 1 {
		t.Errorf("%d of 30 attempts succeeded; want 1", succeeded.Load())
	}
}

func TestSecondFactorCannotLockOutThePolicysAuthor(t *testing.T) {
	t.Parallel()
	n, ctx := startNode(t), t.Context()
	const text = `@second_factor("5m") forbid (principal, action == Action::"policy.write", resource);`
	if err := n.admin().put(ctx, "system", "factor", text); reasonOf(err) != warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED {
		t.Errorf("storing the policy without a factor: %v", err)
	}
	root := operatorClient{Client: n.socketClient(t)}
	failOn(t, root.put(ctx, "system", "factor", text))
	if err := n.admin().remove(ctx, "system", "factor"); reasonOf(err) != warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED {
		t.Errorf("deleting the policy without a factor: %v", err)
	}
	failOn(t, root.remove(ctx, "system", "factor"))
}

// approvalFixture is a cluster in which the administrator needs the approval of bob for some actions.
type approvalFixture struct{ *backupFixture }

const asBob = " --context $DIR/bob/context.yaml"

func newApprovalFixture(t *testing.T, actions ...string) approvalFixture {
	t.Parallel()
	f := approvalFixture{&backupFixture{t: t, dir: t.TempDir()}}
	f.startEmptyNode("one")
	f.warder("operator init --socket $SOCKET")
	f.warder("identity create operator:system/bob --group security --out $DIR/bob")
	f.pipe(canarySecret, "credential put default/db --profile static --field secret=-")
	f.pipe(fmt.Sprintf(`@approvals("1") forbid (principal, action in [Action::"%s"], resource);
		permit (principal in Group::"system/security", action == Action::"approval.approve", resource == Policy::"system/review");`,
		strings.Join(actions, `", Action::"`)), "policy put system/review -")
	return f
}

// request runs a command that must need approvals, and returns its hash.
func (f approvalFixture) request(command string) string {
	f.t.Helper()
	_, stderr, _ := f.try(command, "")
	return pendingHash(f.t, stderr)
}

// wait runs a command with --wait-for-approval, lets bob decide, and returns the command's output and exit code.
func (f approvalFixture) wait(command, decision string) string {
	ended := make(chan string, 1)
	go func() {
		stdout, stderr, code := f.try(command+" --wait-for-approval", "")
		ended <- fmt.Sprint(stdout, stderr, "exit ", code)
	}()
	eventually(f.t, "bob sees the request", func() error {
		match := regexp.MustCompile(`(?m)^(\w+) .* pending`).FindStringSubmatch(f.warder("approval list" + asBob))
		if match == nil {
			return errors.New("none is pending")
		}
		f.warder("approval " + decision + " " + match[1] + asBob)
		return nil
	})
	return <-ended
}

const revealCommand = "credential show default/db --reveal"

func TestApprovalCommands(t *testing.T) {
	f := newApprovalFixture(t, "credential.reveal", "identity.create", "backup.export")
	f.fails("policy test operator:system/admin credential.reveal credential:default/db", "requires +approval by 1 .* system/review", "required by")
	const create = "identity create workload:default/bot --out $DIR/bot"
	hash := f.request(create)
	f.fails(create, "APPROVAL_REQUIRED", "warder approval approve "+hash)
	f.fails("approval approve --yes "+hash, "your own request")
	f.fails("approval approve "+hash+asBob, `principal.name: "bot"`, "csr.key: sha256:", "--yes")
	f.warder("approval approve --yes "+hash+asBob, "is approved")
	f.warder(create)
	f.warder("approval show "+hash, "state +used", "approved by +operator:system/bob")
	f.fails("approval reject "+hash, "it is used")

	f.match("approved", f.wait(revealCommand, "approve --yes"), []string{canarySecret, "exit 0"})
	f.match("rejected", f.wait(revealCommand, "reject --reason unplanned"), []string{"!" + canarySecret, "rejected by operator:system/bob: unplanned", "exit 2"})
	f.setUpRecovery("shares")
	f.match("a stream", f.wait("backup create --to $DIR/export", "approve --yes"), []string{"exit 0"})

	log := f.warder("audit search", "deny +identity.create .*"+hash, "deny +approval.approve .*admin.*"+hash, "allow +approval.approve .*bob.*"+hash,
		"allow +identity.create .*"+hash, `rejection "unplanned"`)
	incident := regexp.MustCompile(`approval-required .* request (\w+)`).FindStringSubmatch(log)[1]
	f.warder("policy explain --incident "+incident, "requires +approval by 1")
}

func TestApprovalsCannotBeBypassed(t *testing.T) {
	f := newApprovalFixture(t, "credential.reveal")
	f.warder("identity create operator:system/other --out $DIR/other")
	f.request("identity groups operator:system/other security")
	f.request("identity create operator:system/new --group security --out $DIR/new")
	f.request("identity issue operator:system/bob --out $DIR/stolen")

	f.warder("credential put default/github --profile github --field api_key=env:KEY")
	f.fails("credential sign default/github GET https://api.github.com/user", "SIGNATURE_TOO_BROAD")
	f.warder("identity create workload:default/bot --group bots --out $DIR/bot")
	f.pipe(`permit (principal in Group::"default/bots", action, resource);`, "policy put default/bots -")
	f.request(revealCommand + " --context $DIR/bot/context.yaml") // uses a token

	// A new member of a group needs both actions, although the request has neither.
	for _, action := range []string{"identity.set-groups", "policy.write"} {
		f.pipe(fmt.Sprintf(`@approvals("1") forbid (principal, action == Action::%q, resource);
			permit (principal in Group::"system/security", action == Action::"approval.approve", resource);`, action), "policy put system/more -")
		f.request("identity create workload:default/second --group bots")
	}
	f.request("policy delete system/more --yes")
	f.warder("policy delete system/more --yes --socket $SOCKET")
}

func TestReasonsInAnyLanguage(t *testing.T) {
	f := newApprovalFixture(t, "credential.reveal")
	f.pipe(`permit (principal, action == Action::"approval.break-glass", resource);`, "policy put system/emergency -")
	hash, reason := f.request(revealCommand), "100%-Ausfall:"+strings.Repeat("障", 38)
	f.fails("approval break-glass --yes "+hash+" --reason="+reason+reason, "shorten it to 128 bytes")
	f.warder("approval break-glass --yes "+hash+" --reason="+reason, "BREAK-GLASS: "+reason)
	f.warder(revealCommand, canarySecret)
	f.warder("approval reject "+f.request(revealCommand)+" --reason=нет\u202e"+asBob, `нет\?`)
	f.warder("audit search", `allow +credential.reveal .*break_glass "`+reason+`"`, `rejection "нет\\u202e"`)
	f.warder("audit verify", "proved")
}

func TestBreakGlass(t *testing.T) {
	f := newApprovalFixture(t, "credential.reveal")
	const gauge = "warder_break_glass_timestamp_seconds"
	command := "approval break-glass --yes " + f.request(revealCommand) + " --reason="
	f.fails(command+"fire", "no policy permits") // although administrators have every other action
	f.pipe(`permit (principal, action == Action::"approval.break-glass", resource);`, "policy put system/emergency -")
	f.fails(command, "must not be empty")
	f.fails(command+"\x1b[2K", "printable")
	f.fails(command+"fire"+asBob, "only the requester")
	f.warder("status", "!break-glass")
	before := f.node.metric(t, gauge)

	f.warder(command+"fire", "approved, BREAK-GLASS: fire")
	f.warder(revealCommand, canarySecret)
	f.request(revealCommand)
	f.warder("status", "break-glass")
	f.warder("audit search", `allow +approval.break-glass .*break_glass "fire"`, `allow +credential.reveal .*break_glass "fire"`)
	f.match("the log", f.node.output.String(), []string{"ERROR.*break-glass.*fire"})
	if after := f.node.metric(t, gauge); before != 0 || after == 0 {
		t.Errorf("%s went from %d to %d", gauge, before, after)
	}
}

// createBaselineApproval stores an approved request, and returns the call that uses the approval.
func (n *testNode) createBaselineApproval(t *testing.T) recordedCall {
	approver := n.createOperator(t, n.admin(), "system", "approver", "admins")
	failOn(t, approver.put(t.Context(), "system", "review", `@approvals("1") forbid (principal, action == Action::"policy.read", resource == Policy::"system/review");`))
	call := recordedCall{Method: "PolicyService/GetPolicy", Request: `{"namespace":"system","name":"review"}`}
	approver.approve(t, pendingHash(t, string(n.post(t, n.operator, "/warder.v1."+call.Method, call.Request).body)))
	return call
}

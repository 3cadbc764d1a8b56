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
	"warder/internal/testkit/testnode"
)

// TestEveryRPCCanNeedApproval demands an approval for everything. Each RPC that a plain forbid refuses must then wait for its
// approval, show no secret, and run once.
//
//suite:norace
//suite:slow
func TestEveryRPCCanNeedApproval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, ctx := testnode.Start(t), t.Context()
		bob := n.CreateOperator(t, n.Admin(), "system", "bob", "admins")
		bodies := testnode.SampleRequests(t, "default")
		n.CallJSON(t, "CredentialService/PutCredential", `{"namespace":"default","name":"kucoin","profile":"kucoin",
		"fields":[{"name":"api_key","value":"a2V5"},{"name":"secret","value":"a2V5"},{"name":"passphrase","value":"a2V5"}]}`)
		bodies["CredentialService/SignWithCredential"] = `{"namespace":"default","name":"kucoin","request":{"method":"HTTP_METHOD_GET","url":"https://api.kucoin.com/api/v1/accounts"}}`
		bodies["CloseService/ClosePositions"] = strings.Replace(bodies["CloseService/ClosePositions"], "true", "false", 1) // no dry run
		bodies["KeyService/CreateKey"] = strings.Replace(bodies["KeyService/CreateKey"], "TELEMETRY", "FIRMWARE", 1)
		addSigners(t, n, bodies)
		n.CallJSON(t, "VaultSecretService/AnnotateVaultSecret", bodies["VaultSecretService/AnnotateVaultSecret"]) // the path must exist
		n.WantOutput(t, 0, strings.Fields("identity create workload:default/role"))
		n.WantOutput(t, 0, strings.Fields("issuer add default/role --preset approle --identity workload:default/role"))
		n.WantOutput(t, 0, strings.Fields("device ca create default/pki --services --custody sealed"))
		n.WantOutput(t, 0, strings.Fields("device profile put default/services --issuer pki --allow-dns api.example"))
		bodies["SecretIDService/AddSecretID"] = `{"namespace":"default","name":"role"}`
		bodies["SecretIDService/RevokeSecretID"] = `{"namespace":"default","name":"role","accessor":"none"}`
		// A lease permits nothing by itself: policies decide about each request that uses it.
		// SignWithGrant runs under its grant's approval: see TestApprovalsOfBothLevels. A dry run needs no approval.
		all := slices.DeleteFunc(testnode.Procedures(t, bodies), func(procedure string) bool {
			exempt := []string{"LeaseService/CreateLease", "FirmwareService/SignWithGrant", "ChangeService/CheckChange", "PlanService/CheckPlan"}
			return slices.Contains(exempt, procedure) || procedure == "BotService/AddBot" // it cannot be repeated: see TestBotCommands
		})
		call := func(procedure string) testnode.Answer {
			return n.Post(t, n.Operator, "/warder.v1."+procedure, bodies[procedure])
		}
		const forbid = `forbid (principal == Operator::"system/admin", action, resource);`
		testnode.FailOn(t, bob.Put(ctx, "system", "all", forbid))
		all = slices.DeleteFunc(all, func(procedure string) bool { return !bytes.Contains(call(procedure).Body, []byte("no policy permits")) })
		if len(all) < 65 {
			t.Fatalf("policies decide about only %d RPCs", len(all))
		}
		testnode.FailOn(t, bob.Put(ctx, "system", "all", `@approvals("1") `+forbid))
		for _, procedure := range all {
			testnode.Case(t, procedure, func() {
				first := call(procedure)
				if procedure == "RecoveryService/FinishDrill" && first.Reason == "ILLEGAL_STATE" {
					return // the node checks the drill's proof before it asks for approvals
				}
				hash := testnode.PendingHash(t, string(first.Body))
				shown, err := bob.Approvals.GetApproval(ctx, &warderv1.GetApprovalRequest{Hash: hash})
				testnode.FailOn(t, err)
				if procedure != "KeyService/SignWithKey" { // approvers must see the message that is signed
					testnode.NoCanary(t, "the approval", []byte(shown.String()), testnode.CanarySecret, base64.StdEncoding.EncodeToString([]byte(testnode.CanarySecret)))
				}
				bob.Approve(t, hash)
				if got := call(procedure); got.Status != http.StatusOK || bytes.Contains(got.Body, []byte(`{"error":`)) {
					if slices.Contains([]string{"APPROVAL_REQUIRED", "PERMISSION_DENIED", "INTERNAL"}, got.Reason) {
						t.Fatalf("with the approval: %s", got.Body)
					}
				}
				if procedure != "SystemService/Seal" && procedure != "GrantService/EndGrant" { // these cannot be repeated
					_, err = bob.Approvals.Reject(ctx, &warderv1.RejectRequest{Hash: testnode.PendingHash(t, string(call(procedure).Body))})
					testnode.FailOn(t, err)
				}
			})
		}
	})
}

func TestApprovedRequestRunsOnceInTheCluster(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.NewMember(t, "one").StartCluster(t)
		const reveal = "CredentialService/RevealCredential"
		bob, bodies := n.CreateOperator(t, n.Admin(), "system", "bob", "admins"), testnode.SampleRequests(t, "default")
		n.CallJSON(t, "CredentialService/PutCredential", bodies["CredentialService/PutCredential"])
		root := testnode.Operator{Client: n.SocketClient(t)}
		testnode.FailOn(t, root.Put(t.Context(), "system", "reveal",
			`@approvals("1") forbid (principal, action == Action::"credential.reveal", resource);`))
		nodes := []*testnode.Node{n, testnode.NewMember(t, "two"), testnode.NewMember(t, "three")}
		for _, other := range nodes[1:] {
			other.Launch(t)
			testnode.FailOn(t, other.Join(t, n))
		}
		var refusal testnode.Answer
		for _, node := range nodes {
			testnode.Eventually(t, "the node demands an approval", func() error {
				if refusal = node.Post(t, n.Operator, "/warder.v1."+reveal, bodies[reveal]); refusal.Reason != "APPROVAL_REQUIRED" {
					return errors.New(string(refusal.Body))
				}
				return nil
			})
		}
		bob.Approve(t, testnode.PendingHash(t, string(refusal.Body)))
		var attempts sync.WaitGroup
		var succeeded atomic.Int32
		for _, node := range slices.Repeat(nodes, 10) {
			attempts.Go(func() {
				if node.Post(t, n.Operator, "/warder.v1."+reveal, bodies[reveal]).Status == http.StatusOK {
					succeeded.Add(1)
				}
			})
		}
		if attempts.Wait(); succeeded.Load() != 1 {
			t.Errorf("%d of 30 attempts succeeded; want 1", succeeded.Load())
		}
	})
}

func TestSecondFactorCannotLockOutThePolicysAuthor(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, ctx := testnode.Start(t), t.Context()
		const text = `@second_factor("5m") forbid (principal, action == Action::"policy.write", resource);`
		if err := n.Admin().Put(ctx, "system", "factor", text); testnode.ReasonOf(err) != warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED {
			t.Errorf("storing the policy without a factor: %v", err)
		}
		root := testnode.Operator{Client: n.SocketClient(t)}
		testnode.FailOn(t, root.Put(ctx, "system", "factor", text))
		if err := n.Admin().Remove(ctx, "system", "factor"); testnode.ReasonOf(err) != warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED {
			t.Errorf("deleting the policy without a factor: %v", err)
		}
		testnode.FailOn(t, root.Remove(ctx, "system", "factor"))
	})
}

const revealCommand = "credential show default/db --reveal"

func TestApprovalCommands(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewApprovalFixture(t, "credential.reveal", "identity.create", "backup.export")
		f.Fails("policy test operator:system/admin credential.reveal credential:default/db", "requires +approval by 1 .* system/review", "required by")
		const create = "identity create workload:default/bot --out $DIR/bot"
		hash := f.Request(create)
		f.Fails(create, "APPROVAL_REQUIRED", "warder approval approve "+hash)
		f.Fails("approval approve --yes "+hash, "your own request")
		f.Fails("approval approve "+hash+testnode.AsBob, `principal.name: "bot"`, "csr.key: sha256:", "--yes")
		f.Warder("approval approve --yes "+hash+testnode.AsBob, "is approved")
		f.Warder(create)
		f.Warder("approval show "+hash, "state +used", "approved by +operator:system/bob")
		f.Fails("approval reject "+hash, "it is used")

		f.Match("approved", f.Wait(revealCommand, "approve --yes"), []string{testnode.CanarySecret, "exit 0"})
		f.Match("rejected", f.Wait(revealCommand, "reject --reason unplanned"), []string{"!" + testnode.CanarySecret, "rejected by operator:system/bob: unplanned", "exit 2"})
		f.SetUpRecovery("shares")
		f.Match("a stream", f.Wait("backup create --to $DIR/export", "approve --yes"), []string{"exit 0"})

		log := f.Warder("audit search", "deny +identity.create .*"+hash, "deny +approval.approve .*admin.*"+hash, "allow +approval.approve .*bob.*"+hash,
			"allow +identity.create .*"+hash, `rejection "unplanned"`)
		incident := regexp.MustCompile(`approval-required .* request (\w+)`).FindStringSubmatch(log)[1]
		f.Warder("policy explain --incident "+incident, "requires +approval by 1")
	})
}

func TestApprovalsCannotBeBypassed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewApprovalFixture(t, "credential.reveal")
		f.Warder("identity create operator:system/other --out $DIR/other")
		f.Request("identity groups operator:system/other security")
		f.Request("identity create operator:system/new --group security --out $DIR/new")
		f.Request("identity issue operator:system/bob --out $DIR/stolen")

		f.Warder("credential put default/github --profile github --field api_key=env:KEY")
		f.Fails("credential sign default/github GET https://api.github.com/user", "SIGNATURE_TOO_BROAD")
		f.Warder("identity create workload:default/bot --group bots --out $DIR/bot")
		f.Pipe(`permit (principal in Group::"default/bots", action, resource);`, "policy put default/bots -")
		f.Request(revealCommand + " --context $DIR/bot/context.yaml") // uses a token

		// A new member of a group needs both actions, although the request has neither.
		for _, action := range []string{"identity.set-groups", "policy.write"} {
			f.Pipe(fmt.Sprintf(`@approvals("1") forbid (principal, action == Action::%q, resource);
			permit (principal in Group::"system/security", action == Action::"approval.approve", resource);`, action), "policy put system/more -")
			f.Request("identity create workload:default/second --group bots")
		}
		f.Request("policy delete system/more --yes")
		f.Warder("policy delete system/more --yes --socket $SOCKET")
	})
}

func TestReasonsInAnyLanguage(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewApprovalFixture(t, "credential.reveal")
		f.Pipe(`permit (principal, action == Action::"approval.break-glass", resource);`, "policy put system/emergency -")
		hash, reason := f.Request(revealCommand), "100%-Ausfall:"+strings.Repeat("障", 38)
		f.Fails("approval break-glass --yes "+hash+" --reason="+reason+reason, "shorten it to 128 bytes")
		f.Warder("approval break-glass --yes "+hash+" --reason="+reason, "BREAK-GLASS: "+reason)
		f.Warder(revealCommand, testnode.CanarySecret)
		f.Warder("approval reject "+f.Request(revealCommand)+" --reason=нет\u202e"+testnode.AsBob, `нет\?`)
		f.Warder("audit search", `allow +credential.reveal .*break_glass "`+reason+`"`, `rejection "нет\\u202e"`)
		f.Warder("audit verify", "proved")
	})
}

func TestBreakGlass(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewApprovalFixture(t, "credential.reveal")
		const gauge = "warder_break_glass_timestamp_seconds"
		command := "approval break-glass --yes " + f.Request(revealCommand) + " --reason="
		f.Fails(command+"fire", "no policy permits") // although administrators have every other action
		f.Pipe(`permit (principal, action == Action::"approval.break-glass", resource);`, "policy put system/emergency -")
		f.Fails(command, "--reason is empty")
		f.Fails(command+"\x1b[2K", "printable")
		f.Fails(command+"fire"+testnode.AsBob, "only the requester")
		f.Warder("status", "!break-glass")
		before := f.Node.Metric(t, gauge)

		f.Warder(command+"fire", "approved, BREAK-GLASS: fire")
		f.Warder(revealCommand, testnode.CanarySecret)
		f.Request(revealCommand)
		f.Warder("status", "break-glass")
		f.Warder("audit search", `allow +approval.break-glass .*break_glass "fire"`, `allow +credential.reveal .*break_glass "fire"`)
		f.Match("the log", f.Node.Output.String(), []string{"ERROR.*break-glass.*fire"})
		if after := f.Node.Metric(t, gauge); before != 0 || after == 0 {
			t.Errorf("%s went from %d to %d", gauge, before, after)
		}
	})
}

// createBaselineApproval stores an approved request, and returns the call that uses the approval.
func createBaselineApproval(t *testing.T, n *testnode.Node) recordedCall {
	approver := n.CreateOperator(t, n.Admin(), "system", "approver", "admins")
	testnode.FailOn(t, approver.Put(t.Context(), "system", "review", `@approvals("1") forbid (principal, action == Action::"policy.read", resource == Policy::"system/review");`))
	call := recordedCall{Method: "PolicyService/GetPolicy", Request: `{"namespace":"system","name":"review"}`}
	approver.Approve(t, testnode.PendingHash(t, string(n.Post(t, n.Operator, "/warder.v1."+call.Method, call.Request).Body)))
	return call
}

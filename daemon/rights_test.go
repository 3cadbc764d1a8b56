package daemon_test

import (
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"warder/api/challenge"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
	"warder/internal/vaultorigin"
)

// askFor sends a request that is written as "Service/Method BODY", and fails unless the answer has the reason.
func askFor(t *testing.T, n *testnode.Node, who testnode.Caller, request, reason string) string {
	t.Helper()
	method, body, _ := strings.Cut(request, " ")
	got := n.Post(t, who, "/warder.v1."+method, body)
	if got.Reason != reason {
		t.Errorf("%s: want %q, got %q: %.300s", request, reason, got.Reason, got.Body)
	}
	return string(got.Body)
}

func TestAWorkloadCannotMoveASecretWithoutApproval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		job := n.Workload(t, "shop", "ci")
		n.Permit(t, "system", "ci", writerPermit+folderReader("ci", "ci"))
		const secret, waits = `{"namespace":"shop","name":"prod-db",`, "APPROVAL_REQUIRED"
		const put, rotate = "CredentialService/PutCredential " + secret + `"profile":"static",`, "CredentialService/RotateCredential " + secret
		askFor(t, n, job, strings.Replace(put, "prod-db", "prod-api", 1)+secretFields("ci/db")+"}", waits)
		askFor(t, n, job, put+secretFields("prod/db")+"}", "")
		askFor(t, n, job, rotate+secretFields("")+"}", "")
		askFor(t, n, job, rotate+secretFields("prod/db")+"}", "")
		askFor(t, n, job, rotate+secretFields("ci/db")+"}", waits)
		askFor(t, n, job, rotate+secretFields("")+`,"keepOtherFields":true,"removeFields":["warder.vault"]}`, waits)
		askFor(t, n, n.Operator, rotate+secretFields("safe/db")+"}", "")
		askFor(t, n, job, rotate+`"keepOtherFields":true,"keepFromVersion":1}`, waits)
		n.CallJSON(t, "CredentialService/DeleteCredential", `{"namespace":"shop","name":"prod-db"}`)
		askFor(t, n, job, put+secretFields("prod/db")+"}", waits)
	})
}

func TestAnApprovalCoversWhatItsRequestReplaces(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := newGuardedFixture(t).Node
		key, csr := testnode.NewCSR(t)
		bob, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{
			Principal: testnode.OperatorNamed("system", "bob"), Groups: []string{"admins"}, Csr: csr,
		})
		testnode.FailOn(t, err)
		requester := n.Caller(t, testnode.CertificateOf(t, bob.GetCertificate().GetChainPem(), key))
		n.Permit(t, "system", "review", `@approvals("1") forbid (principal == Operator::"system/bob", action, resource) when { context.loosens };`)
		const binance, bot = `"namespace":"default","name":"binance"`, `{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"default","name":"bot"}}`
		const scope = `{"scope":{"namespace":"default","credential":"binance"}`
		forbid := func(name string) string {
			return fmt.Sprintf(`{"namespace":"default","name":"p","text":%q}`, `forbid (principal in Group::"default/`+name+`", action, resource);`)
		}
		limit := func(more string) string {
			return `RiskService/SetLimit {"limit":{` + binance + `,"symbols":["BTCUSDT"]` + more + `}}`
		}
		rotate := `CredentialService/RotateCredential {` + binance + `,"keepOtherFields":true,"fields":[{"name":"secret","value":"%s"}]}`
		receiver := `NotificationService/PutReceiver {"namespace":"default","name":"desk","type":"slack","credential":"desk","events":["%s"]}`
		profile := `DeviceCAService/PutDeviceProfile {"profile":{"namespace":"default","name":"p","ca":"ca","subject":"CN={name}","lifetime":"%ds"}}`
		issue := fmt.Sprintf(`IdentityService/IssueCertificate {"csr":%q,%s`, base64.StdEncoding.EncodeToString(csr), bot[1:])
		n.WantOutput(t, 0, strings.Fields("device ca create default/ca"))
		askFor(t, n, n.Operator, "PolicyService/PutPolicy "+forbid("a"), "")
		askFor(t, n, n.Operator, limit(`,"maxOrderValue":"9"`), "")
		for _, c := range []struct{ approved, between string }{
			{"PolicyService/PutPolicy " + forbid("b"), "PolicyService/PutPolicy " + forbid("c")},
			{`PlanService/ApplyPlan {"steps":[{"putPolicy":` + forbid("d") + `}]}`, "PolicyService/PutPolicy " + forbid("e")},
			{`PolicyService/DeletePolicy {"namespace":"default","name":"p"}`, "PolicyService/PutPolicy " + forbid("f")},
			{limit(""), limit(`,"maxOrderValue":"5"`)},
			{"RiskService/DeleteLimit {" + binance + "}", limit(`,"maxOrderValue":"5"`)},
			{"RiskService/ResumeTrading " + scope + "}", "RiskService/HaltTrading " + scope + `,"reason":"the key was stolen"}`},
			{"IdentityService/EnableIdentity " + bot, "IdentityService/DisableIdentity " + bot},
			{issue, "IdentityService/RevokeIdentity " + bot},
			{"IssuerService/AddIssuer " + testnode.AddIssuerRequest(stubissuer.New(t), "default", "bot"), "IdentityService/RevokeIdentity " + bot},
			{fmt.Sprintf(rotate, "b2xk"), fmt.Sprintf(rotate, "bmV3")},
			{fmt.Sprintf(receiver, "halt"), fmt.Sprintf(receiver, "alert")},
			{fmt.Sprintf(profile, 864000), fmt.Sprintf(profile, 86400)},
		} {
			n.Admin().Approve(t, testnode.PendingHash(t, askFor(t, n, requester, c.approved, "APPROVAL_REQUIRED")))
			askFor(t, n, n.Operator, c.between, "")
			if refusal := askFor(t, n, requester, c.approved, "APPROVAL_REQUIRED"); !t.Failed() {
				n.Admin().Approve(t, testnode.PendingHash(t, refusal))
				askFor(t, n, requester, c.approved, "")
			}
		}
		tooMany := `@approvals("3") forbid (principal is Operator, action == Action::"key.destroy", resource);`
		askFor(t, n, requester, fmt.Sprintf(`PolicyService/PutPolicy {"namespace":"default","name":"q","text":%q}`, tooMany), "INVALID_ARGUMENT")
	})
}

func TestAFactorServesOnlyTheClientThatAsked(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, ctx := testnode.Start(t), t.Context()
		n.PutSecret(t, "default", "db")
		useKey := n.AddSecurityKey(t, "admin")
		testnode.FailOn(t, testnode.Operator{Client: n.SocketClient(t)}.Put(ctx, "system", "confirm-changes", confirmChanges))
		leaf, err := x509.ParseCertificate(n.Operator.Certificate.Certificate[0])
		testnode.FailOn(t, err)
		confirm := func(changes ...string) {
			proof := useKey(challenge.Change(leaf.RawSubjectPublicKeyInfo, changes))
			_, err := n.Client.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Changes: changes, Proof: proof})
			testnode.FailOn(t, err)
		}
		request := &warderv1.RevealCredentialRequest{Namespace: "default", Name: "db"}
		const plain = `CredentialService/RevealCredential {"namespace":"default","name":"db"}` // as an older client sends it
		_, err = n.Client.Credentials.RevealCredential(ctx, request)
		refusal, _ := errors.AsType[*client.Error](err)
		confirm(refusal.Change)
		if _, err := n.Dial(t, n.Operator).Credentials.RevealCredential(ctx, request); err == nil {
			t.Error("another program with the owner's key has got the secret")
		}
		older := askFor(t, n, n.Operator, plain, "SECOND_FACTOR_REQUIRED")
		_, err = n.Client.Credentials.RevealCredential(ctx, request)
		testnode.FailOn(t, err)

		confirm(regexp.MustCompile(`[0-9a-f]{64}`).FindString(older))
		askFor(t, n, n.Operator, plain, "")
	})
}

func TestADryRunShowsOnlyWhatItsCallerMayRead(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, stub := newGuardedFixture(t).Node, stubissuer.New(t)
		job := n.Workload(t, "default", "ci")
		permit := func(actions ...string) string {
			return `permit (principal == Workload::"default/ci", action in [Action::"` + strings.Join(actions, `", Action::"`) + `"], resource);`
		}
		const raise = `{"limit":{"namespace":"default","name":"binance","symbols":["BTCUSDT"],"markets":["spot"],"maxPosition":"7","maxDailyLoss":"200"}}`
		plan := fmt.Sprintf(`{"steps":[{"putPolicy":{"namespace":"default","name":"own","text":%q}},{"setLimit":%s}]}`, permit("limit.write", "limit.read"), raise)
		for today, reason := range map[string]string{"policy.read": "PERMISSION_DENIED", "limit.write": "", "limit.read": ""} {
			n.Permit(t, "system", "ci", permit("policy.write", today))
			single, _ := checkChange(t, n.Dial(t, job), "RiskService/SetLimit", raise)
			if got := askFor(t, n, job, "PlanService/CheckPlan "+plan, reason) + single.String(); strings.Contains(got, "from 100") != (today == "limit.read") {
				t.Errorf("with %s: %s", today, got)
			}
		}

		n.Permit(t, "system", "ci", permit("issuer.add", "issuer.read"))
		n.Permit(t, "bank", "private", `permit (principal == Workload::"bank/strong", action == Action::"credential.reveal", resource);`)
		n.Workload(t, "bank", "strong")
		n.Workload(t, "bank", "revoked")
		testnode.FailOn(t, n.Admin().Revoke(t.Context(), testnode.WorkloadNamed("bank", "revoked")))
		for _, name := range []string{"strong", "revoked", "missing"} {
			issuer := strings.Replace(testnode.AddIssuerRequest(stub, "bank", name), `"bank"`, `"default"`, 1)
			askFor(t, n, job, `PlanService/CheckPlan {"steps":[{"addIssuer":`+issuer+`}]}`, "NAMESPACE_FOREIGN")
			askFor(t, n, job, "IssuerService/AddIssuer "+issuer, "NAMESPACE_FOREIGN")
		}
	})
}

func TestTextOfARequestStaysOnItsLine(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newGuardedFixture(t)
		for _, end := range []string{`\n`, `\r`, `\u2028`, `\u202e`} {
			forged := `"BTCUSDT` + end + `all is well"`
			for method, body := range map[string]string{
				"RiskService/ResumeTrading": `{"scope":{"symbol":` + forged + `}}`,
				"RiskService/SetLimit":      `{"limit":{"namespace":"default","name":"binance","symbols":[` + forged + `]}}`,
			} {
				verdict, err := checkChange(t, f.Node.Client, method, body)
				testnode.FailOn(t, err)
				if text := verdict.GetEffects()[0].GetText(); !strings.Contains(text, end+"all is well") {
					t.Errorf("%s: %q", method, text)
				}
			}
		}
		const scope = `{"scope":{"namespace":"default","symbol":"BTC\nUSDT"}`
		f.Node.CallJSON(t, "RiskService/HaltTrading", scope+`,"reason":"test"}`)
		f.Await("slack", `BTC\nUSDT`)
		f.Node.CallJSON(t, "RiskService/ResumeTrading", scope+"}")
		f.Await("slack", `ends the halt of all credentials of namespace default, symbol BTC\nUSDT`)
	})
}

// TestAWorkloadIssuesCertificatesAsItsPageSays uses the page's own policy for the one change that loosens and does not wait.
func TestAWorkloadIssuesCertificatesAsItsPageSays(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		page, err := os.ReadFile("../docs/guides/apply.md")
		testnode.FailOn(t, err)
		demand := regexp.MustCompile(`@approvals[^;]*identity.issue-certificate[^;]*;`).Find(page)
		if demand == nil {
			t.Fatal("the page does not say how to make certificates wait")
		}
		n := testnode.Start(t)
		job := n.Workload(t, "shop", "ci")
		n.Permit(t, "system", "ci", writerPermit)
		_, csr := testnode.NewCSR(t)
		issue := fmt.Sprintf(`IdentityService/IssueCertificate {"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"shop","name":"ci"},
			"ttl":"2592000s","csr":%q}`, base64.StdEncoding.EncodeToString(csr))
		askFor(t, n, job, issue, "")
		n.Permit(t, "system", "certificates", string(demand))
		n.Admin().Approve(t, testnode.PendingHash(t, askFor(t, n, job, issue, "APPROVAL_REQUIRED")))
		askFor(t, n, job, issue, "")
	})
}

func TestAcceptingAWeakerRootKeyLoosens(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		for body, loosens := range map[string]bool{`{}`: false, `{"acceptWeakerKey":true}`: true} {
			verdict, err := checkChange(t, n.Client, "ClusterService/RotateRoot", body)
			if err != nil || strings.Contains(verdict.String(), "EFFECT_KIND_LOOSENS") != loosens {
				t.Errorf("%s: %v, %v", body, verdict, err)
			}
		}
	})
}

func TestEffectsNameOnlyWhatHappens(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newGuardedFixture(t)
		runAsAdmin(f, 0, "secret put shop/db --generate a")
		runAsAdmin(f, 0, "secret rotate shop/db --generate a")
		want := func(method, body, text string, isNamed bool) {
			t.Helper()
			verdict, err := checkChange(t, f.Node.Client, method, body)
			if err != nil || len(verdict.GetEffects()) == 0 || strings.Contains(verdict.String(), text) != isNamed {
				t.Errorf("%s, %q: %v, %v", body, text, verdict, err)
			}
		}
		const destroy, version = "CredentialService/DestroyCredentialVersion", `{"namespace":"shop","name":"db","version":`
		want(destroy, version+"1}", "can no longer read", false)
		want(destroy, version+"2}", "can no longer read", true)

		const resume, resetPeak = "RiskService/ResumeTrading", `{"scope":{"namespace":"default","credential":"binance"},"resetPeak":true}`
		want(resume, resetPeak, "ends the halt", true)
		f.Node.CallJSON(t, resume, `{"scope":{"namespace":"default","credential":"binance"}}`)
		want(resume, resetPeak, "ends the halt", false)
	})
}

func TestDeletingAPermitLoosensOnlyIfItCanFail(t *testing.T) {
	for condition, loosens := range map[string]bool{
		`context.vault_path like "a*" && ["a"].contains(resource.name)`: false, `9223372036854775807 + 1 > 0`: true, `Workload::"shop/web".name == "web"`: true,
	} {
		text := `permit (principal, action == Action::"credential.reveal", resource) when { ` + condition + ` };`
		if policy.DeletionLoosens(policy.Stored{Namespace: probedSecret.Namespace, ID: probedSecret.Name, Text: text}) != loosens {
			t.Errorf("%s: want %t", condition, loosens)
		}
	}
}

func TestTheOwnerLearnsThatANameHasAnotherPath(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const put = "credential put shop/prod-db --profile static --field password=env:KEY"
		const asWorkload = put + " --vault-mount secret/ci --vault-path secret/ci/prod/db"
		f.Warder("identity create workload:shop/ci --out $DIR/ci")
		f.Warder("policy grant workload:shop/ci editor --path secret/ci/*")
		f.Warder(asWorkload + " --context $DIR/ci/context.yaml")
		f.Fails(put+" --vault-path secret/prod/db", "secret/ci/prod/db", "ALREADY_EXISTS", "!rotate", `prod-db-[0-9a-f]{8}`)
		f.Fails(put, "secret/ci/prod/db", "!rotate")
		f.Fails(asWorkload, "rotate")
		f.WriteFile("prod-db.env", []byte("PASSWORD=new\n"))
		f.Fails("credential import $DIR/prod-db.env shop/prod-db", "exists with a Vault path")
		f.Says("credential import $DIR/prod-db.env shop/prod-db --existing update", "secret/ci/prod/db")
		f.Says("credential rotate shop/prod-db --field password=env:KEY", "!secret/ci/prod/db")

		// The path gets its second name, because the first one is taken.
		f.Warder("secret put shop/mail --generate key")
		names := vaultorigin.Names("secret", "mail")
		f.Warder("secret put shop/" + names[1] + " --generate key --vault-path secret/mail")
		f.Fails("secret update shop/mail --generate key --vault-path secret/mail", "another secret has this path in Vault: shop/"+names[1])
		f.Warder("secret delete shop/mail --yes")
		f.Fails("secret put shop/mail --generate key --vault-path secret/mail", "another secret has this path")
		f.Warder("secret update shop/" + names[1] + " --generate key")
	})
}
